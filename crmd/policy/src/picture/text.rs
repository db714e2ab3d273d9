//! Renders the status model in `crm_mon`'s text format.

use rota_cib::constraint::Role;
use rota_ids::OpKind;

use super::{Bundle, CloneSet, Group, Health, Instance, Node, Picture, Shown, Sort, Whole};
use crate::read::nodes::by_name;

/// How much is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Show {
    /// Whether to include inactive resources.
    pub inactive: bool,
    /// Whether to list each instance and each part of a replica on its own line.
    pub detail: bool,
    /// Whether to show each resource's node.
    pub places: bool,
    /// Whether to use the wording of Pacemaker 2.1.5, which shows maintenance as unmanaged.
    pub in_old_words: bool,
}

impl Show {
    /// All resources, without detail.
    pub const ALL: Self = Self { inactive: true, detail: false, places: true, in_old_words: false };
}

/// A bullet line, indented by two spaces per level.
pub fn line(depth: usize, text: &str) -> String {
    format!("{}* {text}\n", "  ".repeat(depth))
}

/// What kind of node it is, as displays call it.
pub const fn title(node: &Node) -> &'static str {
    match node.sort {
        Sort::Member | Sort::Ping => "Node",
        Sort::Remote => "RemoteNode",
        Sort::Guest => "GuestNode",
    }
}

