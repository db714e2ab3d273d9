//! Scenario tests of a replica's guarantees.

use rota_raft::{
    ConfChangeError, Effect, Error, Input, LogStore, MemStore, MemberRole, ProposeError, Role,
    StoreId,
};
use rota_types::NodeId;

use crate::sim_cluster::SimCluster;

const NODE_1: NodeId = NodeId(1);
const NODE_2: NodeId = NodeId(2);
const NODE_3: NodeId = NodeId(3);
const NODE_4: NodeId = NodeId(4);

/// Every running node applied the same, and it is everything that was committed.
fn assert_replicas_agree(cluster: &SimCluster) {
    for (id, node) in cluster.nodes.iter().filter(|(_, node)| node.replica.is_some()) {
        let state: Vec<_> = node.state.keys().copied().collect();
        let committed: Vec<_> = cluster.committed.keys().copied().collect();
        assert_eq!(state, committed, "{id} differs");
    }
}

fn ticks_until(
    cluster: &mut SimCluster,
    limit: u64,
    done: impl Fn(&mut SimCluster) -> bool,
) -> u64 {
    for ticks in 0..limit {
        if done(cluster) {
            return ticks;
        }
        cluster.tick();
    }
    panic!("not within {limit} ticks");
}

#[test]
fn one_node_creates_a_cluster_and_commits_alone() {
    let mut cluster = SimCluster::new(1);
    cluster.bootstrap(NODE_1);
    ticks_until(&mut cluster, 2, |cluster| cluster.leader() == Some(NODE_1));
    cluster.commit("first");
    assert!(cluster.replica(NODE_1).is_quorate());
    assert_replicas_agree(&cluster);
}

#[test]
fn three_nodes_commit_the_leaders_proposals() {
    let mut cluster = SimCluster::with_voters(2, 3);
    for n in 0..20 {
        cluster.commit(&format!("change {n}"));
    }
    cluster.run(2);
    assert_replicas_agree(&cluster);
    assert_eq!(cluster.committed.len(), 20);
}

#[test]
fn a_follower_refuses_a_proposal_and_names_the_leader() {
    let mut cluster = SimCluster::with_voters(3, 3);
    let leader = cluster.leader().unwrap();
    let follower = cluster.running_nodes().into_iter().find(|id| *id != leader).unwrap();
    match cluster.replica(follower).propose(b"x".to_vec()) {
        Err(ProposeError::NotLeader(refusal)) => assert_eq!(refusal.leader, Some(leader)),
        other => panic!("{other:?}"),
    }
}

#[test]
fn many_proposals_before_one_flush_share_one_sync() {
    let mut cluster = SimCluster::new(4);
    cluster.bootstrap(NODE_1);
    cluster.run(1);
    let replica = cluster.replica(NODE_1);
    for n in 0..50 {
        replica.propose(format!("{n}").into_bytes()).unwrap();
    }
    // One append and one sync; a third call would fail.
    replica.store_mut().fail_after(2);
    let mut out = Vec::new();
    replica.flush(&mut out).unwrap();
    let committed = out.iter().filter(|e| matches!(e, Effect::Committed { .. })).count();
    assert_eq!(committed, 50);
}

#[test]
fn a_leader_sends_before_syncing_but_a_follower_acknowledges_only_after_syncing() {
    let mut cluster = SimCluster::with_voters(5, 3);
    cluster.run(10);
    let leader = cluster.leader().unwrap();
    let replica = cluster.replica(leader);
    replica.propose(b"early".to_vec()).unwrap();
    replica.store_mut().fail_after(0);
    let mut out = Vec::new();
    replica.send_before_persist(&mut out);
    let sends: Vec<_> = out
        .into_iter()
        .map(|effect| match effect {
            Effect::Send { to, message } => (to, message),
            other => panic!("only messages leave early, not {other:?}"),
        })
        .collect();
    assert_eq!(sends.len(), 2);
    let (to, message) = sends[0].clone();
    let follower = cluster.replica(to);
    follower.store_mut().fail_after(0);
    follower.step(Input::Received { from: leader, message }).unwrap();
    let mut out = Vec::new();
    follower.send_before_persist(&mut out);
    assert_eq!(out, vec![], "an answer is a promise about the disk");
    assert!(follower.flush(&mut out).is_err());
    assert_eq!(out, vec![]);
}

