//! Warnings about watchdogs that are configured but unusable.

use rota_ids::WallTime;

use super::warning::Warning;
use crate::protocol::watchdog::{self, VOTERS_MIN};
use crate::sight::Sight;

/// Why watchdog fencing would not work.
pub(super) fn warnings(sight: &Sight, now: WallTime) -> Vec<Warning> {
    let state = &sight.state;
    if watchdog::wait(&state.cib, now, &sight.zone).is_none() {
        return Vec::new();
    }
    if sight.voters.len() < VOTERS_MIN {
        return vec![Warning::TooFewVotesForWatchdog];
    }
    if sight.quorum && state.level() < crate::protocol::level::WATCHDOGS {
        return vec![Warning::WatchdogUnsupported];
    }
    let unusable = state.watchdogs.unusable.iter();
    unusable
        .filter_map(|(node, why)| {
            let name = state.name_of(*node)?;
            Some(Warning::WatchdogUnusable { node: name.clone(), reason: why.clone() })
        })
        .collect()
}
