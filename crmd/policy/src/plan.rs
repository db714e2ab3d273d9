//! The plan and the function that makes it.

use std::collections::BTreeSet;

use rota_cib::constraint::Role;

use rota_cib::{Cib, Text};
use rota_ids::{NodeName, WallTime};
use rota_transition::Graph;

use crate::act::actions::Actions;
use crate::act::{changes, create, fence, migrate, order, probe};
use crate::asked::Options;
use crate::assign;
use crate::graph::{emit, recovery, summary};
use crate::model::World;
use crate::read::constraints;
use crate::state::state;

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

/// What is to be done and why.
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
    /// What does not run or must not be touched, and why, if it was asked for.
    pub stuck: Vec<crate::explain::Stuck>,
    /// What the configuration should be asked about.
    pub warnings: Vec<String>,
    /// Primaries that are brought up again where they have failed: for the [`Options::recovering`] of the next plan.
    pub recovers: BTreeSet<(Text, NodeName)>,
}

/// Decides everything.
pub fn plan(cib: &Cib, now: WallTime, options: &Options) -> Plan {
    plan_since(None, cib, now, options)
}

/// The same; explanations say what changed since `before`.
pub fn plan_since(
    before: Option<&rota_cib::Config>,
    cib: &Cib,
    now: WallTime,
    options: &Options,
) -> Plan {
    let mut world = state(cib, now, options);
    let (mut plan, acts) = decide_all(&mut world, options);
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

/// From what is to what shall be.
/// Gives the actions that were weighed as well, also those that will not happen.
pub(crate) fn decide_all(world: &mut World<'_>, options: &Options) -> (Plan, Actions) {
    if options.needs_device && world.opts.fencing && !world.has_fencer {
        for rsc in world.rscs.iter_mut() {
            rsc.managed = false;
            rsc.held_on.clone_from(&rsc.running_on);
        }
    }
    constraints::unpack(world);
    constraints::implied(world);
    constraints::index(world);
    world.ledger = options.explain.then(|| crate::assign::Ledger::open(world));
    assign::prepare(world);
    assign::tickets(world);
    assign::stick(world);
    let assigned = assign::run(world, options.scores);
    let mut acts = Actions::new(world);
    known_names(world);
    changes::check(world, &mut acts);
    acts.checked = acts.acts.next_id();
    probe::create(world, &mut acts);
    create::run(world, &mut acts);
    crate::act::chores::run(world, &mut acts);
    fence::run(world, &mut acts);
    order::run(world, &mut acts);
    crate::act::remote::order(world, &mut acts);
    probe::order(world, &mut acts);
    acts.settle(world);
    create::down_in_part(&mut acts);
    create::least_points(world, &mut acts);
    create::one_after_other(world, &mut acts);
    crate::act::notify::settle(world, &mut acts);
    migrate::decide(&mut acts);
    order::points(&mut acts);
    let summary = summary::lines(world, &acts);
    let graph = emit::graph(world, &mut acts);
    let placements = placements(world);
    let plan = Plan {
        graph,
        placements,
        scores: assigned.trace.unwrap_or_default(),
        summary,
        explained: Vec::new(),
        stuck: Vec::new(),
        recovers: recovery::planned(world, &acts),
        warnings: std::mem::take(&mut world.warnings),
    };
    (plan, acts)
}

/// For anonymous clones it is the name that is known on a node, not the instance.
fn known_names(world: &mut World<'_>) {
    for rid in world.rscs.ids() {
        if world.rscs[rid].anonymous
            && world.rscs[rid].is_primitive()
            && let Some(owner) = world.instance_owner(rid)
        {
            let key = (owner, world.rscs[rid].conf_id.clone());
            let known = world.rscs[rid].known_on.clone();
            world.known_by_name.entry(key).or_default().extend(known);
        }
    }
}

fn placements(world: &World<'_>) -> Vec<Placed> {
    world
        .rscs
        .iter()
        .filter(|r| r.is_primitive())
        .map(|r| Placed {
            resource: r.id.clone(),
            from: r.running_on.iter().map(|&n| NodeName(world.nodes[n].name.clone())).collect(),
            role: r.role,
            node: r.assigned.map(|n| NodeName(world.nodes[n].name.clone())),
            next_role: r.next_role.unwrap_or(Role::Stopped),
        })
        .collect()
}
