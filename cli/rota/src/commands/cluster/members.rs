//! `rota cluster config`: node names and addresses.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::Path;

use rota_client::client::Client;
use rota_client::command::Command;
use rota_client::host::config_directory;
use rota_client::out;
use rota_edit::args::CommandArgs;
use rota_edit::error::Error;
use rota_protocol::links::NO_LINK;
use rota_rpc::admin::AgreedReply;
use rota_settings::{Member, Roster};

/// The commands of this module.
pub const COMMANDS: &[Command] = &[Command::new(
    "cluster config [show]",
    "[--output-format FORMAT] [--config DIR]",
    "Show node names and addresses (text, json or cmd)",
    show_config,
)];

/// Prints names and addresses as text, as JSON, or as commands that recreate the cluster.
///
/// # Errors
/// When this host belongs to no cluster.
pub fn show_config(args: &CommandArgs<'_>) -> Result<(), Error> {
    let config_dir = config_directory(args.value("--config"));
    let (cluster, roster) = (config_dir.base_settings()?.cluster, config_dir.roster()?);
    let options = ClusterOptions::query(&config_dir.base_settings()?.run_dir);
    let witnesses = query_witnesses(&cluster);
    match args.value("--output-format").unwrap_or("text") {
        "text" => {
            print_members(&cluster, &roster, &witnesses);
            options.print_text();
        }
        "json" => out!("{:#}", members_json(&cluster, &roster, &witnesses, &options)),
        "cmd" => {
            out!(
                "{}{}",
                setup_commands(&cluster, &roster, &witnesses),
                options.render_commands(&roster)
            )
        }
        other => {
            return Err(Error::Usage(format!("--output-format {other}: give text, json or cmd")));
        }
    }
    Ok(())
}

/// Settings that are stored in the Raft log and not in local files.
struct ClusterOptions {
    link_priorities: BTreeMap<u32, u32>,
    /// The name of the cluster's link mode; `None` for the default mode.
    link_mode: Option<String>,
    failure_timeout_ms: Option<u64>,
}

impl ClusterOptions {
    /// Queries the daemon. Returns the defaults if it does not answer.
    fn query(run_dir: &Path) -> Self {
        let client = Client::connect_to(&run_dir.join("rota.sock"));
        let options = client.and_then(|mut client| client.cluster_settings()).unwrap_or_else(|_| {
            eprintln!(
                "rotad does not answer, so link_mode, the link priorities and the token timeout \
                 are omitted from this output"
            );
            AgreedReply::default()
        });
        let link_priorities = options.link_priorities.into_iter().collect();
        let link_mode = Some(options.link_mode).filter(|mode| !mode.is_empty());
        Self { link_priorities, link_mode, failure_timeout_ms: options.lost_after_ms }
    }

    fn print_text(&self) {
        if !self.link_priorities.is_empty() {
            out!("Links Options:");
        }
        for (link, priority) in &self.link_priorities {
            out!("  Link {link}:\n    link_priority: {priority}");
        }
        if let Some(mode) = &self.link_mode {
            out!("Transport Options:\n  link_mode: {mode}");
        }
        if let Some(token) = self.failure_timeout_ms {
            out!("Totem Options:\n  token: {token}");
        }
    }

    /// The commands that set these options, each preceded by a newline. Links are renumbered, because a new cluster
    /// numbers them without gaps.
    fn render_commands(&self, roster: &Roster) -> String {
        let in_use = roster.members.first().into_iter().flat_map(numbered_links).enumerate();
        let links = in_use.filter_map(|(new_number, (link, _))| {
            let priority = self.link_priorities.get(&u32::try_from(link).ok()?)?;
            Some(format!(
                "\nrota cluster link update {new_number} options link_priority={priority}"
            ))
        });
        let token = |token| format!("\nrota cluster config update totem token={token}");
        let mode = |mode| format!("\nrota cluster config update transport link_mode={mode}");
        links
            .chain(self.link_mode.as_ref().map(mode))
            .chain(self.failure_timeout_ms.map(token))
            .collect()
    }
}

/// A member's links with their numbers, skipping removed ones.
pub fn numbered_links(member: &Member) -> impl Iterator<Item = (usize, &SocketAddr)> {
    member.links.iter().enumerate().filter(|(_, address)| **address != NO_LINK)
}

