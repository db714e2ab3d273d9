//! One of two nodes restarts or boots without the other.

use rota_sim::bmc::BmcBehaviour;
use rota_sim::client::ClientAction;
use rota_sim::clock::{MS, SECOND};
use rota_sim::world::{SimEvent, World};

use crate::common::{
    assert_healthy, assert_no_violation, assert_within, log_tail, power_losses, set_isolated,
    settled_world, shut_down, sole_host, unblock, vip_setup,
};

fn set_bmcs(world: &mut World, behaviour: BmcBehaviour) {
    world.hosts.iter_mut().for_each(|host| host.bmc = behaviour);
}

#[test]
fn a_survivor_that_restarts_while_it_fences_keeps_its_service_and_takes_over() {
    for (is_peer_off, restarts) in [(true, 1), (false, 1), (true, 3)] {
        let mut world = settled_world(vip_setup(2));
        let survivor = sole_host(&world, "vip");
        world.hosts[1 - survivor].bmc = BmcBehaviour::Dead;
        if is_peer_off {
            world.power_off(1 - survivor)
        } else {
            world.pause(1 - survivor, 600 * SECOND)
        }
        for _ in 0..restarts {
            world.run_for(5 * SECOND);
            world.crash(survivor, 100 * MS);
        }
        assert!(
            !world.run_until_true(10 * SECOND, |w| w.active_hosts("vip").is_empty()),
            "{}",
            log_tail(&world)
        );
        set_bmcs(&mut world, BmcBehaviour::Good);
        let is_quorate = |w: &World| w.hosts[survivor].daemon.as_ref().unwrap().node.is_quorate();
        assert_within(&mut world, 120 * SECOND, "the survivor does not take over", is_quorate);
    }
}

#[test]
fn a_restart_during_a_split_never_makes_both_nodes_fence() {
    for (restarted, delay_ms) in
        [0, 1].into_iter().flat_map(|host| [0, 700, 1_400, 5_000].map(|it| (host, it)))
    {
        let mut world = settled_world(vip_setup(2));
        let since = world.now;
        set_isolated(&mut world, 0, true);
        world.run_for(delay_ms * MS);
        world.crash(restarted, 100 * MS);
        world.run_for(30 * SECOND);
        assert_no_violation(&world);
        assert_eq!(power_losses(&world, since), 1, "{}", log_tail(&world));
        sole_host(&world, "vip");
    }
}

#[test]
fn a_node_that_has_left_does_not_fence_the_peer_that_continued() {
    let mut world = settled_world(vip_setup(2));
    shut_down(&mut world, 0);
    let since = world.now;
    set_isolated(&mut world, 0, true);
    world.start_daemon(0);
    world.run_for(20 * SECOND);
    world.crash(0, 100 * MS);
    world.run_for(20 * SECOND);
    assert_no_violation(&world);
    assert_eq!((power_losses(&world, since), world.active_hosts("vip")), (0, vec![1]));
    world.power_off(1);
    world.run_for(20 * SECOND);
    assert!(world.active_hosts("vip").is_empty(), "{}", log_tail(&world));
}

#[test]
fn an_unblocked_node_starts_and_its_peer_rejoins() {
    for (booted, is_stopped_first) in [(0, false), (1, false), (0, true)] {
        let mut world = settled_world(vip_setup(2));
        if is_stopped_first {
            (0..2).for_each(|host| world.schedule(0, SimEvent::Client(ClientAction::Leave(host))));
            world.run_for(10 * SECOND);
        }
        (0..2).for_each(|host| world.power_off(host));
        world.power_on(booted, SECOND);
        world.run_for(10 * SECOND);
        assert!(
            world.active_hosts("vip").is_empty() && unblock(&mut world, booted),
            "{}",
            log_tail(&world)
        );
        assert_within(&mut world, 5 * SECOND, "nothing starts", |w| {
            w.active_hosts("vip") == [booted]
        });
        world.run_for(30 * SECOND);
        assert!(world.hosts[1 - booted].boot.is_none(), "the confirmed node was powered on");
        world.power_on(1 - booted, SECOND);
        world.run_for(30 * SECOND);
        assert_healthy(&world);
        assert!(!unblock(&mut world, booted));
    }
}

#[test]
fn a_peer_with_newer_entries_sets_its_log_aside_after_an_unblock() {
    let mut world = settled_world(vip_setup(2));
    shut_down(&mut world, 0);
    for _ in 0..3 {
        world.crash(1, 100 * MS);
        world.run_for(5 * SECOND);
    }
    (0..2).for_each(|host| world.power_off(host));
    world.power_on(0, SECOND);
    world.run_for(10 * SECOND);
    assert!(unblock(&mut world, 0));
    let mut fatal = None;
    for step in 0..3_000 {
        if step == 1_000 {
            world.power_on(1, SECOND);
        }
        world.run_for(10 * MS);
        assert!(world.leaders().iter().all(|it| it.0 == 0), "{}", log_tail(&world));
        // The checkers rightly object to the lost entries.
        fatal = fatal.or(world.violation.take().filter(|it| it.what.contains("cannot go on")));
    }
    assert!(
        fatal.is_some_and(|it| it.what.starts_with("n2") && it.what.contains("Diverged")),
        "{}",
        log_tail(&world)
    );
    assert_eq!(world.active_hosts("vip"), [0]);
}

#[test]
fn a_node_whose_peer_boots_without_a_log_continues_when_it_is_unblocked() {
    let mut world = settled_world(vip_setup(2));
    (0..2).for_each(|host| world.power_off(host));
    world.hosts[1].disk.log.wipe(9_000_000);
    (0..2).for_each(|host| world.power_on(host, SECOND));
    world.run_for(30 * SECOND);
    let since = world.now;
    assert!(world.active_hosts("vip").is_empty() && unblock(&mut world, 0), "{}", log_tail(&world));
    world.run_for(40 * SECOND);
    assert_healthy(&world);
    assert_eq!(power_losses(&world, since), 0);
}
