//! Keeps a resource in place if a blocked dependent prevents its move. Otherwise its other dependents would stop, or
//! stay stopped, for a move that never happens.

use std::collections::BTreeSet;

use rota_cib::{Cib, Config, Text};
use rota_ids::{NodeName, OpKind, WallTime, leaf};
use rota_transition::Task;

use crate::asked::{LiveRule, Options};
use crate::facts::state;
use crate::plan::{Plan, of};

/// Schedules again with such resources pinned. Returns that plan and its options if it leaves more resources active
/// than `first`.
pub(crate) fn better(
    first: &Plan,
    before: Option<&Config>,
    cib: &Cib,
    now: WallTime,
    options: &Options,
) -> Option<(Plan, Options)> {
    let held = Some(first).filter(|_| options.applies(LiveRule::StayIfMoveBlocked)).map(held)?;
    if held.is_empty() {
        return None;
    }
    let options = Options { held, ..options.clone() };
    let staying = of(state(cib, now, &options), before, &options);
    (gain(&staying) > gain(first)).then_some((staying, options))
}

/// The options of the plan that is finally chosen, for explaining it.
pub(crate) fn heeded(cib: &Cib, now: WallTime, options: Options) -> Options {
    let first = options
        .applies(LiveRule::StayIfMoveBlocked)
        .then(|| of(state(cib, now, &options), None, &options));
    let found = first.and_then(|first| better(&first, None, cib, now, &options));
    found.map_or(options, |(_, options)| options)
}

/// The primitives that are assigned to another node but have no action that moves them.
fn held(plan: &Plan) -> BTreeSet<Text> {
    let places_of = |names: [OpKind; 2]| -> BTreeSet<(&str, &NodeName)> {
        steps(plan).filter(|(step, ..)| names.contains(step)).map(|(_, id, at)| (id, at)).collect()
    };
    let (ends, begins) = (
        places_of([OpKind::Stop, OpKind::MigrateTo]),
        places_of([OpKind::Start, OpKind::MigrateFrom]),
    );
    let held = plan.placements.iter().filter(|one| {
        let (id, [from], Some(to)) = (leaf(&one.resource), &one.from[..], &one.node) else {
            return false;
        };
        from != to && !ends.contains(&(id, from)) && !begins.contains(&(id, to))
    });
    held.map(|one| one.resource.clone()).collect()
}

/// The number of starts and promotions in a plan, minus its stops and demotions.
fn gain(plan: &Plan) -> i64 {
    let gains = steps(plan).map(|(step, ..)| match step {
        // The source of a migration is stopped, too.
        OpKind::Start | OpKind::Promote | OpKind::MigrateFrom => 1,
        OpKind::Stop | OpKind::Demote => -1,
        _ => 0,
    });
    gains.sum()
}

/// The operation, resource and node of each resource action.
fn steps(plan: &Plan) -> impl Iterator<Item = (OpKind, &str, &NodeName)> {
    plan.graph.actions.iter().filter_map(|action| match &action.task {
        Task::Resource(op) => Some((op.kind(), op.leaf(), action.node.as_ref()?)),
        _ => None,
    })
}
