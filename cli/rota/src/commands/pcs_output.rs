//! Output for scripts that call the program as `pcs` (`rota compat install DIR pcs`): status in the format of
//! `crm_mon`, and nodes under pcs's headings.

use std::process::ExitCode;

use rota_client::client::Client;
use rota_client::{out, out_part};
use rota_crm_tools::{StatusFilter, render_resource_list};
use rota_edit::EditRequest;
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;
use rota_status::{NodeCondition, NodeReport, Status};

/// `pcs status [--full] [--hide-inactive]` and `pcs cluster status`. Returns `None` for Rota-only arguments.
///
/// # Errors
/// When the daemon cannot answer.
pub fn print_status(argv: &CommandArgs<'_>) -> Result<Option<ExitCode>, Error> {
    let is_whole = matches!(argv.positionals(), [] | ["status"]);
    if !argv.is_pcs() || !is_whole || argv.value("--output-format").is_some() {
        return Ok(None);
    }
    out!("Cluster name: {}", Client::connect()?.status()?.cluster);
    let mut args = vec!["--one-shot"];
    args.extend((!argv.has_option("--hide-inactive")).then_some("--inactive"));
    if argv.has_option("--full") {
        args.extend(["--show-detail", "--show-node-attributes", "--failcounts"]);
    }
    Ok(Some(rota_crm_tools::run_tool("crm_mon", &args)))
}

/// `pcs status nodes [corosync | both | config]`. Returns `None` for other arguments.
pub(crate) fn format_node_list(report: &Status, args: &[&str]) -> Option<String> {
    let members = || {
        format!("Corosync Nodes:\n{}", render_by_state(report, &report.nodes, &MEMBERSHIP_HEADINGS))
    };
    let remotes: Vec<NodeReport> =
        report.remotes.iter().map(|remote| remote.node.clone()).collect();
    let managed = || {
        let remotes = (!remotes.is_empty()).then(|| {
            format!(
                "Pacemaker Remote Nodes:\n{}",
                render_by_state(report, &remotes, &STATE_HEADINGS)
            )
        });
        format!(
            "Pacemaker Nodes:\n{}{}",
            render_by_state(report, &report.nodes, &STATE_HEADINGS),
            remotes.unwrap_or_default()
        )
    };
    Some(match args {
        [] => managed(),
        ["corosync"] => members(),
        ["both"] => members() + &managed(),
        ["config"] => {
            let names: String = report.nodes.iter().map(|node| format!(" {}", node.name)).collect();
            format!("Corosync Nodes:\n{names}\nPacemaker Nodes:\n{names}\n")
        }
        _ => return None,
    })
}

/// `pcs resource [status] [ID | TAG] [node=NODE]` and `pcs stonith …`, in `crm_mon` format. Returns `None` for other
/// arguments or when nothing matches, since Rota's own output explains more.
pub fn run_resource_status(request: &EditRequest) -> Option<Result<ExitCode, Error>> {
    let words = request.arguments.view();
    let wants_devices = match request.verb.syntax.name {
        "resource [status]" | "status resources" => false,
        "stonith [status]" => true,
        _ => return None,
    };
    let filter = parse_filter(words.positionals()).filter(|_| words.is_pcs())?;
    print_resources(
        rota_client::host::cib_file(&words),
        wants_devices,
        !words.has_option("--hide-inactive"),
        filter,
    )
    .transpose()
}

/// Parses `[ID | TAG] [node=NODE]`.
fn parse_filter<'a>(args: &[&'a str]) -> Option<StatusFilter<'a>> {
    let mut filter = StatusFilter::default();
    for word in args.iter().copied() {
        match word.split_once('=') {
            Some(("node", name)) if filter.node.is_none() => filter.node = Some(name),
            None if filter.resource.is_none() => filter.resource = Some(word),
            Some(_) | None => return None,
        }
    }
    Some(filter)
}

fn print_resources(
    file: Option<String>,
    wants_devices: bool,
    include_inactive: bool,
    filter: StatusFilter<'_>,
) -> Result<Option<ExitCode>, Error> {
    // Fail with rota's error codes, not with those of crm_mon.
    match &file {
        Some(path) => drop(rota_client::transaction::CibFile::open(path)?),
        None => drop(Client::connect()?),
    }
    let shown = filter_resource_lines(
        &render_resource_list(file, include_inactive, filter)?,
        wants_devices,
    );
    match (shown.is_empty(), wants_devices) {
        (true, _) if filter != StatusFilter::default() => return Ok(None),
        (true, true) => out!("NO stonith devices configured"),
        (true, false) => out!("NO resources configured"),
        (false, _) => out_part!("{shown}"),
    }
    Ok(Some(ExitCode::SUCCESS))
}

/// Selects the status lines of fence devices if `fence_devices` is set, otherwise those of all other resources.
fn filter_resource_lines(list: &str, fence_devices: bool) -> String {
    let is_selected = |line: &&str| line.contains("\t(stonith:") == fence_devices;
    list.lines().filter(is_selected).map(|line| format!("{line}\n")).collect()
}

