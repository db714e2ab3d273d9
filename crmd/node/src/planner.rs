//! A scheduler run as a self-contained job. The daemon runs it off the event loop, and the simulator whenever it
//! chooses.
//!
//! The scheduler assumes that all actions in flight succeed. If one does not, its result causes another run.

mod failure_times;
mod forecast;
mod moves;
mod refusal;
pub(crate) mod relations;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use rota_cib::status::ResourceHistory;
pub use rota_cib::unenrolled as unreachable;
use rota_cib::zone::Zone;
use rota_cib::{Cib, Config};
use rota_ids::{NodeId, NodeName, OpKind, Term, Text, WallTime};
pub use rota_policy::{Cancellation, Cancelled};
use rota_policy::{Options, Plan, plan_since};
pub use rota_status::Restraint;
use rota_transition::executor::Limits;
use rota_transition::{Action, Executor, FenceAction, Graph, OpKey, ResourceOp, Task};

use crate::cib;
use crate::legacy;
use crate::limits::FAILED_PLANNER_PAUSE;
use crate::state::ClusterState;
use crate::table::Table;
use failure_times::FailureTimes;
pub use refusal::Refusal;
use relations::Relations;
use rota_executor::order::Order;

/// Identifies a scheduler run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ticket {
    /// The DC's term.
    pub term: Term,
    /// Counted from 1 in that term.
    pub number: u64,
}

/// An action that is in flight or certain to run.
#[derive(Clone, Debug, PartialEq)]
pub struct Expected {
    /// Its node.
    pub node: NodeName,
    /// Its expected effect.
    pub what: ExpectedEnd,
    /// Its request, if it came from an earlier DC or the node itself, or was overtaken by such a request.
    pub order: Option<Order>,
    /// Whether the node is online to complete it. On a lost node it may only have begun.
    pub is_there: bool,
}

/// The effect of a successful action.
#[derive(Clone, Debug, PartialEq)]
pub enum ExpectedEnd {
    /// This operation has run.
    Did(Box<ResourceOp>),
    /// This recurring operation is cancelled.
    Ended(OpKey),
}

/// State carried between scheduler runs, including the configurations whose differences are reported.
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

/// The input of a scheduler run.
#[derive(Clone, Debug, PartialEq)]
pub struct PlanJob {
    /// Identifies the run.
    pub ticket: Ticket,
    /// The state to plan with.
    pub cib: Arc<Cib>,
    /// The DC.
    pub dc: NodeId,
    /// The actions in flight.
    pub expected: Vec<Expected>,
    /// Lost nodes, whose shutdown requests are ignored.
    pub lost: Vec<NodeName>,
    /// The unmanaged resources that nodes left running at their shutdown.
    pub left_behind: BTreeMap<NodeName, Vec<ResourceHistory>>,
    /// See [`Options::doubted`].
    pub doubted: BTreeSet<(Text, NodeName)>,
    /// Resources whose failed stop has already caused a fencing, with the nodes that are not fenced for it.
    pub spared: BTreeSet<(Text, NodeName)>,
    /// Members that are needed for quorum, and so are not fenced for resource failures.
    pub needed: BTreeSet<Text>,
    /// The time to plan for.
    pub now: WallTime,
    /// The time zone for rules.
    pub zone: Zone,
    /// State from earlier runs.
    pub lately: Lately,
}

/// The result of a scheduler run.
#[derive(Clone, Debug)]
pub struct PlanMade {
    /// Identifies the run.
    pub ticket: Ticket,
    /// The transition graph; an error if the checker rejected every attempt.
    pub graph: Result<Graph, Text>,
    /// Why the checker rejected the first graph.
    pub refusal: Option<Refusal>,
    /// The nodes to fence.
    pub fences: BTreeSet<NodeName>,
    /// Limits of its execution.
    pub limits: Limits,
    /// The ordering between resources.
    pub relations: Relations,
    /// `cluster-recheck-interval`.
    pub recheck_every: Option<Duration>,
    /// The explanations.
    pub reasons: Reasons,
    /// State for the next run.
    pub lately: Lately,
    /// Promoted instances that await their first monitor. They got the best promotion score, so the scheduler must run
    /// again afterwards.
    pub settling: BTreeSet<(NodeName, Text)>,
}

/// The explanations of a transition.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Reasons {
    actions: Vec<Text>,
    stuck: BTreeMap<Text, Text>,
}

impl Reasons {
    /// Why an action was scheduled.
    pub fn of(&self, action: &Action) -> Option<&Text> {
        self.actions.get(usize::try_from(action.note?).ok()?)
    }

    /// Why each stopped or blocked resource is in that state.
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

    /// The result of a run in which the scheduler itself failed.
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

    /// The dated scheduler input, from which the run can be reproduced.
    pub fn input(&self) -> (Cib, Restraint) {
        let (mut cib, restraint, _) = self.cib_to_plan_with();
        self.correct_failure_times(&mut cib);
        cib.header.execution_date = Some(self.now.0);
        (cib, restraint)
    }

    /// Runs the scheduler. This can be slow, so do not call it on the event loop.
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
        // These are unmanaged in this transition only.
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

    /// The state after the actions in flight have succeeded, with the instances that await their first promoted
    /// monitor.
    fn cib_to_plan_with(&self) -> (Cib, Restraint, BTreeSet<(NodeName, Text)>) {
        let mut cib = Cib::clone(&self.cib);
        cib.header.have_quorum = Some(true);
        cib.header.dc_uuid = Some(self.dc.to_string().into());
        for name in &self.lost {
            cib::forget_that_it_leaves(&mut cib, name);
        }
        cib::force_probes(&mut cib);
        let mut expected: Vec<&Expected> = self.expected.iter().collect();
        // Requests of earlier DCs and of the node itself are ordered by ID. Ordered by rank, a start followed by a stop
        // without quorum would look like a restart.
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
    /// The order in which operations of one resource on one node complete.
    fn rank(&self) -> usize {
        const ORDER: [OpKind; 8] = [
            OpKind::MigrateTo,
            OpKind::MigrateFrom,
            OpKind::Demote,
            OpKind::Stop,
            OpKind::Start,
            OpKind::Promote,
            OpKind::ReloadAgent,
            OpKind::Monitor,
        ];
        match &self.what {
            ExpectedEnd::Did(op) => {
                ORDER.iter().position(|kind| *kind == op.kind()).unwrap_or(ORDER.len())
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

/// The migration targets that must not shut down yet. After an interrupted migration the target is probed once the
/// source has stopped the resource. If it left earlier, it would be fenced for the resource that it left running.
pub(crate) fn migration_targets<'a>(
    requested: impl Iterator<Item = &'a ResourceOp>,
    transition: &'a Executor,
    state: &ClusterState,
) -> BTreeSet<NodeName> {
    if state.table().is_none() {
        return legacy::migration_targets(requested, transition, state);
    }
    let migrations = requested.filter(|op| op.kind() == OpKind::MigrateTo);
    migrations.filter_map(|op| op.migrate_target.clone()).collect()
}
