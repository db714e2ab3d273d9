//! Decides which recurring operations to start and which to cancel.

use rota_cib::Text;
use rota_cib::constraint::Role;
use rota_cib::status::OperationRecord;
use rustc_hash::FxHashSet;

use crate::assign::Assignment;
use crate::model::{
    BanReason, NoQuorumPolicy, NodeIdx, OpConf, PrimitiveConf, Requires, ResourceIdx,
};
use crate::options::LiveRule;
use crate::schedule::actions::{ActionDetails, ActionIdx, ActionKind, Actions, edge, new_action};
use crate::schedule::anonymous_instances::instances_by_node;
use crate::schedule::history_records::{differs_only_by_redaction, is_last_failure};
use crate::schedule::probe::is_discovery_enabled;

/// Creates the recurring operations of a primitive on its assigned node.
pub(crate) fn create(world: &Assignment<'_>, acts: &mut Actions, rid: ResourceIdx) {
    let Some(prim) = world.rscs[rid].primitive_index else { return };
    let rsc = &world.rscs[rid];
    // A blocked resource gets no new monitors on any node, but keeps its existing ones.
    if rsc.is_blocked() && !rsc.maintenance {
        world.primitives[prim].ops.iter().for_each(|op| reschedule_expired(world, acts, rid, op));
    }
    if rsc.maintenance || rsc.is_blocked() {
        return;
    }
    let node_maintained = rsc.running_on.iter().any(|&n| world.nodes[n].maintenance);
    if node_maintained {
        return;
    }
    let ops: Vec<_> = world.primitives[prim]
        .ops
        .iter()
        .filter(|op| op.interval_ms > 0 && !op.is_duplicate)
        .collect();
    if ops.is_empty() || rsc.orphan {
        return;
    }

    let next_role = world.placement[rid].next_role.unwrap_or(Role::Stopped);
    let assigned = world.placement[rid].assigned;
    if let Some(nid) = assigned
        && next_role > Role::Stopped
    {
        for op in ops.iter().filter(|op| op.enabled) {
            if op.role != Some(Role::Stopped) {
                schedule_active_monitor(world, acts, rid, nid, op, next_role);
                reschedule_expired(world, acts, rid, op);
            } else if is_op_running(world, rid, nid, &op.name, op.interval_ms) {
                // Cancel the Stopped-role monitor before the start.
                let aid = cancel(world, acts, rid, nid, &op.name, op.interval_ms);
                for start in acts.find_all(rid, ActionKind::Start) {
                    acts.order(aid, start, edge::ORDER);
                }
            }
        }
    }
    for op in ops.iter().filter(|op| op.enabled && op.role == Some(Role::Stopped)) {
        schedule_stopped_monitors(world, acts, rid, &op.name, op.interval_ms);
    }
}

fn is_op_active(acts: &Actions, rid: ResourceIdx, nid: NodeIdx, name: &str, interval: u32) -> bool {
    acts.drift
        .active_ops
        .get(&(rid, nid))
        .is_some_and(|ops| ops.iter().any(|(n, i)| n == name && *i == interval))
}

/// Whether a recurring operation exists on the node but its last result has expired or is pending.
fn is_op_expired(
    acts: &Actions,
    rid: ResourceIdx,
    nid: NodeIdx,
    name: &str,
    interval: u32,
) -> bool {
    let ops = acts.drift.expired_ops.get(&(rid, nid));
    ops.is_some_and(|ops| ops.iter().any(|(n, i)| n == name && *i == interval))
}

/// Whether a node's history contains the operation, with any result.
fn is_op_recorded(
    world: &Assignment<'_>,
    rid: ResourceIdx,
    nid: NodeIdx,
    name: &str,
    interval: u32,
) -> bool {
    // With the instance table, ignore `last_failure` records: every running monitor has its own record.
    records_of(world, rid, nid, name, interval)
        .any(|op| world.options.observed.is_none() || !is_last_failure(op))
}

/// Whether a recurring operation is running on a node. A `last_failure` record does not count: it survives
/// cancellation, so the DC would cancel the operation forever.
fn is_op_running(
    world: &Assignment<'_>,
    rid: ResourceIdx,
    nid: NodeIdx,
    name: &str,
    interval: u32,
) -> bool {
    let mut records = records_of(world, rid, nid, name, interval);
    records.any(|record| !is_last_failure(record))
}

