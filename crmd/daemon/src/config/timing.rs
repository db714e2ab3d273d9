//! Heartbeat timing, from the failure detection time and `rotad.toml`.

use std::time::Duration;

use anyhow::{Context, Result, bail};
use rota_membership::{Options, Timing};
use rota_protocol::timers::Timers;

/// The longest local heartbeat interval. Local timing is bounded so that differing nodes stay compatible.
const INTERVAL_MAX: Duration = Duration::from_millis(100);
const LOST_AFTER_LOCAL_MIN: Duration = Timers::SHORT.detection();

/// The longest local failure detection time. A peer with the shortest one waits no longer for an answer.
const LOST_AFTER_LOCAL_MAX: Duration = rota_engine::limits::PEER_RESPONSE_TIMEOUT;

/// The timers until the Raft log has been read.
pub fn initial_timers(local: &rota_settings::Timing) -> Timers {
    local.detection_time().map_or(Timers::DEFAULT, Timers::new)
}

/// Validates the local timing, and converts it to the heartbeat options that apply until the Raft log has been read.
pub fn local_options(local: &rota_settings::Timing) -> Result<Options> {
    let is_out_of_range = |time| !(LOST_AFTER_LOCAL_MIN..=LOST_AFTER_LOCAL_MAX).contains(&time);
    if local.heartbeat() > Some(INTERVAL_MAX) || local.detection_time().is_some_and(is_out_of_range)
    {
        bail!(
            "[timing] in rotad.toml or rotad.toml.d: 'heartbeat_ms' must be at most {}, and 'lost_after_ms' \
             between {} and {}, to stay compatible with the other nodes. To go beyond this range, change all \
             nodes at once with 'rota cluster timing'",
            INTERVAL_MAX.as_millis(),
            LOST_AFTER_LOCAL_MIN.as_millis(),
            LOST_AFTER_LOCAL_MAX.as_millis()
        );
    }
    effective_options(initial_timers(local), local)
        .context("invalid value in the section [timing] in rotad.toml or rotad.toml.d")
}

/// The heartbeat options for these timers. The local interval applies unless the detection time is too short for it.
pub fn effective_options(timers: Timers, local: &rota_settings::Timing) -> Result<Options> {
    let timing = timers.heartbeat_timing();
    let interval = local.heartbeat().filter(|_| timers.detection() >= LOST_AFTER_LOCAL_MIN);
    Ok(Options::new(Timing { interval: interval.unwrap_or(timing.interval), ..timing })?)
}

#[cfg(test)]
mod tests {
    use rota_engine::timing::{LOST_AFTER_MAX, LOST_AFTER_MIN};

    use super::*;

    #[test]
    fn every_valid_cluster_setting_gives_valid_options() {
        let slow = rota_settings::Timing { heartbeat_ms: Some(100), lost_after_ms: Some(3_000) };
        for time in [LOST_AFTER_MIN, LOST_AFTER_MAX] {
            assert_eq!(effective_options(Timers::new(time), &slow).unwrap().timing().silence, time);
        }
        assert_eq!(local_options(&slow).unwrap().timing().silence, LOST_AFTER_LOCAL_MAX);
    }
}
