//! Watchdogs as the last fence device: a host that the cluster has given up resets itself in a known time.
//!
//! A node says in the log that its watchdog is armed, and with which timeout ([`Word::Armed`]). From then on it
//! feeds it only
//!
//! - right after a leader has proven that the node is still a member ([`Lease`]), or
//! - when nothing runs on it, and then it begins nothing before it has such a proof again.
//!
//! So once the log holds that the node is lost or doomed, it is empty or reset within [`needs`] of its timeout,
//! by no clock but the waiter's own. This is a lease (Gray and Cheriton, 1989); "Pacemaker Explained" has the
//! option, `stonith-watchdog-timeout`.

use std::collections::BTreeSet;
use std::time::Duration;

use rota_cib::Cib;
use rota_cib::status::ResourceHistory;
use rota_cib::value::parse_bool;
use rota_cib::zone::Zone;
use rota_ids::{BootId, NodeName, Text, ViewId, WallTime, leaf};
use serde::{Deserialize, Serialize};

use crate::cib;

/// The option that says how long a lost node is waited for.
pub const OPTION: [&str; 2] = ["fencing-watchdog-timeout", "stonith-watchdog-timeout"];

/// The shortest wait: with less an election, or a daemon that is started anew, would cost a host.
pub const WAIT_MIN: Duration = Duration::from_secs(10);

/// The wait where the option is negative, which leaves it to the cluster.
pub const WAIT_AUTOMATIC: Duration = Duration::from_secs(30);

/// For clocks that do not run alike, and for the reset itself.
const MARGIN: Duration = Duration::from_secs(1);

/// With fewer votes whoever is left has no quorum, and would reset itself as well.
pub const VOTERS_MIN: usize = 3;

/// What is said of a node's watchdog in the log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Word {
    /// It resets the host at most so many seconds after it was fed.
    Armed(u32),
    /// It is wanted and cannot be used, and why.
    Unusable(Text),
    /// Nobody is to count on it any more.
    Off,
    /// By the DC: the node is to be fenced, and no device has done it. It gets no further lease.
    Doomed,
}

/// An armed watchdog, as the log has it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Armed {
    /// Of which boot.
    pub boot: BootId,
    /// Seconds from its last feeding to the reset, at most.
    pub timeout_s: u32,
    /// The view since which its node gets no lease.
    pub starves_since: Option<ViewId>,
    /// Whether that is for good; a node that is merely lost may come back.
    pub is_doomed: bool,
}

/// A node's question whether it is still a member; it comes back as the answer yes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lease {
    /// Who asks.
    pub boot: BootId,
    /// When, by the clock of that boot.
    pub asked: Duration,
}

/// How long after its last lease a watchdog with this timeout has bitten. The timeout counts twice: the kernel
/// feeds a watchdog once more when the program dies that had it open (Linux, "The Linux Watchdog driver API").
pub fn needs(timeout_s: u32) -> Duration {
    lease_holds(timeout_s) + 2 * Duration::from_secs(timeout_s.into()) + MARGIN
}

/// How long after it was asked for a lease lets such a watchdog be fed. Its way leads through loops that wait for
/// their disks: who has slow ones takes a longer wait.
pub(crate) fn lease_holds(timeout_s: u32) -> Duration {
    Duration::from_secs(timeout_s.into()) / 4
}

/// The longest timeout, in seconds, that [`needs`] no more than this wait.
pub fn timeout_for(wait: Duration) -> u32 {
    let quarters = 4 * (wait.max(WAIT_MIN) - MARGIN).as_secs().min(u32::MAX.into());
    u32::try_from(quarters / 9).unwrap_or(u32::MAX)
}

/// The wait that a value of the option stands for; none if it switches watchdogs off.
pub fn wait_of(value: &str) -> Option<Duration> {
    if value.trim_start().starts_with('-') {
        return Some(WAIT_AUTOMATIC);
    }
    let wait = rota_cib::value::parse_duration(value).filter(|wait| !wait.is_zero())?;
    Some(wait.max(WAIT_MIN))
}

/// How long this cluster waits for a watchdog; none if it counts on none. So it is in maintenance mode, where no
/// host is to be reset under what people do.
pub fn wait(cib: &Cib, now: WallTime, zone: &Zone) -> Option<Duration> {
    let wait = wait_of(&cib::rare_property(cib, &OPTION, now, zone)?)?;
    cib::plans_fence(cib, now, zone).then_some(wait)
}

/// Whether something may run on this node that nobody there has begun or seen: what is not managed somebody may
/// have started, what migrates may have arrived, and a look that has failed or is still to come tells nothing.
pub(crate) fn may_run_unseen(cib: &Cib, node: &NodeName) -> bool {
    let mut is_beyond_us = false;
    cib.config.all_sets(|_, _, set| {
        let says = |name, what| set.get(name).is_some_and(|value| parse_bool(value) == Some(what));
        let is_of_node = cib.config.nodes.iter().any(|node| node.attributes.contains(set));
        is_beyond_us |= says("allow-migrate", true)
            || says("is-managed", false)
            || says("maintenance", true) && !is_of_node;
    });
    let own = cib.status.nodes.iter().filter(|state| state.uname == node.0);
    let is_known = |history: &&ResourceHistory| {
        let last =
            history.operations.iter().filter(|op| op.interval_ms == 0).max_by_key(|op| op.call_id);
        last.is_some_and(|op| op.operation != "monitor" || !op.has_failed() || op.finds_no_agent())
    };
    let known = own.flat_map(|state| &state.history).filter(is_known);
    let known: BTreeSet<&str> = known.map(|history| leaf(&history.id)).collect();
    let mut all = cib.config.resources.iter().flat_map(|resource| resource.primitives());
    is_beyond_us
        || cib::is_in_maintenance(cib, node)
        || !all.all(|one| known.contains(one.id.as_str()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_timeout_needs_more_than_is_waited() {
        for seconds in 1..200 {
            let wait = wait_of(&seconds.to_string()).unwrap();
            assert!(needs(timeout_for(wait)) <= wait, "{seconds}");
        }
        assert_eq!(timeout_for(WAIT_MIN), 4);
        assert_eq!([wait_of("0"), wait_of("0s"), wait_of("soon")], [None; 3]);
        assert_eq!(wait_of("-1"), Some(WAIT_AUTOMATIC));
    }
}
