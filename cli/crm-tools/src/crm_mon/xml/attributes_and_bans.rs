//! Node attributes, tickets and bans as XML.

use rota_cib::Text;
use rota_cib::constraint::Constraint;
use rota_client::host::clock::ctime;
use rota_client::status_view::{Node, ResourceStatus, StatusView};

use super::bool_str;
use rota_cib::dom::{Element, element};

/// A node's attributes for display, sorted by name.
pub fn visible_attributes(view: &StatusView, node: &Node) -> Vec<(Text, Text)> {
    let states = view.cib.status.nodes.iter().filter(|state| state.id == node.id);
    let entries = view.cib.config.nodes.iter().filter(|entry| entry.id == node.id);
    let sets = states.flat_map(|s| &s.attributes).chain(entries.flat_map(|e| &e.attributes));
    let mut found: Vec<(Text, Text)> = Vec::new();
    for pair in sets.flat_map(|set| &set.pairs) {
        let (Some(name), Some(value)) = (&pair.name, &pair.value) else { continue };
        let is_internal = name.starts_with("fail-count-")
            || name.starts_with("last-failure-")
            || name.starts_with('#')
            || ["standby", "terminate", "probe_complete", "shutdown"].contains(&name.as_str());
        if !is_internal && !found.iter().any(|(known, _)| known == name) {
            found.push((name.clone(), value.clone()));
        }
    }
    found.sort();
    found
}

/// The value of a connectivity attribute when all hosts answer, if a ping resource on the node maintains it.
pub fn expected_connectivity(view: &StatusView, node: &Node, attribute: &str) -> Option<i64> {
    let is_ping = |agent: &str| agent.ends_with(":ping") || agent.ends_with(":pingd");
    let mut pings =
        view.instances().filter(|it| is_ping(&it.agent) && it.nodes.contains(&node.name));
    pings.find_map(|instance| {
        let id = rota_types::strip_instance_suffix(&instance.id);
        let sets = &view.cib.config.all_primitives().find(|it| it.id == id)?.parameters;
        let parameter = |name| sets.iter().find_map(|set| set.get(name)).map(Text::as_str);
        let hosts = parameter("host_list").unwrap_or_default().split_whitespace().count();
        let multiplier: i64 = parameter("multiplier").and_then(|it| it.parse().ok()).unwrap_or(1);
        let expected = multiplier.saturating_mul(hosts.try_into().ok()?);
        (parameter("name").unwrap_or("pingd") == attribute).then_some(expected)
    })
}

pub(super) fn attributes_element(view: &StatusView) -> Option<Element> {
    let mut section = element("node_attributes", &[]);
    for node in view.snapshot.nodes.iter().filter(|node| node.online) {
        let found = visible_attributes(view, node);
        if found.is_empty() {
            continue;
        }
        let mut shown = element("node", &[("name", &node.name)]);
        let each = |(name, value): &(Text, Text)| {
            let mut attribute = element("attribute", &[("name", name), ("value", value)]);
            if let Some(expected) = expected_connectivity(view, node, name) {
                attribute.set("expected", &expected.to_string());
            }
            attribute
        };
        shown.children = found.iter().map(each).collect();
        section.children.push(shown);
    }
    Some(section).filter(|section| !section.children.is_empty())
}

pub(super) fn tickets_element(view: &StatusView) -> Option<Element> {
    let mut section = element("tickets", &[]);
    for ticket in &view.cib.status.tickets {
        let status = if ticket.granted == Some(true) { "granted" } else { "revoked" };
        let standby = bool_str(ticket.standby == Some(true));
        let mut shown =
            element("ticket", &[("id", &ticket.id), ("status", status), ("standby", standby)]);
        if let Some(at) = ticket.last_granted.as_ref().and_then(|at| at.parse().ok()) {
            shown.set("last-granted", &ctime(at));
        }
        section.children.push(shown);
    }
    Some(section).filter(|section| !section.children.is_empty())
}

pub(super) fn bans_element(view: &StatusView) -> Option<Element> {
    let mut section = element("bans", &[]);
    for ban in negative_locations(view) {
        let promoted = bool_str(ban.promoted_only);
        section.children.push(element(
            "ban",
            &[
                ("id", &ban.id),
                ("resource", &ban.resource),
                ("node", &ban.node),
                ("weight", &ban.weight.to_string()),
                ("promoted-only", promoted),
                ("master_only", promoted),
            ],
        ));
    }
    Some(section).filter(|section| !section.children.is_empty())
}

/// A constraint that keeps a resource off a node.
pub struct Ban {
    /// The id of the location constraint.
    pub id: Text,
    /// The id of the banned resource.
    pub resource: Text,
    /// The node that the resource is banned from.
    pub node: Text,
    /// The constraint's score, which is negative.
    pub weight: i32,
    /// Whether the ban applies only to the promoted role.
    pub promoted_only: bool,
}

/// Constraints with a negative score for a node.
pub fn negative_locations(view: &StatusView) -> Vec<Ban> {
    let mut bans = Vec::new();
    for constraint in &view.cib.config.constraints {
        let Constraint::Location(location) = constraint else { continue };
        let (Some(resource), Some(node), Some(score)) =
            (&location.rsc, &location.node, location.score)
        else {
            continue;
        };
        let is_configured = view.cib.config.nodes.iter().any(|known| known.uname == *node);
        if score.value() >= 0 || view.node(node).is_none() && !is_configured {
            continue;
        }
        // A ban on a cloned resource applies to its clone.
        let clones = view.snapshot.resources.iter().find_map(|shown| match shown {
            ResourceStatus::Clone(clone) if clone.child == *resource => Some(&clone.whole.id),
            _ => None,
        });
        bans.push(Ban {
            id: location.id.clone(),
            resource: clones.unwrap_or(resource).clone(),
            node: node.clone(),
            weight: score.value(),
            promoted_only: location.role == Some(rota_cib::constraint::Role::Promoted),
        });
    }
    bans
}
