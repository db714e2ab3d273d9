//! Keeps resources with secrets away from the nodes that have `remote-trusted=false`.
//!
//! A probe carries the parameters too, so the effect is that of a ban with `resource-discovery=never`.

use rota_cib::internal::is_sensitive;
use rota_cib::options::REMOTE_TRUSTED;
use rustc_hash::FxHashSet;

use super::initial_scores::apply_scores;
use crate::assign::{Assignment, ScoreSource};
use crate::model::{Discovery, LocationConstraint, NodeIdx, NodeType, ResourceIdx};
use crate::score::INF;

/// Bans each top-level resource from the restricted nodes that would learn one of its secrets needlessly.
pub(super) fn withhold_secrets(world: &mut Assignment<'_>) {
    let restricted = restricted_nodes(world);
    if restricted.is_empty() {
        return;
    }
    for top in world.top_level.clone() {
        let mut nodes = nodes_with_secret(world, top, &restricted);
        if nodes.is_empty() {
            continue;
        }
        let allowed = allowed_nodes(world, top);
        nodes.retain(|nid| !allowed.contains(nid));
        let bans = Vec::from_iter(nodes.into_iter().map(|nid| (nid, -INF)));
        apply_scores(world, top, &bans, Discovery::Never, true);
        world.record_tree_scores(top, ScoreSource::Secret);
    }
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

/// Those of `nodes` on which the parameters of `top` would include a secret.
fn nodes_with_secret(world: &Assignment<'_>, top: ResourceIdx, nodes: &[NodeIdx]) -> Vec<NodeIdx> {
    let has_secret =
        |rid, nid| world.params(rid, nid).iter().any(|(name, value)| is_sensitive(name, value));
    let (mut seen, mut by_node) = (FxHashSet::default(), Vec::new());
    for rid in world.leaves(top) {
        let rsc = &world.rscs[rid];
        // Fence devices and bundled resources never reach such a node.
        let is_bundled = world.in_bundle(rid) && rsc.container.is_some();
        let index = rsc.primitive_index.filter(|_| !is_bundled && !world.is_fence_device(rid));
        let Some(index) = index.filter(|&index| seen.insert(index)) else { continue };
        if world.primitives[index].params_depend_on_node {
            by_node.push(rid);
        } else if has_secret(rid, None) {
            return nodes.to_vec();
        }
    }
    let nodes = nodes.iter().copied();
    nodes.filter(|&nid| by_node.iter().any(|&rid| has_secret(rid, Some(nid)))).collect()
}

/// The nodes that a location constraint on any part of `top` selects, and those where it runs, so that a new password or
/// the end of a move stops nothing.
fn allowed_nodes(world: &Assignment<'_>, top: ResourceIdx) -> FxHashSet<NodeIdx> {
    let parts = FxHashSet::from_iter(world.subtree(top));
    let locations = world.input.constraints.locations.iter().filter(|it| parts.contains(&it.rid));
    let running = parts.iter().flat_map(|&rid| world.rscs[rid].running_on.iter().copied());
    locations.flat_map(|it| selected_nodes(world, it)).chain(running).collect()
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
