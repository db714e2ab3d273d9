//! Places the instances of a large clone without comparing every node for each of them.
//!
//! Nodes form a class if colocations and utilization treat them alike. Only the best available node of each class, and
//! the nodes that are special to an instance, can affect that instance's placement.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::iter::once;
use std::rc::Rc;

use super::colocate::{Partners, last_member_node, partners_by_host};
use super::utilization::{has_capacity, required_capacity};
use super::{
    AssignState, Assignment, ScoreScope, colocs_as_dependent, colocs_as_primary, is_allowed_on,
};
use crate::model::{Coloc, NodeIdx, PlacementStrategy, ResourceIdx, ResourceKind, Scores};
use crate::score::INF;

/// The largest number of instances for which placement compares every node instead of using a ranking.
const FULL_SCAN_INSTANCES_MAX: usize = 16;

/// The largest number of node classes for which a ranking is used.
const CLASSES_MAX: usize = 12;

/// The only nodes worth comparing for one instance.
pub(crate) struct Shortlist {
    pub nodes: Vec<NodeIdx>,
    /// The instances of each clone that the instance is colocated with.
    pub partners: Rc<BTreeMap<ResourceIdx, Partners>>,
}

#[derive(Default)]
struct NodeClass {
    /// The nodes, best first.
    nodes: Vec<NodeIdx>,
    /// The index in `nodes` before which every node is full or unavailable.
    first_available: usize,
}

/// The nodes that are available to a clone, sorted best first by the scores that its instances share.
pub(super) struct NodeRanking {
    /// Whether the instances are primitives without colocations, under the default placement strategy.
    pub is_plain: bool,
    first_instance: ResourceIdx,
    /// The shared scores of an instance, followed by those of its members.
    scores: Vec<Scores>,
    classes: Vec<NodeClass>,
    partners: Rc<BTreeMap<ResourceIdx, Partners>>,
}

impl NodeRanking {
    /// Ranks the nodes for a large clone. Returns `None` if placing one instance can reorder the other nodes, or if all
    /// scores are needed.
    pub fn for_clone(
        world: &Assignment<'_>,
        state: &AssignState,
        owner: ResourceIdx,
        instances: &[ResourceIdx],
    ) -> Option<Self> {
        let applies = instances.len() > FULL_SCAN_INSTANCES_MAX
            && state.score_lines.is_none()
            && world.rscs[owner].parent.is_none()
            && world.max_per_node(owner) == Some(1)
            && instances.iter().all(|&rid| is_interchangeable(world, rid));
        let model = *instances.last().filter(|_| applies)?;
        let (partners, dependents) = (primaries(world, owner)?, dependents(world, owner)?);
        let is_independent =
            world.rscs[model].is_primitive() && partners.is_empty() && dependents.is_empty();
        let strategy = world.props.placement;
        let is_plain = is_independent && strategy == PlacementStrategy::Default;
        if !is_plain && state.scope == ScoreScope::AllNodes {
            return None;
        }
        let need = match strategy {
            PlacementStrategy::Default => Vec::new(),
            PlacementStrategy::Utilization | PlacementStrategy::Minimal if is_independent => {
                required_capacity(world, model)
            }
            // These compare capacities, which have no total order.
            _ => return None,
        };
        let shared = |rid: ResourceIdx| world.placement[rid].scores.without_override();
        let scores: Vec<Scores> = parts(world, model).map(shared).collect();
        let own = shared(*world.leaves(model).first()?);
        let merged: Vec<&Scores> = match is_independent {
            true => Vec::new(),
            false => {
                dependents.iter().map(|&rid| &world.placement[rid].scores).chain(&scores).collect()
            }
        };
        let mut nodes: Vec<NodeIdx> =
            world.nodes.ids().filter(|&nid| is_allowed_on(world, owner, nid)).collect();
        // A merge can outweigh a finite negative score, and a member is banned only from its group's candidates.
        let is_negative =
            |it: &&Scores| nodes.iter().any(|&n| (1 - INF..0).contains(&it[n].effective()));
        let exceeds_group = |n: NodeIdx| own[n].is_candidate && !scores[0][n].is_candidate;
        if merged.iter().any(is_negative) || own.ids().any(exceeds_group) {
            return None;
        }
        nodes.retain(|&nid| own[nid].effective() >= 0);
        nodes.sort_by_key(|&nid| {
            let load =
                (strategy != PlacementStrategy::Minimal).then_some(world.resource_counts[nid]);
            (Reverse(own[nid].score), load, &world.nodes[nid].name)
        });
        let classes = classify(nodes, |nid| {
            let is_complete = |instance| last_member_node(world, instance).is_some();
            let primaries: Vec<_> = partners.values().map(|it| it[nid].map(is_complete)).collect();
            let scores: Vec<_> = merged.iter().map(|it| it[nid].effective()).collect();
            (primaries, scores, has_capacity(state, nid, &need))
        })?;
        let first_instance = *instances.first()?;
        Some(Self { is_plain, first_instance, scores, classes, partners: Rc::new(partners) })
    }

