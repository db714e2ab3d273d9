//! Watchdog fencing. All BMCs are dead in these tests.

use rota_sim::admin::AdminAction;
use rota_sim::agents::AgentFault;
use rota_sim::bmc::BmcBehaviour;
use rota_sim::client::ClientAction;
use rota_sim::clock::{MS, SECOND};
use rota_sim::injected_bugs::InjectedBug;
use rota_sim::resources::{ResourceKind, ResourceSpec};
use rota_sim::setup::ClusterSetup;
use rota_sim::world::{SimEvent, World};

use crate::common::{
    GRACE, SIGN_OF_LIFE_EXTENSION, assert_healthy, assert_no_violation, assert_within, log_tail,
    power_losses, settled_world, sole_host,
};

const WATCHDOG_TIMEOUT_S: u32 = 30;

fn setup(hosts: usize) -> ClusterSetup {
    let specs = vec![ResourceSpec::new("vip", ResourceKind::Single)];
    ClusterSetup {
        hosts,
        watchdog_s: Some(WATCHDOG_TIMEOUT_S),
        ..ClusterSetup::from_resources(specs, Vec::new())
    }
}

/// A settled cluster, and the host of its virtual IP.
fn cluster(setup: ClusterSetup) -> (World, usize) {
    let mut world = settled_world(setup);
    world.hosts.iter_mut().for_each(|host| host.bmc = BmcBehaviour::Dead);
    let holder = sole_host(&world, "vip");
    (world, holder)
}

fn armed_watchdog_count(world: &World) -> usize {
    world.hosts.iter().filter(|host| host.run.dog.is_some()).count()
}

fn isolate(world: &mut World, host: usize) {
    for other in (0..world.hosts.len()).filter(|other| *other != host) {
        world.net.cut(host, other, true);
        world.net.cut(other, host, true);
    }
}

/// Asserts that the virtual IP moves, but not before the watchdog timeout.
#[track_caller]
fn assert_moves_after_timeout(world: &mut World, holder: usize) {
    let since = world.now;
    let has_moved = |world: &World| world.active_hosts("vip").iter().any(|host| *host != holder);
    assert_within(world, GRACE + 34 * SECOND, "it is not recovered", has_moved);
    assert!(world.now - since >= u64::from(WATCHDOG_TIMEOUT_S) * SECOND, "{}", log_tail(world));
}

#[test]
fn resources_are_recovered_from_a_host_that_lost_power_with_its_bmc() {
    let (mut world, holder) = cluster(setup(3));
    assert_eq!(armed_watchdog_count(&world), 3);
    world.power_off(holder);
    assert_moves_after_timeout(&mut world, holder);
    world.run_for(SECOND);
    let dc = world.leaders()[0].0;
    let history = &world.hosts[dc].daemon.as_ref().unwrap().node.state().fencing;
    let last = history.iter().last().map(|note| format!("{:?}", note.entry.outcome));
    assert!(last.as_ref().is_some_and(|last| last.contains("Watchdog")), "{last:?}");
}

#[test]
fn a_stalled_host_is_reset_before_its_virtual_ip_moves() {
    let stalls: [fn(&mut World, usize); 3] = [
        |world, host| world.pause(host, 90 * SECOND),
        |world, host| world.hang(host, 90 * SECOND),
        |world, host| world.crash(host, 90 * SECOND),
    ];
    for fault in stalls {
        let (mut world, holder) = cluster(setup(3));
        let since = world.now;
        fault(&mut world, holder);
        assert_within(&mut world, SIGN_OF_LIFE_EXTENSION + 40 * SECOND, "it stays", |w| {
            w.active_hosts("vip").iter().any(|p| *p != holder)
        });
        assert_eq!(power_losses(&world, since), 1, "{}", log_tail(&world));
    }
}

#[test]
fn a_host_without_resources_is_reset_only_when_it_learns_of_its_fencing() {
    let (mut world, holder) = cluster(setup(3));
    let since = world.now;
    isolate(&mut world, holder);
    assert_moves_after_timeout(&mut world, holder);
    world.run_for(60 * SECOND);
    assert_eq!(power_losses(&world, since), 0, "{}", log_tail(&world));
    world.net.heal();
    world.run_for(120 * SECOND);
    assert_healthy(&world);
    assert_eq!(power_losses(&world, since), 1, "{}", log_tail(&world));
}

