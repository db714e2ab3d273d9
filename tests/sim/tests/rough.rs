//! Scenarios from real services, with agents that write attributes, hang, lie and fail.

use rota_sim::admin::Deed;
use rota_sim::agents::Trick;
use rota_sim::chaos::Profile;
use rota_sim::client::Step;
use rota_sim::clock::{MS, SECOND, Time};
use rota_sim::pieces::{Kind, Piece, Tie};
use rota_sim::script::{Character, Write};
use rota_sim::setup::Setup;
use rota_sim::world::{What, World};

use crate::common::{fine, peace, place, tail, until};

/// Three hosts that were just configured with these services. They joined long before, so that the checkers attribute
/// every action to a DC.
fn configured(pieces: Vec<Piece>, ties: Vec<Tie>) -> World {
    let mut world = World::new(7, Setup::of_pieces(pieces, ties));
    world.profile = Profile::of_seed(1);
    world.settles = 25 * SECOND;
    world.found();
    let stands = world.run_till(60 * SECOND, |world| world.client.configured);
    fine(&world);
    assert!(stands, "the cluster was not founded");
    world
}

/// The same, when everything runs.
fn cluster(pieces: Vec<Piece>, ties: Vec<Tie>) -> World {
    let mut world = configured(pieces, ties);
    world.run_for(30 * SECOND);
    peace(&world);
    world
}

/// Counts the log lines at or after `since` that contain this text.
fn told(world: &World, since: Time, line: &str) -> usize {
    world.story.iter().filter(|(at, told)| *at >= since && told.contains(line)).count()
}

fn follow(world: &World, resource: &str) -> usize {
    world.hosts.iter().filter(|host| host.run.services.follows.contains_key(resource)).count()
}

/// A replica that misses the notification does not replicate.
#[test]
fn replicas_are_notified_of_a_promotion_during_which_the_agent_writes() {
    let mut world = configured(vec![Piece::promotable("redis", Character::Redis)], Vec::new());
    until(&mut world, 20 * SECOND, "nobody is promoted", |w| !w.promoted("redis").is_empty());
    until(&mut world, 10 * SECOND, "replicas follow nobody", |w| follow(w, "redis") == 3);
    let old = world.promoted("redis")[0];
    world.power_off(old);
    let next = |w: &World| w.promoted("redis").iter().any(|host| *host != old);
    // Each instance is notified before and after each step, which takes five times five seconds if one hangs.
    until(&mut world, 40 * SECOND, "nobody is promoted again", next);
    let new = world.promoted("redis")[0];
    let name = world.name(new).to_string();
    let all_follow = |w: &World| {
        let others = (0..3).filter(|host| *host != old);
        others.into_iter().all(|host| {
            let followed = w.hosts[host].run.services.follows.get("redis");
            followed.is_some_and(|followed| followed.as_str() == name)
        })
    };
    until(&mut world, 10 * SECOND, "replicas follow the one that is dead", all_follow);
}

/// The agent runs `attrd_updater -D` on an unset attribute in each pre-promote notification.
#[test]
fn deleting_an_unset_attribute_does_not_abort_the_transition() {
    let world = configured(vec![Piece::promotable("maria", Character::Mariadb)], Vec::new());
    promoted_with_few_notifications(world, "maria");
}

/// PAF writes a new private value in each pre-promote notification.
#[test]
fn a_notification_that_writes_another_value_each_time_is_sent_once() {
    let world = configured(vec![Piece::promotable("pgsqld", Character::Paf)], Vec::new());
    promoted_with_few_notifications(world, "pgsqld");
}

#[track_caller]
fn promoted_with_few_notifications(mut world: World, resource: &str) {
    let since = world.now;
    until(&mut world, 30 * SECOND, "nobody is promoted", |w| !w.promoted(resource).is_empty());
    world.run_for(10 * SECOND);
    peace(&world);
    let begins = format!("begins {resource}_pre_notify_promote_0");
    let many = told(&world, since, &begins);
    // Once per host, and once more if the first transition knew fewer instances.
    assert!(many <= 6, "{many} notifications before one promotion\n{}", tail(&world));
}

