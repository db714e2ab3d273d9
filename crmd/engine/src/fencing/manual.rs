//! The queue of manual fencing requests. Every node keeps it, so that a new DC continues in the same order.
//!
//! A request lasts only as long as its command, unless its target is unclean and needs fencing anyway. The requesting
//! node cancels it when the command ends, and the DC when all devices have failed or the requesting daemon is gone.

use rota_fencing::gate::{Denial, Precedence};
use rota_fencing::lifecycle::NodeState;
use rota_fencing::{Device, FenceCause, FenceGoal, Outcome, Request, RequestDelay, Targets};
use rota_status::PendingFencing;
use rota_types::{NodeName, Text};

use super::admission;
use super::devices::configured_devices;
use super::jobs::{JobContext, Jobs};
use super::targets::logged_incarnation;
use crate::context::Context;
use crate::controller::{DcContext, Input};
use crate::protocol::entry::{Entry, ProposalId};
use crate::request_error::RequestError;
use crate::state::{ClusterState, ManualFenceRequest};

/// The log entry for a client's request to fence a node. An unknown node is rejected when it is applied.
pub(crate) fn request_entry(
    target: NodeName,
    goal: FenceGoal,
    requester: Text,
    cx: &Context,
) -> Result<Entry, RequestError> {
    let state = &cx.state;
    if let Some(parent) = state.remote_named(&target).and_then(|remote| remote.kind.parent()) {
        return Err(RequestError::FenceGuest { parent: parent.clone(), target });
    }
    let node = state.node_named(&target).map(|member| member.id);
    let has_watchdog = goal.needs_off() && state.watchdog_of(&target).is_some();
    let may_fence = |it: &Device| it.can_fence(&target) || it.targets == Targets::Listed(None);
    // Refuse without a fence device, or the request would stay pending and run once one is created.
    if node.is_some() && !has_watchdog && !configured_devices(cx).iter().any(may_fence) {
        return Err(RequestError::NoFenceDevice(target));
    }
    // Compare names, because a new daemon has not read the node IDs from the log yet.
    let own = (target == cx.config.name).then_some(cx.config.incarnation);
    // Without quorum the log may name an old boot, and the request would succeed without any action. With no
    // incarnation, one is chosen when the entry is applied.
    let logged = || logged_incarnation(&target, state).filter(|_| cx.is_quorate());
    let incarnation = own.or_else(|| cx.peers.heartbeat_incarnation(node?)).or_else(logged);
    Ok(Entry::FenceRequested { incarnation, target, goal, by: requester })
}

/// Cancels the request of a local command that has failed, timed out or was killed.
pub(crate) fn cancel_abandoned(target: &NodeName, user: &Text, cx: &mut Context) {
    let is_request = |entry: &Entry| matches!(entry, Entry::FenceRequested { target: it, by, goal, .. } if it == target && by == user && goal.needs_off());
    // The leader may have received a request that is withdrawn here, so the cancellation follows it in any case.
    let uncommitted = cx.proposals.withdraw(|proposal, _| is_request(&proposal.entry));
    let is_committed =
        cx.state.fence_request(target).is_some_and(|it| it.by == *user && it.goal.needs_off());
    if (is_committed || !uncommitted.is_empty())
        && !is_unclean(target, &cx.state)
        && let Some(entry) = cancellation(target, user.clone(), &cx.state)
    {
        cx.propose(entry);
    }
}

/// The entry that cancels the request against `target`, if that is still possible.
fn cancellation(target: &NodeName, by: Text, state: &ClusterState) -> Option<Entry> {
    let entry = Entry::FencingCancelled { target: target.clone(), by };

    let is_too_late = state.watchdog_of(target).is_some_and(|it| it.is_reset_pending);
    (!is_too_late).then_some(entry)
}

fn is_unclean(target: &NodeName, state: &ClusterState) -> bool {
    state.node_named(target).is_some_and(|node| state.is_lost(node.id))
}

/// The pending manual fencing requests, in Raft log order. Each target has at most one.
#[derive(Default)]
pub(super) struct ManualQueue(Vec<QueuedRequest>);

#[derive(Clone)]
struct QueuedRequest {
    target: NodeName,
    request: ManualFenceRequest,
    /// The proposal that identifies the requesting node; `None` if the request was restored from a snapshot.
    origin: Option<ProposalId>,
    precedence: Precedence,
    /// The last answer of the gate, for the status.
    denial: Option<Denial>,
    stage: Stage,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    /// No DC has started the request yet.
    New,
    /// An earlier DC may have started the request.
    Resumed,
    /// This DC's fencer is executing the request.
    Started,
    /// The request's cancellation has been proposed to the Raft log.
    Cancelled,
}

