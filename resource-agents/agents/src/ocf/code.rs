//! How an action ends.

use std::process::ExitCode;

/// The exit codes of OCF 1.1, section "Exit status codes".
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Code {
    /// It is done; for a monitor: it runs, and is not promoted.
    Success = 0,
    /// It did not work, perhaps it does the next time or elsewhere.
    Generic = 1,
    /// A parameter makes no sense on this host.
    Arguments = 2,
    /// This agent has no such action.
    Unimplemented = 3,
    /// Something may not be read, written or executed.
    Permission = 4,
    /// A program or library is missing here.
    NotInstalled = 5,
    /// A parameter makes no sense on any host.
    Configured = 6,
    /// It is cleanly stopped.
    NotRunning = 7,
    /// It runs and is promoted.
    RunningPromoted = 8,
    /// It is promoted and does not work.
    FailedPromoted = 9,
    /// It runs and is not well: no reason to restart it.
    Degraded = 190,
    /// It is promoted and not well.
    DegradedPromoted = 191,
}

impl From<Code> for ExitCode {
    fn from(code: Code) -> Self {
        Self::from(code as u8)
    }
}

/// Why an action did not do what was asked: the code decides what the cluster does next, the reason
/// is shown to people, in the status, so it says what to do where that is known.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{reason}")]
pub struct Failure {
    /// See [`Code`].
    pub code: Code,
    /// One line.
    pub reason: String,
}

impl Failure {
    /// A failure with this code and reason.
    pub fn new(code: Code, reason: impl Into<String>) -> Self {
        Self { code, reason: reason.into() }
    }

    /// It may work the next time, or elsewhere.
    pub fn generic(reason: impl Into<String>) -> Self {
        Self::new(Code::Generic, reason)
    }

    /// What was configured can work nowhere.
    pub fn configured(reason: impl Into<String>) -> Self {
        Self::new(Code::Configured, reason)
    }

    /// An agent does not know this action.
    pub fn unimplemented(action: &str) -> Self {
        Self::new(Code::Unimplemented, format!("the agent has no action '{action}'"))
    }
}
