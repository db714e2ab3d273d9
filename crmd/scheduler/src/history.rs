//! Derives the location, role and failures of each resource from the operation history.

mod apply;
mod failure;
mod instance_table;
mod match_resource;
mod migration;
pub(crate) mod multiple_active;
mod on_fail;
mod quorum;
mod record;
mod shutdown_locks;
mod summary;
mod tickets;

use rota_cib::constraint::Role;
use rota_cib::status::{NodeState, OperationRecord, ResourceHistory};

use self::failure::FailCounts;
pub(crate) use self::match_resource::index_probed_nodes;
use self::match_resource::{InstanceSearchCache, bind_containers, resource_for_history};
pub(crate) use self::shutdown_locks::update_locks as renew_locks;

use self::apply::apply_summary;
use self::multiple_active::check_multiple_active;
pub(crate) use self::quorum::fence_on_quorum_loss;
pub(crate) use self::record::compare_by_call_order;
use self::record::unpack_record;
use self::summary::{HistorySummary, OnFail};
pub(crate) use self::tickets::apply_ticket_loss as lose_tickets;
use crate::model::{HistoryCleanup, NodeIdx, NodeType, ResourceIdx, RoleLimitReason, WorkingSet};
use crate::observed::ObservedInstance;
use crate::options::LiveRule;

/// Unpacks the status section.
pub(crate) fn unpack(world: &mut WorkingSet<'_>) {
    let cib = world.cib;
    let mut done = vec![false; cib.status.nodes.len()];
    let mut cache = InstanceSearchCache::default();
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
            if !can_unpack_node(world, nid) {
                continue;
            }
            if world.nodes[nid].is_remote() {
                update_remote_state(world, nid);
            }
            done[i] = true;
            progress = true;
            unpack_node_history(world, &mut cache, nid, state);
        }
        if !progress {
            break;
        }
        update_remote_states(world);
    }
    for (i, state) in cib.status.nodes.iter().enumerate() {
        if done[i] {
            continue;
        }
        if let Some(nid) = node_of(world, state)
            && (world.props.fencing_enabled
                || world.props.shutdown_lock
                || world.nodes[nid].is_remote())
        {
            unpack_node_history(world, &mut cache, nid, state);
        }
    }
    update_remote_states(world);
    failure::read_counts_without_history(world);
    check_multiple_active(world);
    store_digest_param_names(world);
}

fn node_of(world: &WorkingSet<'_>, state: &NodeState) -> Option<NodeIdx> {
    world.node_by_id.get(&state.id).or_else(|| world.node_by_name.get(&state.uname)).copied()
}

/// Whether a node's history can be read yet: the node is online, or its connection and container are known to run.
fn can_unpack_node(world: &WorkingSet<'_>, nid: NodeIdx) -> bool {
    let node = &world.nodes[nid];
    match node.kind {
        // The history of a node that is to be fenced still applies, so read it with the others.
        NodeType::Member | NodeType::Ping => {
            node.status.online || world.props.fencing_enabled || world.props.shutdown_lock
        }
        NodeType::Remote if node.is_native_remote_host() => true,
        NodeType::Remote | NodeType::Guest => {
            let up = node.connection.is_some_and(|c| world.rscs[c].role == Role::Started);
            let host_up = node.container.is_none_or(|c| world.rscs[c].role == Role::Started);
            up && host_up
        }
    }
}

/// Derives the state of remote and guest nodes from their connections.
fn update_remote_states(world: &mut WorkingSet<'_>) {
    for nid in world.nodes.ids() {
        update_remote_state(world, nid);
    }
}

fn update_remote_state(world: &mut WorkingSet<'_>, nid: NodeIdx) {
    {
        let Some(connection) = world.nodes[nid].connection else { return };
        let container = world.nodes[nid].container;
        let rsc = &world.rscs[connection];
        let role = rsc.role;
        let next = rsc.max_role();
        let failed = rsc.has_failed();
        let managed = rsc.is_managed();
        let hosts = rsc.running_on.clone();
        let maintained = (rsc.maintenance && !world.in_bundle(connection))
            || (role == Role::Started && !managed);
        // The maintenance flag is part of `node_state`, which is ignored for an offline node without fencing.
        let maintained = maintained
            && (role == Role::Started || world.props.fencing_enabled)
            && migration::state_of(world, nid).is_some();
        let container_failed = container.is_some_and(|c| world.rscs[c].has_failed());
        // A remote node's shutdown is completed by stopping its connection.
        if container.is_none() && role == Role::Started && world.nodes[nid].status.shutdown {
            apply::cap_role(world, connection, Role::Stopped, RoleLimitReason::RemoteShutdown);
        }
        let node = &mut world.nodes[nid];
        node.status.online = role == Role::Started;
        // The node is in maintenance if its connection is, directly or through the connection's host.
        node.maintenance |= maintained;
        node.is_maintenance_configured |= maintained;
        if role == Role::Started && next == Some(Role::Stopped) {
            node.status.shutdown = true;
        }
        if container.is_some() && container_failed {
            node.status.online = false;
            node.status.remote_reset = true;
        } else if failed {
            node.status.online = false;
        } else if role == Role::Stopped
            || container.is_some_and(|c| world.rscs[c].role == Role::Stopped)
        {
            node.status.online = false;
            node.status.remote_reset = false;
        } else if container.is_some()
            && hosts.len() == 1
            && !world.nodes[hosts[0]].status.online
            && world.nodes[hosts[0]].status.unclean
        {
            world.nodes[nid].status.online = false;
            world.nodes[nid].status.remote_reset = true;
        }
    }
}

