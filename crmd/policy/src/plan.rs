//! The plan and the function that makes it.

use std::collections::BTreeSet;

use rota_cib::constraint::Role;
use rota_cib::{Cib, Text};
use rota_ids::{NodeName, WallTime};
use rota_transition::Graph;

use crate::asked::Options;
use crate::assign::Assignment;
use crate::facts::{Facts, state};
use crate::graph::{emit, recovery, summary};
use crate::model::World;
use crate::{act, assign, held};

/// Where an instance will be and in which role.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Placed {
    /// The primitive or instance.
    pub resource: Text,
    /// Nodes where it is now.
    pub from: Vec<NodeName>,
    /// Its role now.
    pub role: Role,
    /// Its node.
    pub node: Option<NodeName>,
    /// Its role there.
    pub next_role: Role,
}

/// The result of a scheduler run.
#[derive(Clone, Debug, Default)]
pub struct Plan {
    /// The actions.
    pub graph: Graph,
    /// Every primitive with its place.
    pub placements: Vec<Placed>,
    /// The table of scores, line by line, if it was asked for.
    pub scores: Vec<String>,
    /// What will change, as `crm_simulate` says it: one line a resource or node.
    pub summary: Vec<String>,
    /// Why each action is there, if it was asked for; `Action::note` is an index into this.
    pub explained: Vec<crate::explain::Explained>,
    /// The stopped, blocked and unmanaged resources with reasons, if explanations were requested.
    pub stuck: Vec<crate::explain::Stuck>,
    /// Configuration warnings.
    pub warnings: Vec<String>,
    /// Failed promoted instances being recovered in place, for [`Options::recovering`] of the next run.
    pub recovers: BTreeSet<(Text, NodeName)>,
}

/// Runs the scheduler.
pub fn plan(cib: &Cib, now: WallTime, options: &Options) -> Plan {
    plan_since(None, cib, now, options)
}

/// Like [`plan`], with explanations that describe the changes since `before`.
pub fn plan_since(
    before: Option<&rota_cib::Config>,
    cib: &Cib,
    now: WallTime,
    options: &Options,
) -> Plan {
    let first = of(state(cib, now, options), before, options);
    held::better(&first, before, cib, now, options).map_or(first, |(staying, _)| staying)
}

/// Runs the scheduler on an unpacked state.
pub(crate) fn of(state: World<'_>, before: Option<&rota_cib::Config>, options: &Options) -> Plan {
    let facts = Facts::gather(state, options);
    let (world, scores) = assign::run(&facts);
    let (world, acts) = act::run(world);
    let mut plan = Plan {
        summary: summary::lines(&world, &acts),
        graph: emit::graph(&world, &acts),
        placements: placements(&world),
        scores,
        explained: Vec::new(),
        stuck: Vec::new(),
        recovers: recovery::planned(&world, &acts),
        warnings: facts.warnings.clone(),
    };
    if options.explain {
        let causes = crate::explain::Causes { world: &world, acts: &acts, before };
        plan.explained = causes.graph(&plan.graph);
        plan.stuck = causes.stuck();
        for (note, explained) in plan.explained.iter().enumerate() {
            if let Some(action) = plan.graph.actions.get_mut(explained.action as usize) {
                action.note = u32::try_from(note).ok();
            }
        }
    }
    plan
}

fn placements(world: &Assignment<'_>) -> Vec<Placed> {
    world
        .rscs
        .each()
        .filter(|(_, r)| r.is_primitive())
        .map(|(rid, r)| Placed {
            resource: r.id.clone(),
            from: r.running_on.iter().map(|&n| NodeName(world.nodes[n].name.clone())).collect(),
            role: r.role,
            node: world.choice[rid].assigned.map(|n| NodeName(world.nodes[n].name.clone())),
            next_role: world.choice[rid].next_role.unwrap_or(Role::Stopped),
        })
        .collect()
}
