//! The local node's published state, and its steps from waiting to membership.

use std::collections::BTreeMap;
use std::thread;
use std::time::{Duration, Instant};

use super::cluster_address;
use super::election::{ElectionStep, next_step};
use super::position::Position;
use super::server::{LaunchedServer, Server, StartMode};
use super::state_attribute::{PublishedState, WaitingState};
use super::status::Status;
use crate::data_marker::DataState;
use crate::node_attributes;
use crate::ocf::{AgentCall, Failure, OcfCode, ResourceState};
use crate::state_file::StateFile;

/// How long a member may be outside the Primary component before the monitor fails. This covers Galera's view change,
/// which begins after 5 s of silence.
const NON_PRIMARY_GRACE: Duration = Duration::from_secs(10);

/// How long a promotion waits for the bootstrap to begin. All instances are promoted at once.
const BOOTSTRAP_START_TIMEOUT: Duration = Duration::from_secs(15);

/// How long a node waits for another node to finish connecting.
const CONNECT_TURN_TIMEOUT: Duration = Duration::from_secs(30);

/// How long a promotion waits for a bootstrap in progress. If the bootstrap node's agent was killed, it never reports
/// success, and recovery may have to wait until all promotions have ended.
const BOOTSTRAP_READY_TIMEOUT: Duration = Duration::from_secs(600);

/// The polling interval for the server's status and the other nodes' states.
const POLL_INTERVAL: Duration = Duration::from_millis(150);

/// How often the progress of a start is logged.
const PROGRESS_LOG_INTERVAL: Duration = Duration::from_secs(10);

/// The bootstrap node's promotion score. It is the highest, in case not all instances can be promoted at once.
const BOOTSTRAP_SCORE: u32 = 100;
const MEMBER_SCORE: u32 = 50;

/// What a waiting node can do now.
enum ElectionOutcome {
    /// Bootstrap the cluster.
    Bootstrap,
    /// Join a node that is running or about to run.
    Join,
    /// Wait for votes, which take a moment.
    AwaitVotes,
    /// The bootstrap election cannot proceed, for the given reason.
    Blocked(String),
}

/// The local Galera node: its database server and its published state.
pub struct Node<'a> {
    call: &'a AgentCall,
    /// The local database server.
    pub server: Server<'a>,
    state_file: StateFile,
    state_attribute: String,
}

impl<'a> Node<'a> {
    /// The local node for this call.
    ///
    /// # Errors
    /// If a parameter is missing.
    pub fn from_call(call: &'a AgentCall) -> Result<Self, Failure> {
        let resource = call.resource();
        let state_file = StateFile::for_resource(call, "galera");
        let state_attribute = format!("{resource}-galera");
        Ok(Self { call, server: Server::from_call(call)?, state_file, state_attribute })
    }

    /// The node's state from its local state file. The node attribute may be older.
    pub fn local_state(&self) -> Option<PublishedState> {
        self.state_file.read()?.parse().ok()
    }

    fn publish_state(&self, state: &PublishedState) -> Result<(), Failure> {
        self.state_file.write(&state.to_string())?;
        node_attributes::set_attribute(&self.state_attribute, &state.to_string())
    }

    /// Withdraws the promotion score and the published state. Errors are ignored, so that the server is stopped anyway.
    pub fn clear_attributes(&self) {
        node_attributes::log_and_ignore(node_attributes::clear_score_before_stop(self.call));
        node_attributes::log_and_ignore(node_attributes::delete_before_stop(
            self.call,
            &self.state_attribute,
        ));
    }

    /// Removes the local state file.
    pub fn remove_state_file(&self) -> Result<(), Failure> {
        self.state_file.remove()
    }

    /// Publishes the data's position and enters the waiting state.
    pub fn enter_waiting(&self) -> Result<(), Failure> {
        let position = match self.server.position() {
            Ok(position) => position,
            Err(error) if error.is_corruption && self.is_cluster_running()? => {
                eprintln!(
                    "{}; a state transfer from another node will replace this node's damaged \
                     database",
                    error.cause
                );
                Position::Damaged
            }
            Err(error) => return Err(error.cause),
        };
        let waiting = WaitingState::new(position);
        eprintln!(
            "this node reports its last Galera transaction (cluster UUID and sequence number) as {}",
            waiting.position
        );
        let state = PublishedState::Waiting(waiting).to_string();
        self.state_file.write(&state)?;
        // If this fails, the next election step publishes the state.
        node_attributes::log_and_ignore(node_attributes::set_attribute(
            &self.state_attribute,
            &state,
        ));
        Ok(())
    }