fn records_of<'w>(
    world: &'w Assignment<'_>,
    rid: ResourceIdx,
    nid: NodeIdx,
    name: &'w str,
    interval: u32,
) -> impl Iterator<Item = &'w OperationRecord> {
    let histories = world.rscs[rid]
        .history_indices
        .iter()
        .map(|&at| &world.histories[at])
        .filter(move |(_, n, _)| *n == nid);
    let records = histories.flat_map(|(_, _, history)| &history.operations);
    records.filter(move |record| record.operation == name && record.interval_ms == interval)
}

fn schedule_active_monitor(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: ResourceIdx,
    nid: NodeIdx,
    op: &OpConf<'_>,
    next_role: Role,
) {
    let (name, interval) = (&op.name, op.interval_ms);
    let role_matches = match op.role {
        None => next_role != Role::Promoted,
        Some(role) => role == next_role,
    };
    let known = is_op_active(acts, rid, nid, name, interval);
    let start = acts.find(rid, ActionKind::Start, Some(nid));
    // An unmanaged resource is monitored on its current node, even if it needs a restart.
    let rsc = &world.rscs[rid];
    let unmanaged = !rsc.is_managed() && !rsc.is_blocked() && rsc.running_on.contains(&nid);
    let start_optional = unmanaged || start.is_none_or(|s| acts.acts[s].optional);
    if !role_matches {
        // A restart cancels the monitor implicitly.
        if (known || is_op_expired(acts, rid, nid, name, interval))
            && is_op_running(world, rid, nid, name, interval)
            && (start_optional || start.is_some_and(|s| !acts.acts[s].runnable))
        {
            let aid = cancel(world, acts, rid, nid, name, interval);
            for verb in [ActionKind::Promote, ActionKind::Demote] {
                for then in acts.find_all(rid, verb) {
                    acts.order(aid, then, edge::ORDER);
                }
            }
        }
        return;
    }
    if unmanaged && !known && has_unrecovered_hard_error(world, rid, nid) {
        return;
    }
    let mut act = new_action(Some(rid), ActionKind::Monitor, Some(nid));
    act.name = name.clone();
    act.interval_ms = interval;
    act.optional = known && start_optional;
    act.priority = world.placement[rid].priority;
    let node = &world.nodes[nid];
    let connecting = node.is_remote() && start.is_some_and(|s| acts.acts[s].runnable);
    act.runnable =
        (world.presence[nid].online || connecting) && !world.presence[nid].unclean && !node.pending;
    act.runnable &= !(unmanaged && is_blocked_by_quorum(world, rid));
    let promoted = next_role == Role::Promoted;
    act.details = Some(Box::new(ActionDetails {
        expected_rc: if promoted { 8 } else { 0 },
        ..ActionDetails::default()
    }));
    let blocked = |s: ActionIdx| !acts.acts[s].runnable && !acts.acts[s].optional;
    if start.is_some_and(blocked) && !unmanaged {
        act.runnable = false;
    }
    let aid = acts.add(act);
    acts.by_node.entry(nid).or_default().push(aid);
    if let Some(start) = start.filter(|_| !unmanaged) {
        acts.order(start, aid, edge::IMPLIES_THEN | edge::BLOCKS_THEN | edge::NO_REASON);
    }
    order_after_role_change(world, acts, rid, aid, promoted);
}

/// Whether an instance still needs a stop for a hard or fatal error. Only the last failure is recorded, so the failure
/// of a new monitor would lift the error's ban.
fn has_unrecovered_hard_error(world: &Assignment<'_>, rid: ResourceIdx, nid: NodeIdx) -> bool {
    let ban = (world.ban_target(rid), nid, BanReason::HardError);
    world.options.applies(LiveRule::CompleteRecovery)
        && world.rscs[rid].must_stop_on.contains(&nid)
        && world.constraints.bans.iter().any(|it| (it.rid, it.nid, it.reason) == ban)
}

