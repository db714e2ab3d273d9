//! Keeps watch on a host, beside the daemon's loop, which never waits for any of it.
//!
//! [`Lookout`] takes what the log has next and hands it to a thread of its own, where
//! [`rota_eyes::Watcher`] folds it; the alerts that follow are called by [`alerts`], and what can be
//! counted is counted for [`metrics`]. What happened is kept in the [`Past`]. People and Prometheus read it by [`web`].

pub mod alerts;
pub mod health;
pub mod limits;
mod lookout;
pub mod metrics;
mod past;
mod timestamp;
pub mod web;

pub use lookout::{Config, Lookout, State};
pub use past::{Past, Wanted};
