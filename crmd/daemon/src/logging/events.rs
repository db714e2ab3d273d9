//! Logs cluster events with their severity, and with node names in place of ids.

use std::collections::BTreeSet;

use rota_engine::LogEvent;
use rota_engine::state::{ClusterState, RemoteChange};
use rota_events::with_node_names;
use rota_membership::{LinkState, LostReason, Report};
use rota_settings::Roster;
use rota_types::{NodeId, Term};

/// Writes cluster events to the daemon log.
pub struct EventLog {
    /// The saved node list. It supplies the names until the Raft log has been applied.
    saved_roster: Roster,
    last_leader: Option<(Option<NodeId>, Term)>,
}

impl EventLog {
    /// Creates an event logger that initially takes node names from the saved node list.
    pub const fn new(saved_roster: Roster) -> Self {
        Self { saved_roster, last_leader: None }
    }

    /// Logs a report of the heartbeat thread.
    pub fn log_membership(&self, report: &Report, cluster: &ClusterState) {
        log_membership(report, |node| self.name_of(*node, cluster));
    }

    /// Logs an event that the node reports.
    pub fn log_event(&mut self, event: &LogEvent, cluster: &ClusterState) {
        // The node reports the leader at every step of an election, even if it has not changed.
        if let LogEvent::Leader { leader, term } = *event
            && self.last_leader.replace((leader, term)) == Some((leader, term))
        {
            return;
        }
        log_event(event, cluster, |node| self.name_of(*node, cluster));
    }

    fn name_of(&self, node: NodeId, cluster: &ClusterState) -> String {
        let saved =
            || Some(self.saved_roster.members.iter().find(|it| it.node_id == node)?.name.clone());
        let name = cluster.name_of(node).map(ToString::to_string).or_else(saved);
        name.unwrap_or_else(|| format!("node {node}"))
    }
}

fn log_membership(report: &Report, name: impl Fn(&NodeId) -> String) {
    match report {
        Report::PeerHeard { peer, incarnation, .. } => {
            tracing::info!(%incarnation, "{} is reachable", name(peer));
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
            LinkState::Up => tracing::info!("link {link} to {} is up", name(peer)),
            LinkState::Untried => tracing::info!("link {link} to {} is untested", name(peer)),
        },
        Report::WokeLate { by } => {
            tracing::warn!(delay = ?by, "the heartbeat thread was not scheduled in time; the host may be overloaded");
        }
        Report::BestLinkChanged { .. }
        | Report::FencedPeerAlive(_)
        | Report::Quiet(_)
        | Report::HearingChanged(_)
        | Report::Departed => {}
    }
}

fn log_event(event: &LogEvent, cluster: &ClusterState, name: impl Fn(&NodeId) -> String) {
    match event {
        LogEvent::Leader { leader: Some(leader), term } => {
            tracing::info!("{} is the Raft leader (term {term})", name(leader));
        }
        LogEvent::Planned { why, .. } => {
            let cause = cluster.describe_cause(why);
            tracing::info!("{}", event.to_string().replacen(&why.to_string(), &cause, 1));
        }
        // Unexpected probe results are normal after a refresh. A failed probe is logged on its own node.
        LogEvent::Ended { node, key, unexpected: true } if key.ends_with("_monitor_0") => {
            tracing::info!("{key} on {node}: the probe found the resource active, or failed");
        }
        LogEvent::Proven { target, proof } => {
            tracing::warn!("{target} is off: {}", cluster.describe_fencing_proof(proof));
        }
        LogEvent::Stuck { target, .. } => {
            let resources =
                describe_active_resources(cluster.node_named(target).map(|node| node.id), cluster);
            tracing::error!(resources, "{}", with_node_names(&event.to_string(), cluster));
        }
        LogEvent::QuorumLost => {
            let resources =
                describe_active_resources(cluster.roster.values().map(|node| node.id), cluster);
            tracing::error!(resources, "{event}");
        }
        LogEvent::PlanRefused { .. } => tracing::error!("{event}"),
        LogEvent::Fencing { .. }
        | LogEvent::Remotes { change: RemoteChange::Lost(_), .. }
        | LogEvent::RemoteRefused { .. }
        | LogEvent::NotFollowing { .. }
        | LogEvent::NobodyFollows
        | LogEvent::VotesAlone { .. }
        | LogEvent::AwaitsPeer { .. }
        | LogEvent::LeftOut { .. }
        | LogEvent::OtherMemory { .. }
        | LogEvent::MemoryLost { .. }
        | LogEvent::Refused { .. }
        | LogEvent::NotAdmitted { .. }
        | LogEvent::PlanIsSlow { .. }
        | LogEvent::Ended { unexpected: true, .. } => {
            tracing::warn!("{event}");
        }
        LogEvent::Leader { .. }
        | LogEvent::InCharge { .. }
        | LogEvent::View { .. }
        | LogEvent::Finished { .. }
        | LogEvent::Ordered { .. }
        | LogEvent::Ended { unexpected: false, .. }
        | LogEvent::Remotes { .. }
        | LogEvent::StaysFor { .. }
        | LogEvent::QuorumBack => tracing::info!("{event}"),
    }
}

/// Lists up to 12 resources that may be active on `nodes`; `None` if there are none.
fn describe_active_resources(
    nodes: impl IntoIterator<Item = NodeId>,
    cluster: &ClusterState,
) -> Option<String> {
    const SHOWN: usize = 12;
    let table = cluster.instance_table();
    let instances = nodes.into_iter().flat_map(|node| table.services_on(node));
    let names: BTreeSet<&str> = instances.map(|(key, _)| key.name.as_str()).collect();
    let shown = names.iter().take(SHOWN).copied().collect::<Vec<_>>().join(", ");
    match names.len() {
        0 => None,
        1..=SHOWN => Some(shown),
        count => Some(format!("{shown} and {} more", count - SHOWN)),
    }
}
