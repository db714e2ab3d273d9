//! The cluster ends: all members want to leave, and do it together.
//!
//! One after the other, the last two would have nobody who could write down that they went in peace. After
//! the next start they would be waited for, held for lost, fenced and switched on, perhaps under the hands of
//! whoever has them open.

use rota_transition::{Action, Graph, Task};

use crate::state::ClusterState;

use super::Controller;

/// Whether a plan lets all members go, and there are several. Where something does not stop, its node stays, and
/// the others go without it.
pub(super) fn lets_all_go(graph: &Graph, state: &ClusterState) -> bool {
    let goes = |name| {
        let mut actions = graph.actions.iter();
        actions.any(|action| action.task == Task::Shutdown && action.node.as_ref() == Some(name))
    };
    let members = &state.view.members;
    members.len() > 1 && members.keys().all(|node| state.name_of(*node).is_some_and(goes))
}

impl Controller {
    /// Whether all members leave and nothing else is left to do: what was to be stopped is, and the log holds it.
    pub fn may_end_together(&self) -> bool {
        // One that will not come, for a stop has failed, waits no more.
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
