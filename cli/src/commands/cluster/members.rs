//! `rota cluster config`: node names and addresses.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::Path;

use rota_protocol::links::NO_LINK;
use rota_settings::{Member, Roster};
use rota_wire::admin::AgreedReply;

use crate::args::Command;
use crate::args::Words;
use crate::client::Client;
use crate::error::Error;
use crate::host::directory;

/// The commands of this module.
pub const COMMANDS: &[Command] = &[Command::new(
    "cluster config [show]",
    "[--output-format FORMAT] [--config DIR]",
    "Show node names and addresses (text, json or cmd)",
    show,
)];

/// Prints names and addresses as text, as JSON, or as commands that recreate the cluster.
///
/// # Errors
/// When this host belongs to no cluster.
pub fn show(words: &Words<'_>) -> Result<(), Error> {
    let place = directory(words.value("--config"));
    let (cluster, roster) = (place.base_settings()?.cluster, place.roster()?);
    let agreed = Options::of(&place.base_settings()?.run_dir);
    let witnesses = witnesses(&cluster);
    match words.value("--output-format").unwrap_or("text") {
        "text" => {
            text(&cluster, &roster, &witnesses);
            agreed.text();
        }
        "json" => out!("{:#}", json(&cluster, &roster, &witnesses, &agreed)),
        "cmd" => {
            out!("{}{}", command(&cluster, &roster, &witnesses), agreed.commands(&roster))
        }
        other => {
            return Err(Error::Usage(format!("--output-format {other}: give text, json or cmd")));
        }
    }
    Ok(())
}

/// Settings that are stored in the Raft log and not in local files.
struct Options {
    priorities: BTreeMap<u32, u32>,
    /// `None` for the default mode.
    link_mode: Option<String>,
    lost_after_ms: Option<u64>,
}

impl Options {
    /// Queries the daemon. Returns the defaults if it does not answer.
    fn of(run_dir: &Path) -> Self {
        let client = Client::connect_to(&run_dir.join("rota.sock"));
        let agreed = client.and_then(|mut client| client.agreed()).unwrap_or_else(|_| {
            eprintln!(
                "rotad does not answer, so link_mode, the link priorities and the token timeout \
                 are omitted from this output"
            );
            AgreedReply::default()
        });
        let priorities = agreed.link_priorities.into_iter().collect();
        let link_mode = Some(agreed.link_mode).filter(|mode| !mode.is_empty());
        Self { priorities, link_mode, lost_after_ms: agreed.lost_after_ms }
    }

    fn text(&self) {
        if !self.priorities.is_empty() {
            out!("Links Options:");
        }
        for (link, priority) in &self.priorities {
            out!("  Link {link}:\n    link_priority: {priority}");
        }
        if let Some(mode) = &self.link_mode {
            out!("Transport Options:\n  link_mode: {mode}");
        }
        if let Some(token) = self.lost_after_ms {
            out!("Totem Options:\n  token: {token}");
        }
    }

    /// The commands that set these options, each preceded by a newline. A new cluster has no gaps in link numbers.
    fn commands(&self, roster: &Roster) -> String {
        let in_use = roster.members.first().into_iter().flat_map(links).enumerate();
        let links = in_use.filter_map(|(anew, (link, _))| {
            let priority = self.priorities.get(&u32::try_from(link).ok()?)?;
            Some(format!("\nrota cluster link update {anew} options link_priority={priority}"))
        });
        let token = |token| format!("\nrota cluster config update totem token={token}");
        let mode = |mode| format!("\nrota cluster config update transport link_mode={mode}");
        links
            .chain(self.link_mode.as_ref().map(mode))
            .chain(self.lost_after_ms.map(token))
            .collect()
    }
}

/// A member's links with their numbers, skipping removed ones.
pub fn links(member: &Member) -> impl Iterator<Item = (usize, &SocketAddr)> {
    member.links.iter().enumerate().filter(|(_, address)| **address != NO_LINK)
}

fn text(cluster: &str, roster: &Roster, witnesses: &[String]) {
    out!("Cluster Name: {cluster}");
    out!("Nodes:");
    for member in &roster.members {
        out!("  {}:", member.name);
        for (link, address) in links(member) {
            out!("    Link {link} address: {address}");
        }
        out!("    nodeid: {}", member.node_id.0);
        if witnesses.contains(&member.name) {
            out!("    witness: yes");
        }
    }
}

fn json(
    cluster: &str,
    roster: &Roster,
    witnesses: &[String],
    agreed: &Options,
) -> serde_json::Value {
    let nodes = roster.members.iter().map(|member| {
        let addresses = links(member).map(|(link, address)| {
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
    let links = agreed.priorities.iter().map(|(link, priority)| {
        let (link, priority) = (link.to_string(), priority.to_string());
        (link.clone(), serde_json::json!({ "linknumber": link, "link_priority": priority }))
    });
    let totem = agreed.lost_after_ms.map(|token| ("token", token.to_string()));
    let transport = agreed.link_mode.iter().map(|mode| ("link_mode", mode));
    serde_json::json!({
        "cluster_name": cluster,
        "transport_options": transport.collect::<BTreeMap<_, _>>(),
        "nodes": nodes.collect::<Vec<_>>(),
        "links_options": links.collect::<BTreeMap<_, _>>(),
        "totem_options": totem.into_iter().collect::<BTreeMap<_, _>>(),
    })
}

/// The names of the witnesses, which only the daemon knows.
pub fn witnesses(cluster: &str) -> Vec<String> {
    let seen = Client::connect().and_then(|mut client| client.status());
    let Some(seen) = seen.ok().filter(|seen| seen.cluster.as_str() == cluster) else {
        eprintln!(
            "rotad is not responding, so this output cannot identify witnesses (nodes that only \
             vote) and lists them as full nodes"
        );
        return Vec::new();
    };
    seen.nodes.iter().filter(|node| node.witness).map(|node| node.name.to_string()).collect()
}

/// The commands that recreate the cluster, witnesses included.
pub fn command(cluster: &str, roster: &Roster, witnesses: &[String]) -> String {
    let host = |member: &Member| {
        let links = links(member).map(|(_, address)| format!(" addr={address}"));
        format!(" {}{}", member.name, links.collect::<String>())
    };
    let is_witness = |member: &&Member| witnesses.contains(&member.name);
    let (apart, others): (Vec<_>, Vec<_>) = roster.members.iter().partition(is_witness);
    let others: String = others.into_iter().map(host).collect();
    // A witness cannot create a cluster.
    let others = if others.is_empty() { " NODE addr=ADDRESS" } else { &others };
    let apart = apart.into_iter().map(host);
    let apart = apart.map(|host| format!("\nrota cluster node add{host} --witness"));
    format!("rota cluster setup {cluster}{others}{}", apart.collect::<String>())
}

#[cfg(test)]
mod tests {
    use rota_ids::NodeId;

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
            command("shop", &roster, &["n2".to_owned()]),
            "rota cluster setup shop n1 addr=10.0.0.1:7610 n3 addr=10.0.0.3:7610\n\
             rota cluster node add n2 addr=10.0.0.2:7610 --witness"
        );
    }
}
