//! Projects the instance table to its state after all in-flight actions succeed, as input for the scheduler.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::status::ResourceHistory;
use rota_cib::{Cib, remote, zone};
use rota_execution::executor::action_request::{
    ActionRequest, ActionRequestId, FencingToken, RequestedAction,
};
use rota_execution::executor::{AgentOutcome, Now, OperationResult, record};
use rota_execution::transition::ResourceOp;
use rota_instance::Op;
use rota_scheduler::definitions::{ActiveDefinition, Definitions};
use rota_scheduler::observed::Observations;
use rota_types::{BootId, Incarnation, NodeId, NodeName, StartId, Text, WallTime};

use super::{ExpectedEffect, ExpectedResult};
use crate::cib;
use crate::protocol::entry::DispatchRequest;
use crate::table::{InstanceTable, Key, Role, Row};

/// Replaces the operation histories in `cib` with their state after the `expected` actions succeed. Returns the
/// matching instance states, the promoted instances that await their first monitor, and the definitions in use.
pub(super) fn write_forecast(
    cib: &mut Cib,
    committed: &InstanceTable,
    expected: &[&ExpectedResult],
    now: WallTime,
) -> (Observations, BTreeSet<(NodeName, Text)>, Definitions) {
    let nodes =
        || cib.status.nodes.iter().filter_map(|it| Some((cib::parse_node_uuid(&it.id)?, it)));
    let ids: BTreeMap<Text, NodeId> = nodes().map(|(id, it)| (it.uname.clone(), id)).collect();
    let online = nodes().filter(|(_, it)| it.crmd.as_deref() == Some("online"));
    let online: BTreeMap<NodeId, Text> = online.map(|(id, it)| (id, it.uname.clone())).collect();
    let mut table = committed.clone();
    for (number, action) in (1..).zip(expected).filter(|(_, action)| action.is_there) {
        let Some(&node) = ids.get(&action.node.0) else { continue };
        match &action.what {
            ExpectedEffect::Ended(key) => {
                table.cancel_monitor(
                    &Key { node, name: key.resource.clone() },
                    &key.operation,
                    key.interval,
                );
            }
            ExpectedEffect::Did(op) => {
                let (id, task) = (
                    ActionRequestId { number, ..ActionRequestId::default() },
                    RequestedAction::Run(op.clone()),
                );
                let order = ActionRequest {
                    id,
                    token: FencingToken::default(),
                    task,
                    post_notifications: None,
                };
                if let Some(request) =
                    DispatchRequest::parse(node, order, |name| ids.get(&name.0).copied())
                {
                    assume_success(&mut table, request, (&action.node, op), now);
                }
            }
        }
    }
    let is_stopped = |parent: &Text| table.rows_of(parent).all(|(_, row)| !row.may_be_active());
    let guests = remote::definitions(&cib.config, now, &zone::UTC).into_iter();
    let stopped = guests.filter(|guest| guest.kind.parent().is_some_and(is_stopped));
    let stopped: BTreeSet<NodeId> = stopped.filter_map(|it| ids.get(&it.name.0).copied()).collect();
    stopped.iter().for_each(|guest| table.on_node_powered_off(*guest));
    let mut rows: BTreeMap<NodeId, Vec<Row<'_>>> = BTreeMap::new();
    table.rows_with_records().for_each(|row| rows.entry(row.key.node).or_default().push(row));
    let mut observations = Observations::new();
    for state in &mut cib.status.nodes {
        let Some(node) = cib::parse_node_uuid(&state.id) else { continue };
        let rows = rows.remove(&node).unwrap_or_default();
        let observe = |row: &Row<'_>| {
            (row.key.name.clone(), table.observed_state(*row, |id| online.get(&id).cloned()))
        };
        observations.insert(state.uname.clone(), rows.iter().map(observe).collect());
        if table.is_present(node) || stopped.contains(&node) {
            let name = NodeName(state.uname.clone());
            state.history = resource_histories(&name, &rows, &state.history).into();
        }
    }
    let unconfirmed_promotions = cib::favour_new_primaries(cib, |node, history| {
        let key = cib::parse_node_uuid(node).map(|node| Key { node, name: history.id.clone() });
        key.is_some_and(|key| table.records(&key).awaits_promoted_monitor)
    });
    (observations, unconfirmed_promotions, definitions_in_use(committed, &table, &ids))
}

