//! Prometheus metrics: the current state ([`gauges`]) and events since the daemon started ([`Counters`]).
//! docs/metrics.md describes them.

mod counters;
pub(crate) mod document;
mod gauges;

pub use counters::Counters;
pub use document::metrics_document;

/// Names and values of a metric's labels.
type Labels = Vec<(&'static str, String)>;
