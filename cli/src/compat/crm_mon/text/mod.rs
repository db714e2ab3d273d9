//! The text output of `crm_mon`, which monitoring checks parse.

mod brief;
mod past;

use rota_policy::picture::text::{Show, instance, line, nodes, resource, state, title};
use rota_policy::picture::{Shown, Sort};

use super::xml::{negative_locations, shown_attributes};
use super::{Wanted, iso};
use crate::host::clock::ctime;
use crate::view::{Instance, Node, View};
use past::{failed_fencing, failures, fencing_history, histories, pending_fencing};

/// Shows everything, in the wording of `crm_mon`.
pub const SHOW: Show = Show { in_old_words: true, ..Show::ALL };

/// The whole text.
pub fn write(view: &View, wanted: &Wanted) -> String {
    let mut blocks: Vec<String> = Vec::new();
    let sections = &wanted.sections;
    blocks.extend(summary(view, wanted));
    if sections.has("nodes") && !view.picture.nodes.is_empty() {
        blocks.push(format!("Node List:\n{}", node_list(view, wanted)));
    }
    if sections.has("resources") {
        blocks.extend(resources(view, wanted));
    }
    let mut add = |name: &str, title: &str, lines: Vec<String>, even_if_empty: bool| {
        if sections.has(name) && (even_if_empty || !lines.is_empty()) {
            blocks.push(format!("{title}:\n{}", lines.concat()));
        }
    };
    add("attributes", "Node Attributes", attributes(view), false);
    if sections.has("operations") {
        add("operations", "Operations", histories(view, true, wanted.timing), false);
    } else {
        add("failcounts", "Migration Summary", histories(view, false, false), true);
    }
    add("failures", "Failed Resource Actions", failures(view, wanted.detail), false);
    add("fencing-failed", "Failed Fencing Actions", failed_fencing(view), false);
    add("fencing-pending", "Pending Fencing Actions", pending_fencing(view), false);
    add("fencing-succeeded", "Fencing History", fencing_history(view), false);
    add("tickets", "Tickets", tickets(view), false);
    add("bans", "Negative Location Constraints", bans(view), false);
    blocks.join("\n")
}

fn summary(view: &View, wanted: &Wanted) -> Option<String> {
    let sections = &wanted.sections;
    let mut lines = Vec::new();
    if sections.has("stack") {
        lines.push(format!("Stack: {}", view.stack()));
    }
    if sections.has("dc") {
        lines.push(dc(view, wanted));
    }
    if sections.has("times") {
        lines.push(format!("Last updated: {}", ctime(crate::host::clock::now().0)));
        lines.push(last_change(view));
    }
    if sections.has("counts") {
        lines.extend(counts(view));
    }
    if sections.has("options") {
        lines.extend(options(view));
    }
    let mut out = String::new();
    if view.live && sections.has_any(&["stack", "dc", "times"]) {
        let at = iso(view.now.0);
        out.push_str(&format!(
            "Status of pacemakerd: 'Pacemaker is running' (last updated {at})\n"
        ));
    }
    if !lines.is_empty() {
        out.push_str("Cluster Summary:\n");
        out.extend(lines.iter().map(|text| line(1, text)));
    }
    if sections.has("maint-mode") {
        out.push_str(banner(view));
    }
    (!out.is_empty()).then_some(out)
}

/// The banner for maintenance mode and `stop-all-resources`.
fn banner(view: &View) -> &'static str {
    if view.picture.maintenance {
        "\n              *** Resource management is DISABLED ***\n  \
         The cluster will not attempt to start, stop or recover services\n"
    } else if view.picture.stop_all {
        "\n    *** Resource management is DISABLED ***\n  \
         The cluster will keep all resources stopped\n"
    } else {
        ""
    }
}

fn dc(view: &View, wanted: &Wanted) -> String {
    let Some(dc) = &view.dc else { return "Current DC: NONE".to_owned() };
    let id = if wanted.detail { format!(" ({})", dc.id) } else { String::new() };
    let quorum = if view.quorum { "partition with quorum" } else { "partition WITHOUT quorum" };
    let version = view.version().unwrap_or_else(|| "unknown".to_owned());
    format!("Current DC: {}{id} (version {version}) - {quorum}", dc.name)
}

