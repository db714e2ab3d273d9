//! The validated form of a spec.

mod settings;
mod units;

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use toml::Spanned;

use crate::mistake::{Found, Mistake};
use crate::range::expand;
use crate::spec::{Agents, Bmc, Database, Document, Hosts, Kind, Pdu, Placed, Role, Service};
pub(crate) use settings::Settings;
pub use units::{Port, Unit};

/// The name of the VIP that the services use to reach each other.
pub const INTERNAL: &str = "internal";

/// The name of the database's own VIP.
pub const DATABASE: &str = "database";

/// Everything that is to be configured.
#[derive(Debug)]
pub struct Site {
    /// The cluster's name.
    pub name: String,
    /// Whose agents run the services.
    pub agents: Agents,
    /// The parts of OpenStack, in the order in which they are started.
    pub openstack: Vec<Service>,
    /// All hosts, members or not.
    pub hosts: Vec<Host>,
    /// All virtual IPs.
    pub vips: Vec<Vip>,
    /// The agent and account for the hosts' BMCs.
    pub bmc: Bmc,
    /// The PDU that fences a host whose BMC does not answer.
    pub pdu: Option<Pdu>,
    /// The database.
    pub database: Database,
    /// Each role's position in the spec, for errors that are found later.
    pub(crate) lines: BTreeMap<Role, Placed>,
    /// The services of OpenStack and the additional ones, in the catalogue's order.
    pub(crate) units: Vec<Unit>,
    /// memcached.
    pub(crate) cache: Unit,
    pub(crate) settings: Settings,
    /// The hosts' names in the order of the spec; `hosts` is sorted.
    pub(crate) written_order: Vec<String>,
    unit_names: BTreeMap<String, String>,
    pub(crate) text: String,
}

/// A host.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Host {
    /// Its name.
    pub name: String,
    /// The address that other hosts use.
    pub address: Ipv4Addr,
    /// The host's role.
    pub role: Role,
    /// The BMC's address.
    pub bmc: Option<String>,
    /// The PDU outlet.
    pub outlet: Option<String>,
}

/// A virtual IP.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Vip {
    /// The name that it has in the spec; several may share it.
    pub name: String,
    /// The resource's name.
    pub id: String,
    /// The address.
    pub address: Ipv4Addr,
    /// The length of its network's prefix, in bits.
    pub prefix: u8,
}

impl Site {
    /// Reads a spec.
    ///
    /// # Errors
    /// With the first mistake.
    pub fn read(text: &str) -> Result<Self, Mistake> {
        let spec: Document = toml::from_str(text).map_err(|error| {
            let wrong = error.message().replace('\n', " ");
            let instead = "see 'rota topology example mixed' and docs/topologies/spec.md";
            Found::at(error.span().unwrap_or(0..0), wrong, instead).in_text(text)
        })?;
        Self::new(spec, text).map_err(|found| found.in_text(text))
    }

    fn new(spec: Document, text: &str) -> Result<Self, Found> {
        let pdu = spec.pdu.as_ref().map(|pdu| &pdu.agent);
        for name in [&spec.name, &spec.bmc.agent].into_iter().chain(pdu) {
            check_name(name, name.get_ref())?;
        }
        let networks = networks(&spec.networks)?;
        let mut hosts = Vec::new();
        for (role, written) in &spec.hosts {
            hosts.extend(hosts_of(*role, written)?);
        }
        let written_order = hosts.iter().map(|host| host.name.clone()).collect();
        hosts.sort_by_cached_key(|host| (host.role, natural_order(&host.name)));
        let (units, cache) = units::resolve(&spec)?;
        let settings = Settings::new(&spec)?;
        let mut unit_names: BTreeMap<String, String> =
            units.iter().map(|unit| (unit.name.clone(), unit.systemd.clone())).collect();
        let renamed = spec.units.iter().filter(|(_, unit)| !unit.get_ref().is_empty());
        unit_names.extend(renamed.map(|(name, unit)| (name.clone(), unit.get_ref().clone())));
        let lines = spec.hosts.iter().map(|(role, hosts)| (*role, hosts.names.clone())).collect();
        let mut openstack = spec.openstack;
        openstack.sort();
        openstack.dedup();
        let site = Self {
            name: spec.name.into_inner(),
            agents: spec.agents,
            openstack,
            hosts,
            vips: vips(&spec.vips, &networks)?,
            bmc: spec.bmc,
            pdu: spec.pdu,
            database: spec.database.into(),
            lines,
            units,
            cache,
            settings,
            written_order,
            unit_names,
            text: text.to_owned(),
        };
        site.check(&spec.vips, &spec.hosts)?;
        Ok(site)
    }

