//! The fencing subsystem of a node. [`Fencing`] routes each [`Input`] to the components that handle it.
//!
//! Every node runs [`devices`] and keeps the queue of [`manual`] requests. The DC also runs [`jobs`] and
//! [`unfencing`]. In a pair, [`two_node`] fences the peer without a DC.

mod admission;
pub mod configured;
mod confirmation;
mod device_requests;
mod devices;
mod evidence;
mod jobs;
mod manual;
mod node_names;
mod power_on;
mod power_status;
mod progress;
mod readings;
pub(crate) mod rejected_logins;
mod results;
mod targets;
mod two_node;
mod unfencing;
pub mod wrong_target;

use std::collections::BTreeSet;

use rota_execution::transition::FenceAction;
use rota_fencing::arp_check::IsolatedHost;
use rota_fencing::{AttemptId, Event, FenceCause, FenceGoal, Fencer, Proof, Reply, Verdict};
use rota_membership::survival::Means;
use rota_raft::LogIndex;
use rota_status::PendingFencing;
use rota_types::{Incarnation, NodeId, NodeName, Term, Text};

use crate::cib;
use crate::context::Context;
use crate::controller::Controller;
use crate::event::{MonitoredPower, ObservedPowerStatus};
use crate::protocol::entry::ProposalId;
use crate::protocol::message::FenceDeviceRequest;
use crate::remote::Remotes;
use crate::replica_health::ReplicaHealth;
use crate::request_error::RequestError;
use crate::state::{ClusterState, RemoteChange, StateChange};
use devices::DeviceRunner;
use evidence::PowerEvidence;
use jobs::{JobContext, Jobs};
use manual::ManualQueue;
use power_status::PowerQueries;
use two_node::TwoNode;
use unfencing::Unfencing;

pub(crate) use manual::{cancel_abandoned, request_entry};
pub use power_on::SavedPowerOns;
pub(crate) use power_status::PowerStatus;
pub use progress::progress;
pub(crate) use results::uncommitted_proof;
pub(crate) use two_node::{RaceTarget, Turns, turn_length};

