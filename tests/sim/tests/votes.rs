//! Votes follow the nodes that are online, and a cold start waits for the absent ones.

use rota_engine::ClientRequest;
use rota_engine::level::{FLOOR, LATEST};
use rota_sim::bmc::BmcBehaviour;
use rota_sim::client::ClientAction;
use rota_sim::clock::{MS, SECOND};
use rota_sim::setup::ClusterSetup;
use rota_sim::world::{SimEvent, World};

use crate::common::{
    assert_healthy, assert_no_violation, assert_within, log_tail, power_losses, set_isolated,
    settled_world, settled_world_at, shut_down, sole_host, status_of, unblock, vip_setup,
};

/// The hosts that vote, according to the DC.
fn voters(world: &World) -> Vec<usize> {
    let dc = world.leaders().into_iter().max_by_key(|(_, term)| *term).expect("no DC").0;
    let members = world.hosts[dc].daemon.as_ref().unwrap().node.members();
    members.voters.iter().map(|id| world.index_by_id(*id).unwrap()).collect()
}

fn cluster(hosts: usize) -> World {
    let mut world = settled_world(vip_setup(hosts));
    world.set_quorum_option("stonith-action", "off");
    world.run_for(SECOND);
    world
}

/// Cuts a host's power, and lets the cluster fence it.
fn fail(world: &mut World, host: usize) {
    world.power_off(host);
    world.run_for(15 * SECOND);
    assert_no_violation(world);
}

fn stop_all(world: &mut World) {
    (0..world.hosts.len())
        .for_each(|host| world.schedule(0, SimEvent::Client(ClientAction::Leave(host))));
    assert_within(world, 20 * SECOND, "the shutdown does not end", |w| {
        w.hosts.iter().all(|it| it.departed)
    });
}

#[test]
fn exactly_one_side_of_an_even_split_serves() {
    for (partner, stagger_ms) in (1..4).flat_map(|partner| [(partner, 0), (partner, 450)]) {
        let mut world = cluster(4);
        let (near, far): (Vec<usize>, Vec<usize>) =
            (0..4).partition(|host| [0, partner].contains(host));
        let winners = if voters(&world).iter().filter(|it| near.contains(it)).count() == 2 {
            &near
        } else {
            &far
        };
        let losers = if *winners == near { &far } else { &near };
        for loser in losers {
            for winner in winners {
                world.net.cut(*winner, *loser, true);
                world.net.cut(*loser, *winner, true);
            }
            world.run_for(stagger_ms * MS);
        }
        world.run_for(30 * SECOND);
        assert_no_violation(&world);
        assert!(winners.contains(&sole_host(&world, "vip")), "{}", log_tail(&world));
        assert!(
            losers.iter().all(|host| world.hosts[*host].boot.is_none()),
            "{}",
            log_tail(&world)
        );
    }
}

#[test]
fn five_nodes_fail_one_by_one_down_to_two_only_with_last_man_standing() {
    for (setting, order) in [("true", [0, 1, 2]), ("true", [4, 0, 2]), ("false", [0, 1, 2])] {
        let mut world = cluster(5);
        world.set_quorum_option("quorum-last-man-standing", setting);
        world.run_for(SECOND);
        order.into_iter().for_each(|host| fail(&mut world, host));
        assert_eq!(
            world.active_hosts("vip").len(),
            usize::from(setting == "true"),
            "{}",
            log_tail(&world)
        );
        order.into_iter().for_each(|host| world.power_on(host, SECOND));
        world.run_for(40 * SECOND);
        assert_healthy(&world);
        assert_eq!(voters(&world).len(), 5);
    }
}

#[test]
fn slow_five_of_nine_hosts_keep_quorum_and_the_witness_votes() {
    let mut world = settled_world(ClusterSetup { witness: true, ..vip_setup(9) });
    world.set_quorum_option("stonith-action", "off");
    world.run_for(SECOND);
    assert!(voters(&world).contains(&8));
    (0..4).for_each(|host| fail(&mut world, host));
    sole_host(&world, "vip");
}