impl ManualQueue {
    pub const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Queues a request that was just committed. A repeated request keeps its position.
    pub fn enqueue(
        &mut self,
        target: &NodeName,
        request: ManualFenceRequest,
        origin: ProposalId,
        jobs: Option<&Jobs>,
        state: &ClusterState,
    ) {
        let at = self.0.iter().position(|it| it.target == *target).unwrap_or(self.0.len());
        let is_contended = self.predecessor(at, jobs, state).is_some()
            || state.is_fenced(origin.node, origin.incarnation.boot);
        let precedence = if is_contended { Precedence::Contended } else { Precedence::Immediate };
        self.0.retain(|it| it.target != *target);
        // This request may overtake a failing one from its own target, which any later DC must then cancel.
        for crossed in self
            .0
            .iter_mut()
            .filter(|it| request.goal.needs_off() && it.requester(state) == Some(target))
        {
            crossed.precedence = Precedence::Contended;
        }
        let (target, origin) = (target.clone(), Some(origin));
        self.0.insert(
            at,
            QueuedRequest { target, request, origin, precedence, denial: None, stage: Stage::New },
        );
    }

    pub fn drop_completed(&mut self, state: &ClusterState) {
        self.0.retain(|it| state.fence_request(&it.target) == Some(&it.request));
        debug_assert!(self.0.len() <= state.fence_requests().count(), "a target is queued twice");
    }

    /// Takes over the pending requests as a new DC.
    pub fn take_over(&mut self, state: &ClusterState) {
        self.drop_completed(state);
        let stage = Stage::Resumed;
        for queued in &mut self.0 {
            queued.stage = stage;
            if queued.precedence == Precedence::Immediate {
                queued.precedence = Precedence::Normal;
            }
        }
        for (target, request) in state.fence_requests() {
            if self.0.iter().all(|queued| queued.target != *target) {
                let (target, request) = (target.clone(), request.clone());
                self.0.push(QueuedRequest {
                    target,
                    request,
                    origin: None,
                    precedence: Precedence::Normal,
                    denial: None,
                    stage,
                });
            }
        }
    }

    /// Starts the requests that the gate admits.
    pub fn advance(&mut self, jobs: &mut Jobs, dc: &mut JobContext<'_>) {
        self.cancel_failed(jobs, dc.cx);
        self.report_targets(dc);
        for at in 0..self.0.len() {
            if !self.0[at].is_waiting() || !self.pass_gate(at, jobs, dc) {
                continue;
            }
            let request = self.0[at].to_job_request();
            self.0[at].stage = Stage::Started;
            self.report_targets(dc);
            if request.goal == FenceGoal::Off {
                dc.devices.keep_off(&request.target);
            }
            jobs.start(request, self.0[at].cause(), dc);
        }
    }

    /// Whether the cancellation of the request against `target` has been proposed.
    pub fn is_cancelled(&self, target: &NodeName) -> bool {
        self.0.iter().any(|it| it.target == *target && it.stage == Stage::Cancelled)
    }

    /// Cancels the requests whose command has failed, so that a repaired device fences no node by surprise.
    fn cancel_failed(&mut self, jobs: &Jobs, cx: &mut Context) {
        let is_failed = |it: &&QueuedRequest| {
            it.request.goal.needs_off()
                && it.has_failed(jobs, cx)
                && !is_unclean(&it.target, &cx.state)
        };
        let failed: Vec<QueuedRequest> = self.0.iter().filter(is_failed).cloned().collect();
        for queued in &mut self.0 {
            // A device that has timed out may still act, so the opposite request could leave both nodes off.
            let is_opposite = |it: &QueuedRequest| {
                it.stage != Stage::New && queued.is_waiting() && queued.crosses(it, &cx.state)
            };
            if failed.iter().any(|it| it.target == queued.target || is_opposite(it))
                && let Some(entry) =
                    cancellation(&queued.target, cx.config.name.0.clone(), &cx.state)
            {
                queued.stage = Stage::Cancelled;
                cx.propose(entry);
            }
        }
    }

    pub fn waiting_requests(&self) -> Vec<PendingFencing> {
        let progress = |queued: &QueuedRequest| {
            let phase = format!("{} (cause: {})", queued.denial.as_ref()?, queued.cause()).into();
            Some(PendingFencing { target: queued.target.clone(), phase, is_blocked: false })
        };
        self.0.iter().filter(|it| it.is_waiting()).filter_map(progress).collect()
    }

