//! What ends the wait for a suspect node, at the default settings.

use rota_engine::{Input, ObservedPowerStatus};
use rota_sim::Blip;
use rota_sim::bmc::BmcBehaviour;
use rota_sim::clock::{MS, SECOND, Time};
use rota_sim::remotes::FENCE_DEVICE_ID;
use rota_sim::world::World;

use crate::common::{
    add_constraints, assert_healthy, assert_within, log_tail, power_losses, set_isolated,
    settled_world, sole_host, vip_setup,
};
use crate::remotes::{cluster_with, two_hosts};

/// A cluster whose address is on the DC or on another member, and that host.
pub fn cluster(hosts: usize, is_on_dc: bool) -> (World, usize) {
    let mut world = settled_world(vip_setup(hosts));
    world.planning_max = 10 * MS;
    let holder = (world.leaders()[0].0 + usize::from(!is_on_dc)) % hosts;
    let node = world.name(holder);
    add_constraints(
        &mut world,
        &format!("<rsc_location id='at' rsc='vip' node='{node}' score='INFINITY'/>"),
    );
    world.run_for(10 * SECOND);
    assert_eq!(sole_host(&world, "vip"), holder);
    (world, holder)
}

/// The time until a node is fenced.
#[track_caller]
pub fn time_to_fencing(world: &mut World) -> Time {
    let (since, fenced) = (world.now, world.checks.fenced);
    assert_within(world, 30 * SECOND, "no node was fenced", |it| it.checks.fenced > fenced);
    world.now - since
}

fn status_queries(world: &World, since: Time) -> usize {
    world
        .story
        .iter()
        .filter(|(at, line)| *at >= since && line.contains("is told 'status'"))
        .count()
}

#[test]
fn a_host_that_its_bmc_reports_as_off_is_fenced_without_the_grace_period() {
    for (hosts, is_on_dc) in [2, 3, 5].into_iter().flat_map(|hosts| [(hosts, false), (hosts, true)])
    {
        let (mut world, holder) = cluster(hosts, is_on_dc);
        world.power_off(holder);
        assert!(
            time_to_fencing(&mut world) < 1_500 * MS,
            "{hosts} {is_on_dc}\n{}",
            log_tail(&world)
        );
    }
}

#[test]
fn evidence_counts_on_daemons_that_have_just_restarted() {
    let (mut world, dc) = cluster(3, true);
    for follower in [(dc + 1) % 3, (dc + 2) % 3] {
        world.crash(follower, 100 * MS);
        world.run_for(2 * SECOND);
    }
    world.power_off(dc);
    assert!(time_to_fencing(&mut world) < 1_500 * MS, "{}", log_tail(&world));
}

#[test]
fn a_power_cut_soon_after_the_last_one_is_noticed_as_fast() {
    let (mut world, holder) = cluster(3, false);
    for _ in 0..2 {
        world.power_off(holder);
        assert!(time_to_fencing(&mut world) < 1_500 * MS, "{}", log_tail(&world));
        world.power_on(holder, SECOND);
        world.run_for(2 * SECOND);
    }
}

#[test]
fn a_daemon_that_has_just_started_does_not_wait_for_a_dc_that_shuts_down() {
    for hosts in [2, 3] {
        let (mut world, dc) = cluster(hosts, true);
        for follower in (0..hosts).filter(|host| *host != dc) {
            world.crash(follower, 100 * MS);
            world.run_for(SECOND);
        }
        crate::common::shut_down(&mut world, dc);
        let is_removed = |it: &World| {
            let peer = it.hosts[(dc + 1) % hosts].daemon.as_ref().unwrap();
            !peer.node.state().view.members.contains_key(&it.hosts[dc].id)
        };
        assert_within(&mut world, SECOND, "the DC stays a member", is_removed);
    }
}

#[test]
fn a_hung_or_isolated_host_is_fenced_when_the_detection_time_has_passed() {
    for (is_hung, is_on_dc) in [(true, true), (true, false), (false, true), (false, false)] {
        let (mut world, holder) = cluster(3, is_on_dc);
        if is_hung {
            world.pause(holder, 60 * SECOND);
        } else {
            set_isolated(&mut world, holder, true);
        }
        let time = time_to_fencing(&mut world);
        assert!((7_900 * MS..9 * SECOND).contains(&time), "{time}\n{}", log_tail(&world));
    }
}

#[test]
fn a_reboot_ends_the_grace_period() {
    let (mut world, holder) = cluster(3, false);
    world.hosts[holder].bmc = BmcBehaviour::Dead;
    world.power_off(holder);
    world.power_on(holder, 2 * SECOND);
    assert_within(&mut world, 5 * SECOND, "the address was not recovered", |it| {
        it.active_hosts("vip").len() == 1
    });
}

#[test]
fn a_last_message_ends_the_grace_period_and_does_not_replace_fencing() {
    let (mut world, holder) = cluster(3, false);
    let (node, boot, since) =
        (world.hosts[holder].id, world.hosts[holder].boot.unwrap(), world.now);
    world.crash(holder, 600 * SECOND);
    for peer in (0..3).filter(|peer| *peer != holder) {
        world.push_input(peer, Input::LastMessage { node, boot });
    }
    assert!(time_to_fencing(&mut world) < 1_500 * MS, "{}", log_tail(&world));
    assert_eq!(power_losses(&world, since), 1);
}

