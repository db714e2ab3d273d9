//! Simulated clients, which create, configure and change the cluster, and record acknowledged writes.

use std::collections::BTreeMap;

use rota_cib::change::{
    AttributeChange, AttributeKind, Change, Configure, Lifetime, NewValue, OperationFilter,
};
use rota_engine::{ClientReply, ClientRequest, Input, RequestId, RunId};
use rota_types::{NodeName, Text};

use crate::agent_writes::BlockedAgent;
use crate::clock::{MS, SECOND, Time};
use crate::injected_bugs::InjectedBug;
use crate::world::{SimEvent, World};

/// Something that a client does.
#[derive(Clone, Debug, PartialEq)]
pub enum ClientAction {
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
    CancelFencing(usize),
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
    last_request_id: u64,
    pending_requests: BTreeMap<RequestId, (usize, ClientAction)>,
    /// Changes that wait for their answer: the value asked for.
    pending_writes: BTreeMap<RequestId, (Text, Text)>,
    /// The initial configuration is committed.
    pub configured: bool,
    /// When a node removal was last requested.
    pub removal_at: Option<Time>,
    /// Agents that wait for an answer.
    pub(crate) blocked_agents: BTreeMap<(usize, RunId), BlockedAgent>,
    /// The refused requests, for scenario tests.
    pub refused: Vec<(ClientAction, Text)>,
    /// The successful requests, for scenario tests.
    pub done: Vec<ClientAction>,
}

impl Client {
    /// Drops the requests to a daemon that has exited.
    pub fn drop_requests_to(&mut self, host_index: usize) {
        let gone: Vec<RequestId> = self
            .pending_requests
            .iter()
            .filter(|(_, (at, _))| *at == host_index)
            .map(|(id, _)| *id)
            .collect();
        for id in gone {
            self.pending_requests.remove(&id);
            self.pending_writes.remove(&id);
        }
    }
}

impl World {
    /// Sends a request to a host's daemon. Returns false unless that is running and not stalled.
    pub fn send_request(
        &mut self,
        host_index: usize,
        action: ClientAction,
        command: ClientRequest,
    ) -> bool {
        self.hosts[host_index].is_working(self.now)
            && self.enqueue_request(host_index, action, command).is_some()
    }

    /// Like [`Self::send_request`], for any kind of request. Returns the request's ID.
    pub fn send_extended_request(
        &mut self,
        host_index: usize,
        action: ClientAction,
        command: rota_engine::Submission,
    ) -> Option<RequestId> {
        self.hosts[host_index].is_working(self.now).then_some(())?;
        self.client.last_request_id += 1;
        let request = RequestId(self.client.last_request_id);
        self.client.pending_requests.insert(request, (host_index, action));
        self.deliver_input(host_index, Input::Request { id: request, request: command });
        Some(request)
    }

    /// Submits a change as `rota` does: the agents validate its parameters first.
    pub fn submit_validated_change(&mut self, change: Change) {
        let Some(host) = self.random_working_host() else { return };
        let Some(node) = self.hosts[host].daemon.as_ref().map(|it| &it.node) else { return };
        let now = crate::clock::wall_clock(self.now, 0);
        let calls =
            rota_engine::planner::required_validations(node.state(), &change, now, node.zone());
        let request = ClientRequest::Change(change);
        let request = rota_engine::Submission::validated(request, calls);
        self.send_extended_request(host, ClientAction::Admin, request);
    }

    /// Sends a request to a host's daemon, even a stalled one. None if there is no daemon.
    pub(crate) fn enqueue_request(
        &mut self,
        host_index: usize,
        action: ClientAction,
        command: ClientRequest,
    ) -> Option<RequestId> {
        self.hosts[host_index].daemon.as_ref()?;
        self.client.last_request_id += 1;
        let request = RequestId(self.client.last_request_id);
        let is_agent = action == ClientAction::Write;
        if let ClientRequest::Change(Change::SetAttribute(change)) = &command
            && action == ClientAction::Change
            && let NewValue::Set(value) = &change.value
        {
            self.client.pending_writes.insert(request, (change.name.clone(), value.clone()));
        }
        self.client.pending_requests.insert(request, (host_index, action));
        let command = match is_agent {
            true => rota_engine::Submission::from_tool(command),
            false => command.into(),
        };
        self.push_input(host_index, Input::Request { id: request, request: command });
        Some(request)
    }

    /// Sets a cluster property on any host.
    pub fn set_property(&mut self, name: &str, value: &str) {
        let values = vec![(name.into(), value.into())];
        let edits = vec![rota_cib::change::Edit::SetProperties { set: "sim".into(), values }];
        let configure = Configure { edits, ..Configure::default() };
        if let Some(any_host) = self.random_working_host() {
            self.send_request(
                any_host,
                ClientAction::Configure,
                ClientRequest::Change(Change::Configure(configure)),
            );
        }
    }

    /// Any host whose daemon works.
    pub fn random_working_host(&mut self) -> Option<usize> {
        let now = self.now;
        let working: Vec<usize> = (0..self.hosts.len())
            .filter(|host_index| self.hosts[*host_index].is_working(now))
            .collect();
        if working.is_empty() { None } else { Some(working[self.rng.index(working.len())]) }
    }

