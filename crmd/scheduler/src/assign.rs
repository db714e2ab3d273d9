//! Placement: computes scores and assigns nodes and roles.

mod address_preference;
mod assignment;
mod bundle;
mod clone;
mod colocate;
mod colocation_cycles;
mod group;
mod initial_scores;
mod lost_links;
mod primitive;
pub(crate) mod promote;
mod score_log;
pub(crate) mod secrets;

pub(crate) mod promotion_slots;
mod ranking;
mod sort;
mod state;
mod tickets;
mod utilization;

use rota_cib::constraint::Role;

use self::state::UnappliedColocation;
use crate::input::SchedulerInput;
use crate::model::{NoQuorumPolicy, NodeIdx, PlacementStrategy, ResourceIdx, ResourceKind};
use crate::score::INF;

pub(crate) use assignment::{Assignment, finalize_assignment, is_allowed_on, is_node_usable};
pub(crate) use initial_scores::{fail_count, is_failure_ignored};
pub(crate) use score_log::{ScoreChange, ScoreSource};
pub(crate) use state::{AssignState, ScoreScope};

/// The scores from location constraints, before anything is assigned.
pub(crate) fn initial_assignment<'a>(facts: &'a SchedulerInput<'a>) -> Assignment<'a> {
    let mut assignment = Assignment::new(facts);
    initial_scores::init_scores(&mut assignment);
    assignment
}

/// Assigns all resources. Also returns the score table, if it was requested.
pub(crate) fn assign_all<'a>(
    facts: &'a SchedulerInput<'a>,
    scope: ScoreScope,
) -> (Assignment<'a>, Vec<String>) {
    let mut banned: Vec<(UnappliedColocation, NodeIdx)> = Vec::new();
    // Each pass bans another node. The transition checker reports any colocation violation that remains.
    let mut rounds_left = facts.nodes.iter().len();
    loop {
        let mut assignment = initial_assignment(facts);
        tickets::apply(&mut assignment);
        initial_scores::apply_stickiness(&mut assignment);
        for &(UnappliedColocation { dependent, coloc }, nid) in &banned {
            assignment.add_score(dependent, nid, -INF);
            assignment.record_scores(dependent, ScoreSource::Colocation(coloc));
        }
        let state = assign_by_priority(&mut assignment, scope);
        let banned_before = banned.len();
        let violation = |&unapplied: &UnappliedColocation| {
            Some((unapplied, colocation_cycles::violating_node(&assignment, unapplied)?))
        };
        banned.extend(state.unapplied_colocations.iter().filter_map(violation));
        if banned.len() == banned_before || rounds_left == 0 {
            freeze_promotions(&mut assignment);
            return (assignment, state.score_lines.unwrap_or_default());
        }
        rounds_left -= 1;
    }
}

/// Under `no-quorum-policy=freeze`, cancels new promotions and the demotions that would have made room for them.
fn freeze_promotions(world: &mut Assignment<'_>) {
    if world.quorum || world.props.no_quorum != NoQuorumPolicy::Freeze {
        return;
    }
    for (clone, _) in world.input.rscs.enumerate().filter(|(_, rsc)| rsc.is_clone()) {
        let mut free = 0;
        for rid in world.leaves(clone) {
            let (rsc, next) = (&world.input.rscs[rid], &mut world.placement[rid].next_role);
            if matches!(rsc.role, Role::Unpromoted | Role::Stopped) && *next == Some(Role::Promoted)
            {
                *next = Some(Role::Unpromoted);
                free += usize::from(rsc.parent == Some(clone));
            }
        }
        let instances = world.promotion_order.get(&clone).cloned().unwrap_or_default();
        let kept: Vec<ResourceIdx> =
            instances.into_iter().filter(|&rid| is_outranked(world, rid)).take(free).collect();
        for rid in kept {
            world.placement[rid].next_role = Some(Role::Promoted);
        }
    }
}

/// Whether an instance will be demoted only because another instance ranks higher for promotion.
fn is_outranked(world: &Assignment<'_>, rid: ResourceIdx) -> bool {
    let (rsc, choice) = (&world.rscs[rid], &world.placement[rid]);
    rsc.role == Role::Promoted
        && !rsc.has_failed()
        && choice.next_role == Some(Role::Unpromoted)
        && choice.promotion_score.is_some_and(|score| score >= 0)
        && choice.assigned.is_some_and(|nid| rsc.running_on == [nid])
}

/// Assigns the resources in priority order.
fn assign_by_priority(world: &mut Assignment<'_>, scope: ScoreScope) -> AssignState {
    let mut state = AssignState {
        score_lines: world.options.scores.then(Vec::new),
        scope,
        on_merge_path: world.rscs.map(|_| false),
        exceeds_merge_budget: world.rscs.map(|_| false),
        free_capacity: world.nodes.iter().map(|n| n.capacity.clone()).collect(),
        ..AssignState::default()
    };
    if world.props.placement != PlacementStrategy::Default {
        state.node_order = sort::nodes_in_hash_order(world);
    }
    let order = utilization::assignment_order(world, &mut state);
    // All output follows the assignment order.
    world.assign_order.clone_from(&order);
    // Remote connections go first, because the resources on their nodes depend on them.
    for &rid in &order {
        if world.rscs[rid].remote_node.is_some() && world.rscs[rid].is_primitive() {
            assign_resource(world, &mut state, rid, None);
        }
    }
    for &rid in &order {
        if !(world.rscs[rid].remote_node.is_some() && world.rscs[rid].is_primitive()) {
            // The bundle was already assigned as the primary of a colocation.
            if world.rscs[rid].is_bundle() && !world.placement[rid].is_provisional() {
                bundle::report_scores(world, &mut state, rid);
            }
            assign_resource(world, &mut state, rid, None);
        }
    }
    state
}

/// Assigns one resource of any kind.
pub(crate) fn assign_resource(
    world: &mut Assignment<'_>,
    state: &mut AssignState,
    rid: ResourceIdx,
    prefer: Option<NodeIdx>,
) -> Option<NodeIdx> {
    match world.rscs[rid].kind {
        ResourceKind::Primitive => primitive::assign(world, state, rid, prefer),
        ResourceKind::Group { .. } => group::assign(world, state, rid, prefer),
        ResourceKind::Clone(_) => {
            clone::assign(world, state, rid);
            None
        }
        ResourceKind::Bundle(_) => {
            bundle::assign(world, state, rid);
            None
        }
    }
}

pub(crate) use clone::assign_instances;
pub(crate) use colocate::{add_dependent_scores, colocs_as_dependent, colocs_as_primary};
pub(crate) use promote::{add_scores as add_promotion_scores, set_roles};
