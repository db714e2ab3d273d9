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

/// Each plan promoted another one beside it and was refused by its checker: nothing was recovered any more,
/// and nobody fenced.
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

/// The best one was tried again for ever, and whoever had got the role meanwhile was demoted for that.
#[test]
fn who_cannot_be_promoted_does_not_keep_others_from_it() {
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

    // Somebody has mended it, and says so.
    world.hosts[best].run.services.broken.clear();
    world.administer(Deed::Refresh(0));
    world.run_for(30 * SECOND);
    fine(&world);
    assert_eq!(promoted(&world), best);
}

/// Seed 120001103 of two hosts and a witness. The only one that could be promoted was demoted after its failure,
/// and nobody planned again.
#[test]
fn the_only_one_that_can_be_promoted_is_tried_again_and_ever_more_slowly() {
    let db = Piece {
        on_fail: vec![("promote", "demote")],
        ..Piece::promotable("db", Character::Stateful)
    };
    let mut world = cluster(vec![db], Vec::new());
    // A score that is written in the demotion would bring the next plan.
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

/// The failed demotion took the place of the failed promotion in the history: that node was tried for ever.
#[test]
fn who_can_neither_be_promoted_nor_demoted_does_not_keep_others_from_it() {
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

/// The cleanup took along all that said that it was promoted, and its failed stop the failed probe.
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
