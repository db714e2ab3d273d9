//! Members that the DC has lost, but that are still in the committed membership. This usually lasts a millisecond, but
//! no new membership is installed while too few nodes have steady heartbeats, even if Raft has a majority. The
//! resources of such a member may be down, so those ordered after them are not activated meanwhile.

use std::collections::{BTreeMap, BTreeSet};

use rota_ids::{NodeId, NodeName, leaf};
use rota_transition::{Action, Task};

use super::Controller;
use crate::planner::relations::comes_up;
use crate::state::ClusterState;

/// Maps each resource that is ordered after a resource on such a member to that member.
pub(super) struct Missed<'a>(BTreeMap<&'a str, &'a NodeName>);

impl Missed<'_> {
    /// The member that an action has to wait for.
    pub fn waits_for(&self, action: &Action) -> Option<&NodeName> {
        let Task::Resource(op) = &action.task else { return None };
        // A migrated resource is already on its target.
        let is_new = comes_up(&op.operation) && op.operation != "migrate_from";
        self.0.get(op.leaf()).copied().filter(|_| is_new)
    }
}

impl Controller {
    /// Sets the current members that this node has lost.
    pub fn misses(&mut self, members: BTreeSet<NodeId>) {
        self.missed = members;
    }

    pub(super) fn missed<'a>(&'a self, state: &'a ClusterState) -> Missed<'a> {
        let members = self.missed.iter().filter(|node| state.view.members.contains_key(node));
        let mut behind = BTreeMap::new();
        for (id, node) in members.filter_map(|id| Some((*id, state.name_of(*id)?))) {
            for base in state.services_on(id) {
                behind.extend(self.relations.behind(leaf(base)).map(|one| (one.as_str(), node)));
            }
        }
        Missed(behind)
    }
}
