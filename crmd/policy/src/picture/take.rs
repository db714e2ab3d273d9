//! Builds the status model from the scheduler's tables.

use rota_cib::constraint::Role;
use rota_cib::{Cib, Text};
use rota_ids::WallTime;

use super::{
    Bundle, CloneSet, Group, Health, Instance, Node, Picture, Replica, Shown, Sort, Whole,
};
use crate::asked::Options;
use crate::facts::state;
use crate::model::{EnrolledConnection, Kind, Nid, NodeSort, Rid, World};

/// Builds the status model of a CIB.
pub fn take(cib: &Cib, now: WallTime, options: &Options) -> Picture {
    of(&state(cib, now, options))
}

/// Builds the status model from an unpacked CIB.
pub(crate) fn of(world: &World<'_>) -> Picture {
    let counted: Vec<Rid> = world
        .rscs
        .ids()
        .filter(|&r| {
            let rsc = &world.rscs[r];
            rsc.is_primitive() && !(rsc.orphan && rsc.running_on.is_empty())
        })
        .collect();
    let disabled = |r: &&Rid| world.rscs[**r].meta.target_role == Some(Role::Stopped);
    let tops = world.top.iter().filter(|&&rid| is_shown(world, rid));
    let connections = world.connections.iter().map(|it| Shown::Primitive(connection(world, it)));
    let disabled_connections = world.connections.iter().filter(|it| it.is_disabled).count();
    Picture {
        nodes: world.nodes.ids().map(|nid| node(world, nid)).collect(),
        resources: tops.map(|&rid| shown(world, rid)).chain(connections).collect(),
        count: counted.len() + world.connections.len(),
        disabled: counted.iter().filter(disabled).count() + disabled_connections,
        blocked: counted.iter().filter(|&&r| world.rscs[r].is_blocked()).count(),
        maintenance: world.opts.maintenance,
        stop_all: world.opts.stop_all,
    }
}

/// An orphan is shown only while it is active or failed.
fn is_shown(world: &World<'_>, rid: Rid) -> bool {
    let rsc = &world.rscs[rid];
    !rsc.orphan || !rsc.running_on.is_empty() || rsc.has_failed()
}

fn node(world: &World<'_>, nid: Nid) -> Node {
    let node = &world.nodes[nid];
    let health = node.attributes.iter().filter(|(name, _)| name.starts_with("#health"));
    let health = health.map(|(_, value)| match value.as_str() {
        "red" => Health::Red,
        "yellow" => Health::Yellow,
        _ => Health::Green,
    });
    Node {
        name: node.name.clone(),
        id: node.id.clone(),
        sort: match node.sort {
            NodeSort::Member => Sort::Member,
            NodeSort::Remote => Sort::Remote,
            NodeSort::Guest => Sort::Guest,
            NodeSort::Ping => Sort::Ping,
        },
        // Masakari evacuates a host that is shown offline, which is safe only after its fencing.
        online: node.found.online || node.connects_itself() && node.found.unclean,
        pending: node.pending,
        unclean: node.found.unclean,
        standby: node.standby,
        standby_by_failure: node.standby_by_failure,
        maintenance: node.maintenance && !node.is_suspended(),
        shutdown: node.found.shutdown,
        expected_up: node.expected_up,
        health: health.max().unwrap_or_default(),
        health_counts: world.opts.health != crate::model::Health::None,
        running: node.running.len(),
        container: node.container.map(|rid| {
            let host = world.rscs[rid].running_on.first();
            (world.rscs[rid].id.clone(), host.map(|&host| world.nodes[host].name.clone()))
        }),
    }
}

fn connection(world: &World<'_>, connection: &EnrolledConnection) -> Instance {
    let id = world.nodes[connection.node].name.clone();
    Instance {
        full_id: id.clone(),
        id,
        numbered: true,
        agent: EnrolledConnection::AGENT.into(),
        role: connection.role(),
        target_role: connection.is_disabled.then_some(Role::Stopped),
        promotable: false,
        nodes: connection.gateway.iter().cloned().collect(),
        on_online: connection.gateway.is_some(),
        on_unclean: false,
        on_lost_guest: false,
        pending: None,
        failed: false,
        failure_ignored: false,
        probe_error: None,
        managed: connection.is_managed && !world.opts.maintenance,
        maintenance: world.opts.maintenance,
        blocked: false,
        orphan: false,
        connects_guest: false,
        locked_to: None,
    }
}

fn whole(world: &World<'_>, rid: Rid) -> Whole {
    let rsc = &world.rscs[rid];
    Whole {
        id: rsc.id.clone(),
        managed: rsc.is_managed(),
        maintenance: rsc.maintenance,
        target_role: rsc.meta.target_role,
    }
}

