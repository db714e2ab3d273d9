//! The node's state machine. It routes events to the components, which own all state and make all decisions.

mod accessors;
mod advance;
mod error;
mod messages;
mod raft_events;
mod requests;

use std::collections::{BTreeMap, BTreeSet};

use rota_protocol::refusal::RefusalKind;
use rota_replica::{self as replica, LogIndex, LogStore, Replica};

use crate::activity::{ActivityReports, IdleWaiters};
use crate::context::Context;
use crate::controller::{self, Controller, ControllerContext, ControllerRequest};
use crate::dampening::DampeningTimers;
use crate::event::{Effect, Event, HostAcknowledgement, Now, RequestId, RunId};
use crate::execution::Execution;
use crate::fencing::{self, Fencing};
use crate::host_settings::HostSettings;
use crate::limits::LOOP_STALL_LOST_AFTER;
use crate::membership::{self, Membership};
use crate::proposer::Proposer;
use crate::protocol::entry::Entry;
use crate::protocol::extension::Extension;
use crate::protocol::quorum_device::{DeviceKey, ExchangeResult};
use crate::quorum_loss::QuorumLoss;
use crate::remote::{self, Remotes};
use crate::replica_health::ReplicaHealth;
use crate::shutdown::Shutdown;
use crate::tickets::Tickets;
use crate::upgrade;
use crate::voting::{self, Voting};
use crate::watchdogs::{Watchdog, WatchdogExpiry};

pub use crate::context::Config;
pub use error::Error;

/// One cluster node. [`crate::event_loop::run_round`] passes it events, and executes its effects.
pub struct Node<S: LogStore> {
    cx: Context<S>,
    health: ReplicaHealth,
    proposer: Proposer,
    membership: Membership,
    voting: Voting,
    /// The transition controller, which exists only while this node is the DC.
    controller: Option<Controller>,
    execution: Execution,
    fencing: Fencing,
    remotes: Remotes,
    quorum_loss: QuorumLoss,
    tickets: Tickets,
    watchdog: Watchdog,
    watchdog_expiry: WatchdogExpiry,
    shutdown: Shutdown,
    dampening: DampeningTimers,
    host_settings: HostSettings,
    activity: ActivityReports,
    idle_waiters: IdleWaiters,
    /// The extensions of the applied entries among the effects, for which the released observer event has no field.
    applied_extensions: BTreeMap<LogIndex, Extension>,
    is_snapshot_requested: bool,
    has_more_effects: bool,
}

impl<S: LogStore> Node<S> {
    /// Creates a node from a Raft replica that has just been opened.
    pub fn new(config: Config, replica: Replica<S>, now: Now) -> Self {
        let mut cx = Context::new(config, replica, now);
        let (execution, power_ons) = Execution::load(&mut cx);
        Self {
            health: ReplicaHealth::new(&cx.config),
            proposer: Proposer::default(),
            membership: Membership::default(),
            voting: Voting::new(execution.saved_takeover(), &mut cx),
            controller: None,
            execution,
            fencing: Fencing::new(power_ons, &cx),
            remotes: Remotes::default(),
            quorum_loss: QuorumLoss::new(&cx.config, now.moment),
            tickets: Tickets::default(),
            watchdog: Watchdog::new(now.moment),
            watchdog_expiry: WatchdogExpiry::default(),
            shutdown: Shutdown::default(),
            dampening: DampeningTimers::default(),
            host_settings: HostSettings::default(),
            activity: ActivityReports::default(),
            idle_waiters: IdleWaiters::default(),
            applied_extensions: BTreeMap::new(),
            is_snapshot_requested: false,
            has_more_effects: false,
            cx,
        }
    }

    /// Resumes the work of the previous daemon of this boot. `journaled` are the agent executions whose results the
    /// agent journal has or will have.
    pub fn resume(&mut self, now: Now, journaled: &BTreeSet<RunId>) {
        self.cx.now = now;
        self.execution.resume(journaled, &mut self.cx);
    }

    /// Handles one event. The next flush returns its effects.
    ///
    /// # Errors
    /// Every error is fatal for the node.
    pub fn step(&mut self, now: Now, event: Event) -> Result<(), Error> {
        self.cx.now = now;
        self.detect_loop_stall();
        let cx = &mut self.cx;
        match event {
            Event::Tick => cx.replica.step(replica::Input::Tick)?,
            Event::Raft { from, message } => {
                membership::receive_raft_message(from, message, cx, &self.voting)?
            }
            Event::Peer { from, message } => self.route_message(from, message),
            Event::Unreachable(peer) => cx.replica.step(replica::Input::PeerUnreachable(peer))?,
            Event::StandBack if cx.is_member() => {}
            Event::StandBack => cx.replica.suspend_campaigns(),
            Event::Membership(report) => membership::receive_heartbeat_report(&report, cx)?,
            Event::AgentEnded { run, outcome } => {
                self.quorum_loss.agent_ended(now, run, &outcome, &self.execution);
                self.tickets.agent_ended(now, run, &outcome, &self.execution);
                self.execution.agent_ended(run, outcome, cx);
            }
            Event::MayHaveEnded(resource) => self.execution.monitor_now(&resource, cx),
            Event::DeviceEnded { attempt, reply } => {
                self.step_fencing(fencing::Input::LocalReply(attempt, reply))
            }
            Event::DevicesLooked(reports) => {
                self.step_fencing(fencing::Input::PowerStatus(reports))
            }
            Event::CutOff { race, who } => self.step_fencing(fencing::Input::ArpChecked(race, who)),
            Event::Remote { stream, event } => {
                self.step_remotes(remote::Input::Stream(stream, event))
            }
            Event::NetworksChecked(answered) => {
                self.step_remotes(remote::Input::NetworksChecked(&answered))
            }
            Event::Asked { request, ask } => self.submit(now, request, ask.into()),
            Event::Followed(HostAcknowledgement::Keys { number, step }) => {
                self.host_settings.key_step_completed(number, step, cx)
            }
            Event::Followed(HostAcknowledgement::Links { number, refused }) => {
                HostSettings::link_trial_completed(number, refused, cx)
            }
            Event::Followed(HostAcknowledgement::Watchdog(result)) => {
                self.watchdog.device_replied(result, cx)
            }
            Event::SnapshotWanted => self.is_snapshot_requested |= cx.replica.applied_index().0 > 0,
            Event::Digested(digest) => self.health.update_status(|own| own.digest = Some(digest)),
            Event::ForkedStores(paths) => {
                self.health.update_status(|own| own.forked_stores = paths)
            }
            Event::Planned(result) => self.step_controller([controller::Input::Planned {
                result,
                may_act: self.is_quorate(),
            }]),
        }
        Ok(())
    }

