//! The DC's loop: state change → scheduler → transition → action requests → committed results.
//!
//! A controller exists while its node leads. It first asks every member for the actions in flight from earlier DCs. A
//! member that has answered starts no more such actions, and the first transition accounts for those that have begun.
//!
//! The scheduler runs outside the loop ([`crate::planner`]). An aborted transition starts only the actions of units of
//! work that have already begun. These complete alongside later transitions ([`in_flight`]).

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use rota_cib::Cib;
use rota_cib::zone::Zone;
use rota_ids::{Moment, NodeId, NodeName, Term, Text, WallTime};
use rota_transition::executor::Input as StepInput;
use rota_transition::{AbortReason, ActionId, Executor};

mod arrivals;
mod cluster_shutdown;
mod dispatch;
mod in_flight;
mod input;
mod limits;
mod missed;
mod notifications;
mod orders;
mod overdue;
mod planning;
mod results;
mod status;
mod throttle;
mod walking;

use crate::consensus::proposals::Purpose;
use crate::event::{Effect, Now};
use crate::limits::{CALM_DOWN, PLANS_IN_A_ROW};
use crate::planner::Restraint;
pub use crate::planner::relations::{Doing, Relations};
use crate::planner::{Lately, Reasons};
use crate::protocol::entry::Entry;
use crate::state::ClusterState;
use in_flight::Remainder;
pub(crate) use input::{Input, MemberHealth};
use planning::Planning;
use rota_executor::order::{Order, OrderId, Token};
use throttle::Throttle;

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

/// An action of a transition of this term.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Place {
    transition: u64,
    action: ActionId,
}

/// An issued action request whose result is not committed yet.
struct Given {
    order: Order,
    node: NodeId,
    /// Its action, if it belongs to a transition of this term.
    place: Option<Place>,
    /// Why it was scheduled.
    why: Option<Text>,
    /// Its node has acknowledged it, or its intent is committed.
    taken: bool,
    sent: Option<Moment>,
    /// The deadline for the result, once the node has acknowledged the request.
    answered_by: Option<Moment>,
}

/// The progress of asking members for their in-flight actions.
#[derive(Default)]
struct Sync {
    /// Members that have answered in this term, and so accept no more requests from earlier DCs.
    answered: BTreeSet<NodeId>,
    /// Members that have not answered.
    waiting: BTreeSet<NodeId>,
    /// When they were asked last.
    sent: Option<Moment>,
    /// All nodes that were members at the start of the term have answered.
    in_charge: bool,
}

/// The DC's loop.
pub struct Controller {
    me: NodeId,
    term: Term,
    /// When the term began.
    began: Moment,
    /// The number of the current transition.
    transition: u64,
    next_order: u64,
    sync: Sync,
    /// Executes the current transition.
    executor: Option<Executor>,
    /// The unfinished work of earlier transitions.
    carried: Vec<Remainder>,
    given: BTreeMap<OrderId, Given>,
    /// Nodes whose scheduled fencing is not confirmed yet.
    fencing: BTreeSet<NodeName>,
    /// A node that was fenced in the current transition. That cleared its failures without an abort, so the scheduler
    /// runs again when the transition completes.
    fenced_for_it: Option<NodeId>,
    /// The transition in which each node's last incarnation ended.
    gone_in: BTreeMap<NodeName, u64>,
    /// Why a new transition is needed.
    stale: Option<AbortReason>,
    /// The scheduler run in progress.
    planning: Option<Planning>,
    next_ticket: u64,
    /// Scheduler runs that were cancelled in a row.
    cancelled_runs: u32,
    dispatcher: dispatch::Dispatcher,
    /// The previous scheduler result was discarded because its input had changed.
    thrown_away: bool,
    /// The current transition shuts down all members together, as its last step.
    all_leave: bool,
    /// The input of the current transition.
    made_of: Option<Arc<Cib>>,
    planned_at: Now,
    recheck_at: Option<WallTime>,
    /// `cluster-recheck-interval`.
    recheck_every: Option<Duration>,
    plans_in_a_row: u32,
    idle_askers: VecDeque<(NodeId, u64)>,
    relations: Relations,
    reasons: Reasons,
    /// The warning shown while the current transition replaces one that the checker rejected.
    refused: Option<rota_ids::Text>,
    lately: Lately,
    /// Newly promoted instances that get the best promotion score until their first monitor completes.
    settling: BTreeSet<(NodeName, Text)>,
    /// The nodes that the last scheduler run was not to fence: needed ([`Self::needed`]) or spared.
    restraint_then: Restraint,
    zone: Zone,
    throttle: Throttle,
    /// Members that this node has lost contact with ([`missed`]).
    missed: BTreeSet<NodeId>,
}

