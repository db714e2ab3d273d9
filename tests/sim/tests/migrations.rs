//! Interrupted migrations, after which either node may have the resource.

use rota_cib::change::{Change, ConfigSection, Configure, Edit};
use rota_sim::admin::AdminAction;
use rota_sim::agents::AgentFault;
use rota_sim::chaos::FaultProfile;
use rota_sim::client::ClientAction;
use rota_sim::clock::{MS, SECOND, Time};
use rota_sim::resources::{ResourceKind, ResourceSpec};
use rota_sim::run::{RunOptions, run};
use rota_sim::setup::ClusterSetup;
use rota_sim::world::{SimEvent, World};

use crate::common::{
    add_constraints, assert_no_violation, assert_within, cluster, log_tail, set_isolated, sole_host,
};

fn is_logged(world: &World, since: Time, pattern: &str) -> bool {
    world.story.iter().any(|(at, line)| *at >= since && line.contains(pattern))
}

/// A cluster in which a migration with this fault has just begun, and its source and target.
fn cluster_in_migration(
    fault: AgentFault,
    prepare: impl FnOnce(&mut World),
) -> (World, usize, usize) {
    let mut world = cluster(vec![migratable_vm()], Vec::new());
    prepare(&mut world);
    begin_migration(world, fault)
}

fn migratable_vm() -> ResourceSpec {
    let mut vm = ResourceSpec::new("vm", ResourceKind::Migrating);
    vm.agent_options.literal = true;
    vm
}

fn begin_migration(mut world: World, fault: AgentFault) -> (World, usize, usize) {
    let (source, since) = (sole_host(&world, "vm"), world.now);
    world.inject_one_shot_fault(source, "vm", "migrate_to", fault);
    world.run_admin_action(AdminAction::Ban(0, source, 3));
    while !is_logged(&world, since, "begins vm_migrate_to") {
        assert!(world.now < since + 5 * SECOND, "it stays\n{}", log_tail(&world));
        world.run_for(MS);
    }
    let state = world.hosts[source].daemon.as_ref().map(|daemon| daemon.node.state());
    let is_target = |host: &usize| {
        state.is_some_and(|it| !it.incoming_migrations(&world.name(*host)).is_empty())
    };
    let target = (0..3).find(is_target).expect("the log has it");
    (world, source, target)
}

/// The target's stop without quorum precedes the arrival, so it proves nothing.
#[test]
fn a_resource_that_arrives_without_quorum_is_probed() {
    for first_back in 0..3 {
        let (mut world, ..) =
            cluster_in_migration(AgentFault::Slow, |world| world.net.migrates_apart = true);
        world.run_for(200 * MS);
        (0..3).for_each(|host| set_isolated(&mut world, host, true));
        world.run_for(8 * SECOND);
        assert!(is_logged(&world, 0, "ends vm_migrate_to"), "{}", log_tail(&world));
        // Vary which node reports its results first.
        set_isolated(&mut world, first_back, false);
        world.run_for(20 * MS);
        (0..3).for_each(|host| set_isolated(&mut world, host, false));
        world.run_for(60 * SECOND);
        assert_no_violation(&world);
        sole_host(&world, "vm");
    }
}

/// The next DC's probe of the target may precede the arrival.
#[test]
fn a_refresh_does_not_end_a_migration_under_way() {
    let ways = [(true, SECOND), (false, SECOND), (false, 2 * SECOND)];
    for (dc, (crashes_first, pause)) in (0..3).flat_map(|dc| ways.map(|way| (dc, way))) {
        let (mut world, _, target) =
            cluster_in_migration(AgentFault::Slow, |world| make_leader(world, dc));
        let mut actions: [fn(&mut World); 2] = [
            |world| world.run_admin_action(AdminAction::Refresh(0)),
            |world| world.crash(world.leaders()[0].0, 200 * MS),
        ];
        if crashes_first {
            actions.reverse();
        }
        world.run_admin_action(AdminAction::Ban(0, target, 600));
        for action in actions {
            world.run_for(pause);
            action(&mut world);
        }
        world.run_for(30 * SECOND);
        assert_no_violation(&world);
        sole_host(&world, "vm");
    }
}

/// Daemons are restarted until this host leads.
fn make_leader(world: &mut World, host: usize) {
    for _ in 0..20 {
        let leader = world.leaders()[0].0;
        if leader == host {
            return;
        }
        world.crash(leader, 200 * MS);
        world.run_for(15 * SECOND);
    }
}

