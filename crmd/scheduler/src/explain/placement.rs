//! Explains a resource's placement on each node.

use rota_cib::constraint::Role;
use rota_cib::{Cib, Text};
use rota_types::WallTime;
use serde::Serialize;

use super::cause::CauseTracer;
use super::reason::{PlacementFactor, Reason};
use super::render::RenderContext;
use super::{connection, promotion, resource_wide, score_factors, target};
use crate::assign::{Assignment, ScoreScope, is_node_usable};
use crate::graph::emit;
use crate::input::{SchedulerInput, unpack_state};
use crate::model::{NodeIdx, NodeType, ResourceIdx};
use crate::options::Options;
use crate::score::INF;
use crate::status_tree::text::pending_label;
use crate::unpack::nodes::compare_names;
use crate::{assign, blocked_moves, schedule};

/// The placement outcome for a resource on one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum PlacementVerdict {
    /// The resource runs on this node and stays.
    Stays,
    /// The resource is not on this node yet, and will run there.
    Chosen,
    /// The resource runs on this node and will stop there.
    Leaves,
    /// The resource could run on this node, but another node is preferred.
    Possible,
    /// The resource cannot run on this node.
    Barred,
}

/// Explains a resource's score and placement on one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct NodeExplanation {
    /// The node's name.
    pub node: Text,
    /// The placement outcome.
    pub verdict: PlacementVerdict,
    /// The total score; `None` if the node is not a candidate.
    pub score: Option<i32>,
    /// The resource's role on this node after the transition.
    pub next_role: String,
    /// The contributions to the score, the strongest first.
    pub facts: Vec<PlacementFactor>,
    /// The promotion score, if a promotable instance is assigned here.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub promoted: Option<PromotionExplanation>,
}

/// The promotion score on a node and its contributions.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct PromotionExplanation {
    /// The final promotion score; `None` if the instance cannot be promoted.
    pub score: Option<i32>,
    /// The contributions that are specific to the promoted role.
    pub facts: Vec<PlacementFactor>,
}

/// Explains the placement of one resource, or of all instances of an anonymous clone together.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ResourceExplanation {
    /// The resource's ID.
    pub resource: Text,
    /// The nodes on which the resource is active, each with its role there.
    pub active: Vec<(Text, String)>,
    /// The nodes on which the resource will run after the transition, each with its role there.
    pub next: Vec<(Text, String)>,
    /// Pending operations, as a node and a state such as `starting`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub under_way: Vec<(Text, String)>,
    /// Whether a required start, promote or stop is blocked.
    pub blocked: bool,
    /// The placement factors that apply on every node.
    pub facts: Vec<PlacementFactor>,
    /// The scheduled actions with their causes.
    pub actions: Vec<super::ActionExplanation>,
    /// The explanation for each node, best node first.
    pub nodes: Vec<NodeExplanation>,
}

/// The explanation of a resource's placement.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct PlacementExplanation {
    /// The requested resource id.
    pub resource: Text,
    /// One explanation per part of the resource: a group's members, a bundle's replicas, or the resource itself.
    pub subjects: Vec<ResourceExplanation>,
}

/// An invalid request for an explanation.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The resource does not exist. Also holds all valid ids.
    #[error("resource '{0}' does not exist")]
    NoResource(Text, Vec<Text>),
    /// The node does not exist. Also holds all valid names.
    #[error("node '{0}' does not exist")]
    NoNode(Text, Vec<Text>),
}