/// Reschedules a monitor whose failure has expired, even if the resource is blocked or about to move. The move may be
/// delayed, and the resource's state would be unknown meanwhile. This matches Pacemaker's recorded graphs.
fn reschedule_expired(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: ResourceIdx,
    op: &OpConf<'_>,
) {
    let rsc = &world.rscs[rid];
    let (name, interval) = (&op.name, op.interval_ms);
    for &nid in rsc
        .running_on
        .iter()
        .filter(|&&nid| Some(nid) != world.placement[rid].assigned || rsc.is_blocked())
    {
        let has_expired = |record: &OperationRecord| {
            world.expired_monitors.contains(&(rid, nid, record.id.clone()))
        };
        if !is_op_expired(acts, rid, nid, name, interval)
            || !records_of(world, rid, nid, name, interval).any(has_expired)
        {
            continue;
        }
        let mut act = new_action(Some(rid), ActionKind::Monitor, Some(nid));
        act.name = name.clone();
        act.interval_ms = interval;
        act.optional = false;
        let expected_rc = if rsc.role == Role::Promoted { 8 } else { 0 };
        act.details = Some(Box::new(ActionDetails { expected_rc, ..ActionDetails::default() }));
        let aid = acts.add(act);
        acts.by_node.entry(nid).or_default().push(aid);
        for verb in [ActionKind::Demote, ActionKind::MigrateTo, ActionKind::Stop] {
            if let Some(then) = acts.find(rid, verb, Some(nid)) {
                acts.order(aid, then, edge::ORDER);
            }
        }
    }
}

/// Orders a monitor after the resource's role change and reload.
fn order_after_role_change(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: ResourceIdx,
    aid: ActionIdx,
    promoted: bool,
) {
    for promote in acts.find_all(rid, ActionKind::Promote) {
        acts.order(
            promote,
            aid,
            // The monitor keeps running if the resource is demoted and promoted again.
            match (promoted, world.rscs[rid].role == Role::Promoted) {
                (true, false) => edge::IMPLIES_THEN | edge::BLOCKS_THEN | edge::NO_REASON,
                (true, true) => edge::BLOCKS_THEN | edge::NO_REASON,
                (false, _) => edge::ORDER,
            },
        );
    }
    for demote in acts.find_all(rid, ActionKind::Demote) {
        if acts.acts[demote].node == acts.acts[aid].node && !promoted {
            acts.order(demote, aid, edge::IMPLIES_THEN | edge::BLOCKS_THEN | edge::NO_REASON);
        } else {
            acts.order(demote, aid, edge::ORDER);
        }
    }
    for reload in acts.find_all(rid, ActionKind::Reload) {
        acts.order(reload, aid, edge::IMPLIES_THEN | edge::NO_REASON);
    }
}

/// Whether loss of quorum forbids new actions for a resource, including monitors. A managed resource stops in that
/// case.
fn is_blocked_by_quorum(world: &Assignment<'_>, rid: ResourceIdx) -> bool {
    !world.quorum
        && matches!(world.props.no_quorum, NoQuorumPolicy::Stop | NoQuorumPolicy::Fence)
        && world.rscs[rid].meta.requires != Requires::Nothing
}

/// Creates Stopped-role monitors on the nodes where a resource should be inactive.
fn schedule_stopped_monitors(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: ResourceIdx,
    name: &Text,
    interval: u32,
) {
    // Anonymous instances are interchangeable, so none can be on the wrong node.
    if world.rscs[rid].anonymous || world.conf(rid).is_some_and(PrimitiveConf::is_observer) {
        return;
    }
    for nid in world.nodes.ids().filter(|&nid| !will_run_on(world, rid, nid)) {
        schedule_stopped_monitor(world, acts, (rid, nid), name, interval);
    }
}

fn will_run_on(world: &Assignment<'_>, rid: ResourceIdx, nid: NodeIdx) -> bool {
    world.placement[rid].assigned == Some(nid) && world.placement[rid].will_run()
}

/// Creates the Stopped-role monitors of observers, which notice that a service has started. Must follow the creation
/// of all stops, because any instance of a clone may be the one that stops on a node.
pub(crate) fn create_for_observers(world: &Assignment<'_>, acts: &mut Actions) {
    let observers = world.observers();
    let by_node = if observers.is_empty() { Default::default() } else { instances_by_node(world) };
    for first in observers.into_iter().filter(|&rid| !world.rscs[rid].maintenance) {
        let is_same =
            |rid: &ResourceIdx| world.rscs[*rid].history_id == world.rscs[first].history_id;
        let instance_in = |tree| world.leaves(tree).into_iter().filter(is_same);
        let owner = world.ban_target(first);
        let staying = instance_in(owner).filter(|&rid| world.placement[rid].will_run());
        let taken: FxHashSet<_> = staying.filter_map(|rid| world.placement[rid].assigned).collect();
        for nid in world.nodes.ids().filter(|nid| !taken.contains(nid)) {
            let rid = by_node.get(&(owner, nid)).and_then(|&child| instance_in(child).next());
            let rid = rid.unwrap_or(first);
            // Without a working agent, each monitor would fail and call for another stop.
            let ban = (owner, nid, BanReason::HardError);
            let is_unusable =
                world.constraints.bans.iter().any(|it| (it.rid, it.nid, it.reason) == ban);
            let is_excluded = world.nodes[nid].maintenance || world.presence[nid].shutdown;
            if is_unusable || is_excluded || !is_discovery_enabled(world, rid, nid) {
                continue;
            }
            let ops = world.conf(rid).into_iter().flat_map(|conf| &conf.ops);
            let wanted = ops.filter(|op| op.enabled && op.role == Some(Role::Stopped));
            for op in wanted.filter(|op| op.interval_ms > 0 && !op.is_duplicate) {
                schedule_stopped_monitor(world, acts, (rid, nid), &op.name, op.interval_ms);
            }
            cancel_removed_monitors(world, acts, rid, nid);
        }
    }
}

