//! What has happened since the daemon began, as counters. Each node counts what it did itself, so that
//! sums over the nodes are right.

use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::histogram::Histogram;
use prometheus_client::registry::Registry;
use rota_cib::change::Change;
use rota_cib::status::CANCELLED;
use rota_eyes::{Happening, Step};
use rota_node::entry::Entry;

use super::Labels;

/// Duration buckets in seconds, from a trivial monitor to a database recovery.
const BUCKETS: [f64; 10] = [0.01, 0.05, 0.1, 0.5, 1.0, 5.0, 20.0, 60.0, 180.0, 600.0];

/// Seconds: from a flash drive to a storage path failover.
const SYNC_BUCKETS: [f64; 9] = [0.001, 0.005, 0.02, 0.1, 0.3, 1.0, 3.0, 10.0, 60.0];

type Times = Family<Labels, Histogram, fn() -> Histogram>;

/// The counters and their registry.
pub struct Counters {
    registry: Registry,
    operations: Family<Labels, Counter>,
    times: Times,
    fencings: Family<Labels, Counter>,
    lost: Family<Labels, Counter>,
    changes: Counter,
    entries: Counter,
    log_syncs: Histogram,
    log_errors: Counter,
    alerts: Family<Labels, Counter>,
}

impl Default for Counters {
    fn default() -> Self {
        let times = Times::new_with_constructor(|| Histogram::new(BUCKETS));
        let mut all = Self {
            registry: Registry::with_prefix("rota"),
            operations: Family::default(),
            times,
            fencings: Family::default(),
            lost: Family::default(),
            changes: Counter::default(),
            entries: Counter::default(),
            log_syncs: Histogram::new(SYNC_BUCKETS),
            log_errors: Counter::default(),
            alerts: Family::default(),
        };
        let page = &mut all.registry;
        let help = "Completed resource operations on this node, by result, excluding probes";
        page.register("operations", help, all.operations.clone());
        let help = "Duration of resource operations";
        page.register("operation_duration_seconds", help, all.times.clone());
        let help = "Fencing operations, by result; every member counts the whole cluster";
        page.register("fencings", help, all.fencings.clone());
        let help = "Nodes that left the membership; every member counts the whole cluster";
        page.register("nodes_gone", help, all.lost.clone());
        let help = "Configuration changes; every member counts the whole cluster";
        page.register("configuration_changes", help, all.changes.clone());
        let help = "Raft log entries that this node has applied";
        page.register("log_entries", help, all.entries.clone());
        let help = "Time to write and sync the Raft log on this node";
        page.register("log_sync_duration_seconds", help, all.log_syncs.clone());
        let help = "Failed writes and failed verifications of the Raft log on this node";
        page.register("log_errors", help, all.log_errors.clone());
        let help = "Alert agent calls on this node, by result";
        page.register("alerts", help, all.alerts.clone());
        all
    }
}

impl Counters {
    pub(super) fn registry(&self) -> &Registry {
        &self.registry
    }

    /// Counts a log entry and its events.
    pub fn count(&self, step: &Step) {
        // Replayed entries were counted by the previous daemon.
        if !step.is_live {
            return;
        }
        self.entries.inc();
        if let Entry::Change(Change::Configure(_) | Change::ReplaceConfig(_)) = &step.proposal.entry
        {
            self.changes.inc();
        }
        self.happened(&step.happenings);
    }

    /// Counts events.
    pub fn happened(&self, happenings: &[Happening]) {
        happenings.iter().for_each(|happening| self.one(happening));
    }

    fn one(&self, happening: &Happening) {
        match happening {
            Happening::Node { node, is_member: false, .. } => {
                self.lost.get_or_create(&vec![("node", node.to_string())]).inc();
            }
            Happening::Fencing { target, failed, .. } => {
                let outcome = if failed.is_some() { "failed" } else { "proven" };
                let labels = vec![("node", target.to_string()), ("outcome", outcome.to_owned())];
                self.fencings.get_or_create(&labels).inc();
            }
            // An unexpected probe result is not a failure, and expected ones are not reported.
            Happening::Operation(operation) if operation.is_probe => {}
            Happening::Operation(operation) => {
                let outcome = match operation.status {
                    CANCELLED => "cancelled",
                    _ if operation.went_well() => "ok",
                    _ => "failed",
                };
                let task = ("operation", operation.task.to_string());
                let labels = vec![task.clone(), ("outcome", outcome.to_owned())];
                self.operations.get_or_create(&labels).inc();
                if operation.status != CANCELLED {
                    let millis = u32::try_from(operation.exec_ms).unwrap_or(0);
                    self.times.get_or_create(&vec![task]).observe(f64::from(millis) / 1e3);
                }
            }
            Happening::Node { is_member: true, .. } | Happening::Attribute(_) => {}
        }
    }

    /// Records a completed sync of the Raft log.
    pub fn log_synced(&self, took: std::time::Duration) {
        self.log_syncs.observe(took.as_secs_f64());
    }

    /// Counts a failed write or verification of the Raft log.
    pub fn log_failed(&self) {
        self.log_errors.inc();
    }

    /// Counts a call of an alert agent: ok, failed or dropped.
    pub fn alert(&self, alert: &str, outcome: &str) {
        let labels = vec![("alert", alert.to_owned()), ("outcome", outcome.to_owned())];
        self.alerts.get_or_create(&labels).inc();
    }
}
