//! Where the replicas of a bundle go.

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
        // Nothing of it is for full members; what is for the replicas is theirs.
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

/// Assigns what belongs to a container that has its node.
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

/// Writes down the scores of a bundle and of all that is in it.
pub(crate) fn show(world: &Assignment<'_>, state: &mut Assign, rid: Rid) {
    let Some(conf) = world.rscs[rid].bundle_conf() else { return };
    let parts = conf.replicas.iter().flat_map(|r| [r.ip, Some(r.container), r.remote, r.child]);
    for part in [Some(rid)].into_iter().chain(parts).chain([conf.clone]).flatten() {
        state.show(world, "pcmk__bundle_assign", part);
    }
}

/// The connection to a replica on a remote or guest node goes where that node's own connection is: no
/// other member can reach it.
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
