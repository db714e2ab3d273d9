//! The validated form of a spec.

mod cloud;
mod optional_units;
mod outlets;
mod required_keys;
mod settings;
mod units;

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use toml::Spanned;

use crate::error::{SpannedError, SpecError};
use crate::host_range::expand;
use crate::spec::{
    AgentProvider, Bmc, DatabaseKind, DatabaseTable, Hosts, Pdu, Role, Service, SpannedString,
    SpecDocument,
};
pub(crate) use settings::Settings;
pub use units::{Port, ServiceUnit};

/// The name of the VIP that the services use to reach each other.
pub const INTERNAL_VIP: &str = "internal";

/// The name of the database's own VIP.
pub const DATABASE_VIP: &str = "database";

/// A validated topology spec: the hosts, addresses and services to configure.
#[derive(Debug)]
pub struct Site {
    /// The cluster's name.
    pub name: String,
    /// Whether the services use upstream resource agents or Rota's.
    pub agents: AgentProvider,
    /// The parts of OpenStack, in the order in which they are started.
    pub openstack: Vec<Service>,
    /// All hosts, including those that are not cluster members.
    pub hosts: Vec<Host>,
    /// All virtual IPs.
    pub vips: Vec<Vip>,
    /// The agent and account for the hosts' BMCs.
    pub bmc: Bmc,
    /// The PDU that fences a host whose BMC does not answer.
    pub pdu: Option<Pdu>,
    /// The database.
    pub database: DatabaseTable,
    /// Each role's position in the spec, for errors that are found later.
    pub(crate) role_spans: BTreeMap<Role, SpannedString>,
    /// The OpenStack services, in catalogue order, followed by the custom services.
    pub(crate) units: Vec<ServiceUnit>,
    /// The memcached service.
    pub(crate) memcached: ServiceUnit,
    /// The services that the cluster runs on compute hosts.
    pub(crate) compute_units: Vec<ServiceUnit>,
    /// Swift's proxy, if it has dedicated hosts.
    pub(crate) object_proxy: Option<ServiceUnit>,
    pub(crate) settings: Settings,
    pub(crate) cloud: cloud::CloudSettings,
    /// The hosts' names in the order of the spec; `hosts` is sorted.
    pub(crate) spec_host_order: Vec<String>,
    unit_names: BTreeMap<String, String>,
    pub(crate) spec_text: String,
}

/// A host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Host {
    /// The host name.
    pub name: String,
    /// The address that other hosts use.
    pub address: Ipv4Addr,
    /// The host's role.
    pub role: Role,
    /// The BMC's address.
    pub bmc: Option<String>,
    /// The PDU outlet.
    pub outlet: Option<String>,
    /// The outlet of the second power supply.
    pub second_outlet: Option<String>,
}

/// A virtual IP.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Vip {
    /// The virtual IP's key in `[vips]`; several addresses may share one key.
    pub name: String,
    /// The ID of the virtual IP's cluster resource.
    pub id: String,
    /// The address.
    pub address: Ipv4Addr,
    /// The network prefix length, in bits.
    pub prefix: u8,
}

impl Site {
    /// Parses and validates a topology spec.
    ///
    /// # Errors
    /// Returns the first error in the spec.
    pub fn parse(text: &str) -> Result<Self, SpecError> {
        let spec: SpecDocument = toml::from_str(text).map_err(|error| {
            let problem = error.message().replace('\n', " ");
            let remedy = "see 'rota topology example mixed' and docs/openstack/spec.md";
            SpannedError::new(error.span().unwrap_or(0..0), problem, remedy).resolve_line(text)
        })?;
        Self::new(spec, text).map_err(|found| found.resolve_line(text))
    }

