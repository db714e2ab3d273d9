//! Changes of the status: nodes, operations, tickets.

use rota_types::{OpKind, WallTime, strip_instance_suffix};
use serde::{Deserialize, Serialize};

use super::text_validation::sanitize_exit_reason;
use crate::failures;
use crate::nvset::NvPair;
use crate::status::{CANCELLED, DONE, NodeState, OperationRecord, ResourceHistory, TicketState};
use crate::{Cib, Text};

/// A partial update of a node's state. Fields that are `None` are unchanged.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct NodeUpdate {
    /// The node id.
    pub id: Text,
    /// The node name.
    pub uname: Option<Text>,
    /// The new cluster membership state; see [`NodeState::in_ccm`].
    pub in_ccm: Option<Text>,
    /// The new controller state; see [`NodeState::crmd`].
    pub crmd: Option<Text>,
    /// The new join state; see [`NodeState::join`].
    pub join: Option<Text>,
    /// The new expected join state; see [`NodeState::expected`].
    pub expected: Option<Text>,
    /// Other attributes. A value of `None` removes the attribute.
    pub other: Vec<(Text, Option<Text>)>,
}

/// A pending or completed resource operation to record in the status section.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct RecordedOperation {
    /// The id of the node that ran the operation.
    pub node: Text,
    /// The resource or instance, with class, provider, agent and container.
    /// Its list of operations is ignored.
    pub resource: ResourceHistory,
    /// The operation record. Its id is set from [`OperationRecord::record_ids`].
    pub record: OperationRecord,
}

/// Selects the operation records to delete.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum OperationFilter {
    /// The whole history, so that the resource is probed again (refresh).
    All,
    /// Only the failed operations and their fail counts; used when failures expire.
    Failures,
    /// Only the failures and fail counts of one operation.
    FailuresOf {
        /// Name of the operation.
        operation: Text,
        /// The operation's interval in milliseconds; `None` matches any interval.
        interval_ms: Option<u32>,
    },
    /// The record of one cancelled recurring operation.
    Repeated {
        /// Name of the operation.
        operation: Text,
        /// The recurring operation's interval in milliseconds.
        interval_ms: u32,
    },
    /// Every history that contains a failure, and the fail counts (cleanup): "if resource has any past failures, clear
    /// its history and fail counts" (crm_resource(8)).
    Failed,
}

/// A change to a ticket's state.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum TicketAction {
    /// Grants the ticket to this cluster.
    Grant,
    /// Revokes the ticket.
    Revoke,
    /// Puts the ticket in standby or activates it.
    Standby(bool),
    /// Sets a custom ticket attribute by name, or removes it if the value is `None`.
    Attribute(Text, Option<Text>),
    /// Deletes the ticket's state.
    Forget,
}

/// Finds or creates the state of a node.
pub(super) fn ensure_node_state<'c>(cib: &'c mut Cib, node: &str) -> &'c mut NodeState {
    let (known, nodes) = (cib.status.position(node), &mut cib.status.nodes);
    let index = match known {
        Some(index) => index,
        None => {
            let configured = cib.config.nodes.iter().find(|n| n.id == node);
            let uname = configured.map_or_else(|| Text::from(node), |n| n.uname.clone());
            nodes.push(NodeState { id: node.into(), uname, ..NodeState::default() });
            nodes.len() - 1
        }
    };
    &mut nodes[index]
}

fn existing_node_state<'c>(cib: &'c mut Cib, node: &str) -> Option<&'c mut NodeState> {
    cib.status.position(node).map(|index| &mut cib.status.nodes[index])
}

/// Sets a field and returns whether it changed.
pub(super) fn replace<T: PartialEq>(field: &mut T, value: T) -> bool {
    let changed = *field != value;
    *field = value;
    changed
}

/// Applies `update` to a node's state and returns whether anything changed.
pub(super) fn update_node(cib: &mut Cib, update: &NodeUpdate) -> bool {
    let is_new = cib.status.node(&update.id).is_none();
    let state = ensure_node_state(cib, &update.id);
    let mut changed = is_new;
    if let Some(uname) = &update.uname {
        changed |= replace(&mut state.uname, uname.clone());
    }
    for (field, value) in [
        (&mut state.in_ccm, &update.in_ccm),
        (&mut state.crmd, &update.crmd),
        (&mut state.join, &update.join),
        (&mut state.expected, &update.expected),
    ] {
        if value.is_some() {
            changed |= replace(field, value.clone());
        }
    }
    for (name, value) in &update.other {
        changed |= set_extra_attribute(&mut state.other, name, value.as_ref());
    }
    changed
}

