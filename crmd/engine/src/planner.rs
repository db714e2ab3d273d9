//! A scheduler run as a self-contained job. The daemon runs it off the event loop, and the simulator whenever it
//! chooses.
//!
//! The scheduler assumes that all actions in flight succeed. If one does not, its result causes another run.

mod deleted;
mod displaced;
mod failure_times;
mod forecast;
mod moves;
pub(crate) mod ordering;
pub(crate) mod proposed_change;
mod rejection;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

pub use proposed_change::{may_change_parameters, required_validations};
use rota_cib::status::ResourceHistory;
pub use rota_cib::unenrolled as unreachable;
use rota_cib::zone::Zone;
use rota_cib::{Cib, Config};
use rota_execution::transition::executor::Limits;
use rota_execution::transition::{Action, FenceAction, Graph, OpKey, ResourceOp, Task};
use rota_scheduler::definitions::Definitions;
pub use rota_scheduler::{Cancellation, Cancelled};
use rota_scheduler::{ConfiguredLimits, Options, Plan, plan_live};
pub use rota_status::SchedulerContext;
use rota_types::{NodeId, NodeName, OpKind, Term, Text, WallTime};

use crate::cib;
use crate::limits::FAILED_PLANNER_PAUSE;
use crate::state::deletions::Deletions;
use crate::state::{ClusterState, RemoteNode};
use crate::table::InstanceTable;
pub(crate) use displaced::DisplacedAddresses;
use failure_times::FailureTimes;
use ordering::OrderingRelations;
pub use rejection::TransitionRejection;
use rota_execution::executor::action_request::ActionRequest;

/// Identifies a scheduler run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct SchedulerRunId {
    /// The DC's term.
    pub term: Term,
    /// The scheduler run's number within the DC's term, starting at 1.
    pub number: u64,
}

/// An action that is in flight or certain to run.
#[derive(Clone, Debug, PartialEq)]
pub struct ExpectedResult {
    /// The node that runs the action.
    pub node: NodeName,
    /// The action's effect if it succeeds.
    pub what: ExpectedEffect,
    /// The action's request, if an earlier DC or the node itself issued it, or such a request overtook it.
    pub order: Option<ActionRequest>,
    /// Whether the action's node is online and can complete it. On a lost node, the action may only have begun.
    pub is_there: bool,
}

/// The effect of a successful action.
#[derive(Clone, Debug, PartialEq)]
pub enum ExpectedEffect {
    /// The given resource operation has completed successfully.
    Did(Box<ResourceOp>),
    /// The given recurring operation has been cancelled.
    Ended(OpKey),
}

/// State carried between scheduler runs, including the configurations whose differences are reported.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct SchedulerHistory {
    latest_config: Option<Arc<Config>>,
    previous_config: Option<Arc<Config>>,
    /// The instances that the previous transition was recovering; see [`Options::recovering`].
    recovering_instances: BTreeSet<(Text, NodeName)>,
    moves: moves::PlannedMoves,
    failure_times: FailureTimes,
    /// The instance table (the state of each resource on each node), held only until the job runs.
    instances: Arc<InstanceTable>,
    /// The deleted resources that may still be active, held only until the job runs.
    deletions: Arc<Deletions>,

    /// The probes for whose lack actions were refused since the previous run.
    missing_probes: BTreeSet<(Text, NodeName)>,
    /// The lost guests that may run resources, with their parents. Only the parent's stop can fence such a guest, so it
    /// stays defined even if it has been removed.
    lost_guests: Vec<(NodeName, Text)>,
    held_promotions: BTreeMap<Text, NodeName>,
    displaced: DisplacedAddresses,
    /// The limits for the admission check, unless the scheduler failed.
    pub(crate) configured_limits: Option<Arc<ConfiguredLimits>>,
}

/// The input of a scheduler run.
#[derive(Clone, Debug, PartialEq)]
pub struct SchedulerJob {
    /// The ID of this scheduler run.
    pub ticket: SchedulerRunId,
    /// The CIB to schedule from.
    pub cib: Arc<Cib>,
    /// The DC's node ID.
    pub dc: NodeId,
    /// The actions in flight.
    pub expected: Vec<ExpectedResult>,
    /// Lost nodes, whose shutdown requests are ignored.
    pub lost: Vec<NodeName>,
    /// The unmanaged resources that nodes left running at their shutdown.
    pub left_running: BTreeMap<NodeName, Vec<ResourceHistory>>,
    /// Pairs of a resource whose failed stop has already caused a fencing, and a node that is exempt from being fenced
    /// for that resource.
    pub fencing_exemptions: BTreeSet<(Text, NodeName)>,
    /// Members that are needed for quorum, and so are not fenced for resource failures.
    pub needed: BTreeSet<Text>,
    /// The time to plan for.
    pub now: WallTime,
    /// The time zone for rules.
    pub zone: Zone,
    /// The state carried over from earlier scheduler runs.
    pub carried_over: SchedulerHistory,
}

