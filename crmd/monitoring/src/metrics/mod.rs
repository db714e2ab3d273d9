//! Prometheus metrics: the current state ([`gauges`]) and events since the daemon started ([`Counters`]).
//! docs/metrics.md describes them.

mod counters;
pub(crate) mod document;
mod gauges;

pub use crate::compat::metrics_aliases::*;
pub use crate::compat::{render_metrics, render_with_health, render_with_replicas};
pub use counters::Counters;

/// Names and values of a metric's labels.
type Labels = Vec<(&'static str, String)>;
