//! Places the instances of a large clone without comparing every node for each of them.

use std::cmp::Reverse;

use super::{Assign, Assignment, available, colocs_as_dependent, colocs_as_primary};
use crate::model::{Nid, Placement, Rid, Scores};

/// Up to this many instances, every node is compared.
const FEW: usize = 16;

/// The nodes that are open to a clone, best first by the scores that its instances share.
pub(super) struct Ranking {
    scores: Scores,
    nodes: Vec<Nid>,
    /// All nodes before this position are closed.
    first_open: usize,
}

impl Ranking {
    /// None if placing one instance can change the order of the other nodes, or if every score is
    /// to be printed.
    pub fn of(world: &Assignment<'_>, state: &Assign, owner: Rid, all: &[Rid]) -> Option<Self> {
        let is_independent = |&rid: &Rid| {
            world.rscs[rid].is_primitive()
                && world.rscs[rid].anonymous
                && world.rscs[rid].serves.is_none()
                && colocs_as_dependent(world, rid).is_empty()
                && colocs_as_primary(world, rid).is_empty()
        };
        let applies = all.len() > FEW
            && state.trace.is_none()
            && world.opts.placement == Placement::Default
            && world.rscs[owner].parent.is_none()
            && world.per_node(owner) == Some(1)
            && all.iter().all(is_independent);
        let scores = world.choice[*all.last().filter(|_| applies)?].allowed.common();
        let fits = |&nid: &Nid| scores[nid].effective() >= 0 && available(world, owner, nid);
        let mut nodes: Vec<Nid> = world.nodes.ids().filter(fits).collect();
        nodes.sort_by_key(|&nid| {
            (Reverse(scores[nid].score), world.load[nid], &world.nodes[nid].name)
        });
        Some(Self { scores, nodes, first_open: 0 })
    }

    /// The only nodes that an instance can choose: those that are special to it, and the best of
    /// the others. None if it does not share the scores.
    pub fn shortlist(
        &mut self,
        world: &Assignment<'_>,
        instance: Rid,
        is_open: impl Fn(Nid) -> bool,
    ) -> Option<Vec<Nid>> {
        let rsc = &world.rscs[instance];
        let mut list: Vec<Nid> =
            world.choice[instance].allowed.differences(&self.scores)?.collect();
        list.extend(rsc.running_on.iter().chain(&rsc.migration_source));
        self.first_open +=
            self.nodes[self.first_open..].iter().take_while(|n| !is_open(**n)).count();
        let mut rest = self.nodes[self.first_open..].iter().copied();
        list.extend(rest.find(|nid| !list.contains(nid) && is_open(*nid)));
        Some(list)
    }

    /// Restarts the search after a closed node has reopened.
    pub const fn rewind(&mut self) {
        self.first_open = 0;
    }
}