/// `iptables -A INPUT -j DROP` is a common way to test fencing.
#[test]
fn resources_are_recovered_from_a_host_that_receives_nothing() {
    let (mut world, holder) = cluster(setup(3));
    (0..3).filter(|other| *other != holder).for_each(|other| world.net.cut(other, holder, true));
    assert_moves_after_timeout(&mut world, holder);
}

#[test]
fn a_host_that_keeps_resources_without_quorum_is_reset() {
    let (mut world, holder) = cluster(ClusterSetup { no_quorum: Some("freeze"), ..setup(3) });
    let since = world.now;
    isolate(&mut world, holder);
    assert_moves_after_timeout(&mut world, holder);
    assert_eq!(power_losses(&world, since), 1, "{}", log_tail(&world));
}

#[test]
fn a_watchdog_that_resets_nothing_is_found_by_the_checker() {
    let (mut world, holder) = cluster(ClusterSetup { no_quorum: Some("freeze"), ..setup(3) });
    world.bug = Some(InjectedBug::ToothlessWatchdog);
    isolate(&mut world, holder);
    world.run_for(60 * SECOND);
    assert!(world.violation.is_some_and(|found| found.what.contains("is held for off")));
}

#[test]
fn a_host_that_still_sends_heartbeats_after_its_timeout_is_not_fenced_by_waiting() {
    let faults: [fn(&mut World, usize); 2] = [
        |world, host| world.hang(host, 90 * SECOND),
        |world, host| {
            (0..3).for_each(|other| world.net.message_faults_mut(other, host).cut = other != host)
        },
    ];
    for fault in faults {
        let (mut world, holder) = cluster(ClusterSetup { no_quorum: Some("freeze"), ..setup(3) });
        world.bug = Some(InjectedBug::ToothlessWatchdog);
        fault(&mut world, holder);
        world.run_for(60 * SECOND);
        assert_no_violation(&world);
        assert_eq!(world.active_hosts("vip"), [holder]);
    }
}

#[test]
fn a_failed_stop_resets_only_its_own_host() {
    let (mut world, holder) = cluster(setup(3));
    let since = world.now;
    world.inject_one_shot_fault(holder, "vip", "stop", AgentFault::Fail);
    world.run_admin_action(AdminAction::Edit(0));
    assert_within(&mut world, 90 * SECOND, "it is not reset", |w| power_losses(w, since) > 0);
    world.run_for(90 * SECOND);
    assert_no_violation(&world);
    assert_eq!(
        (power_losses(&world, since), world.active_hosts("vip").len()),
        (1, 1),
        "{}",
        log_tail(&world)
    );
}

#[test]
fn a_switch_restart_resets_no_host() {
    let with_short_devices = ClusterSetup { watchdog_s: Some(120), watchdog_has_s: 8, ..setup(5) };
    for setup in [setup(5), with_short_devices] {
        let (mut world, _) = cluster(setup);
        let since = world.now;
        (0..5).for_each(|host| isolate(&mut world, host));
        world.run_for(60 * SECOND);
        world.net.heal();
        // Each dead fence device fails to start on one node after the other.
        world.run_for(60 * SECOND);
        assert_healthy(&world);
        assert_eq!(power_losses(&world, since), 0, "{}", log_tail(&world));
    }
}

#[test]
fn a_daemon_restart_or_shutdown_resets_no_host() {
    let (mut world, holder) = cluster(setup(3));
    let since = world.now;
    for host in 0..3 {
        world.crash(host, 200 * MS);
        world.run_for(20 * SECOND);
    }
    world.schedule(0, SimEvent::Client(ClientAction::Leave(holder)));
    assert_within(&mut world, 20 * SECOND, "it does not leave", |w| w.hosts[holder].departed);
    assert_eq!(armed_watchdog_count(&world), 2);
    world.run_for(60 * SECOND);
    assert_no_violation(&world);
    assert_eq!(power_losses(&world, since), 0, "{}", log_tail(&world));
}

#[test]
fn the_watchdog_timeout_can_be_changed_and_disabled_at_runtime() {
    let (mut world, holder) = cluster(setup(3));
    let since = world.now;
    for (wait, expected_armed) in [("60", 3), ("12", 3), ("0", 0)] {
        world.set_property("stonith-watchdog-timeout", wait);
        world.run_for(40 * SECOND);
        assert_eq!(armed_watchdog_count(&world), expected_armed, "{wait}\n{}", log_tail(&world));
    }
    assert_eq!(power_losses(&world, since), 0, "{}", log_tail(&world));
    world.power_off(holder);
    world.run_for(120 * SECOND);
    assert_eq!(world.active_hosts("vip"), [0_usize; 0], "nobody counts on a watchdog any more");
}

