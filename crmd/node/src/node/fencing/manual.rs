//! Manual fencing requests, which are executed against one online member at a time.
//!
//! Members that fence each other concurrently both end up off, and neither can power the other on.
//! Every node keeps the queue, so that a new DC continues in the same order. Lost nodes and remote
//! nodes neither vote nor execute fencing, so requests against them never wait.

use rota_fencing::{Phase, Request, RequestDelay, Wish};
use rota_ids::NodeName;
use rota_replica::LogStore;
use rota_status::FencingNow;

use crate::consensus::proposals::Purpose;
use crate::event::Now;
use crate::node::Node;
use crate::protocol::entry::{Entry, ProposalId};
use crate::state::FenceAsked;

/// A committed request that is not complete yet.
#[derive(Clone)]
pub(in crate::node) struct Queued {
    target: NodeName,
    request: FenceAsked,
    /// Names the requesting node. Unknown for a request that was restored from a snapshot.
    origin: Option<ProposalId>,
    /// Whether it has overlapped with the fencing of another member.
    is_contended: bool,
    stage: Stage,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    /// No DC has executed it.
    New,
    /// An earlier DC or an earlier job may have begun it.
    Resumed,
    /// This DC's fencer has it.
    Started,
    /// Its cancellation is proposed.
    Cancelled,
}

/// Why a request has to wait.
enum Obstacle {
    /// This member is fenced first.
    Fencing(NodeName),
    /// The cluster would lose quorum.
    Quorum,
}

impl<S: LogStore> Node<S> {
    /// Queues a request that was just committed. A repeated request keeps its position.
    pub(in crate::node) fn queue_manual_request(&mut self, target: &NodeName, origin: ProposalId) {
        let Some(request) = self.state.fence_request(target).cloned() else { return };
        if request.wish == Wish::Off {
            self.leave_off(target);
        }
        if request.wish.needs_off() {
            // The administrator may have corrected the wiring behind the devices.
            self.fencing.two_node.mistaken.retain(|one| one.target != *target);
        }
        let queue = &self.fencing.manual;
        let at = queue.iter().position(|it| it.target == *target).unwrap_or(queue.len());
        let is_contended = queue[..at].iter().any(|earlier| self.is_serialised(earlier))
            || self.state.is_fenced(origin.node, origin.life.boot);
        let (target, origin) = (target.clone(), Some(origin));
        self.fencing.manual.retain(|it| it.target != target);
        let queued = Queued { target, request, origin, is_contended, stage: Stage::New };
        self.fencing.manual.insert(at, queued);
    }

    /// Takes over the pending requests as a new DC.
    pub(in crate::node) fn resume_manual_requests(&mut self, now: Now) {
        self.drop_completed_requests();
        let (queue, stage) = (&mut self.fencing.manual, Stage::Resumed);
        queue.iter_mut().for_each(|queued| queued.stage = stage);
        for (target, request) in self.state.fence_requests() {
            if queue.iter().all(|queued| queued.target != *target) {
                let (target, request) = (target.clone(), request.clone());
                queue.push(Queued { target, request, origin: None, is_contended: false, stage });
            }
        }
        self.advance_manual_requests(now);
    }

    /// Starts the requests that need not wait, and cancels those of nodes that were fenced first.
    pub(in crate::node) fn advance_manual_requests(&mut self, now: Now) {
        self.drop_completed_requests();
        if self.controller.is_none() {
            return;
        }
        self.report_manual_targets(now);
        for at in 0..self.fencing.manual.len() {
            if matches!(self.fencing.manual[at].stage, Stage::Started | Stage::Cancelled) {
                continue;
            }
            let queued = self.fencing.manual[at].clone();
            if let Some(cancellation) = self.cancellation_of(&queued) {
                self.fencing.manual[at].stage = Stage::Cancelled;
                self.proposals.submit(now, cancellation, Purpose::Plain);
                continue;
            }
            match self.obstacle_to(&queued) {
                Some(Obstacle::Fencing(other)) => {
                    let is_contended = self.is_online_member(&other);
                    self.fencing.manual[at].is_contended |= is_contended;
                }
                Some(Obstacle::Quorum) => {}
                None => {
                    self.fencing.manual[at].stage = Stage::Started;
                    self.report_manual_targets(now);
                    self.start_manual_request(now, queued);
                }
            }
        }
    }

