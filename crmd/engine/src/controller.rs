//! The DC's loop: state change → scheduler → transition → action requests → committed results.
//!
//! A controller exists while its node is the Raft leader. It first asks every member which actions from earlier DCs are
//! in flight. A member that has answered starts no more such actions, and the first transition accounts for those that
//! have begun.
//!
//! The scheduler runs outside the loop ([`crate::planner`]). An aborted transition starts only the actions of units of
//! work that have already begun. These complete alongside later transitions.
//!
//! Events enter through `Controller::step`. The state is split into components with private fields; `scheduling` tracks
//! the phase of the scheduler run.

mod dispatch;
mod execution;
mod fencing;
mod handover;
mod handshake;
mod input;
mod lost_dependencies;
mod node_events;
mod refusals;
mod requests;
mod results;
mod scheduling;
mod status;
mod throttle;
mod transitions;
mod wait_conditions;

use std::collections::BTreeSet;

use rota_cib::zone::Zone;
use rota_execution::executor::action_request::{ActionRequest, FencingToken};
use rota_execution::transition::executor::Input as StepInput;
use rota_execution::transition::{AbortReason, Executor, FenceAction, Task};
use rota_fencing::FenceCause;
use rota_fencing::gate::Gate;
use rota_instance::management::Management;
use rota_types::{Moment, NodeId, NodeName, Term, Text};

use crate::consensus::proposals::ProposalPurpose;
use crate::event::{Now, Output};
use crate::protocol::entry::Entry;
use crate::state::ClusterState;
use dispatch::Dispatcher;
use fencing::{FencingTargets, QuorumGuard};
use handshake::DcHandshake;
use refusals::Refusals;
use requests::Requests;
use scheduling::{InputChange, Scheduling};
use throttle::RestartThrottle;
use transitions::Transitions;

pub use crate::planner::ordering::{NodeOperation, OrderingRelations};
pub(crate) use input::{Input, MemberHealth};

/// A request from the controller to its node.
#[derive(Clone, Debug, PartialEq)]
pub enum ControllerRequest {
    /// Propose an entry to the Raft log.
    Propose(Box<Entry>, ProposalPurpose),
    /// Propose a new record of what the cluster manages.
    RecordManagement(Box<Management>),
    /// Fence a node.
    Fence {
        /// The node to fence.
        target: NodeName,
        /// The fence action.
        action: rota_execution::transition::FenceAction,
        /// The delay before fencing, in seconds.
        delay_s: u32,
    },
    /// Cancel all scheduled fencing except that of these nodes.
    FenceOnly(BTreeSet<NodeName>),
    /// An action request for the local node.
    OrderHere(Box<ActionRequest>),
}

/// The context of one call to the controller.
pub(crate) struct DcContext<'a> {
    /// The time.
    pub now: Now,
    /// The replicated state.
    pub state: &'a ClusterState,
    /// Collects the outputs for the daemon to perform, such as messages and log events.
    pub outputs: &'a mut Vec<Output>,
    /// Collects the controller's requests to its node, such as proposals and fencing.
    pub requests: &'a mut Vec<ControllerRequest>,
}

/// The DC's control loop, which runs the scheduler and executes its transitions.
pub struct Controller {
    local_node: NodeId,
    term: Term,
    elected_at: Moment,
    time_zone: Zone,
    health: MemberHealth,
    handshake: DcHandshake,
    scheduling: Scheduling,
    transitions: Transitions,
    requests: Requests,
    dispatcher: Dispatcher,
    refusals: Refusals,
    fencing: FencingTargets,
    throttle: RestartThrottle,
    /// The client requests that wait for the cluster to become idle, with their nodes.
    idle_waiters: Vec<(NodeId, u64)>,
}

impl Controller {
    /// A controller for a term that has just begun.
    pub fn new(local_node: NodeId, term: Term, now: Now) -> Self {
        Self {
            local_node,
            term,
            elected_at: now.moment,
            time_zone: Zone::default(),
            health: MemberHealth::default(),
            handshake: DcHandshake::default(),
            scheduling: Scheduling::new(term, now),
            transitions: Transitions::default(),
            requests: Requests::default(),
            dispatcher: Dispatcher::default(),
            refusals: Refusals::default(),
            fencing: FencingTargets::default(),
            throttle: RestartThrottle::default(),
            idle_waiters: Vec::new(),
        }
    }

    /// Sets the time zone for dates in rules.
    pub fn with_time_zone(mut self, zone: Zone) -> Self {
        self.time_zone = zone;
        self
    }

    /// The term that this controller leads in.
    pub fn term(&self) -> Term {
        self.term
    }

    /// When this node became the DC.
    pub fn elected_at(&self) -> Moment {
        self.elected_at
    }

    /// The number of the latest transition of this term.
    pub fn transition_number(&self) -> u64 {
        self.transitions.current_number()
    }

    /// The fencing token for new action requests.
    pub fn fencing_token(&self, state: &ClusterState) -> FencingToken {
        FencingToken { term: self.term, view: state.view.id, transition: self.transition_number() }
    }

    /// Aborts the transition. Only work that has begun continues.
    pub(crate) fn abort(&mut self, reason: AbortReason, context: &mut DcContext<'_>) {
        self.scheduling.record_input_change(InputChange::from(&reason));
        if matches!(reason, AbortReason::Configuration | AbortReason::Status)
            && self.transitions.withdraw_unmanaged(&context.state.cib)
        {
            self.start_ready_actions(context);
        }
        self.scheduling.request_run(reason);
        self.step_current_transition(StepInput::Drain, context);
    }

