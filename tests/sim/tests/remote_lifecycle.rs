//! Remote and guest nodes in maintenance, in an unknown state, and in cluster-wide procedures.

use rota_cib::change::{Change, NodeUpdate, OperationFilter};
use rota_cib::resource::Operation;
use rota_engine::ClientRequest;
use rota_engine::remotes::LossResponse;
use rota_engine::status_snapshot::StatusSnapshot;
use rota_sim::client::ClientAction;
use rota_sim::clock::{MS, SECOND, wall_clock};
use rota_sim::remotes::{MaintenanceScope, RemoteFleet};
use rota_sim::resources::{ResourceKind, ResourceSpec};
use rota_sim::setup::ClusterSetup;
use rota_sim::world::{SimEvent, World};

use crate::common::{
    add_constraints, assert_no_violation, assert_within, cluster, log_tail, settled_world,
};
use crate::remotes::{
    assert_no_disruption, assert_recovers, cluster_with, remote_state, two_hosts,
};

fn with_guest() -> RemoteFleet {
    RemoteFleet { guests: 1, promotable: true, ..two_hosts() }
}

fn prefer(world: &mut World, resource: &str, node: &str) {
    add_constraints(
        world,
        &format!(
            "<rsc_location id='{resource}-{node}' rsc='{resource}' node='{node}' score='500'/>"
        ),
    );
    world.run_for(20 * SECOND);
    assert_eq!(world.active_nodes(resource), [node.into()], "{}", log_tail(world));
}

fn dc_snapshot(world: &World) -> StatusSnapshot {
    StatusSnapshot::capture(&world.hosts[world.leaders()[0].0].daemon.as_ref().unwrap().node)
}

#[track_caller]
fn assert_warns(world: &World, text: &str) {
    let warnings = rota_engine::report::full_status(
        &dc_snapshot(world),
        &"n1".into(),
        wall_clock(world.now, 0),
    )
    .warnings;
    assert!(warnings.iter().any(|it| it.contains(text)), "{warnings:?}");
}

#[track_caller]
fn assert_converges(world: &mut World) {
    assert_within(world, 90 * SECOND, "the remote nodes did not settle", |w| {
        w.remote_convergence_problem().is_none()
    });
}

fn interrupt_link(world: &mut World, seconds: u64) {
    world.remotes.hosts[0].cut = [true; 2];
    world.run_for(seconds * SECOND);
    world.remotes.hosts[0].cut = [false; 2];
}

#[test]
fn a_daemon_may_be_stopped_under_every_kind_of_maintenance() {
    let mut world = cluster_with(with_guest(), true);
    for scope in MaintenanceScope::ALL {
        for node in ["r1", "g1"] {
            world.update_remote_daemon(world.remote_index(node), scope);
            assert_no_violation(&world);
        }
    }
}

#[test]
fn a_daemon_that_stops_in_maintenance_stops_no_dependent_resource() {
    let mut world = cluster_with(two_hosts(), true);
    add_constraints(&mut world, "<rsc_order id='order' first='svc1' then='vip'/>");
    world.set_remote_maintenance(0, MaintenanceScope::Node, true);
    world.run_for(3 * SECOND);
    assert_no_disruption(&mut world, |w| w.shut_down_remote(0));
    assert_eq!(world.active_nodes("vip").len(), 1, "{}", log_tail(&world));
    assert_eq!(remote_state(&world, "r1").loss.unwrap().response, LossResponse::Maintenance);
}

#[test]
fn status_does_not_suggest_fencing_an_absent_node_in_maintenance() {
    for scope in MaintenanceScope::ALL {
        let mut world = cluster_with(two_hosts(), true);
        world.set_remote_maintenance(0, scope, true);
        world.run_for(3 * SECOND);
        world.shut_down_remote(0);
        world.run_for(40 * SECOND);
        let now = wall_clock(world.now, 0);
        let report = rota_engine::report::full_status(&dc_snapshot(&world), &"n1".into(), now);
        let why = report
            .resources
            .iter()
            .find(|it| it.id == "svc1")
            .and_then(|it| it.why.clone())
            .unwrap();
        assert!(why.contains("not managed") && !why.contains("stonith fence"), "{scope:?}: {why}");
    }
}

#[test]
fn a_daemon_that_stops_without_the_cluster_leaves_unmanaged_resources_running() {
    let mut world = cluster_with(two_hosts(), true);
    world.set_meta_flag("svc1", "is-managed", false);
    world.set_remote_maintenance(1, MaintenanceScope::Node, true);
    world.run_for(3 * SECOND);
    (0..3).for_each(|host| world.power_off(host));
    (0..2).for_each(|host| world.shut_down_remote(host));
    world.run_for(40 * SECOND);
    assert_eq!(world.active_nodes("svc1"), ["r1".into()]);
    assert_eq!(world.active_nodes("nova"), ["r2".into()]);
}

