//! The controller's phase: when the scheduler runs, and whether its result is still usable.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use rota_cib::Cib;
use rota_execution::transition::AbortReason;
use rota_types::{Moment, NodeName, Term, Text, WallTime};

use super::DcContext;
use crate::cib;
use crate::event::{Now, Output};
use crate::limits::{SLOW_SCHEDULER_THRESHOLD, TRANSITION_BACKOFF, TRANSITION_BURST_MAX};
use crate::log_event::LogEvent;
use crate::planner::{SchedulerHistory, SchedulerJob, SchedulerResult, SchedulerRunId};
use crate::state::ClusterState;

/// The controller's phase. Actions that have begun complete in every phase.
enum Phase {
    /// The current transition reflects all events. It may be empty or complete.
    Executing,
    /// A new transition is needed.
    Aborted(SchedulerTrigger),
    /// The scheduler is computing a new transition.
    Scheduling(SchedulerRun),
}

/// Why the scheduler runs.
#[derive(Clone)]
struct SchedulerTrigger {
    reason: AbortReason,
    /// Whether a scheduler result was discarded since the last transition because the desired state had changed.
    follows_discarded_result: bool,
}

struct SchedulerRun {
    ticket: SchedulerRunId,
    trigger: SchedulerTrigger,
    started_at: Moment,
    is_reported_slow: bool,
    input: Arc<Cib>,
    input_change: InputChange,
    /// The reason for the first abort during this scheduler run, which triggers the next run.
    next_reason: Option<AbortReason>,
}

impl SchedulerRun {
    fn retry_trigger(&self) -> SchedulerTrigger {
        let reason = self.next_reason.as_ref().unwrap_or(&self.trigger.reason).clone();
        SchedulerTrigger { reason, ..self.trigger }
    }
}

/// How the scheduler's input has changed since its run began.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum InputChange {
    Unchanged,
    /// Only the desired state has changed; the scheduler's result is still valid for the previous desired state.
    DesiredState,
    /// The cluster's actual state differs from what the scheduler run assumes.
    ActualState,
}

impl From<&AbortReason> for InputChange {
    fn from(reason: &AbortReason) -> Self {
        match reason {
            AbortReason::Configuration | AbortReason::Status | AbortReason::Time => {
                Self::DesiredState
            }
            AbortReason::Membership
            | AbortReason::ActionFailed { .. }
            | AbortReason::Found { .. }
            | AbortReason::UnexpectedResult { .. }
            | AbortReason::Fenced(_)
            | AbortReason::NotLeader => Self::ActualState,
        }
    }
}

/// Starts scheduler runs, and accepts or discards their results.
pub(super) struct Scheduling {
    phase: Phase,
    last_ticket: SchedulerRunId,
    last_run_at: Now,
    /// The number of consecutive scheduler runs that were cancelled.
    cancelled_runs: u32,
    consecutive_transitions: u32,
    recheck_at: Option<WallTime>,
    recheck_interval: Option<Duration>,
    earlier_runs: SchedulerHistory,
    /// The nodes that the last scheduler run could not fence because quorum needs them ([`SchedulerJob::needed`]). The
    /// next field holds its other fencing exemptions ([`SchedulerJob::fencing_exemptions`]).
    needed_for_quorum: BTreeSet<Text>,
    exempt_from_fencing: BTreeSet<(Text, NodeName)>,
}

impl Scheduling {
    pub fn new(term: Term, now: Now) -> Self {
        Self {
            phase: Phase::Aborted(SchedulerTrigger {
                reason: AbortReason::Membership,
                follows_discarded_result: false,
            }),
            last_ticket: SchedulerRunId { term, number: 0 },
            last_run_at: now,
            cancelled_runs: 0,
            consecutive_transitions: 0,
            recheck_at: None,
            recheck_interval: None,
            earlier_runs: SchedulerHistory::default(),
            needed_for_quorum: BTreeSet::new(),
            exempt_from_fencing: BTreeSet::new(),
        }
    }

    /// Whether the current transition reflects all events.
    pub fn is_up_to_date(&self) -> bool {
        matches!(self.phase, Phase::Executing)
    }

    pub fn is_running(&self) -> bool {
        matches!(self.phase, Phase::Scheduling(_))
    }

    pub fn awaits(&self, ticket: SchedulerRunId) -> bool {
        matches!(&self.phase, Phase::Scheduling(run) if run.ticket == ticket)
    }

    pub fn is_slow(&self) -> bool {
        matches!(&self.phase, Phase::Scheduling(run) if run.is_reported_slow)
    }

    /// Requests a run. Of several reasons, the first is kept.
    pub fn request_run(&mut self, reason: AbortReason) {
        match &mut self.phase {
            Phase::Executing => {
                self.phase =
                    Phase::Aborted(SchedulerTrigger { reason, follows_discarded_result: false })
            }
            Phase::Aborted(_) => {}
            Phase::Scheduling(run) => {
                run.next_reason.get_or_insert(reason);
            }
        }
    }

    pub fn record_input_change(&mut self, change: InputChange) {
        if let Phase::Scheduling(run) = &mut self.phase {
            run.input_change = run.input_change.max(change);
        }
    }

