//! Shared setup and assertions for the scenario tests.

use rota_cib::change::{Change, Configure, Edit};
use rota_engine::ClientRequest;
use rota_engine::report::{Status, full_status};
use rota_engine::status_snapshot::StatusSnapshot;
use rota_sim::chaos::FaultProfile;
use rota_sim::client::ClientAction;
use rota_sim::clock::{MS, SECOND, Time};
use rota_sim::resources::{Dependency, ResourceKind, ResourceSpec};
use rota_sim::setup::ClusterSetup;
use rota_sim::world::{SimEvent, World};

/// How long a node is suspect before it is lost, at the default settings.
pub const GRACE: Time = 7_600 * MS;

/// How much longer the cluster waits for a node whose heartbeats arrive.
pub const SIGN_OF_LIFE_EXTENSION: Time = 27 * SECOND;

/// A settled cluster without random faults.
pub fn settled_world(setup: ClusterSetup) -> World {
    settled_world_at(rota_engine::level::LATEST, setup)
}

/// The same at this feature level.
pub fn settled_world_at(level: u32, setup: ClusterSetup) -> World {
    let mut world = World::new(7, setup);
    world.hosts.iter_mut().for_each(|host| host.level = level);
    world.profile = FaultProfile::NO_FAULTS;
    world.settles = 25 * SECOND;
    world.bootstrap();
    let is_configured = world.run_until_true(60 * SECOND, |world| world.client.configured);
    assert!(is_configured, "the cluster was not founded");
    world.run_for(30 * SECOND);
    assert_healthy(&world);
    world
}

/// The last lines of the simulation log, for failure messages. `ROTA_SIM_TAIL` sets how many (default 100).
pub fn log_tail(world: &World) -> String {
    let count = std::env::var("ROTA_SIM_TAIL").ok().and_then(|count| count.parse().ok());
    let lines = world.story.iter().rev().take(count.unwrap_or(100)).rev();
    lines.map(|(at, line)| format!("{:>9.3} {line}\n", *at as f64 / 1e9)).collect()
}

/// Asserts that there is no violation.
#[track_caller]
pub fn assert_no_violation(world: &World) {
    let found = world.violation.as_ref().map(|violation| violation.what.as_str());
    assert!(found.is_none(), "{found:?}\n{}", log_tail(world));
}

/// Asserts that there is no violation and the cluster is healthy.
#[track_caller]
pub fn assert_healthy(world: &World) {
    assert_no_violation(world);
    let problem = world.convergence_problem(0);
    assert!(problem.is_none(), "{problem:?}\n{}", log_tail(world));
}

/// Asserts that a condition holds within this time.
#[track_caller]
pub fn assert_within(
    world: &mut World,
    timeout: Time,
    failure_message: &str,
    predicate: impl FnMut(&World) -> bool,
) {
    let holds = world.run_until_true(timeout, predicate);
    assert_no_violation(world);
    assert!(holds, "{failure_message}\n{}", log_tail(world));
}

/// The only host on which a resource is active.
#[track_caller]
pub fn sole_host(world: &World, resource: &str) -> usize {
    let active = world.active_hosts(resource);
    assert_eq!(active.len(), 1, "{resource} is active {} times\n{}", active.len(), log_tail(world));
    active[0]
}

/// How often a host lost its power from then on.
pub fn power_losses(world: &World, since: Time) -> usize {
    let is_one = |(at, line): &&(Time, String)| *at >= since && line.contains("loses its power");
    world.story.iter().filter(is_one).count()
}

/// Three hosts on which these services run.
pub fn cluster(specs: Vec<ResourceSpec>, dependencies: Vec<Dependency>) -> World {
    settled_world(ClusterSetup::from_resources(specs, dependencies))
}

/// This many hosts with one virtual IP.
pub fn vip_setup(hosts: usize) -> ClusterSetup {
    let specs = vec![ResourceSpec::new("vip", ResourceKind::Single)];
    ClusterSetup { hosts, ..ClusterSetup::from_resources(specs, Vec::new()) }
}

/// Shuts a host's daemon down gracefully.
#[track_caller]
pub fn shut_down(world: &mut World, host: usize) {
    world.schedule(0, SimEvent::Client(ClientAction::Leave(host)));
    assert_within(world, 10 * SECOND, "the shutdown does not end", |w| w.hosts[host].departed);
    world.run_for(SECOND);
}

/// The status that a host reports.
pub fn status_of(world: &World, host: usize) -> Status {
    let snapshot =
        StatusSnapshot::capture(&world.hosts[host].daemon.as_ref().expect("a daemon").node);
    full_status(&snapshot, &world.name(host), Default::default())
}

/// Does what `rota quorum unblock --force` does on a host. Returns whether the host was waiting for a node.
pub fn unblock(world: &mut World, host: usize) -> bool {
    let awaited = status_of(world, host).awaited_nodes;
    for target in awaited.iter().cloned() {
        world.send_request(
            host,
            ClientAction::Admin,
            ClientRequest::Confirm { target, by: "root".into() },
        );
    }
    !awaited.is_empty()
}

/// Isolates or reconnects a host.
pub fn set_isolated(world: &mut World, host: usize, cut: bool) {
    for other in (0..world.hosts.len()).filter(|other| *other != host) {
        world.net.cut(host, other, cut);
        world.net.cut(other, host, cut);
    }
}

/// Adds constraints, given as XML.
pub fn add_constraints(world: &mut World, constraints: &str) {
    let edits = constraint_edits(world, constraints);
    world.submit_change(Change::Configure(Configure { edits, ..Configure::default() }));
}

/// The edits that add these constraints.
pub fn constraint_edits(world: &World, constraints: &str) -> Vec<Edit> {
    let document = format!(
        "<cib><configuration><constraints>{constraints}</constraints></configuration></cib>"
    );
    let more = rota_cib::xml::read(document.as_bytes()).expect("a CIB").config.constraints;
    let before = world.cib().expect("a leader").config.clone();
    let mut after = before.clone();
    after.constraints.extend(more);
    rota_cib::change::diff(&before, &after)
}
