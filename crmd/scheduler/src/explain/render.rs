//! Renders reasons as text, with commands that would change them.

use rota_cib::Text;

use super::encoding::{ColocationSource, UnmanagedBy};
use super::failure::Failure;
use super::reason::{NodeState, PlacementFactor, Reason};
use crate::score;

const EXCLUSIVE_DISCOVERY_TEXT: &str =
    "only nodes with resource-discovery=exclusive are allowed, and this is not one";
const SECRET_TEXT: &str =
    "it has a secret, and no location constraint allows it on this node (remote-trusted=false)";
const OPT_IN_TEXT: &str =
    "the cluster is opt-in (symmetric-cluster=false) and nothing allows this node";

/// The resource and node being explained.
#[derive(Clone, Copy)]
pub(super) struct RenderContext<'a> {
    /// The resource name.
    pub resource: &'a str,
    /// The node name; empty if the reason applies to all nodes.
    pub node: &'a str,
}

impl PlacementFactor {
    /// Creates a placement factor, rendering its text and suggested command.
    pub(super) fn new(reason: Reason, score: Option<i32>, context: RenderContext<'_>) -> Self {
        let text = render_reason(&reason, score, context);
        let command = suggested_command(&reason, score, context);
        Self { reason, score, decisive: false, text, command, because: Vec::new() }
    }
}

pub(super) fn render_node_state(node: &str, state: NodeState, why: Option<&str>) -> String {
    match (state, why) {
        (NodeState::Unclean, Some(why)) => format!("{node} must be fenced: {why}"),
        (NodeState::Unclean, None) => format!("{node} is unclean and must be fenced"),
        (NodeState::Standby, _) => format!("{node} is in standby"),
        (NodeState::StandbyByFailure, _) => {
            format!("{node} is in standby because of a failure there (on-fail=standby)")
        }
        (NodeState::Witness, _) => format!("{node} is a witness, and runs no resources"),
        (NodeState::Maintenance, _) => format!("{node} is in maintenance"),
        (NodeState::Joining, _) => format!("{node} is reachable but not yet a member"),
        (NodeState::Leaving, _) => format!("{node} is shutting down"),
        (NodeState::Offline, _) => format!("{node} is offline"),
        (NodeState::Unconnected, _) => format!("{node} has no connection"),
    }
}

/// Describes another resource's location relative to the node being explained.
fn render_relative_location(node: Option<&Text>, context: RenderContext<'_>) -> String {
    match node {
        Some(node) if node == context.node => "is here".to_owned(),
        Some(node) => format!("is on {node}"),
        None => "is not assigned to a node".to_owned(),
    }
}

fn render_failed(failure: Option<&Failure>, consequence: &str) -> String {
    match failure {
        Some(failure) => format!("{} ({consequence})", failure.describe()),
        None => format!("it failed ({consequence})"),
    }
}

