//! Real sockets, real threads, real keys: three nodes on loopback.

use std::net::UdpSocket;
use std::time::{Duration, Instant};

use rota_membership::{JoinKind, LinkState, LostReason, PeerLiveness, Report};
use rota_membership_net::{Key, Keys};
use rota_test_programs::skip;
use rota_types::{LinkId, NodeId};

use super::support::{
    WAIT_TIMEOUT, address, config, key, make_incarnation, peers_of, start_node, start_three_nodes,
};

#[test]
fn only_the_killed_node_is_reported_lost() {
    let mut nodes = start_three_nodes(1);
    nodes.pop().unwrap().handle.stop();
    for node in &nodes {
        let (silent_for, before) = node.wait_for("PeerLost of 3", |report| match report {
            Report::PeerLost { peer: NodeId(3), silent_for, reason, .. } => {
                assert_eq!(*reason, LostReason::Silent);
                Some(*silent_for)
            }
            _ => None,
        });
        assert!(silent_for >= Duration::from_millis(400), "{silent_for:?} is not silence");
        assert!(!before.iter().any(|report| matches!(report, Report::PeerLost { .. })));
    }
}

#[test]
fn graceful_leave_is_not_reported_as_a_loss() {
    let mut nodes = start_three_nodes(2);
    let leaver = nodes.pop().unwrap();
    leaver.handle.leave().unwrap();
    leaver.wait_for("Departed", |report| matches!(report, Report::Departed).then_some(()));
    for node in &nodes {
        let left = |report: &Report| match report {
            Report::PeerLeft { peer, incarnation } => Some((*peer, *incarnation)),
            _ => None,
        };
        let (who, before) = node.wait_for("PeerLeft", left);
        assert_eq!(who, (NodeId(3), make_incarnation(3, 1)));
        assert!(!before.iter().any(|report| matches!(report, Report::PeerLost { .. })));
        let table = node.handle.status().unwrap().table;
        assert_eq!(table.peers[1].standing, PeerLiveness::Left);
    }
}

#[test]
fn daemon_restart_within_the_detection_time_is_not_a_loss() {
    let mut nodes = start_three_nodes(3);
    nodes.pop().unwrap().handle.stop();
    let mut again = config(3, 3, 3);
    again.incarnation = make_incarnation(3, 2);
    let _reborn = start_node(again);
    for node in &nodes {
        let (birth, before) = node.wait_for("PeerHeard", |report| match report {
            Report::PeerHeard { peer: NodeId(3), incarnation, birth } => {
                assert_eq!(*incarnation, make_incarnation(3, 2));
                Some(*birth)
            }
            _ => None,
        });
        assert_eq!(birth, JoinKind::DaemonRestarted);
        assert!(!before.iter().any(|report| matches!(report, Report::PeerLost { .. })));
    }
}

#[test]
fn node_with_a_stalled_main_loop_is_lost() {
    let nodes = start_three_nodes(4);
    // All main loops begin; then only those of 1 and 2 go on.
    nodes[2].handle.report_progress();
    let lost = |report: &Report| match report {
        Report::PeerLost { peer, reason, .. } => Some((*peer, *reason)),
        _ => None,
    };
    let deadline = Instant::now() + WAIT_TIMEOUT;
    let found = loop {
        assert!(Instant::now() < deadline, "never lost");
        nodes[0].handle.report_progress();
        nodes[1].handle.report_progress();
        match nodes[0].reports.recv_timeout(Duration::from_millis(50)) {
            Ok(report) => {
                if let Some(found) = lost(&report) {
                    break found;
                }
            }
            Err(_timeout) => {}
        }
    };
    assert_eq!(found, (NodeId(3), LostReason::Stalled));
}

#[test]
fn node_with_a_wrong_key_is_rejected_and_counted() {
    let mut nodes = start_three_nodes(5);
    let leaver = nodes.pop().unwrap();
    leaver.handle.leave().unwrap();
    for node in &nodes {
        node.wait_for("PeerLeft", |r| matches!(r, Report::PeerLeft { .. }).then_some(()));
    }
    drop(leaver);
    drop(nodes.pop());
    let mut stranger = config(5, 3, 3);
    stranger.incarnation = make_incarnation(33, 1);
    stranger.keys = key(8);
    let stranger = start_node(stranger);
    stranger.wait_for("PeerAbsent", |r| matches!(r, Report::PeerAbsent { .. }).then_some(()));
    let here = nodes[0].handle.status().unwrap();
    assert!(here.counters.rejected_key > 0);
    assert_eq!(here.table.peers[1].standing, PeerLiveness::Left);
    assert!(stranger.handle.status().unwrap().counters.rejected_key > 0);
}

