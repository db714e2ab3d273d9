//! The scheduler, the transition checker and the admission check agree on what resource options mean.

use rota_cib::Config;
use rota_cib::change::{Change, Configure};
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::resource::Resource;
use rota_sim::agent_models::AgentModel;
use rota_sim::agents::AgentFault;
use rota_sim::bmc::BmcBehaviour;
use rota_sim::clock::SECOND;
use rota_sim::resources::{ResourceKind, ResourceSpec};
use rota_sim::world::World;

use crate::common::{
    add_constraints, assert_no_violation, assert_within, cluster, log_tail, sole_host,
};

fn configure(world: &mut World, edit: impl FnOnce(&mut Config)) {
    let before = world.cib().unwrap().config.clone();
    let mut after = before.clone();
    edit(&mut after);
    let edits = rota_cib::change::diff(&before, &after);
    world.submit_change(Change::Configure(Configure { edits, ..Configure::default() }));
    world.run_for(10 * SECOND);
}

fn set_option(sets: &mut Vec<NvSet>, name: &str, value: &str) {
    sets.retain(|set| set.id.as_deref() != Some(name));
    sets.iter_mut().for_each(|set| set.pairs.retain(|it| it.name.as_deref() != Some(name)));
    let pair = NvPair {
        id: Some(format!("{name}-value").into()),
        name: Some(name.into()),
        value: Some(value.into()),
        ..NvPair::default()
    };
    sets.push(NvSet { id: Some(name.into()), pairs: vec![pair], ..NvSet::default() });
}

/// Sets a meta attribute of a primitive or a top-level resource.
fn set_meta(world: &mut World, id: &str, name: &str, value: &str) {
    configure(world, |config| {
        if let Some(top) = config.resources.iter_mut().find(|it| it.id() == id) {
            return set_option(top.meta_mut(), name, value);
        }
        let mut primitives = config.resources.iter_mut().flat_map(Resource::primitives_mut);
        set_option(&mut primitives.find(|it| it.id == id).unwrap().meta, name, value);
    });
}

fn cluster_with(id: &'static str, kind: ResourceKind) -> World {
    cluster(vec![ResourceSpec::new(id, kind)], Vec::new())
}

fn promotable_cluster() -> World {
    cluster(vec![ResourceSpec::promotable("pg", AgentModel::Stateful)], Vec::new())
}

fn add_location(world: &mut World, id: &str, host: usize, score: &str) {
    let node = world.name(host);
    let xml = format!("<rsc_location id='on-{node}' rsc='{id}' node='{node}' score='{score}'/>");
    add_constraints(world, &xml);
}

fn lose_host_and_bmc(world: &mut World, host: usize) {
    world.hosts[host].bmc = BmcBehaviour::Dead;
    world.power_off(host);
}

#[track_caller]
fn assert_no_refusal(world: &World) {
    assert_no_violation(world);
    assert_eq!(world.checks.not_admitted, 0, "{}", log_tail(world));
}

#[test]
fn a_default_of_on_fail_ignore_does_not_hide_a_failed_stop() {
    let mut world = cluster_with("db", ResourceKind::Single);
    configure(&mut world, |config| set_option(&mut config.op_defaults, "on-fail", "ignore"));
    let host = sole_host(&world, "db");
    world.inject_one_shot_fault(host, "db", "stop", AgentFault::Fail);
    add_location(&mut world, "db", host, "-INFINITY");
    world.run_for(30 * SECOND);
    assert_no_refusal(&world);
    assert_ne!(sole_host(&world, "db"), host);
}

#[test]
fn requires_decides_whether_recovery_waits_for_fencing() {
    for (requires, instances) in [("quorum", 1), ("Nothing", 1), ("fencing", 0)] {
        let mut world = cluster_with("db", ResourceKind::Single);
        set_meta(&mut world, "db", "requires", requires);
        let host = sole_host(&world, "db");
        lose_host_and_bmc(&mut world, host);
        world.run_for(20 * SECOND);
        let hosts = world.active_hosts("db");
        assert_eq!(hosts.len(), instances, "{requires}\n{}", log_tail(&world));
        // Later transitions see it on both nodes.
        add_location(&mut world, "db", host, "1");
        let has_changed = world.run_until_true(40 * SECOND, |it| it.active_hosts("db") != hosts);
        assert!(!has_changed, "{requires}\n{}", log_tail(&world));
        assert_no_refusal(&world);
    }
}

#[test]
fn an_instance_that_replaced_one_on_an_unfenced_node_stays_where_it_is() {
    for multiple_active in ["stop_start", "stop_only"] {
        let mut world = cluster_with("db", ResourceKind::Single);
        set_meta(&mut world, "db", "requires", "quorum");
        set_meta(&mut world, "db", "resource-stickiness", "1000");
        set_meta(&mut world, "db", "multiple-active", multiple_active);
        let lost = sole_host(&world, "db");
        lose_host_and_bmc(&mut world, lost);
        world.run_for(20 * SECOND);
        let host = sole_host(&world, "db");
        add_location(&mut world, "db", host, "-1");
        let has_moved = world.run_until_true(20 * SECOND, |it| it.active_hosts("db") != [host]);
        assert!(!has_moved, "{multiple_active}\n{}", log_tail(&world));
        assert_no_refusal(&world);
    }
}

