//! Regression scenarios for missed notifications and expired failures.

use rota_sim::admin::Deed;
use rota_sim::agents::Trick;
use rota_sim::clock::{MS, SECOND};
use rota_sim::fence::Mood;
use rota_sim::pieces::{Kind, Piece};
use rota_sim::script::Character;
use rota_sim::setup::Setup;
use rota_sim::world::World;

use crate::common;
use crate::common::{fine, peace, place, stands, tail, until};

fn cluster(piece: Piece) -> World {
    stands(Setup::of_pieces(vec![piece], Vec::new()))
}

/// Seed 22000179: the replica would otherwise keep following the old primary.
#[test]
fn a_replica_that_was_paused_during_a_promotion_is_notified() {
    let mut world = cluster(Piece::promotable("redis", Character::Redis));
    world.administer(Deed::Disable(0, true));
    until(&mut world, 30 * SECOND, "it is not stopped", |w| w.active("redis").is_empty());
    (0..3).for_each(|each| world.trick(each, "redis", "promote", Trick::Slow));
    let since = world.now;
    world.administer(Deed::Disable(0, false));
    let promoting = |world: &World| {
        let begins = |host: &usize| format!("{}: begins redis_promote_0", world.name(*host));
        let is_it = |line: &str| {
            world.story.iter().rev().take_while(|(at, _)| *at > since).any(|(_, told)| told == line)
        };
        (0..3).find(|host| is_it(&begins(host)))
    };
    until(&mut world, 30 * SECOND, "nobody is promoted", |w| promoting(w).is_some());
    let next = promoting(&world).expect("somebody is");
    // Pause the DC, so that its successor must find the recipients in the log.
    let third = world.leaders()[0].0;
    assert_ne!(third, next);
    // Prevent its fencing.
    world.hosts[third].card = Mood::Refusing;
    world.pause(third, 4 * SECOND);
    world.run_for(20 * SECOND);
    world.hosts[third].card = Mood::Good;
    world.run_for(60 * SECOND);
    peace(&world);
}

/// Seed 22002681: a start fails midway, and the failure expires before quorum returns.
#[test]
fn a_failed_start_is_stopped_without_quorum_although_the_failure_expired() {
    let web =
        Piece { notify: true, failure_timeout_s: Some(2), ..Piece::plain("web", Kind::Clone) };
    let mut world = cluster(web);
    let host = (world.leaders()[0].0 + 1) % 3;
    world.trick(host, "web", "start", Trick::Lie);
    world.trick(host, "web", "pre_notify_stop", Trick::Hang);
    world.kill_service(host, "web");
    let fails = format!("{}: FAILS web_start_0 rc 1", world.name(host));
    let failed = |w: &World| w.story.iter().rev().take(200).any(|(_, told)| *told == fails);
    until(&mut world, 20 * SECOND, "it does not fail", failed);
    for other in (0..3).filter(|other| *other != host) {
        world.net.cut(host, other, true);
        world.net.cut(other, host, true);
    }
    // Keep fencing from stopping it.
    world.hosts[host].card = Mood::Dead;
    until(&mut world, 30 * SECOND, "it goes on", |w| !w.active("web").contains(&host));
}

/// Seed 22002535: the stop and the fencing fail, and then the failure expires.
#[test]
fn a_resource_gets_its_new_parameters_after_its_failed_stop_expires() {
    let app = Piece { failure_timeout_s: Some(8), ..Piece::plain("app", Kind::Single) };
    let mut world = cluster(app);
    let host = place(&world, "app");
    (0..3).for_each(|each| world.hosts[each].card = Mood::Refusing);
    world.trick(host, "app", "stop", Trick::Fail);
    world.administer(Deed::Edit(0));
    world.run_for(30 * SECOND);
    (0..3).for_each(|each| world.hosts[each].card = Mood::Good);
    world.run_for(60 * SECOND + 500 * MS);
    fine(&world);
    peace(&world);
    assert_eq!(world.active("app").len(), 1, "{}", tail(&world));
}

#[test]
fn a_join_without_quorum_is_refused_at_once() {
    use rota_node::{Ask, Effect, Event, Now, RequestId, Told};
    let mut world = common::stands(rota_sim::setup::Setup::SMALL);
    let (digest, request) = ([2; 32], RequestId(u64::MAX));
    let ask = Ask::Token { digest, expires: rota_ids::WallTime(i64::MAX / 2) };
    world.event(0, Event::Asked { request, ask });
    world.run_for(SECOND);
    (1..3).for_each(|other| world.power_off(other));
    world.run_for(5 * SECOND);
    let now = Now { moment: world.hosts[0].clock.local(world.now), ..Now::default() };
    let node = &mut world.hosts[0].daemon.as_mut().unwrap().node;
    let ask = Ask::Admit { digest, name: "n4".into(), links: Vec::new(), witness: false };
    node.step(now, Event::Asked { request, ask }).unwrap();
    let is_refused = |effect: &Effect| matches!(effect, Effect::Tell { told: Told::Refused(why), .. } if why.contains("no quorum"));
    assert!(node.flush(now).unwrap().iter().any(is_refused));
}
