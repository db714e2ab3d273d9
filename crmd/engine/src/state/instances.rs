//! Applies log entries to the instance table.

mod reader;

use std::collections::BTreeMap;
use std::sync::Arc;

use rota_cib::Cib;
use rota_cib::change::{Change, OperationFilter};
use rota_cib::status::OperationRecord;
use rota_execution::executor::{
    AgentOutcome, Definition, Instance, Now, OperationResult, Report, record,
};
use rota_execution::transition::{OpKey, ResourceOp};
use rota_instance::{OcfCode, Op, ProbeCause};
use rota_membership::View;
use rota_types::{BootId, Incarnation, NodeId, NodeName, OpKind, Text, WallTime};

use super::roster::Directory;
use super::{ApplyError, ClusterState, StateChange};
use crate::protocol::entry::{DispatchRequest, Member};
use crate::table::{Event, InstanceTable, Key, Role};

pub(crate) use reader::InstanceReader;

/// A change of a node that affects all its instances.
#[derive(Clone, Copy)]
pub(crate) enum HostEvent {
    Joined(BootId),
    Lost,
    Departed,
    PoweredOff,
}

/// Write access to the instance table.
pub(crate) struct Instances<'a> {
    table: &'a mut Arc<InstanceTable>,
    cib: &'a Cib,
    view: &'a View,
    directory: Directory<'a>,
}

impl<'a> Instances<'a> {
    pub fn new(state: &'a mut ClusterState) -> Self {
        Self {
            table: &mut state.instances,
            cib: &state.cib,
            view: &state.view,
            directory: Directory::new(&state.roster, &state.remotes),
        }
    }