#[test]
fn requires_does_not_allow_a_promotion_before_fencing() {
    let mut world = promotable_cluster();
    set_meta(&mut world, "pg-clone", "requires", "nothing");
    let host = world.promoted_hosts("pg")[0];
    lose_host_and_bmc(&mut world, host);
    world.run_for(30 * SECOND);
    assert!(world.promoted_hosts("pg").is_empty(), "{}", log_tail(&world));
    assert_no_refusal(&world);
}

#[test]
fn requires_does_not_skip_the_fencing_for_a_failed_stop() {
    let mut world = cluster_with("db", ResourceKind::Single);
    set_meta(&mut world, "db", "requires", "quorum");
    let host = sole_host(&world, "db");
    world.inject_one_shot_fault(host, "db", "stop", AgentFault::Fail);
    add_location(&mut world, "db", host, "-INFINITY");
    world.run_for(30 * SECOND);
    assert_no_refusal(&world);
    assert_ne!(sole_host(&world, "db"), host);
}

#[test]
fn clone_max_on_the_primitive_limits_nothing() {
    let mut world = promotable_cluster();
    set_meta(&mut world, "pg-clone", "target-role", "Stopped");
    set_meta(&mut world, "pg", "clone-max", "2");
    set_meta(&mut world, "pg-clone", "target-role", "Started");
    assert_no_refusal(&world);
    assert_eq!((world.active_hosts("pg").len(), world.promoted_hosts("pg").len()), (3, 1));
}

fn refresh(world: &mut World, id: &str, host: Option<usize>) {
    world.submit_change(Change::ForgetOperations {
        resource: id.into(),
        node: host.map(|host| world.hosts[host].id.to_string().into()),
        filter: rota_cib::change::OperationFilter::All,
    });
}

#[test]
fn a_resource_with_a_container_starts_and_survives_a_refresh() {
    let specs = ["vm", "db"].map(|id| ResourceSpec::new(id, ResourceKind::Single));
    let mut world = cluster(specs.into(), Vec::new());
    set_meta(&mut world, "db", "target-role", "Stopped");
    set_meta(&mut world, "db", "container", "vm");
    refresh(&mut world, "db", None);
    world.run_for(5 * SECOND);
    set_meta(&mut world, "db", "target-role", "Started");
    assert_eq!(sole_host(&world, "db"), sole_host(&world, "vm"));
    refresh(&mut world, "db", None);
    world.run_for(10 * SECOND);
    assert_no_refusal(&world);
    crate::common::assert_healthy(&world);
}

/// The number of instances of `web` that the instance table has as active.
fn active_web_instances(world: &World) -> usize {
    let state = world.hosts[0].daemon.as_ref().unwrap().node.state();
    state.instance_table().rows_of("web").filter(|(_, row)| row.may_be_active()).count()
}

/// A clone that was made anonymous while its only instance, `web:0`, was running.
fn formerly_unique_clone() -> World {
    let mut world = cluster_with("web", ResourceKind::Clone);
    set_meta(&mut world, "web-clone", "clone-max", "1");
    set_meta(&mut world, "web-clone", "globally-unique", "true");
    refresh(&mut world, "web", None);
    world.run_for(10 * SECOND);
    set_meta(&mut world, "web-clone", "globally-unique", "false");
    world
}

#[test]
fn a_formerly_unique_clone_starts_further_instances() {
    let mut world = formerly_unique_clone();
    set_meta(&mut world, "web-clone", "clone-max", "3");
    assert_no_refusal(&world);
    assert_eq!(active_web_instances(&world), 3, "{}", log_tail(&world));
}

#[test]
fn a_refusal_for_a_missing_probe_gets_that_probe_scheduled() {
    let mut world = formerly_unique_clone();
    // The node that gets no instance has been probed only for `web:0`.
    set_meta(&mut world, "web-clone", "clone-max", "2");
    assert_within(&mut world, 10 * SECOND, "no second instance", |it| {
        active_web_instances(it) == 2
    });
    assert_eq!(world.checks.not_admitted, 1, "{}", log_tail(&world));
}

#[test]
fn a_refresh_on_a_preferred_node_without_the_agent_restarts_nothing() {
    let mut world = cluster_with("db", ResourceKind::Single);
    let host = sole_host(&world, "db");
    let preferred = (host + 1) % 3;
    let broken = &mut world.hosts[preferred].run.services.broken;
    broken.insert(("db".into(), "monitor".into()), AgentFault::Missing);
    refresh(&mut world, "db", Some(preferred));
    world.run_for(5 * SECOND);
    add_location(&mut world, "db", preferred, "INFINITY");
    world.run_for(5 * SECOND);
    world.reports = Some(Vec::new());
    refresh(&mut world, "db", Some(preferred));
    world.run_for(10 * SECOND);
    let is_stop =
        |it: &_| matches!(it, rota_engine::LogEvent::Ordered { key, .. } if key == "db_stop_0");
    let has_stopped = world.reports.iter().flatten().any(|(_, event)| is_stop(event));
    assert!(!has_stopped, "{}", log_tail(&world));
    assert_eq!(sole_host(&world, "db"), host);
}
