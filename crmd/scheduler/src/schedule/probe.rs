//! Creates probes for resources whose state on a node is unknown.

use rota_cib::constraint::Role;
use rota_types::OpKind;
use rustc_hash::FxHashMap;

use crate::assign::Assignment;
use crate::model::{Discovery, NodeIdx, NodeType, ResourceIdx, ResourceKind};
use crate::observed::ProbeNeed;
use crate::options::Semantics;
use crate::schedule::actions::{ActionDetails, ActionKind, Actions, new_action};
use crate::schedule::anonymous_instances::instances_by_node;

/// Creates the probes for each node.
pub(crate) fn create(world: &Assignment<'_>, acts: &mut Actions) {
    if !world.props.startup_probes {
        return;
    }
    let instances = instances_by_node(world);
    acts.acts.reserve(estimate_probe_count(world));
    // Skip fence devices on remote nodes: only members probe them, and there may be thousands.
    let is_device = |rid: ResourceIdx| world.is_fence_device(rid) && !world.rscs[rid].orphan;
    let services: Vec<ResourceIdx> =
        world.assign_order.iter().copied().filter(|&rid| !is_device(rid)).collect();
    for nid in world.nodes.ids() {
        let node = &world.nodes[nid];
        if !is_reachable(world, nid) || !node.discovery_enabled {
            continue;
        }
        for &rid in if node.is_remote() { &services } else { &world.assign_order } {
            probe_resource(world, acts, rid, nid, &instances);
        }
    }
    create_required_probes(world, acts);
}

/// Whether a node can run probes in this transition.
fn is_reachable(world: &Assignment<'_>, nid: NodeIdx) -> bool {
    world.presence[nid].is_online_clean()
        && !is_guest_in_transition(world, nid)
        && world.nodes[nid].kind != NodeType::Ping
}

/// Adds the probes that the admission check waits for and that no other rule has created.
fn create_required_probes(world: &Assignment<'_>, acts: &mut Actions) {
    let Some(observed) = &world.options.observed else { return };
    for (name, node) in &world.options.probe_due {
        let Some(&nid) = world.node_by_name.get(&node.0) else { continue };
        let row = observed.get(&node.0).and_then(|rows| rows.get(name));
        let has_name = |rid: ResourceIdx| world.rscs[rid].history_id == *name;
        let is_scheduled = acts.by_node.get(&nid).into_iter().flatten().any(|&aid| {
            let act = &acts.acts[aid];
            act.details.as_ref().is_some_and(|it| it.is_probe) && act.rid.is_some_and(has_name)
        });
        let is_due = !is_scheduled && row.is_none_or(|row| row.probe == ProbeNeed::Now);
        if !is_due || !is_reachable(world, nid) || world.nodes[nid].pending {
            continue;
        }
        let instances = world.rscs.ids().filter(|&rid| {
            let rsc = &world.rscs[rid];
            has_name(rid)
                && rsc.is_primitive()
                && rsc.remote_node.is_none()
                && can_probe(world, rid, nid)
        });
        if let Some(rid) = instances.min_by_key(|&rid| !world.rscs[rid].running_on.contains(&nid)) {
            add_probe(world, acts, rid, nid);
        }
    }
}

/// Limit on the capacity reserved for probes. The estimate can be too high, since a stopped resource may need no probe.
const PROBE_ESTIMATE_MAX: usize = 1 << 16;

/// Estimates the number of probes. They are nearly all actions at cluster start, so reserving space avoids repeated
/// reallocation.
fn estimate_probe_count(world: &Assignment<'_>) -> usize {
    let online = world.presence.iter().filter(|presence| presence.online).count();
    let unknown = world.rscs.iter().filter(|rsc| rsc.is_primitive() && rsc.running_on.is_empty());
    let all = online * unknown.filter(|rsc| !rsc.anonymous).count();
    all.min(PROBE_ESTIMATE_MAX)
}

/// Whether a guest's container starts, stops or moves, in which case the guest is not probed.
pub(super) fn is_guest_in_transition(world: &Assignment<'_>, nid: NodeIdx) -> bool {
    let node = &world.nodes[nid];
    let (NodeType::Guest, Some(container)) = (node.kind, node.container) else { return false };
    let rsc = &world.rscs[container];
    world.placement[container].next_role == Some(Role::Stopped)
        || world.placement[container].assigned != rsc.running_on.first().copied()
}

