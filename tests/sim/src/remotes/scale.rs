//! A large fleet: it joins, idles, loses a gateway, and then loses 15 % of its hosts at once.

use super::Fleet;
use crate::chaos::Profile;
use crate::clock::{MS, SECOND, Time};
use crate::pieces::{Kind, Piece};
use crate::setup::Setup;
use crate::world::World;

/// What was observed.
#[derive(Debug, Default)]
pub struct Figures {
    /// Log entries during a minute without faults.
    pub idle_entries: u64,
    /// Starts on remote nodes after the power cut of a gateway.
    pub restarts: usize,
    /// Remote hosts that were fenced in the whole run.
    pub fenced: usize,
    /// Lost hosts whose fencing is paused.
    pub paused: usize,
}

/// Runs the scenario, and calls `phase` at the end of each phase.
///
/// The checkers that copy or compare the whole cluster state cost more than the cluster itself, so a
/// measurement leaves them out with `is_checked = false`.
pub fn run(
    fleet: &Fleet,
    is_checked: bool,
    mut phase: impl FnMut(&str),
) -> Result<Figures, String> {
    let mut world =
        World::new(7, Setup::of_pieces(vec![Piece::plain("vip", Kind::Single)], Vec::new()));
    (world.profile, world.planning_max) = (Profile::CALM, 10 * MS);
    (world.checks.compares_states, world.expect.on) = (is_checked, is_checked);
    world.found();
    world.run_till(60 * SECOND, |world| world.client.configured && world.active("vip").len() == 1);
    phase("found");
    world.add_remotes(fleet);
    settle(&mut world, 600 * SECOND)?;
    world.run_till(600 * SECOND, is_idle);
    world.run_for(20 * SECOND);
    phase("join");
    let before = applied(&world);
    world.run_for(60 * SECOND);
    let mut figures = Figures { idle_entries: applied(&world) - before, ..Figures::default() };
    phase("idle");
    let (starts, holder) =
        (world.remotes.starts, world.active("vip").first().copied().unwrap_or_default());
    world.power_off(holder);
    world.run_for(30 * SECOND);
    settle(&mut world, 60 * SECOND)?;
    figures.restarts = world.remotes.starts - starts;
    phase("gateway loss");
    (0..fleet.hosts * 15 / 100).for_each(|at| world.remote_off(at));
    world.run_for(60 * SECOND);
    phase("mass loss");
    let state = world
        .leaders()
        .first()
        .and_then(|(place, _)| world.hosts[*place].daemon.as_ref())
        .map(|it| it.node.state());
    let losses =
        state.into_iter().flat_map(|state| state.remotes()).filter_map(|remote| remote.loss);
    figures.paused =
        losses.filter(|loss| loss.response == rota_node::remotes::Response::Pause).count();
    figures.fenced = world.remotes.fenced;
    world.violation.map_or(Ok(figures), |violation| Err(violation.what))
}

fn settle(world: &mut World, patience: Time) -> Result<(), String> {
    let deadline = world.now + patience;
    while let Some(what) = world.remotes_unsettled() {
        if world.now >= deadline || world.violation.is_some() {
            return Err(format!("{what}; {:?}", world.violation));
        }
        world.run_for(SECOND);
    }
    Ok(())
}

fn is_idle(world: &World) -> bool {
    let dc = world.leaders().first().and_then(|(place, _)| world.hosts[*place].daemon.as_ref());
    dc.is_some_and(|daemon| daemon.node.is_idle())
}

fn applied(world: &World) -> u64 {
    let daemons = world.hosts.iter().filter_map(|host| host.daemon.as_ref());
    daemons.map(|daemon| daemon.node.replica().applied().0).max().unwrap_or_default()
}
