//! Items that only earlier releases used. New code must not use them.

use std::process::ExitCode;

use rota_instance::OcfCode;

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

impl From<Code> for OcfCode {
    fn from(code: Code) -> Self {
        Self::parse(code as i32)
    }
}

impl From<OcfCode> for Code {
    fn from(code: OcfCode) -> Self {
        match code {
            OcfCode::Success => Self::Success,
            OcfCode::Error => Self::Generic,
            OcfCode::InvalidParameter => Self::Arguments,
            OcfCode::Unimplemented => Self::Unimplemented,
            OcfCode::InsufficientPrivileges => Self::Permission,
            OcfCode::NotInstalled => Self::NotInstalled,
            OcfCode::NotConfigured => Self::Configured,
            OcfCode::NotRunning => Self::NotRunning,
            OcfCode::Promoted => Self::RunningPromoted,
            OcfCode::FailedPromoted => Self::FailedPromoted,
            OcfCode::Degraded => Self::Degraded,
            OcfCode::DegradedPromoted => Self::DegradedPromoted,
        }
    }
}
