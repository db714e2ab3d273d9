//! Two-node clusters: the survivor continues, and never both nodes.

use rota_cib::change::{Change, Configure, Edit};
use rota_ids::WallTime;
use rota_node::report::status;
use rota_node::sight::Sight;
use rota_sim::client::Step;
use rota_sim::clock::{MS, SECOND};
use rota_sim::fence::Mood;
use rota_sim::pieces::{Kind, Piece};
use rota_sim::setup::Setup;
use rota_sim::world::{What, World};

use crate::common::{fine, peace, place, power_losses, stands, tail, until};

fn pair() -> World {
    let pieces = ["vip", "db"].map(|id| Piece::plain(id, Kind::Single)).into();
    stands(Setup { hosts: 2, ..Setup::of_pieces(pieces, Vec::new()) })
}

fn pair_with_arp_check() -> World {
    let mut world = pair();
    let values = vec![("fencing-arp-check".into(), "true".into())];
    let edits = vec![Edit::SetProperties { set: "sim".into(), values }];
    world.change(Change::Configure(Configure { edits, ..Configure::default() }));
    world.run_for(2 * SECOND);
    world
}

fn cut(world: &mut World, cut: bool) {
    world.net.cut(0, 1, cut);
    world.net.cut(1, 0, cut);
}

#[test]
fn the_survivor_takes_over_within_a_second() {
    for host in [0, 1] {
        let mut world = pair();
        world.planning_max = SECOND / 100;
        world.power_off(host);
        until(&mut world, SECOND, "nothing is recovered", |w| {
            w.active("vip") == [1 - host] && w.active("db") == [1 - host]
        });
        world.power_on(host, 5 * SECOND);
        world.run_for(60 * SECOND);
        peace(&world);
        // And the other way round.
        world.power_off(1 - host);
        until(&mut world, SECOND, "nothing is recovered", |w| w.active("vip") == [host]);
    }
}

#[test]
fn after_a_split_one_node_continues_without_stopping_anything() {
    let mut world = pair();
    let leader = world.leaders()[0].0;
    let since = world.now;
    cut(&mut world, true);
    until(&mut world, 4 * SECOND, "nothing is recovered", |w| {
        w.active("vip") == [leader] && w.active("db") == [leader]
    });
    let stops = world.story.iter().filter(|(at, line)| *at > since && line.contains("_stop_0"));
    assert_eq!(stops.count(), 0, "{}", tail(&world));
    assert_eq!(power_losses(&world, since), 1);
    cut(&mut world, false);
    world.run_for(60 * SECOND);
    peace(&world);
}

/// It cannot reach the fence devices, so its turn need not be awaited.
#[test]
fn a_fully_disconnected_peer_is_fenced_without_delay() {
    for host in [0, 1] {
        let mut world = pair_with_arp_check();
        cut(&mut world, true);
        world.net.no_bmc[host] = true;
        until(&mut world, SECOND, "nothing is recovered", |w| {
            w.active("vip") == [1 - host] && w.active("db") == [1 - host]
        });
        world.net.heal();
        world.run_for(60 * SECOND);
        peace(&world);
    }
}

/// The peer has already sent its power-off to a slow BMC.
#[test]
fn a_node_that_regains_the_bmc_network_does_not_fence_back() {
    let mut world = pair_with_arp_check();
    let leader = world.leaders()[0].0;
    world.hosts[leader].card = Mood::Slow;
    cut(&mut world, true);
    world.net.no_bmc[leader] = true;
    world.run_for(SECOND);
    world.net.no_bmc[leader] = false;
    let boot = world.hosts[1 - leader].boot;
    world.run_for(10 * SECOND);
    fine(&world);
    assert_eq!(world.hosts[1 - leader].boot, boot, "{}", tail(&world));
}

