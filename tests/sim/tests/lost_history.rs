//! Services are found and stopped even after their history or the daemon's runtime state is lost.

use rota_cib::change::{
    AttributeChange, AttributeKind, Change, Lifetime, NewValue, OperationFilter,
};
use rota_sim::admin::AdminAction;
use rota_sim::agent_models::AgentModel;
use rota_sim::bmc::BmcBehaviour;
use rota_sim::client::ClientAction;
use rota_sim::clock::{MS, SECOND};
use rota_sim::resources::{ResourceKind, ResourceSpec};
use rota_sim::world::{SimEvent, World};

use crate::common;
use crate::common::{
    assert_healthy, assert_no_violation, assert_within, cluster, log_tail, set_isolated,
};

/// A cluster with an additional running service, and its host.
fn with_an_extra_service() -> (World, usize) {
    let mut world = common::settled_world(rota_sim::setup::ClusterSetup::from_resources(
        vec![ResourceSpec::new("vip", ResourceKind::Single)],
        Vec::new(),
    ));
    world.run_admin_action(AdminAction::Add);
    assert_within(&mut world, 10 * SECOND, "it is not started", |w| {
        !w.active_hosts("extra").is_empty()
    });
    world.run_for(5 * SECOND);
    let host = world.active_hosts("extra")[0];
    (world, host)
}

#[test]
fn a_resource_that_is_refreshed_and_deleted_at_once_is_stopped() {
    let (mut world, _) = with_an_extra_service();
    let (resource, filter) = ("extra".into(), OperationFilter::All);
    world.submit_change(Change::ForgetOperations { resource, node: None, filter });
    world.run_admin_action(AdminAction::Delete);
    assert_within(&mut world, 20 * SECOND, "it runs for ever", |w| {
        w.active_hosts("extra").is_empty()
    });
}

/// The same during the shutdown of its host.
#[test]
fn an_orphan_without_a_history_is_stopped_before_shutdown() {
    for round in 0..4 {
        let (mut world, host) = with_an_extra_service();
        world.run_for(450 * MS * round);
        let (resource, filter) = ("extra".into(), OperationFilter::All);
        world.run_admin_action(AdminAction::Delete);
        world.submit_change(Change::ForgetOperations { resource, node: None, filter });
        world.schedule(0, SimEvent::Client(ClientAction::Leave(host)));
        assert_within(&mut world, 10 * SECOND, "it does not leave", |w| {
            w.hosts[host].daemon.is_none()
        });
        assert_no_violation(&world);
    }
}

#[test]
fn a_resource_deleted_after_runtime_state_was_lost_in_maintenance_is_stopped() {
    let (mut world, host) = with_an_extra_service();
    world.run_admin_action(AdminAction::Maintenance(true));
    world.run_for(SECOND);
    world.crash(host, 200 * MS);
    world.hosts[host].run.memory = None;
    // Delete it before it is probed again.
    world.run_admin_action(AdminAction::Delete);
    world.run_for(100 * MS);
    world.crash(world.leaders()[0].0, 200 * MS);
    world.run_for(5 * SECOND);
    world.run_admin_action(AdminAction::Maintenance(false));
    assert_within(&mut world, 20 * SECOND, "it runs for ever", |w| {
        w.active_hosts("extra").is_empty()
    });
}

#[test]
fn a_resource_deleted_while_runtime_state_is_lost_is_stopped() {
    let (mut world, host) = with_an_extra_service();
    world.crash(host, 200 * MS);
    world.hosts[host].run.memory = None;
    world.run_for(150 * MS);
    world.run_admin_action(AdminAction::Delete);
    assert_within(&mut world, 20 * SECOND, "it runs for ever", |w| {
        w.active_hosts("extra").is_empty()
    });
}

