//! Initial scores from location constraints, node health, stickiness, failures and shutdown locks.

use crate::assign::{Assignment, Source};
use crate::model::{BulkChange, Cand, Discover, Health, Kind, Nid, Rid};
use crate::score::{INF, sum};

/// Gives every resource its scores as far as they do not depend on other resources.
pub(crate) fn prepare(world: &mut Assignment<'_>) {
    locks(world);
    world.mark_all(Source::Lock);
    base_scores(world);
    world.mark_all(Source::NodeScore);
    health(world);
    world.mark_all(Source::Health);
    let locations = &world.facts.constraints.locations;
    for (i, location) in locations.iter().enumerate() {
        if location.role.is_none() || location.discover == Discover::Exclusive {
            let counts = location.role.is_none();
            apply(world, location.rid, &location.nodes, location.discover, counts);
            world.mark_tree(location.rid, Source::Location(i));
        }
    }
    connections_anywhere(world);
    for ban in &world.facts.constraints.bans {
        apply(world, ban.rid, &[(ban.nid, -INF)], Discover::Always, true);
        ban_tree(world, ban.rid, ban.nid);
        world.mark_tree(ban.rid, Source::Ban);
    }
    for rid in world.top.clone() {
        thresholds(world, rid);
    }
    world.mark_all(Source::Threshold);
    only_named(world);
    world.mark_all(Source::Discovery);
    for rid in world.rscs.ids() {
        if world.rscs[rid].is_primitive() && !world.rscs[rid].is_managed() {
            // An unmanaged resource stays on its node regardless of constraints.
            for nid in world.rscs[rid].held_on.clone() {
                world.add_score(rid, nid, INF);
            }
            world.mark(rid, Source::Stickiness);
        }
    }
    not_on_itself(world);
    world.mark_all(Source::NotOnItself);
}

/// With `resource-discovery=exclusive`, a resource runs only on the named nodes.
fn only_named(world: &mut Assignment<'_>) {
    let mut ban_others = BulkChange::new(|table| {
        let others = table.iter_mut().filter(|it| it.present && it.discover != Discover::Exclusive);
        others.for_each(|cand| cand.score = -INF);
    });
    for rid in world.rscs.ids() {
        // On a single group member it limits only the probes.
        let group = world.rscs[rid].parent.filter(|&p| world.rscs[p].is_group());
        let alone = group.is_some_and(|group| !world.choice[group].exclusive_discover);
        if world.choice[rid].exclusive_discover && !alone {
            ban_others.apply(&mut world.choice[rid].allowed);
        }
    }
}

/// In an opt-in cluster, allows implicit guest connections on any member. Location constraints refer to their
/// containers.
fn connections_anywhere(world: &mut Assignment<'_>) {
    if world.opts.symmetric {
        return;
    }
    for nid in world.nodes.ids() {
        let node = &world.nodes[nid];
        let (Some(connection), Some(_)) = (node.connection, node.container) else { continue };
        for cand in world.choice[connection].allowed.all_mut().iter_mut() {
            if !cand.present {
                *cand = Cand { discover: cand.discover, ..Cand::OPEN };
            }
        }
    }
}

fn base_scores(world: &mut Assignment<'_>) {
    for nid in world.nodes.ids() {
        let base = world.nodes[nid].base_score;
        if base != 0 {
            for choice in world.choice.iter_mut() {
                if choice.allowed[nid].present {
                    choice.allowed[nid].score = base;
                }
            }
        }
    }
}

fn health(world: &mut Assignment<'_>) {
    if world.opts.health == Health::None {
        return;
    }
    let scores: Vec<(Nid, i32)> =
        world.nodes.each().filter(|(_, n)| n.health != 0).map(|(i, n)| (i, n.health)).collect();
    if scores.is_empty() {
        return;
    }
    for rid in world.top.clone() {
        if world.rscs[rid].meta.allow_unhealthy {
            continue;
        }
        apply(world, rid, &scores, Discover::Always, true);
    }
}

/// Applies scores to a resource and its descendants.
pub(crate) fn apply(
    world: &mut Assignment<'_>,
    rid: Rid,
    nodes: &[(Nid, i32)],
    discover: Discover,
    counts: bool,
) {
    let change = |counts: bool| {
        BulkChange::new(move |table| {
            for &(nid, score) in nodes {
                let cand = &mut table[nid];
                if !cand.present {
                    *cand = Cand { score: if counts { score } else { 0 }, present: true, discover };
                } else if counts {
                    cand.score = sum(cand.score, score);
                }
                if discover != Discover::Always && cand.discover != Discover::Exclusive {
                    cand.discover = discover;
                }
            }
        })
    };
    let (mut changes, mut open) = ([change(false), change(true)], vec![(rid, counts)]);
    while let Some((rid, counts)) = open.pop() {
        changes[usize::from(counts)].apply(&mut world.choice[rid].allowed);
        world.choice[rid].exclusive_discover |= discover == Discover::Exclusive;
        let children = world.rscs[rid].children.iter().copied();
        match &world.rscs[rid].kind {
            Kind::Primitive => {}
            // The first member takes the score; the others may go where it goes.
            Kind::Group { colocated: true, .. } => {
                open.extend(children.enumerate().map(|(i, child)| (child, counts && i == 0)));
            }
            Kind::Group { .. } | Kind::Clone(_) => open.extend(children.map(|it| (it, counts))),
            // Addresses go with their containers; connections may be anywhere.
            Kind::Bundle(bundle) => {
                let parts = bundle.replicas.iter().flat_map(|r| [Some(r.container), r.ip]);
                open.extend(parts.flatten().map(|part| (part, counts)));
            }
        }
    }
}