#[test]
fn a_refresh_restarts_no_guest() {
    let mut world = cluster_with(with_guest(), true);
    for resources in ["g1", "vm1", "g1 in1 vm1", "vm1 in1 g1 svc1 nova"] {
        world.refresh_resources(&resources.split(' ').map(Into::into).collect::<Vec<_>>());
        assert_no_violation(&world);
    }
}

#[test]
fn a_recovered_cluster_probes_or_fences_its_remote_nodes_before_it_starts_anything() {
    for is_isolated in [false, true] {
        let mut world = cluster_with(with_guest(), true);
        let earlier = world.encoded_state();

        prefer(&mut world, "svc1", "r2");
        world.remotes.hosts[1].cut = [is_isolated; 2];
        world.recover_from(&earlier);
        world.run_for(90 * SECOND);
        assert_no_violation(&world);
        assert_eq!(world.remotes.fenced, usize::from(is_isolated), "{}", log_tail(&world));
        assert_eq!(world.active_nodes("svc1"), ["r1".into()], "{}", log_tail(&world));
        assert_eq!(world.active_nodes("in1"), ["g1".into()], "{}", log_tail(&world));
    }
}

#[test]
fn a_daemon_that_stops_without_the_cluster_stops_its_resources_in_order() {
    for is_group in [false, true] {
        let mut world = cluster_with(RemoteFleet { promotable: true, ..two_hosts() }, true);
        let node = world.promoted_nodes("rdb")[0].clone();
        let primitives = ["a", "c", "b"]
            .map(|id| format!("<primitive id='{id}' class='ocf' provider='sim' type='Service'/>"));
        let at = |id| format!("<rsc_location id='{id}-at' rsc='{id}' node='{node}' score='100'/>");
        let (resources, constraints) = match is_group {
            true => (format!("<group id='g'>{}</group>", primitives.concat()), at("g")),
            false => (primitives.concat(), ["a", "b", "c"].map(at).concat()),
        };
        world.configure_xml(&format!(
            "<resources>{resources}</resources><constraints>{constraints}</constraints>"
        ));
        world.run_for(10 * SECOND);
        // These orders follow the starts, so the node cannot infer them.
        let set = "<rsc_order id='set'><resource_set id='acb'><resource_ref id='a'/><resource_ref id='c'/>\
                   <resource_ref id='b'/></resource_set></rsc_order>";
        let promotion = "<rsc_order id='db' first='rdb-clone' first-action='promote' then='a' then-action='start'/>";
        add_constraints(&mut world, &[if is_group { "" } else { set }, promotion].concat());
        world.run_for(5 * SECOND);
        let (host, since) = (world.remote_index(node.as_str()), world.now);
        (0..3).for_each(|member| world.power_off(member));
        world.crash_remote(host, SECOND);
        world.run_for(2 * SECOND);
        world.shut_down_remote(host);
        let mut stopped = Vec::new();
        world.run_until_true(40 * SECOND, |world| {
            for id in ["a", "b", "c", "rdb"] {
                if !stopped.contains(&id) && !world.remotes.hosts[host].services.active.contains(id)
                {
                    stopped.push(id);
                }
            }
            false
        });
        assert_eq!(stopped, ["b", "c", "a", "rdb"], "{}", log_tail(&world));
        let demotes =
            |(at, line): &(u64, String)| *at > since && line.contains("begins rdb_demote");
        assert!(world.story.iter().any(demotes), "{}", log_tail(&world));
    }
}

fn sole_member(fleet: &RemoteFleet) -> World {
    let mut world = settled_world(ClusterSetup {
        hosts: 1,
        ..ClusterSetup::from_resources(Vec::new(), Vec::new())
    });
    world.planning_max = 10 * MS;
    world.add_remotes(fleet);
    assert_converges(&mut world);
    world.run_for(15 * SECOND);
    world
}

/// Stops the only member, and with it the remote nodes, and powers it off.
fn shut_down_sole_member(world: &mut World) {
    world.schedule(0, SimEvent::Client(ClientAction::Leave(0)));
    assert_within(world, 60 * SECOND, "it did not stop", |w| w.hosts[0].daemon.is_none());
    world.power_off(0);
}

