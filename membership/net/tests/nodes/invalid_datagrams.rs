//! Forged, replayed and flooding datagrams affect only the counters.

use std::net::UdpSocket;
use std::time::{Duration, Instant};

use rota_membership::Report;
use rota_membership_net::crypto::Encryptor;
use rota_types::{LinkId, NodeId};

use super::support::{Node, Relay, address, config, key, make_incarnation, start_node};

/// Hostile datagrams at each socket.
const DATAGRAMS: usize = 10_000;

/// A small generator, so that a failure repeats.
struct Lcg(u64);

impl Lcg {
    fn next(&mut self) -> u64 {
        self.0 =
            self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        self.0 >> 33
    }

    fn below(&mut self, bound: usize) -> usize {
        usize::try_from(self.next()).unwrap() % bound
    }
}

/// Two nodes, with a relay that records the traffic from node 2 to node 1 on link 0.
fn pair_with_relay(test: u8) -> (Node, Node, Relay) {
    let mut second = config(test, 2, 2);
    let relay_at = address(test, 0, 99);
    second.peers[0].addresses[0] = Some(relay_at);
    let relay = Relay::new(relay_at, address(test, 0, 1));
    (start_node(config(test, 1, 2)), start_node(second), relay)
}

fn invalid_datagram(
    n: usize,
    rng: &mut Lcg,
    recorded: &[Vec<u8>],
    wrong_key: &mut Encryptor,
) -> Vec<u8> {
    let copy = recorded[rng.below(recorded.len())].clone();
    match n % 5 {
        0 => (0..rng.below(1500)).map(|_| rng.next().to_le_bytes()[0]).collect(),
        1 => copy,
        2 => copy[..rng.below(copy.len())].to_vec(),
        3 => {
            let mut flipped = copy;
            let bit = rng.below(flipped.len() * 8);
            flipped[bit / 8] ^= 1 << (bit % 8);
            flipped
        }
        _ => {
            let mut out = Vec::new();
            assert!(wrong_key.seal(NodeId(1), LinkId(0), &mut out, |out| out.extend(&copy[60..])));
            out
        }
    }
}

#[test]
fn hostile_datagrams_only_increment_counters() {
    let (first, second, mut relay) = pair_with_relay(21);
    relay.record(50);
    first.wait_until_reachable(2);
    second.wait_until_reachable(1);
    let seed = 20_261_122;
    let mut rng = Lcg(seed);
    let mut wrong_key = Encryptor::new(NodeId(2), make_incarnation(2, 1), [9; 12], &key(8));
    first.alarms();
    second.alarms();
    let attacker = UdpSocket::bind("127.0.0.1:0").unwrap();
    let targets = [(1, 0), (1, 1), (2, 0), (2, 1)];
    for n in 0..DATAGRAMS {
        for (node, link) in targets {
            let datagram = invalid_datagram(n, &mut rng, &relay.recorded, &mut wrong_key);
            attacker.send_to(&datagram, address(21, link, node)).unwrap();
        }
        if n % 100 == 0 {
            let so_far = relay.recorded.len();
            relay.record(so_far + 1);
        }
    }
    for node in [&first, &second] {
        assert_eq!(node.alarms(), vec![], "seed {seed}");
        let counters = node.handle.status().unwrap().counters;
        // The kernel drops whatever does not look like ours: this is a flood.
        assert!(counters.rejected() > 1000, "seed {seed}: {counters:?}");
        assert_eq!(counters.rejected_content, 0, "nothing unauthentic is parsed: {counters:?}");
    }
    let at_first = first.handle.status().unwrap().counters;
    for (what, count) in [
        ("size", at_first.rejected_size),
        ("version", at_first.rejected_version),
        ("address", at_first.rejected_address),
        ("key", at_first.rejected_key),
        ("replayed", at_first.rejected_replayed),
    ] {
        assert!(count > 0, "seed {seed}: no {what} among {at_first:?}");
    }
}

#[test]
fn replay_does_not_make_a_dead_node_look_alive_to_a_restarted_one() {
    let (first, second, mut relay) = pair_with_relay(22);
    relay.record(100);
    first.wait_until_reachable(2);
    first.handle.stop();
    second.handle.stop();
    let mut again = config(22, 1, 2);
    again.incarnation = make_incarnation(1, 2);
    let again = start_node(again);
    let attacker = UdpSocket::bind("127.0.0.1:0").unwrap();
    for datagram in &relay.recorded {
        attacker.send_to(datagram, address(22, 0, 1)).unwrap();
    }
    let absent = |report: &Report| matches!(report, Report::PeerAbsent { .. }).then_some(());
    let ((), mut before) = again.wait_for("PeerAbsent", absent);
    before.retain(|report| !matches!(report, Report::WokeLate { .. }));
    assert_eq!(before, vec![], "a recording was believed");
    let counters = again.handle.status().unwrap().counters;
    assert_eq!(counters.received, counters.rejected() + 100, "they were authentic: {counters:?}");
}

#[test]
fn flood_affects_at_most_its_own_link() {
    let (first, second, mut relay) = pair_with_relay(23);
    relay.record(5);
    first.wait_until_reachable(2);
    second.wait_until_reachable(1);
    first.alarms();
    second.alarms();
    // From here on the relay forwards nothing: link 0 may be lost, link 1 must hold.
    let attacker = UdpSocket::bind("127.0.0.1:0").unwrap();
    let mut forged = relay.recorded[0].clone();
    *forged.last_mut().unwrap() ^= 1;
    let before = first.handle.status().unwrap();
    let started_at = Instant::now();
    for _ in 0..300_000 {
        // Ignore send errors from full buffers.
        let _full = attacker.send_to(&forged, address(23, 0, 1));
    }
    let (lasted, after) = (started_at.elapsed(), first.handle.status().unwrap());
    println!("{lasted:?} of flood cost {:?}", after.cpu - before.cpu);
    assert!(after.counters.rejected_key > before.counters.rejected_key);
    assert_eq!(first.alarms(), vec![]);
    assert_eq!(second.alarms(), vec![]);
}

/// Regression: a full socket queue dropped heartbeats, and the node was fenced.
#[test]
fn kernel_filter_keeps_the_only_link_up_during_a_flood() {
    let only_link = |local_id| {
        let mut config = config(24, local_id, 2);
        config.links.truncate(1);
        config.peers[0].addresses.truncate(1);
        start_node(config)
    };
    let nodes = [only_link(1), only_link(2)];
    for node in &nodes {
        node.wait_fully_connected(2);
    }
    let attacker = UdpSocket::bind("127.0.0.1:0").unwrap();
    let mut rng = Lcg(24);
    let before = nodes[0].handle.status().unwrap().counters.received;
    let (started_at, mut sent) = (Instant::now(), 0);
    // Run long enough for the filter to be lifted and attached again.
    while started_at.elapsed() < Duration::from_secs(5) {
        let rubbish: Vec<u8> = (0..10).flat_map(|_| rng.next().to_le_bytes()).collect();
        for _ in 0..100 {
            let _full = attacker.send_to(&rubbish, address(24, 0, 1));
        }
        sent += 100;
    }
    let received = nodes[0].handle.status().unwrap().counters.received - before;
    assert!(received < sent / 4, "{received} of {sent} reached the thread");
    for node in &nodes {
        assert_eq!(node.alarms(), vec![]);
    }
}
