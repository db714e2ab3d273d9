//! Placement of groups. Members are assigned in order and follow the first.

use rota_cib::constraint::Role;

use super::Assign;
use super::assignment::Progress;
use crate::assign::Assignment;
use crate::model::{Nid, Rid};

/// Assigns all members.
pub(super) fn assign(
    world: &mut Assignment<'_>,
    state: &mut Assign,
    rid: Rid,
    prefer: Option<Nid>,
) -> Option<Nid> {
    if !world.choice[rid].is_provisional() {
        return world.choice[rid].assigned;
    }
    if world.choice[rid].progress == Progress::Choosing {
        return None;
    }
    if let Some(parent) = world.rscs[rid].parent
        && world.choice[parent].progress == Progress::Open
    {
        super::resource(world, state, parent, prefer);
        return world.choice[rid].assigned;
    }
    world.choice[rid].progress = Progress::Choosing;
    state.show(world, "pcmk__group_assign", rid);
    let members = world.rscs[rid].children.clone();
    for &member in &members {
        state.show(world, "pcmk__group_assign", member);
    }
    let mut first = None;
    for &member in &members {
        let chosen = super::resource(world, state, member, prefer);
        if first.is_none() {
            first = chosen;
        }
    }
    let choice = &mut world.choice[rid];
    choice.progress = Progress::Done;
    choice.assigned = first;
    if choice.next_role.is_none() {
        choice.next_role = Some(if first.is_some() { Role::Started } else { Role::Stopped });
    }
    first
}