/// Sets or removes an XML attribute that has no typed field. Returns whether anything changed.
pub(super) fn set_extra_attribute(
    attributes: &mut Vec<(Text, Text)>,
    name: &str,
    value: Option<&Text>,
) -> bool {
    let index = attributes.iter().position(|(known, _)| known == name);
    match (index, value) {
        (Some(index), Some(value)) => replace(&mut attributes[index].1, value.clone()),
        (Some(index), None) => {
            attributes.remove(index);
            true
        }
        (None, Some(value)) => {
            attributes.push((name.into(), value.clone()));
            true
        }
        (None, None) => false,
    }
}

/// Deletes a node's state.
pub(super) fn remove_node_state(cib: &mut Cib, node: &str) -> bool {
    let before = cib.status.nodes.len();
    cib.status.nodes.retain(|state| state.id != node);
    cib.status.nodes.len() != before
}

/// Deletes a node's transient attributes, its history, or both. Histories with a shutdown lock are kept.
pub(super) fn clear_transient(cib: &mut Cib, node: &str, attributes: bool, history: bool) -> bool {
    let Some(state) = existing_node_state(cib, node) else { return false };
    let mut changed = false;
    if attributes && state.attributes_id.is_some() {
        state.attributes_id = None;
        state.attributes.clear();
        state.utilization.clear();
        changed = true;
    }
    if history && state.history_id.is_some() {
        let before = state.history.len();
        state.history.retain(|one| one.shutdown_lock.is_some());
        changed |= state.history.len() != before;
        if state.history.is_empty() {
            state.history_id = None;
            state.history_other.clear();
            state.history_list_id = None;
            changed = true;
        }
    }
    changed
}

/// Records a pending or completed operation.
pub(super) fn record_operation(cib: &mut Cib, recorded: &RecordedOperation) -> bool {
    let state = ensure_node_state(cib, &recorded.node);
    let resource = &recorded.resource;
    if state.history_id.is_none() {
        state.history_id = Some(recorded.node.clone());
    }
    if state.history_index(&resource.id).is_none() {
        let operations = Vec::new();
        state.push_history(ResourceHistory { operations, ..resource.clone() });
    }
    let Some(history) = state.history_of(&resource.id) else { return false };
    history.agent.clone_from(&resource.agent);
    history.class.clone_from(&resource.class);
    history.provider.clone_from(&resource.provider);
    history.container.clone_from(&resource.container);
    history.shutdown_lock = resource.shutdown_lock;
    let mut record = recorded.record.clone();
    record.exit_reason = record.exit_reason.as_deref().map(sanitize_exit_reason);
    add_record(history, &record);
    true
}

fn add_record(history: &mut ResourceHistory, record: &OperationRecord) {
    let operations = &mut history.operations;
    if record.op_status == CANCELLED && record.interval_ms > 0 {
        let slot = crate::status::operation_key(&history.id, &record.operation, record.interval_ms);
        operations.retain(|old| old.id != slot);
        return;
    }
    let stopped = record.kind() == OpKind::Stop && record.op_status == DONE && !record.has_failed();
    if stopped {
        // A stop ends the recurring operations. Keep the last failure, unless it is a failed stop, which would get the
        // node fenced for a resource that has since stopped.
        let is_obsolete = |old: &OperationRecord| match old.kind() {
            OpKind::Stop => old.has_failed(),
            _ => old.interval_ms > 0 && !old.has_failed(),
        };
        operations.retain(|old| !is_obsolete(old));
    }
    for slot in record.record_ids_for_outcome(&history.id, record.has_failed()) {
        let new = OperationRecord { id: slot, ..record.clone() };
        match operations.iter_mut().find(|old| old.id == new.id) {
            Some(old) => *old = new,
            None => operations.push(new),
        }
    }
}

/// Deletes the matching operation records and fail counts.
pub(super) fn delete_operations(
    cib: &mut Cib,
    resource: &str,
    node: Option<&str>,
    filter: &OperationFilter,
) -> bool {
    let mut changed = false;
    for state in &mut cib.status.nodes {
        if node.is_none_or(|node| state.id == node) {
            changed |= delete_node_operations(state, resource, filter);
        }
    }
    changed
}

