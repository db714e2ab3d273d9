//! Errors and their stable codes.

pub mod codes;
mod command;

use codes::ErrorCode;
pub use command::UserError;

/// A command failure. Each variant has a stable error code, and its message tells the user what to do.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The command line is invalid. No request was sent.
    #[error("{0}")]
    Usage(String),
    /// The cluster or a client-side check refused the request. Nothing was changed.
    #[error("{0}")]
    Refused(String),
    /// A command could not be parsed or evaluated. Nothing was changed.
    #[error(transparent)]
    Command(#[from] UserError),
    /// The command needs `--force`. Nothing was changed.
    #[error("{0}")]
    NeedsForce(String),
    /// Permission was denied. Nothing was changed.
    #[error("{0}")]
    Forbidden(String),
    /// A file is not a valid CIB. Nothing was changed.
    #[error("{0}")]
    Document(String),
    /// The configuration was changed concurrently. Nothing was changed; a retry may succeed.
    #[error("{0}")]
    Stale(String),
    /// The request needs quorum, which this node lacks. Nothing was changed.
    #[error("{0}")]
    Alone(String),
    /// The change was committed, but the cluster did not reach the intended state.
    #[error("{0}")]
    Unsettled(String),
    /// The measured availability is below the target given with `--target`.
    #[error("{0}")]
    Missed(String),
    /// The daemon cannot be reached.
    #[error("{0}")]
    NoDaemon(String),
    /// An operation timed out. It may still complete.
    #[error("{0}")]
    TimedOut(String),
    /// A file could not be read or written, or a program could not be run.
    #[error("{0}")]
    File(String),
}

impl Error {
    /// The stable error code.
    pub const fn code(&self) -> ErrorCode {
        match self {
            Self::Usage(_) => codes::USAGE,
            Self::Command(error) => user_error_code(error),
            Self::Refused(_) => codes::REFUSED,
            Self::NeedsForce(_) => codes::DOUBTED,
            Self::Forbidden(_) => codes::FORBIDDEN,
            Self::Document(_) => codes::DOCUMENT,
            Self::Stale(_) => codes::STALE,
            Self::Unsettled(_) => codes::UNSETTLED,
            Self::Missed(_) => codes::MISSED,
            Self::Alone(_) => codes::NO_QUORUM,
            Self::NoDaemon(_) => codes::NO_ANSWER,
            Self::TimedOut(_) => codes::TIMED_OUT,
            Self::File(_) => codes::FILE,
        }
    }
}

const fn user_error_code(error: &UserError) -> ErrorCode {
    match error {
        UserError::Form | UserError::Usage(_) | UserError::TooMany { .. } => codes::USAGE,
        UserError::UnknownCommand { .. } => codes::UNKNOWN_COMMAND,
        UserError::UnknownFlag { .. } => codes::UNKNOWN_OPTION,
        UserError::NotHere { .. } => codes::NOT_HERE,
        UserError::OnlyLive(_) => codes::ONLY_LIVE,
        UserError::NotFound { .. } => codes::NOT_FOUND,
        UserError::Taken(_) => codes::TAKEN,
        UserError::NeedsForce(_) => codes::DOUBTED,
        UserError::Refused { .. } => codes::REFUSED,
        UserError::Invalid(_) => codes::INVALID,
    }
}

impl From<rota_settings::Error> for Error {
    fn from(error: rota_settings::Error) -> Self {
        let source =
            std::error::Error::source(&error).map(|s| format!(": {s}")).unwrap_or_default();
        Self::File(format!("{error}{source}"))
    }
}

impl Error {
    /// The usage error for an argument that is not a valid duration.
    pub fn invalid_duration(text: &str) -> Self {
        Self::Usage(format!("'{text}' is not a valid duration; write seconds, or 5min"))
    }

    /// The error for an unreadable file: `Document` if its encoding is invalid, otherwise `File`.
    pub fn unreadable_file(path: &str, error: &std::io::Error) -> Self {
        let is_content = error.kind() == std::io::ErrorKind::InvalidData;
        (if is_content { Self::Document } else { Self::File })(format!("{path}: {error}"))
    }

    /// The error for a file that is not a valid CIB.
    pub fn invalid_document(path: &str, error: &rota_cib::xml::Error) -> Self {
        Self::Document(format!("{path}: {error}: {}", error.problem))
    }
}
