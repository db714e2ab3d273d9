//! *Patience*: at the default detection time, no host is fenced for a short pause or network fault.

use std::collections::BTreeMap;

use crate::clock::{MS, SECOND, Time};
use crate::world::World;

/// How long an interruption has to last to justify fencing: 6 s, less the interval at which it is observed.
const GRACE_PERIOD: Time = 5_500 * MS;

/// Interruptions with a shorter gap count as one, because heartbeats and connections take time to recover.
const GAP_MAX: Time = 2 * SECOND;

/// The interruptions of each host.
#[derive(Debug, Default)]
pub(super) struct GraceChecker {
    is_enabled: bool,
    /// When the latest interruption was first and last observed.
    interruptions: BTreeMap<usize, (Time, Time)>,
    /// When each host last had a long interruption, or a fault that needs no waiting.
    pub(super) last_cause_at: BTreeMap<usize, Time>,
}

impl World {
    /// Makes fencing for a short interruption a violation.
    pub(crate) fn expect_grace_period(&mut self) {
        self.expect.grace.is_enabled = true;
    }

    /// Records that a host is silent, unresponsive or outside the largest connected group.
    pub(super) fn observe_interruption(&mut self, host: usize) {
        let (now, checker) = (self.now, &mut self.expect.grace);
        let ongoing = checker.interruptions.get(&host).filter(|(_, last)| now <= last + GAP_MAX);
        let since = ongoing.map_or(now, |(since, _)| *since);
        checker.interruptions.insert(host, (since, now));
        // Either end of a broken link may be removed, even if the other one was isolated at first.
        let has_broken_link =
            self.expect.fencing.has_broken_link(host, now.saturating_sub(GRACE_PERIOD));
        if now >= since + GRACE_PERIOD || has_broken_link || self.hosts[host].daemon.is_none() {
            checker.last_cause_at.insert(host, now);
        }
    }

    /// Whether the only faults of a host since then were short interruptions.
    pub(super) fn had_only_blips(&self, host: usize, since: Time) -> bool {
        let checker = &self.expect.grace;
        checker.is_enabled && checker.last_cause_at.get(&host).is_none_or(|at| *at <= since)
    }
}
