//! Configuration errors that device tests cannot reveal, because every device responds.

use rota_ids::{NodeName, Text};

use crate::device::{Device, DeviceId, Targets};
use crate::several::has_one_host;

use super::World;
use super::index::Index;

/// Upstream agents known to control one host per address, without consulting their metadata.
const ARE_BOARDS: [&str; 2] = ["fence_ipmilan", "fence_idrac"];

/// The parameters that determine which host a device controls.
const ADDRESS: [&str; 8] =
    ["ip", "ipaddr", "ipport", "plug", "port", "systems_uri", "systems-uri", "target"];

/// Why a level of a node is never used, if it is not; `devices` are those that are enabled.
pub fn why_unused(devices: &[Device], target: &NodeName, level: &[DeviceId]) -> Option<Text> {
    unused(|id| devices.iter().find(|device| device.id == *id), target, level)
}

fn unused<'a>(
    device: impl Fn(&DeviceId) -> Option<&'a Device>,
    target: &NodeName,
    level: &[DeviceId],
) -> Option<Text> {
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

pub(super) fn of(world: World<'_>, index: &Index<'_>, target: &NodeName) -> Vec<Text> {
    let levels = world.topology.levels_of(target).unwrap_or_default();
    let unused = levels.iter().filter_map(|level| unused(|id| index.get(id), target, level));
    let twins = index.fencing(target).into_iter().filter_map(|own| {
        let twin = index.twin(own, target)?;
        Some(Text::from(format!(
            "{} is configured for {target} but has the address of {}: one of them would power off the wrong host",
            own.id, twin.id
        )))
    });
    unused.chain(twins).collect()
}

/// The values of [`ADDRESS`].
pub(super) type Address<'a> = Vec<Option<&'a str>>;

/// The address of a device that has one host.
pub(super) fn board(device: &Device) -> Option<Address<'_>> {
    let given = |name: &str| {
        device.params.iter().find(|(known, _)| *known == name).map(|(_, value)| value.as_str())
    };
    let takes = |name: &str| name == "port_as_ip" && ARE_BOARDS.contains(&device.agent.as_str());
    let has_address = given("ip").or_else(|| given("ipaddr")).is_some();
    (has_address && has_one_host(&device.agent, takes, given)).then(|| ADDRESS.map(given).into())
}
