//! The text output of `crm_mon`, which monitoring checks parse.

mod brief;
mod descriptions;
mod history_sections;

use rota_client::host::clock::ctime;
use rota_client::status_view::{Instance, Node, StatusView};
use rota_scheduler::status_tree::text::{
    DisplayOptions, bullet_line, node_type_label, render_instance, render_node_state, render_nodes,
    render_resource,
};
use rota_scheduler::status_tree::{NodeKind, ResourceStatus};

use super::xml::{expected_connectivity, negative_locations, visible_attributes};
use super::{MonitorOptions, format_iso8601};
use history_sections::{
    failed_fencing_lines, failure_lines, fencing_history_lines, history_lines,
    pending_fencing_lines,
};

/// Shows everything, in the wording of `crm_mon`.
pub const RENDER_OPTIONS: DisplayOptions =
    DisplayOptions { in_old_words: true, ..DisplayOptions::ALL };

/// Renders the complete text output of `crm_mon`.
pub fn render_text(view: &StatusView, display: &MonitorOptions) -> String {
    let mut blocks: Vec<String> = Vec::new();
    let sections = &display.sections;
    blocks.extend(render_summary(view, display));
    if sections.has("nodes") && !view.snapshot.nodes.is_empty() {
        blocks.push(format!("Node List:\n{}", render_node_list(view, display)));
    }
    if sections.has("resources") {
        blocks.extend(render_resource_section(view, display));
    }
    let mut add = |name: &str, title: &str, lines: Vec<String>, even_if_empty: bool| {
        if sections.has(name) && (even_if_empty || !lines.is_empty()) {
            blocks.push(format!("{title}:\n{}", lines.concat()));
        }
    };
    add("attributes", "Node Attributes", attribute_lines(view), false);
    if sections.has("operations") {
        add("operations", "Operations", history_lines(view, true, display.show_timing), false);
    } else {
        add("failcounts", "Migration Summary", history_lines(view, false, false), true);
    }
    add("failures", "Failed Resource Actions", failure_lines(view, display.show_detail), false);
    add("fencing-failed", "Failed Fencing Actions", failed_fencing_lines(view), false);
    add("fencing-pending", "Pending Fencing Actions", pending_fencing_lines(view), false);
    add("fencing-succeeded", "Fencing History", fencing_history_lines(view), false);
    add("tickets", "Tickets", ticket_lines(view), false);
    add("bans", "Negative Location Constraints", ban_lines(view), false);
    blocks.join("\n")
}

fn render_summary(view: &StatusView, display: &MonitorOptions) -> Option<String> {
    let sections = &display.sections;
    let mut lines = Vec::new();
    if sections.has("stack") {
        lines.push(format!("Stack: {}", view.stack_name()));
    }
    if sections.has("dc") {
        lines.push(dc_line(view, display));
    }
    if sections.has("times") {
        lines.push(format!("Last updated: {}", ctime(rota_client::host::clock::now().0)));
        lines.push(last_change_line(view));
    }
    if sections.has("counts") {
        lines.extend(count_lines(view));
    }
    if sections.has("options") {
        lines.extend(cluster_option_lines(view));
    }
    let mut out = String::new();
    if view.is_live && sections.has_any(&["stack", "dc", "times"]) {
        let at = format_iso8601(view.now.0);
        out.push_str(&format!(
            "Status of pacemakerd: 'Pacemaker is running' (last updated {at})\n"
        ));
    }
    if !lines.is_empty() {
        out.push_str("Cluster Summary:\n");
        out.extend(lines.iter().map(|text| bullet_line(1, text)));
    }
    if sections.has("maint-mode") {
        out.push_str(maintenance_banner(view));
    }
    (!out.is_empty()).then_some(out)
}

/// The banner for maintenance mode and `stop-all-resources`.
fn maintenance_banner(view: &StatusView) -> &'static str {
    if view.snapshot.maintenance {
        "\n              *** Resource management is DISABLED ***\n  \
         The cluster will not attempt to start, stop or recover services\n"
    } else if view.snapshot.stop_all {
        "\n    *** Resource management is DISABLED ***\n  \
         The cluster will keep all resources stopped\n"
    } else {
        ""
    }
}