/// The target's history does not show the resource.
#[test]
fn a_resource_runs_on_one_node_after_its_migration_target_leaves_in_maintenance_mode() {
    let (mut world, _, target) = cluster_in_migration(AgentFault::Lie, |_| {});
    world.run_admin_action(AdminAction::Maintenance(true));
    world.run_for(3 * SECOND);
    assert_eq!(sole_host(&world, "vm"), target);
    world.schedule(0, SimEvent::Client(ClientAction::Leave(target)));
    assert_within(&mut world, 10 * SECOND, "it stays", |world| {
        world.hosts[target].daemon.is_none()
    });
    world.run_admin_action(AdminAction::Maintenance(false));
    world.run_for(60 * SECOND);
    assert_no_violation(&world);
    sole_host(&world, "vm");
}

/// Sets `resource-discovery=never` on all nodes.
fn disable_discovery(world: &mut World) {
    let nodes = (0..3).map(|host| world.name(host).to_string());
    let location = |node| {
        format!(
            "<rsc_location id='never-{node}' rsc='vm' node='{node}' score='0' resource-discovery='never'/>"
        )
    };
    add_constraints(world, &nodes.map(location).collect::<String>());
    world.run_for(5 * SECOND);
}

/// The source loses power after the arrival.
#[test]
fn the_target_is_probed_despite_resource_discovery_never() {
    let (mut world, source, target) = cluster_in_migration(AgentFault::Slow, disable_discovery);
    world.run_admin_action(AdminAction::Ban(0, target, 600));
    complete_migration_unreported(&mut world, source);
    world.power_off(source);
    world.run_for(60 * SECOND);
    assert_no_violation(&world);
    sole_host(&world, "vm");
}

/// The record of the first arrival must not count for the second.
#[test]
fn an_earlier_migration_between_the_same_nodes_does_not_complete_a_new_one() {
    let there_and_back = |world: &mut World| {
        let home = sole_host(world, "vm");
        world.run_admin_action(AdminAction::Ban(0, home, 5));
        world.run_for(10 * SECOND);
        world.run_admin_action(AdminAction::Ban(0, sole_host(world, "vm"), 5));
        world.run_for(10 * SECOND);
        assert_eq!(sole_host(world, "vm"), home);
    };
    let (mut world, _, target) = cluster_in_migration(AgentFault::Slow, there_and_back);
    world.run_for(200 * MS);
    world.crash(world.leaders()[0].0, 200 * MS);
    world.run_for(SECOND);
    world.run_admin_action(AdminAction::Ban(0, target, 20));
    world.run_for(5 * SECOND);
    world.run_admin_action(AdminAction::Edit(0));
    world.run_for(60 * SECOND);
    assert_no_violation(&world);
    sole_host(&world, "vm");
}

#[test]
fn a_minority_stops_a_resource_that_migrates_in_after_all_others_were_stopped() {
    let (mut world, ..) =
        cluster_in_migration(AgentFault::Slow, |world| world.net.migrates_apart = true);
    world.run_for(200 * MS);
    (0..3).for_each(|host| set_isolated(&mut world, host, true));
    world.run_for(30 * SECOND);
    assert_eq!(world.active_hosts("vm"), [0_usize; 0], "{}", log_tail(&world));
}

#[test]
fn a_resource_deleted_during_its_migration_is_stopped_on_either_node() {
    let ways = [AgentFault::Slow, AgentFault::Lie].map(|fault| [(fault, false), (fault, true)]);
    for (fault, dc_dies) in ways.concat() {
        let (mut world, ..) = cluster_in_migration(fault, |_| {});
        delete_vm(&mut world);
        world.run_for(100 * MS);
        if dc_dies {
            world.crash(world.leaders()[0].0, 200 * MS);
        }
        world.run_for(15 * SECOND);
        assert_eq!(
            world.active_hosts("vm"),
            [0_usize; 0],
            "{fault:?} {dc_dies}\n{}",
            log_tail(&world)
        );
    }
}

#[test]
fn some_seeds_survive_faults_during_migrations() {
    for seed in [10_012, 10_057, 116_006, 116_014, 116_040] {
        let setup = ClusterSetup {
            hosts: 3,
            ..ClusterSetup::extended_from_seed(seed).with_agent_options(seed)
        }
        .with_migratable();
        let (setup, profile) =
            (Some(setup), Some(FaultProfile::extended_from_seed(seed).with_migrations()));
        let (until, migrates_apart) = (Some(300 * SECOND), seed > 100_000);
        assert_no_violation(
            &run(&RunOptions {
                setup,
                profile,
                until,
                migrates_apart,
                ..RunOptions::new(seed, 10)
            })
            .world,
        );
    }
}

