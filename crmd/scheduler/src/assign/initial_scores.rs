//! Initial scores from location constraints, node health, stickiness, failures and shutdown locks.

use crate::assign::{Assignment, ScoreSource};
use crate::model::{
    BulkScoreUpdate, Discovery, HealthStrategy, NodeIdx, NodeScore, ResourceIdx, ResourceKind,
    Table,
};
use crate::score::{INF, sum};

/// Computes the part of each resource's scores that does not depend on other resources.
pub(crate) fn init_scores(world: &mut Assignment<'_>) {
    apply_shutdown_locks(world);
    world.record_all_scores(ScoreSource::ShutdownLock);
    apply_base_scores(world);
    world.record_all_scores(ScoreSource::NodeScore);
    apply_node_health(world);
    world.record_all_scores(ScoreSource::Health);
    let locations = &world.input.constraints.locations;
    for (i, location) in locations.iter().enumerate() {
        if location.role.is_none() || location.discovery == Discovery::Exclusive {
            let adds_score = location.role.is_none();
            apply_scores(
                world,
                location.rid,
                &location.node_scores,
                location.discovery,
                adds_score,
            );
            world.record_tree_scores(location.rid, ScoreSource::Location(i));
        }
    }
    super::secrets::withhold_secrets(world);
    allow_guest_connections(world);
    for ban in &world.input.constraints.bans {
        apply_scores(world, ban.rid, &[(ban.nid, -INF)], Discovery::Always, true);
        ban_tree(world, ban.rid, ban.nid);
        world.record_tree_scores(ban.rid, ScoreSource::Ban);
    }
    for rid in world.top_level.clone() {
        apply_migration_thresholds(world, rid);
    }
    world.record_all_scores(ScoreSource::MigrationThreshold);
    apply_exclusive_discovery(world);
    world.record_all_scores(ScoreSource::Discovery);
    for rid in world.rscs.ids() {
        if world.rscs[rid].is_primitive() && !world.rscs[rid].is_managed() {
            // An unmanaged resource stays on its node regardless of constraints.
            for nid in world.rscs[rid].unmanaged_on.clone() {
                world.add_score(rid, nid, INF);
            }
            world.record_scores(rid, ScoreSource::Stickiness);
        }
    }
    ban_from_remote_nodes(world);
    world.record_all_scores(ScoreSource::RemoteNodeBan);
    super::lost_links::prefer_connected_nodes(world);
}

/// With `resource-discovery=exclusive`, a resource runs only on the named nodes.
fn apply_exclusive_discovery(world: &mut Assignment<'_>) {
    let is_exclusive = |&rid: &ResourceIdx| {
        // On a single group member, `resource-discovery=exclusive` limits only probes, not placement.
        let group = world.rscs[rid].parent.filter(|&p| world.rscs[p].is_group());
        let probes_only = group.is_some_and(|group| !world.placement[group].exclusive_discover);
        world.placement[rid].exclusive_discover && !probes_only
    };
    let resources = world.rscs.ids().filter(is_exclusive).collect();
    update_all(world, resources, |table| {
        let others =
            table.iter_mut().filter(|it| it.is_candidate && it.discovery != Discovery::Exclusive);
        others.for_each(|cand| cand.score = -INF);
    });
}

/// Applies one score change to many resources, so that the instances of a clone keep sharing their tables.
fn update_all(
    world: &mut Assignment<'_>,
    resources: Vec<ResourceIdx>,
    change: impl Fn(&mut Table<NodeIdx, NodeScore>),
) {
    let mut updates = [&change; 2].map(BulkScoreUpdate::new);
    for rid in resources {
        // A group's later members have another table than its first; see `apply_scores`.
        let parent = world.rscs[rid].parent.map(|parent| &world.rscs[parent]);
        let is_later = parent.is_some_and(|it| it.is_group() && it.children.first() != Some(&rid));
        updates[usize::from(is_later)].apply(&mut world.placement[rid].scores);
    }
}

/// In an opt-in cluster, allows implicit guest connections on any member. Location constraints refer to their
/// containers.
fn allow_guest_connections(world: &mut Assignment<'_>) {
    if world.props.symmetric {
        return;
    }
    for nid in world.nodes.ids() {
        let node = &world.nodes[nid];
        let (Some(connection), Some(_)) = (node.connection, node.container) else { continue };
        for cand in world.placement[connection].scores.all_mut().iter_mut() {
            if !cand.is_candidate {
                *cand = NodeScore { discovery: cand.discovery, ..NodeScore::NEUTRAL };
            }
        }
    }
}

fn apply_base_scores(world: &mut Assignment<'_>) {
    for nid in world.nodes.ids() {
        let base = world.nodes[nid].base_score;
        if base != 0 {
            for choice in world.placement.iter_mut() {
                if choice.scores[nid].is_candidate {
                    choice.scores[nid].score = base;
                }
            }
        }
    }
}

