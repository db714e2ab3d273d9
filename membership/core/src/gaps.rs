//! Tracks the longest recent gap between a peer's heartbeats, which the detection time must exceed.

use std::time::Duration;

use rota_ids::Moment;

/// A gap is remembered for one to two of these periods, which covers daily backups.
const REMEMBERED: Duration = Duration::from_secs(24 * 3600);

/// Longer gaps are outages. They are ignored so that they do not hide the short ones.
const HITCH_MAX: Duration = Duration::from_secs(30);

/// The longest gaps of the current and the previous period.
#[derive(Clone, Copy)]
pub(crate) struct Gaps {
    since: Moment,
    present: Duration,
    before: Duration,
}

impl Gaps {
    pub(crate) const fn new(now: Moment) -> Self {
        Self { since: now, present: Duration::ZERO, before: Duration::ZERO }
    }

    /// Records the gap before a heartbeat.
    pub(crate) fn note(&mut self, now: Moment, gap: Duration) {
        if now.since(self.since) >= REMEMBERED {
            *self = Self { before: self.present, ..Self::new(now) };
        }
        if gap <= HITCH_MAX {
            self.present = self.present.max(gap);
        }
    }

    pub(crate) fn longest(&self) -> Duration {
        self.present.max(self.before)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn short_gap_is_remembered_for_a_day_and_an_outage_is_ignored() {
        let (hitch, usual) = (Duration::from_millis(300), Duration::from_millis(50));
        let mut gaps = Gaps::new(Moment::ORIGIN);
        gaps.note(Moment::ORIGIN, hitch);
        gaps.note(Moment::ORIGIN + HITCH_MAX * 2, HITCH_MAX * 2);
        gaps.note(Moment::ORIGIN + REMEMBERED, usual);
        assert_eq!(gaps.longest(), hitch);
        gaps.note(Moment::ORIGIN + REMEMBERED * 2, usual);
        assert_eq!(gaps.longest(), usual);
    }
}