    fn reader(&self) -> InstanceReader<'_> {
        InstanceReader::from_parts(self.table, self.cib, self.view, self.directory)
    }

    fn table_mut(&mut self) -> &mut InstanceTable {
        Arc::make_mut(self.table)
    }

    pub fn on_host_event(&mut self, node: NodeId, event: HostEvent) {
        let table = self.table_mut();
        let mut arrivals = Vec::new();
        match event {
            HostEvent::Joined(boot) => arrivals = table.on_node_joined(node, boot),
            HostEvent::Lost => table.on_node_lost(node),
            HostEvent::Departed => table.on_node_departed(node),
            HostEvent::PoweredOff => table.on_node_fenced(node),
        }
        debug_assert!(
            !matches!(event, HostEvent::Departed | HostEvent::PoweredOff)
                || !table.is_present(node)
        );
        arrivals.iter().for_each(|key| self.require_proof_of_absence(key));
    }

    /// Checks an operation request and queues it in the instance table. `is_target_lost` says whether a migration's
    /// target node is lost.
    pub fn dispatch(
        &mut self,
        request: &DispatchRequest,
        is_target_lost: bool,
    ) -> Result<(), ApplyError> {
        self.reader().check_admission(request, is_target_lost)?;

        self.table_mut().enqueue(&request.key, request.intent.clone());
        if let Op::MigrateTo(target) = request.intent.op {
            self.require_proof_of_absence(&request.key.with_node(target));
        }
        let DispatchRequest { key, intent, .. } = request;
        let adopters = self
            .reader()
            .adopters_affected_by(key, intent, |claim, it| claim.suspends_monitors_of(it));
        adopters.iter().for_each(|key| self.request_probe(key, ProbeCause::Unknown));
        Ok(())
    }

    /// Applies an executor's report. Returns the instance's key if the table accepted a result.
    pub fn apply_report(
        &mut self,
        report: &Report,
        state_changes: &mut Vec<StateChange>,
    ) -> Result<Option<Key>, ApplyError> {
        let node = self.directory.node_named(&report.node).ok_or(ApplyError::UnknownReporter)?.id;
        let (key, id) = (Key { node, name: report.instance.clone() }, report.order.into());
        let row = self.table.get(&key);
        let intent = row.and_then(|row| row.intent(id)).cloned();

        let adopters = match &intent {
            Some(intent) => self
                .reader()
                .adopters_affected_by(&key, intent, |claim, it| claim.invalidates_probe_of(it)),
            None => Vec::new(),
        };

        let table = self.table_mut();
        if !table.accepts_reports_from(node, report.incarnation) {
            return Err(ApplyError::OutdatedReport);
        }
        let Some(result) = &report.result else {
            table.apply_event(&key, Event::Abandoned(id));
            return Ok(None);
        };

        let row = table.get(&key);
        let is_pending = row.is_some_and(|row| row.pending.iter().any(|intent| intent.id == id));
        if !is_pending && report.sequence <= table.records(&key).last_report_number {
            return Err(ApplyError::DuplicateReport);
        }
        let monitors = |row: Option<&Instance>| row.map_or(0, |row| row.monitors.len());
        let monitors_before = monitors(row);
        let may_be_active = |row: Option<&Instance>| row.is_some_and(Instance::may_be_active);
        let probes_suspect = result.is_probe && may_be_active(row);
        if report.order.is_local() {
            let op = if result.record.kind() == OpKind::Stop { Op::Stop } else { Op::Demote };
            table.apply_event(&key, Event::RanAlone(op, result.code()));
            table.record_result(&key, op, None, result);
        } else if !table.complete_intent(&key, id, result, &report.definitions) {
            self.suspect_migration_target(result);
            return Ok(None);
        }
        adopters
            .iter()
            .for_each(|it| table.apply_event(it, Event::Invalidated(ProbeCause::Unknown)));

        // Reschedule if a role change has ended a monitor that the transition may rely on, or if a probe has ruled out
        // an instance that may have blocked another resource with the same service.
        let row = table.get(&key);
        if monitors(row) < monitors_before || probes_suspect && !may_be_active(row) {
            state_changes.push(StateChange::Status);
        }
        Ok(Some(key))
    }

    /// Marks an instance as possibly active on the target of a `migrate_to` that the instance table did not track.
    pub fn suspect_migration_target(&mut self, result: &OperationResult) {
        let target = result
            .record
            .migrate_target
            .clone()
            .filter(|_| result.record.kind() == OpKind::MigrateTo);
        let Some(node) =
            target.and_then(|it| self.directory.node_named(&NodeName(it))).map(|it| it.id)
        else {
            return;
        };
        let key = Key { node, name: result.resource.clone() };
        let table = self.table_mut();
        if table.is_present(node) {
            table.apply_event(&key, Event::Suspected(Role::Started, Vec::new()));
            table.apply_event(&key, Event::Invalidated(ProbeCause::Unknown));
            self.require_proof_of_absence(&key);
        }
    }

    /// A migration delivers a running service without any agent call on the target. A probe that cannot run there
    /// therefore does not show that the service is absent.
    fn require_proof_of_absence(&mut self, target: &Key) {
        let table = self.table_mut();
        if table.may_run_service(target) {
            table.instance_mut(target).was_running = true;
        }
    }

    pub fn cancel_monitor(
        &mut self,
        node: &NodeName,
        resource: &Text,
        operation: &str,
        interval: u32,
    ) {
        if let Some(member) = self.directory.node_named(node) {
            let key = Key { node: member.id, name: resource.clone() };
            self.table_mut().cancel_monitor(&key, operation, interval);
        }
    }

    pub fn abandon_intents(&mut self, node: NodeId) {
        self.table_mut().abandon_intents(node);
    }

    /// Deletes an instance's operation records. Returns the keys of all instances of the same resource.
    pub fn delete_history(&mut self, key: &Key) -> Vec<Key> {
        let table = self.table_mut();
        table.reset(key, ProbeCause::Unknown);
        table.rows_of(&key.name).map(|(key, _)| key.clone()).collect()
    }

    /// Registers a daemon as the node's executor, and marks the instances in `running` as possibly active.
    pub fn register_executor(
        &mut self,
        node: NodeId,
        daemon: Incarnation,
        running: &BTreeMap<Text, Vec<Arc<Definition>>>,
    ) {
        let table = self.table_mut();
        table.register_executor(node, daemon);
        for (name, definitions) in running {
            let key = Key { node, name: name.clone() };
            if table.get(&key).is_none_or(|row| row.probe_due.is_none()) {
                table.apply_event(&key, Event::Invalidated(ProbeCause::Unknown));
            }
            table.apply_event(&key, Event::Suspected(Role::Started, definitions.clone()));
        }
    }

    /// Records a guest's connection as running, and requests the probe that creates its history.
    pub fn adopt_connection(&mut self, key: &Key) {
        let table = self.table_mut();
        table.apply_event(key, Event::Suspected(Role::Started, Vec::new()));
        table.apply_event(key, Event::Invalidated(ProbeCause::Unknown));
        table.instance_mut(key).was_running = true;
    }

    /// Forgets a guest's connection on all nodes.
    pub fn remove_connection(&mut self, guest: &NodeName) {
        let table = self.table_mut();
        let keys: Vec<Key> = table.rows_of(guest.as_str()).map(|(key, _)| key.clone()).collect();
        keys.iter().for_each(|key| table.remove(key));
    }

    pub fn request_probe(&mut self, key: &Key, cause: ProbeCause) {
        let table = self.table_mut();
        table.apply_event(key, Event::Invalidated(cause));
        // A refresh also resets the instance's records, as after a committed node shutdown.
        if cause == ProbeCause::Refresh {
            table.reset(key, cause);
        }
    }

    /// Turns a client's edit of the CIB status section, such as a cleanup or refresh, into probe requests.
    pub fn apply_status_edit(
        &mut self,
        key: &Key,
        change: &Change,
        at: WallTime,
        is_node_unreachable: bool,
    ) {
        let is_refresh =
            matches!(change, Change::ForgetOperations { filter: OperationFilter::All, .. });
        let is_cleanup =
            matches!(change, Change::ForgetOperations { filter: OperationFilter::Failed, .. });
        let has_rejected_probe = self
            .table_mut()
            .records(key)
            .failures()
            .any(|it| it.is_probe() && OcfCode::parse(it.rc).is_rejection());
        // A rejected probe has not shown what runs, so it is repeated when its failure is cleared.
        if has_rejected_probe
            && matches!(
                change,
                Change::ForgetOperations {
                    filter: OperationFilter::Failures | OperationFilter::FailuresOf { .. },
                    ..
                }
            )
        {
            self.request_probe(key, ProbeCause::Unknown);
        }
        if is_refresh && self.reader().is_unmanaged_orphan(key, at) {
            self.table_mut().remove(key);
        } else if is_node_unreachable && (is_refresh || is_cleanup) {
            // No probe could replace the records, and an unknown state would block the resource on all nodes. Marking
            // the row as changed restores its CIB history.
            self.table_mut().records_mut(key);
        } else {
            edit_row(self.table_mut(), key, change);
        }
    }

    /// Records a resource's instances on a node as stopped, on an administrator's authority.
    pub fn confirm_stopped(
        &mut self,
        resource: &Text,
        node: &Member,
        at: WallTime,
    ) -> Result<(), ApplyError> {
        let table = self.table_mut();
        let rows = || {
            table.rows_of(resource).filter(|(key, row)| key.node == node.id && row.may_be_active())
        };
        let reports_running = |row: &Instance| {
            row.monitors.iter().any(|it| it.last.and_then(OcfCode::role) > Some(Role::Stopped))
        };
        let (resource, name) = (resource.clone(), node.name.clone());
        if rows().next().is_none() {
            return Err(ApplyError::NotActive { resource, node: name });
        } else if rows().any(|(_, row)| !row.pending.is_empty() || row.is_receiving()) {
            return Err(ApplyError::ActionPending { resource, node: name });
        } else if rows().any(|(_, row)| reports_running(row)) {
            return Err(ApplyError::MonitorReportsRunning { resource, node: name });
        }
        for key in rows().map(|(key, _)| key.clone()).collect::<Vec<_>>() {
            if table.is_present(node.id) {
                let stop = OpKey {
                    resource: key.name.clone(),
                    operation: OpKind::Stop.into(),
                    interval: 0,
                };
                let stop =
                    ResourceOp { resource: key.name.clone(), key: stop, ..ResourceOp::default() };
                let success = AgentOutcome::immediate(Now { wall: at, ..Now::default() }, 0);
                table.confirm_stopped(
                    &key,
                    record::completed_record(&name, &stop, None, &success, 0),
                );
            } else {
                table.remove(&key);
            }
        }
        Ok(())
    }

    /// Returns and clears the keys of the instance table rows that the current log entry has changed.
    pub fn take_changes(&mut self) -> Vec<Key> {
        self.table_mut().take_changes()
    }
}

fn edit_row(table: &mut InstanceTable, key: &Key, change: &Change) {
    // Mark the row as changed, so that the CIB history that the edit touched is always rewritten.
    table.records_mut(key);
    match change {
        Change::RecordOperation(recorded) => {
            table.inject_record(key, &recorded.resource, &recorded.record)
        }
        Change::ForgetOperations { filter, .. } => match filter {
            OperationFilter::All | OperationFilter::Failed => table.reset(key, ProbeCause::Refresh),
            // The scheduler expires failures with this filter, so the probe must not adopt a new definition.
            OperationFilter::Failures => table.clear_failures(key, ProbeCause::Unknown, |_| true),
            OperationFilter::FailuresOf { operation, interval_ms } => {
                table.clear_failures(key, ProbeCause::Refresh, |record: &OperationRecord| {
                    record.operation == *operation
                        && interval_ms.is_none_or(|it| it == record.interval_ms)
                });
            }
            OperationFilter::Repeated { operation, interval_ms } => {
                table.cancel_monitor(key, operation, *interval_ms)
            }
        },
        _ => table.reset(key, ProbeCause::Refresh),
    }
}
