//! Configuration errors that device tests cannot reveal, because every device responds.

use rota_types::{NodeName, Text};

use crate::agents::is_bmc_agent;
use crate::device::{Device, DeviceId, Targets};
use crate::multi_host::is_single_host;

use super::CoverageInputs;
use super::device_index::DeviceIndex;

/// The parameters that determine which host a device controls.
const ADDRESS_PARAMS: [&str; 8] =
    ["ip", "ipaddr", "ipport", "plug", "port", "systems_uri", "systems-uri", "target"];

/// Explains why a fencing level is never used; `None` if it is usable. `devices` are the enabled devices.
pub fn unused_level_reason(
    devices: &[Device],
    target: &NodeName,
    level: &[DeviceId],
) -> Option<Text> {
    explain_unused_level(|id| devices.iter().find(|device| device.id == *id), target, level)
}

fn explain_unused_level<'a>(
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
    let switches = level.iter().filter_map(device).any(|device| !device.is_auxiliary());
    let why =
        why.or_else(|| (!switches).then(|| "none of the level's devices can fence".to_owned()))?;
    let ids: Vec<&str> = level.iter().map(|id| id.0.as_str()).collect();
    Some(
        format!("the fencing level of {target} with {} is never used: {why}", ids.join(",")).into(),
    )
}

pub(super) fn find_config_errors(
    inputs: CoverageInputs<'_>,
    index: &DeviceIndex<'_>,
    target: &NodeName,
) -> Vec<Text> {
    let levels = inputs.topology.levels_of(target).unwrap_or_default();
    let unused =
        levels.iter().filter_map(|level| explain_unused_level(|id| index.get(id), target, level));
    let duplicates = index.devices_for(target).into_iter().filter_map(|own| {
        let duplicate = index.find_address_conflict(own, target)?;
        Some(Text::from(format!(
            "{} is configured for {target} but has the address of {}: one of them would power off the wrong host",
            own.id, duplicate.id
        )))
    });
    unused.chain(duplicates).collect()
}

/// The values of [`ADDRESS_PARAMS`].
pub(super) type Address<'a> = Vec<Option<&'a str>>;

/// The address parameters of a device that controls a single host; `None` for other devices.
pub(super) fn bmc_address(device: &Device) -> Option<Address<'_>> {
    let param = |name: &str| {
        device.params.iter().find(|(known, _)| *known == name).map(|(_, value)| value.as_str())
    };
    let supports = |name: &str| name == "port_as_ip" && is_bmc_agent(&device.agent);
    let has_address = param("ip").or_else(|| param("ipaddr")).is_some();
    (has_address && is_single_host(&device.agent, supports, param))
        .then(|| ADDRESS_PARAMS.map(param).into())
}
