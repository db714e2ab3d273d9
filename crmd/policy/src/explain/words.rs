//! Renders reasons as text, with commands that would change them.

use rota_cib::Text;

use super::encoding::{ColocationSource, UnmanagedBy};
use super::failure::Failure;
use super::reason::{Fact, NodeState, Reason};
use crate::score;

const EXCLUSIVE: &str =
    "only nodes with resource-discovery=exclusive are allowed, and this is not one";
const OPT_IN: &str = "the cluster is opt-in (symmetric-cluster=false) and nothing allows this node";

/// The resource and node being explained.
#[derive(Clone, Copy)]
pub(super) struct About<'a> {
    /// The resource name.
    pub resource: &'a str,
    /// The node name; empty if the reason applies to all nodes.
    pub node: &'a str,
}

impl Fact {
    /// Creates a fact, rendering its text and suggested command.
    pub(super) fn new(reason: Reason, score: Option<i32>, about: About<'_>) -> Self {
        let text = words(&reason, score, about);
        let command = command(&reason, score, about);
        Self { reason, score, decisive: false, text, command, because: Vec::new() }
    }
}

pub(super) fn node_words(node: &str, state: NodeState, why: Option<&str>) -> String {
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
fn whereabouts(node: Option<&Text>, about: About<'_>) -> String {
    match node {
        Some(node) if node == about.node => "is here".to_owned(),
        Some(node) => format!("is on {node}"),
        None => "is not assigned to a node".to_owned(),
    }
}

/// Renders a reason as text.
pub(super) fn words(reason: &Reason, score: Option<i32>, about: About<'_>) -> String {
    let at = |node: &Option<Text>| whereabouts(node.as_ref(), about);
    let against = score.is_some_and(|s| s < 0);
    match reason {
        Reason::Node { node, state, why } => node_words(node, *state, why.as_deref()),
        Reason::Location { constraint, resource, manual, rule } => {
            location(constraint, resource, *manual, rule.as_ref(), against, about)
        }
        Reason::Stickiness => "stickiness: it is active here".into(),
        Reason::Held => "it cannot move: a resource that must stop first is blocked".into(),
        Reason::Colocation { constraint, with, with_role, with_node, score } => {
            let how = company(*score, with_role.as_ref());
            format!("colocation {constraint}: {how} {with}, which {}", at(with_node))
        }
        Reason::GroupMember { group, with, with_node } => {
            format!("group {group}: must be with {with}, which {}", at(with_node))
        }
        Reason::WantedBy { constraint, by } => wanted_by(constraint, by, against),
        Reason::Threshold { count, limit, failure, expires } => {
            threshold(*count, *limit, failure.as_ref(), *expires, about)
        }
        Reason::Failed { failure, consequence } => match failure {
            Some(failure) => format!("{} ({consequence})", failure.words()),
            None => format!("it failed ({consequence})"),
        },
        Reason::Health { attributes, strategy } => health(attributes, strategy),
        Reason::NodeScore => "the node's own score".into(),
        Reason::Exclusive => EXCLUSIVE.into(),
        Reason::OptIn => OPT_IN.into(),
        Reason::Unsuitable => format!("{} cannot run on a node of this kind", about.resource),
        Reason::Locked { node } => format!("locked to {node} until it runs there (shutdown-lock)"),
        Reason::Ticket { constraint, ticket } => {
            format!("ticket {ticket} is not granted here (constraint {constraint})")
        }
        Reason::Utilization { needs, has } => capacity(needs, has),
        Reason::Disabled { by } => format!("it is disabled (target-role=Stopped of {by})"),
        Reason::NotToPromote { by } => {
            format!("the resource may not be promoted (target-role=Unpromoted of {by})")
        }
        Reason::StopAll => "everything is stopped (stop-all-resources)".into(),
        Reason::Removed => "the resource is not configured any more".into(),
        Reason::Unmanaged { by } => unmanaged(by),
        Reason::Blocked { failure, why } => blocked(failure.as_ref(), why),
        Reason::MultiplyActive { nodes } => format!("it is active on {} at once", list(nodes)),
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
            score::text(*score_to),
            score::text(*score_from)
        ),
        Reason::Tie { by } => format!("equal scores; {by}"),
        Reason::Better { from, score_from, to, score_to, by } => {
            better((from, *score_from), (to, *score_to), by)
        }
        Reason::NoNode { nodes } if nodes.is_empty() => "no node is available for it".into(),
        Reason::NoNode { nodes } => format!("no node can run it: {}", nodes.join("; ")),
        Reason::NotRunning => "it is enabled but not running".into(),
        Reason::NotPromoted => "the resource is due to be promoted".into(),
        Reason::Unknown => "it has not been probed there yet".into(),
        Reason::Definition { resource, changes } if changes.is_empty() => {
            format!("definition change of {resource}")
        }
        Reason::Definition { resource, changes } => {
            format!("definition change of {resource}: {}", changes.join(", "))
        }
        Reason::Dangling => "a live migration was interrupted".into(),
        Reason::Recurring { why } => why.to_string(),
        Reason::Fence { node, why } => format!("{node} must be fenced: {why}"),
        Reason::Container { container } => format!("its container {container} is restarted"),
        Reason::Other { words } => words.to_string(),
    }
}

