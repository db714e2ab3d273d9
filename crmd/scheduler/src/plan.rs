//! The scheduler's entry points and their result, the [`Plan`].

use std::collections::BTreeSet;

use rota_cib::constraint::Role;
use rota_cib::{Cib, Text};
use rota_execution::transition::Graph;
use rota_types::{NodeName, WallTime};

use crate::assign::{Assignment, ScoreScope};
use crate::definitions::Definitions;
use crate::graph::{emit, recovery, summary};
use crate::input::{SchedulerInput, unpack_live_state};
use crate::limits::ConfiguredLimits;
use crate::model::WorkingSet;
use crate::options::Options;
use crate::{assign, blocked_moves, schedule};

/// Where an instance will be and in which role.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InstancePlacement {
    /// The primitive or instance.
    pub resource: Text,
    /// The nodes on which the instance is currently active.
    pub from: Vec<NodeName>,
    /// The instance's current role.
    pub role: Role,
    /// The node that the instance is assigned to, if any.
    pub node: Option<NodeName>,
    /// The instance's role after the transition.
    pub next_role: Role,
}

/// The result of a scheduler run.
#[derive(Clone, Debug, Default)]
pub struct Plan {
    /// The transition graph.
    pub graph: Graph,
    /// The current and next placement of every primitive.
    pub placements: Vec<InstancePlacement>,
    /// The table of scores, line by line, if it was asked for.
    pub scores: Vec<String>,
    /// The transition summary in `crm_simulate`'s format, with one line per resource or node.
    pub summary: Vec<String>,
    /// Why each action is scheduled, if explanations were requested. `Action::note` is an index into this list.
    pub explained: Vec<crate::explain::ActionExplanation>,
    /// The stopped, blocked and unmanaged resources with reasons, if explanations were requested.
    pub blocked_reasons: Vec<crate::explain::StuckResource>,
    /// Configuration warnings.
    pub warnings: Vec<String>,
    /// Failed promoted instances being recovered in place, for [`Options::recovering`] of the next run.
    pub recovers: BTreeSet<(Text, NodeName)>,
}

/// Runs the scheduler.
pub fn plan(cib: &Cib, now: WallTime, options: &Options) -> Plan {
    plan_since(None, cib, now, options)
}

/// Like [`plan`], with explanations that describe the changes since `previous_config`.
pub fn plan_since(
    previous_config: Option<&rota_cib::Config>,
    cib: &Cib,
    now: WallTime,
    options: &Options,
) -> Plan {
    plan_with_limits(previous_config, cib, now, options).0
}

/// Like [`plan_since`], and also returns the limits that the plan is meant to respect.
pub fn plan_with_limits(
    previous_config: Option<&rota_cib::Config>,
    cib: &Cib,
    now: WallTime,
    options: &Options,
) -> (Plan, ConfiguredLimits) {
    plan_live(previous_config, cib, now, options, &Definitions::default())
}

/// Like [`plan_with_limits`], and takes into account the definitions that the instances run with.
pub fn plan_live(
    previous_config: Option<&rota_cib::Config>,
    cib: &Cib,
    now: WallTime,
    options: &Options,
    definitions: &Definitions,
) -> (Plan, ConfiguredLimits) {
    let unpack = |options: &Options| unpack_live_state(cib, now, options, definitions);
    let (first, limits) = plan_from_state(unpack(options), previous_config, options);
    let pinned = blocked_moves::replan_with_pinned(&first, previous_config, unpack, options);
    (pinned.map_or(first, |(pinned, _)| pinned), limits)
}

/// Runs the scheduler on an unpacked state.
pub(crate) fn plan_from_state(
    state: WorkingSet<'_>,
    previous_config: Option<&rota_cib::Config>,
    options: &Options,
) -> (Plan, ConfiguredLimits) {
    let facts = SchedulerInput::with_constraints(state, options);
    plan_from_input(&facts, previous_config, options, ScoreScope::Shortlist)
}

fn plan_from_input<'a>(
    facts: &'a SchedulerInput<'a>,
    previous_config: Option<&rota_cib::Config>,
    options: &Options,
    scope: ScoreScope,
) -> (Plan, ConfiguredLimits) {
    let (world, scores) = assign::assign_all(facts, scope);
    let limits = ConfiguredLimits::from_assignment(&world);
    let (world, acts) = schedule::schedule_actions(world);
    let mut plan = Plan {
        summary: summary::lines(&world, &acts),
        graph: emit::build_graph(&world, &acts),
        placements: placements(&world),
        scores,
        explained: Vec::new(),
        blocked_reasons: Vec::new(),
        recovers: recovery::in_place_recoveries(&world, &acts),
        warnings: facts.warnings.clone(),
    };
    if options.explain {
        let causes = crate::explain::CauseTracer { world: &world, acts: &acts, previous_config };
        plan.explained = causes.explain_graph(&plan.graph);
        plan.blocked_reasons = causes.stuck_resources();
        if world.lacks_scores.get() {
            return plan_from_input(facts, previous_config, options, ScoreScope::AllNodes);
        }
        for (note, explained) in plan.explained.iter().enumerate() {
            if let Some(action) = plan.graph.actions.get_mut(explained.action as usize) {
                action.note = u32::try_from(note).ok();
            }
        }
    }
    (plan, limits)
}

fn placements(world: &Assignment<'_>) -> Vec<InstancePlacement> {
    world
        .rscs
        .enumerate()
        .filter(|(_, r)| r.is_primitive())
        .map(|(rid, r)| InstancePlacement {
            resource: r.id.clone(),
            from: r.running_on.iter().map(|&n| NodeName(world.nodes[n].name.clone())).collect(),
            role: r.role,
            node: world.placement[rid].assigned.map(|n| NodeName(world.nodes[n].name.clone())),
            next_role: world.placement[rid].next_role.unwrap_or(Role::Stopped),
        })
        .collect()
}