fn print_members(cluster: &str, roster: &Roster, witnesses: &[String]) {
    out!("Cluster Name: {cluster}");
    out!("Nodes:");
    for member in &roster.members {
        out!("  {}:", member.name);
        for (link, address) in numbered_links(member) {
            out!("    Link {link} address: {address}");
        }
        out!("    nodeid: {}", member.node_id.0);
        if witnesses.contains(&member.name) {
            out!("    witness: yes");
        }
    }
}

fn members_json(
    cluster: &str,
    roster: &Roster,
    witnesses: &[String],
    options: &ClusterOptions,
) -> serde_json::Value {
    let nodes = roster.members.iter().map(|member| {
        let addresses = numbered_links(member).map(|(link, address)| {
            let kind = if address.is_ipv4() { "IPv4" } else { "IPv6" };
            serde_json::json!({ "addr": address.ip(), "link": link.to_string(), "type": kind })
        });
        serde_json::json!({
            "name": member.name,
            "nodeid": member.node_id.0.to_string(),
            "witness": witnesses.contains(&member.name),
            "addrs": addresses.collect::<Vec<_>>(),
        })
    });
    let links = options.link_priorities.iter().map(|(link, priority)| {
        let (link, priority) = (link.to_string(), priority.to_string());
        (link.clone(), serde_json::json!({ "linknumber": link, "link_priority": priority }))
    });
    let totem = options.failure_timeout_ms.map(|token| ("token", token.to_string()));
    let transport = options.link_mode.iter().map(|mode| ("link_mode", mode));
    serde_json::json!({
        "cluster_name": cluster,
        "transport_options": transport.collect::<BTreeMap<_, _>>(),
        "nodes": nodes.collect::<Vec<_>>(),
        "links_options": links.collect::<BTreeMap<_, _>>(),
        "totem_options": totem.into_iter().collect::<BTreeMap<_, _>>(),
    })
}

/// The names of the witnesses, which only the daemon knows.
pub fn query_witnesses(cluster: &str) -> Vec<String> {
    let report = Client::connect().and_then(|mut client| client.status());
    let Some(report) = report.ok().filter(|report| report.cluster.as_str() == cluster) else {
        eprintln!(
            "rotad is not responding, so this output cannot identify witnesses (nodes that only \
             vote) and lists them as full nodes"
        );
        return Vec::new();
    };
    report.nodes.iter().filter(|node| node.witness).map(|node| node.name.to_string()).collect()
}

/// The commands that recreate the cluster, witnesses included.
pub fn setup_commands(cluster: &str, roster: &Roster, witnesses: &[String]) -> String {
    let host = |member: &Member| {
        let links = numbered_links(member).map(|(_, address)| format!(" addr={address}"));
        format!(" {}{}", member.name, links.collect::<String>())
    };
    let is_witness = |member: &&Member| witnesses.contains(&member.name);
    let (witness_members, others): (Vec<_>, Vec<_>) = roster.members.iter().partition(is_witness);
    let others: String = others.into_iter().map(host).collect();
    // If all members are witnesses, print a placeholder node: a witness cannot create a cluster.
    let others = if others.is_empty() { " NODE addr=ADDRESS" } else { &others };
    let witness_members = witness_members.into_iter().map(host);
    let witness_members =
        witness_members.map(|host| format!("\nrota cluster node add{host} --witness"));
    format!("rota cluster setup {cluster}{others}{}", witness_members.collect::<String>())
}

#[cfg(test)]
mod tests {
    use rota_types::NodeId;

    use super::*;

    #[test]
    fn exported_commands_keep_witnesses() {
        let member = |id: u8| Member {
            node_id: NodeId(id.into()),
            name: format!("n{id}"),
            links: vec![([10, 0, 0, id], 7610).into()],
        };
        let roster = Roster { members: (1..=3).map(member).collect() };
        assert_eq!(
            setup_commands("shop", &roster, &["n2".to_owned()]),
            "rota cluster setup shop n1 addr=10.0.0.1:7610 n3 addr=10.0.0.3:7610\n\
             rota cluster node add n2 addr=10.0.0.2:7610 --witness"
        );
    }
}
