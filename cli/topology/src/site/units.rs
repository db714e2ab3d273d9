//! The services that a spec selects, with their systemd units, ports and timeouts.

use std::collections::BTreeMap;
use std::ops::Range;

use super::{check_name, check_path, optional_units};
use crate::catalog::{self, CATALOG, CatalogEntry, INFRASTRUCTURE_UNITS, METADATA_API_UNIT};
use crate::error::SpannedError;
use crate::host_units::unit_stem;
use crate::placement::ServiceTier;
use crate::spec::{
    Distribution, Role, Seconds, Service, ServiceSettings, SpannedString, SpecDocument, Timeouts,
};

/// The ports of the infrastructure, which HAProxy or a service on the same hosts uses.
const RESERVED_PORTS: [u16; 11] = [0, 1024, 3306, 4369, 4444, 4567, 4568, 5672, 9200, 11211, 25672];

/// The IDs of generated infrastructure resources, which custom services may not use as names.
const RESERVED_NAMES: [&str; 9] = [
    "connection-guard",
    "database",
    "galera",
    "galera-health",
    "haproxy",
    "mariadb",
    "pdu",
    "rabbitmq",
    "topology",
];

/// A service that runs as a systemd unit.
#[derive(Clone, Debug)]
pub struct ServiceUnit {
    /// The service's name in the spec.
    pub name: String,
    /// The name of the service's systemd unit. Several services may share one unit.
    pub systemd: String,
    /// The OpenStack component that the service belongs to; `None` for a custom service.
    pub service: Option<Service>,
    /// The service tier, which determines the hosts that run the service.
    pub job: ServiceTier,
    /// The HTTP port that HAProxy load-balances, if any.
    pub port: Option<Port>,
    /// The timeouts that the spec sets for the service.
    pub timeouts: Timeouts,
}

/// The HTTP port of a service.
#[derive(Clone, Debug)]
pub struct Port {
    /// The port number, which is the same on the hosts and on the virtual IPs.
    pub number: u16,
    /// Whether HAProxy serves the port on public virtual IPs as well as on internal ones.
    pub is_public: bool,
    /// The path of the health check; `None` for a TCP check.
    pub check: Option<String>,
    /// Additional lines for HAProxy.
    pub haproxy: Vec<String>,
}

impl ServiceUnit {
    /// Whether the service runs inside Apache.
    pub fn is_in_apache(&self) -> bool {
        ["apache2", "httpd"].contains(&self.systemd_stem())
    }

    /// The unit's name without `.service`.
    pub fn systemd_stem(&self) -> &str {
        unit_stem(&self.systemd)
    }

    /// How long a stopping service waits for in-flight requests to finish.
    pub fn drain_timeout(&self) -> Seconds {
        self.timeouts.drain.unwrap_or(Seconds(10))
    }

    /// The timeout of a stop.
    pub fn stop_timeout(&self) -> Seconds {
        self.timeouts.stop.unwrap_or(Seconds(if self.job == ServiceTier::Volume {
            200
        } else {
            100
        }))
    }
}

/// The services that a spec selects. See the fields of [`super::Site`].
pub(super) struct SelectedUnits {
    pub units: Vec<ServiceUnit>,
    pub memcached: ServiceUnit,
    pub compute_units: Vec<ServiceUnit>,
    pub object_proxy: Option<ServiceUnit>,
}

