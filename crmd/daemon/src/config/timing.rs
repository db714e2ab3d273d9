//! Heartbeat timing, from the cluster-wide setting or else from `rotad.toml`.

use std::time::Duration;

use anyhow::{Context, Result, bail};
use rota_membership::{Options, Timing};

/// How long to wait for a former member after a cold start. Pacemaker's `dc-deadtime` is the same.
const COLD_START_TIMEOUT: Duration = Duration::from_secs(20);

/// The longest local heartbeat interval. Local timing is bounded so that differing nodes stay compatible.
const INTERVAL_MAX: Duration = Duration::from_millis(100);
const LOST_AFTER_LOCAL_MIN: Duration = Duration::from_millis(400);

/// The longest local failure detection time. An unresponsive node is considered lost after this time anyway.
const LOST_AFTER_LOCAL_MAX: Duration = rota_node::limits::PEER_RESPONSE_TIMEOUT;

/// Validates the local timing, and converts it to heartbeat options.
pub fn local_options(local: &rota_settings::Timing) -> Result<Options> {
    let defaults = default_timing();
    let interval = local.heartbeat().unwrap_or(defaults.interval);
    let silence = local.lost_after().unwrap_or(defaults.silence);
    if interval > INTERVAL_MAX || !(LOST_AFTER_LOCAL_MIN..=LOST_AFTER_LOCAL_MAX).contains(&silence)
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
    Options::new(Timing { interval, silence, ..defaults })
        .context("invalid value in the section [timing] in rotad.toml or rotad.toml.d")
}

/// Like [`local_options`], but a cluster-wide detection time takes precedence.
pub fn effective_options(
    lost_after: Option<Duration>,
    local: &rota_settings::Timing,
) -> Result<Options> {
    match lost_after {
        Some(silence) => Ok(Options::new(default_timing().with_detection_time(silence))?),
        None => local_options(local),
    }
}

/// The amount by which the cluster-wide failure detection time exceeds the default. Timeouts that wait for a slow node
/// are extended by this amount.
pub fn extra_detection_time(lost_after: Option<Duration>) -> Duration {
    lost_after.unwrap_or_default().saturating_sub(default_timing().silence)
}

fn default_timing() -> Timing {
    Timing { absent: COLD_START_TIMEOUT, ..Timing::default() }
}

#[cfg(test)]
mod tests {
    use rota_node::timing::{LOST_AFTER_MAX, LOST_AFTER_MIN};

    use super::*;

    #[test]
    fn every_valid_cluster_setting_gives_valid_options() {
        let slow = rota_settings::Timing { heartbeat_ms: Some(100), lost_after_ms: Some(3_000) };
        for time in [LOST_AFTER_MIN, LOST_AFTER_MAX] {
            assert_eq!(effective_options(Some(time), &slow).unwrap().timing().silence, time);
        }
        assert_eq!(effective_options(None, &slow).unwrap().timing().silence, LOST_AFTER_LOCAL_MAX);
    }
}
