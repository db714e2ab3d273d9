//! The times of the heartbeats, as the cluster has them or else this host's settings.

use std::time::Duration;

use anyhow::{Context, Result, bail};
use rota_membership::{Options, Timing};

use crate::effects::Effects;

/// After a cold start hosts come up at their own pace: so long we wait for a member that was
/// there before it counts as lost (Pacemaker's `dc-deadtime` is 20 s too).
const COLD_START_PATIENCE: Duration = Duration::from_secs(20);

/// The longest time between two heartbeats of this host, and the shortest silence that it holds for a loss.
/// Each host has its settings at a time of its own, and a newcomer the defaults: all of them have to get on
/// with each other. (One with a longer pause was fenced, again after each boot.)
const BEATS_WITHIN: Duration = Duration::from_millis(100);
const WAITS_AT_LEAST: Duration = Duration::from_millis(400);

/// The longest silence in a host's own settings: by then a node that answers nothing is given up anyway, unless
/// the whole cluster knows better.
const WAITS_AT_MOST: Duration = rota_node::limits::STANDS_STILL;

/// What the heartbeats keep to by this host's settings.
///
/// # Errors
/// When the other nodes could not get on with these times.
pub fn options(set: &rota_settings::Timing) -> Result<Options> {
    let usual = usual();
    let interval = set.heartbeat().unwrap_or(usual.interval);
    let silence = set.lost_after().unwrap_or(usual.silence);
    if interval > BEATS_WITHIN || !(WAITS_AT_LEAST..=WAITS_AT_MOST).contains(&silence) {
        bail!(
            "[timing] in rotad.toml: the other nodes may have other times, so 'heartbeat_ms' is at most {}, and \
             'lost_after_ms' at least {} and at most {}. 'rota cluster timing' gives all nodes any other time",
            BEATS_WITHIN.as_millis(),
            WAITS_AT_LEAST.as_millis(),
            WAITS_AT_MOST.as_millis()
        );
    }
    Options::new(Timing { interval, silence, ..usual }).context("[timing] in rotad.toml")
}

/// The same where the cluster may have a detection time: then this host's settings do not count.
fn of_cluster(lost_after: Option<Duration>, set: &rota_settings::Timing) -> Result<Options> {
    match lost_after {
        Some(silence) => Ok(Options::new(usual().lost_after(silence))?),
        None => options(set),
    }
}

fn usual() -> Timing {
    Timing { absent: COLD_START_PATIENCE, ..Timing::default() }
}

impl Effects {
    /// Gives the heartbeats the cluster's detection time.
    pub fn retime(&self, lost_after: Option<Duration>) {
        let done = of_cluster(lost_after, &self.settings.timing).and_then(|options| {
            self.heart.retime(options)?;
            Ok(options.timing().silence)
        });
        match done {
            Ok(silence) => tracing::info!("a node counts as lost after {silence:?} of silence"),
            Err(error) => tracing::error!("the heartbeats keep their times: {error:#}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use rota_node::timing::{LOST_AFTER_MAX, LOST_AFTER_MIN};

    use super::*;

    #[test]
    fn whatever_the_log_takes_the_heartbeats_can_do() {
        let slow = rota_settings::Timing { heartbeat_ms: Some(100), lost_after_ms: Some(3_000) };
        for time in [LOST_AFTER_MIN, LOST_AFTER_MAX] {
            assert_eq!(of_cluster(Some(time), &slow).unwrap().timing().silence, time);
        }
        assert_eq!(of_cluster(None, &slow).unwrap().timing().silence, WAITS_AT_MOST);
    }
}
