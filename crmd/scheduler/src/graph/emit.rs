//! Converts the scheduled actions into a transition graph.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::Text;
use rota_cib::options::START_DELAY;
use rota_execution::transition::{
    Action, ActionId, Digests, FenceAction, Graph, OpKey, ResourceOp, Task,
};
use rota_types::NodeName;
use smol_str::{ToSmolStr, format_smolstr};

use crate::assign::Assignment;
use crate::graph::action_order::ordered_actions;
use crate::graph::cycles::EdgeWeight;
use crate::model::{NodeIdx, ResourceIdx};
use crate::nvset_resolver::to_millis;
use crate::options::Semantics;
use crate::schedule::actions::{
    ActionIdx, ActionKind, Actions, DraftAction, Edge, MemberRule, ParamChange, edge,
};

const CHECK_LEVEL: &str = "OCF_CHECK_LEVEL";

/// Builds the transition graph.
pub(crate) fn build_graph(world: &Assignment<'_>, acts: &Actions) -> Graph {
    let order = ordered_actions(world, acts);
    let inputs = action_inputs(acts, &order, world.options.semantics);
    let mut graph = Graph {
        actions: Vec::with_capacity(order.len()),
        batch_limit: world.props.batch_limit,
        migration_limit: world.props.migration_limit,
        cluster_delay_ms: world.props.cluster_delay_ms,
        fencing_timeout_ms: world.props.fencing_timeout_ms,
        failed_stop_is_fatal: true,
        failed_start_is_fatal: world.props.start_failure_fatal,
        recheck_at: world.resolver.next_change.get(),
    };
    let mut units = crate::graph::atomic_units::UnitAllocator::new();
    for (i, (&aid, inputs)) in order.iter().zip(inputs).enumerate() {
        let unit = units.unit_of(world, acts, aid);
        let task = build_task(world, acts, aid);
        let act = &acts.acts[aid];
        // Pseudo-actions other than guest fencing have no node.
        let has_no_node = act.pseudo && act.kind != ActionKind::Fence;
        let node = act.node.filter(|_| !has_no_node).map(|n| NodeName(world.nodes[n].name.clone()));
        graph.actions.push(Action {
            id: ActionId(i as u32),
            task,
            node,
            router: act.node.and_then(|n| router_node(world, n)),
            inputs,
            priority: act.priority,
            can_fail: act.rid.is_some_and(|r| !world.rscs[r].is_managed())
                && act.kind == ActionKind::Monitor,
            note: None,
            unit,
        });
    }
    crate::graph::notify_lists::add_notify_variables(world, acts, &order, &mut graph);
    graph
}

/// The member that holds the connection to a remote or guest node.
fn router_node(world: &Assignment<'_>, nid: NodeIdx) -> Option<NodeName> {
    let connection = world.nodes[nid].connection?;
    let rsc = &world.rscs[connection];
    let host = world.placement[connection].assigned.or(rsc.running_on.first().copied())?;
    Some(NodeName(world.nodes[host].name.clone()))
}

/// The inputs of each action in `order`. Cycles are broken at the lightest edge, then at the earliest created action.
fn action_inputs(acts: &Actions, order: &[ActionIdx], semantics: Semantics) -> Vec<Vec<ActionId>> {
    let scheduled: Vec<ActionIdx> = acts.acts.ids().filter(|&a| acts.is_scheduled(a)).collect();
    let number = |order: &[ActionIdx]| {
        let mut ids = acts.acts.map(|_| None);
        for (i, &aid) in order.iter().enumerate() {
            ids[aid] = Some(ActionId(i as u32));
        }
        ids
    };
    let ids = number(&scheduled);
    let mut inputs: Vec<Vec<ActionId>> = vec![Vec::new(); scheduled.len()];
    let mut weights: Vec<Vec<EdgeWeight>> = vec![Vec::new(); scheduled.len()];
    for e in &acts.edges {
        let (Some(first), Some(then)) = (ids[e.first], ids[e.then]) else { continue };
        if e.flags.has(edge::COLOCATION | edge::NOT_IN_GRAPH) {
            continue;
        }
        inputs[then.index()].push(first);
        let optional = edge::CONSTRAINT | edge::SERIALIZE | edge::ADVISORY;
        let has_effects = e.flags.without(edge::NO_REASON | optional) != edge::ORDER;
        weights[then.index()].push(match e.flags.has(optional) {
            _ if e.flags == edge::TENTATIVE => EdgeWeight::Tentative,
            _ if has_effects || activates_instance(acts, e) => EdgeWeight::Mandatory,
            true => EdgeWeight::Optional,
            false => EdgeWeight::Implicit,
        });
    }
    if semantics == Semantics::Live {
        for (first, then) in stops_across_blocked_collectives(acts) {
            let (Some(first), Some(then)) = (ids[first], ids[then]) else { continue };
            inputs[then.index()].push(first);
            weights[then.index()].push(EdgeWeight::Tentative);
        }
    }
    for (list, weights) in inputs.iter_mut().zip(&mut weights).filter(|(list, _)| list.len() > 1) {
        let mut pairs: Vec<(ActionId, EdgeWeight)> =
            list.iter().copied().zip(weights.iter().copied()).collect();
        pairs.sort_by_key(|(id, weight)| (*id, std::cmp::Reverse(*weight)));
        pairs.dedup_by_key(|(id, _)| *id);
        *list = pairs.iter().map(|p| p.0).collect();
        *weights = pairs.iter().map(|p| p.1).collect();
    }
    crate::graph::cycles::break_cycles(&mut inputs, &mut weights);
    let listed = number(order);
    let renamed = |id: &ActionId| listed[scheduled[id.index()]];
    order
        .iter()
        .map(|&aid| {
            let own = ids[aid].map(|id| inputs[id.index()].as_slice()).unwrap_or_default();
            let mut own: Vec<ActionId> = own.iter().filter_map(renamed).collect();
            own.sort_unstable();
            own
        })
        .collect()
}

