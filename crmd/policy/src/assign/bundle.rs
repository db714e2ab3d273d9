//! Placement of bundle replicas.

use rota_cib::constraint::Role;

use super::assignment::Progress;
use crate::assign::{self, Assign, Assignment};
use crate::model::{Cand, Discover, Nid, NodeSort, Replica, Rid};
use crate::score::INF;

/// Assigns a bundle's replicas: containers like the instances of a clone, the rest with them.
pub(crate) fn assign(world: &mut Assignment<'_>, state: &mut Assign, rid: Rid) {
    if world.choice[rid].progress != Progress::Open {
        return;
    }
    let Some(conf) = world.rscs[rid].bundle_conf().cloned() else { return };
    world.choice[rid].progress = Progress::Choosing;
    for i in assign::colocs_as_dependent(world, rid) {
        let primary = world.constraints.colocations[i].primary;
        assign::resource(world, state, primary, None);
    }
    if let Some(clone) = conf.clone {
        // Ban the bundled clone from the bundle nodes until the containers are assigned.
        for r in &conf.replicas {
            if let Some(nid) = r.node {
                world.choice[clone].allowed[nid] =
                    Cand { score: -INF, present: true, discover: Discover::Always };
            }
        }
    }
    show(world, state, rid);
    let containers: Vec<Rid> = conf.replicas.iter().map(|r| r.container).collect();
    assign::distribute(world, state, rid, &containers, conf.max, conf.per_host);
    for r in &conf.replicas {
        with_container(world, state, r);
    }
    world.choice[rid].progress = Progress::Done;
    if let Some(clone) = conf.clone {
        for nid in world.nodes.ids() {
            if !world.choice[clone].allowed[nid].present {
                continue;
            }
            let inside = conf.replicas.iter().any(|r| r.node == Some(nid));
            world.choice[clone].allowed[nid].score = if inside { 0 } else { -INF };
        }
        assign::resource(world, state, clone, None);
    }
    let active = containers.iter().any(|&c| world.choice[c].assigned.is_some());
    world.choice[rid].next_role = Some(if active { Role::Started } else { Role::Stopped });
}

/// Assigns a replica's other parts after its container.
fn with_container(world: &mut Assignment<'_>, state: &mut Assign, r: &Replica) {
    if let Some(ip) = r.ip {
        assign::resource(world, state, ip, None);
    }
    let host = world.choice[r.container].assigned;
    if let Some(remote) = r.remote {
        if let Some(host) = host {
            beside_host(world, remote, host);
        }
        assign::resource(world, state, remote, None);
    }
    if let (Some(child), Some(nid)) = (r.child, r.node) {
        let cand = &mut world.choice[child].allowed[nid];
        if cand.present && cand.score > -INF {
            cand.score = INF;
        }
    }
}

/// Adds the scores of a bundle and its parts to the score table.
pub(crate) fn show(world: &Assignment<'_>, state: &mut Assign, rid: Rid) {
    let Some(conf) = world.rscs[rid].bundle_conf() else { return };
    let parts = conf.replicas.iter().flat_map(|r| [r.ip, Some(r.container), r.remote, r.child]);
    for part in [Some(rid)].into_iter().chain(parts).chain([conf.clone]).flatten() {
        state.show(world, "pcmk__bundle_assign", part);
    }
}

/// Places the connection to a replica on a remote or guest node with that node's own connection, because no other
/// member can reach it.
fn beside_host(world: &mut Assignment<'_>, remote: Rid, host: Nid) {
    let node = &world.nodes[host];
    let (NodeSort::Remote | NodeSort::Guest, Some(connection)) = (node.sort, node.connection)
    else {
        return;
    };
    let Some(at) = world.choice[connection].assigned else { return };
    for (nid, cand) in world.choice[remote].allowed.all_mut().each_mut() {
        if nid != at && cand.present {
            cand.score = -INF;
        }
    }
}
