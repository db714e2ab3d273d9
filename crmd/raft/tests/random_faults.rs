//! Randomized faults: loss, delay, reordering, duplication, partitions, power cuts during writes, lost disks and false
//! failure detection.
//!
//! `world` checks each step. At the end all faults are healed, and all replicas must agree on every committed entry.

use std::collections::BTreeMap;

use rota_raft::{Input, MemberRole};
use rota_types::NodeId;

use crate::sim_cluster::SimCluster;

/// Runs one seed with `voters` voters and `ticks` of faults.
fn run_with_faults(seed: u64, voters: u32, ticks: u64) -> u64 {
    let mut cluster = SimCluster::with_voters(seed, voters);
    cluster.loss_percent = cluster.random.below(25);
    cluster.duplicate_percent = cluster.random.below(15);
    cluster.max_delay_ticks = cluster.random.below(4);
    cluster.keep_entries = 1 + cluster.random.below(10);
    for n in 0..ticks {
        inject_fault(&mut cluster, voters, n, true);
        cluster.tick();
    }
    heal(&mut cluster, voters);
    cluster.committed.len() as u64
}

fn inject_fault(cluster: &mut SimCluster, voters: u32, n: u64, loses_disks: bool) {
    let me = NodeId(1 + cluster.random.below(u64::from(voters)) as u32);
    let running = cluster.nodes[&me].replica.is_some();
    match cluster.random.below(100) {
        0..30 if running => {
            cluster.propose(me, &format!("{n}"));
        }
        30..45 => {
            if let Some(leader) = cluster.leader() {
                cluster.propose(leader, &format!("{n}"));
            }
        }
        45..47 if running => {
            let keep = cluster.random.below(3);
            cluster.power_off(me, keep);
        }
        47..49 if running => {
            let calls = cluster.random.below(6);
            cluster.replica(me).store_mut().fail_after(calls);
        }
        49..60 if !running => cluster.power_on(me),
        60..65 if running => report_leader_lost(cluster, me),
        65..67 => cluster.isolate(me),
        67..69 => {
            let other = NodeId(1 + cluster.random.below(u64::from(voters)) as u32);
            cluster.blocked_links.insert((me, other));
        }
        69..74 => cluster.blocked_links.clear(),
        74..77 if running => cluster.compact(me),
        77..78 if running => {
            let to = NodeId(1 + cluster.random.below(u64::from(voters)) as u32);
            let _ = cluster.replica(me).transfer_leadership(to);
            cluster.flush(me);
        }
        78..79 if running => cluster.input(me, Input::PeerUnreachable(NodeId(1))),
        79..80 if running && loses_disks => lose_disk(cluster, me, voters),
        80..83 => rejoin(cluster, false),
        _ => {}
    }
}

/// One node or all declare the leader lost, correctly or not.
fn report_leader_lost(cluster: &mut SimCluster, me: NodeId) {
    let Some(leader) = cluster.replica(me).leader() else { return };
    let everyone = cluster.random.percent(50);
    for (rank, node) in cluster.running_nodes().into_iter().enumerate() {
        if node == me || (everyone && node != leader) {
            cluster.input(node, Input::LeaderLost { leader, rank: rank as u32 });
        }
    }
}

/// Loses a disk if all other voters are healthy. Raft guarantees nothing beyond that.
fn lose_disk(cluster: &mut SimCluster, me: NodeId, voters: u32) {
    let Some(leader) = cluster.leader() else { return };
    let members = cluster.replica(leader).members();
    let healthy = cluster.running_nodes().len() == voters as usize
        && members.voters.len() == voters as usize
        && !members.is_joint()
        && cluster.running_nodes().iter().all(|id| cluster.replica(*id).members() == members);
    if healthy && leader != me {
        cluster.start_empty_node(me);
    }
}

/// Asks the leader to add the nodes with an empty store and, with `for_all`, those without a vote.
fn rejoin(cluster: &mut SimCluster, for_all: bool) {
    let Some(leader) = cluster.leader() else { return };
    for me in cluster.running_nodes() {
        if cluster.nodes[&leader].replica.is_none() {
            return;
        }
        let store = cluster.replica(me).store_id();
        let known = cluster.replica(leader).members().stores.get(&me).copied();
        let votes = cluster.replica(leader).members().meant_to_vote.contains(&me);
        if known != Some(store) || (for_all && !votes) {
            let _ = cluster.replica(leader).add_member(me, store, MemberRole::Voter);
            cluster.flush(leader);
        }
    }
}

