//! Failures that are older than `failure-timeout` before anything was done about them, and what arrives late.

mod common;

use rota_sim::admin::Deed;
use rota_sim::agents::Trick;
use rota_sim::clock::{MS, SECOND, Time};
use rota_sim::fence::Mood;
use rota_sim::pieces::{Kind, Piece, Tie};
use rota_sim::world::World;

use common::{cluster, cut_off, fine, peace, place, power_losses, tail, until};

fn forgetful(name: &'static str, kind: Kind) -> Piece {
    Piece { failure_timeout_s: Some(3), ..Piece::plain(name, kind) }
}

fn is_told(world: &World, since: Time, what: &str) -> bool {
    world.story.iter().any(|(at, line)| *at >= since && line.contains(what))
}

/// Seed 100004859: a failure was dated by the beginning of what hung, and had expired when it was told.
#[test]
fn a_stop_that_hangs_for_longer_than_failures_count_costs_its_host() {
    let mut world = cluster(vec![forgetful("db", Kind::Single)], Vec::new());
    let (host, since) = (place(&world, "db"), world.now);
    world.trick(host, "db", "stop", Trick::Hang);
    world.administer(Deed::Disable(0, true));
    until(&mut world, 30 * SECOND, "nobody is fenced", |w| power_losses(w, since) == 1);
}

/// It was called off whenever the failure expired, and wanted anew with the next one.
#[test]
fn a_fencing_that_takes_longer_than_failures_count_is_not_called_off() {
    let mut world = cluster(vec![forgetful("db", Kind::Single)], Vec::new());
    let (host, since) = (place(&world, "db"), world.now);
    world.hosts[host].card = Mood::Refusing;
    world.trick(host, "db", "stop", Trick::Fail);
    world.administer(Deed::Disable(0, true));
    world.run_for(10 * SECOND);
    world.hosts[host].card = Mood::Good;
    until(&mut world, 60 * SECOND, "nobody is fenced", |w| power_losses(w, since) == 1);
}

/// It had arrived, its agent said otherwise, and that was forgotten while what depends on it stopped.
#[test]
fn the_target_of_a_failed_migration_is_not_forgotten_with_the_failure() {
    let pieces = vec![forgetful("vm", Kind::Migrating), Piece::plain("app", Kind::Single)];
    let tie = Tie { first: 0, then: 1, order: Some("Mandatory"), colocation: None };
    let mut world = cluster(pieces, vec![tie]);
    let source = place(&world, "vm");
    world.trick(source, "vm", "migrate_to", Trick::Lie);
    world.trick(place(&world, "app"), "app", "stop", Trick::Slow);
    world.administer(Deed::Ban(0, source, 2));
    world.run_for(60 * SECOND);
    peace(&world);
}

/// The target had stopped it for want of a quorum before it arrived, and that was taken for the last word.
#[test]
fn what_arrives_without_a_quorum_is_looked_for() {
    for first_back in 0..3 {
        let mut world = cluster(vec![Piece::plain("vm", Kind::Migrating)], Vec::new());
        let (source, since) = (place(&world, "vm"), world.now);
        world.net.migrates_apart = true;
        world.trick(source, "vm", "migrate_to", Trick::Slow);
        world.administer(Deed::Ban(0, source, 3));
        until(&mut world, 5 * SECOND, "it stays", |w| is_told(w, since, "begins vm_migrate_to"));
        world.run_for(200 * MS);
        (0..3).for_each(|host| cut_off(&mut world, host, true));
        world.run_for(8 * SECOND);
        assert!(is_told(&world, since, "vm migrates from"), "{}", tail(&world));
        // Who tells first what it did alone is chance.
        cut_off(&mut world, first_back, false);
        world.run_for(20 * MS);
        (0..3).for_each(|host| cut_off(&mut world, host, false));
        world.run_for(60 * SECOND);
        fine(&world);
        place(&world, "vm");
    }
}