    /// Recovery does not wait for a request whose devices keep failing. The request returns to the queue,
    /// because a retry could succeed while the scheduler fences `target`.
    pub(super) fn suspend_failing_requests(&mut self, now: Now, target: &NodeName) {
        if !self.is_online_member(target) {
            return;
        }
        for at in 0..self.fencing.manual.len() {
            let queued = self.fencing.manual[at].clone();
            let is_failing = self.fencing.fencer.jobs().any(|job| {
                *job.target == queued.target && matches!(job.phase, Phase::Exhausted { .. })
            });
            let is_scheduled = self.controller.as_ref().is_some_and(|dc| dc.fences(&queued.target));
            if is_failing && !is_scheduled && self.is_serialised(&queued) {
                self.fencing.manual[at].stage = Stage::Resumed;
                self.withdraw(now, &queued.target);
            }
        }
    }

    /// The requests that wait on this DC, for the status.
    pub(in crate::node) fn waiting_requests(&self) -> impl Iterator<Item = FencingNow> {
        let queue = self.fencing.manual.iter();
        queue.filter(|it| matches!(it.stage, Stage::New | Stage::Resumed)).filter_map(|queued| {
            let phase = match self.obstacle_to(queued)? {
                Obstacle::Fencing(other) => format!("waiting for the fencing of {other}").into(),
                Obstacle::Quorum => "waiting until the cluster has quorum without this node".into(),
            };
            Some(FencingNow { target: queued.target.clone(), phase, stuck: false })
        })
    }

    fn obstacle_to(&self, queued: &Queued) -> Option<Obstacle> {
        let controller = self.controller.as_ref()?;
        let jobs = || self.fencing.fencer.jobs();
        let joins_a_job =
            jobs().any(|job| *job.target == queued.target && job.phase != Phase::TurningOn);
        if joins_a_job || !self.is_serialised(queued) {
            return None;
        }
        let earlier = self.fencing.manual.iter().take_while(|it| it.target != queued.target);
        let earlier = earlier.filter(|it| it.request.wish.needs_off()).map(|it| &it.target);
        let running = jobs().map(|job| job.target).chain(controller.fencing_targets());
        // The other target goes offline before its fencing is confirmed and it is powered on again.
        let blocks = |other: &&NodeName| {
            self.is_online_member(other)
                || queued.is_contended && self.state.remote_named(other).is_none()
        };
        let mut others = running.chain(earlier).filter(|other| **other != queued.target);
        if let Some(other) = others.find(blocks) {
            return Some(Obstacle::Fencing(other.clone()));
        }
        // An administrator may give up quorum, but a delayed request was made for a different membership.
        let is_delayed = queued.is_contended || queued.stage == Stage::Resumed;
        (is_delayed && !controller.keeps_quorum_without(&queued.target, &self.state))
            .then_some(Obstacle::Quorum)
    }

    /// Of two nodes that ask to fence each other, one survives.
    fn cancellation_of(&self, queued: &Queued) -> Option<Entry> {
        let origin = queued.origin.filter(|it| self.state.is_fenced(it.node, it.life.boot))?;
        let by = self.state.name_of(origin.node)?.0.clone();
        let entry = Entry::FenceTakenBack { target: queued.target.clone(), by };
        let is_supported =
            !self.state.is_unversioned() && self.state.older_than(entry.level()).is_empty();
        let is_too_late = self.state.watchdog_of(&queued.target).is_some_and(|it| it.is_doomed);
        (queued.is_contended && self.is_serialised(queued) && is_supported && !is_too_late)
            .then_some(entry)
    }

    fn start_manual_request(&mut self, now: Now, Queued { target, request, stage, .. }: Queued) {
        if request.wish == Wish::Off {
            self.leave_off(&target);
        }
        let request = Request {
            target,
            incarnation: request.life,
            wish: request.wish,
            delay: RequestDelay::Skip,
            anew: stage == Stage::New || !request.wish.needs_off(),
            requested_by: request.by,
            why: "manual request".into(),
        };
        self.fence_with(now, request);
    }

    fn report_manual_targets(&mut self, now: Now) {
        let started = self.fencing.manual.iter().filter(|it| it.stage == Stage::Started);
        let targets = started.filter(|it| it.request.wish.needs_off()).map(|it| it.target.clone());
        if let Some(controller) = &mut self.controller {
            controller.set_manual_targets(targets.collect(), &self.state, now.moment);
        }
    }

    fn drop_completed_requests(&mut self) {
        self.fencing.manual.retain(|it| self.state.fence_request(&it.target) == Some(&it.request));
    }

    /// Whether a request is pending, and would power off an online member.
    fn is_serialised(&self, queued: &Queued) -> bool {
        self.state.fence_request(&queued.target).is_some_and(|it| it.wish.needs_off())
            && self.is_online_member(&queued.target)
    }

    fn is_online_member(&self, name: &NodeName) -> bool {
        self.state.node_named(name).is_some_and(|node| {
            self.state.view.members.contains_key(&node.id) && !self.state.is_lost(node.id)
        })
    }
}
