//! Regression scenarios for bugs that code review found.

use std::time::Duration;

use rota_cib::change::{
    AttributeChange, AttributeKind, Change, Configure, Edit, Lifetime, NewValue,
};
use rota_engine::ClientRequest;
use rota_engine::entry::DampenedWrite;
use rota_sim::admin::AdminAction;
use rota_sim::agents::AgentFault;
use rota_sim::bmc::BmcBehaviour;
use rota_sim::chaos::FaultEvent;
use rota_sim::client::ClientAction;
use rota_sim::clock::{MS, SECOND};
use rota_sim::resources::{ResourceKind, ResourceSpec};
use rota_sim::setup::ClusterSetup;
use rota_sim::world::{SimEvent, World};

use crate::common::{
    GRACE, assert_healthy, assert_no_violation, assert_within, log_tail, power_losses,
    settled_world, sole_host,
};

/// Three hosts and a service.
fn cluster() -> World {
    let db = ResourceSpec::new("db", ResourceKind::Single);
    settled_world(ClusterSetup::from_resources(vec![db], Vec::new()))
}

/// Where the service is.
fn db_host(world: &World) -> usize {
    sole_host(world, "db")
}

/// A host that neither leads nor has the service.
fn idle_follower(world: &World) -> usize {
    let taken = [db_host(world), world.leaders()[0].0];
    (0..3).find(|host| !taken.contains(host)).expect("three hosts")
}

fn is_member(world: &World, host: usize) -> bool {
    let leader = world.leaders()[0].0;
    let daemon = world.hosts[leader].daemon.as_ref();
    daemon
        .is_some_and(|daemon| daemon.node.state().view.members.contains_key(&world.hosts[host].id))
}

/// A cable that is pulled for a few seconds must not exclude a host permanently.
#[test]
fn a_host_whose_fencing_failed_rejoins_without_a_reboot() {
    let mut world = cluster();
    let host = idle_follower(&world);
    world.hosts.iter_mut().for_each(|host| host.bmc = BmcBehaviour::Dead);
    for other in (0..3).filter(|other| *other != host) {
        world.net.cut(host, other, true);
        world.net.cut(other, host, true);
    }
    assert_within(&mut world, GRACE + 5 * SECOND, "the loss", |world| !is_member(world, host));
    world.run_for(5 * SECOND);
    world.net.heal();
    assert_within(&mut world, 200 * SECOND, "the return", |world| is_member(world, host));
    world.hosts.iter_mut().for_each(|host| host.bmc = BmcBehaviour::Good);
    world.run_for(120 * SECOND);
    assert_healthy(&world);
    let boots = power_losses(&world, 0);
    assert_eq!(boots, 0, "{}", log_tail(&world));
}

/// Without fencing, a lost host is assumed to be down, because no confirmation will come.
#[test]
fn without_fencing_the_actions_of_a_lost_host_are_not_awaited() {
    let mut world = cluster();
    let values = vec![("stonith-enabled".into(), "false".into())];
    let edits = vec![Edit::SetProperties { set: "sim".into(), values }];
    world.submit_change(Change::Configure(Configure { edits, ..Configure::default() }));
    world.run_for(5 * SECOND);
    let (host, leader) = (db_host(&world), world.leaders()[0].0);
    if host == leader {
        world.crash(leader, 300 * MS);
        world.run_for(10 * SECOND);
    }
    world.inject_one_shot_fault(host, "db", "stop", AgentFault::Hang);
    world.schedule(0, SimEvent::Client(ClientAction::Standby(host, true)));
    world.run_for(3 * SECOND);
    world.power_off(host);
    let elsewhere =
        |world: &World| world.active_hosts("db").iter().any(|host_index| *host_index != host);
    assert_within(&mut world, 15 * SECOND, "the recovery", elsewhere);
}

/// Its heartbeats begin before its log is open, which can take seconds on a slow disk.
#[test]
fn a_daemon_that_opens_its_log_slowly_is_not_fenced() {
    let mut world = cluster();
    let host = idle_follower(&world);
    world.crash(host, SECOND);
    world.run_for(200 * MS);
    // Before its main loop has run once.
    world.start_daemon(host);
    world.hang(host, 8 * SECOND);
    world.run_for(60 * SECOND);
    assert_healthy(&world);
    let power_offs = world.story.iter().filter(|(_, line)| line.contains("is told 'off'")).count();
    assert_eq!(power_offs, 0, "{}", log_tail(&world));
}

