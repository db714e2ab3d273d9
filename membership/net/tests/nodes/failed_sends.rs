//! Peers that cannot be reached, in a network namespace of the test's own.

use std::process::Command;
use std::time::{Duration, Instant};

use nix::errno::Errno;
use nix::sched::{CloneFlags, unshare};
use rota_membership_net::{Config, Counters, PeerAddresses, SendFailure};
use rota_test_programs::skip;
use rota_types::{LinkId, NodeId};

use super::support::{Node, WAIT_TIMEOUT, config, start_node};

/// Nodes 1 and 2 have an address. Nothing answers ARP for the others.
const NETWORK: &str = "ip link set lo up && ip link add near type veth peer name far && ip link set far up &&
    ip link set near up && ip address add 10.0.0.1/24 dev near && ip address add 10.0.0.2/24 dev near";

fn run(script: &str) {
    assert!(Command::new("sh").args(["-c", script]).status().unwrap().success(), "{script}");
}

fn in_namespace(test: fn()) {
    let isolated = move || {
        if unshare(CloneFlags::CLONE_NEWNET).is_err() {
            return skip::missing("creating a network namespace needs root");
        }
        run(NETWORK);
        test();
    };
    std::thread::spawn(isolated).join().unwrap();
}

fn start_member(id: u8, members: u8) -> Node {
    let address = |id| ([10, 0, 0, id], 7610).into();
    let peer =
        |id: u8| PeerAddresses { peer: NodeId(id.into()), addresses: vec![Some(address(id))] };
    let peers = (1..=members).filter(|other| *other != id).map(peer).collect();
    start_node(Config { links: vec![address(id)], peers, ..config(0, id.into(), 0) })
}

fn wait_for_counters(node: &Node, is_reached: impl Fn(&Counters) -> bool) -> Counters {
    let deadline = Instant::now() + WAIT_TIMEOUT;
    loop {
        let counters = node.handle.status().unwrap().counters;
        if is_reached(&counters) {
            return counters;
        }
        assert!(Instant::now() < deadline, "{counters:?}");
        std::thread::sleep(Duration::from_millis(20));
    }
}

#[test]
fn members_that_are_off_do_not_silence_the_others() {
    in_namespace(|| {
        let (first, second) = (start_member(1, 64), start_member(2, 2));
        // One send buffer holds fewer than 400 datagrams.
        let counters = wait_for_counters(&first, |it| it.sent + it.send_failed >= 1_000);
        assert_eq!(counters.send_failed, 0);
        second.wait_until_reachable(1);
    });
}

#[test]
fn a_failed_send_is_reported_with_its_peer_and_cause() {
    in_namespace(|| {
        run("ip route add prohibit 10.0.0.3");
        let node = start_member(1, 3);
        wait_for_counters(&node, |it| it.send_failed > 0);
        let expected = SendFailure { link: LinkId(0), peer: NodeId(3), cause: Errno::EACCES };
        assert_eq!(node.handle.send_failures().unwrap(), [expected]);
    });
}