/// A node's state as displayed.
pub fn state(node: &Node) -> String {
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
pub fn nodes(picture: &Picture, depth: usize) -> String {
    const LISTS: [(Sort, &str, &str); 5] = [
        (Sort::Member, "online", "Online"),
        (Sort::Member, "OFFLINE", "OFFLINE"),
        (Sort::Remote, "online", "RemoteOnline"),
        (Sort::Remote, "OFFLINE", "RemoteOFFLINE"),
        (Sort::Guest, "online", "GuestOnline"),
    ];
    let mut out = String::new();
    let mut lists: [Vec<&str>; 5] = Default::default();
    for node in picture.nodes.iter().filter(|node| node.sort != Sort::Ping) {
        let state = state(node);
        match LISTS.iter().position(|(sort, word, _)| *sort == node.sort && *word == state) {
            Some(list) => lists[list].push(&node.name),
            // Omit an offline guest: its container is shown as stopped.
            None if node.sort == Sort::Guest && state == "OFFLINE" => {}
            None => out.push_str(&line(depth, &format!("{} {}: {state}", title(node), node.name))),
        }
    }
    for ((_, _, title), names) in LISTS.iter().zip(&lists) {
        if !names.is_empty() {
            out.push_str(&line(depth, &format!("{title}: [ {} ]", names.join(" "))));
        }
    }
    out
}

/// Renders a resource and its descendants.
pub fn resource(shown: &Shown, depth: usize, show: Show) -> String {
    match shown {
        // A guest's connection is shown as the guest.
        Shown::Primitive(one) if one.connects_guest => String::new(),
        Shown::Primitive(one) => line(depth, &instance(one, show)),
        Shown::Group(one) => group(one, depth, show),
        Shown::Clone(one) => clone(one, depth, show),
        Shown::Bundle(one) => bundle(one, depth, show),
    }
}

/// Flags of a collective resource in parentheses.
fn flags(whole: &Whole, first: &[(bool, &'static str)], show: Show) -> String {
    let mut list = first.to_vec();
    list.push((whole.is_disabled(), "disabled"));
    list.extend(hands_off(whole.maintenance, whole.managed, show));
    let list: Vec<&str> = list.into_iter().filter(|(is, _)| *is).map(|(_, word)| word).collect();
    if list.is_empty() { String::new() } else { format!(" ({})", list.join(", ")) }
}

/// The "maintenance" or "unmanaged" flag, if one applies.
fn hands_off(maintenance: bool, managed: bool, show: Show) -> Option<(bool, &'static str)> {
    match (maintenance, managed) {
        (true, _) if !show.in_old_words => Some((true, "maintenance")),
        (false, true) => None,
        (_, _) => Some((true, "unmanaged")),
    }
}

fn group(group: &Group, depth: usize, show: Show) -> String {
    let flags = flags(&group.whole, &[], show);
    let mut out = line(depth, &format!("Resource Group: {}{flags}:", group.whole.id));
    for one in group.members.iter().filter(|one| show.inactive || one.is_active()) {
        out.push_str(&line(depth + 1, &instance(one, show)));
    }
    out
}

/// The node and role of an instance that runs normally and needs no line of its own.
fn plain(instance: &Shown) -> Option<(&str, Role)> {
    let all = instance.instances();
    let first = all.first()?;
    let is_plain = all.iter().all(|one| {
        !one.failed
            && !one.orphan
            && !one.blocked
            && !one.failure_ignored
            && one.managed
            && one.pending.is_none()
            && one.on_online
            && one.nodes == first.nodes
    });
    let role = all.iter().map(|one| one.role).max()?;
    is_plain.then(|| (first.nodes[0].as_str(), role))
}

fn clone(clone: &CloneSet, depth: usize, show: Show) -> String {
    let first = [(clone.promotable, "promotable"), (clone.unique, "unique")];
    let flags = flags(&clone.whole, &first, show);
    let (id, child) = (&clone.whole.id, &clone.child);
    let mut out = line(depth, &format!("Clone Set: {id} [{child}]{flags}:"));
    let mut lists: [Vec<&str>; 2] = Default::default();
    for instance in &clone.instances {
        // Instances on an offline guest count as stopped, regardless of the history.
        let is_active =
            instance.instances().iter().any(|one| one.is_active() && !one.on_lost_guest);
        if clone.unique || show.detail {
            if is_active || show.inactive || show.detail {
                out.push_str(&resource(instance, depth + 1, show));
            }
        } else if is_active {
            match plain(instance) {
                Some((node, role)) => lists[usize::from(role != Role::Promoted)].push(node),
                None => out.push_str(&resource(instance, depth + 1, show)),
            }
        }
    }
    let mut list = |title: &str, names: &[&str]| {
        let mut names = names.to_vec();
        names.sort_by(|a, b| by_name(a, b));
        if !names.is_empty() {
            out.push_str(&line(depth + 1, &format!("{title}: [ {} ]", names.join(" "))));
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
    if show.inactive && !show.detail && !clone.unique && has_room {
        let names: Vec<&str> = clone.stopped_on.iter().map(|name| name.as_str()).collect();
        let is_disabled = clone.whole.is_disabled();
        list(if is_disabled { "Stopped (disabled)" } else { "Stopped" }, &names);
    }
    out
}

fn bundle(bundle: &Bundle, depth: usize, show: Show) -> String {
    let set = if bundle.replicas.len() > 1 { " set" } else { "" };
    let flags = flags(&bundle.whole, &[(bundle.unique, "unique")], show);
    let (id, image) = (&bundle.whole.id, &bundle.image);
    let mut out = line(depth, &format!("Container bundle{set}: {id} [{image}]{flags}:"));
    for (number, replica) in bundle.replicas.iter().enumerate() {
        if show.detail {
            out.push_str(&line(depth + 1, &format!("Replica[{number}]")));
            let parts = replica.parts().map(|one| line(depth + 2, &instance(one, show)));
            out.extend(parts);
            continue;
        }
        // The replica's name and host stand for the instance inside.
        let inside = replica.child.as_ref().filter(|_| replica.remote.is_some());
        let mut shown = inside.unwrap_or(&replica.container).clone();
        let container = &replica.container;
        shown.on_unclean = container.on_unclean;
        let host = container.nodes.first();
        let text = described(&shown, host.map(|host| host.as_str()), show);
        let name = replica.remote.as_ref().map_or(&container.full_id, |remote| &remote.full_id);
        let address = replica.address.as_ref().map(|ip| format!(" ({ip})")).unwrap_or_default();
        out.push_str(&line(depth + 1, &format!("{name}{address}\t{text}")));
    }
    out
}

/// A service's line.
pub fn instance(one: &Instance, show: Show) -> String {
    let place = match one.nodes.as_slice() {
        [node] if show.places => Some(node.as_str()),
        _ => None,
    };
    let mut text = format!("{}\t{}", one.name(), described(one, place, show));
    if show.places && one.nodes.len() > 1 {
        text.push_str(&format!(" [ {} ]", one.nodes.join(" ")));
    }
    text
}

fn role(one: &Instance) -> &'static str {
    let task = one.pending.as_ref().map(|(task, _)| task.as_str());
    match (task, one.role) {
        _ if one.failed && one.role > Role::Unpromoted => "FAILED Promoted",
        _ if one.failed => "FAILED",
        (Some(task), _) if doing(task).is_some() => doing(task).unwrap_or_default(),
        (_, role) => role.as_str(),
    }
}

/// The state shown for a pending operation, such as "Starting"; `None` for a monitor.
pub fn doing(task: &str) -> Option<&'static str> {
    Some(match OpKind::from_name(task) {
        OpKind::Start => "Starting",
        OpKind::Stop => "Stopping",
        OpKind::Promote => "Promoting",
        OpKind::Demote => "Demoting",
        OpKind::MigrateTo | OpKind::MigrateFrom => "Migrating",
        _ => return None,
    })
}

/// Agent, role, place and flags.
fn described(one: &Instance, place: Option<&str>, show: Show) -> String {
    let role = role(one);
    let orphaned = if one.orphan { "ORPHANED " } else { "" };
    let mut text = format!("({}):\t {orphaned}{role}", one.agent);
    let locked = one.locked_to.as_deref().filter(|_| !one.is_active());
    // For an inactive resource, show the node of its pending operation.
    let busy = one.pending.as_ref().filter(|_| !one.is_active());
    if let Some(node) = place.or(locked).or(busy.map(|(_, node)| node.as_str())) {
        text.push_str(&format!(" {node}"));
    }
    if let Some(error) = one.probe_error.filter(|_| one.role == Role::Stopped && !one.failed) {
        let error = if show.in_old_words { error.to_lowercase() } else { error.to_owned() };
        text.push_str(&format!(" ({error}) "));
    }
    let is_looked_at =
        one.pending.as_ref().is_some_and(|(task, _)| OpKind::from_name(task) == OpKind::Monitor);
    let is_held =
        one.promotable && one.role == Role::Promoted && one.target_role == Some(Role::Unpromoted);
    let flags = [
        (place.is_some() && one.on_unclean, "UNCLEAN"),
        (place.is_none() && locked.is_some(), "LOCKED"),
        (is_looked_at, "Monitoring"),
        (one.is_disabled(), "disabled"),
        (is_held, "target-role:Unpromoted"),
        (one.blocked, "blocked"),
    ];
    let left = hands_off(one.maintenance, one.managed, show).filter(|_| !one.blocked);
    let flags = flags.into_iter().chain(left).chain([(one.failure_ignored, "failure ignored")]);
    let flags: Vec<&str> = flags.filter(|(is, _)| *is).map(|(_, word)| word).collect();
    if !flags.is_empty() {
        text.push_str(&format!(" ({})", flags.join(", ")));
    }
    text
}
