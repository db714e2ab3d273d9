//! The node's state machine. It routes events to the components, which own all state and make all decisions.

mod accessors;
mod advance;
mod error;
mod messages;
mod raft_events;
mod requests;

use std::collections::BTreeSet;

use rota_raft::{self as replica, Replica};

use crate::activity::{ActivityReports, IdleWaiters};
use crate::consensus::proposals::ProposalPurpose;
use crate::context::Context;
use crate::controller::{self, Controller, ControllerRequest, DcContext};
use crate::dampening::DampeningTimers;
use crate::event::{AgentOutcome, HostAcknowledgement, Input, Now, Output, RequestId, RunId};
use crate::execution::Execution;
use crate::fencing::{self, Fencing};
use crate::host_settings::HostSettings;
use crate::import::Import;
use crate::limits::LOOP_STALL_LOST_AFTER;
use crate::membership::{self, Membership};
use crate::parameter_checks::ParameterChecks;
use crate::planner::SchedulerResult;
use crate::proposer::Proposer;
use crate::protocol::entry::Entry;
use crate::provisional::ProvisionalWrites;
use crate::quorum_loss::QuorumLoss;
use crate::remote::{self, Remotes};
use crate::replica_health::ReplicaHealth;
use crate::restarts::Restarts;
use crate::shutdown::Shutdown;
use crate::tickets::Tickets;
use crate::upgrade::SnapshotLevel;
use crate::voting::{self, Voting};
use crate::watchdogs::{Watchdog, WatchdogExpiry};

pub use crate::context::Config;
pub use error::Error;

/// One cluster node. The event loop passes it inputs, and executes its outputs.
pub struct Node {
    cx: Context,
    health: ReplicaHealth,
    import: Import,
    snapshot_level: SnapshotLevel,
    proposer: Proposer,
    provisional: ProvisionalWrites,
    parameter_checks: ParameterChecks,
    membership: Membership,
    voting: Voting,
    /// The transition controller, which exists only while this node is the DC.
    controller: Option<Controller>,
    execution: Execution,
    fencing: Fencing,
    remotes: Remotes,
    quorum_loss: QuorumLoss,
    restarts: Restarts,
    tickets: Tickets,
    watchdog: Watchdog,
    watchdog_expiry: WatchdogExpiry,
    shutdown: Shutdown,
    dampening: DampeningTimers,
    host_settings: HostSettings,
    activity: ActivityReports,
    idle_waiters: IdleWaiters,
    is_snapshot_requested: bool,
    /// Whether the state has become usable since the last change of the Raft role.
    is_role_outdated: bool,
    has_more_effects: bool,
}

impl Node {
    /// Creates a node from a Raft replica that has just been opened.
    pub fn new(config: Config, replica: Replica, now: Now) -> Self {
        let mut cx = Context::new(config, replica, now);
        let (execution, power_ons) = Execution::load(&mut cx);
        Self {
            health: ReplicaHealth::new(&cx.config),
            import: Import::default(),
            snapshot_level: SnapshotLevel::default(),
            proposer: Proposer::default(),
            provisional: ProvisionalWrites::default(),
            parameter_checks: ParameterChecks::default(),
            membership: Membership::default(),
            voting: Voting::new(execution.saved_takeover(), &mut cx),
            controller: None,
            execution,
            fencing: Fencing::new(power_ons, &cx),
            remotes: Remotes::default(),
            quorum_loss: QuorumLoss::new(&cx.config, now.moment),
            restarts: Restarts::default(),
            tickets: Tickets::default(),
            watchdog: Watchdog::new(now.moment),
            watchdog_expiry: WatchdogExpiry::default(),
            shutdown: Shutdown::default(),
            dampening: DampeningTimers::default(),
            host_settings: HostSettings::default(),
            activity: ActivityReports::default(),
            idle_waiters: IdleWaiters::default(),
            is_snapshot_requested: false,
            is_role_outdated: false,
            has_more_effects: false,
            cx,
        }
    }

    /// Resumes the work of the previous daemon of this boot. `journaled` are the agent executions whose results the
    /// agent journal has or will have.
    pub fn resume(&mut self, now: Now, journaled: &BTreeSet<RunId>) {
        self.cx.now = now;
        self.execution.resume(journaled, &self.cx);
    }

