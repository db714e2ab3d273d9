//! Failures that are older than `failure-timeout` before anything was done about them.

use rota_sim::admin::AdminAction;
use rota_sim::agents::AgentFault;
use rota_sim::bmc::BmcBehaviour;
use rota_sim::clock::SECOND;
use rota_sim::resources::{Dependency, ResourceKind, ResourceSpec};
use rota_sim::world::World;

use crate::common::{assert_healthy, assert_within, cluster, power_losses, sole_host};

fn with_failure_timeout(name: &'static str, kind: ResourceKind) -> ResourceSpec {
    ResourceSpec { failure_timeout_s: Some(3), ..ResourceSpec::new(name, kind) }
}

/// Seed 100004859: a failure that is dated at the start of a hung operation has expired when it is reported.
#[test]
fn a_stop_that_hangs_beyond_the_failure_timeout_causes_fencing() {
    let mut world = cluster(vec![with_failure_timeout("db", ResourceKind::Single)], Vec::new());
    let (host, since) = (sole_host(&world, "db"), world.now);
    world.inject_one_shot_fault(host, "db", "stop", AgentFault::Hang);
    world.run_admin_action(AdminAction::Disable(0, true));
    assert_within(&mut world, 30 * SECOND, "nobody is fenced", |w| power_losses(w, since) == 1);
}

#[test]
fn a_fencing_that_outlasts_the_failure_timeout_is_not_cancelled() {
    let mut world = cluster(vec![with_failure_timeout("db", ResourceKind::Single)], Vec::new());
    let (host, since) = (sole_host(&world, "db"), world.now);
    world.hosts[host].bmc = BmcBehaviour::Refusing;
    world.inject_one_shot_fault(host, "db", "stop", AgentFault::Fail);
    world.run_admin_action(AdminAction::Disable(0, true));
    world.run_for(10 * SECOND);
    world.hosts[host].bmc = BmcBehaviour::Good;
    assert_within(&mut world, 60 * SECOND, "nobody is fenced", |w| power_losses(w, since) == 1);
}

/// The resource arrives although its agent reports failure, which expires while a dependent stops.
#[test]
fn the_target_of_a_failed_migration_is_not_forgotten_with_the_failure() {
    let specs = vec![
        with_failure_timeout("vm", ResourceKind::Migrating),
        ResourceSpec::new("app", ResourceKind::Single),
    ];
    let dependency = Dependency { first: 0, then: 1, order: Some("Mandatory"), colocation: None };
    let mut world = cluster(specs, vec![dependency]);
    let source = sole_host(&world, "vm");
    world.inject_one_shot_fault(source, "vm", "migrate_to", AgentFault::Lie);
    world.inject_one_shot_fault(sole_host(&world, "app"), "app", "stop", AgentFault::Slow);
    world.run_admin_action(AdminAction::Ban(0, source, 2));
    world.run_for(60 * SECOND);
    assert_healthy(&world);
}

/// Seed 150005927 with seven hosts: only the monitor's record remains, whose results must still count.
#[test]
fn a_service_is_recovered_after_its_ignored_start_failure_expires() {
    let db = ResourceSpec {
        on_fail: vec![("start", "ignore")],
        ..with_failure_timeout("db", ResourceKind::Single)
    };
    let mut world = cluster(vec![db], Vec::new());
    let host = sole_host(&world, "db");
    world.inject_one_shot_fault(host, "db", "start", AgentFault::Lie);
    for _ in 0..2 {
        world.kill_service(sole_host(&world, "db"), "db");
        assert_within(&mut world, 10 * SECOND, "it stays dead", |w| {
            !w.active_hosts("db").is_empty()
        });
        world.run_for(20 * SECOND);
    }
    assert_healthy(&world);
}

#[test]
fn a_failure_dated_in_the_future_expires_one_timeout_after_the_clock_is_corrected() {
    let db = ResourceSpec {
        failure_timeout_s: Some(20),
        ..ResourceSpec::new("db", ResourceKind::Single)
    };
    let mut world = cluster(vec![db], Vec::new());
    let is_counted = |world: &World| {
        let cib = &world.hosts[0].daemon.as_ref().unwrap().node.state().cib;
        rota_cib::xml::write(cib).contains("fail-count-db")
    };
    world.hosts.iter_mut().for_each(|host| host.run.services.wall_is_fast = 8 * 3_600);
    world.kill_service(sole_host(&world, "db"), "db");
    assert_within(&mut world, 30 * SECOND, "the failure is not counted", is_counted);
    world.hosts.iter_mut().for_each(|host| host.run.services.wall_is_fast = 0);
    world.run_for(15 * SECOND);
    assert!(is_counted(&world), "the failure expired early");
    assert_within(&mut world, 10 * SECOND, "the failure does not expire", |w| !is_counted(w));
}
