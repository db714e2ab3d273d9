//! Cluster shutdown: all members leave together.
//!
//! If they left one by one, the last would have no quorum to record their clean shutdown. After the next start they
//! would be considered lost, fenced and powered on, possibly during hardware maintenance.

use rota_transition::{Action, Graph, Task};

use crate::state::ClusterState;

use super::Controller;

/// Whether a transition shuts down all of several members. A node with a failed stop stays, and the others leave
/// without it.
pub(super) fn lets_all_go(graph: &Graph, state: &ClusterState) -> bool {
    let goes = |name| {
        let mut actions = graph.actions.iter();
        actions.any(|action| action.task == Task::Shutdown && action.node.as_ref() == Some(name))
    };
    let members = &state.view.members;
    members.len() > 1 && members.keys().all(|node| state.name_of(*node).is_some_and(goes))
}

impl Controller {
    /// Whether all members are leaving and the results of all stops are committed.
    pub fn may_end_together(&self) -> bool {
        // A shutdown that a failed stop has blocked is no longer waiting.
        let only_leave =
            self.executor.as_ref().filter(|_| self.all_leave).is_some_and(|executor| {
                let leaves = |action: &&Action| action.task == Task::Shutdown;
                executor.in_flight().next().is_none()
                    && executor.waiting().all(|action| leaves(&action))
                    && executor.waiting().count()
                        == executor.graph().actions.iter().filter(leaves).count()
            });
        only_leave && self.is_settled()
    }
}
