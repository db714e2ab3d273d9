//! Changing the failure detection time of a running cluster. Shorter outages have no effect, and everything else works
//! as before.

use std::time::Duration;

use rota_engine::ClientRequest;
use rota_sim::client::ClientAction;
use rota_sim::clock::{MS, SECOND, Time};
use rota_sim::resources::{ResourceKind, ResourceSpec};
use rota_sim::setup::ClusterSetup;
use rota_sim::world::{SimEvent, World};

use crate::common::{
    assert_healthy, assert_within, log_tail, power_losses, settled_world, sole_host,
};

fn cluster(hosts: usize, links: usize) -> World {
    let specs = ["vip", "db"].map(|id| ResourceSpec::new(id, ResourceKind::Single)).into();
    settled_world(ClusterSetup { hosts, links, ..ClusterSetup::from_resources(specs, Vec::new()) })
}

fn request_detection_time(world: &mut World, time: Time) {
    let by = world.leaders()[0].0;
    world.send_request(
        by,
        ClientAction::Change,
        ClientRequest::DetectionTime(Some(Duration::from_nanos(time))),
    );
}

fn with_detection_time(mut world: World, time: Time) -> World {
    request_detection_time(&mut world, time);
    world.run_for(SECOND);
    world
}

fn isolate(world: &mut World, host: usize, cut: bool) {
    for other in (0..world.hosts.len()).filter(|other| *other != host) {
        world.net.cut(host, other, cut);
        world.net.cut(other, host, cut);
    }
}

/// Asserts that no node was lost and no resource was stopped.
#[track_caller]
fn assert_undisturbed(world: &World, since: Time) {
    assert_healthy(world);
    let is_harm = |line: &str| {
        ["_stop_0", "PeerLost", "loses its power"].iter().any(|harm| line.contains(harm))
    };
    let harm = world.story.iter().find(|(at, line)| *at > since && is_harm(line));
    assert_eq!(harm, None, "{}", log_tail(world));
}

#[test]
fn a_pause_or_partition_within_the_detection_time_stops_nothing() {
    for hosts in [2, 3] {
        let mut world = with_detection_time(cluster(hosts, 1), 30 * SECOND);
        let since = world.now;
        for host in 0..hosts {
            world.pause(host, 25 * SECOND);
            world.run_for(40 * SECOND);
            assert_undisturbed(&world, since);
            isolate(&mut world, host, true);
            world.run_for(25 * SECOND);
            isolate(&mut world, host, false);
            world.run_for(15 * SECOND);
            assert_undisturbed(&world, since);
        }
    }
}

#[test]
fn a_hung_host_is_replaced_after_the_detection_time_and_not_before() {
    for (hosts, time) in [(3, 200 * MS), (3, 10 * SECOND), (2, 200 * MS), (2, 20 * SECOND)] {
        let mut world = with_detection_time(cluster(hosts, 1), time);
        world.planning_max = 10 * MS;
        for _ in 0..2 {
            let (host, since) = (sole_host(&world, "vip"), world.now);
            world.pause(host, 60 * SECOND);
            world.run_for(time - 100 * MS);
            assert_eq!(world.active_hosts("vip"), [host], "{}", log_tail(&world));
            assert_within(
                &mut world,
                if hosts == 2 { 18 } else { 2 } * SECOND,
                "nothing is recovered",
                |w| w.active_hosts("vip").iter().any(|it| *it != host),
            );
            world.run_for(70 * SECOND);
            assert_healthy(&world);
            assert_eq!(power_losses(&world, since), 1, "{}", log_tail(&world));
        }
    }
}

#[test]
fn one_of_two_split_nodes_continues_and_stops_nothing() {
    let mut world = with_detection_time(cluster(2, 1), 20 * SECOND);
    let since = world.now;
    isolate(&mut world, 0, true);
    world.run_for(40 * SECOND);
    assert_eq!(power_losses(&world, since), 1, "{}", log_tail(&world));
    assert_eq!(sole_host(&world, "vip"), sole_host(&world, "db"));
    assert!(!world.story.iter().any(|(at, line)| *at > since && line.contains("_stop_0")));
}