/// The result of a scheduler run.
#[derive(Clone, Debug)]
pub struct SchedulerResult {
    /// The ID of the scheduler run that produced this result.
    pub ticket: SchedulerRunId,
    /// The transition graph, or an error if every attempt failed the safety check.
    pub graph: Result<Graph, Text>,
    /// Why the first transition graph failed the safety check, if it did.
    pub refusal: Option<TransitionRejection>,
    /// The nodes to fence.
    pub fences: BTreeSet<NodeName>,
    /// The concurrency limits for executing the transition.
    pub limits: Limits,
    /// The ordering between resources.
    pub relations: OrderingRelations,
    /// The value of the `cluster-recheck-interval` property.
    pub recheck_every: Option<Duration>,
    /// Why each action was scheduled, and why resources are blocked.
    pub reasons: TransitionReasons,
    /// The state to carry over to the next scheduler run.
    pub carried_over: SchedulerHistory,
    /// Promoted instances that await their first monitor. They were given the best promotion score provisionally, so
    /// the scheduler must run again after that monitor.
    pub settling: BTreeSet<(NodeName, Text)>,
}

/// The explanations of a transition.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct TransitionReasons {
    by_action: Vec<Text>,
    blocked_resources: BTreeMap<Text, Text>,
}

impl TransitionReasons {
    /// Why an action was scheduled.
    pub fn for_action(&self, action: &Action) -> Option<&Text> {
        self.by_action.get(usize::try_from(action.note?).ok()?)
    }

    /// Why each stopped or blocked resource is in that state.
    pub fn blocked_resources(&self) -> &BTreeMap<Text, Text> {
        &self.blocked_resources
    }
}

impl SchedulerJob {
    /// A job for this state, with nothing in flight and no earlier transition.
    pub fn new(
        run_id: SchedulerRunId,
        state: &ClusterState,
        dc: NodeId,
        now: WallTime,
        zone: Zone,
    ) -> Self {
        let lost = state.lost_nodes().filter_map(|(node, _)| state.name_of(node));
        let lost = lost.chain(state.lost_remotes().map(|(remote, _)| &remote.node.name));
        let guests = state.lost_remotes().filter_map(|(RemoteNode { node, kind, .. }, _)| {
            let parent = kind.parent().filter(|_| !state.services_on(node.id).is_empty())?;
            Some((node.name.clone(), parent.clone()))
        });
        Self {
            ticket: run_id,
            cib: Arc::clone(&state.cib),
            dc,
            expected: Vec::new(),
            lost: lost.cloned().collect(),
            left_running: state.resources_left_running(),
            fencing_exemptions: state.fencing_exemptions(),
            needed: BTreeSet::new(),
            now,
            zone,
            carried_over: SchedulerHistory {
                instances: state.instances.clone(),
                deletions: Arc::clone(&state.deletions),
                lost_guests: guests.collect(),
                held_promotions: state.held_promotions(),
                ..SchedulerHistory::default()
            },
        }
    }

    /// Adds the state carried over from earlier scheduler runs to this job.
    pub(crate) fn with_history(self, history: SchedulerHistory) -> Self {
        let SchedulerHistory {
            instances,
            deletions,
            missing_probes,
            lost_guests,
            held_promotions,
            displaced,
            ..
        } = self.carried_over;
        Self {
            carried_over: SchedulerHistory {
                instances,
                deletions,
                missing_probes,
                lost_guests,
                held_promotions,
                displaced,
                ..history
            },
            ..self
        }
    }

    /// The same job, which also schedules these probes.
    pub(crate) fn with_missing_probes(mut self, probes: BTreeSet<(Text, NodeName)>) -> Self {
        self.carried_over.missing_probes = probes;
        self
    }

    /// The same job, which moves these addresses without waiting for their nodes.
    pub(crate) fn with_displaced(mut self, displaced: DisplacedAddresses) -> Self {
        self.carried_over.displaced = displaced;
        self
    }

