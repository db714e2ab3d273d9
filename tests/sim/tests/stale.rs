//! Scenarios in which the DC's knowledge becomes outdated.

use rota_sim::admin::Deed;
use rota_sim::agents::Trick;
use rota_sim::client::Step;
use rota_sim::clock::SECOND;
use rota_sim::fence::Mood;
use rota_sim::habits::Habits;
use rota_sim::pieces::{Kind, Piece, Tie};
use rota_sim::setup::Setup;
use rota_sim::world::{What, World};

use crate::common::{fine, peace, place, power_losses, stands, tail, until};

/// Seed 83000449: the reload must not wait for `cluster-recheck-interval`.
#[test]
fn a_migrated_resource_reloads_a_changed_parameter_on_arrival() {
    let habits = Habits { reloads: true, ..Habits::NONE };
    let vm = Piece { habits, ..Piece::plain("vm", Kind::Migrating) };
    let mut world = stands(Setup::of_pieces(vec![vm], Vec::new()));
    let (old, since) = (place(&world, "vm"), world.now);
    // One transition must see both changes.
    for deed in [Deed::Maintenance(true), Deed::Tune(0), Deed::Ban(0, old, 600)] {
        world.administer(deed);
        world.run_for(SECOND);
    }
    world.administer(Deed::Maintenance(false));
    let reloads = |w: &World| {
        w.story.iter().any(|(at, line)| *at > since && line.contains("ends vm_reload-agent"))
    };
    until(&mut world, 3 * SECOND, "it does not reload", reloads);
    assert_ne!(place(&world, "vm"), old);
    world.run_for(10 * SECOND);
    peace(&world);
}

/// Seed 83001092: while the DC stalls, the other member loses quorum and stops its resources. A third node then
/// restores the majority, and the DC must not start their dependents.
#[test]
fn a_dc_that_has_stalled_queries_its_members_before_it_schedules() {
    let db = Piece { monitor_s: Some(3), ..Piece::plain("db", Kind::Single) };
    let tie = Tie { first: 0, then: 1, order: Some("Mandatory"), colocation: None };
    let mut world =
        stands(Setup::of_pieces(vec![Piece::plain("vip", Kind::Single), db], vec![tie]));
    let dc = world.leaders()[0].0;
    let (other, third) = ((dc + 1) % 3, (dc + 2) % 3);
    world.later(0, What::Client(Step::Leave(third)));
    world.administer(Deed::Ban(0, dc, 600));
    world.run_for(10 * SECOND);
    world.administer(Deed::Ban(1, other, 600));
    world.run_for(10 * SECOND);
    assert_eq!((place(&world, "vip"), place(&world, "db")), (other, dc), "{}", tail(&world));

    world.pause(dc, 20 * SECOND);
    world.kill_service(dc, "db");
    world.run_for(10 * SECOND);
    assert!(world.active("vip").is_empty(), "{}", tail(&world));
    world.pause(other, 60 * SECOND);
    world.hosts[third].departed = false;
    world.start_daemon(third);
    let since = world.now;
    until(&mut world, 40 * SECOND, "nothing is recovered", |w| !w.active("vip").is_empty());
    let is_early = |(at, line): &(_, String)| *at > since && line.contains("begins db_start");
    assert!(!world.story.iter().any(is_early), "{}", tail(&world));
}

/// Seed 84002507: a stop fails everywhere, and the DC is asked to leave while one host is being fenced. That fencing is
/// cancelled too late, and the DC must not be fenced for the same stop.
#[test]
fn a_cancelled_fencing_counts_as_possibly_executed() {
    let pieces = vec![Piece::plain("sick", Kind::Clone), Piece::plain("vip", Kind::Single)];
    let mut world = stands(Setup { hosts: 5, ..Setup::of_pieces(pieces, Vec::new()) });
    let dc = world.leaders()[0].0;
    let away = [(dc + 1) % 5, (dc + 2) % 5];
    for host in away {
        world.later(0, What::Client(Step::Leave(host)));
        world.run_for(10 * SECOND);
    }
    let since = world.now;
    world.break_package("sick", "stop", Trick::Fail);
    world.administer(Deed::Disable(0, true));
    world.run_for(10 * SECOND);
    assert_eq!(power_losses(&world, since), 0, "all are needed\n{}", tail(&world));

    (0..5).for_each(|host| world.hosts[host].card = Mood::Mute);
    world.hosts[away[0]].departed = false;
    world.start_daemon(away[0]);
    until(&mut world, 20 * SECOND, "nobody is shot", |w| power_losses(w, since) > 0);
    world.later(0, What::Client(Step::Leave(dc)));
    world.run_for(15 * SECOND);
    fine(&world);
    assert_eq!(power_losses(&world, since), 1, "{}", tail(&world));
}

/// Seed 85001900: the end of the lost boot must neither cancel nor satisfy the request for the new one.
#[test]
fn a_request_to_fence_a_new_boot_outlives_the_end_of_the_previous_one() {
    for asked_after in [0, SECOND / 1000, SECOND / 50] {
        let pieces = vec![Piece::plain("vip", Kind::Single)];
        let mut world = stands(Setup::of_pieces(pieces, Vec::new()));
        let target = (world.leaders()[0].0 + 1) % 3;
        world.hosts[target].card = Mood::Refusing;
        world.power_off(target);
        world.run_for(5 * SECOND);
        world.power_on(target, SECOND);
        until(&mut world, 5 * SECOND, "it does not boot", |w| w.hosts[target].daemon.is_some());
        world.run_for(asked_after);
        let boot = world.hosts[target].boot;
        world.client_asks_to_reboot(target, target);
        world.run_for(5 * SECOND);
        world.hosts[target].card = Mood::Good;
        world.run_for(60 * SECOND);
        peace(&world);
        assert_ne!(world.hosts[target].boot, boot, "after {asked_after}\n{}", tail(&world));
    }
}
