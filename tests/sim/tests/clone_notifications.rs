//! Clone notifications are delivered despite aborted transitions and DC changes.

use rota_sim::admin::AdminAction;
use rota_sim::agent_models::AgentModel;
use rota_sim::agents::AgentFault;
use rota_sim::client::ClientAction;
use rota_sim::clock::{SECOND, Time};
use rota_sim::resources::{ResourceKind, ResourceSpec};
use rota_sim::world::{SimEvent, World};

use crate::common;
use crate::common::{assert_no_violation, assert_within, cluster, log_tail};

/// A cluster in which one replica is being promoted and another is to follow it, and its DC, which runs neither.
fn promotion_in_progress() -> (World, usize) {
    let redis = ResourceSpec::promotable("redis", AgentModel::Redis);
    let mut world = cluster(vec![redis], Vec::new());
    let dc = world.leaders()[0].0;
    world.run_admin_action(AdminAction::Ban(0, dc, 600));
    let is_there =
        |w: &World| w.active_hosts("redis").len() == 2 && w.promoted_hosts("redis").len() == 1;
    assert_within(&mut world, 20 * SECOND, "it does not go elsewhere", is_there);
    world.run_for(10 * SECOND);
    assert_eq!(world.leaders()[0].0, dc, "{}", log_tail(&world));
    (0..3).for_each(|each| world.inject_one_shot_fault(each, "redis", "promote", AgentFault::Slow));
    let since = world.now;
    world.kill_service(world.promoted_hosts("redis")[0], "redis");
    let begins =
        |(at, line): &(Time, String)| *at > since && line.contains("begins redis_promote_0");
    assert_within(&mut world, 20 * SECOND, "nobody is promoted", |w| w.story.iter().any(begins));
    world.hosts.iter_mut().for_each(|host| host.run.services.follows.clear());
    (world, dc)
}

/// Asserts that all replicas soon follow the primary.
#[track_caller]
fn assert_all_replicate(mut world: World) {
    let follow = |w: &World| {
        let hosts = w.active_hosts("redis").into_iter();
        let source = |host: usize| w.hosts[host].run.services.follows.get("redis").cloned();
        let promoted = w.promoted_hosts("redis").first().map(|host| w.name(*host).0);
        promoted.is_some() && hosts.into_iter().all(|host| source(host) == promoted)
    };
    assert_within(&mut world, 20 * SECOND, "replicas follow nobody", follow);
    world.run_for(90 * SECOND);
    assert_no_violation(&world);
    assert_no_pending_notifications(&world);
}

/// Asserts that no notification is still pending, which the next DC would repeat.
#[track_caller]
fn assert_no_pending_notifications(world: &World) {
    let leader = world.leaders()[0].0;
    let state = world.hosts[leader].daemon.as_ref().expect("it leads").node.state();
    assert!(
        state.pending_notifications.is_empty(),
        "{:?}\n{}",
        state.pending_notifications,
        log_tail(world)
    );
}

/// Otherwise they would not replicate, and the next failover would lose data.
#[test]
fn replicas_are_notified_although_the_dc_dies_during_the_promotion() {
    let (mut world, dc) = promotion_in_progress();
    world.crash(dc, 5 * SECOND);
    assert_all_replicate(world);
}

#[test]
fn replicas_are_notified_although_the_dc_leaves_during_the_promotion() {
    let (mut world, dc) = promotion_in_progress();
    world.schedule(0, SimEvent::Client(ClientAction::Leave(dc)));
    assert_all_replicate(world);
}

/// The promotion has ended, and the DC dies with the notifications on their way.
#[test]
fn replicas_are_notified_although_the_dc_dies_after_the_promotion() {
    let (mut world, dc) = promotion_in_progress();
    let since = world.now;
    let has_ended =
        |(at, line): &(Time, String)| *at > since && line.contains("ends redis_promote_0");
    assert_within(&mut world, 20 * SECOND, "the promotion does not end", |w| {
        w.story.iter().any(has_ended)
    });
    world.crash(dc, 5 * SECOND);
    assert_all_replicate(world);
}