    /// The result of a run in which the scheduler itself failed.
    pub fn failed_result(run_id: SchedulerRunId, reason: Text) -> SchedulerResult {
        SchedulerResult {
            ticket: run_id,
            graph: Err(reason.clone()),
            refusal: Some(TransitionRejection { why: reason, left_alone: BTreeSet::new() }),
            fences: BTreeSet::new(),
            limits: Limits::DEFAULT,
            relations: OrderingRelations::default(),
            recheck_every: Some(FAILED_PLANNER_PAUSE),
            reasons: TransitionReasons::default(),
            carried_over: SchedulerHistory::default(),
            settling: BTreeSet::new(),
        }
    }

    /// The scheduler's input with its execution date set, so that the run can be reproduced.
    pub fn input(&self) -> (Cib, SchedulerContext) {
        let (mut cib, context, ..) = self.projected_input();
        self.carried_over.failure_times.correct_future_dates(&mut cib, self.now);
        cib.header.execution_date = Some(self.now.0);
        (cib, context)
    }

    /// Runs the scheduler. This can be slow, so do not call it on the event loop.
    pub fn run(self) -> SchedulerResult {
        self.run_until(Cancellation::default())
    }

    /// [`Self::run`], which unwinds with [`Cancelled`] once it is cancelled.
    pub fn run_until(mut self, cancellation: Cancellation) -> SchedulerResult {
        let (mut cib, context, unconfirmed_promotions, definitions) = self.projected_input();
        self.carried_over.failure_times =
            self.carried_over.failure_times.correct_future_dates(&mut cib, self.now);
        self.carried_over.instances = Arc::default();
        let recovering = self.carried_over.recovering_instances.clone();
        let options =
            &Options { recovering, cancellation, ..context.into_options(self.zone.clone()) };
        // What moves a displaced address or stops a deleted resource must not be explained as a configuration change.
        let is_projected = !self.carried_over.displaced.is_empty()
            || !std::mem::take(&mut self.carried_over.deletions).is_empty();
        let config = if is_projected { &self.cib.config } else { &cib.config };
        self.carried_over = std::mem::take(&mut self.carried_over).with_config(config);
        let (mut plan, limits) = self.compute_plan(&cib, options, &definitions);
        self.carried_over.configured_limits = Some(Arc::new(limits));
        let when = (self.now, &self.zone);
        let unmanaged = cib::protect_left_running(&mut cib, &self.left_running, &plan.graph, when);
        if unmanaged.is_some() {
            plan = self.compute_plan(&cib, options, &definitions).0;
        }
        let fences = rota_scheduler::is_fencing_enabled(&cib, self.now, &self.zone);
        let (mut plan, refusal) = rejection::verify_or_reschedule(plan, &mut cib, fences, |cib| {
            self.compute_plan(cib, options, &definitions).0
        });
        // Clear the router: a remote node runs its own logged requests, whichever member is its gateway.
        plan.graph.actions.iter_mut().for_each(|action| action.router = None);
        self.carried_over.displaced.mark_starts(&mut plan.graph);
        self.carried_over.moves = self.carried_over.moves.updated_for(&plan);
        self.carried_over.recovering_instances = std::mem::take(&mut plan.recovers);
        let blocked =
            plan.blocked_reasons.iter().map(|s| (s.resource.clone(), Text::from(s.to_line())));
        // Report the resources left running on departed nodes, which only this transition unmanages.
        let blocked = blocked.chain(unmanaged.unwrap_or_default());
        let refused = refusal.iter().flat_map(|it| &it.left_alone);
        let reason = || Text::from("the transition for this resource failed the safety check");
        let blocked = blocked.chain(refused.map(|id| (id.clone(), reason())));
        let reasons = TransitionReasons {
            by_action: plan.explained.iter().map(|e| e.text.as_str().into()).collect(),
            blocked_resources: blocked.collect(),
        };
        let fences = plan.graph.actions.iter().filter_map(|action| match &action.task {
            Task::Fence { target, action, .. } if *action != FenceAction::On => {
                Some(target.clone())
            }
            _ => None,
        });
        SchedulerResult {
            ticket: self.ticket,
            fences: fences.collect(),
            limits: cib::executor_limits(&cib, self.now, &self.zone).unwrap_or(Limits::DEFAULT),
            relations: OrderingRelations::from_cib(&cib)
                .with_retained(&definitions.retained_orderings),
            recheck_every: rota_scheduler::recheck_interval(&cib, self.now, &self.zone),
            graph: match &refusal {
                Some(TransitionRejection { why, left_alone: unmanaged })
                    if unmanaged.is_empty() =>
                {
                    Err(why.clone())
                }
                _ => Ok(plan.graph),
            },
            refusal,
            reasons,
            carried_over: self.carried_over,
            settling: unconfirmed_promotions,
        }
    }

