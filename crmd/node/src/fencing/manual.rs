//! Manual fencing requests, which are executed against one online member at a time.
//!
//! Members that fence each other concurrently both end up off, and neither can power the other on.
//! Every node keeps the queue, so that a new DC continues in the same order. Lost nodes and remote
//! nodes neither vote nor execute fencing, so requests against them never wait.

use rota_fencing::{Device, FenceGoal, Phase, Request, RequestDelay, Targets};
use rota_ids::{NodeName, Text};
use rota_replica::LogStore;
use rota_status::PendingFencing;

use super::devices::configured_devices;
use super::jobs::{JobContext, Jobs};
use super::targets::logged_incarnation;
use crate::context::Context;
use crate::controller::{Controller, ControllerContext, Input};
use crate::protocol::entry::{Entry, ProposalId};
use crate::request_error::RequestError;
use crate::state::{ClusterState, ManualFenceRequest};

/// The log entry for a client's request to fence a node. An unknown node is rejected when it is applied.
pub(crate) fn request_entry(
    target: NodeName,
    goal: FenceGoal,
    requester: Text,
    cx: &Context<impl LogStore>,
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
    let own = (target == cx.config.name).then_some(cx.config.life);
    // Without quorum the log may name an old boot, and the request would succeed without any action. With no
    // incarnation, one is chosen when the entry is applied.
    let logged = || logged_incarnation(&target, state).filter(|_| cx.is_quorate());
    let incarnation = own.or_else(|| cx.peers.heartbeat_incarnation(node?)).or_else(logged);
    Ok(Entry::FenceAsked { life: incarnation, target, wish: goal, by: requester })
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
    /// Whether the request has overlapped with the fencing of another member.
    is_contended: bool,
    stage: Stage,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    /// No DC has started the request yet.
    New,
    /// An earlier DC or an earlier fencing job may have started the request.
    Resumed,
    /// This DC's fencer is executing the request.
    Started,
    /// The request's cancellation has been proposed to the Raft log.
    Cancelled,
}