    /// Whether a time-based recheck is due. If so, its deadline is cleared.
    pub fn take_due_recheck(&mut self, now: Now) -> bool {
        let elapsed = now.moment.since(self.last_run_at.moment);
        // Also recheck if the wall clock went back, because an expired ban may apply again.
        let is_due = self.recheck_at.is_some_and(|at| now.wall >= at)
            || self.recheck_interval.is_some_and(|interval| elapsed >= interval)
            || now.wall < self.last_run_at.wall;
        if is_due {
            self.recheck_at = None;
        }
        is_due
    }

    /// Whether the current transition relies on a node's fencing exemption that no longer applies.
    pub fn has_outdated_exemption(
        &self,
        needed_now: impl FnOnce() -> BTreeSet<Text>,
        state: &ClusterState,
    ) -> bool {
        let (needed, exempt) = (&self.needed_for_quorum, &self.exempt_from_fencing);
        self.is_up_to_date()
            && (!needed.is_empty() && !needed.is_subset(&needed_now())
                || !exempt.is_empty() && !exempt.is_subset(&state.fencing_exemptions()))
    }

    /// The id of the next scheduler run, if one is needed and the rate limit allows it.
    pub fn poll_due_run(&mut self, now: Moment) -> Option<SchedulerRunId> {
        if now.since(self.last_run_at.moment) >= TRANSITION_BACKOFF {
            self.consecutive_transitions = 0;
        }
        let is_due = self.consecutive_transitions < TRANSITION_BURST_MAX
            && matches!(self.phase, Phase::Aborted(_));
        is_due.then_some(SchedulerRunId { number: self.last_ticket.number + 1, ..self.last_ticket })
    }

    /// Starts the scheduler run whose id [`Self::poll_due_run`] has returned.
    pub fn start_run(&mut self, job: SchedulerJob, context: &mut DcContext<'_>) {
        debug_assert!(matches!(self.phase, Phase::Aborted(_)) && job.ticket > self.last_ticket);
        let Phase::Aborted(trigger) = &self.phase else { return };
        self.phase = Phase::Scheduling(SchedulerRun {
            ticket: job.ticket,
            trigger: trigger.clone(),
            started_at: context.now.moment,
            is_reported_slow: false,
            input: Arc::clone(&job.cib),
            input_change: InputChange::Unchanged,
            next_reason: None,
        });
        self.last_ticket = job.ticket;
        self.last_run_at = context.now;
        self.needed_for_quorum.clone_from(&job.needed);
        self.exempt_from_fencing.clone_from(&job.fencing_exemptions);
        context
            .outputs
            .push(Output::Schedule(Box::new(job.with_history(self.earlier_runs.clone()))));
    }

    /// Abandons a slow scheduler run whose input has changed; the next [`Output::Schedule`] cancels it. The time limit
    /// doubles after each cancellation, so that a large and busy cluster still gets a transition.
    pub fn cancel_stuck_run(&mut self, now: Moment) {
        let allowed = SLOW_SCHEDULER_THRESHOLD.saturating_mul(1 << self.cancelled_runs.min(8));
        if let Phase::Scheduling(run) = &self.phase
            && run.input_change != InputChange::Unchanged
            && now.since(run.started_at) >= allowed
        {
            self.cancelled_runs += 1;
            self.phase = Phase::Aborted(run.retry_trigger());
        }
    }

    /// Reports a slow scheduler run once.
    pub fn report_slow_run(&mut self, context: &mut DcContext<'_>) {
        if let Phase::Scheduling(run) = &mut self.phase
            && !run.is_reported_slow
            && context.now.moment.since(run.started_at) >= SLOW_SCHEDULER_THRESHOLD
        {
            run.is_reported_slow = true;
            context
                .outputs
                .push(Output::Log(LogEvent::PlanIsSlow { since: SLOW_SCHEDULER_THRESHOLD }));
        }
    }

    /// Ends a scheduler run. Returns its input CIB and reason if the result should be executed, otherwise `None`.
    pub fn finish_run(
        &mut self,
        result: &SchedulerResult,
        may_act: bool,
        cib: &Cib,
    ) -> Option<(Arc<Cib>, AbortReason)> {
        let Phase::Scheduling(run) = &mut self.phase else { return None };
        if run.ticket != result.ticket {
            return None;
        }
        self.earlier_runs = result.carried_over.clone();
        self.cancelled_runs = 0;
        let is_usable = match run.input_change {
            InputChange::Unchanged => true,
            // Discard a result only once for edits, or constant edits would starve the cluster. Always discard it if
            // management settings changed: a resource that it stopped would stay stopped.
            InputChange::DesiredState => {
                std::mem::replace(&mut run.trigger.follows_discarded_result, true)
                    && cib::management_change(&run.input, cib).is_none()
            }
            InputChange::ActualState => false,
        };
        if !is_usable || !may_act {
            self.phase = Phase::Aborted(run.retry_trigger());
            return None;
        }
        let accepted = (Arc::clone(&run.input), run.trigger.reason.clone());
        self.phase = match run.next_reason.take() {
            Some(reason) => {
                Phase::Aborted(SchedulerTrigger { reason, follows_discarded_result: false })
            }
            None => Phase::Executing,
        };
        self.consecutive_transitions += 1;
        self.recheck_interval = result.recheck_every;
        if let Ok(graph) = &result.graph {
            self.recheck_at = graph.recheck_at.map(WallTime);
        }
        Some(accepted)
    }
}
