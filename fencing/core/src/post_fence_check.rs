//! Repeated checks of whether a node that was reported off is still sending heartbeats.
//!
//! Checks are counted instead of elapsed time, because a stalled leader has a stale view of the heartbeats. It would
//! reject a correct device and power the host on again.

use std::time::Duration;

use rota_types::Moment;

use crate::limits::POST_FENCE_CHECKS;

/// The interval between checks, which is longer than it takes to detect silence.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Counts down the heartbeat checks of a node that a device has reported as off.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PostFenceChecks {
    remaining: u32,
    next_check_at: Moment,
}

impl PostFenceChecks {
    /// Starts a series of checks.
    pub fn start(now: Moment) -> Self {
        Self { remaining: POST_FENCE_CHECKS, next_check_at: now + CHECK_INTERVAL }
    }

    /// Counts a check if one is due, and returns whether none remain.
    pub fn count_down(&mut self, now: Moment) -> bool {
        if now >= self.next_check_at {
            self.remaining = self.remaining.saturating_sub(1);
            self.next_check_at = now + CHECK_INTERVAL;
        }
        self.remaining == 0
    }

    /// When the next check is due.
    pub const fn next_check_at(&self) -> Moment {
        self.next_check_at
    }
}
