//! Membership scenarios: unresponsive nodes, voters and learners, lost stores and lost runtime state.

use rota_cib::change::{Change, Configure, Edit};
use rota_engine::ClientRequest;
use rota_sim::bmc::BmcBehaviour;
use rota_sim::chaos::FaultProfile;
use rota_sim::client::ClientAction;
use rota_sim::clock::{MS, SECOND, Time};
use rota_sim::setup::ClusterSetup;
use rota_sim::world::{SimEvent, World};

use crate::common::SIGN_OF_LIFE_EXTENSION;

/// A settled cluster of this size.
fn cluster_of(hosts: usize) -> World {
    let mut world = World::new(7, ClusterSetup { hosts, ..ClusterSetup::SMALL });
    world.profile = FaultProfile::from_seed(1);
    world.bootstrap();
    world.run_until(40 * SECOND);
    assert_healthy(&world);
    world
}

fn cluster() -> World {
    cluster_of(3)
}

#[track_caller]
fn assert_no_violation(world: &World) {
    let tail: Vec<String> =
        world.story.iter().rev().take(80).rev().map(|(at, line)| format!("{at} {line}")).collect();
    assert_eq!(world.violation, None, "{}", tail.join("\n"));
}

#[track_caller]
fn assert_healthy(world: &World) {
    assert_no_violation(world);
    assert_eq!(world.convergence_problem(0), None);
}

/// The host of the virtual IP.
#[track_caller]
fn vip_host(world: &World) -> usize {
    let active = world.active_hosts("vip");
    assert_eq!(active.len(), 1, "vip is active {} times", active.len());
    active[0]
}

/// How often a host lost its power.
fn power_losses(world: &World, host: usize) -> usize {
    let line = format!("* n{} loses its power", host + 1);
    world.story.iter().filter(|(_, entry)| *entry == line).count()
}

fn leader(world: &World) -> usize {
    world.leaders()[0].0
}

/// Blocks all messages to and from a host; heartbeats pass.
fn block_messages(world: &mut World, host: usize, cut: bool) {
    for other in (0..world.hosts.len()).filter(|other| *other != host) {
        world.net.message_faults_mut(host, other).cut = cut;
        world.net.message_faults_mut(other, host).cut = cut;
    }
}

/// Makes a configuration change that needs large Raft messages.
fn write_large_change(world: &mut World, host: usize) {
    let values = vec![("note".into(), "x".repeat(20_000).into())];
    let edits = vec![Edit::SetProperties { set: "sim".into(), values }];
    let configure = Configure { edits, ..Configure::default() };
    world.send_request(
        host,
        ClientAction::Change,
        ClientRequest::Change(Change::Configure(configure)),
    );
}

/// A reloaded firewall blocks TCP and passes heartbeats.
#[test]
fn a_follower_with_heartbeats_but_no_messages_is_fenced_and_its_services_recovered() {
    let mut world = cluster();
    let leader = leader(&world);
    let is_elsewhere = |name: &&str| !world.active_hosts(name).contains(&leader);
    let service = ["vip", "db", "g3"].into_iter().find(is_elsewhere).expect("one is elsewhere");
    let old = world.active_hosts(service)[0];
    block_messages(&mut world, old, true);
    let moved = |world: &World| world.active_hosts(service).iter().any(|host| *host != old);
    assert!(
        world.run_until_true(SIGN_OF_LIFE_EXTENSION + 10 * SECOND, moved),
        "{service} was not moved"
    );
    assert_no_violation(&world);
    assert_eq!(power_losses(&world, old), 1);
    block_messages(&mut world, old, false);
    world.run_for(60 * SECOND);
    assert_healthy(&world);
}

/// Heartbeats alone do not let it rejoin, and it is not fenced again.
#[test]
fn a_node_stays_out_until_messages_reach_it_again() {
    let mut world = cluster();
    let isolated = (leader(&world) + 1) % 3;
    block_messages(&mut world, isolated, true);
    world.run_for(120 * SECOND);
    assert_no_violation(&world);
    assert_eq!(power_losses(&world, isolated), 1);
    vip_host(&world);
    block_messages(&mut world, isolated, false);
    world.run_for(60 * SECOND);
    assert_healthy(&world);
}

