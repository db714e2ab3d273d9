//! Classifies BMC responses and extracts their error messages.

use hyper::StatusCode;
use serde_json::Value;

use super::http::HttpResponse;

/// The message IDs that mark a 400 response as transient. Dell sends "iDRAC is not ready" after a start or a
/// configuration change; HPE sends the other while the power state changes.
const NOT_READY: [&str; 2] = ["SWC0700", "InvalidOperationForSystemState"];

/// The class of a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ResponseClass {
    /// Success.
    Success,
    /// A transient failure.
    Busy,
    /// The user lacks the privilege.
    Forbidden,
    /// The request is invalid.
    BadRequest,
    /// Authentication failed.
    Unauthorized,
    /// A redirect.
    Redirect,
}

pub(crate) fn classify(response: &HttpResponse) -> ResponseClass {
    match response.status {
        status if status.is_success() => ResponseClass::Success,
        status if status.is_redirection() => ResponseClass::Redirect,
        StatusCode::UNAUTHORIZED => ResponseClass::Unauthorized,
        StatusCode::FORBIDDEN => ResponseClass::Forbidden,
        StatusCode::NOT_IMPLEMENTED => ResponseClass::BadRequest,
        StatusCode::CONFLICT | StatusCode::REQUEST_TIMEOUT | StatusCode::TOO_MANY_REQUESTS => {
            ResponseClass::Busy
        }
        status if status.is_server_error() => ResponseClass::Busy,
        _ if error_messages(response)
            .any(|(id, _)| NOT_READY.iter().any(|known| id.ends_with(known))) =>
        {
            ResponseClass::Busy
        }
        _ => ResponseClass::BadRequest,
    }
}

/// The status code and the BMC's message, such as `409 (IDRAC.2.8.PSU501: Server is off.)`. It is neither truncated nor
/// redacted, and may echo the request.
pub(crate) fn error_summary(response: &HttpResponse) -> String {
    let details: Vec<String> =
        error_messages(response).map(|(id, text)| format!("{id}: {text}")).collect();
    let number = response.status.as_u16();
    if details.is_empty() {
        format!("{number} {}", response.status.canonical_reason().unwrap_or_default())
    } else {
        format!("{number} ({})", details.join("; "))
    }
}

/// The IDs and texts of an error's messages (DSP0266 8.6).
fn error_messages(response: &HttpResponse) -> impl Iterator<Item = (&str, &str)> {
    let details = response.body["error"]["@Message.ExtendedInfo"].as_array();
    details
        .into_iter()
        .flatten()
        .map(|one| (str_or_empty(&one["MessageId"]), str_or_empty(&one["Message"])))
}

fn str_or_empty(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
