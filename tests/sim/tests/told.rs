//! Instances of a clone hear of its steps, whatever happens to the plan or to the DC meanwhile.

use rota_node::message::Message;
use rota_node::order::OrderTask;
use rota_sim::admin::Deed;
use rota_sim::agents::Trick;
use rota_sim::client::Step;
use rota_sim::clock::{SECOND, Time};
use rota_sim::pieces::{Kind, Piece};
use rota_sim::script::Character;
use rota_sim::world::{What, World};

use crate::common;
use crate::common::{cluster, fine, tail, until};

/// A replica is about to be promoted and another one is to follow it, and the DC has neither: it is given as
/// well.
fn promoting_beside_the_dc() -> (World, usize) {
    promoting_beside_the_dc_at(rota_node::level::LEVEL)
}

fn promoting_beside_the_dc_at(level: u32) -> (World, usize) {
    let redis = Piece::promotable("redis", Character::Redis);
    let mut world =
        common::stands_at(level, rota_sim::setup::Setup::of_pieces(vec![redis], Vec::new()));
    let dc = world.leaders()[0].0;
    world.administer(Deed::Ban(0, dc, 600));
    let is_there = |w: &World| w.active("redis").len() == 2 && w.promoted("redis").len() == 1;
    until(&mut world, 20 * SECOND, "it does not go elsewhere", is_there);
    world.run_for(10 * SECOND);
    assert_eq!(world.leaders()[0].0, dc, "{}", tail(&world));
    (0..3).for_each(|each| world.trick(each, "redis", "promote", Trick::Slow));
    let since = world.now;
    world.kill_service(world.promoted("redis")[0], "redis");
    let begins =
        |(at, line): &(Time, String)| *at > since && line.contains("begins redis_promote_0");
    until(&mut world, 20 * SECOND, "nobody is promoted", |w| w.story.iter().any(begins));
    world.hosts.iter_mut().for_each(|host| host.run.services.follows.clear());
    (world, dc)
}

/// Whoever has a replica learns in time whom it is to follow.
#[track_caller]
fn all_follow(mut world: World) {
    let follow = |w: &World| {
        let hosts = w.active("redis").into_iter();
        let whom = |host: usize| w.hosts[host].run.services.follows.get("redis").cloned();
        let promoted = w.promoted("redis").first().map(|host| w.name(*host).0);
        promoted.is_some() && hosts.into_iter().all(|host| whom(host) == promoted)
    };
    until(&mut world, 20 * SECOND, "replicas follow nobody", follow);
    world.run_for(90 * SECOND);
    fine(&world);
    all_have_heard(&world);
}

/// The next DC would tell it again.
#[track_caller]
fn all_have_heard(world: &World) {
    let leader = world.leaders()[0].0;
    let state = world.hosts[leader].daemon.as_ref().expect("it leads").node.state();
    assert!(state.unheard.is_empty(), "{:?}\n{}", state.unheard, tail(world));
}

/// The next DC planned as if the promotion had been told to all: the failover after that lost what had been
/// written since.
#[test]
fn replicas_hear_of_a_promotion_though_the_dc_dies_in_the_middle_of_it() {
    let (mut world, dc) = promoting_beside_the_dc();
    world.crash(dc, 5 * SECOND);
    all_follow(world);
}

#[test]
fn replicas_hear_of_a_promotion_though_the_dc_leaves_in_the_middle_of_it() {
    let (mut world, dc) = promoting_beside_the_dc();
    world.later(0, What::Client(Step::Leave(dc)));
    all_follow(world);
}

/// The promotion has ended, and the DC dies with the notifications on their way.
#[test]
fn replicas_hear_of_a_promotion_though_the_dc_dies_after_it() {
    let (mut world, dc) = promoting_beside_the_dc_at(common::LEGACY);
    world.loses = Some(|letter| {
        let Message::Order(order) = letter else { return false };
        matches!(&order.task, OrderTask::Run(op) if op.key.operation == "post_notify_promote")
    });
    world.run_for(6 * SECOND);
    world.crash(dc, 5 * SECOND);
    world.loses = None;
    all_follow(world);
}

