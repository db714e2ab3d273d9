//! Decides when this node applies `no-quorum-policy`, and when it may shut down without a DC.

mod local_transition;

use std::collections::BTreeSet;
use std::time::Duration;

use rota_types::{Moment, NodeId};

use crate::context::{Config, Context};
use crate::event::observer::ObserverEvent;
use crate::event::{AgentOutcome, Now, Output, RunId};
use crate::execution::Execution;
use crate::fencing::Fencing;
use crate::limits::{BLIP_ATTRIBUTE_TIMEOUT, QUORUM_GRACE, SLOW_DISKS_GRACE, WATCHDOG_STOP_TIME};
use crate::log_event::LogEvent;
use crate::replica_health::{ReplicaHealth, STALL_TIMEOUT};
use crate::shutdown::{Shutdown, answer_shutdown_requests};
use crate::voting::Voting;
pub(crate) use local_transition::LocalTransition;

enum Phase {
    /// This incarnation has never had quorum, so it has started nothing.
    Unarmed,
    Quorate,
    /// Quorum was lost at this time, possibly only for an election.
    Waiting(Moment),
    /// The grace period has passed, and this node applies `no-quorum-policy`.
    Alone(Box<LocalTransition>),
}

/// The other components that take part in handling quorum loss.
pub(crate) struct Dependencies<'a> {
    pub execution: &'a mut Execution,
    pub fencing: &'a mut Fencing,
    pub shutdown: &'a mut Shutdown,
    pub health: &'a ReplicaHealth,
    /// The timeout of this host's watchdog, if it is armed.
    pub watchdog_timeout: Option<Duration>,
    pub voting: &'a Voting,
}

/// This node's handling of quorum loss.
pub(crate) struct QuorumLoss {
    phase: Phase,
    /// The members last reported as unreachable; set only while this node applies `no-quorum-policy`.
    reported_missing: Option<BTreeSet<NodeId>>,
}

impl QuorumLoss {
    pub fn new(config: &Config, now: Moment) -> Self {
        // Even unreadable runtime state shows that something was started in this boot.
        let is_restart = config.memory.is_some() || config.incarnation.start.0 > 1;
        Self {
            phase: if is_restart { Phase::Waiting(now) } else { Phase::Unarmed },
            reported_missing: None,
        }
    }

    /// Whether quorum has been lost for so long that this node applies `no-quorum-policy`.
    pub const fn is_alone(&self) -> bool {
        matches!(self.phase, Phase::Alone(_))
    }

    /// Whether resources may have been started in this boot.
    pub const fn is_armed(&self) -> bool {
        !matches!(self.phase, Phase::Unarmed)
    }

    /// Handles an agent's result. Dependent actions begin at the next
    /// [`Self::advance`].
    pub fn agent_ended(&mut self, now: Now, run: RunId, outcome: &AgentOutcome) {
        if let Phase::Alone(transition) = &mut self.phase {
            transition.agent_ended(now, run, outcome);
        }
    }

    /// Updates the phase and runs the stops that are due.
    pub fn advance(&mut self, quorate: bool, cx: &mut Context, deps: Dependencies<'_>) {
        let Dependencies { execution, fencing, shutdown, health, voting, watchdog_timeout } = deps;
        let (is_leaving, was_alone) = (shutdown.is_requested(), self.is_alone());
        let leaves_during_stall = is_leaving
            && health.commit_stall().is_some_and(|it| it.has_lasted(cx.now.moment, STALL_TIMEOUT));
        let keeps_resources = !leaves_during_stall
            && (quorate
                || is_about_to_rejoin(cx)
                || voting.is_in_charge_alone(cx) && cx.is_member_in_this_boot() && !was_alone
                || voting.wait().is_some_and(|it| it.keeps_resources)
                || self.keeps_resources_during_stall(cx, health));
        if keeps_resources {
            cx.outputs.extend(was_alone.then_some(Output::Log(LogEvent::QuorumBack)));
            self.phase = Phase::Quorate;
        } else {
            self.advance_without_quorum(is_leaving, watchdog_timeout, cx, execution);
        }
        if self.is_alone() || was_alone {
            self.report_missing_members(cx);
        }
        debug_assert_eq!(self.is_alone(), self.reported_missing.is_some());
        if is_leaving
            && self.has_nothing_left_to_stop()
            && (shutdown.is_departing() || !fencing.delays_shutdown(cx))
        {
            if execution.has_lost_runtime_state() && cx.state.roster.is_empty() {
                let error = "cannot shut down gracefully: both the Raft log and the runtime state are lost, so \
                     resources may still be running on this node";
                return cx.outputs.push(Output::Exit(error.into()));
            }
            // Leave without a DC's approval; the other nodes learn of the shutdown when they return.
            shutdown.begin_handover(cx.now.moment, None);
            answer_shutdown_requests(cx);
        }
    }

