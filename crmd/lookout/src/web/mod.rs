//! The HTTP server for the web UI and [`crate::metrics`].
//!
//! The page is the files in `page/`, built into the program. It polls the status report and
//! the newest history entries. Only a signed-in user ([`Guests`]) can make changes, which run as
//! `rota` commands ([`commands`], [`edits`]).

pub mod commands;
pub mod edits;
mod guests;
mod options;
mod routes;
mod serve;
mod status;

use std::pin::Pin;
use std::sync::Arc;

use rota_eyes::history::{Passage, Record, What};
use serde_json::{Value, json};

pub use crate::compat::status_json;
pub use guests::{Guest, Guests};
pub use routes::{Door, FullNames};
pub use serve::{seal, serve};
pub use status::render_status;

use crate::limits::EVENTS_READ;
use crate::past::{Past, Wanted};

/// A document that is generated for each request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Document {
    /// Metrics in the text format of OpenMetrics.
    Metrics,
    /// The status report, as JSON.
    Status,
    /// The newest records of the history, as JSON, oldest first.
    Events,
}

/// Generates documents for one user.
pub type Source = Arc<
    dyn Fn(Document) -> Pin<Box<dyn Future<Output = Result<String, Refused>> + Send>> + Send + Sync,
>;

/// Why there is no document.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refused {
    /// The daemon is shutting down.
    #[error("the daemon is shutting down")]
    Ending,
    /// The user may not read it, for this reason.
    #[error("{0}")]
    Forbidden(String),
    /// The user's identity has changed since sign-in, as described.
    #[error("{0}")]
    Stranger(String),
}

/// Whether a record is a monitor with the expected result.
fn is_routine(what: &What) -> bool {
    matches!(what, What::Operation { operation, .. }
        if operation.task == "monitor" && operation.went_well())
}

/// The newest history records for [`Document::Events`]. This may block on the disk.
pub fn events(past: Option<&Past>) -> String {
    let newest = Wanted { newest: Some(EVENTS_READ), ..Wanted::default() };
    let found = past.and_then(|past| past.read(newest).ok()).unwrap_or_default();
    let records = found.iter().filter_map(|(place, bytes)| {
        let record = Record::decode(bytes).filter(|record| !is_routine(&record.what))?;
        let text = record.what.to_string();
        let number = place.to_string();
        Some(json!({ "number": number, "at_ms": record.at_ms, "text": text, "kind": kind(&record.what) }))
    });
    serde_json::Value::from_iter(records).to_string()
}

/// A record's category for the web UI.
fn kind(what: &What) -> Value {
    match what {
        What::Configured(_) => json!({ "is": "change" }),
        What::Operation { operation, .. } if operation.went_well() => json!({ "is": "operation" }),
        What::Operation { .. } => json!({ "is": "failure" }),
        What::Planned { .. } => json!({ "is": "plan" }),
        What::Node { node, how } => {
            let is =
                if matches!(how, Passage::Lost | Passage::Unheard) { "failure" } else { "node" };
            json!({ "is": is, "node": node })
        }
        What::Fencing { target, .. } | What::FenceAsked { target, .. } => {
            json!({ "is": "fencing", "node": target })
        }
        What::Attribute { .. }
        | What::Timing { .. }
        | What::Agreed { .. }
        | What::Altered { .. } => {
            json!({ "is": "attribute" })
        }
        What::Service { resource, up, wanted, .. } => {
            json!({ "is": "service", "resource": resource, "up": up, "wanted": wanted })
        }
    }
}