fn apply_node_health(world: &mut Assignment<'_>) {
    if world.props.health == HealthStrategy::None {
        return;
    }
    let scores: Vec<(NodeIdx, i32)> = world
        .nodes
        .enumerate()
        .filter(|(_, n)| n.health_score != 0)
        .map(|(i, n)| (i, n.health_score))
        .collect();
    if scores.is_empty() {
        return;
    }
    for rid in world.top_level.clone() {
        if world.rscs[rid].meta.allow_unhealthy {
            continue;
        }
        apply_scores(world, rid, &scores, Discovery::Always, true);
    }
}

/// Applies scores to a resource and its descendants.
pub(crate) fn apply_scores(
    world: &mut Assignment<'_>,
    rid: ResourceIdx,
    nodes: &[(NodeIdx, i32)],
    discovery: Discovery,
    adds_score: bool,
) {
    let change = |adds_score: bool| {
        BulkScoreUpdate::new(move |table| {
            for &(nid, score) in nodes {
                let cand = &mut table[nid];
                if !cand.is_candidate {
                    *cand = NodeScore {
                        score: if adds_score { score } else { 0 },
                        is_candidate: true,
                        discovery,
                    };
                } else if adds_score {
                    cand.score = sum(cand.score, score);
                }
                if discovery != Discovery::Always && cand.discovery != Discovery::Exclusive {
                    cand.discovery = discovery;
                }
            }
        })
    };
    let (mut changes, mut open) = ([change(false), change(true)], vec![(rid, adds_score)]);
    while let Some((rid, adds_score)) = open.pop() {
        changes[usize::from(adds_score)].apply(&mut world.placement[rid].scores);
        world.placement[rid].exclusive_discover |= discovery == Discovery::Exclusive;
        let children = world.rscs[rid].children.iter().copied();
        match &world.rscs[rid].kind {
            ResourceKind::Primitive => {}
            // Only a group's first member gets the score; the other members are just allowed on those nodes.
            ResourceKind::Group { colocated: true, .. } => {
                open.extend(children.enumerate().map(|(i, child)| (child, adds_score && i == 0)));
            }
            ResourceKind::Group { .. } | ResourceKind::Clone(_) => {
                open.extend(children.map(|it| (it, adds_score)))
            }
            // The scores apply to a bundle's containers and virtual IPs; its connections may run anywhere.
            ResourceKind::Bundle(bundle) => {
                let parts = bundle.replicas.iter().flat_map(|r| [Some(r.container), r.ip]);
                open.extend(parts.flatten().map(|part| (part, adds_score)));
            }
        }
    }
}

/// The unexpired fail count on a node. For a container, it includes the failures of the resources inside.
pub(crate) fn fail_count(world: &Assignment<'_>, rid: ResourceIdx, nid: NodeIdx) -> i32 {
    let now = world.now;
    let count_of = |rid: ResourceIdx| {
        let rsc = &world.rscs[rid];
        let timeout = rsc.failure_timeout_s();
        rsc.fail_counts
            .iter()
            .filter(|(n, _)| *n == nid)
            .filter(|(_, c)| {
                let expires_at = (timeout > 0 && c.last_failure > 0 && c.count > 0)
                    .then(|| c.last_failure.saturating_add(timeout).saturating_add(1));
                // Recheck at expiry, even if no failure record is left for this count.
                expires_at.into_iter().for_each(|at| world.resolver.recheck_at(at));
                expires_at.is_none_or(|at| now < at)
            })
            .map(|(_, c)| c.count)
            .fold(0, sum)
    };
    let fillers = world.rscs[rid].contained.iter().map(|&f| count_of(f)).fold(0, sum);
    sum(count_of(rid), fillers)
}

fn apply_migration_thresholds(world: &mut Assignment<'_>, rid: ResourceIdx) {
    for leaf in world.leaves(rid) {
        if world.rscs[leaf].fail_counts.is_empty()
            && world.rscs[leaf].contained.iter().all(|&f| world.rscs[f].fail_counts.is_empty())
        {
            continue;
        }
        for nid in world.nodes.ids() {
            let threshold = world.rscs[leaf].meta.migration_threshold;
            if threshold == 0 || is_failure_ignored(world, leaf) {
                continue;
            }
            let count = fail_count(world, leaf, nid);
            if count > 0 && count >= threshold {
                // Anonymous instances share their failures, so ban the whole clone.
                if world.rscs[leaf].anonymous {
                    if let Some(clone) = world.instance_owner(leaf) {
                        ban_tree(world, clone, nid);
                    }
                } else {
                    apply_scores(world, leaf, &[(nid, -INF)], Discovery::Always, true);
                }
            }
        }
    }
}

