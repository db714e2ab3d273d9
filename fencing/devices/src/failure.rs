//! Failures of built-in devices.

use rota_fencing::Reply;

/// Why a built-in fence device failed. Each variant carries a message for the operator, without secrets.
#[derive(Debug)]
pub(crate) enum DeviceFailure {
    /// The device refused. Retrying will not help.
    Refused(String),
    /// The device rejected the user name or password. Retrying can lock the account.
    LoginRejected(String),
    /// The device sent no valid response.
    Unreachable(String),
    /// The deadline expired.
    TimedOut(String),
}

impl DeviceFailure {
    /// Adds what the BMC reported last to a timeout. The deadline can cut off any request, and that request is rarely
    /// the cause.
    pub(crate) fn after(self, last_report: Option<&str>) -> Self {
        match (self, last_report) {
            (Self::TimedOut(why), Some(report)) => Self::TimedOut(format!("{report}; then {why}")),
            (failure, _) => failure,
        }
    }
}

impl From<DeviceFailure> for Reply {
    fn from(failure: DeviceFailure) -> Self {
        match failure {
            DeviceFailure::Refused(why) | DeviceFailure::LoginRejected(why) => {
                Self::Refused { why: why.into() }
            }
            DeviceFailure::Unreachable(why) => Self::Unreachable { why: why.into() },
            DeviceFailure::TimedOut(why) => Self::TimedOut { why: why.into() },
        }
    }
}
