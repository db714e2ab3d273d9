//! Recurring operations: the ones to start, the ones to cancel.

use rota_cib::Text;
use rota_cib::constraint::Role;
use rota_cib::status::OperationRecord;

use crate::act::actions::{Actions, Aid, Extra, Verb, blank, edge};
use crate::act::records::{hidden_only, is_memory};
use crate::assign::Assignment;
use crate::model::{Nid, NoQuorum, OpConf, Requires, Rid};

/// Creates the recurring operations of a primitive on its assigned node.
pub(crate) fn create(world: &Assignment<'_>, acts: &mut Actions, rid: Rid) {
    let Some(prim) = world.rscs[rid].prim else { return };
    let rsc = &world.rscs[rid];
    // A blocked resource gets no new monitors on any node, but keeps its existing ones.
    if rsc.is_blocked() && !rsc.maintenance {
        world.prims[prim].ops.iter().for_each(|op| renew(world, acts, rid, op));
    }
    if rsc.maintenance || rsc.is_blocked() {
        return;
    }
    let node_maintained = rsc.running_on.iter().any(|&n| world.nodes[n].maintenance);
    if node_maintained {
        return;
    }
    let ops: Vec<_> =
        world.prims[prim].ops.iter().filter(|op| op.interval_ms > 0 && !op.ambiguous).collect();
    if ops.is_empty() || rsc.orphan {
        return;
    }

    let next = world.choice[rid].next_role.unwrap_or(Role::Stopped);
    let chosen = world.choice[rid].assigned;
    if let Some(nid) = chosen
        && next > Role::Stopped
    {
        for op in ops.iter().filter(|op| op.enabled) {
            if op.role != Some(Role::Stopped) {
                active(world, acts, rid, nid, op, next);
                renew(world, acts, rid, op);
            } else if goes_on(world, rid, nid, &op.name, op.interval_ms) {
                // Cancel the Stopped-role monitor before the start.
                let aid = cancel(world, acts, rid, nid, &op.name, op.interval_ms);
                for start in acts.all(rid, Verb::Start) {
                    acts.order(aid, start, edge::ORDER);
                }
            }
        }
    }
    for op in ops.iter().filter(|op| op.enabled && op.role == Some(Role::Stopped)) {
        inactive(world, acts, rid, &op.name, op.interval_ms);
    }
}

fn exists(acts: &Actions, rid: Rid, nid: Nid, name: &str, interval: u32) -> bool {
    acts.compared
        .active_ops
        .get(&(rid, nid))
        .is_some_and(|ops| ops.iter().any(|(n, i)| n == name && *i == interval))
}

/// Whether a recurring operation exists on the node but its last result has expired or is pending.
fn lapsed(acts: &Actions, rid: Rid, nid: Nid, name: &str, interval: u32) -> bool {
    let ops = acts.compared.lapsed_ops.get(&(rid, nid));
    ops.is_some_and(|ops| ops.iter().any(|(n, i)| n == name && *i == interval))
}

/// Whether a node's history contains the operation, with any result.
fn recorded(world: &Assignment<'_>, rid: Rid, nid: Nid, name: &str, interval: u32) -> bool {
    // The instance table projects a record for every monitor that runs.
    records_of(world, rid, nid, name, interval)
        .any(|op| world.asked.observed.is_none() || !is_memory(op))
}

/// Whether a recurring operation is running on a node. A `last_failure` record does not count: it survives
/// cancellation, so the DC would cancel the operation forever.
fn goes_on(world: &Assignment<'_>, rid: Rid, nid: Nid, name: &str, interval: u32) -> bool {
    let mut records = records_of(world, rid, nid, name, interval);
    records.any(|record| !is_memory(record))
}

fn records_of<'w>(
    world: &'w Assignment<'_>,
    rid: Rid,
    nid: Nid,
    name: &'w str,
    interval: u32,
) -> impl Iterator<Item = &'w OperationRecord> {
    let histories = world.rscs[rid]
        .records
        .iter()
        .map(|&at| &world.records[at])
        .filter(move |(_, n, _)| *n == nid);
    let records = histories.flat_map(|(_, _, history)| &history.operations);
    records.filter(move |record| record.operation == name && record.interval_ms == interval)
}