/// The new DC must not wait for the old one to report its in-flight actions.
#[test]
fn a_leader_with_heartbeats_but_no_messages_does_not_block_the_others() {
    let mut world = cluster();
    let old = leader(&world);
    block_messages(&mut world, old, true);
    let service = "db";
    world.run_for(SIGN_OF_LIFE_EXTENSION + 10 * SECOND);
    let at = world.active_hosts(service);
    assert!(at.iter().all(|host| *host != old), "{service} is at {at:?}");
    assert_no_violation(&world);
    assert_eq!(power_losses(&world, old), 1);
    let leaders = world.leaders();
    assert!(leaders.iter().any(|(host, _)| *host != old));
    let other = leaders.iter().find(|(host, _)| *host != old).expect("somebody leads").0;
    world.send_request(other, ClientAction::Wait, ClientRequest::WaitIdle);
    let idle = |world: &World| world.client.done.contains(&ClientAction::Wait);
    assert!(world.run_until_true(30 * SECOND, idle), "the others stand still");
    block_messages(&mut world, old, false);
    world.run_for(60 * SECOND);
    assert_healthy(&world);
}

/// Small messages pass, so it still answers Raft heartbeats.
#[test]
fn a_follower_that_gets_no_large_messages_is_lost_when_it_falls_behind() {
    let mut world = cluster();
    let first = leader(&world);
    let isolated = (first + 1) % 3;
    for other in (0..3).filter(|other| *other != isolated) {
        world.net.message_faults_mut(other, isolated).longest = 1_300;
    }
    write_large_change(&mut world, first);
    assert!(
        world.run_until_true(SIGN_OF_LIFE_EXTENSION + 15 * SECOND, |world| power_losses(
            world, isolated
        ) == 1),
        "it stays"
    );
    world.run_for(60 * SECOND);
    assert_no_violation(&world);
    vip_host(&world);
    world.net.heal();
    world.run_for(90 * SECOND);
    assert_healthy(&world);
}

/// Only its heartbeats and Raft heartbeats arrive.
#[test]
fn a_leader_whose_large_messages_are_lost_steps_down() {
    let mut world = cluster();
    let old = leader(&world);
    for other in (0..3).filter(|other| *other != old) {
        world.net.message_faults_mut(old, other).longest = 1_300;
    }
    write_large_change(&mut world, old);
    let another = |world: &World| world.leaders().iter().any(|(host, _)| *host != old);
    assert!(
        world.run_until_true(SIGN_OF_LIFE_EXTENSION + 20 * SECOND, another),
        "nobody else leads"
    );
    assert_no_violation(&world);
    world.net.heal();
    world.run_for(90 * SECOND);
    assert_healthy(&world);
}

/// A follower that makes progress is not lost, however slow it is.
#[test]
fn a_follower_with_high_latency_stays_a_member() {
    let mut world = cluster();
    let slow = (leader(&world) + 1) % 3;
    for other in (0..3).filter(|other| *other != slow) {
        for (from, to) in [(other, slow), (slow, other)] {
            let path = world.net.path(0, from, to);
            path.delay_min = 80 * MS;
            path.delay_max = 120 * MS;
        }
    }
    let first = leader(&world);
    for _ in 0..40 {
        write_large_change(&mut world, first);
        world.run_for(500 * MS);
    }
    assert_eq!(power_losses(&world, slow), 0);
    assert_healthy_within(&mut world, 30 * SECOND);
}

#[track_caller]
fn assert_healthy_within(world: &mut World, timeout: Time) {
    world.run_until_true(timeout, |world| world.convergence_problem(0).is_none());
    assert_healthy(world);
}

/// Two of three nodes that were lost before lose power together. The survivor has them on probation when they return,
/// which must not get it excluded.
#[test]
fn a_survivor_is_not_fenced_for_keeping_its_peers_on_probation() {
    for survivor in 0..3 {
        let mut world = cluster();
        let others = [(survivor + 1) % 3, (survivor + 2) % 3];
        for host in others {
            world.schedule(0, SimEvent::Client(ClientAction::Fence(host)));
            world.run_for(15 * SECOND);
        }
        others.into_iter().for_each(|host| world.power_off(host));
        world.run_for(3 * SECOND);
        others.into_iter().for_each(|host| world.power_on(host, 2 * SECOND));
        // Block the survivor's messages until one of the other two leads.
        others.into_iter().for_each(|host| world.net.message_faults_mut(survivor, host).cut = true);
        let leads = |world: &World| world.leaders().iter().any(|(host, _)| *host != survivor);
        assert!(world.run_until_true(20 * SECOND, leads));
        world.net.heal();
        world.run_for(60 * SECOND);
        assert_eq!(power_losses(&world, survivor), 0, "n{} was shot", survivor + 1);
        assert_healthy(&world);
    }
}