#[test]
fn a_no_op_write_triggers_no_transition() {
    let mut world = cluster(vec![Piece::plain("vip", Kind::Single)], Vec::new());
    let write =
        |value| Write { node: 1, name: "cookie".into(), value, private: false, dampened: false };
    let set = || rota_cib::change::NewValue::Set("7".into());
    world.writes_now(1, write(set()));
    world.run_for(5 * SECOND);
    let leader = world.leaders()[0].0;
    let applied = |w: &World| {
        let node = &w.hosts[leader].daemon.as_ref().expect("it runs").node;
        node.replica().applied().0
    };
    let before = applied(&world);
    for _ in 0..5 {
        world.writes_now(1, write(set()));
        world.writes_now(
            2,
            Write { name: "unset".into(), ..write(rota_cib::change::NewValue::Unset) },
        );
        world.run_for(SECOND);
    }
    peace(&world);
    // Monitors with an unchanged result add no entries either.
    assert_eq!(applied(&world), before, "entries for no change");
}

/// The bootstrapping instance sets the others' scores before its promotion ends.
#[test]
fn no_instance_is_promoted_during_the_first_promotion() {
    let galera = Piece {
        kind: Kind::Promotable(3),
        monitor_s: Some(2),
        ordered: true,
        ..Piece::promotable("galera", Character::Galera)
    };
    let mut world = configured(vec![galera], Vec::new());
    for host in 0..3 {
        world.trick(host, "galera", "promote", Trick::Slow);
    }
    until(&mut world, 60 * SECOND, "not all are promoted", |w| w.promoted("galera").len() == 3);
    world.run_for(10 * SECOND);
    peace(&world);
}

/// A monitor for the promoted role must not run after the demotion.
#[test]
fn a_demotion_makes_no_false_failures() {
    let pg = Piece { monitor_s: Some(1), ..Piece::promotable("pg", Character::Stateful) };
    let mut world = cluster(vec![pg], Vec::new());
    for round in 0..8 {
        let old = world.promoted("pg")[0];
        // At another moment between two monitors each time.
        world.run_for(130 * MS * round);
        world.trick(old, "pg", "demote", Trick::Slow);
        world.administer(Deed::Disable(0, true));
        until(&mut world, 30 * SECOND, "it is not stopped", |w| w.active("pg").is_empty());
        world.administer(Deed::Disable(0, false));
        until(&mut world, 30 * SECOND, "it is not promoted", |w| !w.promoted("pg").is_empty());
        world.run_for(3 * SECOND);
        fine(&world);
    }
    peace(&world);
}

/// Otherwise the instances would be notified of a demotion that never happens.
#[test]
fn an_announced_demotion_survives_a_management_change_of_another_resource() {
    let mut world = cluster(vec![Piece::promotable("pg", Character::Stateful)], Vec::new());
    let (old, since) = (world.promoted("pg")[0], world.now);
    world.trick(old, "pg", "pre_notify_demote", Trick::Slow);
    world.administer(Deed::Disable(0, true));
    let is_announced = |w: &World| told(w, since, "begins pg_pre_notify_demote_0") == 3;
    until(&mut world, 5 * SECOND, "nobody hears of it", is_announced);
    world.administer(Deed::Add);
    until(&mut world, 30 * SECOND, "it is not stopped", |w| w.active("pg").is_empty());
    assert_eq!(told(&world, since, "begins pg_pre_notify_demote_0"), 3, "{}", tail(&world));
}

/// One faulty replica must not block the failover.
#[test]
fn a_notification_that_fails_stops_nothing() {
    notifications_that(Trick::Fail);
}

#[test]
fn a_notification_that_cannot_be_executed_stops_nothing() {
    notifications_that(Trick::Error);
}

#[test]
fn a_notification_that_hangs_costs_no_more_than_its_time() {
    notifications_that(Trick::Hang);
}

#[track_caller]
fn notifications_that(trick: Trick) {
    let mut world = cluster(vec![Piece::promotable("pg", Character::Stateful)], Vec::new());
    let old = world.promoted("pg")[0];
    let sick = (old + 1) % 3;
    let broken = &mut world.hosts[sick].run.services.broken;
    broken.insert(("pg".into(), "notify".into()), trick);
    let since = world.now;
    world.power_off(old);
    // The host may return before a hanging replica has had all its notifications.
    let next = |w: &World| !w.promoted("pg").is_empty();
    // Each instance is notified before and after each step, which takes five times five seconds if one hangs.
    until(&mut world, 40 * SECOND, "nobody is promoted again", next);
    world.run_for(60 * SECOND);
    peace(&world);
    world.administer(Deed::Disable(0, true));
    until(&mut world, 40 * SECOND, "it is not stopped", |w| w.active("pg").is_empty());
    let calls = told(&world, since, &format!("n{}: begins pg_p", sick + 1));
    assert!(calls <= 40, "{calls} notifications on the sick host\n{}", tail(&world));
}

