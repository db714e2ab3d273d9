//! The HAProxy clone and the VIPs colocated with it.

use super::{CommandBuilder, FAILURE_TIMEOUT_META};
use crate::files::{config_revision, frontend_ports};
use crate::placement::ServiceTier;
use crate::site::{DATABASE_VIP, INTERNAL_VIP, Vip};
use crate::spec::DatabaseKind;

/// Adds the HAProxy clone and the virtual IPs that it listens on.
pub(super) fn add_haproxy_and_vips(builder: &mut CommandBuilder<'_>) {
    let agent = match builder.uses_rota_agents() {
        true => {
            format!(
                "ocf:rota:haproxy check_backends=true revision={}",
                config_revision(builder.placement)
            )
        }
        false => format!("systemd:{}", builder.placement.site.unit_name("haproxy")),
    };
    builder.push_command(&format!(
        "resource create haproxy {agent} op monitor interval=2s meta {FAILURE_TIMEOUT_META} clone interleave=true"
    ));
    builder.place_resource("haproxy-clone", ServiceTier::Balancer);
    let site = builder.placement.site;
    let follows_data =
        |vip: &&Vip| vip.name == DATABASE_VIP && site.database.kind != DatabaseKind::Galera;
    let vips: Vec<&Vip> = site.vips.iter().filter(|vip| !follows_data(vip)).collect();
    for (at, vip) in vips.iter().enumerate() {
        // A database's own address does not get this: its replicas may be behind the same failed link.
        let create = vip_create_command(builder, vip);
        builder.push_command(&format!("{create} move-on-link-loss=true"));
        builder.place_resource(&vip.id, ServiceTier::Balancer);
        builder.push_command(&format!("constraint colocation add {} with haproxy-clone", vip.id));
        if !drain_params(builder, vip).is_empty() {
            // Stop HAProxy only after the virtual IP has drained its connections.
            builder.push_command(&format!(
                "constraint order stop {} then stop haproxy-clone kind=Optional symmetrical=false",
                vip.id
            ));
        }
        // Spread VIPs of the same name over the nodes to share the load.
        for other in vips[..at].iter().filter(|other| other.name == vip.name) {
            builder.push_command(&format!(
                "constraint colocation add {} with {} score=-100",
                vip.id, other.id
            ));
        }
    }
    if builder.uses_rota_agents() {
        add_drain_order(builder, &vips);
    }
}

/// Drains public VIPs first, because their requests use the internal ones, and those use the database's.
fn add_drain_order(builder: &mut CommandBuilder<'_>, vips: &[&Vip]) {
    let depth = |vip: &Vip| [INTERNAL_VIP, DATABASE_VIP].iter().position(|name| *name == vip.name);
    for first in vips {
        for then in vips.iter().filter(|then| depth(first) < depth(then)) {
            builder.push_command(&format!(
                "constraint order stop {} then stop {} kind=Optional symmetrical=false",
                first.id, then.id
            ));
        }
    }
}

/// The command that creates a VIP. Stickiness prevents failback, because each move is an outage.
pub(super) fn vip_create_command(builder: &CommandBuilder<'_>, vip: &Vip) -> String {
    let (agent, interval) = if builder.uses_rota_agents() {
        ("ocf:rota:vip", "2s")
    } else {
        ("ocf:heartbeat:IPaddr2", "10s")
    };
    format!(
        "resource create {} {agent} ip={} cidr_netmask={}{} op monitor interval={interval} meta \
         resource-stickiness=1000 {FAILURE_TIMEOUT_META}",
        vip.id,
        vip.address,
        vip.prefix,
        drain_params(builder, vip)
    )
}

/// The parameters that let API requests and database transactions finish before a VIP moves.
fn drain_params(builder: &CommandBuilder<'_>, vip: &Vip) -> String {
    let site = builder.placement.site;
    let ports: Vec<String> = frontend_ports(builder.placement).iter().map(u16::to_string).collect();
    let has_pools =
        site.database.kind == DatabaseKind::Galera && site.database_vips().contains(&vip);
    if !builder.uses_rota_agents() || vip.name == DATABASE_VIP && !has_pools || ports.is_empty() {
        return String::new();
    }
    let pools = if has_pools { " drain_pool_ports=3306" } else { "" };
    format!(" drain={} drain_ports={}{pools}", site.settings.vip_drain.0, ports.join(","))
}
