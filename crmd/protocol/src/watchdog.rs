//! Watchdog fencing: a host that the cluster has declared lost resets itself within a known time.
//!
//! A node logs that its watchdog is armed, and with which timeout ([`WatchdogReport::Armed`]). From then on it feeds it only
//! right after a leader has confirmed its membership ([`Lease`]), or while it runs nothing. In that case it starts
//! nothing before its next lease.
//!
//! Once the log has a node as lost or doomed, it therefore runs nothing or is reset within [`reset_delay`] of its timeout,
//! measured only by the waiting node's clock. This is a lease (Gray and Cheriton, 1989); the option is
//! `stonith-watchdog-timeout` in "Pacemaker Explained".

use std::collections::BTreeSet;
use std::time::Duration;

use rota_cib::status::ResourceHistory;
use rota_cib::value::parse_bool;
use rota_cib::zone::Zone;
use rota_cib::{Cib, query};
use rota_ids::{BootId, NodeName, OpKind, Text, ViewId, WallTime, strip_instance_suffix};
use serde::{Deserialize, Serialize};

pub use crate::compat::watchdog_aliases::*;

/// The option that says how long a lost node is waited for.
pub const TIMEOUT_PROPERTIES: [&str; 2] = ["fencing-watchdog-timeout", "stonith-watchdog-timeout"];

/// The shortest wait. With less, an election or a daemon restart would reset a host.
pub const WAIT_MIN: Duration = Duration::from_secs(10);

/// The wait that a negative option value selects.
pub const WAIT_AUTOMATIC: Duration = Duration::from_secs(30);

/// Allows for clock drift and for the reset itself.
const MARGIN: Duration = Duration::from_secs(1);

/// With fewer voters the survivor has no quorum, and would reset itself too.
pub const VOTERS_MIN: usize = 3;

/// A logged change of a node's watchdog.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum WatchdogReport {
    /// It resets the host at most so many seconds after it was fed.
    Armed(u32),
    /// It is required but unusable, for this reason.
    Unusable(Text),
    /// It can no longer be relied on.
    Off,
    /// By the DC: the node is to be fenced, and no device has done it. It gets no further lease.
    Doomed,
}

/// An armed watchdog, as the log has it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ArmedWatchdogRecord {
    /// The boot that armed it.
    pub boot: BootId,
    /// Seconds from its last feeding to the reset, at most.
    pub timeout_s: u32,
    /// The membership since which the node gets no lease.
    pub starves_since: Option<ViewId>,
    /// Whether that is permanent; a node that is only lost may return.
    pub is_doomed: bool,
}

/// A request for a lease, which the leader grants by returning it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lease {
    /// The requester's boot.
    pub boot: BootId,
    /// The time of the request, by that boot's clock.
    pub asked: Duration,
}

/// How long after its last lease a watchdog with this timeout has fired. The timeout counts twice, because the kernel
/// feeds the watchdog once more when the process that holds it dies ("The Linux Watchdog driver API").
pub fn reset_delay(timeout_s: u32) -> Duration {
    lease_duration(timeout_s) + 2 * Duration::from_secs(timeout_s.into()) + MARGIN
}

/// How long after its request a lease permits feeding a watchdog with this timeout.
pub fn lease_duration(timeout_s: u32) -> Duration {
    Duration::from_secs(timeout_s.into()) / 4
}

/// The longest timeout, in seconds, that [`reset_delay`] no more than this wait.
pub fn timeout_for_wait(wait: Duration) -> u32 {
    let quarters = 4 * (wait.max(WAIT_MIN) - MARGIN).as_secs().min(u32::MAX.into());
    u32::try_from(quarters / 9).unwrap_or(u32::MAX)
}

/// The wait that a value of the option stands for; none if it switches watchdogs off.
pub fn parse_fencing_wait(value: &str) -> Option<Duration> {
    if value.trim_start().starts_with('-') {
        return Some(WAIT_AUTOMATIC);
    }
    let wait = rota_cib::value::parse_duration(value).filter(|wait| !wait.is_zero())?;
    Some(wait.max(WAIT_MIN))
}

/// The cluster's watchdog fencing timeout; none if watchdogs are not used. They are not in maintenance mode, so that no
/// host is reset while administrators work on it.
pub fn fencing_wait(cib: &Cib, now: WallTime, zone: &Zone) -> Option<Duration> {
    let wait =
        parse_fencing_wait(&query::property_by_aliases(cib, &TIMEOUT_PROPERTIES, now, zone)?)?;
    query::schedules_fencing(cib, now, zone).then_some(wait)
}

/// Whether a resource may be active on this node without its knowledge: an unmanaged one may have been started by hand,
/// a migrating one may have arrived, and a failed or pending probe proves nothing.
pub fn may_run_untracked_resources(cib: &Cib, node: &NodeName) -> bool {
    let mut may_be_untracked = false;
    cib.config.for_each_set(|_, _, set| {
        let has_flag =
            |name, expected| set.get(name).is_some_and(|value| parse_bool(value) == Some(expected));
        let is_node_set = cib.config.nodes.iter().any(|node| node.attributes.contains(set));
        may_be_untracked |= has_flag("allow-migrate", true)
            || has_flag("is-managed", false)
            || has_flag("maintenance", true) && !is_node_set;
    });
    let own = cib.status.nodes.iter().filter(|state| state.uname == node.0);
    let is_known = |history: &&ResourceHistory| {
        let last =
            history.operations.iter().filter(|op| op.interval_ms == 0).max_by_key(|op| op.call_id);
        last.is_some_and(|op| {
            op.kind() != OpKind::Monitor || !op.has_failed() || op.is_agent_not_installed()
        })
    };
    let known = own.flat_map(|state| &state.history).filter(is_known);
    let known: BTreeSet<&str> = known.map(|history| strip_instance_suffix(&history.id)).collect();
    let mut all = cib.config.resources.iter().flat_map(|resource| resource.primitives());
    may_be_untracked
        || query::is_in_maintenance(cib, node)
        || !all.all(|primitive| known.contains(primitive.id.as_str()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_watchdog_timeout_fits_into_the_configured_wait() {
        for seconds in 1..200 {
            let wait = parse_fencing_wait(&seconds.to_string()).unwrap();
            assert!(reset_delay(timeout_for_wait(wait)) <= wait, "{seconds}");
        }
        assert_eq!(timeout_for_wait(WAIT_MIN), 4);
        assert_eq!(
            [parse_fencing_wait("0"), parse_fencing_wait("0s"), parse_fencing_wait("soon")],
            [None; 3]
        );
        assert_eq!(parse_fencing_wait("-1"), Some(WAIT_AUTOMATIC));
    }
}
