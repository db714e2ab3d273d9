//! Heartbeat intervals and timeouts, with validation.

use std::time::Duration;

use crate::limits;

/// The configurable timing of the protocol. Nodes may have different detection times, as long as each covers four
/// heartbeats of the others.
///
/// The defaults are a 50 ms interval and a 400 ms detection time, so eight consecutive heartbeats must be missed. At
/// 10% packet loss on a single link that happens about once in two months (0.1^8 · 20/s), and with a second link
/// practically never. A 200 ms pause of a host leaves a margin of four heartbeats. A busy host without real-time
/// priority delays a thread by 10 to 100 ms.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timing {
    /// The time between two heartbeats to a peer on one link.
    pub interval: Duration,
    /// Silence on all links after which a peer is lost: the detection time.
    pub silence: Duration,
    /// The probation: how long a lost incarnation must send regular heartbeats to count as reachable again.
    pub steady: Duration,
    /// How long a peer's main loop may make no progress.
    pub stall: Duration,
    /// The stall limit before the main loop's first iteration. Replaying the Raft log takes time.
    pub starting: Duration,
    /// How long to wait for a configured peer's first heartbeat before [`crate::Report::PeerAbsent`].
    pub absent: Duration,
}

impl Default for Timing {
    fn default() -> Self {
        Self {
            interval: Duration::from_millis(50),
            silence: Duration::from_millis(400),
            steady: Duration::from_secs(1),
            stall: Duration::from_secs(3),
            starting: Duration::from_secs(30),
            absent: Duration::from_secs(2),
        }
    }
}

impl Timing {
    /// Changes the detection time. A silent peer reports no progress either, so the other timeouts grow by the same
    /// amount.
    #[must_use]
    pub fn with_detection_time(self, silence: Duration) -> Self {
        let more = silence.saturating_sub(self.silence);
        let (stall, starting, absent) =
            (self.stall + more, self.starting + more, self.absent + more);
        Self { silence, stall, starting, absent, ..self }
    }
}

/// A [`Timing`] whose bounds and proportions have been checked.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Options {
    timing: Timing,
}

/// Why a [`Timing`] is refused. Nothing was changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum OptionsError {
    /// The interval is out of bounds.
    #[error("heartbeat interval {0:?} is not between 5 ms and 5 s")]
    Interval(Duration),
    /// The detection time is too short or too long for the interval.
    #[error(
        "the failure detection time {silence:?} is out of range: the minimum is 4 times the heartbeat interval \
         ({interval:?}), and the maximum is 120 s"
    )]
    Silence {
        /// The refused detection time.
        silence: Duration,
        /// The heartbeat interval that the detection time was checked against.
        interval: Duration,
    },
    /// A wait is shorter than the detection time or longer than ten minutes.
    #[error(
        "the timing setting {name} is {value:?}, but must be between the failure detection time \
         and 600 s"
    )]
    Wait {
        /// The field of [`Timing`].
        name: &'static str,
        /// The rejected value of that timing setting.
        value: Duration,
    },
}

impl Options {
    /// Checks the bounds of `timing`.
    pub fn new(timing: Timing) -> Result<Self, OptionsError> {
        let Timing { interval, silence, .. } = timing;
        if !(limits::INTERVAL_MIN..=limits::INTERVAL_MAX).contains(&interval) {
            return Err(OptionsError::Interval(interval));
        }
        let shortest = interval * limits::HEARTBEATS_PER_TIMEOUT_MIN;
        if !(shortest..=limits::DETECTION_TIME_MAX).contains(&silence) {
            return Err(OptionsError::Silence { silence, interval });
        }
        let waits = [
            ("steady", timing.steady, Self { timing }.link_timeout()),
            ("stall", timing.stall, silence),
            ("starting", timing.starting, silence),
            ("absent", timing.absent, silence),
        ];
        for (name, value, least) in waits {
            if !(least..=limits::WAIT_MAX).contains(&value) {
                return Err(OptionsError::Wait { name, value });
            }
        }
        Ok(Self { timing })
    }

    /// The validated timing settings.
    pub const fn timing(&self) -> &Timing {
        &self.timing
    }

    /// The silence after which a link is lost and a peer is quiet: the detection time, capped if that is long.
    pub(crate) fn link_timeout(&self) -> Duration {
        let beats = self.timing.interval * limits::HEARTBEATS_PER_TIMEOUT_MIN;
        self.timing.silence.min(limits::LINK_TIMEOUT.max(beats))
    }

    /// The maximum age of an echoed heartbeat. With a one-way cut, one side detects the loss this much later.
    pub(crate) fn max_echo_age(&self) -> Duration {
        self.timing.silence.min(self.timing.interval * limits::ECHO_AGE_INTERVALS_MAX)
    }

    /// The heartbeat gap that marks a link as late and restarts a returning peer's probation. It is half of
    /// [`Self::link_timeout`], so that a lossy link is not always late.
    pub(crate) fn late_threshold(&self) -> Duration {
        self.link_timeout() / 2
    }

    /// How late our own timer may be before the gap counts as our own pause: one heartbeat.
    pub(crate) const fn local_pause_threshold(&self) -> Duration {
        self.timing.interval
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn default_timing_is_valid() {
        assert_eq!(Options::new(Timing::default()), Ok(Options::default()));
    }

    #[test]
    fn too_few_heartbeats_in_the_detection_time_are_refused() {
        let timing = Timing { silence: Duration::from_millis(159), ..Timing::default() };
        assert!(matches!(Options::new(timing), Err(OptionsError::Silence { .. })));
    }

    #[test]
    fn zero_interval_is_refused() {
        let timing = Timing { interval: Duration::ZERO, ..Timing::default() };
        assert_eq!(Options::new(timing), Err(OptionsError::Interval(Duration::ZERO)));
    }

    #[test]
    fn a_stall_limit_below_the_detection_time_names_the_field() {
        let timing = Timing { stall: Duration::from_millis(10), ..Timing::default() };
        assert!(matches!(Options::new(timing), Err(OptionsError::Wait { name: "stall", .. })));
    }
}