fn probe_resource(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: ResourceIdx,
    nid: NodeIdx,
    instances: &FxHashMap<(ResourceIdx, NodeIdx), ResourceIdx>,
) {
    let rsc = &world.rscs[rid];
    match &rsc.kind {
        ResourceKind::Primitive => probe_primitive(world, acts, rid, nid),
        ResourceKind::Group { .. } => {
            for &child in &rsc.children {
                probe_resource(world, acts, child, nid, instances);
            }
        }
        ResourceKind::Clone(conf) => {
            if world.placement[rid].exclusive_discover
                && world.placement[rid].scores[nid].discovery != Discovery::Exclusive
                && world.options.probe_due.is_empty()
            {
                return;
            }
            if conf.unique {
                for &child in &rsc.children {
                    probe_resource(world, acts, child, nid, instances);
                }
                return;
            }
            let child = instances.get(&(rid, nid)).or_else(|| rsc.children.first());
            if let Some(&child) = child {
                probe_resource(world, acts, child, nid, instances);
            }
        }
        ResourceKind::Bundle(conf) => {
            for replica in &conf.replicas {
                if let Some(child) = replica.child
                    && replica.node == Some(nid)
                {
                    probe_primitive(world, acts, child, nid);
                }
                // Do not probe containers inside a bundle replica. A virtual machine guest may host containers.
                if world.nodes[nid].kind == NodeType::Guest && world.is_replica_node(nid) {
                    continue;
                }
                if let Some(ip) = replica.ip {
                    probe_primitive(world, acts, ip, nid);
                }
                probe_primitive(world, acts, replica.container, nid);
                if let Some(remote) = replica.remote {
                    probe_primitive(world, acts, remote, nid);
                }
            }
        }
    }
}

pub(crate) fn is_state_known(world: &Assignment<'_>, rid: ResourceIdx, nid: NodeIdx) -> bool {
    let rsc = &world.rscs[rid];
    if rsc.known_on.contains(&nid) {
        return true;
    }
    if rsc.anonymous
        && let Some(owner) = world.instance_owner(rid)
    {
        return world
            .clone_probed_nodes
            .get(&(owner, rsc.conf_id.clone()))
            .is_some_and(|list| list.contains(&nid));
    }
    false
}

fn probe_primitive(world: &Assignment<'_>, acts: &mut Actions, rid: ResourceIdx, nid: NodeIdx) {
    if needs_probe(world, rid, nid) {
        add_probe(world, acts, rid, nid);
    }
}

fn add_probe(world: &Assignment<'_>, acts: &mut Actions, rid: ResourceIdx, nid: NodeIdx) {
    let (rsc, node) = (&world.rscs[rid], &world.nodes[nid]);
    let mut act = new_action(Some(rid), ActionKind::Monitor, Some(nid));
    act.name = OpKind::Monitor.into();
    act.optional = false;
    act.priority = world.placement[rid].priority;
    act.runnable = !node.pending;
    let is_active = rsc.running_on.contains(&nid) && !world.serves_connected_guest(rid);
    act.details = Some(Box::new(ActionDetails {
        expected_rc: match (is_active, rsc.role) {
            (false, _) => 7,
            (true, Role::Promoted) => 8,
            (true, _) => 0,
        },
        is_probe: true,
        ..ActionDetails::default()
    }));
    let aid = acts.add(act);
    acts.by_node.entry(nid).or_default().push(aid);
}

