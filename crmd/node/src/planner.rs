//! One plan to be made, as a piece of work that can be done anywhere: it takes what it needs with
//! it and touches nothing else. The daemon does it beside its loop, the simulator when it wants.
//!
//! What is under way is a given fact: the state that is planned with is the one that will be when
//! it has ended well. Ends it otherwise, the log says so and there is another plan.

mod failure_times;
mod forecast;
mod moves;
mod refusal;
pub(crate) mod relations;
mod restraint;
pub mod unreachable;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use rota_cib::status::ResourceHistory;
use rota_cib::zone::Zone;
use rota_cib::{Cib, Config};
use rota_ids::{NodeId, NodeName, Term, Text, WallTime};
pub use rota_policy::{Cancellation, Cancelled};
use rota_policy::{Options, Plan, plan_since};
use rota_transition::executor::Limits;
use rota_transition::{Action, FenceAction, Graph, OpKey, ResourceOp, Task};

use crate::cib;
use crate::legacy;
use crate::limits::FAILED_PLANNER_PAUSE;
use crate::state::ClusterState;
use crate::table::Table;
use failure_times::FailureTimes;
pub use refusal::Refusal;
use relations::Relations;
pub use restraint::Restraint;
use rota_executor::order::Order;

/// Names a piece of planning: the term of the DC that asks, and a number within it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ticket {
    /// The DC's term.
    pub term: Term,
    /// Counted from 1 in that term.
    pub number: u64,
}

/// Something that is under way, or will be whatever is planned.
#[derive(Clone, Debug, PartialEq)]
pub struct Expected {
    /// Where.
    pub node: NodeName,
    /// What.
    pub what: ExpectedEnd,
    /// The order of an earlier DC, the node's own, or one that these have overtaken.
    pub order: Option<Order>,
    /// Whether that node is there to end it. Of one that is lost nothing is known but what may
    /// have begun.
    pub is_there: bool,
}

/// What will be when something under way has ended well.
#[derive(Clone, Debug, PartialEq)]
pub enum ExpectedEnd {
    /// This operation was done.
    Did(Box<ResourceOp>),
    /// This operation is no longer repeated.
    Ended(OpKey),
}

/// What one plan knows of those before it. People are told what changed between their configurations.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Lately {
    latest: Option<Arc<Config>>,
    before: Option<Arc<Config>>,
    /// See [`Options::recovering`].
    recovers: BTreeSet<(Text, NodeName)>,
    moves: moves::Moves,
    failure_times: FailureTimes,
    /// The instance table, while a job holds it.
    instances: Option<Arc<Table>>,
}

/// A plan to be made.
#[derive(Clone, Debug, PartialEq)]
pub struct PlanJob {
    /// Which one.
    pub ticket: Ticket,
    /// The state to plan with.
    pub cib: Arc<Cib>,
    /// Who decides.
    pub dc: NodeId,
    /// What is under way.
    pub expected: Vec<Expected>,
    /// Nodes that were lost: of a wish to leave that they had nothing holds.
    pub lost: Vec<NodeName>,
    /// What nodes that are away in peace left running, for it was not managed.
    pub left_behind: BTreeMap<NodeName, Vec<ResourceHistory>>,
    /// See [`Options::doubted`].
    pub doubted: BTreeSet<(Text, NodeName)>,
    /// Resources that have cost a node its life, and where they cost no other.
    pub spared: BTreeSet<(Text, NodeName)>,
    /// Members without which there would be no quorum: they are not fenced for what fails there.
    pub needed: BTreeSet<Text>,
    /// The time to plan for.
    pub now: WallTime,
    /// What hours and dates without a zone mean in rules.
    pub zone: Zone,
    /// What is known of the plans before.
    pub lately: Lately,
}

/// A plan that was made.
#[derive(Clone, Debug)]
pub struct PlanMade {
    /// Which one.
    pub ticket: Ticket,
    /// What is to be done; none when the checker refuses all that could be planned.
    pub graph: Result<Graph, Text>,
    /// What the checker held against the first one.
    pub refusal: Option<Refusal>,
    /// Whom it wants fenced.
    pub fences: BTreeSet<NodeName>,
    /// Limits of its execution.
    pub limits: Limits,
    /// Who waits for whom.
    pub relations: Relations,
    /// How long it holds although nothing happens (`cluster-recheck-interval`).
    pub recheck_every: Option<Duration>,
    /// Why.
    pub reasons: Reasons,
    /// What the next plan is to know.
    pub lately: Lately,
    /// Where a promoted resource has yet to be looked at for the first time: for as long it was held for
    /// the best, and there is to be another plan afterwards.
    pub settling: BTreeSet<(NodeName, Text)>,
}