/// A group or clone with a blocked member never counts as stopped, so the orderings that lead through that event are
/// not in the graph. Returns the stops of its other members, each with a stop that still has to wait for it.
fn stops_across_blocked_collectives(acts: &Actions) -> Vec<(ActionIdx, ActionIdx)> {
    let is_blocked = |aid: ActionIdx| {
        let act = &acts.acts[aid];
        act.kind == ActionKind::Stopped && !act.optional && !act.runnable
    };
    let is_stop = |aid: ActionIdx| {
        matches!(acts.acts[aid].kind, ActionKind::Stop | ActionKind::Stopped)
            && acts.is_scheduled(aid)
    };
    let orderings =
        || acts.edges.iter().filter(|e| !e.flags.has(edge::COLOCATION | edge::NOT_IN_GRAPH));
    let mut earlier: BTreeMap<ActionIdx, Vec<ActionIdx>> = BTreeMap::new();
    for e in orderings().filter(|e| is_blocked(e.then)) {
        earlier.entry(e.then).or_default().push(e.first);
    }
    let mut pairs = Vec::new();
    for e in orderings().filter(|e| is_blocked(e.first) && is_stop(e.then)) {
        let (mut open, mut seen) = (vec![e.first], BTreeSet::new());
        while let Some(aid) = open.pop() {
            if is_stop(aid) && aid != e.then {
                pairs.push((aid, e.then));
            } else if seen.insert(aid) {
                open.extend(earlier.get(&aid).into_iter().flatten());
            }
        }
    }
    pairs
}

/// Whether an ordering leads from a clone's start or promotion to that of an instance. Only this makes the instance wait
/// for the probes, stops and demotions of the others.
fn activates_instance(acts: &Actions, edge: &Edge) -> bool {
    let first = &acts.acts[edge.first];
    matches!(first.kind, ActionKind::Start | ActionKind::Promote)
        && (matches!(first.member_rule, MemberRule::AtLeast(_)) || !first.member_of.is_empty())
        && acts.acts[edge.then].member_of.contains(&edge.first)
}

fn build_task(world: &Assignment<'_>, acts: &Actions, aid: ActionIdx) -> Task {
    let act = &acts.acts[aid];
    if act.pseudo {
        return Task::Pseudo { key: pseudo_key(world, acts, aid) };
    }
    match act.kind {
        ActionKind::Fence => Task::Fence {
            target: NodeName(act.node.map(|n| world.nodes[n].name.clone()).unwrap_or_default()),
            action: act.details.as_ref().and_then(|e| e.fence).unwrap_or(FenceAction::Reboot),
            devices: Vec::new(),
            delay_s: act.node.map_or(0, |n| crate::schedule::fence::priority_delay_s(world, n)),
        },
        ActionKind::Shutdown => Task::Shutdown,
        ActionKind::ClearFailures => Task::ClearFailures {
            resource: act
                .rid
                .map(|r| {
                    if world.rscs[r].anonymous {
                        world.rscs[r].conf_id.clone()
                    } else {
                        world.rscs[r].id.clone()
                    }
                })
                .unwrap_or_default(),
            operation: None,
        },
        ActionKind::ClearShutdownLock => {
            Task::LiftShutdownLock { resource: history_id(world, act.rid) }
        }
        ActionKind::Delete => {
            let conf = act.rid.and_then(|r| world.conf(r));
            Task::DeleteHistory {
                resource: history_id(world, act.rid),
                agent: conf.map_or_else(
                    || (Text::default(), None, Text::default()),
                    |c| (c.class.clone(), c.provider.clone(), c.agent.clone()),
                ),
            }
        }
        ActionKind::Cancel => Task::Cancel {
            resource: history_id(world, act.rid),
            operation: act.name.clone(),
            interval: act.interval_ms,
        },
        _ => Task::Resource(Box::new(build_resource_op(world, acts, aid))),
    }
}

