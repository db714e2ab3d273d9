//! Fence devices: each host's BMC, with the PDU as a fallback.

use super::CommandBuilder;
use crate::command::Command;
use crate::site::Host;

/// Makes a device leave its target off.
const LEAVE_OFF: &str = "pcmk_reboot_action=off";

/// Adds devices for all members and remote nodes, and fencing levels if there is a PDU.
pub(super) fn add_fence_devices(builder: &mut CommandBuilder<'_>) {
    let (site, remotes) = (builder.placement.site, builder.placement.remote_nodes(builder.cluster));
    let members = &[builder.cluster.members.as_slice(), &remotes].concat();
    let stays_off = |host: &Host| site.cloud.roles_left_off.contains(&host.role);
    for host in members {
        let Some(bmc) = &host.bmc else { continue };
        let agent = site.bmc.agent.get_ref();
        let mut device =
            Command::new(&format!("stonith create bmc-{} {agent} ip={bmc}", host.name))
                .with_param("username", &site.bmc.username)
                .with_secret("password", "BMC_PASSWORD", &site.bmc.password);
        for (name, value) in &site.bmc.options {
            device = device.with_param(name, value);
        }
        if stays_off(host) {
            device = device.with_args(LEAVE_OFF);
        }
        let rest = format!("pcmk_host_list={} op monitor interval=60s", host.name);
        builder.commands.push(device.with_args(&rest));
        // Ban the fence device from its target: many hosts cannot reach their own BMC, and only peers use it.
        if !remotes.contains(host) {
            builder.push_command(&format!("constraint location bmc-{0} avoids {0}", host.name));
        }
    }
    // The action belongs to a device, so the hosts that stay off need their own device for the PDU.
    let (off, rebooted): (Vec<&Host>, Vec<&Host>) =
        members.iter().partition(|host| stays_off(host));
    if rebooted.is_empty() {
        add_pdu(builder, "pdu", &off, LEAVE_OFF);
    } else {
        add_pdu(builder, "pdu", &rebooted, "");
        add_pdu(builder, "pdu-off", &off, LEAVE_OFF);
    }
}

fn add_pdu(builder: &mut CommandBuilder<'_>, id: &str, hosts: &[&Host], options: &str) {
    let Some(pdu) = builder.placement.site.pdu.as_ref().filter(|_| !hosts.is_empty()) else {
        return;
    };
    let outlet = |host: &&Host| Some(format!("{}:{}", host.name, host.outlet.as_ref()?));
    let outlets: Vec<String> = hosts.iter().filter_map(outlet).collect();
    let device = Command::new(&format!("stonith create {id} {}", pdu.agent.get_ref()))
        .with_param("ip", &pdu.address)
        .with_param("username", &pdu.username)
        .with_secret("password", "PDU_PASSWORD", &pdu.password)
        .with_param("pcmk_host_map", &outlets.join(";"));
    builder.commands.push(device.with_args(options).with_args("op monitor interval=60s"));
    for host in hosts {
        builder.push_command(&format!("stonith level add 1 {0} bmc-{0}", host.name));
        builder.push_command(&format!("stonith level add 2 {} {id}", host.name));
    }
}