/// The reasons of a plan, in words.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Reasons {
    actions: Vec<Text>,
    stuck: BTreeMap<Text, Text>,
}

impl Reasons {
    /// Why an action of the plan is there.
    pub fn of(&self, action: &Action) -> Option<&Text> {
        self.actions.get(usize::try_from(action.note?).ok()?)
    }

    /// What holds each resource that does not run or must not be touched.
    pub fn stuck(&self) -> &BTreeMap<Text, Text> {
        &self.stuck
    }
}

impl PlanJob {
    /// A job for this state, with nothing in flight and no earlier transition.
    pub fn new(
        ticket: Ticket,
        state: &ClusterState,
        dc: NodeId,
        now: WallTime,
        zone: Zone,
    ) -> Self {
        let lost = state.lost_nodes().filter_map(|(node, _)| state.name_of(node));
        let lost = lost.chain(state.lost_remotes().map(|(remote, _)| &remote.node.name));
        Self {
            ticket,
            cib: Arc::clone(&state.cib),
            dc,
            expected: Vec::new(),
            lost: lost.cloned().collect(),
            left_behind: state.left_running(),
            doubted: state.legacy_doubted(),
            spared: state.spared(),
            needed: BTreeSet::new(),
            now,
            zone,
            lately: Lately { instances: state.instances.clone(), ..Lately::default() },
        }
    }

    /// The same job after earlier transitions.
    pub(crate) fn after(self, earlier: Lately) -> Self {
        Self { lately: Lately { instances: self.lately.instances, ..earlier }, ..self }
    }

    /// What there is instead of a plan when the planner itself failed.
    pub fn failed(ticket: Ticket, why: Text) -> PlanMade {
        PlanMade {
            ticket,
            graph: Err(why.clone()),
            refusal: Some(Refusal { why, left_alone: BTreeSet::new() }),
            fences: BTreeSet::new(),
            limits: Limits::DEFAULT,
            relations: Relations::default(),
            recheck_every: Some(FAILED_PLANNER_PAUSE),
            reasons: Reasons::default(),
            lately: Lately::default(),
            settling: BTreeSet::new(),
        }
    }

    /// The state that it plans with, dated, and whom it does not fence: for those who want to plan it again.
    pub fn input(&self) -> (Cib, Restraint) {
        let (mut cib, restraint, _) = self.cib_to_plan_with();
        self.correct_failure_times(&mut cib);
        cib.header.execution_date = Some(self.now.0);
        (cib, restraint)
    }

    /// Makes the plan. It may take long: call it where nobody waits for anything else.
    pub fn run(self) -> PlanMade {
        self.run_until(Cancellation::default())
    }

    /// [`Self::run`], which unwinds with [`Cancelled`] once it is cancelled.
    pub fn run_until(mut self, cancellation: Cancellation) -> PlanMade {
        let (mut cib, restraint, settling) = self.cib_to_plan_with();
        self.lately.failure_times = self.correct_failure_times(&mut cib);
        self.lately.instances = None;
        let recovering = self.lately.recovers.clone();
        let options =
            &Options { recovering, cancellation, ..restraint.into_options(self.zone.clone()) };
        self.lately = std::mem::take(&mut self.lately).and_now(&cib.config);
        let mut plan = self.plan(&cib, options);
        let when = (self.now, &self.zone);
        let left_alone = cib::protect_left_running(&mut cib, &self.left_behind, &plan.graph, when);
        if left_alone.is_some() {
            plan = self.plan(&cib, options);
        }
        let fences = rota_policy::fences(&cib, self.now, &self.zone);
        let (mut plan, refusal) =
            refusal::accepted(plan, &mut cib, fences, |cib| self.plan(cib, options));
        // Every node executes its own intents, whichever member holds its connection.
        plan.graph.actions.iter_mut().for_each(|action| action.router = None);
        self.lately.moves = self.lately.moves.next(&plan);
        self.lately.recovers = std::mem::take(&mut plan.recovers);
        let stuck = plan.stuck.iter().map(|s| (s.resource.clone(), Text::from(s.line())));
        // That they are not managed is true of this plan alone.
        let stuck = stuck.chain(left_alone.unwrap_or_default());
        let refused = refusal.iter().flat_map(|it| &it.left_alone);
        let why = || Text::from("the transition for this resource failed the safety check");
        let stuck = stuck.chain(refused.map(|id| (id.clone(), why())));
        let reasons = Reasons {
            actions: plan.explained.iter().map(|e| e.text.as_str().into()).collect(),
            stuck: stuck.collect(),
        };
        let fences = plan.graph.actions.iter().filter_map(|action| match &action.task {
            Task::Fence { target, action, .. } if *action != FenceAction::On => {
                Some(target.clone())
            }
            _ => None,
        });
        PlanMade {
            ticket: self.ticket,
            fences: fences.collect(),
            limits: cib::limits(&cib, self.now, &self.zone).unwrap_or(Limits::DEFAULT),
            relations: Relations::of(&cib),
            recheck_every: rota_policy::recheck_interval(&cib, self.now, &self.zone),
            graph: match &refusal {
                Some(Refusal { why, left_alone }) if left_alone.is_empty() => Err(why.clone()),
                _ => Ok(plan.graph),
            },
            refusal,
            reasons,
            lately: self.lately,
            settling,
        }
    }

