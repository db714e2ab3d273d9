//! Simulated clients, which create, configure and change the cluster, and record acknowledged writes.

use std::collections::BTreeMap;

use rota_cib::change::{
    AttributeChange, AttributeKind, Change, Configure, Lifetime, NewValue, OperationFilter,
};
use rota_ids::{NodeName, Text};
use rota_node::{Ask, Event, RequestId, RunId, Told};

use crate::bugs::Bug;
use crate::clock::{MS, SECOND, Time};
use crate::world::{What, World};
use crate::writing::Writing;

/// Something that a client does.
#[derive(Clone, Debug, PartialEq)]
pub enum Step {
    /// Creates a join token for the host.
    Token(usize),
    /// Joins with that token.
    Admit(usize),
    /// Writes the configuration.
    Configure,
    /// Writes an unused attribute, and records the answer.
    Change,
    /// The agent of the promotable resource sets its promotion score.
    Score(usize),
    /// An agent writes an attribute.
    Write,
    /// An administrator changes something.
    Admin,
    /// Puts a node into standby or takes it out.
    Standby(usize, bool),
    /// Shuts a node down gracefully.
    Leave(usize),
    /// Removes a node.
    Remove(usize),
    /// Asks for a node to be fenced.
    Fence(usize),
    /// Asks for a node to be switched off, and to stay so.
    SwitchOff(usize),
    /// Withdraws a fencing request.
    TakeBack(usize),
    /// Confirms manually that a node is off, if it is.
    Confirm(usize),
    /// Waits until the cluster is idle.
    Wait,
    /// Cleans up the failures of each resource in turn.
    Cleanup(usize),
}

/// The clients' requests and their answers.
#[derive(Debug, Default)]
pub struct Client {
    next: u64,
    asked: BTreeMap<RequestId, (usize, Step)>,
    /// Changes that wait for their answer: the value asked for.
    values: BTreeMap<RequestId, (Text, Text)>,
    /// The initial configuration is committed.
    pub configured: bool,
    /// When a node removal was last requested.
    pub removal_at: Option<Time>,
    /// Agents that wait for an answer.
    pub(crate) writing: BTreeMap<(usize, RunId), Writing>,
    /// The refused requests, for scenario tests.
    pub refused: Vec<(Step, Text)>,
    /// The successful requests, for scenario tests.
    pub done: Vec<Step>,
}

impl Client {
    /// Drops the requests to a daemon that has exited.
    pub fn forget(&mut self, place: usize) {
        let gone: Vec<RequestId> =
            self.asked.iter().filter(|(_, (at, _))| *at == place).map(|(id, _)| *id).collect();
        for id in gone {
            self.asked.remove(&id);
            self.values.remove(&id);
        }
    }
}

impl World {
    /// Sends a request to a host's daemon. Returns false unless that is running and not stalled.
    pub fn ask(&mut self, place: usize, step: Step, ask: Ask) -> bool {
        self.hosts[place].is_working(self.now) && self.submit(place, step, ask).is_some()
    }

    /// Sends a request to a host's daemon, even a stalled one. None if there is no daemon.
    pub(crate) fn submit(&mut self, place: usize, step: Step, ask: Ask) -> Option<RequestId> {
        self.hosts[place].daemon.as_ref()?;
        self.client.next += 1;
        let request = RequestId(self.client.next);
        if let Ask::Change(Change::SetAttribute(change)) = &ask
            && step == Step::Change
            && let NewValue::Set(value) = &change.value
        {
            self.client.values.insert(request, (change.name.clone(), value.clone()));
        }
        self.client.asked.insert(request, (place, step));
        self.event(place, Event::Asked { request, ask });
        Some(request)
    }

    /// Sets a cluster property on any host.
    pub fn set_property(&mut self, name: &str, value: &str) {
        let values = vec![(name.into(), value.into())];
        let edits = vec![rota_cib::change::Edit::SetProperties { set: "sim".into(), values }];
        let configure = Configure { edits, ..Configure::default() };
        if let Some(some) = self.some_working() {
            self.ask(some, Step::Configure, Ask::Change(Change::Configure(configure)));
        }
    }