#[test]
fn a_last_message_that_heartbeats_follow_is_no_evidence() {
    let (mut world, holder) = cluster(3, false);
    let (node, boot) = (world.hosts[holder].id, world.hosts[holder].boot.unwrap());
    for peer in (0..3).filter(|peer| *peer != holder) {
        world.push_input(peer, Input::LastMessage { node, boot });
    }
    world.run_for(2 * SECOND);
    world.ride_out(Blip::Drop(holder), 6 * SECOND);
    assert_healthy(&world);
}

#[test]
fn off_from_a_bmc_that_never_reported_on_is_no_evidence() {
    for hosts in [2, 3] {
        let mut world = World::new(7, vip_setup(hosts));
        (0..hosts).for_each(|host| world.report_as_off(host, Time::MAX, true));
        world.bootstrap();
        world.run_for(60 * SECOND);
        for host in 0..hosts {
            world.ride_out(Blip::Drop(host), 6 * SECOND);
            assert_healthy(&world);
        }
    }
}

#[test]
fn a_faulty_bmc_harms_no_blip_and_its_query_delays_no_fencing() {
    for behaviour in [BmcBehaviour::Dead, BmcBehaviour::Refusing, BmcBehaviour::Slow] {
        let (mut world, holder) = cluster(3, false);
        world.hosts[holder].bmc = behaviour;
        world.ride_out(Blip::Drop(holder), 6 * SECOND);
        world.run_for(120 * SECOND);
        world.pause(holder, 60 * SECOND);
        world.run_for(2 * SECOND);
        world.hosts[holder].bmc = BmcBehaviour::Good;
        assert!(time_to_fencing(&mut world) < 7 * SECOND, "{behaviour:?}\n{}", log_tail(&world));
    }
}

#[test]
fn a_power_loss_that_the_bmc_reports_late_does_not_wait_for_the_next_periodic_query() {
    let (mut world, holder) = cluster(3, false);
    world.pause(holder, 60 * SECOND);
    world.run_for(SECOND);
    world.power_off(holder);
    assert!(time_to_fencing(&mut world) < 2 * SECOND, "{}", log_tail(&world));
}

#[test]
fn a_flapping_link_causes_few_queries() {
    let (mut world, holder) = cluster(3, false);
    let since = world.now;
    world.ride_out(Blip::Flap(holder, 600 * MS), 30 * SECOND);
    assert_healthy(&world);
    assert!((1..=7).contains(&status_queries(&world, since)), "{}", log_tail(&world));
}

#[test]
fn a_node_that_returns_before_its_power_off_is_sent_is_not_fenced() {
    for hosts in [2, 3] {
        let (mut world, holder) = cluster(hosts, false);
        world.edit_primitive(&format!("fence-{}", world.name(holder)), |device| {
            let mut delay = device.parameters[0].pairs[0].clone();
            delay.id = Some(format!("{}-delay", device.id).into());
            (delay.name, delay.value) = (Some("pcmk_delay_base".into()), Some("10s".into()));
            device.parameters[0].pairs.push(delay);
        });
        world.run_for(5 * SECOND);
        let since = world.now;
        world.pause(holder, 11 * SECOND);
        world.run_for(60 * SECOND);
        assert_healthy(&world);
        assert_eq!(power_losses(&world, since), 0, "{}", log_tail(&world));
    }
}

#[test]
fn a_lasting_partial_partition_costs_the_node_without_resources() {
    for idle_offset in [1, 2] {
        let (mut world, holder) = cluster(3, idle_offset == 1);
        let (idle, since) = ((holder + 1) % 3, world.now);
        world.net.cut(holder, idle, true);
        world.net.cut(idle, holder, true);
        time_to_fencing(&mut world);
        assert!(
            world.hosts[idle].off_by_card || world.hosts[idle].on_since > since,
            "{}",
            log_tail(&world)
        );
        assert_eq!((sole_host(&world, "vip"), power_losses(&world, since)), (holder, 1));
    }
}

/// A cluster with remote hosts, in which a device check has reported r1 as on.
fn cluster_with_checked_remote() -> World {
    let mut world = cluster_with(two_hosts(), true);
    let check = ObservedPowerStatus {
        target: "r1".into(),
        device: FENCE_DEVICE_ID.into(),
        controls_wrong_host: false,
    };
    world.push_input(0, Input::PowerStatus(vec![check]));
    world.run_for(SECOND);
    world
}

#[test]
fn a_remote_node_that_was_reported_as_off_is_not_fenced_after_it_has_connected_again() {
    for boot_ms in (20..=200).step_by(20) {
        let mut world = cluster_with_checked_remote();
        world.power_off_remote(0);
        assert_within(&mut world, 5 * SECOND, "r1 was not fenced", |it| it.remotes.fenced == 1);
        world.power_on_remote(0, boot_ms * MS);
        // The new session begins before any check is answered.
        world.remotes.hosts[0].drops_checks = true;
        world.run_for(3 * SECOND);
        world.remotes.hosts[0].drops_checks = false;
        world.run_for(30 * SECOND);
        assert_eq!(world.remotes.fenced, 1, "{boot_ms} ms\n{}", log_tail(&world));
        assert_eq!(world.active_nodes("svc1"), ["r1".into()], "{}", log_tail(&world));
    }
}

#[test]
fn a_remote_node_that_its_bmc_reports_as_off_is_fenced_without_the_grace_period() {
    for (is_off, seconds) in [(true, 0..4), (false, 8..13)] {
        let mut world = cluster_with_checked_remote();
        if is_off {
            world.power_off_remote(0);
        } else {
            world.remotes.hosts[0].cut.fill(true);
        }
        let time = time_to_fencing(&mut world);
        assert!(seconds.contains(&(time / SECOND)), "{time}\n{}", log_tail(&world));
    }
}