    pub(crate) fn run_client_action(&mut self, action: ClientAction) {
        let wall = crate::clock::wall_clock(self.now, 0);
        let Some(any_host) = self.random_working_host() else { return };
        // The cluster is created on its first host.
        let at = if self.client.configured { any_host } else { 0 };
        match action.clone() {
            ClientAction::Token(newcomer) | ClientAction::Admit(newcomer)
                if self.hosts[newcomer].disk.provisioned => {}
            ClientAction::Token(newcomer) => {
                let expires = rota_types::WallTime(wall.0 + 600);
                self.send_request(
                    at,
                    action,
                    ClientRequest::Token { digest: token_digest(newcomer), expires },
                );
            }
            ClientAction::Admit(newcomer) => {
                let member = self.member(newcomer);
                let (name, links) = (member.name, member.links);
                let witness = newcomer >= self.setup.service_host_count();
                let digest = token_digest(newcomer);
                self.send_request(
                    at,
                    action,
                    ClientRequest::Admit { digest, name, links, witness },
                );
            }
            ClientAction::Remove(node) => {
                // The administrator first checks that it has stopped.
                if self.hosts[node].daemon.is_none() {
                    let name = self.name(node);
                    self.client.removal_at = Some(self.now);
                    self.send_request(
                        any_host,
                        action,
                        ClientRequest::Remove { node: name, keys: None },
                    );
                }
            }
            ClientAction::Configure => {
                let edits = self.setup.edits();
                let configure = Configure { edits, ..Configure::default() };
                self.send_request(
                    any_host,
                    action,
                    ClientRequest::Change(Change::Configure(configure)),
                );
            }
            ClientAction::Change => {
                let command = self.random_attribute_write();
                self.send_request(any_host, action, command);
            }
            ClientAction::Score(host) => {
                let command = self.promotion_score_write(host);
                self.send_request(host, action, command);
            }
            ClientAction::Standby(node, on) => {
                let value = if on { NewValue::Set("on".into()) } else { NewValue::Unset };
                let node = self.hosts[node].id.to_string().into();
                self.send_request(
                    any_host,
                    action,
                    ClientRequest::Change(set_attribute_change(node, "standby".into(), value)),
                );
            }
            ClientAction::Write | ClientAction::Admin => {}
            ClientAction::Wait if self.has_bug(InjectedBug::SaysDoneAtOnce) => {
                self.check_idle_reply()
            }
            ClientAction::Wait => {
                self.send_request(any_host, action, ClientRequest::WaitIdle);
            }
            ClientAction::Leave(node) => {
                self.log(format!("* administrator: stop {}", self.name(node)));
                self.send_request(node, action, ClientRequest::Leave);
            }
            ClientAction::Fence(node) => {
                self.record_fence_request(node);
                self.allow_power_on(node);
                let target = self.name(node);
                let goal = rota_fencing::FenceGoal::Reboot;
                self.send_request(
                    any_host,
                    action,
                    ClientRequest::Fence { target, goal, by: "admin".into() },
                );
            }
            ClientAction::SwitchOff(node) => {
                self.record_power_off_request(node);
                self.log(format!("* administrator: off with {}", self.name(node)));
                if self.checker_bug == Some(crate::checker_bugs::CheckerBug::LosesPowerOffRequest) {
                    return self.record_power_off_ack(node, 0);
                }
                let (target, goal) = (self.name(node), rota_fencing::FenceGoal::Off);
                self.send_request(
                    any_host,
                    action,
                    ClientRequest::Fence { target, goal, by: "admin".into() },
                );
            }
            ClientAction::CancelFencing(node) => self.cancel_fence_request(any_host, node),
            ClientAction::Confirm(node) => {
                // The administrator first checks that it is off, and accepts no loss of committed changes.
                if self.hosts[node].boot.is_none() && !self.is_outdated_without_leader(any_host) {
                    let target = self.name(node);
                    self.send_request(
                        any_host,
                        action,
                        ClientRequest::Confirm { target, by: "admin".into() },
                    );
                }
            }
            ClientAction::Cleanup(which) => {
                let resources = self.setup.primitive_ids();
                let Some(resource) = resources.get(which).cloned() else { return };
                let filter = OperationFilter::Failed;
                let change = Change::ForgetOperations { resource, node: None, filter };
                self.send_request(any_host, action, ClientRequest::Change(change));
            }
        }
    }

    /// Whether a confirmation at this host would let it continue from an outdated Raft log.
    fn is_outdated_without_leader(&self, host: usize) -> bool {
        self.hosts[host].daemon.as_ref().map(|it| it.node.replica()).is_some_and(|replica| {
            replica.leader().is_none() && replica.applied_index().0 < self.checks.latest_table.index
        })
    }

    /// A write of an unused node attribute.
    fn random_attribute_write(&mut self) -> ClientRequest {
        let number = self.rng.next_u64();
        let node = self.rng.index(self.hosts.len());
        // Attributes are deleted with their node, and the first node is never removed.
        let node = if self.profile.members > 0 { 0 } else { node };
        ClientRequest::Change(set_attribute_change(
            self.hosts[node].id.to_string().into(),
            format!("note-{number:016x}").into(),
            NewValue::Set(format!("{}", self.now / MS).into()),
        ))
    }

