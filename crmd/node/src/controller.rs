//! The DC's loop: state change → scheduler → transition → action requests → committed results.
//!
//! A controller exists while its node leads. It first asks every member for the actions in flight from earlier DCs. A
//! member that has answered starts no more such actions, and the first transition accounts for those that have begun.
//!
//! The scheduler runs outside the loop ([`crate::planner`]). An aborted transition starts only the actions of units of
//! work that have already begun. These complete alongside later transitions.
//!
//! Events enter through `Controller::step`. The state is in components with private fields; `scheduling` has the phase.

mod dispatch;
mod execution;
mod fencing;
mod handshake;
mod input;
mod limits;
mod lost_dependencies;
mod node_events;
mod requests;
mod results;
mod scheduling;
mod status;
mod throttle;
mod transitions;
mod wait_conditions;

use std::collections::BTreeSet;

use rota_cib::zone::Zone;
use rota_executor::order::{Order, Token};
use rota_ids::{Moment, NodeId, NodeName, Term, Text};
use rota_transition::executor::Input as StepInput;
use rota_transition::{AbortReason, Executor, FenceAction, Task};

use crate::consensus::proposals::Purpose;
use crate::event::{Effect, Now};
use crate::protocol::entry::Entry;
use crate::state::ClusterState;
use dispatch::Dispatcher;
use fencing::{FencingTargets, QuorumGuard};
use handshake::Handshake;
use requests::Requests;
use scheduling::{InputChange, Scheduling};
use throttle::Throttle;
use transitions::Transitions;

pub use crate::planner::relations::{Doing, Relations};
pub(crate) use input::{Input, MemberHealth};

/// A request from the controller to its node.
#[derive(Clone, Debug, PartialEq)]
pub enum Want {
    /// Propose this entry.
    Propose(Box<Entry>, Purpose),
    /// Fence a node.
    Fence {
        /// The node.
        target: NodeName,
        /// The fence action.
        action: rota_transition::FenceAction,
        /// Seconds to wait first.
        delay_s: u32,
    },
    /// Cancel all scheduled fencing except that of these nodes.
    FenceOnly(BTreeSet<NodeName>),
    /// An action request for the local node.
    OrderHere(Box<Order>),
}

/// The context of one call to the controller.
pub struct Desk<'a> {
    /// The time.
    pub now: Now,
    /// The replicated state.
    pub state: &'a ClusterState,
    /// Collects effects.
    pub todo: &'a mut Vec<Effect>,
    /// Collects requests to the node.
    pub wants: &'a mut Vec<Want>,
}

/// The DC's loop.
pub struct Controller {
    me: NodeId,
    term: Term,
    elected_at: Moment,
    zone: Zone,
    health: MemberHealth,
    handshake: Handshake,
    scheduling: Scheduling,
    transitions: Transitions,
    requests: Requests,
    dispatcher: Dispatcher,
    fencing: FencingTargets,
    throttle: Throttle,
    /// The client requests that wait for the cluster to become idle, with their nodes.
    idle_waiters: Vec<(NodeId, u64)>,
}

impl Controller {
    /// A controller for a term that has just begun.
    pub fn new(me: NodeId, term: Term, now: Now) -> Self {
        Self {
            me,
            term,
            elected_at: now.moment,
            zone: Zone::default(),
            health: MemberHealth::default(),
            handshake: Handshake::default(),
            scheduling: Scheduling::new(term, now),
            transitions: Transitions::default(),
            requests: Requests::default(),
            dispatcher: Dispatcher::default(),
            fencing: FencingTargets::default(),
            throttle: Throttle::default(),
            idle_waiters: Vec::new(),
        }
    }

    /// Sets the time zone for dates in rules.
    pub fn in_zone(mut self, zone: Zone) -> Self {
        self.zone = zone;
        self
    }

    pub(crate) fn member_health_mut(&mut self) -> &mut MemberHealth {
        &mut self.health
    }

    /// The term that this controller leads in.
    pub fn term(&self) -> Term {
        self.term
    }

    /// When it began to lead.
    pub fn began(&self) -> Moment {
        self.elected_at
    }

    /// The number of the latest transition of this term.
    pub fn transition(&self) -> u64 {
        self.transitions.current_number()
    }

    /// The fencing token for new action requests.
    pub fn token(&self, state: &ClusterState) -> Token {
        Token { term: self.term, view: state.view.id, transition: self.transition() }
    }

    /// Aborts the transition. Only work that has begun continues.
    pub fn stale(&mut self, why: AbortReason, desk: &mut Desk<'_>) {
        self.scheduling.record_input_change(InputChange::from(&why));
        if matches!(why, AbortReason::Configuration | AbortReason::Status)
            && self.transitions.withdraw_unmanaged(&desk.state.cib)
        {
            self.resume(desk);
        }
        self.scheduling.request_run(why);
        self.step_current(StepInput::Drain, desk);
    }

    /// Aborts the transition after a status change, and discards any that is still being computed.
    pub(crate) fn invalidate(&mut self, desk: &mut Desk<'_>) {
        self.scheduling.record_input_change(InputChange::ActualState);
        self.scheduling.request_run(AbortReason::Status);
        self.step_current(StepInput::Drain, desk);
    }