    /// Whether the gate admits a request. Proposes its cancellation if the gate demands that.
    fn pass_gate(&mut self, at: usize, jobs: &Jobs, dc: &mut JobContext<'_>) -> bool {
        let (queued, state) = (&self.0[at], &dc.cx.state);
        let joins_job = jobs.is_powering_off(&queued.target) && !jobs.is_exhausted(&queued.target);
        if joins_job || !queued.request.goal.needs_off() {
            return true;
        }
        let cancellation = queued.cancellation(state);
        let mut candidate = admission::candidate(&queued.target, dc);
        // A crossed request waits even for a failing one, because a device that timed out may still act.
        let crossed = self.0[..at].iter().find(|it| it.crosses(queued, state)).map(|it| &it.target);
        candidate.after = self.predecessor(at, Some(jobs), state).or(crossed).cloned();
        candidate.requester = queued.requester(state).cloned();
        candidate.is_requester_fenced = cancellation.is_some();
        candidate.precedence = queued.precedence;
        let queued = &mut self.0[at];
        queued.denial = admission::gate(jobs, dc).admit(&mut candidate).err();
        queued.precedence = candidate.precedence;
        if let (Some(Denial::RequesterFenced), Some(entry)) = (&queued.denial, cancellation) {
            queued.stage = Stage::Cancelled;
            dc.cx.propose(entry);
        }
        queued.denial.is_none()
    }

    /// The first online target before position `at` whose devices have not all failed.
    fn predecessor(
        &self,
        at: usize,
        jobs: Option<&Jobs>,
        state: &ClusterState,
    ) -> Option<&NodeName> {
        self.0[..at].iter().map(|it| &it.target).find(|target| {
            state.fence_request(target).is_some_and(|it| it.goal.needs_off())
                && state.is_online_target(target)
                && !jobs.is_some_and(|jobs| jobs.is_exhausted(target))
        })
    }

    fn report_targets(&self, dc: &mut JobContext<'_>) {
        let started = self.0.iter().filter(|it| it.stage == Stage::Started);
        let targets = started.filter(|it| it.request.goal.needs_off()).map(|it| it.target.clone());
        let (cx, requests) = (&mut *dc.cx, &mut Vec::new());
        let mut context =
            DcContext { now: cx.now, state: &cx.state, outputs: &mut cx.outputs, requests };
        dc.controller.step(Input::ManualFencingTargets(targets.collect()), &mut context);
        debug_assert!(requests.is_empty(), "the controller only records the targets");
    }
}

impl QueuedRequest {
    const fn is_waiting(&self) -> bool {
        matches!(self.stage, Stage::New | Stage::Resumed)
    }

    fn requester<'s>(&self, state: &'s ClusterState) -> Option<&'s NodeName> {
        state.name_of(self.origin?.node)
    }

    /// Whether this request powers off the requester of `other`, and was made on the target of `other`.
    fn crosses(&self, other: &Self, state: &ClusterState) -> bool {
        self.request.goal.needs_off()
            && self.requester(state) == Some(&other.target)
            && other.requester(state) == Some(&self.target)
    }

    fn cause(&self) -> FenceCause {
        FenceCause::Manual(self.request.by.clone())
    }

    /// The entry that cancels this request, if its requester was fenced and it can still be cancelled.
    fn cancellation(&self, state: &ClusterState) -> Option<Entry> {
        let origin = self.origin.filter(|it| state.is_fenced(it.node, it.incarnation.boot))?;
        cancellation(&self.target, state.name_of(origin.node)?.0.clone(), state)
    }

    /// Whether all devices have failed and no watchdog is left, or the command ended before the fencing began.
    fn has_failed(&self, jobs: &Jobs, cx: &Context) -> bool {
        let state = &cx.state;
        let is_exhausted = match self.stage {
            Stage::New | Stage::Cancelled => false,
            Stage::Started => jobs.is_exhausted(&self.target),
            Stage::Resumed => state
                .last_fencing_entry(&self.target)
                .is_some_and(|last| matches!(last.outcome, Outcome::Exhausted { .. })),
        };
        is_exhausted && state.watchdog_of(&self.target).is_none()
            || self.is_waiting() && self.is_orphaned(cx)
    }

    /// Whether the daemon through which the request was made has left the membership, and is silent.
    fn is_orphaned(&self, cx: &Context) -> bool {
        let Some(ProposalId { node, incarnation, .. }) = self.origin else { return false };
        if cx.peers.heartbeat_incarnation(node) == Some(incarnation) {
            return false;
        }
        let state = &cx.state;
        // A daemon that has not joined yet can make a request too.
        match state.node_state(node) {
            NodeState::Unknown => false,
            NodeState::Member(now) if now.boot == incarnation.boot => now.start > incarnation.start,
            NodeState::Member(_) => state.has_boot_ended(node, incarnation.boot),
            NodeState::Lost(last) | NodeState::Left(last) | NodeState::Fenced(last) => {
                last.boot == incarnation.boot && last.start >= incarnation.start
            }
        }
    }

    fn to_job_request(&self) -> Request {
        Request {
            target: self.target.clone(),
            incarnation: self.request.incarnation,
            goal: self.request.goal,
            delay: RequestDelay::Skip,
            must_repeat: self.stage == Stage::New || !self.request.goal.needs_off(),
            requested_by: self.request.by.clone(),
            why: self.cause().to_string().into(),
        }
    }
}
