//! The local broker's startup and its maintenance of the RabbitMQ cluster.

mod joining;

use std::collections::BTreeMap;
use std::process::Child;
use std::thread;
use std::time::{Duration, Instant};

use super::formation::{
    FormationStep, PublishedState, next_step, removed_members, unknown_members,
};
use super::meta::START_TIMEOUT_SECS;
use super::queue_replicas;
use super::server::{AmqpStatus, Server};
use crate::data_marker::DataState;
use crate::node_attributes;
use crate::ocf::{AgentCall, Failure};
use crate::process::run_checked;
use crate::state_file::StateFile;

/// How long a start waits for instances that start concurrently. It is short, because other starts may be ordered after
/// this one.
const PEER_START_WAIT: Duration = Duration::from_secs(5);

/// How long a server may run without listening. Besides booting, this happens while it waits for the nodes that stopped
/// last (it gives up after 5 min), and in a minority partition.
const LISTEN_TIMEOUT: Duration = Duration::from_secs(START_TIMEOUT_SECS as u64);

/// The polling interval during a start.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// The node's phase, as recorded in its state file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Phase {
    /// The node has no data, and its server stays stopped until it can join or bootstrap a cluster.
    Waiting,
    /// The server was started without data, to join a cluster.
    Joining,
    /// The server is not listening. The state file's mtime is when it started or stopped listening.
    Booting,
    /// The server has answered an AMQP connection.
    Serving,
}

impl Phase {
    fn as_str(self) -> &'static str {
        match self {
            Self::Waiting => "waits",
            Self::Joining => "joins",
            Self::Booting => "boots",
            Self::Serving => "serves",
        }
    }
}

/// The local RabbitMQ node: its server and its published state.
pub struct Node<'a> {
    call: &'a AgentCall,
    /// The local RabbitMQ server.
    pub server: Server<'a>,
    state_file: StateFile,
    state_attribute: String,
}

impl<'a> Node<'a> {
    /// The local node for this call.
    pub fn from_call(call: &'a AgentCall) -> Result<Self, Failure> {
        let resource = call.resource();
        let state_file = StateFile::for_resource(call, "rabbitmq");
        let state_attribute = format!("{resource}-rabbitmq");
        Ok(Self { call, server: Server::from_call(call)?, state_file, state_attribute })
    }

    /// The current phase, or `None` if the resource is not started.
    pub fn phase(&self) -> Option<Phase> {
        let text = self.state_file.read()?;
        let all = [Phase::Waiting, Phase::Joining, Phase::Booting, Phase::Serving];
        all.into_iter().find(|phase| phase.as_str() == text)
    }

    fn enter_phase(&self, phase: Phase) -> Result<(), Failure> {
        self.state_file.write(phase.as_str())
    }

    /// Removes the local state file.
    pub fn remove_state_file(&self) -> Result<(), Failure> {
        self.state_file.remove()
    }

    fn published_states(&self) -> Result<BTreeMap<String, PublishedState>, Failure> {
        let states = node_attributes::query_all_nodes(&self.state_attribute)?.into_iter();
        Ok(states
            .filter_map(|(node, state)| Some((node, PublishedState::parse(&state)?)))
            .collect())
    }

    /// Publishes the state if it has changed. A serving node appends its member list.
    fn publish_state(&self, state: PublishedState) -> Result<(), Failure> {
        let mut text = state.as_str().to_owned();
        if state == PublishedState::Serving {
            text = [vec![text], self.members()?].concat().join(",");
        }
        if node_attributes::query_all_nodes(&self.state_attribute)?.get(&self.call.node())
            == Some(&text)
        {
            return Ok(());
        }
        node_attributes::set_attribute(&self.state_attribute, &text)
    }

    /// Withdraws the published state. Errors are ignored, so that the server is stopped anyway.
    pub fn unpublish_state(&self) {
        node_attributes::log_and_ignore(node_attributes::delete_before_stop(
            self.call,
            &self.state_attribute,
        ));
    }

    fn broker_nodes(&self) -> Result<Vec<String>, Failure> {
        let Some(nodes) = self.call.param("nodes") else { return node_attributes::cluster_nodes() };
        Ok(nodes.split([',', ' ']).filter(|node| !node.is_empty()).map(str::to_owned).collect())
    }

    /// The brokers that report that they accept clients; none if the cluster manager does not answer.
    pub fn serving_brokers(&self) -> Vec<String> {
        let states = self.published_states().unwrap_or_default().into_iter();
        let serving = states.filter(|(_, state)| *state == PublishedState::Serving);
        serving.map(|(node, _)| Server::node_name_for(&node)).collect()
    }

    /// Whether the RabbitMQ cluster has two brokers, and is not about to get more.
    pub fn has_two_brokers(&self) -> bool {
        let is_pair = |names: Result<Vec<String>, Failure>| names.is_ok_and(|all| all.len() == 2);
        is_pair(self.members()) && is_pair(self.broker_nodes())
    }