    /// Handles one input. The next iteration of the event loop executes its outputs.
    ///
    /// # Errors
    /// Every error is fatal for the node.
    pub fn handle(&mut self, now: Now, input: Input) -> Result<(), Error> {
        self.cx.now = now;
        self.detect_loop_stall();
        let cx = &mut self.cx;
        match input {
            Input::Tick => cx.replica.step(replica::Input::Tick)?,
            Input::Raft { from, message } => {
                membership::receive_raft_message(from, message, cx, &self.voting)?
            }
            Input::Peer { from, message } => self.route_message(from, message),
            Input::PeerUnreachable(peer) => {
                cx.replica.step(replica::Input::PeerUnreachable(peer))?
            }
            Input::DeferCampaign if cx.is_member() => {}
            Input::DeferCampaign => cx.replica.suspend_campaigns(),
            Input::Membership(report) => {
                let changes = cx.peers.apply_report(now.moment, &report);
                membership::replace_absent_leader(&report, cx)?;
                self.step_membership(membership::Input::SuspicionChanged(&changes));
            }
            Input::LastMessage { node, boot } => {
                cx.peers.receive_last_message(now.moment, node, boot)
            }
            Input::HostDetectionTime(time) => cx.host_detection_time = Some(time),
            Input::AgentEnded { run, outcome } => self.route_agent_result(run, outcome),
            Input::MayHaveExited(resource) => self.execution.monitor_now(&resource, cx),
            Input::DeviceEnded { attempt, reply } => {
                self.step_fencing(fencing::Input::LocalReply(attempt, reply))
            }
            Input::PowerStatus(reports) => self.step_fencing(fencing::Input::PowerStatus(reports)),
            Input::DeviceMonitored(power) => self.step_fencing(fencing::Input::Monitored(&power)),
            Input::ArpChecked { race, isolated } => {
                self.step_fencing(fencing::Input::ArpChecked(race, isolated))
            }
            Input::Remote { stream, event } => {
                self.step_remotes(remote::Input::Stream(stream, event))
            }
            Input::NetworksChecked(answered) => {
                self.step_remotes(remote::Input::NetworksChecked(&answered))
            }
            Input::Request { id, request } => self.route_client_request(id, request),
            Input::RequestsAbandoned(requests) => self.abandon_requests(&requests),
            Input::FencingAbandoned { target, by } => fencing::cancel_abandoned(&target, &by, cx),
            Input::ProvisionalWrites(bytes) => self.provisional.load(&bytes, cx),
            Input::ProvisionalWritesSaved(serial, error) => {
                self.provisional.save_ended(serial, error.as_ref(), cx)
            }
            Input::Removed(is_removed) => self.step_voting(voting::Input::Removed(is_removed)),
            Input::TieBreakerReplied(key, result) => {
                self.step_voting(voting::Input::Exchanged(key, result))
            }
            Input::Disk(report) => self.update_disk_report(report),
            Input::HostAcknowledged(acknowledgement) => self.route_acknowledgement(acknowledgement),
            Input::TakeSnapshot => self.is_snapshot_requested |= cx.replica.applied_index().0 > 0,
            Input::Digested(digest) => self.health.update_status(|own| own.digest = Some(digest)),
            Input::ForkedStores(paths) => {
                self.health.update_status(|own| own.forked_stores = paths)
            }
            Input::SetAsideWrites(paths) => {
                self.health.update_status(|own| own.set_aside_writes = paths)
            }
            Input::UnmaskedUnits(units) => {
                self.health.update_status(|own| own.unmasked_units = units)
            }
            Input::Scheduled(result) => self.route_scheduler_result(result),
        }
        Ok(())
    }

    /// Returns the messages with the leader's new entries, which may be sent before they are durable locally so that
    /// all disks write in parallel. Execute these outputs and take the others immediately afterwards.
    pub(crate) fn take_early_outputs(&mut self, now: Now) -> Vec<Output> {
        self.cx.now = now;
        if !self.import.is_pending() {
            self.run_executor();
            self.send_proposals();
        }
        let mut outputs = Vec::new();
        if !self.voting.withholds_history(&self.cx) {
            self.cx.replica.send_before_persist(&mut outputs);
        }
        let to_message = |output| match output {
            replica::Effect::Send { to, message } => Some(Output::Raft { to, message }),
            _ => None,
        };
        outputs.into_iter().filter_map(to_message).collect()
    }

    /// Whether the last flush returned only part of the effects. Execute them and flush again.
    pub fn has_more_effects(&self) -> bool {
        self.has_more_effects
    }

    /// Queues log writes, applies committed entries, and returns all outputs in execution order. If
    /// [`Self::has_more_effects`], it returns only the answers to clients, so that they do not wait for the transition that
    /// their change causes.
    ///
    /// # Errors
    /// Every error is fatal for the node.
    pub fn take_outputs(&mut self, now: Now) -> Result<Vec<Output>, Error> {
        // Bounds the flush loop: applying entries can cause proposals, which a single node may commit at once.
        const ROUNDS_MAX: usize = 64;
        (self.cx.now, self.has_more_effects) = (now, false);
        for _ in 0..ROUNDS_MAX {
            let mut events = Vec::new();
            self.cx.replica.flush(&mut events)?;
            let is_raft_idle = events.is_empty();
            events.into_iter().try_for_each(|event| self.route_raft_event(event))?;
            if std::mem::take(&mut self.is_role_outdated) {
                let replica = &self.cx.replica;
                self.role_changed(replica.leader(), replica.term(), replica.role());
            }
            self.proposer.settle_checked_changes(&mut self.cx, &self.health);
            let is_answer = |output: &mut Output| matches!(output, Output::Reply { .. });
            let answers: Vec<Output> = self.cx.outputs.extract_if(.., is_answer).collect();
            if !answers.is_empty() {
                self.has_more_effects = true;
                return Ok(answers);
            }
            let has_appended = if self.import.is_pending() {
                self.advance_import()?;
                false
            } else {
                self.advance();
                self.send_proposals()
            };
            if !has_appended && is_raft_idle {
                break;
            }
        }
        self.execution
            .save_takeover(self.voting.takeover_to_save().filter(|_| !self.shutdown.is_leaving()));
        self.execution.finish_flush(self.fencing.power_ons_to_save(&self.cx), &mut self.cx);
        self.write_snapshot()?;
        self.step_membership(membership::Input::Sending);
        Ok(std::mem::take(&mut self.cx.outputs))
    }