/// Otherwise both retried power-offs would hit when the BMCs return.
#[test]
fn no_power_off_is_sent_before_a_bmc_has_answered() {
    let mut world = pair();
    cut(&mut world, true);
    world.net.no_bmc.fill(true);
    world.run_for(100 * SECOND);
    assert!(
        !world.story.iter().any(|(_, line)| line.contains("is told 'off'")),
        "{}",
        tail(&world)
    );
    let since = world.now;
    world.net.no_bmc.fill(false);
    world.run_for(100 * SECOND);
    fine(&world);
    assert_eq!(power_losses(&world, since), 1, "{}", tail(&world));
}

#[test]
fn a_node_that_may_just_have_been_fenced_delays_its_own_fencing() {
    let mut world = pair_with_arp_check();
    let leader = world.leaders()[0].0;
    world.hosts[leader].card = Mood::Slow;
    let boot = world.hosts[1 - leader].boot;
    for (host, span) in [(leader, 700 * MS), (1 - leader, 3 * SECOND)] {
        cut(&mut world, true);
        world.net.no_bmc[host] = true;
        world.run_for(span);
        world.net.heal();
        world.run_for(600 * MS);
    }
    fine(&world);
    assert_eq!(world.hosts[1 - leader].boot, boot, "{}", tail(&world));
}

#[test]
fn a_short_outage_of_all_networks_fences_neither_node() {
    let mut world = pair();
    let since = world.now;
    cut(&mut world, true);
    world.net.no_bmc.fill(true);
    world.run_for(8 * SECOND);
    world.net.heal();
    world.run_for(60 * SECOND);
    peace(&world);
    assert_eq!(power_losses(&world, since), 0, "{}", tail(&world));
}

/// The verdict cannot be committed without its vote, and a race would power it off during its boot.
#[test]
fn a_node_fenced_for_a_failed_stop_is_not_fenced_again_as_lost() {
    let mut world = pair();
    let sick = 1 - world.leaders()[0].0;
    let (piece, id) = if place(&world, "vip") == sick { (0, "vip") } else { (1, "db") };
    world.trick(sick, id, "stop", rota_sim::agents::Trick::Fail);
    world.administer(rota_sim::admin::Deed::Disable(piece, true));
    world.run_for(60 * SECOND);
    fine(&world);
    let shots = world.story.iter().filter(|(_, line)| line.contains("is told 'off'"));
    assert_eq!(shots.count(), 1, "{}", tail(&world));
    assert!(world.hosts[sick].boot.is_some());
}

/// Neither node takes over the other's resources.
#[test]
fn two_nodes_that_cannot_fence_each_other_keep_their_resources() {
    let mut world = pair();
    (0..2).for_each(|host| world.hosts[host].card = Mood::Dead);
    let (vip, db) = (place(&world, "vip"), place(&world, "db"));
    cut(&mut world, true);
    world.run_for(120 * SECOND);
    fine(&world);
    assert_eq!((world.active("vip"), world.active("db")), (vec![vip], vec![db]));
    cut(&mut world, false);
    world.run_for(60 * SECOND);
    peace(&world);
}

/// The peer may have continued alone, and have newer state.
#[test]
fn a_node_that_boots_alone_waits_for_its_peer() {
    let mut world = pair();
    world.power_off(0);
    until(&mut world, 2 * SECOND, "nothing is recovered", |w| w.active("vip") == [1]);
    // The first node is not powered on, and the survivor dies.
    (0..2).for_each(|host| world.hosts[host].card = Mood::Dead);
    world.later(0, What::Client(Step::Change));
    world.run_for(2 * SECOND);
    world.power_off(1);
    world.power_off(0);
    world.run_for(SECOND);
    world.power_on(0, SECOND);
    world.run_for(60 * SECOND);
    fine(&world);
    assert!(world.active("vip").is_empty(), "{}", tail(&world));
    world.power_on(1, SECOND);
    until(&mut world, 20 * SECOND, "it does not go on", |w| !w.active("vip").is_empty());
    (0..2).for_each(|host| world.hosts[host].card = Mood::Good);
    world.run_for(60 * SECOND);
    peace(&world);
}