/// Explains why a resource runs or does not run on `node`, or on every node if `node` is `None`.
///
/// # Errors
/// Fails if the resource or the node does not exist.
pub fn explain_placement(
    cib: &Cib,
    now: WallTime,
    options: Options,
    id: &str,
    node: Option<&str>,
) -> Result<PlacementExplanation, Error> {
    let options = Options { explain: true, ..blocked_moves::effective_options(cib, now, options) };
    let facts = SchedulerInput::with_constraints(unpack_state(cib, now, &options), &options);
    let (world, acts) =
        schedule::schedule_actions(assign::assign_all(&facts, ScoreScope::AllNodes).0);
    let connection = connection::explain(&world, id);
    let targets = target::find(&world, id)
        .or(connection.as_ref().map(|_| Vec::new()))
        .ok_or_else(|| Error::NoResource(id.into(), target::resource_ids(&world)))?;
    let only_node = match node {
        None => None,
        Some(name) => Some(world.node_by_name.get(name).copied().ok_or_else(|| {
            Error::NoNode(name.into(), world.nodes.iter().map(|n| n.name.clone()).collect())
        })?),
    };
    let causes = CauseTracer { world: &world, acts: &acts, previous_config: None };
    let explained = causes.explain_graph(&emit::build_graph(&world, &acts));
    let subjects = targets
        .iter()
        .map(|t| explain_target(&causes, t, only_node, &explained))
        .chain(connection)
        .collect();
    Ok(PlacementExplanation { resource: id.into(), subjects })
}

/// Explains all configured resources from a single scheduler run.
pub fn explain_all(cib: &Cib, now: WallTime) -> Vec<PlacementExplanation> {
    let options = Options { explain: true, ..Options::default() };
    let facts = SchedulerInput::with_constraints(unpack_state(cib, now, &options), &options);
    let (world, acts) =
        schedule::schedule_actions(assign::assign_all(&facts, ScoreScope::AllNodes).0);
    let causes = CauseTracer { world: &world, acts: &acts, previous_config: None };
    let explained = causes.explain_graph(&emit::build_graph(&world, &acts));
    let of = |id: &Text| {
        let targets = target::find(&world, id).unwrap_or_default();
        let subjects = targets
            .iter()
            .map(|t| explain_target(&causes, t, None, &explained))
            .chain(connection::explain(&world, id))
            .collect();
        PlacementExplanation { resource: id.clone(), subjects }
    };
    cib.config.resources.iter().map(|resource| of(resource.id())).collect()
}

fn explain_target(
    causes: &CauseTracer<'_, '_>,
    target: &target::ExplainTarget,
    only_node: Option<NodeIdx>,
    explained: &[super::ActionExplanation],
) -> ResourceExplanation {
    let world = causes.world;
    let first = target.primitives.first().copied().unwrap_or_default();
    let mut facts = resource_wide::factors(world, first);
    let mut blocked = false;
    for &leaf in &target.primitives {
        for fact in causes.why_start_blocked(leaf).into_iter().chain(causes.why_stop_blocked(leaf))
        {
            blocked = true;
            if !facts.contains(&fact) {
                facts.push(fact);
            }
        }
    }
    let promotable = world.rscs[first].promotable;
    let role = |role: Role| role_name(promotable, role);
    let mut active = Vec::new();
    let mut next = Vec::new();
    for &leaf in &target.primitives {
        let rsc = &world.rscs[leaf];
        for &nid in &rsc.running_on {
            active.push((world.nodes[nid].name.clone(), role(rsc.role)));
        }
        let next_role = world.placement[leaf].next_role.unwrap_or(Role::Stopped);
        if let Some(nid) = world.placement[leaf].assigned.filter(|_| next_role > Role::Stopped) {
            next.push((world.nodes[nid].name.clone(), role(next_role)));
        }
    }
    let mut nodes: Vec<NodeExplanation> = world
        .nodes
        .ids()
        .filter(|&nid| world.nodes[nid].kind != NodeType::Ping)
        .filter(|&nid| only_node.is_none_or(|o| o == nid))
        .map(|nid| explain_node(world, target, nid))
        .collect();
    nodes.sort_by(|a, b| {
        node_sort_key(a).cmp(&node_sort_key(b)).then_with(|| compare_names(&a.node, &b.node))
    });
    mark_decisive(world, target, &mut nodes);
    let here = |e: &super::ActionExplanation| {
        only_node.is_none_or(|n| e.node.as_ref() == Some(&world.nodes[n].name))
    };
    let is_relevant = |e: &&super::ActionExplanation| target.owns_action(world, e) && here(e);
    let actions = explained.iter().filter(is_relevant).cloned().collect();
    let resource = target.name.clone();
    let step = |&leaf: &ResourceIdx| {
        let (task, nid) = world.rscs[leaf].pending_task.as_ref()?;
        Some((world.nodes[*nid].name.clone(), pending_label(task)?.to_lowercase()))
    };
    let under_way = target.primitives.iter().filter_map(step).collect();
    ResourceExplanation { resource, active, next, under_way, facts, actions, nodes, blocked }
}

