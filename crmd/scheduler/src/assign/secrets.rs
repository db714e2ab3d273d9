//! Keeps resources with secrets away from the nodes that have `remote-trusted=false`.
//!
//! A probe carries the parameters too, so the effect is that of a ban with `resource-discovery=never`.

use rota_cib::options::REMOTE_TRUSTED;
use rota_cib::secret::is_sensitive;
use rustc_hash::{FxHashMap, FxHashSet};

use super::initial_scores::apply_scores;
use crate::assign::{Assignment, ScoreSource};
use crate::model::{Discovery, LocationConstraint, NodeIdx, NodeType, ResourceIdx};
use crate::schedule::definition_changes::param_change_on;
use crate::score::INF;

/// Bans each top-level resource from the restricted nodes that would learn one of its secrets needlessly.
pub(super) fn withhold_secrets(world: &mut Assignment<'_>) {
    let restricted = restricted_nodes(world);
    if restricted.is_empty() {
        return;
    }
    for top in world.top_level.clone() {
        let nodes = denied_nodes(world, top, &restricted);
        if !nodes.is_empty() {
            let bans = Vec::from_iter(nodes.into_iter().map(|nid| (nid, -INF)));
            apply_scores(world, top, &bans, Discovery::Never, true);
            world.record_tree_scores(top, ScoreSource::Secret);
        }
    }
}

/// Whether a node must not get the configured parameters of a resource.
pub(crate) fn is_withheld(world: &Assignment<'_>, rid: ResourceIdx, nid: NodeIdx) -> bool {
    let top = world.top_level_of(rid);
    restricted_nodes(world).contains(&nid) && !denied_nodes(world, top, &[nid]).is_empty()
}

/// Those of the restricted `nodes` that would learn a secret of `top`, and that no location constraint selects.
fn denied_nodes(world: &Assignment<'_>, top: ResourceIdx, nodes: &[NodeIdx]) -> Vec<NodeIdx> {
    let mut nodes = nodes_learning_secret(world, top, nodes);
    if !nodes.is_empty() {
        let allowed = allowed_nodes(world, top);
        nodes.retain(|nid| !allowed.contains(nid));
    }
    nodes
}

/// A replica of a bundle is never restricted, because it gets only its own resource.
fn restricted_nodes(world: &Assignment<'_>) -> Vec<NodeIdx> {
    let hosts = world.connections.iter().filter(|it| !it.is_trusted).map(|it| it.node);
    let is_restricted = |rid: ResourceIdx| {
        !world.in_bundle(rid) && !REMOTE_TRUSTED.get_or_default(&world.rscs[rid].meta.pairs)
    };
    // A guest has the option on its virtual machine, and the host in an exported CIB on its connection.
    let others = world.nodes.ids().filter(|&nid| {
        let node = &world.nodes[nid];
        node.container.or(node.connection).is_some_and(is_restricted)
    });
    hosts.chain(others).collect()
}

/// Those of `nodes` on which the parameters of `top` would include a secret that is new to the node. An instance that
/// runs there with the configured parameters may stay, so that removing the constraint of a move does not stop it.
fn nodes_learning_secret(
    world: &Assignment<'_>,
    top: ResourceIdx,
    nodes: &[NodeIdx],
) -> Vec<NodeIdx> {
    let has_secret =
        |rid, nid| world.params(rid, nid).iter().any(|(name, value)| is_sensitive(name, value));
    let mut instances: FxHashMap<_, Vec<ResourceIdx>> = FxHashMap::default();
    for rid in world.leaves(top) {
        let rsc = &world.rscs[rid];
        // Fence devices and bundled resources never reach such a node.
        let is_bundled = world.in_bundle(rid) && rsc.container.is_some();
        let index = rsc.primitive_index.filter(|_| !is_bundled && !world.is_fence_device(rid));
        index.into_iter().for_each(|index| instances.entry(index).or_default().push(rid));
    }
    let mut learning = FxHashSet::default();
    for (index, rids) in instances {
        let by_node = world.primitives[index].params_depend_on_node;
        if !by_node && !has_secret(rids[0], None) {
            continue;
        }
        let running = rids.iter().flat_map(|&rid| {
            let nodes = world.rscs[rid].running_on.iter().copied();
            nodes.filter(move |&nid| param_change_on(world, rid, nid).is_none())
        });
        let knowing = FxHashSet::from_iter(running);
        let is_new = |nid: &&NodeIdx| {
            !knowing.contains(nid) && (!by_node || has_secret(rids[0], Some(**nid)))
        };
        learning.extend(nodes.iter().filter(is_new).copied());
    }
    nodes.iter().copied().filter(|nid| learning.contains(nid)).collect()
}

/// The nodes that a location constraint on any part of `top` selects.
fn allowed_nodes(world: &Assignment<'_>, top: ResourceIdx) -> FxHashSet<NodeIdx> {
    let parts = FxHashSet::from_iter(world.subtree(top));
    let locations = world.input.constraints.locations.iter().filter(|it| parts.contains(&it.rid));
    locations.flat_map(|it| selected_nodes(world, it)).collect()
}

/// The nodes with a score of at least zero. A constraint that keeps even the probes off all members, such as one for
/// `#kind ne remote`, selects the nodes that it leaves.
fn selected_nodes(world: &Assignment<'_>, location: &LocationConstraint) -> Vec<NodeIdx> {
    let with_score = |is_wanted: fn(i32) -> bool| {
        location.node_scores.iter().filter(move |(_, it)| is_wanted(*it)).map(|(nid, _)| *nid)
    };
    if location.discovery == Discovery::Never {
        let banned = FxHashSet::from_iter(with_score(|score| score <= -INF));
        let others = Vec::from_iter(world.nodes.ids().filter(|nid| !banned.contains(nid)));
        if others.iter().all(|&nid| world.nodes[nid].kind != NodeType::Member) {
            return others;
        }
    }
    with_score(|score| score >= 0).collect()
}
