//! Changes of role that fail.

use rota_sim::admin::Deed;
use rota_sim::agents::Trick;
use rota_sim::clock::SECOND;
use rota_sim::pieces::{Kind, Piece};
use rota_sim::script::Character;
use rota_sim::world::World;

use crate::common;
use crate::common::{cluster, fine, place, tail, until};

fn promoted(world: &World) -> usize {
    let [host] = world.promoted("db")[..] else { panic!("one is promoted\n{}", tail(world)) };
    host
}

/// If it were ignored, every transition would promote a second instance and be rejected by the checker.
#[test]
fn a_demotion_that_fails_is_not_ignored() {
    let db = Piece {
        on_fail: vec![("demote", "ignore")],
        ..Piece::promotable("db", Character::Stateful)
    };
    let mut world = cluster(vec![db, Piece::plain("vip", Kind::Single)], Vec::new());
    let old = promoted(&world);
    world.trick(old, "db", "demote", Trick::Fail);
    world.administer(Deed::Demote(0, old, 600));
    world.run_for(20 * SECOND);
    fine(&world);
    assert_ne!(promoted(&world), old);
    place(&world, "vip");
}

/// The best candidate must not be retried forever at the expense of the current primary.
#[test]
fn an_instance_whose_promotion_fails_does_not_block_others() {
    let mut world = cluster(vec![Piece::promotable("db", Character::Stateful)], Vec::new());
    let best = promoted(&world);
    let wish = format!("node='{}' role='Promoted' score='500'", world.name(best));
    common::constrain(&mut world, &format!("<rsc_location id='wish' rsc='db-clone' {wish}/>"));
    let broken = &mut world.hosts[best].run.services.broken;
    broken.insert(("db".into(), "promote".into()), Trick::Fail);
    world.trick(best, "db", "monitor", Trick::Fail);
    world.run_for(30 * SECOND);
    let (successor, since) = (promoted(&world), world.now);
    assert_ne!(successor, best);
    world.run_for(60 * SECOND);
    let changes = |(at, line): &(_, String)| *at > since && line.contains("mote_0");
    assert!(!world.story.iter().any(changes), "the role stays\n{}", tail(&world));

    // An administrator repairs it and refreshes the resource.
    world.hosts[best].run.services.broken.clear();
    world.administer(Deed::Refresh(0));
    world.run_for(30 * SECOND);
    fine(&world);
    assert_eq!(promoted(&world), best);
}

/// Seed 120001103 with two hosts and a witness: the demotion after the failure must be followed by another transition.
#[test]
fn the_only_candidate_for_promotion_is_retried_with_back_off() {
    let db = Piece {
        on_fail: vec![("promote", "demote")],
        ..Piece::promotable("db", Character::Stateful)
    };
    let mut world = cluster(vec![db], Vec::new());
    // A score written during the demotion would trigger that transition anyway.
    world.setup.pieces.as_mut().unwrap().pieces[0].character = Character::Plain;
    let old = promoted(&world);
    let (only, third) = ((old + 1) % 3, (old + 2) % 3);
    let broken = &mut world.hosts[only].run.services.broken;
    broken.insert(("db".into(), "promote".into()), Trick::Fail);
    let since = world.now;
    for host in [third, old] {
        let ban = format!("node='{}' role='Promoted' score='-INFINITY'", world.name(host));
        common::constrain(
            &mut world,
            &format!("<rsc_location id='ban{host}' rsc='db-clone' {ban}/>"),
        );
    }
    world.run_for(60 * SECOND);
    let is_try =
        |(at, line): &&(_, String)| *at > since && line.contains("requesting db_promote_0");
    let tries = world.story.iter().filter(is_try).count();
    assert!((8..20).contains(&tries), "{tries} tries\n{}", tail(&world));

    world.hosts[only].run.services.broken.clear();
    until(&mut world, 12 * SECOND, "nobody is promoted", |w| w.promoted("db") == [only]);
}

/// The failed demotion replaces the failed promotion in the history.
#[test]
fn an_instance_whose_promotion_and_demotion_fail_does_not_block_others() {
    let mut world = cluster(vec![Piece::promotable("db", Character::Stateful)], Vec::new());
    let best = promoted(&world);
    let wish = format!("node='{}' role='Promoted' score='500'", world.name(best));
    common::constrain(&mut world, &format!("<rsc_location id='wish' rsc='db-clone' {wish}/>"));
    for step in ["promote", "demote"] {
        world.hosts[best].run.services.broken.insert(("db".into(), step.into()), Trick::Fail);
    }
    world.trick(best, "db", "monitor", Trick::Fail);
    world.run_for(30 * SECOND);
    let (successor, since) = (promoted(&world), world.now);
    assert_ne!(successor, best);
    world.run_for(60 * SECOND);
    let changes = |(at, line): &(_, String)| *at > since && line.contains("mote_0");
    assert!(!world.story.iter().any(changes), "the role stays\n{}", tail(&world));
    fine(&world);
}

/// The refresh deletes the promotion's record, and the failed stop replaces the failed probe.
#[test]
fn a_primary_whose_agent_fails_at_everything_is_not_taken_for_a_replica_after_a_refresh() {
    let mut world = cluster(vec![Piece::promotable("db", Character::Stateful)], Vec::new());
    let old = promoted(&world);
    for step in ["monitor", "demote", "stop"] {
        world.hosts[old].run.services.broken.insert(("db".into(), step.into()), Trick::Error);
    }
    for _ in 0..3 {
        world.run_for(30 * SECOND);
        fine(&world);
        assert_eq!(promoted(&world), old);
        world.administer(Deed::Refresh(0));
    }
    world.run_for(30 * SECOND);

    world.hosts[old].run.services.broken.clear();
    world.administer(Deed::Refresh(0));
    world.run_for(30 * SECOND);
    world.administer(Deed::Demote(0, old, 600));
    world.run_for(30 * SECOND);
    assert_ne!(promoted(&world), old);
    fine(&world);
}