#[test]
fn a_sole_voter_sends_its_learner_nothing_that_its_own_disk_lacks() {
    let mut cluster = SimCluster::with_voters(5, 2);
    let leader = cluster.leader().unwrap();
    let other = cluster.running_nodes().into_iter().find(|id| *id != leader).unwrap();
    assert!(cluster.replica(leader).become_sole_voter(other));
    cluster.run(10);
    let replica = cluster.replica(leader);
    replica.propose(b"not on disk".to_vec()).unwrap();
    replica.store_mut().fail_after(0);
    let mut out = Vec::new();
    assert!(replica.flush(&mut out).is_err());
    assert_eq!(out, vec![]);
}

#[test]
fn when_the_detector_loses_the_leader_a_new_one_acts_within_one_tick() {
    for seed in 0..50 {
        let mut cluster = SimCluster::with_voters(seed, 3);
        let old = cluster.leader().unwrap();
        cluster.power_off(old, 0);
        let survivors = cluster.running_nodes();
        for (rank, me) in survivors.iter().enumerate() {
            cluster.input(*me, Input::LeaderLost { leader: old, rank: rank as u32 });
        }
        cluster.deliver();
        let ticks = ticks_until(&mut cluster, 3, |cluster| cluster.leader().is_some());
        assert!(ticks <= 1, "seed {seed}: {ticks} ticks");
        assert_eq!(cluster.leader(), Some(survivors[0]), "rank 0 leads");
    }
}

#[test]
fn an_election_succeeds_when_the_second_survivor_detects_the_loss_later() {
    for late in 1..15 {
        let mut cluster = SimCluster::with_voters(7, 3);
        let old = cluster.leader().unwrap();
        cluster.power_off(old, 0);
        let survivors = cluster.running_nodes();
        cluster.input(survivors[0], Input::LeaderLost { leader: old, rank: 0 });
        cluster.run(late);
        assert_eq!(cluster.leader(), None, "the second still trusts the old leader");
        cluster.input(survivors[1], Input::LeaderLost { leader: old, rank: 1 });
        cluster.deliver();
        ticks_until(&mut cluster, 5, |cluster| cluster.leader().is_some());
    }
}

#[test]
fn the_election_timeout_elects_a_leader_without_the_failure_detector() {
    for seed in 0..20 {
        let mut cluster = SimCluster::with_voters(seed, 3);
        let old = cluster.leader().unwrap();
        cluster.power_off(old, 0);
        ticks_until(&mut cluster, 120, |cluster| cluster.leader().is_some());
    }
}

#[test]
fn a_false_loss_report_does_not_depose_a_reachable_leader() {
    let mut cluster = SimCluster::with_voters(8, 3);
    let leader = cluster.leader().unwrap();
    let term = cluster.replica(leader).term();
    let mistaken = cluster.running_nodes().into_iter().find(|id| *id != leader).unwrap();
    cluster.input(mistaken, Input::LeaderLost { leader, rank: 0 });
    cluster.run(40);
    assert_eq!(cluster.leader(), Some(leader));
    assert_eq!(cluster.replica(leader).term(), term);
    assert_eq!(cluster.replica(mistaken).leader(), Some(leader), "it follows again");
}

#[test]
fn an_isolated_node_causes_no_election_when_it_returns() {
    let mut cluster = SimCluster::with_voters(9, 3);
    let leader = cluster.leader().unwrap();
    let term = cluster.replica(leader).term();
    let alone = cluster.running_nodes().into_iter().find(|id| *id != leader).unwrap();
    cluster.isolate(alone);
    cluster.run(200);
    assert!(!cluster.replica(alone).is_quorate());
    cluster.commit("while one was away");
    cluster.blocked_links.clear();
    cluster.run(30);
    assert_eq!(cluster.replica(leader).term(), term);
    assert!(cluster.replica(alone).is_quorate());
    assert_replicas_agree(&cluster);
}

#[test]
fn a_leader_without_majority_knows_it_within_the_lease_and_steps_down() {
    let mut cluster = SimCluster::with_voters(10, 3);
    let old = cluster.leader().unwrap();
    cluster.isolate(old);
    let lost = cluster.propose(old, "never committed").unwrap();
    cluster.run(21);
    assert!(!cluster.replica(old).is_quorate());
    cluster.run(80);
    assert_ne!(cluster.replica(old).role(), Role::Leader);
    let new = cluster.leader().unwrap();
    assert_ne!(new, old);
    cluster.commit("by the majority");
    cluster.blocked_links.clear();
    cluster.run(30);
    assert_replicas_agree(&cluster);
    let there = cluster.committed.get(&lost.index.0);
    assert!(there.is_none_or(|(_, data)| data != b"never committed"));
}

