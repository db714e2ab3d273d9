//! Renders the status model in `crm_mon`'s text format.

use rota_cib::constraint::Role;
use rota_types::OpKind;

use super::{
    Bundle, CloneSet, CollectiveInfo, Group, Health, Instance, Node, NodeKind, ResourceStatus,
    StatusTree,
};
use crate::unpack::nodes::compare_names;

/// Selects what the text status includes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DisplayOptions {
    /// Whether to include inactive resources.
    pub inactive: bool,
    /// Whether to list each instance and each part of a replica on its own line.
    pub detail: bool,
    /// Whether to show each resource's node.
    pub places: bool,
    /// Whether to use the wording of Pacemaker 2.1.5, which shows maintenance as unmanaged.
    pub in_old_words: bool,
}

impl DisplayOptions {
    /// All resources, without detail.
    pub const ALL: Self = Self { inactive: true, detail: false, places: true, in_old_words: false };
}

/// A bullet line, indented by two spaces per level.
pub fn bullet_line(depth: usize, text: &str) -> String {
    format!("{}* {text}\n", "  ".repeat(depth))
}

/// The label for a node's type: `Node`, `RemoteNode` or `GuestNode`.
pub const fn node_type_label(node: &Node) -> &'static str {
    match node.sort {
        NodeKind::Member | NodeKind::Ping => "Node",
        NodeKind::Remote => "RemoteNode",
        NodeKind::Guest => "GuestNode",
    }
}

/// A node's state as displayed.
pub fn render_node_state(node: &Node) -> String {
    let text = match node {
        Node { unclean: true, online: true, .. } => "UNCLEAN (online)",
        Node { unclean: true, pending: true, .. } => "UNCLEAN (pending)",
        Node { unclean: true, .. } => "UNCLEAN (offline)",
        Node { pending: true, .. } => "pending",
        Node { standby_by_failure: true, online: true, .. } => "standby (on-fail)",
        Node { standby: true, online: false, .. } => "OFFLINE (standby)",
        Node { standby: true, running: 0, .. } => "standby",
        Node { standby: true, .. } => "standby (with active resources)",
        Node { maintenance: true, online: true, .. } => "maintenance",
        Node { maintenance: true, .. } => "OFFLINE (maintenance)",
        Node { online: true, .. } => "online",
        Node { .. } => "OFFLINE",
    };
    let health = match node.health {
        Health::Red if node.health_counts => " (health is RED)",
        Health::Yellow if node.health_counts => " (health is YELLOW)",
        Health::Red | Health::Yellow | Health::Green => "",
    };
    format!("{text}{health}")
}

/// The node list. Nodes in a special state get their own line, and the others are grouped.
pub fn render_nodes(tree: &StatusTree, depth: usize) -> String {
    const NODE_GROUPS: [(NodeKind, &str, &str); 5] = [
        (NodeKind::Member, "online", "Online"),
        (NodeKind::Member, "OFFLINE", "OFFLINE"),
        (NodeKind::Remote, "online", "RemoteOnline"),
        (NodeKind::Remote, "OFFLINE", "RemoteOFFLINE"),
        (NodeKind::Guest, "online", "GuestOnline"),
    ];
    let mut out = String::new();
    let mut lists: [Vec<&str>; 5] = Default::default();
    for node in tree.nodes.iter().filter(|node| node.sort != NodeKind::Ping) {
        let state = render_node_state(node);
        match NODE_GROUPS.iter().position(|(sort, label, _)| *sort == node.sort && *label == state)
        {
            Some(list) => lists[list].push(&node.name),
            // Omit an offline guest: its container is shown as stopped.
            None if node.sort == NodeKind::Guest && state == "OFFLINE" => {}
            None => out.push_str(&bullet_line(
                depth,
                &format!("{} {}: {state}", node_type_label(node), node.name),
            )),
        }
    }
    for ((_, _, title), names) in NODE_GROUPS.iter().zip(&lists) {
        if !names.is_empty() {
            out.push_str(&bullet_line(depth, &format!("{title}: [ {} ]", names.join(" "))));
        }
    }
    out
}

/// Renders a resource and its descendants.
pub fn render_resource(status: &ResourceStatus, depth: usize, options: DisplayOptions) -> String {
    match status {
        // Omit a guest's connection resource, because the guest node is shown instead.
        ResourceStatus::Primitive(item) if item.connects_guest => String::new(),
        ResourceStatus::Primitive(item) => bullet_line(depth, &render_instance(item, options)),
        ResourceStatus::Group(item) => render_group(item, depth, options),
        ResourceStatus::Clone(item) => render_clone(item, depth, options),
        ResourceStatus::Bundle(item) => render_bundle(item, depth, options),
    }
}

