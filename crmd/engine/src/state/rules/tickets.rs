//! Applies changes to tickets, and revokes them when the whole cluster has been down.
//!
//! A ticket belongs to a running cluster: while no member runs, another site may acquire it unnoticed.

use std::sync::Arc;

use rota_cib::change::{Change, TicketAction};
use rota_cib::status::TicketState;
use rota_membership::ViewChange;
use rota_types::{NodeId, Text, WallTime};

use crate::cib;
use crate::state::cib_store::CibStore;
use crate::state::{ApplyError, ClusterState, StateChange};

/// Applies all of the actions, or none.
pub(super) fn update(
    state: &mut ClusterState,
    id: &Text,
    actions: &[TicketAction],
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    let before = Arc::clone(&state.cib);
    let ticket = cib::ticket(&before, id);
    let mut actions = actions.to_vec();
    if actions.contains(&TicketAction::Grant) && ticket.is_some_and(|it| it.has_expired(at)) {
        // The expiry of an earlier grant does not apply to this one.
        actions.insert(0, TicketAction::Attribute(TicketState::EXPIRES.into(), None));
    }
    for action in actions {
        // A renewal keeps `last-granted`.
        if action == TicketAction::Grant
            && cib::ticket(&state.cib, id).is_some_and(TicketState::is_granted)
        {
            continue;
        }
        if let Err(error) =
            CibStore::new(state).apply(&Change::Ticket { id: id.clone(), action }, at)
        {
            state.cib = before;
            return Err(error);
        }
    }
    state_changes
        .extend((state.cib.status.tickets != before.status.tickets).then_some(StateChange::Status));
    Ok(())
}

/// Revokes a ticket if it still has this expiry time.
pub(super) fn expire(
    state: &mut ClusterState,
    id: &Text,
    expiry: WallTime,
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    if cib::ticket(&state.cib, id).and_then(TicketState::expires) == Some(expiry) {
        update(state, id, &[TicketAction::Revoke], at, state_changes)?;
    }
    Ok(())
}

/// Revokes a ticket unless it has been granted anew since it had this `last-granted`.
pub(super) fn revoke_grant(
    state: &mut ClusterState,
    id: &Text,
    last_granted: Option<&Text>,
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    if cib::ticket(&state.cib, id).is_some_and(|it| it.last_granted.as_ref() == last_granted) {
        update(state, id, &[TicketAction::Revoke], at, state_changes)?;
    }
    Ok(())
}

/// Revokes the tickets if no member has kept running through this membership change. Witnesses do not count, because
/// they may be at another site. A new daemon in an old boot is decided by [`on_registration`].
pub(super) fn on_membership(
    state: &mut ClusterState,
    change: &ViewChange,
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    if granted_tickets(state).is_empty() {
        state.possible_ticket_holders.clear();
        return Ok(());
    }
    let is_in = |list: &[(NodeId, _)], node: NodeId| list.iter().any(|(it, _)| *it == node);
    let members = state.view.members.keys().copied();
    let in_same_boot: Vec<NodeId> =
        members.filter(|node| !state.is_witness(*node) && !is_in(&change.joined, *node)).collect();
    if !state.possible_ticket_holders.is_empty() {
        state.possible_ticket_holders.retain(|node| in_same_boot.contains(node));
    } else if in_same_boot.iter().all(|node| is_in(&change.restarted, *node)) {
        state.possible_ticket_holders.extend(in_same_boot);
    } else {
        return Ok(());
    }
    revoke_without_holder(state, at, state_changes)
}

/// Records whether a new daemon continues the work of its predecessor, as after a reload or a crash, or follows a
/// shutdown. The last members cannot commit their shutdown, so the log learns of it only now. The DC schedules nothing
/// until every member that was shut down has registered.
pub(super) fn on_registration(
    state: &mut ClusterState,
    node: NodeId,
    has_continued: bool,
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    if !state.possible_ticket_holders.remove(&node) {
        Ok(())
    } else if has_continued {
        state.possible_ticket_holders.clear();
        Ok(())
    } else {
        revoke_without_holder(state, at, state_changes)
    }
}

fn revoke_without_holder(
    state: &mut ClusterState,
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    if state.possible_ticket_holders.is_empty() {
        revoke_all(state, at, state_changes)
    } else {
        Ok(())
    }
}

pub(in crate::state) fn revoke_all(
    state: &mut ClusterState,
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    state.possible_ticket_holders.clear();
    granted_tickets(state)
        .iter()
        .try_for_each(|id| update(state, id, &[TicketAction::Revoke], at, state_changes))
}

fn granted_tickets(state: &ClusterState) -> Vec<Text> {
    state.cib.status.tickets.iter().filter(|it| it.is_granted()).map(|it| it.id.clone()).collect()
}
