//! Keeps a resource in place if a blocked dependent prevents its move. Otherwise its other dependents would stop, or
//! stay stopped, for a move that never happens.

use std::collections::BTreeSet;

use rota_cib::{Cib, Config, Text};
use rota_execution::transition::Task;
use rota_types::{NodeName, OpKind, WallTime, strip_instance_suffix};

use crate::input::unpack_state;
use crate::model::WorkingSet;
use crate::options::{LiveRule, Options};
use crate::plan::{Plan, plan_from_state};

/// Schedules again with the resources whose move is blocked pinned in place. Returns that plan and its options if it
/// leaves more resources active than `initial`.
pub(crate) fn replan_with_pinned<'a>(
    initial: &Plan,
    previous_config: Option<&Config>,
    unpack: impl Fn(&Options) -> WorkingSet<'a>,
    options: &Options,
) -> Option<(Plan, Options)> {
    let held = Some(initial)
        .filter(|_| options.applies(LiveRule::StayIfMoveBlocked))
        .map(unmovable_resources)?;
    if held.is_empty() {
        return None;
    }
    let options = Options { held, ..options.clone() };
    let (staying, _) = plan_from_state(unpack(&options), previous_config, &options);
    (net_starts(&staying) > net_starts(initial)).then_some((staying, options))
}

/// The scheduler options that produce the final plan, including pinned resources, so that it can be explained.
pub(crate) fn effective_options(cib: &Cib, now: WallTime, options: Options) -> Options {
    let initial = options
        .applies(LiveRule::StayIfMoveBlocked)
        .then(|| plan_from_state(unpack_state(cib, now, &options), None, &options).0);
    let found = initial.and_then(|initial| {
        replan_with_pinned(&initial, None, |it| unpack_state(cib, now, it), &options)
    });
    found.map_or(options, |(_, options)| options)
}

/// The primitives that are assigned to another node but have no action that moves them.
fn unmovable_resources(plan: &Plan) -> BTreeSet<Text> {
    let locations_of = |names: [OpKind; 2]| -> BTreeSet<(&str, &NodeName)> {
        resource_operations(plan)
            .filter(|(step, ..)| names.contains(step))
            .map(|(_, id, at)| (id, at))
            .collect()
    };
    let (stops, starts) = (
        locations_of([OpKind::Stop, OpKind::MigrateTo]),
        locations_of([OpKind::Start, OpKind::MigrateFrom]),
    );
    let held = plan.placements.iter().filter(|placement| {
        let (id, [from], Some(to)) =
            (strip_instance_suffix(&placement.resource), &placement.from[..], &placement.node)
        else {
            return false;
        };
        from != to && !stops.contains(&(id, from)) && !starts.contains(&(id, to))
    });
    held.map(|placement| placement.resource.clone()).collect()
}

/// The number of starts and promotions in a plan, minus its stops and demotions.
fn net_starts(plan: &Plan) -> i64 {
    let gains = resource_operations(plan).map(|(step, ..)| match step {
        // `migrate_from` counts as a start, to offset the stop on the migration's source.
        OpKind::Start | OpKind::Promote | OpKind::MigrateFrom => 1,
        OpKind::Stop | OpKind::Demote => -1,
        _ => 0,
    });
    gains.sum()
}

/// The operation, resource and node of each resource action.
fn resource_operations(plan: &Plan) -> impl Iterator<Item = (OpKind, &str, &NodeName)> {
    plan.graph.actions.iter().filter_map(|action| match &action.task {
        Task::Resource(op) => Some((op.kind(), op.primitive_id(), action.node.as_ref()?)),
        _ => None,
    })
}
