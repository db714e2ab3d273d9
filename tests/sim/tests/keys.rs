//! Key rotation in a running cluster. Nodes with incompatible keys cannot communicate, so any gap would end in fencing.

use rota_node::Ask;
use rota_node::keys::{KeySet, Step as KeyStep};
use rota_sim::chaos::Profile;
use rota_sim::client::Step;
use rota_sim::clock::{MS, SECOND};
use rota_sim::setup::Setup;
use rota_sim::world::{What, World};

fn cluster() -> World {
    let mut world = World::new(7, Setup { hosts: 3, ..Setup::SMALL });
    world.profile = Profile::of_seed(1);
    world.found();
    world.run_until(40 * SECOND);
    peace(&world);
    world
}

#[track_caller]
fn peace(world: &World) {
    let tail: Vec<String> =
        world.story.iter().rev().take(80).rev().map(|(at, line)| format!("{at} {line}")).collect();
    assert_eq!(world.violation, None, "{}", tail.join("\n"));
    assert_eq!(world.unrest(0), None);
}

fn follower(world: &World) -> usize {
    (world.leaders()[0].0 + 1) % 3
}

fn keys() -> Box<KeySet> {
    Box::new(KeySet { link: [1; 32], authority: "new".into(), authority_key: "new".into() })
}

fn rotate(world: &mut World, by: usize) {
    world.ask(by, Step::Change, Ask::Rekey(keys()));
}

/// Whether all hosts have only the keys of this number.
fn have_only(world: &World, number: u64) -> bool {
    let has = |host: &rota_sim::host::Host| {
        let ring = &host.disk.keys;
        ring.current.number == number && ring.others.is_empty()
    };
    world.hosts.iter().all(has)
}

fn view(world: &World, host: usize) -> u64 {
    world.hosts[host].daemon.as_ref().expect("it runs").node.state().view.id.0
}

fn lines(world: &World, what: &str) -> usize {
    world.story.iter().filter(|(_, line)| line.contains(what)).count()
}

#[test]
fn two_key_rotations_in_a_row_change_no_membership() {
    let mut world = cluster();
    let (by, before) = (follower(&world), view(&world, 0));
    for number in 1..=2 {
        rotate(&mut world, by);
        assert!(world.run_till(2 * SECOND, |world| have_only(world, number)), "change {number}");
    }
    world.run_for(10 * SECOND);
    peace(&world);
    assert_eq!(view(&world, 0), before);
}

#[test]
fn a_rotation_waits_for_an_offline_node_which_then_rejoins() {
    let mut world = cluster();
    let away = follower(&world);
    world.later(0, What::Client(Step::Leave(away)));
    assert!(world.run_till(20 * SECOND, |world| world.hosts[away].departed));
    let by = world.leaders()[0].0;
    rotate(&mut world, by);
    world.run_for(20 * SECOND);
    assert!(!have_only(&world, 1));
    let waits_for = world.hosts[by].daemon.as_ref().expect("it runs").node.state().keys_wait_for();
    assert_eq!(waits_for, [world.hosts[away].name.clone()]);

    world.hosts[away].departed = false;
    world.start_daemon(away);
    assert!(world.run_till(20 * SECOND, |world| have_only(world, 1)));
    world.run_for(20 * SECOND);
    peace(&world);
}

/// At any step, and despite the replay of its log.
#[test]
fn a_node_that_loses_power_during_a_rotation_rejoins() {
    for after in 0..12 {
        let mut world = cluster();
        let victim = follower(&world);
        let by = world.leaders()[0].0;
        rotate(&mut world, by);
        world.run_for(after * 2 * MS);
        world.power_off(victim);
        world.run_for(20 * SECOND);
        world.power_on(victim, SECOND);
        world.run_for(60 * SECOND);
        peace(&world);
        assert!(have_only(&world, 1), "power lost after {} ms", after * 2);
    }
}

/// The removed host keeps its disk.
#[test]
fn no_node_accepts_the_keys_of_a_removed_one() {
    let mut world = cluster();
    let gone = follower(&world);
    world.later(0, What::Client(Step::Leave(gone)));
    assert!(world.run_till(20 * SECOND, |world| world.hosts[gone].departed));
    let (by, node) = (world.leaders()[0].0, world.hosts[gone].name.clone());
    world.ask(by, Step::Change, Ask::Remove { node, keys: Some(keys()) });
    world.run_for(2 * SECOND);
    let used = world.hosts[gone].disk.keys.current.number;
    for host in (0..3).filter(|host| *host != gone) {
        let ring = &world.hosts[host].disk.keys;
        assert!(!ring.understands(used), "{ring:?}");
        assert_eq!(ring.followed, Some((1, KeyStep::Forget)));
    }
    assert_eq!(lines(&world, "loses its power"), 0);
}

/// Installs a release of this level on each host in turn.
fn install_everywhere(world: &mut World, level: u32) {
    for host in 0..3 {
        world.hosts[host].level = level;
        world.crash(host, 100 * MS);
        world.run_for(10 * SECOND);
    }
    peace(world);
}

#[test]
fn no_entry_is_logged_that_an_older_member_cannot_read() {
    let mut world = World::new(7, Setup { hosts: 3, ..Setup::SMALL });
    world.profile = Profile::of_seed(1);
    world.hosts.iter_mut().for_each(|host| host.level = 0);
    world.found();
    world.run_until(40 * SECOND);
    let rotates = |world: &mut World| {
        let by = follower(world);
        rotate(world, by);
        world.run_for(5 * SECOND);
        peace(world);
        have_only(world, 1)
    };
    assert!(!rotates(&mut world), "all are old");
    install_everywhere(&mut world, 1);
    install_everywhere(&mut world, 0);
    assert!(!rotates(&mut world), "all are old again");
    install_everywhere(&mut world, 1);
    world.hosts[1].level = 0;
    world.crash(1, 100 * MS);
    world.run_for(10 * SECOND);
    assert!(!rotates(&mut world), "one is old");
    world.hosts[1].level = 1;
    world.crash(1, 100 * MS);
    world.run_for(10 * SECOND);
    assert!(rotates(&mut world));
    assert_eq!(lines(&world, "loses its power"), 0);
}
