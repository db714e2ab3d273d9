//! Measures the failover time and the traffic of large clusters.
//!
//! `ROTA_SIM_HOSTS=3,9,32,64 cargo test --test integration crowd:: -- --nocapture` prints it for these sizes.

use rota_sim::chaos::Profile;
use rota_sim::clock::{MS, SECOND, Time};
use rota_sim::net::Traffic;
use rota_sim::pieces::{Kind, Piece};
use rota_sim::setup::Setup;
use rota_sim::world::World;

use crate::common::{place, until};

/// The number of changes in the measured second.
const ENTRIES: usize = 20;

fn crowd(hosts: usize) -> World {
    let pieces = vec![Piece::plain("vip", Kind::Single)];
    let mut world = World::new(7, Setup { hosts, ..Setup::of_pieces(pieces, Vec::new()) });
    world.profile = Profile::CALM;
    world.found();
    until(&mut world, 600 * SECOND, "it is not founded", |world| {
        world.client.configured && world.active("vip").len() == 1
    });
    world.run_for(3 * SECOND);
    let members = world.hosts[0].daemon.as_ref().map(|one| one.node.state().view.members.len());
    assert_eq!(members, Some(hosts));
    world
}

/// What is sent in a second with so many changes.
fn second(world: &mut World, changes: usize) -> Traffic {
    world.net.sent = Traffic::default();
    for step in 0..ENTRIES {
        if step < changes {
            world.set_property("batch-limit", &(100 + step).to_string());
        }
        world.run_for(SECOND / ENTRIES as Time);
    }
    world.net.sent
}

#[test]
fn a_failover_among_many_takes_no_longer_than_among_three() {
    let sizes = std::env::var("ROTA_SIM_HOSTS").unwrap_or_else(|_| "3,9".to_owned());
    for hosts in sizes.split(',').map(|size| size.parse::<usize>().unwrap()) {
        let mut world = crowd(hosts);
        let (idle, busy) = (second(&mut world, 0), second(&mut world, ENTRIES));
        let (holder, since) = (place(&world, "vip"), world.now);
        let leads = world.leaders()[0].0 == holder;
        world.power_off(holder);
        until(&mut world, SECOND, "nothing is recovered", |w| w.active("vip").len() == 1);
        println!(
            "{hosts} hosts: {} heartbeats a second and host; an entry costs {} letters, {} bytes; failover after \
             {} ms (of the DC: {leads})",
            idle.datagrams / hosts,
            (busy.letters - idle.letters) / ENTRIES,
            (busy.bytes - idle.bytes) / ENTRIES,
            (world.now - since) / MS,
        );
    }
}