/// Deletes the matching records on one node and returns whether there were any.
pub(super) fn delete_node_operations(
    state: &mut NodeState,
    resource: &str,
    filter: &OperationFilter,
) -> bool {
    let matches_resource = |id: &str| id == resource || strip_instance_suffix(id) == resource;
    let mut changed = false;
    match filter {
        OperationFilter::All => {
            let before = state.history.len();
            state.history.retain(|history| !matches_resource(&history.id));
            changed |= state.history.len() != before;
        }
        OperationFilter::Failed => {
            let has_failed = |history: &ResourceHistory| {
                history.operations.iter().any(|record| record_matches(record, filter))
            };
            let before = state.history.len();
            state.history.retain(|history| !(matches_resource(&history.id) && has_failed(history)));
            changed |= state.history.len() != before;
        }
        OperationFilter::Failures
        | OperationFilter::FailuresOf { .. }
        | OperationFilter::Repeated { .. } => {
            for history in state.history.iter_mut().filter(|history| matches_resource(&history.id))
            {
                changed |= delete_records(&mut history.operations, filter);
            }
            // Drop histories that are now empty, because they would imply that the resource was probed.
            let before = state.history.len();
            state.history.retain(|h| !(matches_resource(&h.id) && h.operations.is_empty()));
            changed |= state.history.len() != before;
        }
    }
    for set in &mut state.attributes {
        let before = set.pairs.len();
        set.pairs.retain(|pair| !fail_count_matches(pair, resource, filter));
        changed |= set.pairs.len() != before;
    }
    changed
}

/// Deletes the matching records of one history. If the newest was a failed action, the state is unknown, so all are
/// deleted to force a probe (as for `--cleanup` in crm_resource(8)). After a failed monitor the earlier records stay,
/// because a repeated failure will be reported.
fn delete_records(records: &mut Vec<OperationRecord>, filter: &OperationFilter) -> bool {
    let before = records.len();
    let mut last_failed_call = None;
    records.retain(|record| {
        let is_deleted = record_matches(record, filter);
        if is_deleted && record.kind() != OpKind::Monitor && record.has_failed() {
            last_failed_call = last_failed_call.max(Some(record.call_id));
        }
        !is_deleted
    });
    let newest = records.iter().map(|record| record.call_id).max();
    if last_failed_call > newest {
        records.clear();
    }
    records.len() != before
}

fn record_matches(record: &OperationRecord, filter: &OperationFilter) -> bool {
    match filter {
        OperationFilter::All => true,
        // Older versions also stored successes as `last_failure`.
        OperationFilter::Failures | OperationFilter::Failed => {
            record.has_failed() || record.id.ends_with("_last_failure_0")
        }
        OperationFilter::FailuresOf { operation, interval_ms } => {
            record.has_failed()
                && record.operation == *operation
                && interval_ms.is_none_or(|interval| record.interval_ms == interval)
        }
        OperationFilter::Repeated { operation, interval_ms } => {
            record.operation == *operation
                && record.interval_ms == *interval_ms
                && !record.has_failed()
        }
    }
}

fn fail_count_matches(pair: &NvPair, resource: &str, filter: &OperationFilter) -> bool {
    let Some(name) = pair.name.as_deref().and_then(failures::parse_name) else { return false };
    if name.resource != resource && name.resource != strip_instance_suffix(resource) {
        return false;
    }
    match filter {
        OperationFilter::All | OperationFilter::Failures | OperationFilter::Failed => true,
        OperationFilter::FailuresOf { operation, interval_ms } => {
            name.operation.is_some_and(|(counted, interval)| {
                counted == *operation && interval_ms.is_none_or(|wanted| wanted == interval)
            })
        }
        OperationFilter::Repeated { .. } => false,
    }
}

/// Applies a ticket action at time `now`.
pub(super) fn apply_ticket_action(
    cib: &mut Cib,
    id: &Text,
    action: &TicketAction,
    now: WallTime,
) -> bool {
    let tickets = &mut cib.status.tickets;
    if *action == TicketAction::Forget {
        let before = tickets.len();
        tickets.retain(|ticket| ticket.id != *id);
        return tickets.len() != before;
    }
    let is_new = !tickets.iter().any(|ticket| ticket.id == *id);
    let position = tickets.iter().position(|ticket| ticket.id == *id).unwrap_or_else(|| {
        tickets.push(TicketState { id: id.clone(), granted: Some(false), ..Default::default() });
        tickets.len() - 1
    });
    let ticket = &mut tickets[position];
    let before = (!is_new).then(|| ticket.clone());
    match action {
        TicketAction::Grant => {
            ticket.granted = Some(true);
            ticket.last_granted = Some(Text::from(now.0.to_string()));
        }
        TicketAction::Revoke => ticket.granted = Some(false),
        TicketAction::Standby(standby) => ticket.standby = Some(*standby),
        TicketAction::Attribute(name, value) => {
            set_extra_attribute(&mut ticket.other, name, value.as_ref());
        }
        TicketAction::Forget => {}
    }
    before.as_ref() != Some(ticket)
}