    /// Handles the result of the exchange that [`crate::event_loop::Environment::access_tie_breaker`] has begun.
    pub fn tie_breaker_replied(&mut self, now: Now, key: DeviceKey, result: ExchangeResult) {
        self.cx.now = now;
        self.step_voting(voting::Input::Exchanged(key, result));
    }

    /// Returns the messages with the leader's new entries, which may be sent before they are durable locally so that
    /// all disks write in parallel. Execute these effects and flush immediately afterwards.
    pub fn take_early_messages(&mut self, now: Now) -> Vec<Effect> {
        self.cx.now = now;
        self.run_executor();
        self.send_proposals();
        let mut effects = Vec::new();
        self.cx.replica.send_before_persist(&mut effects);
        let to_message = |effect| match effect {
            replica::Effect::Send { to, message } => Some(Effect::Raft { to, message }),
            _ => None,
        };
        effects.into_iter().filter_map(to_message).collect()
    }

    /// Whether the last flush returned only part of the effects. Execute them and flush again.
    pub fn has_more_effects(&self) -> bool {
        self.has_more_effects
    }

    /// Queues log writes, applies committed entries, and returns all effects in execution order. If
    /// [`Self::has_more_effects`], it returns only the answers to clients, so that they do not wait for the transition that
    /// their change causes.
    ///
    /// # Errors
    /// Every error is fatal for the node.
    pub fn flush(&mut self, now: Now) -> Result<Vec<Effect>, Error> {
        // Bounds the flush loop: applying entries can cause proposals, which a single node may commit at once.
        const ROUNDS_MAX: usize = 64;
        if !self.has_more_effects {
            self.applied_extensions.clear();
        }
        (self.cx.now, self.has_more_effects) = (now, false);
        self.cx.refusal_kinds.retain(|(id, _)| {
            self.cx
                .effects
                .iter()
                .any(|it| matches!(it, Effect::Tell { request, .. } if request == id))
        });
        for _ in 0..ROUNDS_MAX {
            let mut events = Vec::new();
            self.cx.replica.flush(&mut events)?;
            let is_raft_idle = events.is_empty();
            events.into_iter().try_for_each(|event| self.route_raft_event(event))?;
            self.proposer.answer_no_ops(&mut self.cx);
            let is_answer = |effect: &mut Effect| matches!(effect, Effect::Tell { .. });
            let answers: Vec<Effect> = self.cx.effects.extract_if(.., is_answer).collect();
            if !answers.is_empty() {
                self.has_more_effects = true;
                return Ok(answers);
            }
            self.advance();
            if !self.send_proposals() && is_raft_idle {
                break;
            }
        }
        self.execution.save_takeover(self.voting.takeover_to_save());
        self.execution.finish_flush(self.fencing.power_ons_to_save(&self.cx), &mut self.cx);
        self.write_snapshot()?;
        self.step_membership(membership::Input::Sending);
        let mut effects = std::mem::take(&mut self.cx.effects);
        upgrade::fit_messages_to_level(&mut effects, &self.cx, &self.health);
        Ok(effects)
    }

    /// Why a request was refused by an effect of the last flush.
    pub(crate) fn refusal_kind(&self, request: RequestId) -> RefusalKind {
        self.cx
            .refusal_kinds
            .iter()
            .find(|(id, _)| *id == request)
            .map_or(RefusalKind::Other, |(_, kind)| *kind)
    }

    /// Takes the extension of an entry that the last flush reported as applied.
    pub(crate) fn take_extension(&mut self, at: LogIndex) -> Option<Extension> {
        self.applied_extensions.remove(&at)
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
        let mut context = ControllerContext {
            now: cx.now,
            state: &cx.state,
            todo: &mut cx.effects,
            wants: &mut requests,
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
            ControllerRequest::Fence { target, action, delay_s } => {
                self.step_fencing(fencing::Input::Scheduled { target, action, delay_s })
            }
            ControllerRequest::FenceOnly(targets) => {
                self.step_fencing(fencing::Input::ScheduledTargets(targets))
            }
            ControllerRequest::OrderHere(request) => {
                self.route_action_request(self.cx.config.me, *request)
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
