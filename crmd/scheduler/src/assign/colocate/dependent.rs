//! Applies a colocation to the dependent after the primary is placed.

use rota_cib::constraint::Role;

use super::{ColocationEffect, colocation_effect, nodes_match, nodes_match_strictly};
use crate::assign::ranking::Shortlist;
use crate::assign::state::UnappliedColocation;
use crate::assign::{AssignState, Assignment, finalize_assignment, is_allowed_on, is_node_usable};
use crate::model::{Coloc, NodeIdx, ResourceIdx, ResourceKind, Scores, Table};
use crate::score::{INF, sum};

/// Assigns the primary and applies the colocation to the dependent.
///
/// A finite negative score or a promoted-role colocation is reverted if it leaves the dependent without a node.
pub(crate) fn colocate_with_primary(
    world: &mut Assignment<'_>,
    state: &mut AssignState,
    dependent: ResourceIdx,
    index: usize,
) {
    let coloc = world.constraints.colocations[index].clone();
    if let Some(shortlist) = &state.shortlist {
        return apply_to_shortlist(world, shortlist, dependent, coloc.primary);
    }
    let revocable = coloc.dependent_role.is_some_and(|r| r >= Role::Promoted)
        || (coloc.score < 0 && coloc.score > -INF);
    let before = revocable.then(|| world.placement[dependent].scores.clone());
    crate::assign::assign_resource(world, state, coloc.primary, None);
    if coloc.score.abs() >= INF && world.placement[coloc.primary].is_provisional() {
        state.unapplied_colocations.push(UnappliedColocation { dependent, coloc: index });
    }
    apply(world, dependent, coloc.primary, &coloc);
    if let Some(before) = before
        && !has_usable_node(world, &world.placement[dependent].scores)
    {
        world.placement[dependent].scores = before;
    }
}

/// [`apply`] on the shortlisted nodes, for a mandatory colocation with a clone or with the previous group member.
fn apply_to_shortlist(
    world: &mut Assignment<'_>,
    shortlist: &Shortlist,
    dependent: ResourceIdx,
    primary: ResourceIdx,
) {
    if !world.placement[dependent].is_provisional() {
        return;
    }
    let mut banned = shortlist.nodes.clone();
    match shortlist.partners.get(&primary) {
        None => banned.retain(|&nid| world.placement[primary].assigned != Some(nid)),
        Some(partners) if is_interleaved(world, dependent, primary) => {
            // A partner on a banned node is explained differently from no partner at all.
            let is_candidate = |&nid: &NodeIdx| world.placement[dependent].scores[nid].is_candidate;
            let any = || partners.ids().filter(is_candidate).find_map(|nid| partners[nid]);
            let best = best_partner(world, dependent, partners, banned.iter().copied());
            let Some(partner) = best.or_else(any) else { return assign_nowhere(world, dependent) };
            banned.retain(|&nid| last_member_node(world, partner) != Some(nid));
        }
        Some(partners) => banned.retain(|&nid| partners[nid].is_none()),
    }
    world.placement[dependent].scores.ban(&banned);
}

/// The assigned node of a primitive, or of a group's last member.
pub(crate) fn last_member_node(world: &Assignment<'_>, rid: ResourceIdx) -> Option<NodeIdx> {
    world.placement[*world.rscs[rid].children.last().unwrap_or(&rid)].assigned
}

fn has_usable_node(world: &Assignment<'_>, scores: &Scores) -> bool {
    scores.enumerate().any(|(n, c)| c.is_candidate && c.score >= 0 && is_node_usable(world, n))
}

