//! BMCs that report "off" early or wrongly, and watchdogs that fire late, at the default settings.

use rota_engine::level::{LATEST, RELEASE_0_5};
use rota_sim::Blip;
use rota_sim::bmc::BmcBehaviour;
use rota_sim::clock::{MS, SECOND, Time};
use rota_sim::firmware::WATCHDOG_DRIVERS;
use rota_sim::setup::ClusterSetup;
use rota_sim::world::World;

use crate::common::{
    assert_healthy, assert_no_violation, assert_within, log_tail, power_losses, set_isolated,
    sole_host, vip_setup,
};
use crate::suspicion::{cluster, time_to_fencing};

/// The number of hosts, and whether the address is on the DC.
const CLUSTERS: [(usize, bool); 4] = [(2, false), (2, true), (3, false), (3, true)];

#[track_caller]
fn assert_recovered(world: &mut World, holder: usize, within: Time) {
    let has_moved = |it: &World| it.active_hosts("vip").iter().any(|host| *host != holder);
    assert_within(world, within, "the address was not recovered", has_moved);
    assert!(!world.active_hosts("vip").contains(&holder), "{}", log_tail(world));
}

#[test]
fn an_early_off_confirms_no_fencing() {
    for ((hosts, is_on_dc), has_chassis) in
        CLUSTERS.into_iter().flat_map(|it| [(it, true), (it, false)])
    {
        let (mut world, holder) = cluster(hosts, is_on_dc);
        let firmware = &mut world.hosts[holder].firmware;
        (firmware.holds_button, firmware.has_chassis) = (true, has_chassis);
        world.pause(holder, 120 * SECOND);
        assert_recovered(&mut world, holder, 60 * SECOND);
    }
}

#[test]
fn a_bmc_that_restarts_and_then_reports_off_gets_no_host_fenced() {
    for (hosts, is_on_dc) in CLUSTERS {
        let (mut world, holder) = cluster(hosts, is_on_dc);
        let since = world.now;
        world.restart_bmc(holder, true);
        world.run_for(15 * SECOND);
        world.ride_out(Blip::Drop(holder), 3 * SECOND);
        assert_healthy(&world);
        assert_eq!(power_losses(&world, since), 0, "{}", log_tail(&world));

        // A monitor finds that the BMC is right again.
        world.run_for(130 * SECOND);
        world.power_off(holder);
        assert!(time_to_fencing(&mut world) < 1_500 * MS, "{}", log_tail(&world));
    }
}

#[test]
fn an_off_that_a_monitor_has_read_from_a_running_host_is_no_evidence() {
    for (hosts, is_on_dc) in CLUSTERS {
        let (mut world, holder) = cluster(hosts, is_on_dc);
        world.report_as_off(holder, Time::MAX, true);
        world.run_for(65 * SECOND);
        world.ride_out(Blip::Drop(holder), 6 * SECOND);
        assert_healthy(&world);

        // The BMC still executes a power-off, so a real failure is recovered.
        world.pause(holder, 120 * SECOND);
        assert_recovered(&mut world, holder, 60 * SECOND);
    }
}

#[test]
fn a_pair_whose_bmcs_both_report_off_keeps_its_turns() {
    let (mut world, holder) = cluster(2, false);
    (0..2).for_each(|host| world.report_as_off(host, Time::MAX, true));
    world.run_for(65 * SECOND);
    let since = world.now;
    set_isolated(&mut world, holder, true);
    time_to_fencing(&mut world);
    assert_eq!(power_losses(&world, since), 1, "{}", log_tail(&world));
}

#[test]
fn a_host_that_stays_off_is_fenced_when_its_bmc_returns() {
    for (hosts, is_on_dc) in CLUSTERS {
        let (mut world, holder) = cluster(hosts, is_on_dc);
        world.hosts[holder].bmc = BmcBehaviour::Dead;
        world.power_off(holder);
        world.run_for(90 * SECOND);
        world.hosts[holder].bmc = BmcBehaviour::Good;
        assert_recovered(&mut world, holder, 120 * SECOND);
    }
}

/// The daemon hangs, and is killed just before the watchdog fires, which restarts the countdown.
#[test]
fn recovery_waits_as_long_as_the_watchdog_driver_needs() {
    let [prompt, itco, unknown] = WATCHDOG_DRIVERS;
    let before_upgrade = RELEASE_0_5 - 1;
    for (driver, level, wait_s) in [
        (prompt, LATEST, 30),
        (itco, LATEST, 52),
        (unknown, LATEST, 52),
        (itco, before_upgrade, 52),
    ] {
        let mut world = World::new(7, ClusterSetup { watchdog_s: Some(30), ..vip_setup(3) });
        world
            .hosts
            .iter_mut()
            .for_each(|host| (host.firmware.watchdog, host.level) = (driver, level));
        world.bootstrap();
        world.run_for(60 * SECOND);
        let (holder, since) = (sole_host(&world, "vip"), world.now);
        world.hosts[holder].bmc = BmcBehaviour::Dead;
        set_isolated(&mut world, holder, true);
        world.hang(holder, 600 * SECOND);
        world.run_for(11 * SECOND * driver.1);
        world.crash(holder, 600 * SECOND);
        assert_recovered(&mut world, holder, 60 * SECOND);
        assert_no_violation(&world);
        let waited_s = (world.now - since) / SECOND - 8;
        assert!(
            (wait_s - 1..wait_s + 5).contains(&waited_s),
            "{driver:?} at {level}: {waited_s} s"
        );
    }
}

#[test]
fn a_bmc_that_restarts_while_it_holds_the_button_confirms_no_fencing() {
    for delay in [100 * MS, SECOND, 3 * SECOND] {
        let (mut world, holder) = cluster(3, false);
        world.hosts[holder].firmware.holds_button = true;
        world.pause(holder, 120 * SECOND);
        let is_pressed =
            |it: &World| it.story.iter().any(|(_, line)| line.contains("is told 'off'"));
        assert_within(&mut world, 20 * SECOND, "the host was not fenced", is_pressed);
        world.run_for(delay);
        world.restart_bmc(holder, true);
        assert_recovered(&mut world, holder, 60 * SECOND);
        assert_no_violation(&world);
    }
}

/// Waiting for its turn would take the survivor up to 40 s.
#[test]
fn a_slow_off_still_ends_a_fence_race() {
    for is_on_dc in [false, true] {
        let (mut world, holder) = cluster(2, is_on_dc);
        world.hosts[holder].firmware.has_chassis = false;
        world.power_off(holder);
        assert_recovered(&mut world, holder, 24 * SECOND);
    }
}
