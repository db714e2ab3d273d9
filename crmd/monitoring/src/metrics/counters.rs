//! Prometheus counters since the daemon started. Each node counts its own work, so sums over nodes are correct.

use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::histogram::Histogram;
use prometheus_client::registry::Registry;
use rota_cib::change::Change;
use rota_cib::status::CANCELLED;
use rota_engine::entry::Entry;
use rota_events::{AppliedEntry, ClusterEvent};

use super::Labels;

/// Duration buckets in seconds, from a trivial monitor to a database recovery.
const BUCKETS: [f64; 10] = [0.01, 0.05, 0.1, 0.5, 1.0, 5.0, 20.0, 60.0, 180.0, 600.0];

/// Buckets for Raft log sync times in seconds, ranging from a flash drive to a storage path failover.
const SYNC_BUCKETS: [f64; 9] = [0.001, 0.005, 0.02, 0.1, 0.3, 1.0, 3.0, 10.0, 60.0];

type DurationHistograms = Family<Labels, Histogram, fn() -> Histogram>;

/// The counters and their registry.
pub struct Counters {
    registry: Registry,
    operations: Family<Labels, Counter>,
    operation_durations: DurationHistograms,
    fencings: Family<Labels, Counter>,
    lost_nodes: Family<Labels, Counter>,
    config_changes: Counter,
    log_entries: Counter,
    log_syncs: Histogram,
    log_errors: Counter,
    alerts: Family<Labels, Counter>,
}

impl Default for Counters {
    fn default() -> Self {
        let operation_durations =
            DurationHistograms::new_with_constructor(|| Histogram::new(BUCKETS));
        let mut counters = Self {
            registry: Registry::with_prefix("rota"),
            operations: Family::default(),
            operation_durations,
            fencings: Family::default(),
            lost_nodes: Family::default(),
            config_changes: Counter::default(),
            log_entries: Counter::default(),
            log_syncs: Histogram::new(SYNC_BUCKETS),
            log_errors: Counter::default(),
            alerts: Family::default(),
        };
        let registry = &mut counters.registry;
        let help = "Completed resource operations on this node, by result, excluding probes";
        registry.register("operations", help, counters.operations.clone());
        let help = "Duration of resource operations";
        registry.register("operation_duration_seconds", help, counters.operation_durations.clone());
        let help = "Fencing operations, by result; every member counts the whole cluster";
        registry.register("fencings", help, counters.fencings.clone());
        let help = "Nodes that left the membership; every member counts the whole cluster";
        registry.register("nodes_gone", help, counters.lost_nodes.clone());
        let help = "Configuration changes; every member counts the whole cluster";
        registry.register("configuration_changes", help, counters.config_changes.clone());
        let help = "Raft log entries that this node has applied";
        registry.register("log_entries", help, counters.log_entries.clone());
        let help = "Time to write and sync the Raft log on this node";
        registry.register("log_sync_duration_seconds", help, counters.log_syncs.clone());
        let help = "Failed writes and failed verifications of the Raft log on this node";
        registry.register("log_errors", help, counters.log_errors.clone());
        let help = "Alert agent calls on this node, by result";
        registry.register("alerts", help, counters.alerts.clone());
        counters
    }
}

impl Counters {
    pub(super) fn registry(&self) -> &Registry {
        &self.registry
    }

    /// Counts a log entry and its events.
    pub fn count_entry(&self, applied: &AppliedEntry) {
        // Replayed entries were counted by the previous daemon.
        if !applied.is_live {
            return;
        }
        self.log_entries.inc();
        if let Entry::Change(Change::Configure(_) | Change::ReplaceConfig(_)) =
            &applied.proposal.entry
        {
            self.config_changes.inc();
        }
        self.count_events(&applied.happenings);
    }

    /// Counts events.
    pub fn count_events(&self, events: &[ClusterEvent]) {
        events.iter().for_each(|event| self.count_event(event));
    }

    fn count_event(&self, event: &ClusterEvent) {
        match event {
            ClusterEvent::Node { node, is_member: false, .. } => {
                self.lost_nodes.get_or_create(&vec![("node", node.to_string())]).inc();
            }
            ClusterEvent::Fencing { target, failed, .. } => {
                let outcome = if failed.is_some() { "failed" } else { "proven" };
                let labels = vec![("node", target.to_string()), ("outcome", outcome.to_owned())];
                self.fencings.get_or_create(&labels).inc();
            }
            // Skip probes: an unexpected result is not a failure, and expected results produce no event.
            ClusterEvent::Operation(operation) if operation.is_probe => {}
            ClusterEvent::Operation(operation) => {
                let outcome = match operation.status {
                    CANCELLED => "cancelled",
                    _ if operation.succeeded() => "ok",
                    _ => "failed",
                };
                let task = ("operation", operation.task.to_string());
                let labels = vec![task.clone(), ("outcome", outcome.to_owned())];
                self.operations.get_or_create(&labels).inc();
                if operation.status != CANCELLED {
                    let millis = u32::try_from(operation.exec_ms).unwrap_or(0);
                    self.operation_durations
                        .get_or_create(&vec![task])
                        .observe(f64::from(millis) / 1e3);
                }
            }
            ClusterEvent::Node { is_member: true, .. } | ClusterEvent::Attribute(_) => {}
        }
    }

    /// Records a completed sync of the Raft log.
    pub fn record_log_sync(&self, elapsed: std::time::Duration) {
        self.log_syncs.observe(elapsed.as_secs_f64());
    }

    /// Counts a failed write or verification of the Raft log.
    pub fn count_log_error(&self) {
        self.log_errors.inc();
    }

    /// Counts a call of an alert agent: ok, failed or dropped.
    pub fn count_alert(&self, alert: &str, outcome: &str) {
        let labels = vec![("alert", alert.to_owned()), ("outcome", outcome.to_owned())];
        self.alerts.get_or_create(&labels).inc();
    }
}