/// Otherwise every command with `--wait` would time out until the DC changes.
#[test]
fn monitor_cancellations_on_a_lost_host_are_not_awaited() {
    let mut world = cluster();
    if db_host(&world) == world.leaders()[0].0 {
        let leader = db_host(&world);
        world.crash(leader, 300 * MS);
        world.run_for(20 * SECOND);
    }
    let host = db_host(&world);
    world.hang(host, 60 * SECOND);
    world.run_admin_action(AdminAction::Maintenance(true));
    world.run_for(100 * MS);
    world.power_off(host);
    world.run_for(40 * SECOND);
    world.run_admin_action(AdminAction::Maintenance(false));
    world.run_for(40 * SECOND);
    assert_healthy(&world);
    let leader = world.leaders()[0].0;
    let daemon = world.hosts[leader].daemon.as_ref();
    assert!(daemon.is_some_and(|daemon| daemon.node.is_idle()), "{}", log_tail(&world));
}

/// A write that is committed right after a release starts a new delay.
#[test]
fn an_attribute_with_a_delay_is_never_stuck() {
    let mut world = cluster();
    for round in 0..6_000_u32 {
        let host = round as usize % 3;
        let value = NewValue::Set(format!("{round}").into());
        let write = Some((world.name(host), value));
        let (name, delay) = ("pingd".into(), Duration::from_millis(20));
        let asked = DampenedWrite { name, delay, sets_delay: false, write };
        world.send_request(host, ClientAction::Write, ClientRequest::Dampened(asked));
        world.run_for(MS);
    }
    world.run_for(5 * SECOND);
    assert_no_violation(&world);
    let leader = world.leaders()[0].0;
    let daemon = world.hosts[leader].daemon.as_ref().expect("it leads");
    let waits = &daemon.node.state().dampened["pingd"].waiting;
    assert!(waits.is_empty(), "{waits:?}");
}

/// A rolling upgrade while one of three hosts is down.
#[test]
fn daemons_that_are_restarted_while_a_host_is_away_stop_nothing() {
    let mut world = cluster();
    let leader = world.leaders()[0].0;
    let away =
        (0..3).find(|host| *host != leader && *host != db_host(&world)).expect("three hosts");
    world.schedule(0, SimEvent::Client(ClientAction::Leave(away)));
    assert_within(&mut world, 20 * SECOND, "the goodbye", |world| world.hosts[away].departed);
    let other = (0..3).find(|host| ![leader, away].contains(host)).expect("three hosts");
    world.crash(other, 100 * MS);
    world.run_for(5 * SECOND);
    world.crash(leader, 100 * MS);
    world.run_for(60 * SECOND);
    assert_no_violation(&world);
    assert!(is_member(&world, leader) && is_member(&world, other), "{}", log_tail(&world));
    let stops = world.story.iter().filter(|(_, line)| line.contains("begins db_stop_0")).count();
    assert_eq!(stops, 0, "{}", log_tail(&world));
}

/// After a clean shutdown it starts and stops once without joining, and then returns.
#[test]
fn a_node_that_started_and_stopped_without_joining_can_rejoin() {
    let mut world = cluster();
    let host = idle_follower(&world);
    world.schedule(0, SimEvent::Client(ClientAction::Leave(host)));
    assert_within(&mut world, 20 * SECOND, "the goodbye", |world| world.hosts[host].departed);
    for other in (0..3).filter(|other| *other != host) {
        // It can send, but not receive.
        world.net.cut(other, host, true);
    }
    world.schedule(0, SimEvent::Undo(FaultEvent::Return(host)));
    world.run_for(10 * SECOND);
    assert!(!is_member(&world, host));
    world.schedule(0, SimEvent::Client(ClientAction::Leave(host)));
    assert_within(&mut world, 60 * SECOND, "the second goodbye", |world| {
        world.hosts[host].departed
    });
    world.net.heal();
    world.schedule(0, SimEvent::Undo(FaultEvent::Return(host)));
    assert_within(&mut world, 30 * SECOND, "the return", |world| is_member(world, host));
}

