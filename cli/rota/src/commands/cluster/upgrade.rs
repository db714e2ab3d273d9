//! `rota upgrade`: shows the progress of a rolling upgrade, and finalizes it.

mod changes;

use rota_client::client::{Client, OpHistory};
use rota_client::command::Command;
use rota_client::out;
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;
use rota_protocol::request::ClientRequest;
use rota_rpc::admin::{AgreedReply, NodeLevel};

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
pub fn status(args: &CommandArgs<'_>) -> Result<(), Error> {
    let show = match args.value("--output-format").unwrap_or("text") {
        "text" => render_text,
        "json" => render_json,
        other => return Err(Error::Usage(format!("--output-format {other}: give text or json"))),
    };
    let mut client = Client::connect()?;
    let settings = client.cluster_settings()?;
    out!("{}", show(&settings));
    for notice in pending_changes(&mut client, &settings) {
        eprintln!("warning: {notice}");
    }
    Ok(())
}

/// `rota upgrade finalize`
///
/// # Errors
/// When a node is offline, diverged or on an older release.
pub fn finalize() -> Result<(), Error> {
    let mut client = Client::connect()?;
    let before = client.cluster_settings()?;

    for notice in pending_changes(&mut client, &before) {
        out!("Warning: {notice}.");
    }
    client.submit(&ClientRequest::Finalize)?;
    let after = client.cluster_settings()?;
    match after.level {
        level if level == before.level => out!("The cluster is already at feature level {level}."),
        level => out!("Upgrade finalized: the cluster is at feature level {level}."),
    }

    Ok(())
}

/// What finalizing will change in this cluster.
fn pending_changes(client: &mut Client, settings: &AgreedReply) -> Vec<String> {
    // A user who may not read the configuration still gets the state of the upgrade.
    let Ok((cib, _)) = client.cib_and_local_node(OpHistory::Omit) else { return Vec::new() };
    let (now, zone) = (rota_client::host::clock::now(), rota_settings::system_zone());
    changes::pending_changes(settings.level, &cib.config, now, &zone)
}

/// The highest feature level that any member supports.
fn highest_feature_level(cluster_settings: &AgreedReply) -> u32 {
    cluster_settings.nodes.iter().filter_map(|node| node.level).max().unwrap_or_default()
}

/// The nodes that prevent finalizing: offline, or on an older release.
fn nodes_blocking_upgrade(cluster_settings: &AgreedReply) -> Vec<&str> {
    let newest = highest_feature_level(cluster_settings);
    let is_behind =
        |node: &&NodeLevel| node.level != Some(newest) && cluster_settings.level < newest;
    cluster_settings.nodes.iter().filter(is_behind).map(|node| node.name.as_str()).collect()
}

fn render_text(cluster_settings: &AgreedReply) -> String {
    let (level, newest) = (cluster_settings.level, highest_feature_level(cluster_settings));
    let mut lines = vec![format!("The cluster is at feature level {level}.")];
    let width = cluster_settings.nodes.iter().map(|node| node.name.len()).max().unwrap_or_default();
    lines.extend(cluster_settings.nodes.iter().map(|node| {
        let supports = match (node.level, cluster_settings.versions.get(&node.name)) {
            (Some(level), Some(version)) => format!("level {level}, rota {version}"),
            (Some(level), None) => format!("level {level}"),
            (None, _) if node.member => "reports no level".to_owned(),
            (None, _) => "offline".to_owned(),
        };
        format!("  {:<width$}  {supports}", node.name)
    }));
    let remotes: std::collections::BTreeMap<_, _> =
        cluster_settings.remote_versions.iter().collect();
    lines.extend(
        remotes
            .iter()
            .map(|(version, count)| format!("  remote nodes with rota {version}: {count}")),
    );
    let behind = nodes_blocking_upgrade(cluster_settings).join(", ");
    lines.push(match (level < newest, behind.is_empty()) {
        (false, _) => "No upgrade is pending.".to_owned(),
        (true, true) => format!("All nodes support level {newest}: run 'rota upgrade finalize'."),
        (true, false) => {
            format!("Feature level {newest} is waiting for nodes that are offline or run an older release: {behind}.")
        }
    });
    lines.push(format!("Only releases that support level {level} can run in this cluster."));
    if !cluster_settings.quorum {
        lines.push("This node has no quorum, so this information may be out of date.".to_owned());
    }
    lines.join("\n")
}

fn render_json(cluster_settings: &AgreedReply) -> String {
    let node = |node: &NodeLevel| {
        serde_json::json!({
            "name": node.name,
            "level": node.level,
            "member": node.member,
            "version": cluster_settings.versions.get(&node.name),
        })
    };
    let all = serde_json::json!({
        "level": cluster_settings.level,
        "finalized": cluster_settings.level >= highest_feature_level(cluster_settings),
        "quorum": cluster_settings.quorum,
        "remote_versions": cluster_settings.remote_versions,
        "held_back_by": nodes_blocking_upgrade(cluster_settings),
        "nodes": cluster_settings.nodes.iter().map(node).collect::<Vec<_>>(),
    });
    format!("{all:#}")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reply_with_levels(level: u32, nodes: [Option<u32>; 3]) -> AgreedReply {
        let node = |(n, level): (u8, Option<u32>)| NodeLevel {
            name: format!("n{n}"),
            level,
            member: level.is_some(),
        };
        AgreedReply { level, nodes: (1..).zip(nodes).map(node).collect(), ..AgreedReply::default() }
    }

    #[test]
    fn older_or_offline_nodes_block_finalizing() {
        assert_eq!(
            nodes_blocking_upgrade(&reply_with_levels(12, [Some(14), Some(13), None])),
            ["n2", "n3"]
        );
        assert_eq!(
            nodes_blocking_upgrade(&reply_with_levels(14, [Some(14), Some(14), None])),
            [""; 0]
        );
    }
}
