//! Keeps an upper bound on what runs where, in the instance table.
//!
//! The fold needs it because a node that has left services running cannot be removed. The imported cluster needs it
//! because no probe reaches such a node while it is away.

use std::collections::BTreeMap;
use std::sync::Arc;

use rota_cib::status::{OperationRecord, ResourceHistory, may_be_promoted};
use rota_execution::executor::OperationResult;
use rota_instance::{OcfCode, ProbeCause};
use rota_types::{NodeId, NodeName, OpKind, Text, WallTime, strip_instance_suffix};
use serde::Deserialize;

use crate::cib;
use crate::protocol::entry::{CodecError, Entry};
use crate::state::{ClusterState, rules};
use crate::table::{Event, InstanceTable, Key, Role};

/// What a snapshot without the instance table has besides the operation history.
#[derive(Default, Deserialize)]
#[serde(default)]
struct SideTables {
    /// The services that nodes were running when they shut down.
    #[serde(rename = "left_behind")]
    left_running: BTreeMap<NodeName, Vec<ResourceHistory>>,
    /// The services that were running when their history was deleted.
    unseen: BTreeMap<NodeName, Vec<ResourceHistory>>,
    migrations: Vec<Migration>,
    may_have_arrived: Vec<(Text, NodeName)>,
}

#[derive(Deserialize)]
struct Migration {
    resource: Text,
    target: NodeName,
}

/// Builds the instance table of a state that was decoded from `snapshot`, and has none.
pub(super) fn fill_table(state: &mut ClusterState, snapshot: &[u8]) -> Result<(), CodecError> {
    let side: SideTables = rmp_serde::from_slice(snapshot)?;
    let targets = side.migrations.into_iter().map(|it| (it.resource, it.target));
    let arrivals = Vec::from_iter(targets.chain(side.may_have_arrived));
    let mut table = InstanceTable::default();
    for member in state.roster.values() {
        let (node, name, live) = (member.id, &member.name, state.node_state(member.id).live());
        let left = side.left_running.get(name).and(state.last_ended_incarnation(node));
        let Some(incarnation) = live.or(left) else { continue };
        table.on_node_joined(node, incarnation.boot);
        let shown =
            state.cib.status.node(&cib::node_uuid(node)).into_iter().flat_map(|it| &it.history);
        let hidden =
            [&side.left_running, &side.unseen].into_iter().filter_map(|it| it.get(name)).flatten();
        for history in shown.filter(|it| ends_active(it)).chain(hidden) {
            let role = if may_be_promoted(&state.cib.config, history) {
                Role::Promoted
            } else {
                Role::Started
            };
            suspect(&mut table, node, history, role);
        }
        for (id, _) in arrivals.iter().filter(|(_, target)| target == name) {
            suspect(
                &mut table,
                node,
                &ResourceHistory { id: id.clone(), ..Default::default() },
                Role::Started,
            );
        }
        if live.is_none() {
            table.on_node_departed(node);
        }
    }
    table.take_changes();
    state.instances = Arc::new(table);
    Ok(())
}

fn ends_active(history: &ResourceHistory) -> bool {
    let evidence =
        history.operations.iter().filter_map(|it| Some((it.call_id, leaves_active(it)?)));
    evidence.max().is_some_and(|(_, is_active)| is_active)
}

/// Whether an instance may be active after an operation; `None` if the operation says nothing about that.
fn leaves_active(record: &OperationRecord) -> Option<bool> {
    let code = OcfCode::parse(record.rc);
    match record.kind() {
        OpKind::Notify => None,
        OpKind::Monitor if record.interval_ms > 0 => {
            (record.has_failed() && code != OcfCode::NotRunning).then_some(true)
        }
        OpKind::Monitor => Some(!matches!(
            code,
            OcfCode::NotRunning | OcfCode::NotInstalled | OcfCode::InvalidParameter
        )),
        OpKind::Stop | OpKind::MigrateTo => Some(record.has_failed()),
        _ => Some(true),
    }
}