pub(super) fn role_name(promotable: bool, role: Role) -> String {
    match role {
        Role::Stopped => "stopped",
        Role::Promoted => "promoted",
        Role::Started | Role::Unpromoted if promotable => "unpromoted",
        Role::Started | Role::Unpromoted => "started",
    }
    .to_owned()
}

fn node_sort_key(node: &NodeExplanation) -> (u8, i64) {
    let kind = match node.verdict {
        PlacementVerdict::Stays | PlacementVerdict::Chosen => 0,
        PlacementVerdict::Possible => 1,
        PlacementVerdict::Leaves => 2,
        PlacementVerdict::Barred => 3,
    };
    (kind, -node.score.map_or(i64::MIN / 2, i64::from))
}

fn explain_node(
    world: &Assignment<'_>,
    target: &target::ExplainTarget,
    nid: NodeIdx,
) -> NodeExplanation {
    let leaf = target.instance_on(world, nid);
    let rsc = &world.rscs[leaf];
    let next_role = world.placement[leaf].next_role.unwrap_or(Role::Stopped);
    let chosen = world.placement[leaf].assigned == Some(nid) && next_role > Role::Stopped;
    let active = rsc.running_on.contains(&nid);
    let cand = world.placement[leaf].scores[nid];
    let mut facts = score_factors::score_factors_on_node(world, leaf, nid);
    if let Some(clone) = target.clone_or_bundle {
        add_clone_factors(world, target, clone, leaf, nid, &mut facts);
    }
    let score = cand.is_candidate.then_some(cand.score);
    if score.is_some_and(|s| s < 0) && !facts.iter().any(score_factors::is_ban) {
        // No single factor bans the node, so mark all negative factors as decisive.
        for fact in facts.iter_mut().filter(|fact| fact.score.is_some_and(|s| s < 0)) {
            fact.decisive = true;
        }
    }
    let banned = !cand.is_candidate || cand.score < 0 || !is_node_usable(world, nid);
    let verdict = match (active, chosen) {
        (true, true) => PlacementVerdict::Stays,
        (false, true) => PlacementVerdict::Chosen,
        (true, false) => PlacementVerdict::Leaves,
        (false, false) if banned => PlacementVerdict::Barred,
        (false, false) => PlacementVerdict::Possible,
    };
    let next_role = if chosen { next_role } else { Role::Stopped };
    let node = world.nodes[nid].name.clone();
    let next_role = role_name(rsc.promotable, next_role);
    let promoted = explain_promotion(world, target, leaf, nid);
    NodeExplanation { node, verdict, score, next_role, facts, promoted }
}