/// The unexpired fail count on a node. For a container, it includes the failures of the resources inside.
pub(crate) fn fail_count(world: &Assignment<'_>, rid: Rid, nid: Nid) -> i32 {
    let now = world.now;
    let of = |rid: Rid| {
        let rsc = &world.rscs[rid];
        let timeout = rsc.failure_timeout_s();
        rsc.fail_counts
            .iter()
            .filter(|(n, _)| *n == nid)
            .filter(|(_, c)| {
                let over = (timeout > 0 && c.last_failure > 0 && c.count > 0)
                    .then(|| c.last_failure.saturating_add(timeout).saturating_add(1));
                // Recheck at expiry, even if no failure record is left for this count.
                over.into_iter().for_each(|at| world.values.wake_at(at));
                over.is_none_or(|at| now < at)
            })
            .map(|(_, c)| c.count)
            .fold(0, sum)
    };
    let fillers = world.rscs[rid].fillers.iter().map(|&f| of(f)).fold(0, sum);
    sum(of(rid), fillers)
}

fn thresholds(world: &mut Assignment<'_>, rid: Rid) {
    for leaf in world.leaves(rid) {
        if world.rscs[leaf].fail_counts.is_empty()
            && world.rscs[leaf].fillers.iter().all(|&f| world.rscs[f].fail_counts.is_empty())
        {
            continue;
        }
        for nid in world.nodes.ids() {
            let threshold = world.rscs[leaf].meta.migration_threshold;
            if threshold == 0 || is_ignored(world, leaf) {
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
                    apply(world, leaf, &[(nid, -INF)], Discover::Always, true);
                }
            }
        }
    }
}

/// Whether `on-fail=ignore` applies to a resource's failures. Anonymous instances share their failures, so all of them
/// must have the flag.
pub(crate) fn is_ignored(world: &Assignment<'_>, leaf: Rid) -> bool {
    let rsc = &world.rscs[leaf];
    let clone = world.instance_owner(leaf).filter(|_| rsc.anonymous);
    let is_same = |other: &Rid| world.rscs[*other].conf_id == rsc.conf_id;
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
fn ban_tree(world: &mut Assignment<'_>, rid: Rid, nid: Nid) {
    ban(world, world.tree(rid), &[nid]);
}

fn ban(world: &mut Assignment<'_>, resources: Vec<Rid>, nodes: &[Nid]) {
    let mut change = BulkChange::new(|table| {
        for &nid in nodes {
            if table[nid].present {
                table[nid].score = -INF;
            }
        }
    });
    resources.into_iter().for_each(|rid| change.apply(&mut world.choice[rid].allowed));
}

/// Applies stickiness. Resources that ticket loss has frozen stay regardless.
pub(crate) fn stick(world: &mut Assignment<'_>) {
    for rid in world.rscs.ids() {
        if world.rscs[rid].is_primitive() {
            stick_one(world, rid);
            world.mark(rid, Source::Stickiness);
        }
    }
}

fn stick_one(world: &mut Assignment<'_>, rid: Rid) {
    let rsc = &world.rscs[rid];
    let home = match rsc.running_on[..] {
        [] => {
            let returns = world.asked.returning.iter().find(|(id, _)| *id == rsc.id);
            returns.and_then(|(_, node)| world.node_by_name.get(node.as_str()).copied())
        }
        [nid] => Some(nid),
        _ => None,
    };
    let is_held = world.asked.held.contains(&rsc.id);
    let stickiness = if is_held { INF } else { rsc.meta.stickiness };
    let Some(nid) = home.filter(|_| rsc.is_managed() && stickiness != 0) else { return };
    if world.choice[rid].allowed[nid].present || world.opts.symmetric {
        world.add_score(rid, nid, stickiness);
    }
}

/// Bans connections, fence devices and guest containers from remote and guest nodes.
fn not_on_itself(world: &mut Assignment<'_>) {
    let remotes: Vec<Nid> = world.nodes.ids().filter(|&n| world.nodes[n].is_remote()).collect();
    if remotes.is_empty() {
        return;
    }
    // Connections run on full members only; fence devices too.
    let needs_member = |&rid: &Rid| {
        world.rscs[rid].is_primitive()
            && (world.rscs[rid].serves.is_some() || world.is_fencing(rid))
    };
    let resources = world.rscs.ids().filter(needs_member).collect();
    ban(world, resources, &remotes);
    for rid in world.rscs.ids() {
        // A virtual machine that is a guest node lives on full members only; the container of a
        // replica may be in such a guest, but in no other replica.
        let hosts_guest = world.rscs[rid]
            .fillers
            .iter()
            .any(|&f| world.rscs[f].serves.is_some_and(|n| world.nodes[n].container.is_some()));
        if !hosts_guest || !world.rscs[rid].is_primitive() {
            continue;
        }
        let bundled = world.rscs[rid].parent.is_some_and(|p| world.rscs[p].is_bundle());
        for nid in world.nodes.ids() {
            // In a Rota cluster a replica connects to the member that it runs on.
            let may_nest = bundled && !world.nodes[nid].is_enrolled;
            let nested =
                if may_nest { world.is_replica(nid) } else { world.nodes[nid].is_remote() };
            if nested && world.choice[rid].allowed[nid].present {
                world.choice[rid].allowed[nid].score = -INF;
            }
        }
    }
}

/// Bans resources with a shutdown lock from all other nodes.
fn locks(world: &mut Assignment<'_>) {
    for rid in world.rscs.ids() {
        let Some(nid) = world.rscs[rid].lock_node.filter(|_| world.is_lockable(rid)) else {
            continue;
        };
        for (other, cand) in world.choice[rid].allowed.all_mut().each_mut() {
            if other != nid && cand.present {
                cand.score = -INF;
            }
        }
    }
}