    fn new(spec: SpecDocument, text: &str) -> Result<Self, SpannedError> {
        let pdu = spec.pdu.as_ref().map(|pdu| &pdu.agent);
        for name in [&spec.name, &spec.bmc.agent].into_iter().chain(pdu) {
            check_name(name, name.get_ref())?;
        }
        let networks = parse_networks(&spec.networks)?;
        let mut hosts = Vec::new();
        for (role, raw) in &spec.hosts {
            hosts.extend(parse_hosts(*role, raw)?);
        }
        let spec_host_order = hosts.iter().map(|host| host.name.clone()).collect();
        hosts.sort_by_cached_key(|host| (host.role, natural_order(&host.name)));
        let cloud = cloud::CloudSettings::new(&spec)?;
        let queue_type = required_keys::check(&spec)?;
        outlets::check(&spec, &hosts)?;
        let units::SelectedUnits { units, memcached, compute_units, object_proxy } =
            units::resolve_units(&spec)?;
        let settings = Settings::new(&spec, queue_type)?;
        let mut unit_names: BTreeMap<String, String> =
            units.iter().map(|unit| (unit.name.clone(), unit.systemd.clone())).collect();
        let renamed = spec.units.iter().filter(|(_, unit)| !unit.get_ref().is_empty());
        unit_names.extend(renamed.map(|(name, unit)| (name.clone(), unit.get_ref().clone())));
        let role_spans =
            spec.hosts.iter().map(|(role, hosts)| (*role, hosts.names.clone())).collect();
        let mut openstack = spec.openstack;
        openstack.sort();
        openstack.dedup();
        let site = Self {
            name: spec.name.into_inner(),
            agents: spec.agents,
            openstack,
            hosts,
            vips: parse_vips(&spec.vips, &networks)?,
            bmc: spec.bmc,
            pdu: spec.pdu,
            database: spec.database,
            role_spans,
            units,
            memcached,
            compute_units,
            object_proxy,
            settings,
            cloud,
            spec_host_order,
            unit_names,
            spec_text: text.to_owned(),
        };
        site.check(&spec.vips, &spec.hosts)?;
        Ok(site)
    }

    /// Checks the rules that involve several parts of the spec.
    fn check(
        &self,
        vips: &BTreeMap<String, SpannedString>,
        hosts: &BTreeMap<Role, Hosts>,
    ) -> Result<(), SpannedError> {
        let end = self.spec_text.len()..self.spec_text.len();
        let vips_at = vips.values().next().map_or(end.clone(), Spanned::span);
        if !vips.contains_key(INTERNAL_VIP) {
            let remedy =
                "add 'internal = \"ADDRESS\"' to [vips]: the services reach each other through it";
            return Err(SpannedError::new(vips_at, "no VIP is called 'internal'", remedy));
        }
        let count = self.vips_named(DATABASE_VIP).count();
        if self.database.kind != DatabaseKind::Galera && count != 1 {
            let problem = format!("{count} VIPs are called 'database'");
            let remedy = "set exactly one 'database = \"ADDRESS\"' in [vips]: this address moves with \
                 the database";
            return Err(SpannedError::new(vips_at, problem, remedy));
        }
        if !hosts.contains_key(&Role::Control) {
            let remedy = "add 'control = { names = …, addresses = …, bmcs = … }' to [hosts]";
            let at = hosts.values().next().map_or(end, |raw| raw.names.span());
            return Err(SpannedError::new(at, "there are no control hosts", remedy));
        }
        let lacks = |what: &str, remedy: &str| {
            Err(SpannedError::new(end.clone(), format!("[database] has no {what}"), remedy))
        };
        // The device path is copied into DRBD's configuration, so it must not contain DRBD syntax.
        let is_syntax = |c: char| c.is_control() || c.is_whitespace() || ";{}#\"\\".contains(c);
        if let Some(device) = &self.database.device
            && matches!(self.database.kind, DatabaseKind::Drbd)
            && device.get_ref().contains(is_syntax)
        {
            let what = format!("{:?} is not a device path", device.get_ref());
            return Err(SpannedError::new(
                device.span(),
                what,
                "write a path such as /dev/disk/by-id/…",
            ));
        }
        match self.database.kind {
            DatabaseKind::Shared | DatabaseKind::Drbd if self.database.device.is_none() => {
                lacks("device", "add 'device = \"/dev/disk/by-id/…\"': the disk with the data")
            }
            DatabaseKind::Replication if self.database.password.is_none() => {
                lacks("password", "add 'password = \"…\"', that of the user 'replication'")
            }
            _ => self.check_unique(hosts, vips),
        }
    }

