//! The HAProxy clone and the VIPs colocated with it.

use super::{AGAIN, Orders};
use crate::files::{frontend_ports, revision};
use crate::places::Job;
use crate::site::{DATABASE, Vip};
use crate::spec::Kind;

/// HAProxy and the VIPs that it answers on.
pub(super) fn add(orders: &mut Orders<'_>) {
    let agent = match orders.is_own() {
        true => {
            format!("ocf:rota:haproxy check_backends=true revision={}", revision(orders.places))
        }
        false => format!("systemd:{}", orders.places.site.unit("haproxy")),
    };
    orders.give(&format!(
        "resource create haproxy {agent} op monitor interval=2s meta {AGAIN} clone interleave=true"
    ));
    orders.place("haproxy-clone", Job::Balancer);
    let site = orders.places.site;
    let follows_data = |vip: &&Vip| vip.name == DATABASE && site.database.kind != Kind::Galera;
    let vips: Vec<&Vip> = site.vips.iter().filter(|vip| !follows_data(vip)).collect();
    for (at, vip) in vips.iter().enumerate() {
        let create = create(orders, vip);
        orders.give(&create);
        orders.place(&vip.id, Job::Balancer);
        orders.give(&format!("constraint colocation add {} with haproxy-clone", vip.id));
        if !drain(orders, vip).is_empty() {
            // HAProxy must outlast the draining of the VIP.
            orders.give(&format!(
                "constraint order stop {} then stop haproxy-clone kind=Optional symmetrical=false",
                vip.id
            ));
        }
        // Spread VIPs of the same name over the nodes to share the load.
        for other in vips[..at].iter().filter(|other| other.name == vip.name) {
            orders.give(&format!(
                "constraint colocation add {} with {} score=-100",
                vip.id, other.id
            ));
        }
    }
}

/// The command that creates a VIP. Stickiness prevents failback, because each move is an outage.
pub(super) fn create(orders: &Orders<'_>, vip: &Vip) -> String {
    let (agent, interval) =
        if orders.is_own() { ("ocf:rota:vip", "2s") } else { ("ocf:heartbeat:IPaddr2", "10s") };
    format!(
        "resource create {} {agent} ip={} cidr_netmask={}{} op monitor interval={interval} meta \
         resource-stickiness=1000 {AGAIN}",
        vip.id,
        vip.address,
        vip.prefix,
        drain(orders, vip)
    )
}

/// The parameters that let API requests finish before a VIP moves. Database connections are pooled and
/// never close, so they are not drained.
fn drain(orders: &Orders<'_>, vip: &Vip) -> String {
    let ports: Vec<String> = frontend_ports(orders.places).iter().map(u16::to_string).collect();
    if !orders.is_own() || vip.name == DATABASE || ports.is_empty() {
        return String::new();
    }
    format!(" drain={} drain_ports={}", orders.places.site.settings.vip_drain.0, ports.join(","))
}
