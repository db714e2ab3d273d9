//! Every timeout that depends on the failure detection time.
//!
//! A silent node is *suspect* after [`Timers::SHORT`], and *lost* after the detection time. The fixed timeouts of the
//! other crates suit a detection time of [`Timers::SHORT`], and grow with it as this module says. Raft's election
//! timeout does not grow: an election harms nothing, and watchdog leases need a leader.

use std::time::Duration;

use rota_membership::Timing;

pub use rota_fencing::two_node::WINDOW as FENCE_RACE_WINDOW;

/// How long a former member is waited for after a cold start. Pacemaker's `dc-deadtime` is the same.
const COLD_START_TIMEOUT: Duration = Duration::from_secs(20);

/// The most that heartbeats add to the wait for a node's answers, unless the detection time is longer still.
const SIGN_OF_LIFE_EXTENSION_MAX: Duration = Duration::from_secs(27);

/// The watchdog timeout that covers an election or a daemon restart.
const WATCHDOG_TIMEOUT_BASE_S: u32 = 4;

/// The timeouts that follow from one failure detection time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timers {
    detection: Duration,
}

impl Timers {
    /// Eight missed heartbeats: the silence after which a node is suspect, and the default detection time below
    /// feature level 34.
    pub const SHORT: Self = Self::new(Duration::from_millis(400));

    /// The default. It outlasts a bond failover, a spanning tree change and a live migration.
    pub const DEFAULT: Self = Self::new(Duration::from_secs(8));

    /// The timers for this detection time.
    pub const fn new(detection: Duration) -> Self {
        Self { detection }
    }

    /// The timers for the configured detection time, if there is one.
    pub fn configured(detection: Option<Duration>) -> Self {
        detection.map_or(Self::DEFAULT, Self::new)
    }

    /// The silence after which a node is lost, without evidence of its death.
    pub const fn detection(self) -> Duration {
        self.detection
    }

    /// How long a node is suspect before it is lost. Every wait for a silent node grows by this much.
    pub const fn grace(self) -> Duration {
        self.detection.saturating_sub(Self::SHORT.detection)
    }

    /// By how much the wait for a node grows if its heartbeats arrive and its other messages do not, as with a wrong
    /// MTU. Such a node is alive, so it gets more than a silent one.
    pub fn sign_of_life_extension(self) -> Duration {
        (self.grace() * 4).min(SIGN_OF_LIFE_EXTENSION_MAX).max(self.grace())
    }

    /// The shortest watchdog timeout, in seconds, that resets no host for an interruption within the detection time.
    pub fn watchdog_timeout_min_s(self) -> u32 {
        WATCHDOG_TIMEOUT_BASE_S.saturating_add(whole_seconds(self.grace()))
    }

    /// How many network checks, one a second, span the detection time.
    pub fn remote_checks(self) -> u32 {
        whole_seconds(self.detection).saturating_add(1)
    }

    /// The failure detector's timeouts.
    pub fn heartbeat_timing(self) -> Timing {
        let timing = Timing::default().with_detection_time(self.detection);
        Timing { absent: timing.absent.max(COLD_START_TIMEOUT), ..timing }
    }
}

fn whole_seconds(time: Duration) -> u32 {
    u32::try_from(time.as_millis().div_ceil(1_000)).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use rota_membership::Options;

    use super::*;
    use crate::timing::{LOST_AFTER_MAX, LOST_AFTER_MIN};
    use crate::watchdog::{WAIT_AUTOMATIC, WAIT_MIN, timeout_for_wait};

    #[test]
    fn every_accepted_detection_time_gives_consistent_timers() {
        let times = (0..).map(|step| LOST_AFTER_MIN + Duration::from_millis(100) * step);
        for timers in times.take_while(|it| *it <= LOST_AFTER_MAX).map(Timers::new) {
            assert!(Options::new(timers.heartbeat_timing()).is_ok(), "{timers:?}");
            assert!(timers.sign_of_life_extension() >= timers.grace(), "{timers:?}");
            let watchdog = Duration::from_secs(timers.watchdog_timeout_min_s().into());
            assert!(watchdog >= timers.detection() + Duration::from_secs(3), "{timers:?}");
        }
    }

    #[test]
    fn the_usual_watchdog_waits_need_no_extension() {
        assert_eq!(Timers::SHORT.watchdog_timeout_min_s(), timeout_for_wait(WAIT_MIN));
        assert_eq!(Timers::DEFAULT.watchdog_timeout_min_s(), timeout_for_wait(WAIT_AUTOMATIC));
    }
}
