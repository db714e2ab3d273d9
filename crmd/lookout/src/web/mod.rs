//! What a browser or a scraper gets from this node over HTTP: a page that shows the cluster as it is now, and
//! [`crate::metrics`].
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

pub use guests::{Guest, Guests};
pub use routes::{Door, FullNames};
pub use serve::{seal, serve};
pub use status::status_json;

use crate::limits::EVENTS_READ;
use crate::past::{Past, Wanted};

/// What has to be made anew for each question.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Document {
    /// Metrics in the text format of OpenMetrics.
    Metrics,
    /// The status report, as JSON.
    Status,
    /// The newest records of the history, as JSON, oldest first.
    Events,
}

/// Makes a document for somebody.
pub type Source = Arc<
    dyn Fn(Document) -> Pin<Box<dyn Future<Output = Result<String, Refused>> + Send>> + Send + Sync,
>;

/// Why there is no document.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refused {
    /// Nobody is left who could make it.
    #[error("the daemon is shutting down")]
    Ending,
    /// It is not for them, and why.
    #[error("{0}")]
    Forbidden(String),
    /// They are not who they were when they signed in, and why.
    #[error("{0}")]
    Stranger(String),
}

/// Whether nobody wants to read it: somebody looked, and found what was expected.
fn is_routine(what: &What) -> bool {
    matches!(what, What::Operation { operation, .. }
        if operation.task == "monitor" && operation.went_well())
}

/// The newest records of a node's history for [`Document::Events`]; for a thread that may wait for the disk.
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

/// What a page tells apart in a line of the history.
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
