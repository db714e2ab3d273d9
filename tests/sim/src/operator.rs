//! `--operator` runs: operator actions and single faults on a healthy cluster, checked for harm.
//!
//! Under constant faults nearly every stop has a possible cause. Here the cluster settles after each action, so the
//! simulator knows exactly which stops and which fencing are justified, and which services must run.

use crate::clock::SECOND;
use crate::rng::Rng;
use crate::run::{Outcome, RunOptions};

mod actions;
mod agent;
mod config;
pub(crate) mod harm;
mod scenario;

pub use actions::Action;
pub use agent::{Agent, Validation};
pub use config::Shape;
pub use harm::Cause;
pub use scenario::{Circumstance, Scenario};

/// A deliberate bug in the handling of operator actions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OperatorBug {
    /// The rejection of a parameter is reported as a generic error.
    HidesRejection,
    /// `validate-all` is reported as successful without being run.
    SkipsValidation,
    /// `requires=quorum` has no effect.
    IgnoresRequires,
}

/// The part of a world that exists only in operator runs.
pub(crate) struct OperatorState {
    agent: agent::AgentState,
    harm: harm::HarmChecker,
}

fn pick<T: Copy>(rng: &mut Rng, choices: &[T]) -> T {
    choices[rng.index(choices.len())]
}

/// Runs a seed. The hosts come from the options' setup; its resources and the fault profile are not used.
pub fn run(options: &RunOptions) -> Outcome {
    let mut rng = Rng::new(options.seed ^ 0x09e7_a702);
    let shapes: Vec<Shape> = (0..rng.between(3, 5)).map(|_| Shape::random(&mut rng)).collect();
    let mut scenario = Scenario::new(options, Agent::random(&mut rng), &shapes);
    let end = options.until.unwrap_or(options.minutes * 60 * SECOND);
    let mut had_failed_stop = vec![false; shapes.len()];
    while scenario.world.violation.is_none() && scenario.world.now < end {
        let action = Action::random(&mut rng);
        let circumstance = Circumstance::random(&mut rng, action, scenario.world.hosts.len());
        let index = rng.index(shapes.len());
        // By design, a resource whose stop fails again is blocked instead of recovered.
        if circumstance != Circumstance::FailedStop
            || !std::mem::replace(&mut had_failed_stop[index], true)
        {
            scenario.perform(action, index, circumstance);
        }
    }
    Outcome { violation: scenario.world.violation.clone(), world: scenario.world }
}