/// The key of a pseudo-action.
pub(crate) fn pseudo_key(world: &Assignment<'_>, acts: &Actions, aid: ActionIdx) -> Text {
    let act = &acts.acts[aid];
    match (act.rid, act.kind) {
        (Some(rid), ActionKind::NotifyPseudo) => {
            format_smolstr!("{}_{}_0", world.rscs[rid].id, act.name)
        }
        (Some(rid), verb) => {
            // Stops and demotes implied by fencing use the resource's name in the history.
            let rsc = &world.rscs[rid];
            let ended = rsc.is_primitive() && matches!(verb, ActionKind::Stop | ActionKind::Demote);
            let name = if ended { &rsc.history_id } else { &rsc.id };
            format_smolstr!("{name}_{}_{}", verb.name(), act.interval_ms)
        }
        (None, _) => act.name.clone(),
    }
}

fn history_id(world: &Assignment<'_>, rid: Option<ResourceIdx>) -> Text {
    rid.map(|r| world.rscs[r].history_id.clone()).unwrap_or_default()
}

/// The digests of an operation, including the start digest for operations that establish the resource's state.
fn digests_of(
    world: &Assignment<'_>,
    acts: &Actions,
    rid: ResourceIdx,
    act: &DraftAction,
    name: &str,
) -> Digests {
    let mut digests = world.digests(world.planned_call(rid, act.node, name, act.interval_ms));
    match act.kind {
        // A deleted resource has no configured definition.
        _ if world.is_deleted(rid) => {}
        ActionKind::Start => digests.start = digests.all.clone(),
        ActionKind::Promote
        | ActionKind::Demote
        | ActionKind::Reload
        | ActionKind::Validate
        | ActionKind::Notify
        | ActionKind::MigrateFrom
        | ActionKind::Monitor => {
            digests.start =
                world.digest(world.planned_call(rid, act.node, ActionKind::Start.name(), 0));
        }
        _ => {}
    }
    // A migrated resource keeps its old parameters, so keep the old digest and let the next transition reload it.
    if let (ActionKind::MigrateFrom, Some(ParamChange::Reload(old))) =
        (act.kind, acts.drift.param_changes.get(&rid))
    {
        digests.all.clone_from(old);
    }
    digests
}

/// Adds the `CRM_meta_*` variables that describe an instance's clone.
fn add_clone_meta(world: &Assignment<'_>, rid: ResourceIdx, meta: &mut Vec<(Text, Text)>) {
    let rsc = &world.rscs[rid];
    let clone = world.instance_owner(rid).and_then(|owner| world.rscs[owner].clone_conf());
    let Some(c) = clone else { return };
    let number = rsc.id.rsplit_once(':').map_or("0", |(_, n)| n);
    meta.push(("CRM_meta_clone".into(), number.into()));
    meta.push(("CRM_meta_clone_max".into(), c.max.to_smolstr()));
    meta.push(("CRM_meta_clone_node_max".into(), c.node_max.to_smolstr()));
    meta.push(("CRM_meta_globally_unique".into(), c.unique.to_smolstr()));
    meta.push(("CRM_meta_notify".into(), rsc.notify.to_smolstr()));
    if !c.promotable {
        return;
    }
    // Agents written for Pacemaker before 2.1 use the `master` names.
    for role in ["promoted", "master"] {
        for (name, value) in [("max", c.promoted_max), ("node_max", c.promoted_node_max)] {
            let name = format_smolstr!("CRM_meta_{role}_{name}");
            meta.push((name, value.to_smolstr()));
        }
    }
}

