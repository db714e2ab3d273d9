//! `GET /api/v1/events`

use rota_status::history::{HistoryEvent, Record, RecordPosition};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Value, json};

use super::Call;
use crate::HistoryQuery;
use crate::web::error::RequestError;

const DEFAULT_LIMIT: usize = 100;
const LIMIT_MAX: usize = 1_000;

/// A page of the history, oldest first.
#[derive(Serialize, JsonSchema)]
pub(super) struct EventPage {
    events: Vec<Event>,
}

/// An entry of the history.
#[derive(Serialize, JsonSchema)]
struct Event {
    /// The number that `rota history` shows, such as `4711` or `4711.2`.
    number: String,
    /// Milliseconds since 1970.
    at_ms: i64,
    kind: EventKind,
    /// A description for people, which names the user of an administrative action.
    message: String,
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
enum EventKind {
    Configuration,
    Administration,
    Transition,
    Operation,
    Membership,
    Fencing,
    Attribute,
    Availability,
}

impl EventKind {
    fn of(event: &HistoryEvent) -> Self {
        match event {
            _ if event.as_interruption().is_some() => Self::Membership,
            _ if event.as_command().is_some() => Self::Administration,
            HistoryEvent::Configured(_) => Self::Configuration,
            HistoryEvent::Timing { .. }
            | HistoryEvent::SettingChanged { .. }
            | HistoryEvent::Administered { .. } => Self::Administration,
            HistoryEvent::Planned { .. } => Self::Transition,
            HistoryEvent::Operation { .. } => Self::Operation,
            HistoryEvent::Node { .. } => Self::Membership,
            HistoryEvent::Fencing { .. } | HistoryEvent::FenceRequested { .. } => Self::Fencing,
            HistoryEvent::Attribute { .. } => Self::Attribute,
            HistoryEvent::Service { .. } => Self::Availability,
        }
    }
}

/// The OpenAPI description of the query string.
pub(super) fn parameters() -> Value {
    json!([
        {
            "name": "after", "in": "query",
            "description": "Return the events that follow this number, instead of the newest",
            "schema": { "type": "string", "pattern": "^[0-9]+(\\.[0-9]+)?$" },
        },
        {
            "name": "limit", "in": "query",
            "schema": { "type": "integer", "minimum": 1, "maximum": LIMIT_MAX, "default": DEFAULT_LIMIT },
        },
    ])
}

fn parse_query(query: &str) -> Option<(Option<RecordPosition>, usize)> {
    let (mut after, mut limit) = (None, None);
    for pair in query.split_terminator('&') {
        // In a query string '+' is a space, but Rust would parse it as a sign.
        match pair.split_once('=').filter(|_| !pair.contains('+'))? {
            ("after", value) if after.is_none() => after = Some(value.parse().ok()?),
            ("limit", value) if limit.is_none() => limit = Some(value.parse().ok()?),
            _ => return None,
        }
    }
    let limit = limit.unwrap_or(DEFAULT_LIMIT);
    (1..=LIMIT_MAX).contains(&limit).then_some((after, limit))
}

pub(super) async fn get(call: Call) -> Result<EventPage, RequestError> {
    call.require_full_read_access()?;
    let (after, limit) = parse_query(call.uri.query().unwrap_or_default()).ok_or_else(|| {
        RequestError::usage(format!("the parameters are after=NUMBER and limit=1..{LIMIT_MAX}"))
    })?;
    let history = call.state.api_backend()?.history();
    let read = tokio::task::spawn_blocking(move || {
        let history = history.ok_or("the history database is still being opened")?;
        match after {
            Some(after) => history.read_after(after, limit),
            None => history.read(HistoryQuery { newest: Some(limit), ..HistoryQuery::default() }),
        }
    });
    let records = read.await.map_err(RequestError::internal)?;
    let records = records.map_err(|cause| RequestError::new("no-answer", cause))?;
    let events = records.iter().filter_map(|(position, bytes)| {
        let Record { at_ms, what, .. } = Record::decode(bytes)?;
        let kind = EventKind::of(&what);
        let message = rota_cib::access::display::redact_message(&what.describe_with_author());
        Some(Event { number: position.to_string(), at_ms, kind, message })
    });
    Ok(EventPage { events: events.collect() })
}
