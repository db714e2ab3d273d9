//! The failure detection's part of the status.

use std::time::Duration;

use rota_cib::query::property_by_aliases;
use rota_status::{
    DetectionTimeSource, FailureDetection, FenceRaceTiming, Interruptions, RecordedInterruption,
    WatchdogTiming,
};
use rota_types::WallTime;

use crate::protocol::watchdog::{self, ArmedWatchdogRecord, DriverKind};
use crate::status_snapshot::StatusSnapshot;

/// The node's failure detection. The daemon corrects the source if its settings have a detection time.
pub(super) fn failure_detection(snapshot: &StatusSnapshot, now: WallTime) -> FailureDetection {
    let state = &snapshot.state;
    let interruptions = state.interruptions().map(|(node, record)| {
        let longest_recent = record
            .longest_recent(now)
            .map(|(duration, at)| RecordedInterruption { duration_ms: millis(duration), at });
        (node.clone(), Interruptions { count: record.count, longest_recent })
    });
    FailureDetection {
        time_ms: millis(snapshot.timers.detection()),
        source: match state.detection_time {
            Some(_) => DetectionTimeSource::Cluster,
            None => DetectionTimeSource::Default,
        },
        watchdog: watchdog_timing(snapshot, now),
        fence_race: fence_race_timing(snapshot, now),
        suspects: snapshot.suspects.iter().filter_map(|it| state.name_of(*it).cloned()).collect(),
        interruptions: interruptions.collect(),
    }
}

fn fence_race_timing(snapshot: &StatusSnapshot, now: WallTime) -> Option<FenceRaceTiming> {
    let (state, zone) = (&snapshot.state, &snapshot.zone);
    let relies_on_race = state.roster.len() == 2
        && state.quorum_device().is_none()
        && rota_scheduler::is_fencing_enabled(&state.cib, now, zone);
    relies_on_race.then(|| FenceRaceTiming {
        turn_ms: millis(crate::fencing::turn_length(state, now, zone)),
        slowest_power_off: state
            .slowest_power_off()
            .map(|(node, time)| (node.clone(), millis(time))),
    })
}

/// Ignores maintenance mode, during which a migration sets the property.
fn watchdog_timing(snapshot: &StatusSnapshot, now: WallTime) -> Option<WatchdogTiming> {
    let value = property_by_aliases(
        &snapshot.state.cib,
        &watchdog::TIMEOUT_PROPERTIES,
        now,
        &snapshot.zone,
    )?;
    let configured = watchdog::parse_fencing_wait(&value)?;
    let timeout_s =
        watchdog::timeout_for_wait(configured).max(snapshot.timers.watchdog_timeout_min_s());
    // The recorded timeouts lag behind a change of the property.
    let armed = snapshot.state.watchdogs.armed.values();
    let slowest = armed.map(|it| ArmedWatchdogRecord { timeout_s, ..*it }.reset_delay()).max();
    let wait = slowest.unwrap_or_else(|| watchdog::reset_delay(timeout_s, DriverKind::Prompt));
    Some(WatchdogTiming {
        timeout_s,
        wait_ms: millis(wait.max(configured)),
        configured_wait_ms: millis(configured),
    })
}

fn millis(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}
