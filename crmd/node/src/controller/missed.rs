//! Members that the DC has lost while the log still has them. As a rule that lasts for a millisecond; but there is
//! no next view while too few are heard steadily, and raft may have its majority all the same. What ran there may be
//! gone, and no plan knows it: what is ordered behind it does not come up meanwhile. All else goes on.

use std::collections::{BTreeMap, BTreeSet};

use rota_ids::{NodeId, NodeName, leaf};
use rota_transition::{Action, Task};

use super::Controller;
use crate::planner::relations::comes_up;
use crate::state::ClusterState;

/// Resources that are ordered behind something on such a member, and which that is.
pub(super) struct Missed<'a>(BTreeMap<&'a str, &'a NodeName>);

impl Missed<'_> {
    /// For word of whom an action has to wait.
    pub fn waits_for(&self, action: &Action) -> Option<&NodeName> {
        let Task::Resource(op) = &action.task else { return None };
        // What has arrived is there, whoever says so.
        let is_new = comes_up(&op.operation) && op.operation != "migrate_from";
        self.0.get(op.leaf()).copied().filter(|_| is_new)
    }
}

impl Controller {
    /// These members of the present view are lost to this node.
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
