//! Logs cluster events with their severity, and with node names in place of ids.

use std::collections::BTreeSet;

use rota_eyes::with_node_names;
use rota_ids::{NodeId, Term};
use rota_membership::{LinkState, LostReason, Report};
use rota_node::Story;
use rota_node::state::{ClusterState, RemoteChange};
use rota_settings::Roster;

/// Writes cluster events to the daemon log.
pub struct EventLog {
    /// The saved node list. It supplies the names until the Raft log has been applied.
    saved: Roster,
    leader: Option<(Option<NodeId>, Term)>,
}

impl EventLog {
    /// A log that starts with the names in the saved node list.
    pub const fn new(saved: Roster) -> Self {
        Self { saved, leader: None }
    }

    /// Logs a report of the heartbeat thread.
    pub fn membership(&self, report: &Report, cluster: &ClusterState) {
        log_membership(report, |node| self.name_of(*node, cluster));
    }

    /// Logs an event that the node reports.
    pub fn event(&mut self, story: &Story, cluster: &ClusterState) {
        // The node reports the leader at every step of an election, even if it has not changed.
        if let Story::Leader { leader, term } = *story
            && self.leader.replace((leader, term)) == Some((leader, term))
        {
            return;
        }
        log_event(story, cluster, |node| self.name_of(*node, cluster));
    }

    fn name_of(&self, node: NodeId, cluster: &ClusterState) -> String {
        let saved = || Some(self.saved.members.iter().find(|it| it.node_id == node)?.name.clone());
        let name = cluster.name_of(node).map(ToString::to_string).or_else(saved);
        name.unwrap_or_else(|| format!("node {node}"))
    }
}

fn log_membership(report: &Report, name: impl Fn(&NodeId) -> String) {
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

fn log_event(story: &Story, cluster: &ClusterState, name: impl Fn(&NodeId) -> String) {
    match story {
        Story::Leader { leader: Some(leader), term } => {
            tracing::info!("{} is the Raft leader (term {term})", name(leader));
        }
        Story::Planned { why, .. } => {
            let cause = cluster.describe_cause(why);
            tracing::info!("{}", story.to_string().replacen(&why.to_string(), &cause, 1));
        }
        // Normal after a refresh. The node that ran a failed probe logs a warning with its exit code.
        Story::Ended { node, key, unexpected: true } if key.ends_with("_monitor_0") => {
            tracing::info!("{key} on {node}: the probe found the resource active, or failed");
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
