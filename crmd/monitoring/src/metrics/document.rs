//! Encodes the gauges and counters.

use prometheus_client::encoding::text::{encode_eof, encode_registry};
use rota_engine::status_snapshot::StatusSnapshot;
use rota_status::Status;
use rota_status::evaluation::HealthReport;

use super::{Counters, gauges};

/// Renders the metrics in the OpenMetrics text format. Those of a missing snapshot or health check are left out.
pub fn metrics_document(
    status: &Status,
    snapshot: Option<&StatusSnapshot>,
    health: Option<&HealthReport>,
    counters: &Counters,
) -> String {
    let gauges = gauges::build_gauges(status, snapshot, health);
    let mut text = String::new();
    let written = encode_registry(&mut text, &gauges)
        .and_then(|()| encode_registry(&mut text, counters.registry()))
        .and_then(|()| encode_eof(&mut text));
    // Writing to a `String` cannot fail.
    debug_assert!(written.is_ok());
    text
}