pub(super) fn resolve_units(spec: &SpecDocument) -> Result<SelectedUnits, SpannedError> {
    let (optional, mut compute_units) =
        (optional_units::control_units(spec), optional_units::compute_units(spec));
    let object_proxy = optional_units::object_proxy_unit(spec);
    let names =
        optional.iter().chain(&compute_units).chain(&object_proxy).map(|unit| unit.name.as_str());
    check_unit_names(spec, &names.collect::<Vec<_>>())?;
    let is_kept = |unit: &ServiceUnit| !unit.systemd.is_empty();
    compute_units.retain(is_kept);
    let built_in = CATALOG.iter().filter_map(|entry| built_in_unit(spec, entry));
    let mut units: Vec<ServiceUnit> = built_in.chain(optional).filter(is_kept).collect();
    let mut cache = default_unit(spec, "memcached", ServiceTier::Api);
    for (name, settings) in &spec.services {
        let all = units.iter_mut().chain([&mut cache]).chain(&mut compute_units);
        let known: Vec<&mut ServiceUnit> =
            all.filter(|unit| unit.name == *name.get_ref()).collect();
        if known.is_empty() {
            units.push(custom_unit(spec, name, settings)?);
        } else if settings.role.is_some() {
            let problem = format!("the role of the built-in service '{name}' is fixed");
            return Err(SpannedError::new(name.span(), problem, "remove 'role'"));
        } else if settings.port.is_some() {
            let problem = format!("'{name}' is built in, so its port is fixed");
            return Err(SpannedError::new(name.span(), problem, "remove 'port'"));
        } else {
            known.into_iter().try_for_each(|unit| apply_settings(unit, name, settings))?;
        }
    }
    let span = |unit: &ServiceUnit| {
        let written = spec.services.keys().find(|name| *name.get_ref() == unit.name);
        written.map_or_else(
            || spec.timeouts.as_ref().map_or(0..0, toml::Spanned::span),
            toml::Spanned::span,
        )
    };
    units
        .iter()
        .chain([&cache])
        .chain(&compute_units)
        .try_for_each(|unit| check_timeouts(unit, span(unit)))?;
    check_ports(spec, &units, span)?;
    check_shared_units(spec, &units)?;
    Ok(SelectedUnits {
        units,
        memcached: cache,
        compute_units,
        object_proxy: object_proxy.filter(is_kept),
    })
}

fn check_unit_names(spec: &SpecDocument, optional: &[&str]) -> Result<(), SpannedError> {
    if let Some(neutron) = &spec.neutron
        && !spec.openstack.contains(&Service::Neutron)
    {
        let problem = "[neutron] is set, but 'openstack' does not list Neutron";
        let remedy = "add \"neutron\" to 'openstack', or remove [neutron]";
        return Err(SpannedError::new(neutron.backend.span(), problem, remedy));
    }
    for (name, unit) in &spec.units {
        let is_additional = spec.services.keys().any(|service| service.get_ref() == name);
        if !is_additional
            && !optional.contains(&name.as_str())
            && !catalog::service_names().any(|known| known == name)
        {
            let known = catalog::service_names().collect::<Vec<_>>().join(", ");
            let remedy = format!("define the service in [services.{name}], or use one of {known}");
            return Err(SpannedError::new(
                unit.span(),
                format!("'{name}' is not a known service"),
                remedy,
            ));
        }
        if !unit.get_ref().is_empty() {
            check_name(unit, unit.get_ref())?;
        } else if is_additional
            || name == catalog::ETCD_UNIT
            || INFRASTRUCTURE_UNITS.contains(&name.as_str())
        {
            let problem = format!("'{name}' cannot be omitted");
            return Err(SpannedError::new(
                unit.span(),
                problem,
                "give the name of the service's systemd unit, or remove the line",
            ));
        }
    }
    Ok(())
}

pub(super) fn default_unit(spec: &SpecDocument, name: &str, tier: ServiceTier) -> ServiceUnit {
    let systemd = spec.units.get(name).map_or(name, |unit| unit.get_ref()).to_owned();
    ServiceUnit {
        name: name.to_owned(),
        systemd,
        service: None,
        job: tier,
        port: None,
        timeouts: spec.common_timeouts(),
    }
}

fn built_in_unit(spec: &SpecDocument, entry: &CatalogEntry) -> Option<ServiceUnit> {
    if !spec.openstack.contains(&entry.service) {
        return None;
    }
    let systemd = match spec.units.get(entry.name) {
        Some(unit) => Some(unit.get_ref().clone()).filter(|unit| !unit.is_empty())?,
        None if !spec.has_network_agents() && entry.job == ServiceTier::Network => return None,
        None => entry.unit_in_release(spec.distribution.unwrap_or_default(), spec.release)?,
    };
    let port = entry.port.map(|number| Port {
        number,
        is_public: entry.name != METADATA_API_UNIT,
        check: health_check_path(spec, entry).map(str::to_owned),
        haproxy: Vec::new(),
    });
    Some(ServiceUnit {
        systemd,
        service: Some(entry.service),
        port,
        ..default_unit(spec, entry.name, entry.job)
    })
}

fn health_check_path(spec: &SpecDocument, entry: &CatalogEntry) -> Option<&'static str> {
    match (entry.name, spec.distribution) {
        (catalog::DASHBOARD_UNIT, Some(Distribution::Rhel)) => Some("/dashboard/auth/login/"),
        (catalog::DASHBOARD_UNIT, Some(_)) => Some("/horizon/auth/login/"),
        ("nova-novncproxy", Some(_)) => Some("/vnc.html"),
        _ => entry.health_check_path(spec.distribution),
    }
}

