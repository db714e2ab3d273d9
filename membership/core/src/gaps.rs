//! The longest silence that a peer has come back from, of late: what a detection time has to outlast here.

use std::time::Duration;

use rota_ids::Moment;

/// A silence is remembered for so long at least, and for twice as long at most: backups run once a day.
const REMEMBERED: Duration = Duration::from_secs(24 * 3600);

/// No detection time outlasts more: that was an outage, and would hide the hitches.
const HITCH_MAX: Duration = Duration::from_secs(30);

/// The longest silences of this span of time and of the one before.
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

    /// A heartbeat has ended a silence.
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
    fn a_hitch_is_remembered_for_a_day_and_an_outage_not_at_all() {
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