    fn compute_plan(
        &self,
        cib: &Cib,
        options: &Options,
        definitions: &Definitions,
    ) -> (Plan, ConfiguredLimits) {
        let plan_with = |options: &Options| {
            plan_live(
                self.carried_over.previous_config.as_deref(),
                cib,
                self.now,
                options,
                definitions,
            )
        };
        let ((plan, limits), moves) = (plan_with(options), &self.carried_over.moves);
        if !moves.are_reverted_by(&plan) && !moves.displaces_unmoved_resource(&plan) {
            return (plan, limits);
        }
        let (steady, _) =
            plan_with(&Options { returning: moves.temporarily_stopped(&plan), ..options.clone() });
        (if moves.are_reverted_by(&steady) { plan } else { steady }, limits)
    }

    /// The state after the actions in flight have succeeded, with the instances that await their first promoted
    /// monitor and the definitions in use.
    fn projected_input(&self) -> (Cib, SchedulerContext, BTreeSet<(NodeName, Text)>, Definitions) {
        let mut cib = Cib::clone(&self.cib);
        cib.header.have_quorum = Some(true);
        cib.header.dc_uuid = Some(self.dc.to_string().into());
        for name in &self.lost {
            cib::clear_shutdown_request(&mut cib, name);
        }
        for (guest, parent) in &self.carried_over.lost_guests {
            cib::define_guest(&mut cib, guest, parent);
        }
        cib::force_probes(&mut cib);
        // The expiry may not be committed yet.
        cib::revoke_tickets(&mut cib, &cib::expired_tickets(&self.cib, self.now));
        let mut expected: Vec<&ExpectedResult> = self.expected.iter().collect();
        // Sort requests of earlier DCs and of the node itself by ID. Sorting by rank would make a start followed by a
        // no-quorum stop look like a restart.
        let order = |result: &ExpectedResult| result.order.as_ref().map(|order| order.id);
        expected.sort_by_key(|result| {
            (result.order.is_none(), order(result), result.completion_rank())
        });
        let (fencing_exemptions, needed, left_running) =
            (self.fencing_exemptions.clone(), self.needed.clone(), self.left_running.clone());
        let mut context = SchedulerContext {
            fencing_exemptions,
            needed,
            left_running,
            ..SchedulerContext::default()
        };
        context.held_promotions.clone_from(&self.carried_over.held_promotions);
        let table = &self.carried_over.instances;
        let (mut observed, unconfirmed_promotions, mut definitions) =
            forecast::write_forecast(&mut cib, table, &expected, self.now);
        self.carried_over.displaced.project(&mut cib, &mut observed, &mut definitions);
        definitions.retained_orderings =
            deleted::add_to(&mut cib.config, &self.carried_over.deletions, table);
        context.probe_due.clone_from(&self.carried_over.missing_probes);
        context.observed = Some(Arc::new(observed));

        crate::planner::unreachable::remove_unenrolled_nodes(&mut cib);

        (cib, context, unconfirmed_promotions, definitions)
    }
}

impl ExpectedResult {
    /// The order in which operations of one resource on one node complete.
    fn completion_rank(&self) -> usize {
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
            ExpectedEffect::Did(op) => {
                ORDER.iter().position(|kind| *kind == op.kind()).unwrap_or(ORDER.len())
            }
            ExpectedEffect::Ended(_) => 0,
        }
    }
}

impl SchedulerHistory {
    fn with_config(self, config: &Config) -> Self {
        if self.latest_config.as_deref() == Some(config) {
            return self;
        }
        Self {
            previous_config: self.latest_config,
            latest_config: Some(Arc::new(config.clone())),
            ..self
        }
    }
}

/// The migration targets that must not shut down yet. After an interrupted migration the target is probed once the
/// source has stopped the resource. If it left earlier, it would be fenced for the resource that it left running.
pub(crate) fn migration_targets<'a>(
    requested: impl Iterator<Item = &'a ResourceOp>,
) -> BTreeSet<NodeName> {
    let migrations = requested.filter(|op| op.kind() == OpKind::MigrateTo);
    migrations.filter_map(|op| op.migrate_target.clone()).collect()
}
