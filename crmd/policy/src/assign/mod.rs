//! Placement: computes scores and assigns nodes and roles.

mod assignment;
mod bundle;
mod circle;
mod clone;
mod colocate;
mod group;
mod ledger;
mod limits;
mod primitive;
pub(crate) mod promote;

mod ranking;
mod scratch;
pub(crate) mod seats;
mod sort;
mod tickets;
mod utilization;

use rota_cib::constraint::Role;

use self::scratch::Unheard;
use crate::facts::Facts;
use crate::model::{Kind, Nid, NoQuorum, Placement, Rid};
use crate::score::INF;

pub(crate) use assignment::{Assignment, available, settle, usable};
pub(crate) use ledger::{Entry, Source};
pub(crate) use limits::{fail_count, is_ignored};
pub(crate) use scratch::Assign;

/// Assigns all resources. Also returns the score table, if it was requested.
pub(crate) fn run<'a>(facts: &'a Facts<'a>) -> (Assignment<'a>, Vec<String>) {
    let mut barred: Vec<(Unheard, Nid)> = Vec::new();
    // Each round bans another node. The checker reports any violation that remains.
    let mut rounds_left = facts.nodes.iter().len();
    loop {
        let mut assignment = Assignment::open(facts);
        limits::prepare(&mut assignment);
        tickets::apply(&mut assignment);
        limits::stick(&mut assignment);
        for &(Unheard { dependent, coloc }, nid) in &barred {
            assignment.add_score(dependent, nid, -INF);
            assignment.mark(dependent, Source::Colocation(coloc));
        }
        let state = choose(&mut assignment);
        let known = barred.len();
        let wrong = |&one: &Unheard| Some((one, circle::wrong_node(&assignment, one)?));
        barred.extend(state.unheard.iter().filter_map(wrong));
        if barred.len() == known || rounds_left == 0 {
            freeze(&mut assignment);
            return (assignment, state.trace.unwrap_or_default());
        }
        rounds_left -= 1;
    }
}

/// Under `no-quorum-policy=freeze`, cancels new promotions and the demotions that would have made room for them.
fn freeze(world: &mut Assignment<'_>) {
    if world.quorum || world.opts.no_quorum != NoQuorum::Freeze {
        return;
    }
    for (clone, _) in world.facts.rscs.each().filter(|(_, rsc)| rsc.is_clone()) {
        let mut free = 0;
        for rid in world.leaves(clone) {
            let (rsc, next) = (&world.facts.rscs[rid], &mut world.choice[rid].next_role);
            if matches!(rsc.role, Role::Unpromoted | Role::Stopped) && *next == Some(Role::Promoted)
            {
                *next = Some(Role::Unpromoted);
                free += usize::from(rsc.parent == Some(clone));
            }
        }
        let instances = world.ranked.get(&clone).cloned().unwrap_or_default();
        let kept: Vec<Rid> =
            instances.into_iter().filter(|&rid| makes_way(world, rid)).take(free).collect();
        for rid in kept {
            world.choice[rid].next_role = Some(Role::Promoted);
        }
    }
}

/// Whether an instance is to be demoted for no other reason than that another one is better.
fn makes_way(world: &Assignment<'_>, rid: Rid) -> bool {
    let (rsc, choice) = (&world.rscs[rid], &world.choice[rid]);
    rsc.role == Role::Promoted
        && !rsc.has_failed()
        && choice.next_role == Some(Role::Unpromoted)
        && choice.promotion.is_some_and(|score| score >= 0)
        && choice.assigned.is_some_and(|nid| rsc.running_on == [nid])
}

/// Assigns the resources in priority order.
fn choose(world: &mut Assignment<'_>) -> Assign {
    let mut state = Assign {
        trace: world.asked.scores.then(Vec::new),
        merging: world.rscs.map(|_| false),
        crowded: world.rscs.map(|_| false),
        capacity: world.nodes.iter().map(|n| n.capacity.clone()).collect(),
        ..Assign::default()
    };
    if world.opts.placement != Placement::Default {
        state.line_up = sort::line_up(world);
    }
    let order = utilization::order(world, &mut state);
    // All output follows the assignment order.
    world.turns.clone_from(&order);
    // Remote connections go first, because the resources on their nodes depend on them.
    for &rid in &order {
        if world.rscs[rid].serves.is_some() && world.rscs[rid].is_primitive() {
            resource(world, &mut state, rid, None);
        }
    }
    for &rid in &order {
        if !(world.rscs[rid].serves.is_some() && world.rscs[rid].is_primitive()) {
            // The bundle was already assigned as the primary of a colocation.
            if world.rscs[rid].is_bundle() && !world.choice[rid].is_provisional() {
                bundle::show(world, &mut state, rid);
            }
            resource(world, &mut state, rid, None);
        }
    }
    state
}

/// Assigns one resource of any kind.
pub(crate) fn resource(
    world: &mut Assignment<'_>,
    state: &mut Assign,
    rid: Rid,
    prefer: Option<Nid>,
) -> Option<Nid> {
    match world.rscs[rid].kind {
        Kind::Primitive => primitive::assign(world, state, rid, prefer),
        Kind::Group { .. } => group::assign(world, state, rid, prefer),
        Kind::Clone(_) => {
            clone::assign(world, state, rid);
            None
        }
        Kind::Bundle(_) => {
            bundle::assign(world, state, rid);
            None
        }
    }
}

pub(crate) use clone::distribute;
pub(crate) use colocate::{add_dependents, colocs_as_dependent, colocs_as_primary};
pub(crate) use promote::{add_scores as add_promotion_scores, set_roles};
