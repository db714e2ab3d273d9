//! Failures that are older than `failure-timeout` before anything was done about them.

use rota_sim::admin::Deed;
use rota_sim::agents::Trick;
use rota_sim::clock::SECOND;
use rota_sim::fence::Mood;
use rota_sim::pieces::{Kind, Piece, Tie};
use rota_sim::world::World;

use crate::common::{cluster, peace, place, power_losses, until};

fn forgetful(name: &'static str, kind: Kind) -> Piece {
    Piece { failure_timeout_s: Some(3), ..Piece::plain(name, kind) }
}

/// Seed 100004859: a failure that is dated at the start of a hung operation has expired when it is reported.
#[test]
fn a_stop_that_hangs_beyond_the_failure_timeout_causes_fencing() {
    let mut world = cluster(vec![forgetful("db", Kind::Single)], Vec::new());
    let (host, since) = (place(&world, "db"), world.now);
    world.trick(host, "db", "stop", Trick::Hang);
    world.administer(Deed::Disable(0, true));
    until(&mut world, 30 * SECOND, "nobody is fenced", |w| power_losses(w, since) == 1);
}

#[test]
fn a_fencing_that_outlasts_the_failure_timeout_is_not_cancelled() {
    let mut world = cluster(vec![forgetful("db", Kind::Single)], Vec::new());
    let (host, since) = (place(&world, "db"), world.now);
    world.hosts[host].card = Mood::Refusing;
    world.trick(host, "db", "stop", Trick::Fail);
    world.administer(Deed::Disable(0, true));
    world.run_for(10 * SECOND);
    world.hosts[host].card = Mood::Good;
    until(&mut world, 60 * SECOND, "nobody is fenced", |w| power_losses(w, since) == 1);
}

/// The resource arrives although its agent reports failure, which expires while a dependent stops.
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

/// Seed 150005927 with seven hosts: only the monitor's record remains, whose results must still count.
#[test]
fn a_service_is_recovered_after_its_ignored_start_failure_expires() {
    let db = Piece { on_fail: vec![("start", "ignore")], ..forgetful("db", Kind::Single) };
    let mut world = cluster(vec![db], Vec::new());
    let host = place(&world, "db");
    world.trick(host, "db", "start", Trick::Lie);
    for _ in 0..2 {
        world.kill_service(place(&world, "db"), "db");
        until(&mut world, 10 * SECOND, "it stays dead", |w| !w.active("db").is_empty());
        world.run_for(20 * SECOND);
    }
    peace(&world);
}

#[test]
fn a_failure_dated_in_the_future_expires_one_timeout_after_the_clock_is_corrected() {
    let db = Piece { failure_timeout_s: Some(20), ..Piece::plain("db", Kind::Single) };
    let mut world = cluster(vec![db], Vec::new());
    let is_counted = |world: &World| {
        let cib = &world.hosts[0].daemon.as_ref().unwrap().node.state().cib;
        rota_cib::xml::write(cib).contains("fail-count-db")
    };
    world.hosts.iter_mut().for_each(|host| host.run.services.wall_is_fast = 8 * 3_600);
    world.kill_service(place(&world, "db"), "db");
    until(&mut world, 30 * SECOND, "the failure is not counted", is_counted);
    world.hosts.iter_mut().for_each(|host| host.run.services.wall_is_fast = 0);
    world.run_for(15 * SECOND);
    assert!(is_counted(&world), "the failure expired early");
    until(&mut world, 10 * SECOND, "the failure does not expire", |w| !is_counted(w));
}