/// The definitions that are in use now, or will be once the actions in flight have succeeded.
fn definitions_in_use(
    committed: &InstanceTable,
    forecast: &InstanceTable,
    ids: &BTreeMap<Text, NodeId>,
) -> Definitions {
    let names: BTreeMap<NodeId, &Text> = ids.iter().map(|(name, id)| (*id, name)).collect();
    let name_of = |node| names.get(&node).map(|name| Text::clone(name));
    let mut definitions = Definitions::default();
    let kept = forecast.rows_with_records().map(|row| (row, false));
    let replaced = committed.rows_modified_in(forecast).map(|row| (row, true));
    for (row, is_being_released) in kept.chain(replaced) {
        let mut claimed = row.claimed_definitions();
        claimed
            .retain(|it| !is_being_released || !forecast.claimed_definitions(row.key).contains(it));
        for it in claimed {
            definitions.active.push(ActiveDefinition {
                instance: row.key.name.clone(),
                node: name_of(row.key.node).unwrap_or_default(),
                agent: (it.class.clone(), it.provider.clone(), it.agent.clone()),
                params: it.params.clone(),
                digest: it.digest.clone(),
                may_be_promoted: row.instance.possible_roles().contains(Role::Promoted),
                is_being_released,
            });
        }
    }
    definitions
}

/// Builds a node's resource histories from the instance table. Shutdown locks are taken from `previous`: they are
/// stored in the CIB because they outlast a reboot.
fn resource_histories(
    name: &NodeName,
    rows: &[Row<'_>],
    previous: &[ResourceHistory],
) -> Vec<ResourceHistory> {
    let locked = previous.iter().filter(|history| history.shutdown_lock.is_some());
    let mut locked: BTreeMap<&Text, &ResourceHistory> = locked.map(|it| (&it.id, it)).collect();
    let mut histories = Vec::with_capacity(rows.len());
    let known = rows.iter().filter(|row| row.instance.may_be_active() || !row.records.is_empty());
    histories.extend(known.map(|row| ResourceHistory {
        shutdown_lock: locked.remove(&row.key.name).and_then(|it| it.shutdown_lock),
        ..row.scheduler_history(name)
    }));
    histories.extend(locked.into_values().cloned());
    histories
}

fn assume_success(
    table: &mut InstanceTable,
    request: DispatchRequest,
    (node, call): (&NodeName, &ResourceOp),
    now: WallTime,
) {
    let DispatchRequest { key, intent, limits } = request;
    let (op, row) = (intent.op, table.get(&key));
    let retained = row.and_then(|row| row.definitions.first());
    let call = match (op, retained) {
        (Op::Monitor { .. }, _) if table.check_admission(&key, op, &limits).is_ok() => {
            return table.enqueue(&key, intent);
        }
        (Op::Monitor { .. } | Op::Probe { .. } | Op::Notify, _) => return,
        (Op::Start | Op::Reload, _) | (_, None) => call.clone(),
        (_, Some(definition)) => definition.apply_to(call),
    };
    let logged = row.and_then(|row| row.pending.iter().find(|pending| pending.op == op));
    let id = logged.map_or(intent.id, |logged| logged.id);
    if id == intent.id {
        table.enqueue(&key, intent);
    }
    let success = AgentOutcome::immediate(Now { wall: now, ..Now::default() }, 0);
    let record = record::completed_record(
        node,
        &call,
        None,
        &success,
        table.records(&key).last_report_number + 1,
    );
    let no_incarnation = Incarnation { boot: BootId(0), start: StartId(0) };
    table.complete_intent(
        &key,
        id,
        &OperationResult::new(node, no_incarnation, &call, None, record),
        &[],
    );
}