/// Updates the dependent's scores from the primary's assigned node.
pub(crate) fn apply(
    world: &mut Assignment<'_>,
    dependent: ResourceIdx,
    primary: ResourceIdx,
    coloc: &Coloc,
) {
    if let ResourceKind::Group { colocated, .. } = world.rscs[dependent].kind {
        // For a cloned group, the first member determines the node of all.
        let members = world.rscs[dependent].children.clone();
        let count = if colocated { 1 } else { members.len() };
        if world.placement[dependent].is_provisional() {
            for &member in members.iter().take(count) {
                apply(world, member, primary, coloc);
            }
            return;
        }
    }
    match &world.rscs[primary].kind {
        ResourceKind::Primitive => match colocation_effect(world, dependent, primary, coloc, false)
        {
            ColocationEffect::Location => apply_to_scores(world, dependent, primary, coloc),
            ColocationEffect::Role => apply_to_promotion(world, dependent, primary, coloc),
            ColocationEffect::Nothing => {}
        },
        ResourceKind::Group { colocated, .. } => {
            colocate_with_group(world, dependent, primary, coloc, *colocated)
        }
        ResourceKind::Clone(_) => colocate_with_clone(world, dependent, primary, coloc),
        ResourceKind::Bundle(_) => colocate_with_bundle(world, dependent, primary, coloc),
    }
}

/// Colocates with a group. A colocated group is represented by its last member if the score is INFINITY, otherwise by
/// its first.
fn colocate_with_group(
    world: &mut Assignment<'_>,
    dependent: ResourceIdx,
    group: ResourceIdx,
    coloc: &Coloc,
    colocated: bool,
) {
    if world.placement[group].is_provisional() {
        return;
    }
    if !colocated && coloc.score >= INF {
        // The members may be on different nodes, so the colocation cannot be satisfied.
        return;
    }
    let members = world.rscs[group].children.clone();
    let chosen: &[ResourceIdx] = match (colocated, members.as_slice()) {
        (true, [.., last]) if coloc.score >= INF => std::slice::from_ref(last),
        (true, [first, ..]) => std::slice::from_ref(first),
        (_, all) => all,
    };
    for &member in chosen {
        apply(world, dependent, member, coloc);
    }
}

fn apply_to_scores(
    world: &mut Assignment<'_>,
    dependent: ResourceIdx,
    primary: ResourceIdx,
    coloc: &Coloc,
) {
    let node = world.placement[primary].assigned;
    if node.is_none() && coloc.score < 0 {
        return;
    }
    if let Some(nid) = node.filter(|_| coloc.score < INF && coloc.node_attribute.is_none()) {
        return add_score_on_node(world, dependent, nid, coloc.score);
    }
    let mut work = world.placement[dependent].scores.clone();
    for (nid, cand) in work.all_mut().enumerate_mut() {
        if !cand.is_candidate {
            continue;
        }
        match node {
            None => cand.score = sum(cand.score, -coloc.score),
            Some(p) if nodes_match(world, Some(coloc), p, nid) => {
                if coloc.score < INF {
                    cand.score = sum(cand.score, coloc.score);
                }
            }
            Some(_) if coloc.score >= INF => cand.score = -INF,
            Some(_) => {}
        }
    }
    if coloc.score.abs() >= INF || has_usable_node(world, &work) {
        world.placement[dependent].scores = work;
    }
}

/// Adds a colocation score on one node, unless it is optional and leaves no usable node.
fn add_score_on_node(world: &mut Assignment<'_>, rid: ResourceIdx, nid: NodeIdx, score: i32) {
    let before = world.placement[rid].scores[nid].effective();
    if before <= -INF {
        return;
    }
    world.placement[rid].scores[nid].score = sum(before, score);
    if score > -INF
        && !is_allowed_on(world, rid, nid)
        && !has_usable_node(world, &world.placement[rid].scores)
    {
        world.placement[rid].scores[nid].score = before;
    }
}