/// It counts as reachable long after its power-off, which must not make its BMC look miswired.
#[test]
fn the_fencing_of_a_live_host_is_confirmed_despite_a_long_detection_time() {
    let mut world = with_detection_time(cluster(3, 1), 30 * SECOND);
    let by = world.leaders()[0].0;
    let (host, since) = ((by + 1) % 3, world.now);
    world.schedule(0, SimEvent::Client(ClientAction::Fence(host)));
    assert_within(&mut world, 5 * SECOND, "no proof", |world| world.checks.fenced > 0);
    world.run_for(120 * SECOND);
    assert_healthy(&world);
    assert_eq!(power_losses(&world, since), 1, "{}", log_tail(&world));
}

#[test]
fn link_failover_is_not_delayed_by_a_long_detection_time() {
    let mut world = with_detection_time(cluster(3, 2), 30 * SECOND);
    let (since, leaders) = (world.now, world.leaders());
    for (from, to) in (0..3).flat_map(|from| (0..3).map(move |to| (from, to))) {
        world.net.path(0, from, to).cut = true;
    }
    world.run_for(60 * SECOND);
    assert_undisturbed(&world, since);
    assert_eq!(world.leaders(), leaders);
}

#[test]
fn nodes_interoperate_while_the_detection_time_alternates_between_its_limits() {
    let mut world = cluster(3, 1);
    let since = world.now;
    for round in 0..40 {
        // One node applies the change late.
        world.hang(round % 3, 700 * MS);
        request_detection_time(&mut world, [30 * SECOND, 200 * MS][round % 2]);
        world.run_for(2 * SECOND);
    }
    assert_undisturbed(&world, since);
}

#[test]
fn an_offline_node_adopts_the_detection_time_when_it_returns() {
    let mut world = cluster(3, 1);
    let away = (world.leaders()[0].0 + 1) % 3;
    world.schedule(0, SimEvent::Client(ClientAction::Leave(away)));
    assert_within(&mut world, 20 * SECOND, "it stays", |world| world.hosts[away].departed);
    let mut world = with_detection_time(world, 10 * SECOND);
    world.start_daemon(away);
    world.run_for(30 * SECOND);
    let since = world.now;
    world.pause((away + 1) % 3, 8 * SECOND);
    world.run_for(20 * SECOND);
    assert_undisturbed(&world, since);
}

/// Otherwise 'rota cluster stop' would fail although the node leaves.
#[test]
fn a_shutdown_request_without_quorum_is_acknowledged() {
    for has_booted in [true, false] {
        let mut world = with_detection_time(cluster(3, 1), 10 * SECOND);
        (usize::from(!has_booted)..3).for_each(|host| world.power_off(host));
        world.power_on(0, SECOND);
        world.run_for(if has_booted { 2 * SECOND } else { 100 * MS });
        world.schedule(0, SimEvent::Client(ClientAction::Leave(0)));
        assert_within(&mut world, 20 * SECOND, "it stays", |world| world.hosts[0].departed);
        assert!(
            world.client.done.contains(&ClientAction::Leave(0)),
            "{has_booted}: {}",
            log_tail(&world)
        );
    }
}

/// An isolated node keeps its services for the old time.
#[test]
fn without_fencing_a_shorter_time_is_refused_while_a_node_is_unreachable() {
    let specs = vec![ResourceSpec::new("vip", ResourceKind::Single)];
    let world = settled_world(ClusterSetup {
        hosts: 3,
        fences: false,
        ..ClusterSetup::from_resources(specs, Vec::new())
    });
    let mut world = with_detection_time(world, 30 * SECOND);
    let host = (world.leaders()[0].0 + 1) % 3;
    isolate(&mut world, host, true);
    world.run_for(3 * SECOND);
    let mut world = with_detection_time(world, SECOND);
    let refused = world.client.refused.pop().map(|(_, why)| why);
    assert!(refused.is_some_and(|why| why.contains("could run twice")), "{}", log_tail(&world));
    isolate(&mut world, host, false);
    world.run_for(3 * SECOND);
    let world = with_detection_time(world, SECOND);
    assert_eq!(world.client.refused, []);
}

#[test]
fn a_stall_within_the_detection_time_stops_nothing() {
    let mut world = with_detection_time(cluster(3, 1), 5 * SECOND);
    let since = world.now;
    for is_dc_stalled in [true, false] {
        let dc = world.leaders()[0].0;
        (0..3)
            .filter(|host| (*host == dc) == is_dc_stalled)
            .for_each(|host| world.hang(host, 4_500 * MS));
        world.run_for(20 * SECOND);
        assert_undisturbed(&world, since);
    }
}
