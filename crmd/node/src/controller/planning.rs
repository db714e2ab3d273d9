//! Asking for a plan, and what becomes of it when it comes.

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

/// A plan that is being made.
pub(super) struct Planning {
    ticket: Ticket,
    why: AbortReason,
    since: Moment,
    reported: bool,
    outdated: Outdated,
    /// What it is made of.
    cib: Arc<Cib>,
}

/// What happened since a plan was asked for.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Outdated {
    Not,
    /// Somebody wants something else now: the plan is right for what was wanted before.
    Overtaken,
    /// The world is not as the plan takes it to be.
    Wrong,
}

impl Planning {
    /// Whether it has taken so long that people were told.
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
    /// Whether time alone calls for another plan.
    pub(super) fn is_outdated_by_time(&self, now: Now) -> bool {
        let since = now.moment.since(self.planned_at.moment);
        self.recheck_at.is_some_and(|at| now.wall >= at)
            || self.recheck_every.is_some_and(|every| since >= every)
            // A ban that was over may hold again.
            || now.wall < self.planned_at.wall
    }

    pub(super) fn ask_for_plan(&mut self, desk: &mut Desk<'_>) {
        // However the present plan was found to be stale, and be it younger than what made it so: what it
        // began from here on the next one would know nothing of. (A service was started by both.)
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

    /// Whether the present plan knows all that has happened.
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

    /// Says so once when a plan takes long.
    pub(super) fn report_slow_planning(&mut self, desk: &mut Desk<'_>) {
        if let Some(planning) = &mut self.planning
            && !planning.reported
            && desk.now.moment.since(planning.since) >= PLAN_PATIENCE
        {
            planning.reported = true;
            desk.todo.push(Effect::Tale(Story::PlanIsSlow { since: PLAN_PATIENCE }));
        }
    }

    /// A plan was made. It is carried out unless the world has changed meanwhile.
    pub fn planned(&mut self, made: PlanMade, may_act: bool, desk: &mut Desk<'_>) {
        let Some(planning) = self.planning.take_if(|p| p.ticket == made.ticket) else { return };
        self.lately = made.lately.clone();
        self.cancelled_runs = 0;
        let is_good = match planning.outdated {
            Outdated::Not => true,
            // Whoever keeps changing his mind must not keep everybody from working. What somebody wants left
            // alone since nobody would put right, though: a service that is stopped by such a plan stays so.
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

    /// Whether the present plan took something out of the histories: what they say without it only another plan
    /// can tell. What has failed by an older definition is forgotten when it runs by the new one. And what was
    /// only stopped may have a place now that it had not while it ran: it stopped because something could not
    /// come to it, say, and can go there. (A group stayed stopped.)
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
        // Nobody is promoted while the start of another instance cannot be done; once nothing else starts, one is.
        let may_rise = |op: &ResourceOp| op.is_promotable() && !promoted.contains(op.leaf());
        let failed: BTreeSet<_> = cib::recorded_failures(cib).collect();
        actions().any(|action| match (&action.task, &action.node) {
            (Task::Cancel { .. } | Task::ClearFailures { .. } | Task::DeleteHistory { .. }, _) => {
                true
            }
            (Task::Resource(op), Some(node)) => match op.operation.as_str() {
                "start" => may_rise(op) || failed.contains(&(&node.0, &op.resource)),
                // Whose promotion has failed may try again once it is demoted, if nobody else can.
                "demote" => may_rise(op) && failed.contains(&(&node.0, &op.resource)),
                // A probed orphan is deleted from the history next. A probe can also end a failure
                // that has blocked other actions.
                "monitor" if op.is_probe => {
                    op.digests.start.is_empty() || failed.contains(&(&node.0, &op.resource))
                }
                // It has come with a parameter that it has yet to take up.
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
        // Who was to be fenced while others were there may be needed now.
        let guard = QuorumGuard::of(self, desk.state);
        made.fences.retain(|target| !guard.is_needed(target));
        self.transition += 1;
        self.relations = made.relations;
        self.reasons = made.reasons;
        self.settling = made.settling;
        // Who was looked at while this was planned is held for the best in it for nothing.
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
        // Whoever is to leave is told so by each plan anew, or no more.
        self.given.retain(|_, given| given.order.task != OrderTask::Leave);
        let mut executor = Executor::new(graph, made.limits);
        self.share_probes(&mut executor, desk.state);
        self.executor = Some(executor);
        self.go_on(desk);
    }
}
