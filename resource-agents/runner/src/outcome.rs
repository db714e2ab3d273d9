//! How an action ended.

use std::time::Duration;

use rota_instance::OcfCode;
use rota_types::WallTime;
use serde::{Deserialize, Serialize};

/// The execution status: whether the exit code came from the agent, and if not, why.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Status {
    /// The agent exited normally, and the exit code is its own.
    Done,
    /// The agent was killed at its timeout; the code is [`OcfCode::Error`].
    TimedOut,
    /// There is no such agent on this host; the code is [`OcfCode::NotInstalled`].
    NotInstalled,
    /// The agent was killed by a signal, or could not be executed because of a disk error.
    Error(String),
    /// The agent could not be executed: a missing program or interpreter, too many arguments, or no memory.
    NotExecuted(String),
    /// The operation was cancelled or preempted by another action. No result is recorded.
    Cancelled,
    /// The result was lost when the daemon died. The resource must be probed.
    Lost,
}

/// The result of an agent action. All times are measured on this host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outcome {
    /// The agent's exit code, or a substitute (see [`Status`]). This type preserves non-standard codes.
    pub code: crate::OcfCode,
    /// The execution status, which tells whether the exit code is the agent's own.
    pub status: Status,
    /// The agent's last `ocf-exit-reason:` line, or a reason supplied by the runner.
    pub exit_reason: String,
    /// The tail of the agent's standard output.
    pub stdout: String,
    /// The tail of the agent's standard error.
    pub stderr: String,
    /// When the action started.
    pub started: WallTime,
    /// How long the action ran.
    pub exec_time: Duration,
    /// How long the action waited for other actions of the same resource.
    pub queue_time: Duration,
}

impl Outcome {
    /// An outcome without output or duration, for an action that started no process.
    pub fn new(code: OcfCode, status: Status, reason: String) -> Self {
        Self {
            code: code.into(),
            status,
            exit_reason: reason,
            stdout: String::new(),
            stderr: String::new(),
            started: crate::child::wall_now(),
            exec_time: Duration::ZERO,
            queue_time: Duration::ZERO,
        }
    }

    /// The meaning of the exit code. A non-standard one is [`OcfCode::Error`].
    pub fn ocf_code(&self) -> OcfCode {
        OcfCode::parse(self.code.into())
    }
}
