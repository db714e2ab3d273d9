//! Placement of bundle replicas.

use rota_cib::constraint::Role;

use super::assignment::AssignPhase;
use crate::assign::{self, AssignState, Assignment};
use crate::model::{Discovery, NodeIdx, NodeScore, NodeType, Replica, ResourceIdx};
use crate::score::INF;

/// Assigns a bundle's replicas: the containers like clone instances, and the other parts with their containers.
pub(crate) fn assign(world: &mut Assignment<'_>, state: &mut AssignState, rid: ResourceIdx) {
    if world.placement[rid].phase != AssignPhase::NotStarted {
        return;
    }
    let Some(conf) = world.rscs[rid].bundle_conf().cloned() else { return };
    world.placement[rid].phase = AssignPhase::InProgress;
    for i in assign::colocs_as_dependent(world, rid) {
        let primary = world.constraints.colocations[i].primary;
        assign::assign_resource(world, state, primary, None);
    }
    if let Some(clone) = conf.clone {
        // Ban the bundled clone from the bundle nodes until the containers are assigned.
        for r in &conf.replicas {
            if let Some(nid) = r.node {
                world.placement[clone].scores[nid] =
                    NodeScore { score: -INF, is_candidate: true, discovery: Discovery::Always };
            }
        }
    }
    report_scores(world, state, rid);
    let containers: Vec<ResourceIdx> = conf.replicas.iter().map(|r| r.container).collect();
    assign::assign_instances(world, state, rid, &containers, conf.max, conf.per_host);
    for r in &conf.replicas {
        assign_replica_parts(world, state, r);
    }
    world.placement[rid].phase = AssignPhase::Done;
    if let Some(clone) = conf.clone {
        for nid in world.nodes.ids() {
            if !world.placement[clone].scores[nid].is_candidate {
                continue;
            }
            let inside = conf.replicas.iter().any(|r| r.node == Some(nid));
            world.placement[clone].scores[nid].score = if inside { 0 } else { -INF };
        }
        assign::assign_resource(world, state, clone, None);
    }
    let active = containers.iter().any(|&c| world.placement[c].assigned.is_some());
    world.placement[rid].next_role = Some(if active { Role::Started } else { Role::Stopped });
}

/// Assigns a replica's virtual IP and connection, after its container.
fn assign_replica_parts(world: &mut Assignment<'_>, state: &mut AssignState, r: &Replica) {
    if let Some(ip) = r.ip {
        assign::assign_resource(world, state, ip, None);
    }
    let host = world.placement[r.container].assigned;
    if let Some(remote) = r.remote {
        if let Some(host) = host {
            pin_to_host_connection(world, remote, host);
        }
        assign::assign_resource(world, state, remote, None);
    }
    if let (Some(child), Some(nid)) = (r.child, r.node) {
        let cand = &mut world.placement[child].scores[nid];
        if cand.is_candidate && cand.score > -INF {
            cand.score = INF;
        }
    }
}

/// Adds the scores of a bundle and its parts to the score table.
pub(crate) fn report_scores(world: &Assignment<'_>, state: &mut AssignState, rid: ResourceIdx) {
    let Some(conf) = world.rscs[rid].bundle_conf() else { return };
    let parts = conf.replicas.iter().flat_map(|r| [r.ip, Some(r.container), r.remote, r.child]);
    for part in [Some(rid)].into_iter().chain(parts).chain([conf.clone]).flatten() {
        state.report_scores(world, "pcmk__bundle_assign", part);
    }
}

/// Pins the connection of a replica hosted on a remote or guest node to the member that holds that host's own
/// connection, because no other member can reach the replica.
fn pin_to_host_connection(world: &mut Assignment<'_>, remote: ResourceIdx, host: NodeIdx) {
    let node = &world.nodes[host];
    let (NodeType::Remote | NodeType::Guest, Some(connection)) = (node.kind, node.connection)
    else {
        return;
    };
    let Some(at) = world.placement[connection].assigned else { return };
    for (nid, cand) in world.placement[remote].scores.all_mut().enumerate_mut() {
        if nid != at && cand.is_candidate {
            cand.score = -INF;
        }
    }
}