#[test]
fn the_reboot_of_a_sole_member_disturbs_no_remote_node() {
    let mut world = sole_member(&RemoteFleet { guests: 0, ..with_guest() });
    let promoted = world.promoted_nodes("rdb");
    assert_no_disruption(&mut world, |w| {
        w.power_off(0);
        w.power_on(0, 20 * SECOND);
    });
    assert_eq!(world.promoted_nodes("rdb"), promoted);
    shut_down_sole_member(&mut world);
    world.power_off_remote(1);
    world.power_on(0, SECOND);
    world.run_for(90 * SECOND);
    assert_no_violation(&world);
    assert_eq!((world.promoted_nodes("rdb"), world.remotes.fenced), (vec!["r1".into()], 0));
}

#[test]
fn a_sole_member_from_an_old_disk_image_probes_or_fences_its_remote_nodes_first() {
    for (is_cold, is_isolated) in [(false, false), (false, true), (true, false), (true, true)] {
        let mut world = sole_member(&with_guest());
        let promote_on = |world: &mut World, node: &str, score: u32| {
            let location = format!("rsc='rdb-clone' role='Promoted' node='{node}' score='{score}'");
            add_constraints(world, &format!("<rsc_location id='promote-{node}' {location}/>"));
            world.run_for(20 * SECOND);
            assert_eq!(world.promoted_nodes("rdb"), [node.into()], "{}", log_tail(world));
        };
        promote_on(&mut world, "r1", 1_000);
        if is_cold {
            shut_down_sole_member(&mut world);
        }
        let image = world.hosts[0].disk.log.backup();
        world.power_on(0, SECOND);
        world.run_for(30 * SECOND);
        promote_on(&mut world, "r2", 10_000);
        prefer(&mut world, "svc1", "r2");

        world.remotes.hosts[1].cut = [is_isolated; 2];
        world.restore_sole_member(image);
        world.run_for(120 * SECOND);

        assert_no_violation(&world);
        let outcome =
            (world.promoted_nodes("rdb"), world.active_nodes("svc1"), world.remotes.fenced);
        let expected = (vec!["r1".into()], vec!["r1".into()], usize::from(is_isolated));
        assert_eq!(outcome, expected, "cold: {is_cold}\n{}", log_tail(&world));
        world.remotes.hosts[1].cut = [false; 2];
        assert_converges(&mut world);
    }
}

#[test]
fn a_sole_member_from_an_old_disk_image_waits_for_an_offline_host_that_is_powered_on() {
    let mut world = sole_member(&RemoteFleet { guests: 0, ..with_guest() });
    world.shut_down_remote(1);
    world.run_for(30 * SECOND);
    world.power_off_remote(1);
    let image = world.hosts[0].disk.log.backup();
    world.power_on_remote(1, SECOND);
    world.run_for(30 * SECOND);
    prefer(&mut world, "svc1", "r2");

    // No other node shows that the log is outdated.
    world.remotes.hosts[1].cut = [true; 2];
    world.power_off_remote(0);
    world.restore_sole_member(image);
    world.power_on_remote(0, 10 * SECOND);
    world.run_for(120 * SECOND);

    assert_no_violation(&world);
    assert_eq!(
        (world.active_nodes("svc1"), world.remotes.fenced),
        (vec!["r2".into()], 0),
        "{}",
        log_tail(&world)
    );
    assert_warns(&world, "state unknown");
    world.remotes.hosts[1].cut = [false; 2];
    assert_converges(&mut world);
}

/// A cluster whose imported nodes r1 and g1 run services and cannot connect. r2 is new, and cannot connect either.
fn imported_cluster() -> World {
    let mut world = cluster(vec![ResourceSpec::new("vip", ResourceKind::Single)], Vec::new());
    for name in ["r1", "g1"] {
        let other = vec![("remote_node".into(), Some("true".into()))];
        let (uname, expected) = (Some(name.into()), Some("member".into()));
        world.submit_change(Change::NodeState(NodeUpdate {
            id: name.into(),
            uname,
            expected,
            other,
            ..NodeUpdate::default()
        }));
    }
    world.set_property("maintenance-mode", "true");
    world.run_for(SECOND);
    world.add_remotes(&RemoteFleet { hosts: 3, ..with_guest() });
    for node in ["r1", "r2", "g1"] {
        let at = world.remote_index(node);
        world.remotes.hosts[at].drops_streams = true;
    }
    let host = &mut world.remotes.hosts[0].services;
    host.active.extend(["svc1".into(), "rdb".into()]);
    host.promoted.insert("rdb".into());
    world.hosts[0].run.services.active.insert("vm1".into());
    world.remotes.hosts[3].services.active.insert("in1".into());
    world.run_for(15 * SECOND);
    world
}

