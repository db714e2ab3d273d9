//! `rota upgrade`: the progress of a rolling upgrade, and its last step.

use rota_wire::admin::alter_request::What;
use rota_wire::admin::{AgreedReply, FinalizeUpgrade, NodeLevel};

use crate::args::Command;
use crate::args::Words;
use crate::client::Client;
use crate::error::Error;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[
    Command::new(
        "upgrade [status]",
        "[--output-format FORMAT]",
        "Show each node's release and feature level, and the next step (text or json)",
        status,
    ),
    Command::new(
        "upgrade finalize",
        "",
        "Activate the new feature level, which rules out a rollback",
        |_| finalize(),
    ),
];

/// `rota upgrade status`
///
/// # Errors
/// When the daemon does not answer.
pub fn status(words: &Words<'_>) -> Result<(), Error> {
    let show = match words.value("--output-format").unwrap_or("text") {
        "text" => text,
        "json" => json,
        other => return Err(Error::Usage(format!("--output-format {other}: give text or json"))),
    };
    out!("{}", show(&Client::connect()?.agreed()?));
    Ok(())
}

/// `rota upgrade finalize`
///
/// # Errors
/// When a node is offline, diverged or on an older release.
pub fn finalize() -> Result<(), Error> {
    let mut client = Client::connect()?;
    let before = client.agreed()?;
    if before.versions.is_empty() && !before.nodes.is_empty() {
        let why = "cannot finalize the upgrade: rotad on this node is older than 'rota'; reload it";
        return Err(Error::Refused(why.into()));
    }
    client.alter(What::Finalize(FinalizeUpgrade {}))?;
    match client.agreed()?.level {
        level if level == before.level => out!("The cluster is already at feature level {level}."),
        level => out!("Upgrade finalized: the cluster is at feature level {level}."),
    }
    Ok(())
}

/// The highest level that any member has.
fn newest(agreed: &AgreedReply) -> u32 {
    agreed.nodes.iter().filter_map(|node| node.level).max().unwrap_or_default()
}

/// The nodes that prevent finalizing: offline, or on an older release.
fn holding_back(agreed: &AgreedReply) -> Vec<&str> {
    let newest = newest(agreed);
    let is_behind = |node: &&NodeLevel| node.level != Some(newest) && agreed.level < newest;
    agreed.nodes.iter().filter(is_behind).map(|node| node.name.as_str()).collect()
}

fn text(agreed: &AgreedReply) -> String {
    let (level, newest) = (agreed.level, newest(agreed));
    let mut lines = vec![format!("The cluster is at feature level {level}.")];
    let width = agreed.nodes.iter().map(|node| node.name.len()).max().unwrap_or_default();
    lines.extend(agreed.nodes.iter().map(|node| {
        let supports = match (node.level, agreed.versions.get(&node.name)) {
            (Some(level), Some(version)) => format!("level {level}, rota {version}"),
            (Some(level), None) => format!("level {level}"),
            (None, _) if node.member => "reports no level".to_owned(),
            (None, _) => "offline".to_owned(),
        };
        format!("  {:<width$}  {supports}", node.name)
    }));
    let remotes: std::collections::BTreeMap<_, _> = agreed.remote_versions.iter().collect();
    lines.extend(
        remotes
            .iter()
            .map(|(version, count)| format!("  remote nodes with rota {version}: {count}")),
    );
    let behind = holding_back(agreed).join(", ");
    lines.push(match (level < newest, behind.is_empty()) {
        (false, _) => "No upgrade is pending.".to_owned(),
        (true, true) => format!("All nodes support level {newest}: run 'rota upgrade finalize'."),
        (true, false) => {
            format!("Feature level {newest} is waiting for nodes that are offline or run an older release: {behind}.")
        }
    });
    lines.push(format!("Only releases that support level {level} can run in this cluster."));
    if !agreed.quorum {
        lines.push("This node has no quorum, so this information may be out of date.".to_owned());
    }
    lines.join("\n")
}

fn json(agreed: &AgreedReply) -> String {
    let node = |node: &NodeLevel| {
        serde_json::json!({
            "name": node.name,
            "level": node.level,
            "member": node.member,
            "version": agreed.versions.get(&node.name),
        })
    };
    let all = serde_json::json!({
        "level": agreed.level,
        "finalized": agreed.level >= newest(agreed),
        "quorum": agreed.quorum,
        "remote_versions": agreed.remote_versions,
        "held_back_by": holding_back(agreed),
        "nodes": agreed.nodes.iter().map(node).collect::<Vec<_>>(),
    });
    format!("{all:#}")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(level: u32, nodes: [Option<u32>; 3]) -> AgreedReply {
        let node = |(n, level): (u8, Option<u32>)| NodeLevel {
            name: format!("n{n}"),
            level,
            member: level.is_some(),
        };
        AgreedReply { level, nodes: (1..).zip(nodes).map(node).collect(), ..AgreedReply::default() }
    }

    #[test]
    fn older_or_offline_nodes_block_finalizing() {
        assert_eq!(holding_back(&at(12, [Some(14), Some(13), None])), ["n2", "n3"]);
        assert_eq!(holding_back(&at(14, [Some(14), Some(14), None])), [""; 0]);
    }
}
