//! Warnings about watchdogs that are configured but unusable.

use rota_ids::WallTime;

use super::warning::Warning;
use crate::protocol::watchdog::{self, VOTERS_MIN};
use crate::status_snapshot::StatusSnapshot;

/// Why watchdog fencing would not work.
pub(super) fn warnings(snapshot: &StatusSnapshot, now: WallTime) -> Vec<Warning> {
    let state = &snapshot.state;
    if watchdog::fencing_wait(&state.cib, now, &snapshot.zone).is_none() {
        return Vec::new();
    }
    if snapshot.voters.len() < VOTERS_MIN {
        return vec![Warning::TooFewVotesForWatchdog];
    }
    if snapshot.quorum && state.feature_level() < crate::protocol::level::WATCHDOGS {
        return vec![Warning::WatchdogUnsupported];
    }
    let unusable = state.watchdogs.unusable.iter();
    unusable
        .filter_map(|(node, reason)| {
            let name = state.name_of(*node)?;
            Some(Warning::WatchdogUnusable { node: name.clone(), reason: reason.clone() })
        })
        .collect()
}
