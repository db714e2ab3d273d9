//! Fence devices: each host's BMC, with the PDU as a fallback.

use super::CommandBuilder;
use crate::command::Command;
use crate::site::Host;
use crate::spec::Pdu;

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

/// Adds the PDU, and the second one if there are two. A host's level switches all of its outlets.
fn add_pdu(builder: &mut CommandBuilder<'_>, id: &str, hosts: &[&Host], options: &str) {
    let Some(pdu) = &builder.placement.site.pdu else { return };
    let second_pdu = pdu.second_address.as_ref().map(|it| (format!("{id}-2"), it.get_ref()));
    let (mut first_map, mut second_map, mut levels) = (Vec::new(), Vec::new(), Vec::new());
    for Host { name, outlet, second_outlet, .. } in hosts {
        let (mut outlets, mut devices) = (outlet.clone().unwrap_or_default(), id.to_owned());
        match (second_outlet, &second_pdu) {
            (Some(outlet), Some((second_id, _))) => {
                second_map.push(format!("{name}:{outlet}"));
                devices = format!("{id},{second_id}");
            }
            (Some(outlet), None) => outlets = format!("{outlets},{outlet}"),
            (None, _) => {}
        }
        first_map.push(format!("{name}:{outlets}"));
        levels.push(format!("stonith level add 1 {name} bmc-{name}"));
        levels.push(format!("stonith level add 2 {name} {devices}"));
    }
    let second = second_pdu.as_ref().map(|(id, address)| (id.as_str(), *address, second_map));
    for (id, address, map) in [(id, &pdu.address, first_map)].into_iter().chain(second) {
        if !map.is_empty() {
            let device = pdu_device(pdu, id, address).with_param("pcmk_host_map", &map.join(";"));
            builder.commands.push(device.with_args(options).with_args("op monitor interval=60s"));
        }
    }
    levels.iter().for_each(|level| builder.push_command(level));
}

fn pdu_device(pdu: &Pdu, id: &str, address: &str) -> Command {
    let device = Command::new(&format!("stonith create {id} {}", pdu.agent.get_ref()))
        .with_param("ip", address)
        .with_param("username", &pdu.username)
        .with_secret("password", "PDU_PASSWORD", &pdu.password);
    pdu.options.iter().fold(device, |device, (name, value)| device.with_param(name, value))
}
