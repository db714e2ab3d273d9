//! Fence devices that have switched another host than the one that they are for, as the log keeps them:
//! whoever leads next must not find that out at the cost of a healthy host.
//!
//! In a private attribute of the node that the device is for. That ends with the life of the node, and the
//! DC writes it anew.

use std::collections::BTreeSet;

use rota_cib::secret::is_secret;
use rota_cib::zone::Zone;
use rota_fencing::{Device, Mistaken};
use rota_ids::{NodeName, Text, WallTime};

use super::configured;
use crate::state::ClusterState;

/// The private attribute: device and mark, `:` between them, and blanks between several. Of those that were only
/// looked at there follows, after another `:`, who was silent then.
pub const ATTRIBUTE: &str = "#fences-another";

/// What the log is to hold of these devices of a node; empty for none.
pub fn words(known: impl Iterator<Item = Mistaken>) -> Text {
    let words: BTreeSet<String> = known
        .map(|Mistaken { target, device, silent }| {
            let silent = silent.map(|silent| {
                let names: Vec<&str> = silent.iter().map(|name| name.as_str()).collect();
                format!(":{}", names.join(","))
            });
            word(&target, &device) + &silent.unwrap_or_default()
        })
        .collect();
    words.into_iter().collect::<Vec<_>>().join(" ").into()
}

fn word(target: &NodeName, device: &Device) -> String {
    format!("{}:{:016x}", device.id, mark(target, device))
}

/// What the log holds of a node's devices.
pub fn noted<'a>(state: &'a ClusterState, target: &NodeName) -> &'a str {
    let known = state.private.get(target).and_then(|known| known.get(ATTRIBUTE));
    known.map_or("", |words| words.as_str())
}

/// Devices that are still what they were when they were found to switch another host.
pub fn known(state: &ClusterState, now: WallTime, zone: &Zone) -> Vec<Mistaken> {
    let names = state.hosts().map(|member| &member.name);
    let noted: Vec<(&NodeName, &str)> = names
        .map(|name| (name, noted(state, name)))
        .filter(|(_, words)| !words.is_empty())
        .collect();
    if noted.is_empty() {
        return Vec::new();
    }
    let devices = configured::devices(state, now, zone);
    let of = |(target, words): (&NodeName, &str)| {
        let noted = |device: &Device| {
            let own = word(target, device);
            let mut after = words.split(' ').filter_map(|word| word.strip_prefix(own.as_str()));
            let silent = after.find_map(|after| match after.strip_prefix(':') {
                None => after.is_empty().then_some(None),
                Some(names) => Some(Some(
                    names.split(',').filter(|name| !name.is_empty()).map(NodeName::from).collect(),
                )),
            })?;
            Some(Mistaken { target: target.clone(), device: device.clone(), silent })
        };
        devices.iter().filter_map(noted).collect::<Vec<_>>()
    };
    noted.into_iter().flat_map(of).collect()
}

/// Tells a device from what it is after a correction. Without its password: others than root may read this.
fn mark(target: &NodeName, device: &Device) -> u64 {
    let plug = device.targets.plug(target).unwrap_or_default();
    let mut parts = vec![&device.agent, &plug];
    let open = device.params.iter().filter(|(name, _)| !is_secret(name));
    parts.extend(open.flat_map(|(name, value)| [name, value]));
    // FNV-1a: the same in every version. No text holds the byte between two of them.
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
    fn another_address_is_another_device_and_another_password_is_not() {
        let of = |device| Mistaken { target: "n2".into(), device, silent: None };
        let words = |params: &[(&str, &str)]| words(std::iter::once(of(bmc(params))));
        let wrong = words(&[("ip", "10.0.0.3"), ("password", "a")]);
        assert_eq!(wrong, words(&[("ip", "10.0.0.3"), ("password", "b")]));
        assert_ne!(wrong, words(&[("ip", "10.0.0.2"), ("password", "a")]));
        assert!(wrong.starts_with("bmc:"));
    }
}