#[test]
fn key_rotation_loses_no_heartbeat() {
    let nodes = start_three_nodes(6);
    let both = |current: u8, older: u8| Keys {
        current: Key::new([current; 32]),
        older: vec![Key::new([older; 32])],
    };
    for keys in [both(7, 8), both(8, 7), key(8)] {
        for node in &nodes {
            node.handle.rekey(keys.clone()).unwrap();
            node.handle.status().unwrap();
        }
    }
    let before: Vec<u64> =
        nodes.iter().map(|node| node.handle.status().unwrap().counters.received).collect();
    for (node, before) in nodes.iter().zip(before) {
        let deadline = Instant::now() + WAIT_TIMEOUT;
        while node.handle.status().unwrap().counters.received < before + 100 {
            assert!(Instant::now() < deadline);
            std::thread::yield_now();
        }
        assert_eq!(node.alarms(), vec![]);
        assert_eq!(node.handle.status().unwrap().counters.rejected_key, 0);
    }
}

#[test]
fn peers_join_and_leave_at_run_time() {
    let first = start_node(config(7, 1, 1));
    let second = start_node(config(7, 2, 2));
    first.handle.configure(peers_of(7, 2, 1, 2)).unwrap();
    first.wait_until_reachable(2);
    second.wait_until_reachable(1);
    first.handle.configure(Vec::new()).unwrap();
    assert!(first.handle.status().unwrap().table.peers.is_empty());
    // A peer that is added again becomes reachable without a restart.
    first.handle.configure(peers_of(7, 2, 1, 2)).unwrap();
    first.wait_until_reachable(2);
}

#[test]
fn one_link_may_be_of_the_other_address_family() {
    let Ok(probe) = UdpSocket::bind("[::1]:0") else {
        skip::unsupported("this host has no IPv6");
        return;
    };
    let first = probe.local_addr().unwrap();
    let second = UdpSocket::bind("[::1]:0").unwrap().local_addr().unwrap();
    drop(probe);
    let with_v6 = |local_id: u32, own, other| {
        let mut config = config(9, local_id, 2);
        config.links.push(own);
        config.peers[0].addresses.push(Some(other));
        start_node(config)
    };
    let nodes = [with_v6(1, first, second), with_v6(2, second, first)];
    nodes[0].wait_for("link 2", |report| match report {
        Report::LinkChanged { link: LinkId(2), state: LinkState::Up, .. } => Some(()),
        _ => None,
    });
}

#[test]
fn an_address_in_use_is_an_error_that_names_it() {
    let [taken, _other] = [0, 1].map(|link| UdpSocket::bind(address(8, link, 1)).unwrap());
    let refused = rota_membership_net::start(config(8, 1, 1), Box::new(|_| ()));
    let Err(rota_membership_net::Error::Bind { link, address, .. }) = refused else {
        panic!("bound twice");
    };
    assert_eq!((link, address), (0, taken.local_addr().unwrap()));
}

/// Regression: with IPv6 disabled, the daemon did not start although its other link worked.
#[test]
fn unbindable_link_does_not_prevent_startup() {
    let _taken = UdpSocket::bind(address(40, 1, 1)).unwrap();
    let first = start_node(config(40, 1, 2));
    let _second = start_node(config(40, 2, 2));
    first.wait_until_reachable(2);
}

/// The main loop checks this in every iteration and exits.
#[test]
fn dead_heartbeat_thread_is_detected() {
    let dying =
        rota_membership_net::start(config(77, 1, 2), Box::new(|_| panic!("as if by a fault")))
            .unwrap();
    let living = start_node(config(77, 2, 2));
    let deadline = Instant::now() + WAIT_TIMEOUT;
    while dying.is_running() {
        assert!(Instant::now() < deadline, "it passes for running");
        std::thread::sleep(Duration::from_millis(10));
    }
    assert!(living.handle.is_running());
}