#[test]
fn a_vote_survives_the_power_cut_of_the_voter() {
    let mut cluster = SimCluster::with_voters(11, 3);
    let old = cluster.leader().unwrap();
    let others: Vec<_> = cluster.running_nodes().into_iter().filter(|id| *id != old).collect();
    let (candidate, voter) = (others[0], others[1]);
    cluster.power_off(old, 0);
    cluster.input(voter, Input::LeaderLost { leader: old, rank: 9 });
    cluster.input(candidate, Input::LeaderLost { leader: old, rank: 0 });
    cluster.deliver();
    let term = cluster.replica(candidate).term();
    assert_eq!(cluster.replica(candidate).role(), Role::Leader);
    cluster.power_off(voter, 0);
    let disk = cluster.nodes[&voter].disk.as_ref().unwrap();
    assert_eq!(disk.hard_state().term, term.0);
    assert_eq!(disk.hard_state().vote, u64::from(candidate.0));
}

#[test]
fn a_restarted_node_restores_its_state_before_any_contact() {
    let mut cluster = SimCluster::with_voters(12, 3);
    for n in 0..30 {
        cluster.commit(&format!("{n}"));
    }
    cluster.run(10);
    for me in [NODE_1, NODE_2, NODE_3] {
        cluster.compact(me);
        cluster.power_off(me, 0);
    }
    for me in [NODE_1, NODE_2, NODE_3] {
        cluster.power_on(me);
        assert_eq!(cluster.nodes[&me].state.len(), 30, "{me}");
        assert!(cluster.replica(me).members().voters.len() == 3);
    }
    ticks_until(&mut cluster, 120, |cluster| cluster.leader().is_some());
    cluster.commit("after the night");
    cluster.run(2);
    assert_replicas_agree(&cluster);
}

#[test]
fn a_new_node_is_a_learner_until_it_has_caught_up() {
    let mut cluster = SimCluster::with_voters(13, 3);
    for n in 0..40 {
        cluster.commit(&format!("{n}"));
    }
    let leader = cluster.leader().unwrap();
    cluster.compact(leader);
    let store = cluster.start_empty_node(NODE_4);
    cluster.isolate(NODE_4);
    cluster.replica(leader).add_member(NODE_4, store, MemberRole::Voter).unwrap();
    cluster.run(30);
    let members = cluster.replica(leader).members();
    assert!(members.learners.contains(&NODE_4) && !members.voters.contains(&NODE_4));
    assert!(members.meant_to_vote.contains(&NODE_4));
    cluster.blocked_links.clear();
    cluster.run(60);
    assert!(cluster.replica(leader).members().voters.contains(&NODE_4));
    assert!(cluster.replica(NODE_4).members().voters.contains(&NODE_4));
    cluster.run(5);
    assert_replicas_agree(&cluster);
}

#[test]
fn a_permanent_learner_never_votes() {
    let mut cluster = SimCluster::new(14);
    cluster.bootstrap(NODE_1);
    cluster.run(1);
    let store = cluster.start_empty_node(NODE_2);
    cluster.replica(NODE_1).add_member(NODE_2, store, MemberRole::Learner).unwrap();
    cluster.run(100);
    cluster.commit("seen by the learner");
    cluster.run(2);
    assert_replicas_agree(&cluster);
    assert!(cluster.replica(NODE_1).members().learners.contains(&NODE_2));
    cluster.power_off(NODE_1, 0);
    cluster.input(NODE_2, Input::LeaderLost { leader: NODE_1, rank: 0 });
    cluster.run(100);
    assert_eq!(cluster.leader(), None);
    assert_eq!(cluster.replica(NODE_2).role(), Role::Follower);
}