#[test]
fn preferred_nodes_get_the_votes_even_from_the_dc() {
    let mut world = cluster(4);
    let dc = world.leaders()[0].0;
    let others: Vec<usize> = (0..4).filter(|host| *host != dc).collect();
    let names: Vec<String> = others.iter().map(|host| world.name(*host).to_string()).collect();
    world.set_quorum_option("quorum-auto-tie-breaker-node", &names.join(","));
    world.run_for(10 * SECOND);
    assert_eq!(voters(&world), others, "{}", log_tail(&world));
    world.set_quorum_option("quorum-auto-tie-breaker", "false");
    world.run_for(5 * SECOND);
    assert_eq!(voters(&world), [0, 1, 2, 3]);
    assert_healthy(&world);
}

#[test]
fn slow_a_dc_that_dies_while_it_moves_a_vote_is_replaced() {
    let mut interrupted = 0;
    for delay_us in (0..12_000).step_by(1_000) {
        let mut world = cluster(4);
        let (dc, before) = (world.leaders()[0].0, voters(&world));
        let learner = (0..4).find(|host| !before.contains(host)).unwrap();
        world.set_quorum_option("quorum-auto-tie-breaker-node", world.name(learner).as_str());
        let is_joint = |w: &World| w.hosts[dc].daemon.as_ref().unwrap().node.members().is_joint();
        let end = world.now + 2 * SECOND;
        while !is_joint(&world) && world.now < end {
            world.run_for(MS / 20);
        }
        interrupted += usize::from(is_joint(&world));
        world.run_for(delay_us * MS / 1_000);
        fail(&mut world, dc);
        assert!(
            voters(&world).contains(&learner) && !voters(&world).contains(&dc),
            "{}",
            log_tail(&world)
        );
        sole_host(&world, "vip");
    }
    assert_eq!(interrupted, 12);
}

#[test]
fn slow_an_upgraded_cluster_tolerates_the_same_failures() {
    for (hosts, failed) in (2..=4).flat_map(|hosts| (0..hosts).map(move |failed| (hosts, failed))) {
        let mut world = settled_world_at(FLOOR, vip_setup(hosts));
        for host in 0..hosts {
            world.hosts[host].level = LATEST;
            world.crash(host, 100 * MS);
            world.run_for(25 * SECOND);
        }
        world.send_request(0, ClientAction::Admin, ClientRequest::Finalize);
        world.run_for(10 * SECOND);
        assert_eq!(voters(&world).len(), hosts.min(3), "{}", log_tail(&world));
        fail(&mut world, failed);
        sole_host(&world, "vip");
        world.run_for(30 * SECOND);
        (0..hosts).for_each(|host| world.power_off(host));
        (0..hosts)
            .filter(|host| hosts == 2 || *host != failed)
            .for_each(|host| world.power_on(host, SECOND));
        assert_within(&mut world, 40 * SECOND, "no cold start", |w| {
            w.active_hosts("vip").len() == 1
        });
    }
}

#[test]
fn a_node_loses_its_vote_before_it_is_removed() {
    for hosts in [2, 3, 5] {
        let mut world = cluster(hosts);
        let (last, id) = (hosts - 1, world.hosts[hosts - 1].id);
        world.schedule(0, SimEvent::Client(ClientAction::Leave(last)));
        while !world.hosts[0].daemon.as_ref().unwrap().node.departed_peers().any(|it| it.0 == id) {
            world.run_for(MS / 20);
        }
        world.send_request(
            0,
            ClientAction::Admin,
            ClientRequest::Remove { node: world.name(last), keys: None },
        );
        let end = world.now + 5 * SECOND;
        while world.hosts[0].daemon.as_ref().unwrap().node.member(id).is_some() && world.now < end {
            world.run_for(MS / 20);
        }
        let node = &world.hosts[0].daemon.as_ref().unwrap().node;
        assert!(
            node.member(id).is_none() && !node.members().voters.contains(&id),
            "{}",
            log_tail(&world)
        );
    }
}