    /// Checks that no two hosts share a name, address or BMC, which could get the wrong host fenced.
    fn check_unique(
        &self,
        hosts: &BTreeMap<Role, Hosts>,
        vips: &BTreeMap<String, SpannedString>,
    ) -> Result<(), SpannedError> {
        let mut taken: BTreeMap<String, &str> = BTreeMap::new();
        for host in &self.hosts {
            let raw = &hosts[&host.role];
            let bmc = host.bmc.clone().zip(raw.bmcs.as_ref());
            let own = [
                Some((host.name.clone(), &raw.names)),
                Some((host.address.to_string(), &raw.addresses)),
                bmc,
            ];
            for (word, at) in own.into_iter().flatten() {
                if let Some(other) = taken.insert(word.to_lowercase(), &host.name) {
                    let problem = format!("'{word}' is given twice, to {other} and {}", host.name);
                    return Err(SpannedError::new(
                        at.span(),
                        problem,
                        "give each host a value of its own",
                    ));
                }
            }
        }
        for vip in &self.vips {
            if let Some(other) = taken.insert(vip.address.to_string(), &vip.id) {
                let problem = format!("the address {} belongs to {other} already", vip.address);
                return Err(SpannedError::new(
                    vips[&vip.name].span(),
                    problem,
                    "choose an unused address",
                ));
            }
        }
        Ok(())
    }

    /// Maps a service's Debian unit name to its systemd unit on this site's hosts.
    pub fn unit_name<'a>(&'a self, debian_name: &'a str) -> &'a str {
        self.unit_names.get(debian_name).map_or(debian_name, String::as_str)
    }

    /// Whether `ocf:rota:cinder-volume` runs the volume service, and not systemd.
    pub(crate) fn uses_volume_agent(&self) -> bool {
        self.agents == AgentProvider::Rota && !self.cloud.is_volume_active_active
    }

    /// The addresses with this name in the spec.
    pub fn vips_named<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a Vip> {
        self.vips.iter().filter(move |vip| vip.name == name)
    }

    /// The virtual IPs of the database: those named `database` if there are any, otherwise the internal ones.
    pub fn database_vips(&self) -> Vec<&Vip> {
        let own: Vec<&Vip> = self.vips_named(DATABASE_VIP).collect();
        if own.is_empty() { self.vips_named(INTERNAL_VIP).collect() } else { own }
    }

    /// The hosts of a role.
    pub fn hosts_for(&self, role: Role) -> impl Iterator<Item = &Host> {
        self.hosts.iter().filter(move |host| host.role == role)
    }
}

fn expand_list(raw: &SpannedString) -> Result<Vec<String>, SpannedError> {
    let remedy = r#"write it as "ctl[1-3]" or ["ctl1", "ctl2", "ctl3"]"#;
    expand(raw.get_ref())
        .map_err(|problem| SpannedError::new(raw.span(), problem.to_string(), remedy))
}

/// Expands a list that must have one value per host.
fn expand_per_host(
    raw: Option<&SpannedString>,
    names: &[String],
) -> Result<Vec<Option<String>>, SpannedError> {
    let Some(raw) = raw else { return Ok(vec![None; names.len()]) };
    let found = expand_list(raw)?;
    if found.len() != names.len() {
        let problem = format!("{} values are given for {} hosts", found.len(), names.len());
        return Err(SpannedError::new(
            raw.span(),
            problem,
            "give each host one value, in the same order as the host names",
        ));
    }
    Ok(found.into_iter().map(Some).collect())
}

fn parse_hosts(role: Role, raw: &Hosts) -> Result<Vec<Host>, SpannedError> {
    let names = expand_list(&raw.names)?;
    let addresses = expand_per_host(Some(&raw.addresses), &names)?;
    let bmcs = expand_per_host(raw.bmcs.as_ref(), &names)?;
    let outlets = expand_per_host(raw.outlets.as_ref(), &names)?;
    let outlets = outlets.into_iter().zip(expand_per_host(raw.second_outlets.as_ref(), &names)?);
    let mut hosts = Vec::new();
    for (((name, address), bmc), (outlet, second_outlet)) in
        names.into_iter().zip(addresses).zip(bmcs).zip(outlets)
    {
        check_name(&raw.names, &name)?;
        let address = parse_address(&raw.addresses, &address.unwrap_or_default())?;
        hosts.push(Host { name, address, role, bmc, outlet, second_outlet });
    }
    Ok(hosts)
}

