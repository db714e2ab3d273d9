//! One seed from its beginning to its end.

use std::time::Duration;

use rota_node::Ask;

use crate::bugs::Bug;
use crate::chaos::Profile;
use crate::checks::Violation;
use crate::client::Step;
use crate::clock::{SECOND, Time};
use crate::setup::Setup;
use crate::world::{World, seconds};

/// How long the cluster may take to be created and settle.
pub(crate) const FOUNDING: Time = 40 * SECOND;

/// How long the cluster may take to converge after all faults have ended.
const HEALING: Time = 150 * SECOND;

/// How long it must have been quiet by then.
const QUIET: Time = 30 * SECOND;

/// How a seed is run.
#[derive(Clone, Debug)]
pub struct Plan {
    /// The seed.
    pub seed: u64,
    /// Simulated minutes.
    pub minutes: u64,
    /// Whether the log is printed.
    pub verbose: bool,
    /// See [`crate::net::Net::migrates_apart`].
    pub migrates_apart: bool,
    /// The feature level of all hosts. Older levels have the bugs that later ones fixed.
    pub level: u32,
    /// A deliberate bug.
    pub bug: Option<Bug>,
    /// Faults other than the seed's own.
    pub profile: Option<Profile>,
    /// A setup other than the seed's own.
    pub setup: Option<Setup>,
    /// Stop at this time, for inspection.
    pub until: Option<Time>,
    /// The detection time that the cluster is given before the faults begin.
    pub lost_after: Option<Duration>,
}

impl Plan {
    /// The rough run of a seed.
    pub fn rough(seed: u64, minutes: u64) -> Self {
        let setup = Some(Setup::rough(seed));
        Self { setup, profile: Some(Profile::rough(seed)), ..Self::of(seed, minutes) }
    }

    /// The plain run of a seed.
    pub fn of(seed: u64, minutes: u64) -> Self {
        let (bug, profile, setup, until, lost_after) = (None, None, None, None, None);
        Self {
            seed,
            minutes,
            verbose: false,
            migrates_apart: false,
            level: rota_node::level::LEVEL,
            bug,
            profile,
            setup,
            until,
            lost_after,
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
    pub fn tail(&self, lines: usize) -> String {
        let story = &self.world.story;
        let skip = story.len().saturating_sub(lines);
        let mut text = String::new();
        for (at, line) in story.iter().skip(skip) {
            text += &format!("{:>10.3}  {line}\n", seconds(*at));
        }
        text
    }
}

/// Runs a seed.
pub fn run(plan: &Plan) -> Outcome {
    let setup = plan.setup.clone().unwrap_or_else(|| Setup::of_seed(plan.seed));
    let mut world = World::new(plan.seed, setup);
    world.profile = plan.profile.clone().unwrap_or_else(|| Profile::of_seed(plan.seed));
    world.net.migrates_apart = plan.migrates_apart;
    world.hosts.iter_mut().for_each(|host| host.level = plan.level);
    world.bug = plan.bug;
    world.verbose = plan.verbose;
    world.tell(format!("seed {}: {:?} {:?}", plan.seed, world.setup, world.profile));
    world.found();
    world.run_until(FOUNDING);
    if !world.client.configured {
        world.violated("the cluster was not founded in time");
    } else if let Some(what) = world.unrest(0) {
        world.violated(format!("no peace after founding: {what}"));
    }
    if plan.lost_after.is_some() {
        world.ask(0, Step::Change, Ask::LostAfter(plan.lost_after));
        world.run_for(SECOND);
    }
    let end = plan.minutes * 60 * SECOND;
    world.unleash();
    let until = plan.until.unwrap_or(Time::MAX);
    world.run_until(until.min(end.saturating_sub(HEALING)));
    if world.violation.is_none() && world.now < until {
        world.heal();
        world.run_until(until.min(end.max(world.now + HEALING)));
    }
    if world.violation.is_none() && plan.until.is_none() {
        world.check_peace(QUIET);
    }
    Outcome { violation: world.violation.clone(), world }
}
