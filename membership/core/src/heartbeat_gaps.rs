//! Tracks the longest recent gap between a peer's heartbeats, which the detection time must exceed.

use std::time::Duration;

use rota_types::Moment;

/// The length of a tracking period. A gap is remembered for one to two periods, which covers daily backups.
const TRACKING_PERIOD: Duration = Duration::from_secs(24 * 3600);

/// The longest heartbeat gap that is tracked. Longer ones are outages, and would hide the short ones.
const TRACKED_GAP_MAX: Duration = Duration::from_secs(30);

/// The longest gaps of the current and the previous period.
#[derive(Clone, Copy)]
pub(crate) struct HeartbeatGaps {
    period_start: Moment,
    current_max: Duration,
    previous_max: Duration,
}

impl HeartbeatGaps {
    pub(crate) const fn new(now: Moment) -> Self {
        Self { period_start: now, current_max: Duration::ZERO, previous_max: Duration::ZERO }
    }

    /// Records the gap before a heartbeat.
    pub(crate) fn record(&mut self, now: Moment, gap: Duration) {
        if now.since(self.period_start) >= TRACKING_PERIOD {
            *self = Self { previous_max: self.current_max, ..Self::new(now) };
        }
        if gap <= TRACKED_GAP_MAX {
            self.current_max = self.current_max.max(gap);
        }
    }

    pub(crate) fn longest(&self) -> Duration {
        self.current_max.max(self.previous_max)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn short_gap_is_remembered_for_a_day_and_an_outage_is_ignored() {
        let (short_gap, usual) = (Duration::from_millis(300), Duration::from_millis(50));
        let mut gaps = HeartbeatGaps::new(Moment::ORIGIN);
        gaps.record(Moment::ORIGIN, short_gap);
        gaps.record(Moment::ORIGIN + TRACKED_GAP_MAX * 2, TRACKED_GAP_MAX * 2);
        gaps.record(Moment::ORIGIN + TRACKING_PERIOD, usual);
        assert_eq!(gaps.longest(), short_gap);
        gaps.record(Moment::ORIGIN + TRACKING_PERIOD * 2, usual);
        assert_eq!(gaps.longest(), usual);
    }
}