    /// Without the instance table, roles are inferred from the order of the dates, which must then stay.
    fn correct_failure_times(&self, cib: &mut Cib) -> FailureTimes {
        match self.lately.instances {
            Some(_) => self.lately.failure_times.correct(cib, self.now),
            None => FailureTimes::default(),
        }
    }

    fn plan(&self, cib: &Cib, options: &Options) -> Plan {
        let with =
            |options: &Options| plan_since(self.lately.before.as_deref(), cib, self.now, options);
        let (plan, moves) = (with(options), &self.lately.moves);
        if !moves.are_called_off_by(&plan) && !moves.are_left_by(&plan) {
            return plan;
        }
        let steady =
            with(&Options { returning: moves.stopped_meanwhile(&plan), ..options.clone() });
        if moves.are_called_off_by(&steady) { plan } else { steady }
    }

    /// The state as it will be when what is under way has ended well, and who is held for the best in it
    /// until it has been looked at.
    fn cib_to_plan_with(&self) -> (Cib, Restraint, BTreeSet<(NodeName, Text)>) {
        let mut cib = Cib::clone(&self.cib);
        cib.header.have_quorum = Some(true);
        cib.header.dc_uuid = Some(self.dc.to_string().into());
        for name in &self.lost {
            cib::forget_that_it_leaves(&mut cib, name);
        }
        cib::force_probes(&mut cib);
        let mut expected: Vec<&Expected> = self.expected.iter().collect();
        // What earlier DCs ordered, and what a node did by itself, have their order from their names. (A start
        // and the stop without quorum after it were taken for a restart: the service was never started.)
        let order = |one: &Expected| one.order.as_ref().map(|order| order.id);
        expected.sort_by_key(|one| (one.order.is_none(), order(one), one.rank()));
        let (spared, needed, left_behind) =
            (self.spared.clone(), self.needed.clone(), self.left_behind.clone());
        let mut restraint = Restraint { spared, needed, left_behind, ..Restraint::default() };
        let settling = match &self.lately.instances {
            Some(table) => {
                let (observed, settling) = forecast::write(&mut cib, table, &expected, self.now);
                restraint.observed = Some(Arc::new(observed));
                settling
            }
            None => {
                restraint.doubted.clone_from(&self.doubted);
                legacy::assume_success(&mut cib, expected, self.now)
            }
        };
        crate::planner::unreachable::leave_out(&mut cib);
        (cib, restraint, settling)
    }
}

impl Expected {
    /// Several of one resource on one node, as in a migration, end in this order.
    fn rank(&self) -> usize {
        const ORDER: [&str; 8] = [
            "migrate_to",
            "migrate_from",
            "demote",
            "stop",
            "start",
            "promote",
            "reload-agent",
            "monitor",
        ];
        match &self.what {
            ExpectedEnd::Did(op) => {
                ORDER.iter().position(|name| *name == op.operation).unwrap_or(ORDER.len())
            }
            ExpectedEnd::Ended(_) => 0,
        }
    }
}

impl Lately {
    fn and_now(self, config: &Config) -> Self {
        if self.latest.as_deref() == Some(config) {
            return self;
        }
        Self { before: self.latest, latest: Some(Arc::new(config.clone())), ..self }
    }
}
