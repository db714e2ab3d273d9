//! Prometheus metrics: the current state ([`gauges`]) and events since the daemon started ([`Counters`]).
//! docs/metrics.md describes them.

mod counters;
mod gauges;

pub use crate::compat::metrics_aliases::*;
pub use counters::Counters;

use prometheus_client::encoding::text::{encode_eof, encode_registry};
use prometheus_client::registry::Registry;
use rota_health::HealthReport;
use rota_node::status_snapshot::StatusSnapshot;
use rota_status::StatusReport;

/// Names and values of a metric's labels.
type Labels = Vec<(&'static str, String)>;

/// Renders all metrics in the OpenMetrics text format.
pub fn render_metrics(report: &StatusReport, counters: &Counters) -> String {
    encode(&gauges::build_gauges(report, None, None), counters)
}

/// [`render_metrics`] with the feature level and the health of the replicas.
pub fn render_with_replicas(
    report: &StatusReport,
    snapshot: &StatusSnapshot,
    counters: &Counters,
) -> String {
    encode(&gauges::build_gauges(report, Some(snapshot), None), counters)
}

/// [`render_with_replicas`] with the result of a health check.
pub fn render_with_health(
    report: &StatusReport,
    snapshot: &StatusSnapshot,
    health: &HealthReport,
    counters: &Counters,
) -> String {
    encode(&gauges::build_gauges(report, Some(snapshot), Some(health)), counters)
}

fn encode(gauges: &Registry, counters: &Counters) -> String {
    let mut text = String::new();
    let written = encode_registry(&mut text, gauges)
        .and_then(|()| encode_registry(&mut text, counters.registry()))
        .and_then(|()| encode_eof(&mut text));
    // Writing to a `String` cannot fail.
    debug_assert!(written.is_ok());
    text
}
