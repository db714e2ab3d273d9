//! A remote node: an executor that gets its instance states from a gateway (the cluster member it connects to).
//!
//! A remote node holds no lease and never resets itself. It runs only committed operation requests, which stay pending
//! in the instance table until it reports or is fenced, so any message delay is safe.

mod codec;
mod dialer;
mod local_stops;
mod message;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::transition::ResourceOp;
use rota_instance::ProbeCause;
use rota_instance::management::UnitGuards;
use rota_types::{Incarnation, Moment, NodeId, NodeName, Text, strip_instance_suffix};
use serde::{Deserialize, Serialize};

use crate::executor::agent::{AgentOutcome, Now, RunId};
use crate::executor::machine::{ExecutionPermit, Executor, Output};
use crate::executor::persistent_state::PersistentState;
use dialer::{DialDecision, Dialer};
use local_stops::LocalStops;
pub use message::{
    DownstreamMessage, Gateway, GatewayDirectory, GatewayNotice, Hello, IDLE_TIMEOUT,
    PING_INTERVAL, TicketDeadline, UnmanagedResources, UpstreamMessage,
};

/// A node that is shutting down stops its managed resources itself after this time without a gateway.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(15);

/// How long a node without a gateway waits before it repeats the stop of a resource whose ticket has ended.
const TICKET_STOP_RETRY: Duration = Duration::from_secs(5);

/// What a remote node keeps across a restart of its daemon, until the host reboots.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct RemoteSavedState {
    executor: PersistentState,
    reprobe: Option<ProbeCause>,
    #[serde(default)]
    unmanaged: UnmanagedResources,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    ticket_deadlines: Vec<TicketDeadline>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    stop_stages: BTreeMap<Text, u32>,
}

/// An effect that `rota-remoted` must perform. Effects must be performed in the order they are returned.
#[derive(Clone, Debug)]
pub enum RemoteEffect {
    /// Save the remote node's state in the run directory.
    Save(Box<RemoteSavedState>),
    /// Call an agent, and answer with [`RemoteNode::on_call_finished`].
    Call(RunId, Box<ResourceOp>),
    /// Cancel an agent call.
    Cancel(RunId),
    /// Remove an agent call from the operation journal.
    Forget(RunId),
    /// Close the current stream and connect to the given member. Then call [`RemoteNode::on_connected`] or
    /// [`RemoteNode::on_disconnected`].
    Connect(Gateway),
    /// Close the stream to the current gateway member.
    Disconnect,
    /// Send a message to the current gateway member.
    Send(UpstreamMessage),
    /// Save the list of gateway members on disk, and answer network checks on the given port.
    Configure(GatewayDirectory),
    /// Keep systemd from starting these units.
    GuardUnits(UnitGuards),
    /// Log an event.
    Log(RemoteLogEvent),
    /// Exit: the node has left the cluster, or has stopped its resources.
    Exit,
}

/// An event for the daemon's log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RemoteLogEvent {
    /// A session with the given gateway member has started.
    Attached(NodeId),
    /// The gateway has stopped answering, or has closed the stream.
    GatewayLost(NodeId),
    /// A gateway has refused the node.
    Refused(Text),
    /// The cluster has stopped the node's resources, and shut it down.
    Left,
    /// The cluster considers the node's current boot to have been fenced.
    Fenced,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ShutdownMode {
    NotRequested,
    /// The DC moves the resources away first.
    Graceful,
    /// The remote node stops its resources itself, without the DC.
    StopLocally,
}

/// The state machine of `rota-remoted`.
pub struct RemoteNode {
    incarnation: Incarnation,
    executor: Executor,
    dialer: Dialer,
    /// The latest session epoch (session counter) received from a gateway member.
    epoch: u64,
    /// Why all instances must be probed again; cleared once the cluster has accepted the session.
    reprobe: Option<ProbeCause>,
    /// Whether the cluster has registered this daemon and the node has not left since.
    is_registered: bool,
    is_attached: bool,
    is_fenced: bool,
    shutdown_mode: ShutdownMode,
    /// During a graceful shutdown, since when the node has had no session.
    detached_since: Option<Moment>,
    unmanaged: UnmanagedResources,
    ticket_deadlines: Vec<TicketDeadline>,
    stop_stages: BTreeMap<Text, u32>,
    overdue_stops: BTreeSet<Text>,
    local_stops: LocalStops,
    /// From when tickets are enforced; none while the node has a session and no stop is overdue.
    next_ticket_check: Option<Moment>,
    /// Whether the cluster's session count differs from this node's, as after a recovery from an older state.
    has_epoch_changed: bool,
    version: Text,
    is_dirty: bool,
    effects: Vec<RemoteEffect>,
}