fn counts(view: &View) -> [String; 2] {
    let plural = |count: usize| if count == 1 { "" } else { "s" };
    let (nodes, instances) = (view.node_count, view.picture.count);
    let (disabled, blocked) = (view.picture.disabled, view.picture.blocked);
    let stuck = format!("{blocked} BLOCKED from further action due to failure");
    let more = match (disabled, blocked) {
        (0, 0) => String::new(),
        (_, 0) => format!(" ({disabled} DISABLED)"),
        (0, _) => format!(" ({stuck})"),
        (_, _) => format!(" ({disabled} DISABLED, {stuck})"),
    };
    [
        format!("{nodes} node{} configured", plural(nodes)),
        format!("{instances} resource instance{} configured{more}", plural(instances)),
    ]
}

fn options(view: &View) -> Vec<String> {
    let is_on = |name: &str| rota_cib::value::parse_bool(&view.option(name)) == Some(true);
    let either = |is: bool, yes: &str, no: &str| if is { yes.to_owned() } else { no.to_owned() };
    let policy = match view.option("no-quorum-policy").as_str() {
        "freeze" => "Freeze resources",
        "ignore" => "Ignore",
        "demote" => "Demote promotable resources and stop all other resources",
        "suicide" => "Suicide",
        _ => "Stop ALL resources",
    };
    vec![
        format!(
            "STONITH of failed nodes {}",
            either(is_on("stonith-enabled"), "enabled", "disabled")
        ),
        format!("Cluster is {}", either(is_on("symmetric-cluster"), "symmetric", "asymmetric")),
        format!("No quorum policy: {policy}"),
    ]
}

fn last_change(view: &View) -> String {
    let other = |name: &str| {
        let found = view.cib.header.other.iter().find(|(known, _)| known == name);
        found.map(|(_, value)| value.as_str()).filter(|value| !value.is_empty())
    };
    let mut text = format!("Last change:  {}", other("cib-last-written").unwrap_or_default());
    for (word, name) in [("by", "update-user"), ("via", "update-client"), ("on", "update-origin")] {
        if let Some(value) = other(name) {
            text.push_str(&format!(" {word} {value}"));
        }
    }
    text
}

/// The node list. With details or grouping by node, each node gets its own entry.
fn node_list(view: &View, wanted: &Wanted) -> String {
    if !wanted.by_node && !wanted.detail {
        return nodes(&view.picture, 1);
    }
    let mut out = String::new();
    for node in view.picture.nodes.iter().filter(|node| node.sort != Sort::Ping) {
        let here = here(view, node);
        if wanted.brief && wanted.by_node && here.is_empty() {
            continue;
        }
        let name = if wanted.detail { detailed(node) } else { node.name.to_string() };
        let state = format!("{} {name}: {}", title(node), state(node));
        let set = view.feature_set(node).filter(|_| wanted.detail);
        let set = set.map(|set| format!(", feature set {set}")).unwrap_or_default();
        if !wanted.by_node {
            out.push_str(&line(1, &format!("{state}{set}")));
            continue;
        }
        out.push_str(&line(1, &format!("{state}{set}:")));
        out.push_str(&line(2, "Resources:"));
        if wanted.brief {
            out.push_str(&brief::on_node(&here, 3));
            continue;
        }
        out.extend(
            here.into_iter().map(|one| line(3, &instance(one, Show { places: false, ..SHOW }))),
        );
    }
    out
}

/// A node's name with its number, or for a guest with its host.
fn detailed(node: &Node) -> String {
    match &node.container {
        Some((_, host)) => format!("{}@{}", node.name, host.as_deref().unwrap_or_default()),
        None if node.sort == Sort::Member => format!("{} ({})", node.name, node.id),
        None => node.name.to_string(),
    }
}

