//! The failure detection time, what follows from it, and the interruptions that it has covered.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rota_protocol::timers::FENCE_RACE_WINDOW as WINDOW;
use rota_protocol::timing::LOST_AFTER_MAX;
use rota_types::{NodeName, WallTime};
use serde::{Deserialize, Serialize};

/// The failure detection of the reporting node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailureDetection {
    /// The silence after which a node is lost, in milliseconds.
    pub time_ms: u64,
    /// The setting that the time comes from.
    pub source: DetectionTimeSource,
    /// The timing of watchdog fencing, if `stonith-watchdog-timeout` is set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub watchdog: Option<WatchdogTiming>,
    /// The timing of a fence race, if the cluster is a pair that relies on one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fence_race: Option<FenceRaceTiming>,
    /// The members that are silent, but not lost yet.
    pub suspects: BTreeSet<NodeName>,
    /// The members that have been silent without being lost.
    pub interruptions: BTreeMap<NodeName, Interruptions>,
}

impl FailureDetection {
    /// The silence after which a node is lost.
    pub const fn time(&self) -> Duration {
        Duration::from_millis(self.time_ms)
    }

    /// The longest recent interruption of each member that has had one.
    pub fn longest_interruptions(&self) -> impl Iterator<Item = (&NodeName, Duration)> {
        let all = self.interruptions.iter();
        all.filter_map(|(node, it)| Some((node, it.longest_recent?.duration())))
    }
}

/// The setting that the failure detection time comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum DetectionTimeSource {
    /// `rota cluster timing`.
    Cluster,
    /// `[timing] lost_after_ms` on the reporting host.
    Host,
    /// The default of the cluster's feature level.
    Default,
}

/// The timing of watchdog fencing, which must outlast the failure detection time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WatchdogTiming {
    /// The timeout that the devices are asked for, in seconds.
    pub timeout_s: u32,
    /// How long recovery waits for a lost node's watchdog, in milliseconds.
    pub wait_ms: u64,
    /// The wait that `stonith-watchdog-timeout` asks for, in milliseconds.
    pub configured_wait_ms: u64,
}

/// The turn of a fence race, which must outlast a power-off.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FenceRaceTiming {
    /// The length of a turn, in milliseconds.
    pub turn_ms: u64,
    /// The node whose last power-off took longest, and that time in milliseconds.
    pub slowest_power_off: Option<(NodeName, u64)>,
}

impl FenceRaceTiming {
    /// The warning if a power-off that is sent late in the sending window would end in the peer's turn.
    pub fn warning(&self) -> Option<String> {
        let (node, took_ms) = self.slowest_power_off.as_ref()?;
        let (took, turn) = (Duration::from_millis(*took_ms), Duration::from_millis(self.turn_ms));
        (took + WINDOW > turn).then(|| {
            format!(
                "powering off {node} took {:.1} s, but a turn in a fence race is {} s, so a split could power off both \
                 nodes. Run 'rota property set fencing-turn={}s'",
                took.as_secs_f64(),
                turn.as_secs(),
                (2 * took + WINDOW).as_secs(),
            )
        })
    }
}

/// The silences of one member that ended before it was lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Interruptions {
    /// How many there were since the member was added.
    pub count: u64,
    /// The longest, for a week after it happened.
    pub longest_recent: Option<RecordedInterruption>,
}

/// One interruption.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordedInterruption {
    /// Its length in milliseconds.
    pub duration_ms: u64,
    /// When it was recorded.
    pub at: WallTime,
}

impl RecordedInterruption {
    /// Its length.
    pub const fn duration(self) -> Duration {
        Duration::from_millis(self.duration_ms)
    }
}

/// How a silence compares with the failure detection time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Margin {
    /// The silence took at most three quarters of the time.
    Safe,
    /// It took more, and this longer detection time is advised.
    Narrow(Duration),
    /// It took more, and the detection time cannot be raised.
    NarrowAtMaximum,
}

impl Margin {
    /// Compares them. The advice is twice the silence, as far as that can be set.
    pub fn of(silence: Duration, detection_time: Duration) -> Self {
        if silence <= detection_time * 3 / 4 {
            return Self::Safe;
        }
        if detection_time >= LOST_AFTER_MAX {
            return Self::NarrowAtMaximum;
        }
        let tenths = silence.saturating_mul(2).min(LOST_AFTER_MAX).as_millis().div_ceil(100);
        Self::Narrow(Duration::from_millis(100) * u32::try_from(tenths).unwrap_or(u32::MAX))
    }
}