    /// Checks the rules that involve several parts of the spec.
    fn check(
        &self,
        vips: &BTreeMap<String, Placed>,
        hosts: &BTreeMap<Role, Hosts>,
    ) -> Result<(), Found> {
        let end = self.text.len()..self.text.len();
        let vips_at = vips.values().next().map_or(end.clone(), Spanned::span);
        if !vips.contains_key(INTERNAL) {
            let instead =
                "add 'internal = \"ADDRESS\"' to [vips]: the services reach each other through it";
            return Err(Found::at(vips_at, "no VIP is called 'internal'", instead));
        }
        let count = self.vips_named(DATABASE).count();
        if self.database.kind != Kind::Galera && count != 1 {
            let wrong = format!("{count} VIPs are called 'database'");
            let instead = "set exactly one 'database = \"ADDRESS\"' in [vips]: this address moves with \
                 the database";
            return Err(Found::at(vips_at, wrong, instead));
        }
        if !hosts.contains_key(&Role::Control) {
            let instead = "add 'control = { names = …, addresses = …, bmcs = … }' to [hosts]";
            let at = hosts.values().next().map_or(end, |written| written.names.span());
            return Err(Found::at(at, "there are no control hosts", instead));
        }
        let lacks = |what: &str, instead: &str| {
            Err(Found::at(end.clone(), format!("[database] has no {what}"), instead))
        };
        // The path is copied into DRBD's configuration.
        let is_syntax = |c: char| c.is_control() || c.is_whitespace() || ";{}#\"\\".contains(c);
        if let Some(device) = &self.database.device
            && matches!(self.database.kind, Kind::Drbd)
            && device.get_ref().contains(is_syntax)
        {
            let what = format!("{:?} is not a device path", device.get_ref());
            return Err(Found::at(device.span(), what, "write a path such as /dev/disk/by-id/…"));
        }
        match self.database.kind {
            Kind::Shared | Kind::Drbd if self.database.device.is_none() => {
                lacks("device", "add 'device = \"/dev/disk/by-id/…\"': the disk with the data")
            }
            Kind::Replication if self.database.password.is_none() => {
                lacks("password", "add 'password = \"…\"', that of the user 'replication'")
            }
            _ => self.check_unique(hosts, vips),
        }
    }

    /// No two hosts share a name, an address, a BMC or an outlet: fencing would hit the wrong one.
    fn check_unique(
        &self,
        hosts: &BTreeMap<Role, Hosts>,
        vips: &BTreeMap<String, Placed>,
    ) -> Result<(), Found> {
        let mut taken: BTreeMap<String, &str> = BTreeMap::new();
        for host in &self.hosts {
            let written = &hosts[&host.role];
            let bmc = host.bmc.clone().zip(written.bmcs.as_ref());
            let own = [
                Some((host.name.clone(), &written.names)),
                Some((host.address.to_string(), &written.addresses)),
                bmc,
                host.outlet.as_ref().map(|it| format!("outlet {it}")).zip(written.outlets.as_ref()),
            ];
            for (word, at) in own.into_iter().flatten() {
                if let Some(other) = taken.insert(word.to_lowercase(), &host.name) {
                    let wrong = format!("'{word}' is given twice, to {other} and {}", host.name);
                    return Err(Found::at(at.span(), wrong, "give each host a value of its own"));
                }
            }
        }
        for vip in &self.vips {
            if let Some(other) = taken.insert(vip.address.to_string(), &vip.id) {
                let wrong = format!("the address {} belongs to {other} already", vip.address);
                return Err(Found::at(vips[&vip.name].span(), wrong, "choose an unused address"));
            }
        }
        Ok(())
    }

    /// What a unit is called on these hosts.
    pub fn unit<'a>(&'a self, debian: &'a str) -> &'a str {
        self.unit_names.get(debian).map_or(debian, String::as_str)
    }

    /// The addresses with this name in the spec.
    pub fn vips_named<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a Vip> {
        self.vips.iter().filter(move |vip| vip.name == name)
    }

    /// The addresses by which the database is reached: its own, or those of the other services.
    pub fn database_vips(&self) -> Vec<&Vip> {
        let own: Vec<&Vip> = self.vips_named(DATABASE).collect();
        if own.is_empty() { self.vips_named(INTERNAL).collect() } else { own }
    }

    /// The hosts of a role.
    pub fn hosts_for(&self, role: Role) -> impl Iterator<Item = &Host> {
        self.hosts.iter().filter(move |host| host.role == role)
    }
}

fn all(written: &Placed) -> Result<Vec<String>, Found> {
    let instead = r#"write it as "ctl[1-3]" or ["ctl1", "ctl2", "ctl3"]"#;
    expand(written.get_ref()).map_err(|wrong| Found::at(written.span(), wrong.to_string(), instead))
}

/// Expands a list that must have one value per host.
fn each(written: Option<&Placed>, names: &[String]) -> Result<Vec<Option<String>>, Found> {
    let Some(written) = written else { return Ok(vec![None; names.len()]) };
    let found = all(written)?;
    if found.len() != names.len() {
        let wrong = format!("{} values are given for {} hosts", found.len(), names.len());
        return Err(Found::at(
            written.span(),
            wrong,
            "give each host one value, in the same order as the host names",
        ));
    }
    Ok(found.into_iter().map(Some).collect())
}