    /// Any host whose daemon works.
    pub fn some_working(&mut self) -> Option<usize> {
        let now = self.now;
        let working: Vec<usize> =
            (0..self.hosts.len()).filter(|place| self.hosts[*place].is_working(now)).collect();
        if working.is_empty() { None } else { Some(working[self.rng.index(working.len())]) }
    }

    pub(crate) fn client_step(&mut self, step: Step) {
        let wall = crate::clock::wall(self.now, 0);
        let Some(some) = self.some_working() else { return };
        // The cluster is created on its first host.
        let at = if self.client.configured { some } else { 0 };
        match step.clone() {
            Step::Token(newcomer) | Step::Admit(newcomer)
                if self.hosts[newcomer].disk.provisioned => {}
            Step::Token(newcomer) => {
                let expires = rota_ids::WallTime(wall.0 + 600);
                self.ask(at, step, Ask::Token { digest: digest(newcomer), expires });
            }
            Step::Admit(newcomer) => {
                let member = self.member(newcomer);
                let (name, links) = (member.name, member.links);
                let witness = newcomer >= self.setup.serving();
                let digest = digest(newcomer);
                self.ask(at, step, Ask::Admit { digest, name, links, witness });
            }
            Step::Remove(node) => {
                // The administrator first checks that it has stopped.
                if self.hosts[node].daemon.is_none() {
                    let name = self.name(node);
                    self.client.removal_at = Some(self.now);
                    self.ask(some, step, Ask::Remove { node: name, keys: None });
                }
            }
            Step::Configure => {
                let edits = self.setup.edits();
                let configure = Configure { edits, ..Configure::default() };
                self.ask(some, step, Ask::Change(Change::Configure(configure)));
            }
            Step::Change => {
                let ask = self.note();
                self.ask(some, step, ask);
            }
            Step::Score(host) => {
                let ask = self.score(host);
                self.ask(host, step, ask);
            }
            Step::Standby(node, on) => {
                let value = if on { NewValue::Set("on".into()) } else { NewValue::Unset };
                let node = self.hosts[node].id.to_string().into();
                self.ask(some, step, Ask::Change(attribute(node, "standby".into(), value)));
            }
            Step::Write | Step::Admin => {}
            Step::Wait if self.has(Bug::SaysDoneAtOnce) => self.expect_nothing_to_do(),
            Step::Wait => {
                self.ask(some, step, Ask::WaitIdle);
            }
            Step::Leave(node) => {
                self.ask(node, step, Ask::Leave);
            }
            Step::Fence(node) => {
                self.asked_to_fence(node);
                self.may_be_switched_on(node);
                let target = self.name(node);
                let wish = rota_fencing::Wish::Reboot;
                self.ask(some, step, Ask::Fence { target, wish, by: "admin".into() });
            }
            Step::SwitchOff(node) => {
                self.asked_to_end(node);
                self.tell(format!("* administrator: off with {}", self.name(node)));
                let (target, wish) = (self.name(node), rota_fencing::Wish::Off);
                self.ask(some, step, Ask::Fence { target, wish, by: "admin".into() });
            }
            Step::TakeBack(node) => self.client_takes_back(some, node),
            Step::Confirm(node) => {
                // The administrator first checks that it is off.
                if self.hosts[node].boot.is_none() {
                    let target = self.name(node);
                    self.ask(some, step, Ask::Confirm { target, by: "admin".into() });
                }
            }
            Step::Cleanup(which) => {
                let resources = self.setup.leaves();
                let Some(resource) = resources.get(which).cloned() else { return };
                let filter = OperationFilter::Failed;
                let change = Change::ForgetOperations { resource, node: None, filter };
                self.ask(some, step, Ask::Change(change));
            }
        }
    }

    /// A write of an unused node attribute.
    fn note(&mut self) -> Ask {
        let number = self.rng.any();
        let node = self.rng.index(self.hosts.len());
        // Attributes are deleted with their node, and the first node is never removed.
        let node = if self.profile.members > 0 { 0 } else { node };
        Ask::Change(attribute(
            self.hosts[node].id.to_string().into(),
            format!("note-{number:016x}").into(),
            NewValue::Set(format!("{}", self.now / MS).into()),
        ))
    }

