//! Key rotation in a running cluster. Nodes with incompatible keys cannot communicate, so any gap would end in fencing.

use rota_engine::ClientRequest;
use rota_engine::keys::{KeySet, RotationStep as KeyStep};
use rota_sim::chaos::FaultProfile;
use rota_sim::client::ClientAction;
use rota_sim::clock::{MS, SECOND};
use rota_sim::setup::ClusterSetup;
use rota_sim::world::{SimEvent, World};

fn cluster() -> World {
    let mut world = World::new(7, ClusterSetup { hosts: 3, ..ClusterSetup::SMALL });
    world.profile = FaultProfile::from_seed(1);
    world.bootstrap();
    world.run_until(40 * SECOND);
    assert_healthy(&world);
    world
}

#[track_caller]
fn assert_healthy(world: &World) {
    let tail: Vec<String> =
        world.story.iter().rev().take(80).rev().map(|(at, line)| format!("{at} {line}")).collect();
    assert_eq!(world.violation, None, "{}", tail.join("\n"));
    assert_eq!(world.convergence_problem(0), None);
}

fn follower(world: &World) -> usize {
    (world.leaders()[0].0 + 1) % 3
}

fn new_key_set() -> Box<KeySet> {
    Box::new(KeySet { link: [1; 32], authority: "new".into(), authority_key: "new".into() })
}

fn rotate(world: &mut World, requester: usize) {
    world.send_request(requester, ClientAction::Change, ClientRequest::Rekey(new_key_set()));
}

/// Whether all hosts have only the keys of this number.
fn all_have_only_key(world: &World, number: u64) -> bool {
    let has = |host: &rota_sim::host::Host| {
        let ring = &host.disk.keys;
        ring.current.number == number && ring.others.is_empty()
    };
    world.hosts.iter().all(has)
}

fn membership_id(world: &World, host: usize) -> u64 {
    world.hosts[host].daemon.as_ref().expect("it runs").node.state().view.id.0
}

fn count_log_lines(world: &World, pattern: &str) -> usize {
    world.story.iter().filter(|(_, line)| line.contains(pattern)).count()
}

#[test]
fn two_key_rotations_in_a_row_change_no_membership() {
    let mut world = cluster();
    let (requester, before) = (follower(&world), membership_id(&world, 0));
    for number in 1..=2 {
        rotate(&mut world, requester);
        assert!(
            world.run_until_true(2 * SECOND, |world| all_have_only_key(world, number)),
            "change {number}"
        );
    }
    world.run_for(10 * SECOND);
    assert_healthy(&world);
    assert_eq!(membership_id(&world, 0), before);
}

#[test]
fn a_rotation_waits_for_an_offline_node_which_then_rejoins() {
    let mut world = cluster();
    let away = follower(&world);
    world.schedule(0, SimEvent::Client(ClientAction::Leave(away)));
    assert!(world.run_until_true(20 * SECOND, |world| world.hosts[away].departed));
    let requester = world.leaders()[0].0;
    rotate(&mut world, requester);
    world.run_for(20 * SECOND);
    assert!(!all_have_only_key(&world, 1));
    let waits_for = world.hosts[requester]
        .daemon
        .as_ref()
        .expect("it runs")
        .node
        .state()
        .nodes_pending_rotation();
    assert_eq!(waits_for, [world.hosts[away].name.clone()]);

    world.hosts[away].departed = false;
    world.start_daemon(away);
    assert!(world.run_until_true(20 * SECOND, |world| all_have_only_key(world, 1)));
    world.run_for(20 * SECOND);
    assert_healthy(&world);
}

/// At any step, and despite the replay of its log.
#[test]
fn a_node_that_loses_power_during_a_rotation_rejoins() {
    for after in 0..12 {
        let mut world = cluster();
        let victim = follower(&world);
        let requester = world.leaders()[0].0;
        rotate(&mut world, requester);
        world.run_for(after * 2 * MS);
        world.power_off(victim);
        world.run_for(20 * SECOND);
        world.power_on(victim, SECOND);
        world.run_for(60 * SECOND);
        assert_healthy(&world);
        assert!(all_have_only_key(&world, 1), "power lost after {} ms", after * 2);
    }
}

/// The removed host keeps its disk.
#[test]
fn no_node_accepts_the_keys_of_a_removed_one() {
    let mut world = cluster();
    let gone = follower(&world);
    world.schedule(0, SimEvent::Client(ClientAction::Leave(gone)));
    assert!(world.run_until_true(20 * SECOND, |world| world.hosts[gone].departed));
    let (requester, node) = (world.leaders()[0].0, world.hosts[gone].name.clone());
    world.send_request(
        requester,
        ClientAction::Change,
        ClientRequest::Remove { node, keys: Some(new_key_set()) },
    );
    world.run_for(2 * SECOND);
    let used = world.hosts[gone].disk.keys.current.number;
    for host in (0..3).filter(|host| *host != gone) {
        let ring = &world.hosts[host].disk.keys;
        assert!(!ring.accepts_keys(used), "{ring:?}");
        assert_eq!(ring.followed, Some((1, KeyStep::Forget)));
    }
    assert_eq!(count_log_lines(&world, "loses its power"), 0);
}
