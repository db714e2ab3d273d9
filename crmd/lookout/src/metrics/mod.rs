//! Prometheus metrics: the current state ([`gauges`]) and events since the daemon started ([`Counters`]).
//! docs/metrics.md describes them.

mod counters;
mod gauges;

pub use counters::Counters;

use prometheus_client::encoding::text::{encode_eof, encode_registry};
use prometheus_client::registry::Registry;
use rota_node::sight::Sight;
use rota_status::StatusReport;

/// Names and values of a metric's labels.
type Labels = Vec<(&'static str, String)>;

/// The whole page, in the text format of OpenMetrics.
pub fn page(report: &StatusReport, counters: &Counters) -> String {
    encode(&gauges::of(report, None), counters)
}

/// [`page`] with the feature level and the health of the replicas.
pub fn page_with_replicas(report: &StatusReport, sight: &Sight, counters: &Counters) -> String {
    encode(&gauges::of(report, Some(sight)), counters)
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
