//! Orderings implied by colocation and utilization.

use std::collections::BTreeMap;

use rota_cib::constraint::Role;
use smol_str::format_smolstr;

use crate::act::actions::{Actions, Aid, Verb, blank, edge};
use crate::assign::Assignment;
use crate::model::{Coloc, HoldsBack, Nid, Rid};

/// With a placement strategy, orders the stops on each node before the starts there, to free capacity.
pub(super) fn relieve(world: &Assignment<'_>, acts: &mut Actions) {
    if world.opts.placement == crate::model::Placement::Default {
        return;
    }
    for rid in world.rscs.ids() {
        let rsc = &world.rscs[rid];
        // A replica's container inherits the utilization of the bundled resource.
        let inside = rsc.fillers.iter().filter(|_| world.in_bundle(rid)).copied();
        let needs = |r: Rid| world.conf(r).is_some_and(|c| !c.utilization.is_empty());
        if !rsc.is_managed()
            || world.is_inside_of_replica(rid)
            || !std::iter::once(rid).chain(inside).any(needs)
        {
            continue;
        }
        let mut points = Vec::new();
        // Include nodes where the resource is active but not allowed.
        for (nid, cand) in world.choice[rid].allowed.each() {
            if !cand.present && !rsc.running_on.contains(&nid) {
                continue;
            }
            let key = format_smolstr!("load_stopped_{}", world.nodes[nid].name);
            let point = acts.point(key, None);
            acts.acts[point].optional = false;
            points.push((nid, point));
        }
        for (verb, before) in [(Verb::Stop, true), (Verb::Start, false), (Verb::MigrateTo, false)] {
            for aid in acts.all(rid, verb) {
                let node = match verb {
                    Verb::MigrateTo => acts.acts[aid].extra.as_ref().and_then(|e| e.target),
                    _ => acts.acts[aid].node,
                };
                for &(_, point) in points.iter().filter(|(n, _)| Some(*n) == node) {
                    if before {
                        acts.order(aid, point, edge::ORDER);
                    } else {
                        acts.order(point, aid, edge::ORDER);
                    }
                }
            }
        }
    }
}

/// Blocks the start of a mandatory colocation's dependent if the primary cannot start.
pub(super) fn together(world: &Assignment<'_>, acts: &mut Actions) {
    for coloc in &world.constraints.colocations {
        let kind = match coloc.holds_back {
            _ if coloc.score < crate::score::INF => continue,
            HoldsBack::Nothing => continue,
            HoldsBack::Starts => edge::TOGETHER | edge::ONEWAY | edge::NEEDS,
            HoldsBack::All => edge::TOGETHER,
        };
        let verb = |role: Option<Role>| match role {
            Some(Role::Promoted) => Verb::Promote,
            _ => Verb::Start,
        };
        let primary = &world.rscs[coloc.primary];
        if (primary.is_blocked() || !primary.is_managed()) && !primary.running_on.is_empty() {
            // A blocked or unmanaged primary stays on its node.
            continue;
        }
        let mut firsts = acts.all(coloc.primary, verb(coloc.primary_role));
        if firsts.is_empty() && coloc.primary_role.is_none() {
            // The primary will run nowhere, so the dependent cannot start.
            let mut never = blank(Some(coloc.primary), Verb::Start, None);
            never.runnable = false;
            firsts.push(acts.add(never));
        }
        for a in firsts {
            for b in acts.all(coloc.dependent, verb(coloc.dependent_role)) {
                acts.order(a, b, kind);
            }
        }
    }
}

/// For a mandatory anti-colocation, orders one resource's stop before the other's start. For a group or clone, waits
/// until all members have stopped or left the excluded role.
pub(super) fn apart(world: &Assignment<'_>, acts: &mut Actions) {
    let never = |c: &&Coloc| c.score <= -crate::score::INF;
    for coloc in world.constraints.colocations.iter().filter(never) {
        let dependent = (coloc.dependent, coloc.dependent_role);
        let primary = (coloc.primary, coloc.primary_role);
        for ((goes, role), (comes, other_role)) in [(primary, dependent), (dependent, primary)] {
            let gone: &[Verb] = match role {
                Some(Role::Unpromoted) => &[Verb::Stopped, Verb::Promoted],
                Some(Role::Promoted) => &[Verb::Demoted],
                Some(_) => &[],
                None => &[Verb::Stopped],
            };
            let points: Vec<Aid> = gone.iter().flat_map(|&verb| acts.all(goes, verb)).collect();
            if other_role.is_some() {
                let promotes = other_role == Some(Role::Promoted);
                for promote in acts.all(comes, Verb::Promote).into_iter().filter(|_| promotes) {
                    points.iter().for_each(|&point| acts.order(point, promote, edge::ORDER));
                }
                continue;
            }
            let mut starts: BTreeMap<Option<Nid>, Vec<Aid>> = BTreeMap::new();
            for leaf in world.leaves(comes) {
                for start in acts.all(leaf, Verb::Start) {
                    starts.entry(acts.acts[start].node).or_default().push(start);
                }
            }
            for point in points {
                for &start in starts.values().flatten() {
                    acts.order(point, start, edge::ORDER);
                }
            }
            for leaf in world.leaves(goes).into_iter().filter(|_| role.is_none()) {
                for stop in acts.all(leaf, Verb::Stop) {
                    for &start in starts.get(&acts.acts[stop].node).into_iter().flatten() {
                        acts.order(stop, start, edge::ORDER);
                    }
                }
            }
        }
    }
}