/// Applies a colocation to the dependent's promotion score.
fn apply_to_promotion(
    world: &mut Assignment<'_>,
    dependent: ResourceIdx,
    primary: ResourceIdx,
    coloc: &Coloc,
) {
    let (Some(d), Some(promotion)) =
        (world.placement[dependent].assigned, world.placement[dependent].promotion_score)
    else {
        return;
    };
    let together = world.placement[primary]
        .assigned
        .is_some_and(|p| nodes_match(world, Some(coloc), world.host_of(p), world.host_of(d)));
    let promoted = coloc.dependent_role == Some(Role::Promoted);
    let new = if !together {
        if coloc.score < INF || !promoted {
            return;
        }
        -INF
    } else if coloc.primary_role.is_some_and(|r| world.placement[primary].next_role != Some(r)) {
        return;
    } else if promoted
        && coloc.score >= INF
        && is_on_banned_node(world, primary)
        && world.rscs[dependent].role != Role::Promoted
    {
        // Do not promote beside a primary on a banned node. (`crm_simulate` also demotes the current instance, leaving
        // none promoted.)
        -INF
    } else {
        sum(promotion, if promoted { coloc.score } else { -coloc.score })
    };
    world.placement[dependent].promotion_score = Some(new);
}

/// Whether a resource is assigned to a banned node, which happens only if it is unmanaged.
fn is_on_banned_node(world: &Assignment<'_>, rid: ResourceIdx) -> bool {
    let choice = &world.placement[rid];
    choice.assigned.is_some_and(|nid| choice.scores[nid].score <= -INF)
}

fn colocate_with_clone(
    world: &mut Assignment<'_>,
    dependent: ResourceIdx,
    primary: ResourceIdx,
    coloc: &Coloc,
) {
    if world.placement[primary].is_provisional() {
        return;
    }
    if world.rscs[primary].promotable
        && let Some(primary_role) = coloc.primary_role
    {
        if world.placement[dependent].is_provisional() {
            colocate_with_role(world, dependent, primary, coloc, primary_role);
        } else if coloc.dependent_role == Some(Role::Promoted) {
            score_promotion_by_role(world, dependent, primary, coloc, primary_role);
        }
        return;
    }
    // Use assignment order: if applying all instances would leave the dependent no node, the first wins.
    let instances =
        world.promotion_order.get(&primary).unwrap_or(&world.rscs[primary].children).clone();
    if is_interleaved(world, dependent, primary) {
        match compatible_instance(world, dependent, &instances, coloc.primary_role) {
            Some(instance) => apply(world, dependent, instance, coloc),
            None if coloc.score >= INF => assign_nowhere(world, dependent),
            None => {}
        }
        return;
    }
    if coloc.score >= INF {
        let nodes: Vec<NodeIdx> = instances
            .iter()
            .filter(|&&i| !is_any_leaf_blocked(world, i))
            .filter_map(|&i| world.placement[i].assigned)
            .collect();
        restrict_to_nodes(world, dependent, coloc, &nodes);
        return;
    }
    for instance in instances {
        if !world.rscs[instance].orphan {
            apply(world, dependent, instance, coloc);
        }
    }
}

/// Whether each instance of the dependent's clone is paired with one instance of the primary (`interleave`).
fn is_interleaved(world: &Assignment<'_>, dependent: ResourceIdx, primary: ResourceIdx) -> bool {
    world.instance_owner(dependent).is_some_and(|owner| {
        match (world.max_per_node(owner), world.max_per_node(primary)) {
            (Some(d), Some(p)) => world.is_interleaved(owner) && d == p,
            _ => false,
        }
    })
}

fn is_any_leaf_blocked(world: &Assignment<'_>, rid: ResourceIdx) -> bool {
    let rsc = &world.rscs[rid];
    rsc.is_primitive() && rsc.is_blocked()
        || rsc.children.iter().any(|&child| is_any_leaf_blocked(world, child))
}

/// Assigns a resource and its descendants to no node.
fn assign_nowhere(world: &mut Assignment<'_>, rid: ResourceIdx) {
    for child in world.rscs[rid].children.clone() {
        assign_nowhere(world, child);
    }
    if world.placement[rid].is_provisional() {
        finalize_assignment(world, rid, None);
    }
}

