//! Two-node clusters: the survivor continues, and never both nodes.

use rota_cib::change::{Change, Configure, Edit};
use rota_engine::report::full_status;
use rota_engine::status_snapshot::StatusSnapshot;
use rota_sim::bmc::BmcBehaviour;
use rota_sim::client::ClientAction;
use rota_sim::clock::{MS, SECOND};
use rota_sim::resources::{ResourceKind, ResourceSpec};
use rota_sim::setup::ClusterSetup;
use rota_sim::world::{SimEvent, World};
use rota_types::WallTime;

use crate::common::{
    GRACE, assert_healthy, assert_no_violation, assert_within, log_tail, power_losses,
    settled_world, sole_host,
};

fn two_node_cluster() -> World {
    let specs = ["vip", "db"].map(|id| ResourceSpec::new(id, ResourceKind::Single)).into();
    settled_world(ClusterSetup { hosts: 2, ..ClusterSetup::from_resources(specs, Vec::new()) })
}

fn pair_with_arp_check() -> World {
    let mut world = two_node_cluster();
    let values = vec![("fencing-arp-check".into(), "true".into())];
    let edits = vec![Edit::SetProperties { set: "sim".into(), values }];
    world.submit_change(Change::Configure(Configure { edits, ..Configure::default() }));
    world.run_for(2 * SECOND);
    world
}

fn set_link_cut(world: &mut World, cut: bool) {
    world.net.cut(0, 1, cut);
    world.net.cut(1, 0, cut);
}

#[test]
fn the_survivor_takes_over_within_a_second() {
    for host in [0, 1] {
        let mut world = two_node_cluster();
        world.planning_max = SECOND / 100;
        world.power_off(host);
        assert_within(&mut world, SECOND, "nothing is recovered", |w| {
            w.active_hosts("vip") == [1 - host] && w.active_hosts("db") == [1 - host]
        });
        world.power_on(host, 5 * SECOND);
        world.run_for(60 * SECOND);
        assert_healthy(&world);
        // And the other way round.
        world.power_off(1 - host);
        assert_within(&mut world, SECOND, "nothing is recovered", |w| {
            w.active_hosts("vip") == [host]
        });
    }
}

#[test]
fn after_a_split_one_node_continues_without_stopping_anything() {
    let mut world = two_node_cluster();
    let leader = world.leaders()[0].0;
    let since = world.now;
    set_link_cut(&mut world, true);
    assert_within(&mut world, GRACE + 4 * SECOND, "nothing is recovered", |w| {
        w.active_hosts("vip") == [leader] && w.active_hosts("db") == [leader]
    });
    let stops = world.story.iter().filter(|(at, line)| *at > since && line.contains("_stop_0"));
    assert_eq!(stops.count(), 0, "{}", log_tail(&world));
    assert_eq!(power_losses(&world, since), 1);
    set_link_cut(&mut world, false);
    world.run_for(60 * SECOND);
    assert_healthy(&world);
}

/// It cannot reach the fence devices, so its turn need not be awaited.
#[test]
fn a_fully_disconnected_peer_is_fenced_without_waiting_for_a_turn() {
    for host in [0, 1] {
        let mut world = pair_with_arp_check();
        set_link_cut(&mut world, true);
        world.net.no_bmc[host] = true;
        assert_within(&mut world, GRACE + 1_400 * MS, "nothing is recovered", |w| {
            w.active_hosts("vip") == [1 - host] && w.active_hosts("db") == [1 - host]
        });
        world.net.heal();
        world.run_for(60 * SECOND);
        assert_healthy(&world);
    }
}

/// The peer has already sent its power-off to a slow BMC.
#[test]
fn a_node_that_regains_the_bmc_network_does_not_fence_back() {
    let mut world = pair_with_arp_check();
    let leader = world.leaders()[0].0;
    world.hosts[leader].bmc = BmcBehaviour::Slow;
    set_link_cut(&mut world, true);
    world.net.no_bmc[leader] = true;
    world.run_for(GRACE + SECOND);
    world.net.no_bmc[leader] = false;
    let boot = world.hosts[1 - leader].boot;
    world.run_for(10 * SECOND);
    assert_no_violation(&world);
    assert_eq!(world.hosts[1 - leader].boot, boot, "{}", log_tail(&world));
}