fn heal(cluster: &mut SimCluster, voters: u32) {
    (cluster.loss_percent, cluster.duplicate_percent, cluster.max_delay_ticks) = (0, 0, 0);
    cluster.blocked_links.clear();
    for me in cluster.nodes.keys().copied().collect::<Vec<_>>() {
        if let Some(replica) = cluster.nodes.get_mut(&me).unwrap().replica.as_mut() {
            // Cancels a pending crash.
            replica.store_mut().fail_after(u64::MAX);
        }
        cluster.power_on(me);
    }
    for _ in 0..10 {
        cluster.run(60);
        rejoin(cluster, true);
    }
    cluster.commit("the end");
    cluster.run(20);
    let leader = cluster.leader().unwrap();
    let members = cluster.replica(leader).members();
    assert_eq!(members.voters.len(), voters as usize, "{}", cluster.label);
    assert!(!members.is_joint(), "{}", cluster.label);
    let all: Vec<u64> = cluster.committed.keys().copied().collect();
    for (me, node) in &cluster.nodes {
        let has: Vec<u64> = node.state.keys().copied().collect();
        assert_eq!(has, all, "{}: {me} lacks what was committed", cluster.label);
    }
}

/// The same faults on three nodes with changing voters. One of two voters continues alone when the other is off.
/// Returns how often that happened.
fn run_with_voter_changes(seed: u64) -> u64 {
    let mut cluster = SimCluster::with_voters(seed, 3);
    cluster.loss_percent = cluster.random.below(25);
    cluster.max_delay_ticks = cluster.random.below(4);
    let (mut off_until, mut times) = (BTreeMap::new(), 0);
    for n in 0..400 {
        let ids = (1..=3).map(NodeId);
        off_until.extend(ids.filter(|id| cluster.nodes[id].replica.is_none()).map(|id| (id, n)));
        if cluster.random.percent(15) {
            change_random_role(&mut cluster);
        }
        for me in cluster.running_nodes() {
            // It has an entry proposed since its start, so it has been in contact with the others.
            let since = off_until.get(&me).copied().unwrap_or(0);
            let number = |data: &Vec<u8>| String::from_utf8_lossy(data).parse::<u64>().unwrap_or(0);
            if cluster.nodes[&me].state.values().any(|data| number(data) > since) {
                times += u64::from(try_become_sole_voter(&mut cluster, me));
            }
        }
        // No disk is lost: during a voter's removal, that would be a second failure.
        inject_fault(&mut cluster, 3, n, false);
        cluster.tick();
    }
    heal(&mut cluster, 3);
    times
}

/// The leader demotes or promotes a random node.
fn change_random_role(cluster: &mut SimCluster) {
    let Some(leader) = cluster.leader() else { return };
    let node = NodeId(1 + cluster.random.below(3) as u32);
    let role = if cluster.random.percent(40) { MemberRole::Learner } else { MemberRole::Voter };
    let Some(replica) = &cluster.nodes[&node].replica else { return };
    let store = replica.store_id();
    let _ = cluster.replica(leader).add_member(node, store, role);
    cluster.flush(leader);
}

fn try_become_sole_voter(cluster: &mut SimCluster, me: NodeId) -> bool {
    let off: Vec<NodeId> =
        (1..=3).map(NodeId).filter(|id| !cluster.running_nodes().contains(id)).collect();
    let succeeded = off.into_iter().any(|other| cluster.replica(me).become_sole_voter(other));
    cluster.flush(me);
    succeeded
}

/// `ROTA_SEEDS` makes it a long run.
fn run_seeds(first: u64, seeds: u64, voters: u32) {
    let seeds = std::env::var("ROTA_SEEDS").map_or(seeds, |text| text.parse().unwrap());
    let seeds = first..first + seeds;
    let total: u64 = seeds.clone().map(|seed| run_with_faults(seed, voters, 400)).sum();
    let mean = total / (seeds.end - seeds.start);
    assert!(mean > 20, "only {mean} commits a day: nothing was tested");
}

#[test]
fn three_replicas_never_lose_what_was_committed() {
    run_seeds(0, 400, 3);
}

#[test]
fn five_replicas_never_lose_what_was_committed() {
    run_seeds(10_000, 250, 5);
}

#[test]
fn a_sole_voter_is_the_only_leader_and_loses_no_commit() {
    let seeds = std::env::var("ROTA_SEEDS").map_or(300, |text| text.parse().unwrap());
    let times: u64 = (20_000..20_000 + seeds).map(run_with_voter_changes).sum();
    assert!(times > seeds / 2, "only {times} went on alone: nothing was tested");
}

#[test]
fn a_seed_gives_a_reproducible_run() {
    assert_eq!(run_with_faults(77, 3, 300), run_with_faults(77, 3, 300));
}

/// With a snapshot from before its disk was lost, a node could consider itself the only voter.
#[test]
fn a_node_with_a_lost_disk_does_not_regain_its_initial_vote_from_a_snapshot() {
    run_with_faults(10_207, 5, 400);
}
