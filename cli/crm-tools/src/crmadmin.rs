//! `crmadmin`: the DC, the node list and controller status.

use rota_cib::dom::element;
use rota_client::out;

use super::args::{
    Args, FlagSpec, OptionValue::Flag, OptionValue::OptionalValue, OptionValue::Value,
};
use super::cib_source::CibSource;
use super::crm_node::is_member;
use super::failure::{EXIT_NOT_FOUND, EXIT_TIMEOUT, EXIT_USAGE, Failure, ToolResult};
use super::xml_output;

/// The tool's options.
pub const OPTION_SPECS: &[FlagSpec] = &[
    ("status", "S", &["status"], Value),
    ("pacemakerd", "P", &["pacemakerd"], Flag),
    ("dc", "D", &["dc_lookup"], Flag),
    ("nodes", "N", &["nodes"], OptionalValue),
    ("timeout", "t", &["timeout"], Value),
    ("bash-export", "B", &["bash-export"], Flag),
    ("ipc-name", "i", &["ipc-name"], Value),
    ("quiet", "q", &["quiet"], Flag),
    ("output-as", "", &["output-as"], Value),
    ("output-to", "", &["output-to"], Value),
    ("text-fancy", "", &["text-fancy"], Flag),
];

/// Runs the tool.
pub fn run(argv: &[String]) -> ToolResult {
    let args = Args::parse("crmadmin", argv, OPTION_SPECS)?;

    match args.last_of(&["status", "pacemakerd", "dc", "nodes"]) {
        Some(("status", node)) => {
            print_controller_status(node.unwrap_or_default(), args.has("quiet"))
        }
        Some(("dc", _)) => print_dc(args.has("quiet")),
        Some(("nodes", kind)) => print_nodes(kind.unwrap_or("all"), &args),
        Some(_) => {
            CibSource::connect()?;
            let at = super::crm_mon::format_iso8601(rota_client::host::clock::now().0);
            xml_output::push_element(element(
                "pacemakerd",
                &[("sys_from", "pacemakerd"), ("state", "running"), ("last_updated", &at)],
            ));
            out!("Status of pacemakerd: 'Pacemaker is running'");
            Ok(())
        }
        None => Err(Failure::new(EXIT_USAGE, "error: Must specify a command option")),
    }
}

fn print_controller_status(node: &str, quiet: bool) -> ToolResult {
    let Some(report) = CibSource::connect()?.status_report()? else { return Ok(()) };
    let names = report.nodes.iter().map(|one| one.name.as_str());
    let node = rota_types::NodeName::resolve(node, names).unwrap_or(node);
    let found = report.nodes.iter().find(|one| one.name.as_str() == node);
    let found = found
        .ok_or_else(|| Failure::new(EXIT_NOT_FOUND, format!("error: there is no node '{node}'")))?;
    if !is_member(found) {
        let message = "error: No reply received from controller before timeout (30000ms)";
        return Err(Failure::new(EXIT_TIMEOUT, message));
    }
    let is_dc = report.dc.as_ref().is_some_and(|dc| dc.as_str() == node);
    let state = match (is_dc, report.pending.is_empty()) {
        (true, true) => "S_IDLE",
        (true, false) => "S_TRANSITION_ENGINE",
        (false, _) => "S_NOT_DC",
    };
    xml_output::push_element(element(
        "crmd",
        &[("node_name", node), ("state", state), ("result", "ok")],
    ));
    if quiet {
        out!("{state}");
    } else {
        out!("Controller on {node} in state {state}: ok");
    }
    Ok(())
}

fn print_dc(quiet: bool) -> ToolResult {
    let Some(report) = CibSource::connect()?.status_report()? else { return Ok(()) };
    xml_output::push_element(element(
        "dc",
        &[("node_name", report.dc.as_ref().map_or("", |dc| dc.as_str()))],
    ));
    match report.dc {
        Some(dc) if quiet => out!("{dc}"),
        Some(dc) => out!("Designated Controller is: {dc}"),
        None => out!("Designated Controller not yet elected"),
    }
    Ok(())
}

fn print_nodes(kind: &str, args: &Args) -> ToolResult {
    let mut list = element("nodes", &[]);
    let cib = CibSource::open()?.cib_without_history()?;
    for node in &cib.config.nodes {
        let node_type = match node.kind {
            Some(rota_cib::node::NodeKind::Remote) => "remote",
            Some(_) | None => "cluster",
        };
        if kind != "all" && !kind.split(',').any(|wanted| wanted == node_type) {
            continue;
        }
        list.children
            .push(element("node", &[("type", node_type), ("name", &node.uname), ("id", &node.id)]));
        if args.has("quiet") {
            out!("{}", node.uname);
        } else if args.has("bash-export") {
            out!("export {}={}", node.uname, node.id);
        } else {
            out!("{node_type} node: {} ({})", node.uname, node.id);
        }
    }
    if list.children.is_empty() && !args.has("quiet") {
        out!("No nodes configured");
    }
    xml_output::push_element(list);
    Ok(())
}
