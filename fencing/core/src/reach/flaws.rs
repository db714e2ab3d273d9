//! What is wrong with the devices of a node and shows in no trial: each of them answers.

use rota_ids::{NodeName, Text};

use crate::device::{Device, DeviceId, Targets};
use crate::several::has_one_host;

use super::World;

/// Upstream agents of which it is known without their meta-data that an address is one host to them.
const ARE_BOARDS: [&str; 2] = ["fence_ipmilan", "fence_idrac"];

/// What says which host a device switches.
const ADDRESS: [&str; 8] =
    ["ip", "ipaddr", "ipport", "plug", "port", "systems_uri", "systems-uri", "target"];

/// Why a level of a node is never used, if it is not; `devices` are those that are enabled.
pub fn why_unused(devices: &[Device], target: &NodeName, level: &[DeviceId]) -> Option<Text> {
    let device = |id: &DeviceId| devices.iter().find(|device| device.id == *id);
    let why = level.iter().find_map(|id| match device(id).map(|device| &device.targets) {
        None => Some(format!("{id} is disabled, or is not a fence device")),
        Some(Targets::Listed(None)) => None,
        Some(targets) => {
            targets.plug(target).is_none().then(|| format!("{id} is not configured for {target}"))
        }
    });
    let switches = level.iter().filter_map(device).any(|device| !device.only_permits());
    let why =
        why.or_else(|| (!switches).then(|| "none of the level's devices can fence".to_owned()))?;
    let ids: Vec<&str> = level.iter().map(|id| id.0.as_str()).collect();
    Some(
        format!("the fencing level of {target} with {} is never used: {why}", ids.join(",")).into(),
    )
}

pub(super) fn of(world: World<'_>, target: &NodeName) -> Vec<Text> {
    let levels = world.topology.levels_of(target).unwrap_or_default();
    let unused = levels.iter().filter_map(|level| why_unused(world.devices, target, level));
    let boards = || world.devices.iter().filter_map(|device| Some((device, board(device)?)));
    let twins = boards().filter(|(own, _)| own.fences(target)).filter_map(|(own, address)| {
        let is_for_another = |other: &Device| {
            !other.fences(target) && world.nodes.iter().any(|node| other.fences(&node.name))
        };
        let (twin, _) = boards().find(|(other, at)| *at == address && is_for_another(other))?;
        Some(Text::from(format!(
            "{} is configured for {target} but has the address of {}: one of them would power off the wrong host",
            own.id, twin.id
        )))
    });
    unused.chain(twins).collect()
}

/// The address of a device that has one host.
fn board(device: &Device) -> Option<Vec<Option<&str>>> {
    let given = |name: &str| {
        device.params.iter().find(|(known, _)| *known == name).map(|(_, value)| value.as_str())
    };
    let takes = |name: &str| name == "port_as_ip" && ARE_BOARDS.contains(&device.agent.as_str());
    let has_address = given("ip").or_else(|| given("ipaddr")).is_some();
    (has_address && has_one_host(&device.agent, takes, given)).then(|| ADDRESS.map(given).into())
}