#[test]
fn an_imported_host_blocks_its_resources_and_a_new_host_blocks_nothing() {
    let mut world = imported_cluster();
    world.set_property("maintenance-mode", "false");
    world.run_for(15 * SECOND);
    assert_no_violation(&world);
    assert_warns(&world, "r1: state unknown");
    assert_eq!((world.remotes.fenced, world.checks.not_admitted), (0, 0), "{}", log_tail(&world));
    assert_eq!(world.active_nodes("nova"), ["r3".into()]);
    world.power_off_remote(0);
    world.send_request(
        0,
        ClientAction::Admin,
        ClientRequest::Confirm { target: "r1".into(), by: "admin".into() },
    );
    world.remotes.hosts[3].drops_streams = false;
    assert_within(&mut world, 30 * SECOND, "nothing was recovered", |w| {
        !w.active_nodes("svc1").is_empty() && !w.promoted_nodes("rdb").is_empty()
    });
}

#[test]
fn an_imported_guest_is_probed_during_maintenance() {
    let mut world = imported_cluster();
    for host in [0, 3] {
        world.remotes.hosts[host].drops_streams = false;
        world.run_for(20 * SECOND);
    }
    let state = dc_snapshot(&world).state;
    assert!(
        state.instance_table().rows_of("in1").any(|(_, row)| row.may_be_active()),
        "{}",
        log_tail(&world)
    );
    world.set_property("maintenance-mode", "false");
    world.run_for(30 * SECOND);
    assert_no_violation(&world);
    assert!(!world.story.iter().any(|(_, line)| line.contains("_stop_0")), "{}", log_tail(&world));
}

#[test]
fn remote_nodes_stop_and_start_with_the_cluster() {
    // With a pause, two members are gone before the third has asked to leave.
    for pause in [0, 10 * SECOND] {
        let mut world = cluster_with(with_guest(), true);
        for (host, delay) in [(0, 0), (1, 0), (2, pause)] {
            world.schedule(delay, SimEvent::Client(ClientAction::Leave(host)));
        }
        assert_within(&mut world, 90 * SECOND, "the members did not stop", |w| {
            w.hosts.iter().all(|it| it.daemon.is_none())
        });
        assert!(
            world.remotes.hosts.iter().all(|it| it.services.active.is_empty()),
            "{}",
            log_tail(&world)
        );
        world.power_off_remote(1);
        (0..3).for_each(|host| world.start_daemon(host));
        world.run_for(60 * SECOND);
        assert_no_violation(&world);
        assert_eq!((world.active_nodes("svc1"), world.remotes.fenced), (vec!["r1".into()], 0));
    }
}

#[test]
fn members_that_restart_in_maintenance_mode_restart_no_guest() {
    let mut world = cluster_with(with_guest(), true);
    for members in [world.active_hosts("vm1"), vec![0, 1, 2]] {
        assert_no_disruption(&mut world, |w| {
            w.set_property("maintenance-mode", "true");
            w.run_for(3 * SECOND);
            for &host in &members {
                w.schedule(0, SimEvent::Client(ClientAction::Leave(host)));
            }
            w.run_for(10 * SECOND);
            assert!(members.iter().all(|host| w.hosts[*host].daemon.is_none()));
            members.iter().for_each(|host| w.start_daemon(*host));
            w.run_for(20 * SECOND);
            w.set_property("maintenance-mode", "false");
        });
    }
}

#[test]
fn hosts_under_repair_and_completed_recoveries_do_not_pause_fencing() {
    let mut world = cluster_with(RemoteFleet { hosts: 6, ..two_hosts() }, true);
    world.set_property("stonith-action", "off");
    (3..6).for_each(|host| world.set_remote_maintenance(host, MaintenanceScope::Node, true));
    world.run_for(3 * SECOND);
    (3..6).for_each(|host| world.power_off_remote(host));
    for host in 0..3 {
        world.run_for(10 * SECOND);
        world.power_off_remote(host);
        assert_within(&mut world, 15 * SECOND, "it was not fenced", |w| {
            w.remotes.fenced == host + 1
        });
    }
}

#[test]
fn a_refresh_keeps_the_state_of_a_host_under_repair() {
    let mut world = cluster_with(RemoteFleet { services: 2, ..two_hosts() }, true);
    world.set_property("stonith-action", "off");
    prefer(&mut world, "svc1", "r1");
    prefer(&mut world, "svc2", "r2");
    world.set_remote_maintenance(0, MaintenanceScope::Node, true);
    world.run_for(3 * SECOND);
    world.shut_down_remote(0);
    world.run_for(20 * SECOND);
    world.refresh_resources(&["svc1".into(), "svc2".into()]);
    world.power_off_remote(1);
    assert_within(&mut world, 30 * SECOND, "svc2 was not recovered", |w| {
        w.active_nodes("svc2").len() == 1
    });
    assert_eq!(world.active_nodes("svc1"), ["r1".into()]);
    assert_no_violation(&world);
}