/// The start in flight must not be mistaken for the one after the stop.
#[test]
fn a_resource_whose_dependency_dies_during_its_start_is_restarted() {
    let va = Piece { monitor_s: Some(1), ..Piece::plain("va", Kind::Single) };
    let db = Piece { monitor_s: None, timeout_s: 8, ..Piece::plain("db", Kind::Single) };
    let tie = Tie { first: 0, then: 1, order: Some("Mandatory"), colocation: Some("INFINITY") };
    let mut world = cluster(vec![va, db], vec![tie]);
    let host = place(&world, "db");
    world.administer(Deed::Disable(1, true));
    until(&mut world, 10 * SECOND, "it is not stopped", |w| w.active("db").is_empty());
    world.run_for(SECOND);
    world.trick(host, "db", "start", Trick::Slow);
    world.administer(Deed::Disable(1, false));
    until(&mut world, 10 * SECOND, "it is not being started", |w| !w.active("db").is_empty());
    world.kill_service(host, "va");
    world.run_for(30 * SECOND);
    peace(&world);
}

/// The same within a group.
#[test]
fn a_group_member_whose_predecessor_dies_during_its_start_is_restarted() {
    let front = Piece { monitor_s: Some(1), timeout_s: 8, ..Piece::plain("g", Kind::Group(2)) };
    let mut world = cluster(vec![front], Vec::new());
    let host = place(&world, "gb");
    world.trick(host, "gb", "start", Trick::Slow);
    world.kill_service(host, "gb");
    until(&mut world, 10 * SECOND, "it is not being started", |w| !w.active("gb").is_empty());
    world.run_for(SECOND);
    let since = world.now;
    world.kill_service(host, "ga");
    world.run_for(40 * SECOND);
    peace(&world);
    // The monitor that follows the first start must not run after the stop.
    let fails = format!("gb_monitor_1000 on {} failed", world.name(host));
    assert_eq!(told(&world, since, &fails), 0);
}

/// The wrong order would be start, start, stop.
#[test]
fn a_parameter_edited_during_the_start_ends_with_a_start() {
    for monitor_s in [None, Some(2)] {
        let db = Piece { monitor_s, timeout_s: 8, ..Piece::plain("db", Kind::Single) };
        let mut world = cluster(vec![db], Vec::new());
        let host = place(&world, "db");
        world.administer(Deed::Disable(0, true));
        until(&mut world, 10 * SECOND, "it is not stopped", |w| w.active("db").is_empty());
        world.run_for(SECOND);
        for any in 0..3 {
            world.trick(any, "db", "start", Trick::Slow);
        }
        world.administer(Deed::Disable(0, false));
        until(&mut world, 10 * SECOND, "it is not being started", |w| !w.active("db").is_empty());
        world.run_for(SECOND);
        world.administer(Deed::Edit(0));
        world.run_for(40 * SECOND);
        peace(&world);
        assert!(host < 3);
    }
}

/// A clone with a broken agent is disabled.
#[test]
fn stops_that_fail_everywhere_leave_a_majority_alive() {
    let mut world = cluster(vec![Piece::plain("cx", Kind::Clone)], Vec::new());
    world.break_package("cx", "stop", Trick::Fail);
    world.administer(Deed::Disable(0, true));
    let end = world.now + 120 * SECOND;
    while world.now < end {
        world.run_for(100 * MS);
        fine(&world);
        let alive = world.hosts.iter().filter(|host| host.boot.is_some()).count();
        assert!(alive >= 2, "{alive} hosts are on\n{}", tail(&world));
    }
    for host in &mut world.hosts {
        host.run.services.broken.clear();
    }
    world.administer(Deed::Restore);
    world.run_for(10 * SECOND);
    world.later(0, What::Client(Step::Cleanup(0)));
    world.run_for(60 * SECOND);
    peace(&world);
}

