//! Applies log entries to the instance table, and projects it into the CIB.

mod cleanup;
mod orphans;
mod queries;

use std::collections::BTreeMap;
use std::sync::Arc;

use rota_cib::change::{Change, OperationFilter, Recorded};
use rota_cib::status::ResourceHistory;
use rota_executor::order::OrderId;
use rota_executor::{Definition, Instance, OperationResult, Report};
use rota_ids::{Incarnation, NodeId, NodeName, Text, WallTime, leaf};
use rota_instance::{Op, ProbeCause, Refusal};

use super::{ApplyError, ClusterState, Ended, News};
use crate::cib;
use crate::protocol::entry::{ExecutorEvent, Member, Request};
use crate::table::{Event, Key, Role, Table};

impl ClusterState {
    /// Changes the table, if it is active.
    pub(crate) fn update_table<T>(&mut self, change: impl FnOnce(&mut Table) -> T) -> Option<T> {
        self.instances.as_mut().map(Arc::make_mut).map(change)
    }

    fn table_mut(&mut self) -> Result<&mut Table, ApplyError> {
        self.instances.as_mut().map(Arc::make_mut).ok_or(ApplyError::TableInactive)
    }

    pub(super) fn dispatch(&mut self, request: &Request) -> Result<(), ApplyError> {
        let Request { key, intent, limits } = request;
        // A daemon that has not registered may be about to ask for probes.
        let unregistered = self.unregistered().find(|node| limits.probed_on.contains(node));
        let verdict = match (unregistered.filter(|_| intent.op.activates()), intent.op) {
            (Some(node), _) => Err(Refusal::NotProbed(node)),
            (_, Op::MigrateTo(target)) if self.is_lost(target) => Err(Refusal::WrongState(target)),
            _ => self.table().ok_or(ApplyError::TableInactive)?.admit(key, intent.op, limits),
        };
        verdict.map_err(|refusal| self.describe(refusal))?;
        self.table_mut()?.enqueue(key, intent.clone());
        for alias in self.aliases_affected_by(request) {
            self.table_mut()?.step(&alias, Event::Invalidated(ProbeCause::Unknown));
        }
        Ok(())
    }

    fn describe(&self, refusal: Refusal) -> ApplyError {
        let name = |node| self.name_of(node).cloned();
        match refusal {
            Refusal::NotProbed(node) => ApplyError::NotProbed { node: name(node) },
            Refusal::Held(role, node) => ApplyError::RoleHeld { role, node: name(node) },
            Refusal::NotConfigured(role) => ApplyError::RoleNotConfigured { role },
            Refusal::WrongState(node) => ApplyError::InstanceChanged { node: name(node) },
        }
    }

    pub(super) fn report(
        &mut self,
        report: &Report,
        at: WallTime,
        news: &mut Vec<News>,
    ) -> Result<(), ApplyError> {
        let node = self.node_named(&report.node).ok_or(ApplyError::UnknownReporter)?.id;
        let (key, id) = (Key { node, name: report.instance.clone() }, report.order.into());
        let table = self.table_mut()?;
        if !table.accepts(node, report.incarnation) {
            return Err(ApplyError::OutdatedReport);
        }
        let Some(result) = &report.result else {
            table.step(&key, Event::Abandoned(id));
            return Ok(());
        };
        let row = table.get(&key);
        let is_pending = row.is_some_and(|row| row.pending.iter().any(|intent| intent.id == id));
        if !is_pending && report.sequence <= table.records(&key).sequence {
            return Err(ApplyError::DuplicateReport);
        }
        let monitors = |row: Option<&Instance>| row.map_or(0, |row| row.monitors.len());
        let monitors_before = monitors(row);
        if report.order.is_own() {
            let op = if result.record.operation == "stop" { Op::Stop } else { Op::Demote };
            table.step(&key, Event::RanAlone(op, result.code()));
            table.record(&key, op, None, result);
        } else if !table.complete(&key, id, result, &report.definitions) {
            self.suspect_delivery(result);
            return Ok(());
        }
        // The transition may count on a monitor that a change of role has ended.
        news.extend((monitors(table.get(&key)) < monitors_before).then_some(News::Status));
        self.count_result(&key, result, at, news)
    }

