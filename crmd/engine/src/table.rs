//! The instance table: one row per resource instance and node, with its state machine and operation records.

mod claims;
mod observed;
mod projection;
mod records;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rota_cib::status::{OperationRecord, ResourceHistory};
use rota_execution::executor::action_request::ActionRequest;
use rota_execution::executor::{Definition, Instance, Intent, OperationResult};
use rota_instance::{IntentId, Limits, Migration, Op, Outcome, ProbeCause, Refusal};
use rota_types::{BootId, Incarnation, NodeId, Text, strip_instance_suffix};
use serde::{Deserialize, Serialize};

pub(crate) use records::InstanceRecords;
pub use rota_instance::{Key, Role};

pub(crate) type Event = rota_instance::Event<Arc<Definition>, Arc<ActionRequest>>;

/// The replicated state of every resource instance on every node.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct InstanceTable {
    resources: BTreeMap<Text, Arc<ResourceRows>>,
    /// The hosts that are not known to be powered off. Only these hosts have instances in the table.
    hosts: BTreeMap<NodeId, Host>,
    /// The keys of the instances that the log entry being applied has modified.
    #[serde(skip)]
    changed_rows: BTreeSet<Key>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct ResourceRows {
    instances: rota_instance::Instances<Arc<Definition>, Arc<ActionRequest>>,
    records: BTreeMap<Key, InstanceRecords>,
}

/// An instance with its records, so that a pass over the table need not search for them.
#[derive(Clone, Copy)]
pub(crate) struct Row<'t> {
    pub key: &'t Key,
    pub instance: &'t Instance,
    pub records: &'t InstanceRecords,
}

impl ResourceRows {
    fn iter(&self) -> impl Iterator<Item = Row<'_>> {
        self.instances.rows.iter().map(|(key, instance)| Row {
            key,
            instance,
            records: self.records.get(key).unwrap_or(&records::EMPTY_RECORDS),
        })
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
struct Host {
    boot: BootId,
    /// The incarnation of the latest daemon that has registered as the host's executor.
    #[serde(rename = "executor")]
    registered_daemon: Option<Incarnation>,
    has_departed: bool,
}

impl InstanceTable {
    /// The state of an instance; none if it was never probed or started.
    pub fn get(&self, key: &Key) -> Option<&Instance> {
        self.resources.get(strip_instance_suffix(&key.name))?.instances.rows.get(key)
    }

    /// All instances.
    pub fn rows(&self) -> impl Iterator<Item = (&Key, &Instance)> {
        self.resources.values().flat_map(|resource| &resource.instances.rows)
    }

    pub(crate) fn row<'t>(&'t self, key: &'t Key) -> Option<Row<'t>> {
        Some(Row { key, instance: self.get(key)?, records: self.records(key) })
    }

    /// [`Self::rows`], with their records.
    pub(crate) fn rows_with_records(&self) -> impl Iterator<Item = Row<'_>> {
        self.resources.values().flat_map(|resource| resource.iter())
    }

    /// The rows of the resources that `copy`, a clone of this table, may have modified.
    pub(crate) fn rows_modified_in<'t>(&'t self, copy: &'t Self) -> impl Iterator<Item = Row<'t>> {
        let is_shared = |id, rows| copy.resources.get(id).is_some_and(|it| Arc::ptr_eq(it, rows));
        let modified = self.resources.iter().filter(move |(id, rows)| !is_shared(*id, *rows));
        modified.flat_map(|(_, resource)| resource.iter())
    }

    /// The instances on a node.
    pub fn rows_on(&self, node: NodeId) -> impl Iterator<Item = (&Key, &Instance)> {
        self.resources.values().flat_map(move |resource| {
            let rows = resource.instances.rows.range(Key { node, name: Text::default() }..);
            rows.take_while(move |(key, _)| key.node == node)
        })
    }

