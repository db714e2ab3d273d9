//! Runs a script of faults, and fails unless the scripted situation occurred.
//!
//! A script injects each fault when the cluster has reached a stated condition. The seed only
//! varies delays. A run that misses a condition does not count, and the next seed is tried. The
//! simulator's checkers apply to every run, whether it counts or not.

use std::ops::{Deref, DerefMut, RangeInclusive};
use std::panic::Location;

use rota_engine::state::ClusterState;
use rota_sim::agents::RunState;
use rota_sim::chaos::FaultProfile;
use rota_sim::clock::Time;
use rota_sim::world::World;

use super::*;
use crate::common::{add_constraints, log_tail, set_isolated};

/// The node that is the DC when a script starts.
pub const N1: usize = 0;
pub const N2: usize = 1;
pub const N3: usize = 2;

const SEEDS: RangeInclusive<u64> = 1..=40;
/// How long a script waits for a condition.
const TIMEOUT: Time = 60 * SECOND;

/// The error is the step of the script whose condition did not hold.
pub type StepResult<T = ()> = Result<T, &'static Location<'static>>;

/// A running cluster without random faults.
pub struct Scenario {
    world: World,
    /// The score of the last location preference. Each new one overrides the earlier ones.
    last_location_score: u32,
}

/// Asserts that the scenario occurs, that no checker objects, and that the cluster
/// recovers.
#[track_caller]
pub fn check_scenario(setup: &ClusterSetup, script: impl Fn(&mut Scenario) -> StepResult) {
    let mut last_miss = String::new();
    for seed in SEEDS {
        let (world, result) = run(seed, setup, &script);
        assert!(
            world.violation.is_none(),
            "seed {seed}: {:?}\n{}",
            world.violation,
            log_tail(&world)
        );
        let Err(step) = result else { return };
        println!("seed {seed} missed the condition at {step}");
        last_miss = log_tail(&world);
    }
    panic!("the scenario occurred in 0 runs\n{last_miss}");
}

fn run(
    seed: u64,
    setup: &ClusterSetup,
    script: &impl Fn(&mut Scenario) -> StepResult,
) -> (World, StepResult) {
    let mut world = World::new(seed, setup.clone());

    world.profile = FaultProfile::NO_FAULTS;
    world.reports = Some(Vec::new());
    let mut s = Scenario { world, last_location_score: 0 };
    let result = s.create_cluster().and_then(|()| script(&mut s));
    if result.is_ok() {
        // The checkers get time before the repair, whose cleanups could hide a wrong state.
        s.run_for(40 * SECOND);
    }
    if result.is_ok() && s.violation.is_none() {
        s.heal();
        s.run_for(60 * SECOND);
        s.run_until_true(90 * SECOND, |world| world.convergence_problem(5 * SECOND).is_none());
        s.check_converged(5 * SECOND);
    }
    (s.world, result)
}

/// A condition of the scenario that must hold now.
#[track_caller]
pub fn require(condition: bool) -> StepResult {
    if condition { Ok(()) } else { Err(Location::caller()) }
}

impl Deref for Scenario {
    type Target = World;

    fn deref(&self) -> &World {
        &self.world
    }
}

impl DerefMut for Scenario {
    fn deref_mut(&mut self) -> &mut World {
        &mut self.world
    }
}

/// Conditions.
impl Scenario {
    /// Waits for a condition of the scenario.
    #[track_caller]
    pub fn until(&mut self, condition: impl Fn(&Self) -> bool) -> StepResult {
        let deadline = self.now + TIMEOUT;
        while !condition(self) {
            require(self.now < deadline && self.violation.is_none())?;
            self.run_for(MS);
        }
        Ok(())
    }

    /// Waits for an outcome that the cluster must produce. Missing it fails the test.
    #[track_caller]
    pub fn assert_soon(&mut self, condition: impl Fn(&Self) -> bool) {
        if let Err(step) = self.until(condition) {
            self.record_violation(format!("the outcome expected at {step} did not occur"));
        }
    }

    /// For a scenario in which a node has to be lost while one of its agents runs.
    pub fn shorten_detection_time(&mut self) {
        let request = rota_engine::ClientRequest::DetectionTime(Some(
            rota_engine::timers::Timers::SHORT.detection(),
        ));
        self.send_request(N1, rota_sim::client::ClientAction::Change, request);
        self.run_for(SECOND);
    }

    #[track_caller]
    pub fn until_idle(&mut self) -> StepResult {
        self.run_for(SECOND);
        self.until(|s| {
            s.dc().and_then(|dc| s.hosts[dc].daemon.as_ref()).is_some_and(|d| d.node.is_idle())
        })
    }

    #[track_caller]
    pub fn until_running(&mut self, host: usize, resource: &str, operation: &str) -> StepResult {
        self.until(|s| s.is_running(host, resource, operation))
    }