    /// Reads the other nodes' states, votes, and sets or withdraws the promotion score. Waits only for votes, and at
    /// most for `timeout`.
    pub fn run_election(&self, timeout: Duration) -> Result<(), Failure> {
        let started_at = Instant::now();
        loop {
            match self.election_step()? {
                ElectionOutcome::Bootstrap => {
                    return node_attributes::set_promotion_score(self.call, BOOTSTRAP_SCORE);
                }
                ElectionOutcome::Join => {
                    return node_attributes::set_promotion_score(self.call, MEMBER_SCORE);
                }
                ElectionOutcome::AwaitVotes if started_at.elapsed() < timeout => {
                    thread::sleep(POLL_INTERVAL)
                }
                ElectionOutcome::AwaitVotes => {
                    return node_attributes::clear_promotion_score(self.call);
                }
                ElectionOutcome::Blocked(reason) => {
                    eprintln!(
                        "Galera is not started yet: {reason}. To bootstrap anyway, choose the \
                         node with the newest data: rota compat attrd_updater -n {} -U yes -N \
                         NODE",
                        self.force_bootstrap_attribute()
                    );
                    return node_attributes::clear_promotion_score(self.call);
                }
            }
        }
    }

    /// Runs one step of the bootstrap election, and publishes this node's vote or new candidacy token.
    fn election_step(&self) -> Result<ElectionOutcome, Failure> {
        let mut own = self.local_waiting_state()?;
        let me = self.call.node();
        let mut states = self.published_states()?;
        let known = states.insert(me.clone(), PublishedState::Waiting(own.clone()));
        // The attribute may have been lost in a restart of the cluster manager.
        if known.as_ref() != states.get(&me) {
            self.publish_state(&PublishedState::Waiting(own.clone()))?;
        }
        match next_step(&me, &cluster_address::configured_nodes(self.call)?, &states) {
            ElectionStep::Bootstrap => return Ok(ElectionOutcome::Bootstrap),
            ElectionStep::Join => return Ok(ElectionOutcome::Join),
            ElectionStep::AwaitVotes => return Ok(ElectionOutcome::AwaitVotes),
            // Reread the bootstrap override, which the administrator may set or withdraw at any time.
            ElectionStep::Wait(reason) => match self.is_bootstrap_forced()? {
                is_forced if is_forced == own.is_bootstrap_forced => {
                    return Ok(ElectionOutcome::Blocked(reason));
                }
                is_forced => own.is_bootstrap_forced = is_forced,
            },
            ElectionStep::Vote(token) => own.voted_token = Some(token),
            ElectionStep::RenewToken => {
                own = WaitingState {
                    is_bootstrap_forced: own.is_bootstrap_forced,
                    ..WaitingState::new(own.position)
                }
            }
        }
        self.publish_state(&PublishedState::Waiting(own))?;
        Ok(ElectionOutcome::AwaitVotes)
    }

    fn published_states(&self) -> Result<BTreeMap<String, PublishedState>, Failure> {
        let states = node_attributes::query_all_nodes(&self.state_attribute)?.into_iter();
        Ok(states.filter_map(|(node, state)| Some((node, state.parse().ok()?))).collect())
    }

    /// The attribute with which the administrator chooses the bootstrap node.
    fn force_bootstrap_attribute(&self) -> String {
        format!("{}-found", self.call.resource())
    }

    fn is_bootstrap_forced(&self) -> Result<bool, Failure> {
        let overrides = node_attributes::query_all_nodes(&self.force_bootstrap_attribute())?;
        Ok(overrides.get(&self.call.node()).is_some_and(|value| value == "yes"))
    }

