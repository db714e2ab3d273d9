//! Watchdog fencing: a host that the cluster has declared lost resets itself within a known time.
//!
//! A node records in the Raft log that its watchdog is armed, and with which timeout ([`WatchdogReport::Armed`]). It
//! then feeds the watchdog only right after a leader has confirmed its membership ([`Lease`]), or while it runs no
//! resources. In the latter case it starts none before its next lease.
//!
//! Once the Raft log marks a node as lost or due for watchdog fencing, the node runs no resources or is reset within
//! the [`reset_delay`] for its timeout, measured only by the waiting node's clock. This is a lease (Gray and Cheriton,
//! 1989); the option is `stonith-watchdog-timeout` in "Pacemaker Explained".

use std::collections::BTreeSet;
use std::time::Duration;

use rota_cib::status::ResourceHistory;
use rota_cib::value::parse_bool;
use rota_cib::zone::Zone;
use rota_cib::{Cib, query};
use rota_ids::{BootId, NodeName, OpKind, Text, ViewId, WallTime, strip_instance_suffix};
use serde::{Deserialize, Serialize};

pub use crate::compat::watchdog_aliases::*;

/// The names of the cluster option that sets how long to wait for a lost node's watchdog to fire.
pub const TIMEOUT_PROPERTIES: [&str; 2] = ["fencing-watchdog-timeout", "stonith-watchdog-timeout"];

/// The shortest watchdog fencing timeout. With less, an election or a daemon restart would reset a host.
pub const WAIT_MIN: Duration = Duration::from_secs(10);

/// The watchdog fencing timeout used when `stonith-watchdog-timeout` is negative.
pub const WAIT_AUTOMATIC: Duration = Duration::from_secs(30);

/// Allows for clock drift and for the reset itself.
const MARGIN: Duration = Duration::from_secs(1);

/// The fewest voters for watchdog fencing without a tie-breaker. With fewer, the survivor resets itself too.
pub const VOTERS_MIN: usize = 3;

/// A logged change of a node's watchdog.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum WatchdogReport {
    /// The watchdog is armed, and resets the host at most this many seconds after it was last fed.
    Armed(u32),
    /// A watchdog is required but unusable, for the given reason.
    Unusable(Text),
    /// The cluster can no longer rely on the node's watchdog.
    Off,
    /// From the DC: the node must be fenced and no device has fenced it, so it gets no further watchdog lease.
    Doomed,
}

/// An armed watchdog, as recorded in the Raft log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ArmedWatchdogRecord {
    /// The ID of the boot in which the watchdog was armed.
    pub boot: BootId,
    /// The maximum time from the last watchdog keepalive to the reset, in seconds.
    pub timeout_s: u32,
    /// The ID of the first membership in which the node is denied watchdog leases.
    pub starves_since: Option<ViewId>,
    /// Whether watchdog leases are denied permanently. A node that is merely lost may return.
    pub is_doomed: bool,
}

/// A request for a lease, which the leader grants by returning it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lease {
    /// The requester's boot.
    pub boot: BootId,
    /// The time of the lease request, on the requester's clock for that boot.
    pub asked: Duration,
}

/// The maximum time from a node's last lease until its watchdog resets it. The timeout counts twice, because the kernel
/// feeds the watchdog once more when the process that holds it dies ("The Linux Watchdog driver API").
pub fn reset_delay(timeout_s: u32) -> Duration {
    lease_duration(timeout_s) + 2 * Duration::from_secs(timeout_s.into()) + MARGIN
}

/// How long a lease permits feeding the watchdog, counted from the lease request.
pub fn lease_duration(timeout_s: u32) -> Duration {
    Duration::from_secs(timeout_s.into()) / 4
}

/// The longest watchdog timeout, in seconds, whose [`reset_delay`] does not exceed `wait`.
pub fn timeout_for_wait(wait: Duration) -> u32 {
    let quarters = 4 * (wait.max(WAIT_MIN) - MARGIN).as_secs().min(u32::MAX.into());
    u32::try_from(quarters / 9).unwrap_or(u32::MAX)
}

/// Parses a `stonith-watchdog-timeout` value. Returns `None` if the value disables watchdog fencing.
pub fn parse_fencing_wait(value: &str) -> Option<Duration> {
    if value.trim_start().starts_with('-') {
        return Some(WAIT_AUTOMATIC);
    }
    let wait = rota_cib::value::parse_duration(value).filter(|wait| !wait.is_zero())?;
    Some(wait.max(WAIT_MIN))
}

/// The cluster's watchdog fencing timeout; `None` if watchdog fencing is off. Maintenance mode turns it off, so that no
/// host is reset while administrators work on it.
pub fn fencing_wait(cib: &Cib, now: WallTime, zone: &Zone) -> Option<Duration> {
    let wait =
        parse_fencing_wait(&query::property_by_aliases(cib, &TIMEOUT_PROPERTIES, now, zone)?)?;
    query::schedules_fencing(cib, now, zone).then_some(wait)
}

/// Whether `no-quorum-policy` is `fence`, so that an armed watchdog resets every node without quorum.
pub fn resets_without_quorum(cib: &Cib, now: WallTime, zone: &Zone) -> bool {
    matches!(
        query::typed_property(cib, &rota_cib::options::NO_QUORUM_POLICY, now, zone),
        "fence" | "suicide"
    )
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