fn unpack_node_history<'a>(
    world: &mut WorkingSet<'a>,
    cache: &mut InstanceSearchCache,
    nid: NodeIdx,
    state: &'a NodeState,
) {
    let failcounts = FailCounts::from_attributes(&world.nodes[nid].transient_attributes);
    let (table, never_probed) = (world.options.observed.clone(), ObservedInstance::default());
    for history in &state.history {
        let observed = table.as_ref().map(|table| {
            table.get(&state.uname).and_then(|rows| rows.get(&history.id)).unwrap_or(&never_probed)
        });
        if history.operations.is_empty() && history.shutdown_lock.is_none() && observed.is_none() {
            continue;
        }
        let rid = resource_for_history(world, cache, nid, history);
        let Some(active) =
            unpack_resource_history(world, (nid, rid), history, observed, &failcounts)
        else {
            continue;
        };
        world.rscs[rid].history_indices.push(world.histories.len());
        world.histories.push((rid, nid, history));
        // An anonymous instance keeps the name that it has in its node's history.
        if world.rscs[rid].anonymous && (!history.id.contains(':') || active) {
            world.rscs[rid].history_id = history.id.clone();
        }
    }
    bind_containers(world, state);
}

/// Unpacks one resource's history on a node. Returns whether the instance is active, or `None` if its records are
/// invalid until it is probed.
fn unpack_resource_history(
    world: &mut WorkingSet<'_>,
    (nid, rid): (NodeIdx, ResourceIdx),
    history: &ResourceHistory,
    observed: Option<&ObservedInstance>,
    counts: &FailCounts,
) -> Option<bool> {
    if let Some(count) = counts.for_resource(&world.rscs[rid], &history.id)
        && world.rscs[rid].fail_counts.iter().all(|(n, _)| *n != nid)
    {
        world.rscs[rid].fail_counts.push((nid, count));
    }
    if let Some(lock) = history.shutdown_lock {
        unpack_shutdown_lock(world, nid, rid, lock);
    }
    if history.operations.is_empty() && observed.is_none() {
        return Some(false);
    }
    let mut ops: Vec<&OperationRecord> = history.operations.iter().collect();
    ops.sort_by(|a, b| compare_by_call_order(a, b));
    let mut summary = HistorySummary {
        rid,
        nid,
        role: Role::Stopped,
        on_fail: OnFail::Ignore,
        last_failure: None,
        max_role_after_failure: None,
        stop_failed_hard: false,
        promotion_failed: false,
        demotion_failed: false,
        role_is_unknown: false,
        fencing_exemption: None,
    };
    let old_role = world.rscs[rid].role;
    if world.rscs[rid].remote_node.is_some() {
        world.rscs[rid].reconnect_interval_s = on_fail::reconnect_interval_s(world, rid);
    }
    if world.rscs[rid].meta.failure_timeout_s > 0
        && failure::has_blocking_failure(world, rid, history)
    {
        world.rscs[rid].failures_never_expire = true;
    }
    // Incomplete recovery prevents expiry on this node only.
    let stay = world.rscs[rid].failures_never_expire;
    let may_expire = world.rscs[rid].failure_timeout_s() > 0;
    world.rscs[rid].failures_never_expire |= may_expire
        && world.options.applies(LiveRule::CompleteRecovery)
        && failure::is_recovery_pending(world, nid, rid, history);
    let is_known = match observed {
        Some(observed) => {
            instance_table::unpack_instance(world, &mut summary, (&history.id, observed), &ops)
        }
        None => {
            ops.iter().for_each(|op| unpack_record(world, nid, rid, op, &mut summary, history));
            true
        }
    };
    world.rscs[rid].failures_never_expire = stay;
    failure::record_failed_promotion(world, nid, rid);
    apply_summary(world, nid, rid, &summary, old_role);
    Some(summary.role > Role::Stopped).filter(|is_active| is_known || *is_active)
}

fn unpack_shutdown_lock(
    world: &mut WorkingSet<'_>,
    nid: NodeIdx,
    rid: ResourceIdx,
    locked_at: i64,
) {
    if !world.props.shutdown_lock || locked_at <= 0 {
        return;
    }
    let limit = (world.props.shutdown_lock_limit_ms / 1000) as i64;
    if limit > 0 && world.now > locked_at.saturating_add(limit) {
        world.cleanups.push(HistoryCleanup::ClearShutdownLock { rid, nid });
    } else {
        if limit > 0 {
            world.resolver.recheck_at(locked_at.saturating_add(limit).saturating_add(1));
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
fn store_digest_param_names(world: &mut WorkingSet<'_>) {
    for (rid, _, history) in &world.histories {
        for op in &history.operations {
            if op.force_restart.is_none() && op.secure_params.is_none() {
                continue;
            }
            let entry = world.digest_param_names.entry(*rid).or_default();
            if op.force_restart.is_some() {
                entry.0 = op.force_restart.clone();
            }
            if op.secure_params.is_some() {
                entry.1 = op.secure_params.clone();
            }
        }
    }
}