/// Why a manual fencing request has to wait.
enum WaitReason {
    /// The named member must be fenced first.
    Fencing(NodeName),
    /// Fencing the target now would make the cluster lose quorum.
    Quorum,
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
        state: &ClusterState,
    ) {
        let at = self.0.iter().position(|it| it.target == *target).unwrap_or(self.0.len());
        let is_contended = self.0[..at].iter().any(|earlier| earlier.powers_off_member(state))
            || state.is_fenced(origin.node, origin.life.boot);
        self.0.retain(|it| it.target != *target);
        let (target, origin) = (target.clone(), Some(origin));
        self.0
            .insert(at, QueuedRequest { target, request, origin, is_contended, stage: Stage::New });
    }

    pub fn drop_completed(&mut self, state: &ClusterState) {
        self.0.retain(|it| state.fence_request(&it.target) == Some(&it.request));
        debug_assert!(self.0.len() <= state.fence_requests().count(), "a target is queued twice");
    }

    /// Takes over the pending requests as a new DC.
    pub fn take_over(&mut self, state: &ClusterState) {
        self.drop_completed(state);
        let stage = Stage::Resumed;
        self.0.iter_mut().for_each(|queued| queued.stage = stage);
        for (target, request) in state.fence_requests() {
            if self.0.iter().all(|queued| queued.target != *target) {
                let (target, request) = (target.clone(), request.clone());
                self.0.push(QueuedRequest {
                    target,
                    request,
                    origin: None,
                    is_contended: false,
                    stage,
                });
            }
        }
    }

    /// Starts the manual requests that need not wait, and cancels those whose requesting node was fenced first.
    pub fn advance(&mut self, jobs: &mut Jobs, dc: &mut JobContext<'_, impl LogStore>) {
        self.report_targets(dc);
        for at in 0..self.0.len() {
            let (queued, state) = (&self.0[at], &dc.cx.state);
            if !queued.is_waiting() {
                continue;
            }
            if let Some(cancellation) = queued.cancellation(state) {
                self.0[at].stage = Stage::Cancelled;
                dc.cx.propose(cancellation);
                continue;
            }
            match self.wait_reason(queued, jobs, dc.controller, state) {
                Some(WaitReason::Fencing(other)) => {
                    self.0[at].is_contended |= is_online_member(&other, state)
                }
                Some(WaitReason::Quorum) => {}
                None => {
                    let request = queued.to_job_request();
                    self.0[at].stage = Stage::Started;
                    self.report_targets(dc);
                    if request.wish == FenceGoal::Off {
                        dc.devices.keep_off(&request.target);
                    }
                    jobs.start(request, dc);
                }
            }
        }
    }

    /// Suspends manual requests whose devices keep failing, so that recovery need not wait for them. They return to the
    /// queue, because a retry could succeed while the scheduler fences `target`.
    pub fn suspend_failing(
        &mut self,
        target: &NodeName,
        jobs: &mut Jobs,
        dc: &mut JobContext<'_, impl LogStore>,
    ) {
        if !is_online_member(target, &dc.cx.state) {
            return;
        }
        for queued in &mut self.0 {
            let is_failing = jobs.fencer().jobs().any(|job| {
                *job.target == queued.target && matches!(job.phase, Phase::Exhausted { .. })
            });
            if is_failing
                && !dc.controller.is_fencing_scheduled(&queued.target)
                && queued.powers_off_member(&dc.cx.state)
            {
                queued.stage = Stage::Resumed;
                jobs.cancel(&queued.target, dc);
            }
        }
    }

    pub fn waiting_requests(
        &self,
        jobs: &Jobs,
        controller: &Controller,
        state: &ClusterState,
    ) -> Vec<PendingFencing> {
        let progress = |queued: &QueuedRequest| {
            let phase = match self.wait_reason(queued, jobs, controller, state)? {
                WaitReason::Fencing(other) => format!("waiting for the fencing of {other}").into(),
                WaitReason::Quorum => {
                    "waiting until the cluster has quorum without this node".into()
                }
            };
            Some(PendingFencing { target: queued.target.clone(), phase, stuck: false })
        };
        self.0.iter().filter(|it| it.is_waiting()).filter_map(progress).collect()
    }

    fn wait_reason(
        &self,
        queued: &QueuedRequest,
        jobs: &Jobs,
        controller: &Controller,
        state: &ClusterState,
    ) -> Option<WaitReason> {
        if jobs.is_powering_off(&queued.target) || !queued.powers_off_member(state) {
            return None;
        }
        let earlier = self.0.iter().take_while(|it| it.target != queued.target);
        let earlier = earlier.filter(|it| it.request.wish.needs_off()).map(|it| &it.target);
        let running =
            jobs.fencer().jobs().map(|job| job.target).chain(controller.fencing_targets());
        // Keep waiting for a target that went offline: its confirmation and power-on may still be pending.
        let blocks = |other: &&NodeName| {
            is_online_member(other, state)
                || queued.is_contended && state.remote_named(other).is_none()
        };
        if let Some(other) = running.chain(earlier).filter(|it| **it != queued.target).find(blocks)
        {
            return Some(WaitReason::Fencing(other.clone()));
        }
        // An administrator may sacrifice quorum, but not with a delayed request made under another membership.
        let is_delayed = queued.is_contended || queued.stage == Stage::Resumed;
        (is_delayed && !controller.keeps_quorum_without(&queued.target, state))
            .then_some(WaitReason::Quorum)
    }

    fn report_targets(&self, dc: &mut JobContext<'_, impl LogStore>) {
        let started = self.0.iter().filter(|it| it.stage == Stage::Started);
        let targets = started.filter(|it| it.request.wish.needs_off()).map(|it| it.target.clone());
        let (cx, wants) = (&mut *dc.cx, &mut Vec::new());
        let mut context =
            ControllerContext { now: cx.now, state: &cx.state, todo: &mut cx.effects, wants };
        dc.controller.step(Input::ManualFencingTargets(targets.collect()), &mut context);
        debug_assert!(wants.is_empty(), "the controller only records the targets");
    }
}

impl QueuedRequest {
    const fn is_waiting(&self) -> bool {
        matches!(self.stage, Stage::New | Stage::Resumed)
    }

    /// Whether the request is pending, and would power off an online member.
    fn powers_off_member(&self, state: &ClusterState) -> bool {
        state.fence_request(&self.target).is_some_and(|it| it.wish.needs_off())
            && is_online_member(&self.target, state)
    }

    /// The entry that cancels this request if its requester was fenced first, so that mutual fencing leaves a survivor.
    fn cancellation(&self, state: &ClusterState) -> Option<Entry> {
        let origin = self.origin.filter(|it| state.is_fenced(it.node, it.life.boot))?;
        let by = state.name_of(origin.node)?.0.clone();
        let entry = Entry::FenceTakenBack { target: self.target.clone(), by };
        let is_supported =
            !state.is_unversioned() && state.members_below_level(entry.level()).is_empty();
        let is_too_late = state.watchdog_of(&self.target).is_some_and(|it| it.is_doomed);
        (self.is_contended && self.powers_off_member(state) && is_supported && !is_too_late)
            .then_some(entry)
    }

    fn to_job_request(&self) -> Request {
        Request {
            target: self.target.clone(),
            incarnation: self.request.life,
            wish: self.request.wish,
            delay: RequestDelay::Skip,
            anew: self.stage == Stage::New || !self.request.wish.needs_off(),
            requested_by: self.request.by.clone(),
            why: "manual request".into(),
        }
    }
}

fn is_online_member(name: &NodeName, state: &ClusterState) -> bool {
    state
        .node_named(name)
        .is_some_and(|node| state.view.members.contains_key(&node.id) && !state.is_lost(node.id))
}
