//! The status of key rotation.

use rota_status::KeysReport;
use rota_types::{NodeName, WallTime};

use super::warning::Warning;
use crate::limits::NODE_REMOVAL_TIMEOUT;
use crate::protocol::keys::KeyRotation;
use crate::state::ClusterState;
use crate::status_snapshot::StatusSnapshot;

/// The state of key rotation.
pub(super) fn keys_report(state: &ClusterState) -> KeysReport {
    KeysReport {
        number: state.keys.as_ref().map_or(0, |change| change.number),
        is_changing: state.keys.as_ref().is_some_and(KeyRotation::is_in_progress),
        waits_for: state.nodes_pending_rotation(),
    }
}

/// A warning for a rotation that waits for offline nodes.
pub(super) fn stalled_rotation_warning(snapshot: &StatusSnapshot) -> Option<Warning> {
    let is_offline = |name: &NodeName| {
        let member = snapshot.state.node_named(name);
        member.is_some_and(|member| !snapshot.reachability.rows.contains_key(&member.id))
    };
    let offline: Vec<NodeName> =
        snapshot.state.nodes_pending_rotation().into_iter().filter(is_offline).collect();
    let first_node = offline.first()?.clone();
    Some(Warning::KeyRotationWaiting { first_node, nodes: offline })
}

/// A warning if no rotation followed a node's removal, because the daemon that held the new keys in memory exited too
/// early.
pub(super) fn missing_rotation_warning(state: &ClusterState, now: WallTime) -> Option<Warning> {
    let (name, at) = state.left_with_keys.as_ref()?;
    let timeout_s = i64::try_from(NODE_REMOVAL_TIMEOUT.as_secs()).unwrap_or(i64::MAX);
    (now.0.saturating_sub(at.0) > timeout_s)
        .then(|| Warning::RemovedNodeHasKeys { node: name.clone() })
}