fn set_property(world: &mut World, name: &str, value: &str) {
    let values = vec![(name.into(), value.into())];
    let edits = vec![Edit::SetProperties { set: "sim".into(), values }];
    world.submit_change(Change::Configure(Configure { edits, ..Configure::default() }));
    world.run_for(2 * SECOND);
}

/// Where the service is, on a host that does not lead.
fn db_host_as_follower(world: &mut World) -> usize {
    let host = db_host(world);
    if world.leaders()[0].0 == host {
        world.crash(host, 300 * MS);
        world.run_for(20 * SECOND);
    }
    db_host(world)
}

/// The cluster deletes an uncertain history to have the resource probed.
#[test]
fn a_running_resource_is_probed_even_with_startup_probes_disabled() {
    let mut world = cluster();
    set_property(&mut world, "enable-startup-probes", "false");
    let host = db_host(&world);
    world.schedule(0, SimEvent::Client(ClientAction::Standby((host + 1) % 3, true)));
    world.run_for(2 * SECOND);
    world.crash(host, 200 * MS);
    world.hosts[host].run.memory = None;
    world.run_for(40 * SECOND);
    assert_healthy(&world);
    assert_eq!(world.active_hosts("db"), [host], "{}", log_tail(&world));
}

/// The BMC is dead too, and an administrator disables fencing to recover the service.
#[test]
fn disabling_fencing_abandons_the_actions_of_a_lost_host() {
    let mut world = cluster();
    let host = db_host_as_follower(&mut world);
    world.hosts.iter_mut().for_each(|one| one.bmc = BmcBehaviour::Dead);
    world.inject_one_shot_fault(host, "db", "stop", AgentFault::Hang);
    world.schedule(0, SimEvent::Client(ClientAction::Standby(host, true)));
    world.run_for(3 * SECOND);
    world.power_off(host);
    world.run_for(10 * SECOND);
    set_property(&mut world, "stonith-enabled", "false");
    let elsewhere =
        |world: &World| world.active_hosts("db").iter().any(|host_index| *host_index != host);
    assert_within(&mut world, 15 * SECOND, "the recovery", elsewhere);
}

/// A short network outage during a slow stop, after `systemctl stop`.
#[test]
fn a_shutdown_completes_after_a_network_outage() {
    let mut world = cluster();
    let host = db_host_as_follower(&mut world);
    world.hosts.iter_mut().for_each(|one| one.bmc = BmcBehaviour::Dead);
    world.inject_one_shot_fault(host, "db", "stop", AgentFault::Slow);
    world.schedule(0, SimEvent::Client(ClientAction::Leave(host)));
    world.run_for(300 * MS);
    for other in (0..3).filter(|other| *other != host) {
        world.net.cut(host, other, true);
        world.net.cut(other, host, true);
    }
    assert_within(&mut world, GRACE + 2 * SECOND, "the loss", |world| !is_member(world, host));
    world.net.heal();
    let has_left = |world: &World| world.hosts[host].daemon.is_none();
    assert_within(&mut world, 60 * SECOND, "the goodbye", has_left);
    assert_eq!(power_losses(&world, 0), 0, "{}", log_tail(&world));
}

/// A host is shut down while a switch restarts. Quorum returns before its last stop ends, and the DC must learn of the
/// shutdown.
#[test]
fn a_shutdown_requested_without_quorum_continues_when_quorum_returns() {
    let mut world = cluster();
    let host = db_host_as_follower(&mut world);
    let cut = |world: &mut World, cut| {
        for (from, to) in (0..3).flat_map(|from| (0..3).map(move |to| (from, to))) {
            world.net.cut(from, to, cut && from != to);
        }
    };
    cut(&mut world, true);
    world.run_for(3 * SECOND);
    world.inject_one_shot_fault(host, "db", "stop", AgentFault::Slow);
    world.schedule(0, SimEvent::Client(ClientAction::Leave(host)));
    world.run_for(300 * MS);
    cut(&mut world, false);
    assert_within(&mut world, 60 * SECOND, "the goodbye", |world| {
        world.hosts[host].daemon.is_none()
    });
    assert_eq!(power_losses(&world, 0), 0, "{}", log_tail(&world));
}