/// Renders a reason as text.
pub(super) fn render_reason(reason: &Reason, score: Option<i32>, ctx: RenderContext<'_>) -> String {
    let at = |node: &Option<Text>| render_relative_location(node.as_ref(), ctx);
    let is_negative = score.is_some_and(|s| s < 0);
    match reason {
        Reason::Node { node, state, why } => render_node_state(node, *state, why.as_deref()),
        Reason::Location { constraint, resource, manual, rule } => {
            render_location(constraint, resource, *manual, rule.as_ref(), is_negative, ctx)
        }
        Reason::Stickiness => "stickiness: it is active here".into(),
        Reason::Held => "it cannot move: a resource that must stop first is blocked".into(),
        Reason::Colocation { constraint, with, with_role, with_node, score } => {
            let relation = colocation_phrase(*score, with_role.as_ref());
            format!("colocation {constraint}: {relation} {with}, which {}", at(with_node))
        }
        Reason::GroupMember { group, with, with_node } => {
            format!("group {group}: must be with {with}, which {}", at(with_node))
        }
        Reason::WantedBy { constraint, by } => render_preference(constraint, by, is_negative),
        Reason::Threshold { count, limit, failure, expires } => {
            render_threshold(*count, *limit, failure.as_ref(), *expires, ctx)
        }
        Reason::Failed { failure, consequence } => render_failed(failure.as_ref(), consequence),
        Reason::Health { attributes, strategy } => render_health(attributes, strategy),
        Reason::NodeScore => "the node's own score".into(),
        Reason::Exclusive => EXCLUSIVE_DISCOVERY_TEXT.into(),
        Reason::Secret => SECRET_TEXT.into(),
        Reason::OptIn => OPT_IN_TEXT.into(),
        Reason::Unsuitable => format!("{} cannot run on a node of this kind", ctx.resource),
        Reason::Locked { node } => format!("locked to {node} until it runs there (shutdown-lock)"),
        Reason::Ticket { constraint, ticket } => {
            format!("ticket {ticket} is not granted here (constraint {constraint})")
        }
        Reason::Utilization { needs, has } => render_capacity(needs, has),
        Reason::Disabled { by } => format!("it is disabled (target-role=Stopped of {by})"),
        Reason::NotToPromote { by } => {
            format!("the resource may not be promoted (target-role=Unpromoted of {by})")
        }
        Reason::StopAll => "everything is stopped (stop-all-resources)".into(),
        Reason::Removed => "the resource is not configured any more".into(),
        Reason::Unmanaged { by } => render_unmanaged(by),
        Reason::Blocked { failure, why } => render_blocked(failure.as_ref(), why),
        Reason::MultiplyActive { nodes } => {
            format!("it is active on {} at once", join_or_none(nodes))
        }
        Reason::NoQuorum { policy } => format!("there is no quorum (no-quorum-policy={policy})"),
        Reason::CloneNode { clone, limit } => {
            format!("{clone} already has {limit} instance(s) on this node (clone-node-max)")
        }
        Reason::CloneEnough { clone, limit } => {
            format!("{clone} already runs its {limit} instance(s) on other nodes (clone-max)")
        }
        Reason::Promotion { attribute } => format!("promotion score ({attribute})"),
        Reason::NoPromotionScore { clone } => {
            format!("no promotion score here: the agent of {clone} has not set one")
        }
        Reason::BetterPromoted { limit, from, score_from, to, score_to, .. } => format!(
            "promotion score is {} on {to}, {} on {from} (promoted-max is {limit})",
            score::format_score(*score_to),
            score::format_score(*score_from)
        ),
        Reason::Tie { by } => format!("equal scores; {by}"),
        Reason::Better { from, score_from, to, score_to, by } => {
            render_score_comparison((from, *score_from), (to, *score_to), by)
        }
        Reason::NoNode { nodes } if nodes.is_empty() => "no node is available for it".into(),
        Reason::NoNode { nodes } => format!("no node can run it: {}", nodes.join("; ")),
        Reason::NotRunning => "it is enabled but not running".into(),
        Reason::NotPromoted => "the resource is due to be promoted".into(),
        Reason::Unknown => "it has not been probed there yet".into(),
        Reason::Definition { resource, changes } => match changes.as_slice() {
            [] => format!("definition change of {resource}"),
            _ => format!("definition change of {resource}: {}", changes.join(", ")),
        },
        Reason::Dangling => "a live migration was interrupted".into(),
        Reason::Recurring { why } => why.to_string(),
        Reason::Fence { node, why } => format!("{node} must be fenced: {why}"),
        Reason::Container { container } => format!("its container {container} is restarted"),
        Reason::Other { words } => words.to_string(),
    }
}

/// The phrase that precedes a primary's name, such as "must be with the promoted".
fn colocation_phrase(score: i32, role: Option<&Text>) -> String {
    let relation = if score < 0 { "apart from" } else { "with" };
    let must = if score.abs() >= score::INF { "must be" } else { "prefers to be" };
    let role = role.map(|role| format!(" the {role}")).unwrap_or_default();
    format!("{must} {relation}{role}")
}

fn render_unmanaged(source: &str) -> String {
    match UnmanagedBy::decode(source) {
        UnmanagedBy::UnreachableNode(node) => {
            format!("the resource is not recovered, because {node} is unreachable and not fenced")
        }
        UnmanagedBy::NodeMaintenance(node) => {
            format!("the resource is not managed, because {node} is in maintenance")
        }
        UnmanagedBy::ClusterMaintenance => {
            "the resource is not managed, because the cluster is in maintenance mode".into()
        }
        UnmanagedBy::Resource(id) => {
            format!("the resource is not managed (is-managed or maintenance of {id})")
        }
    }
}

