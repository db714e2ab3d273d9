//! Starts scheduler runs and handles their results.

use std::collections::BTreeSet;
use std::sync::Arc;

use rota_cib::Cib;
use rota_ids::{Moment, Text, WallTime};
use rota_transition::executor::Input as StepInput;
use rota_transition::{AbortReason, Executor, ResourceOp, Task};

use crate::cib;
use crate::event::{Effect, Now};
use crate::limits::PLAN_PATIENCE;
use crate::planner::Restraint;
use crate::planner::{PlanJob, PlanMade, Refusal, Ticket};
use crate::story::Story;
use rota_executor::order::OrderTask;

use super::cluster_shutdown::lets_all_go;
use super::throttle::QuorumGuard;
use super::{Controller, Desk, Want};

/// A scheduler run in progress.
pub(super) struct Planning {
    ticket: Ticket,
    why: AbortReason,
    since: Moment,
    reported: bool,
    outdated: Outdated,
    /// Its input.
    cib: Arc<Cib>,
}

/// How the input has changed since the run began.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Outdated {
    Not,
    /// The desired state has changed; the result is still valid for the previous one.
    Overtaken,
    /// The actual state differs from what the run assumes.
    Wrong,
}

impl Planning {
    /// Whether the run has been reported as slow.
    pub fn is_slow(&self) -> bool {
        self.reported
    }

    /// Discards the result of this scheduler run.
    pub fn discard(&mut self) {
        self.outdated = Outdated::Wrong;
    }

    pub fn outdated_by(&mut self, why: &AbortReason) {
        let now = match why {
            AbortReason::Configuration | AbortReason::Status | AbortReason::Time => {
                Outdated::Overtaken
            }
            AbortReason::Membership
            | AbortReason::ActionFailed { .. }
            | AbortReason::Found { .. }
            | AbortReason::UnexpectedResult { .. }
            | AbortReason::Fenced(_)
            | AbortReason::NotLeader => Outdated::Wrong,
        };
        self.outdated = self.outdated.max(now);
    }
}

impl Controller {
    /// Whether a time-based recheck is due.
    pub(super) fn is_outdated_by_time(&self, now: Now) -> bool {
        let since = now.moment.since(self.planned_at.moment);
        self.recheck_at.is_some_and(|at| now.wall >= at)
            || self.recheck_every.is_some_and(|every| since >= every)
            // The clock went back, so an expired ban may apply again.
            || now.wall < self.planned_at.wall
    }

    pub(super) fn ask_for_plan(&mut self, desk: &mut Desk<'_>) {
        // Always drain: the next transition would not know of actions begun from now on, and both could start the same
        // resource.
        self.walk(StepInput::Drain, desk);
        let Some(why) = self.stale.take() else { return };
        self.next_ticket += 1;
        let ticket = Ticket { term: self.term, number: self.next_ticket };
        let job = PlanJob::new(ticket, desk.state, self.me, desk.now.wall, self.zone.clone());
        let (expected, needed) = (self.expected(desk.state), self.needed(desk.state));
        self.restraint_then = Restraint {
            spared: job.spared.clone(),
            needed: needed.clone(),
            ..Restraint::default()
        };
        let job = PlanJob { expected, needed, ..job.after(self.lately.clone()) };
        let (since, outdated, cib) = (desk.now.moment, Outdated::Not, Arc::clone(&job.cib));
        self.planning = Some(Planning { ticket, why, since, reported: false, outdated, cib });
        self.planned_at = desk.now;
        desk.todo.push(Effect::Plan(Box::new(job)));
    }

    /// Whether the current transition reflects all events.
    pub fn has_fresh_plan(&self) -> bool {
        self.planning.is_none() && self.stale.is_none()
    }

    /// Abandons a slow scheduler run whose input has changed; the next [`Effect::Plan`] cancels it. The
    /// time allowed doubles with each, so that a large and busy cluster still gets a transition.
    pub(super) fn cancel_stuck_run(&mut self, now: Moment) {
        let allowed = PLAN_PATIENCE.saturating_mul(1 << self.cancelled_runs.min(8));
        let is_stuck =
            |run: &mut Planning| run.outdated != Outdated::Not && now.since(run.since) >= allowed;
        if let Some(run) = self.planning.take_if(is_stuck) {
            self.cancelled_runs += 1;
            self.stale.get_or_insert(run.why);
        }
    }

    /// Reports a slow scheduler run once.
    pub(super) fn report_slow_planning(&mut self, desk: &mut Desk<'_>) {
        if let Some(planning) = &mut self.planning
            && !planning.reported
            && desk.now.moment.since(planning.since) >= PLAN_PATIENCE
        {
            planning.reported = true;
            desk.todo.push(Effect::Tale(Story::PlanIsSlow { since: PLAN_PATIENCE }));
        }
    }

