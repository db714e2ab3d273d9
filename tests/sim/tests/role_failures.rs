//! Changes of role that fail.

use rota_sim::admin::AdminAction;
use rota_sim::agent_models::AgentModel;
use rota_sim::agents::AgentFault;
use rota_sim::clock::SECOND;
use rota_sim::resources::{ResourceKind, ResourceSpec};
use rota_sim::world::World;

use crate::common;
use crate::common::{assert_no_violation, assert_within, cluster, log_tail, sole_host};

fn promoted_host(world: &World) -> usize {
    let [host] = world.promoted_hosts("db")[..] else {
        panic!("one is promoted\n{}", log_tail(world))
    };
    host
}

/// If it were ignored, every transition would promote a second instance and be rejected by the checker.
#[test]
fn a_demotion_that_fails_is_not_ignored() {
    let db = ResourceSpec {
        on_fail: vec![("demote", "ignore")],
        ..ResourceSpec::promotable("db", AgentModel::Stateful)
    };
    let mut world = cluster(vec![db, ResourceSpec::new("vip", ResourceKind::Single)], Vec::new());
    let old = promoted_host(&world);
    world.inject_one_shot_fault(old, "db", "demote", AgentFault::Fail);
    world.run_admin_action(AdminAction::Demote(0, old, 600));
    world.run_for(20 * SECOND);
    assert_no_violation(&world);
    assert_ne!(promoted_host(&world), old);
    sole_host(&world, "vip");
}

/// The best candidate must not be retried forever at the expense of the current primary.
#[test]
fn an_instance_whose_promotion_fails_does_not_block_others() {
    let mut world = cluster(vec![ResourceSpec::promotable("db", AgentModel::Stateful)], Vec::new());
    let best = promoted_host(&world);
    let preference = format!("node='{}' role='Promoted' score='500'", world.name(best));
    common::add_constraints(
        &mut world,
        &format!("<rsc_location id='wish' rsc='db-clone' {preference}/>"),
    );
    let broken = &mut world.hosts[best].run.services.broken;
    broken.insert(("db".into(), "promote".into()), AgentFault::Fail);
    world.inject_one_shot_fault(best, "db", "monitor", AgentFault::Fail);
    world.run_for(30 * SECOND);
    let (successor, since) = (promoted_host(&world), world.now);
    assert_ne!(successor, best);
    world.run_for(60 * SECOND);
    let changes = |(at, line): &(_, String)| *at > since && line.contains("mote_0");
    assert!(!world.story.iter().any(changes), "the role stays\n{}", log_tail(&world));

    // An administrator repairs it and refreshes the resource.
    world.hosts[best].run.services.broken.clear();
    world.run_admin_action(AdminAction::Refresh(0));
    world.run_for(30 * SECOND);
    assert_no_violation(&world);
    assert_eq!(promoted_host(&world), best);
}

/// Seed 120001103 with two hosts and a witness: the demotion after the failure must be followed by another transition.
#[test]
fn the_only_candidate_for_promotion_is_retried_with_back_off() {
    let db = ResourceSpec {
        on_fail: vec![("promote", "demote")],
        ..ResourceSpec::promotable("db", AgentModel::Stateful)
    };
    let mut world = cluster(vec![db], Vec::new());
    // A slow scheduler run would end the series of attempts.
    world.planning_max = SECOND / 10;
    // A score written during the demotion would trigger that transition anyway.
    world.setup.pieces.as_mut().unwrap().pieces[0].character = AgentModel::Plain;
    let old = promoted_host(&world);
    let (only, third) = ((old + 1) % 3, (old + 2) % 3);
    let broken = &mut world.hosts[only].run.services.broken;
    broken.insert(("db".into(), "promote".into()), AgentFault::Fail);
    let since = world.now;
    for host in [third, old] {
        let ban = format!("node='{}' role='Promoted' score='-INFINITY'", world.name(host));
        common::add_constraints(
            &mut world,
            &format!("<rsc_location id='ban{host}' rsc='db-clone' {ban}/>"),
        );
    }
    world.run_for(60 * SECOND);
    let is_try =
        |(at, line): &&(_, String)| *at > since && line.contains("requesting db_promote_0");
    let tries = world.story.iter().filter(is_try).count();
    assert!((8..20).contains(&tries), "{tries} tries\n{}", log_tail(&world));

    world.hosts[only].run.services.broken.clear();
    assert_within(&mut world, 12 * SECOND, "nobody is promoted", |w| {
        w.promoted_hosts("db") == [only]
    });
}

/// The failed demotion replaces the failed promotion in the history.
#[test]
fn an_instance_whose_promotion_and_demotion_fail_does_not_block_others() {
    let mut world = cluster(vec![ResourceSpec::promotable("db", AgentModel::Stateful)], Vec::new());
    let best = promoted_host(&world);
    let preference = format!("node='{}' role='Promoted' score='500'", world.name(best));
    common::add_constraints(
        &mut world,
        &format!("<rsc_location id='wish' rsc='db-clone' {preference}/>"),
    );
    for step in ["promote", "demote"] {
        world.hosts[best].run.services.broken.insert(("db".into(), step.into()), AgentFault::Fail);
    }
    world.inject_one_shot_fault(best, "db", "monitor", AgentFault::Fail);
    world.run_for(30 * SECOND);
    let (successor, since) = (promoted_host(&world), world.now);
    assert_ne!(successor, best);
    world.run_for(60 * SECOND);
    let changes = |(at, line): &(_, String)| *at > since && line.contains("mote_0");
    assert!(!world.story.iter().any(changes), "the role stays\n{}", log_tail(&world));
    assert_no_violation(&world);
}

/// The refresh deletes the promotion's record, and the failed stop replaces the failed probe.
#[test]
fn a_primary_whose_agent_fails_at_everything_is_not_taken_for_a_replica_after_a_refresh() {
    let mut world = cluster(vec![ResourceSpec::promotable("db", AgentModel::Stateful)], Vec::new());
    let old = promoted_host(&world);
    for step in ["monitor", "demote", "stop"] {
        world.hosts[old].run.services.broken.insert(("db".into(), step.into()), AgentFault::Error);
    }
    for _ in 0..3 {
        world.run_for(30 * SECOND);
        assert_no_violation(&world);
        assert_eq!(promoted_host(&world), old);
        world.run_admin_action(AdminAction::Refresh(0));
    }
    world.run_for(30 * SECOND);

    world.hosts[old].run.services.broken.clear();
    world.run_admin_action(AdminAction::Refresh(0));
    world.run_for(30 * SECOND);
    world.run_admin_action(AdminAction::Demote(0, old, 600));
    world.run_for(30 * SECOND);
    assert_ne!(promoted_host(&world), old);
    assert_no_violation(&world);
}