#[test]
fn of_two_hosts_neither_arms_its_watchdog() {
    assert_eq!(armed_watchdog_count(&cluster(setup(2)).0), 0);
}

#[test]
fn a_host_that_learns_of_its_fencing_resets_with_fence_reaction_panic() {
    for (reaction, resets) in [("stop", 0), ("panic", 1)] {
        let (mut world, holder) = cluster(setup(3));
        world.set_property("stonith-watchdog-timeout", "300");
        world.set_property("fence-reaction", reaction);
        world.run_for(5 * SECOND);
        isolate(&mut world, holder);
        assert_within(&mut world, 320 * SECOND, "it stays", |w| {
            w.active_hosts("vip").iter().any(|p| *p != holder)
        });
        let since = world.now;
        world.net.heal();
        world.run_for(20 * SECOND);
        assert_eq!(power_losses(&world, since), resets, "{reaction}\n{}", log_tail(&world));
    }
}

/// Its fencing job outlives its return until the next transition.
#[test]
fn a_host_that_is_back_in_time_is_not_reset() {
    let (mut world, holder) = cluster(ClusterSetup { watchdog_s: Some(30), ..setup(3) });
    world.hosts.iter_mut().for_each(|host| host.bmc = BmcBehaviour::Refusing);
    let since = world.now;
    for away in (0..20).map(|step| 1_000 * MS + step * 23 * MS) {
        isolate(&mut world, holder);
        world.run_for(away);
        world.net.heal();
        world.run_for(70 * SECOND);
    }
    assert_healthy(&world);
    assert_eq!(power_losses(&world, since), 0, "{}", log_tail(&world));
}

#[test]
fn in_maintenance_mode_no_host_is_reset() {
    let (mut world, holder) = cluster(setup(3));
    let since = world.now;
    world.run_admin_action(AdminAction::Maintenance(true));
    world.run_for(2 * SECOND);
    assert_eq!(armed_watchdog_count(&world), 0);
    isolate(&mut world, holder);
    world.run_for(60 * SECOND);
    assert_eq!((power_losses(&world, since), world.active_hosts("vip")), (0, vec![holder]));
}

/// With a migratable resource no host counts as empty, and the last one has no quorum.
#[test]
fn the_last_host_that_is_stopped_is_not_reset() {
    let (mut world, _) = cluster(ClusterSetup { migratable: true, pieces: None, ..setup(3) });
    let since = world.now;
    for host in 0..3 {
        world.schedule(0, SimEvent::Client(ClientAction::Leave(host)));
        assert_within(&mut world, 60 * SECOND, "it does not leave", |w| w.hosts[host].departed);
        world.run_for(20 * SECOND);
    }
    assert_eq!(
        (power_losses(&world, since), armed_watchdog_count(&world)),
        (0, 0),
        "{}",
        log_tail(&world)
    );
}

#[test]
fn an_isolated_host_is_reset_if_a_resource_may_migrate_to_it() {
    let (mut world, holder) = cluster(ClusterSetup { migratable: true, pieces: None, ..setup(3) });
    let since = world.now;
    isolate(&mut world, holder);
    world.run_for(17 * SECOND);
    assert_eq!(power_losses(&world, since), 1, "{}", log_tail(&world));
}

/// A paused virtual machine stops its watchdog too, and wakes up after its fencing was confirmed.
#[test]
fn a_fenced_node_with_running_resources_resets_without_waiting_for_its_watchdog() {
    let (mut world, holder) = cluster(setup(3));
    let (since, boot) = (world.now, world.hosts[holder].boot);
    world.pause(holder, GRACE + 2 * SECOND);
    world.run_for(GRACE + SECOND + SECOND / 2);
    let confirm =
        rota_engine::ClientRequest::Confirm { target: world.name(holder), by: "root".into() };
    world.send_request((holder + 1) % 3, ClientAction::Change, confirm);
    while world.hosts[holder].boot == boot && world.now < since + 20 * SECOND {
        // The checkers rightly object to the false confirmation.
        world.violation = None;
        world.run_for(SECOND / 100);
    }
    assert_ne!(world.hosts[holder].boot, boot, "{}", log_tail(&world));
    assert!(!world.story.iter().any(|(_, line)| line.contains("bites")), "{}", log_tail(&world));
}