/// Otherwise both retried power-offs would hit when the BMCs return.
#[test]
fn no_power_off_is_sent_before_a_bmc_has_answered() {
    let mut world = two_node_cluster();
    set_link_cut(&mut world, true);
    world.net.no_bmc.fill(true);
    world.run_for(100 * SECOND);
    assert!(
        !world.story.iter().any(|(_, line)| line.contains("is told 'off'")),
        "{}",
        log_tail(&world)
    );
    let since = world.now;
    world.net.no_bmc.fill(false);
    world.run_for(100 * SECOND);
    assert_no_violation(&world);
    assert_eq!(power_losses(&world, since), 1, "{}", log_tail(&world));
}

#[test]
fn a_node_that_may_just_have_been_fenced_delays_its_own_fencing() {
    let mut world = pair_with_arp_check();
    let leader = world.leaders()[0].0;
    world.hosts[leader].bmc = BmcBehaviour::Slow;
    let boot = world.hosts[1 - leader].boot;
    for (host, duration) in [(leader, 700 * MS), (1 - leader, 3 * SECOND)] {
        set_link_cut(&mut world, true);
        world.net.no_bmc[host] = true;
        world.run_for(duration);
        world.net.heal();
        world.run_for(600 * MS);
    }
    assert_no_violation(&world);
    assert_eq!(world.hosts[1 - leader].boot, boot, "{}", log_tail(&world));
}

#[test]
fn a_short_outage_of_all_networks_fences_neither_node() {
    let mut world = two_node_cluster();
    let since = world.now;
    set_link_cut(&mut world, true);
    world.net.no_bmc.fill(true);
    world.run_for(8 * SECOND);
    world.net.heal();
    world.run_for(60 * SECOND);
    assert_healthy(&world);
    assert_eq!(power_losses(&world, since), 0, "{}", log_tail(&world));
}

/// The verdict cannot be committed without its vote, and a race would power it off during its boot.
#[test]
fn a_node_fenced_for_a_failed_stop_is_not_fenced_again_as_lost() {
    let mut world = two_node_cluster();
    let faulty = 1 - world.leaders()[0].0;
    let (piece, id) = if sole_host(&world, "vip") == faulty { (0, "vip") } else { (1, "db") };
    world.inject_one_shot_fault(faulty, id, "stop", rota_sim::agents::AgentFault::Fail);
    world.run_admin_action(rota_sim::admin::AdminAction::Disable(piece, true));
    world.run_for(60 * SECOND);
    assert_no_violation(&world);
    let power_offs = world.story.iter().filter(|(_, line)| line.contains("is told 'off'"));
    assert_eq!(power_offs.count(), 1, "{}", log_tail(&world));
    assert!(world.hosts[faulty].boot.is_some());
}

/// Neither node takes over the other's resources.
#[test]
fn two_nodes_that_cannot_fence_each_other_keep_their_resources() {
    let mut world = two_node_cluster();
    (0..2).for_each(|host| world.hosts[host].bmc = BmcBehaviour::Dead);
    let (vip, db) = (sole_host(&world, "vip"), sole_host(&world, "db"));
    set_link_cut(&mut world, true);
    world.run_for(120 * SECOND);
    assert_no_violation(&world);
    assert_eq!((world.active_hosts("vip"), world.active_hosts("db")), (vec![vip], vec![db]));
    set_link_cut(&mut world, false);
    world.run_for(60 * SECOND);
    assert_healthy(&world);
}

/// The peer may have continued alone, and have newer state.
#[test]
fn a_node_that_boots_alone_waits_for_its_peer() {
    let mut world = two_node_cluster();
    world.power_off(0);
    assert_within(&mut world, 2 * SECOND, "nothing is recovered", |w| w.active_hosts("vip") == [1]);
    // The first node is not powered on, and the survivor dies.
    (0..2).for_each(|host| world.hosts[host].bmc = BmcBehaviour::Dead);
    world.schedule(0, SimEvent::Client(ClientAction::Change));
    world.run_for(2 * SECOND);
    world.power_off(1);
    world.power_off(0);
    world.run_for(SECOND);
    world.power_on(0, SECOND);
    world.run_for(60 * SECOND);
    assert_no_violation(&world);
    assert!(world.active_hosts("vip").is_empty(), "{}", log_tail(&world));
    world.power_on(1, SECOND);
    assert_within(&mut world, 20 * SECOND, "it does not go on", |w| {
        !w.active_hosts("vip").is_empty()
    });
    (0..2).for_each(|host| world.hosts[host].bmc = BmcBehaviour::Good);
    world.run_for(60 * SECOND);
    assert_healthy(&world);
}

