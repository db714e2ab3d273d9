//! Shared setup and assertions for the scenario tests.

use rota_cib::change::{Change, Configure, Edit};
use rota_sim::chaos::Profile;
use rota_sim::clock::{SECOND, Time};
use rota_sim::pieces::{Piece, Tie};
use rota_sim::setup::Setup;
use rota_sim::world::World;

/// A settled cluster without random faults.
pub fn stands(setup: Setup) -> World {
    stands_at(rota_node::level::LEVEL, setup)
}

/// The same at this feature level. Older levels have the bugs that later ones fixed.
pub fn stands_at(level: u32, setup: Setup) -> World {
    let mut world = World::new(7, setup);
    world.hosts.iter_mut().for_each(|host| host.level = level);
    world.profile = Profile::CALM;
    world.settles = 25 * SECOND;
    world.found();
    let stands = world.run_till(60 * SECOND, |world| world.client.configured);
    assert!(stands, "the cluster was not founded");
    world.run_for(30 * SECOND);
    peace(&world);
    world
}

/// The last lines of the simulation log, for failure messages. `ROTA_SIM_TAIL` sets how many (default 100).
pub fn tail(world: &World) -> String {
    let count = std::env::var("ROTA_SIM_TAIL").ok().and_then(|count| count.parse().ok());
    let lines = world.story.iter().rev().take(count.unwrap_or(100)).rev();
    lines.map(|(at, line)| format!("{:>9.3} {line}\n", *at as f64 / 1e9)).collect()
}

/// Asserts that there is no violation.
#[track_caller]
pub fn fine(world: &World) {
    let found = world.violation.as_ref().map(|violation| violation.what.as_str());
    assert!(found.is_none(), "{found:?}\n{}", tail(world));
}

/// Asserts that there is no violation and the cluster is healthy.
#[track_caller]
pub fn peace(world: &World) {
    fine(world);
    let unrest = world.unrest(0);
    assert!(unrest.is_none(), "{unrest:?}\n{}", tail(world));
}

/// Asserts that a condition holds within this time.
#[track_caller]
pub fn until(world: &mut World, patience: Time, what: &str, is_so: impl FnMut(&World) -> bool) {
    let came = world.run_till(patience, is_so);
    fine(world);
    assert!(came, "{what}\n{}", tail(world));
}

/// The only host on which a resource is active.
#[track_caller]
pub fn place(world: &World, resource: &str) -> usize {
    let active = world.active(resource);
    assert_eq!(active.len(), 1, "{resource} is active {} times\n{}", active.len(), tail(world));
    active[0]
}

/// How often a host lost its power from then on.
pub fn power_losses(world: &World, since: Time) -> usize {
    let is_one = |(at, line): &&(Time, String)| *at >= since && line.contains("loses its power");
    world.story.iter().filter(is_one).count()
}

/// Three hosts on which these services run.
pub fn cluster(pieces: Vec<Piece>, ties: Vec<Tie>) -> World {
    stands(Setup::of_pieces(pieces, ties))
}

/// Isolates or reconnects a host.
pub fn cut_off(world: &mut World, host: usize, cut: bool) {
    for other in (0..world.hosts.len()).filter(|other| *other != host) {
        world.net.cut(host, other, cut);
        world.net.cut(other, host, cut);
    }
}

/// Adds constraints, given as XML.
pub fn constrain(world: &mut World, constraints: &str) {
    let document = format!(
        "<cib><configuration><constraints>{constraints}</constraints></configuration></cib>"
    );
    let more = rota_cib::xml::read(document.as_bytes()).expect("a CIB").config.constraints;
    let before = world.cib().expect("a leader").config.clone();
    let mut after = before.clone();
    after.constraints.extend(more);
    let edits: Vec<Edit> = rota_cib::change::diff(&before, &after);
    world.change(Change::Configure(Configure { edits, ..Configure::default() }));
}

/// The last feature level at which actions are sent as messages, as in a cluster that is being upgraded.
pub const LEGACY: u32 = rota_node::level::INSTANCES - 1;

/// [`cluster`] at the [`LEGACY`] level, for tests that lose or forge such messages.
pub fn legacy_cluster(pieces: Vec<Piece>, ties: Vec<Tie>) -> World {
    stands_at(LEGACY, Setup::of_pieces(pieces, ties))
}
