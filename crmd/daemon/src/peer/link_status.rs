//! The heartbeat thread's part of the status report.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use rota_engine::report::{DatagramReport, LinkReport};
use rota_engine::state::ClusterState;
use rota_membership::{LinkState, LinkStatus, LostReason, PeerLiveness, PeerStatus};
use rota_membership_net::{NetStatus, SendFailure};
use rota_rpc::peer::LinksRequest;
use rota_status::Status;
use rota_types::{NodeId, NodeName};

use crate::peer::connections::PeerConnections;
use crate::warning::HostWarning;

/// Adds links and datagram counters to a report, and returns the warnings about them.
pub fn add_link_status(
    report: &mut Status,
    state: &ClusterState,
    net: &NetStatus,
) -> Vec<HostWarning> {
    let mut warnings = Vec::new();
    report.links = link_reports(&report.via, state, net);
    for peer in &net.table.peers {
        let Some(name) = state.name_of(peer.peer) else { continue };
        if let PeerLiveness::Returning(remaining) = peer.standing {
            warnings.push(HostWarning::NodeReturning { node: name.clone(), delay: remaining });
        }
        if peer.standing == PeerLiveness::Lost(LostReason::Restarting) {
            warnings.push(HostWarning::CrashLoop { node: name.clone() });
        }
        if peer.has_twin {
            warnings.push(HostWarning::DuplicateNode { node: name.clone() });
        }
        // With all links down, the peer is suspect.
        let has_link_up = report.links.iter().any(|link| link.peer == *name && link.up);
        if peer.standing == PeerLiveness::Reachable && has_link_up {
            let down = report.links.iter().filter(|link| link.peer == *name && !link.up);
            warnings.extend(down.map(|link| HostWarning::LinkDown { link: link.clone() }));
        }
    }
    let counters = &net.counters;
    let is_isolated = !net.table.peers.iter().any(|peer| peer.standing == PeerLiveness::Reachable);
    if is_isolated && net.other_keys {
        warnings.push(HostWarning::HeartbeatKeysDiffer);
    }
    report.datagrams = DatagramReport {
        sent: counters.sent,
        received: counters.received,
        rejected_size: counters.rejected_size,
        rejected_version: counters.rejected_version,
        rejected_address: counters.rejected_address,
        rejected_key: counters.rejected_key,
        rejected_replayed: counters.rejected_replayed,
        rejected_content: counters.rejected_content,
    };
    warnings
}

/// The warnings about heartbeats that could not be sent, one for each link and cause.
pub fn send_failure_warnings(
    local_node: &NodeName,
    state: &ClusterState,
    failures: &[SendFailure],
) -> Vec<HostWarning> {
    let mut groups = BTreeMap::<_, Vec<String>>::new();
    for SendFailure { link, peer, cause } in failures {
        if let Some(name) = state.name_of(*peer) {
            groups.entry((link.0, cause.desc())).or_default().push(name.to_string());
        }
    }
    let warning = |((link, cause), peers)| HostWarning::SendFailed {
        node: local_node.clone(),
        link,
        peers,
        cause,
    };
    groups.into_iter().map(warning).collect()
}

/// The links from this node, `local_node`, to all its peers.
pub fn link_reports(
    local_node: &NodeName,
    state: &ClusterState,
    net: &NetStatus,
) -> Vec<LinkReport> {
    let peers = net.table.peers.iter().filter_map(|peer| Some((peer, state.name_of(peer.peer)?)));
    peers
        .flat_map(|(peer, name)| {
            peer.links.iter().map(|link| link_report(local_node, peer, link, name))
        })
        .collect()
}

/// Asks other nodes for their links. Those that do not answer within a second are omitted.
pub async fn query_peer_links(
    peers: &Arc<PeerConnections>,
    nodes: impl Iterator<Item = NodeId>,
) -> Vec<LinkReport> {
    let query = |node| {
        let peers = Arc::clone(peers);
        tokio::spawn(tokio::time::timeout(Duration::from_secs(1), async move {
            let reply = peers.connect(node).await.ok()?.links(LinksRequest {}).await.ok()?;
            serde_json::from_str::<Vec<LinkReport>>(&reply.get_ref().json).ok()
        }))
    };
    let mut all = Vec::new();
    for reply in nodes.map(query).collect::<Vec<_>>() {
        if let Ok(Ok(Some(links))) = reply.await {
            all.extend(links);
        }
    }
    all
}

fn link_report(
    local_node: &NodeName,
    peer: &PeerStatus,
    link: &LinkStatus,
    name: &NodeName,
) -> LinkReport {
    let state = match link.state {
        LinkState::Untried => "untried",
        LinkState::Up => "heard",
        LinkState::Late => "late",
        LinkState::Lost => "lost",
    };
    LinkReport {
        from: local_node.0.clone(),
        peer: name.clone(),
        link: link.link.0,
        up: matches!(link.state, LinkState::Up | LinkState::Late),
        state: state.into(),
        used: peer.best == Some(link.link),
        round_trip_us: link.round_trip.and_then(|time| u64::try_from(time.as_micros()).ok()),
        loss_here_permille: link.loss_here_permille,
        loss_there_permille: link.loss_there_permille,
        longest_silence_ms: peer.longest_silence.and_then(|time| time.as_millis().try_into().ok()),
    }
}

#[cfg(test)]
mod tests {
    use rota_engine::entry::Member;

    use super::*;
    use crate::fixtures;

    #[test]
    fn failed_sends_are_reported_once_for_each_link() {
        let mut state = ClusterState::default();
        for id in [2, 3].map(NodeId) {
            state.roster.insert(
                id,
                Member { id, name: format!("n{id}").as_str().into(), links: Vec::new() },
            );
        }
        let failures = [(0, 2), (0, 3), (1, 3)].map(|(link, peer)| SendFailure {
            link: rota_types::LinkId(link),
            peer: NodeId(peer),
            cause: nix::errno::Errno::ENETUNREACH,
        });
        let warnings = send_failure_warnings(&"n1".into(), &state, &failures);
        let [first, second] = &warnings[..] else { panic!("{warnings:?}") };
        assert!(
            first.to_string().contains("on link 0 to n2, n3: Network is unreachable"),
            "{first}"
        );
        assert!(second.to_string().contains("on link 1 to n3:"), "{second}");
    }

    #[test]
    fn crash_loops_and_duplicate_nodes_are_reported() {
        let (peer, mut state) = (NodeId(2), ClusterState::default());
        state.roster.insert(peer, Member { id: peer, name: "n2".into(), links: Vec::new() });
        for (standing, has_twin, expected) in [
            (PeerLiveness::Lost(LostReason::Restarting), false, "rotad on n2 keeps crashing"),
            (PeerLiveness::Reachable, true, "two machines claim to be n2"),
        ] {
            let peers = vec![PeerStatus {
                longest_silence: None,
                peer,
                standing,
                has_twin,
                incarnation: None,
                best: None,
                links: Vec::new(),
            }];
            let table = rota_membership::Status { peers };
            let net = NetStatus {
                table,
                counters: Default::default(),
                other_keys: false,
                cpu: Default::default(),
            };
            let mut report = fixtures::status_report("n1", "Started");
            let warnings = add_link_status(&mut report, &state, &net);
            assert!(
                matches!(&warnings[..], [only] if only.to_string().starts_with(expected)),
                "{warnings:?}"
            );
        }
    }
}
