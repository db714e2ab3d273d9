//! Calls of resource agents, as the executor sees them.

use rota_ids::{Moment, Text, WallTime};
use serde::{Deserialize, Serialize};

/// The current time, supplied by the caller.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Now {
    /// Monotonic time, for timeouts.
    pub moment: Moment,
    /// Wall-clock time, for records, date rules and display.
    pub wall: WallTime,
}

/// One run of an agent on this host.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[serde(transparent)]
pub struct RunId(pub u64);

/// How a run of an agent ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AgentOutcome {
    /// The agent's exit code, or a substitute if it did not exit normally.
    pub rc: i32,
    /// How the execution itself went.
    pub status: ExecStatus,
    /// The agent's exit reason.
    pub reason: Text,
    /// When it began.
    pub started: WallTime,
    /// Milliseconds that it ran.
    pub exec_ms: i64,
    /// Milliseconds that it was queued.
    pub queue_ms: i64,
    /// The parameter metadata of the agent on that host, if readable.
    pub agent: Option<rota_transition::digest::AgentParams>,
    /// The nodes that a fence device lists, with their names there, if it was asked for them.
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
pub type PlugsByNode = std::collections::BTreeMap<rota_ids::NodeName, Text>;

/// How the execution of an operation went, with Pacemaker's numbers (`op-status`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ExecStatus {
    /// The agent ended by itself.
    Done,
    /// It was cancelled before it ended.
    Cancelled,
    /// It did not end in time and was killed.
    TimedOut,
    /// It ended abnormally.
    Error,
    /// The system could not execute it.
    NotExecuted,
    /// There is no such agent here.
    NotInstalled,
    /// It ran when the daemon died, and its result is unknown.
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
