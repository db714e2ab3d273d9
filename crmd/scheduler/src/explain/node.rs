//! Explains why a node cannot run resources.

use rota_cib::Text;

use super::reason::{NodeState, Reason};
use crate::assign::{Assignment, is_node_usable};
use crate::model::NodeIdx;

/// Describes why a node must be fenced, and notes a missing fence device so that recovery does not seem imminent.
pub(super) fn describe_fence_reason(world: &Assignment<'_>, reason: &str) -> Text {
    match world.lacks_fencer() {
        true => format!(
            "{reason} (there is no fence device: recovery waits for a manual confirmation that it is off)"
        )
        .into(),
        false => reason.into(),
    }
}

/// All reasons why a node cannot run resources.
pub(super) fn unavailable_reasons(world: &Assignment<'_>, nid: NodeIdx) -> Vec<Reason> {
    let node = &world.nodes[nid];
    let mut entries = world.cib.config.nodes.iter();
    let is_idle = node.standby && !world.presence[nid].unclean;
    if is_idle && entries.any(|entry| entry.uname == node.name && entry.is_witness()) {
        // Report nothing else: no remedy would let a witness run resources.
        return vec![Reason::Node {
            node: node.name.clone(),
            state: NodeState::Witness,
            why: None,
        }];
    }
    let (mut states, is_unreachable) = (Vec::new(), node.is_fencing_withheld());
    if world.presence[nid].unclean {
        states.push(NodeState::Unclean);
    } else if world.presence[nid].shutdown && world.presence[nid].online && !node.is_remote() {
        states.push(NodeState::Leaving);
    } else if !world.presence[nid].online && !node.pending {
        states.push(if node.is_remote() { NodeState::Unconnected } else { NodeState::Offline });
    } else if node.pending {
        states.push(if is_unreachable { NodeState::Unconnected } else { NodeState::Joining });
    }
    if node.standby_by_failure {
        states.push(NodeState::StandbyByFailure);
    } else if node.standby {
        states.push(NodeState::Standby);
    }
    if node.maintenance && !is_unreachable {
        states.push(NodeState::Maintenance);
    }
    if states.is_empty() && !is_node_usable(world, nid) {
        states.push(NodeState::Unconnected);
    }
    let why = |state| match state {
        NodeState::Unclean => {
            world.presence[nid].fence_reason.as_deref().map(|why| describe_fence_reason(world, why))
        }
        _ => None,
    };
    let reason = |state| Reason::Node { node: node.name.clone(), state, why: why(state) };
    states.into_iter().map(reason).collect()
}
