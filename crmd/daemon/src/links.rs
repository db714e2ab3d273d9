//! The networks in the status report: what the heartbeat thread knows of them.

use rota_ids::Text;
use rota_membership::{LinkState, LinkStatus, LostReason, PeerStatus, Standing};
use rota_membership_net::NetStatus;
use rota_node::report::{DatagramReport, LinkReport, StatusReport};
use rota_node::state::ClusterState;

const OTHER_KEYS: &str = "no node is understood, and heartbeats arrive that the keys of this host do not \
     open: this host or the others were restored from a backup. Do not recover a cluster from this host \
     while the others run. If it was this one, run 'rota cluster node remove' for it on a member, then \
     'rota cluster destroy' and 'rota cluster join' here";

/// Adds links and datagrams to a report, and a warning for each link that is down although its
/// peer is there.
pub fn add(report: &mut StatusReport, state: &ClusterState, net: &NetStatus) {
    let via = report.via.clone();
    for peer in &net.table.peers {
        let Some(name) = state.name_of(peer.peer) else { continue };
        if let Standing::Returning(left) = peer.standing {
            report.warnings.push(returning(name, left));
        }
        if peer.standing == Standing::Lost(LostReason::Restarting) {
            report.warnings.push(keeps_dying(name));
        }
        if peer.has_twin {
            report.warnings.push(speaks_twice(name));
        }
        for link in &peer.links {
            let found = LinkReport { from: via.0.clone(), ..one(peer, link, name) };
            if peer.standing == Standing::Heard && !found.up {
                report.warnings.push(warning(&found));
            }
            report.links.push(found);
        }
    }
    let counters = &net.counters;
    let is_deaf = !net.table.peers.iter().any(|peer| peer.standing == Standing::Heard);
    if is_deaf && net.other_keys {
        // The others run: whoever recovered here would found a second cluster.
        report.warnings.retain(|warning| !warning.contains("rota cluster recover"));
        report.warnings.push(OTHER_KEYS.into());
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
}

fn one(peer: &PeerStatus, link: &LinkStatus, name: &rota_ids::NodeName) -> LinkReport {
    let state = match link.state {
        LinkState::Untried => "untried",
        LinkState::Heard => "heard",
        LinkState::Late => "late",
        LinkState::Lost => "lost",
    };
    LinkReport {
        from: Text::default(),
        peer: name.clone(),
        link: link.link.0,
        up: matches!(link.state, LinkState::Heard | LinkState::Late),
        state: state.into(),
        used: peer.best == Some(link.link),
        round_trip_us: link.round_trip.and_then(|time| u64::try_from(time.as_micros()).ok()),
        loss_here_permille: link.loss_here_permille,
        loss_there_permille: link.loss_there_permille,
        longest_silence_ms: peer.longest_silence.and_then(|time| time.as_millis().try_into().ok()),
    }
}

fn returning(name: &rota_ids::NodeName, left: std::time::Duration) -> Text {
    format!(
        "{name} was lost and is heard again. It is taken back in when it has been heard without \
         gaps for another {:.1} s; a node that is lost again and again has to wait longer each \
         time. If that goes on, look at its links: 'rota status --full'",
        left.as_secs_f64()
    )
    .into()
}

fn speaks_twice(name: &rota_ids::NodeName) -> Text {
    format!(
        "two machines speak as {name}: a copy of it was started while it ran. The copy is not let in; \
         switch it off. If it is to take the place of {name}, switch the original off and reboot the copy"
    )
    .into()
}

fn keeps_dying(name: &rota_ids::NodeName) -> Text {
    format!(
        "the daemon of {name} keeps dying and being started again, so that {name} counts as lost. \
         Its log there ('journalctl -u rotad') says why; a full disk is a usual reason"
    )
    .into()
}

fn warning(link: &LinkReport) -> Text {
    format!(
        "link {} to {} is down ({}); the others carry on. Look at its cable, switch port and \
         firewall: 'rota status --full' shows all links",
        link.link, link.peer, link.state
    )
    .into()
}

#[cfg(test)]
mod tests {
    use rota_ids::NodeId;
    use rota_node::entry::Member;

    use super::*;

    #[test]
    fn what_only_heartbeats_know_of_a_peer_is_said() {
        let (peer, mut state) = (NodeId(2), ClusterState::default());
        state.roster.insert(peer, Member { id: peer, name: "n2".into(), links: Vec::new() });
        for (standing, has_twin, said) in [
            (Standing::Lost(LostReason::Restarting), false, "the daemon of n2 keeps dying"),
            (Standing::Heard, true, "two machines speak as n2"),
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
            let mut report = crate::reports::tests::report("n1", "Started");
            add(&mut report, &state, &net);
            assert!(
                matches!(&report.warnings[..], [one] if one.starts_with(said)),
                "{:?}",
                report.warnings
            );
        }
    }
}
