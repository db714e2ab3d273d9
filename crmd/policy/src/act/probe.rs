//! Creates probes for resources whose state on a node is unknown.

use rota_cib::constraint::Role;
use rota_ids::OpKind;
use rustc_hash::FxHashMap;

use crate::act::actions::{Actions, Extra, Verb, blank, edge};
use crate::act::places::instance_places;
use crate::asked::Semantics;
use crate::assign::Assignment;
use crate::model::{Discover, Kind, Nid, NodeSort, Rid};

/// Makes the probes, node by node.
pub(crate) fn create(world: &Assignment<'_>, acts: &mut Actions) {
    if !world.opts.startup_probes {
        return;
    }
    let places = instance_places(world);
    acts.acts.reserve(expected(world));
    // Each of thousands of remote nodes may have a fence device, and only members probe those.
    let is_device = |rid: Rid| world.is_fencing(rid) && !world.rscs[rid].orphan;
    let services: Vec<Rid> = world.turns.iter().copied().filter(|&rid| !is_device(rid)).collect();
    for nid in world.nodes.ids() {
        let node = &world.nodes[nid];
        if !world.presence[nid].online
            || changes(world, nid)
            || world.presence[nid].unclean
            || node.sort == NodeSort::Ping
        {
            continue;
        }
        if !node.discovery {
            continue;
        }
        for &rid in if node.is_remote() { &services } else { &world.turns } {
            resource(world, acts, rid, nid, &places);
        }
    }
}

/// A new resource may be an orphan under another name. Probed before the orphan's stop, it would
/// count as running afterwards. An orphan of unknown state is probed first, to see if it needs a stop.
pub(crate) fn order_after_orphans(world: &Assignment<'_>, acts: &mut Actions) {
    if world.asked.semantics != Semantics::Live {
        return;
    }
    let agent = |rid| world.conf(rid).map(|conf| &conf.agent);
    let is_deleted = |rid: &Rid| world.rscs[*rid].orphan && world.rscs[*rid].parent.is_none();
    for orphan in world.rscs.ids().filter(is_deleted) {
        let is_similar = |rid: &Rid| !world.rscs[*rid].orphan && agent(*rid) == agent(orphan);
        for first in [Verb::Monitor, Verb::Stop].map(|verb| acts.all(orphan, verb)).concat() {
            for rid in world.rscs.ids().filter(is_similar) {
                if let Some(probe) = acts.find(rid, Verb::Monitor, acts.acts[first].node) {
                    acts.order(first, probe, edge::ORDER);
                }
            }
        }
    }
}

/// Limit on the capacity reserved for probes. The estimate can be too high, since a stopped resource may need no probe.
const EXPECTED_MAX: usize = 1 << 16;

/// Estimates the number of probes. They are nearly all actions at cluster start, so reserving space avoids repeated
/// reallocation.
fn expected(world: &Assignment<'_>) -> usize {
    let online = world.presence.iter().filter(|presence| presence.online).count();
    let unknown = world.rscs.iter().filter(|rsc| rsc.is_primitive() && rsc.running_on.is_empty());
    let all = online * unknown.filter(|rsc| !rsc.anonymous).count();
    all.min(EXPECTED_MAX)
}

/// Whether a guest's container starts, stops or moves, in which case the guest is not probed.
fn changes(world: &Assignment<'_>, nid: Nid) -> bool {
    let node = &world.nodes[nid];
    let (NodeSort::Guest, Some(container)) = (node.sort, node.container) else { return false };
    let rsc = &world.rscs[container];
    world.choice[container].next_role == Some(Role::Stopped)
        || world.choice[container].assigned != rsc.running_on.first().copied()
}

fn resource(
    world: &Assignment<'_>,
    acts: &mut Actions,
    rid: Rid,
    nid: Nid,
    places: &FxHashMap<(Rid, Nid), Rid>,
) {
    let rsc = &world.rscs[rid];
    match &rsc.kind {
        Kind::Primitive => primitive(world, acts, rid, nid),
        Kind::Group { .. } => {
            for &child in &rsc.children {
                resource(world, acts, child, nid, places);
            }
        }
        Kind::Clone(conf) => {
            if world.choice[rid].exclusive_discover
                && world.choice[rid].allowed[nid].discover != Discover::Exclusive
                && world.asked.doubted.is_empty()
            {
                return;
            }
            if conf.unique {
                for &child in &rsc.children {
                    resource(world, acts, child, nid, places);
                }
                return;
            }
            let child = places.get(&(rid, nid)).or_else(|| rsc.children.first());
            if let Some(&child) = child {
                resource(world, acts, child, nid, places);
            }
        }
        Kind::Bundle(conf) => {
            for replica in &conf.replicas {
                if let Some(child) = replica.child
                    && replica.node == Some(nid)
                {
                    primitive(world, acts, child, nid);
                }
                // Containers are not nested; a virtual machine may have some.
                if world.nodes[nid].sort == NodeSort::Guest && world.is_replica(nid) {
                    continue;
                }
                if let Some(ip) = replica.ip {
                    primitive(world, acts, ip, nid);
                }
                primitive(world, acts, replica.container, nid);
                if let Some(remote) = replica.remote {
                    primitive(world, acts, remote, nid);
                }
            }
        }
    }
}

