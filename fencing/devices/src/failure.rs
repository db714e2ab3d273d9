//! Failures of built-in devices.

use rota_fencing::Reply;

/// Why a built-in fence device failed. Each variant carries a message for the operator, without secrets.
#[derive(Debug)]
pub(crate) enum DeviceFailure {
    /// The device refused. Retrying will not help.
    Refused(String),
    /// The device sent no valid response.
    Unreachable(String),
    /// The deadline expired.
    TimedOut(String),
}

impl From<DeviceFailure> for Reply {
    fn from(failure: DeviceFailure) -> Self {
        match failure {
            DeviceFailure::Refused(why) => Self::Refused { why: why.into() },
            DeviceFailure::Unreachable(why) => Self::Unreachable { why: why.into() },
            DeviceFailure::TimedOut(why) => Self::TimedOut { why: why.into() },
        }
    }
}