    /// A `migrate_to` that the table did not wait for may have delivered its instance.
    pub(crate) fn suspect_delivery(&mut self, result: &OperationResult) {
        let target = result
            .record
            .migrate_target
            .clone()
            .filter(|_| result.record.operation == "migrate_to");
        let Some(node) = target.and_then(|it| self.node_named(&NodeName(it))).map(|it| it.id)
        else {
            return;
        };
        let key = Key { node, name: result.resource.clone() };
        if let Ok(table) = self.table_mut()
            && table.is_present(node)
        {
            table.step(&key, Event::Suspected(Role::Started, Vec::new()));
            table.step(&key, Event::Invalidated(ProbeCause::Unknown));
        }
    }

    /// What a result changes outside the table.
    pub(crate) fn count_result(
        &mut self,
        key: &Key,
        result: &OperationResult,
        at: WallTime,
        news: &mut Vec<News>,
    ) -> Result<(), ApplyError> {
        self.record_stop_result(result, at);
        self.track_notifications(result);
        self.listed.extend(result.listed.clone().map(|plugs| (key.name.clone(), plugs)));
        let ended = if result.is_unexpected() { Ended::Unexpectedly } else { Ended::Well };
        let operation = result.record.key.clone().unwrap_or_default();
        news.push(News::Operation {
            order: result.order,
            node: result.node.clone(),
            key: operation,
            ended,
        });
        if let Some(since) = cib::shutdown_lock(&self.cib, key.node, result) {
            self.project_row(key, Some(since), at);
        }
        let changes = if result.is_failure() {
            cib::count_failure(&self.cib, key.node, result).to_vec()
        } else if result.record.operation == "promote" {
            cib::forget_scores(&self.cib, leaf(&key.name), |id| self.incarnation_of(id).is_some())
        } else {
            Vec::new()
        };
        self.change_all(changes, at)
    }

    pub(super) fn monitor_cancelled(
        &mut self,
        (node, order): (&NodeName, OrderId),
        monitor @ (resource, operation, interval): (&Text, &Text, u32),
        at: WallTime,
        news: &mut Vec<News>,
    ) -> Result<Option<Member>, ApplyError> {
        if let Some(node) = self.node_named(node).map(|member| member.id) {
            let key = Key { node, name: resource.clone() };
            if self.update_table(|table| table.cancel_monitor(&key, operation, interval)).is_none()
            {
                self.legacy_cancelled(node, monitor, at)?;
            }
        }
        let (node, key) =
            (node.clone(), format!("cancel {resource}_{operation}_{interval}").into());
        news.push(News::Operation { order: Some(order), node, key, ended: Ended::Cancelled });
        Ok(None)
    }

    pub(super) fn executor_event(
        &mut self,
        node: NodeId,
        event: &ExecutorEvent,
        at: WallTime,
        news: &mut Vec<News>,
    ) -> Result<(), ApplyError> {
        match event {
            ExecutorEvent::Registered { incarnation, reprobe, running } => {
                if !self.is_member(node, *incarnation) || self.unregistered().all(|it| it != node) {
                    return Err(ApplyError::OutdatedRegistration);
                }
                self.register((node, *incarnation), *reprobe, running, at)?;
                if reprobe.is_none() {
                    return Ok(());
                }
            }
            ExecutorEvent::AssumedDown(incarnation)
                if self.node_state(node).lost() == Some(*incarnation) =>
            {
                self.table_mut()?.abandon_intents(node);
            }
            ExecutorEvent::AssumedDown(_) => return Ok(()),
            ExecutorEvent::HistoryDeleted(name) => {
                self.change(&forget(node, name, OperationFilter::All), at)?;
                let table = self.table_mut()?;
                table.reset(&Key { node, name: name.clone() }, ProbeCause::Unknown);
                // The CIB has lost the histories of its numbered instances too.
                let others: Vec<Key> = table.rows_of(name).map(|(key, _)| key.clone()).collect();
                others.iter().for_each(|key| self.project_row(key, None, at));
            }
        }
        news.push(News::Status);
        Ok(())
    }

