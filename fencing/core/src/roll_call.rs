//! Of two nodes that have lost each other, which one could still reach a fence device?
//!
//! One of two waits for seconds only lest both are switched off. Where both hosts and all their devices are in one
//! Ethernet, a host that is gone from there while the devices answer cannot shoot, and need not be waited for.
//! That proves nothing about its services: it is fenced all the same.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::time::Duration;

use rota_ids::Text;

use crate::device::Device;

/// How often everybody is called. The devices have to answer each time and the other host never, so that a network
/// that loses frames is not taken for one that has lost a host.
pub const ROUNDS: usize = 4;

/// How long a rehearsal counts. There is none while the other host is silent and not yet lost, which can
/// take half a minute.
const REHEARSAL_COUNTS: Duration = Duration::from_secs(45);

/// Who is gone from the network of the fence devices.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CutOff {
    /// The other host.
    Rival,
    /// The host that has called.
    Caller,
}

/// Where these devices are, as names or numbers; none unless each one says it.
pub fn addresses(devices: &[Device]) -> Option<BTreeSet<Text>> {
    let of = |device: &Device| {
        let given = device.params.iter().find(|(name, _)| name == "ip" || name == "ipaddr");
        given.map(|(_, address)| address.clone())
    };
    devices.iter().filter(|device| !device.only_permits()).map(of).collect()
}

/// What follows from who has answered in each round. `rehearsed` is how long ago all of them did: many such
/// networks keep their hosts apart.
pub fn cut_off(
    rounds: &[BTreeSet<Ipv4Addr>; ROUNDS],
    devices: &BTreeSet<Ipv4Addr>,
    rehearsed: Option<Duration>,
) -> Option<CutOff> {
    // This counts in any case: the other one's rehearsal may have gone well.
    if rounds.iter().any(BTreeSet::is_empty) {
        return Some(CutOff::Caller);
    }
    let is_rehearsed = rehearsed.is_some_and(|ago| ago < REHEARSAL_COUNTS);
    (is_rehearsed && rounds.iter().all(|there| there == devices)).then_some(CutOff::Rival)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_is_gone_only_if_it_never_answers_and_all_devices_always_do() {
        // `a` and `b` are devices, `r` is the rival.
        let set = |who: &str| who.bytes().map(|last| Ipv4Addr::new(10, 9, 0, last)).collect();
        for (rounds, expected, what) in [
            (["ab"; 4], Some(CutOff::Rival), "its cables are out"),
            ([""; 4], Some(CutOff::Caller), "ours are"),
            (["abr"; 4], None, "only heartbeats are lost"),
            (["a"; 4], None, "two switches have lost each other"),
            (["ab", "a", "ab", "ab"], None, "frames are lost"),
            (["ab", "ab", "ab", "abr"], None, "it answers late"),
            (["", "", "ab", "ab"], Some(CutOff::Caller), "ours are just coming back"),
        ] {
            assert_eq!(
                cut_off(&rounds.map(set), &set("ab"), Some(Duration::ZERO)),
                expected,
                "{what}"
            );
        }
        for stale in [None, Some(REHEARSAL_COUNTS)] {
            assert_eq!(cut_off(&["ab"; 4].map(set), &set("ab"), stale), None);
            assert_eq!(cut_off(&[""; 4].map(set), &set("ab"), stale), Some(CutOff::Caller));
        }
    }
}
