//! The attributes that simulated agents write during their operations, as real ones do with `crm_attribute` and
//! `attrd_updater`.

use std::time::Duration;

use rota_cib::change::{AttributeChange, AttributeKind, Change, Lifetime, NewValue};
use rota_ids::{BootId, Text};
use rota_node::entry::Dampening;
use rota_node::{Ask, RequestId};
use rota_transition::ResourceOp;

use crate::agents::Begun;
use crate::bugs::Bug;
use crate::client::Step;
use crate::clock::MS;
use crate::world::{What, World};

/// How an agent behaves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Character {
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
pub struct Write {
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

impl Write {
    fn new(node: usize, name: String, value: NewValue) -> Self {
        Self { node, name: name.into(), value, private: false, dampened: false }
    }

    fn dampened(node: usize, value: NewValue) -> Self {
        Self { dampened: true, ..Self::new(node, PINGED.to_owned(), value) }
    }
}

/// What [`Character::Ping`] writes.
pub(crate) const PINGED: &str = "pingd";

fn set(value: u64) -> NewValue {
    NewValue::Set(value.to_string().into())
}

impl World {
    /// Schedules the writes of an agent that has begun.
    pub(crate) fn script(&mut self, place: usize, boot: BootId, begun: Begun) {
        let services = &self.hosts[place].run.services;
        let Some(run) = services.runs.get(&begun.run) else { return };
        let writes = self.writes(place, &run.op);
        let many = writes.len() as u64;
        for (number, write) in writes.into_iter().enumerate() {
            let at = begun.takes * (number as u64 + 1) / (many + 1);
            self.later(at, What::AgentWrites(place, boot, begun.run, Box::new(write)));
        }
    }

    fn writes(&self, place: usize, op: &ResourceOp) -> Vec<Write> {
        let leaf = &op.resource;
        let Some(piece) = self.setup.pieces.as_ref().and_then(|pieces| pieces.of(leaf)) else {
            return Vec::new();
        };
        let services = &self.hosts[place].run.services;
        let active = services.active.contains(leaf);
        let promoted = services.promoted.contains(leaf);
        let score = |value| Write::new(place, format!("master-{leaf}"), value);
        // An outdated instance gets the lowest positive score.
        let worth = |host, value| if self.expect.data.is_behind(host, leaf) { 1 } else { value };
        let own = |value| vec![score(set(worth(place, value)))];
        let operation = op.operation.as_str();
        let told = op.key.operation.as_str();
        match (piece.character, operation) {
            (Character::Plain, _) => Vec::new(),
            (Character::Rabbit, "monitor") if active => ["cookie", "version"]
                .map(|n| Write::new(place, format!("{leaf}-{n}"), set(7)))
                .into(),
            (Character::Rabbit, _) => Vec::new(),
            (Character::Ping, "start" | "monitor") if active => {
                let mut others = (0..self.hosts.len()).filter(|other| *other != place);
                let reaches = others.any(|host| self.net.understand_each_other(place, host));
                vec![Write::dampened(place, set(1_000 * u64::from(reaches)))]
            }
            (Character::Ping, "stop") => vec![Write::dampened(place, NewValue::Unset)],
            (Character::Ping, _) => Vec::new(),
            (Character::Galera, "promote") => (0..self.hosts.len())
                .filter(|other| self.hosts[*other].run.services.active.contains(leaf))
                .map(|other| Write::new(other, format!("master-{leaf}"), set(100)))
                .collect(),
            (Character::Galera, "monitor") if active => {
                let first = self.active(leaf).first() == Some(&place);
                if first || !self.promoted(leaf).is_empty() { own(100) } else { Vec::new() }
            }
            (Character::Galera, "demote") | (_, "stop") => vec![score(NewValue::Unset)],
            (Character::Galera, _) => Vec::new(),
            (Character::Redis, "promote") => {
                let mut writes = own(20 + place as u64);
                writes.push(Write::new(place, format!("{leaf}-replication"), set(place as u64)));
                writes
            }
            (_, "start" | "demote") => own(10 + place as u64),
            (_, "promote") => own(20 + place as u64),
            (Character::Paf, "monitor") if promoted => {
                let others = self.active(leaf).into_iter().filter(|other| *other != place);
                let others =
                    others.map(|o| Write::new(o, format!("master-{leaf}"), set(worth(o, 1_000))));
                others.chain(own(1_001)).collect()
            }
            (Character::Paf, "monitor") => Vec::new(),
            (_, "monitor") if active => own(if promoted { 20 } else { 10 } + place as u64),
            (Character::Mariadb, "notify") if told == "pre_notify_promote" => {
                vec![Write::new(place, format!("{leaf}-waiting"), NewValue::Unset)]
            }
            (Character::Paf, "notify") if told == "pre_notify_promote" => {
                let name = format!("{leaf}-lsn");
                let gone =
                    Write { private: true, ..Write::new(place, name.clone(), NewValue::Unset) };
                let lsn = Write { private: true, ..Write::new(place, name, set(self.now / MS)) };
                vec![gone, lsn]
            }
            (_, _) => Vec::new(),
        }
    }

    /// Writes an attribute through this host's daemon, if it is running.
    pub fn writes_now(&mut self, place: usize, mut write: Write) -> Option<RequestId> {
        if self.has(Bug::Restless)
            && let NewValue::Set(value) = &mut write.value
        {
            *value = format!("{value}{}", self.now / MS % 10_000).into();
        }
        if write.private {
            let node = self.hosts[write.node].name.clone();
            let ask = Ask::Private { node, name: write.name, value: write.value };
            return self.submit(place, Step::Write, ask);
        }
        if write.dampened {
            let node = self.hosts[write.node].name.clone();
            let (name, value) = (write.name, write.value);
            let (delay, sets_delay) = (Duration::from_secs(2), false);
            let asked = Dampening { name, delay, sets_delay, write: Some((node, value)) };
            return self.submit(place, Step::Write, Ask::Dampened(asked));
        }
        let change = Change::SetAttribute(AttributeChange {
            node: self.hosts[write.node].id.to_string().into(),
            name: write.name,
            value: write.value,
            lifetime: Lifetime::UntilReboot,
            kind: AttributeKind::Plain,
            set: None,
        });
        self.submit(place, Step::Write, Ask::Change(change))
    }

    /// Applies a notification, which tells some agents' replicas which primary to follow.
    pub(crate) fn follow(&mut self, place: usize, op: &ResourceOp) {
        let redis = |piece: &crate::pieces::Piece| piece.character == Character::Redis;
        let pieces = self.setup.pieces.as_ref();
        if !pieces.and_then(|p| p.of(&op.resource)).is_some_and(redis) {
            return;
        }
        let names = match op.key.operation.as_str() {
            "post_notify_promote" => "CRM_meta_notify_promote_uname",
            "post_notify_start" => "CRM_meta_notify_master_uname",
            _ => return,
        };
        if let Some(name) = listed(op, names).first() {
            self.hosts[place].run.services.follows.insert(op.resource.clone(), name.clone());
        }
    }
}

/// The names in a list of a notification's environment.
pub(crate) fn listed(op: &ResourceOp, list: &str) -> Vec<Text> {
    let value = op.meta.iter().find(|(name, _)| name == list).map(|(_, value)| value.as_str());
    value.unwrap_or_default().split_whitespace().map(Text::from).collect()
}