/// Colocates the dependent with the instances that have the role `primary_role`.
fn colocate_with_role(
    world: &mut Assignment<'_>,
    dependent: ResourceIdx,
    primary: ResourceIdx,
    coloc: &Coloc,
    primary_role: Role,
) {
    let mut nodes: Vec<(NodeIdx, i32)> = Vec::new();
    for instance in world.rscs[primary].children.clone() {
        let rsc = &world.rscs[instance];
        if world.placement[instance].next_role != Some(primary_role) {
            continue;
        }
        let Some(node) = world.placement[instance].assigned else { continue };
        // An unmanaged instance stays on its node regardless of its score.
        let score = if rsc.is_managed() { world.placement[instance].scores[node].score } else { 0 };
        nodes.push((node, score));
        if coloc.score >= INF {
            continue;
        }
        for nid in world.nodes.ids() {
            let cand = world.placement[dependent].scores[nid];
            if cand.is_candidate && nodes_match(world, Some(coloc), node, nid) {
                world.placement[dependent].scores[nid].score = sum(cand.score, coloc.score);
            }
        }
    }
    // A colocation between promoted roles does not limit where instances start.
    let both = coloc.dependent_role == Some(Role::Promoted) && primary_role == Role::Promoted;
    if coloc.score < INF || both {
        return;
    }
    for nid in world.nodes.ids() {
        let cand = world.placement[dependent].scores[nid];
        if !cand.is_candidate {
            continue;
        }
        let is_colocated = |(p, _): &&(NodeIdx, i32)| nodes_match(world, Some(coloc), *p, nid);
        // If a node has several instances, the last one's score counts.
        let found = nodes.iter().rfind(is_colocated);
        world.placement[dependent].scores[nid].score =
            found.map_or(-INF, |(_, score)| sum(cand.score, *score));
    }
}

/// Updates the promotion score of an assigned dependent that is colocated with a role of a clone.
fn score_promotion_by_role(
    world: &mut Assignment<'_>,
    dependent: ResourceIdx,
    primary: ResourceIdx,
    coloc: &Coloc,
    primary_role: Role,
) {
    let Some(promotion) = world.placement[dependent].promotion_score else { return };
    let instances = world.rscs[primary].children.clone();
    let new = match compatible_instance(world, dependent, &instances, Some(primary_role)) {
        Some(_) => sum(promotion, coloc.score),
        None if coloc.score >= INF => -INF,
        None => return,
    };
    world.placement[dependent].promotion_score = Some(new);
}

fn restrict_to_nodes(
    world: &mut Assignment<'_>,
    dependent: ResourceIdx,
    coloc: &Coloc,
    nodes: &[NodeIdx],
) {
    let d = &world.rscs[dependent];
    if !world.placement[dependent].is_provisional() {
        if d.promotable && coloc.dependent_role == Some(Role::Promoted) {
            let host = world.placement[dependent].assigned.map(|n| world.host_of(n));
            let is_colocated =
                host.is_some_and(|n| nodes.iter().any(|&p| nodes_match(world, Some(coloc), p, n)));
            if !is_colocated && world.placement[dependent].promotion_score.is_some() {
                world.placement[dependent].promotion_score = Some(-INF);
            }
        }
        return;
    }
    if coloc.dependent_role.is_some_and(|role| world.placement[dependent].next_role != Some(role)) {
        return;
    }
    let mut is_listed = world.nodes.map(|_| false);
    nodes.iter().for_each(|&nid| is_listed[nid] = true);
    for nid in world.nodes.ids().filter(|&nid| !is_listed[nid]) {
        if world.placement[dependent].scores[nid].is_candidate
            && (coloc.node_attribute.is_none()
                || !nodes.iter().any(|&p| nodes_match_strictly(world, coloc, p, nid)))
        {
            world.placement[dependent].scores[nid].score = -INF;
        }
    }
}

