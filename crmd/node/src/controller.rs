//! The DC's loop: changed state → plan → transition → orders → committed results.
//!
//! A controller exists from the moment a node leads until it does not. It begins by asking every
//! member what it still has in flight from older DCs; from their answers on no order of an older
//! DC can begin anywhere, and what has begun is part of the first plan.
//!
//! Plans are made elsewhere ([`crate::planner`]). From the moment in which one is found to be stale
//! nothing of it begins but what belongs to units of work that have begun; these are carried to
//! their end beside the plans that follow ([`carried`]).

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
use planning::Planning;
use rota_executor::order::{Order, OrderId, Token};
use throttle::Throttle;

/// What the controller wants of the node beside effects.
#[derive(Clone, Debug, PartialEq)]
pub enum Want {
    /// Put this into the log.
    Propose(Box<Entry>, Purpose),
    /// Make this node harmless.
    Fence {
        /// The node.
        target: NodeName,
        /// How.
        action: rota_transition::FenceAction,
        /// Seconds to wait first.
        delay_s: u32,
    },
    /// Of all fencing that plans have asked for only this is still wanted.
    FenceOnly(BTreeSet<NodeName>),
    /// An order for this very node.
    OrderHere(Box<Order>),
}

/// What lies on the controller's desk while it works on one thing.
pub struct Desk<'a> {
    /// The time.
    pub now: Now,
    /// What the log has made.
    pub state: &'a ClusterState,
    /// What is to be done.
    pub todo: &'a mut Vec<Effect>,
    /// What the node is to do beside.
    pub wants: &'a mut Vec<Want>,
}

/// An action of a plan of this term.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Place {
    transition: u64,
    action: ActionId,
}

/// An order that was given and whose end the log does not hold.
struct Given {
    order: Order,
    node: NodeId,
    /// Which action it carries out, if it is one of a plan of this term.
    place: Option<Place>,
    /// Why that was planned.
    why: Option<Text>,
    /// Its node has acknowledged it, or its intent is committed.
    taken: bool,
    sent: Option<Moment>,
    /// Its node has taken it, and will have answered by then, if ever.
    answered_by: Option<Moment>,
}

/// What members have in flight from older DCs, and who has yet to say it.
#[derive(Default)]
struct Sync {
    /// Who has said it in this term: no order of an older DC can begin there any more.
    answered: BTreeSet<NodeId>,
    /// Members who have not.
    waiting: BTreeSet<NodeId>,
    /// When they were asked last.
    sent: Option<Moment>,
    /// Everybody who was a member when the term began has answered.
    in_charge: bool,
}

/// The DC's loop.
pub struct Controller {
    me: NodeId,
    term: Term,
    /// When the term began.
    began: Moment,
    /// The number of the present plan.
    transition: u64,
    next_order: u64,
    sync: Sync,
    /// Walks the present plan.
    executor: Option<Executor>,
    /// What older plans have begun.
    carried: Vec<Remainder>,
    given: BTreeMap<OrderId, Given>,
    /// Whom plans wanted fenced and who is not proven off yet.
    fencing: BTreeSet<NodeName>,
    /// A node was fenced for the present plan: what it failed with is forgotten, so that there may
    /// be more to do when the plan, which nobody holds up for it, is carried out.
    fenced_for_it: Option<NodeId>,
    /// Under which plan the last life of a node ended.
    gone_in: BTreeMap<NodeName, u64>,
    /// Why another plan is needed.
    stale: Option<AbortReason>,
    /// The plan that is being made.
    planning: Option<Planning>,
    next_ticket: u64,
    /// Scheduler runs that were cancelled in a row.
    cancelled_runs: u32,
    dispatcher: dispatch::Dispatcher,
    /// A plan in a row was thrown away because the world changed while it was made.
    thrown_away: bool,
    /// The present plan lets all members go: together, when nothing else is left to do.
    all_leave: bool,
    /// What the present plan was made of.
    made_of: Option<Arc<Cib>>,
    planned_at: Now,
    recheck_at: Option<WallTime>,
    /// How long a plan holds although nothing happens (`cluster-recheck-interval`).
    recheck_every: Option<Duration>,
    plans_in_a_row: u32,
    idle_askers: VecDeque<(NodeId, u64)>,
    relations: Relations,
    reasons: Reasons,
    /// What people are told while the present plan stands for one that its checker refused.
    refused: Option<rota_ids::Text>,
    lately: Lately,
    /// Whom the present plan holds for the best until its first monitor has answered.
    settling: BTreeSet<(NodeName, Text)>,
    /// Whom the last plan did not have fenced, for they were needed ([`Self::needed`]) or spared.
    restraint_then: Restraint,
    zone: Zone,
    throttle: Throttle,
    /// Members that are lost to this node ([`missed`]).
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

    /// The same, where dates in rules are meant in this zone.
    pub fn in_zone(mut self, zone: Zone) -> Self {
        self.zone = zone;
        self
    }

    /// These members are not heard now, and the next view may have to wait.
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

    /// The number of the latest plan of this term.
    pub fn transition(&self) -> u64 {
        self.transition
    }

    /// The token of orders given now.
    pub fn token(&self, state: &ClusterState) -> Token {
        Token { term: self.term, view: state.view.id, transition: self.transition }
    }

    /// The plan must be made again. Of the present one only that goes on which has begun.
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

    /// Somebody wants to know when there is nothing left to do.
    pub fn tell_when_idle(&mut self, asker: NodeId, question: u64) {
        if !self.idle_askers.contains(&(asker, question)) {
            self.idle_askers.push_back((asker, question));
        }
    }

    /// Those who asked, if there is nothing left to do now.
    pub fn idle_askers(&mut self, nothing_else: bool) -> Vec<(NodeId, u64)> {
        if nothing_else && self.is_idle() {
            self.idle_askers.drain(..).collect()
        } else {
            Vec::new()
        }
    }

    /// Whether nothing is planned, ordered or running.
    pub fn is_idle(&self) -> bool {
        let running = self.executor.as_ref().is_some_and(|executor| !executor.is_finished());
        !running && self.is_settled()
    }

    /// Whether there is nothing to do beside the present plan, and no other one to come.
    fn is_settled(&self) -> bool {
        self.stale.is_none()
            && self.planning.is_none()
            && self.given.is_empty()
            && self.carried.is_empty()
            && self.sync.waiting.is_empty()
            && self.sync.in_charge
    }

    /// Moves on: asks, plans, and repeats what was not heard. Call it after every batch of news.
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
