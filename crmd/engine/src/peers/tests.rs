//! Tests of membership choice and grace periods.

use rota_types::{BootId, MachineDigest, NodeName, StartId};

use super::*;
use crate::limits::PARTIAL_CONNECTIVITY_GRACE;
use crate::protocol::entry::Member;

fn on(machine: u16, boot: u64) -> Incarnation {
    Incarnation { boot: BootId::new(MachineDigest(machine), boot), start: StartId(1) }
}

/// Whether n1 and n2 in these incarnations form a group, in a cluster of n1, n2 and n3.
fn is_whole(first: Incarnation, second: Incarnation, is_vouched_for: bool) -> bool {
    let mut state = ClusterState::default();
    for n in 1..=3 {
        let id = NodeId(n);
        let name = NodeName(format!("n{n}").into());
        state.roster.insert(id, Member { id, name, links: Vec::new() });
        state.view.members.insert(id, on(n as u16, 1));
    }
    if is_vouched_for {
        let fenced = rota_fencing::lifecycle::NodeEvent::Fenced(on(2, 1));
        crate::state::lifecycle::Lifecycle::new(&mut state).apply(
            NodeId(2),
            fenced,
            Default::default(),
        );
    }
    let incarnations = [(NodeId(1), first), (NodeId(2), second)];
    let row = |(node, incarnation): (NodeId, Incarnation)| {
        let reaches = incarnations.into_iter().filter(|(other, _)| *other != node).collect();
        (
            node,
            ReachabilityRow { reachable_peers: reaches, ..ReachabilityRow::isolated(incarnation) },
        )
    };
    let matrix = Reachability { rows: incarnations.into_iter().map(row).collect() };
    let members = Members { voters: [1, 2, 3].map(NodeId).into(), ..Members::default() };
    Peers::new(NodeId(1), first)
        .best_group(&matrix, &state, &members, &Default::default())
        .is_some()
}

/// How long the leader n1 delays the removal of n3, which reaches these nodes.
fn waited_for(reaches: &[u32]) -> Duration {
    let incarnations: BTreeMap<NodeId, Incarnation> =
        (1..=3).map(|n: u16| (NodeId(n.into()), on(n, 1))).collect();
    let mut state = ClusterState::default();
    state.view.members.clone_from(&incarnations);
    let mut peers = Peers::new(NodeId(1), on(1, 1));
    for (node, incarnation) in &incarnations {
        let others = incarnations.iter().filter(|(other, _)| {
            *other != node && (*node != NodeId(3) || reaches.contains(&other.0))
        });
        let reaches = others.map(|(node, incarnation)| (*node, *incarnation)).collect();
        peers.matrix.rows.insert(
            *node,
            ReachabilityRow { reachable_peers: reaches, ..ReachabilityRow::isolated(*incarnation) },
        );
    }
    let mut view = state.view.clone();
    view.members.remove(&NodeId(3));
    let ends = (0..200).map(|step| Moment::from_millis(step * 100));
    let delay = &mut None;
    let mut waits = ends.take_while(|now| peers.awaits_reconnection(delay, *now, &state, &view));
    Duration::from_millis(100) * u32::try_from(waits.by_ref().count()).unwrap_or(0)
}

/// The only host that noticed a short link outage must not be fenced for it.
#[test]
fn a_partly_connected_member_gets_a_grace_period_and_an_isolated_one_does_not() {
    assert_eq!(waited_for(&[1]), PARTIAL_CONNECTIVITY_GRACE);
    assert_eq!(waited_for(&[]), Duration::ZERO);
    assert_eq!(waited_for(&[1, 2]), Duration::ZERO, "that is not why it is given up");
}

/// The DC's machine may freeze briefly every night.
#[test]
fn the_grace_period_resets_when_connectivity_recovers() {
    let (me, incarnation) = (NodeId(1), on(1, 1));
    let mut state = ClusterState::default();
    let peers = Peers::new(me, incarnation);
    state.roster.insert(me, Member { id: me, name: "n1".into(), links: Vec::new() });
    state.view.members.insert(me, incarnation);
    let mut delay = Some(Moment::default());
    let members = Members { voters: [me].into(), ..Members::default() };
    let nobody = BTreeSet::new();
    assert_eq!(peers.next_membership(&mut delay, &state, &members, &nobody, &|_, _| false), None);
    assert_eq!(delay, None);
}

