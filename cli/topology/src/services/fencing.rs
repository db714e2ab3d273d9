//! Fence devices: each host's BMC, with the PDU as a fallback.

use super::Orders;
use crate::command::Command;

/// Adds devices for all members and remote nodes, and fencing levels if there is a PDU.
pub(super) fn add(orders: &mut Orders<'_>) {
    let (site, remotes) = (orders.places.site, orders.places.remotes(orders.part));
    let members = &[orders.part.members.as_slice(), &remotes].concat();
    for host in members {
        let Some(bmc) = &host.bmc else { continue };
        let agent = site.bmc.agent.get_ref();
        let mut device =
            Command::new(&format!("stonith create bmc-{} {agent} ip={bmc}", host.name))
                .with("username", &site.bmc.username)
                .secret("password", "BMC_PASSWORD", &site.bmc.password);
        for (name, value) in &site.bmc.options {
            device = device.with(name, value);
        }
        let rest = format!("pcmk_host_list={} op monitor interval=60s", host.name);
        orders.commands.push(device.then(&rest));
        // Many hosts cannot reach their own BMC, and only other nodes use it.
        if !remotes.contains(host) {
            orders.give(&format!("constraint location bmc-{0} avoids {0}", host.name));
        }
    }
    let Some(pdu) = &site.pdu else { return };
    let outlet =
        |host: &&crate::site::Host| Some(format!("{}:{}", host.name, host.outlet.as_ref()?));
    let outlets: Vec<String> = members.iter().filter_map(outlet).collect();
    let device = Command::new(&format!("stonith create pdu {}", pdu.agent.get_ref()))
        .with("ip", &pdu.address)
        .with("username", &pdu.username)
        .secret("password", "PDU_PASSWORD", &pdu.password)
        .with("pcmk_host_map", &outlets.join(";"));
    orders.commands.push(device.then("op monitor interval=60s"));
    for host in members {
        orders.give(&format!("stonith level add 1 {0} bmc-{0}", host.name));
        orders.give(&format!("stonith level add 2 {} pdu", host.name));
    }
}
