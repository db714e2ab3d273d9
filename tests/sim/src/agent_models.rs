//! The attributes that simulated agents write during their operations, as real ones do with `crm_attribute` and
//! `attrd_updater`.

use std::time::Duration;

use rota_cib::change::{AttributeChange, AttributeKind, Change, Lifetime, NewValue};
use rota_engine::entry::DampenedWrite;
use rota_engine::{ClientRequest, RequestId};
use rota_execution::transition::ResourceOp;
use rota_types::{BootId, Text};

use crate::agents::StartedRun;
use crate::client::ClientAction;
use crate::clock::MS;
use crate::injected_bugs::InjectedBug;
use crate::world::{SimEvent, World};

/// How an agent behaves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AgentModel {
    /// It writes nothing.
    Plain,
    /// It sets its promotion score in start, promote, demote and monitor, and deletes it in stop.
    Stateful,
    /// The same; its promotion also records the primary, and replicas follow only after the notification.
    Redis,
    /// The same; each notification before a promotion deletes an attribute that was never set.
    Mariadb,
    /// The same; each notification before a promotion writes another value (privately), and the monitor
    /// of the promoted one scores all others before itself.
    Paf,
    /// Only one instance sets its own score; its promotion sets those of all others.
    Galera,
    /// Each monitor writes the same two values again.
    Rabbit,
    /// It counts the hosts that it can reach, and writes how many, with a delay.
    Ping,
}

/// One attribute that an agent writes.
#[derive(Clone, Debug, PartialEq)]
pub struct AttributeWrite {
    /// The host whose attribute it is.
    pub node: usize,
    /// Its name.
    pub name: Text,
    /// Its value.
    pub value: NewValue,
    /// Whether it is private (`attrd_updater --private`).
    pub private: bool,
    /// Whether it is dampened (`attrd_updater --delay`).
    pub dampened: bool,
}

impl AttributeWrite {
    pub(crate) fn new(node: usize, name: String, value: NewValue) -> Self {
        Self { node, name: name.into(), value, private: false, dampened: false }
    }

    fn dampened(node: usize, value: NewValue) -> Self {
        Self { dampened: true, ..Self::new(node, PING_ATTRIBUTE.to_owned(), value) }
    }
}

/// What [`AgentModel::Ping`] writes.
pub(crate) const PING_ATTRIBUTE: &str = "pingd";

fn numeric_value(value: u64) -> NewValue {
    NewValue::Set(value.to_string().into())
}

impl World {
    /// Schedules the writes of an agent that has begun.
    pub(crate) fn schedule_agent_writes(
        &mut self,
        host_index: usize,
        boot: BootId,
        started: StartedRun,
    ) {
        let services = &self.hosts[host_index].run.services;
        let Some(run) = services.runs.get(&started.run) else { return };
        let writes = self.attribute_writes_for(host_index, &run.op);
        let many = writes.len() as u64;
        for (number, write) in writes.into_iter().enumerate() {
            let at = started.takes * (number as u64 + 1) / (many + 1);
            self.schedule(
                at,
                SimEvent::AgentWrites(host_index, boot, started.run, Box::new(write)),
            );
        }
    }

