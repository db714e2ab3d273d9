//! An address with `move-on-suspicion`.

use rota_cib::change::{AttributeChange, AttributeKind, Change, Lifetime, NewValue};
use rota_sim::MOVABLE_ADDRESS;
use rota_sim::bmc::BmcBehaviour;
use rota_sim::clock::{MS, SECOND};
use rota_sim::world::World;

use crate::common::{
    add_constraints, assert_healthy, assert_within, log_tail, power_losses, set_isolated,
    settled_world, sole_host, vip_setup,
};

/// A cluster in which the movable address and an ordinary one share a host, and that host.
fn cluster(is_on_dc: bool) -> (World, usize) {
    let mut world = settled_world(vip_setup(3));
    world.planning_max = 10 * MS;
    world.add_movable_address();
    let holder = (world.leaders()[0].0 + usize::from(!is_on_dc)) % 3;
    let node = world.name(holder);
    let prefer =
        |id| format!("<rsc_location id='{id}-at' rsc='{id}' node='{node}' score='INFINITY'/>");
    add_constraints(&mut world, &(prefer("vip") + &prefer(MOVABLE_ADDRESS)));
    world.run_for(10 * SECOND);
    assert_eq!([sole_host(&world, "vip"), sole_host(&world, MOVABLE_ADDRESS)], [holder; 2]);
    (world, holder)
}

#[track_caller]
fn assert_moves(world: &mut World, holder: usize) {
    let has_moved =
        |it: &World| it.active_hosts(MOVABLE_ADDRESS).iter().any(|host| *host != holder);
    assert_within(world, 1_500 * MS, "the address did not move", has_moved);
}

#[test]
fn only_the_address_moves_and_its_duplicate_is_removed_when_the_node_returns() {
    for is_on_dc in [false, true] {
        let (mut world, holder) = cluster(is_on_dc);
        let since = world.now;
        set_isolated(&mut world, holder, true);
        assert_moves(&mut world, holder);
        world.run_for(3 * SECOND);
        set_isolated(&mut world, holder, false);
        let returned_at = world.now;
        world.run_for(10 * SECOND);
        assert_healthy(&world);
        sole_host(&world, MOVABLE_ADDRESS);
        let has_logged = |since, text: &str| {
            world.story.iter().any(|(at, line)| *at > since && line.contains(text))
        };
        // A start announces the address.
        assert!(has_logged(returned_at, "address_start_0"), "{}", log_tail(&world));
        assert!(!has_logged(since, "vip_stop_0"), "{}", log_tail(&world));
        assert_eq!(power_losses(&world, since), 0);
    }
}

#[test]
fn the_address_stays_up_while_its_former_host_is_fenced_or_cannot_be() {
    for bmc in [BmcBehaviour::Good, BmcBehaviour::Dead] {
        let (mut world, holder) = cluster(false);
        world.hosts[holder].bmc = bmc;
        world.pause(holder, 600 * SECOND);
        assert_moves(&mut world, holder);
        let is_down =
            |it: &World| it.active_hosts(MOVABLE_ADDRESS).iter().all(|host| *host == holder);
        assert!(!world.run_until_true(9 * SECOND, is_down), "{}", log_tail(&world));
        assert_eq!(world.checks.not_admitted, 0, "{}", log_tail(&world));
    }
}

#[test]
fn the_address_stays_on_a_suspect_that_is_in_maintenance() {
    let (mut world, holder) = cluster(false);
    world.submit_change(Change::SetAttribute(AttributeChange {
        node: world.hosts[holder].id.to_string().into(),
        name: "maintenance".into(),
        value: NewValue::Set("true".into()),
        lifetime: Lifetime::Forever,
        kind: AttributeKind::Plain,
        set: None,
    }));
    world.run_for(5 * SECOND);
    world.pause(holder, 3 * SECOND);
    let has_moved = |it: &World| it.active_hosts(MOVABLE_ADDRESS) != [holder];
    assert!(!world.run_until_true(10 * SECOND, has_moved), "{}", log_tail(&world));
}
