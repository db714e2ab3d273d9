//! A host that is banned from a service and lacks its agent records no failures, even if its daemon has lost its
//! runtime state.

use rota_sim::agents::Trick;
use rota_sim::client::Step;
use rota_sim::clock::{MS, SECOND};
use rota_sim::fence::Mood;
use rota_sim::pieces::{Kind, Piece};
use rota_sim::script::Character;
use rota_sim::setup::Setup;
use rota_sim::world::{What, World};

use crate::common::{constrain, cut_off, fine, power_losses, stands, tail, until};

/// The host that lacks the agents.
const BARE: usize = 2;

/// Whether that host's runtime state survives the restart.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Memory {
    Kept,
    Lost,
}

/// Each kind of ban, combined with each kind of daemon restart.
fn worlds(no_quorum: Option<&'static str>) -> impl Iterator<Item = World> {
    let ways = ["always", "never"].map(|word| [(word, Memory::Kept), (word, Memory::Lost)]);
    ways.into_iter().flatten().map(move |(discovery, memory)| {
        println!("resource-discovery={discovery}, memory {memory:?}");
        let pg = Piece::promotable("pg", Character::Stateful);
        let setup = Setup::of_pieces(vec![Piece::plain("vip", Kind::Single), pg], Vec::new());
        let mut world = stands(Setup { no_quorum, ..setup });
        let node = world.name(BARE);
        let bans = ["vip", "pg-clone"].map(|name| {
            format!(
                "<rsc_location id='not-{name}' rsc='{name}' node='{node}' score='-INFINITY' \
                 resource-discovery='{discovery}'/>"
            )
        });
        constrain(&mut world, &bans.concat());
        world.run_for(10 * SECOND);
        // Reboot, so that no history remains from when it had the agents.
        world.power_off(BARE);
        world.run_for(5 * SECOND);
        world.power_on(BARE, 2 * SECOND);
        for name in ["vip", "pg"] {
            for operation in ["monitor", "start", "stop", "demote"] {
                let broken = &mut world.hosts[BARE].run.services.broken;
                broken.insert((name.into(), operation.into()), Trick::Missing);
            }
        }
        world.run_for(60 * SECOND);
        assert!(world.hosts[BARE].daemon.is_some(), "{}", tail(&world));
        world.crash(BARE, 200 * MS);
        if memory == Memory::Lost {
            world.hosts[BARE].run.memory = None;
        }
        world
    })
}

/// Asserts that no host was fenced since then, nothing has a fail count, and the services run.
#[track_caller]
fn unharmed(world: &World, since: u64) {
    fine(world);
    assert_eq!(power_losses(world, since), 0, "{}", tail(world));
    assert_eq!((world.active("vip").len(), world.promoted("pg").len()), (1, 1), "{}", tail(world));
    let states = world.cib().into_iter().flat_map(|cib| &cib.status.nodes);
    let mut pairs = states.flat_map(|state| &state.attributes).flat_map(|set| &set.pairs);
    let counts =
        pairs.any(|pair| pair.name.as_ref().is_some_and(|it| it.starts_with("fail-count")));
    assert!(!counts, "{}", tail(world));
}

#[test]
fn a_daemon_restart_without_the_agents_causes_no_failure() {
    for mut world in worlds(None) {
        let since = world.now;
        world.run_for(60 * SECOND);
        unharmed(&world, since);
    }
}

#[test]
fn a_host_without_the_agents_shuts_down_without_quorum() {
    for mut world in worlds(None) {
        world.run_for(10 * SECOND);
        world.hosts[BARE].card = Mood::Dead;
        cut_off(&mut world, BARE, true);
        world.later(SECOND, What::Client(Step::Leave(BARE)));
        until(&mut world, 20 * SECOND, "it does not leave", |w| w.hosts[BARE].daemon.is_none());
    }
}

#[test]
fn quorum_loss_leaves_no_failure_on_a_host_without_the_agents() {
    for mut world in worlds(None).chain(worlds(Some("demote"))) {
        let since = world.now;
        (0..3).for_each(|host| cut_off(&mut world, host, true));
        world.run_for(20 * SECOND);
        (0..3).for_each(|host| cut_off(&mut world, host, false));
        world.run_for(60 * SECOND);
        unharmed(&world, since);
    }
}