/// Whether a primitive needs a probe on a node.
pub(crate) fn needs_probe(world: &Assignment<'_>, rid: ResourceIdx, nid: NodeIdx) -> bool {
    let rsc = &world.rscs[rid];
    if is_state_known(world, rid, nid) || is_probed_under_former_name(world, rid, nid) {
        return false;
    }
    // A witness is not probed, unless a Stopped-role monitor, which runs on every node, needs the probe.
    let mut ops =
        rsc.primitive_index.into_iter().flat_map(|prim| world.primitives[prim].ops.iter());
    let is_exempt = world.nodes[nid].is_witness && !ops.any(|op| op.role == Some(Role::Stopped));
    // A surplus instance of a cloned group represents the clone on its node, where the admission check needs a probe.
    let represents_clone = rsc.anonymous
        && rsc.parent.is_some_and(|it| world.rscs[it].is_group())
        && world.options.semantics == Semantics::Live;
    if rsc.orphan && !represents_clone || is_exempt {
        return may_be_active(world, rid, nid);
    }
    // Do not probe the connection of an inactive, unassigned replica.
    if let Some(container) =
        rsc.container.filter(|_| rsc.remote_node.is_some() && world.in_bundle(rid))
        && world.rscs[container].running_on.is_empty()
        && world.placement[container].assigned.is_none()
    {
        return false;
    }
    let node = &world.nodes[nid];
    // Only the start of a resource that must not run twice waits for a node that is still joining.
    if node.pending && (!rsc.running_on.is_empty() || !is_single_instance(world, rid)) {
        return false;
    }
    is_discovery_enabled(world, rid, nid)
        || can_probe(world, rid, nid) && may_be_active(world, rid, nid)
}

fn is_single_instance(world: &Assignment<'_>, rid: ResourceIdx) -> bool {
    world.instance_owner(rid).is_none_or(|owner| {
        !world.in_bundle(rid)
            && world.rscs[owner].clone_conf().is_some_and(|it| it.unique || it.max == 1)
    })
}

/// Whether an instance of a formerly unique clone, which keeps its number while it is active, was probed under it.
fn is_probed_under_former_name(world: &Assignment<'_>, rid: ResourceIdx, nid: NodeIdx) -> bool {
    let rsc = &world.rscs[rid];
    let row = || world.options.observed.as_ref()?.get(&world.nodes[nid].name)?.get(&rsc.history_id);
    rsc.anonymous
        && rsc.history_id != rsc.conf_id
        && row().is_some_and(|row| row.probe == ProbeNeed::Never)
}

/// Whether the configuration calls for a probe of a primitive on a node, whatever their state.
pub(crate) fn is_discovery_enabled(world: &Assignment<'_>, rid: ResourceIdx, nid: NodeIdx) -> bool {
    let rsc = &world.rscs[rid];
    let is_selected = match world.placement[rid].scores[nid].discovery {
        Discovery::Never => false,
        Discovery::Always => !has_exclusive_discovery(world, rid),
        Discovery::Exclusive => true,
    };
    // A resource with a `container` is active exactly where its container is.
    let follows_container =
        rsc.container.is_some() && rsc.remote_node.is_none() && !world.in_bundle(rid);
    is_selected && !follows_container && can_probe(world, rid, nid)
}

/// Whether this kind of node can run this kind of primitive.
fn can_probe(world: &Assignment<'_>, rid: ResourceIdx, nid: NodeIdx) -> bool {
    let (rsc, node) = (&world.rscs[rid], &world.nodes[nid]);
    if node.is_remote() {
        // Guests and containers run on remote nodes, too, but not within one another.
        let hosts_guest = rsc.contained.iter().any(|&f| world.rscs[f].remote_node.is_some());
        let nests = hosts_guest && node.kind == NodeType::Guest;
        let special = world.is_fence_device(rid) || rsc.remote_node.is_some() || nests;
        if special {
            return false;
        }
    }
    // A bundled resource is probed only inside its container.
    if let Some(container) = rsc.container
        && rsc.parent.is_some()
        && world.in_bundle(rid)
        && node.container != Some(container)
        && rsc.remote_node.is_none()
    {
        return false;
    }
    !(node.container == Some(rid) && rsc.contained.is_empty())
}

/// Whether the instance may be active on the node. If so, it is probed even where probes are disabled.
pub(super) fn may_be_active(world: &Assignment<'_>, rid: ResourceIdx, nid: NodeIdx) -> bool {
    let node = rota_types::NodeName(world.nodes[nid].name.clone());
    world.options.probe_due.contains(&(world.rscs[rid].history_id.clone(), node))
}

/// Whether `resource-discovery=exclusive` applies. A bundle's setting covers its containers, but not their IP addresses
/// and connections.
fn has_exclusive_discovery(world: &Assignment<'_>, mut rid: ResourceIdx) -> bool {
    loop {
        if world.placement[rid].exclusive_discover {
            return true;
        }
        match world.rscs[rid].parent {
            Some(parent) if !world.rscs[parent].is_bundle() => rid = parent,
            Some(_) | None => return false,
        }
    }
}