/// Returns a sort key that orders numeric suffixes by value: `ctl9` before `ctl10`.
fn natural_order(name: &str) -> (String, usize, String) {
    let stem = name.trim_end_matches(|c: char| c.is_ascii_digit());
    (stem.to_owned(), name.len(), name.to_owned())
}

/// Checks that a path is absolute and safe to copy unquoted into configuration files.
fn check_path(path: &SpannedString) -> Result<String, SpannedError> {
    let text = path.get_ref();
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "/-_.+@?=".contains(c);
    if text.starts_with('/') && text.chars().all(is_plain) {
        return Ok(text.clone());
    }
    let remedy = "begin with '/', and use only letters, digits and the characters / - _ . + @ ? =";
    Err(SpannedError::new(path.span(), format!("{text:?} is not a valid path"), remedy))
}

/// Checks that a name is usable as a CIB id and as a command argument.
fn check_name(source: &SpannedString, name: &str) -> Result<(), SpannedError> {
    let is_good = name.starts_with(|c: char| c.is_ascii_alphabetic())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '.' | '_'));
    if is_good {
        return Ok(());
    }
    let remedy = "begin with a letter, followed by letters, digits, '-', '.' and '_'";
    Err(SpannedError::new(
        source.span(),
        format!("'{}' is not a valid name", name.escape_debug()),
        remedy,
    ))
}

fn parse_address(source: &SpannedString, address: &str) -> Result<Ipv4Addr, SpannedError> {
    let problem = || format!("'{address}' is not an IPv4 address");
    address
        .parse()
        .map_err(|_| SpannedError::new(source.span(), problem(), "write it as 10.3.1.11"))
}

/// A network: its first address and the length of its prefix.
type Network = (Ipv4Addr, u8);

fn parse_networks(raw: &BTreeMap<String, SpannedString>) -> Result<Vec<Network>, SpannedError> {
    let parse = |text: &SpannedString| {
        let (address, prefix) = text.get_ref().split_once('/')?;
        let prefix = prefix.parse().ok().filter(|prefix| (1..=32).contains(prefix))?;
        Some((address.parse().ok()?, prefix))
    };
    let problem = |text: &SpannedString| {
        let problem = format!("'{}' is not a valid network", text.get_ref());
        SpannedError::new(
            text.span(),
            problem,
            "write it as 10.3.1.0/24; a spec supports only IPv4",
        )
    };
    raw.values().map(|text| parse(text).ok_or_else(|| problem(text))).collect()
}

fn parse_vips(
    raw: &BTreeMap<String, SpannedString>,
    networks: &[Network],
) -> Result<Vec<Vip>, SpannedError> {
    let mut vips = Vec::new();
    for (name, text) in raw {
        check_name(text, name)?;
        let addresses = expand_list(text)?;
        for (at, address) in addresses.iter().enumerate() {
            let address = parse_address(text, address)?;
            let is_in = |(network, prefix): &&Network| {
                u32::from(*network) >> (32 - prefix) == u32::from(address) >> (32 - prefix)
            };
            let Some((_, prefix)) = networks.iter().find(is_in) else {
                let problem = format!("{address} is in none of [networks]");
                return Err(SpannedError::new(
                    text.span(),
                    problem,
                    "add the address's network to [networks], or correct the address",
                ));
            };
            // Reject network and broadcast addresses; a /31 network has neither (RFC 3021).
            if *prefix < 31 && [0, u32::MAX << prefix].contains(&(u32::from(address) << prefix)) {
                let problem = format!("{address} is a network or broadcast address");
                return Err(SpannedError::new(text.span(), problem, "choose a host address"));
            }
            let number = if addresses.len() > 1 { format!("-{}", at + 1) } else { String::new() };
            let id = format!("vip-{name}{number}");
            vips.push(Vip { name: name.clone(), id, address, prefix: *prefix });
        }
    }
    Ok(vips)
}