/// The instances active on a node, in the node's order. A bundle's connection resource is omitted.
pub fn here<'v>(view: &'v View, node: &Node) -> Vec<&'v Instance> {
    let each = view.picture.resources.iter().flat_map(|shown| match shown {
        Shown::Bundle(bundle) => {
            let replicas = bundle.replicas.iter();
            let parts = replicas.flat_map(|r| r.ip.iter().chain(&r.child).chain([&r.container]));
            parts.collect()
        }
        Shown::Primitive(_) | Shown::Group(_) | Shown::Clone(_) => shown.instances(),
    });
    let mut found: Vec<&Instance> = each.filter(|one| one.nodes.contains(&node.name)).collect();
    let state = view.cib.status.nodes.iter().find(|state| state.id == node.id);
    let known = state.map(|state| state.history.as_slice()).unwrap_or_default();
    found.sort_by_key(|one| known.iter().position(|h| h.id == one.id || h.id == one.full_id));
    found
}

fn resources(view: &View, wanted: &Wanted) -> Option<String> {
    let (title, none) = match (wanted.by_node, wanted.inactive) {
        (true, true) => ("Inactive Resources", "No inactive resources"),
        (true, false) => return None,
        (false, true) => ("Full List of Resources", "No resources"),
        (false, false) => ("Active Resources", "No active resources"),
    };
    let lines = list(view, wanted, true);
    let lines = if lines.is_empty() { line(1, none) } else { lines };
    Some(format!("{title}:\n{lines}"))
}

/// The lines of all resources.
pub fn list(view: &View, wanted: &Wanted, places: bool) -> String {
    let show = Show { inactive: wanted.inactive, detail: wanted.detail, places, ..SHOW };
    let is_shown = |shown: &&Shown| {
        let instances = shown.instances();
        let active = instances.iter().filter(|one| one.is_active()).count();
        match (wanted.by_node, wanted.inactive) {
            (true, _) => active < instances.len(),
            (false, true) => true,
            (false, false) => active > 0,
        }
    };
    let shown = view.picture.resources.iter().filter(is_shown);
    if wanted.brief && !wanted.by_node {
        return brief::list(shown, show);
    }
    shown.map(|shown| resource(shown, 1, show)).collect()
}

/// The sections that `crm_simulate` can add to its status.
pub fn for_simulation(view: &View, with_attributes: bool, with_fail_counts: bool) -> String {
    let sections = [
        with_attributes.then(|| ("Node Attributes", attributes(view))),
        with_fail_counts.then(|| ("Migration Summary", histories(view, false, false))),
    ];
    let shown = sections.into_iter().flatten().filter(|(_, lines)| !lines.is_empty());
    shown.map(|(title, lines)| format!("\n  * {title}:\n  {}", lines.join("  "))).collect()
}

fn attributes(view: &View) -> Vec<String> {
    let mut lines = Vec::new();
    for node in view.picture.nodes.iter().filter(|node| node.online) {
        let found = shown_attributes(view, node);
        if !found.is_empty() {
            lines.push(line(1, &format!("Node: {}:", node.name)));
            let each = found.iter().map(|(name, value)| format!("{name:<32}\t: {value:<10}"));
            lines.extend(each.map(|text| line(2, &text)));
        }
    }
    lines
}

/// A ticket's status line.
pub fn ticket(ticket: &rota_cib::status::TicketState) -> String {
    let state = if ticket.granted == Some(true) { "granted" } else { "revoked" };
    let standby = if ticket.standby == Some(true) { " [standby]" } else { "          " };
    let last = ticket.last_granted.as_ref().and_then(|at| at.parse().ok());
    let last = last.map(|at| format!(" last-granted='{}'", ctime(at))).unwrap_or_default();
    format!("{}\t{state}{standby}{last}", ticket.id)
}

fn tickets(view: &View) -> Vec<String> {
    view.cib
        .status
        .tickets
        .iter()
        .map(|one| line(1, &ticket(one).replacen('\t', ": ", 1)))
        .collect()
}

fn bans(view: &View) -> Vec<String> {
    let each = negative_locations(view).into_iter().map(|ban| {
        let verb = if ban.promoted { "being promoted" } else { "running" };
        line(1, &format!("{}\tprevents {} from {verb} on {}", ban.id, ban.resource, ban.node))
    });
    each.collect()
}
