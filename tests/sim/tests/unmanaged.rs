//! Unmanaged and unprobed resources are not started twice and cause no fencing.

use rota_cib::change::{
    AttributeChange, AttributeKind, Change, Configure, Lifetime, NewValue, OperationFilter,
};
use rota_engine::ClientRequest;
use rota_sim::admin::AdminAction;
use rota_sim::agent_models::AgentModel;
use rota_sim::agent_options::AgentOptions;
use rota_sim::agents::AgentFault;
use rota_sim::client::ClientAction;
use rota_sim::clock::{MS, SECOND, Time};
use rota_sim::resources::{ResourceKind, ResourceSpec};
use rota_sim::world::World;

use crate::common::{
    add_constraints, assert_no_violation, assert_within, cluster, log_tail, power_losses, sole_host,
};

fn count_log_lines(world: &World, since: Time, pattern: &str) -> usize {
    world.story.iter().filter(|(at, entry)| *at >= since && entry.contains(pattern)).count()
}

/// Sets `is-managed` for all resources. Their monitors continue.
fn set_managed(world: &mut World, is_managed: bool) {
    let document = format!(
        "<cib><configuration><rsc_defaults><meta_attributes id='m'>
         <nvpair id='m1' name='is-managed' value='{is_managed}'/></meta_attributes></rsc_defaults></configuration></cib>"
    );
    let read = rota_cib::xml::read(document.as_bytes()).expect("a CIB");
    let before = world.cib().expect("a leader").config.clone();
    let mut after = before.clone();
    after.rsc_defaults = read.config.rsc_defaults;
    let edits = rota_cib::change::diff(&before, &after);
    world.submit_change(Change::Configure(Configure { edits, ..Configure::default() }));
    world.run_for(SECOND);
}

/// A cleanup deletes its history, so without a probe it would start twice.
#[test]
fn a_running_resource_is_probed_despite_resource_discovery_never() {
    for kind in [ResourceKind::Single, ResourceKind::Promotable(1)] {
        let agent =
            if kind == ResourceKind::Single { AgentModel::Plain } else { AgentModel::Stateful };
        let spec = ResourceSpec { character: agent, ..ResourceSpec::new("db", kind) };
        let name = spec.name();
        let mut world = cluster(vec![spec], Vec::new());
        let host = *world.promoted_hosts("db").first().unwrap_or(&world.active_hosts("db")[0]);
        world.run_admin_action(AdminAction::Maintenance(true));
        world.run_for(SECOND);
        let node = world.name(host);
        let never = format!(
            "<rsc_location id='l' rsc='{name}' node='{node}' score='-INFINITY' resource-discovery='never'/>"
        );
        add_constraints(&mut world, &never);
        world.run_for(SECOND);
        world.run_admin_action(AdminAction::Refresh(0));
        world.run_for(2 * SECOND);
        world.run_admin_action(AdminAction::Maintenance(false));
        let has_moved =
            |w: &World| !w.active_hosts("db").contains(&host) && !w.active_hosts("db").is_empty();
        assert_within(&mut world, 10 * SECOND, "it stays where it must not", has_moved);
    }
}

/// That would be a transition loop.
#[test]
fn a_failed_monitor_is_cancelled_only_once() {
    let mut world = cluster(vec![ResourceSpec::promotable("db", AgentModel::Stateful)], Vec::new());
    let replica =
        (0..3).find(|host| !world.promoted_hosts("db").contains(host)).expect("a replica");
    set_managed(&mut world, false);
    // A switch-over by hand.
    let primary = world.promoted_hosts("db")[0];
    for host in [primary, replica] {
        world.kill_service(host, "db");
        world.hosts[host].run.services.active.insert("db".into());
    }
    world.hosts[replica].run.services.promoted.insert("db".into());
    world.run_for(10 * SECOND);
    let since = world.now;
    world.run_for(20 * SECOND);
    assert_no_violation(&world);
    assert_eq!(count_log_lines(&world, since, "cancel db_monitor"), 0, "{}", log_tail(&world));
}

/// A monitor with the new parameters would find nothing, and get the host fenced.
#[test]
fn an_edited_unmanaged_resource_is_monitored_with_its_running_parameters() {
    let mut spec = ResourceSpec {
        on_fail: vec![("monitor", "fence")],
        ..ResourceSpec::new("db", ResourceKind::Single)
    };
    spec.agent_options.literal = true;
    let mut world = cluster(vec![spec], Vec::new());
    let (host, since) = (sole_host(&world, "db"), world.now);
    set_managed(&mut world, false);
    world.run_admin_action(AdminAction::Edit(0));
    world.run_for(10 * SECOND);
    assert_eq!(
        count_log_lines(&world, since, "had an unexpected result"),
        0,
        "{}",
        log_tail(&world)
    );
    set_managed(&mut world, true);
    let is_restarted =
        |w: &World| w.hosts[host].run.services.editions.get("db") == Some(&"2".into());
    assert_within(&mut world, 10 * SECOND, "it is not restarted", is_restarted);
    assert_eq!(power_losses(&world, since), 0);
}

