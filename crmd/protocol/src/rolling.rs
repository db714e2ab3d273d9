//! The replicated job of a rolling maintenance: which command owns it, and how it ended.
//!
//! The phase of each node is a node attribute instead, so that it is committed together with the node's standby.

use std::collections::BTreeSet;

use rota_types::{NodeName, Text, WallTime};
use serde::{Deserialize, Serialize};

use crate::entry::CodecError;

/// The node attribute that holds a node's phase.
pub const ROLLING_ATTRIBUTE: &str = "rota-rolling";

/// How long an owner keeps the job without a renewal.
pub const ROLLING_LEASE_SECONDS: i64 = 10;

/// The latest rolling maintenance.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RollingJob {
    /// The command that owns the job, or owned it last.
    pub runner: Runner,
    /// The user who runs that command.
    pub user: Text,
    /// When the job was last claimed, renewed or ended.
    pub updated: WallTime,
    /// How that command ended, if it has reported this.
    pub result: Option<RollingResult>,
    /// What a later runner must know about the current node.
    pub checkpoint: Option<RollingCheckpoint>,
}

/// One run of `rota cluster rolling start` or `resume`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Runner {
    /// The node where the command runs.
    pub node: NodeName,
    /// Its process ID.
    pub pid: u32,
    /// When it began, because process IDs are reused.
    pub began: WallTime,
}

/// The node that is being maintained.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RollingCheckpoint {
    /// The node.
    pub node: NodeName,
    /// Whether its command or reboot may have begun. Until then, its drain can be undone.
    pub is_modified: bool,
    /// The resources whose software it lacked before the drain.
    pub not_installed: BTreeSet<Text>,
}

/// How a runner ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RollingResult {
    /// All nodes are done.
    Complete,
    /// The progress was discarded.
    Aborted,
    /// The runner's own node reboots.
    HandedOver,
    /// The maintenance stopped for this reason.
    Failed(Text),
}

/// A change to the job.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RollingUpdate {
    /// Takes the job, unless another runner holds the lease.
    Claim(Runner),
    /// The owner extends its lease, and records the checkpoint.
    Renew(Runner, Option<RollingCheckpoint>),
    /// The owner gives the job up.
    End(Runner, RollingResult),
    /// Ends the job, even if another runner owns it.
    Abort(Runner),
}

/// Why a runner may not change the job.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RollingConflict {
    /// Another runner holds the lease.
    #[error("a rolling maintenance is already running: {0}")]
    Owned(String),
    /// The runner has lost the job.
    #[error("another command has continued or aborted the rolling maintenance")]
    Superseded,
}

impl RollingJob {
    /// Whether a runner holds the lease.
    pub fn is_running(&self, now: WallTime) -> bool {
        self.result.is_none() && now.0 < self.updated.0.saturating_add(ROLLING_LEASE_SECONDS)
    }

    /// Names the runner.
    pub fn owner(&self) -> String {
        format!("process {} of {} on {}", self.runner.pid, self.user, self.runner.node)
    }

    /// The job's state, as the predicate of a sentence about it.
    pub fn describe(&self, now: WallTime) -> String {
        match &self.result {
            Some(result) => result.describe(&self.runner.node),
            None if self.is_running(now) => format!("is running: {}", self.owner()),
            None => format!("was interrupted: {} no longer renews its lease", self.owner()),
        }
    }
}

impl RollingResult {
    /// The result of a runner on `node`, as the predicate of a sentence about the job.
    pub fn describe(&self, node: &NodeName) -> String {
        match self {
            Self::Complete => "is complete".to_owned(),
            Self::Aborted => "was aborted".to_owned(),
            Self::HandedOver => format!("was paused for the reboot of {node}, which ran it"),
            Self::Failed(reason) => format!("has stopped: {reason}"),
        }
    }
}

impl RollingUpdate {
    /// The job after `user` has made this update at time `at`.
    ///
    /// # Errors
    /// If the job belongs to another runner. An expired lease stays with its owner until another runner claims it.
    pub fn apply(
        &self,
        job: Option<&RollingJob>,
        user: &Text,
        at: WallTime,
    ) -> Result<RollingJob, RollingConflict> {
        let is_owner =
            |runner: &Runner| job.is_some_and(|it| it.runner == *runner && it.result.is_none());
        let checkpoint = job.and_then(|it| it.checkpoint.clone());
        let (runner, result, checkpoint) = match self {
            Self::Claim(runner) => match job.filter(|it| it.is_running(at) && !is_owner(runner)) {
                Some(job) => return Err(RollingConflict::Owned(job.owner())),
                None => (runner, None, checkpoint),
            },
            Self::Renew(runner, _) | Self::End(runner, _) if !is_owner(runner) => {
                return Err(RollingConflict::Superseded);
            }
            Self::Renew(runner, checkpoint) => (runner, None, checkpoint.clone()),
            Self::End(runner, result) => (runner, Some(result.clone()), checkpoint),
            Self::Abort(runner) => (runner, Some(RollingResult::Aborted), None),
        };
        Ok(RollingJob {
            runner: runner.clone(),
            user: user.clone(),
            updated: at,
            result,
            checkpoint,
        })
    }

    /// Encodes the update as MessagePack.
    ///
    /// # Errors
    /// Does not fail in practice, because all fields can be encoded.
    pub fn encode(&self) -> Result<Vec<u8>, rmp_serde::encode::Error> {
        rmp_serde::to_vec_named(self)
    }

    /// Decodes the result of [`Self::encode`].
    ///
    /// # Errors
    /// If the bytes are not an update.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        Ok(rmp_serde::from_slice(bytes)?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn runner(pid: u32) -> Runner {
        Runner { node: "n1".into(), pid, began: WallTime(0) }
    }

    fn apply(job: &mut Option<RollingJob>, update: &RollingUpdate, at: i64) -> bool {
        let result = update.apply(job.as_ref(), &"root".into(), WallTime(at));
        result.map(|new| *job = Some(new)).is_ok()
    }

    #[test]
    fn only_one_runner_takes_over_an_expired_lease_and_gets_its_checkpoint() {
        use RollingUpdate::{Claim, End, Renew};
        let mut job = None;
        let checkpoint = Some(RollingCheckpoint {
            node: "n2".into(),
            is_modified: true,
            not_installed: BTreeSet::new(),
        });
        assert!(apply(&mut job, &Claim(runner(1)), 0));
        assert!(!apply(&mut job, &Claim(runner(2)), 9));
        assert!(apply(&mut job, &Renew(runner(1), checkpoint.clone()), 60));
        assert!(!apply(&mut job, &Claim(runner(2)), 69));
        assert!(apply(&mut job, &Claim(runner(2)), 70));
        assert!(!apply(&mut job, &Claim(runner(3)), 70));
        assert!(!apply(&mut job, &Renew(runner(1), None), 71));
        assert!(!apply(&mut job, &End(runner(1), RollingResult::Complete), 71));
        assert_eq!(job.unwrap().checkpoint, checkpoint);
    }

    #[test]
    fn an_abort_ends_the_lease() {
        use RollingUpdate::{Abort, Claim, Renew};
        let mut job = None;
        assert!(apply(&mut job, &Claim(runner(1)), 0));
        assert!(apply(&mut job, &Abort(runner(2)), 1));
        assert!(!apply(&mut job, &Renew(runner(1), None), 2));
        assert!(apply(&mut job, &Claim(runner(3)), 2));
    }
}