#[test]
fn several_new_nodes_become_voters_through_joint_consensus() {
    let mut cluster = SimCluster::new(15);
    cluster.bootstrap(NODE_1);
    cluster.run(1);
    let (store_2, store_3) = (cluster.start_empty_node(NODE_2), cluster.start_empty_node(NODE_3));
    cluster.replica(NODE_1).add_member(NODE_2, store_2, MemberRole::Voter).unwrap();
    cluster.replica(NODE_1).add_member(NODE_3, store_3, MemberRole::Voter).unwrap();
    cluster.run(60);
    for me in [NODE_1, NODE_2, NODE_3] {
        let members = cluster.replica(me).members();
        assert_eq!(members.voters.len(), 3, "{me}");
        assert!(!members.is_joint());
    }
}

#[test]
fn a_removed_node_cannot_disrupt_or_rejoin_with_its_old_store() {
    let mut cluster = SimCluster::with_voters(16, 3);
    let leader = cluster.leader().unwrap();
    let term = cluster.replica(leader).term();
    let removed = cluster.running_nodes().into_iter().find(|id| *id != leader).unwrap();
    cluster.replica(leader).remove_member(removed).unwrap();
    cluster.run(20);
    assert!(!cluster.replica(leader).members().contains(removed));
    assert_eq!(cluster.replica(leader).members().voters.len(), 2);
    cluster.input(removed, Input::LeaderLost { leader, rank: 0 });
    cluster.run(100);
    assert_eq!(cluster.leader(), Some(leader));
    assert_eq!(cluster.replica(leader).term(), term);
    let old_store = cluster.replica(removed).store_id();
    let back = cluster.replica(leader).add_member(removed, old_store, MemberRole::Voter);
    assert_eq!(back, Err(ConfChangeError::StaleStore), "it must come back empty");
}

#[test]
fn the_leader_does_not_remove_itself_but_can_hand_over_first() {
    let mut cluster = SimCluster::with_voters(17, 3);
    let old = cluster.leader().unwrap();
    assert_eq!(cluster.replica(old).remove_member(old), Err(ConfChangeError::LeaderItself));
    let successor = cluster.running_nodes().into_iter().find(|id| *id != old).unwrap();
    cluster.replica(old).transfer_leadership(successor).unwrap();
    cluster.flush(old);
    cluster.deliver();
    ticks_until(&mut cluster, 2, |cluster| cluster.leader() == Some(successor));
    cluster.replica(successor).remove_member(old).unwrap();
    cluster.run(20);
    assert!(!cluster.replica(successor).members().contains(old));
}

#[test]
fn a_removal_that_would_stop_the_cluster_is_refused() {
    let mut cluster = SimCluster::with_voters(18, 3);
    let leader = cluster.leader().unwrap();
    let others: Vec<_> = cluster.running_nodes().into_iter().filter(|id| *id != leader).collect();
    cluster.power_off(others[0], 0);
    cluster.run(30);
    let refused = cluster.replica(leader).remove_member(others[1]);
    assert_eq!(refused, Err(ConfChangeError::WouldLoseQuorum));
    cluster.replica(leader).remove_member(others[0]).unwrap();
    cluster.run(30);
    assert_eq!(cluster.replica(leader).members().voters.len(), 2);
}

#[test]
fn a_node_with_an_empty_store_neither_votes_nor_answers_for_its_lost_disk() {
    let mut cluster = SimCluster::with_voters(19, 3);
    for n in 0..10 {
        cluster.commit(&format!("{n}"));
    }
    let leader = cluster.leader().unwrap();
    let others: Vec<_> = cluster.running_nodes().into_iter().filter(|id| *id != leader).collect();
    let (wiped, lagging) = (others[0], others[1]);
    cluster.isolate(lagging);
    cluster.commit("only the leader and the amnesiac have this");
    // Now the amnesiac loses its disk and the leader its power. With the amnesiac's vote the lagging node could win,
    // and a committed change would be lost.
    cluster.start_empty_node(wiped);
    cluster.power_off(leader, 0);
    cluster.blocked_links.clear();
    for me in [wiped, lagging] {
        cluster.input(me, Input::LeaderLost { leader, rank: 0 });
    }
    cluster.run(300);
    assert_eq!(cluster.leader(), None);
    assert_eq!(cluster.replica(wiped).members().voters.len(), 0);
    cluster.power_on(leader);
    ticks_until(&mut cluster, 120, |cluster| cluster.leader() == Some(leader));
    let store = cluster.replica(wiped).store_id();
    cluster.replica(leader).add_member(wiped, store, MemberRole::Voter).unwrap();
    cluster.run(60);
    assert!(cluster.replica(leader).members().voters.contains(&wiped));
    cluster.run(5);
    assert_replicas_agree(&cluster);
}

