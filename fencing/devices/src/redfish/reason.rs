//! Classifies BMC responses and extracts their error messages.

use hyper::StatusCode;
use serde_json::Value;

use super::http::Answer;

/// Dell: "iDRAC is not ready", sent with 400 after a start or a change of its configuration. HPE: sent with
/// 400 while the power state changes.
const NOT_READY: [&str; 2] = ["SWC0700", "InvalidOperationForSystemState"];

/// The class of a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Sense {
    /// Success.
    Good,
    /// A transient failure.
    Busy,
    /// The user lacks the privilege.
    Forbidden,
    /// The request is invalid.
    Wrong,
    /// Authentication failed.
    Stranger,
    /// A redirect.
    Elsewhere,
}

pub(crate) fn sense(answer: &Answer) -> Sense {
    match answer.status {
        status if status.is_success() => Sense::Good,
        status if status.is_redirection() => Sense::Elsewhere,
        StatusCode::UNAUTHORIZED => Sense::Stranger,
        StatusCode::FORBIDDEN => Sense::Forbidden,
        StatusCode::NOT_IMPLEMENTED => Sense::Wrong,
        StatusCode::CONFLICT | StatusCode::REQUEST_TIMEOUT | StatusCode::TOO_MANY_REQUESTS => {
            Sense::Busy
        }
        status if status.is_server_error() => Sense::Busy,
        _ if messages(answer).any(|(id, _)| NOT_READY.iter().any(|known| id.ends_with(known))) => {
            Sense::Busy
        }
        _ => Sense::Wrong,
    }
}

/// The status code and the BMC's message, such as `409 (IDRAC.2.8.PSU501: Server is off.)`. It is neither truncated nor
/// redacted, and may echo the request.
pub(crate) fn reason(answer: &Answer) -> String {
    let said: Vec<String> = messages(answer).map(|(id, text)| format!("{id}: {text}")).collect();
    let number = answer.status.as_u16();
    if said.is_empty() {
        format!("{number} {}", answer.status.canonical_reason().unwrap_or_default())
    } else {
        format!("{number} ({})", said.join("; "))
    }
}

/// The IDs and texts of an error's messages (DSP0266 8.6).
fn messages(answer: &Answer) -> impl Iterator<Item = (&str, &str)> {
    let details = answer.body["error"]["@Message.ExtendedInfo"].as_array();
    details.into_iter().flatten().map(|one| (text(&one["MessageId"]), text(&one["Message"])))
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