#[test]
fn an_isolated_node_without_runtime_state_stops_its_resources() {
    for memory in [None, Some(b"no memory".to_vec())] {
        let mut world = cluster(vec![ResourceSpec::new("vip", ResourceKind::Single)], Vec::new());
        let host = world.active_hosts("vip")[0];
        // Keep fencing from stopping them.
        world.hosts[host].bmc = BmcBehaviour::Dead;
        set_isolated(&mut world, host, true);
        world.crash(host, 200 * MS);
        world.hosts[host].run.memory = memory;
        assert_within(&mut world, 20 * SECOND, "it goes on", |w| {
            !w.active_hosts("vip").contains(&host)
        });
        world.hosts[host].bmc = BmcBehaviour::Good;
        set_isolated(&mut world, host, false);
        world.run_for(120 * SECOND);
        assert_healthy(&world);
    }
}

/// Seed 20002618: the promotion was lost with the runtime state.
#[test]
fn an_isolated_node_without_runtime_state_demotes_before_it_stops() {
    let mut world = cluster(vec![ResourceSpec::promotable("pg", AgentModel::Stateful)], Vec::new());
    let old = world.promoted_hosts("pg")[0];
    // Prevent fencing.
    (0..3).for_each(|each| world.hosts[each].bmc = BmcBehaviour::Dead);
    set_isolated(&mut world, old, true);
    world.crash(old, 200 * MS);
    world.hosts[old].run.memory = None;
    assert_within(&mut world, 30 * SECOND, "it does not stop", |w| {
        !w.active_hosts("pg").contains(&old)
    });
    let begins = |description: &str| {
        let line = format!("{}: begins pg_{description}_0", world.name(old));
        world.story.iter().rposition(|(_, entry)| *entry == line)
    };
    assert!(
        begins("demote").is_some() && begins("demote") < begins("stop"),
        "{}",
        log_tail(&world)
    );
}

/// Its log has the earlier stop, but not the result of the later start.
#[test]
fn an_isolated_node_without_runtime_state_stops_an_uncommitted_start() {
    let mut world = cluster(vec![ResourceSpec::new("vip", ResourceKind::Single)], Vec::new());
    let host = world.active_hosts("vip")[0];
    world.kill_service(host, "vip");
    assert_within(&mut world, 10 * SECOND, "it does not end", |w| w.active_hosts("vip").is_empty());
    assert_within(&mut world, 10 * SECOND, "it is not started", |w| {
        w.active_hosts("vip") == [host]
    });
    // Keep fencing from stopping it.
    world.hosts[host].bmc = BmcBehaviour::Dead;
    set_isolated(&mut world, host, true);
    world.run_for(300 * MS);
    world.crash(host, 200 * MS);
    world.hosts[host].run.memory = None;
    assert_within(&mut world, 20 * SECOND, "it goes on", |w| {
        !w.active_hosts("vip").contains(&host)
    });
}

/// Seed 120005691 with five hosts: the host must not appear to have left with nothing running.
#[test]
fn a_resource_refreshed_before_its_nodes_shutdown_is_committed_counts_as_left_running() {
    #[derive(Clone, Copy)]
    enum HistoryLoss {
        Refreshed,
        Cleared,
        /// An administrator also deletes the `shutdown` attribute.
        RefreshedWithoutShutdownAttribute,
    }
    for how in [
        HistoryLoss::Refreshed,
        HistoryLoss::Cleared,
        HistoryLoss::RefreshedWithoutShutdownAttribute,
    ] {
        let mut world = cluster(vec![ResourceSpec::new("vip", ResourceKind::Single)], Vec::new());
        let dc = world.leaders()[0].0;
        world.run_admin_action(AdminAction::Ban(0, dc, 3_600));
        world.run_for(5 * SECOND);
        let host = common::sole_host(&world, "vip");
        let third = 3 - dc - host;
        world.run_admin_action(AdminAction::Maintenance(true));
        for leaves in [third, host] {
            world.schedule(SECOND, SimEvent::Client(ClientAction::Leave(leaves)));
            assert_within(&mut world, 10 * SECOND, "it stays", |w| {
                w.hosts[leaves].daemon.is_none()
            });
        }
        // There is no majority to commit the membership.
        let node = world.hosts[host].id.to_string().into();
        match how {
            HistoryLoss::Refreshed => world.run_admin_action(AdminAction::Refresh(0)),
            HistoryLoss::Cleared => world.submit_change(Change::ClearTransient {
                node,
                attributes: false,
                history: true,
            }),
            HistoryLoss::RefreshedWithoutShutdownAttribute => {
                world.submit_change(Change::SetAttribute(AttributeChange {
                    node,
                    name: "shutdown".into(),
                    value: NewValue::Unset,
                    lifetime: Lifetime::UntilReboot,
                    kind: AttributeKind::Plain,
                    set: None,
                }));
                world.run_admin_action(AdminAction::Refresh(0));
            }
        }
        world.run_for(200 * MS);
        world.hosts[third].departed = false;
        world.start_daemon(third);
        world.run_for(10 * SECOND);
        world.run_admin_action(AdminAction::Maintenance(false));
        assert_within(&mut world, 30 * SECOND, "it is not taken over", |w| {
            w.active_hosts("vip") == [third]
        });
    }
}