#[test]
fn a_node_that_is_absent_after_a_full_stop_is_fenced_before_anything_starts() {
    let mut world = cluster(3);
    stop_all(&mut world);
    world.hosts[2].run.services.active.insert("vip".into());
    (0..2).for_each(|host| world.start_daemon(host));
    world.run_for(15 * SECOND);
    assert_eq!(world.active_hosts("vip"), [2], "{}", log_tail(&world));
    assert_eq!(status_of(&world, 0).awaited_nodes, [world.name(2)]);
    assert_within(&mut world, 10 * SECOND, "n3 is not fenced", |w| w.hosts[2].boot.is_none());
    assert_within(&mut world, 5 * SECOND, "nothing starts", |w| w.active_hosts("vip").len() == 1);
    world.power_on(2, SECOND);
    world.run_for(30 * SECOND);
    assert_healthy(&world);
}

#[test]
fn an_absent_node_that_is_off_or_confirmed_delays_nothing() {
    for has_bmc in [true, false] {
        let mut world = cluster(3);
        stop_all(&mut world);
        world.power_off(2);
        world.hosts[2].bmc = if has_bmc { BmcBehaviour::Good } else { BmcBehaviour::Dead };
        (0..2).for_each(|host| world.start_daemon(host));
        world.run_for(6 * SECOND);
        if !has_bmc {
            assert!(
                world.active_hosts("vip").is_empty() && unblock(&mut world, 1),
                "{}",
                log_tail(&world)
            );
        }
        assert_within(&mut world, 5 * SECOND, "nothing starts", |w| {
            w.active_hosts("vip").len() == 1
        });
    }
}

#[test]
fn an_absent_node_that_cannot_be_fenced_rejoins_in_its_old_boot() {
    let mut world = cluster(3);
    stop_all(&mut world);
    world.hosts[2].bmc = BmcBehaviour::Dead;
    let since = world.now;
    (0..2).for_each(|host| world.start_daemon(host));
    world.run_for(60 * SECOND);
    assert!(world.active_hosts("vip").is_empty(), "{}", log_tail(&world));
    world.start_daemon(2);
    world.run_for(40 * SECOND);
    assert_healthy(&world);
    assert_eq!(power_losses(&world, since), 0);
}

#[test]
fn dc_deadtime_sets_the_wait_after_a_cold_start() {
    for (deadtime, boot_s, is_fenced) in [("2min", 60, false), ("5s", 15, true)] {
        let mut world = cluster(3);
        world.set_quorum_option("dc-deadtime", deadtime);
        world.run_for(SECOND);
        (0..3).for_each(|host| world.power_off(host));
        [1, 1, boot_s]
            .into_iter()
            .enumerate()
            .for_each(|(host, time)| world.power_on(host, time * SECOND));
        world.run_for(70 * SECOND);
        assert_eq!(world.hosts[2].boot.is_none(), is_fenced, "{}", log_tail(&world));
        sole_host(&world, "vip");
    }
}

#[test]
fn with_the_policy_fence_an_idle_node_without_quorum_is_reset() {
    for policy in ["stop", "fence"] {
        let mut world = settled_world(ClusterSetup {
            watchdog_s: Some(10),
            no_quorum: Some(policy),
            ..vip_setup(3)
        });
        world.hosts.iter_mut().for_each(|host| host.bmc = BmcBehaviour::Dead);
        let (idle, since) = ((sole_host(&world, "vip") + 1) % 3, world.now);
        set_isolated(&mut world, idle, true);
        world.run_for(16 * SECOND);
        assert_eq!(
            power_losses(&world, since),
            usize::from(policy == "fence"),
            "{}",
            log_tail(&world)
        );
    }
}

#[test]
fn a_sole_voter_is_answered_by_a_node_that_was_down_when_it_joined() {
    let mut world = cluster(3);
    shut_down(&mut world, 2);
    world.schedule(0, SimEvent::Client(ClientAction::Remove(2)));
    assert_within(&mut world, 5 * SECOND, "n3 is not removed", |w| !w.hosts[2].disk.provisioned);
    shut_down(&mut world, 1);
    assert!(!world.hosts[2].disk.provisioned, "n3 has joined too early");
    world.run_for(40 * SECOND);
    shut_down(&mut world, 0);
    world.power_off(2);
    world.power_on(2, SECOND);
    (0..2).for_each(|host| world.start_daemon(host));
    world.run_for(40 * SECOND);
    assert_healthy(&world);
}