    /// Registers a request to be notified when the cluster is idle.
    pub fn tell_when_idle(&mut self, asker: NodeId, question: u64) {
        if !self.idle_waiters.contains(&(asker, question)) {
            self.idle_waiters.push((asker, question));
        }
    }

    /// Takes these requests if the cluster is idle.
    pub fn idle_askers(&mut self, nothing_else: bool) -> Vec<(NodeId, u64)> {
        if nothing_else && self.is_idle() {
            std::mem::take(&mut self.idle_waiters)
        } else {
            Vec::new()
        }
    }

    /// Whether no action is scheduled or in flight.
    pub fn is_idle(&self) -> bool {
        self.transitions.current_executor().is_none_or(Executor::is_finished)
            && !self.has_other_work()
    }

    /// Whether anything is pending apart from the current transition.
    fn has_other_work(&self) -> bool {
        !self.scheduling.is_up_to_date()
            || !self.requests.is_empty()
            || self.transitions.has_remainders()
            || !self.handshake.is_complete()
    }

    /// Whether the current transition reflects all events.
    pub fn has_fresh_plan(&self) -> bool {
        self.scheduling.is_up_to_date()
    }

    /// Whether all members are leaving and the results of all stops are committed.
    pub fn may_end_together(&self) -> bool {
        self.transitions.only_cluster_shutdown_remains() && !self.has_other_work()
    }

    /// Whether actions are in flight that the activation of the table would interrupt.
    pub(crate) fn has_unlogged_actions(&self, state: &ClusterState) -> bool {
        state.table().is_none() && self.requests.operations().any(|op| op.interval == 0)
    }

    /// The nodes that the current transition needs unfenced, each with the purpose of the entry that records it.
    pub fn to_be_let_in(&self) -> Vec<(NodeName, Purpose)> {
        let transition = self.transition();
        let in_flight =
            self.transitions.current_executor().into_iter().flat_map(Executor::fencing_in_flight);
        let wanted = in_flight.filter_map(|action| match &action.task {
            Task::Fence { target, action: FenceAction::On, .. } => {
                Some((target.clone(), Purpose::Action { transition, action: action.id }))
            }
            _ => None,
        });
        wanted.collect()
    }

    /// Whether a transition is fencing this node.
    pub(crate) fn fences(&self, target: &NodeName) -> bool {
        self.fencing.scheduled().contains(target)
    }

    /// The nodes that may lose power at any moment.
    pub(crate) fn fencing_targets(&self) -> impl Iterator<Item = &NodeName> {
        self.fencing.iter()
    }

    /// Whether the cluster is known to keep quorum without this member.
    pub(crate) fn keeps_quorum_without(&self, target: &NodeName, state: &ClusterState) -> bool {
        !self.health.raft_members.voters.is_empty() && !self.needed(state).contains(&target.0)
    }

    /// Members without which there would be no quorum. Unreachable members are included: they are not fenced for a
    /// resource failure until it is known whether they have left or are lost.
    pub fn needed(&self, state: &ClusterState) -> BTreeSet<Text> {
        self.quorum_guard(state).into_needed_members(state)
    }

    fn quorum_guard(&self, state: &ClusterState) -> QuorumGuard {
        self.fencing.quorum_guard(self.me, self.transitions.current_executor(), &self.health, state)
    }

    /// Queries members, starts the scheduler and resends requests as needed. Call it after every batch of events.
    pub fn advance(&mut self, may_act: bool, desk: &mut Desk<'_>) {
        self.check_invariants();
        self.handshake.query_members(self.me, self.term, desk);
        if !self.handshake.is_complete() || !may_act {
            return;
        }
        self.send_missed_notifications(desk);
        let (now, state) = (desk.now, desk.state);
        if self.scheduling.take_due_recheck(now) {
            self.stale(AbortReason::Time, desk);
        }
        self.scheduling.cancel_stuck_run(now.moment);
        self.fencing.expire_cancellations(now.moment);
        // A failure on such a node may now require fencing.
        if self.scheduling.has_outdated_exemption(|| self.needed(state), state) {
            self.stale(AbortReason::Status, desk);
        }
        if let Some(ticket) = self.scheduling.poll_due_run(now.moment) {
            self.start_scheduler(ticket, desk);
        }
        self.scheduling.report_slow_run(desk);
        if self.throttle.has_delayed() {
            self.resume(desk);
        }
        self.requests.resend_unacknowledged(self.token(state), desk);
        for order in self.requests.poll_overdue(now.moment, state) {
            self.abandon_overdue(order, desk);
        }
    }

    fn check_invariants(&self) {
        debug_assert!(
            self.handshake.has_completed_once()
                || self.transition() == 0 && !self.scheduling.is_running(),
            "nothing is scheduled until the members have reported their in-flight actions"
        );
        debug_assert!(
            self.requests
                .iter()
                .filter_map(|request| request.action_ref)
                .all(|it| (1..=self.transition()).contains(&it.transition)),
            "a request belongs to a transition that has begun"
        );
    }
}