fn active(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: Rid,
    nid: Nid,
    op: &OpConf<'_>,
    next: Role,
) {
    let (name, interval) = (&op.name, op.interval_ms);
    let fits = match op.role {
        None => next != Role::Promoted,
        Some(given) => given == next,
    };
    let known = exists(acts, rid, nid, name, interval);
    let start = acts.find(rid, Verb::Start, Some(nid));
    // An unmanaged resource is monitored on its current node, even if it needs a restart.
    let rsc = &world.rscs[rid];
    let left_alone = !rsc.is_managed() && !rsc.is_blocked() && rsc.running_on.contains(&nid);
    let start_optional = left_alone || start.is_none_or(|s| acts.acts[s].optional);
    if !fits {
        // A restart cancels the monitor implicitly.
        if (known || lapsed(acts, rid, nid, name, interval))
            && goes_on(world, rid, nid, name, interval)
            && (start_optional || start.is_some_and(|s| !acts.acts[s].runnable))
        {
            let aid = cancel(world, acts, rid, nid, name, interval);
            for verb in [Verb::Promote, Verb::Demote] {
                for then in acts.all(rid, verb) {
                    acts.order(aid, then, edge::ORDER);
                }
            }
        }
        return;
    }
    let mut act = blank(Some(rid), Verb::Monitor, Some(nid));
    act.name = name.clone();
    act.interval = interval;
    act.optional = known && start_optional;
    act.priority = world.choice[rid].priority;
    let node = &world.nodes[nid];
    let coming = node.is_remote() && start.is_some_and(|s| acts.acts[s].runnable);
    act.runnable =
        (world.presence[nid].online || coming) && !world.presence[nid].unclean && !node.pending;
    act.runnable &= !(left_alone && is_barred(world, rid));
    let promoted = next == Role::Promoted;
    act.extra =
        Some(Box::new(Extra { expected_rc: if promoted { 8 } else { 0 }, ..Extra::default() }));
    let blocked = |s: Aid| !acts.acts[s].runnable && !acts.acts[s].optional;
    if start.is_some_and(blocked) && !left_alone {
        act.runnable = false;
    }
    let aid = acts.add(act);
    acts.of_node.entry(nid).or_default().push(aid);
    if let Some(start) = start.filter(|_| !left_alone) {
        acts.order(start, aid, edge::FORCES | edge::NEEDS | edge::QUIET);
    }
    after_roles(world, acts, rid, aid, promoted);
}

/// Reschedules a monitor whose failure has expired, even if the resource is blocked or about to move. The move may be
/// delayed, and the resource's state would be unknown meanwhile. This matches Pacemaker's recorded graphs.
fn renew(world: &Assignment<'_>, acts: &mut Actions, rid: Rid, op: &OpConf<'_>) {
    let rsc = &world.rscs[rid];
    let (name, interval) = (&op.name, op.interval_ms);
    for &nid in rsc
        .running_on
        .iter()
        .filter(|&&nid| Some(nid) != world.choice[rid].assigned || rsc.is_blocked())
    {
        let has_expired =
            |record: &OperationRecord| world.lapsed.contains(&(rid, nid, record.id.clone()));
        if !lapsed(acts, rid, nid, name, interval)
            || !records_of(world, rid, nid, name, interval).any(has_expired)
        {
            continue;
        }
        let mut act = blank(Some(rid), Verb::Monitor, Some(nid));
        act.name = name.clone();
        act.interval = interval;
        act.optional = false;
        let expected_rc = if rsc.role == Role::Promoted { 8 } else { 0 };
        act.extra = Some(Box::new(Extra { expected_rc, ..Extra::default() }));
        let aid = acts.add(act);
        acts.of_node.entry(nid).or_default().push(aid);
        for verb in [Verb::Demote, Verb::MigrateTo, Verb::Stop] {
            if let Some(then) = acts.find(rid, verb, Some(nid)) {
                acts.order(aid, then, edge::ORDER);
            }
        }
    }
}