/// "Pacemaker Explained", shutdown-lock.
#[test]
fn a_resource_with_a_shutdown_lock_waits_for_its_node() {
    let mut world = cluster();
    set_property(&mut world, "shutdown-lock", "true");
    let host = db_host_as_follower(&mut world);
    world.schedule(0, SimEvent::Client(ClientAction::Leave(host)));
    assert_within(&mut world, 30 * SECOND, "the goodbye", |world| {
        world.hosts[host].daemon.is_none()
    });
    world.run_for(20 * SECOND);
    assert_eq!(world.active_hosts("db"), [0_usize; 0], "{}", log_tail(&world));
    world.start_daemon(host);
    assert_within(&mut world, 30 * SECOND, "its return", |world| {
        world.active_hosts("db") == [host]
    });
}

/// An administrator stops the daemon to work on the host.
#[test]
fn a_host_in_maintenance_keeps_what_it_runs_when_its_daemon_stops() {
    let specs = ["db", "ping"].into_iter().zip([ResourceKind::Single, ResourceKind::Clone]);
    let specs = specs.map(|(name, kind)| ResourceSpec::new(name, kind)).collect();
    let mut world = settled_world(ClusterSetup::from_resources(specs, Vec::new()));
    let host = db_host_as_follower(&mut world);
    let (node, name) = (world.hosts[host].id.to_string().into(), "maintenance".into());
    world.submit_change(Change::SetAttribute(AttributeChange {
        node,
        name,
        value: NewValue::Set("true".into()),
        lifetime: Lifetime::Forever,
        kind: AttributeKind::Plain,
        set: None,
    }));
    world.run_for(3 * SECOND);
    world.schedule(0, SimEvent::Client(ClientAction::Leave(host)));
    assert_within(&mut world, 30 * SECOND, "the goodbye", |world| {
        world.hosts[host].daemon.is_none()
    });
    world.run_for(30 * SECOND);
    // Only the clone instance on that host is unmanaged.
    let other = (host + 1) % 3;
    world.kill_service(other, "ping");
    assert_within(&mut world, 15 * SECOND, "its return", |world| {
        world.active_hosts("ping").contains(&other)
    });
    world.run_for(30 * SECOND);
    assert_eq!(
        (world.active_hosts("db"), power_losses(&world, 0)),
        (vec![host], 0),
        "{}",
        log_tail(&world)
    );
}

/// The first transition schedules the fencing of all hosts; only later ones know that one was fenced.
#[test]
fn a_stop_that_fails_everywhere_fences_one_of_five_hosts() {
    let ping = ResourceSpec::new("ping", ResourceKind::Clone);
    let mut world = settled_world(ClusterSetup {
        hosts: 5,
        ..ClusterSetup::from_resources(vec![ping], Vec::new())
    });
    for host in 0..5 {
        world.inject_one_shot_fault(host, "ping", "stop", AgentFault::Fail);
    }
    world.run_admin_action(AdminAction::Disable(0, true));
    world.run_for(60 * SECOND);
    assert_no_violation(&world);
    assert_eq!(power_losses(&world, 0), 1, "{}", log_tail(&world));
}

/// The hosts shut down one by one, and the demotion fails on the last. Retrying it after the stop would block the
/// shutdown forever.
#[test]
fn the_last_host_leaves_although_its_demotion_failed() {
    // Without quorum a node stops its resources, or only demotes them.
    for no_quorum in [None, Some("demote")] {
        let mut world =
            settled_world(ClusterSetup { promotable: true, no_quorum, ..ClusterSetup::SMALL });
        let is_promoted = |host: &usize| world.hosts[*host].run.services.promoted.contains("pg");
        let last = (0..3).find(is_promoted).expect("one is promoted");
        let broken = &mut world.hosts[last].run.services.broken;
        broken.insert(("pg".into(), "demote".into()), AgentFault::Lie);
        for host in (0..3).filter(|host| *host != last).chain([last]) {
            world.schedule(0, SimEvent::Client(ClientAction::Leave(host)));
            let has_left = |world: &World| world.hosts[host].daemon.is_none();
            assert_within(&mut world, 60 * SECOND, "the goodbye", has_left);
            world.run_for(5 * SECOND);
        }
        assert!(world.active_hosts("pg").is_empty(), "{no_quorum:?}: {}", log_tail(&world));
    }
}
