//! Exit codes and failures.

use std::process::ExitCode;

/// The exit codes of OCF 1.1, section "Exit status codes".
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Code {
    /// Success. For a monitor: running and not promoted.
    Success = 0,
    /// A failure that may not recur on a retry or on another node.
    Generic = 1,
    /// A parameter is invalid on this node.
    Arguments = 2,
    /// This agent has no such action.
    Unimplemented = 3,
    /// Insufficient permissions.
    Permission = 4,
    /// A program or library is missing here.
    NotInstalled = 5,
    /// A parameter is invalid on every node.
    Configured = 6,
    /// It is cleanly stopped.
    NotRunning = 7,
    /// It runs and is promoted.
    RunningPromoted = 8,
    /// It is promoted and does not work.
    FailedPromoted = 9,
    /// Running but degraded. This does not cause a restart.
    Degraded = 190,
    /// Promoted but degraded.
    DegradedPromoted = 191,
}

impl From<Code> for ExitCode {
    fn from(code: Code) -> Self {
        Self::from(code as u8)
    }
}

/// A failed action. The code determines the recovery. The reason appears in the cluster status, so it should say what
/// to do if that is known.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{reason}")]
pub struct Failure {
    /// See [`Code`].
    pub code: Code,
    /// The one-line exit reason.
    pub reason: String,
}

impl Failure {
    /// A failure with this code and reason.
    pub fn new(code: Code, reason: impl Into<String>) -> Self {
        Self { code, reason: reason.into() }
    }

    /// A failure with [`Code::Generic`].
    pub fn generic(reason: impl Into<String>) -> Self {
        Self::new(Code::Generic, reason)
    }

    /// A failure with [`Code::Configured`].
    pub fn configured(reason: impl Into<String>) -> Self {
        Self::new(Code::Configured, reason)
    }

    /// The failure for an unsupported action.
    pub fn unimplemented(action: &str) -> Self {
        Self::new(Code::Unimplemented, format!("the agent has no action '{action}'"))
    }
}