/// Another plan came while they heard of its demotion, and knew nothing of it any more.
#[test]
fn replicas_hear_of_the_stop_of_a_lost_primary_though_another_plan_comes() {
    let mut world = cluster(vec![Piece::promotable("redis", Character::Redis)], Vec::new());
    let primary = world.promoted("redis")[0];
    (0..3).for_each(|each| world.trick(each, "redis", "notify", Trick::Slow));
    let since = world.now;
    let hears = |w: &World, what: &str| {
        let what = format!("begins redis_{what}_0");
        w.story.iter().any(|(at, line)| *at > since && line.contains(&what))
    };
    world.power_off(primary);
    until(&mut world, 20 * SECOND, "nobody hears of it", |w| hears(w, "pre_notify_demote"));
    world.run_for(SECOND);
    assert!(!hears(&world, "pre_notify_stop"), "too late\n{}", tail(&world));
    world.administer(Deed::Add);
    until(&mut world, 60 * SECOND, "nobody hears of the stop", |w| hears(w, "post_notify_stop"));
}

/// The demotion of a primary that has crashed fails. Replicas that hear nothing of its end go on following it.
#[test]
fn replicas_hear_of_a_demotion_that_has_failed_also_from_the_next_dc() {
    for dc_dies in [false, true] {
        let (mut world, dc) = promoting_beside_the_dc_at(if dc_dies {
            common::LEGACY
        } else {
            rota_node::level::LEVEL
        });
        world.run_for(60 * SECOND);
        let (primary, since) = (world.promoted("redis")[0], world.now);
        let was = |w: &World, what: &str| {
            w.story.iter().filter(|(at, line)| *at > since && line.contains(what)).count()
        };
        world.trick(primary, "redis", "demote", Trick::Fail);
        if dc_dies {
            world.loses = Some(|letter| {
                let Message::Order(order) = letter else { return false };
                matches!(&order.task, OrderTask::Run(op) if op.key.operation == "post_notify_demote")
            });
        }
        world.kill_service(primary, "redis");
        until(&mut world, 30 * SECOND, "no demotion fails", |w| was(w, "FAILS redis_demote") > 0);
        if dc_dies {
            world.run_for(SECOND);
            world.crash(dc, 5 * SECOND);
            world.loses = None;
        }
        until(&mut world, 20 * SECOND, "they hear nothing", |w| {
            was(w, "begins redis_post_notify_demote") == 2
        });
        world.run_for(90 * SECOND);
        fine(&world);
    }
}

/// The next plan took the promotion for done, and the address came up while replicas followed the old primary.
#[test]
fn what_comes_after_a_promotion_waits_until_all_have_heard_of_it_though_another_plan_comes() {
    let pieces =
        vec![Piece::promotable("redis", Character::Redis), Piece::plain("vip", Kind::Single)];
    let mut world = cluster(pieces, Vec::new());
    let order = "first='redis-clone' first-action='promote' then='vip' then-action='start'";
    let with = "rsc='vip' with-rsc='redis-clone' with-rsc-role='Promoted' score='INFINITY'";
    let both = format!("<rsc_order id='after' {order}/><rsc_colocation id='with' {with}/>");
    common::constrain(&mut world, &both);
    world.run_for(10 * SECOND);
    let (old, since) = (world.promoted("redis")[0], world.now);
    let last = |w: &World, what: &str| {
        w.story.iter().rposition(|(at, line)| *at > since && line.contains(what))
    };
    (0..3).for_each(|each| world.trick(each, "redis", "promote", Trick::Slow));
    world.administer(Deed::Demote(0, old, 600));
    until(&mut world, 30 * SECOND, "nobody is promoted", |w| {
        last(w, "begins redis_promote").is_some()
    });
    world.trick(old, "redis", "notify", Trick::Slow);
    world.administer(Deed::Add);
    world.run_for(60 * SECOND);
    let heard = last(&world, "ends redis_post_notify_promote");
    assert!(heard.is_some() && heard < last(&world, "begins vip_start"), "{}", tail(&world));
    fine(&world);
}
