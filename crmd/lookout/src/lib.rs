//! Alerts, metrics, history and the web UI. The daemon's event loop never waits for them.
//!
//! [`Lookout`] passes log entries to a thread where [`rota_eyes::Watcher`] applies them. The resulting events go to
//! [`alerts`], [`metrics`] and the history in [`Past`]. [`web`] serves browsers and Prometheus.

pub mod alerts;
mod compat;
pub mod health;
pub mod limits;
mod lookout;
pub mod metrics;
mod past;
mod timestamp;
pub mod web;

pub use lookout::{Config, Lookout, State};
pub use past::{Past, Wanted};
