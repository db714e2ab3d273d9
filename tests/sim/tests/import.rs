//! Clusters whose stores are below the lowest supported feature level.

use rota_cib::Config;
use rota_engine::level::{FLOOR, LATEST};
use rota_sim::admin::AdminAction;
use rota_sim::agent_models::AgentModel;
use rota_sim::clock::{MS, SECOND};
use rota_sim::resources::{ResourceKind, ResourceSpec};
use rota_sim::setup::ClusterSetup;
use rota_sim::world::World;

use crate::common::{assert_healthy, assert_within, log_tail, power_losses, settled_world_at};

/// A cluster in maintenance mode without daemons, in which `old` hosts have snapshots of an earlier release.
fn stopped_cluster(hosts: usize, old: &[usize]) -> (World, Config) {
    let specs = vec![
        ResourceSpec::new("vip", ResourceKind::Single),
        ResourceSpec::promotable("redis", AgentModel::Redis),
    ];
    let setup = ClusterSetup { hosts, ..ClusterSetup::from_resources(specs, Vec::new()) };
    let mut world = settled_world_at(FLOOR, setup);
    for action in [AdminAction::Add, AdminAction::Maintenance(true)] {
        world.run_admin_action(action);
        world.run_for(5 * SECOND);
    }
    let config = world.cib().unwrap().config.clone();
    for host in 0..hosts {
        world.terminate_daemon(host);
        world.hosts[host].level = LATEST;
    }
    old.iter().for_each(|host| world.hosts[*host].disk.log.lower_snapshot_level());
    (world, config)
}

#[track_caller]
fn assert_imported(world: &mut World, hosts: &[usize], config: &Config) {
    assert_within(world, 120 * SECOND, "the import does not end", |w| {
        hosts.iter().all(|host| {
            let daemon = w.hosts[*host].daemon.as_ref();
            daemon.is_some_and(|it| !it.node.is_importing() && it.node.is_quorate())
        })
    });
    for host in hosts {
        let state = world.hosts[*host].daemon.as_ref().unwrap().node.state();
        assert!(state.cib.config == *config, "n{}\n{}", host + 1, log_tail(world));
    }
}

#[track_caller]
fn end_maintenance(world: &mut World) {
    world.run_for(10 * SECOND);
    world.run_admin_action(AdminAction::Maintenance(false));
    world.run_for(90 * SECOND);
    assert_healthy(world);
}

#[test]
fn an_import_keeps_the_configuration_and_restarts_nothing() {
    for hosts in 1..=5 {
        let all = Vec::from_iter(0..hosts);
        let (mut world, config) = stopped_cluster(hosts, &all);
        let since = world.now;
        all.iter().for_each(|host| world.start_daemon(*host));
        assert_imported(&mut world, &all, &config);
        end_maintenance(&mut world);
        let mut later = world.story.iter().filter(|(at, _)| *at >= since);
        let change = later.find(|(_, line)| {
            line.contains("begins")
                && ["_start_", "_stop_", "_demote_"].iter().any(|it| line.contains(it))
        });
        assert_eq!((change, power_losses(&world, since)), (None, 0), "{}", log_tail(&world));
        assert_eq!(world.hosts[0].daemon.as_ref().unwrap().node.state().feature_level, LATEST);
    }
}

#[test]
fn nodes_with_old_and_current_snapshots_agree() {
    let cases: [(usize, &[usize]); 8] = [
        (2, &[0]),
        (2, &[1]),
        (3, &[0]),
        (3, &[2]),
        (3, &[0, 1]),
        (3, &[1, 2]),
        (4, &[0, 3]),
        (5, &[0, 1, 4]),
    ];
    for (hosts, old) in cases {
        let (mut world, config) = stopped_cluster(hosts, old);
        let all = Vec::from_iter(0..hosts);
        all.iter().for_each(|host| world.start_daemon(*host));
        assert_imported(&mut world, &all, &config);
        end_maintenance(&mut world);
    }
}

#[test]
fn a_majority_imports_and_an_absent_node_follows() {
    for absent in 0..3 {
        for old in [&[0, 1, 2][..], &[1], &[0, 2]] {
            let (mut world, config) = stopped_cluster(3, old);
            world.power_off(absent);
            let present = Vec::from_iter((0..3).filter(|host| *host != absent));
            present.iter().for_each(|host| world.start_daemon(*host));
            assert_imported(&mut world, &present, &config);
            world.run_for(20 * SECOND);
            world.power_on(absent, SECOND);
            assert_imported(&mut world, &[0, 1, 2], &config);
            end_maintenance(&mut world);
        }
    }
}

#[test]
fn a_minority_with_old_stores_runs_nothing() {
    let (mut world, _) = stopped_cluster(3, &[0, 1, 2]);
    let since = world.now;
    world.start_daemon(1);
    world.run_for(60 * SECOND);
    assert!(world.hosts[1].daemon.as_ref().unwrap().node.is_importing());
    let mut later = world.story.iter().filter(|(at, _)| *at >= since);
    assert_eq!(later.find(|(_, line)| line.contains("begins")), None);
    assert_eq!(power_losses(&world, since), 0);
}

#[test]
fn an_import_survives_a_power_cut_at_each_write() {
    for (victims, old) in
        [(&[0][..], &[0, 1, 2][..]), (&[0, 1, 2], &[0, 1, 2]), (&[0, 1, 2], &[0, 1])]
    {
        for writes in 0..14 {
            let (mut world, config) = stopped_cluster(3, old);
            victims.iter().for_each(|host| world.hosts[*host].disk.log.fail_after(writes));
            (0..3).for_each(|host| world.start_daemon(host));
            world.run_for(20 * SECOND);
            victims.iter().for_each(|host| world.hosts[*host].disk.log.fail_after(u64::MAX));
            assert_imported(&mut world, &[0, 1, 2], &config);
            end_maintenance(&mut world);
        }
    }
}

#[test]
fn an_import_survives_the_crash_of_its_leader() {
    for delay in [0, 1, 2, 5, 20, 100, 400] {
        let (mut world, config) = stopped_cluster(3, &[0, 1, 2]);
        (0..3).for_each(|host| world.start_daemon(host));
        let leader = |w: &World| {
            let leads = |host: &usize| {
                let daemon = w.hosts[*host].daemon.as_ref();
                daemon.is_some_and(|it| it.node.replica().role() == rota_raft::Role::Leader)
            };
            (0..3).find(leads)
        };
        assert_within(&mut world, 30 * SECOND, "no leader is elected", |w| leader(w).is_some());
        let first = leader(&world).unwrap();
        world.run_for(delay * MS);
        world.crash(first, 2 * SECOND);
        assert_imported(&mut world, &[0, 1, 2], &config);
        end_maintenance(&mut world);
    }
}