fn shown(world: &World<'_>, rid: Rid) -> Shown {
    let rsc = &world.rscs[rid];
    match &rsc.kind {
        Kind::Primitive => Shown::Primitive(instance(world, rid)),
        Kind::Group { .. } => Shown::Group(Group {
            whole: whole(world, rid),
            members: rsc.children.iter().map(|&child| instance(world, child)).collect(),
        }),
        Kind::Clone(conf) => Shown::Clone(CloneSet {
            whole: whole(world, rid),
            child: rsc.children.first().map(|&c| world.rscs[c].conf_id.clone()).unwrap_or_default(),
            promotable: conf.promotable,
            unique: conf.unique,
            max: conf.max,
            instances: rsc.children.iter().filter_map(|&child| cloned(world, child)).collect(),
            stopped_on: names(world, &stopped_on(world, rid)),
        }),
        Kind::Bundle(conf) => Shown::Bundle(Bundle {
            whole: whole(world, rid),
            kind: conf
                .replicas
                .first()
                .and_then(|replica| world.conf(replica.container))
                .map(|container| container.agent.clone())
                .unwrap_or_default(),
            image: conf.image.clone(),
            unique: conf.per_host > 1,
            replicas: conf.replicas.iter().map(|one| replica(world, one)).collect(),
        }),
    }
}

/// A clone instance; `None` for an inactive orphan.
fn cloned(world: &World<'_>, rid: Rid) -> Option<Shown> {
    let is_active = world.leaves(rid).iter().any(|&leaf| world.rscs[leaf].is_active());
    (is_active || !world.rscs[rid].orphan).then(|| shown(world, rid))
}

fn replica(world: &World<'_>, replica: &crate::model::Replica) -> Replica {
    Replica {
        address: replica.ipaddr.clone(),
        ip: replica.ip.map(|rid| instance(world, rid)),
        child: replica.child.map(|rid| instance(world, rid)),
        container: instance(world, replica.container),
        remote: replica.remote.map(|rid| instance(world, rid)),
    }
}

fn names(world: &World<'_>, nodes: &[Nid]) -> Vec<Text> {
    nodes.iter().map(|&nid| world.nodes[nid].name.clone()).collect()
}

fn instance(world: &World<'_>, rid: Rid) -> Instance {
    let rsc = &world.rscs[rid];
    let agent = world.conf(rid).map(|conf| {
        let provider = conf.provider.as_ref().map(|p| format!("{p}:")).unwrap_or_default();
        format!("{}:{provider}{}", conf.class, conf.agent)
    });
    let place = match rsc.running_on.as_slice() {
        [one] => Some(&world.nodes[*one]),
        _ => None,
    };
    let name = |nid: Nid| world.nodes[nid].name.clone();
    Instance {
        id: rsc.conf_id.clone(),
        full_id: rsc.id.clone(),
        numbered: !rsc.anonymous,
        agent: agent.unwrap_or_default().into(),
        role: rsc.role,
        target_role: rsc.meta.target_role,
        promotable: rsc.promotable,
        nodes: names(world, &rsc.running_on),
        on_online: place.is_some_and(|node| node.found.online),
        on_unclean: place.is_some_and(|node| !node.found.online && node.found.unclean),
        on_lost_guest: place.is_some_and(|node| node.sort == NodeSort::Guest && !node.found.online),
        pending: rsc.pending_task.as_ref().map(|(task, nid)| (task.clone(), name(*nid))),
        failed: rsc.has_failed(),
        failure_ignored: rsc.failure_ignored,
        probe_error: rsc.probe_error,
        managed: rsc.is_managed() && (world.opts.stop_orphans || !rsc.orphan),
        maintenance: rsc.maintenance || rsc.running_on.iter().any(|&n| world.nodes[n].maintenance),
        blocked: rsc.is_blocked(),
        orphan: rsc.orphan,
        connects_guest: rsc.serves.is_some_and(|n| world.nodes[n].sort == NodeSort::Guest)
            && rsc.container.is_some()
            && !rsc.orphan,
        locked_to: rsc.lock_node.map(name),
    }
}

/// The nodes on which a clone is shown as stopped: its candidate and banned nodes, or the probed nodes if there are
/// none, minus those with an active instance.
fn stopped_on(world: &World<'_>, clone: Rid) -> Vec<Nid> {
    let mut listed: crate::model::Table<Nid, bool> =
        world.rscs[clone].candidates.iter().map(|c| c.present).collect();
    for ban in world.constraints.bans.iter().filter(|b| b.rid == clone) {
        listed[ban.nid] = true;
    }
    let leaves = world.leaves(clone);
    if !listed.iter().any(|&is_listed| is_listed) {
        for &nid in leaves.iter().flat_map(|&l| &world.rscs[l].known_on) {
            listed[nid] = true;
        }
    }
    for &nid in leaves.iter().flat_map(|&l| &world.rscs[l].running_on) {
        listed[nid] = false;
    }
    world.nodes.ids().filter(|&n| listed[n] && world.nodes[n].sort != NodeSort::Ping).collect()
}
