//! State descriptions shared by `status` and `monitor`.

use rota_client::output::Colour;
use rota_status::{NodeCondition, NodeReport, ResourceReport, Status, problems};
use rota_types::NodeName;

/// The cluster's name, quorum and DC.
pub fn render_headline(report: &Status) -> String {
    let dc = report.dc.as_ref().map_or("none", |name| name.as_str());
    let quorum = if report.quorum { "has quorum" } else { "WITHOUT quorum" };
    let unfenced = match report.lacks_fence_device && !report.resources.is_empty() {
        true => "; NO RECOVERY without a fence device or watchdogs",
        false => "",
    };
    format!("Cluster {} seen from {}: {quorum}, DC is {dc}{unfenced}", report.cluster, report.via)
}

/// Node and resource totals, which show at a glance whether a large cluster is healthy.
pub(crate) fn format_totals(report: &Status) -> String {
    let online = report.nodes.iter().filter(|node| node.is_healthy()).count();
    let all = report.resources.len();
    let absent = report.absent_nodes();
    let active = report.resources.iter().filter(|one| one.is_active(&absent)).count();
    let disabled = report.resources.iter().filter(|one| problems::is_disabled(one)).count();
    let disabled = if disabled == 0 { String::new() } else { format!(", {disabled} disabled") };
    let nodes = report.nodes.len();
    // Count standby and maintenance nodes separately, so that they do not appear to be offline.
    let count_in_state = |state: NodeCondition, keyword: &str| {
        let count = report.nodes.iter().filter(|it| it.state == state && !it.is_healthy()).count();
        if count == 0 { String::new() } else { format!(", {count} in {keyword}") }
    };
    let inactive = count_in_state(NodeCondition::Standby, "standby")
        + &count_in_state(NodeCondition::Maintenance, "maintenance");
    let remotes = match report.remotes.len() {
        0 => String::new(),
        all => format!(
            ", {} of {all} remote nodes online",
            report.remotes.iter().filter(|it| it.node.is_healthy()).count()
        ),
    };
    format!(
        "{online} of {nodes} nodes online{inactive}{remotes}, {active} of {all} resources active{disabled}"
    )
}

/// A node's state.
pub fn describe_node(node: &NodeReport) -> String {
    let state = match node.state {
        NodeCondition::Standby if node.witness => {
            return "witness".to_owned() + no_vote_suffix(node);
        }
        NodeCondition::Online => "online",
        NodeCondition::Standby => "standby",
        NodeCondition::Maintenance => "maintenance",
        NodeCondition::Pending => "connected, not yet a member",
        NodeCondition::Unclean => "UNCLEAN",
        NodeCondition::Offline => "offline",
    };
    let witness = if node.witness { " (witness)" } else { "" };
    let watchdog =
        node.watchdog_s.map(|seconds| format!(" (watchdog {seconds} s)")).unwrap_or_default();
    format!("{state}{witness}{}{watchdog}", no_vote_suffix(node))
}

fn no_vote_suffix(node: &NodeReport) -> &'static str {
    if node.votes { "" } else { " (no vote)" }
}

/// A resource's state and nodes.
pub fn describe_resource(resource: &ResourceReport, nodes: &[NodeReport]) -> String {
    describe_resource_with(resource, nodes, false)
}

/// Like [`describe_resource`], but does not call a resource stopped that may be running on an unknown node.
pub(crate) fn describe_resource_with(
    resource: &ResourceReport,
    nodes: &[NodeReport],
    is_unknown: bool,
) -> String {
    let mark = |name: &NodeName| match nodes.iter().find(|n| n.name == *name).map(|n| n.state) {
        Some(NodeCondition::Unclean) => " (UNCLEAN)",
        // The resource's state was recorded during an earlier incarnation of the node.
        Some(state) if !state.is_member() => " (before it went offline)",
        _ => "",
    };
    let role = if is_unknown { "Unknown" } else { &resource.role };
    let mut state = resource.pending_state.as_deref().unwrap_or(role).to_owned();
    for name in &resource.nodes {
        state += &format!(" {name}{}", mark(name));
    }
    for (applies, keyword) in [
        (resource.failed, "FAILED"),
        (resource.blocked, "blocked"),
        (!resource.managed, "unmanaged"),
    ] {
        if applies {
            state += &format!(" ({keyword})");
        }
    }
    state
}

pub(super) fn node_colour(node: &NodeReport) -> Option<Colour> {
    match node.state {
        NodeCondition::Unclean => Some(Colour::Red),
        _ => (!node.is_healthy()).then_some(Colour::Yellow),
    }
}

pub(super) fn resource_colour(resource: &ResourceReport, absent: &[NodeReport]) -> Option<Colour> {
    let is_unclean =
        |it: &NodeReport| it.state == NodeCondition::Unclean && resource.nodes.contains(&it.name);
    if resource.failed || resource.blocked || absent.iter().any(is_unclean) {
        return Some(Colour::Red);
    }
    (!resource.managed || !resource.is_active(absent)).then_some(Colour::Yellow)
}

#[cfg(test)]
mod tests {
    use rota_status::{NodeCondition, NodeReport, ResourceReport};

    use super::describe_resource;

    #[test]
    fn resource_of_an_earlier_incarnation_is_marked() {
        let node = |state| NodeReport {
            id: 1,
            name: "n1".into(),
            state,
            votes: true,
            incarnation: None,
            witness: false,
            watchdog_s: None,
        };
        let vip = ResourceReport {
            id: "vip".into(),
            agent: "ocf:heartbeat:Dummy".into(),
            parents: Vec::new(),
            role: "Started".into(),
            nodes: vec!["n1".into()],
            pending_state: None,
            failed: false,
            managed: true,
            blocked: false,
            disabled: false,
            why: None,
        };
        assert_eq!(describe_resource(&vip, &[node(NodeCondition::Online)]), "Started n1");
        let marked = describe_resource(&vip, &[node(NodeCondition::Pending)]);
        assert_eq!(marked, "Started n1 (before it went offline)");
    }
}