impl RemoteNode {
    /// Creates a remote node, restoring any state that an earlier daemon saved during this boot.
    pub fn new(
        (name, incarnation): (NodeName, Incarnation),
        saved: Option<RemoteSavedState>,
        gateways: Vec<Gateway>,
        version: Text,
    ) -> Self {
        let was_lost = saved.is_none() && incarnation.start.0 > 1;
        let RemoteSavedState { executor, reprobe, unmanaged, ticket_deadlines, stop_stages } =
            saved.unwrap_or_default();
        let last_run = RunId(u64::from(incarnation.start.0) << 32);
        Self {
            incarnation,
            executor: Executor::new(name, incarnation, executor, last_run),
            dialer: Dialer::new(gateways),
            epoch: 0,
            reprobe: reprobe.or(was_lost.then_some(ProbeCause::Unknown)),
            is_registered: false,
            is_attached: false,
            is_fenced: false,
            shutdown_mode: ShutdownMode::NotRequested,
            detached_since: None,
            unmanaged,
            ticket_deadlines,
            stop_stages,
            overdue_stops: BTreeSet::new(),
            local_stops: LocalStops::default(),
            next_ticket_check: None,
            has_epoch_changed: false,
            version,
            is_dirty: true,
            effects: Vec::new(),
        }
    }

    /// Adopts the previous daemon's agent calls that are in the operation journal.
    pub fn resume(&mut self, now: Now, journaled: &BTreeSet<RunId>) {
        self.executor.resume(now, journaled);
    }

    /// Handles a successful [`RemoteEffect::Connect`] by requesting a session.
    pub fn on_connected(&mut self, now: Now) {
        self.dialer.extend_deadline(now.moment);
        self.send_hello();
    }

    /// Handles a gateway stream that could not be opened or has closed.
    pub fn on_disconnected(&mut self, now: Now) {
        self.detach();
        self.dialer.on_failed(now.moment);
    }

    /// Handles a message from the gateway member.
    pub fn on_message(&mut self, now: Now, message: DownstreamMessage) {
        self.dialer.extend_deadline(now.moment);
        match message {
            DownstreamMessage::Ping => self.effects.push(RemoteEffect::Send(UpstreamMessage::Pong)),
            DownstreamMessage::Epoch(epoch) => {
                self.has_epoch_changed |= std::mem::replace(&mut self.epoch, epoch) != epoch;
                self.send_hello();
            }
            DownstreamMessage::Accepted { epoch, current: (term, view), sequence, rows } => {
                self.executor.expire_before(term, view);
                self.executor.replace_rows(rows.iter().map(|(name, row)| (name, row)));
                self.executor.advance_sequence(sequence);
                self.attach(epoch);
            }
            DownstreamMessage::Rows { rows, committed } => {
                rows.iter().for_each(|(name, row)| self.executor.update_row(name, row.as_ref()));
                if let Some((instance, sequence)) = committed {
                    self.executor.on_sequence_committed(&instance, sequence);
                }
            }
            DownstreamMessage::Directory(directory) => {
                if self.dialer.update_gateways(&directory, now.moment) {
                    self.is_attached = false;
                }
                self.effects.push(RemoteEffect::Configure(directory));
            }
            DownstreamMessage::Refused(reason) => {
                self.on_refused(now, RemoteLogEvent::Refused(reason))
            }
            DownstreamMessage::Close => {
                self.effects.push(RemoteEffect::Disconnect);
                self.on_disconnected(now);
            }
            DownstreamMessage::Left => {
                self.is_registered = false;
                self.request_refresh();
                self.on_refused(now, RemoteLogEvent::Left);
            }
            DownstreamMessage::Fenced => {
                (self.is_registered, self.is_fenced) = (false, true);
                self.local_stops.add(&self.executor, &UnmanagedResources::None, |_| true);
                self.on_refused(now, RemoteLogEvent::Fenced);
            }
        }
    }

