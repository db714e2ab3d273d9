//! Clone notifications are delivered despite aborted transitions and DC changes.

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

/// A cluster in which one replica is being promoted and another is to follow it, and its DC, which runs neither.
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

/// Asserts that all replicas soon follow the primary.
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

/// Asserts that no notification is still pending, which the next DC would repeat.
#[track_caller]
fn all_have_heard(world: &World) {
    let leader = world.leaders()[0].0;
    let state = world.hosts[leader].daemon.as_ref().expect("it leads").node.state();
    assert!(state.unheard.is_empty(), "{:?}\n{}", state.unheard, tail(world));
}

/// Otherwise they would not replicate, and the next failover would lose data.
#[test]
fn replicas_are_notified_although_the_dc_dies_during_the_promotion() {
    let (mut world, dc) = promoting_beside_the_dc();
    world.crash(dc, 5 * SECOND);
    all_follow(world);
}

#[test]
fn replicas_are_notified_although_the_dc_leaves_during_the_promotion() {
    let (mut world, dc) = promoting_beside_the_dc();
    world.later(0, What::Client(Step::Leave(dc)));
    all_follow(world);
}

/// The promotion has ended, and the DC dies with the notifications on their way.
#[test]
fn replicas_are_notified_although_the_dc_dies_after_the_promotion() {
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

/// A new transition begins during the notifications of its demotion.
#[test]
fn replicas_are_notified_of_a_lost_primarys_stop_despite_a_new_transition() {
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

/// The demotion of a crashed primary fails. Without the notification, replicas would keep following it.
#[test]
fn replicas_are_notified_of_a_failed_demotion_even_by_the_next_dc() {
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

/// Otherwise the virtual IP would start while replicas still follow the old primary.
#[test]
fn a_dependent_waits_for_the_post_promote_notifications_despite_a_new_transition() {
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
