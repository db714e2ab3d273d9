//! One seed from its beginning to its end.

use std::time::Duration;

use rota_engine::ClientRequest;

use crate::chaos::FaultProfile;
use crate::checks::Violation;
use crate::client::ClientAction;
use crate::clock::{SECOND, Time};
use crate::injected_bugs::InjectedBug;
use crate::quorum::QuorumSetup;
use crate::setup::ClusterSetup;
use crate::world::{World, seconds};

/// How long the cluster may take to be created and settle.
pub(crate) const BOOTSTRAP_TIMEOUT: Time = 40 * SECOND;

/// How long the cluster may take to converge after all faults have ended.
pub(crate) const CONVERGENCE_TIMEOUT: Time = 150 * SECOND;

/// How long it must have been quiet by then.
pub(crate) const QUIET_PERIOD: Time = 30 * SECOND;

/// How a seed is run.
#[derive(Clone, Debug)]
pub struct RunOptions {
    /// The seed.
    pub seed: u64,
    /// Simulated minutes.
    pub minutes: u64,
    /// Whether the log is printed.
    pub verbose: bool,
    /// See [`crate::net::Net::migrates_apart`].
    pub migrates_apart: bool,
    /// The feature level of all hosts.
    pub level: u32,
    /// A deliberate bug.
    pub bug: Option<InjectedBug>,
    /// Faults other than the seed's own.
    pub profile: Option<FaultProfile>,
    /// A setup other than the seed's own.
    pub setup: Option<ClusterSetup>,
    /// Stop at this time, for inspection.
    pub until: Option<Time>,
    /// The detection time that the cluster is given before the faults begin.
    pub detection_time: Option<Duration>,
}

impl RunOptions {
    /// The rough run of a seed.
    pub fn extended(seed: u64, minutes: u64) -> Self {
        let setup = Some(ClusterSetup::extended_from_seed(seed));
        Self {
            setup,
            profile: Some(FaultProfile::extended_from_seed(seed)),
            ..Self::new(seed, minutes)
        }
    }

    /// The plain run of a seed.
    pub fn new(seed: u64, minutes: u64) -> Self {
        let (bug, profile, setup, until, detection_time) = (None, None, None, None, None);
        Self {
            seed,
            minutes,
            verbose: false,
            migrates_apart: false,
            level: rota_engine::level::LATEST,
            bug,
            profile,
            setup,
            until,
            detection_time,
        }
    }
}

/// The result of a run.
pub struct Outcome {
    /// What a checker found.
    pub violation: Option<Violation>,
    /// The world at its end.
    pub world: World,
}

impl Outcome {
    /// The last lines of the simulation log.
    pub fn log_tail(&self, lines: usize) -> String {
        let log = &self.world.story;
        let skip = log.len().saturating_sub(lines);
        let mut text = String::new();
        for (at, line) in log.iter().skip(skip) {
            text += &format!("{:>10.3}  {line}\n", seconds(*at));
        }
        text
    }
}

/// Runs a seed.
pub fn run(options: &RunOptions) -> Outcome {
    run_with_quorum(options, QuorumSetup::default())
}

/// The world of a seed, with a cluster that is configured and has settled.
pub(crate) fn founded_world(options: &RunOptions, quorum: QuorumSetup) -> World {
    let setup = options.setup.clone().unwrap_or_else(|| ClusterSetup::from_seed(options.seed));
    let mut world = World::new(options.seed, setup);
    world.profile =
        options.profile.clone().unwrap_or_else(|| FaultProfile::from_seed(options.seed));
    world.net.migrates_apart = options.migrates_apart;
    world.hosts.iter_mut().for_each(|host| host.level = options.level);
    world.bug = options.bug;
    world.verbose = options.verbose;
    world.log(format!("seed {}: {:?} {:?}", options.seed, world.setup, world.profile));
    if world.profile.firmware > 0 {
        world.draw_firmware();
    }
    world.bootstrap();
    world.run_until(BOOTSTRAP_TIMEOUT);
    if !world.client.configured {
        world.record_violation("the cluster was not founded in time");
    } else if let Some(description) = world.convergence_problem(0) {
        world.record_violation(format!("no peace after founding: {description}"));
    }
    if options.detection_time.is_some() {
        world.send_request(
            0,
            ClientAction::Change,
            ClientRequest::DetectionTime(options.detection_time),
        );
        world.run_for(SECOND);
    }
    world.configure_quorum(quorum);
    if options.detection_time.is_none() {
        world.expect_grace_period();
    }
    world
}

/// Runs a seed with these quorum options.
pub fn run_with_quorum(options: &RunOptions, quorum: QuorumSetup) -> Outcome {
    let mut world = founded_world(options, quorum);
    let end = options.minutes * 60 * SECOND;
    world.start_faults();
    let until = options.until.unwrap_or(Time::MAX);
    world.run_until(until.min(end.saturating_sub(CONVERGENCE_TIMEOUT)));
    if world.violation.is_none() && world.now < until {
        world.heal();
        world.run_until(until.min(end.max(world.now + CONVERGENCE_TIMEOUT)));
    }
    if world.violation.is_none() && options.until.is_none() {
        world.check_converged(QUIET_PERIOD);
    }
    Outcome { violation: world.violation.clone(), world }
}
