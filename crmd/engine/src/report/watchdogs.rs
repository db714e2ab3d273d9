//! Warnings about watchdogs that are configured but unusable.

use rota_cib::query::property_by_aliases;
use rota_types::WallTime;

use super::warning::Warning;
use crate::protocol::watchdog;
use crate::status_snapshot::StatusSnapshot;

/// Why watchdog fencing would not work.
pub(super) fn warnings(snapshot: &StatusSnapshot, now: WallTime) -> Vec<Warning> {
    let state = &snapshot.state;
    if watchdog::fencing_wait(&state.cib, now, &snapshot.zone).is_none() {
        let is_unset =
            property_by_aliases(&state.cib, &watchdog::TIMEOUT_PROPERTIES, now, &snapshot.zone)
                .is_none_or(|value| watchdog::parse_fencing_wait(&value).is_none());
        let is_needed =
            is_unset && watchdog::resets_without_quorum(&state.cib, now, &snapshot.zone);
        return is_needed.then_some(Warning::FencePolicyWithoutWatchdog).into_iter().collect();
    }
    if !state.supports_watchdogs(snapshot.voters.len()) {
        return vec![Warning::TooFewVotesForWatchdog];
    }

    let unusable = state.watchdogs.unusable.iter();
    unusable
        .filter_map(|(node, reason)| {
            let name = state.name_of(*node)?;
            Some(Warning::WatchdogUnusable { node: name.clone(), reason: reason.clone() })
        })
        .collect()
}