fn join_or_none(parts: &[Text]) -> String {
    if parts.is_empty() { "none".into() } else { parts.join(", ") }
}

/// The command that makes the cluster manage an unmanaged resource again.
fn manage_command(source: &str) -> String {
    match UnmanagedBy::decode(source) {
        UnmanagedBy::NodeMaintenance(node) => format!("rota node unmaintenance {node}"),
        UnmanagedBy::UnreachableNode(node) => format!("rota stonith fence {node}"),
        UnmanagedBy::ClusterMaintenance => "rota property unset maintenance-mode".into(),
        UnmanagedBy::Resource(id) => format!("rota resource manage {id}"),
    }
}

/// The command that would let a node run resources, if there is one.
fn node_command(node: &str, state: NodeState) -> Option<String> {
    Some(match state {
        NodeState::Standby => format!("rota node unstandby {node}"),
        NodeState::StandbyByFailure => format!("rota resource cleanup node={node}"),
        NodeState::Maintenance => format!("rota node unmaintenance {node}"),
        NodeState::Unclean => format!("rota stonith confirm {node}   (only if it is off)"),
        NodeState::Offline => format!("rota cluster start   (on {node})"),
        NodeState::Witness | NodeState::Joining | NodeState::Leaving | NodeState::Unconnected => {
            return None;
        }
    })
}

/// A command that would change `reason`, if there is one. It never suggests a higher `promoted-max`, because most
/// services lose data with two primaries.
///
/// It is never the grant of a ticket, which another site may hold.
pub(super) fn suggested_command(
    reason: &Reason,
    score: Option<i32>,
    ctx: RenderContext<'_>,
) -> Option<String> {
    let resource = ctx.resource;
    Some(match reason {
        Reason::Node { node, state, .. } => return node_command(node, *state),
        Reason::Location { resource, manual: true, .. } => {
            format!("rota resource clear {resource}")
        }
        Reason::Location { constraint, .. } if score.is_some_and(|s| s < 0) => {
            format!("rota constraint delete {constraint}")
        }
        Reason::Threshold { .. } => format!("rota resource cleanup {resource} node={}", ctx.node),
        Reason::Failed { failure, .. } | Reason::Blocked { failure, .. } => match failure {
            Some(failure) => {
                format!("rota resource cleanup {} node={}", failure.resource, failure.node)
            }
            None => format!("rota resource cleanup {resource}"),
        },
        Reason::Health { attributes, .. } => {
            let name = attributes.first()?.split('=').next()?.to_owned();
            format!("rota node attribute {} '{name}=green'", ctx.node)
        }
        Reason::OptIn | Reason::Exclusive | Reason::Secret => {
            format!("rota constraint location {resource} prefers {}=0", ctx.node)
        }
        Reason::Locked { node } => format!("rota resource refresh {resource} node={node}"),
        Reason::Ticket { ticket, .. } => {
            format!("rota compat crm_ticket --ticket {ticket} --details")
        }
        Reason::Utilization { needs, .. } => {
            let name = needs.first().and_then(|n| n.split('=').next()).unwrap_or("NAME");
            format!("rota node utilization {} {name}=MORE", ctx.node)
        }
        Reason::Disabled { by } => format!("rota resource enable {by}"),
        Reason::NotToPromote { by } => format!("rota resource meta {by} target-role="),
        Reason::StopAll => "rota property unset stop-all-resources".into(),
        Reason::Unmanaged { by } => manage_command(by),
        Reason::CloneNode { clone, limit } => {
            format!("rota resource meta {clone} clone-node-max={}", limit + 1)
        }
        Reason::CloneEnough { clone, limit } => {
            format!("rota resource meta {clone} clone-max={}", limit + 1)
        }
        Reason::BetterPromoted { clone, from, .. } => {
            format!("rota resource move {clone} {from} --promoted")
        }
        Reason::Colocation { with, .. } | Reason::GroupMember { with, .. } => {
            format!("rota resource why {with}")
        }
        Reason::Location { .. }
        | Reason::Stickiness
        | Reason::Held
        | Reason::WantedBy { .. }
        | Reason::NodeScore
        | Reason::Unsuitable
        | Reason::Removed
        | Reason::MultiplyActive { .. }
        | Reason::NoQuorum { .. }
        | Reason::Promotion { .. }
        | Reason::NoPromotionScore { .. }
        | Reason::Tie { .. }
        | Reason::Better { .. }
        | Reason::NoNode { .. }
        | Reason::NotRunning
        | Reason::NotPromoted
        | Reason::Unknown
        | Reason::Definition { .. }
        | Reason::Dangling
        | Reason::Recurring { .. }
        | Reason::Fence { .. }
        | Reason::Container { .. }
        | Reason::Other { .. } => return None,
    })
}

