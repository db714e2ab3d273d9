//! Repeated checks of whether a node that was reported off is still sending heartbeats.
//!
//! Checks are counted instead of elapsed time, because a stalled leader has a stale view of the heartbeats. It would
//! reject a correct device and power the host on again.

use std::time::Duration;

use rota_ids::Moment;

use crate::limits::LOOKS_AFTER_OFF;

/// The interval between checks, which is longer than it takes to detect silence.
const EVERY: Duration = Duration::from_secs(1);

/// The remaining checks.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Looks {
    left: u32,
    next: Moment,
}

impl Looks {
    /// Starts a series of checks.
    pub fn begin(now: Moment) -> Self {
        Self { left: LOOKS_AFTER_OFF, next: now + EVERY }
    }

    /// Counts a check if one is due, and returns whether none remain.
    pub fn take(&mut self, now: Moment) -> bool {
        if now >= self.next {
            self.left = self.left.saturating_sub(1);
            self.next = now + EVERY;
        }
        self.left == 0
    }

    /// When the next check is due.
    pub const fn next(&self) -> Moment {
        self.next
    }
}
