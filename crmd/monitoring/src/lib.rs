//! Alerts, metrics, history and the web UI. The daemon's event loop never waits for them.
//!
//! [`LogObserver`] passes log entries to a thread where [`rota_events::LogWatcher`] applies them. The resulting events go to
//! [`alerts`], [`metrics`] and the history in [`HistoryStore`]. [`web`] serves browsers and Prometheus.

pub mod alert_health;
pub mod alerts;
mod history_store;
pub mod limits;
pub mod metrics;
mod observer;
mod timestamp;
pub mod web;

pub use history_store::{HistoryQuery, HistoryStore};
pub use observer::{Config, LogObserver, StateFetcher};
