//! A faulty authenticated peer sends well-formed messages with wrong values.
//!
//! raft-rs panics on many of them. The replica may reject them or return an error, but must not panic.

use prost::Message as _;
use rota_raft::record::{
    ConfState, Entry, Envelope, Message, Snapshot, SnapshotBody, SnapshotMeta,
};
use rota_raft::{Input, Members};
use rota_types::NodeId;

use crate::sim_cluster;
use crate::sim_cluster::{Random, SimCluster};

/// A random number, usually near the correct one, where the edge cases are.
fn random_near(random: &mut Random, near: u64) -> u64 {
    match random.below(8) {
        0 => 0,
        1 => random.below(u64::MAX),
        2..5 => near,
        _ => (near + random.below(6)).saturating_sub(3),
    }
}

fn random_entry(random: &mut Random, index: u64, term: u64) -> Entry {
    let data = (0..random.below(20)).map(|_| random.below(256) as u8).collect();
    let entry_type = i32::from(random.below(6) == 0) * 2;
    Entry { entry_type, index, term: random_near(random, term), data, context: Vec::new() }
}

fn random_node_ids(random: &mut Random) -> Vec<u64> {
    (0..random.below(4)).map(|_| random.below(5)).collect()
}

fn random_snapshot(random: &mut Random, last: u64, term: u64, members: &Members) -> Snapshot {
    let payload = sim_cluster::encode(&sim_cluster::State::new());
    let member = |(node, store): (&NodeId, &rota_raft::StoreId)| rota_raft::record::MemberRecord {
        node: u64::from(node.0),
        store: store.0,
        votes: true,
    };
    let body = SnapshotBody {
        members: members.stores.iter().map(member).collect(),
        crc: crc32fast::hash(&payload),
        payload,
    };
    let conf = ConfState {
        voters: random_node_ids(random),
        learners: random_node_ids(random),
        voters_outgoing: random_node_ids(random),
        learners_next: random_node_ids(random),
        auto_leave: random.percent(50),
    };
    let (index, term) = (random_near(random, last), random_near(random, term));
    let metadata = Some(SnapshotMeta { conf_state: Some(conf), index, term });
    Snapshot { data: body.encode_to_vec(), metadata }
}

fn random_message(cluster: &mut SimCluster, from: NodeId, to: NodeId) -> Vec<u8> {
    let replica = cluster.replica(to);
    let (last, term) = (replica.last_index().0, replica.term().0);
    let (members, to_store) = (replica.members(), replica.store_id().0);
    let random = &mut cluster.random;
    let index = random_near(random, last);
    let kind = random.below(19) as i32;
    let count = if kind == 3 { random.below(4) } else { 0 };
    let first = index.saturating_add(1);
    let message = Message {
        msg_type: kind,
        to: u64::from(to.0),
        from: u64::from(from.0),
        term: random_near(random, term),
        log_term: random_near(random, term),
        index,
        entries: (0..count).map(|n| random_entry(random, first.saturating_add(n), term)).collect(),
        commit: random_near(random, last),
        commit_term: random_near(random, term),
        snapshot: (kind == 7).then(|| random_snapshot(random, last, term, &members)),
        reject: random.percent(50),
        reject_hint: random_near(random, last),
        context: if random.percent(10) { b"CampaignTransfer".to_vec() } else { Vec::new() },
        ..Message::default()
    };
    let from_store = members.stores.get(&from).map_or(1, |store| store.0);
    Envelope { message: Some(message), from_store, to_store, before: None }.encode_to_vec()
}

#[test]
fn invalid_messages_from_a_peer_cause_no_panic() {
    let seeds = std::env::var("ROTA_SEEDS").map_or(1_500, |text| text.parse().unwrap());
    for seed in 0..seeds {
        let mut cluster = SimCluster::with_voters(seed, 3);
        for n in 0..cluster.random.below(20) {
            cluster.commit(&format!("{n}"));
        }
        let to = NodeId(1 + cluster.random.below(3) as u32);
        let from = NodeId(1 + to.0 % 3);
        eprintln!("seed {seed}");
        for _ in 0..40 {
            let message = random_message(&mut cluster, from, to);
            let replica = cluster.replica(to);
            let mut out = Vec::new();
            let stepped = replica.step(Input::Received { from, message });
            if stepped.and_then(|()| replica.step(Input::Tick)).is_err()
                || replica.flush(&mut out).is_err()
            {
                // A fatal error is acceptable: the process exits, and the others recover.
                break;
            }
        }
    }
}