#[test]
fn one_of_two_voters_resynchronises_a_peer_that_lost_its_log() {
    for leads in [true, false] {
        let mut cluster = SimCluster::with_voters(23, 2);
        for n in 0..10 {
            cluster.commit(&format!("{n}"));
        }
        let leader = cluster.leader().unwrap();
        let follower = cluster.running_nodes().into_iter().find(|id| *id != leader).unwrap();
        let (keeps, loses) = if leads { (leader, follower) } else { (follower, leader) };
        cluster.start_empty_node(loses);
        cluster.run(60);
        assert!(cluster.leader().is_none(), "one vote of two is none");

        let store = cluster.replica(loses).store_id();
        let old = cluster.replica(keeps).members().stores[&loses];
        let not_lost = cluster.replica(keeps).remove_wiped_peer(loses, old);
        assert_eq!(not_lost, Err(ConfChangeError::StaleStore));
        assert_eq!(cluster.replica(keeps).remove_wiped_peer(loses, store), Ok(true));
        ticks_until(&mut cluster, 60, |cluster| cluster.leader() == Some(keeps));
        // The removal is in the log, in case the peer never returns.
        cluster.power_off(keeps, 0);
        cluster.power_on(keeps);
        ticks_until(&mut cluster, 60, |cluster| cluster.leader() == Some(keeps));
        cluster.replica(keeps).add_member(loses, store, MemberRole::Voter).unwrap();
        cluster.run(60);
        assert_eq!(cluster.replica(keeps).members().voters.len(), 2);
        // A log replay gives the same configuration.
        cluster.power_off(keeps, 0);
        cluster.power_on(keeps);
        ticks_until(&mut cluster, 200, |cluster| cluster.leader().is_some());
        cluster.commit("both have it");
        cluster.run(5);
        assert_eq!(cluster.replica(keeps).members(), cluster.replica(loses).members());
        assert_replicas_agree(&cluster);
    }
}

#[test]
fn the_survivor_of_two_votes_alone_until_its_peer_has_caught_up() {
    let mut cluster = SimCluster::with_voters(25, 2);
    let leader = cluster.leader().unwrap();
    let dead = cluster.running_nodes().into_iter().find(|id| *id != leader).unwrap();
    cluster.power_off(dead, 0);
    assert!(cluster.replica(leader).become_sole_voter(dead));
    assert!(!cluster.replica(leader).become_sole_voter(dead), "it does already");
    for n in 0..10 {
        cluster.commit(&format!("{n}"));
    }
    // The peer's log still has two voters, so it cannot lead alone.
    cluster.power_off(leader, 0);
    cluster.power_on(dead);
    cluster.run(200);
    assert_eq!(cluster.leader(), None);
    cluster.power_on(leader);
    ticks_until(&mut cluster, 60, |cluster| cluster.leader() == Some(leader));
    // The leader decides when the peer regains its vote.
    let store = cluster.replica(dead).store_id();
    cluster.replica(leader).add_member(dead, store, MemberRole::Voter).unwrap();
    ticks_until(&mut cluster, 60, |cluster| cluster.replica(dead).members().voters.len() == 2);
    cluster.run(5);
    assert_replicas_agree(&cluster);
}

/// If the sole voter committed that promotion, the new node and the excluded one could form a majority.
#[test]
fn a_sole_voter_discards_the_uncommitted_promotion_of_a_third_node() {
    for seed in 0..20 {
        let mut cluster = SimCluster::with_voters(seed, 2);
        let leader = cluster.leader().unwrap();
        let dead = cluster.running_nodes().into_iter().find(|id| *id != leader).unwrap();
        let store = cluster.start_empty_node(NODE_3);
        cluster.replica(leader).add_member(NODE_3, store, MemberRole::Learner).unwrap();
        cluster.run(20);
        // Its promotion is proposed once it is reachable again.
        cluster.isolate(NODE_3);
        cluster.run(60);
        cluster.replica(leader).add_member(NODE_3, store, MemberRole::Voter).unwrap();
        cluster.run(5);
        cluster.power_off(dead, 0);
        cluster.blocked_links.clear();
        cluster.run(10);
        assert!(cluster.replica(leader).become_sole_voter(dead));
        // The new node receives only part of what follows.
        cluster.loss_percent = 50;
        cluster.run(1);
        cluster.loss_percent = 0;
        cluster.isolate(leader);
        cluster.power_on(dead);
        cluster.run(200);
        let leaders = [dead, NODE_3].map(|id| cluster.replica(id).role() == Role::Leader);
        assert_eq!(leaders, [false; 2], "seed {seed}");
    }
}