fn dc_line(view: &StatusView, display: &MonitorOptions) -> String {
    let Some(dc) = &view.dc else { return "Current DC: NONE".to_owned() };
    let id = if display.show_detail { format!(" ({})", dc.id) } else { String::new() };
    let quorum = if view.has_quorum { "partition with quorum" } else { "partition WITHOUT quorum" };
    let version = view.dc_version().unwrap_or_else(|| "unknown".to_owned());
    format!("Current DC: {}{id} (version {version}) - {quorum}", dc.name)
}

fn count_lines(view: &StatusView) -> [String; 2] {
    let plural = |count: usize| if count == 1 { "" } else { "s" };
    let (nodes, instances) = (view.node_count, view.snapshot.count);
    let (disabled, blocked) = (view.snapshot.disabled, view.snapshot.blocked);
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

fn cluster_option_lines(view: &StatusView) -> Vec<String> {
    let is_on = |name: &str| rota_cib::value::parse_bool(&view.cluster_option(name)) == Some(true);
    let either = |is: bool, yes: &str, no: &str| if is { yes.to_owned() } else { no.to_owned() };
    let policy = match view.cluster_option("no-quorum-policy").as_str() {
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

fn last_change_line(view: &StatusView) -> String {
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
fn render_node_list(view: &StatusView, display: &MonitorOptions) -> String {
    if !display.group_by_node && !display.show_detail {
        return render_nodes(&view.snapshot, 1);
    }
    let mut out = String::new();
    for node in view.snapshot.nodes.iter().filter(|node| node.sort != NodeKind::Ping) {
        let instances = instances_on_node(view, node);
        if display.brief && display.group_by_node && instances.is_empty() {
            continue;
        }
        let name =
            if display.show_detail { detailed_node_name(node) } else { node.name.to_string() };
        let state = format!("{} {name}: {}", node_type_label(node), render_node_state(node));
        let set = view.feature_set(node).filter(|_| display.show_detail);
        let set = set.map(|set| format!(", feature set {set}")).unwrap_or_default();
        if !display.group_by_node {
            out.push_str(&bullet_line(1, &format!("{state}{set}")));
            continue;
        }
        out.push_str(&bullet_line(1, &format!("{state}{set}:")));
        out.push_str(&bullet_line(2, "Resources:"));
        if display.brief {
            out.push_str(&brief::render_node_counts(&instances, 3));
            continue;
        }
        out.extend(instances.into_iter().map(|one| {
            bullet_line(
                3,
                &render_instance(one, DisplayOptions { places: false, ..RENDER_OPTIONS }),
            )
        }));
    }
    out
}

/// A node's name with its id, or a guest node's name with its host.
fn detailed_node_name(node: &Node) -> String {
    match &node.container {
        Some((_, host)) => format!("{}@{}", node.name, host.as_deref().unwrap_or_default()),
        None if node.sort == NodeKind::Member => format!("{} ({})", node.name, node.id),
        None => node.name.to_string(),
    }
}

/// The instances active on a node, ordered as in its operation history. A bundle's connection resource is omitted.
pub fn instances_on_node<'v>(view: &'v StatusView, node: &Node) -> Vec<&'v Instance> {
    let each = view.snapshot.resources.iter().flat_map(|shown| match shown {
        ResourceStatus::Bundle(bundle) => {
            let replicas = bundle.replicas.iter();
            let parts = replicas.flat_map(|r| r.ip.iter().chain(&r.child).chain([&r.container]));
            parts.collect()
        }
        ResourceStatus::Primitive(_) | ResourceStatus::Group(_) | ResourceStatus::Clone(_) => {
            shown.instances()
        }
    });
    let mut found: Vec<&Instance> = each.filter(|one| one.nodes.contains(&node.name)).collect();
    let state = view.cib.status.nodes.iter().find(|state| state.id == node.id);
    let known = state.map(|state| state.history.as_slice()).unwrap_or_default();
    found.sort_by_key(|one| known.iter().position(|h| h.id == one.id || h.id == one.full_id));
    found
}

fn render_resource_section(view: &StatusView, display: &MonitorOptions) -> Option<String> {
    let (title, none) = match (display.group_by_node, display.show_inactive) {
        (true, true) => ("Inactive Resources", "No inactive resources"),
        (true, false) => return None,
        (false, true) => ("Full List of Resources", "No resources"),
        (false, false) => ("Active Resources", "No active resources"),
    };
    let lines = render_resources(view, display, true);
    let lines = if lines.is_empty() { bullet_line(1, none) } else { lines };
    Some(format!("{title}:\n{lines}"))
}

/// The lines of all resources.
pub fn render_resources(
    view: &StatusView,
    display: &MonitorOptions,
    with_locations: bool,
) -> String {
    let show = DisplayOptions {
        inactive: display.show_inactive,
        detail: display.show_detail,
        places: with_locations,
        ..RENDER_OPTIONS
    };
    let is_shown = |shown: &&ResourceStatus| {
        let instances = shown.instances();
        let active = instances.iter().filter(|one| one.is_active()).count();
        match (display.group_by_node, display.show_inactive) {
            (true, _) => active < instances.len(),
            (false, true) => true,
            (false, false) => active > 0,
        }
    };
    let shown = view.snapshot.resources.iter().filter(is_shown);
    if display.brief && !display.group_by_node {
        return brief::render_resources(shown, show);
    }
    if display.show_description {
        return shown.map(|shown| descriptions::render(&view.cib.config, shown, show)).collect();
    }
    shown.map(|shown| render_resource(shown, 1, show)).collect()
}

/// The sections that `crm_simulate` can add to its status.
pub fn render_simulation_sections(
    view: &StatusView,
    with_attributes: bool,
    with_fail_counts: bool,
) -> String {
    let sections = [
        with_attributes.then(|| ("Node Attributes", attribute_lines(view))),
        with_fail_counts.then(|| ("Migration Summary", history_lines(view, false, false))),
    ];
    let shown = sections.into_iter().flatten().filter(|(_, lines)| !lines.is_empty());
    shown.map(|(title, lines)| format!("\n  * {title}:\n  {}", lines.join("  "))).collect()
}

fn attribute_lines(view: &StatusView) -> Vec<String> {
    let mut lines = Vec::new();
    for node in view.snapshot.nodes.iter().filter(|node| node.online) {
        let found = visible_attributes(view, node);
        if !found.is_empty() {
            lines.push(bullet_line(1, &format!("Node: {}:", node.name)));
            let each = found.iter().map(|(name, value)| {
                let remark =
                    match (expected_connectivity(view, node, name), value.parse().unwrap_or(0_i64))
                    {
                        (Some(_), ..=0) => "\t: Connectivity is lost".to_owned(),
                        (Some(expected), score) if score < expected => {
                            format!("\t: Connectivity is degraded (Expected={expected})")
                        }
                        _ => String::new(),
                    };
                format!("{name:<32}\t: {value:<10}{remark}")
            });
            lines.extend(each.map(|text| bullet_line(2, &text)));
        }
    }
    lines
}

/// A ticket's status line.
pub fn ticket_line(ticket: &rota_cib::status::TicketState) -> String {
    let state = if ticket.granted == Some(true) { "granted" } else { "revoked" };
    let standby = if ticket.standby == Some(true) { " [standby]" } else { "          " };
    let last = ticket.last_granted.as_ref().and_then(|at| at.parse().ok());
    let last = last.map(|at| format!(" last-granted='{}'", ctime(at))).unwrap_or_default();
    format!("{}\t{state}{standby}{last}", ticket.id)
}

fn ticket_lines(view: &StatusView) -> Vec<String> {
    view.cib
        .status
        .tickets
        .iter()
        .map(|one| bullet_line(1, &ticket_line(one).replacen('\t', ": ", 1)))
        .collect()
}

fn ban_lines(view: &StatusView) -> Vec<String> {
    let each = negative_locations(view).into_iter().map(|ban| {
        let verb = if ban.promoted_only { "being promoted" } else { "running" };
        bullet_line(
            1,
            &format!("{}\tprevents {} from {verb} on {}", ban.id, ban.resource, ban.node),
        )
    });
    each.collect()
}
