//! Watchdog fencing: a host that the cluster has declared lost resets itself within a known time.
//!
//! A node records in the Raft log that its watchdog is armed, and with which timeout ([`WatchdogReport::Armed`]). It
//! then feeds the watchdog only right after a leader has confirmed its membership ([`Lease`]), or while it runs no
//! resources. In the latter case it starts none before its next lease.
//!
//! Once the Raft log marks a node as lost or due for watchdog fencing, the node runs no resources or is reset within
//! the [`reset_delay`] for its timeout and its driver, measured only by the waiting node's clock. This is a lease (Gray and Cheriton,
//! 1989); the option is `stonith-watchdog-timeout` in "Pacemaker Explained".

use std::collections::BTreeSet;
use std::time::Duration;

use rota_cib::status::ResourceHistory;
use rota_cib::value::parse_bool;
use rota_cib::zone::Zone;
use rota_cib::{Cib, query};
use rota_types::{BootId, NodeName, OpKind, Text, ViewId, WallTime, strip_instance_suffix};
use serde::{Deserialize, Serialize};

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
    /// The watchdog is armed with at most this timeout, in seconds. Its driver is not known.
    Armed(u32),
    /// A watchdog is required but unusable, for the given reason.
    Unusable(Text),
    /// The cluster can no longer rely on the node's watchdog.
    Off,
    /// From the DC: the node must be fenced and no device has fenced it, so it gets no further watchdog lease.
    Doomed,
}

/// How late a watchdog's driver can reset the host.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DriverKind {
    /// The host resets when the timeout has passed.
    Prompt,
    /// The same, but a feed passes through a BMC, which can delay it by up to the timeout.
    Ipmi,
    /// The host may reset only when the timeout has passed twice, as with `iTCO_wdt`.
    Late,
}

/// The identity of `softdog`, which cannot reset a host whose kernel hangs.
pub const SOFTDOG_IDENTITY: &str = "Software Watchdog";

impl DriverKind {
    /// The kind of the driver that reports this identity. One that has not been measured counts as the worst.
    pub fn from_identity(identity: &str) -> Self {
        match identity {
            "i6300ESB timer" | SOFTDOG_IDENTITY => Self::Prompt,
            "IPMI" => Self::Ipmi,
            _ => Self::Late,
        }
    }

    /// How many timeouts can pass from a feed that has reached the device to the reset.
    pub const fn periods(self) -> u32 {
        match self {
            Self::Prompt | Self::Ipmi => 1,
            Self::Late => 2,
        }
    }

    /// How many timeouts can pass from the daemon's last feed to the reset. The periods count twice, because the kernel
    /// feeds the watchdog once more when the process that holds it dies ("The Linux Watchdog driver API").
    const fn factor(self) -> u32 {
        2 * self.periods() + matches!(self, Self::Ipmi) as u32
    }
}

/// A watchdog device that has been fed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ArmedDevice {
    /// The device's timeout in seconds.
    pub timeout_s: u32,
    /// The kind of its driver.
    pub driver: DriverKind,
}

/// An armed watchdog, as recorded in the Raft log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ArmedWatchdogRecord {
    /// The ID of the boot in which the watchdog was armed.
    pub boot: BootId,
    /// The upper bound of the device's timeout, in seconds.
    pub timeout_s: u32,
    /// The ID of the first membership in which the node is denied watchdog leases.
    #[serde(rename = "starves_since")]
    pub leases_denied_since: Option<ViewId>,
    /// Whether watchdog leases are denied permanently. A node that is merely lost may return.
    #[serde(rename = "is_doomed")]
    pub is_reset_pending: bool,
    /// The kind of the device's driver, which nodes report from feature level 35 on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub driver: Option<DriverKind>,
}

impl ArmedWatchdogRecord {
    /// The [`reset_delay`] of this watchdog. A driver that is not reported counts as the worst.
    pub fn reset_delay(self) -> Duration {
        reset_delay(self.timeout_s, self.driver.unwrap_or(DriverKind::Late))
    }
}

/// A request for a lease, which the leader grants by returning it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lease {
    /// The requester's boot.
    pub boot: BootId,
    /// The time of the lease request, on the requester's clock for that boot.
    pub asked: Duration,
}

/// The maximum time from a node's last lease until its watchdog resets it.
pub fn reset_delay(timeout_s: u32, driver: DriverKind) -> Duration {
    lease_duration(timeout_s) + driver.factor() * Duration::from_secs(timeout_s.into()) + MARGIN
}

/// How long a lease permits feeding the watchdog, counted from the lease request.
pub fn lease_duration(timeout_s: u32) -> Duration {
    Duration::from_secs(timeout_s.into()) / 4
}

/// The longest watchdog timeout, in seconds, whose [`reset_delay`] does not exceed `wait` with a prompt driver.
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
    fn the_reset_delay_follows_from_the_driver() {
        let delay = |identity| reset_delay(12, DriverKind::from_identity(identity)).as_secs();
        assert_eq!(["i6300ESB timer", "IPMI", "iTCO_wdt", "new"].map(delay), [28, 40, 52, 52]);
    }

    #[test]
    fn the_watchdog_timeout_fits_into_the_configured_wait() {
        for seconds in 1..200 {
            let wait = parse_fencing_wait(&seconds.to_string()).unwrap();
            assert!(reset_delay(timeout_for_wait(wait), DriverKind::Prompt) <= wait, "{seconds}");
        }
        assert_eq!(timeout_for_wait(WAIT_MIN), 4);
        assert_eq!(
            [parse_fencing_wait("0"), parse_fencing_wait("0s"), parse_fencing_wait("soon")],
            [None; 3]
        );
        assert_eq!(parse_fencing_wait("-1"), Some(WAIT_AUTOMATIC));
    }
}