/// Clearing its failure must not erase that the start has begun.
#[test]
fn a_resource_deleted_during_a_failing_start_is_stopped() {
    let mut world = cluster(vec![ResourceSpec::new("vip", ResourceKind::Single)], Vec::new());
    (0..3).for_each(|host| world.inject_one_shot_fault(host, "extra", "start", AgentFault::Hang));
    world.run_admin_action(AdminAction::Add);
    assert_within(&mut world, SECOND, "it does not begin", |world| {
        is_logged(world, 0, "begins extra_start")
    });
    world.run_admin_action(AdminAction::Delete);
    world.run_for(30 * SECOND);
    assert!(is_logged(&world, 0, "ends extra_stop"), "{}", log_tail(&world));
}

/// Lets the resource arrive while the source hangs and cannot report that.
fn complete_migration_unreported(world: &mut World, source: usize) {
    let since = world.story.iter().rfind(|(_, line)| line.contains("begins vm_migrate_to"));
    world.run_until(since.expect("it has begun").0 + 3_700 * MS);
    world.hang(source, 5 * SECOND);
    assert_within(world, SECOND, "it does not arrive", |world| {
        is_logged(world, 0, "ends vm_migrate_to")
    });
}

#[test]
fn a_target_that_is_banned_without_discovery_during_the_migration_is_probed() {
    let (mut world, source, target) = cluster_in_migration(AgentFault::Slow, |_| {});
    let node = world.name(target);
    let ban = format!("node='{node}' score='-INFINITY' resource-discovery='never'");
    add_constraints(&mut world, &format!("<rsc_location id='never' rsc='vm' {ban}/>"));
    complete_migration_unreported(&mut world, source);
    world.power_off(source);
    world.run_for(20 * SECOND);
    assert_no_violation(&world);
    assert_ne!(sole_host(&world, "vm"), target);
}

#[test]
fn a_resource_deleted_and_refreshed_during_its_migration_is_stopped() {
    let (mut world, source, _) = cluster_in_migration(AgentFault::Slow, |_| {});
    delete_vm(&mut world);
    world.run_for(SECOND);
    world.run_admin_action(AdminAction::Refresh(0));
    complete_migration_unreported(&mut world, source);
    world.power_off(source);
    world.run_for(10 * SECOND);
    assert_eq!(world.active_hosts("vm"), [0_usize; 0], "{}", log_tail(&world));
}

fn delete_vm(world: &mut World) {
    let gone = [(ConfigSection::Constraints, "ban-vm"), (ConfigSection::Resources, "vm")];
    let edits = gone.map(|(list, id)| Edit::Remove { list, id: id.into() }).into();
    world.submit_change(Change::Configure(Configure { edits, ..Configure::default() }));
}

/// A probe and a stop with the new parameters would miss the instance that has arrived.
#[test]
fn a_resource_edited_during_its_migration_is_stopped_with_its_old_parameters() {
    let faults: [fn(&mut World, usize); 3] = [
        |_, _| {},
        |world, _| world.crash(world.leaders()[0].0, 200 * MS),
        |world, source| {
            complete_migration_unreported(world, source);
            world.power_off(source);
        },
    ];
    for (fault, goes_well) in [(0, false), (1, true), (2, true)] {
        let (mut world, source, target) = cluster_in_migration(AgentFault::Slow, |_| {});
        world.run_admin_action(AdminAction::Edit(0));
        world.run_admin_action(AdminAction::Ban(0, source, 600));
        world.run_for(100 * MS);
        if !goes_well {
            world.inject_one_shot_fault(target, "vm", "migrate_from", AgentFault::Fail);
        }
        faults[fault](&mut world, source);
        world.run_for(30 * SECOND);
        assert_no_violation(&world);
        let runs_as = &world.hosts[sole_host(&world, "vm")].run.services.editions;
        assert_eq!(runs_as.get("vm").map(|edition| edition.as_str()), Some("2"), "fault {fault}");
        // No instance with the old parameters may remain.
        world.run_admin_action(AdminAction::Disable(0, true));
        world.run_for(10 * SECOND);
        assert_eq!(world.active_hosts("vm"), [0_usize; 0], "fault {fault}\n{}", log_tail(&world));
    }
}

/// The target must not keep probing with the old parameters.
#[test]
fn an_edited_resource_that_never_arrives_starts_with_its_new_parameters() {
    let (mut world, source, _) = cluster_in_migration(AgentFault::Slow, |_| {});
    world.run_admin_action(AdminAction::Edit(0));
    world.run_for(100 * MS);
    world.power_off(source);
    world.run_for(10 * SECOND);
    assert_no_violation(&world);
    let runs_as = &world.hosts[sole_host(&world, "vm")].run.services.editions;
    assert_eq!(runs_as.get("vm").map(|edition| edition.as_str()), Some("2"));
}