    /// The nodes where an instance runs or has its own score, and the best other node of each class. Returns `None` if
    /// the instance does not share the clone's score tables.
    pub fn shortlist(
        &mut self,
        world: &Assignment<'_>,
        instance: ResourceIdx,
        is_available: impl Fn(NodeIdx) -> bool,
    ) -> Option<Shortlist> {
        // The first instance represents the clone in explanations, on any node.
        if !self.is_plain && instance == self.first_instance {
            return None;
        }
        let mut nodes = Vec::new();
        for (rid, shared) in parts(world, instance).zip(&self.scores) {
            let rsc = &world.rscs[rid];
            nodes.extend(world.placement[rid].scores.differing_nodes(shared)?);
            nodes.extend(rsc.running_on.iter().chain(&rsc.migration_source));
        }
        nodes.sort_unstable();
        nodes.dedup();
        for NodeClass { nodes: ranked, first_available } in &mut self.classes {
            *first_available +=
                ranked[*first_available..].iter().take_while(|n| !is_available(**n)).count();
            let mut rest = ranked[*first_available..].iter().copied();
            nodes.extend(rest.find(|nid| !nodes.contains(nid) && is_available(*nid)));
        }
        Some(Shortlist { nodes, partners: Rc::clone(&self.partners) })
    }

    /// Restarts the search from the best node, after a full node has become available again.
    pub fn rewind(&mut self) {
        self.classes.iter_mut().for_each(|class| class.first_available = 0);
    }
}

/// Groups nodes by `key`, keeping their order; `None` if there are too many classes.
fn classify<K: Ord>(nodes: Vec<NodeIdx>, key: impl Fn(NodeIdx) -> K) -> Option<Vec<NodeClass>> {
    let mut classes: BTreeMap<K, NodeClass> = BTreeMap::new();
    for nid in nodes {
        classes.entry(key(nid)).or_default().nodes.push(nid);
    }
    (classes.len() <= CLASSES_MAX).then(|| classes.into_values().collect())
}

/// An instance, followed by its members.
fn parts(world: &Assignment<'_>, instance: ResourceIdx) -> impl Iterator<Item = ResourceIdx> {
    once(instance).chain(world.rscs[instance].children.iter().copied())
}

/// Whether a resource is a primitive, or a group whose members share a node.
fn uses_one_node(world: &Assignment<'_>, rid: ResourceIdx) -> bool {
    matches!(
        world.rscs[rid].kind,
        ResourceKind::Primitive | ResourceKind::Group { colocated: true, .. }
    )
}

/// Whether an instance is anonymous, and has no colocations other than its clone's and those among its members.
fn is_interchangeable(world: &Assignment<'_>, instance: ResourceIdx) -> bool {
    let constraints = &world.constraints;
    let is_ordinary = |rid: ResourceIdx| {
        let lists = [&constraints.colocs_by_dependent, &constraints.colocs_by_primary];
        let mut own = lists.into_iter().filter_map(|it| it.get(&rid)).flatten();
        world.rscs[rid].remote_node.is_none()
            && own.all(|&i| constraints.colocations[i].id == "#group-members")
    };
    world.rscs[instance].anonymous
        && uses_one_node(world, instance)
        && parts(world, instance).all(is_ordinary)
}

fn requires_same_node(coloc: &Coloc) -> bool {
    coloc.score >= INF && coloc.node_attribute.is_none()
}

/// The clones that `owner` must run with; `None` if it is the dependent in any other kind of colocation.
fn primaries(
    world: &Assignment<'_>,
    owner: ResourceIdx,
) -> Option<BTreeMap<ResourceIdx, Partners>> {
    let is_on_one_host = |&rid: &ResourceIdx| {
        world.placement[rid].assigned.is_none_or(|nid| {
            uses_one_node(world, rid)
                && world.host_of(nid) == nid
                && last_member_node(world, rid).is_none_or(|last| last == nid)
        })
    };
    let entry = |i: usize| {
        let coloc = &world.constraints.colocations[i];
        let instances = world.promotion_order.get(&coloc.primary)?;
        let applies = requires_same_node(coloc)
            && coloc.dependent_role.or(coloc.primary_role).is_none()
            && world.rscs[coloc.primary].is_clone()
            && !world.placement[coloc.primary].is_provisional()
            && instances.iter().all(is_on_one_host);
        applies.then(|| (coloc.primary, partners_by_host(world, instances, None)))
    };
    colocs_as_dependent(world, owner).into_iter().map(entry).collect()
}

/// The resources whose scores can be merged into those of `owner`; `None` unless all must run on the same node.
fn dependents(world: &Assignment<'_>, owner: ResourceIdx) -> Option<BTreeSet<ResourceIdx>> {
    let (mut found, mut todo) = (BTreeSet::new(), vec![owner]);
    while let Some(rid) = todo.pop() {
        for i in colocs_as_primary(world, rid) {
            let coloc = &world.constraints.colocations[i];
            if !requires_same_node(coloc) {
                return None;
            }
            // A member's colocation counts for its whole group.
            let mut family = once(coloc.dependent).chain(world.rscs[coloc.dependent].parent);
            let group = family.find(|&it| world.rscs[it].is_group());
            let members = group.into_iter().flat_map(|group| parts(world, group));
            todo.extend(members.chain([coloc.dependent]).filter(|&it| found.insert(it)));
        }
    }
    Some(found)
}
