//! Nodes and resources as XML.

use rota_policy::picture::{Bundle, CloneSet, Group, Health, Sort, Whole, text::doing};

use super::super::{Wanted, text::here};
use super::truth;
use crate::view::{Instance, Node, Shown, View};
use rota_tree::{Element, element};

pub(super) fn nodes(view: &View, wanted: &Wanted) -> Element {
    let mut nodes = element("nodes", &[]);
    nodes.children = view.picture.nodes.iter().map(|node| one_node(view, node, wanted)).collect();
    nodes
}

fn one_node(view: &View, node: &Node, wanted: &Wanted) -> Element {
    let health = match node.health {
        Health::Green => "green",
        Health::Yellow => "yellow",
        Health::Red => "red",
    };
    let kind = match node.sort {
        Sort::Member => "member",
        Sort::Remote | Sort::Guest => "remote",
        Sort::Ping => "ping",
    };
    let mut shown = element(
        "node",
        &[
            ("name", &node.name),
            ("id", &node.id),
            ("online", truth(node.online)),
            ("standby", truth(node.standby)),
            ("standby_onfail", truth(node.standby_by_failure)),
            ("maintenance", truth(node.maintenance)),
            ("pending", truth(node.pending)),
            ("unclean", truth(node.unclean)),
            ("health", health),
        ],
    );
    if let Some(feature_set) = view.feature_set(node) {
        shown.set("feature_set", &feature_set);
    }
    shown.set("shutdown", truth(node.shutdown));
    shown.set("expected_up", truth(node.expected_up && !node.shutdown));
    shown.set("is_dc", truth(view.is_dc(node)));
    shown.set("resources_running", &node.running.to_string());
    shown.set("type", kind);
    if let Some((container, _)) = &node.container {
        shown.set("id_as_resource", container);
    }
    if wanted.by_node {
        shown.children = here(view, node).into_iter().map(|one| instance(view, one)).collect();
    }
    shown
}

fn instance(view: &View, one: &Instance) -> Element {
    let task = one.pending.as_ref().map(|(task, _)| task.as_str());
    let role = task.and_then(doing).unwrap_or(one.role.as_str());
    let mut shown =
        element("resource", &[("id", one.name()), ("resource_agent", &one.agent), ("role", role)]);
    if let Some(target) = one.target_role {
        shown.set("target_role", target.as_str());
    }
    for (name, value) in [
        ("active", one.is_active()),
        ("orphaned", one.orphan),
        ("blocked", one.blocked),
        ("managed", one.managed),
        ("failed", one.failed),
        ("failure_ignored", one.failure_ignored),
    ] {
        shown.set(name, truth(value));
    }
    shown.set("nodes_running_on", &one.nodes.len().to_string());
    if task == Some("monitor") {
        shown.set("pending", "Monitoring");
    }
    for name in &one.nodes {
        let node = view.node(name);
        let id = node.map_or("", |node| node.id.as_str());
        let cached = truth(node.is_some_and(|node| node.online));
        shown.children.push(element("node", &[("name", name), ("id", id), ("cached", cached)]));
    }
    shown
}

/// The attributes that all collective resources have.
fn set_whole(shown: &mut Element, whole: &Whole) {
    shown.set("managed", truth(whole.managed));
    shown.set("disabled", truth(whole.is_disabled()));
}

fn group(view: &View, group: &Group) -> Element {
    let number = group.members.len().to_string();
    let mut shown = element("group", &[("id", &group.whole.id), ("number_resources", &number)]);
    set_whole(&mut shown, &group.whole);
    shown.children = group.members.iter().map(|one| instance(view, one)).collect();
    shown
}

fn clone(view: &View, clone: &CloneSet, wanted: &Wanted) -> Element {
    let mut shown = element(
        "clone",
        &[
            ("id", &clone.whole.id),
            ("multi_state", truth(clone.promotable)),
            ("unique", truth(clone.unique)),
        ],
    );
    set_whole(&mut shown, &clone.whole);
    shown.set("failed", "false");
    shown.set("failure_ignored", "false");
    if let Some(target) = clone.whole.target_role {
        shown.set("target_role", target.as_str());
    }
    let each = clone.instances.iter().filter(|one| wanted.inactive || one.is_active());
    shown.children = each.map(|one| resource(view, one, wanted)).collect();
    shown
}

fn bundle(view: &View, bundle: &Bundle) -> Element {
    let mut shown = element(
        "bundle",
        &[
            ("id", &bundle.whole.id),
            ("type", &bundle.kind),
            ("image", &bundle.image),
            ("unique", truth(bundle.unique)),
            ("managed", truth(bundle.whole.managed)),
            ("failed", "false"),
        ],
    );
    for (number, replica) in bundle.replicas.iter().enumerate() {
        let mut one = element("replica", &[("id", &number.to_string())]);
        one.children = replica.parts().map(|part| instance(view, part)).collect();
        shown.children.push(one);
    }
    shown
}

fn resource(view: &View, shown: &Shown, wanted: &Wanted) -> Element {
    match shown {
        Shown::Primitive(one) => instance(view, one),
        Shown::Group(one) => group(view, one),
        Shown::Clone(one) => clone(view, one, wanted),
        Shown::Bundle(one) => bundle(view, one),
    }
}

/// The `resources` element.
pub fn resources(view: &View, wanted: &Wanted) -> Option<Element> {
    let mut all = element("resources", &[]);
    // When grouped by node, active resources are already listed there.
    let is_told = |shown: &&Shown| match shown.is_active() {
        true => !wanted.by_node,
        false => wanted.inactive,
    };
    let told = view.picture.resources.iter().filter(is_told);
    all.children = told.map(|shown| resource(view, shown, wanted)).collect();
    Some(all).filter(|all| !all.children.is_empty())
}