/// Adds the placement factors that come from an instance's clone or bundle.
fn add_clone_factors(
    world: &Assignment<'_>,
    target: &target::ExplainTarget,
    clone: ResourceIdx,
    leaf: ResourceIdx,
    nid: NodeIdx,
    facts: &mut Vec<PlacementFactor>,
) {
    let (max, node_max) = match (world.rscs[clone].clone_conf(), world.rscs[clone].bundle_conf()) {
        (Some(conf), _) => (conf.max, conf.node_max),
        (None, Some(conf)) => (conf.max, conf.per_host),
        (None, None) => return,
    };
    // The clone's own scores only allow or ban nodes, so take just its bans.
    for fact in score_factors::score_factors_on_node(world, clone, nid)
        .into_iter()
        .filter(score_factors::is_ban)
    {
        let same = |f: &PlacementFactor| f.reason == fact.reason;
        if !facts.iter().any(same) {
            facts.push(fact);
        }
    }
    let context = RenderContext { resource: &target.name, node: &world.nodes[nid].name };
    let name = || world.rscs[clone].conf_id.clone();
    let conf_id = &world.rscs[leaf].conf_id;
    let siblings: Vec<ResourceIdx> = match world.rscs[clone].bundle_conf() {
        Some(conf) => conf.replicas.iter().map(|replica| replica.container).collect(),
        None => {
            world.leaves(clone).into_iter().filter(|&l| world.rscs[l].conf_id == *conf_id).collect()
        }
    };
    if !siblings.contains(&leaf) {
        return;
    }
    let here = siblings.iter().filter(|&&l| world.placement[l].assigned == Some(nid)).count();
    let is_here = world.placement[leaf].assigned == Some(nid);
    let banned = facts.iter().any(score_factors::is_ban);
    if !is_here && !banned {
        let placed = siblings.iter().filter(|&&l| world.placement[l].assigned.is_some()).count();
        let reason = if here >= node_max {
            Reason::CloneNode { clone: name(), limit: node_max }
        } else if placed >= max {
            Reason::CloneEnough { clone: name(), limit: max }
        } else {
            return;
        };
        facts.push(PlacementFactor {
            decisive: true,
            ..PlacementFactor::new(reason, None, context)
        });
    }
}

/// Explains the promotion score of the instance on a node.
fn explain_promotion(
    world: &Assignment<'_>,
    target: &target::ExplainTarget,
    leaf: ResourceIdx,
    nid: NodeIdx,
) -> Option<PromotionExplanation> {
    let clone = target.clone_or_bundle?;
    let rsc = &world.rscs[leaf];
    if !rsc.promotable || world.placement[leaf].assigned != Some(nid) {
        return None;
    }
    let mut facts = promotion::promotion_factors(world, clone, leaf, nid);
    if world.placement[leaf].next_role != Some(Role::Promoted)
        && let Some(reason) = promotion::why_outranked(world, clone, leaf)
    {
        let fact =
            PlacementFactor::new(reason, None, resource_wide::render_context(world, leaf, nid));
        facts.push(PlacementFactor { decisive: true, ..fact });
    }
    Some(PromotionExplanation { score: promotion::final_score(world, clone, leaf), facts })
}

/// Marks the strongest positive factors on the chosen node as decisive, or adds the tie-breaker.
fn mark_decisive(
    world: &Assignment<'_>,
    target: &target::ExplainTarget,
    nodes: &mut [NodeExplanation],
) {
    let is_chosen = |n: &NodeExplanation| {
        matches!(n.verdict, PlacementVerdict::Stays | PlacementVerdict::Chosen)
    };
    let best = nodes.iter().filter(|n| is_chosen(n)).filter_map(|n| n.score).max();
    let runner_up = nodes
        .iter()
        .filter(|n| matches!(n.verdict, PlacementVerdict::Possible | PlacementVerdict::Leaves))
        .filter_map(|n| n.score.filter(|s| *s >= 0))
        .max();
    for node in nodes.iter_mut() {
        let strongest =
            node.facts.iter().filter_map(|f| f.score).filter(|s| *s > 0).max().unwrap_or(INF + 1);
        if is_chosen(node) && runner_up.is_some_and(|r| Some(r) < node.score) {
            for fact in node.facts.iter_mut().filter(|f| f.score == Some(strongest)) {
                fact.decisive = true;
            }
        }
    }
    if best.is_none() || best != runner_up || target.clone_or_bundle.is_some() {
        return;
    }
    let context = RenderContext { resource: &target.name, node: "" };
    let stays = nodes.iter().any(|n| n.verdict == PlacementVerdict::Stays);
    let by = if world.props.placement == crate::model::PlacementStrategy::Balanced {
        "placement-strategy=balanced prefers the node with more capacity left"
    } else if stays {
        "the node with fewer resources wins, then the current node"
    } else {
        "the node with fewer resources wins, then the first by name"
    };
    let tie = PlacementFactor::new(Reason::Tie { by: by.into() }, None, context);
    if let Some(node) = nodes.iter_mut().find(|n| is_chosen(n)) {
        node.facts.push(PlacementFactor { decisive: true, ..tie });
    }
}