    fn promotion_score_write(&self, host: usize) -> ClientRequest {
        ClientRequest::Change(Change::SetAttribute(AttributeChange {
            node: self.hosts[host].id.to_string().into(),
            name: "master-pg".into(),
            value: NewValue::Set(format!("{}", 10 + host).into()),
            lifetime: Lifetime::UntilReboot,
            kind: AttributeKind::Plain,
            set: None,
        }))
    }

    pub(crate) fn on_reply(&mut self, host_index: usize, request: RequestId, reply: &ClientReply) {
        let Some((_, action)) = self.client.pending_requests.remove(&request) else { return };
        let value = self.client.pending_writes.remove(&request);
        let responder = host_index;
        if action == ClientAction::Write {
            self.on_write_reply(request, !matches!(reply, ClientReply::Refused(_)));
        }
        match reply {
            ClientReply::Done(_) => {
                self.client.done.push(action.clone());
                self.on_request_succeeded(host_index, action, value);
            }
            ClientReply::Admitted { newcomer, members } => {
                let ClientAction::Admit(host_index) = action else { return };
                if self.client.configured {
                    self.on_node_readmitted(host_index, newcomer);
                } else if newcomer.id != self.hosts[host_index].id {
                    return self.record_violation(format!(
                        "{} was to be number {}",
                        newcomer.name, newcomer.id
                    ));
                }
                self.provision_keys(host_index, responder);
                self.hosts[host_index].disk.provisioned = true;
                self.hosts[host_index].disk.roster.clone_from(members);
                self.start_daemon(host_index);
                if self.client.configured {
                    return;
                }
                if host_index + 1 < self.hosts.len() {
                    self.schedule(500 * MS, SimEvent::Client(ClientAction::Token(host_index + 1)));
                } else {
                    self.schedule(self.settles, SimEvent::Client(ClientAction::Configure));
                }
            }
            ClientReply::Refused(why) => {
                self.log(format!("client at {}: {action:?} refused: {why}", self.name(host_index)));
                self.client.refused.push((action, why.clone()));
            }
            ClientReply::Idle => {
                self.client.done.push(action);
                self.check_idle_reply();
            }
        }
    }

    fn on_request_succeeded(
        &mut self,
        host_index: usize,
        action: ClientAction,
        value: Option<(Text, Text)>,
    ) {
        match action {
            ClientAction::Token(newcomer) => {
                self.schedule(0, SimEvent::Client(ClientAction::Admit(newcomer)))
            }
            ClientAction::Configure => self.client.configured = true,
            ClientAction::Remove(node) => self.on_node_removed(node),
            ClientAction::Fence(node) => self.allow_power_on(node),
            ClientAction::CancelFencing(node) => {
                self.log(format!("client at {}: {action:?} is taken", self.name(host_index)));
                self.allow_power_on(node);
            }
            ClientAction::SwitchOff(node) => {
                self.log(format!("client at {}: {action:?} is taken", self.name(host_index)));
                self.record_power_off_ack(node, host_index);
            }
            ClientAction::Change => {
                let applied = self.hosts[host_index]
                    .daemon
                    .as_ref()
                    .map_or(0, |daemon| daemon.node.replica().applied_index().0);
                if let Some((name, value)) = value {
                    self.record_sole_write(host_index, &name);
                    self.checks.record_acked_write(name, value, applied);
                }
            }
            ClientAction::Cleanup(which) => {
                let primitives = self.setup.primitive_ids();
                if let Some(resource) = primitives.get(which) {
                    self.record_cleanup(resource);
                }
                if which + 1 < primitives.len() {
                    self.schedule(0, SimEvent::Client(ClientAction::Cleanup(which + 1)));
                }
            }
            ClientAction::Admit(_)
            | ClientAction::Score(_)
            | ClientAction::Write
            | ClientAction::Admin
            | ClientAction::Standby(_, _)
            | ClientAction::Leave(_)
            | ClientAction::Confirm(_)
            | ClientAction::Wait => {}
        }
    }

    /// Creates and configures the cluster, as an administrator would.
    pub fn bootstrap(&mut self) {
        for host_index in 0..self.hosts.len() {
            self.power_on(host_index, SECOND);
        }
        self.start_preexisting_services();
        if self.hosts.len() > 1 {
            self.schedule(3 * SECOND, SimEvent::Client(ClientAction::Token(1)));
        } else {
            self.schedule(3 * SECOND, SimEvent::Client(ClientAction::Configure));
        }
        self.schedule(SECOND, SimEvent::Look);
    }
}

fn token_digest(newcomer: usize) -> [u8; 32] {
    [u8::try_from(newcomer).unwrap_or(u8::MAX); 32]
}

fn set_attribute_change(node: Text, name: Text, value: NewValue) -> Change {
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
pub fn host_name(host_index: usize) -> NodeName {
    NodeName::from(format!("n{}", host_index + 1).as_str())
}