    /// Handles a notice from the gateway member.
    pub fn on_notice(&mut self, notice: GatewayNotice) {
        match notice {
            GatewayNotice::Unmanaged(unmanaged) => {
                self.is_dirty |= self.unmanaged != unmanaged;
                self.unmanaged = unmanaged;
            }
            GatewayNotice::TicketDeadlines(deadlines) => {
                self.is_dirty |= self.ticket_deadlines != deadlines;
                self.ticket_deadlines = deadlines;
            }
            GatewayNotice::StopStages(stages) => {
                self.is_dirty |= self.stop_stages != stages;
                self.stop_stages = stages;
            }
            GatewayNotice::OverdueStops(resources) => {
                (self.overdue_stops, self.next_ticket_check) = (resources, None)
            }
            GatewayNotice::UnitGuards(guards) => {
                self.effects.push(RemoteEffect::GuardUnits(guards))
            }
        }
    }

    /// Processes the result of an agent call.
    pub fn on_call_finished(&mut self, now: Now, run: RunId, outcome: AgentOutcome) {
        self.executor.on_call_finished(now, run, outcome);
    }

    /// Runs an instance's monitors immediately; see [`Executor::monitor_now`].
    pub fn monitor_now(&mut self, now: Now, instance: &Text) {
        self.executor.monitor_now(now, instance);
    }

    /// Begins a graceful shutdown.
    pub fn begin_shutdown(&mut self) {
        if self.shutdown_mode == ShutdownMode::NotRequested {
            self.shutdown_mode = ShutdownMode::Graceful;
            self.effects
                .extend(self.is_attached.then_some(RemoteEffect::Send(UpstreamMessage::Leave)));
        }
    }

    /// Stops all resources without the cluster, and then exits. For a container that is being removed.
    pub fn stop(&mut self, now: Now) {
        self.stop_locally(now, &UnmanagedResources::None);
    }

    fn stop_locally(&mut self, now: Now, kept: &UnmanagedResources) {
        if std::mem::replace(&mut self.shutdown_mode, ShutdownMode::StopLocally)
            != ShutdownMode::StopLocally
        {
            self.is_registered = false;
            self.request_refresh();
            self.local_stops.add(&self.executor, kept, |_| true);
            self.local_stops.advance(now, &self.stop_stages, &mut self.executor);
        }
    }

    /// Has all resources probed at the next start, because an administrator may change them until then.
    const fn request_refresh(&mut self) {
        (self.reprobe, self.is_dirty) = (Some(ProbeCause::Refresh), true);
    }

    /// Whether a gateway has accepted the present stream.
    pub const fn is_attached(&self) -> bool {
        self.is_attached
    }

    /// When [`Self::advance`] has to be called at the latest.
    pub fn next_wake(&self) -> Moment {
        let deadline = self.dialer.deadline();
        self.executor.next_wake().map_or(deadline, |monitor| monitor.min(deadline))
    }

    /// Handles timeouts, starts ready operations, and returns the effects accumulated since the previous call.
    pub fn advance(&mut self, now: Now) -> Vec<RemoteEffect> {
        if self.is_attached || self.shutdown_mode != ShutdownMode::Graceful {
            self.detached_since = None;
        } else if now.moment.since(*self.detached_since.get_or_insert(now.moment)) >= LEAVE_TIMEOUT
        {
            self.stop_locally(now, &self.unmanaged.clone());
        }
        self.enforce_tickets(now);
        self.local_stops.advance(now, &self.stop_stages, &mut self.executor);
        if self.dialer.has_timed_out(now.moment) {
            self.effects.push(RemoteEffect::Disconnect);
            self.on_disconnected(now);
        }
        if let DialDecision::Now(gateway) = self.dialer.poll_dial(now.moment) {
            self.effects.push(RemoteEffect::Connect(gateway));
        }
        let permit = match (self.is_registered, self.is_attached) {
            (false, _) => ExecutionPermit::Nothing,
            (true, false) => ExecutionPermit::DeferActivations,
            (true, true) => ExecutionPermit::Everything,
        };
        for output in self.executor.advance(now, permit) {
            self.effects.extend(match output {
                Output::Call(run, op) => Some(RemoteEffect::Call(run, op)),
                Output::Cancel(run) => Some(RemoteEffect::Cancel(run)),
                Output::Forget(run) => Some(RemoteEffect::Forget(run)),
                Output::Report(report) => {
                    self.is_attached.then_some(RemoteEffect::Send(UpstreamMessage::Report(report)))
                }
            });
        }
        if self.executor.take_dirty() | std::mem::take(&mut self.is_dirty) {
            let saved = RemoteSavedState {
                executor: self.executor.persistent_state().clone(),
                reprobe: self.reprobe,
                unmanaged: self.unmanaged.clone(),
                ticket_deadlines: self.ticket_deadlines.clone(),
                stop_stages: self.stop_stages.clone(),
            };
            self.effects.insert(0, RemoteEffect::Save(Box::new(saved)));
        }
        self.effects.extend(self.may_exit().then_some(RemoteEffect::Exit));
        std::mem::take(&mut self.effects)
    }

