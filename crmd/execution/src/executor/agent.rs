//! Calls of resource agents, as the executor sees them.

use rota_types::{Moment, Text, WallTime};
use serde::{Deserialize, Serialize};

/// The current time, supplied by the caller.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Now {
    /// Monotonic time, for timeouts.
    pub moment: Moment,
    /// Wall-clock time, for records, date rules and display.
    pub wall: WallTime,
}

/// Identifies one invocation of a resource agent on this host.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[serde(transparent)]
pub struct RunId(pub u64);

/// The result of one invocation of a resource agent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AgentOutcome {
    /// The agent's exit code, or a substitute if it did not exit normally.
    pub rc: i32,
    /// The execution status, such as done, timed out or cancelled.
    pub status: ExecStatus,
    /// The agent's exit reason.
    pub reason: Text,
    /// When the agent was started.
    pub started: WallTime,
    /// The agent's execution time, in milliseconds.
    pub exec_ms: i64,
    /// The time that the operation spent queued, in milliseconds.
    pub queue_ms: i64,
    /// The agent's parameter metadata on the executing host, if it could be read.
    pub agent: Option<crate::transition::digest::AgentParams>,
    /// The nodes that a fence device can fence, with their plug names, if the device was asked to list them.
    #[serde(default)]
    pub listed: Option<PlugsByNode>,
}

impl AgentOutcome {
    /// The outcome of an operation that needed no agent.
    pub fn immediate(now: Now, rc: i32) -> Self {
        Self {
            rc,
            status: ExecStatus::Done,
            reason: Text::default(),
            started: now.wall,
            exec_ms: 0,
            queue_ms: 0,
            agent: None,
            listed: None,
        }
    }
}

/// A fence device's plug name for each node.
pub type PlugsByNode = std::collections::BTreeMap<rota_types::NodeName, Text>;

/// The execution status of an operation, which maps to Pacemaker's `op-status`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ExecStatus {
    /// The agent exited normally, with any exit code.
    Done,
    /// The operation was cancelled before the agent exited.
    Cancelled,
    /// The agent timed out and was killed.
    TimedOut,
    /// The agent terminated abnormally.
    Error,
    /// The system could not execute the agent.
    NotExecuted,
    /// The agent is not installed on this host.
    NotInstalled,
    /// The agent was running when the daemon died, so its result is unknown.
    Lost,
}

impl ExecStatus {
    /// The `op-status` number.
    pub const fn number(self) -> i32 {
        match self {
            Self::Done => 0,
            Self::Cancelled => 1,
            Self::TimedOut => 2,
            Self::Error | Self::NotExecuted | Self::Lost => 4,
            Self::NotInstalled => 7,
        }
    }
}
