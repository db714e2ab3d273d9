//! Short disturbances at the default settings cause no power-off and no stop.

use std::time::Duration;

use rota_sim::clock::{MS, SECOND};
use rota_sim::run::RunOptions;
use rota_sim::setup::ClusterSetup;
use rota_sim::world::World;
use rota_sim::{Blip, BlipRun, run_with_blips};

use crate::common::{assert_healthy, log_tail, settled_world, vip_setup};
use crate::remotes::{cluster_with, two_hosts};

fn blips_of(host: usize, hosts: usize) -> [Blip; 5] {
    let other = (host + 1) % hosts;
    [
        Blip::Drop(host),
        Blip::DropIncoming(host),
        Blip::DropOutgoing(host),
        Blip::Partial(host, other),
        Blip::Pause(host),
    ]
}

fn clusters() -> impl Iterator<Item = World> {
    let sizes = [(2, 1), (2, 2), (3, 1), (3, 2), (5, 1), (5, 2)].into_iter();
    sizes.map(|(hosts, links)| settled_world(ClusterSetup { links, ..vip_setup(hosts) }))
}

#[test]
fn a_blip_of_any_member_does_no_harm() {
    for mut world in clusters() {
        let hosts = world.hosts.len();
        for blip in (0..hosts.min(3)).flat_map(|host| blips_of(host, hosts)) {
            for duration in [600 * MS, 6 * SECOND] {
                world.ride_out(blip, duration);
                assert_healthy(&world);
            }
        }
    }
}

#[test]
fn a_disturbance_of_the_whole_network_does_no_harm() {
    for mut world in clusters() {
        for blip in [
            Blip::AllApart,
            Blip::RollingDrops,
            Blip::Loss,
            Blip::Delay,
            Blip::Flap(0, SECOND),
            Blip::MtuBlackHole(0),
        ] {
            world.ride_out(blip, if blip.silences_a_host() { 6 * SECOND } else { 20 * SECOND });
            assert_healthy(&world);
        }
    }
}

#[test]
fn a_blip_of_a_remote_node_does_no_harm() {
    let mut world = cluster_with(two_hosts(), true);
    for blip in [Blip::RemoteDrop(0), Blip::RemotePause(0), Blip::AllApart] {
        world.ride_out(blip, 6 * SECOND);
        assert_healthy(&world);
    }
}

#[test]
fn no_watchdog_resets_a_host_for_a_blip() {
    for (hosts, wait_s) in [(2, 10), (3, 10), (3, 30)] {
        let mut world =
            settled_world(ClusterSetup { watchdog_s: Some(wait_s), ..vip_setup(hosts) });
        for blip in (0..hosts).flat_map(|host| blips_of(host, hosts)).chain([Blip::AllApart]) {
            world.ride_out(blip, 6 * SECOND);
            assert_healthy(&world);
        }
    }
}

#[test]
fn the_raft_log_records_the_interruptions_that_were_ridden_out() {
    let mut world = settled_world(vip_setup(3));
    let host = (world.leaders()[0].0 + 1) % 3;
    world.ride_out(Blip::Pause(host), 3 * SECOND);
    world.ride_out(Blip::Pause(host), SECOND);
    (0..3).for_each(|host| world.power_off(host));
    (0..3).for_each(|host| world.power_on(host, SECOND));
    world.run_for(30 * SECOND);
    let state = world.hosts[0].daemon.as_ref().unwrap().node.state();
    let records: Vec<_> =
        state.interruptions().map(|(name, it)| (name.clone(), it.count)).collect();
    assert_eq!(records, [(world.name(host), 2)], "{}", log_tail(&world));
}

#[test]
fn fixed_seeds_ride_out_random_blips() {
    for (seed, hosts, has_remotes) in [(1, 2, false), (2, 3, false), (3, 5, false), (4, 3, true)] {
        let setup = Some(ClusterSetup { hosts, ..ClusterSetup::from_seed(seed) });
        let options = RunOptions { setup, ..RunOptions::new(seed, 6) };
        let outcome = run_with_blips(&options, BlipRun { has_remotes, ..BlipRun::default() });
        assert!(outcome.violation.is_none(), "seed {seed}:\n{}", outcome.log_tail(120));
    }
}

#[test]
fn without_the_grace_period_the_checker_finds_harm() {
    let short =
        RunOptions { detection_time: Some(Duration::from_millis(400)), ..RunOptions::new(2, 6) };
    let violation = run_with_blips(&short, BlipRun::default()).violation;
    assert!(violation.as_ref().is_some_and(|it| it.what.contains("did harm")), "{violation:?}");
}
