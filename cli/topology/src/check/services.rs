//! Checks what Neutron's agents, Cinder's locks, Swift's proxy and Horizon need from the host.

use rota_types::oslo_config::Config;

use super::{HostCheck, UnitFileState};
use crate::catalog::SWIFT_UNIT;
use crate::placement::ServiceTier;
use crate::spec::{Distribution, Role};

const SWIFT_CONFIG: &str = "/etc/swift/proxy-server.conf";

pub(super) fn check_services(check: &mut HostCheck<'_>) {
    check_network_host(check);
    check_lock_client(check);
    let site = check.placement.site;
    let has_proxy = site.cloud.has_swift && site.units.iter().any(|unit| unit.name == SWIFT_UNIT);
    if has_proxy && check.runs(ServiceTier::Api) && check.runs(ServiceTier::Balancer) {
        let (config, address) =
            (Config::parse([check.read(SWIFT_CONFIG).as_str()]), check.host.address);
        if config.get("DEFAULT", "bind_ip") != Some(&address.to_string()) {
            check.report(format!("Swift's proxy would collide with HAProxy. Set bind_ip = {address} in {SWIFT_CONFIG}"));
        }
    }
}

/// Debian 12's tooz passes an argument that its etcd3gw rejects.
fn check_lock_client(check: &mut HostCheck<'_>) {
    let is_broken = |path: &String| path.contains("/etcd3gw-2.0.");
    if check.placement.site.cloud.is_volume_active_active
        && (check.runs(ServiceTier::Api) || check.runs(ServiceTier::Volume))
        && check.system.list("/usr/lib/python3/dist-packages").iter().any(is_broken)
    {
        check.report(
            "Cinder cannot connect to etcd with etcd3gw 2.0. Install 2.1 or later".to_owned(),
        );
    }
}

fn check_network_host(check: &mut HostCheck<'_>) {
    let (site, has_routers) = (check.placement.site, check.runs(ServiceTier::Network));
    let Some(networks) = &site.cloud.networks else { return };
    if has_routers && networks.vrrp && !check.system.has_program("keepalived") {
        check.report("VRRP routers need keepalived, which is not installed".to_owned());
    }
    let unit = match site.settings.effective_distribution() {
        Distribution::Debian | Distribution::Ubuntu => "openvswitch-switch",
        Distribution::Rhel => "openvswitch",
    };
    if (has_routers || check.host.role == Role::Compute)
        && check.system.unit(unit).is_ok_and(|state| state != UnitFileState::Enabled)
    {
        check.report(format!(
            "Open vSwitch does not start at boot. Install it, and run 'systemctl enable {unit}'"
        ));
    }
}