/// A new transition begins during the notifications of its demotion.
#[test]
fn replicas_are_notified_of_a_lost_primarys_stop_despite_a_new_transition() {
    let mut world = cluster(vec![ResourceSpec::promotable("redis", AgentModel::Redis)], Vec::new());
    let primary = world.promoted_hosts("redis")[0];
    (0..3).for_each(|each| world.inject_one_shot_fault(each, "redis", "notify", AgentFault::Slow));
    let since = world.now;
    let is_notified = |w: &World, pattern: &str| {
        let pattern = format!("begins redis_{pattern}_0");
        w.story.iter().any(|(at, line)| *at > since && line.contains(&pattern))
    };
    world.power_off(primary);
    assert_within(&mut world, 20 * SECOND, "nobody hears of it", |w| {
        is_notified(w, "pre_notify_demote")
    });
    world.run_for(SECOND);
    assert!(!is_notified(&world, "pre_notify_stop"), "too late\n{}", log_tail(&world));
    world.run_admin_action(AdminAction::Add);
    assert_within(&mut world, 60 * SECOND, "nobody hears of the stop", |w| {
        is_notified(w, "post_notify_stop")
    });
}

/// The demotion of a crashed primary fails. Without the notification, replicas would keep following it.
#[test]
fn replicas_are_notified_of_a_failed_demotion_even_by_the_next_dc() {
    for dc_dies in [false, true] {
        let (mut world, dc) = promotion_in_progress();
        world.run_for(60 * SECOND);
        let (primary, since) = (world.promoted_hosts("redis")[0], world.now);
        let count = |w: &World, pattern: &str| {
            w.story.iter().filter(|(at, line)| *at > since && line.contains(pattern)).count()
        };
        world.inject_one_shot_fault(primary, "redis", "demote", AgentFault::Fail);

        world.kill_service(primary, "redis");
        assert_within(&mut world, 30 * SECOND, "no demotion fails", |w| {
            count(w, "FAILS redis_demote") > 0
        });
        if dc_dies {
            world.crash(dc, 5 * SECOND);
        }
        assert_within(&mut world, 20 * SECOND, "they hear nothing", |w| {
            count(w, "begins redis_post_notify_demote") == 2
        });
        world.run_for(90 * SECOND);
        assert_no_violation(&world);
    }
}

/// Otherwise the virtual IP would start while replicas still follow the old primary.
#[test]
fn a_dependent_waits_for_the_post_promote_notifications_despite_a_new_transition() {
    let specs = vec![
        ResourceSpec::promotable("redis", AgentModel::Redis),
        ResourceSpec::new("vip", ResourceKind::Single),
    ];
    let mut world = cluster(specs, Vec::new());
    let order = "first='redis-clone' first-action='promote' then='vip' then-action='start'";
    let with = "rsc='vip' with-rsc='redis-clone' with-rsc-role='Promoted' score='INFINITY'";
    let both = format!("<rsc_order id='after' {order}/><rsc_colocation id='with' {with}/>");
    common::add_constraints(&mut world, &both);
    world.run_for(10 * SECOND);
    let (old, since) = (world.promoted_hosts("redis")[0], world.now);
    let last = |w: &World, pattern: &str| {
        w.story.iter().rposition(|(at, line)| *at > since && line.contains(pattern))
    };
    (0..3).for_each(|each| world.inject_one_shot_fault(each, "redis", "promote", AgentFault::Slow));
    world.run_admin_action(AdminAction::Demote(0, old, 600));
    assert_within(&mut world, 30 * SECOND, "nobody is promoted", |w| {
        last(w, "begins redis_promote").is_some()
    });
    world.inject_one_shot_fault(old, "redis", "notify", AgentFault::Slow);
    world.run_admin_action(AdminAction::Add);
    world.run_for(60 * SECOND);
    let notified_at = last(&world, "ends redis_post_notify_promote");
    assert!(
        notified_at.is_some() && notified_at < last(&world, "begins vip_start"),
        "{}",
        log_tail(&world)
    );
    assert_no_violation(&world);
}
