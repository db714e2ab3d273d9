//! Measures the failover time and the traffic of large clusters.
//!
//! `ROTA_SIM_HOSTS=3,9,32,64 cargo test --test integration crowd:: -- --nocapture` prints it for these sizes.

use rota_sim::chaos::FaultProfile;
use rota_sim::clock::{MS, SECOND, Time};
use rota_sim::net::Traffic;
use rota_sim::resources::{ResourceKind, ResourceSpec};
use rota_sim::setup::ClusterSetup;
use rota_sim::world::World;

use crate::common::{assert_within, sole_host};

/// The number of changes in the measured second.
const CHANGES_PER_SECOND: usize = 20;

fn cluster_of_size(hosts: usize) -> World {
    let specs = vec![ResourceSpec::new("vip", ResourceKind::Single)];
    let mut world =
        World::new(7, ClusterSetup { hosts, ..ClusterSetup::from_resources(specs, Vec::new()) });
    world.profile = FaultProfile::NO_FAULTS;
    world.bootstrap();
    assert_within(&mut world, 600 * SECOND, "it is not founded", |world| {
        world.client.configured && world.active_hosts("vip").len() == 1
    });
    world.run_for(3 * SECOND);
    let members = world.hosts[0].daemon.as_ref().map(|one| one.node.state().view.members.len());
    assert_eq!(members, Some(hosts));
    world
}

/// What is sent in a second with so many changes.
fn traffic_in_one_second(world: &mut World, changes: usize) -> Traffic {
    world.net.sent = Traffic::default();
    for step in 0..CHANGES_PER_SECOND {
        if step < changes {
            world.set_property("batch-limit", &(100 + step).to_string());
        }
        world.run_for(SECOND / CHANGES_PER_SECOND as Time);
    }
    world.net.sent
}

#[test]
fn a_power_cut_is_recovered_as_fast_in_small_and_large_clusters() {
    let sizes = std::env::var("ROTA_SIM_HOSTS").unwrap_or_else(|_| "3,9".to_owned());
    for hosts in sizes.split(',').map(|size| size.parse::<usize>().unwrap()) {
        let mut world = cluster_of_size(hosts);
        world.planning_max = 10 * MS;
        let (idle, busy) = (
            traffic_in_one_second(&mut world, 0),
            traffic_in_one_second(&mut world, CHANGES_PER_SECOND),
        );
        let (holder, since) = (sole_host(&world, "vip"), world.now);
        let leads = world.leaders()[0].0 == holder;
        world.power_off(holder);
        assert_within(&mut world, 1_300 * MS, "nothing is recovered", |w| {
            w.active_hosts("vip").len() == 1
        });
        println!(
            "{hosts} hosts: {} heartbeats a second and host; an entry costs {} letters, {} bytes; failover after \
             {} ms (of the DC: {leads})",
            idle.datagrams / hosts,
            (busy.letters - idle.letters) / CHANGES_PER_SECOND,
            (busy.bytes - idle.bytes) / CHANGES_PER_SECOND,
            (world.now - since) / MS,
        );
    }
}