fn custom_unit(
    spec: &SpecDocument,
    name: &SpannedString,
    settings: &ServiceSettings,
) -> Result<ServiceUnit, SpannedError> {
    let text = name.get_ref().as_str();
    check_name(name, text)?;
    let is_generated = ["vip-", "bmc-", "database-"].iter().any(|start| text.starts_with(start));
    if is_generated || RESERVED_NAMES.contains(&text) || INFRASTRUCTURE_UNITS.contains(&text) {
        let problem = format!("'{text}' is part of the infrastructure, not an OpenStack service");
        return Err(SpannedError::new(
            name.span(),
            problem,
            "use another name, or [append] for its settings",
        ));
    }
    if catalog::service_names().any(|known| known == text) {
        let problem = format!("the built-in service '{text}' is not enabled");
        return Err(SpannedError::new(
            name.span(),
            problem,
            "check 'openstack' and [units], or remove this service's section",
        ));
    }
    let tier = match settings.role.as_ref().map(|role| *role.get_ref()) {
        Some(Role::Control) => ServiceTier::Api,
        Some(Role::Network) => ServiceTier::Network,
        Some(Role::BlockStorage) => ServiceTier::Volume,
        _ => {
            let problem = format!("'{text}' is not a built-in service, and has no valid role");
            let remedy = "set 'role' to \"control\", \"network\" or \"block-storage\"";
            return Err(SpannedError::new(name.span(), problem, remedy));
        }
    };
    let mut unit = default_unit(spec, text, tier);
    apply_settings(&mut unit, name, settings)?;
    Ok(unit)
}

fn apply_settings(
    unit: &mut ServiceUnit,
    name: &SpannedString,
    settings: &ServiceSettings,
) -> Result<(), SpannedError> {
    let refuse = |problem: &str, remedy| {
        Err(SpannedError::new(name.span(), format!("'{name}' {problem}"), remedy))
    };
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
            let problem = "an item of 'haproxy' contains a line break or control character";
            return Err(SpannedError::new(line.span(), problem, "write one item for each line"));
        }
        port.haproxy.push(line.get_ref().clone());
    }
    Ok(())
}

fn check_timeouts(unit: &ServiceUnit, span: Range<usize>) -> Result<(), SpannedError> {
    let Timeouts { start, stop, monitor, request, .. } = unit.timeouts;
    if [start, stop, monitor, request].contains(&Some(Seconds(0))) {
        let problem = format!("a timeout of '{}' is 0", unit.name);
        return Err(SpannedError::new(span, problem, "only 'drain' and 'vip-drain' may be 0"));
    }
    // Limit draining to half the stop timeout, because a stop that times out gets the node fenced.
    if unit.port.is_some() && unit.drain_timeout().0 * 2 > unit.stop_timeout().0 {
        let problem = format!("'{}' would drain for more than half of its stop timeout", unit.name);
        return Err(SpannedError::new(span, problem, "raise the timeout 'stop', or lower 'drain'"));
    }
    Ok(())
}

/// Refuses a systemd unit that two resources would control. Only cloned OpenStack services merge into one resource.
fn check_shared_units(spec: &SpecDocument, units: &[ServiceUnit]) -> Result<(), SpannedError> {
    let infrastructure =
        INFRASTRUCTURE_UNITS.map(|name| default_unit(spec, name, ServiceTier::Api));
    let has_own_resource = |unit: &ServiceUnit| {
        unit.job == ServiceTier::Volume || INFRASTRUCTURE_UNITS.contains(&unit.name.as_str())
    };
    let all = || units.iter().chain(&infrastructure);
    for unit in all() {
        let Some(written) = spec.units.get(&unit.name) else { continue };
        let conflict = all().find(|other| {
            other.name != unit.name
                && other.systemd_stem() == unit.systemd_stem()
                && (has_own_resource(unit) || has_own_resource(other))
        });
        if let Some(other) = conflict {
            let problem = format!(
                "'{}' and '{}' are separate resources, and cannot share the unit {}",
                unit.name, other.name, unit.systemd
            );
            return Err(SpannedError::new(written.span(), problem, "give each its own unit"));
        }
    }
    Ok(())
}

fn check_ports(
    spec: &SpecDocument,
    units: &[ServiceUnit],
    span: impl Fn(&ServiceUnit) -> Range<usize>,
) -> Result<(), SpannedError> {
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
            let problem =
                format!("port {} of '{}' is reserved for {owner}", port.number, unit.name);
            return Err(SpannedError::new(span(unit), problem, "use another port"));
        }
    }
    Ok(())
}
