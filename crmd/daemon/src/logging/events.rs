//! Logs cluster events with their severity, and with node names in place of ids.

use std::collections::BTreeSet;

use rota_eyes::with_node_names;
use rota_ids::NodeId;
use rota_membership::{LinkState, LostReason, Report};
use rota_node::Story;
use rota_node::state::{ClusterState, RemoteChange};

/// Logs a report of the heartbeat thread.
pub fn membership(report: &Report, cluster: &ClusterState) {
    let name = |node: &NodeId| name_of(*node, cluster);
    match report {
        Report::PeerHeard { peer, incarnation, birth } => {
            tracing::info!(%incarnation, ?birth, "{} is reachable", name(peer));
        }
        Report::PeerLost { peer, silent_for, reason, .. } => {
            let cause = match reason {
                LostReason::Silent => format!("no heartbeat for {} ms", silent_for.as_millis()),
                LostReason::Stalled => "the event loop of its daemon has stalled".to_owned(),
                LostReason::Restarting => "its daemon keeps restarting".to_owned(),
            };
            tracing::warn!("{} is lost: {cause}", name(peer));
        }
        Report::PeerLeft { peer, .. } => tracing::info!("{} has shut down", name(peer)),
        Report::PeerAbsent { peer } => tracing::warn!("no heartbeat from {} yet", name(peer)),
        Report::LinkChanged { peer, link, state } => match state {
            LinkState::Lost => tracing::warn!("link {link} to {} is down", name(peer)),
            LinkState::Late => tracing::info!("link {link} to {} is delayed", name(peer)),
            LinkState::Heard => tracing::info!("link {link} to {} is up", name(peer)),
            LinkState::Untried => tracing::info!("link {link} to {} is untested", name(peer)),
        },
        Report::Overslept { by } => {
            tracing::warn!(delay = ?by, "the heartbeat thread was not scheduled in time; the host may be overloaded");
        }
        Report::BestLinkChanged { .. }
        | Report::StillTalking(_)
        | Report::Quiet(_)
        | Report::HearingChanged(_)
        | Report::Departed => {}
    }
}

/// Logs an event that the node reports.
pub fn story(story: &Story, cluster: &ClusterState) {
    match story {
        Story::Leader { leader: Some(leader), term } => {
            tracing::info!("{} is the Raft leader (term {term})", name_of(*leader, cluster));
        }
        Story::Proven { target, proof } => {
            tracing::warn!("{target} is off: {}", cluster.proof_in_words(proof));
        }
        Story::Stuck { target, .. } => {
            let resources = resources_on(cluster.node_named(target).map(|node| node.id), cluster);
            tracing::error!(resources, "{}", with_node_names(&story.to_string(), cluster));
        }
        Story::QuorumLost => {
            let resources = resources_on(cluster.roster.values().map(|node| node.id), cluster);
            tracing::error!(resources, "{story}");
        }
        Story::PlanRefused { .. } => tracing::error!("{story}"),
        Story::Fencing { .. }
        | Story::Remotes { change: RemoteChange::Lost(_), .. }
        | Story::RemoteRefused { .. }
        | Story::NotFollowing { .. }
        | Story::NobodyFollows
        | Story::VotesAlone { .. }
        | Story::AwaitsPeer { .. }
        | Story::LeftOut { .. }
        | Story::OtherMemory { .. }
        | Story::MemoryLost { .. }
        | Story::Refused { .. }
        | Story::NotAdmitted { .. }
        | Story::PlanIsSlow { .. }
        | Story::Ended { unexpected: true, .. } => {
            tracing::warn!("{story}");
        }
        Story::Leader { .. }
        | Story::InCharge { .. }
        | Story::View { .. }
        | Story::Planned { .. }
        | Story::Finished { .. }
        | Story::Ordered { .. }
        | Story::Ended { unexpected: false, .. }
        | Story::Remotes { .. }
        | Story::StaysFor { .. }
        | Story::QuorumBack => tracing::info!("{story}"),
    }
}

/// The first resources that may be active on these nodes; none below feature level 31.
fn resources_on(nodes: impl IntoIterator<Item = NodeId>, cluster: &ClusterState) -> Option<String> {
    const SHOWN: usize = 12;
    let table = cluster.table()?;
    let instances = nodes.into_iter().flat_map(|node| table.services_on(node));
    let names: BTreeSet<&str> = instances.map(|(key, _)| key.name.as_str()).collect();
    let shown = names.iter().take(SHOWN).copied().collect::<Vec<_>>().join(", ");
    match names.len() {
        0 => None,
        1..=SHOWN => Some(shown),
        count => Some(format!("{shown} and {} more", count - SHOWN)),
    }
}

fn name_of(node: NodeId, cluster: &ClusterState) -> String {
    cluster.name_of(node).map_or_else(|| format!("node {node}"), ToString::to_string)
}
