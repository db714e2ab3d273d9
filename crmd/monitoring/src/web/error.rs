//! Failed HTTP requests. The API reports them as JSON, and the web UI's routes as text.

use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use schemars::JsonSchema;
use serde::Serialize;

use super::{DocumentError, Restriction};

/// Why a request failed.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct RequestError {
    /// A stable code: `unauthorized`, `rate-limited`, `internal`, or one that `rota help errors` lists.
    code: String,
    /// A description for people.
    message: String,
}

impl RequestError {
    pub fn new(code: &str, message: impl ToString) -> Self {
        Self { code: code.to_owned(), message: message.to_string() }
    }

    pub fn usage(message: impl ToString) -> Self {
        Self::new("usage", message)
    }

    pub fn internal(message: impl ToString) -> Self {
        Self::new("internal", message)
    }

    /// Reads the stable error code from the standard error of a failed `rota` command.
    pub fn from_command(stderr: &str) -> Self {
        let coded = stderr.lines().find_map(|line| line.strip_prefix("rota: [")?.split_once(']'));
        let code = coded.map_or("internal", |(code, _)| code);
        Self::new(code, stderr.replacen(&format!("rota: [{code}] "), "", 1).trim_end())
    }

    pub fn status(&self) -> StatusCode {
        match self.code.as_str() {
            "usage" | "unknown-command" | "unknown-option" => StatusCode::BAD_REQUEST,
            "unauthorized" => StatusCode::UNAUTHORIZED,
            "forbidden" => StatusCode::FORBIDDEN,
            "not-found" => StatusCode::NOT_FOUND,
            "taken" | "stale" => StatusCode::CONFLICT,
            "rate-limited" => StatusCode::TOO_MANY_REQUESTS,
            "internal" => StatusCode::INTERNAL_SERVER_ERROR,
            "no-answer" | "no-quorum" | "timed-out" => StatusCode::SERVICE_UNAVAILABLE,
            _ => StatusCode::UNPROCESSABLE_ENTITY,
        }
    }
}

impl From<DocumentError> for RequestError {
    fn from(error: DocumentError) -> Self {
        let code = match error {
            DocumentError::Ending => "no-answer",
            DocumentError::Forbidden(_) => "forbidden",
            DocumentError::Stranger(_) => "unauthorized",
        };
        Self::new(code, error)
    }
}

impl From<Restriction> for RequestError {
    fn from(restriction: Restriction) -> Self {
        match restriction {
            Restriction::ReadOnly => Self::new("forbidden", "the token is read-only"),
            Restriction::NoQuorum => {
                Self::new("no-quorum", "this node has no quorum, so tokens can only read here")
            }
        }
    }
}

impl IntoResponse for RequestError {
    fn into_response(self) -> Response {
        (self.status(), self.message + "\n").into_response()
    }
}