#[test]
fn one_of_three_voters_cannot_continue_alone() {
    let mut cluster = SimCluster::with_voters(24, 3);
    let leader = cluster.leader().unwrap();
    let others: Vec<_> = cluster.running_nodes().into_iter().filter(|id| *id != leader).collect();
    cluster.power_off(leader, 0);
    cluster.start_empty_node(others[0]);
    let store = cluster.replica(others[0]).store_id();
    assert_eq!(cluster.replica(others[1]).remove_wiped_peer(others[0], store), Ok(false));
    assert!(!cluster.replica(others[1]).become_sole_voter(others[0]));
}

#[test]
fn a_follower_that_lags_too_far_gets_a_snapshot_even_if_the_first_is_lost() {
    let mut cluster = SimCluster::with_voters(20, 3);
    let leader = cluster.leader().unwrap();
    let late = cluster.running_nodes().into_iter().find(|id| *id != leader).unwrap();
    cluster.isolate(late);
    for n in 0..50 {
        cluster.commit(&format!("{n}"));
    }
    cluster.compact(leader);
    // The link works in one direction only, so the snapshot is lost.
    cluster.blocked_links.remove(&(late, leader));
    cluster.run(15);
    cluster.blocked_links.clear();
    cluster.run(60);
    assert_replicas_agree(&cluster);
}

#[test]
fn a_follower_that_lags_a_little_needs_no_snapshot() {
    let mut cluster = SimCluster::with_voters(21, 3);
    let leader = cluster.leader().unwrap();
    let late = cluster.running_nodes().into_iter().find(|id| *id != leader).unwrap();
    cluster.run(10);
    cluster.isolate(late);
    for n in 0..5 {
        cluster.commit(&format!("{n}"));
    }
    cluster.compact(leader);
    let before = cluster.replica(late).store().snapshot_meta().index;
    cluster.blocked_links.clear();
    cluster.run(20);
    assert_replicas_agree(&cluster);
    assert_eq!(cluster.replica(late).store().snapshot_meta().index, before);
}

#[test]
fn only_the_current_leader_answers_a_read_barrier() {
    let mut cluster = SimCluster::with_voters(22, 3);
    let leader = cluster.leader().unwrap();
    let at = cluster.commit("before");
    cluster.replica(leader).read_barrier(7).unwrap();
    cluster.flush(leader);
    cluster.run(2);
    let answered = |cluster: &SimCluster, wanted: u64| {
        let effects = &cluster.nodes[&leader].effects;
        effects.iter().any(|effect| match effect {
            Effect::ReadReady { token, index } => *token == wanted && *index >= at.index,
            _ => false,
        })
    };
    assert!(answered(&cluster, 7));
    cluster.isolate(leader);
    cluster.replica(leader).read_barrier(8).unwrap();
    cluster.flush(leader);
    cluster.run(100);
    assert!(!answered(&cluster, 8));
    assert!(cluster.nodes[&leader].effects.contains(&Effect::ReadLost { token: 8 }));
}

#[test]
fn random_bytes_are_rejected_and_change_nothing() {
    let mut cluster = SimCluster::with_voters(23, 3);
    let (term, refused) =
        (cluster.replica(NODE_1).term(), cluster.replica(NODE_1).refused_messages());
    for size in 0..300_usize {
        let message: Vec<u8> = (0..size).map(|_| cluster.random.below(256) as u8).collect();
        cluster.input(NODE_1, Input::Received { from: NODE_2, message });
    }
    assert_eq!(cluster.replica(NODE_1).refused_messages(), refused + 300);
    assert_eq!(cluster.replica(NODE_1).term(), term);
    cluster.commit("still here");
}