/// Seven nodes vote; further ones are learners and still run resources.
#[test]
fn an_eighth_and_a_ninth_node_belong_to_the_cluster_without_a_vote() {
    let mut world = cluster_of(9);
    let members = world.hosts[leader(&world)].daemon.as_ref().expect("it leads").node.members();
    assert_eq!((members.voters.len(), members.learners.len()), (7, 2));
    let old = vip_host(&world);
    world.power_off(old);
    let moved = |world: &World| world.active_hosts("vip").iter().any(|host| *host != old);
    assert!(world.run_until_true(10 * SECOND, moved), "the address was not moved");
    // It is powered on again and catches up.
    assert_healthy_within(&mut world, 40 * SECOND);
}

#[test]
fn a_learner_is_promoted_when_a_voter_is_removed() {
    let mut world = cluster_of(8);
    let lead = leader(&world);
    let gone = (0..7).find(|host| *host != lead).expect("seven vote");
    world.schedule(0, SimEvent::Client(ClientAction::Leave(gone)));
    assert!(world.run_until_true(20 * SECOND, |world| world.hosts[gone].departed));
    let name = world.name(gone);
    world.send_request(
        lead,
        ClientAction::Change,
        ClientRequest::Remove { node: name, keys: None },
    );
    let eighth = world.hosts[7].id;
    let votes = |world: &World| {
        world.leaders().iter().any(|(host, _)| {
            let daemon = world.hosts[*host].daemon.as_ref();
            daemon.is_some_and(|daemon| daemon.node.members().voters.contains(&eighth))
        })
    };
    assert!(world.run_until_true(10 * SECOND, votes), "the eighth has no vote");
    assert_no_violation(&world);
}

/// The clock that the new store's ID derives from is years behind, or was years ahead for the lost store.
#[test]
fn a_lost_store_is_replaced_whatever_the_clock_says() {
    let mut world = cluster();
    let host = (leader(&world) + 1) % 3;
    world.crash(host, 200 * MS);
    world.hosts[host].disk.log.wipe(5);
    world.run_for(20 * SECOND);
    assert_healthy(&world);
    let members = world.hosts[leader(&world)].daemon.as_ref().expect("it leads").node.members();
    assert!(members.voters.contains(&world.hosts[host].id));
    assert_eq!(power_losses(&world, host), 0);

    world.crash(host, 200 * MS);
    world.hosts[host].disk.log.wipe(u64::from(u32::MAX));
    world.run_for(20 * SECOND);
    assert_healthy(&world);
    world.crash(host, 200 * MS);
    world.hosts[host].disk.log.wipe(1_000_000);
    world.run_for(20 * SECOND);
    assert_healthy(&world);
}

/// Edits a daemon's runtime state to hold a token from a far later term than its log.
fn forge_future_term(world: &mut World, host: usize, cluster: &str) {
    let bytes = world.hosts[host].run.memory.clone().expect("it remembers something");
    let mut memory: serde_json::Value = rmp_serde::from_slice(&bytes).expect("it can be read");
    memory["newest"] = serde_json::json!({ "term": 1_u64 << 60, "view": 1, "transition": 1 });
    memory["token"] = memory["newest"].clone();
    memory["cluster"] = serde_json::json!(cluster);
    world.hosts[host].run.memory = Some(rmp_serde::to_vec_named(&memory).expect("it is written"));
}

