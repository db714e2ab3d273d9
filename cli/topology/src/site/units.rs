//! The services that a spec selects, with their systemd units, ports and timeouts.

use std::collections::BTreeMap;
use std::ops::Range;

use super::{check_name, check_path};
use crate::catalog::{self, ENTRIES, Entry, INFRASTRUCTURE, METADATA};
use crate::mistake::Found;
use crate::places::Job;
use crate::spec::{
    Document, NeutronBackend, Placed, Role, Seconds, Service, ServiceSettings, Timeouts,
};

/// The ports of the infrastructure, which HAProxy or a service on the same hosts uses.
const RESERVED_PORTS: [u16; 11] = [0, 1024, 3306, 4369, 4444, 4567, 4568, 5672, 9200, 11211, 25672];

/// The IDs of other generated resources.
const RESERVED_NAMES: [&str; 8] =
    ["database", "galera", "galera-health", "haproxy", "mariadb", "pdu", "rabbitmq", "topology"];

/// A service that runs as a systemd unit.
#[derive(Clone, Debug)]
pub struct Unit {
    /// Its name in the spec.
    pub name: String,
    /// Its systemd unit. Several services may share one.
    pub systemd: String,
    /// The part of OpenStack that it belongs to; `None` for an additional service.
    pub service: Option<Service>,
    /// Which hosts run it.
    pub job: Job,
    /// What HAProxy balances.
    pub port: Option<Port>,
    /// The timeouts that the spec sets for it.
    pub timeouts: Timeouts,
}

/// The HTTP port of a service.
#[derive(Clone, Debug)]
pub struct Port {
    /// Its number, on the hosts and on the VIPs.
    pub number: u16,
    /// Whether it is on all VIPs, and not only the internal ones.
    pub is_public: bool,
    /// The path of the health check; `None` for a TCP check.
    pub check: Option<String>,
    /// Additional lines for HAProxy.
    pub haproxy: Vec<String>,
}

impl Unit {
    /// Whether Apache serves it.
    pub fn is_in_apache(&self) -> bool {
        ["apache2", "httpd"].contains(&self.systemd_stem())
    }

    /// The unit's name without `.service`.
    pub fn systemd_stem(&self) -> &str {
        self.systemd.strip_suffix(".service").unwrap_or(&self.systemd)
    }

    /// How long a stop waits for requests.
    pub fn drain(&self) -> Seconds {
        self.timeouts.drain.unwrap_or(Seconds(10))
    }

    /// The timeout of a stop.
    pub fn stop_timeout(&self) -> Seconds {
        self.timeouts.stop.unwrap_or(Seconds(if self.job == Job::Volume { 200 } else { 100 }))
    }
}

/// The selected services, and memcached.
pub(super) fn resolve(spec: &Document) -> Result<(Vec<Unit>, Unit), Found> {
    check_unit_names(spec)?;
    let mut units: Vec<Unit> = ENTRIES.iter().filter_map(|entry| built_in(spec, entry)).collect();
    let mut cache = plain(spec, "memcached", Job::Api);
    for (name, settings) in &spec.services {
        let known = units.iter_mut().chain([&mut cache]).find(|unit| unit.name == *name.get_ref());
        match known {
            Some(_) if settings.role.is_some() => {
                let wrong = format!("the role of the built-in service '{name}' is fixed");
                return Err(Found::at(name.span(), wrong, "remove 'role'"));
            }
            Some(unit) => adjust(unit, name, settings)?,
            None => units.push(additional(spec, name, settings)?),
        }
    }
    let at = |unit: &Unit| {
        let written = spec.services.keys().find(|name| *name.get_ref() == unit.name);
        written.map_or_else(
            || spec.timeouts.as_ref().map_or(0..0, toml::Spanned::span),
            toml::Spanned::span,
        )
    };
    units.iter().chain([&cache]).try_for_each(|unit| check_timeouts(unit, at(unit)))?;
    check_ports(spec, &units, at)?;
    Ok((units, cache))
}

fn check_unit_names(spec: &Document) -> Result<(), Found> {
    if let Some(neutron) = &spec.neutron
        && !spec.openstack.contains(&Service::Neutron)
    {
        let wrong = "[neutron] is set, but 'openstack' does not list Neutron";
        let instead = "add \"neutron\" to 'openstack', or remove [neutron]";
        return Err(Found::at(neutron.backend.span(), wrong, instead));
    }
    for (name, unit) in &spec.units {
        let is_additional = spec.services.keys().any(|service| service.get_ref() == name);
        if !is_additional && !catalog::names().any(|known| known == name) {
            let known = catalog::names().collect::<Vec<_>>().join(", ");
            let instead = format!("define the service in [services.{name}], or use one of {known}");
            return Err(Found::at(
                unit.span(),
                format!("'{name}' is not a known service"),
                instead,
            ));
        }
        if !unit.get_ref().is_empty() {
            check_name(unit, unit.get_ref())?;
        } else if is_additional || INFRASTRUCTURE.contains(&name.as_str()) {
            let wrong = format!("'{name}' cannot be omitted");
            return Err(Found::at(
                unit.span(),
                wrong,
                "give the name of the service's systemd unit, or remove the line",
            ));
        }
    }
    Ok(())
}

fn plain(spec: &Document, name: &str, job: Job) -> Unit {
    let systemd = spec.units.get(name).map_or(name, |unit| unit.get_ref()).to_owned();
    Unit {
        name: name.to_owned(),
        systemd,
        service: None,
        job,
        port: None,
        timeouts: spec.common_timeouts(),
    }
}

