//! Places the instances of a large clone without comparing every node for each of them.

use std::cmp::Reverse;

use super::{AssignState, Assignment, colocs_as_dependent, colocs_as_primary, is_allowed_on};
use crate::model::{NodeIdx, PlacementStrategy, ResourceIdx, Scores};

/// The largest number of instances for which placement compares every node instead of using a ranking.
const FULL_SCAN_INSTANCES_MAX: usize = 16;

/// The nodes that are available to a clone, sorted best first by the scores that its instances share.
pub(super) struct NodeRanking {
    scores: Scores,
    nodes: Vec<NodeIdx>,
    /// The index in `nodes` before which every node is full or unavailable.
    first_available: usize,
}

impl NodeRanking {
    /// Ranks the nodes for a large clone. Returns `None` if placing one instance can reorder the other nodes, or if all
    /// scores must be printed.
    pub fn for_clone(
        world: &Assignment<'_>,
        state: &AssignState,
        owner: ResourceIdx,
        instances: &[ResourceIdx],
    ) -> Option<Self> {
        let is_independent = |&rid: &ResourceIdx| {
            world.rscs[rid].is_primitive()
                && world.rscs[rid].anonymous
                && world.rscs[rid].remote_node.is_none()
                && colocs_as_dependent(world, rid).is_empty()
                && colocs_as_primary(world, rid).is_empty()
        };
        let applies = instances.len() > FULL_SCAN_INSTANCES_MAX
            && state.score_lines.is_none()
            && world.props.placement == PlacementStrategy::Default
            && world.rscs[owner].parent.is_none()
            && world.max_per_node(owner) == Some(1)
            && instances.iter().all(is_independent);
        let scores =
            world.placement[*instances.last().filter(|_| applies)?].scores.without_override();
        let fits =
            |&nid: &NodeIdx| scores[nid].effective() >= 0 && is_allowed_on(world, owner, nid);
        let mut nodes: Vec<NodeIdx> = world.nodes.ids().filter(fits).collect();
        nodes.sort_by_key(|&nid| {
            (Reverse(scores[nid].score), world.resource_counts[nid], &world.nodes[nid].name)
        });
        Some(Self { scores, nodes, first_available: 0 })
    }

    /// The only nodes worth comparing for an instance: those where it runs or has its own score, and the best other
    /// node. Returns `None` if the instance does not share the clone's score table.
    pub fn shortlist(
        &mut self,
        world: &Assignment<'_>,
        instance: ResourceIdx,
        is_available: impl Fn(NodeIdx) -> bool,
    ) -> Option<Vec<NodeIdx>> {
        let rsc = &world.rscs[instance];
        let mut list: Vec<NodeIdx> =
            world.placement[instance].scores.differing_nodes(&self.scores)?.collect();
        list.extend(rsc.running_on.iter().chain(&rsc.migration_source));
        self.first_available +=
            self.nodes[self.first_available..].iter().take_while(|n| !is_available(**n)).count();
        let mut rest = self.nodes[self.first_available..].iter().copied();
        list.extend(rest.find(|nid| !list.contains(nid) && is_available(*nid)));
        Some(list)
    }

    /// Restarts the search from the best node, after a full node has become available again.
    pub const fn rewind(&mut self) {
        self.first_available = 0;
    }
}
