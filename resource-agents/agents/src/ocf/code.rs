//! Exit codes and failures.

use std::process::ExitCode;

use rota_instance::OcfCode;

/// The process exit status for an OCF code.
pub fn exit_status(code: OcfCode) -> ExitCode {
    u8::try_from(code.number()).map_or(ExitCode::FAILURE, ExitCode::from)
}

/// A failed action. The code determines the recovery. The reason appears in the cluster status, so it should say what
/// to do if that is known.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{reason}")]
pub struct Failure {
    /// The exit code.
    pub code: OcfCode,
    /// The one-line exit reason.
    pub reason: String,
}

impl Failure {
    /// A failure with this code and reason.
    pub fn new(code: OcfCode, reason: impl Into<String>) -> Self {
        Self { code, reason: reason.into() }
    }

    /// A failure with [`OcfCode::Error`].
    pub fn generic(reason: impl Into<String>) -> Self {
        Self::new(OcfCode::Error, reason)
    }

    /// A failure with [`OcfCode::NotConfigured`].
    pub fn misconfigured(reason: impl Into<String>) -> Self {
        Self::new(OcfCode::NotConfigured, reason)
    }

    /// The failure for an unsupported action.
    pub fn unimplemented(action: &str) -> Self {
        Self::new(OcfCode::Unimplemented, format!("the agent has no action '{action}'"))
    }
}