/// Builds a resource operation with everything that is needed to run its agent.
fn build_resource_op(world: &Assignment<'_>, acts: &Actions, aid: ActionIdx) -> ResourceOp {
    let act = &acts.acts[aid];
    let Some(rid) = act.rid else { return ResourceOp::default() };
    let name: Text = match act.kind {
        ActionKind::Monitor => act.name.clone(),
        verb => Text::new_static(verb.name()),
    };
    let params = world.op_params(world.planned_call(rid, act.node, &name, act.interval_ms));
    let timeout_ms = world.timeout_ms(rid, &name, act.interval_ms);
    let digests = digests_of(world, acts, rid, act, &name);
    let rsc = &world.rscs[rid];
    let conf = world.conf(rid);
    let meta = meta_variables(world, rid, act, &name, timeout_ms);
    let options = world.op_conf(rid, &name, act.interval_ms).map(|op| &op.options);
    let start_delay_ms = options.map_or(0, |o| to_millis(START_DELAY.get_or_default(o)));
    let extra = act.details.as_ref();
    let node_name = |n: Option<NodeIdx>| n.map(|n| NodeName(world.nodes[n].name.clone()));
    ResourceOp {
        resource: rsc.history_id.clone(),
        instance: (rsc.history_id != rsc.id).then(|| rsc.id.clone()),
        class: conf.map(|c| c.class.clone()).unwrap_or_default(),
        provider: conf.and_then(|c| c.provider.clone()),
        agent: conf.map(|c| c.agent.clone()).unwrap_or_default(),
        operation: name.clone(),
        key: OpKey {
            resource: rsc.history_id.clone(),
            operation: if act.kind == ActionKind::Notify { act.name.clone() } else { name },
            interval: act.interval_ms,
        },
        interval: act.interval_ms,
        timeout_ms,
        start_delay_ms,
        expected_rc: extra.map_or(0, |e| e.expected_rc),
        is_probe: extra.is_some_and(|e| e.is_probe),
        params: {
            let mut sorted: Vec<(Text, Text)> = params.to_vec();
            // At this level, an agent also checks the parameters against its host.
            if act.kind == ActionKind::Validate && sorted.iter().all(|it| it.0 != CHECK_LEVEL) {
                sorted.push((CHECK_LEVEL.into(), "10".into()));
            }
            sorted.sort();
            sorted
        },
        meta,
        digests,
        migrate_source: extra.and_then(|e| node_name(e.migration_source)),
        migrate_target: extra.and_then(|e| node_name(e.migration_target)),
    }
}

/// The `CRM_meta_*` variables passed to an agent.
fn meta_variables(
    world: &Assignment<'_>,
    rid: ResourceIdx,
    act: &DraftAction,
    name: &Text,
    timeout_ms: u32,
) -> Vec<(Text, Text)> {
    let mut meta: Vec<(Text, Text)> = vec![
        (Text::new_static("CRM_meta_timeout"), timeout_ms.to_smolstr()),
        (Text::new_static("CRM_meta_name"), name.clone()),
    ];
    if act.interval_ms > 0 {
        meta.push(("CRM_meta_interval".into(), act.interval_ms.to_smolstr()));
        // Tell the monitor that the resource is unmanaged, so that another supervisor can keep control of it.
        if !world.rscs[rid].is_managed() {
            meta.push(("CRM_meta_is_managed".into(), "false".into()));
        }
    }
    if act.kind == ActionKind::Stop {
        meta.extend(crate::history::multiple_active::stop_only_variable(world, rid));
    }
    let overlaps = |&nid: &NodeIdx| world.may_overlap_with(rid, nid);
    if act.kind == ActionKind::Start && world.rscs[rid].running_on.iter().any(overlaps) {
        meta.push(("CRM_meta_before_fencing".into(), "true".into()));
    }
    add_clone_meta(world, rid, &mut meta);
    let target =
        crate::nvset_resolver::get(&world.rscs[rid].meta.pairs, "container-attribute-target");
    meta.extend(target.map(|it| ("CRM_meta_container_attribute_target".into(), it.clone())));
    let options = world.op_conf(rid, name, act.interval_ms).into_iter().flat_map(|op| &op.options);
    meta.extend(options.filter_map(|(option, value)| match option.as_str() {
        "on-fail" => {
            let policy = world.failure_policy(rid, name, act.interval_ms)?;
            Some(("CRM_meta_on_fail".into(), policy.as_str().into()))
        }
        "role" => Some(("CRM_meta_role".into(), value.clone())),
        _ => None,
    }));
    meta.extend(act.details.iter().flat_map(|extra| extra.meta.iter().cloned()));
    meta
}
