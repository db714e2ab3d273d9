//! Longer Raft timeouts for clusters whose nodes may stall.

use std::time::Duration;

use super::Replica;
use crate::{LogStore, limits};

/// By how many ticks the timeouts are extended.
#[derive(Debug, Default)]
pub(super) struct TimeoutExtension {
    pub election_ticks: u64,
    pub lease_ticks: u64,
    /// The part of an election tick that has passed.
    tick_remainder: u64,
}

impl<S: LogStore> Replica<S> {
    /// Extends the election timeout, which is also the time after which a leader without a majority steps
    /// down, and the lease of [`Self::is_quorate`]. The loss of a leader is still acted on at once.
    pub fn extend_timeouts(&mut self, election: Duration, lease: Duration) {
        let ticks = |time: Duration| {
            time.as_secs() * 1_000 / limits::TICK_MS
                + u64::from(time.subsec_millis()) / limits::TICK_MS
        };
        (self.timeout_extension.election_ticks, self.timeout_extension.lease_ticks) =
            (ticks(election), ticks(lease));
    }

    pub(super) fn lease_ticks(&self) -> u64 {
        u64::from(self.config.lease_ticks) + self.timeout_extension.lease_ticks
    }

    /// Whether this tick counts for the election timer. raft-rs fixes its timeout at creation, so its
    /// clock is slowed down instead.
    pub(super) fn is_election_tick(&mut self) -> bool {
        let base = u64::from(self.config.election_ticks);
        let TimeoutExtension { election_ticks, tick_remainder, .. } = &mut self.timeout_extension;
        *tick_remainder += base;
        let counts = *tick_remainder >= base + *election_ticks;
        *tick_remainder %= (base + *election_ticks).max(1);
        counts
    }
}
