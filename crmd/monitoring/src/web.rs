//! The HTTP server for the web UI, the API and [`crate::metrics`].
//!
//! The page is the files in `page/`, built into the program. It polls the status report and
//! the newest history entries. Only a signed-in user ([`SessionStore`]) can make changes, which run as
//! `rota` commands ([`commands`], [`edits`]).

mod api;
mod backend;
pub mod commands;
pub mod edits;
mod error;
mod options;
mod routes;
mod serve;
mod sessions;
mod state;
pub(crate) mod status;
mod tokens;

use std::pin::Pin;
use std::sync::Arc;

use rota_events::history::{HistoryEvent, NodeChange, Record};
use serde_json::{Value, json};

pub use backend::{Backend, BackendReply, Caller, Restriction};
pub use routes::{AccessPolicy, FqdnPolicy};
pub use serve::{serve, serve_with_backend, tls_acceptor};
pub use sessions::{SessionStore, SessionUser};
pub use status::status_document;
pub use tokens::TokenSecret;

use crate::history_store::{HistoryQuery, HistoryStore};
use crate::limits::WEB_EVENTS_MAX;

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
pub type DocumentSource = Arc<
    dyn Fn(Document) -> Pin<Box<dyn Future<Output = Result<String, DocumentError>> + Send>>
        + Send
        + Sync,
>;

/// Why a status, events or metrics document could not be generated.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DocumentError {
    /// The daemon is shutting down.
    #[error("the daemon is shutting down")]
    Ending,
    /// The user may not read the document; the string gives the reason.
    #[error("{0}")]
    Forbidden(String),
    /// The session is invalid because the user's identity has changed since sign-in; the string gives the reason.
    #[error("{0}")]
    Stranger(String),
}

/// Whether a record is a monitor with the expected result.
fn is_routine(event: &HistoryEvent) -> bool {
    matches!(event, HistoryEvent::Operation { operation, .. }
        if operation.task == "monitor" && operation.succeeded())
}

/// The newest history records for [`Document::Events`]. This may block on the disk.
pub fn events_json(history: Option<&HistoryStore>) -> String {
    let newest = HistoryQuery { newest: Some(WEB_EVENTS_MAX), ..HistoryQuery::default() };
    let found = history.and_then(|history| history.read(newest).ok()).unwrap_or_default();
    let records = found.iter().filter_map(|(position, bytes)| {
        let record = Record::decode(bytes).filter(|record| !is_routine(&record.what))?;
        let text = rota_cib::access::display::redact_message(&record.what.to_string());
        let number = position.to_string();
        let user = match &record.what {
            HistoryEvent::Configured(change) => Some(&change.by.user),
            _ => None,
        };
        Some(json!({
            "number": number,
            "at_ms": record.at_ms,
            "text": text,
            "user": user,
            "administrative": record.what.is_administrative() || record.what.as_command().is_some(),
            "kind": event_category(&record.what),
        }))
    });
    serde_json::Value::from_iter(records).to_string()
}

/// A record's category for the web UI.
fn event_category(event: &HistoryEvent) -> Value {
    if let Some((node, ..)) = event.as_interruption() {
        return json!({ "is": "node", "node": node, "joined": false });
    }
    match event {
        _ if event.as_command().is_some() => json!({ "is": "change" }),
        HistoryEvent::Configured(_) => json!({ "is": "change" }),
        HistoryEvent::Operation { operation, .. } => {
            let has_failed = !operation.succeeded() && !operation.is_discovery();
            let category = if has_failed { "failure" } else { "operation" };
            json!({ "is": category, "resource": operation.resource() })
        }
        HistoryEvent::Planned { .. } => json!({ "is": "plan" }),
        HistoryEvent::Node { node, how: change } => {
            let category = if matches!(change, NodeChange::Lost | NodeChange::Unreachable) {
                "failure"
            } else {
                "node"
            };
            let joined = matches!(
                change,
                NodeChange::Joined | NodeChange::Restarted | NodeChange::Reachable
            );
            json!({ "is": category, "node": node, "joined": joined })
        }
        HistoryEvent::Fencing { target, .. } | HistoryEvent::FenceRequested { target, .. } => {
            json!({ "is": "fencing", "node": target })
        }
        HistoryEvent::Attribute { .. }
        | HistoryEvent::Timing { .. }
        | HistoryEvent::SettingChanged { .. }
        | HistoryEvent::Administered { .. } => {
            json!({ "is": "attribute" })
        }
        HistoryEvent::Service { resource, up, wanted: planned, .. } => {
            json!({ "is": "service", "resource": resource, "up": up, "wanted": planned })
        }
    }
}
