//! Remote and guest nodes in `rota status`. There may be thousands, so healthy nodes are summarized as a count.

use std::collections::BTreeMap;
use std::fmt::Write;

use rota_client::output::{Colour, StyledText};
use rota_status::{Health, NodeReport, RemoteKind, RemoteReport, ResourceReport, Status};
use rota_types::{Text, strip_instance_suffix};

use super::describe::{node_colour, resource_colour};
use super::describe_node;

/// Up to this many nodes or instances are listed one by one.
const LISTED_MAX: usize = 16;

const REMOTE_AGENT: &str = "ocf:pacemaker:remote";

/// The state of a member, or of a remote node with its gateway and failed networks.
pub(crate) fn describe_member_or_remote(node: &NodeReport, report: Option<&Status>) -> String {
    let remote = report.and_then(|report| report.remotes.iter().find(|it| it.node.id == node.id));
    let text = remote.map_or_else(|| describe_node(node), describe_remote);
    let is_suspect = node.state.is_member() && report.is_some_and(|it| it.is_suspect(&node.name));
    if is_suspect { text + ", SUSPECT: not responding" } else { text }
}

fn describe_remote(remote: &RemoteReport) -> String {
    // Suppress the "no vote yet" suffix, because remote nodes never vote.
    let mut text = describe_node(&NodeReport { votes: true, ..remote.node.clone() });
    let kind = match (remote.kind, &remote.parent) {
        (RemoteKind::Remote, _) | (_, None) => "remote".to_owned(),
        (_, Some(parent)) => format!("guest in {parent}"),
    };
    text += &format!(
        " ({kind}{})",
        remote.gateway.as_ref().map(|it| format!(", via {it}")).unwrap_or_default()
    );
    if !remote.joined {
        text += ", has not joined";
    }
    for (network, _) in remote.networks.iter().filter(|(_, is_up)| !**is_up) {
        text += &format!(", {network} network down");
    }
    text
}

pub(super) fn write_remote_nodes(out: &mut StyledText, report: &Status) -> std::fmt::Result {
    let all = &report.remotes;
    let is_healthy =
        |it: &RemoteReport| it.node.is_healthy() && it.networks.values().all(|is_up| *is_up);
    let listed: Vec<_> =
        all.iter().filter(|it| all.len() <= LISTED_MAX || !is_healthy(it)).collect();
    for remote in listed.iter().take(LISTED_MAX) {
        writeln!(
            out.in_colour(node_colour(&remote.node)),
            "  {:<16} {}",
            remote.node.name.as_str(),
            describe_remote(remote)
        )?;
    }
    let (healthy, unhealthy) = (all.len() - listed.len(), listed.len().saturating_sub(LISTED_MAX));
    if healthy + unhealthy > 0 {
        writeln!(
            out,
            "  {} more remote nodes, {healthy} of them healthy: rota status nodes",
            healthy + unhealthy
        )?;
    }
    Ok(())
}

/// The resources, with each large set of instances in the same state replaced by one entry.
pub(super) fn summarize_instances(report: &Status) -> Vec<(ResourceReport, Option<Colour>)> {
    let absent = report.absent_nodes();
    let key = |resource: &ResourceReport| {
        let id = if resource.agent == REMOTE_AGENT {
            "(remote nodes)"
        } else {
            strip_instance_suffix(&resource.id)
        };
        let health = resource.health(&absent);
        let is_plain =
            matches!(health, Health::Active | Health::Stopped | Health::Down | Health::Unmanaged);
        (Text::from(id), resource.role.clone(), resource.managed, is_plain)
    };
    let mut counts = BTreeMap::new();
    report.resources.iter().for_each(|resource| *counts.entry(key(resource)).or_insert(0) += 1);
    let entry = |resource: &ResourceReport| {
        let (key, colour) = (key(resource), resource_colour(resource, &absent));
        match counts.get(&key).copied()? {
            count if count <= LISTED_MAX || !key.3 => Some((resource.clone(), colour)),
            count => {
                counts.remove(&key);
                let role = format!("{}: {count} instances", resource.role).into();
                Some((
                    ResourceReport { id: key.0, role, nodes: Vec::new(), ..resource.clone() },
                    colour,
                ))
            }
        }
    };
    report.resources.iter().filter_map(entry).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    #[test]
    fn a_thousand_remote_nodes_fit_on_a_screen() {
        let remote = |n: u32| {
            let state = if n == 7 { "unclean" } else { "online" };
            json!({"id": 1_000_001 + n, "name": format!("r{n}"), "state": state, "votes": false, "kind": "remote",
                "gateway": "n1", "joined": true, "version": "", "networks": {"storage": n != 9}})
        };
        let instance = |n: u32| {
            json!({"id": format!("nova:{n}"), "agent": "systemd:nova-compute", "parents": ["nova-clone"],
                "role": "Started", "nodes": [format!("r{n}")], "failed": false, "managed": true, "blocked": false})
        };
        let report = json!({
            "cluster": "c", "via": "n1", "dc": "n1", "quorum": true, "fencing": true, "term": 1, "view": 1,
            "nodes": [], "remotes": Vec::from_iter((0..1_000).map(remote)),
            "resources": Vec::from_iter((0..1_000).map(instance)),
            "failures": [], "fencing_history": [], "fencing_now": [], "pending": [], "warnings": []
        });
        let text = super::super::render_report(&serde_json::from_value(report).unwrap());
        assert!(text.lines().count() < 16, "{text}");
        for part in [
            "999 of 1000 remote nodes online",
            "storage network down",
            "Started: 999 instances",
            "Started r7 (UNCLEAN)",
        ] {
            assert!(text.contains(part), "{part}: {text}");
        }
    }
}