/// `failure-timeout` takes effect without any other event.
#[test]
fn a_failure_expires_by_itself() {
    let db = Piece { failure_timeout_s: Some(7), ..Piece::plain("db", Kind::Single) };
    let mut world = cluster(vec![db], Vec::new());
    world.break_package("db", "start", Trick::Fail);
    let host = place(&world, "db");
    world.kill_service(host, "db");
    // It failed on all.
    until(&mut world, 20 * SECOND, "it did not fail", |w| {
        told(w, 60 * SECOND, "FAILS db_start_0") >= 3
    });
    let failed = world.now;
    for host in &mut world.hosts {
        host.run.services.broken.clear();
    }
    until(&mut world, 12 * SECOND, "it did not expire", |w| !w.active("db").is_empty());
    // The failure of the first host expires first, and at once: dates count whole seconds.
    assert!(world.now <= failed + 9 * SECOND, "late by {} ms", (world.now - failed) / MS - 7_000);
    world.run_for(10 * SECOND);
    peace(&world);
}

/// The power-off of a reboot may cost the quorum, or the DC.
#[test]
fn a_reboot_ends_with_the_host_on_although_its_power_off_costs_quorum() {
    let mut world = cluster(vec![Piece::plain("vip", Kind::Single)], Vec::new());
    let leader = world.leaders()[0].0;
    let (gone, target) = ((leader + 1) % 3, (leader + 2) % 3);
    world.later(0, What::Client(Step::Leave(gone)));
    until(&mut world, 20 * SECOND, "it does not leave", |w| w.hosts[gone].departed);
    world.power_off(gone);
    world.run_for(5 * SECOND);
    world.client_asks_to_reboot(leader, target);
    until(&mut world, 20 * SECOND, "it is not shot", |w| w.hosts[target].boot.is_none());
    until(&mut world, 60 * SECOND, "it stays off", |w| w.hosts[target].boot.is_some());
}

/// The same when the DC executes it, and dies before the power-on.
#[test]
fn a_reboot_ends_with_the_host_on_though_the_dc_dies_in_between() {
    let mut world = cluster(vec![Piece::plain("vip", Kind::Single)], Vec::new());
    let leader = world.leaders()[0].0;
    let target = (leader + 1) % 3;
    world.client_asks_to_reboot(leader, target);
    until(&mut world, 20 * SECOND, "it is not shot", |w| w.hosts[target].boot.is_none());
    world.power_off(leader);
    world.run_for(5 * SECOND);
    world.power_on(leader, 5 * SECOND);
    until(&mut world, 90 * SECOND, "it stays off", |w| w.hosts[target].boot.is_some());
}

/// A stop fails while two of three nodes are online. Fencing would cost quorum, so the host is spared and the failure
/// is reported.
#[test]
fn a_failed_stop_causes_no_fencing_that_would_cost_quorum() {
    let db = Piece { on_fail: vec![("stop", "fence")], ..Piece::plain("db", Kind::Single) };
    let mut world = cluster(vec![Piece::plain("vip", Kind::Single), db], Vec::new());
    let host = place(&world, "db");
    let gone = (0..3).find(|other| *other != host && *other != place(&world, "vip"));
    let gone = gone.unwrap_or((host + 1) % 3);
    world.later(0, What::Client(Step::Leave(gone)));
    until(&mut world, 20 * SECOND, "it does not leave", |w| w.hosts[gone].departed);
    world.power_off(gone);
    world.run_for(5 * SECOND);
    let since = world.now;
    world.break_package("db", "stop", Trick::Fail);
    world.administer(Deed::Disable(1, true));
    until(&mut world, 20 * SECOND, "no stop fails", |w| told(w, since, "FAILS db_stop_0") > 0);
    world.run_for(60 * SECOND);
    fine(&world);
    for other in (0..3).filter(|other| *other != gone) {
        assert!(world.hosts[other].boot.is_some(), "n{} was shot\n{}", other + 1, tail(&world));
    }
    // Other resources are still recovered.
    world.kill_service(place(&world, "vip"), "vip");
    until(&mut world, 20 * SECOND, "it is not started", |w| w.active("vip").len() == 1);
    // Once the third node is back, the host can be fenced.
    world.power_on(gone, 3 * SECOND);
    until(&mut world, 60 * SECOND, "it is never shot", |w| w.hosts[host].boot.is_none());
    for host in &mut world.hosts {
        host.run.services.broken.clear();
    }
    world.administer(Deed::Disable(1, false));
    world.later(30 * SECOND, What::Client(Step::Cleanup(0)));
    world.run_for(90 * SECOND);
    peace(&world);
}