fn known(world: &Assignment<'_>, rid: Rid, nid: Nid) -> bool {
    let rsc = &world.rscs[rid];
    if rsc.known_on.contains(&nid) {
        return true;
    }
    if rsc.anonymous
        && let Some(owner) = world.instance_owner(rid)
    {
        return world
            .known_by_name
            .get(&(owner, rsc.conf_id.clone()))
            .is_some_and(|list| list.contains(&nid));
    }
    false
}

fn primitive(world: &Assignment<'_>, acts: &mut Actions, rid: Rid, nid: Nid) {
    let rsc = &world.rscs[rid];
    if !is_wanted(world, rid, nid) {
        return;
    }
    let node = &world.nodes[nid];
    let mut act = blank(Some(rid), Verb::Monitor, Some(nid));
    act.name = OpKind::Monitor.into();
    act.optional = false;
    act.priority = world.choice[rid].priority;
    act.runnable = !node.pending;
    let here = rsc.running_on.contains(&nid);
    act.extra = Some(Box::new(Extra {
        expected_rc: match (here, rsc.role) {
            (false, _) => 7,
            (true, Role::Promoted) => 8,
            (true, _) => 0,
        },
        probe: true,
        ..Extra::default()
    }));
    let aid = acts.add(act);
    acts.of_node.entry(nid).or_default().push(aid);
}

/// Whether a primitive needs a probe on a node.
pub(crate) fn is_wanted(world: &Assignment<'_>, rid: Rid, nid: Nid) -> bool {
    let rsc = &world.rscs[rid];
    if known(world, rid, nid) {
        return false;
    }
    // A monitor of the stopped role runs on every node, and follows a probe.
    let mut ops = rsc.prim.into_iter().flat_map(|prim| world.prims[prim].ops.iter());
    let is_exempt = world.nodes[nid].is_witness && !ops.any(|op| op.role == Some(Role::Stopped));
    if rsc.orphan || is_exempt {
        return may_be_active(world, rid, nid);
    }
    // Do not probe the connection of an inactive, unassigned replica.
    if let Some(container) = rsc.container.filter(|_| rsc.serves.is_some() && world.in_bundle(rid))
        && world.rscs[container].running_on.is_empty()
        && world.choice[container].assigned.is_none()
    {
        return false;
    }
    let node = &world.nodes[nid];
    // An active resource need not wait for a probe on a node that is still joining.
    if node.pending && (!rsc.running_on.is_empty() || world.instance_owner(rid).is_some()) {
        return false;
    }
    if node.is_remote() {
        // Guests and containers run on remote nodes, too, but not within one another.
        let holds = rsc.fillers.iter().any(|&f| world.rscs[f].serves.is_some());
        let nests = holds && node.sort == NodeSort::Guest;
        let special = world.is_fencing(rid) || rsc.serves.is_some() || nests;
        if special {
            return false;
        }
    }
    let cand = world.choice[rid].allowed[nid];
    let exclusive = exclusive(world, rid);
    if cand.discover == Discover::Never || (exclusive && cand.discover != Discover::Exclusive) {
        return may_be_active(world, rid, nid);
    }
    // A resource with a `container` is active exactly where its container is.
    if rsc.container.is_some() && rsc.serves.is_none() && !world.in_bundle(rid) {
        return false;
    }
    // A bundled resource is probed only inside its container.
    if let Some(container) = rsc.container
        && rsc.parent.is_some()
        && world.in_bundle(rid)
        && node.container != Some(container)
        && rsc.serves.is_none()
    {
        return false;
    }
    !(node.container == Some(rid) && rsc.fillers.is_empty())
}

/// Whether the instance may be active on the node. If so, it is probed even where probes are disabled.
pub(super) fn may_be_active(world: &Assignment<'_>, rid: Rid, nid: Nid) -> bool {
    let node = rota_ids::NodeName(world.nodes[nid].name.clone());
    world.asked.doubted.contains(&(world.rscs[rid].history_id.clone(), node))
}

/// Whether `resource-discovery=exclusive` applies. A bundle's setting covers its containers, but not their IP addresses
/// and connections.
fn exclusive(world: &Assignment<'_>, mut rid: Rid) -> bool {
    loop {
        if world.choice[rid].exclusive_discover {
            return true;
        }
        match world.rscs[rid].parent {
            Some(parent) if !world.rscs[parent].is_bundle() => rid = parent,
            Some(_) | None => return false,
        }
    }
}
