//! Lets the smallest difference in scores move an `ocf:rota:vip`, as with Keepalived's priorities 101 and 100.
//!
//! A new cluster has a stickiness of 1, which is only meant to break ties. It must not cancel such a difference.

use rustc_hash::FxHashSet;

use super::{Assignment, is_allowed_on};
use crate::model::{NodeIdx, ResourceIdx};
use crate::score::INF;

/// The stickiness that only breaks ties.
const TIE_BREAK: i32 = 1;

/// The parameters with which the agent publishes scores. Other addresses follow Pacemaker's arithmetic.
const SCORE_PARAMETERS: [&str; 2] = ["priority", "track_weight"];

/// The resources whose tie-breaking stickiness would keep an address from a node with a higher score.
pub(super) fn yielding_resources(world: &Assignment<'_>) -> FxHashSet<ResourceIdx> {
    let mut yielding = FxHashSet::default();
    for address in world.rscs.ids().filter(|&rid| is_weighted_address(world, rid)) {
        let Some(current) = world.sole_active_node(address) else { continue };
        let lead = |nid: NodeIdx| {
            // A group's location constraints do not reach its later members.
            let scored = std::iter::once(address).chain(world.rscs[address].parent);
            let tables = scored.map(|rid| &world.placement[rid].scores);
            let leads = tables.map(|it| it[nid].score.saturating_sub(it[current].score));
            leads.max().and_then(|lead| usize::try_from(lead).ok()).unwrap_or(0)
        };
        let better: Vec<NodeIdx> = world.nodes.ids().filter(|&nid| lead(nid) > 0).collect();
        if better.is_empty() {
            continue;
        }
        let related = related_resources(world, address);
        let is_sticky = |rid: &ResourceIdx| {
            world.rscs[*rid].is_primitive() && world.rscs[*rid].meta.stickiness == TIE_BREAK
        };
        let sticky: Vec<ResourceIdx> = related.iter().copied().filter(is_sticky).collect();
        let is_held_back = |&nid: &NodeIdx| {
            lead(nid) <= sticky.len() && related.iter().all(|&rid| is_allowed_on(world, rid, nid))
        };
        if better.iter().any(is_held_back) {
            yielding.extend(sticky);
        }
    }
    yielding
}

fn is_weighted_address(world: &Assignment<'_>, rid: ResourceIdx) -> bool {
    let is_vip = world.conf(rid).is_some_and(|conf| {
        let mut sets = conf.params.iter().flatten();
        // The agent may be installed under another provider.
        conf.agent == "vip"
            && sets.any(|set| SCORE_PARAMETERS.iter().any(|name| set.get(name).is_some()))
    });
    is_vip && world.instance_owner(rid).is_none()
}

/// The address, the resources that move with it, and the clones and bundles that any of them needs.
pub(super) fn related_resources(
    world: &Assignment<'_>,
    address: ResourceIdx,
) -> FxHashSet<ResourceIdx> {
    let constraints = &world.input.constraints;
    let (mut related, mut pending) = (FxHashSet::default(), vec![address]);
    while let Some(rid) = pending.pop() {
        let rsc = &world.rscs[rid];
        let can_move =
            (rsc.is_primitive() || rsc.is_group()) && world.instance_owner(rid).is_none();
        if !related.insert(rid) || !can_move {
            continue;
        }
        pending.extend(rsc.children.iter().chain(&rsc.parent));
        let indices = [&constraints.colocs_by_dependent, &constraints.colocs_by_primary];
        let indices = indices.into_iter().filter_map(|by| by.get(&rid)).flatten();
        let mandatory =
            indices.map(|&at| &constraints.colocations[at]).filter(|it| it.score >= INF);
        pending.extend(mandatory.flat_map(|it| [it.dependent, it.primary]));
    }
    related
}