    fn may_exit(&self) -> bool {
        let is_idle = self.local_stops.is_idle(&self.executor);
        match self.shutdown_mode {
            ShutdownMode::NotRequested => false,
            // Exit once the cluster has shut this node down or refused it; nothing waits for a refused node.
            ShutdownMode::Graceful => is_idle && !self.is_registered && self.dialer.was_refused(),
            ShutdownMode::StopLocally => is_idle,
        }
    }

    fn send_hello(&mut self) {
        let running = if self.is_registered && !self.has_epoch_changed || self.is_fenced {
            Default::default()
        } else {
            self.executor.persistent_state().running.clone()
        };
        let (incarnation, epoch, reprobe) = (self.incarnation, self.epoch, self.reprobe);
        let hello = Hello { incarnation, epoch, reprobe, running, version: self.version.clone() };
        self.effects.push(RemoteEffect::Send(UpstreamMessage::Hello(Box::new(hello))));
    }

    fn attach(&mut self, epoch: u64) {
        self.is_dirty |= self.reprobe.take().is_some();
        self.is_registered = self.shutdown_mode != ShutdownMode::StopLocally;
        (self.epoch, self.is_attached, self.has_epoch_changed) = (epoch, true, false);
        self.on_notice(GatewayNotice::Unmanaged(UnmanagedResources::None));
        self.on_notice(GatewayNotice::OverdueStops(BTreeSet::new()));
        if self.is_registered {
            // The DC decides again what stops, and the gateway sends the order.
            self.local_stops = LocalStops::default();
            self.on_notice(GatewayNotice::StopStages(BTreeMap::new()));
        }
        self.effects.extend(
            self.dialer.on_accepted().map(|it| RemoteEffect::Log(RemoteLogEvent::Attached(it))),
        );
        let reports =
            self.executor.uncommitted_reports().cloned().map(Box::new).map(UpstreamMessage::Report);
        let leave =
            (self.shutdown_mode == ShutdownMode::Graceful).then_some(UpstreamMessage::Leave);
        self.effects.extend(reports.chain(leave).map(RemoteEffect::Send));
    }

    fn detach(&mut self) {
        let lost = self.dialer.gateway().filter(|_| std::mem::take(&mut self.is_attached));
        self.effects
            .extend(lost.map(|gateway| RemoteEffect::Log(RemoteLogEvent::GatewayLost(gateway))));
    }

    fn on_refused(&mut self, now: Now, event: RemoteLogEvent) {
        self.is_attached = false;
        self.effects.extend([RemoteEffect::Disconnect, RemoteEffect::Log(event)]);
        self.dialer.on_refused(now.moment);
    }

    /// Stops the resources whose tickets have ended. While the node has a gateway, the DC stops them in order, unless
    /// the gateway reports that as overdue.
    fn enforce_tickets(&mut self, now: Now) {
        if self.is_attached && self.overdue_stops.is_empty() {
            self.next_ticket_check = None;
            return;
        }
        // Leave time to connect first, because a gateway may know of a renewal.
        let delay = if self.is_attached { Duration::ZERO } else { IDLE_TIMEOUT };
        if now.moment < *self.next_ticket_check.get_or_insert(now.moment + delay) {
            return;
        }
        let state = self.executor.persistent_state();
        let has_ended = |instance: &Text| {
            let resource = strip_instance_suffix(instance);
            self.overdue_stops.contains(resource)
                || !self.is_attached
                    && self.ticket_deadlines.iter().any(|it| {
                        it.at <= now.wall
                            && it.resource == resource
                            && (!it.promoted_only || state.may_be_promoted(instance))
                    })
        };
        if self.local_stops.add(&self.executor, &self.unmanaged, has_ended) {
            self.next_ticket_check = Some(now.moment + TICKET_STOP_RETRY);
        }
    }
}