/// Orders a monitor after the resource's role change and reload.
fn after_roles(world: &Assignment<'_>, acts: &mut Actions, rid: Rid, aid: Aid, promoted: bool) {
    for promote in acts.all(rid, Verb::Promote) {
        acts.order(
            promote,
            aid,
            // The monitor keeps running if the resource is demoted and promoted again.
            match (promoted, world.rscs[rid].role == Role::Promoted) {
                (true, false) => edge::FORCES | edge::NEEDS | edge::QUIET,
                (true, true) => edge::NEEDS | edge::QUIET,
                (false, _) => edge::ORDER,
            },
        );
    }
    for demote in acts.all(rid, Verb::Demote) {
        if acts.acts[demote].node == acts.acts[aid].node && !promoted {
            acts.order(demote, aid, edge::FORCES | edge::NEEDS | edge::QUIET);
        } else {
            acts.order(demote, aid, edge::ORDER);
        }
    }
    for reload in acts.all(rid, Verb::Reload) {
        acts.order(reload, aid, edge::FORCES | edge::QUIET);
    }
}

/// Whether loss of quorum forbids new actions for a resource, including monitors. A managed resource stops in that
/// case.
fn is_barred(world: &Assignment<'_>, rid: Rid) -> bool {
    !world.quorum
        && matches!(world.opts.no_quorum, NoQuorum::Stop | NoQuorum::Fence)
        && world.rscs[rid].meta.requires != Requires::Nothing
}

/// Creates Stopped-role monitors on the nodes where a resource should be inactive.
fn inactive(world: &Assignment<'_>, acts: &mut Actions, rid: Rid, name: &Text, interval: u32) {
    // Anonymous instances are interchangeable, so none can be on the wrong node.
    if world.rscs[rid].anonymous {
        return;
    }
    for nid in world.nodes.ids() {
        let node = &world.nodes[nid];
        let here = world.choice[rid].assigned == Some(nid) && world.choice[rid].is_to_run();
        // The monitor would find the unmanaged resource running and report a failure.
        let is_left = !world.rscs[rid].is_managed() && world.rscs[rid].running_on.contains(&nid);
        if here || is_left || !world.presence[nid].is_sound() || node.pending {
            continue;
        }
        let known = recorded(world, rid, nid, name, interval);
        let stopping = acts.find(rid, Verb::Stop, Some(nid));
        let mut act = blank(Some(rid), Verb::Monitor, Some(nid));
        act.name = name.clone();
        act.interval = interval;
        act.optional = known && stopping.is_none() && !outdated(world, rid, nid, name, interval);
        act.extra = Some(Box::new(Extra { expected_rc: 7, ..Extra::default() }));
        let aid = acts.add(act);
        acts.of_node.entry(nid).or_default().push(aid);
        if let Some(stop) = stopping {
            acts.order(stop, aid, edge::FORCES | edge::NEEDS | edge::QUIET);
        }
        for probe in acts.all(rid, Verb::Monitor) {
            if acts.acts[probe].node == Some(nid)
                && acts.acts[probe].extra.as_ref().is_some_and(|e| e.probe)
            {
                acts.order(probe, aid, edge::ORDER);
            }
        }
    }
}

/// Whether a recurring operation runs with old parameters. It would otherwise check, say, the old IP address until a
/// refresh. (Pacemaker compares parameters only where the resource is active.)
fn outdated(world: &Assignment<'_>, rid: Rid, nid: Nid, name: &Text, interval: u32) -> bool {
    let digest = || world.digest(world.planned(rid, Some(nid), name, interval));
    world.rscs[rid].is_managed()
        && records_of(world, rid, nid, name, interval)
            .filter(|record| !is_memory(record) && !hidden_only(world, rid, nid, record))
            .any(|record| record.digest.as_ref().is_some_and(|recorded| *recorded != digest()))
}

/// Creates the action that cancels a recurring operation.
pub(crate) fn cancel(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: Rid,
    nid: Nid,
    name: &Text,
    interval: u32,
) -> Aid {
    let mut act = blank(Some(rid), Verb::Cancel, Some(nid));
    act.name = name.clone();
    act.interval = interval;
    act.optional = false;
    act.runnable = world.presence[nid].online;
    let aid = acts.add(act);
    acts.of_node.entry(nid).or_default().push(aid);
    aid
}
