//! A cluster member's handling of remote and guest nodes.
//!
//! Every member acts as a [`gateway`], and runs [`network_checks`] against all remote nodes. The DC's [`supervisor`]
//! combines the members' observations and decides the response to a loss. Only changes enter the Raft log.

mod gateway;
mod gateway_ranking;
mod maintenance;
mod network_checks;
mod report_validation;
mod settings;
mod stop_order;
mod supervisor;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rota_cib::remote::MANAGEMENT_NETWORK;
use rota_execution::executor::remote::{DownstreamMessage, IDLE_TIMEOUT, PING_INTERVAL};
use rota_types::{BootId, Moment, NodeId, NodeName, Text};

use crate::cib;
use crate::consensus::proposals::ProposalPurpose;
use crate::context::Context;
use crate::event::Output;
use crate::peers::{Evidence, Suspicion};
use crate::protocol::entry::{Entry, ExecutorEvent};
use crate::protocol::message::Message;
use crate::protocol::remote::{RemoteEvent, RemoteReachability};
use crate::protocol::stream::{CheckTarget, StreamEvent, StreamId};
use crate::state::{ClusterState, RemoteChange};
use crate::table::Key;
use gateway::Gateway;
use gateway_ranking::GatewayPreferences;
pub(crate) use maintenance::Maintenance;
use network_checks::NetworkChecks;
use settings::RemoteSettings;
use supervisor::{Supervisor, SupervisorInput};

/// How often maintenance settings are evaluated without an edit, because rules can depend on the time.
const MAINTENANCE_RECHECK: Duration = Duration::from_secs(60);

/// What a member knows about remote nodes beyond the cluster state, for the status.
#[derive(Clone, Debug, Default)]
pub(crate) struct RemoteObservations {
    /// This member's network checks that do not work.
    pub blocked_checks: Vec<CheckTarget>,
    /// The recovered nodes that their `reconnect_interval` keeps out.
    pub kept_out: Vec<NodeId>,
}

