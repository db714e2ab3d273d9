//! Items that only earlier releases used. New code must not use them.

use rota_health::HealthReport;
use rota_node::status_snapshot::StatusSnapshot;
use rota_status::internal::Status;
use rota_status::{Conditions, StatusReport};

use crate::internal::{metrics_document, status_document};
use crate::metrics::Counters;

/// The report as JSON, with the health of each resource, so that the browser need not derive it.
///
/// # Errors
/// If serialization fails.
pub fn render_status(report: &StatusReport, conditions: &Conditions) -> serde_json::Result<String> {
    status_document(&Status::from_released(report, conditions))
}

/// [`render_status`] for a report without its conditions.
///
/// # Errors
/// If serialization fails.
pub fn status_json(report: &StatusReport) -> serde_json::Result<String> {
    status_document(&report.into())
}

/// Renders all metrics in the OpenMetrics text format.
pub fn render_metrics(report: &StatusReport, counters: &Counters) -> String {
    metrics_document(&report.into(), None, None, counters)
}

/// [`render_metrics`] with the feature level and the health of the replicas.
pub fn render_with_replicas(
    report: &StatusReport,
    snapshot: &StatusSnapshot,
    counters: &Counters,
) -> String {
    metrics_document(&report.into(), Some(snapshot), None, counters)
}

/// [`render_with_replicas`] with the result of a health check.
pub fn render_with_health(
    report: &StatusReport,
    snapshot: &StatusSnapshot,
    health: &HealthReport,
    counters: &Counters,
) -> String {
    metrics_document(&report.into(), Some(snapshot), Some(health), counters)
}

pub(crate) mod root_aliases {
    pub use crate::{
        HistoryQuery as Wanted, HistoryStore as Past, LogObserver as Lookout,
        StateFetcher as State, alert_health as health,
    };
}

pub(crate) mod alert_health_aliases {
    pub use crate::alert_health::{AlertHealth as Health, HealthCallback as Tell};
}

pub(crate) mod alerts_aliases {
    pub use crate::alerts::AlertDispatcher as Caller;
}

pub(crate) mod limits_aliases {
    pub use crate::limits::{
        COMMAND_TIMEOUT as COMMAND_PATIENCE, CONCURRENT_ALERTS_MAX as CALLS_AT_ONCE,
        CONNECTION_LIFETIME as CONNECTION_LIFE, CONNECTIONS_MAX as BROWSERS_MAX,
        FLUSH_INTERVAL as FLUSH_EVERY, HISTORY_RETENTION as HISTORY_AGE,
        LAST_ALIVE_INTERVAL as AWAKE_EVERY, OUTPUT_BYTES_MAX as ANSWER_BYTES_MAX,
        QUEUED_ALERTS_MAX as CALLS_WAITING_MAX, QUEUED_ENTRIES_MAX as BEHIND_MAX,
        REQUEST_BYTES_MAX as QUESTION_BYTES_MAX, REQUEST_TIMEOUT as QUESTION_PATIENCE,
        SESSION_LIFETIME as KEY_LIFE, SESSIONS_MAX as KEYS_MAX,
        STDERR_BYTES_MAX as WORDS_BYTES_MAX, STDERR_DRAIN_TIMEOUT as LAST_WORDS,
        TICKET_LIFETIME as TICKET_LIFE, WEB_EVENTS_MAX as EVENTS_READ,
    };
}

pub(crate) mod metrics_aliases {
    pub use crate::metrics::{render_metrics as page, render_with_replicas as page_with_replicas};
}

pub(crate) mod web_aliases {
    pub use crate::web::{
        AccessPolicy as Door, DocumentError as Refused, DocumentSource as Source,
        FqdnPolicy as FullNames, SessionStore as Guests, SessionUser as Guest,
        events_json as events, tls_acceptor as seal,
    };
}

pub(crate) mod web_commands_aliases {
    pub use crate::web::commands::{
        CliRunner as Runner, CommandOutput as Answer, CommandRequest as Wanted,
        InvalidCommand as Unknown, example_commands as all,
    };
}

pub(crate) mod web_edits_aliases {
    pub use crate::web::edits::{
        EditForm as Edit, InvalidForm as Invalid, example_commands as examples,
    };
}

/// The released names of renamed methods. Clippy rejects their use in this workspace.
mod renamed_methods {
    use std::sync::{Arc, OnceLock};
    use std::time::Instant;

    use jiff::Zoned;
    use rota_events::alert::AlertTarget;
    use rota_events::{AppliedEntry, ClusterEvent};
    use rota_node::ObserverEvent;
    use rota_status::history::{Record, RecordPosition};

    use crate::alert_health::AlertHealth;
    use crate::alerts::AlertDispatcher;
    use crate::metrics::Counters;
    use crate::web::commands::{CommandRequest, InvalidCommand};
    use crate::web::{SessionStore, SessionUser};
    use crate::{HistoryStore, LogObserver};

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl AlertDispatcher {
        pub fn call(&mut self, target: &AlertTarget, event: &ClusterEvent, at: &Zoned) {
            self.dispatch(target, event, at)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl AlertHealth {
        pub fn ended(&self, target: &AlertTarget, failure: Option<&str>) {
            self.record_result(target, failure)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl CommandRequest {
        pub fn words(&self) -> Result<Vec<&str>, InvalidCommand> {
            self.to_args()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl Counters {
        pub fn count(&self, applied: &AppliedEntry) {
            self.count_entry(applied)
        }

        pub fn happened(&self, events: &[ClusterEvent]) {
            self.count_events(events)
        }

        pub fn alert(&self, alert: &str, outcome: &str) {
            self.count_alert(alert, outcome)
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl HistoryStore {
        pub fn known(&self) -> Option<RecordPosition> {
            self.last_at_startup()
        }

        pub fn awake_ms(&self) -> Option<i64> {
            self.last_alive_ms()
        }

        pub fn keep(&self, position: RecordPosition, record: Record) {
            self.append(position, record)
        }

        pub fn follow(&self) -> tokio::sync::broadcast::Receiver<(RecordPosition, Arc<[u8]>)> {
            self.subscribe()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl LogObserver {
        pub fn see(&self, logged: ObserverEvent) {
            self.submit(logged)
        }

        pub fn past(&self) -> Arc<OnceLock<HistoryStore>> {
            self.history()
        }
    }

    #[doc(hidden)]
    #[cfg_attr(clippy, deprecated)]
    impl SessionStore {
        pub fn invite(&self, user: SessionUser, now: Instant) -> Result<String, getrandom::Error> {
            self.issue_ticket(user, now)
        }
    }
}