    fn advance_without_quorum(
        &mut self,
        is_leaving: bool,
        watchdog_timeout: Option<Duration>,
        cx: &mut Context,
        execution: &mut Execution,
    ) {
        match &mut self.phase {
            // Check for started resources: a leader's request may arrive before this node counts as quorate.
            Phase::Unarmed if !execution.has_started_anything() => {}
            Phase::Unarmed | Phase::Quorate => self.phase = Phase::Waiting(cx.now.moment),
            Phase::Waiting(since)
                if cx.now.moment.since(*since) < grace_period(is_leaving, watchdog_timeout, cx)
                    && !cx.is_fenced() =>
            {
                // A shutdown request is a transient attribute too, and is answered when the wait ends.
                if !is_leaving && cx.now.moment.since(*since) >= BLIP_ATTRIBUTE_TIMEOUT {
                    cx.refuse_transient_writes();
                }
            }
            Phase::Waiting(_) => {
                cx.log(LogEvent::QuorumLost);
                let mut transition = LocalTransition::new(is_leaving, cx, execution);
                transition.advance(is_leaving, cx, execution);
                self.phase = Phase::Alone(Box::new(transition));
                if is_leaving {
                    answer_shutdown_requests(cx);
                }
                cx.refuse_transient_writes();
            }
            Phase::Alone(transition) => transition.advance(is_leaving, cx, execution),
        }
    }

    /// Whether a node that is shutting down has nothing left to stop.
    fn has_nothing_left_to_stop(&self) -> bool {
        match &self.phase {
            Phase::Unarmed => true,
            Phase::Quorate | Phase::Waiting(_) => false,
            Phase::Alone(transition) => transition.has_stopped_everything(),
        }
    }

    /// Whether this node keeps its resources although stalled disks prevent an election.
    fn keeps_resources_during_stall(&self, cx: &Context, health: &ReplicaHealth) -> bool {
        let Some(stall) = health.commit_stall() else { return false };
        // A node with a watchdog cannot wait: it gets no lease, and is reset unless it stops its resources.
        cx.state.watchdog_of(&cx.config.name).is_none()
            && matches!(self.phase, Phase::Quorate | Phase::Waiting(_))
            && !cx.is_fenced()
            && (stall.is_cluster_wide() || cx.is_fencing_enabled())
    }

    /// Reports changes in the set of unreachable members, because no new membership can record them without quorum.
    fn report_missing_members(&mut self, cx: &mut Context) {
        let others = cx.state.view.members.iter().filter(|(id, _)| **id != cx.config.me);
        let missing =
            others.filter(|(id, incarnation)| cx.peers.incarnation_of(**id) != Some(**incarnation));
        let missing: BTreeSet<NodeId> = missing.map(|(id, _)| *id).collect();
        if self.reported_missing.as_ref() != Some(&missing) {
            cx.outputs.push(Output::Observe(ObserverEvent::Missing(missing.clone())));
        }
        self.reported_missing = self.is_alone().then_some(missing);
    }
}

/// Whether this daemon has just restarted, as in an upgrade, and follows a leader. It then waits to join and stops
/// nothing.
fn is_about_to_rejoin(cx: &Context) -> bool {
    cx.replica.is_quorate() && cx.is_member_in_this_boot()
}

/// How long quorum may be absent before `no-quorum-policy` applies.
fn grace_period(is_leaving: bool, watchdog_timeout: Option<Duration>, cx: &Context) -> Duration {
    // A node that leaves during a blip would be fenced for the results that it could not report.
    if is_leaving && cx.peers.suspect_members(&cx.state).is_empty() {
        return QUORUM_GRACE;
    }
    let is_reachable = |node| node == cx.config.me || cx.peers.is_reachable(node);
    let timers = cx.timers();
    let grace = match cx.is_fencing_enabled() {
        // A reachable majority would fence this node before recovering its resources, so waiting is safe.
        true if cx.replica.members().is_quorum(is_reachable) => {
            SLOW_DISKS_GRACE + timers.sign_of_life_extension()
        }
        // The DC waits as long for a member whose heartbeats arrive.
        false if cx.state.view.members.keys().copied().all(is_reachable) => {
            QUORUM_GRACE + timers.sign_of_life_extension()
        }
        // Neither the other nodes nor a two-node race react before the detection time has passed.
        _ => QUORUM_GRACE + timers.grace(),
    };
    // Stopping the resources is the only way to avoid a reset.
    watchdog_timeout
        .map_or(grace, |it| grace.min(it.saturating_sub(WATCHDOG_STOP_TIME).max(QUORUM_GRACE)))
}