/// An event for [`Fencing::step`].
pub(crate) enum Input<'a> {
    /// Keeps querying the power status of these absent nodes.
    QueryPower(&'a BTreeSet<NodeId>),
    /// Asks the devices of suspect nodes whether those have lost power.
    QuerySuspects,
    /// Begins or advances the two-node fence race against this peer, or cancels it.
    AdvanceRace(Option<RaceTarget>),
    /// Performs all due fencing work other than power status queries and the two-node race.
    Advance,
    /// Retries failed jobs. This follows the controller's turn, so that retries cannot starve a recovery.
    Retry,
    /// Raft has a new leader. `dc_term` is the term in which this node is the DC.
    LeaderChanged { dc_term: Option<Term> },
    /// The Raft log is applied up to this index.
    Applied(LogIndex),
    /// A snapshot at this index has replaced the state.
    Restored(LogIndex),
    /// The given committed proposal has changed the cluster state.
    StateChanged(&'a StateChange, ProposalId),
    /// A member or a remote node has joined.
    Joined(NodeName, Incarnation),
    /// The fencing of a node is committed.
    Fenced(&'a NodeName, Proof),
    /// The transition fences a node.
    Scheduled { target: NodeName, action: FenceAction, delay_s: u32 },
    /// The complete set of nodes that the current transition fences; other scheduled fencing is cancelled.
    ScheduledTargets(BTreeSet<NodeName>),
    /// A leader asks this node to run a device.
    RunDevice(NodeId, Box<FenceDeviceRequest>),
    /// A leader cancels its device request.
    CancelDevice(AttemptId),
    /// A device that this node ran has replied.
    LocalReply(AttemptId, Reply),
    /// A device that a peer ran for this node has replied.
    PeerReply(AttemptId, Reply),
    /// The power status that devices report for reachable nodes.
    PowerStatus(Vec<ObservedPowerStatus>),
    /// A fence device's start or monitor has ended on this node.
    Monitored(&'a MonitoredPower),
    /// The result of the ARP reachability check in a two-node fence race.
    ArpChecked(AttemptId, IsolatedHost),
}

/// The other components that fencing consults.
pub(crate) struct Dependencies<'a> {
    pub controller: Option<&'a mut Controller>,
    pub remotes: &'a Remotes,
    pub health: &'a ReplicaHealth,
}

enum Phase {
    /// This node only runs devices, for the DC or for a two-node race.
    Follower,
    /// This node is the DC of this term.
    Dc(Term, Box<Jobs>),
}

/// This node's fencing state.
pub(crate) struct Fencing {
    phase: Phase,
    devices: DeviceRunner,
    manual: ManualQueue,
    unfencing: Unfencing,
    two_node: TwoNode,
    power: PowerQueries,
    evidence: PowerEvidence,
}

/// The parts of [`Fencing`] that act only on the DC.
struct DcParts<'a> {
    jobs: &'a mut Jobs,
    manual: &'a mut ManualQueue,
    context: JobContext<'a>,
}

impl Fencing {
    pub fn new(saved: SavedPowerOns, cx: &Context) -> Self {
        Self {
            phase: Phase::Follower,
            devices: DeviceRunner::new(saved, cx.now),
            manual: ManualQueue::default(),
            unfencing: Unfencing::default(),
            two_node: TwoNode::default(),
            power: PowerQueries::new(cx),
            evidence: PowerEvidence::new(cx),
        }
    }

    /// The entry point for all events.
    pub fn step(&mut self, input: Input<'_>, cx: &mut Context, deps: &mut Dependencies<'_>) {
        let (devices, two_node) = (&mut self.devices, &mut self.two_node);
        match input {
            Input::QueryPower(nodes) => self.power.advance(nodes, cx, devices, two_node),
            Input::QuerySuspects => self.query_suspects(cx, deps),
            Input::AdvanceRace(target) => two_node.advance(target, cx, devices, deps.health),
            Input::Advance => self.advance(cx, deps),
            Input::Retry => self.retry_failed(cx, deps),
            Input::LeaderChanged { dc_term } => self.change_phase(dc_term, cx, deps),
            Input::Applied(index) => devices.log_applied(index, cx.now),
            Input::Restored(index) => devices.snapshot_restored(index, cx),
            Input::StateChanged(change, origin) => self.state_changed(change, origin, cx, deps),
            Input::Joined(target, incarnation) => {
                devices.node_joined(&target, &cx.state);
                self.step_jobs(Event::NewIncarnation { target, incarnation }, cx, deps);
            }
            Input::Fenced(target, proof) => {
                if matches!(proof, Proof::Administrator { .. }) {
                    // Do not power the host on again: the administrator may be working on it.
                    devices.keep_off(target);
                }
                if let Some(mut dc) = self.dc_parts(cx, deps) {
                    dc.jobs.fencing_committed(target, proof, &mut dc.context);
                }
            }
            Input::Scheduled { target, action, delay_s } => {
                let Some(mut dc) = self.dc_parts(cx, deps) else { return };
                dc.jobs.start_scheduled(target, action, delay_s, &mut dc.context);
            }
            Input::ScheduledTargets(targets) => {
                if let Some(mut dc) = self.dc_parts(cx, deps) {
                    dc.jobs.cancel_unscheduled(&targets, &mut dc.context);
                }
            }
            Input::RunDevice(requester, request) => devices.run_here(requester, request, cx),
            Input::CancelDevice(attempt) => devices.cancel(cx.config.me, attempt, cx),
            Input::LocalReply(attempt, reply) => {
                self.local_device_replied(attempt, reply, cx, deps)
            }
            Input::PeerReply(attempt, reply) => {
                devices.peer_replied(attempt);
                self.device_replied(attempt, reply, cx, deps);
            }
            Input::PowerStatus(reports) => self.record_power_status(reports, cx, deps),
            Input::Monitored(power) => devices.readings.device_monitored(power, cx, deps.remotes),
            Input::ArpChecked(race, result) => two_node.arp_checked(cx.now.moment, race, result),
        }
        debug_assert_eq!(
            self.dc_term(),
            deps.controller.as_ref().map(|it| it.term()),
            "jobs belong to the controller's term"
        );
    }

    /// The fencing result to commit for an administrator's confirmation that an unclean node is off.
    pub fn confirm(
        target: &NodeName,
        administrator: Text,
        cx: &Context,
        remotes: &Remotes,
    ) -> Result<Verdict, RequestError> {
        confirmation::verdict(target, administrator, cx, remotes)
    }

    /// Whether this node has to delay its shutdown, because no other node would power a fenced host on.
    pub fn delays_shutdown(&mut self, cx: &mut Context) -> bool {
        self.devices.delays_shutdown(cx)
    }

    /// The pending power-ons for the runtime state, and whether they have changed since the last call.
    pub fn power_ons_to_save(&mut self, cx: &Context) -> (&SavedPowerOns, bool) {
        self.devices.power_ons_to_save(cx)
    }

    /// Whether this node is running a fence device's "off" action against a host.
    pub fn is_powering_off(&self, target: &NodeName) -> bool {
        self.devices.is_powering_off(target)
    }

    /// The running fencing jobs; empty unless this node is the DC.
    pub fn jobs(&self) -> impl Iterator<Item = rota_fencing::JobView<'_>> {
        self.dc_jobs().map(Jobs::fencer).into_iter().flat_map(Fencer::jobs)
    }

    /// Whether no job is running and no manual request is pending.
    pub fn is_idle(&self) -> bool {
        self.jobs().next().is_none() && self.manual.is_empty()
    }

    /// The manual requests that wait on this DC, for the status.
    pub fn waiting_requests(&self) -> Vec<PendingFencing> {
        self.manual.waiting_requests()
    }

    /// The cause of a running job.
    pub fn cause(&self, target: &NodeName) -> Option<&FenceCause> {
        self.dc_jobs()?.cause(target)
    }

    /// Tells the peers about power-offs that have cost the quorum, so that they can answer their clients.
    pub fn publish_power_offs(&mut self, cx: &Context, health: &mut ReplicaHealth) {
        let power_offs = self.devices.uncommitted_power_offs(cx);
        if health.own_status().power_offs != power_offs {
            health.update_status(|own| own.power_offs = power_offs);
        }
    }

    /// The progress of the two-node fence race, for the status report.
    pub fn race_progress(&self, state: &ClusterState) -> Option<PendingFencing> {
        self.two_node.progress(state)
    }

    /// How this node could fence its only peer.
    pub fn means_against(&self, peer: NodeId, cx: &Context) -> Means {
        self.two_node.means_against(peer, cx)
    }

    /// The turns of a fence race against this peer.
    pub fn turns_against(&self, peer: NodeId, cx: &Context) -> Turns {
        self.two_node.turns_against(peer, cx)
    }

    /// Whether this node has powered off this incarnation of its only peer. The log may not have that yet.
    pub fn has_powered_off(&self, peer: NodeId, incarnation: Incarnation) -> bool {
        self.two_node.has_powered_off(peer, incarnation)
    }

    /// The suspects that their fence devices report as off.
    pub fn powered_off_suspects(&self) -> BTreeSet<NodeId> {
        self.evidence.powered_off().clone()
    }

    /// The nodes that may not rejoin, because they are being fenced.
    pub fn barred_from_joining(&self) -> BTreeSet<NodeName> {
        self.dc_jobs().map(Jobs::barred_from_joining).unwrap_or_default()
    }

    /// The latest result of [`Input::QueryPower`] for a node.
    pub fn power_status(&self, node: NodeId) -> Option<&PowerStatus> {
        self.power.status(node)
    }

    fn dc_jobs(&self) -> Option<&Jobs> {
        if let Phase::Dc(_, jobs) = &self.phase { Some(jobs) } else { None }
    }

    const fn dc_term(&self) -> Option<Term> {
        if let Phase::Dc(term, _) = self.phase { Some(term) } else { None }
    }

    fn dc_parts<'a>(
        &'a mut self,
        cx: &'a mut Context,
        deps: &'a mut Dependencies<'_>,
    ) -> Option<DcParts<'a>> {
        let Self { phase: Phase::Dc(_, jobs), manual, devices, two_node, .. } = self else {
            return None;
        };
        let (controller, remotes) = (deps.controller.as_deref_mut()?, deps.remotes);
        Some(DcParts {
            jobs,
            manual,
            context: JobContext { cx, devices, two_node, controller, remotes },
        })
    }

    fn step_jobs(&mut self, event: Event, cx: &mut Context, deps: &mut Dependencies<'_>) {
        if let Some(mut dc) = self.dc_parts(cx, deps) {
            dc.jobs.step(event, &mut dc.context);
        }
    }

    fn change_phase(
        &mut self,
        dc_term: Option<Term>,
        cx: &mut Context,
        deps: &mut Dependencies<'_>,
    ) {
        if dc_term == self.dc_term() {
            return;
        }
        self.phase = dc_term.map_or(Phase::Follower, |term| {
            Phase::Dc(term, Box::new(Jobs::new(cx.config.me, term)))
        });
        self.devices.drop_requests_to_peers();
        if let Some(mut dc) = self.dc_parts(cx, deps) {
            dc.jobs.load_committed_state(&mut dc.context);
            dc.context.controller.inherit_fencing(&dc.context.cx.state, dc.context.cx.now);
            dc.manual.take_over(&dc.context.cx.state);
            dc.manual.advance(dc.jobs, &mut dc.context);
        }
    }

    fn advance(&mut self, cx: &mut Context, deps: &mut Dependencies<'_>) {
        self.manual.drop_completed(&cx.state);
        if let Some(mut dc) = self.dc_parts(cx, deps) {
            dc.jobs.refresh_if_outdated(&mut dc.context);
            dc.jobs.wake(&mut dc.context);
            dc.manual.advance(dc.jobs, &mut dc.context);
            dc.jobs.release_deferred(&mut dc.context);
            dc.jobs.record_wrong_targets(dc.context.cx);
        }
        self.devices.start_local_power_ons(cx, deps.health);
        self.devices.time_power_offs(cx);
        if let Some(mut dc) = self.dc_parts(cx, deps) {
            dc.jobs.start_logged_power_ons(&mut dc.context);
        }
        let controller = deps.controller.as_deref();
        self.unfencing.advance(controller, cx, &mut self.devices);
        if let Some(controller) = controller {
            self.devices.resend_requests(controller.fencing_token(&cx.state), cx);
        }
    }

    fn retry_failed(&mut self, cx: &mut Context, deps: &mut Dependencies<'_>) {
        if let Some(mut dc) = self.dc_parts(cx, deps) {
            admission::retry_failed(dc.jobs, dc.manual, &mut dc.context);
        }
    }

    fn state_changed(
        &mut self,
        change: &StateChange,
        origin: ProposalId,
        cx: &mut Context,
        deps: &mut Dependencies<'_>,
    ) {
        let may_affect_devices = match change {
            StateChange::Instances(_) => false,
            StateChange::Remotes(changes) => {
                changes.iter().any(|(_, it)| *it == RemoteChange::Added)
            }
            // Operations on remote nodes are irrelevant, because only members test fence devices.
            StateChange::Operation { node, .. } => cx.state.remote_named(node).is_none(),
            _ => true,
        };
        if let Phase::Dc(_, jobs) = &mut self.phase
            && may_affect_devices
        {
            jobs.mark_outdated();
        }
        match change {
            StateChange::Configuration | StateChange::Roster => self.devices.update_power_ons(cx),
            StateChange::View(change) => {
                change
                    .left
                    .iter()
                    .chain(&change.lost)
                    .for_each(|(node, _)| self.devices.member_gone(*node));
            }
            StateChange::FenceRequested(target) => {
                if let Some(request) = cx.state.fence_request(target) {
                    if request.goal == FenceGoal::Off {
                        self.devices.keep_off(target);
                    }
                    if request.goal.needs_off() {
                        // Trust the target's fence devices again: the administrator may have corrected their wiring.
                        self.two_node.trust_devices_of(target);
                    }
                    let jobs =
                        if let Phase::Dc(_, jobs) = &self.phase { Some(&**jobs) } else { None };
                    self.manual.enqueue(target, request.clone(), origin, jobs, &cx.state);
                }
                self.manual.drop_completed(&cx.state);
                if let Some(mut dc) = self.dc_parts(cx, deps) {
                    dc.manual.advance(dc.jobs, &mut dc.context);
                }
            }
            _ => {}
        }
    }

    /// One node asks about each suspect: the DC while it reaches a majority, or the other node of a pair.
    fn query_suspects(&mut self, cx: &mut Context, deps: &Dependencies<'_>) {
        let mut suspects = cx.peers.suspect_members(&cx.state);
        suspects.extend(deps.remotes.suspects());
        if !suspects.is_empty() {
            let is_dc = deps.controller.is_some() && cx.reaches_majority();
            let schedules_fencing = cib::schedules_fencing(&cx.state.cib, cx.now.wall, &cx.zone);
            suspects.retain(|node| schedules_fencing && (is_dc || is_other_voter(*node, cx)));
        }
        self.devices.readings.advance(cx);
        self.evidence.query_suspects(&suspects, cx, &mut self.devices, &self.two_node);
    }

    fn record_power_status(
        &mut self,
        reports: Vec<ObservedPowerStatus>,
        cx: &mut Context,
        deps: &mut Dependencies<'_>,
    ) {
        if deps.controller.is_some() {
            readings::record_checks(&reports, cx);
        }
        for event in self.two_node.record_power_status(reports, cx) {
            self.step_jobs(event, cx, deps);
        }
    }

    fn local_device_replied(
        &mut self,
        attempt: AttemptId,
        reply: Reply,
        cx: &mut Context,
        deps: &mut Dependencies<'_>,
    ) {
        self.devices.readings.device_replied(attempt, &reply, cx, deps.remotes);
        if self.devices.run_ended(attempt, &reply, cx) {
            self.power.device_replied(attempt, &reply, cx.now.moment);
            self.evidence.device_replied(attempt, &reply, cx);
            self.device_replied(attempt, reply, cx, deps);
        }
    }

    /// Passes a fence device's reply to unfencing, the two-node race and the DC's jobs; each ignores others' attempts.
    fn device_replied(
        &mut self,
        attempt: AttemptId,
        reply: Reply,
        cx: &mut Context,
        deps: &mut Dependencies<'_>,
    ) {
        self.unfencing.device_replied(attempt, &reply, cx);
        self.two_node.device_replied(attempt, &reply, cx, &mut self.devices);
        if let Some(mut dc) = self.dc_parts(cx, deps) {
            dc.jobs.wake(&mut dc.context);
            dc.jobs.step(Event::Replied { attempt, reply }, &mut dc.context);
        }
    }
}

fn is_other_voter(node: NodeId, cx: &Context) -> bool {
    cx.replica.members().voters == BTreeSet::from([cx.config.me, node])
}