    /// Aborts the transition after a status change, and discards any that is still being computed.
    pub(crate) fn invalidate_schedule(&mut self, context: &mut DcContext<'_>) {
        self.scheduling.record_input_change(InputChange::ActualState);
        self.scheduling.request_run(AbortReason::Status);
        self.step_current_transition(StepInput::Drain, context);
    }

    /// Registers a request to be notified when the cluster is idle.
    pub fn add_idle_waiter(&mut self, node: NodeId, request_id: u64) {
        if !self.idle_waiters.contains(&(node, request_id)) {
            self.idle_waiters.push((node, request_id));
        }
    }

    /// Removes and returns the clients that wait for the cluster to be idle, if it is idle now.
    pub fn take_idle_waiters(&mut self, is_node_idle: bool) -> Vec<(NodeId, u64)> {
        if is_node_idle && self.is_idle() {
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
            || self.transitions.has_unfinished()
            || !self.handshake.is_complete()
    }

    /// Whether the current transition reflects all events.
    pub fn is_transition_current(&self) -> bool {
        self.scheduling.is_up_to_date()
    }

    /// Whether all members are leaving and the results of all stops are committed.
    pub fn is_cluster_shutdown_ready(&self) -> bool {
        self.transitions.only_cluster_shutdown_remains() && !self.has_other_work()
    }

    /// The nodes that the current transition must unfence, each with the proposal purpose that completes its action.
    pub fn pending_unfencing(&self) -> Vec<(NodeName, ProposalPurpose)> {
        let transition = self.transition_number();
        let in_flight =
            self.transitions.current_executor().into_iter().flat_map(Executor::fencing_in_flight);
        let targets = in_flight.filter_map(|action| match &action.task {
            Task::Fence { target, action: FenceAction::On, .. } => {
                Some((target.clone(), ProposalPurpose::Action { transition, action: action.id }))
            }
            _ => None,
        });
        targets.collect()
    }

    /// Whether a transition is fencing this node.
    pub(crate) fn is_fencing_scheduled(&self, target: &NodeName) -> bool {
        self.fencing.scheduled().contains(target)
    }

    /// The gate, with the fencing that is in progress.
    pub(crate) fn fencing_gate(&self, state: &ClusterState) -> Gate {
        self.fencing.gate(&self.health, state)
    }

    /// Why the current transition fences a node.
    pub(crate) fn fencing_cause(&self, target: &NodeName, state: &ClusterState) -> FenceCause {
        self.fencing.cause(target, state)
    }

    /// Records that the gate has admitted a power-off, which is in progress even if earlier attempts failed.
    pub(crate) fn fencing_admitted(&mut self, target: &NodeName) {
        self.health.fencing_failed.remove(target);
    }

    /// Holds back other fencing until a power-off by the previous DC would have taken effect.
    pub(crate) fn inherit_fencing(&mut self, state: &ClusterState, now: Now) {
        self.fencing.inherit(state, now.moment);
    }

    /// Whether the cluster is known to keep quorum without this member.
    pub(crate) fn keeps_quorum_without(&self, target: &NodeName, state: &ClusterState) -> bool {
        !self.health.raft_members.voters.is_empty()
            && !self.members_needed_for_quorum(state).contains(&target.0)
    }

    /// The members that quorum depends on, plus unreachable members. The latter are not fenced for a resource failure
    /// until it is known whether they have left or are lost.
    pub fn members_needed_for_quorum(&self, state: &ClusterState) -> BTreeSet<Text> {
        self.quorum_guard(state).into_needed_members(state)
    }

    fn quorum_guard(&self, state: &ClusterState) -> QuorumGuard {
        self.fencing.quorum_guard(
            self.local_node,
            self.transitions.current_executor(),
            &self.health,
            state,
        )
    }

    /// Queries members, starts the scheduler and resends requests as needed. Call it after every batch of events.
    pub(crate) fn run_due_work(&mut self, may_act: bool, context: &mut DcContext<'_>) {
        self.check_invariants();
        let excused: Vec<NodeId> = self.dispatcher.displaced().suspects().collect();
        // The Raft log has the actions that a suspect may be running.
        excused.iter().for_each(|node| self.adopt_intents(*node, context.state));
        self.handshake.query_members(self.local_node, self.term, &excused, context);
        if !self.handshake.is_complete() || !may_act {
            return;
        }
        self.send_missed_notifications(context);
        let (now, state) = (context.now, context.state);
        if self.scheduling.take_due_recheck(now) {
            self.abort(AbortReason::Time, context);
        }
        self.scheduling.cancel_stuck_run(now.moment);
        self.fencing.expire_cancellations(now.moment);
        // A node that was exempt from fencing to preserve quorum may now have to be fenced for a failure.
        if self.scheduling.has_outdated_exemption(|| self.members_needed_for_quorum(state), state) {
            self.abort(AbortReason::Status, context);
        }
        if let Some(run_id) = self.scheduling.poll_due_run(now.moment) {
            self.start_scheduler(run_id, context);
        }
        self.scheduling.report_slow_run(context);
        if self.throttle.has_delayed() {
            self.start_ready_actions(context);
        }
        self.requests.resend_unacknowledged(self.fencing_token(state), context);
        for request_id in self.requests.poll_overdue(now.moment, state) {
            self.on_request_abandoned(request_id, context);
        }
    }

    fn check_invariants(&self) {
        debug_assert!(
            self.handshake.has_completed_once()
                || self.transition_number() == 0 && !self.scheduling.is_running(),
            "nothing is scheduled until the members have reported their in-flight actions"
        );
        debug_assert!(
            self.requests
                .iter()
                .filter_map(|request| request.action_ref)
                .all(|it| (1..=self.transition_number()).contains(&it.transition)),
            "a request belongs to a transition that has begun"
        );
    }
}