#[test]
fn one_node_continues_after_the_other_shuts_down() {
    for host in [0, 1] {
        let mut world = pair();
        world.later(0, What::Client(Step::Leave(host)));
        until(&mut world, 3 * SECOND, "it does not go on", |w| {
            w.active("vip") == [1 - host] && w.active("db") == [1 - host]
        });
        let since = world.now;
        world.run_for(30 * SECOND);
        fine(&world);
        assert_eq!(world.active("vip"), [1 - host], "{}", tail(&world));
        assert_eq!(power_losses(&world, since), 0);
        world.hosts[host].departed = false;
        world.start_daemon(host);
        world.run_for(30 * SECOND);
        peace(&world);
    }
}

#[test]
fn a_manual_confirmation_lets_the_survivor_continue() {
    let mut world = pair();
    let left = 1 - place(&world, "vip");
    (0..2).for_each(|host| world.hosts[host].card = Mood::Dead);
    world.power_off(1 - left);
    world.run_for(20 * SECOND);
    assert!(world.active("vip").is_empty());
    let node = &world.hosts[left].daemon.as_ref().expect("it runs").node;
    let report =
        status(&Sight::of(node), &world.name(left), WallTime(world.now as i64 / 1_000_000_000));
    let way = format!("'rota stonith confirm {}'", world.name(1 - left));
    assert!(report.warnings.iter().any(|one| one.contains(&way)), "{:?}", report.warnings);
    world.later(0, What::Client(Step::Confirm(1 - left)));
    until(&mut world, 2 * SECOND + 500 * MS, "nothing is recovered", |w| w.active("vip") == [left]);
}

/// Seed 31100237 with two hosts.
#[test]
fn a_node_without_log_and_runtime_state_reports_no_clean_shutdown() {
    let mut world = pair();
    let host = place(&world, "vip");
    (0..2).for_each(|each| world.hosts[each].card = Mood::Dead);
    cut(&mut world, true);
    world.crash(host, 200 * MS);
    world.hosts[host].disk.log.lose(9_000_000);
    world.hosts[host].run.memory = None;
    world.run_for(5 * SECOND);
    world.later(0, What::Client(Step::Leave(host)));
    world.run_for(10 * SECOND);
    fine(&world);
    assert_eq!(world.active("vip"), [host]);
}

/// Seed 24000040: one of three nodes is resynchronising when a second dies. That one must not be fenced at each return.
#[test]
fn no_node_is_fenced_twice_while_another_resynchronises() {
    let pieces = vec![Piece::plain("vip", Kind::Single)];
    let mut world = stands(Setup::of_pieces(pieces, Vec::new()));
    let leader = world.leaders()[0].0;
    let (learns, dies) = ((leader + 1) % 3, (leader + 2) % 3);
    // Large messages do not reach it.
    world.net.post(leader, learns).longest = 300;
    world.crash(learns, 200 * MS);
    world.hosts[learns].disk.log.lose(9_000_000);
    let votes = |w: &World| {
        let node = &w.hosts[leader].daemon.as_ref().expect("it runs").node;
        node.members().voters.len()
    };
    until(&mut world, 20 * SECOND, "it keeps its vote", |w| votes(w) == 2);
    let since = world.now;
    world.power_off(dies);
    until(&mut world, 10 * SECOND, "nothing runs", |w| w.active("vip") == [leader]);
    world.net.heal();
    world.run_for(90 * SECOND);
    peace(&world);
    assert!(power_losses(&world, since) <= 2, "{}", tail(&world));
}

/// A bond failover interrupts the link briefly.
#[test]
fn a_one_second_link_outage_fences_neither_node() {
    for span in [500, 1_000, 1_400] {
        let mut world = pair();
        let since = world.now;
        cut(&mut world, true);
        world.run_for(span * MS);
        cut(&mut world, false);
        world.run_for(30 * SECOND);
        peace(&world);
        assert_eq!(power_losses(&world, since), 0, "{span} ms\n{}", tail(&world));
    }
}

