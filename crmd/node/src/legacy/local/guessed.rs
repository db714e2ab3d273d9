//! What is taken for running here only because nobody knows better: an earlier life of the daemon may have begun it.
//!
//! It is looked for and stopped like all else. But where its agent is not installed it is taken not to run, and that
//! is no failure. (A host without the agent of a database had lost its quorum for a moment. Its stop failed, and the
//! database was not started anywhere any more.)

use rota_ids::strip_instance_suffix;
use rota_transition::ResourceOp;

use crate::event::{AgentOutcome, ExecStatus, RunId};
use crate::legacy::book::Sign;

use super::running::CANNOT_LOOK;
use super::{Local, Run};

/// Something that may run on this node.
#[derive(Clone, Debug)]
pub struct Suspect {
    /// What takes it down, as the agent would be called for it.
    pub op: ResourceOp,
    /// What the log has of it; with nothing it is a guess.
    pub sign: Option<Sign>,
}

impl Local {
    /// What an earlier life may have begun is remembered with the parameters that it comes with.
    pub fn learn(&mut self, suspects: impl IntoIterator<Item = Suspect>) {
        for suspect in suspects.into_iter().filter(|suspect| suspect.op.class != "stonith") {
            self.running.learn(&suspect.op, suspect.sign);
            self.changed = true;
        }
    }

    /// Whether anything is only guessed.
    pub fn has_guesses(&self) -> bool {
        self.running.begun.values().any(|begun| begun.is_guess)
    }

    /// Forgets what was guessed of the primitives that `is_meant` says.
    pub fn forget_guesses(&mut self, is_meant: impl Fn(&str) -> bool) {
        let count = self.running.begun.len();
        self.running
            .begun
            .retain(|_, it| !(it.is_guess && is_meant(strip_instance_suffix(&it.resource))));
        self.changed |= self.running.begun.len() < count;
    }

    /// Whether this end of a run says that what this node wanted to take down by a guess cannot be here.
    pub fn finds_a_guess_wrong(&self, run: RunId, outcome: &AgentOutcome) -> bool {
        self.runs.get(&run).is_some_and(|run| self.look_in_place_of(run, outcome).is_some())
    }

    /// Such a run goes on record as the first look that it was in effect: plans know from that not to
    /// start it here.
    pub(super) fn look_in_place_of(&self, run: &Run, outcome: &AgentOutcome) -> Option<ResourceOp> {
        let is_own = run.order.as_ref().is_some_and(|order| order.id.is_local());
        let takes_down = matches!(run.op.operation.as_str(), "stop" | "demote");
        let has_answered = matches!(outcome.status, ExecStatus::Done | ExecStatus::NotInstalled);
        let name = &run.op.key.resource;
        let guess = self.running.begun.get(name).filter(|begun| begun.is_guess)?;
        (is_own && takes_down && has_answered && CANNOT_LOOK.contains(&outcome.rc))
            .then(|| ResourceOp { digests: run.op.digests.clone(), ..guess.look(name) })
    }
}
