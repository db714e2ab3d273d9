//! Randomized faults: loss, delay, reordering, duplication, partitions, power cuts during writes, lost disks and false
//! failure detection.
//!
//! `world` checks each step. At the end all faults are healed, and all replicas must agree on every committed entry.

use std::collections::BTreeMap;

use rota_ids::NodeId;
use rota_replica::{Input, Seat};

use crate::world::World;

/// Runs one seed with `count` voters and `ticks` of faults.
fn bad_day(seed: u64, count: u32, ticks: u64) -> u64 {
    let mut world = World::cluster(seed, count);
    world.loss = world.random.below(25);
    world.duplicates = world.random.below(15);
    world.delay = world.random.below(4);
    world.keep_entries = 1 + world.random.below(10);
    for n in 0..ticks {
        trouble(&mut world, count, n, true);
        world.tick();
    }
    heal(&mut world, count);
    world.committed.len() as u64
}

fn trouble(world: &mut World, count: u32, n: u64, loses_disks: bool) {
    let me = NodeId(1 + world.random.below(u64::from(count)) as u32);
    let running = world.nodes[&me].replica.is_some();
    match world.random.below(100) {
        0..30 if running => {
            world.propose(me, &format!("{n}"));
        }
        30..45 => {
            if let Some(leader) = world.leader() {
                world.propose(leader, &format!("{n}"));
            }
        }
        45..47 if running => {
            let keep = world.random.below(3);
            world.power_off(me, keep);
        }
        47..49 if running => {
            let calls = world.random.below(6);
            world.replica(me).store_mut().fail_after(calls);
        }
        49..60 if !running => world.power_on(me),
        60..65 if running => suspect(world, me),
        65..67 => world.isolate(me),
        67..69 => {
            let other = NodeId(1 + world.random.below(u64::from(count)) as u32);
            world.cut.insert((me, other));
        }
        69..74 => world.cut.clear(),
        74..77 if running => world.compact(me),
        77..78 if running => {
            let to = NodeId(1 + world.random.below(u64::from(count)) as u32);
            let _ = world.replica(me).transfer_leadership(to);
            world.flush(me);
        }
        78..79 if running => world.input(me, Input::PeerUnreachable(NodeId(1))),
        79..80 if running && loses_disks => lose_disk(world, me, count),
        80..83 => rejoin(world, false),
        _ => {}
    }
}

/// One node or all declare the leader lost, correctly or not.
fn suspect(world: &mut World, me: NodeId) {
    let Some(leader) = world.replica(me).leader() else { return };
    let everyone = world.random.percent(50);
    for (rank, one) in world.up().into_iter().enumerate() {
        if one == me || (everyone && one != leader) {
            world.input(one, Input::LeaderLost { leader, rank: rank as u32 });
        }
    }
}

/// Loses a disk if all other voters are healthy. Raft guarantees nothing beyond that.
fn lose_disk(world: &mut World, me: NodeId, count: u32) {
    let Some(leader) = world.leader() else { return };
    let members = world.replica(leader).members();
    let healthy = world.up().len() == count as usize
        && members.voters.len() == count as usize
        && !members.is_joint()
        && world.up().iter().all(|id| world.replica(*id).members() == members);
    if healthy && leader != me {
        world.newcomer(me);
    }
}

/// Asks the leader to add the nodes with an empty store and, with `for_all`, those without a vote.
fn rejoin(world: &mut World, for_all: bool) {
    let Some(leader) = world.leader() else { return };
    for me in world.up() {
        if world.nodes[&leader].replica.is_none() {
            return;
        }
        let store = world.replica(me).store_id();
        let known = world.replica(leader).members().stores.get(&me).copied();
        let votes = world.replica(leader).members().meant_to_vote.contains(&me);
        if known != Some(store) || (for_all && !votes) {
            let _ = world.replica(leader).add_member(me, store, Seat::Voter);
            world.flush(leader);
        }
    }
}

