//! Orderings implied by colocation and utilization.

use std::collections::BTreeMap;

use rota_cib::constraint::Role;
use smol_str::format_smolstr;

use crate::assign::Assignment;
use crate::model::{BlockedPrimaryEffect, Coloc, NodeIdx, ResourceIdx};
use crate::schedule::actions::{ActionIdx, ActionKind, Actions, edge, new_action};

/// With a placement strategy, orders the stops on each node before the starts there, to free capacity.
pub(super) fn order_by_utilization(world: &Assignment<'_>, acts: &mut Actions) {
    if world.props.placement == crate::model::PlacementStrategy::Default {
        return;
    }
    let mut pseudos = world.nodes.map(|_| None);
    let mut without_pseudo: Vec<NodeIdx> = world.nodes.ids().collect();
    for rid in world.rscs.ids() {
        let rsc = &world.rscs[rid];
        // A replica's container inherits the utilization of the bundled resource.
        let inside = rsc.contained.iter().filter(|_| world.in_bundle(rid)).copied();
        let needs = |r: ResourceIdx| world.conf(r).is_some_and(|c| !c.utilization.is_empty());
        if !rsc.is_managed()
            || world.runs_inside_replica(rid)
            || !std::iter::once(rid).chain(inside).any(needs)
        {
            continue;
        }
        // Include nodes where the resource is active but not allowed.
        let is_relevant = |nid: NodeIdx| {
            world.placement[rid].scores[nid].is_candidate || rsc.running_on.contains(&nid)
        };
        for nid in without_pseudo.extract_if(.., |nid| is_relevant(*nid)) {
            let key = format_smolstr!("load_stopped_{}", world.nodes[nid].name);
            let pseudo = acts.pseudo_action(key, None);
            acts.acts[pseudo].optional = false;
            pseudos[nid] = Some(pseudo);
        }
        for (verb, before) in
            [(ActionKind::Stop, true), (ActionKind::Start, false), (ActionKind::MigrateTo, false)]
        {
            for aid in acts.find_all(rid, verb) {
                let node = match verb {
                    ActionKind::MigrateTo => {
                        acts.acts[aid].details.as_ref().and_then(|e| e.migration_target)
                    }
                    _ => acts.acts[aid].node,
                };
                if let Some(pseudo) = node.filter(|&n| is_relevant(n)).and_then(|n| pseudos[n]) {
                    if before {
                        acts.order(aid, pseudo, edge::ORDER);
                    } else {
                        acts.order(pseudo, aid, edge::ORDER);
                    }
                }
            }
        }
    }
}

/// Blocks the start of a mandatory colocation's dependent if the primary cannot start.
pub(super) fn order_colocations(world: &Assignment<'_>, acts: &mut Actions) {
    for coloc in &world.constraints.colocations {
        let kind = match coloc.on_blocked_primary {
            _ if coloc.score < crate::score::INF => continue,
            BlockedPrimaryEffect::NoEffect => continue,
            BlockedPrimaryEffect::BlockStart => {
                edge::COLOCATION | edge::ASYMMETRIC | edge::BLOCKS_THEN
            }
            BlockedPrimaryEffect::StopDependent => edge::COLOCATION,
        };
        let verb = |role: Option<Role>| match role {
            Some(Role::Promoted) => ActionKind::Promote,
            _ => ActionKind::Start,
        };
        let primary = &world.rscs[coloc.primary];
        if (primary.is_blocked() || !primary.is_managed()) && !primary.running_on.is_empty() {
            // A blocked or unmanaged primary stays on its node.
            continue;
        }
        let mut firsts = acts.find_all(coloc.primary, verb(coloc.primary_role));
        if firsts.is_empty() && coloc.primary_role.is_none() {
            // The primary will run nowhere, so the dependent cannot start.
            let mut placeholder = new_action(Some(coloc.primary), ActionKind::Start, None);
            placeholder.runnable = false;
            firsts.push(acts.add(placeholder));
        }
        for a in firsts {
            for b in acts.find_all(coloc.dependent, verb(coloc.dependent_role)) {
                acts.order(a, b, kind);
            }
        }
    }
}

/// For a mandatory anti-colocation, orders one resource's stop before the other's start. For a group or clone, waits
/// until all members have stopped or left the excluded role.
pub(super) fn order_anti_colocations(world: &Assignment<'_>, acts: &mut Actions) {
    let is_mandatory = |c: &&Coloc| c.score <= -crate::score::INF;
    for coloc in world.constraints.colocations.iter().filter(is_mandatory) {
        let dependent = (coloc.dependent, coloc.dependent_role);
        let primary = (coloc.primary, coloc.primary_role);
        for ((leaving, role), (arriving, other_role)) in
            [(primary, dependent), (dependent, primary)]
        {
            order_collective_after_stop(world, acts, leaving, (arriving, other_role));
            let gone: &[ActionKind] = match role {
                Some(Role::Unpromoted) => &[ActionKind::Stopped, ActionKind::Promoted],
                Some(Role::Promoted) => &[ActionKind::Demoted],
                Some(_) => &[],
                None => &[ActionKind::Stopped],
            };
            let pseudos: Vec<ActionIdx> =
                gone.iter().flat_map(|&verb| acts.find_all(leaving, verb)).collect();
            if other_role.is_some() {
                let promotes = other_role == Some(Role::Promoted);
                for promote in
                    acts.find_all(arriving, ActionKind::Promote).into_iter().filter(|_| promotes)
                {
                    pseudos.iter().for_each(|&pseudo| acts.order(pseudo, promote, edge::ORDER));
                }
                continue;
            }
            let mut starts: BTreeMap<Option<NodeIdx>, Vec<ActionIdx>> = BTreeMap::new();
            for leaf in world.leaves(arriving) {
                for start in acts.find_all(leaf, ActionKind::Start) {
                    starts.entry(acts.acts[start].node).or_default().push(start);
                }
            }
            for pseudo in pseudos {
                for &start in starts.values().flatten() {
                    acts.order(pseudo, start, edge::ORDER);
                }
            }
            for leaf in world.leaves(leaving).into_iter().filter(|_| role.is_none()) {
                for stop in acts.find_all(leaf, ActionKind::Stop) {
                    for &start in starts.get(&acts.acts[stop].node).into_iter().flatten() {
                        acts.order(stop, start, edge::ORDER);
                    }
                }
            }
        }
    }
}

/// Orders a group's or clone's entry into a role after the stop of an anti-colocated primitive.
fn order_collective_after_stop(
    world: &Assignment<'_>,
    acts: &mut Actions,
    leaving: ResourceIdx,
    (arriving, role): (ResourceIdx, Option<Role>),
) {
    if !world.rscs[leaving].is_primitive() || world.rscs[arriving].is_primitive() {
        return;
    }
    let entry = if role == Some(Role::Promoted) { ActionKind::Promote } else { ActionKind::Start };
    for stop in acts.find_all(leaving, ActionKind::Stop) {
        for then in acts.find_all(arriving, entry) {
            acts.order(stop, then, edge::ADVISORY);
        }
    }
}