#[test]
fn an_idle_query_is_answered_when_its_node_becomes_the_dc() {
    let mut world = cluster(vec![ResourceSpec::new("db", ResourceKind::Single)], Vec::new());
    let dc = world.leaders()[0].0;
    for host in &mut world.hosts {
        host.run.services.one_time_faults.insert(("db".into(), "stop".into()), AgentFault::Slow);
    }
    world.run_admin_action(AdminAction::Edit(0));
    world.run_for(500 * MS);
    for host in (0..3).filter(|host| *host != dc) {
        world.send_request(host, ClientAction::Cleanup(host), ClientRequest::WaitIdle);
    }
    world.run_for(100 * MS);
    world.power_off(dc);
    let is_answered = |w: &World, host| w.client.done.contains(&ClientAction::Cleanup(host));
    let all_answered = |w: &World| (0..3).all(|host| host == dc || is_answered(w, host));
    assert_within(&mut world, 60 * SECOND, "somebody waits for ever", all_answered);
    assert_no_violation(&world);
}

/// A cluster with `db` and this `on-fail` for its monitor, and the host of `db`.
fn cluster_with_on_fail(on_fail: &'static str) -> (World, usize) {
    let db = ResourceSpec {
        on_fail: vec![("monitor", on_fail)],
        ..ResourceSpec::new("db", ResourceKind::Single)
    };
    let world = cluster(vec![db], Vec::new());
    let host = sole_host(&world, "db");
    (world, host)
}

/// The exit code of the latest recurring monitor record of `db`.
fn last_monitor_rc(world: &World) -> Option<i32> {
    let cib = world.cib()?;
    let histories = cib.status.nodes.iter().flat_map(|state| &state.history);
    let records = histories.filter(|one| one.id == "db").flat_map(|one| &one.operations);
    records.filter(|op| op.interval_ms > 0).max_by_key(|op| op.call_id).map(|op| op.rc)
}

fn fail_monitor_once(world: &mut World, host: usize) {
    world.inject_one_shot_fault(host, "db", "monitor", AgentFault::Fail);
    assert_within(world, 60 * SECOND, "it does not fail", |w| last_monitor_rc(w) != Some(0));
}

/// Maintenance cancels the monitor whose record shows the recovery.
#[test]
fn maintenance_does_not_revive_a_recovered_failure() {
    for on_fail in ["restart", "ignore", "block"] {
        let (mut world, host) = cluster_with_on_fail(on_fail);
        set_managed(&mut world, false);
        fail_monitor_once(&mut world, host);
        assert_within(&mut world, 60 * SECOND, "it stays failed", |w| {
            last_monitor_rc(w) == Some(0)
        });
        set_managed(&mut world, true);
        let since = world.now;
        for on in [true, false] {
            world.run_admin_action(AdminAction::Maintenance(on));
            world.run_for(5 * SECOND);
        }
        assert_eq!(last_monitor_rc(&world), Some(0), "{on_fail}\n{}", log_tail(&world));
        assert_eq!(
            count_log_lines(&world, since, "db_stop_0"),
            0,
            "{on_fail}\n{}",
            log_tail(&world)
        );
        fail_monitor_once(&mut world, host);
        assert_no_violation(&world);
    }
}

/// The cleanup leaves this failure, so the monitor must still report its end.
#[test]
fn a_recovery_is_reported_after_the_cleanup_of_another_failure() {
    let (mut world, host) = cluster_with_on_fail("block");
    // A cleanup with nothing to clear is not logged.
    world.submit_change(Change::SetAttribute(AttributeChange {
        node: world.hosts[host].id.to_string().into(),
        name: "last-failure-db#start_0".into(),
        value: NewValue::Set("1".into()),
        lifetime: Lifetime::UntilReboot,
        kind: AttributeKind::Plain,
        set: None,
    }));
    fail_monitor_once(&mut world, host);
    let filter = OperationFilter::FailuresOf { operation: "start".into(), interval_ms: None };
    world.submit_change(Change::ForgetOperations { resource: "db".into(), node: None, filter });
    assert_within(&mut world, 60 * SECOND, "it stays failed", |w| last_monitor_rc(w) == Some(0));
    assert_no_violation(&world);
}

/// While the monitor is cancelled, its old result "not promoted" is the last on record.
#[test]
fn a_manually_promoted_instance_stays_promoted_through_maintenance_and_a_reload() {
    let agent_options = AgentOptions { reloads: true, ..AgentOptions::NONE };
    let db = ResourceSpec { agent_options, ..ResourceSpec::promotable("db", AgentModel::Stateful) };
    let mut world = cluster(vec![db], Vec::new());
    let primary = world.promoted_hosts("db")[0];
    set_managed(&mut world, false);
    world.kill_service(primary, "db");
    world.hosts[primary].run.services.active.insert("db".into());
    world.run_for(30 * SECOND);
    world.hosts[primary].run.services.promoted.insert("db".into());
    world.run_for(30 * SECOND);
    set_managed(&mut world, true);
    let since = world.now;
    for action in
        [AdminAction::Maintenance(true), AdminAction::Tune(0), AdminAction::Maintenance(false)]
    {
        world.run_admin_action(action);
        world.run_for(5 * SECOND);
    }
    assert!(count_log_lines(&world, since, "db_reload") > 0, "{}", log_tail(&world));
    // A transition that begins with probes lists the actions that would follow if they found nothing.
    for action in ["start", "stop", "promote", "demote"] {
        let requests = count_log_lines(&world, since, &format!("requesting db_{action}_0"));
        assert_eq!(requests, 0, "{}", log_tail(&world));
    }
    assert_eq!(world.promoted_hosts("db"), [primary]);
    assert_no_violation(&world);
}