    /// The instances of a resource, or only those of one name (`db:1`).
    pub fn rows_of<'t>(&'t self, name: &'t str) -> impl Iterator<Item = (&'t Key, &'t Instance)> {
        let all = self
            .resources
            .get(strip_instance_suffix(name))
            .into_iter()
            .flat_map(|it| &it.instances.rows);
        all.filter(move |(key, _)| key.name == name || strip_instance_suffix(name) == name)
    }

    /// The instances on a node that may be running a service; fence devices and connections do not.
    pub fn services_on(&self, node: NodeId) -> impl Iterator<Item = (&Key, &Instance)> {
        self.rows_on(node).filter(|(key, _)| self.may_run_service(key))
    }

    /// Whether `daemon` is the node's registered executor, and so may run its logged operation requests.
    pub fn is_registered(&self, node: NodeId, daemon: Incarnation) -> bool {
        self.hosts
            .get(&node)
            .is_some_and(|it| it.registered_daemon == Some(daemon) && !it.has_departed)
    }

    /// Whether reports from `daemon` are accepted for the node: no later daemon has registered in the same boot.
    pub(crate) fn accepts_reports_from(&self, node: NodeId, daemon: Incarnation) -> bool {
        self.hosts.get(&node).is_some_and(|host| {
            let is_latest = host.registered_daemon.is_none_or(|known| known.start <= daemon.start);
            host.boot == daemon.boot && !host.has_departed && is_latest
        })
    }

    /// Whether the node is a member, or lost and not fenced yet.
    pub(crate) fn is_present(&self, node: NodeId) -> bool {
        self.hosts.get(&node).is_some_and(|host| !host.has_departed)
    }

    /// Whether the node is not known to be off.
    pub(crate) fn has_host(&self, node: NodeId) -> bool {
        self.hosts.contains_key(&node)
    }

    /// The hosts that are not known to be off, with their boots.
    pub(crate) fn hosts(&self) -> impl Iterator<Item = (NodeId, BootId)> {
        self.hosts.iter().map(|(node, host)| (*node, host.boot))
    }

    pub(crate) fn has_departed(&self, node: NodeId) -> bool {
        self.hosts.get(&node).is_some_and(|host| host.has_departed)
    }

    /// The keys of the instances that the log entry being applied has modified so far.
    pub(crate) fn changed_rows(&self) -> impl Iterator<Item = &Key> {
        self.changed_rows.iter()
    }

    pub(crate) fn departed_nodes(&self) -> impl Iterator<Item = NodeId> {
        self.hosts.iter().filter(|(_, host)| host.has_departed).map(|(node, _)| *node)
    }

    pub(crate) fn records(&self, key: &Key) -> &InstanceRecords {
        let resource = self.resources.get(strip_instance_suffix(&key.name));
        resource.and_then(|resource| resource.records.get(key)).unwrap_or(&records::EMPTY_RECORDS)
    }

    pub(crate) fn records_mut(&mut self, key: &Key) -> &mut InstanceRecords {
        let resource = self.resource_mut(key);
        resource.instances.rows.entry(key.clone()).or_default();
        resource.records.entry(key.clone()).or_default()
    }

    pub(crate) fn instance_mut(&mut self, key: &Key) -> &mut Instance {
        self.resource_mut(key).instances.rows.entry(key.clone()).or_default()
    }

    pub(crate) fn apply_event(&mut self, key: &Key, event: Event) {
        let peer = self.resource_mut(key).instances.step(key, event);
        self.changed_rows.extend(peer);
    }

    pub(crate) fn check_admission(
        &self,
        key: &Key,
        op: Op,
        limits: &Limits,
    ) -> Result<(), Refusal> {
        let peer = if let Op::MigrateTo(target) = op { target } else { key.node };
        if let Some(absent) = [key.node, peer].into_iter().find(|node| !self.is_present(*node)) {
            return Err(Refusal::WrongState(absent));
        }
        let unknown = ResourceRows::default();
        let resource =
            self.resources.get(strip_instance_suffix(&key.name)).map_or(&unknown, |it| it);
        resource.instances.admit(key, op, limits)
    }

    /// Queues an operation request for an instance. A monitor replaces the monitor with the same name and interval.
    pub(crate) fn enqueue(&mut self, key: &Key, intent: Intent) {
        if let Some(call) = intent.payload.operation().filter(|call| call.interval > 0) {
            self.cancel_monitor(key, &call.key.operation, call.interval);
        }
        self.apply_event(key, Event::Dispatched(intent));
    }

    pub(crate) fn cancel_monitor(&mut self, key: &Key, operation: &str, interval: u32) {
        if let Some(id) = self.find_monitor(key, operation, interval).map(|intent| intent.id) {
            self.apply_event(key, Event::MonitorCancelled(id));
        }
    }

    /// Applies the result of a queued operation request. Returns false for a duplicate result or a stale probe.
    pub(crate) fn complete_intent(
        &mut self,
        key: &Key,
        id: IntentId,
        result: &OperationResult,
        definitions: &[Arc<Definition>],
    ) -> bool {
        let Some(intent) = self.get(key).and_then(|row| row.intent(id)).cloned() else {
            return false;
        };
        let outcome = Outcome { code: result.code(), definitions: definitions.to_vec() };
        self.apply_event(key, Event::Reported(id, outcome));
        if intent.is_stale && intent.op.is_probe_or_monitor() {
            return false;
        }
        self.record_result(key, intent.op, Some(&intent), result);
        if let (Op::Monitor { .. }, [adopted]) = (intent.op, definitions) {
            self.records_mut(key).adopt_definition(adopted);
        }
        true
    }

    /// Stores the operation record of a result that was already applied to the instance's state.
    pub(crate) fn record_result(
        &mut self,
        key: &Key,
        op: Op,
        intent: Option<&Intent>,
        result: &OperationResult,
    ) {
        let ResourceRows { instances, records } = self.resource_mut(key);
        if let Some(instance) = instances.rows.get(key).filter(|_| op != Op::Notify) {
            records.entry(key.clone()).or_default().add_result(instance, op, intent, result);
        }
    }

    /// Applies an operation record from a client (`crm_resource --fail`). It can only widen the instance's possible
    /// roles.
    pub(crate) fn inject_record(
        &mut self,
        key: &Key,
        resource: &ResourceHistory,
        record: &OperationRecord,
    ) {
        if !record.has_failed() {
            return self.apply_event(key, Event::Invalidated(ProbeCause::Unknown));
        }
        let monitor = self.find_monitor(key, &record.operation, record.interval_ms).cloned();
        self.apply_event(key, Event::Suspected(Role::Started, Vec::new()));
        self.records_mut(key).inject_failure(resource, record, monitor.as_ref());
    }

    /// Deletes an instance's operation records and requests a probe. An instance that may be running stays in the
    /// table.
    pub(crate) fn reset(&mut self, key: &Key, cause: ProbeCause) {
        self.records_mut(key).clear();
        self.apply_event(key, Event::Invalidated(cause));
    }

    /// Clears the selected failures. If that leaves the state undefined, the instance is probed.
    pub(crate) fn clear_failures(
        &mut self,
        key: &Key,
        cause: ProbeCause,
        select: impl Fn(&OperationRecord) -> bool,
    ) {
        if self
            .get(key)
            .and_then(|row| self.records(key).failure_needing_probe(row))
            .is_some_and(&select)
        {
            self.reset(key, cause);
        } else if self.records(key).failures().any(&select) {
            self.records_mut(key).clear_failure();
            self.apply_event(key, Event::FailuresCleared);
        }
    }

    /// Records an idle instance as stopped by an administrator, with `record` as its only history.
    pub(crate) fn confirm_stopped(&mut self, key: &Key, record: OperationRecord) {
        *self.instance_mut(key) = Instance { probe_due: None, ..Instance::default() };
        let records = self.records_mut(key);
        records.clear();
        let call_id = records.last_report_number;
        records.last_success = Some(Arc::new(OperationRecord { call_id, ..record }));
    }

    pub(crate) fn remove(&mut self, key: &Key) {
        let resource = self.resource_mut(key);
        resource.records.remove(key);
        let peer = resource.instances.remove(key);
        if resource.instances.rows.is_empty() {
            self.resources.remove(strip_instance_suffix(&key.name));
        }
        self.changed_rows.extend(peer);
    }

    pub(crate) fn keys_on(&self, node: NodeId) -> Vec<Key> {
        self.rows_on(node).map(|(key, _)| key.clone()).collect()
    }

    /// Returns the instances that a migration may have delivered to a new boot, or may still deliver.
    pub(crate) fn on_node_joined(&mut self, node: NodeId, boot: BootId) -> Vec<Key> {
        let Some(host) = self.hosts.get_mut(&node).filter(|host| host.boot == boot) else {
            self.on_node_rebooted(node, boot);
            return self.keys_on(node);
        };
        if std::mem::take(&mut host.has_departed) {
            self.keys_on(node).iter().for_each(|key| self.reset(key, ProbeCause::Refresh));
        }
        Vec::new()
    }

    /// Clears a host's instances when it joins in a new boot. A migration addresses the host and not its boot, so an
    /// unfinished migration may still deliver an instance to the new boot.
    fn on_node_rebooted(&mut self, node: NodeId, boot: BootId) {
        let delivered: Vec<(Key, Vec<_>)> = self
            .rows_on(node)
            .filter(|(_, row)| matches!(row.migration, Some(Migration::Received(_))))
            .map(|(key, row)| (key.clone(), row.possible_definitions().cloned().collect()))
            .collect();
        self.on_node_powered_off(node);
        self.hosts.insert(node, Host { boot, registered_daemon: None, has_departed: false });
        for (key, definitions) in delivered {
            self.apply_event(&key, Event::Suspected(Role::Started, definitions));
            self.apply_event(&key, Event::Invalidated(ProbeCause::Unknown));
        }
        let is_busy = |it: &ResourceRows| {
            let mut pending = it.instances.rows.values().flat_map(|row| &row.pending);
            pending.any(|it| it.op == Op::MigrateTo(node))
        };
        for resource in self.resources.values_mut().filter(|it| is_busy(it)) {
            self.changed_rows.extend(Arc::make_mut(resource).instances.on_node_rebooted(node));
        }
    }

    pub(crate) fn register_executor(&mut self, node: NodeId, daemon: Incarnation) {
        self.hosts.entry(node).and_modify(|host| host.registered_daemon = Some(daemon));
    }

    /// Records that a node's daemon has left. Only the services that may still run there stay in the table.
    pub(crate) fn on_node_departed(&mut self, node: NodeId) {
        self.hosts.entry(node).and_modify(|host| host.has_departed = true);
        for key in self.keys_on(node) {
            if self.may_run_service(&key) {
                self.apply_event(&key, Event::Departed);
                self.records_mut(&key).clear();
            } else {
                self.remove(&key);
            }
        }
    }

    /// Cancels the migrations to a node that has become unreachable.
    pub(crate) fn on_node_lost(&mut self, node: NodeId) {
        let receiving = self.rows_on(node).filter(|(_, row)| row.is_receiving());
        for key in receiving.map(|(key, _)| key.clone()).collect::<Vec<_>>() {
            let source = self.resource_mut(&key).instances.cancel_inbound_migration(&key);
            self.changed_rows.extend(source);
        }
    }

    pub(crate) fn on_node_powered_off(&mut self, node: NodeId) {
        self.hosts.remove(&node);
        self.keys_on(node).iter().for_each(|key| self.remove(key));
    }

    /// Also abandons the migrations to the node, so that their sources cancel them. An agent that kept trying could
    /// reach the host's next boot, which may never join.
    pub(crate) fn on_node_fenced(&mut self, node: NodeId) {
        let sources = self.rows_on(node).filter_map(|(key, row)| match row.migration {
            Some(Migration::Receiving(source)) => Some(key.with_node(source)),
            _ => None,
        });
        let sources: Vec<Key> = sources.collect();
        self.on_node_powered_off(node);
        for key in sources {
            let mut pending = self.get(&key).into_iter().flat_map(|row| &row.pending);
            if let Some(id) = pending.find(|it| it.op == Op::MigrateTo(node)).map(|it| it.id) {
                self.apply_event(&key, Event::Abandoned(id));
            }
        }
    }

    pub(crate) fn abandon_intents(&mut self, node: NodeId) {
        for key in self.keys_on(node) {
            while let Some(id) = self.get(&key).and_then(|row| row.pending.first()).map(|it| it.id)
            {
                self.apply_event(&key, Event::Abandoned(id));
            }
        }
    }

    pub(crate) fn has_changes(&self) -> bool {
        !self.changed_rows.is_empty()
    }

    /// Returns and clears the keys of the changed rows, and removes those rows that hold no information.
    pub(crate) fn take_changes(&mut self) -> Vec<Key> {
        let changed: Vec<Key> = self.changed_rows.iter().cloned().collect();
        for key in &changed {
            let is_blank = |row: &Instance| {
                row.probe_due.is_some()
                    && !row.may_be_active()
                    && row.pending.is_empty()
                    && row.monitors.is_empty()
            };
            if self.get(key).is_some_and(is_blank) && self.records(key).is_empty() {
                self.remove(key);
            }
        }
        self.changed_rows.clear();
        changed
    }

    pub(crate) fn may_run_service(&self, key: &Key) -> bool {
        self.get(key).is_some_and(Instance::may_be_active) && self.is_service(key)
    }

    /// Whether an instance is neither a fence device nor a connection.
    pub(crate) fn is_service(&self, key: &Key) -> bool {
        let it = self.empty_history(key);
        it.class.as_deref() != Some("stonith")
            && (it.provider.as_deref(), it.agent.as_deref()) != (Some("pacemaker"), Some("remote"))
    }

    fn find_monitor(&self, key: &Key, operation: &str, interval: u32) -> Option<&Intent> {
        self.get(key)?.monitors.iter().map(|monitor| &monitor.intent).find(|intent| {
            let call = intent.payload.operation();
            call.is_some_and(|call| call.key.operation == operation && call.interval == interval)
        })
    }

    fn resource_mut(&mut self, key: &Key) -> &mut ResourceRows {
        self.changed_rows.insert(key.clone());
        Arc::make_mut(self.resources.entry(strip_instance_suffix(&key.name).into()).or_default())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_migrated_instance_may_still_be_active_after_its_target_reboots() {
        let (source, target) = (NodeId(1), NodeId(2));
        let (received, started) =
            (Key { node: target, name: "vm".into() }, Key { node: target, name: "ip".into() });
        let mut table = InstanceTable::default();
        table.on_node_joined(target, BootId(1));
        table.apply_event(&started, Event::Suspected(Role::Started, Vec::new()));
        table.apply_event(&received, Event::Receiving(source, None));
        table.apply_event(&received, Event::SourceFinished { succeeded: true });

        table.on_node_joined(target, BootId(2));

        assert!(
            table.get(&received).is_some_and(|it| it.may_be_active() && it.probe_due.is_some())
        );
        assert_eq!(table.get(&started), None);
    }
}
