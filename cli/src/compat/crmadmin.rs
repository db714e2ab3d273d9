//! `crmadmin`: the DC, the node list and controller status.

use rota_tree::element;

use super::args::{Args, Spec, Takes::Nothing, Takes::Perhaps, Takes::Value};
use super::crm_node::is_member;
use super::fail::{Failure, NO_SUCH, Outcome, TIMEOUT, USAGE};
use super::result;
use super::source::Source;

/// The tool's options.
pub const SPECS: &[Spec] = &[
    ("status", "S", &["status"], Value),
    ("pacemakerd", "P", &["pacemakerd"], Nothing),
    ("dc", "D", &["dc_lookup"], Nothing),
    ("nodes", "N", &["nodes"], Perhaps),
    ("timeout", "t", &["timeout"], Value),
    ("bash-export", "B", &["bash-export"], Nothing),
    ("ipc-name", "i", &["ipc-name"], Value),
    ("quiet", "q", &["quiet"], Nothing),
    ("output-as", "", &["output-as"], Value),
    ("output-to", "", &["output-to"], Value),
    ("text-fancy", "", &["text-fancy"], Nothing),
];

/// Runs the tool.
pub fn run(words: &[String]) -> Outcome {
    let args = Args::parse("crmadmin", words, SPECS)?;

    match args.last_of(&["status", "pacemakerd", "dc", "nodes"]) {
        Some(("status", node)) => status(node.unwrap_or_default(), args.has("quiet")),
        Some(("dc", _)) => dc(args.has("quiet")),
        Some(("nodes", kind)) => nodes(kind.unwrap_or("all"), &args),
        Some(_) => {
            Source::cluster()?;
            let at = super::crm_mon::iso(crate::host::clock::now().0);
            result::add(element(
                "pacemakerd",
                &[("sys_from", "pacemakerd"), ("state", "running"), ("last_updated", &at)],
            ));
            out!("Status of pacemakerd: 'Pacemaker is running'");
            Ok(())
        }
        None => Err(Failure::new(USAGE, "error: Must specify a command option")),
    }
}

fn status(node: &str, quiet: bool) -> Outcome {
    let Some(report) = Source::cluster()?.report()? else { return Ok(()) };
    let names = report.nodes.iter().map(|one| one.name.as_str());
    let node = rota_ids::NodeName::resolve(node, names).unwrap_or(node);
    let found = report.nodes.iter().find(|one| one.name.as_str() == node);
    let found =
        found.ok_or_else(|| Failure::new(NO_SUCH, format!("error: there is no node '{node}'")))?;
    if !is_member(found) {
        let words = "error: No reply received from controller before timeout (30000ms)";
        return Err(Failure::new(TIMEOUT, words));
    }
    let is_dc = report.dc.as_ref().is_some_and(|dc| dc.as_str() == node);
    let state = match (is_dc, report.pending.is_empty()) {
        (true, true) => "S_IDLE",
        (true, false) => "S_TRANSITION_ENGINE",
        (false, _) => "S_NOT_DC",
    };
    result::add(element("crmd", &[("node_name", node), ("state", state), ("result", "ok")]));
    if quiet {
        out!("{state}");
    } else {
        out!("Controller on {node} in state {state}: ok");
    }
    Ok(())
}

fn dc(quiet: bool) -> Outcome {
    let Some(report) = Source::cluster()?.report()? else { return Ok(()) };
    result::add(element("dc", &[("node_name", report.dc.as_ref().map_or("", |dc| dc.as_str()))]));
    match report.dc {
        Some(dc) if quiet => out!("{dc}"),
        Some(dc) => out!("Designated Controller is: {dc}"),
        None => out!("Designated Controller not yet elected"),
    }
    Ok(())
}

fn nodes(kind: &str, args: &Args) -> Outcome {
    let mut list = element("nodes", &[]);
    let cib = Source::open()?.cib_without_history()?;
    for node in &cib.config.nodes {
        let word = match node.kind {
            Some(rota_cib::node::NodeKind::Remote) => "remote",
            Some(_) | None => "cluster",
        };
        if kind != "all" && !kind.split(',').any(|wanted| wanted == word) {
            continue;
        }
        list.children
            .push(element("node", &[("type", word), ("name", &node.uname), ("id", &node.id)]));
        if args.has("quiet") {
            out!("{}", node.uname);
        } else if args.has("bash-export") {
            out!("export {}={}", node.uname, node.id);
        } else {
            out!("{word} node: {} ({})", node.uname, node.id);
        }
    }
    if list.children.is_empty() && !args.has("quiet") {
        out!("No nodes configured");
    }
    result::add(list);
    Ok(())
}