    fn score(&self, host: usize) -> Ask {
        Ask::Change(Change::SetAttribute(AttributeChange {
            node: self.hosts[host].id.to_string().into(),
            name: "master-pg".into(),
            value: NewValue::Set(format!("{}", 10 + host).into()),
            lifetime: Lifetime::UntilReboot,
            kind: AttributeKind::Plain,
            set: None,
        }))
    }

    pub(crate) fn told(&mut self, place: usize, request: RequestId, told: &Told) {
        let Some((_, step)) = self.client.asked.remove(&request) else { return };
        let value = self.client.values.remove(&request);
        let asked = place;
        if step == Step::Write {
            self.answered(request, !matches!(told, Told::Refused(_)));
        }
        match told {
            Told::Done(_) => {
                self.client.done.push(step.clone());
                self.done(place, step, value);
            }
            Told::Admitted { newcomer, members } => {
                let Step::Admit(place) = step else { return };
                if self.client.configured {
                    self.is_new_member(place, newcomer);
                } else if newcomer.id != self.hosts[place].id {
                    return self
                        .violated(format!("{} was to be number {}", newcomer.name, newcomer.id));
                }
                self.give_keys(place, asked);
                self.hosts[place].disk.provisioned = true;
                self.hosts[place].disk.roster.clone_from(members);
                self.start_daemon(place);
                if self.client.configured {
                    return;
                }
                if place + 1 < self.hosts.len() {
                    self.later(500 * MS, What::Client(Step::Token(place + 1)));
                } else {
                    self.later(self.settles, What::Client(Step::Configure));
                }
            }
            Told::Refused(why) => {
                self.tell(format!("client at {}: {step:?} refused: {why}", self.name(place)));
                self.client.refused.push((step, why.clone()));
            }
            Told::Idle => {
                self.client.done.push(step);
                self.expect_nothing_to_do();
            }
        }
    }

    fn done(&mut self, place: usize, step: Step, value: Option<(Text, Text)>) {
        match step {
            Step::Token(newcomer) => self.later(0, What::Client(Step::Admit(newcomer))),
            Step::Configure => self.client.configured = true,
            Step::Remove(node) => self.was_removed(node),
            Step::Fence(node) => self.may_be_switched_on(node),
            Step::TakeBack(node) => {
                self.tell(format!("client at {}: {step:?} is taken", self.name(place)));
                self.may_be_switched_on(node);
            }
            Step::SwitchOff(node) => {
                self.tell(format!("client at {}: {step:?} is taken", self.name(place)));
                self.is_to_stay_off(node);
            }
            Step::Change => {
                let applied = self.hosts[place]
                    .daemon
                    .as_ref()
                    .map_or(0, |daemon| daemon.node.replica().applied().0);
                if let Some((name, value)) = value {
                    self.checks.promised(name, value, applied);
                }
            }
            Step::Cleanup(which) => {
                let leaves = self.setup.leaves();
                if let Some(resource) = leaves.get(which) {
                    self.was_cleaned_up(resource);
                }
                if which + 1 < leaves.len() {
                    self.later(0, What::Client(Step::Cleanup(which + 1)));
                }
            }
            Step::Admit(_)
            | Step::Score(_)
            | Step::Write
            | Step::Admin
            | Step::Standby(_, _)
            | Step::Leave(_)
            | Step::Confirm(_)
            | Step::Wait => {}
        }
    }

    /// Creates and configures the cluster, as an administrator would.
    pub fn found(&mut self) {
        for place in 0..self.hosts.len() {
            self.power_on(place, SECOND);
        }
        self.begin_before();
        if self.hosts.len() > 1 {
            self.later(3 * SECOND, What::Client(Step::Token(1)));
        } else {
            self.later(3 * SECOND, What::Client(Step::Configure));
        }
        self.later(SECOND, What::Look);
    }
}

fn digest(newcomer: usize) -> [u8; 32] {
    [u8::try_from(newcomer).unwrap_or(u8::MAX); 32]
}

fn attribute(node: Text, name: Text, value: NewValue) -> Change {
    Change::SetAttribute(AttributeChange {
        node,
        name,
        value,
        lifetime: Lifetime::Forever,
        kind: AttributeKind::Plain,
        set: None,
    })
}

/// The name of the host with this index.
pub fn name_of(place: usize) -> NodeName {
    NodeName::from(format!("n{}", place + 1).as_str())
}
