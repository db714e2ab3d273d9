//! Detects no-op changes, which need no Raft log entry and no scheduler run.

use super::attribute::{AttributeChange, Lifetime, NewValue, add_to_score};
use super::record::{NodeUpdate, OperationFilter, TicketAction, delete_node_operations};
use super::{Change, check_base, check_base_of_edits, edit};
use crate::status::NodeState;
use crate::{Cib, Config, Text};

/// Whether [`super::apply`] would change nothing. Returns false in doubt, and for a change that would be refused.
pub fn is_noop(cib: &Cib, change: &Change) -> bool {
    match change {
        Change::Configure(request) => {
            check_base_of_edits(cib, request).is_ok() && are_edits_noop(&cib.config, &request.edits)
        }
        Change::ReplaceConfig(request) => {
            let schema = request.validate_with.as_ref();
            check_base(cib, request.base).is_ok()
                && *request.config == cib.config
                && schema.is_none_or(|schema| *schema == cib.header.validate_with)
        }
        Change::Leader { dc_uuid, have_quorum } => {
            cib.header.dc_uuid == *dc_uuid
                && (have_quorum.is_none() || cib.header.have_quorum == *have_quorum)
        }
        Change::NodeState(update) => {
            state(cib, &update.id).is_some_and(|s| is_update_noop(s, update))
        }
        Change::NodeGone { node } => state(cib, node).is_none(),
        Change::ClearTransient { node, attributes, history } => {
            state(cib, node).is_none_or(|state| {
                let has_history = state.history_id.is_some() || !state.history.is_empty();
                !(*attributes && state.attributes_id.is_some() || *history && has_history)
            })
        }
        Change::ForgetOperations { resource, node, filter } => {
            let mut states = cib.status.nodes.iter();
            let matches_node = |s: &&NodeState| node.as_ref().is_none_or(|node| s.id == *node);
            !states
                .by_ref()
                .filter(matches_node)
                .any(|state| has_matching_records(state, resource, filter))
        }
        Change::SetAttribute(request) => is_attribute_noop(cib, request),
        Change::Ticket { id, action } => is_ticket_noop(cib, id, action),
        // Never no-ops: raising `admin_epoch` takes effect or fails, and results are always recorded.
        Change::RaiseAdminEpoch(_) | Change::RecordOperation(_) => false,
    }
}

fn are_edits_noop(config: &Config, edits: &[edit::Edit]) -> bool {
    let mut edited = config.clone();
    edit::apply(&mut edited, edits).is_ok() && edited == *config
}

fn state<'c>(cib: &'c Cib, node: &str) -> Option<&'c NodeState> {
    cib.status.node(node)
}

fn is_update_noop(state: &NodeState, update: &NodeUpdate) -> bool {
    let same = |current: &Option<Text>, new: &Option<Text>| new.is_none() || current == new;
    update.uname.as_ref().is_none_or(|uname| state.uname == *uname)
        && same(&state.in_ccm, &update.in_ccm)
        && same(&state.crmd, &update.crmd)
        && same(&state.join, &update.join)
        && same(&state.expected, &update.expected)
        && update.other.iter().all(|(name, value)| {
            let current = state.other.iter().find(|(current, _)| current == name);
            current.map(|(_, value)| value) == value.as_ref()
        })
}

fn has_matching_records(state: &NodeState, resource: &str, filter: &OperationFilter) -> bool {
    // Copy only the histories that can match, since there may be many.
    let histories = state.history.iter().filter(|history| history.id.starts_with(resource));
    let mut part = NodeState {
        id: state.id.clone(),
        uname: state.uname.clone(),
        attributes: state.attributes.clone(),
        history: histories.cloned().collect(),
        ..NodeState::default()
    };
    delete_node_operations(&mut part, resource, filter)
}

fn is_attribute_noop(cib: &Cib, request: &AttributeChange) -> bool {
    let Some(sets) = request.candidate_sets(cib) else {
        return request.lifetime == Lifetime::UntilReboot && request.value == NewValue::Unset;
    };
    let current = request.containing_set_index(sets).and_then(|at| {
        sets[at].pairs.iter().find(|pair| pair.name.as_ref() == Some(&request.name))
    });
    match (&request.value, current) {
        (NewValue::Unset, current) => current.is_none(),
        (NewValue::Set(value), Some(pair)) => pair.value.as_ref() == Some(value),
        (NewValue::Add(number), Some(pair)) => {
            pair.value.as_ref() == Some(&add_to_score(pair.value.as_deref(), *number))
        }
        (NewValue::Set(_) | NewValue::Add(_), None) => false,
    }
}

fn is_ticket_noop(cib: &Cib, id: &Text, action: &TicketAction) -> bool {
    let current = cib.status.tickets.iter().find(|ticket| ticket.id == *id);
    match (action, current) {
        (TicketAction::Forget, current) => current.is_none(),
        // A grant is never a no-op, because it also updates `last-granted`.
        (TicketAction::Grant, _) | (_, None) => false,
        (TicketAction::Revoke, Some(ticket)) => ticket.granted == Some(false),
        (TicketAction::Standby(standby), Some(ticket)) => ticket.standby == Some(*standby),
        (TicketAction::Attribute(name, value), Some(ticket)) => {
            let current = ticket.other.iter().find(|(current, _)| current == name);
            current.map(|(_, value)| value) == value.as_ref()
        }
    }
}