/// The host must still accept requests after it was in another cluster, or saw a term that never existed.
#[test]
fn runtime_state_from_a_later_term_or_another_cluster_blocks_nothing() {
    for cluster in ["another", "sim"] {
        let mut world = crate::common::settled_world(ClusterSetup::SMALL);
        let host = (leader(&world) + 1) % 3;
        world.schedule(0, SimEvent::Client(ClientAction::Leave(host)));
        assert!(world.run_until_true(20 * SECOND, |world| world.hosts[host].departed));
        forge_future_term(&mut world, host, cluster);
        world.hosts[host].departed = false;
        world.start_daemon(host);
        world.run_for(20 * SECOND);
        assert_healthy(&world);
        assert_eq!(power_losses(&world, host), 0);
        let is_logged = world.story.iter().any(|(_, line)| line.contains("was in another cluster"));
        assert_eq!(is_logged, cluster == "another");
    }
}

/// The sender is authenticated, but no leader would send such a token.
#[test]
fn a_token_from_a_term_beyond_the_log_is_ignored() {
    let mut world = cluster();
    let host = (leader(&world) + 1) % 3;
    for from in [world.hosts[(host + 1) % 3].id, rota_types::NodeId(77)] {
        let term = rota_types::Term(1 << 60);
        let token = rota_engine::action_request::FencingToken { term, ..Default::default() };
        let message = rota_engine::message::Message::Sync { token };
        world.push_input(host, rota_engine::Input::Peer { from, message });
    }
    // Move all resources to that host.
    let others = [(host + 1) % 3, (host + 2) % 3];
    for other in others {
        world.schedule(0, SimEvent::Client(ClientAction::Standby(other, true)));
    }
    let moved = |world: &World| world.active_hosts("vip") == [host];
    assert!(world.run_until_true(10 * SECOND, moved), "the address was not moved");
    for other in others {
        world.schedule(0, SimEvent::Client(ClientAction::Standby(other, false)));
    }
    world.run_for(20 * SECOND);
    assert_healthy(&world);
}

/// After /run/rota is emptied, the running resources must stay known and monitored.
#[test]
fn a_host_that_loses_its_run_directory_probes_its_resources() {
    let mut world = cluster();
    let host = vip_host(&world);
    world.crash(host, 200 * MS);
    world.hosts[host].run.memory = None;
    world.run_for(20 * SECOND);
    assert_healthy(&world);
    assert_eq!((vip_host(&world), power_losses(&world, host)), (host, 0));
    world.hosts[host].run.services.deactivate(&"vip".into());
    let runs = |world: &World| !world.active_hosts("vip").is_empty();
    assert!(world.run_until_true(15 * SECOND, runs), "nobody watches over the address");
    world.run_for(20 * SECOND);
    assert_healthy(&world);
}

/// Otherwise no leader could be elected without `rota cluster recover`.
#[test]
fn either_of_two_hosts_can_lose_its_log() {
    let mut world = cluster_of(2);
    // Also with a store ID from a clock that is behind.
    for (host, number) in [(0, 9_000_000), (1, 9_000_000), (0, 5)] {
        world.crash(host, SECOND);
        world.hosts[host].disk.log.wipe(number);
        world.run_for(60 * SECOND);
        assert_healthy(&world);
    }
}

/// Seed 20002604: the leader has no majority, and receives nothing from its only follower.
#[test]
fn a_follower_of_a_leader_without_a_majority_has_no_quorum() {
    let mut world = cluster();
    let follows = vip_host(&world);
    let (leads, third) = ((follows + 1) % 3, (follows + 2) % 3);
    // Prevent fencing.
    (0..3).for_each(|host| world.hosts[host].bmc = BmcBehaviour::Dead);
    world.net.cut(follows, third, true);
    world.net.cut(third, follows, true);
    world.net.cut(follows, leads, true);
    // The third node can vote, but receives no entries.
    world.net.message_faults_mut(leads, third).longest = 300;
    world.run_for(60 * SECOND);
    assert_no_violation(&world);
}

/// Seed 20002708: four of five nodes reach each other, so the leader must not fence one after another.
#[test]
fn a_leader_that_two_nodes_cannot_reach_hands_over() {
    let mut world = cluster_of(5);
    let old = leader(&world);
    let (first, second) = ((old + 1) % 5, (old + 2) % 5);
    for isolated in [first, second] {
        world.net.cut(isolated, old, true);
        world.net.cut(old, isolated, true);
        world.run_for(60 * SECOND);
    }
    assert_no_violation(&world);
    assert_eq!(power_losses(&world, second), 0, "it is shot");
    assert_ne!(leader(&world), old);
}
