//! Derives the location, role and failures of each resource from the operation history.

mod failure;
mod locate;
mod locks;
pub(crate) mod marks;
mod migrated;
mod observed;
mod on_fail;
mod place;
mod quorum;
mod reading;
mod record;
mod tickets;

use rota_cib::constraint::Role;
use rota_cib::status::{NodeState, OperationRecord, ResourceHistory};

use self::failure::FailCounts;
pub(crate) use self::locate::known_names;
use self::locate::{Searches, bind_containers, locate};
pub(crate) use self::locks::renew as renew_locks;

use self::place::{finish, place};
pub(crate) use self::quorum::quorum_policy;
use self::reading::{OnFail, Reading};
pub(crate) use self::record::in_time;
use self::record::record;
pub(crate) use self::tickets::apply as lose_tickets;
use crate::asked::LiveRule;
use crate::model::{Chore, Limit, Nid, NodeSort, Rid, World};
use crate::observed::Observed;

/// Unpacks the status section.
pub(crate) fn unpack(world: &mut World<'_>) {
    let cib = world.cib;
    let mut done = vec![false; cib.status.nodes.len()];
    let mut searches = Searches::default();
    // Read online nodes first, because the order determines instance numbers.
    loop {
        let mut progress = false;
        for (i, state) in cib.status.nodes.iter().enumerate() {
            if done[i] {
                continue;
            }
            let Some(nid) = node_of(world, state) else {
                done[i] = true;
                continue;
            };
            if !ready(world, nid) {
                continue;
            }
            if world.nodes[nid].is_remote() {
                settle_remote(world, nid);
            }
            done[i] = true;
            progress = true;
            node_history(world, &mut searches, nid, state);
        }
        if !progress {
            break;
        }
        settle_remotes(world);
    }
    for (i, state) in cib.status.nodes.iter().enumerate() {
        if done[i] {
            continue;
        }
        if let Some(nid) = node_of(world, state)
            && (world.opts.fencing || world.opts.shutdown_lock || world.nodes[nid].is_remote())
        {
            node_history(world, &mut searches, nid, state);
        }
    }
    settle_remotes(world);
    failure::without_history(world);
    finish(world);
    remember_names(world);
}

fn node_of(world: &World<'_>, state: &NodeState) -> Option<Nid> {
    world.node_by_id.get(&state.id).or_else(|| world.node_by_name.get(&state.uname)).copied()
}

/// Whether a node's history can be read yet: the node is online, or its connection and container are known to run.
fn ready(world: &World<'_>, nid: Nid) -> bool {
    let node = &world.nodes[nid];
    match node.sort {
        // The history of a node that is to be fenced still applies, so read it with the others.
        NodeSort::Member | NodeSort::Ping => {
            node.found.online || world.opts.fencing || world.opts.shutdown_lock
        }
        NodeSort::Remote if node.connects_itself() => true,
        NodeSort::Remote | NodeSort::Guest => {
            let up = node.connection.is_some_and(|c| world.rscs[c].role == Role::Started);
            let host_up = node.container.is_none_or(|c| world.rscs[c].role == Role::Started);
            up && host_up
        }
    }
}

/// Derives the state of remote and guest nodes from their connections.
fn settle_remotes(world: &mut World<'_>) {
    for nid in world.nodes.ids() {
        settle_remote(world, nid);
    }
}

fn settle_remote(world: &mut World<'_>, nid: Nid) {
    {
        let Some(connection) = world.nodes[nid].connection else { return };
        let container = world.nodes[nid].container;
        let rsc = &world.rscs[connection];
        let role = rsc.role;
        let next = rsc.role_at_most();
        let failed = rsc.has_failed();
        let managed = rsc.is_managed();
        let hosts = rsc.running_on.clone();
        let maintained = (rsc.maintenance && !world.in_bundle(connection))
            || (role == Role::Started && !managed);
        // The flag is part of the node state, which is not read for an offline node if fencing is disabled.
        let maintained = maintained
            && (role == Role::Started || world.opts.fencing)
            && migrated::state_of(world, nid).is_some();
        let container_failed = container.is_some_and(|c| world.rscs[c].has_failed());
        // A remote node's shutdown is completed by stopping its connection.
        if container.is_none() && role == Role::Started && world.nodes[nid].found.shutdown {
            place::limit(world, connection, Role::Stopped, Limit::NodeLeaves);
        }
        let node = &mut world.nodes[nid];
        node.found.online = role == Role::Started;
        // The node is in maintenance if its connection is, directly or through the connection's host.
        node.maintenance |= maintained;
        if role == Role::Started && next == Some(Role::Stopped) {
            node.found.shutdown = true;
        }
        if container.is_some() && container_failed {
            node.found.online = false;
            node.found.remote_reset = true;
        } else if failed {
            node.found.online = false;
        } else if role == Role::Stopped
            || container.is_some_and(|c| world.rscs[c].role == Role::Stopped)
        {
            node.found.online = false;
            node.found.remote_reset = false;
        } else if container.is_some()
            && hosts.len() == 1
            && !world.nodes[hosts[0]].found.online
            && world.nodes[hosts[0]].found.unclean
        {
            world.nodes[nid].found.online = false;
            world.nodes[nid].found.remote_reset = true;
        }
    }
}