fn colocate_with_bundle(
    world: &mut Assignment<'_>,
    dependent: ResourceIdx,
    primary: ResourceIdx,
    coloc: &Coloc,
) {
    let Some(conf) = world.rscs[primary].bundle_conf() else { return };
    let by_role = coloc.dependent_role.is_some_and(|r| r >= Role::Promoted);
    if world.placement[primary].is_provisional()
        || (by_role && world.in_bundle(dependent) && world.placement[dependent].is_provisional())
    {
        // Roles apply to bundled resources, not to their containers.
        return;
    }
    let has_role = |child: Option<ResourceIdx>| {
        coloc
            .primary_role
            .is_none_or(|r| child.is_some_and(|c| world.placement[c].next_role == Some(r)))
    };
    let containers: Vec<ResourceIdx> =
        conf.replicas.iter().filter(|r| has_role(r.child)).map(|r| r.container).collect();
    let nodes: Vec<NodeIdx> =
        containers.iter().filter_map(|&c| world.placement[c].assigned).collect();
    if !world.placement[dependent].is_provisional() {
        score_promotion_by_nodes(world, dependent, coloc, &nodes);
    } else if is_interleaved(world, dependent, primary) {
        match compatible_instance(world, dependent, &containers, None) {
            Some(container) => apply_to_scores(world, dependent, container, coloc),
            None if coloc.score >= INF => assign_nowhere(world, dependent),
            None => {}
        }
    } else if coloc.score >= INF {
        restrict_to_nodes(world, dependent, coloc, &nodes);
    } else {
        for nid in world.nodes.ids() {
            let cand = world.placement[dependent].scores[nid];
            if cand.is_candidate && nodes.iter().any(|&p| nodes_match(world, Some(coloc), p, nid)) {
                world.placement[dependent].scores[nid].score = sum(cand.score, coloc.score);
            }
        }
    }
}

/// Updates the promotion score of an assigned dependent whose primary is on `nodes`.
fn score_promotion_by_nodes(
    world: &mut Assignment<'_>,
    dependent: ResourceIdx,
    coloc: &Coloc,
    nodes: &[NodeIdx],
) {
    let d = &world.rscs[dependent];
    let (Some(promotion), Some(at)) =
        (world.placement[dependent].promotion_score, world.placement[dependent].assigned)
    else {
        return;
    };
    if !d.promotable || coloc.dependent_role != Some(Role::Promoted) {
        return;
    }
    let host = world.host_of(at);
    let is_colocated = nodes.iter().any(|&p| nodes_match(world, Some(coloc), p, host));
    world.placement[dependent].promotion_score = Some(match is_colocated {
        true => sum(promotion, coloc.score),
        false if coloc.score >= INF => -INF,
        false => promotion,
    });
}

/// Finds an instance to pair with a resource: on its assigned node, or else on its best candidate node.
fn compatible_instance(
    world: &Assignment<'_>,
    rid: ResourceIdx,
    instances: &[ResourceIdx],
    role: Option<Role>,
) -> Option<ResourceIdx> {
    let partners = partners_by_host(world, instances, role);
    match world.placement[rid].assigned {
        Some(nid) => partners[world.host_of(nid)],
        None => best_partner(world, rid, &partners, world.nodes.ids()),
    }
}

/// The instance of a primary that a dependent can be paired with on each node.
pub(crate) type Partners = Table<NodeIdx, Option<ResourceIdx>>;

/// The first instance on each host that has `role` and is not blocked.
pub(crate) fn partners_by_host(
    world: &Assignment<'_>,
    instances: &[ResourceIdx],
    role: Option<Role>,
) -> Partners {
    let mut partners = world.nodes.map(|_| None);
    for &instance in instances {
        if let Some(nid) = world.placement[instance].assigned
            && role.is_none_or(|r| world.placement[instance].next_role == Some(r))
            && !is_any_leaf_blocked(world, instance)
        {
            partners[world.host_of(nid)].get_or_insert(instance);
        }
    }
    partners
}

/// The partner on the resource's best candidate among `nodes`.
fn best_partner(
    world: &Assignment<'_>,
    rid: ResourceIdx,
    partners: &Partners,
    nodes: impl Iterator<Item = NodeIdx>,
) -> Option<ResourceIdx> {
    let scores = &world.placement[rid].scores;
    let best =
        nodes.filter(|&n| scores[n].is_candidate && partners[n].is_some()).min_by_key(|&n| {
            let score = if is_node_usable(world, n) { scores[n].score } else { -INF };
            (-score, world.resource_counts[n], &world.nodes[n].name)
        });
    partners[best?]
}