/// The phrase that precedes a primary's name, such as "must be with the promoted".
fn company(score: i32, role: Option<&Text>) -> String {
    let how = if score < 0 { "apart from" } else { "with" };
    let must = if score.abs() >= score::INF { "must be" } else { "prefers to be" };
    let role = role.map(|role| format!(" the {role}")).unwrap_or_default();
    format!("{must} {how}{role}")
}

fn unmanaged(by: &str) -> String {
    match UnmanagedBy::decode(by) {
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

fn list(parts: &[Text]) -> String {
    if parts.is_empty() { "none".into() } else { parts.join(", ") }
}

/// The command after which the cluster acts on an unmanaged resource again.
fn manage_command(by: &str) -> String {
    match UnmanagedBy::decode(by) {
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

/// The command that would change it, if there is one. Never a higher `promoted-max`: most services lose data with
/// two masters.
pub(super) fn command(reason: &Reason, score: Option<i32>, about: About<'_>) -> Option<String> {
    let resource = about.resource;
    Some(match reason {
        Reason::Node { node, state, .. } => return node_command(node, *state),
        Reason::Location { resource, manual: true, .. } => {
            format!("rota resource clear {resource}")
        }
        Reason::Location { constraint, .. } if score.is_some_and(|s| s < 0) => {
            format!("rota constraint delete {constraint}")
        }
        Reason::Threshold { .. } => format!("rota resource cleanup {resource} node={}", about.node),
        Reason::Failed { failure, .. } | Reason::Blocked { failure, .. } => match failure {
            Some(failure) => {
                format!("rota resource cleanup {} node={}", failure.resource, failure.node)
            }
            None => format!("rota resource cleanup {resource}"),
        },
        Reason::Health { attributes, .. } => {
            let name = attributes.first()?.split('=').next()?.to_owned();
            format!("rota node attribute {} '{name}=green'", about.node)
        }
        Reason::OptIn | Reason::Exclusive => {
            format!("rota constraint location {resource} prefers {}=0", about.node)
        }
        Reason::Locked { node } => format!("rota resource refresh {resource} node={node}"),
        Reason::Ticket { ticket, .. } => {
            format!("rota compat crm_ticket --ticket {ticket} --grant --force")
        }
        Reason::Utilization { needs, .. } => {
            let name = needs.first().and_then(|n| n.split('=').next()).unwrap_or("NAME");
            format!("rota node utilization {} {name}=MORE", about.node)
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

fn location(
    constraint: &str,
    resource: &str,
    manual: bool,
    rule: Option<&Text>,
    against: bool,
    about: About<'_>,
) -> String {
    let verb = if against { "keeps" } else { "prefers" };
    let there = match against {
        true if about.node.is_empty() => "away",
        true => "off this node",
        false => "here",
    };
    let of = if resource == about.resource { String::new() } else { format!(" (of {resource})") };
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

fn threshold(
    count: i32,
    limit: i32,
    failure: Option<&Failure>,
    expires: Option<i64>,
    about: About<'_>,
) -> String {
    let count = match count {
        c if c >= score::INF => "it failed fatally".to_owned(),
        1 => "it failed once".to_owned(),
        c => format!("it failed {c} times"),
    };
    let here = if about.node.is_empty() { "" } else { " here" };
    let limit = match limit {
        l if l >= score::INF => String::from(" (fail count INFINITY)"),
        l => format!(", migration-threshold is {l}"),
    };
    let failure = failure.map_or_else(String::new, |f| format!("; {}", f.words()));
    let expires = expires
        .map_or_else(String::new, |at| format!("; expires at {}", crate::date::date_text(at)));
    format!("{count}{here}{limit}{failure}{expires}")
}

fn better((from, score_from): (&str, i32), (to, score_to): (&str, i32), by: &[Text]) -> String {
    if score_from == score_to {
        let score = score::text(score_to);
        return format!("{to} has the same score, {score}, and won the tie");
    }
    let by = if by.is_empty() { String::new() } else { format!(": {}", by.join("; ")) };
    format!("{to} has score {}, {from} only {}{by}", score::text(score_to), score::text(score_from))
}

fn blocked(failure: Option<&Failure>, why: &str) -> String {
    match failure {
        Some(failure) if why.is_empty() => format!("blocked: {}", failure.words()),
        Some(failure) => format!("blocked because {why}: {}", failure.words()),
        None => "blocked by a failure".into(),
    }
}

fn health(attributes: &[Text], strategy: &str) -> String {
    format!(
        "node health ({strategy}): {}",
        if attributes.is_empty() { "node-health-base".into() } else { attributes.join(", ") }
    )
}

fn capacity(needs: &[Text], has: &[Text]) -> String {
    format!("not enough capacity left: needs {}, the node has {} in all", list(needs), list(has))
}

fn wanted_by(constraint: &str, by: &str, against: bool) -> String {
    let wish = if against { "prefers other nodes" } else { "prefers this node" };
    let (kind, id) = match ColocationSource::decode(constraint) {
        ColocationSource::Group(id) => ("group", id),
        ColocationSource::Constraint(id) => ("colocation", id),
    };
    format!("{kind} {id}: {by}, which is colocated with it, {wish}")
}
