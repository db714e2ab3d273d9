//! The services that a release or a table of the spec adds to the catalogue.
//!
//! While one is not selected, its name remains free for a custom service.

use super::units::default_unit;
use super::{Port, ServiceUnit};
use crate::catalog::{
    ETCD_PORT, ETCD_UNIT, OVN_METADATA_UNIT, PROCESS_MONITOR_UNIT, SWIFT_PORT, SWIFT_UNIT,
    required_web_server,
};
use crate::placement::ServiceTier;
use crate::spec::cloud::MasakariMonitor;
use crate::spec::release::Release;
use crate::spec::{Distribution, Role, Service, SpecDocument};

fn unit(spec: &SpecDocument, name: &str, service: Option<Service>) -> ServiceUnit {
    let mut unit = ServiceUnit { service, ..default_unit(spec, name, ServiceTier::Api) };
    if !spec.units.contains_key(name) {
        let distribution = spec.distribution.unwrap_or_default();
        let packaged = match (distribution, name) {
            (Distribution::Ubuntu, "masakari-api") => "apache2".to_owned(),
            (Distribution::Rhel, "heat-api-cfn" | "nova-compute" | SWIFT_UNIT) => {
                format!("openstack-{name}")
            }
            _ => name.to_owned(),
        };
        unit.systemd =
            required_web_server(name, distribution, spec.release).map_or(packaged, str::to_owned);
    }
    unit
}

/// The additional services of the control hosts. One that `[units]` omits has an empty unit name.
pub(super) fn control_units(spec: &SpecDocument) -> Vec<ServiceUnit> {
    let (heat, neutron) = (Some(Service::Heat), Some(Service::Neutron));
    let has_workers = match spec.distribution.unwrap_or_default() {
        Distribution::Debian => spec.release >= Some(Release::EPOXY),
        Distribution::Ubuntu | Distribution::Rhel => spec.release >= Some(Release::FLAMINGO),
    };
    let hosts_swift = spec.swift.is_some() && !spec.hosts.contains_key(&Role::ObjectProxy);
    let port = |number, is_public, check: &str| {
        Some(Port { number, is_public, check: Some(check.to_owned()), haproxy: Vec::new() })
    };
    [
        (true, "heat-api-cfn", heat, port(8000, true, "/")),
        (has_workers, "neutron-periodic-workers", neutron, None),
        (
            has_workers && !spec.has_network_agents(),
            "neutron-ovn-maintenance-worker",
            neutron,
            None,
        ),
        (spec.masakari.is_some(), "masakari-api", None, port(15868, true, "/")),
        (spec.masakari.is_some(), "masakari-engine", None, None),
        (hosts_swift, SWIFT_UNIT, None, port(SWIFT_PORT, true, "/healthcheck")),
        (spec.is_volume_active_active(), ETCD_UNIT, None, port(ETCD_PORT, false, "/health")),
    ]
    .into_iter()
    .filter(|(is_on, _, service, _)| {
        *is_on && service.is_none_or(|it| spec.openstack.contains(&it))
    })
    .map(|(_, name, service, port)| ServiceUnit { port, ..unit(spec, name, service) })
    .collect()
}

/// The services that the cluster runs on the compute hosts.
pub(super) fn compute_units(spec: &SpecDocument) -> Vec<ServiceUnit> {
    let has_dvr = spec.tenant_networks.as_ref().is_some_and(|table| table.get_ref().dvr);
    let has_monitor =
        |kind| spec.masakari.as_ref().is_some_and(|table| table.get_ref().monitors.contains(&kind));
    [
        (true, "nova-compute"),
        (spec.has_network_agents(), "neutron-openvswitch-agent"),
        (has_dvr, "neutron-l3-agent"),
        (has_dvr, "neutron-metadata-agent"),
        (spec.has_ovn() && spec.keys.metadata.is_some(), OVN_METADATA_UNIT),
        (has_monitor(MasakariMonitor::Instance), "masakari-instance-monitor"),
        (has_monitor(MasakariMonitor::Process), PROCESS_MONITOR_UNIT),
    ]
    .into_iter()
    .filter(|(is_on, _)| *is_on && spec.manages_computes())
    .map(|(_, name)| unit(spec, name, None))
    .collect()
}

/// The proxy on dedicated object-proxy hosts, where systemd runs it.
pub(super) fn object_proxy_unit(spec: &SpecDocument) -> Option<ServiceUnit> {
    let port = Some(Port { number: SWIFT_PORT, is_public: true, check: None, haproxy: Vec::new() });
    let is_dedicated = spec.swift.is_some() && spec.hosts.contains_key(&Role::ObjectProxy);
    is_dedicated.then(|| ServiceUnit { port, ..unit(spec, SWIFT_UNIT, None) })
}