/// Unrelated resources do not wait for the faulty clone.
#[test]
fn a_failover_does_not_wait_for_notifications_of_others_that_hang() {
    let pg = Piece { timeout_s: 20, ..Piece::promotable("pg", Character::Stateful) };
    let vip = Piece { monitor_s: Some(1), ..Piece::plain("vip", Kind::Single) };
    let mut world = cluster(vec![pg, vip], Vec::new());
    let hung = (world.promoted("pg")[0] + 1) % 3;
    world.hosts[hung].run.services.broken.insert(("pg".into(), "notify".into()), Trick::Hang);
    let since = world.now;
    let promoted = world.promoted("pg")[0];
    world.kill_service(promoted, "pg");
    let hangs = format!("n{}: begins pg_p", hung + 1);
    until(&mut world, 10 * SECOND, "nothing is told", |w| told(w, since, &hangs) > 0);
    let (host, died) = (place(&world, "vip"), world.now);
    world.kill_service(host, "vip");
    until(&mut world, 10 * SECOND, "it stays down", |w| !w.active("vip").is_empty());
    // A monitor each second, a stop and a start.
    let took = (world.now - died) / MS;
    assert!(took < 2_000, "{took} ms\n{}", tail(&world));
    for host in &mut world.hosts {
        host.run.services.broken.clear();
    }
    world.run_for(120 * SECOND);
    peace(&world);
}

/// Its intermittent heartbeats must not keep it a member while its service is down.
#[test]
fn a_host_whose_daemon_keeps_dying_is_replaced() {
    let mut world = cluster(vec![Piece::plain("vip", Kind::Single)], Vec::new());
    let host = place(&world, "vip");
    world.kill_service(host, "vip");
    for _ in 0..20 {
        world.crash(host, 50 * MS);
        world.run_for(250 * MS);
    }
    fine(&world);
    assert_ne!(place(&world, "vip"), host);
    world.run_for(60 * SECOND);
    peace(&world);
}

/// A slow disk costs no node its membership, not even the leader.
#[test]
fn an_fsync_of_a_third_of_a_second_causes_no_fencing() {
    let pg = Piece::promotable("pg", Character::Stateful);
    let mut world = cluster(vec![pg, Piece::plain("vip", Kind::Single)], Vec::new());
    for host in 0..3 {
        world.disk_slow(host, 300 * MS);
    }
    let since = world.now;
    let host = place(&world, "vip");
    world.kill_service(host, "vip");
    world.administer(Deed::Edit(0));
    world.run_for(60 * SECOND);
    fine(&world);
    assert_eq!(told(&world, since, "loses its power"), 0, "{}", tail(&world));
    for host in 0..3 {
        world.disk_slow(host, 0);
    }
    world.run_for(60 * SECOND);
    peace(&world);
}

#[test]
fn a_resource_that_is_deleted_stops() {
    let mut world = cluster(vec![Piece::plain("vip", Kind::Single)], Vec::new());
    world.administer(Deed::Add);
    until(&mut world, 20 * SECOND, "it is not started", |w| !w.active("extra").is_empty());
    world.run_for(5 * SECOND);
    world.administer(Deed::Delete);
    until(&mut world, 10 * SECOND, "it goes on", |w| w.active("extra").is_empty());
    world.run_for(10 * SECOND);
    peace(&world);
}

#[test]
fn a_resource_that_keeps_dying_is_restarted_with_back_off() {
    let vip = Piece { monitor_s: Some(1), ..Piece::plain("vip", Kind::Single) };
    let mut world = cluster(vec![vip], Vec::new());
    let since = world.now;
    while world.now < since + 60 * SECOND {
        for host in world.active("vip") {
            world.kill_service(host, "vip");
        }
        world.run_for(100 * MS);
    }
    // The back-off is 0.1, 0.2, 0.4 … 10 s. Without it there would be at least one start per second.
    let starts = told(&world, since, "begins vip_start_0");
    assert!((5..=25).contains(&starts), "{starts} starts\n{}", tail(&world));
    world.run_for(60 * SECOND);
    peace(&world);
}