/// An event for [`Remotes::step`].
pub(crate) enum Input<'a> {
    /// Does the work that is due.
    Advance,
    /// This node has become the DC of a new term.
    Elected,
    /// This node is not the DC.
    Deposed,
    Stream(StreamId, StreamEvent),
    /// Whether each target of the network checks has answered.
    NetworksChecked(&'a [bool]),
    /// A member's report to the DC on which remote nodes it reaches.
    Observed(NodeId, RemoteReachability),
    /// An entry was applied, and has changed these rows of the instance table.
    Applied(&'a Entry, &'a [Key]),
    /// The sessions that this gateway proposed are committed.
    SessionsCommitted,
    NodeChanged(NodeId, RemoteChange),
    NodeFenced(NodeId),
    /// A snapshot has replaced the state.
    Restored,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Phase {
    /// This member relays sessions and checks networks.
    #[default]
    Gateway,
    /// This member is the DC, so it also enrols remote nodes and decides which are lost.
    Supervising,
}

/// This node's part in running remote nodes.
#[derive(Default)]
pub(crate) struct Remotes {
    phase: Phase,
    configuration: RemoteSettings,
    preferences: GatewayPreferences,
    gateway: Gateway,
    checks: NetworkChecks,
    supervisor: Supervisor,
    next_round_at: Moment,
    /// Whether the configuration was edited since the last periodic check of the remote nodes.
    is_edited: bool,
    /// Whether the configuration may define remote nodes that are not yet registered in the Raft log.
    needs_enrolment: bool,
    /// Whether this DC still waits for hosts after its election.
    awaits_hosts: bool,
    next_maintenance_check: Moment,
    has_overdue_stops: bool,
}

impl Remotes {
    /// The entry point for all events. `is_current` says that this node has quorum and is not diverged.
    pub fn step(&mut self, input: Input<'_>, is_current: bool, cx: &mut Context) {
        match input {
            Input::Advance => self.advance(is_current, cx),
            Input::Elected => {
                self.supervisor =
                    Supervisor::new(cx.state.view.members.len() <= 1 && !cx.is_member());
                (self.phase, self.awaits_hosts) = (Phase::Supervising, true);
            }
            Input::Deposed => (self.phase, self.awaits_hosts) = (Phase::Gateway, false),
            // Close the stream without a refusal, which could be wrong because this node's state may be stale.
            Input::Stream(stream, StreamEvent::Opened { .. }) if !is_current => {
                cx.outputs.push(Output::Remote { stream, message: DownstreamMessage::Close });
            }
            Input::Stream(stream, event) => {
                self.read_configuration(cx);
                self.with_gateway(cx, |gateway, context| {
                    gateway.handle_event(stream, event, context)
                });
            }
            Input::NetworksChecked(answered) => self.report_checks(answered, cx),
            Input::Observed(member, observation) => self.supervisor.observe(member, observation),
            Input::Applied(..) if cx.state.remotes().len() == 0 => {}
            Input::Applied(entry, rows) => {
                let report = if let Entry::Report(report) = entry { Some(&**report) } else { None };
                self.with_gateway(cx, |gateway, context| {
                    gateway.forward_rows(rows, report, context)
                });
            }
            Input::SessionsCommitted => {
                let term = cx.replica.term();
                self.with_gateway(cx, |gateway, context| gateway.batch_committed(term, context));
            }
            Input::NodeChanged(node, change) => self.node_changed(node, change, cx),
            Input::NodeFenced(node) => {
                self.with_gateway(cx, |gateway, context| gateway.close_if_ended(node, context))
            }
            Input::Restored => {
                self.with_gateway(cx, Gateway::close_all);
                self.configuration = RemoteSettings::default();
            }
        }
    }

    /// Whether remote nodes are about to be enrolled or to connect. The scheduler would treat them as absent.
    pub const fn delays_scheduling(&self) -> bool {
        self.needs_enrolment || self.awaits_hosts
    }

    /// Has the nodes of this gateway stop the resources whose tickets are lost, if the DC cannot.
    pub fn send_overdue_stops(
        &mut self,
        overdue: &BTreeMap<NodeId, BTreeSet<Text>>,
        cx: &mut Context,
    ) {
        if std::mem::replace(&mut self.has_overdue_stops, !overdue.is_empty())
            || !overdue.is_empty()
        {
            self.gateway.send_overdue_stops(overdue, &mut cx.outputs);
        }
    }

    /// The remote hosts that have stopped answering, but are not being recovered yet; none unless this node is the DC.
    pub fn suspects(&self) -> impl Iterator<Item = NodeId> {
        self.supervisor.silent_hosts().filter(|_| self.phase == Phase::Supervising)
    }

    /// Ends the wait for the suspects that their fence devices report as off, and returns them.
    pub fn weigh_evidence(&mut self, powered_off: &BTreeSet<NodeId>) -> Vec<(NodeId, Suspicion)> {
        let dead = powered_off.iter().filter(|node| self.supervisor.confirm_death(**node));
        dead.map(|node| (*node, Suspicion::Confirmed(Evidence::PoweredOff))).collect()
    }

    pub fn observations(&self, cx: &Context) -> RemoteObservations {
        let kept_out = cx.state.remotes().filter(|remote| {
            remote.loss.is_some()
                && self.configuration.definition_of(remote).is_some_and(|it| {
                    remote.reconnect_delay_s(it.reconnect_interval, cx.now.wall) > 0
                })
        });
        RemoteObservations {
            blocked_checks: self.checks.blocked(&cx.state).cloned().collect(),
            kept_out: kept_out.map(|it| it.node.id).collect(),
        }
    }

    /// Whether a remote node still responds, as far as the DC knows.
    pub fn is_alive(&self, name: &NodeName, state: &ClusterState) -> bool {
        state
            .remote_named(name)
            .is_some_and(|it| self.supervisor.is_alive(it, state, &self.configuration))
    }

    /// A responding remote node's boot ID and loss detection time; see [`crate::Node::remote_boot`].
    pub fn responding_boot(
        &self,
        node: NodeId,
        state: &ClusterState,
    ) -> Option<(BootId, Duration)> {
        let session = state
            .incarnation_of(node)
            .filter(|_| !self.checks.is_failing(node, MANAGEMENT_NETWORK))?;
        Some((
            session.boot,
            2 * IDLE_TIMEOUT + PING_INTERVAL * self.configuration.timeout_of(state.remote(node)?),
        ))
    }

    fn with_gateway(
        &mut self,
        cx: &mut Context,
        act: impl FnOnce(&mut Gateway, &mut gateway::GatewayContext<'_>),
    ) {
        let mut entries = Vec::new();
        let mut context = gateway::GatewayContext {
            me: cx.config.me,
            now: cx.now,
            state: &cx.state,
            settings: &self.configuration,
            preferences: &self.preferences,
            checks: &self.checks,
            is_fencing_enabled: &|| {
                rota_scheduler::is_fencing_enabled(&cx.state.cib, cx.now.wall, &cx.zone)
            },
            is_cluster_stopping: &|| {
                cx.state.roster.keys().any(|it| cib::has_shutdown_request(&cx.state.cib, *it))
                    && rota_scheduler::lifecycle::is_cluster_stopping(
                        &cx.state.cib,
                        cx.now.wall,
                        &cx.zone,
                    )
            },
            outputs: &mut cx.outputs,
            entries: &mut entries,
        };
        act(&mut self.gateway, &mut context);
        cx.propose_all(entries);
    }

    /// Records the results of this member's network checks, and reports them to the DC.
    fn report_checks(&mut self, answered: &[bool], cx: &mut Context) {
        self.checks.record_results(answered);
        if cx.is_quorate() {
            self.checks.distrust_blocked(&cx.state, &self.configuration);
        }
        let observation = RemoteReachability {
            configuration: self.checks.version(),
            disconnected: self.gateway.disconnected(cx.config.me, &cx.state),
            unanswered: self.checks.unanswered(&cx.state),
        };
        match cx.replica.leader() {
            Some(leader) if leader == cx.config.me => self.supervisor.observe(leader, observation),
            Some(leader) => cx.send(leader, Message::Remotes(Box::new(observation))),
            None => {}
        }
    }

    fn read_configuration(&mut self, cx: &mut Context) {
        self.configuration.set_timers(cx.timers());
        if self.configuration.refresh(&cx.state, cx.now.wall, &cx.zone) {
            (self.is_edited, self.needs_enrolment) = (true, true);
            self.checks.mark_outdated();
            self.gateway.send_notices(&cx.state, &self.configuration, &mut cx.outputs);
        }
    }

    fn advance(&mut self, is_current: bool, cx: &mut Context) {
        self.read_configuration(cx);
        // The membership that admits this node can make the hosts unknown.
        let is_joining = cx.state.remotes().len() > 0 && !cx.is_member();
        self.awaits_hosts =
            self.awaits_hosts && (is_joining || self.supervisor.awaits_hosts(&cx.state));
        if self.needs_enrolment
            && self.phase == Phase::Supervising
            && !cx.proposals.has_pending(ProposalPurpose::Remotes)
        {
            let missing = supervisor::unenrolled_nodes(&cx.state, &self.configuration);
            self.needs_enrolment = !missing.is_empty();
            if self.needs_enrolment {
                cx.propose_for(
                    ProposalPurpose::Remotes,
                    Entry::Remote(vec![RemoteEvent::Added(missing)]),
                );
            }
        }
        if cx.state.remotes().len() == 0 {
            return;
        }
        if cx.now.moment >= self.next_round_at {
            self.next_round_at = cx.now.moment + PING_INTERVAL;
            self.run_round(is_current, cx);
        }
        if !cx.proposals.has_pending(ProposalPurpose::Sessions) {
            let events = self.gateway.take_batch(cx.config.me);
            if !events.is_empty() {
                cx.propose_for(ProposalPurpose::Sessions, Entry::Remote(events));
            }
        }
    }

    fn run_round(&mut self, is_current: bool, cx: &mut Context) {
        if cx.now.moment >= self.next_maintenance_check
            || self.configuration.maintenance.is_outdated(&cx.state, cx.now.wall, &cx.zone)
        {
            self.next_maintenance_check = cx.now.moment + MAINTENANCE_RECHECK;
            self.configuration.maintenance = Maintenance::read(&cx.state, cx.now.wall, &cx.zone);
        }
        self.gateway.send_notices(&cx.state, &self.configuration, &mut cx.outputs);
        let is_edited = std::mem::take(&mut self.is_edited);
        let is_reordered = self.preferences.refresh(
            (&cx.state, &self.configuration),
            is_edited,
            (cx.now.wall, &cx.zone),
        );
        cx.outputs.extend(
            self.checks.begin_round(&cx.state, &self.configuration).map(Output::CheckNetworks),
        );
        self.with_gateway(cx, |gateway, context| {
            gateway.ping_remote_nodes(is_current, is_reordered, context)
        });
        if self.phase != Phase::Supervising || !is_current {
            self.supervisor.suspend();
        } else if !cx.proposals.has_pending(ProposalPurpose::Remotes) {
            self.supervise(cx);
        }
    }

    fn supervise(&mut self, cx: &mut Context) {
        debug_assert!(cx.is_quorate(), "a node without quorum must not declare remote nodes lost");
        let (state, now, is_fencing_enabled) = (&cx.state, cx.now.wall, cx.is_fencing_enabled());
        let events = self.supervisor.run_round(&SupervisorInput {
            state,
            settings: &self.configuration,
            now,
            is_fencing_enabled,
        });
        if !events.is_empty() {
            cx.propose_for(ProposalPurpose::Remotes, Entry::Remote(events));
        }
        // Without fencing, assume that lost nodes are down; nothing else would end their pending operations.
        if is_fencing_enabled {
            return;
        }
        let table = cx.state.instance_table();
        for (remote, incarnation) in
            cx.state.lost_remotes().filter(|(it, _)| it.is_being_recovered())
        {
            let (node, event) = (remote.node.id, ExecutorEvent::AssumedDown(incarnation));
            if table.rows_on(node).any(|(_, row)| !row.pending.is_empty()) {
                cx.proposals.submit(
                    cx.now,
                    Entry::Executor { node, event },
                    None,
                    ProposalPurpose::AssumeDown(node),
                );
            }
        }
    }

    fn node_changed(&mut self, node: NodeId, change: RemoteChange, cx: &mut Context) {
        self.checks.mark_outdated();
        self.with_gateway(cx, |gateway, context| gateway.close_if_ended(node, context));
        match change {
            RemoteChange::Admitted => self.with_gateway(cx, |gateway, context| {
                gateway.close(node, DownstreamMessage::Close, context)
            }),
            RemoteChange::Joined | RemoteChange::Returned => {
                self.checks.reset_failures(node);
                self.supervisor.session_began(node);
            }
            RemoteChange::Reconnected => self.supervisor.session_began(node),
            RemoteChange::Removed => self.needs_enrolment = true,
            _ => {}
        }
    }
}
