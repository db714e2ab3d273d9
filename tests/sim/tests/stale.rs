//! What a DC knew when it planned is not so any more.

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

/// Seed 83000449: it went on as it was until the next plan, a quarter of an hour later.
#[test]
fn what_migrates_with_a_parameter_to_take_up_does_so_when_it_has_arrived() {
    let habits = Habits { reloads: true, ..Habits::NONE };
    let vm = Piece { habits, ..Piece::plain("vm", Kind::Migrating) };
    let mut world = stands(Setup::of_pieces(vec![vm], Vec::new()));
    let (old, since) = (place(&world, "vm"), world.now);
    // One plan is to meet both changes.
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

/// Seed 83001092: while the DC stood still the other member had lost its quorum, and stopped what it ran. A
/// third gave the DC its majority back, and it began a service on top of what was gone.
#[test]
fn a_dc_that_has_stood_still_hears_its_members_before_it_plans() {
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

/// Seed 84002507: a stop has failed everywhere, and one host is being shot for it when the DC is asked to leave. That
/// one is needed now, and its fencing is called off, too late. The DC was shot for the same stop.
#[test]
fn a_shot_that_was_called_off_may_have_hit() {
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

/// Seed 85001900: the end of the lost boot ended the DC's job for the new one, or answered the wish. It was forgotten,
/// or taken up by the next DC, minutes later.
#[test]
fn a_wish_to_fence_a_boot_outlives_the_end_of_the_one_before() {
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