#[test]
fn three_hosts_that_fail_together_pause_fencing() {
    let mut world = cluster_with(RemoteFleet { hosts: 4, ..two_hosts() }, true);
    assert_no_disruption(&mut world, |w| {
        (0..3).for_each(|host| w.remotes.hosts[host].cut = [true; 2])
    });
    assert_eq!(remote_state(&world, "r1").loss.unwrap().response, LossResponse::Pause);
}

#[test]
fn the_timeout_of_the_connections_monitor_is_honoured() {
    let mut world = cluster_with(two_hosts(), false);
    world.edit_primitive("r1", |it| {
        it.operations.ops.push(Operation {
            id: "r1-monitor".into(),
            name: "monitor".into(),
            interval: "60".into(),
            attributes: vec![("timeout".into(), "30".into())],
            ..Operation::default()
        })
    });
    world.power_off_remote(0);
    world.run_for(27 * SECOND);
    assert_eq!(remote_state(&world, "r1").loss, None);
    assert_recovers(&mut world);
}

#[test]
fn blocked_checks_are_a_warning_and_do_not_shorten_the_timeout() {
    let mut world = cluster_with(two_hosts(), true);
    world.set_property("remote-timeout", "12s");
    assert_no_disruption(&mut world, |w| w.remotes.hosts[0].drops_checks = true);
    assert_warns(&world, "allow UDP port 3121");
    assert_no_disruption(&mut world, |w| interrupt_link(w, 8));
    world.power_off_remote(0);
    world.run_for(10 * SECOND);
    assert_recovers(&mut world);
}

#[test]
fn a_host_whose_checks_were_just_blocked_survives_the_loss_of_its_gateway() {
    for seconds in 1..12 {
        let mut world = cluster_with(two_hosts(), true);
        world.remotes.hosts[0].drops_checks = true;
        world.run_for(seconds * SECOND);
        let state = world.hosts[0].daemon.as_ref().unwrap().node.state();
        let gateway = state.remotes().next().unwrap().gateway;
        world.power_off(world.hosts.iter().position(|it| Some(it.id) == gateway).unwrap());
        world.run_for(20 * SECOND);
        assert_eq!(world.remotes.fenced, 0, "blocked for {seconds} s");
    }
}

#[test]
fn a_lost_host_is_fenced_while_the_configuration_keeps_changing() {
    let mut world = cluster_with(two_hosts(), true);
    world.power_off_remote(0);
    for edit in 0..300 {
        world.set_property("cluster-recheck-interval", &format!("{}s", 900 + edit));
        world.run_for(SECOND / 20);
    }
    assert_eq!(world.remotes.fenced, 1, "{}", log_tail(&world));
}

#[test]
fn a_host_that_answers_checks_and_cannot_connect_is_recovered() {
    let mut world = cluster_with(
        RemoteFleet { parameters: vec![("fence_when_lost", "management")], ..two_hosts() },
        true,
    );
    world.remotes.hosts[0].drops_streams = true;
    world.run_for(44 * SECOND);
    assert_eq!(world.remotes.fenced, 0);
    assert_recovers(&mut world);
}

#[test]
fn a_cleanup_ends_the_reconnect_interval() {
    let mut world = cluster_with(
        RemoteFleet { parameters: vec![("reconnect_interval", "1h")], ..two_hosts() },
        true,
    );
    world.power_off_remote(0);
    world.run_for(40 * SECOND);
    assert_warns(&world, "r1: kept offline until reconnect_interval");
    world.submit_change(Change::ForgetOperations {
        resource: "r1".into(),
        node: None,
        filter: OperationFilter::Failed,
    });
    assert_converges(&mut world);
}

#[test]
fn an_unreachable_guest_that_is_removed_is_fenced_through_its_parent() {
    let mut world = cluster_with(with_guest(), true);
    world.remotes.hosts[2].cut = [true; 2];
    world.edit_primitive("vm1", |it| it.meta.clear());
    world.run_for(40 * SECOND);
    assert_no_violation(&world);
    assert_eq!(dc_snapshot(&world).state.remote_named(&"g1".into()), None, "{}", log_tail(&world));
    assert!(world.remotes.hosts[2].services.active.is_empty());
    assert_eq!(
        (world.active_nodes("in1").len(), world.active_nodes("vm1").len()),
        (1, 1),
        "{}",
        log_tail(&world)
    );
}