    /// Waits until the operation has begun and ended.
    #[track_caller]
    pub fn until_ended(&mut self, host: usize, resource: &str, operation: &str) -> StepResult {
        self.until_running(host, resource, operation)?;
        self.until(|s| !s.is_running(host, resource, operation))
    }

    /// Waits for the next such report, and returns the node that made it.
    #[track_caller]
    pub fn until_reported(&mut self, predicate: impl Fn(&LogEvent) -> bool) -> StepResult<usize> {
        self.reports = Some(Vec::new());
        let reporter = |s: &Self| {
            s.reports.iter().flatten().find(|(_, event)| predicate(event)).map(|(host, _)| *host)
        };
        self.until(|s| reporter(s).is_some())?;
        Ok(reporter(self).unwrap())
    }

    #[track_caller]
    pub fn until_planned(&mut self) -> StepResult {
        self.until_reported(|event| matches!(event, LogEvent::Planned { .. })).map(drop)
    }

    /// Waits until the DC requests this operation, such as `db_start_0`.
    #[track_caller]
    pub fn until_requested(&mut self, operation: &str) -> StepResult {
        self.until_reported(
            |event| matches!(event, LogEvent::Ordered { key, .. } if key == operation),
        )
        .map(drop)
    }

    /// Waits until a node takes over as DC, and returns it.
    #[track_caller]
    pub fn until_new_dc(&mut self) -> StepResult<usize> {
        self.until_reported(|event| matches!(event, LogEvent::InCharge { .. }))
    }

    /// Waits until a power-off command is on its way to the target's BMC, and returns the sender.
    #[track_caller]
    pub fn until_power_off_sent(&mut self, target: usize) -> StepResult<usize> {
        let sender = |s: &Self| {
            s.scheduled().find_map(|event| match event {
                SimEvent::CardActs(command)
                    if command.target == target
                        && command.order.action == rota_fencing::Action::Off =>
                {
                    Some(command.executor)
                }
                _ => None,
            })
        };
        self.until(|s| sender(s).is_some())?;
        Ok(sender(self).unwrap())
    }

    /// Whether an agent is executing the operation. `probe` names a monitor without an interval.
    pub fn is_running(&self, host: usize, resource: &str, operation: &str) -> bool {
        self.hosts[host].run.services.runs.values().any(|run| {
            let op = &run.op;
            let is_probe = || operation == "probe" && op.key.to_string().ends_with("_monitor_0");
            matches!(run.state, RunState::Running { .. })
                && op.resource == resource
                && (op.operation == operation || op.key.operation == operation || is_probe())
        })
    }

    /// Whether the resource was started with the parameters of the first [`AdminAction::Edit`].
    pub fn runs_with_new_params(&self, host: usize, resource: &str) -> bool {
        let edition = self.hosts[host].run.services.editions.get(resource);
        self.active_hosts(resource).contains(&host) && edition.is_some_and(|edition| edition == "2")
    }

    /// Whether a transition is being computed.
    pub fn is_planning(&self) -> bool {
        self.scheduled().any(|event| matches!(event, SimEvent::Planned(..)))
    }

    /// Whether this node's copy of the configuration has `maintenance-mode`.
    pub fn in_maintenance(&self, host: usize) -> bool {
        let daemon = self.hosts[host].daemon.iter();
        let mut sets = daemon.flat_map(|daemon| &daemon.node.state().cib.config.properties);
        sets.any(|set| set.get("maintenance-mode").is_some_and(|value| value == "true"))
    }

    /// The leader of the newest term.
    pub fn dc(&self) -> Option<usize> {
        self.leaders().into_iter().max_by_key(|(_, term)| *term).map(|(host, _)| host)
    }

    /// Whether there is a DC and its replicated state is so.
    pub fn dc_state_matches(&self, condition: impl Fn(&ClusterState) -> bool) -> bool {
        let daemon = self.dc().and_then(|dc| self.hosts[dc].daemon.as_ref());
        daemon.is_some_and(|daemon| condition(daemon.node.state()))
    }

    /// Whether the current incarnation of a node is in the DC's membership.
    pub fn is_member(&self, host: usize) -> bool {
        let host = &self.hosts[host];
        let Some(daemon) = &host.daemon else { return false };
        self.dc_state_matches(|state| state.view.members.get(&host.id) == Some(&daemon.incarnation))
    }

    /// Whether the DC's membership has no incarnation of a node.
    pub fn is_lost(&self, host: usize) -> bool {
        self.dc_state_matches(|state| !state.view.members.contains_key(&self.hosts[host].id))
    }

    pub fn has_quorum(&self, host: usize) -> bool {
        self.hosts[host].daemon.as_ref().is_some_and(|daemon| daemon.node.is_quorate())
    }

    pub fn is_on(&self, host: usize) -> bool {
        self.hosts[host].boot.is_some()
    }