#[test]
fn a_commit_index_beyond_the_log_is_detected_on_open() {
    let mut cluster = SimCluster::with_voters(24, 3);
    cluster.commit("something");
    cluster.run(10);
    let mut store = cluster.replica(NODE_1).store().clone();
    let mut hard = store.hard_state();
    hard.commit = store.bounds().last + 1;
    store.append(&[], Some(hard)).unwrap();
    let opened = rota_raft::Replica::open(rota_raft::Config::new(NODE_1), store);
    assert!(matches!(opened, Err(rota_raft::Error::Inconsistent(_))));
}

#[test]
fn a_replacement_log_continues_indexes_and_terms() {
    let (config, store) = (rota_raft::Config::new(NODE_1), MemStore::new(StoreId(2)));
    let old = rota_raft::LogIndex(41);
    let term = rota_types::Term(7);
    let replica = rota_raft::Replica::bootstrap_after(config, store, vec![], old, term).unwrap();
    assert_eq!(replica.last_index(), rota_raft::LogIndex(42));
    assert_eq!(replica.term(), rota_types::Term(8), "orders of term 7 are remembered");
}

/// The peers talk only to the newer store, so the node could never rejoin. The daemon sets the store aside on this
/// error.
#[test]
#[should_panic(expected = "previously had a newer Raft log")]
fn a_restored_outdated_store_reports_an_error() {
    let mut cluster = SimCluster::with_voters(26, 3);
    let old = cluster.replica(NODE_3).store().clone();
    cluster.power_off(NODE_3, 0);
    cluster.join_and_wait(NODE_3);
    cluster.power_off(NODE_3, 0);
    cluster.nodes.get_mut(&NODE_3).unwrap().disk = Some(old);
    cluster.power_on(NODE_3);
    cluster.run(50);
}

#[test]
fn bootstrap_needs_an_empty_store() {
    let mut cluster = SimCluster::new(25);
    cluster.bootstrap(NODE_1);
    cluster.run(1);
    let store = cluster.replica(NODE_1).store().clone();
    assert!(store.id() > StoreId(0));
    let again = rota_raft::Replica::bootstrap(rota_raft::Config::new(NODE_1), store, vec![]);
    assert!(matches!(again, Err(rota_raft::Error::NotEmpty)));
}

/// A majority was restored from a backup and reused a term, so entries with the same index and term differ.
#[test]
fn different_entries_with_the_same_index_and_term_are_detected() {
    for is_behind in [false, true] {
        let (mut before, mut after) =
            (SimCluster::with_voters(5, 3), SimCluster::with_voters(5, 3));
        let leader = after.leader().unwrap();
        let other = after.running_nodes().into_iter().find(|id| *id != leader).unwrap();
        if is_behind {
            after.isolate(other);
        }
        let one = before.commit("what was answered");
        let two = after.commit("what came of the backup");
        before.run(3);
        assert_eq!(one, two);
        if is_behind {
            after.blocked_links.clear();
        }
        let mut effects = Vec::new();
        for _ in 0..20 {
            let replica = after.replica(leader);
            replica.step(Input::Tick).unwrap();
            replica.propose(b"next".to_vec()).unwrap();
            replica.flush(&mut effects).unwrap();
        }
        let mut messages = effects.into_iter().filter_map(|effect| match effect {
            Effect::Send { to, message } if to == other => Some(message),
            _ => None,
        });
        let witness = before.replica(other);
        let end = messages.find_map(|message| {
            let stepped = witness.step(Input::Received { from: leader, message });
            stepped.and_then(|()| witness.flush(&mut Vec::new())).err()
        });
        assert!(matches!(end, Some(Error::Diverged(at)) if at == one.index.0), "{end:?}");
    }
}

/// The last entry may hold the peers' new addresses.
#[test]
fn the_last_commit_is_known_after_a_restart() {
    for (keeps, ticks, known) in [(false, 0, 1), (true, 0, 2), (false, 10, 2)] {
        let mut cluster = SimCluster::with_voters(31, 3);
        cluster.commit("first");
        cluster.commit("last");
        cluster.run(ticks);
        if keeps {
            cluster.replica(NODE_2).request_commit_save();
            cluster.flush(NODE_2);
        }
        for me in [NODE_1, NODE_2, NODE_3] {
            cluster.power_off(me, 0);
        }
        cluster.power_on(NODE_2);
        assert_eq!(cluster.nodes[&NODE_2].state.len(), known, "keeps: {keeps}, ticks: {ticks}");
    }
}
