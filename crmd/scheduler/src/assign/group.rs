//! Placement of groups. Members are assigned in order and follow the first.

use rota_cib::constraint::Role;

use super::AssignState;
use super::assignment::AssignPhase;
use crate::assign::Assignment;
use crate::model::{NodeIdx, ResourceIdx};

/// Assigns all members of a group, and returns the node of the first assigned member.
pub(super) fn assign(
    world: &mut Assignment<'_>,
    state: &mut AssignState,
    rid: ResourceIdx,
    prefer: Option<NodeIdx>,
) -> Option<NodeIdx> {
    if !world.placement[rid].is_provisional() {
        return world.placement[rid].assigned;
    }
    if world.placement[rid].phase == AssignPhase::InProgress {
        return None;
    }
    if let Some(parent) = world.rscs[rid].parent
        && world.placement[parent].phase == AssignPhase::NotStarted
    {
        super::assign_resource(world, state, parent, prefer);
        return world.placement[rid].assigned;
    }
    world.placement[rid].phase = AssignPhase::InProgress;
    state.report_scores(world, "pcmk__group_assign", rid);
    let members = world.rscs[rid].children.clone();
    for &member in &members {
        state.report_scores(world, "pcmk__group_assign", member);
    }
    let mut first = None;
    for &member in &members {
        let chosen = super::assign_resource(world, state, member, prefer);
        if first.is_none() {
            first = chosen;
        }
    }
    let choice = &mut world.placement[rid];
    choice.phase = AssignPhase::Done;
    choice.assigned = first;
    if choice.next_role.is_none() {
        choice.next_role = Some(if first.is_some() { Role::Started } else { Role::Stopped });
    }
    first
}