    /// Joins or bootstraps the Galera cluster.
    pub fn join_or_bootstrap(&self) -> Result<(), Failure> {
        let started_at = Instant::now();
        loop {
            let reason = match self.election_step()? {
                ElectionOutcome::Bootstrap => return self.bootstrap(),
                ElectionOutcome::Join if self.is_cluster_running()? => return self.join(),
                ElectionOutcome::Join
                    if self.any_peer_in_state(&PublishedState::Bootstrapping)? =>
                {
                    if started_at.elapsed() >= BOOTSTRAP_READY_TIMEOUT
                        || self.call.time_left().is_zero()
                    {
                        return Err(Failure::generic(
                            "the node that bootstraps the Galera cluster is not ready yet",
                        ));
                    }
                    thread::sleep(POLL_INTERVAL);
                    continue;
                }
                ElectionOutcome::Join => "the Galera bootstrap has not started".to_owned(),
                ElectionOutcome::AwaitVotes => {
                    "the nodes have not yet agreed on which of them bootstraps".to_owned()
                }
                ElectionOutcome::Blocked(reason) => reason,
            };
            if started_at.elapsed() >= BOOTSTRAP_START_TIMEOUT {
                return Err(Failure::generic(format!(
                    "there is no Galera cluster to join: {reason}"
                )));
            }
            thread::sleep(POLL_INTERVAL);
        }
    }

    /// Whether there is a cluster that can be joined.
    pub fn is_cluster_running(&self) -> Result<bool, Failure> {
        self.any_peer_in_state(&PublishedState::Serving)
    }

    fn any_peer_in_state(&self, wanted: &PublishedState) -> Result<bool, Failure> {
        let me = self.call.node();
        Ok(self.published_states()?.iter().any(|(node, state)| *node != me && state == wanted))
    }

    fn bootstrap(&self) -> Result<(), Failure> {
        let own = self.local_waiting_state()?;
        self.publish_state(&PublishedState::Bootstrapping)?;
        eprintln!("bootstrapping the Galera cluster from the data of {}", own.position);
        let mode = if own.is_bootstrap_forced {
            StartMode::BootstrapNewHistory
        } else {
            StartMode::Bootstrap
        };
        let started = self.server.start(mode, &own.position);
        self.unpublish_on_failure(started.and_then(|mut server| {
            while !self.is_synced(&mut server)? {
                thread::sleep(POLL_INTERVAL);
            }
            Ok(())
        }))?;
        self.record_synced();
        Ok(())
    }

    /// Records and publishes that the server is synced.
    fn record_synced(&self) {
        node_attributes::log_and_ignore(self.server.data_marker.write(DataState::Served));
        node_attributes::log_and_ignore(self.publish_serving());
    }

    /// Withdraws the published state if the bootstrap server has exited, so that other nodes stop waiting.
    fn unpublish_on_failure(&self, result: Result<(), Failure>) -> Result<(), Failure> {
        if result.is_err() && self.server.has_exited() {
            node_attributes::log_and_ignore(node_attributes::delete_attribute(
                &self.state_attribute,
            ));
        }
        result
    }

    fn publish_serving(&self) -> Result<(), Failure> {
        self.publish_state(&PublishedState::Serving)?;
        self.clear_forced_bootstrap()
    }

    /// Clears the administrator's override, which would be wrong for the next bootstrap.
    fn clear_forced_bootstrap(&self) -> Result<(), Failure> {
        if self.is_bootstrap_forced()? {
            node_attributes::delete_attribute(&self.force_bootstrap_attribute())
        } else {
            Ok(())
        }
    }

    fn join(&self) -> Result<(), Failure> {
        let own = self.local_waiting_state()?;
        self.await_connect_turn(&own)?;
        let started = self.server.start(StartMode::Join, &own.position);
        let joined = started.and_then(|server| self.wait_until_synced(server));
        // Other nodes must not wait for a node that failed to join.
        joined.inspect_err(|_| {
            node_attributes::log_and_ignore(node_attributes::delete_attribute(
                &self.state_attribute,
            ))
        })?;
        self.record_synced();
        Ok(())
    }