fn heal(world: &mut World, count: u32) {
    (world.loss, world.duplicates, world.delay) = (0, 0, 0);
    world.cut.clear();
    for me in world.nodes.keys().copied().collect::<Vec<_>>() {
        if let Some(replica) = world.nodes.get_mut(&me).unwrap().replica.as_mut() {
            // Cancels a pending crash.
            replica.store_mut().fail_after(u64::MAX);
        }
        world.power_on(me);
    }
    for _ in 0..10 {
        world.run(60);
        rejoin(world, true);
    }
    world.commit("the end");
    world.run(20);
    let leader = world.leader().unwrap();
    let members = world.replica(leader).members();
    assert_eq!(members.voters.len(), count as usize, "{}", world.what);
    assert!(!members.is_joint(), "{}", world.what);
    let all: Vec<u64> = world.committed.keys().copied().collect();
    for (me, node) in &world.nodes {
        let has: Vec<u64> = node.state.keys().copied().collect();
        assert_eq!(has, all, "{}: {me} lacks what was committed", world.what);
    }
}

/// The same faults on three nodes with changing voters. One of two voters continues alone when the other is off.
/// Returns how often that happened.
fn shrinking_day(seed: u64) -> u64 {
    let mut world = World::cluster(seed, 3);
    world.loss = world.random.below(25);
    world.delay = world.random.below(4);
    let (mut off_until, mut times) = (BTreeMap::new(), 0);
    for n in 0..400 {
        let ids = (1..=3).map(NodeId);
        off_until.extend(ids.filter(|id| world.nodes[id].replica.is_none()).map(|id| (id, n)));
        if world.random.percent(15) {
            reseat(&mut world);
        }
        for me in world.up() {
            // It has an entry proposed since its start, so it has been in contact with the others.
            let since = off_until.get(&me).copied().unwrap_or(0);
            let number = |data: &Vec<u8>| String::from_utf8_lossy(data).parse::<u64>().unwrap_or(0);
            if world.nodes[&me].state.values().any(|data| number(data) > since) {
                times += u64::from(go_on_alone(&mut world, me));
            }
        }
        // No disk is lost: during a voter's removal, that would be a second failure.
        trouble(&mut world, 3, n, false);
        world.tick();
    }
    heal(&mut world, 3);
    times
}

/// The leader demotes or promotes a random node.
fn reseat(world: &mut World) {
    let Some(leader) = world.leader() else { return };
    let node = NodeId(1 + world.random.below(3) as u32);
    let seat = if world.random.percent(40) { Seat::Learner } else { Seat::Voter };
    let Some(replica) = &world.nodes[&node].replica else { return };
    let store = replica.store_id();
    let _ = world.replica(leader).add_member(node, store, seat);
    world.flush(leader);
}

fn go_on_alone(world: &mut World, me: NodeId) -> bool {
    let off: Vec<NodeId> = (1..=3).map(NodeId).filter(|id| !world.up().contains(id)).collect();
    let does = off.into_iter().any(|other| world.replica(me).vote_alone(other));
    world.flush(me);
    does
}

/// `ROTA_SEEDS` makes it a long run.
fn many(first: u64, seeds: u64, count: u32) {
    let seeds = std::env::var("ROTA_SEEDS").map_or(seeds, |text| text.parse().unwrap());
    let seeds = first..first + seeds;
    let total: u64 = seeds.clone().map(|seed| bad_day(seed, count, 400)).sum();
    let mean = total / (seeds.end - seeds.start);
    assert!(mean > 20, "only {mean} commits a day: nothing was tested");
}

#[test]
fn three_replicas_never_lose_what_was_committed() {
    many(0, 400, 3);
}

#[test]
fn five_replicas_never_lose_what_was_committed() {
    many(10_000, 250, 5);
}

#[test]
fn a_sole_voter_is_the_only_leader_and_loses_no_commit() {
    let seeds = std::env::var("ROTA_SEEDS").map_or(300, |text| text.parse().unwrap());
    let times: u64 = (20_000..20_000 + seeds).map(shrinking_day).sum();
    assert!(times > seeds / 2, "only {times} went on alone: nothing was tested");
}

#[test]
fn a_seed_gives_a_reproducible_run() {
    assert_eq!(bad_day(77, 3, 300), bad_day(77, 3, 300));
}

/// With a snapshot from before its disk was lost, a node could consider itself the only voter.
#[test]
fn a_node_with_a_lost_disk_does_not_regain_its_initial_vote_from_a_snapshot() {
    bad_day(10_207, 5, 400);
}