#[test]
fn one_node_continues_after_the_other_shuts_down() {
    for host in [0, 1] {
        let mut world = two_node_cluster();
        world.schedule(0, SimEvent::Client(ClientAction::Leave(host)));
        assert_within(&mut world, 3 * SECOND, "it does not go on", |w| {
            w.active_hosts("vip") == [1 - host] && w.active_hosts("db") == [1 - host]
        });
        let since = world.now;
        world.run_for(30 * SECOND);
        assert_no_violation(&world);
        assert_eq!(world.active_hosts("vip"), [1 - host], "{}", log_tail(&world));
        assert_eq!(power_losses(&world, since), 0);
        world.hosts[host].departed = false;
        world.start_daemon(host);
        world.run_for(30 * SECOND);
        assert_healthy(&world);
    }
}

#[test]
fn a_manual_confirmation_lets_the_survivor_continue() {
    let mut world = two_node_cluster();
    let survivor = 1 - sole_host(&world, "vip");
    (0..2).for_each(|host| world.hosts[host].bmc = BmcBehaviour::Dead);
    world.power_off(1 - survivor);
    world.run_for(20 * SECOND);
    assert!(world.active_hosts("vip").is_empty());
    let node = &world.hosts[survivor].daemon.as_ref().expect("it runs").node;
    let report = full_status(
        &StatusSnapshot::capture(node),
        &world.name(survivor),
        WallTime(world.now as i64 / 1_000_000_000),
    );
    let way = format!("'rota stonith confirm {}'", world.name(1 - survivor));
    assert!(report.warnings.iter().any(|one| one.contains(&way)), "{:?}", report.warnings);
    world.schedule(0, SimEvent::Client(ClientAction::Confirm(1 - survivor)));
    assert_within(&mut world, 2 * SECOND + 500 * MS, "nothing is recovered", |w| {
        w.active_hosts("vip") == [survivor]
    });
}

/// Seed 31100237 with two hosts.
#[test]
fn a_node_without_log_and_runtime_state_reports_no_clean_shutdown() {
    let mut world = two_node_cluster();
    let host = sole_host(&world, "vip");
    (0..2).for_each(|each| world.hosts[each].bmc = BmcBehaviour::Dead);
    set_link_cut(&mut world, true);
    world.crash(host, 200 * MS);
    world.hosts[host].disk.log.wipe(9_000_000);
    world.hosts[host].run.memory = None;
    world.run_for(5 * SECOND);
    world.schedule(0, SimEvent::Client(ClientAction::Leave(host)));
    world.run_for(10 * SECOND);
    assert_no_violation(&world);
    assert_eq!(world.active_hosts("vip"), [host]);
}

/// Seed 24000040: one of three nodes is resynchronising when a second dies. That one must not be fenced at each return.
#[test]
fn no_node_is_fenced_twice_while_another_resynchronises() {
    let specs = vec![ResourceSpec::new("vip", ResourceKind::Single)];
    let mut world = settled_world(ClusterSetup::from_resources(specs, Vec::new()));
    let leader = world.leaders()[0].0;
    let (learns, dies) = ((leader + 1) % 3, (leader + 2) % 3);
    // Large messages do not reach it.
    world.net.message_faults_mut(leader, learns).longest = 300;
    world.crash(learns, 200 * MS);
    world.hosts[learns].disk.log.wipe(9_000_000);
    let votes = |w: &World| {
        let node = &w.hosts[leader].daemon.as_ref().expect("it runs").node;
        node.members().voters.len()
    };
    assert_within(&mut world, 20 * SECOND, "it keeps its vote", |w| votes(w) == 2);
    let since = world.now;
    world.power_off(dies);
    assert_within(&mut world, 10 * SECOND, "nothing runs", |w| w.active_hosts("vip") == [leader]);
    world.net.heal();
    world.run_for(90 * SECOND);
    assert_healthy(&world);
    assert!(power_losses(&world, since) <= 2, "{}", log_tail(&world));
}

