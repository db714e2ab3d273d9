//! Regression scenarios for missed notifications and expired failures.

use rota_sim::admin::AdminAction;
use rota_sim::agent_models::AgentModel;
use rota_sim::agents::AgentFault;
use rota_sim::bmc::BmcBehaviour;
use rota_sim::clock::{MS, SECOND};
use rota_sim::resources::{ResourceKind, ResourceSpec};
use rota_sim::setup::ClusterSetup;
use rota_sim::world::World;

use crate::common;
use crate::common::{
    assert_healthy, assert_no_violation, assert_within, log_tail, settled_world, sole_host,
};

fn cluster(spec: ResourceSpec) -> World {
    settled_world(ClusterSetup::from_resources(vec![spec], Vec::new()))
}

/// Seed 22000179: the replica would otherwise keep following the old primary.
#[test]
fn a_replica_that_was_paused_during_a_promotion_is_notified() {
    let mut world = cluster(ResourceSpec::promotable("redis", AgentModel::Redis));
    world.run_admin_action(AdminAction::Disable(0, true));
    assert_within(&mut world, 30 * SECOND, "it is not stopped", |w| {
        w.active_hosts("redis").is_empty()
    });
    (0..3).for_each(|each| world.inject_one_shot_fault(each, "redis", "promote", AgentFault::Slow));
    let since = world.now;
    world.run_admin_action(AdminAction::Disable(0, false));
    let promoting = |world: &World| {
        let begins = |host: &usize| format!("{}: begins redis_promote_0", world.name(*host));
        let is_it = |line: &str| {
            world
                .story
                .iter()
                .rev()
                .take_while(|(at, _)| *at > since)
                .any(|(_, entry)| entry == line)
        };
        (0..3).find(|host| is_it(&begins(host)))
    };
    assert_within(&mut world, 30 * SECOND, "nobody is promoted", |w| promoting(w).is_some());
    let next = promoting(&world).expect("somebody is");
    // Pause the DC, so that its successor must find the recipients in the log.
    let third = world.leaders()[0].0;
    assert_ne!(third, next);
    // Prevent its fencing.
    world.hosts[third].bmc = BmcBehaviour::Refusing;
    world.pause(third, 4 * SECOND);
    world.run_for(20 * SECOND);
    world.hosts[third].bmc = BmcBehaviour::Good;
    world.run_for(60 * SECOND);
    assert_healthy(&world);
}

/// Seed 22002681: a start fails midway, and the failure expires before quorum returns.
#[test]
fn a_failed_start_is_stopped_without_quorum_although_the_failure_expired() {
    let web = ResourceSpec {
        notify: true,
        failure_timeout_s: Some(2),
        ..ResourceSpec::new("web", ResourceKind::Clone)
    };
    let mut world = cluster(web);
    let host = (world.leaders()[0].0 + 1) % 3;
    world.inject_one_shot_fault(host, "web", "start", AgentFault::Lie);
    world.inject_one_shot_fault(host, "web", "pre_notify_stop", AgentFault::Hang);
    world.kill_service(host, "web");
    let fails = format!("{}: FAILS web_start_0 rc 1", world.name(host));
    let failed = |w: &World| w.story.iter().rev().take(200).any(|(_, entry)| *entry == fails);
    assert_within(&mut world, 20 * SECOND, "it does not fail", failed);
    for other in (0..3).filter(|other| *other != host) {
        world.net.cut(host, other, true);
        world.net.cut(other, host, true);
    }
    // Keep fencing from stopping it.
    world.hosts[host].bmc = BmcBehaviour::Dead;
    assert_within(&mut world, 30 * SECOND, "it goes on", |w| {
        !w.active_hosts("web").contains(&host)
    });
}

/// Seed 22002535: the stop and the fencing fail, and then the failure expires.
#[test]
fn a_resource_gets_its_new_parameters_after_its_failed_stop_expires() {
    let app = ResourceSpec {
        failure_timeout_s: Some(8),
        ..ResourceSpec::new("app", ResourceKind::Single)
    };
    let mut world = cluster(app);
    let host = sole_host(&world, "app");
    (0..3).for_each(|each| world.hosts[each].bmc = BmcBehaviour::Refusing);
    world.inject_one_shot_fault(host, "app", "stop", AgentFault::Fail);
    world.run_admin_action(AdminAction::Edit(0));
    world.run_for(30 * SECOND);
    (0..3).for_each(|each| world.hosts[each].bmc = BmcBehaviour::Good);
    world.run_for(60 * SECOND + 500 * MS);
    assert_no_violation(&world);
    assert_healthy(&world);
    assert_eq!(world.active_hosts("app").len(), 1, "{}", log_tail(&world));
}

#[test]
fn a_join_without_quorum_is_refused_at_once() {
    use rota_engine::{ClientRequest, Input, Now, Output, RequestId};
    let mut world = common::settled_world(rota_sim::setup::ClusterSetup::SMALL);
    let (digest, request) = ([2; 32], RequestId(u64::MAX));
    let ask = ClientRequest::Token { digest, expires: rota_types::WallTime(i64::MAX / 2) };
    world.push_input(0, Input::Request { id: request, request: ask.into() });
    world.run_for(SECOND);
    (1..3).for_each(|other| world.power_off(other));
    world.run_for(5 * SECOND);
    let now = Now { moment: world.hosts[0].clock.to_local(world.now), ..Now::default() };
    let node = &mut world.hosts[0].daemon.as_mut().unwrap().node;
    let ask = ClientRequest::Admit { digest, name: "n4".into(), links: Vec::new(), witness: false };
    node.handle(now, Input::Request { id: request, request: ask.into() }).unwrap();
    let is_refused = |output: &Output| matches!(output, Output::Reply { reply: Err(refusal), .. } if refusal.message.contains("no quorum"));
    assert!(node.take_outputs(now).unwrap().iter().any(is_refused));
}