/// Cancels a stopped observer's monitors that are no longer configured. They would publish an old service's state.
fn cancel_removed_monitors(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: ResourceIdx,
    nid: NodeIdx,
) {
    let rsc = &world.rscs[rid];
    let histories = rsc.history_indices.iter().map(|&at| &world.histories[at]);
    let here = histories.filter(|(_, on, _)| *on == nid && !rsc.running_on.contains(&nid));
    for op in here.flat_map(|(.., history)| &history.operations) {
        let is_removed = world.op_conf(rid, &op.operation, op.interval_ms).is_none();
        if op.interval_ms > 0 && is_removed && !is_last_failure(op) {
            cancel(world, acts, rid, nid, &op.operation, op.interval_ms);
        }
    }
}

fn schedule_stopped_monitor(
    world: &Assignment<'_>,
    acts: &mut Actions,
    (rid, nid): (ResourceIdx, NodeIdx),
    name: &Text,
    interval: u32,
) {
    // Skip nodes where the resource runs unmanaged: the Stopped-role monitor would report a failure.
    let runs_unmanaged = !world.rscs[rid].is_managed() && world.rscs[rid].running_on.contains(&nid);
    if runs_unmanaged || !world.presence[nid].is_online_clean() || world.nodes[nid].pending {
        return;
    }
    let known = is_op_recorded(world, rid, nid, name, interval);
    let stopping = acts.find(rid, ActionKind::Stop, Some(nid));
    let mut act = new_action(Some(rid), ActionKind::Monitor, Some(nid));
    act.name = name.clone();
    act.interval_ms = interval;
    act.optional =
        known && stopping.is_none() && !has_stale_params(world, rid, nid, name, interval);
    act.details = Some(Box::new(ActionDetails { expected_rc: 7, ..ActionDetails::default() }));
    let aid = acts.add(act);
    acts.by_node.entry(nid).or_default().push(aid);
    if let Some(stop) = stopping {
        acts.order(stop, aid, edge::IMPLIES_THEN | edge::BLOCKS_THEN | edge::NO_REASON);
    }
    for probe in acts.find_all(rid, ActionKind::Monitor) {
        if acts.acts[probe].node == Some(nid)
            && acts.acts[probe].details.as_ref().is_some_and(|e| e.is_probe)
        {
            acts.order(probe, aid, edge::ORDER);
        }
    }
}

/// Whether a recurring operation runs with old parameters. It would otherwise check, say, the old IP address until a
/// refresh. (Pacemaker compares parameters only where the resource is active.)
fn has_stale_params(
    world: &Assignment<'_>,
    rid: ResourceIdx,
    nid: NodeIdx,
    name: &Text,
    interval: u32,
) -> bool {
    let digest = || world.digest(world.planned_call(rid, Some(nid), name, interval));
    world.rscs[rid].is_managed()
        && records_of(world, rid, nid, name, interval)
            .filter(|record| {
                !is_last_failure(record) && !differs_only_by_redaction(world, rid, nid, record)
            })
            .any(|record| record.digest.as_ref().is_some_and(|recorded| *recorded != digest()))
}

/// Creates the action that cancels a recurring operation.
pub(crate) fn cancel(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: ResourceIdx,
    nid: NodeIdx,
    name: &Text,
    interval: u32,
) -> ActionIdx {
    let mut act = new_action(Some(rid), ActionKind::Cancel, Some(nid));
    act.name = name.clone();
    act.interval_ms = interval;
    act.optional = false;
    act.runnable = world.presence[nid].online;
    let aid = acts.add(act);
    acts.by_node.entry(nid).or_default().push(aid);
    aid
}