fn built_in(spec: &Document, entry: &Entry) -> Option<Unit> {
    if !spec.openstack.contains(&entry.service) {
        return None;
    }
    let is_ovn = spec.neutron.as_ref().is_some_and(|n| *n.backend.get_ref() == NeutronBackend::Ovn);
    let systemd = match spec.units.get(entry.name) {
        Some(unit) => Some(unit.get_ref().clone()).filter(|unit| !unit.is_empty())?,
        None if is_ovn && entry.job == Job::Network => return None,
        None => entry.unit(spec.distribution.unwrap_or_default())?,
    };
    let port = entry.port.map(|number| Port {
        number,
        is_public: entry.name != METADATA,
        check: entry.check(spec.distribution).map(str::to_owned),
        haproxy: Vec::new(),
    });
    Some(Unit { systemd, service: Some(entry.service), port, ..plain(spec, entry.name, entry.job) })
}

fn additional(spec: &Document, name: &Placed, settings: &ServiceSettings) -> Result<Unit, Found> {
    let text = name.get_ref().as_str();
    check_name(name, text)?;
    let is_generated = ["vip-", "bmc-", "database-"].iter().any(|start| text.starts_with(start));
    if is_generated || RESERVED_NAMES.contains(&text) || INFRASTRUCTURE.contains(&text) {
        let wrong = format!("'{text}' is part of the infrastructure, not an OpenStack service");
        return Err(Found::at(
            name.span(),
            wrong,
            "use another name, or [append] for its settings",
        ));
    }
    if catalog::names().any(|known| known == text) {
        let wrong = format!("the built-in service '{text}' is not enabled");
        return Err(Found::at(
            name.span(),
            wrong,
            "check 'openstack' and [units], or remove this service's section",
        ));
    }
    let job = match settings.role.as_ref().map(|role| *role.get_ref()) {
        Some(Role::Control) => Job::Api,
        Some(Role::Network) => Job::Network,
        Some(Role::BlockStorage) => Job::Volume,
        _ => {
            let wrong = format!("'{text}' is not a built-in service, and has no valid role");
            let instead = "set 'role' to \"control\", \"network\" or \"block-storage\"";
            return Err(Found::at(name.span(), wrong, instead));
        }
    };
    let mut unit = plain(spec, text, job);
    adjust(&mut unit, name, settings)?;
    Ok(unit)
}

fn adjust(unit: &mut Unit, name: &Placed, settings: &ServiceSettings) -> Result<(), Found> {
    let refuse =
        |wrong: &str, instead| Err(Found::at(name.span(), format!("'{name}' {wrong}"), instead));
    let (own, all) = (settings.timeouts, unit.timeouts);
    if own.vip_drain.is_some() {
        return refuse("has no VIP of its own", "move 'vip-drain' to [timeouts]");
    }
    unit.timeouts = Timeouts {
        start: own.start.or(all.start),
        stop: own.stop.or(all.stop),
        monitor: own.monitor.or(all.monitor),
        request: own.request.or(all.request),
        drain: own.drain.or(all.drain),
        vip_drain: None,
    };
    if let Some(number) = &settings.port {
        if catalog::names().any(|known| known == unit.name) {
            return refuse("is built in, so its port is fixed", "remove 'port'");
        }
        let number = *number.get_ref();
        unit.port = Some(Port { number, is_public: true, check: None, haproxy: Vec::new() });
    }
    let Some(port) = &mut unit.port else {
        let is_http = settings.public.is_some() || settings.check.is_some();
        if is_http || !settings.haproxy.is_empty() || own.request.or(own.drain).is_some() {
            return refuse(
                "has HTTP settings but no port",
                "set 'port', or remove the HTTP settings",
            );
        }
        return Ok(());
    };
    port.is_public = settings.public.unwrap_or(port.is_public);
    port.check = settings.check.as_ref().map(check_path).transpose()?.or(port.check.take());
    for line in &settings.haproxy {
        if line.get_ref().contains(char::is_control) {
            let wrong = "an item of 'haproxy' contains a line break or control character";
            return Err(Found::at(line.span(), wrong, "write one item for each line"));
        }
        port.haproxy.push(line.get_ref().clone());
    }
    Ok(())
}

fn check_timeouts(unit: &Unit, at: Range<usize>) -> Result<(), Found> {
    let Timeouts { start, stop, monitor, request, .. } = unit.timeouts;
    if [start, stop, monitor, request].contains(&Some(Seconds(0))) {
        let wrong = format!("a timeout of '{}' is 0", unit.name);
        return Err(Found::at(at, wrong, "only 'drain' and 'vip-drain' may be 0"));
    }
    // A stop that times out has the node fenced.
    if unit.port.is_some() && unit.drain().0 * 2 > unit.stop_timeout().0 {
        let wrong = format!("'{}' would drain for more than half of its stop timeout", unit.name);
        return Err(Found::at(at, wrong, "raise the timeout 'stop', or lower 'drain'"));
    }
    Ok(())
}

fn check_ports(
    spec: &Document,
    units: &[Unit],
    at: impl Fn(&Unit) -> Range<usize>,
) -> Result<(), Found> {
    let mut owners = BTreeMap::from(RESERVED_PORTS.map(|port| (port, "the infrastructure")));
    if spec.hosts.contains_key(&Role::ObjectProxy) {
        owners.insert(8080, "Swift");
    }
    if !spec.tls.is_empty() && spec.openstack.contains(&Service::Horizon) {
        owners.insert(443, "Horizon");
    }
    for unit in units {
        let Some(port) = &unit.port else { continue };
        if let Some(owner) = owners.insert(port.number, &unit.name) {
            let wrong = format!("port {} of '{}' is reserved for {owner}", port.number, unit.name);
            return Err(Found::at(at(unit), wrong, "use another port"));
        }
    }
    Ok(())
}
