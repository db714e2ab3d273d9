//! Decides from an ARP reachability check which of two partitioned nodes can still reach the fence devices.
//!
//! One node delays its fencing only to avoid a fence race. If both hosts and all devices share an Ethernet segment, a
//! host that has vanished from it while the devices respond cannot fence, so the delay can be skipped. Its services may
//! still be running, so it is fenced anyway.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::time::Duration;

use rota_types::Text;

use crate::device::Device;

/// The number of ARP rounds. The devices must answer in every round and the peer in none, so that frame loss is not
/// mistaken for a lost host.
pub const ROUNDS: usize = 4;

/// How long an ARP check that the peer and all devices answered remains a valid baseline. It cannot be renewed while
/// the peer is silent but not yet declared lost, which can take half a minute.
const BASELINE_VALIDITY: Duration = Duration::from_secs(45);

/// The host that is cut off from the fence devices' network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum IsolatedHost {
    /// The peer is cut off from the fence devices' network.
    Rival,
    /// The local host is cut off from the fence devices' network.
    Caller,
}

/// The devices' host names or IP addresses, or `None` if any device lacks one.
pub fn device_addresses(devices: &[Device]) -> Option<BTreeSet<Text>> {
    let address_of = |device: &Device| {
        let given = device.params.iter().find(|(name, _)| name == "ip" || name == "ipaddr");
        given.map(|(_, address)| address.clone())
    };
    devices.iter().filter(|device| !device.is_auxiliary()).map(address_of).collect()
}

/// Determines which host is isolated from the ARP replies of each round. `baseline_age` is the age of the last check
/// that the peer and all devices answered. A baseline is required because many management networks isolate hosts from
/// each other.
pub fn find_isolated_host(
    rounds: &[BTreeSet<Ipv4Addr>; ROUNDS],
    devices: &BTreeSet<Ipv4Addr>,
    baseline_age: Option<Duration>,
) -> Option<IsolatedHost> {
    // With no replies, this host counts as isolated even without a baseline, because the peer may have one.
    if rounds.iter().any(BTreeSet::is_empty) {
        return Some(IsolatedHost::Caller);
    }
    let has_baseline = baseline_age.is_some_and(|ago| ago < BASELINE_VALIDITY);
    (has_baseline && rounds.iter().all(|responders| responders == devices))
        .then_some(IsolatedHost::Rival)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_peer_is_isolated_only_if_it_never_answers_arp_and_all_devices_always_do() {
        // `a` and `b` are devices, and `r` is the peer.
        let set = |who: &str| who.bytes().map(|last| Ipv4Addr::new(10, 9, 0, last)).collect();
        for (rounds, expected, what) in [
            (["ab"; 4], Some(IsolatedHost::Rival), "its cables are out"),
            ([""; 4], Some(IsolatedHost::Caller), "ours are"),
            (["abr"; 4], None, "only heartbeats are lost"),
            (["a"; 4], None, "two switches have lost each other"),
            (["ab", "a", "ab", "ab"], None, "frames are lost"),
            (["ab", "ab", "ab", "abr"], None, "it answers late"),
            (["", "", "ab", "ab"], Some(IsolatedHost::Caller), "ours are just coming back"),
        ] {
            assert_eq!(
                find_isolated_host(&rounds.map(set), &set("ab"), Some(Duration::ZERO)),
                expected,
                "{what}"
            );
        }
        for stale in [None, Some(BASELINE_VALIDITY)] {
            assert_eq!(find_isolated_host(&["ab"; 4].map(set), &set("ab"), stale), None);
            assert_eq!(
                find_isolated_host(&[""; 4].map(set), &set("ab"), stale),
                Some(IsolatedHost::Caller)
            );
        }
    }
}
