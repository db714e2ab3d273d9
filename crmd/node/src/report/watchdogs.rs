//! Warnings about watchdogs that are configured but unusable.

use rota_ids::{Text, WallTime};

use crate::protocol::watchdog::{self, VOTERS_MIN};
use crate::sight::Sight;

/// Why watchdog fencing would not work.
pub(super) fn warnings(sight: &Sight, now: WallTime) -> Vec<Text> {
    let state = &sight.state;
    if watchdog::wait(&state.cib, now, &sight.zone).is_none() {
        return Vec::new();
    }
    if sight.voters.len() < VOTERS_MIN {
        return vec![
            "no watchdog is armed: with fewer than three votes the survivor would reset itself too. Add a node or a \
             witness, or run 'rota property unset stonith-watchdog-timeout'"
                .into(),
        ];
    }
    if sight.quorum && state.level() < crate::protocol::level::WATCHDOGS {
        return vec![
            "no watchdog is armed until all nodes run a release that supports watchdogs".into(),
        ];
    }
    let unusable = state.watchdogs.unusable.iter();
    unusable
        .filter_map(|(node, why)| {
            let name = state.name_of(*node)?;
            Some(
                format!(
                    "the watchdog of {name} is unusable, so the node cannot be fenced by watchdog: {why}"
                )
                .into(),
            )
        })
        .collect()
}