fn node_history<'a>(
    world: &mut World<'a>,
    searches: &mut Searches,
    nid: Nid,
    state: &'a NodeState,
) {
    let failcounts = FailCounts::of(&world.nodes[nid].transient);
    let (table, never_probed) = (world.asked.observed.clone(), Observed::default());
    for history in &state.history {
        let observed = table.as_ref().map(|table| {
            table.get(&state.uname).and_then(|rows| rows.get(&history.id)).unwrap_or(&never_probed)
        });
        if history.operations.is_empty() && history.shutdown_lock.is_none() && observed.is_none() {
            continue;
        }
        let rid = locate(world, searches, nid, history);
        let Some(active) = resource_history(world, (nid, rid), history, observed, &failcounts)
        else {
            continue;
        };
        world.rscs[rid].records.push(world.records.len());
        world.records.push((rid, nid, history));
        // An anonymous instance keeps the name that it has in its node's history.
        if world.rscs[rid].anonymous && (!history.id.contains(':') || active) {
            world.rscs[rid].history_id = history.id.clone();
        }
    }
    bind_containers(world, state);
}

/// Whether the instance is active; none if its records are void until it is probed.
fn resource_history(
    world: &mut World<'_>,
    (nid, rid): (Nid, Rid),
    history: &ResourceHistory,
    observed: Option<&Observed>,
    counts: &FailCounts,
) -> Option<bool> {
    if let Some(count) = counts.about(&world.rscs[rid], &history.id)
        && world.rscs[rid].fail_counts.iter().all(|(n, _)| *n != nid)
    {
        world.rscs[rid].fail_counts.push((nid, count));
    }
    if let Some(lock) = history.shutdown_lock {
        shutdown_lock(world, nid, rid, lock);
    }
    if history.operations.is_empty() && observed.is_none() {
        return Some(false);
    }
    let mut ops: Vec<&OperationRecord> = history.operations.iter().collect();
    ops.sort_by(|a, b| in_time(a, b));
    let mut reading = Reading {
        rid,
        nid,
        role: Role::Stopped,
        on_fail: OnFail::Ignore,
        last_failure: None,
        fail_next: None,
        hopeless: false,
        promotion_failed: false,
        demotion_failed: false,
        role_is_open: false,
        spared: None,
    };
    let old_role = world.rscs[rid].role;
    if world.rscs[rid].serves.is_some() {
        world.rscs[rid].reconnect_s = on_fail::reconnect_s(world, rid);
    }
    if world.rscs[rid].meta.failure_timeout_s > 0 && failure::stays(world, rid, history) {
        world.rscs[rid].failures_stay = true;
    }
    // Incomplete recovery prevents expiry on this node only.
    let stay = world.rscs[rid].failures_stay;
    let may_expire = world.rscs[rid].failure_timeout_s() > 0;
    world.rscs[rid].failures_stay |= may_expire
        && world.asked.applies(LiveRule::CompleteRecovery)
        && failure::is_open(world, nid, rid, history);
    let is_known = match observed {
        Some(observed) => observed::read(world, &mut reading, (&history.id, observed), &ops),
        None => {
            ops.iter().for_each(|op| record(world, nid, rid, op, &mut reading, history));
            true
        }
    };
    world.rscs[rid].failures_stay = stay;
    failure::note_failed_promotion(world, nid, rid);
    place(world, nid, rid, &reading, old_role);
    Some(reading.role > Role::Stopped).filter(|is_active| is_known || *is_active)
}

fn shutdown_lock(world: &mut World<'_>, nid: Nid, rid: Rid, lock: i64) {
    if !world.opts.shutdown_lock || lock <= 0 {
        return;
    }
    let limit = (world.opts.shutdown_lock_limit_ms / 1000) as i64;
    if limit > 0 && world.now > lock.saturating_add(limit) {
        world.chores.push(Chore::LiftLock { rid, nid });
    } else {
        if limit > 0 {
            world.values.wake_at(lock.saturating_add(limit).saturating_add(1));
        }
        world.rscs[rid].lock_node = Some(nid);
    }
}

/// Finds a configured primitive by id, at any nesting level.
pub(crate) fn find_primitive<'c>(
    cib: &'c rota_cib::Cib,
    id: &str,
) -> Option<&'c rota_cib::resource::Primitive> {
    use rota_cib::resource::{CloneChild, Resource};
    cib.config.resources.iter().find_map(|resource| match resource {
        Resource::Primitive(p) => (p.id == id).then_some(&**p),
        Resource::Group(g) => g.members.iter().find(|m| m.id == id),
        Resource::Clone(c) => match &c.child {
            CloneChild::Primitive(p) => (p.id == id).then_some(p),
            CloneChild::Group(g) => g.members.iter().find(|m| m.id == id),
        },
        Resource::Bundle(b) => b.primitive.as_ref().filter(|p| p.id == id),
    })
}

/// Stores the recorded parameter name lists, which are needed to recompute the digests.
fn remember_names(world: &mut World<'_>) {
    for (rid, _, history) in &world.records {
        for op in &history.operations {
            if op.force_restart.is_none() && op.secure_params.is_none() {
                continue;
            }
            let entry = world.recorded_names.entry(*rid).or_default();
            if op.force_restart.is_some() {
                entry.0 = op.force_restart.clone();
            }
            if op.secure_params.is_some() {
                entry.1 = op.secure_params.clone();
            }
        }
    }
}