fn render_location(
    constraint: &str,
    resource: &str,
    manual: bool,
    rule: Option<&Text>,
    is_negative: bool,
    context: RenderContext<'_>,
) -> String {
    let verb = if is_negative { "keeps" } else { "prefers" };
    let there = match is_negative {
        true if context.node.is_empty() => "away",
        true => "off this node",
        false => "here",
    };
    let of = if resource == context.resource { String::new() } else { format!(" (of {resource})") };
    let left = match manual {
        true if constraint.starts_with("cli-restart-") => {
            ", set by 'resource restart' until it has stopped"
        }
        true => ", left by 'resource move' or 'resource ban'",
        false => "",
    };
    let rule = rule.map_or_else(String::new, |rule| format!(", where {rule}"));
    format!("location {constraint}{of} {verb} it {there}{rule}{left}")
}

fn render_threshold(
    count: i32,
    limit: i32,
    failure: Option<&Failure>,
    expires: Option<i64>,
    context: RenderContext<'_>,
) -> String {
    let count = match count {
        c if c >= score::INF => "it failed fatally".to_owned(),
        1 => "it failed once".to_owned(),
        c => format!("it failed {c} times"),
    };
    let here = if context.node.is_empty() { "" } else { " here" };
    let limit = match limit {
        l if l >= score::INF => String::from(" (fail count INFINITY)"),
        l => format!(", migration-threshold is {l}"),
    };
    let failure = failure.map_or_else(String::new, |f| format!("; {}", f.describe()));
    let expires = expires
        .map_or_else(String::new, |at| format!("; expires at {}", crate::date::date_text(at)));
    format!("{count}{here}{limit}{failure}{expires}")
}

fn render_score_comparison(
    (from, score_from): (&str, i32),
    (to, score_to): (&str, i32),
    differences: &[Text],
) -> String {
    if score_from == score_to {
        let score = score::format_score(score_to);
        return format!("{to} has the same score, {score}, and won the tie");
    }
    let differences = if differences.is_empty() {
        String::new()
    } else {
        format!(": {}", differences.join("; "))
    };
    format!(
        "{to} has score {}, {from} only {}{differences}",
        score::format_score(score_to),
        score::format_score(score_from)
    )
}

fn render_blocked(failure: Option<&Failure>, why: &str) -> String {
    match failure {
        Some(failure) if why.is_empty() => format!("blocked: {}", failure.describe()),
        Some(failure) => format!("blocked because {why}: {}", failure.describe()),
        None => "blocked by a failure".into(),
    }
}

fn render_health(attributes: &[Text], strategy: &str) -> String {
    format!(
        "node health ({strategy}): {}",
        if attributes.is_empty() { "node-health-base".into() } else { attributes.join(", ") }
    )
}

fn render_capacity(required: &[Text], total: &[Text]) -> String {
    format!(
        "not enough capacity left: needs {}, the node has {} in all",
        join_or_none(required),
        join_or_none(total)
    )
}

fn render_preference(constraint: &str, dependent: &str, is_negative: bool) -> String {
    let preference = if is_negative { "prefers other nodes" } else { "prefers this node" };
    let (kind, id) = match ColocationSource::decode(constraint) {
        ColocationSource::Group(id) => ("group", id),
        ColocationSource::Constraint(id) => ("colocation", id),
    };
    format!("{kind} {id}: {dependent}, which is colocated with it, {preference}")
}