    /// Whether the DC has a fencing job for the target.
    pub fn is_being_fenced(&self, target: usize) -> bool {
        let daemon = self.dc().and_then(|dc| self.hosts[dc].daemon.as_ref());
        daemon.is_some_and(|d| {
            d.node.fencing_jobs().iter().any(|(name, _)| *name == self.name(target))
        })
    }
}

/// Faults and commands.
impl Scenario {
    fn create_cluster(&mut self) -> StepResult {
        self.bootstrap();
        self.until(|s| s.client.configured)?;
        // The allowances for a cold start must have expired.
        self.run_for(25 * SECOND);
        require(self.convergence_problem(0).is_none() && self.dc() == Some(N1))
    }

    pub fn command(&mut self, step: ClientAction) {
        self.schedule(0, SimEvent::Client(step));
    }

    /// Makes every BMC refuse commands, so that lost nodes survive.
    pub fn break_fencing(&mut self) {
        self.hosts.iter_mut().for_each(|host| host.bmc = BmcBehaviour::Refusing);
    }

    pub fn isolate(&mut self, host: usize) {
        set_isolated(self, host, true);
        self.record_fenceable_hosts();
    }

    pub fn reconnect(&mut self, host: usize) {
        set_isolated(self, host, false);
    }

    /// Shuts a node down gracefully.
    #[track_caller]
    pub fn shut_down(&mut self, host: usize) -> StepResult {
        self.command(ClientAction::Leave(host));
        self.until(|s| s.hosts[host].departed)
    }

    /// Adds a location preference that outweighs the earlier ones.
    pub fn prefer(&mut self, resource: &str, host: usize) {
        self.add_location(&format!("rsc='{resource}'"), host);
    }

    /// The same for the promoted role of `pg`.
    pub fn prefer_primary(&mut self, host: usize) {
        self.add_location("rsc='pg-clone' role='Promoted'", host);
    }

    fn add_location(&mut self, subject: &str, host: usize) {
        self.last_location_score = 2 * self.last_location_score + 100;
        let (node, score) = (self.name(host), self.last_location_score);
        add_constraints(
            self,
            &format!("<rsc_location id='prefer-{score}' {subject} node='{node}' score='{score}'/>"),
        );
    }

    /// Moves a resource and waits until the cluster is idle.
    #[track_caller]
    pub fn move_resource(&mut self, resource: &str, host: usize) -> StepResult {
        self.prefer(resource, host);
        self.until(|s| s.active_hosts(resource) == [host])?;
        self.until_idle()
    }

    /// The same for the promoted role of `pg`.
    #[track_caller]
    pub fn move_primary(&mut self, host: usize) -> StepResult {
        self.prefer_primary(host);
        self.until(|s| s.promoted_hosts("pg") == [host])?;
        self.until_idle()
    }

    /// Returns when a slow start of `db` has begun on the host.
    #[track_caller]
    pub fn begin_slow_start(&mut self, host: usize) -> StepResult {
        self.move_resource("db", if host == N1 { N2 } else { N1 })?;
        self.inject_one_shot_fault(host, "db", "start", AgentFault::Slow);
        self.prefer("db", host);
        self.until_running(host, "db", "start")
    }

    /// Returns when a migration of `vm` has begun. Network faults do not interrupt it.
    #[track_caller]
    pub fn begin_migration(
        &mut self,
        source: usize,
        target: usize,
        fault: AgentFault,
    ) -> StepResult {
        self.net.migrates_apart = true;
        self.move_resource("vm", source)?;
        self.inject_one_shot_fault(source, "vm", "migrate_to", fault);
        self.prefer("vm", target);
        self.until_running(source, "vm", "migrate_to")?;
        // The record of the migration has then reached all nodes.
        self.run_for(8 * MS);
        Ok(())
    }

    /// Lets time pass, and fails if one of these hosts loses power meanwhile.
    pub fn assert_not_fenced(&mut self, hosts: &[usize]) {
        let boots = |s: &Self| hosts.iter().map(|host| s.hosts[*host].boot).collect::<Vec<_>>();
        let before = boots(self);
        self.run_for(30 * SECOND);
        if boots(self) != before {
            self.record_violation("a healthy node was fenced");
        }
    }
}

#[test]
#[should_panic(expected = "the scenario occurred in 0 runs")]
fn a_scenario_that_does_not_occur_fails() {
    check_scenario(&ClusterSetup { hosts: 1, ..setup_with(db_primitive()) }, |s| {
        require(!s.is_on(N1))
    });
}

#[test]
#[should_panic(expected = "the outcome expected at")]
fn a_scenario_fails_if_its_expected_outcome_does_not_occur() {
    check_scenario(&setup_with(db_primitive()), |s| {
        s.assert_soon(|s| s.active_hosts("db").is_empty());
        Ok(())
    });
}