/// Whether `on-fail=ignore` applies to a resource's failures. Anonymous instances share their failures, so all of them
/// must have the flag.
pub(crate) fn is_failure_ignored(world: &Assignment<'_>, leaf: ResourceIdx) -> bool {
    let rsc = &world.rscs[leaf];
    let clone = world.instance_owner(leaf).filter(|_| rsc.anonymous);
    let is_same = |other: &ResourceIdx| world.rscs[*other].conf_id == rsc.conf_id;
    rsc.failure_ignored
        && clone.is_none_or(|clone| {
            world
                .leaves(clone)
                .iter()
                .filter(|l| is_same(l))
                .all(|l| world.rscs[*l].failure_ignored)
        })
}

/// Bans a resource and its descendants from a node.
fn ban_tree(world: &mut Assignment<'_>, rid: ResourceIdx, nid: NodeIdx) {
    ban(world, world.subtree(rid), &[nid]);
}

fn ban(world: &mut Assignment<'_>, resources: Vec<ResourceIdx>, nodes: &[NodeIdx]) {
    update_all(world, resources, |table| {
        for &nid in nodes {
            if table[nid].is_candidate {
                table[nid].score = -INF;
            }
        }
    });
}

/// Applies stickiness. Resources that ticket loss has frozen stay regardless.
pub(crate) fn apply_stickiness(world: &mut Assignment<'_>) {
    let yielding = super::address_preference::yielding_resources(world);
    for rid in world.rscs.ids() {
        if world.rscs[rid].is_primitive() {
            add_stickiness(world, rid, yielding.contains(&rid));
            world.record_scores(rid, ScoreSource::Stickiness);
        }
    }
}

fn add_stickiness(world: &mut Assignment<'_>, rid: ResourceIdx, yields: bool) {
    let rsc = &world.rscs[rid];
    let current = match rsc.running_on[..] {
        [] => {
            let returns = world.options.returning.iter().find(|(id, _)| *id == rsc.id);
            returns.and_then(|(_, node)| world.node_by_name.get(node.as_str()).copied())
        }
        _ => world.sole_active_node(rid),
    };
    let is_pinned = world.options.held.contains(&rsc.id);
    let configured = if yields { 0 } else { rsc.meta.stickiness };
    let stickiness = if is_pinned { INF } else { configured };
    let Some(nid) = current.filter(|_| rsc.is_managed() && stickiness != 0) else { return };
    if world.placement[rid].scores[nid].is_candidate || world.props.symmetric {
        world.add_score(rid, nid, stickiness);
    }
}

/// Bans connections, fence devices and guest containers from remote and guest nodes.
fn ban_from_remote_nodes(world: &mut Assignment<'_>) {
    let remotes: Vec<NodeIdx> = world.nodes.ids().filter(|&n| world.nodes[n].is_remote()).collect();
    if remotes.is_empty() {
        return;
    }
    // Remote connections and fence devices run only on full cluster nodes.
    let needs_member = |&rid: &ResourceIdx| {
        world.rscs[rid].is_primitive()
            && (world.rscs[rid].remote_node.is_some() || world.is_fence_device(rid))
    };
    let resources = world.rscs.ids().filter(needs_member).collect();
    ban(world, resources, &remotes);
    for rid in world.rscs.ids() {
        // A virtual machine that is a guest node runs only on full cluster nodes. A replica's container may run in such
        // a guest, but not in another replica.
        let hosts_guest = world.rscs[rid].contained.iter().any(|&f| {
            world.rscs[f].remote_node.is_some_and(|n| world.nodes[n].container.is_some())
        });
        if !hosts_guest || !world.rscs[rid].is_primitive() {
            continue;
        }
        let bundled = world.rscs[rid].parent.is_some_and(|p| world.rscs[p].is_bundle());
        for nid in world.nodes.ids() {
            // A replica cannot run on a Rota remote node, because it connects to the member that hosts it.
            let may_nest = bundled && !world.nodes[nid].is_native_remote;
            let nested =
                if may_nest { world.is_replica_node(nid) } else { world.nodes[nid].is_remote() };
            if nested && world.placement[rid].scores[nid].is_candidate {
                world.placement[rid].scores[nid].score = -INF;
            }
        }
    }
}

/// Bans resources with a shutdown lock from all other nodes.
fn apply_shutdown_locks(world: &mut Assignment<'_>) {
    for rid in world.rscs.ids() {
        let Some(nid) = world.rscs[rid].lock_node.filter(|_| world.uses_shutdown_lock(rid)) else {
            continue;
        };
        for (other, cand) in world.placement[rid].scores.all_mut().enumerate_mut() {
            if other != nid && cand.is_candidate {
                cand.score = -INF;
            }
        }
    }
}
