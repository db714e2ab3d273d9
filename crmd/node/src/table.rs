//! The instance table: the state machine of every instance, with its operation records.

mod observed;
mod projection;
mod records;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rota_cib::status::{OperationRecord, ResourceHistory};
use rota_executor::order::Order;
use rota_executor::{Definition, Instance, Intent, OperationResult};
use rota_ids::{BootId, Incarnation, NodeId, Text, leaf};
use rota_instance::{IntentId, Limits, Migration, Op, Outcome, ProbeCause, Refusal};
use serde::{Deserialize, Serialize};

pub(crate) use records::Records;
pub use rota_instance::{Key, Role};

pub(crate) type Event = rota_instance::Event<Arc<Definition>, Arc<Order>>;

/// What the cluster knows about all instances.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Table {
    resources: BTreeMap<Text, Arc<Resource>>,
    /// The hosts that are not known to have been powered off. Only these have rows.
    hosts: BTreeMap<NodeId, Host>,
    /// The rows that the entry being applied has touched.
    #[serde(skip)]
    changed: BTreeSet<Key>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Resource {
    instances: rota_instance::Instances<Arc<Definition>, Arc<Order>>,
    records: BTreeMap<Key, Records>,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
struct Host {
    boot: BootId,
    /// The latest daemon that has registered.
    executor: Option<Incarnation>,
    has_departed: bool,
}

impl Table {
    /// The state of an instance; none if it was never probed or started.
    pub fn get(&self, key: &Key) -> Option<&Instance> {
        self.resources.get(leaf(&key.name))?.instances.rows.get(key)
    }

    /// All instances.
    pub fn rows(&self) -> impl Iterator<Item = (&Key, &Instance)> {
        self.resources.values().flat_map(|resource| &resource.instances.rows)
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
        let all = self.resources.get(leaf(name)).into_iter().flat_map(|it| &it.instances.rows);
        all.filter(move |(key, _)| key.name == name || leaf(name) == name)
    }

    /// The instances on a node that may be running a service; fence devices and connections do not.
    pub fn services_on(&self, node: NodeId) -> impl Iterator<Item = (&Key, &Instance)> {
        self.rows_on(node).filter(|(key, _)| self.may_serve(key))
    }

    /// Whether this daemon may run the node's intents.
    pub fn is_registered(&self, node: NodeId, daemon: Incarnation) -> bool {
        self.hosts.get(&node).is_some_and(|it| it.executor == Some(daemon) && !it.has_departed)
    }

    /// Whether this daemon speaks for the node: no later one has registered in its boot.
    pub(crate) fn accepts(&self, node: NodeId, daemon: Incarnation) -> bool {
        self.hosts.get(&node).is_some_and(|host| {
            let is_latest = host.executor.is_none_or(|known| known.start <= daemon.start);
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

    pub(crate) fn has_departed(&self, node: NodeId) -> bool {
        self.hosts.get(&node).is_some_and(|host| host.has_departed)
    }

    /// The rows that the entry being applied has touched so far.
    pub(crate) fn changed(&self) -> impl Iterator<Item = &Key> {
        self.changed.iter()
    }

    pub(crate) fn departed_nodes(&self) -> impl Iterator<Item = NodeId> {
        self.hosts.iter().filter(|(_, host)| host.has_departed).map(|(node, _)| *node)
    }

    pub(crate) fn records(&self, key: &Key) -> &Records {
        let resource = self.resources.get(leaf(&key.name));
        resource.and_then(|resource| resource.records.get(key)).unwrap_or(&records::NONE)
    }

    pub(crate) fn records_mut(&mut self, key: &Key) -> &mut Records {
        let resource = self.resource_mut(key);
        resource.instances.rows.entry(key.clone()).or_default();
        resource.records.entry(key.clone()).or_default()
    }

    pub(crate) fn instance_mut(&mut self, key: &Key) -> &mut Instance {
        self.resource_mut(key).instances.rows.entry(key.clone()).or_default()
    }

    pub(crate) fn step(&mut self, key: &Key, event: Event) {
        let peer = self.resource_mut(key).instances.step(key, event);
        self.changed.extend(peer);
    }

    pub(crate) fn admit(&self, key: &Key, op: Op, limits: &Limits) -> Result<(), Refusal> {
        let peer = if let Op::MigrateTo(target) = op { target } else { key.node };
        if let Some(absent) = [key.node, peer].into_iter().find(|node| !self.is_present(*node)) {
            return Err(Refusal::WrongState(absent));
        }
        let unknown = Resource::default();
        let resource = self.resources.get(leaf(&key.name)).map_or(&unknown, |it| it);
        resource.instances.admit(key, op, limits)
    }

    /// Adds an intent. A monitor replaces the one with the same name and interval.
    pub(crate) fn enqueue(&mut self, key: &Key, intent: Intent) {
        if let Some(call) = intent.payload.operation().filter(|call| call.interval > 0) {
            self.cancel_monitor(key, &call.key.operation, call.interval);
        }
        self.step(key, Event::Dispatched(intent));
    }

    pub(crate) fn cancel_monitor(&mut self, key: &Key, operation: &str, interval: u32) {
        if let Some(id) = self.monitor(key, operation, interval).map(|intent| intent.id) {
            self.step(key, Event::MonitorCancelled(id));
        }
    }

    /// Applies the result of an intent. Returns false if it is a duplicate or a stale probe.
    pub(crate) fn complete(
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
        self.step(key, Event::Reported(id, outcome));
        if intent.is_stale && intent.op.observes() {
            return false;
        }
        self.record(key, intent.op, Some(&intent), result);
        if let (Op::Monitor { .. }, [adopted]) = (intent.op, definitions) {
            self.records_mut(key).redefine(adopted);
        }
        true
    }

    /// Keeps the record of a result that the instance has taken.
    pub(crate) fn record(
        &mut self,
        key: &Key,
        op: Op,
        intent: Option<&Intent>,
        result: &OperationResult,
    ) {
        let Resource { instances, records } = self.resource_mut(key);
        if let Some(instance) = instances.rows.get(key).filter(|_| op != Op::Notify) {
            records.entry(key.clone()).or_default().add(instance, op, intent, result);
        }
    }

    /// Takes a record from a client (`crm_resource --fail`). It can only add possible roles.
    pub(crate) fn inject(
        &mut self,
        key: &Key,
        resource: &ResourceHistory,
        record: &OperationRecord,
    ) {
        if !record.has_failed() {
            return self.step(key, Event::Invalidated(ProbeCause::Unknown));
        }
        let monitor = self.monitor(key, &record.operation, record.interval_ms).cloned();
        self.step(key, Event::Suspected(Role::Started, Vec::new()));
        self.records_mut(key).inject(resource, record, monitor.as_ref());
    }

    /// Deletes the records and requests a probe. What may be running stays in the table.
    pub(crate) fn reset(&mut self, key: &Key, cause: ProbeCause) {
        self.records_mut(key).clear();
        self.step(key, Event::Invalidated(cause));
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
            .and_then(|row| self.records(key).unsettling_failure(row))
            .is_some_and(&select)
        {
            self.reset(key, cause);
        } else if self.records(key).failures().any(&select) {
            self.records_mut(key).clear_failure();
            self.step(key, Event::FailuresCleared);
        }
    }

    pub(crate) fn remove(&mut self, key: &Key) {
        let resource = self.resource_mut(key);
        resource.records.remove(key);
        let peer = resource.instances.remove(key);
        if resource.instances.rows.is_empty() {
            self.resources.remove(leaf(&key.name));
        }
        self.changed.extend(peer);
    }

    pub(crate) fn keys_on(&self, node: NodeId) -> Vec<Key> {
        self.rows_on(node).map(|(key, _)| key.clone()).collect()
    }

    pub(crate) fn joined(&mut self, node: NodeId, boot: BootId) {
        let Some(host) = self.hosts.get_mut(&node).filter(|host| host.boot == boot) else {
            return self.rebooted(node, boot);
        };
        if std::mem::take(&mut host.has_departed) {
            self.keys_on(node).iter().for_each(|key| self.reset(key, ProbeCause::Refresh));
        }
    }

    /// A host joins in a new boot. Nothing of the old boot runs. A migration addresses the host and
    /// not its boot, so one that the target has not completed may deliver to the new boot.
    fn rebooted(&mut self, node: NodeId, boot: BootId) {
        let delivered: Vec<(Key, Vec<_>)> = self
            .rows_on(node)
            .filter(|(_, row)| matches!(row.migration, Some(Migration::Received(_))))
            .map(|(key, row)| (key.clone(), row.possible_definitions().cloned().collect()))
            .collect();
        self.powered_off(node);
        self.hosts.insert(node, Host { boot, executor: None, has_departed: false });
        for (key, definitions) in delivered {
            self.step(&key, Event::Suspected(Role::Started, definitions));
            self.step(&key, Event::Invalidated(ProbeCause::Unknown));
        }
        let is_busy = |it: &Resource| {
            let mut pending = it.instances.rows.values().flat_map(|row| &row.pending);
            pending.any(|it| it.op == Op::MigrateTo(node))
        };
        for resource in self.resources.values_mut().filter(|it| is_busy(it)) {
            self.changed.extend(Arc::make_mut(resource).instances.rebooted(node));
        }
    }

    pub(crate) fn register(&mut self, node: NodeId, daemon: Incarnation) {
        self.hosts.entry(node).and_modify(|host| host.executor = Some(daemon));
    }

    /// The daemon has left. Only the services that may still run keep their rows.
    pub(crate) fn departed(&mut self, node: NodeId) {
        self.hosts.entry(node).and_modify(|host| host.has_departed = true);
        for key in self.keys_on(node) {
            if self.may_serve(&key) {
                self.step(&key, Event::Departed);
                self.records_mut(&key).clear();
            } else {
                self.remove(&key);
            }
        }
    }

    /// The node has become unreachable, so no migration to it may begin.
    pub(crate) fn lost(&mut self, node: NodeId) {
        let receiving = self.rows_on(node).filter(|(_, row)| row.is_receiving());
        for key in receiving.map(|(key, _)| key.clone()).collect::<Vec<_>>() {
            let source = self.resource_mut(&key).instances.withdraw_delivery(&key);
            self.changed.extend(source);
        }
    }

    pub(crate) fn powered_off(&mut self, node: NodeId) {
        self.hosts.remove(&node);
        self.keys_on(node).iter().for_each(|key| self.remove(key));
    }

    pub(crate) fn abandon_intents(&mut self, node: NodeId) {
        for key in self.keys_on(node) {
            while let Some(id) = self.get(&key).and_then(|row| row.pending.first()).map(|it| it.id)
            {
                self.step(&key, Event::Abandoned(id));
            }
        }
    }

    pub(crate) fn has_changes(&self) -> bool {
        !self.changed.is_empty()
    }

    /// The rows that have changed. Those that say no more than a missing row are removed.
    pub(crate) fn take_changes(&mut self) -> Vec<Key> {
        let changed: Vec<Key> = self.changed.iter().cloned().collect();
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
        self.changed.clear();
        changed
    }

    /// Whether the instance `key` may be the same service as `of`: both have the same node and agent,
    /// and a probe of `key` is in flight or has found it running.
    pub(crate) fn may_be_alias(&self, key: &Key, of: &Key) -> bool {
        let Some(row) = self.get(key).filter(|_| key.node == of.node) else { return false };
        let is_adopted = self.records(key).established.as_ref().is_some_and(|it| it.is_probe());
        let adopted = row.definitions.iter().filter(|_| is_adopted && row.was_running);
        let probes = row.pending.iter().filter(|it| matches!(it.op, Op::Probe { .. }));
        let mut definitions = adopted.chain(probes.filter_map(|it| it.definition.as_ref()));
        definitions.any(|it| self.identity(of).agent.as_ref() == Some(&it.agent))
            && self.may_serve(of)
    }

    pub(crate) fn may_serve(&self, key: &Key) -> bool {
        let is_service = |it: ResourceHistory| {
            it.class.as_deref() != Some("stonith")
                && (it.provider.as_deref(), it.agent.as_deref())
                    != (Some("pacemaker"), Some("remote"))
        };
        self.get(key).is_some_and(Instance::may_be_active) && is_service(self.identity(key))
    }

    fn monitor(&self, key: &Key, operation: &str, interval: u32) -> Option<&Intent> {
        self.get(key)?.monitors.iter().map(|monitor| &monitor.intent).find(|intent| {
            let call = intent.payload.operation();
            call.is_some_and(|call| call.key.operation == operation && call.interval == interval)
        })
    }

    fn resource_mut(&mut self, key: &Key) -> &mut Resource {
        self.changed.insert(key.clone());
        Arc::make_mut(self.resources.entry(leaf(&key.name).into()).or_default())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_migration_delivered_before_a_reboot_was_noticed_stays_possible() {
        let (source, target) = (NodeId(1), NodeId(2));
        let (received, started) =
            (Key { node: target, name: "vm".into() }, Key { node: target, name: "ip".into() });
        let mut table = Table::default();
        table.joined(target, BootId(1));
        table.step(&started, Event::Suspected(Role::Started, Vec::new()));
        table.step(&received, Event::Receiving(source, None));
        table.step(&received, Event::SourceFinished { succeeded: true });

        table.joined(target, BootId(2));

        assert!(
            table.get(&received).is_some_and(|it| it.may_be_active() && it.probe_due.is_some())
        );
        assert_eq!(table.get(&started), None);
    }
}