    fn attribute_writes_for(&self, host_index: usize, op: &ResourceOp) -> Vec<AttributeWrite> {
        let primitive = &op.resource;
        let Some(spec) =
            self.setup.pieces.as_ref().and_then(|specs| specs.find_by_primitive(primitive))
        else {
            return Vec::new();
        };
        let services = &self.hosts[host_index].run.services;
        let active = services.active.contains(primitive);
        let promoted = services.promoted.contains(primitive);
        let score = |value| AttributeWrite::new(host_index, format!("master-{primitive}"), value);
        // An outdated instance gets the lowest positive score.
        let effective_score = |host, value| {
            if self.expect.replication.is_behind(host, primitive) { 1 } else { value }
        };
        let own = |value| vec![score(numeric_value(effective_score(host_index, value)))];
        let operation = op.operation.as_str();
        let notification = op.key.operation.as_str();
        match (spec.character, operation) {
            (AgentModel::Plain, _) => Vec::new(),
            (AgentModel::Rabbit, "monitor") if active => ["cookie", "version"]
                .map(|n| {
                    AttributeWrite::new(host_index, format!("{primitive}-{n}"), numeric_value(7))
                })
                .into(),
            (AgentModel::Rabbit, _) => Vec::new(),
            (AgentModel::Ping, "start" | "monitor") if active => {
                let mut others = (0..self.hosts.len()).filter(|other| *other != host_index);
                let reaches = others.any(|host| self.net.fully_connected(host_index, host));
                vec![AttributeWrite::dampened(
                    host_index,
                    numeric_value(1_000 * u64::from(reaches)),
                )]
            }
            (AgentModel::Ping, "stop") => {
                vec![AttributeWrite::dampened(host_index, NewValue::Unset)]
            }
            (AgentModel::Ping, _) => Vec::new(),
            (AgentModel::Galera, "promote") => (0..self.hosts.len())
                .filter(|other| self.hosts[*other].run.services.active.contains(primitive))
                .map(|other| {
                    AttributeWrite::new(other, format!("master-{primitive}"), numeric_value(100))
                })
                .collect(),
            (AgentModel::Galera, "monitor") if active => {
                let first = self.active_hosts(primitive).first() == Some(&host_index);
                if first || !self.promoted_hosts(primitive).is_empty() {
                    own(100)
                } else {
                    Vec::new()
                }
            }
            (AgentModel::Galera, "demote") | (_, "stop") => vec![score(NewValue::Unset)],
            (AgentModel::Galera, _) => Vec::new(),
            (AgentModel::Redis, "promote") => {
                let mut writes = own(20 + host_index as u64);
                writes.push(AttributeWrite::new(
                    host_index,
                    format!("{primitive}-replication"),
                    numeric_value(host_index as u64),
                ));
                writes
            }
            (_, "start" | "demote") => own(10 + host_index as u64),
            (_, "promote") => own(20 + host_index as u64),
            (AgentModel::Paf, "monitor") if promoted => {
                let others =
                    self.active_hosts(primitive).into_iter().filter(|other| *other != host_index);
                let others = others.map(|o| {
                    AttributeWrite::new(
                        o,
                        format!("master-{primitive}"),
                        numeric_value(effective_score(o, 1_000)),
                    )
                });
                others.chain(own(1_001)).collect()
            }
            (AgentModel::Paf, "monitor") => Vec::new(),
            (_, "monitor") if active => own(if promoted { 20 } else { 10 } + host_index as u64),
            (AgentModel::Mariadb, "notify") if notification == "pre_notify_promote" => {
                vec![AttributeWrite::new(
                    host_index,
                    format!("{primitive}-waiting"),
                    NewValue::Unset,
                )]
            }
            (AgentModel::Paf, "notify") if notification == "pre_notify_promote" => {
                let name = format!("{primitive}-lsn");
                let gone = AttributeWrite {
                    private: true,
                    ..AttributeWrite::new(host_index, name.clone(), NewValue::Unset)
                };
                let lsn = AttributeWrite {
                    private: true,
                    ..AttributeWrite::new(host_index, name, numeric_value(self.now / MS))
                };
                vec![gone, lsn]
            }
            (_, _) => Vec::new(),
        }
    }

    /// Writes an attribute through this host's daemon, if it is running.
    pub fn submit_attribute_write(
        &mut self,
        host_index: usize,
        mut write: AttributeWrite,
    ) -> Option<RequestId> {
        if self.has_bug(InjectedBug::DoesNotConverge)
            && let NewValue::Set(value) = &mut write.value
        {
            *value = format!("{value}{}", self.now / MS % 10_000).into();
        }
        if write.private {
            let node = self.hosts[write.node].name.clone();
            let ask = ClientRequest::Private { node, name: write.name, value: write.value };
            return self.enqueue_request(host_index, ClientAction::Write, ask);
        }
        if write.dampened {
            let node = self.hosts[write.node].name.clone();
            let (name, value) = (write.name, write.value);
            let (delay, sets_delay) = (Duration::from_secs(2), false);
            let dampening = DampenedWrite { name, delay, sets_delay, write: Some((node, value)) };
            return self.enqueue_request(
                host_index,
                ClientAction::Write,
                ClientRequest::Dampened(dampening),
            );
        }
        let change = Change::SetAttribute(AttributeChange {
            node: self.hosts[write.node].id.to_string().into(),
            name: write.name,
            value: write.value,
            lifetime: Lifetime::UntilReboot,
            kind: AttributeKind::Plain,
            set: None,
        });
        self.enqueue_request(host_index, ClientAction::Write, ClientRequest::Change(change))
    }

    /// Applies a notification, which tells some agents' replicas which primary to follow.
    pub(crate) fn update_replication_source(&mut self, host_index: usize, op: &ResourceOp) {
        let redis = |spec: &crate::resources::ResourceSpec| spec.character == AgentModel::Redis;
        let specs = self.setup.pieces.as_ref();
        if !specs.and_then(|p| p.find_by_primitive(&op.resource)).is_some_and(redis) {
            return;
        }
        let names = match op.key.operation.as_str() {
            "post_notify_promote" => "CRM_meta_notify_promote_uname",
            "post_notify_start" => "CRM_meta_notify_master_uname",
            _ => return,
        };
        if let Some(name) = notify_list(op, names).first() {
            self.hosts[host_index].run.services.follows.insert(op.resource.clone(), name.clone());
        }
    }
}

/// The names in a list of a notification's environment.
pub(crate) fn notify_list(op: &ResourceOp, list: &str) -> Vec<Text> {
    let value = op.meta.iter().find(|(name, _)| name == list).map(|(_, value)| value.as_str());
    value.unwrap_or_default().split_whitespace().map(Text::from).collect()
}