/// A migration is interrupted, its target is probed too early, and the stop on its source fails and expires.
fn run_expired_stop_scenario(dc: usize, fault: AgentFault, is_probed: bool) -> World {
    let vm = ResourceSpec { failure_timeout_s: Some(10), ..migratable_vm() };
    let mut world = cluster(vec![vm], Vec::new());
    make_leader(&mut world, dc);
    // Quorum needs both remaining nodes, so the failed stop causes no fencing.
    world.schedule(0, SimEvent::Client(ClientAction::Leave(2)));
    world.run_for(10 * SECOND);
    if !is_probed {
        disable_discovery(&mut world);
    }
    let (mut world, source, target) = begin_migration(world, fault);
    world.inject_one_shot_fault(source, "vm", "stop", AgentFault::Fail);
    world.run_admin_action(AdminAction::Ban(0, target, 600));
    world.run_for(SECOND);
    world.crash(world.leaders()[0].0, 200 * MS);
    world.run_for(SECOND);
    world.run_admin_action(AdminAction::Refresh(0));
    world.run_for(60 * SECOND);
    world
}

/// The second probe waits for a successful stop on the source, which never comes.
#[test]
fn the_target_is_probed_when_a_failure_on_the_source_expires() {
    let ways = [AgentFault::Slow, AgentFault::Lie, AgentFault::Hang]
        .map(|fault| [(fault, false), (fault, true)]);
    let ways = ways.concat();
    for (dc, (fault, is_probed)) in (0..2).flat_map(|dc| ways.iter().map(move |way| (dc, *way))) {
        let world = run_expired_stop_scenario(dc, fault, is_probed);
        assert_eq!(
            (&world.violation, world.active_hosts("vm").len()),
            (&None, 1),
            "DC {dc}, {fault:?}, {is_probed}"
        );
    }
}

#[test]
fn a_migration_waits_while_its_target_is_suspect() {
    let mut world = cluster(vec![migratable_vm()], Vec::new());
    world.planning_max = 10 * MS;
    let dc = world.leaders()[0].0;
    let prefer = |world: &mut World, host: usize, score: u32| {
        let xml = format!(
            "<rsc_location id='at-{score}' rsc='vm' node='{}' score='{score}'/>",
            world.name(host)
        );
        let edits = crate::common::constraint_edits(world, &xml);
        let change = Change::Configure(Configure { edits, ..Configure::default() });
        world.send_request(dc, ClientAction::Admin, rota_engine::ClientRequest::Change(change));
    };
    prefer(&mut world, dc, 100);
    world.run_for(10 * SECOND);
    let (target, since) = ((dc + 1) % 3, world.now);
    world.pause(target, 5 * SECOND);
    world.run_for(SECOND);
    prefer(&mut world, target, 1_000);
    world.run_for(3 * SECOND);
    assert!(!is_logged(&world, since, "begins vm_migrate_to"), "{}", log_tail(&world));
    assert_within(&mut world, 5 * SECOND, "it does not migrate", |it| {
        it.active_hosts("vm") == [target]
    });
}

/// The target is fenced, and boots without its daemon. An agent that kept trying would deliver there.
#[test]
fn fencing_the_target_cancels_a_migration() {
    let vm = ResourceSpec { timeout_s: 60, ..migratable_vm() };
    let (mut world, _, target) = begin_migration(cluster(vec![vm], Vec::new()), AgentFault::Slow);
    world.run_for(SECOND);
    world.power_off(target);
    assert_within(&mut world, 30 * SECOND, "the target did not boot", |w| {
        w.hosts[target].daemon.is_some()
    });
    world.crash(target, 3_600 * SECOND);
    // The simulated agent reaches only a host that was on when it began.
    world.hosts[target].on_since = 0;
    world.run_for(90 * SECOND);
    assert_no_violation(&world);
    assert_ne!(sole_host(&world, "vm"), target);
}

/// The target rejoins in a new boot before the resource arrives, and its probe then finds no agent.
#[test]
fn a_probe_without_an_agent_does_not_clear_a_rebooted_target() {
    let vm = ResourceSpec { timeout_s: 60, ..migratable_vm() };
    let (mut world, source, target) =
        begin_migration(cluster(vec![vm], Vec::new()), AgentFault::Slow);
    let since = world.now;
    world.run_for(SECOND);
    world.power_off(target);
    world.power_on(target, 100 * MS);
    world.run_for(20 * SECOND);
    world.hosts[target].on_since = 0;
    world.inject_one_shot_fault(target, "vm", "monitor", AgentFault::Missing);
    assert_within(&mut world, 40 * SECOND, "it did not arrive", |w| {
        is_logged(w, since, "vm migrates from")
    });
    world.power_off(source);
    world.run_for(90 * SECOND);
    assert_no_violation(&world);
    assert!(world.active_hosts("vm").len() <= 1, "{}", log_tail(&world));
}
