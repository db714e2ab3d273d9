//! A pair with a tie-breaker and watchdogs, and without BMCs.

use rota_engine::Submission;
use rota_sim::bmc::BmcBehaviour;
use rota_sim::client::ClientAction;
use rota_sim::clock::{MS, SECOND};
use rota_sim::setup::ClusterSetup;
use rota_sim::world::{SimEvent, World};

use crate::common::{
    GRACE, assert_healthy, assert_no_violation, assert_within, log_tail, power_losses,
    set_isolated, settled_world, shut_down, sole_host, status_of, unblock, vip_setup,
};

fn pair() -> World {
    let mut world = settled_world(ClusterSetup { watchdog_s: Some(10), ..vip_setup(2) });
    world.hosts.iter_mut().for_each(|host| host.bmc = BmcBehaviour::Dead);
    world.add_tie_breaker();
    assert!(world.hosts.iter().all(|host| host.run.dog.is_some()), "{}", log_tail(&world));
    world
}

fn quorate_hosts(world: &World) -> Vec<usize> {
    (0..2)
        .filter(|host| world.hosts[*host].daemon.as_ref().is_some_and(|it| it.node.is_quorate()))
        .collect()
}

#[test]
fn slow_each_of_twenty_splits_leaves_one_survivor() {
    let mut world = pair();
    for split in 0..20 {
        world.net.cut(split % 2, 1 - split % 2, true);
        world.run_for(split as u64 * 60 * MS);
        set_isolated(&mut world, 0, true);
        world.run_for(GRACE + 43 * SECOND);
        assert_no_violation(&world);
        assert_eq!(quorate_hosts(&world), [sole_host(&world, "vip")], "{}", log_tail(&world));
        world.net.heal();
        world.run_for(90 * SECOND);
        assert_healthy(&world);
    }
}

#[test]
fn either_node_survives_the_power_cut_of_the_other() {
    for failed in [0, 1] {
        let mut world = pair();
        let since = world.now;
        world.power_off(failed);
        world.run_for(GRACE + 33 * SECOND);
        assert_no_violation(&world);
        assert_eq!(
            (world.active_hosts("vip"), power_losses(&world, since)),
            (vec![1 - failed], 1),
            "{}",
            log_tail(&world)
        );
    }
}

#[test]
fn an_outdated_node_that_boots_alone_waits_and_a_current_one_starts() {
    let mut world = pair();
    world.power_off(0);
    world.run_for(GRACE + 33 * SECOND);
    world.power_off(1);
    world.power_on(0, SECOND);
    world.run_for(60 * SECOND);
    assert!(quorate_hosts(&world).is_empty(), "{}", log_tail(&world));
    assert!(
        status_of(&world, 0).warnings.iter().any(|it| it.contains("the peer has continued alone"))
    );
    world.power_off(0);
    world.power_on(1, SECOND);
    assert_within(&mut world, 10 * SECOND, "n2 does not start", |w| w.active_hosts("vip") == [1]);
    world.power_on(0, SECOND);
    world.run_for(30 * SECOND);
    assert_healthy(&world);

    (0..2).for_each(|host| world.power_off(host));
    world.power_on(0, SECOND);
    assert_within(&mut world, 65 * SECOND, "n1 does not start", |w| w.active_hosts("vip") == [0]);
}

#[test]
fn a_node_that_was_restored_from_an_old_disk_does_not_win() {
    let mut world = pair();
    let backup = world.hosts[0].disk.log.backup();
    world.schedule(0, SimEvent::Client(ClientAction::Change));
    world.run_for(10 * SECOND);
    (0..2).for_each(|host| world.power_off(host));
    world.hosts[0].disk.log = backup;
    world.power_on(0, SECOND);
    world.run_for(60 * SECOND);
    assert!(
        status_of(&world, 0).warnings.iter().any(|it| it.contains("lacks committed changes")),
        "{}",
        log_tail(&world)
    );
}

#[test]
fn a_lost_or_wiped_tie_breaker_stops_nothing_and_grants_nothing() {
    for is_wiped in [false, true] {
        let mut world = pair();
        let (holder, since) = (sole_host(&world, "vip"), world.now);
        if is_wiped {
            world.tie_breaker.records = None;
        } else {
            world.tie_breaker.cut_off.extend([0, 1]);
        }
        world.run_for(20 * SECOND);
        world.crash(holder, 100 * MS);
        assert!(
            !world.run_until_true(40 * SECOND, |w| w.active_hosts("vip") != [holder]),
            "{}",
            log_tail(&world)
        );
        assert_eq!(power_losses(&world, since), 0);
        assert_eq!(
            status_of(&world, 0)
                .warnings
                .iter()
                .filter(|it| it.contains("cannot use the tie-breaker"))
                .count(),
            2
        );

        // Working BMCs are no substitute.
        world.hosts.iter_mut().for_each(|host| host.bmc = BmcBehaviour::Good);
        world.power_off(holder);
        world.run_for(60 * SECOND);
        assert!(
            quorate_hosts(&world).is_empty() && unblock(&mut world, 1 - holder),
            "{}",
            log_tail(&world)
        );
        assert_within(&mut world, 5 * SECOND, "nothing starts", |w| {
            w.active_hosts("vip") == [1 - holder]
        });
    }
}

#[test]
fn stops_and_restarts_reset_no_node() {
    let mut world = pair();
    world.hosts.iter_mut().for_each(|host| host.bmc = BmcBehaviour::Good);
    let since = world.now;
    for host in [0, 1] {
        shut_down(&mut world, host);
        world.run_for(10 * SECOND);
        world.tie_breaker.cut_off.insert(1 - host);
        world.crash(1 - host, 100 * MS);
        assert!(
            !world.run_until_true(20 * SECOND, |w| w.active_hosts("vip") != [1 - host]),
            "{}",
            log_tail(&world)
        );
        world.tie_breaker.cut_off.clear();
        world.start_daemon(host);
        world.run_for(30 * SECOND);
        assert_healthy(&world);
    }
    assert_eq!(power_losses(&world, since), 0);
}

#[test]
fn slow_a_split_during_the_removal_of_the_tie_breaker_lets_at_most_one_node_continue() {
    for delay_us in (0..12_000).step_by(750) {
        let mut world = settled_world(vip_setup(2));
        world.add_tie_breaker();
        world.send_extended_request(
            0,
            ClientAction::Admin,
            Submission::by_user(rota_engine::ClientRequest::QuorumDevice(None), "admin".into()),
        );
        world.run_for(delay_us * MS / 1_000);
        let since = world.now;
        set_isolated(&mut world, 0, true);
        world.run_for(30 * SECOND);
        assert_no_violation(&world);
        let continued = world
            .story
            .iter()
            .filter(|(at, line)| *at >= since && line.contains("is the only voter"));
        assert!(continued.count() <= 1, "{}", log_tail(&world));
    }
}