    /// Takes a scheduler result, and executes it unless it is outdated.
    pub fn planned(&mut self, made: PlanMade, may_act: bool, desk: &mut Desk<'_>) {
        let Some(planning) = self.planning.take_if(|p| p.ticket == made.ticket) else { return };
        self.lately = made.lately.clone();
        self.cancelled_runs = 0;
        let is_good = match planning.outdated {
            Outdated::Not => true,
            // Constant edits must not starve the cluster. A change of management settings always discards the result,
            // though: a resource that it stopped would stay stopped.
            Outdated::Overtaken => {
                std::mem::replace(&mut self.thrown_away, true)
                    && cib::management_change(&planning.cib, &desk.state.cib).is_none()
            }
            Outdated::Wrong => false,
        };
        if !is_good || !may_act {
            self.stale.get_or_insert(planning.why);
            return;
        }
        self.thrown_away = false;
        self.plans_in_a_row += 1;
        self.made_of = Some(planning.cib);
        self.begin(made, planning.why, desk);
    }

    /// Whether the scheduler must run again after the current transition. That is so if the transition removed history
    /// or failures, or only stopped a resource, which may be placeable once it is stopped.
    pub(super) fn leaves_something(&self, cib: &Cib) -> bool {
        let actions = || self.executor.iter().flat_map(|executor| &executor.graph().actions);
        let begins = |op: &ResourceOp| matches!(op.operation.as_str(), "start" | "migrate_from");
        let begun: BTreeSet<&Text> = actions()
            .filter_map(|action| match &action.task {
                Task::Resource(op) if begins(op) => Some(&op.resource),
                _ => None,
            })
            .collect();
        let promoted: BTreeSet<&str> = actions()
            .filter_map(|action| match &action.task {
                Task::Resource(op) if op.operation == "promote" => Some(op.leaf()),
                _ => None,
            })
            .collect();
        // A blocked start of another instance prevents promotion, so a promotion may follow the last start.
        let may_rise = |op: &ResourceOp| op.is_promotable() && !promoted.contains(op.leaf());
        let failed: BTreeSet<_> = cib::recorded_failures(cib).collect();
        actions().any(|action| match (&action.task, &action.node) {
            (Task::Cancel { .. } | Task::ClearFailures { .. } | Task::DeleteHistory { .. }, _) => {
                true
            }
            (Task::Resource(op), Some(node)) => match op.operation.as_str() {
                "start" => may_rise(op) || failed.contains(&(&node.0, &op.resource)),
                // After its demotion, an instance may retry a failed promotion if no other is eligible.
                "demote" => may_rise(op) && failed.contains(&(&node.0, &op.resource)),
                // A probed orphan is deleted from the history next. A probe can also end a failure
                // that has blocked other actions.
                "monitor" if op.is_probe => {
                    op.digests.start.is_empty() || failed.contains(&(&node.0, &op.resource))
                }
                // The migrated resource has yet to apply a changed parameter.
                "migrate_from" => op.digests.all != op.digests.start,
                // A failure that waited for this stop may expire now.
                "stop" => {
                    !begun.contains(&op.resource) || failed.contains(&(&node.0, &op.resource))
                }
                _ => false,
            },
            _ => false,
        })
    }

    fn begin(&mut self, mut made: PlanMade, why: AbortReason, desk: &mut Desk<'_>) {
        self.put_aside();
        self.fenced_for_it = None;
        // A fencing target may have become necessary for quorum.
        let guard = QuorumGuard::of(self, desk.state);
        made.fences.retain(|target| !guard.is_needed(target));
        self.transition += 1;
        self.relations = made.relations;
        self.reasons = made.reasons;
        self.settling = made.settling;
        // An instance whose monitor completed during the run no longer needs the raised score.
        let held = self.settling.len();
        self.settling.retain(|(node, id)| !desk.state.is_promotion_confirmed(node, id));
        if self.settling.len() < held {
            self.stale.get_or_insert(AbortReason::Status);
        }
        self.recheck_every = made.recheck_every;
        self.refused = made.refusal.as_ref().map(Refusal::warning);
        desk.todo.extend(made.refusal.map(|it| Effect::Tale(Story::PlanRefused { why: it.why })));
        let Ok(graph) = made.graph else { return };
        self.call_off(|target| !made.fences.contains(target), desk.now.moment);
        desk.wants.push(Want::FenceOnly(made.fences));
        self.all_leave = lets_all_go(&graph, desk.state);
        self.recheck_at = graph.recheck_at.map(WallTime);
        self.tell_plan(&graph, &why, desk);
        let actions = graph.actions.iter().filter_map(cib::action_key).collect();
        let transition = self.transition;
        desk.todo.push(Effect::Tale(Story::Planned { transition, why, actions }));
        // Each transition issues its own shutdown requests.
        self.given.retain(|_, given| given.order.task != OrderTask::Leave);
        let mut executor = Executor::new(graph, made.limits);
        self.share_probes(&mut executor, desk.state);
        self.executor = Some(executor);
        self.go_on(desk);
    }
}