/// Renders the flags of a group, clone or bundle in parentheses, such as ` (promotable, disabled)`.
fn render_flags(
    collective: &CollectiveInfo,
    leading_flags: &[(bool, &'static str)],
    options: DisplayOptions,
) -> String {
    let mut list = leading_flags.to_vec();
    list.push((collective.is_disabled(), "disabled"));
    list.extend(management_flag(collective.maintenance, collective.managed, options));
    let list: Vec<&str> = list.into_iter().filter(|(is, _)| *is).map(|(_, label)| label).collect();
    if list.is_empty() { String::new() } else { format!(" ({})", list.join(", ")) }
}

/// The "maintenance" or "unmanaged" flag, if one applies.
fn management_flag(
    maintenance: bool,
    managed: bool,
    options: DisplayOptions,
) -> Option<(bool, &'static str)> {
    match (maintenance, managed) {
        (true, _) if !options.in_old_words => Some((true, "maintenance")),
        (false, true) => None,
        (_, _) => Some((true, "unmanaged")),
    }
}

fn render_group(group: &Group, depth: usize, options: DisplayOptions) -> String {
    let flags = render_flags(&group.whole, &[], options);
    let mut out = bullet_line(depth, &format!("Resource Group: {}{flags}:", group.whole.id));
    for item in group.members.iter().filter(|item| options.inactive || item.is_active()) {
        out.push_str(&bullet_line(depth + 1, &render_instance(item, options)));
    }
    out
}

/// The node and role of an instance that runs normally and needs no line of its own.
fn healthy_location(instance: &ResourceStatus) -> Option<(&str, Role)> {
    let all = instance.instances();
    let first = all.first()?;
    let is_plain = all.iter().all(|item| {
        !item.failed
            && !item.orphan
            && !item.blocked
            && !item.failure_ignored
            && item.managed
            && item.pending.is_none()
            && item.on_online
            && item.nodes == first.nodes
    });
    let role = all.iter().map(|item| item.role).max()?;
    is_plain.then(|| (first.nodes[0].as_str(), role))
}

fn render_clone(clone: &CloneSet, depth: usize, options: DisplayOptions) -> String {
    let first = [(clone.promotable, "promotable"), (clone.unique, "unique")];
    let flags = render_flags(&clone.whole, &first, options);
    let (id, child) = (&clone.whole.id, &clone.child);
    let mut out = bullet_line(depth, &format!("Clone Set: {id} [{child}]{flags}:"));
    let mut lists: [Vec<&str>; 2] = Default::default();
    for instance in &clone.instances {
        // Instances on an offline guest count as stopped, regardless of the history.
        let is_active =
            instance.instances().iter().any(|item| item.is_active() && !item.on_lost_guest);
        if clone.unique || options.detail {
            if is_active || options.inactive || options.detail {
                out.push_str(&render_resource(instance, depth + 1, options));
            }
        } else if is_active {
            match healthy_location(instance) {
                Some((node, role)) => lists[usize::from(role != Role::Promoted)].push(node),
                None => out.push_str(&render_resource(instance, depth + 1, options)),
            }
        }
    }
    let mut list = |title: &str, names: &[&str]| {
        let mut names = names.to_vec();
        names.sort_by(|a, b| compare_names(a, b));
        if !names.is_empty() {
            out.push_str(&bullet_line(depth + 1, &format!("{title}: [ {} ]", names.join(" "))));
        }
    };
    list("Promoted", &lists[0]);
    list(
        match clone.whole.target_role {
            _ if !clone.promotable => "Started",
            Some(Role::Unpromoted) => "Unpromoted (target-role)",
            _ => "Unpromoted",
        },
        &lists[1],
    );
    // Instances with their own line do not count towards `clone-max` here.
    let has_room = lists[0].len() + lists[1].len() < clone.max;
    if options.inactive && !options.detail && !clone.unique && has_room {
        let names: Vec<&str> = clone.stopped_on.iter().map(|name| name.as_str()).collect();
        let is_disabled = clone.whole.is_disabled();
        list(if is_disabled { "Stopped (disabled)" } else { "Stopped" }, &names);
    }
    out
}

fn render_bundle(bundle: &Bundle, depth: usize, options: DisplayOptions) -> String {
    let set = if bundle.replicas.len() > 1 { " set" } else { "" };
    let flags = render_flags(&bundle.whole, &[(bundle.unique, "unique")], options);
    let (id, image) = (&bundle.whole.id, &bundle.image);
    let mut out = bullet_line(depth, &format!("Container bundle{set}: {id} [{image}]{flags}:"));
    for (number, replica) in bundle.replicas.iter().enumerate() {
        if options.detail {
            out.push_str(&bullet_line(depth + 1, &format!("Replica[{number}]")));
            let parts =
                replica.parts().map(|item| bullet_line(depth + 2, &render_instance(item, options)));
            out.extend(parts);
            continue;
        }
        // Show the bundled instance's state under the replica's name and host.
        let inside = replica.child.as_ref().filter(|_| replica.remote.is_some());
        let mut status = inside.unwrap_or(&replica.container).clone();
        let container = &replica.container;
        status.on_unclean = container.on_unclean;
        let host = container.nodes.first();
        let text = describe_instance(&status, host.map(|host| host.as_str()), options);
        let name = replica.remote.as_ref().map_or(&container.full_id, |remote| &remote.full_id);
        let address = replica.address.as_ref().map(|ip| format!(" ({ip})")).unwrap_or_default();
        out.push_str(&bullet_line(depth + 1, &format!("{name}{address}\t{text}")));
    }
    out
}

/// Renders the status line of a primitive or clone instance.
pub fn render_instance(instance: &Instance, options: DisplayOptions) -> String {
    let location = match instance.nodes.as_slice() {
        [node] if options.places => Some(node.as_str()),
        _ => None,
    };
    let mut text =
        format!("{}\t{}", instance.name(), describe_instance(instance, location, options));
    if options.places && instance.nodes.len() > 1 {
        text.push_str(&format!(" [ {} ]", instance.nodes.join(" ")));
    }
    text
}

fn role_label(instance: &Instance) -> &'static str {
    let task = instance.pending.as_ref().map(|(task, _)| task.as_str());
    match (task, instance.role) {
        _ if instance.failed && instance.role > Role::Unpromoted => "FAILED Promoted",
        _ if instance.failed => "FAILED",
        (Some(task), _) if pending_label(task).is_some() => pending_label(task).unwrap_or_default(),
        (_, role) => role.as_str(),
    }
}

/// The state shown for a pending operation, such as "Starting"; `None` for a monitor.
pub fn pending_label(task: &str) -> Option<&'static str> {
    Some(match OpKind::from_name(task) {
        OpKind::Start => "Starting",
        OpKind::Stop => "Stopping",
        OpKind::Promote => "Promoting",
        OpKind::Demote => "Demoting",
        OpKind::MigrateTo | OpKind::MigrateFrom => "Migrating",
        _ => return None,
    })
}