    /// Starts the server, unless the node has no data and cannot yet join or bootstrap a cluster.
    pub fn launch(&self) -> Result<LaunchOutcome, Failure> {
        // With its disk unmounted, the node would look empty and be removed, along with the queues that only it has.
        self.server.data_marker().check_disk_mounted()?;
        let me = self.call.node();
        let members = self.members()?;
        if members.is_empty() {
            self.server.check_not_renamed()?;
        }
        let is_failed_join = self.is_failed_join(&members)?;
        let (state, phase, peers) = if members.is_empty() || is_failed_join {
            self.publish_state(PublishedState::Empty)?;
            let mut states = self.published_states()?;
            states.insert(me.clone(), PublishedState::Empty);
            match next_step(&me, &self.broker_nodes()?, &states) {
                FormationStep::Bootstrap => {
                    self.server.data_marker().remove()?;
                    (PublishedState::Bootstrapping, Phase::Booting, vec![me])
                }
                FormationStep::Join(peers) => {
                    if is_failed_join {
                        self.move_database_aside(&peers)?;
                    }
                    self.remove_stale_membership()?;
                    self.server.data_marker().write(DataState::Joins)?;
                    (PublishedState::Member, Phase::Joining, peers)
                }
                FormationStep::AwaitBootstrap => return Ok(LaunchOutcome::AwaitingBootstrap),
                FormationStep::Wait(reason) => return Ok(LaunchOutcome::Blocked(reason)),
            }
        } else {
            self.check_not_separate_cluster(&members)?;
            (PublishedState::Member, Phase::Booting, vec![me])
        };
        self.publish_state(state)?;
        self.enter_phase(phase)?;
        Ok(LaunchOutcome::Started(self.server.start(&peers)?))
    }

    /// The cluster's members, or none if the node has no data. Until Khepri has been queried, all possible members.
    fn members(&self) -> Result<Vec<String>, Failure> {
        let database = self.server.database();
        let members = database.members()?;
        if members.is_empty() && database.is_khepri() {
            return Ok(self
                .broker_nodes()?
                .iter()
                .map(|node| Server::node_name_for(node))
                .collect());
        }
        Ok(members)
    }

    /// Queries and saves Khepri's member list, which costs a second of CPU time.
    fn refresh_members(&self) -> Result<(), Failure> {
        let database = self.server.database();
        if !database.is_khepri() {
            return Ok(());
        }
        let mut tool = Server::cli_command("rabbitmqctl");
        tool.args(["-q", "eval", "rabbit_nodes:list_members()."]);
        let output = run_checked(&mut tool, self.call.time_left())?;
        let listed = output.rsplit_once('[').map(|(_, members)| format!("[{members}"));
        let listed = listed.ok_or_else(|| {
            Failure::generic(format!(
                "could not read RabbitMQ's member list from this output: {output}"
            ))
        })?;
        database.save_members(&listed).map_err(|error| Failure::generic(error.to_string()))
    }

    /// Refreshes Khepri's member list if a serving node is missing from it.
    fn refresh_members_if_stale(&self) -> Result<(), Failure> {
        if !self.server.database().is_khepri() {
            return Ok(());
        }
        let listed = self.server.database().members()?;
        let mut states = self.published_states()?.into_iter();
        let is_new = |node: &str| !listed.contains(&Server::node_name_for(node));
        let is_stale = listed.is_empty()
            || states.any(|(node, state)| state == PublishedState::Serving && is_new(&node));
        if is_stale { self.refresh_members() } else { Ok(()) }
    }

    /// Starts the server and waits until it responds or is known to be waiting for other brokers.
    pub fn start(&self) -> Result<(), Failure> {
        let started_at = Instant::now();
        self.enter_phase(Phase::Waiting)?;
        let mut child = None;
        while self.server.amqp_status()? != AmqpStatus::Serving {
            let missing = match &mut child {
                Some(child) => {
                    self.check_child_running(child)?;
                    self.describe_missing_members().unwrap_or_default()
                }
                None => match self.launch()? {
                    LaunchOutcome::Started(launched) => {
                        child = Some(launched);
                        None
                    }
                    LaunchOutcome::AwaitingBootstrap => None,
                    LaunchOutcome::Blocked(reason) => Some(reason),
                },
            };
            if let Some(reason) = missing.filter(|_| started_at.elapsed() >= PEER_START_WAIT) {
                eprintln!("RabbitMQ is waiting for other brokers: {reason}");
                return Ok(());
            }
            if self.call.time_left().is_zero() {
                return Err(Failure::generic(
                    "the RabbitMQ server did not answer within the start timeout",
                ));
            }
            thread::sleep(POLL_INTERVAL);
        }
        self.maintain_membership()
    }