fn suspect(table: &mut InstanceTable, node: NodeId, identity: &ResourceHistory, role: Role) {
    let key = Key { node, name: identity.id.clone() };
    table.apply_event(&key, Event::Suspected(role, Vec::new()));
    table.instance_mut(&key).was_running = true;
    table.records_mut(&key).name_agent(identity);
}

fn suspect_result(table: &mut InstanceTable, node: NodeId, result: &OperationResult) {
    let (id, provider) = (result.resource.clone(), result.provider.clone());
    let (class, agent) = (Some(result.class.clone()), Some(result.agent.clone()));
    let is_promoted =
        result.record.kind() == OpKind::Promote || result.code().role() == Some(Role::Promoted);
    let identity = ResourceHistory { id, class, provider, agent, ..Default::default() };
    suspect(table, node, &identity, if is_promoted { Role::Promoted } else { Role::Started });
}

/// Applies a result of a cluster without the instance table. Returns whether the cluster accepted it.
pub(super) fn record_result(state: &mut ClusterState, result: &OperationResult) -> bool {
    let node = state.node_named(&result.node).map(|it| it.id);
    let Some(node) = node.filter(|node| !state.has_boot_ended(*node, result.incarnation.boot))
    else {
        return false;
    };
    let table = Arc::make_mut(&mut state.instances);
    match leaves_active(&result.record).filter(|_| result.recorded && table.is_present(node)) {
        Some(true) => suspect_result(table, node, result),
        Some(false) => table.remove(&Key { node, name: result.resource.clone() }),
        None => {}
    }
    true
}

/// Deletes the permanent scores of offline nodes if a result is a successful promotion.
pub(super) fn clear_offline_scores(
    state: &mut ClusterState,
    result: &OperationResult,
    at: WallTime,
) {
    if result.record.kind() == OpKind::Promote && !result.is_unexpected() {
        let is_online = |node| state.view.members.contains_key(&node);
        let changes = cib::clear_offline_scores(
            &state.cib,
            strip_instance_suffix(&result.resource),
            is_online,
        );
        // Deleting an attribute of a known node cannot fail.
        let _ = rules::changes::change_cib_all(state, changes, at);
    }
}

/// Adds what an entry shows to be possibly active, where the current rules have not. They may refuse an action that the
/// old ones admitted, and then ignore its result.
pub(super) fn widen(state: &mut ClusterState, entry: &Entry) {
    let present =
        |name| state.node_named(name).map(|it| it.id).filter(|it| state.instances.is_present(*it));
    match entry {
        Entry::Migrating { resource, target, .. } => {
            let Some(node) = present(target) else { return };
            let identity = ResourceHistory { id: resource.clone(), ..Default::default() };
            suspect(Arc::make_mut(&mut state.instances), node, &identity, Role::Started);
        }
        Entry::Report(report) => {
            let (Some(node), Some(result)) = (present(&report.node), &report.result) else {
                return;
            };
            let key = Key { node, name: report.instance.clone() };
            let is_ignored = report.sequence > state.instances.records(&key).last_report_number
                && state.instances.accepts_reports_from(node, report.incarnation);
            let is_activation = matches!(
                result.record.kind(),
                OpKind::Start | OpKind::Promote | OpKind::MigrateFrom
            );
            if is_ignored && is_activation {
                suspect_result(Arc::make_mut(&mut state.instances), node, result);
            }
        }
        _ => {}
    }
}

/// Reduces the table to the instances that may be active, each with a probe due. In particular, no action stays queued:
/// the old cluster may have refused one that the fold has admitted.
pub(super) fn require_probes(state: &mut ClusterState) {
    let (old, mut table) = (&state.instances, InstanceTable::default());
    for (node, boot) in old.hosts() {
        table.on_node_joined(node, boot);
    }
    for (key, row) in old.rows().filter(|(_, row)| row.may_be_active()) {
        suspect(&mut table, key.node, &old.empty_history(key), row.possible_roles().highest());
        table.apply_event(
            key,
            Event::Suspected(Role::Started, row.possible_definitions().cloned().collect()),
        );
        table.apply_event(key, Event::Invalidated(ProbeCause::Unknown));
    }
    old.departed_nodes().for_each(|node| table.on_node_departed(node));
    table.take_changes();
    state.instances = Arc::new(table);
}
