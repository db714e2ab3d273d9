//! Records in the log which fence devices control the wrong host, so that the next DC does not power off a healthy host
//! to find out.
//!
//! The record is a private attribute of the intended target. It is cleared when that node's incarnation ends, and the
//! DC then writes it again.

use std::collections::BTreeSet;

use rota_cib::secret::is_secret;
use rota_cib::zone::Zone;
use rota_fencing::{Device, WrongTargetDevice};
use rota_types::{NodeName, Text, WallTime};

use super::configured;
use crate::state::ClusterState;

/// The name of the private node attribute that lists miswired devices as space-separated `device:fingerprint` pairs. A
/// device found by a status query has a third field: the nodes that were unreachable at that time.
pub const ATTRIBUTE: &str = "#fences-another";

/// Encodes miswired devices as the value of [`ATTRIBUTE`], which is empty if there are none.
pub fn encode_attribute(recorded: impl Iterator<Item = WrongTargetDevice>) -> Text {
    let entries: BTreeSet<String> = recorded
        .map(|WrongTargetDevice { target, device, silent }| {
            let silent = silent.map(|silent| {
                let names: Vec<&str> = silent.iter().map(|name| name.as_str()).collect();
                format!(":{}", names.join(","))
            });
            encode_device(&target, &device) + &silent.unwrap_or_default()
        })
        .collect();
    entries.into_iter().collect::<Vec<_>>().join(" ").into()
}

fn encode_device(target: &NodeName, device: &Device) -> String {
    format!("{}:{:016x}", device.id, device_fingerprint(target, device))
}

/// The committed value of [`ATTRIBUTE`] for `target`, or an empty string.
pub fn committed_attribute<'a>(state: &'a ClusterState, target: &NodeName) -> &'a str {
    let recorded = state.private.get(target).and_then(|recorded| recorded.get(ATTRIBUTE));
    recorded.map_or("", |entries| entries.as_str())
}

/// The devices that are recorded as controlling the wrong host and have not been reconfigured since.
pub fn recorded_devices(
    state: &ClusterState,
    now: WallTime,
    zone: &Zone,
) -> Vec<WrongTargetDevice> {
    let names = state.fenceable_hosts().map(|member| &member.name);
    let noted: Vec<(&NodeName, &str)> = names
        .map(|name| (name, committed_attribute(state, name)))
        .filter(|(_, entries)| !entries.is_empty())
        .collect();
    if noted.is_empty() {
        return Vec::new();
    }
    let devices = configured::devices(state, now, zone);
    let of = |(target, entries): (&NodeName, &str)| {
        let noted = |device: &Device| {
            let own = encode_device(target, device);
            let mut after = entries.split(' ').filter_map(|word| word.strip_prefix(own.as_str()));
            let silent = after.find_map(|after| match after.strip_prefix(':') {
                None => after.is_empty().then_some(None),
                Some(names) => Some(Some(
                    names.split(',').filter(|name| !name.is_empty()).map(NodeName::from).collect(),
                )),
            })?;
            Some(WrongTargetDevice { target: target.clone(), device: device.clone(), silent })
        };
        devices.iter().filter_map(noted).collect::<Vec<_>>()
    };
    noted.into_iter().flat_map(of).collect()
}

/// A fingerprint of a device's configuration. It omits secrets, because unprivileged users can read it.
pub(super) fn device_fingerprint(target: &NodeName, device: &Device) -> u64 {
    let plug = device.targets.plug(target).unwrap_or_default();
    let mut parts = vec![&device.agent, &plug];
    let open = device.params.iter().filter(|(name, _)| !is_secret(name));
    parts.extend(open.flat_map(|(name, value)| [name, value]));
    // FNV-1a is stable across releases. The separator 0xff never occurs in UTF-8.
    let bytes = parts.into_iter().flat_map(|part| part.bytes().chain([0xff]));
    bytes.fold(0xcbf2_9ce4_8422_2325, |hash, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bmc(params: &[(&str, &str)]) -> Device {
        let hosts = [("pcmk_host_list", "n2")];
        Device::from_params("bmc".into(), "fence_x", params.iter().copied().chain(hosts)).0
    }

    #[test]
    fn the_fingerprint_covers_the_address_but_not_the_password() {
        let of = |device| WrongTargetDevice { target: "n2".into(), device, silent: None };
        let entries = |params: &[(&str, &str)]| encode_attribute(std::iter::once(of(bmc(params))));
        let wrong = entries(&[("ip", "10.0.0.3"), ("password", "a")]);
        assert_eq!(wrong, entries(&[("ip", "10.0.0.3"), ("password", "b")]));
        assert_ne!(wrong, entries(&[("ip", "10.0.0.2"), ("password", "a")]));
        assert!(wrong.starts_with("bmc:"));
    }
}