/// n1 has just booted and leads. It hears n3 only after n2 has become suspect, which delays the next matrix.
#[test]
fn a_reachable_member_is_not_removed_because_the_matrix_is_outdated() {
    let all = [1, 2, 3].map(|n: u16| (NodeId(n.into()), on(n, 1)));
    let matrix_of = |nodes: &[(NodeId, Incarnation)]| {
        let row = |&(node, incarnation): &(NodeId, Incarnation)| {
            let reachable_peers =
                nodes.iter().copied().filter(|(other, _)| *other != node).collect();
            (node, ReachabilityRow { reachable_peers, ..ReachabilityRow::isolated(incarnation) })
        };
        Report::HearingChanged(Reachability { rows: nodes.iter().map(row).collect() })
    };
    let heard =
        |(peer, incarnation)| Report::PeerHeard { peer, incarnation, birth: JoinKind::First };
    let mut state = ClusterState::default();
    for (id, _) in all {
        let name = NodeName(format!("n{id}").into());
        state.roster.insert(id, Member { id, name, links: Vec::new() });
    }
    state.view.members = all[1..].iter().copied().collect();
    let members = Members { voters: [1, 2, 3].map(NodeId).into(), ..Members::default() };
    let next = |peers: &Peers| {
        peers.next_membership(&mut None, &state, &members, &BTreeSet::new(), &|_, _| true)
    };
    let mut peers = Peers::new(NodeId(1), on(1, 1));
    for report in [heard(all[1]), matrix_of(&all[..2]), heard(all[2])] {
        peers.apply_report(Moment::default(), &report);
    }
    assert_eq!(next(&peers), None);
    peers.apply_report(Moment::default(), &matrix_of(&all));
    let Some(MembershipDecision::Propose(view)) = next(&peers) else { panic!("n1 did not join") };
    assert_eq!(view.members, all.into());
}

/// n1 leads and is a witness; it and n3 cannot reach each other.
#[test]
fn a_witness_is_excluded_before_a_full_node() {
    let incarnations = [1, 2, 3].map(|n: u16| (NodeId(n.into()), on(n, 1)));
    let row = |(node, incarnation): (NodeId, Incarnation)| {
        let reaches =
            incarnations.into_iter().filter(|(other, _)| node.0 + other.0 != 4 || node == *other);
        (
            node,
            ReachabilityRow {
                reachable_peers: reaches.collect(),
                ..ReachabilityRow::isolated(incarnation)
            },
        )
    };
    let matrix = Reachability { rows: incarnations.into_iter().map(row).collect() };
    let members = Members { voters: [1, 2, 3].map(NodeId).into(), ..Members::default() };
    let mut state = ClusterState::default();
    state.view.members = incarnations.into();
    let stays = |state: &ClusterState| {
        let group = Peers::new(NodeId(1), on(1, 1)).best_group(
            &matrix,
            state,
            &members,
            &Default::default(),
        );
        group.expect("a majority").members.into_keys().map(|node| node.0).collect::<Vec<_>>()
    };
    assert_eq!(stays(&state), [1, 2], "who leads stays");
    state.witnesses.insert(NodeId(1));
    assert_eq!(stays(&state), [2, 3]);
}

/// Two of three nodes hang. Starting a copy of one does not prove that the original is off.
#[test]
fn a_cloned_host_forms_no_majority_with_a_node_that_has_not_rebooted() {
    let (up, copy) = (on(1, 1), on(8, 5));
    assert!(!is_whole(up, copy, false));
    assert!(is_whole(up, copy, true), "somebody has vouched for it");
    assert!(is_whole(up, on(2, 5), false), "it is the same machine");
    // All were down, and a disk was moved.
    assert!(is_whole(on(1, 7), copy, false));
}
