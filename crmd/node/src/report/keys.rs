//! The status of key rotation.

use rota_ids::{NodeName, WallTime};
use rota_status::KeysReport;

use super::warning::Warning;
use crate::limits::REMOVED_WITHIN;
use crate::protocol::keys::KeyChange;
use crate::sight::Sight;
use crate::state::ClusterState;

/// The state of key rotation.
pub(super) fn report(state: &ClusterState) -> KeysReport {
    KeysReport {
        number: state.keys.as_ref().map_or(0, |change| change.number),
        is_changing: state.keys.as_ref().is_some_and(KeyChange::is_open),
        waits_for: state.keys_wait_for(),
    }
}

/// A warning for a rotation that waits for offline nodes.
pub(super) fn stands_still(sight: &Sight) -> Option<Warning> {
    let is_away = |name: &NodeName| {
        let member = sight.state.node_named(name);
        member.is_some_and(|member| !sight.hearing.rows.contains_key(&member.id))
    };
    let away: Vec<NodeName> = sight.state.keys_wait_for().into_iter().filter(is_away).collect();
    let first_node = away.first()?.clone();
    Some(Warning::KeyRotationWaiting { first_node, nodes: away })
}

/// A warning if no rotation followed a node's removal, because the daemon that held the new keys in memory exited too
/// early.
pub(super) fn stay_with(state: &ClusterState, now: WallTime) -> Option<Warning> {
    let (name, at) = state.left_with_keys.as_ref()?;
    let patience = i64::try_from(REMOVED_WITHIN.as_secs()).unwrap_or(i64::MAX);
    (now.0.saturating_sub(at.0) > patience)
        .then(|| Warning::RemovedNodeHasKeys { node: name.clone() })
}
