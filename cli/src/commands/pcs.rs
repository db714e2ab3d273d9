//! Output for scripts that call the program as `pcs` (`rota compat install DIR pcs`): status in the format of
//! `crm_mon`, and nodes under pcs's headings.

use std::process::ExitCode;

use rota_status::{NodeCondition, NodeReport, StatusReport};

use crate::args::Words;
use crate::client::Client;
use crate::compat::{Only, resource_list};
use crate::edit::Request;
use crate::error::Error;

/// `pcs status [--full] [--hide-inactive]` and `pcs cluster status`. Returns `None` for Rota-only arguments.
///
/// # Errors
/// When the daemon cannot answer.
pub fn status(words: &Words<'_>) -> Result<Option<ExitCode>, Error> {
    let is_whole = matches!(words.words(), [] | ["status"]);
    if !words.is_pcs() || !is_whole || words.value("--output-format").is_some() {
        return Ok(None);
    }
    out!("Cluster name: {}", Client::connect()?.status()?.cluster);
    let mut args = vec!["--one-shot"];
    args.extend((!words.has("--hide-inactive")).then_some("--inactive"));
    if words.has("--full") {
        args.extend(["--show-detail", "--show-node-attributes", "--failcounts"]);
    }
    Ok(Some(crate::compat::run("crm_mon", &args)))
}

/// `pcs status nodes [corosync | both | config]`. Returns `None` for other arguments.
pub fn nodes(report: &StatusReport, which: &[&str]) -> Option<String> {
    let members = || format!("Corosync Nodes:\n{}", by_state(report, &report.nodes, &MEMBERS));
    let remotes: Vec<NodeReport> =
        report.remotes.iter().map(|remote| remote.node.clone()).collect();
    let managed = || {
        let remotes = (!remotes.is_empty())
            .then(|| format!("Pacemaker Remote Nodes:\n{}", by_state(report, &remotes, &STATES)));
        format!(
            "Pacemaker Nodes:\n{}{}",
            by_state(report, &report.nodes, &STATES),
            remotes.unwrap_or_default()
        )
    };
    Some(match which {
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
pub fn resources(request: &Request) -> Option<Result<ExitCode, Error>> {
    let words = request.arguments.words();
    let wants_devices = match request.verb.syntax.name {
        "resource [status]" | "status resources" => false,
        "stonith [status]" => true,
        _ => return None,
    };
    let only = only(words.words()).filter(|_| words.is_pcs() && words.file().is_none())?;
    list(wants_devices, !words.has("--hide-inactive"), only).transpose()
}

/// Parses `[ID | TAG] [node=NODE]`.
fn only<'a>(words: &[&'a str]) -> Option<Only<'a>> {
    let mut only = Only::default();
    for word in words.iter().copied() {
        match word.split_once('=') {
            Some(("node", name)) if only.node.is_none() => only.node = Some(name),
            None if only.resource.is_none() => only.resource = Some(word),
            Some(_) | None => return None,
        }
    }
    Some(only)
}

fn list(wants_devices: bool, inactive: bool, only: Only<'_>) -> Result<Option<ExitCode>, Error> {
    Client::connect()?;
    let shown = of_kind(&resource_list(inactive, only)?, wants_devices);
    match (shown.is_empty(), wants_devices) {
        (true, _) if only != Only::default() => return Ok(None),
        (true, true) => out!("NO stonith devices configured"),
        (true, false) => out!("NO resources configured"),
        (false, _) => out_part!("{shown}"),
    }
    Ok(Some(ExitCode::SUCCESS))
}

/// The lines of fence devices, or those of all other resources.
fn of_kind(list: &str, devices: bool) -> String {
    let is_wanted = |line: &&str| line.contains("\t(stonith:") == devices;
    list.lines().filter(is_wanted).map(|line| format!("{line}\n")).collect()
}

/// A heading and its node filter, whose second argument says whether the node runs resources.
type Title = (&'static str, fn(&NodeReport, bool) -> bool);

const MEMBERS: [Title; 2] =
    [("Online", |node, _| !is_away(node)), ("Offline", |node, _| is_away(node))];

const STATES: [Title; 5] = [
    ("Online", |node, _| node.state == NodeCondition::Online),
    ("Standby", |node, runs| node.state == NodeCondition::Standby && !runs),
    ("Standby with resource(s) running", |node, runs| node.state == NodeCondition::Standby && runs),
    ("Maintenance", |node, _| node.state == NodeCondition::Maintenance),
    ("Offline", |node, _| is_away(node)),
];

const fn is_away(node: &NodeReport) -> bool {
    matches!(node.state, NodeCondition::Offline | NodeCondition::Unclean | NodeCondition::Pending)
}

fn by_state(report: &StatusReport, nodes: &[NodeReport], titles: &[Title]) -> String {
    let runs =
        |node: &NodeReport| report.resources.iter().any(|one| one.nodes.contains(&node.name));
    let line = |(title, is_meant): &Title| {
        let names = nodes.iter().filter(|node| is_meant(node, runs(node)));
        let names: String = names.map(|node| format!(" {}", node.name)).collect();
        format!(" {title}:{names}\n")
    };
    titles.iter().map(line).collect()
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
pub fn version(is_full: bool) {
    out!("{}", crate::emulated::PCS_VERSION);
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
        let report: StatusReport = serde_json::from_value(serde_json::json!({
            "cluster": "c", "via": "n1", "dc": "n1", "quorum": true, "fencing": true, "term": 1, "view": 1,
            "nodes": nodes, "resources": [web], "failures": [], "fencing_history": [], "fencing_now": [],
            "pending": [], "warnings": []
        }))
        .expect("a report");
        let told = "Pacemaker Nodes:\n Online: n1\n Standby: n2\n Standby with resource(s) running: n4\n \
                    Maintenance:\n Offline: n3\n";
        assert_eq!(nodes_of(&report, &[]), told);
        let members = "Corosync Nodes:\n Online: n1 n2 n4\n Offline: n3\n";
        assert_eq!(nodes_of(&report, &["both"]), [members, told].concat());
    }

    fn nodes_of(report: &StatusReport, which: &[&str]) -> String {
        super::nodes(report, which).expect("known words")
    }

    #[test]
    fn one_resource_or_one_node_may_be_named() {
        let vip = Only { resource: Some("vip"), node: None };
        assert_eq!(only(&["vip"]), Some(vip));
        assert_eq!(only(&["vip", "node=n1"]), Some(Only { node: Some("n1"), ..vip }));
        assert_eq!(only(&["vip", "web"]), None);
        assert_eq!(only(&["vip", "host=n1"]), None);
    }

    #[test]
    fn fence_devices_are_listed_apart_from_resources() {
        let list = "  * f1\t(stonith:fence_x):\t Started n1\n  * vip\t(ocf:heartbeat:IPaddr2):\t Started n1\n";
        assert_eq!(of_kind(list, true).lines().count(), 1);
        assert!(of_kind(list, false).starts_with("  * vip\t"));
    }
}
