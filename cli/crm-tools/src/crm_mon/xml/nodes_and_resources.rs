//! Nodes and resources as XML.

use rota_client::status_view::{Instance, Node, ResourceStatus, StatusView};
use rota_scheduler::status_tree::{
    Bundle, CloneSet, CollectiveInfo, Group, Health, NodeKind, text::pending_label,
};

use super::super::{MonitorOptions, text::instances_on_node};
use super::bool_str;
use rota_cib::dom::{Element, element};

pub(super) fn nodes_element(view: &StatusView, display: &MonitorOptions) -> Element {
    let mut nodes = element("nodes", &[]);
    nodes.children =
        view.snapshot.nodes.iter().map(|node| node_element(view, node, display)).collect();
    nodes
}

fn node_element(view: &StatusView, node: &Node, display: &MonitorOptions) -> Element {
    let health = match node.health {
        Health::Green => "green",
        Health::Yellow => "yellow",
        Health::Red => "red",
    };
    let kind = match node.sort {
        NodeKind::Member => "member",
        NodeKind::Remote | NodeKind::Guest => "remote",
        NodeKind::Ping => "ping",
    };
    let mut xml = element(
        "node",
        &[
            ("name", &node.name),
            ("id", &node.id),
            ("online", bool_str(node.online)),
            ("standby", bool_str(node.standby)),
            ("standby_onfail", bool_str(node.standby_by_failure)),
            ("maintenance", bool_str(node.maintenance)),
            ("pending", bool_str(node.pending)),
            ("unclean", bool_str(node.unclean)),
            ("health", health),
        ],
    );
    if let Some(feature_set) = view.feature_set(node) {
        xml.set("feature_set", &feature_set);
    }
    xml.set("shutdown", bool_str(node.shutdown));
    xml.set("expected_up", bool_str(node.expected_up && !node.shutdown));
    xml.set("is_dc", bool_str(view.is_dc(node)));
    xml.set("resources_running", &node.running.to_string());
    xml.set("type", kind);
    if let Some((container, _)) = &node.container {
        xml.set("id_as_resource", container);
    }
    if display.group_by_node {
        xml.children = instances_on_node(view, node)
            .into_iter()
            .map(|one| instance_element(view, one))
            .collect();
    }
    xml
}

fn instance_element(view: &StatusView, instance: &Instance) -> Element {
    let task = instance.pending.as_ref().map(|(task, _)| task.as_str());
    let role = task.and_then(pending_label).unwrap_or(instance.role.as_str());
    let mut xml = element(
        "resource",
        &[("id", instance.name()), ("resource_agent", &instance.agent), ("role", role)],
    );
    if let Some(target) = instance.target_role {
        xml.set("target_role", target.as_str());
    }
    for (name, value) in [
        ("active", instance.is_active()),
        ("orphaned", instance.orphan),
        ("blocked", instance.blocked),
        ("managed", instance.managed),
        ("failed", instance.failed),
        ("failure_ignored", instance.failure_ignored),
    ] {
        xml.set(name, bool_str(value));
    }
    xml.set("nodes_running_on", &instance.nodes.len().to_string());
    if task == Some("monitor") {
        xml.set("pending", "Monitoring");
    }
    for name in &instance.nodes {
        let node = view.node(name);
        let id = node.map_or("", |node| node.id.as_str());
        let cached = bool_str(node.is_some_and(|node| node.online));
        xml.children.push(element("node", &[("name", name), ("id", id), ("cached", cached)]));
    }
    xml
}

/// Sets the `managed` and `disabled` attributes on the element of a group or clone.
fn set_collective_attributes(xml: &mut Element, collective: &CollectiveInfo) {
    xml.set("managed", bool_str(collective.managed));
    xml.set("disabled", bool_str(collective.is_disabled()));
}

fn group_element(view: &StatusView, group: &Group) -> Element {
    let number = group.members.len().to_string();
    let mut xml = element("group", &[("id", &group.whole.id), ("number_resources", &number)]);
    set_collective_attributes(&mut xml, &group.whole);
    xml.children = group.members.iter().map(|one| instance_element(view, one)).collect();
    xml
}

fn clone_element(view: &StatusView, clone: &CloneSet, display: &MonitorOptions) -> Element {
    let mut xml = element(
        "clone",
        &[
            ("id", &clone.whole.id),
            ("multi_state", bool_str(clone.promotable)),
            ("unique", bool_str(clone.unique)),
        ],
    );
    set_collective_attributes(&mut xml, &clone.whole);
    xml.set("failed", "false");
    xml.set("failure_ignored", "false");
    if let Some(target) = clone.whole.target_role {
        xml.set("target_role", target.as_str());
    }
    let each = clone.instances.iter().filter(|one| display.show_inactive || one.is_active());
    xml.children = each.map(|one| resource_element(view, one, display)).collect();
    xml
}

fn bundle_element(view: &StatusView, bundle: &Bundle) -> Element {
    let mut xml = element(
        "bundle",
        &[
            ("id", &bundle.whole.id),
            ("type", &bundle.kind),
            ("image", &bundle.image),
            ("unique", bool_str(bundle.unique)),
            ("managed", bool_str(bundle.whole.managed)),
            ("failed", "false"),
        ],
    );
    for (number, replica) in bundle.replicas.iter().enumerate() {
        let mut one = element("replica", &[("id", &number.to_string())]);
        one.children = replica.parts().map(|part| instance_element(view, part)).collect();
        xml.children.push(one);
    }
    xml
}

fn resource_element(
    view: &StatusView,
    resource: &ResourceStatus,
    display: &MonitorOptions,
) -> Element {
    match resource {
        ResourceStatus::Primitive(one) => instance_element(view, one),
        ResourceStatus::Group(one) => group_element(view, one),
        ResourceStatus::Clone(one) => clone_element(view, one, display),
        ResourceStatus::Bundle(one) => bundle_element(view, one),
    }
}

/// The `resources` element.
pub fn resources_element(view: &StatusView, display: &MonitorOptions) -> Option<Element> {
    let mut all = element("resources", &[]);
    // When grouping by node, omit active resources, which are already listed under their nodes.
    let is_listed = |status: &&ResourceStatus| match status.is_active() {
        true => !display.group_by_node,
        false => display.show_inactive,
    };
    let listed = view.snapshot.resources.iter().filter(is_listed);
    all.children = listed.map(|status| resource_element(view, status, display)).collect();
    Some(all).filter(|all| !all.children.is_empty())
}