    /// Lets a daemon run the node's intents. See [`ExecutorEvent::Registered`].
    pub(super) fn register(
        &mut self,
        (node, daemon): (NodeId, Incarnation),
        reprobe: Option<ProbeCause>,
        running: &BTreeMap<Text, Vec<Arc<Definition>>>,
        at: WallTime,
    ) -> Result<(), ApplyError> {
        let table = self.table_mut()?;
        table.register(node, daemon);
        for (name, definitions) in running {
            let key = Key { node, name: name.clone() };
            if table.get(&key).is_none_or(|row| row.probe_due.is_none()) {
                table.step(&key, Event::Invalidated(ProbeCause::Unknown));
            }
            table.step(&key, Event::Suspected(Role::Started, definitions.clone()));
        }
        let Some(cause) = reprobe else { return Ok(()) };
        for key in table.keys_on(node) {
            self.table_mut()?.step(&key, Event::Invalidated(cause));
            // As after a departure that was committed.
            if cause == ProbeCause::Refresh {
                self.table_mut()?.reset(&key, cause);
                self.change(&forget(node, &key.name, OperationFilter::Failures), at)?;
            }
        }
        Ok(())
    }

    /// Brings the CIB's operation history up to date with the rows that an entry has changed.
    pub(crate) fn project(&mut self, at: WallTime, news: &mut Vec<News>) {
        if !self.table().is_some_and(Table::has_changes) {
            return;
        }
        self.end_stopped_guests(at, news);
        let changed = self.update_table(Table::take_changes).unwrap_or_default();
        changed.iter().for_each(|key| self.project_row(key, None, at));
        let lacks_probe = |row: &Instance| {
            row.probe_due.is_some()
                && row.may_be_active()
                && row.pending.iter().all(|it| it.is_stale)
        };
        // First, so that the DC dispatches nothing more from a transition that does not know.
        if changed.iter().filter_map(|key| self.table()?.get(key)).any(lacks_probe) {
            news.insert(0, News::Doubt);
        }
        news.push(News::Instances(changed));
    }

    fn project_row(&mut self, key: &Key, new_lock: Option<i64>, at: WallTime) {
        let Some(table) = self.table() else { return };
        let (operations, identity, node) =
            (table.history(key), table.identity(key), cib::uuid(key.node));
        let is_stopped = table.get(key).is_none_or(|row| row.presumed == Role::Stopped);
        let Some(place) = self.cib.status.position(&node) else { return };
        let cib = Arc::make_mut(&mut self.cib);
        let shown = cib.status.nodes[place].history_of(&key.name);
        let shutdown_lock =
            new_lock.or(shown.as_ref().and_then(|it| it.shutdown_lock).filter(|_| is_stopped));
        let history = ResourceHistory { operations, shutdown_lock, ..identity };
        match (shown, history.operations.first()) {
            (None, None) => return,
            (Some(_), None) if shutdown_lock.is_some() => return,
            (Some(shown), _) if *shown == history => return,
            (Some(_), None) => cib.status.nodes[place].history.retain(|it| it.id != key.name),
            (Some(shown), Some(_)) => *shown = history,
            (None, Some(record)) => {
                let recorded = Recorded { node, record: record.clone(), resource: history };
                // The change creates the history, which is then filled in.
                if self.change_cib(&Change::RecordOperation(Box::new(recorded)), at).is_ok() {
                    self.project_row(key, new_lock, at);
                }
                return;
            }
        }
        cib.header.version.num_updates = cib.header.version.num_updates.saturating_add(1);
    }
}

fn forget(node: NodeId, resource: &Text, filter: OperationFilter) -> Change {
    Change::ForgetOperations { resource: resource.clone(), node: Some(cib::uuid(node)), filter }
}