/// A heading and its node filter, whose second argument says whether the node runs resources.
type NodeHeading = (&'static str, fn(&NodeReport, bool) -> bool);

const MEMBERSHIP_HEADINGS: [NodeHeading; 2] =
    [("Online", |node, _| !is_offline(node)), ("Offline", |node, _| is_offline(node))];

const STATE_HEADINGS: [NodeHeading; 5] = [
    ("Online", |node, _| node.state == NodeCondition::Online),
    ("Standby", |node, runs| node.state == NodeCondition::Standby && !runs),
    ("Standby with resource(s) running", |node, runs| node.state == NodeCondition::Standby && runs),
    ("Maintenance", |node, _| node.state == NodeCondition::Maintenance),
    ("Offline", |node, _| is_offline(node)),
];

const fn is_offline(node: &NodeReport) -> bool {
    matches!(node.state, NodeCondition::Offline | NodeCondition::Unclean | NodeCondition::Pending)
}

fn render_by_state(report: &Status, nodes: &[NodeReport], headings: &[NodeHeading]) -> String {
    let has_resources =
        |node: &NodeReport| report.resources.iter().any(|one| one.nodes.contains(&node.name));
    let line = |(title, is_match): &NodeHeading| {
        let names = nodes.iter().filter(|node| is_match(node, has_resources(node)));
        let names: String = names.map(|node| format!(" {}", node.name)).collect();
        format!(" {title}:{names}\n")
    };
    headings.iter().map(line).collect()
}

/// The pcs capabilities that Rota provides.
const CAPABILITIES: &str = "cluster.create cluster.destroy cluster.destroy.all cluster.report cluster.verify \
         corosync.link.add corosync.link.remove corosync.link.update corosync.quorum.status \
         node.add node.attributes node.confirm-off node.fence node.maintenance node.remove \
         node.standby node.start-stop-enable-disable node.utilization pcmk.acl.enable-disable \
         pcmk.acl.group pcmk.acl.role pcmk.acl.user pcmk.alert pcmk.cib.get pcmk.cib.get.scope \
         pcmk.cib.roles.promoted-unpromoted pcmk.cib.set pcmk.constraint.colocation.set \
         pcmk.constraint.colocation.simple pcmk.constraint.location.simple \
         pcmk.constraint.location.simple.rule pcmk.constraint.order.set \
         pcmk.constraint.order.simple pcmk.constraint.ticket.set pcmk.constraint.ticket.simple \
         pcmk.constraint.ticket.simple.constraint-id pcmk.properties.cluster \
         pcmk.properties.operation-defaults pcmk.properties.operation-defaults.multiple \
         pcmk.properties.operation-defaults.rule pcmk.properties.resource-defaults \
         pcmk.properties.resource-defaults.multiple pcmk.properties.resource-defaults.rule \
         pcmk.resource.ban-move-clear pcmk.resource.cleanup pcmk.resource.clone \
         pcmk.resource.clone.custom-id pcmk.resource.config.output-formats pcmk.resource.create \
         pcmk.resource.delete pcmk.resource.enable-disable pcmk.resource.group \
         pcmk.resource.manage-unmanage pcmk.resource.promotable \
         pcmk.resource.promotable.custom-id pcmk.resource.refresh pcmk.resource.restart \
         pcmk.resource.update pcmk.resource.utilization pcmk.stonith.create pcmk.stonith.delete \
         pcmk.stonith.levels pcmk.stonith.update pcmk.tag";

/// `pcs --version [--full]`
pub fn print_version(is_full: bool) {
    out!("{}", rota_client::emulated_versions::PCS_VERSION);
    if is_full {
        out!("{CAPABILITIES}");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nodes_are_listed_under_pcs_headings() {
        let node = |id: u32, state: &str| {
            serde_json::json!({ "id": id, "name": format!("n{id}"), "state": state, "votes": true,
                                "life": null })
        };
        let states = ["online", "standby", "unclean", "standby"];
        let nodes: Vec<_> = (1..).zip(states).map(|(id, state)| node(id, state)).collect();
        let web = serde_json::json!({ "id": "web", "agent": "ocf:x:y", "parents": [], "role": "Started",
            "nodes": ["n4"], "failed": false, "managed": true, "blocked": false });
        let report: Status = serde_json::from_value(serde_json::json!({
            "cluster": "c", "via": "n1", "dc": "n1", "quorum": true, "fencing": true, "term": 1, "view": 1,
            "nodes": nodes, "resources": [web], "failures": [], "fencing_history": [], "fencing_now": [],
            "pending": [], "warnings": []
        }))
        .expect("a report");
        let expected = "Pacemaker Nodes:\n Online: n1\n Standby: n2\n Standby with resource(s) running: n4\n \
                    Maintenance:\n Offline: n3\n";
        assert_eq!(rendered_nodes(&report, &[]), expected);
        let members = "Corosync Nodes:\n Online: n1 n2 n4\n Offline: n3\n";
        assert_eq!(rendered_nodes(&report, &["both"]), [members, expected].concat());
    }

    fn rendered_nodes(report: &Status, args: &[&str]) -> String {
        super::format_node_list(report, args).expect("known words")
    }

    #[test]
    fn status_filter_accepts_one_resource_and_an_optional_node() {
        let vip = StatusFilter { resource: Some("vip"), node: None };
        assert_eq!(parse_filter(&["vip"]), Some(vip));
        assert_eq!(
            parse_filter(&["vip", "node=n1"]),
            Some(StatusFilter { node: Some("n1"), ..vip })
        );
        assert_eq!(parse_filter(&["vip", "web"]), None);
        assert_eq!(parse_filter(&["vip", "host=n1"]), None);
    }

    #[test]
    fn fence_devices_are_listed_apart_from_resources() {
        let list = "  * f1\t(stonith:fence_x):\t Started n1\n  * vip\t(ocf:heartbeat:IPaddr2):\t Started n1\n";
        assert_eq!(filter_resource_lines(list, true).lines().count(), 1);
        assert!(filter_resource_lines(list, false).starts_with("  * vip\t"));
    }
}
