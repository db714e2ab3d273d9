//! A large fleet: it joins, idles, loses a gateway, and then loses 15 % of its hosts at once.

use super::RemoteFleet;
use crate::chaos::FaultProfile;
use crate::clock::{MS, SECOND, Time};
use crate::resources::{ResourceKind, ResourceSpec};
use crate::setup::ClusterSetup;
use crate::world::World;

/// What was observed.
#[derive(Debug, Default)]
pub struct ScaleMetrics {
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
    fleet: &RemoteFleet,
    is_checked: bool,
    mut phase: impl FnMut(&str),
) -> Result<ScaleMetrics, String> {
    let mut world = World::new(
        7,
        ClusterSetup::from_resources(
            vec![ResourceSpec::new("vip", ResourceKind::Single)],
            Vec::new(),
        ),
    );
    (world.profile, world.planning_max) = (FaultProfile::NO_FAULTS, 10 * MS);
    (world.checks.compares_states, world.expect.enabled) = (is_checked, is_checked);
    world.bootstrap();
    world.run_until_true(60 * SECOND, |world| {
        world.client.configured && world.active_hosts("vip").len() == 1
    });
    phase("found");
    world.add_remotes(fleet);
    settle(&mut world, 600 * SECOND)?;
    world.run_until_true(600 * SECOND, is_idle);
    world.run_for(20 * SECOND);
    phase("join");
    let before = max_applied_index(&world);
    world.run_for(60 * SECOND);
    let mut metrics = ScaleMetrics {
        idle_entries: max_applied_index(&world) - before,
        ..ScaleMetrics::default()
    };
    phase("idle");
    let (starts, holder) =
        (world.remotes.starts, world.active_hosts("vip").first().copied().unwrap_or_default());
    world.power_off(holder);
    world.run_for(30 * SECOND);
    settle(&mut world, 60 * SECOND)?;
    metrics.restarts = world.remotes.starts - starts;
    phase("gateway loss");
    (0..fleet.hosts * 15 / 100).for_each(|at| world.power_off_remote(at));
    world.run_for(60 * SECOND);
    phase("mass loss");
    let state = world
        .leaders()
        .first()
        .and_then(|(host_index, _)| world.hosts[*host_index].daemon.as_ref())
        .map(|it| it.node.state());
    let losses =
        state.into_iter().flat_map(|state| state.remotes()).filter_map(|remote| remote.loss);
    metrics.paused =
        losses.filter(|loss| loss.response == rota_engine::remotes::LossResponse::Pause).count();
    metrics.fenced = world.remotes.fenced;
    world.violation.map_or(Ok(metrics), |violation| Err(violation.what))
}

fn settle(world: &mut World, timeout: Time) -> Result<(), String> {
    let deadline = world.now + timeout;
    while let Some(description) = world.remote_convergence_problem() {
        if world.now >= deadline || world.violation.is_some() {
            return Err(format!("{description}; {:?}", world.violation));
        }
        world.run_for(SECOND);
    }
    Ok(())
}

fn is_idle(world: &World) -> bool {
    let dc = world
        .leaders()
        .first()
        .and_then(|(host_index, _)| world.hosts[*host_index].daemon.as_ref());
    dc.is_some_and(|daemon| daemon.node.is_idle())
}

fn max_applied_index(world: &World) -> u64 {
    let daemons = world.hosts.iter().filter_map(|host| host.daemon.as_ref());
    daemons.map(|daemon| daemon.node.replica().applied_index().0).max().unwrap_or_default()
}