    fn abandon_requests(&mut self, requests: &[RequestId]) {
        self.parameter_checks.abandon(requests);
        self.provisional.abandon(requests, &mut self.cx);
    }

    fn route_scheduler_result(&mut self, result: Box<SchedulerResult>) {
        self.step_controller([controller::Input::Planned { result, may_act: self.is_quorate() }]);
    }

    fn route_agent_result(&mut self, run: RunId, outcome: AgentOutcome) {
        let now = self.cx.now;
        self.quorum_loss.agent_ended(now, run, &outcome);
        self.tickets.agent_ended(now, run, &outcome);
        self.execution.agent_ended(run, outcome, &self.cx);
    }

    fn route_acknowledgement(&mut self, acknowledgement: HostAcknowledgement) {
        let cx = &mut self.cx;
        match acknowledgement {
            HostAcknowledgement::Keys { number, step } => {
                self.host_settings.key_step_completed(number, step, cx)
            }
            HostAcknowledgement::Links { number, refused } => {
                HostSettings::link_trial_completed(number, refused, cx)
            }
            HostAcknowledgement::Watchdog(result) => self.watchdog.device_replied(result, cx),
        }
    }

    /// Expires Raft's peer contacts after a long event loop stall. Raft counts ticks, so it would otherwise rely on a
    /// majority that has since removed this node.
    fn detect_loop_stall(&mut self) {
        if self.cx.peers.record_loop_run(self.cx.now.moment) >= LOOP_STALL_LOST_AFTER {
            self.cx.replica.expire_contacts();
            self.step_controller([controller::Input::Stalled]);
        }
    }

    fn send_proposals(&mut self) -> bool {
        self.proposer.send_proposals(&mut self.cx, &self.health, self.controller.as_ref())
    }

    fn step_fencing(&mut self, input: fencing::Input<'_>) {
        let Self { remotes, health, .. } = self;
        let mut deps =
            fencing::Dependencies { controller: self.controller.as_mut(), remotes, health };
        self.fencing.step(input, &mut self.cx, &mut deps);
    }

    fn step_membership(&mut self, input: membership::Input<'_>) {
        let Self { fencing, health, voting, .. } = self;
        let deps = membership::Dependencies {
            controller: self.controller.as_ref(),
            fencing,
            health,
            voting,
        };
        self.membership.step(input, &mut self.cx, &deps);
    }

    fn step_voting(&mut self, input: voting::Input) {
        self.voting.step(input, self.controller.is_some(), &mut self.cx);
    }

    fn step_remotes(&mut self, input: remote::Input<'_>) {
        self.remotes.step(input, self.is_quorate() && !self.is_diverged(), &mut self.cx);
    }

    /// Passes events to the controller, if this node is the DC, and then routes its requests.
    fn step_controller<'a>(&mut self, inputs: impl IntoIterator<Item = controller::Input<'a>>) {
        let Some(controller) = &mut self.controller else { return };
        let (cx, mut requests) = (&mut self.cx, Vec::new());
        let mut context = DcContext {
            now: cx.now,
            state: &cx.state,
            outputs: &mut cx.outputs,
            requests: &mut requests,
        };
        inputs.into_iter().for_each(|input| controller.step(input, &mut context));
        requests.into_iter().for_each(|request| self.route_controller_request(request));
    }

    fn route_controller_request(&mut self, request: ControllerRequest) {
        match request {
            ControllerRequest::Propose(entry, purpose) => {
                // Delay this DC's shutdown now, or it would exit before the request is committed.
                self.delay_shutdown_for_dispatch(&entry);
                self.cx.propose_for(purpose, *entry);
            }
            ControllerRequest::RecordManagement(management) => {
                // The stops that would cancel this DC's handover come only after the probes.
                if self.cx.state.management.is_resumed_by(&management) {
                    self.shutdown.withdraw_permission();
                }
                self.cx.propose_for(ProposalPurpose::Management, Entry::Management(management))
            }
            ControllerRequest::Fence { target, action, delay_s } => {
                self.step_fencing(fencing::Input::Scheduled { target, action, delay_s })
            }
            ControllerRequest::FenceOnly(targets) => {
                self.step_fencing(fencing::Input::ScheduledTargets(targets))
            }
            ControllerRequest::OrderHere(request) => {
                self.route_action_request(self.cx.config.me, &request)
            }
        }
    }

    fn delay_shutdown_for_dispatch(&mut self, entry: &Entry) {
        if let Entry::Dispatch(request) = entry
            && request.key.node == self.cx.config.me
        {
            self.shutdown
                .cancel_handover_for_action(&request.intent.payload, self.execution.newest_token());
        }
    }
}