/// Renders an instance's agent, role, node and flags.
fn describe_instance(
    instance: &Instance,
    location: Option<&str>,
    options: DisplayOptions,
) -> String {
    let role = role_label(instance);
    let orphaned = if instance.orphan { "ORPHANED " } else { "" };
    let mut text = format!("({}):\t {orphaned}{role}", instance.agent);
    let locked = instance.locked_to.as_deref().filter(|_| !instance.is_active());
    // For an inactive resource, show the node of its pending operation.
    let busy = instance.pending.as_ref().filter(|_| !instance.is_active());
    if let Some(node) = location.or(locked).or(busy.map(|(_, node)| node.as_str())) {
        text.push_str(&format!(" {node}"));
    }
    if let Some(error) =
        instance.probe_error.filter(|_| instance.role == Role::Stopped && !instance.failed)
    {
        let error = if options.in_old_words { error.to_lowercase() } else { error.to_owned() };
        text.push_str(&format!(" ({error}) "));
    }
    let is_monitoring = instance
        .pending
        .as_ref()
        .is_some_and(|(task, _)| OpKind::from_name(task) == OpKind::Monitor);
    let is_held = instance.promotable
        && instance.role == Role::Promoted
        && instance.target_role == Some(Role::Unpromoted);
    let flags = [
        (location.is_some() && instance.on_unclean, "UNCLEAN"),
        (location.is_none() && locked.is_some(), "LOCKED"),
        (is_monitoring, "Monitoring"),
        (instance.is_disabled(), "disabled"),
        (is_held, "target-role:Unpromoted"),
        (instance.blocked, "blocked"),
    ];
    let left = management_flag(instance.maintenance, instance.managed, options)
        .filter(|_| !instance.blocked);
    let flags =
        flags.into_iter().chain(left).chain([(instance.failure_ignored, "failure ignored")]);
    let flags: Vec<&str> = flags.filter(|(is, _)| *is).map(|(_, label)| label).collect();
    if !flags.is_empty() {
        text.push_str(&format!(" ({})", flags.join(", ")));
    }
    text
}