    fn wait_until_synced(&self, mut server: LaunchedServer<'_>) -> Result<(), Failure> {
        let (mut is_connected, mut reported) = (false, Instant::now());
        while !self.is_synced(&mut server)? {
            if !is_connected && server.is_connected() {
                is_connected = true;
                node_attributes::log_and_ignore(self.publish_state(&PublishedState::Joining));
            }
            if reported.elapsed() >= PROGRESS_LOG_INTERVAL {
                reported = Instant::now();
                eprintln!("{}", server.progress());
                if matches!(self.is_cluster_running(), Ok(false)) {
                    return Err(Failure::generic(
                        "the Galera cluster stopped while this node was joining it",
                    ));
                }
            }
            thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }

    /// Waits until no other server is connecting, then publishes that this one is. Galera delays one of two
    /// simultaneous connections by 5 s or more, so the wait is limited: a much longer one would gain nothing.
    fn await_connect_turn(&self, own: &WaitingState) -> Result<(), Failure> {
        let started_at = Instant::now();
        let me = self.call.node();
        let connecting = |states: BTreeMap<String, PublishedState>| {
            states
                .into_iter()
                .find(|(node, state)| *node != me && *state == PublishedState::Connecting)
        };
        while started_at.elapsed() < CONNECT_TURN_TIMEOUT {
            if !self.is_cluster_running()? {
                return Err(Failure::generic(
                    "the Galera cluster stopped while this node was joining it",
                ));
            }
            if connecting(self.published_states()?).is_none() {
                self.publish_state(&PublishedState::Connecting)?;
                // If several nodes claimed the turn at once, the first by name proceeds.
                if connecting(self.published_states()?).is_none_or(|(other, _)| me < other) {
                    return Ok(());
                }
                self.publish_state(&PublishedState::Waiting(own.clone()))?;
            }
            thread::sleep(POLL_INTERVAL);
        }
        self.publish_state(&PublishedState::Connecting)
    }

    fn local_waiting_state(&self) -> Result<WaitingState, Failure> {
        match self.local_state() {
            Some(PublishedState::Waiting(own)) => Ok(own),
            _ => Err(Failure::generic(
                "the Galera resource must be started on this node before it can join or bootstrap",
            )),
        }
    }

    /// Whether the started server is synced. A refused login counts as synced, because the server does not respond at
    /// all until it is.
    fn is_synced(&self, server: &mut LaunchedServer<'_>) -> Result<bool, Failure> {
        if matches!(self.server.status(), Ok(Status::Synced | Status::QueryRefused(_))) {
            return Ok(true);
        }
        if let Some(why) = server.exit_reason() {
            return Err(Failure::generic(format!("the database server exited: {why}")));
        }
        if self.call.time_left().is_zero() {
            let reason = format!(
                "the server did not become ready within the promote timeout: {}",
                server.progress()
            );
            return Err(Failure::generic(reason));
        }
        Ok(false)
    }

    /// Checks that the server is a working member, tolerating a brief interruption during a view change.
    pub fn check_membership(&self) -> Result<ResourceState, Failure> {
        let started_at = Instant::now();
        let timeout = NON_PRIMARY_GRACE.min(self.call.time_left());
        let mut can_be_joined = true;
        let mut attempts = 0;
        loop {
            attempts += 1;
            let reason = match self.server.status() {
                Ok(Status::Synced | Status::Donor) => {
                    // The server may have been started by an agent version that wrote no marker.
                    node_attributes::log_and_ignore(
                        self.server.data_marker.write(DataState::Served),
                    );
                    node_attributes::log_and_ignore(self.republish_serving());
                    return Ok(ResourceState::Promoted);
                }
                // Report a refused login as degraded, so that a password change does not stop every server.
                Ok(Status::QueryRefused(why)) => {
                    node_attributes::log_and_ignore(self.republish_serving());
                    return Ok(ResourceState::DegradedPromoted(format!(
                        "could not check whether the server is in the primary component: \
                             set check_user and check_passwd ({why})"
                    )));
                }
                Ok(Status::NotMember(detail)) => {
                    if std::mem::take(&mut can_be_joined) {
                        node_attributes::log_and_ignore(node_attributes::delete_attribute(
                            &self.state_attribute,
                        ));
                    }
                    format!("the server is not a member of the Galera cluster: {detail}")
                }
                Err(failure) => failure.reason,
            };
            // Retry after one slow response if there is time.
            let may_retry =
                attempts < 2 && self.call.time_left() > NON_PRIMARY_GRACE + POLL_INTERVAL;
            if started_at.elapsed() >= timeout && !may_retry || self.server.has_exited() {
                return Err(Failure::new(OcfCode::FailedPromoted, reason));
            }
            thread::sleep(POLL_INTERVAL);
        }
    }

    /// Withdraws the published state.
    pub fn unpublish_state(&self) -> Result<(), Failure> {
        node_attributes::delete_attribute(&self.state_attribute)
    }

    /// Republishes the serving state if it was lost, and clears a leftover bootstrap override.
    fn republish_serving(&self) -> Result<(), Failure> {
        if self.published_states()?.get(&self.call.node()) == Some(&PublishedState::Serving) {
            return self.clear_forced_bootstrap();
        }
        self.publish_serving()
    }
}