/// It was off while its peer continued alone, and the peer's disk is now lost.
#[test]
fn a_node_that_was_offline_does_not_continue_from_its_old_log() {
    let mut world = pair();
    world.power_off(0);
    until(&mut world, 2 * SECOND, "nothing is recovered", |w| w.active("vip") == [1]);
    world.later(0, What::Client(Step::Change));
    world.run_for(SECOND);
    world.power_off(0);
    world.power_off(1);
    world.hosts[1].disk.log.lose(9_000_000);
    (0..2).for_each(|host| world.power_on(host, SECOND));
    world.run_for(60 * SECOND);
    fine(&world);
    assert!(world.leaders().is_empty() && world.active("vip").is_empty(), "{}", tail(&world));
}

/// BMCs lock out repeated failed logins.
#[test]
fn a_refusing_bmc_is_retried_with_back_off() {
    let mut world = pair();
    (0..2).for_each(|host| world.hosts[host].card = Mood::Refusing);
    let since = world.now;
    cut(&mut world, true);
    world.run_for(300 * SECOND);
    fine(&world);
    let asks = |line: &str| line.contains("card of n") && line.contains("is told");
    let asked = world.story.iter().filter(|(at, line)| *at > since && asks(line)).count();
    assert!(asked < 60, "{asked} times\n{}", tail(&world));
}

/// Without fencing, both nodes stop their resources when they lose contact.
#[test]
fn a_manual_confirmation_works_with_fencing_disabled() {
    let pieces = vec![Piece::plain("vip", Kind::Single)];
    let setup = Setup { hosts: 2, fences: false, ..Setup::of_pieces(pieces, Vec::new()) };
    let mut world = stands(setup);
    let left = 1 - place(&world, "vip");
    world.power_off(1 - left);
    world.run_for(20 * SECOND);
    assert!(world.active("vip").is_empty());
    world.later(0, What::Client(Step::Confirm(1 - left)));
    until(&mut world, 3 * SECOND, "nothing is recovered", |w| w.active("vip") == [left]);
}

/// The restarted daemon has no quorum until it powers its peer on.
#[test]
fn a_daemon_killed_during_a_reboot_completes_it_after_its_restart() {
    for (host, is_killed_at_once) in [(0, true), (0, false), (1, true), (1, false)] {
        let mut world = pair();
        let since = world.now;
        world.pause(host, 600 * SECOND);
        let is_told = |w: &World, what: &str| {
            w.story.iter().any(|(at, line)| *at > since && line.contains(what))
        };
        // No power-off is sent before the BMC has answered.
        until(&mut world, 20 * SECOND, "nobody looks", |w| is_told(w, "is told 'status'"));
        world.hosts[host].card = if is_killed_at_once { Mood::Slow } else { Mood::Mute };
        until(&mut world, 20 * SECOND, "nobody is shot", |w| is_told(w, "is told 'off'"));
        world.run_for(if is_killed_at_once { 0 } else { SECOND });
        world.hosts[host].card = Mood::Good;
        world.crash(1 - host, 300 * MS);
        until(&mut world, 20 * SECOND, "it is not off", |w| power_losses(w, since) == 1);
        until(&mut world, 60 * SECOND, "it stays off", |w| w.hosts[host].daemon.is_some());
        world.run_for(60 * SECOND);
        peace(&world);
    }
}

/// There is no leader during a race, so the executor might power the first supply on before the second is off.
#[test]
fn both_supplies_are_off_together_despite_a_slow_pdu() {
    let pieces = ["vip", "db"].map(|id| Piece::plain(id, Kind::Single)).into();
    let mut world =
        stands(Setup { hosts: 2, supplies: true, ..Setup::of_pieces(pieces, Vec::new()) });
    for host in [0, 1, 0, 1, 0, 1] {
        let since = world.now;
        // Each command has its own delay, up to 20 s.
        world.hosts[host].card = Mood::Slow;
        world.pause(host, 600 * SECOND);
        until(&mut world, 90 * SECOND, "nothing is recovered", |w| {
            w.active("vip").contains(&(1 - host)) && w.active("db").contains(&(1 - host))
        });
        assert_eq!(power_losses(&world, since), 1, "{}", tail(&world));
        world.run_for(200 * SECOND);
        peace(&world);
        assert!(world.hosts[host].dead_supplies.is_empty(), "{}", tail(&world));
    }
}
