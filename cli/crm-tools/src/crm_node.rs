//! `crm_node`: membership queries.

use rota_cib::dom::{Element, element};
use rota_client::out;
use rota_protocol::request::ClientRequest;
use rota_status::{NodeCondition, NodeReport, Status};

use super::args::{Args, FlagSpec, OptionValue::Flag, OptionValue::Value};
use super::cib_source::CibSource;
use super::failure::{EXIT_ERROR, EXIT_NOT_FOUND, EXIT_USAGE, Failure, ToolResult};
use super::xml_output;

/// The tool's options.
pub const OPTION_SPECS: &[FlagSpec] = &[
    ("id", "i", &["cluster-id"], Flag),
    ("list", "l", &["list"], Flag),
    ("name", "n", &["name"], Flag),
    ("partition", "p", &["partition"], Flag),
    ("quorum", "q", &["quorum"], Flag),
    ("name-for-id", "N", &["name-for-id"], Value),
    ("remove", "R", &["remove"], Value),
    ("force", "f", &["force"], Flag),
    ("quiet", "Q", &["quiet"], Flag),
    ("output-as", "", &["output-as"], Value),
    ("output-to", "", &["output-to"], Value),
];

const COMMANDS: &[&str] = &["id", "list", "name", "partition", "quorum", "name-for-id", "remove"];

/// Runs `crm_node`. If several commands are given, the last one wins.
pub fn run(argv: &[String]) -> ToolResult {
    let args = Args::parse("crm_node", argv, OPTION_SPECS)?;
    let Some((command, value)) = args.last_of(COMMANDS) else {
        return Err(Failure::new(EXIT_USAGE, "crm_node: give one of -n -i -l -p -q -N ID -R NAME"));
    };
    // Take the node name from the agent's environment, which also works on a remote node and during a daemon reload.
    // The MySQL agent loses its replication settings if it gets no answer.
    if command == "name"
        && !args.wants_xml()
        && let Ok(name) = std::env::var("OCF_RESKEY_CRM_meta_on_node")
    {
        out!("{name}");
        return Ok(());
    }
    let mut source = CibSource::connect()?;
    if command == "remove" {
        return remove_node(&mut source, value.unwrap_or_default(), args.has("force"));
    }
    let Some(report) = source.status_report()? else { return Ok(()) };
    match command {
        "name" => {
            out!("{}", report.via);
            if args.wants_xml() {
                push_node_info(local_node(&report)?);
            }
        }
        "id" => {
            let node = local_node(&report)?;
            out!("{}", node.id);
            push_node_info(node);
        }
        "list" => {
            for node in &report.nodes {
                out!("{} {} {}", node.id, node.name, membership_state(node));
            }
            push_node_list(report.nodes.iter());
        }
        "partition" => {
            // Agents rely on a space after every name.
            let members = report.nodes.iter().filter(|node| is_member(node));
            let names: String = members.clone().map(|node| format!("{} ", node.name)).collect();
            out!("{names}");
            push_node_list(members);
        }
        "quorum" => {
            out!("{}", u8::from(report.quorum));
            let quorum = report.quorum.to_string();
            xml_output::push_element(element("cluster-info", &[("quorum", &quorum)]));
        }
        _ => {
            let id = value.unwrap_or_default();
            let node = report.all_nodes().find(|node| node.id.to_string() == id);
            let node = node.ok_or_else(|| {
                Failure::new(EXIT_NOT_FOUND, format!("crm_node: no node has the number {id}"))
            })?;
            out!("{}", node.name);
            push_node_info(node);
        }
    }
    Ok(())
}

fn membership_state(node: &NodeReport) -> &'static str {
    if is_member(node) { "member" } else { "lost" }
}

fn push_node_info(node: &NodeReport) {
    let id = node.id.to_string();
    xml_output::push_element(element(
        "node-info",
        &[("nodeid", &id), ("uname", node.name.as_str())],
    ));
}

fn push_node_list<'a>(nodes: impl Iterator<Item = &'a NodeReport>) {
    let describe = |node: &NodeReport| {
        let (id, state) = (node.id.to_string(), membership_state(node));
        element("node", &[("id", &id), ("name", node.name.as_str()), ("state", state)])
    };
    let children = nodes.map(describe).collect();
    xml_output::push_element(Element { children, ..element("nodes", &[]) });
}

/// Whether a node is currently a cluster member, including in standby or maintenance.
pub fn is_member(node: &NodeReport) -> bool {
    match node.state {
        NodeCondition::Online | NodeCondition::Standby | NodeCondition::Maintenance => true,
        NodeCondition::Pending | NodeCondition::Unclean | NodeCondition::Offline => false,
    }
}

fn local_node(report: &Status) -> Result<&NodeReport, Failure> {
    let found = report.all_nodes().find(|node| node.name == report.via);
    found.ok_or_else(|| Failure::new(EXIT_NOT_FOUND, "crm_node: this node is not a member"))
}

fn remove_node(source: &mut CibSource, node: &str, force: bool) -> ToolResult {
    if !force {
        let message = format!(
            "The supplied command is considered dangerous.\n\
             To prevent accidental destruction of the cluster, the --force flag is required in \
             order to proceed ({node})."
        );
        return Err(Failure::new(EXIT_USAGE, message));
    }
    match source.client() {
        Some(client) => {
            Ok(client.submit(&ClientRequest::Remove { node: node.into(), keys: None })?)
        }
        None => Err(Failure::silent(EXIT_ERROR)),
    }
}