fn hosts_of(role: Role, written: &Hosts) -> Result<Vec<Host>, Found> {
    let names = all(&written.names)?;
    let addresses = each(Some(&written.addresses), &names)?;
    let bmcs = each(written.bmcs.as_ref(), &names)?;
    let outlets = each(written.outlets.as_ref(), &names)?;
    let mut hosts = Vec::new();
    for (((name, address), bmc), outlet) in names.into_iter().zip(addresses).zip(bmcs).zip(outlets)
    {
        check_name(&written.names, &name)?;
        // These are the separators of pcmk_host_map.
        if let (Some(at), Some(outlet)) = (&written.outlets, &outlet)
            && outlet.contains([';', ':', '='])
        {
            let wrong = format!("'{outlet}' is not a valid outlet");
            return Err(Found::at(at.span(), wrong, "write the outlet's number or name"));
        }
        let address = address.unwrap_or_default();
        hosts.push(Host { address: parse(&written.addresses, &address)?, name, role, bmc, outlet });
    }
    Ok(hosts)
}

/// Sorts `ctl9` before `ctl10`.
fn natural_order(name: &str) -> (String, usize, String) {
    let stem = name.trim_end_matches(|c: char| c.is_ascii_digit());
    (stem.to_owned(), name.len(), name.to_owned())
}

/// Paths are copied unquoted into configuration files.
fn check_path(path: &Placed) -> Result<String, Found> {
    let text = path.get_ref();
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "/-_.+@?=".contains(c);
    if text.starts_with('/') && text.chars().all(is_plain) {
        return Ok(text.clone());
    }
    let instead = "begin with '/', and use only letters, digits and the characters / - _ . + @ ? =";
    Err(Found::at(path.span(), format!("{text:?} is not a valid path"), instead))
}

/// Names become ids in the CIB and words of commands.
fn check_name(at: &Placed, name: &str) -> Result<(), Found> {
    let is_good = name.starts_with(|c: char| c.is_ascii_alphabetic())
        && name.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '.' | '_'));
    if is_good {
        return Ok(());
    }
    let instead = "begin with a letter, followed by letters, digits, '-', '.' and '_'";
    Err(Found::at(at.span(), format!("'{}' is not a valid name", name.escape_debug()), instead))
}

fn parse(at: &Placed, address: &str) -> Result<Ipv4Addr, Found> {
    let wrong = || format!("'{address}' is not an IPv4 address");
    address.parse().map_err(|_| Found::at(at.span(), wrong(), "write it as 10.3.1.11"))
}

/// A network: its first address and the length of its prefix.
type Network = (Ipv4Addr, u8);

fn networks(written: &BTreeMap<String, Placed>) -> Result<Vec<Network>, Found> {
    let parse = |text: &Placed| {
        let (address, prefix) = text.get_ref().split_once('/')?;
        let prefix = prefix.parse().ok().filter(|prefix| (1..=32).contains(prefix))?;
        Some((address.parse().ok()?, prefix))
    };
    let wrong = |text: &Placed| {
        let wrong = format!("'{}' is not a valid network", text.get_ref());
        Found::at(text.span(), wrong, "write it as 10.3.1.0/24; a spec supports only IPv4")
    };
    written.values().map(|text| parse(text).ok_or_else(|| wrong(text))).collect()
}

fn vips(written: &BTreeMap<String, Placed>, networks: &[Network]) -> Result<Vec<Vip>, Found> {
    let mut vips = Vec::new();
    for (name, text) in written {
        check_name(text, name)?;
        let addresses = all(text)?;
        for (at, address) in addresses.iter().enumerate() {
            let address = parse(text, address)?;
            let is_in = |(network, prefix): &&Network| {
                u32::from(*network) >> (32 - prefix) == u32::from(address) >> (32 - prefix)
            };
            let Some((_, prefix)) = networks.iter().find(is_in) else {
                let wrong = format!("{address} is in none of [networks]");
                return Err(Found::at(
                    text.span(),
                    wrong,
                    "add the address's network to [networks], or correct the address",
                ));
            };
            // RFC 3021: a network of two addresses has neither.
            if *prefix < 31 && [0, u32::MAX << prefix].contains(&(u32::from(address) << prefix)) {
                let wrong = format!("{address} is a network or broadcast address");
                return Err(Found::at(text.span(), wrong, "choose a host address"));
            }
            let number = if addresses.len() > 1 { format!("-{}", at + 1) } else { String::new() };
            let id = format!("vip-{name}{number}");
            vips.push(Vip { name: name.clone(), id, address, prefix: *prefix });
        }
    }
    Ok(vips)
}