impl Controller {
    /// A controller for a term that has just begun.
    pub fn new(me: NodeId, term: Term, now: Now) -> Self {
        Self {
            me,
            term,
            began: now.moment,
            transition: 0,
            next_order: 0,
            sync: Sync::default(),
            executor: None,
            carried: Vec::new(),
            given: BTreeMap::new(),
            fencing: BTreeSet::new(),
            fenced_for_it: None,
            gone_in: BTreeMap::new(),
            stale: Some(AbortReason::Membership),
            planning: None,
            next_ticket: 0,
            cancelled_runs: 0,
            dispatcher: dispatch::Dispatcher::default(),
            thrown_away: false,
            all_leave: false,
            made_of: None,
            planned_at: now,
            recheck_at: None,
            recheck_every: None,
            plans_in_a_row: 0,
            idle_askers: VecDeque::new(),
            relations: Relations::default(),
            reasons: Reasons::default(),
            refused: None,
            lately: Lately::default(),
            settling: BTreeSet::new(),
            restraint_then: Restraint::default(),
            zone: Zone::default(),
            throttle: Throttle::default(),
            missed: BTreeSet::new(),
        }
    }

    /// Sets the time zone for dates in rules.
    pub fn in_zone(mut self, zone: Zone) -> Self {
        self.zone = zone;
        self
    }

    /// Sets the members that are unreachable or lagging, before a new membership records that.
    pub fn count_without(&mut self, silent: BTreeSet<NodeId>, behind: BTreeSet<NodeId>) {
        self.throttle.count_without(silent, behind);
    }

    /// The term that this controller leads in.
    pub fn term(&self) -> Term {
        self.term
    }

    /// When it began to lead.
    pub fn began(&self) -> Moment {
        self.began
    }

    /// The number of the latest transition of this term.
    pub fn transition(&self) -> u64 {
        self.transition
    }

    /// The fencing token for new action requests.
    pub fn token(&self, state: &ClusterState) -> Token {
        Token { term: self.term, view: state.view.id, transition: self.transition }
    }

    /// Aborts the transition. Only work that has begun continues.
    pub fn stale(&mut self, why: AbortReason, desk: &mut Desk<'_>) {
        if let Some(planning) = &mut self.planning {
            planning.outdated_by(&why);
        }
        if matches!(why, AbortReason::Configuration | AbortReason::Status) {
            self.hold_off(desk);
        }
        self.stale.get_or_insert(why);
        self.walk(StepInput::Drain, desk);
    }

    /// Aborts the transition after a status change, and discards any that is still being computed.
    pub(crate) fn invalidate(&mut self, desk: &mut Desk<'_>) {
        self.planning.iter_mut().for_each(|planning| planning.discard());
        self.stale.get_or_insert(AbortReason::Status);
        self.walk(StepInput::Drain, desk);
    }

    /// Registers a request to be notified when the cluster is idle.
    pub fn tell_when_idle(&mut self, asker: NodeId, question: u64) {
        if !self.idle_askers.contains(&(asker, question)) {
            self.idle_askers.push_back((asker, question));
        }
    }

    /// Takes these requests if the cluster is idle.
    pub fn idle_askers(&mut self, nothing_else: bool) -> Vec<(NodeId, u64)> {
        if nothing_else && self.is_idle() {
            self.idle_askers.drain(..).collect()
        } else {
            Vec::new()
        }
    }

    /// Whether no action is scheduled or in flight.
    pub fn is_idle(&self) -> bool {
        let running = self.executor.as_ref().is_some_and(|executor| !executor.is_finished());
        !running && self.is_settled()
    }

    /// Whether nothing is pending apart from the current transition.
    fn is_settled(&self) -> bool {
        self.stale.is_none()
            && self.planning.is_none()
            && self.given.is_empty()
            && self.carried.is_empty()
            && self.sync.waiting.is_empty()
            && self.sync.in_charge
    }

    /// Queries members, starts the scheduler and resends requests as needed. Call it after every batch of events.
    pub fn advance(&mut self, may_act: bool, desk: &mut Desk<'_>) {
        if !self.have_all_answered(desk) || !may_act {
            return;
        }
        self.send_missed_notifications(desk);
        let now = desk.now;
        if self.is_outdated_by_time(now) {
            self.recheck_at = None;
            self.stale(AbortReason::Time, desk);
        }
        self.cancel_stuck_run(now.moment);
        self.throttle.forget_old_shots(now.moment);
        self.look_who_is_needed_no_more(desk);
        if self.plans_in_a_row > 0 && now.moment.since(self.planned_at.moment) >= CALM_DOWN {
            self.plans_in_a_row = 0;
        }
        if self.plans_in_a_row < PLANS_IN_A_ROW && self.planning.is_none() && self.stale.is_some() {
            self.ask_for_plan(desk);
        }
        self.report_slow_planning(desk);
        if self.throttle.is_holding() {
            self.go_on(desk);
        }
        self.repeat_orders(desk);
        self.abandon_overdue_requests(desk);
    }
}
