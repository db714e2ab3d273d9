//! Failures of built-in devices.

use rota_fencing::Reply;

/// Each variant carries a message for the operator, without secrets.
#[derive(Debug)]
pub(crate) enum Failure {
    /// The device refused. Retrying will not help.
    Refused(String),
    /// The device sent no valid response.
    Silent(String),
    /// The deadline expired.
    TimeUp(String),
}

impl From<Failure> for Reply {
    fn from(failure: Failure) -> Self {
        match failure {
            Failure::Refused(why) => Self::Refused { why: why.into() },
            Failure::Silent(why) => Self::Unreachable { why: why.into() },
            Failure::TimeUp(why) => Self::TimedOut { why: why.into() },
        }
    }
}