    fn check_child_running(&self, child: &mut Child) -> Result<(), Failure> {
        match child.try_wait() {
            Ok(Some(status)) => {
                let log = self.call.required_param("log")?;
                Err(Failure::generic(format!("the RabbitMQ server exited, {status}: see {log}")))
            }
            _ => Ok(()),
        }
    }

    /// Names the members that are not started, if no broker is serving. No broker can then start without those that
    /// stopped last.
    fn describe_missing_members(&self) -> Result<Option<String>, Failure> {
        let states = self.published_states()?;
        if states.values().any(|state| *state == PublishedState::Serving) {
            return Ok(None);
        }
        let started: Vec<String> = states.into_keys().collect();
        let missing = unknown_members(&self.members()?, &started);
        Ok((!missing.is_empty()).then(|| format!("{} is not started", missing.join(", "))))
    }

    /// Maintenance while the server is serving: publishes the state and removes members that have left the cluster.
    pub fn maintain_membership(&self) -> Result<(), Failure> {
        let (phase, marker) = (self.phase(), self.server.data_marker());
        if phase != Some(Phase::Serving) {
            self.server.check_datadir()?;
        }
        // A marker that cannot be read or written must not stop a working server.
        let mut data_state = marker.read().unwrap_or_default();
        if phase == Some(Phase::Joining) || data_state == Some(DataState::Joins) {
            self.refresh_members()?;
            self.check_has_joined()?;
            data_state = Some(DataState::Grows);
        } else {
            // Check again for a separate cluster: after a full outage, this node may have started before the others.
            if let (Ok(members), Ok(_)) = (self.members(), self.published_states()) {
                self.check_not_separate_cluster(&members)?;
            }
            let was_serving = phase == Some(Phase::Serving);
            node_attributes::log_and_ignore(if was_serving {
                self.refresh_members_if_stale()
            } else {
                self.refresh_members()
            });
        }
        node_attributes::log_and_ignore(marker.write(data_state.unwrap_or(DataState::Served)));
        if data_state == Some(DataState::Grows) {
            node_attributes::log_and_ignore(queue_replicas::start_grow_task(self.call));
        }
        if phase != Some(Phase::Serving) {
            self.enter_phase(Phase::Serving)?;
        }
        if let Err(error) = self.server.database().back_up_members() {
            eprintln!("could not save a copy of RabbitMQ's member list: {error}");
        }
        node_attributes::log_and_ignore(
            self.publish_state(PublishedState::Serving).and_then(|()| self.forget_removed_nodes()),
        );
        Ok(())
    }

    /// Removes members that are no longer cluster nodes. Only the first serving node does this.
    fn forget_removed_nodes(&self) -> Result<(), Failure> {
        let serving = self
            .published_states()?
            .into_iter()
            .find(|(_, state)| *state == PublishedState::Serving);
        if serving.is_some_and(|(first, _)| first != self.call.node()) {
            return Ok(());
        }
        let removed = removed_members(&self.members()?, &node_attributes::cluster_nodes()?);
        for member in &removed {
            eprintln!("{member} is no longer a cluster node; removing it from RabbitMQ");
            let mut tool = Server::cli_command("rabbitmqctl");
            run_checked(tool.args(["forget_cluster_node", member]), self.call.time_left())?;
        }
        if removed.is_empty() { Ok(()) } else { self.refresh_members() }
    }

    /// Explains why a running server is not listening.
    ///
    /// # Errors
    /// If the server has not been listening for longer than the start timeout.
    pub fn check_listen_timeout(&self) -> Result<String, Failure> {
        if !matches!(self.phase(), Some(Phase::Booting | Phase::Joining)) {
            node_attributes::log_and_ignore(self.publish_state(PublishedState::Member));
            self.enter_phase(Phase::Booting)?;
            let why = "the RabbitMQ server no longer accepts connections: it may be partitioned \
                 from the other brokers";
            return Ok(why.to_owned());
        }
        let since = self.state_file.modified_at()?;
        if since.elapsed().unwrap_or_default() >= LISTEN_TIMEOUT {
            return Err(Failure::generic(
                "the RabbitMQ server is running but has not accepted connections for an hour",
            ));
        }
        let missing = self.describe_missing_members().unwrap_or_default();
        Ok(missing.map_or_else(
            || "the RabbitMQ server does not accept connections yet".to_owned(),
            |missing| format!("the RabbitMQ server is waiting for other brokers: {missing}"),
        ))
    }
}

/// The result of a launch attempt.
pub enum LaunchOutcome {
    /// The server is started.
    Started(Child),
    /// Another node is bootstrapping the cluster.
    AwaitingBootstrap,
    /// The node may have to wait for a long time, for this reason.
    Blocked(String),
}