/// A bond failover interrupts the link briefly.
#[test]
fn a_one_second_link_outage_fences_neither_node() {
    for duration in [500, 1_000, 1_400] {
        let mut world = two_node_cluster();
        let since = world.now;
        set_link_cut(&mut world, true);
        world.run_for(duration * MS);
        set_link_cut(&mut world, false);
        world.run_for(30 * SECOND);
        assert_healthy(&world);
        assert_eq!(power_losses(&world, since), 0, "{duration} ms\n{}", log_tail(&world));
    }
}

/// It was off while its peer continued alone, and the peer's disk is now lost.
#[test]
fn a_node_that_was_offline_does_not_continue_from_its_old_log() {
    let mut world = two_node_cluster();
    world.power_off(0);
    assert_within(&mut world, 2 * SECOND, "nothing is recovered", |w| w.active_hosts("vip") == [1]);
    world.schedule(0, SimEvent::Client(ClientAction::Change));
    world.run_for(SECOND);
    world.power_off(0);
    world.power_off(1);
    world.hosts[1].disk.log.wipe(9_000_000);
    (0..2).for_each(|host| world.power_on(host, SECOND));
    world.run_for(60 * SECOND);
    assert_no_violation(&world);
    assert!(
        world.leaders().is_empty() && world.active_hosts("vip").is_empty(),
        "{}",
        log_tail(&world)
    );
}

/// BMCs lock out repeated failed logins.
#[test]
fn a_refusing_bmc_is_retried_with_back_off() {
    let mut world = two_node_cluster();
    (0..2).for_each(|host| world.hosts[host].bmc = BmcBehaviour::Refusing);
    let since = world.now;
    set_link_cut(&mut world, true);
    world.run_for(300 * SECOND);
    assert_no_violation(&world);
    let asks = |line: &str| line.contains("card of n") && line.contains("is told");
    let asked = world.story.iter().filter(|(at, line)| *at > since && asks(line)).count();
    assert!(asked < 60, "{asked} times\n{}", log_tail(&world));
}

/// The restarted daemon has no quorum until it powers its peer on.
#[test]
fn a_daemon_killed_during_a_reboot_completes_it_after_its_restart() {
    for (host, is_killed_at_once) in [(0, true), (0, false), (1, true), (1, false)] {
        let mut world = two_node_cluster();
        world.pause(host, 600 * SECOND);
        world.run_for(GRACE);
        let since = world.now;
        let is_logged = |w: &World, pattern: &str| {
            w.story.iter().any(|(at, line)| *at > since && line.contains(pattern))
        };
        // No power-off is sent before the BMC has answered.
        assert_within(&mut world, 20 * SECOND, "nobody looks", |w| {
            is_logged(w, "is told 'status'")
        });
        world.hosts[host].bmc =
            if is_killed_at_once { BmcBehaviour::Slow } else { BmcBehaviour::Mute };
        assert_within(&mut world, 20 * SECOND, "nobody is shot", |w| is_logged(w, "is told 'off'"));
        world.run_for(if is_killed_at_once { 0 } else { SECOND });
        world.hosts[host].bmc = BmcBehaviour::Good;
        world.crash(1 - host, 300 * MS);
        assert_within(&mut world, 20 * SECOND, "it is not off", |w| power_losses(w, since) == 1);
        assert_within(&mut world, 60 * SECOND, "it stays off", |w| w.hosts[host].daemon.is_some());
        world.run_for(60 * SECOND);
        assert_healthy(&world);
    }
}

/// There is no leader during a race, so the executor might power the first supply on before the second is off.
#[test]
fn both_supplies_are_off_together_despite_a_slow_pdu() {
    let specs = ["vip", "db"].map(|id| ResourceSpec::new(id, ResourceKind::Single)).into();
    let mut world = settled_world(ClusterSetup {
        hosts: 2,
        supplies: true,
        ..ClusterSetup::from_resources(specs, Vec::new())
    });
    for host in [0, 1, 0, 1, 0, 1] {
        let since = world.now;
        // Each command has its own delay, up to 20 s.
        world.hosts[host].bmc = BmcBehaviour::Slow;
        world.pause(host, 600 * SECOND);
        assert_within(&mut world, 90 * SECOND, "nothing is recovered", |w| {
            w.active_hosts("vip").contains(&(1 - host))
                && w.active_hosts("db").contains(&(1 - host))
        });
        assert_eq!(power_losses(&world, since), 1, "{}", log_tail(&world));
        world.run_for(200 * SECOND);
        assert_healthy(&world);
        assert!(world.hosts[host].dead_supplies.is_empty(), "{}", log_tail(&world));
    }
}