/// Seed 140002691: the daemon has not rejoined before the deletion, and no history has the start.
#[test]
fn a_daemon_without_runtime_state_stops_a_deleted_resource_before_shutdown() {
    let mut world = cluster(vec![ResourceSpec::new("vip", ResourceKind::Single)], Vec::new());
    (0..3).for_each(|each| world.hosts[each].bmc = BmcBehaviour::Dead);
    world.run_admin_action(AdminAction::Add);
    assert_within(&mut world, 10 * SECOND, "it is not started", |w| {
        !w.active_hosts("extra").is_empty()
    });
    let host = world.active_hosts("extra")[0];
    world.crash(host, 2 * SECOND);
    world.hosts[host].run.memory = None;
    world.run_for(SECOND);
    world.run_admin_action(AdminAction::Delete);
    world.run_for(900 * MS);
    // It learns of the deletion, and is isolated before it joins.
    let saw_deletion = |w: &World| {
        let state = w.hosts[host].daemon.as_ref().map(|daemon| daemon.node.state());
        state.is_some_and(|it| {
            !it.roster.is_empty() && it.cib.config.top_level_resource("extra").is_none()
        })
    };
    assert_within(&mut world, 10 * SECOND, "it does not hear of it", saw_deletion);
    set_isolated(&mut world, host, true);
    world.schedule(0, SimEvent::Client(ClientAction::Leave(host)));
    assert_within(&mut world, 30 * SECOND, "it does not leave", |w| w.hosts[host].daemon.is_none());
    assert_eq!(world.active_hosts("extra"), [0; 0], "{}", log_tail(&world));
}

/// Its address may be that of another resource by now.
#[test]
fn a_resource_deleted_long_before_runtime_state_was_lost_is_not_probed() {
    let (mut world, host) = with_an_extra_service();
    world.run_admin_action(AdminAction::Delete);
    world.run_for(20 * SECOND);
    let since = world.now;
    world.crash(host, 200 * MS);
    world.hosts[host].run.memory = None;
    world.run_for(20 * SECOND);
    assert_healthy(&world);
    let was_probed = world.story.iter().any(|(at, entry)| *at > since && entry.contains("extra_"));
    assert!(!was_probed, "{}", log_tail(&world));
}

/// Seed 170000413 with three hosts and `--moving`: the resource is gone from the source, and must not start twice.
#[test]
fn the_target_is_probed_when_the_source_has_lost_track_of_a_migration() {
    let mut world = cluster(vec![ResourceSpec::new("vm", ResourceKind::Migrating)], Vec::new());
    let source = common::sole_host(&world, "vm");
    world.run_admin_action(AdminAction::Ban(0, source, 1));
    let sends = |w: &World| {
        w.hosts[source].run.services.runs.values().any(|run| run.op.operation == "migrate_to")
    };
    assert_within(&mut world, 5 * SECOND, "it does not migrate", sends);
    world.hang(source, 10 * SECOND);
    assert_within(&mut world, SECOND, "it does not arrive", |w| {
        !w.active_hosts("vm").contains(&source)
    });
    let target = common::sole_host(&world, "vm");
    world.crash(source, 100 * MS);
    world.hosts[source].run.memory = None;
    world.hosts[source].run.services.runs.clear();
    world.run_admin_action(AdminAction::Ban(0, target, 60));
    world.run_for(30 * SECOND);
    assert_no_violation(&world);
    assert_eq!(world.active_hosts("vm").len(), 1, "{}", log_tail(&world));
}
