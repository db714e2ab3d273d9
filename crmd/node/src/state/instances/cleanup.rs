//! Clients clean up and refresh by editing the status section. Their edits become requests for probes.

use rota_cib::change::{Change, OperationFilter};
use rota_cib::status::OperationRecord;
use rota_cib::value::parse_bool;
use rota_cib::zone::UTC;
use rota_ids::{WallTime, leaf};
use rota_instance::ProbeCause::{Refresh, Unknown};

use crate::cib;
use crate::state::{ApplyError, ClusterState, News};
use crate::table::{Key, Table};

impl ClusterState {
    /// Applies a client's change. Returns whether anything changed.
    pub(in crate::state) fn client_change(
        &mut self,
        change: &Change,
        at: WallTime,
        news: &mut Vec<News>,
    ) -> Result<bool, ApplyError> {
        let affected = self.affected_by(change);
        let changed = self.edit(change, at, news)?;
        for key in &affected {
            let is_refresh =
                matches!(change, Change::ForgetOperations { filter: OperationFilter::All, .. });
            if is_refresh && self.is_unmanaged_orphan(key, at) {
                self.table_mut()?.remove(key);
            } else {
                apply(self.table_mut()?, key, change);
            }
        }
        Ok(changed || !affected.is_empty())
    }

    /// Whether a change affects the table, even if the status section stays as it is.
    pub(in crate::state) fn is_invalidated_by(&self, change: &Change) -> bool {
        !self.affected_by(change).is_empty()
    }

    fn affected_by(&self, change: &Change) -> Vec<Key> {
        let Some(table) = self.table() else { return Vec::new() };
        let mut keys = match change {
            Change::ForgetOperations { resource, node, filter } => {
                let is_meant = |key: &&Key| {
                    let any_row =
                        matches!(filter, OperationFilter::All | OperationFilter::Repeated { .. });
                    node.as_ref().is_none_or(|node| cib::node_id(node) == Some(key.node))
                        && (any_row || table.records(key).failures().next().is_some())
                };
                table.rows_of(resource).map(|(key, _)| key).filter(is_meant).cloned().collect()
            }
            Change::ClearTransient { node, history: true, .. } | Change::NodeGone { node } => {
                cib::node_id(node).map(|node| table.keys_on(node)).unwrap_or_default()
            }
            Change::RecordOperation(recorded) => {
                let name = recorded.resource.id.clone();
                cib::node_id(&recorded.node).map(|node| Key { node, name }).into_iter().collect()
            }
            _ => Vec::new(),
        };
        keys.retain(|key| table.is_present(key.node));
        keys
    }

    /// Refreshing such an instance releases it from the cluster, whether it runs or not.
    fn is_unmanaged_orphan(&self, key: &Key, at: WallTime) -> bool {
        const STOPS_ORPHANS: [&str; 2] = ["stop-removed-resources", "stop-orphan-resources"];
        let row = self.table().and_then(|table| table.get(key));
        let is_idle = row.is_some_and(|row| {
            !row.is_receiving() && row.pending.iter().all(|intent| intent.op.observes())
        });
        // UTC, so that all replicas agree.
        let stops_orphans = cib::rare_property(&self.cib, &STOPS_ORPHANS, at, &UTC);
        let is_unmanaged = stops_orphans.is_some_and(|value| parse_bool(&value) == Some(false))
            || cib::is_maintenance_mode(&self.cib, at, &UTC)
            || self.name_of(key.node).is_some_and(|node| cib::is_in_maintenance(&self.cib, node));
        is_idle && is_unmanaged && self.cib.config.resource_holding(leaf(&key.name)).is_none()
    }
}

fn apply(table: &mut Table, key: &Key, change: &Change) {
    // The edit has touched the projection, which has to be written again in any case.
    table.records_mut(key);
    match change {
        Change::RecordOperation(recorded) => {
            table.inject(key, &recorded.resource, &recorded.record)
        }
        Change::ForgetOperations { filter, .. } => match filter {
            OperationFilter::All | OperationFilter::Failed => table.reset(key, Refresh),
            // This is how the scheduler expires failures, so no new definition is adopted.
            OperationFilter::Failures => table.clear_failures(key, Unknown, |_| true),
            OperationFilter::FailuresOf { operation, interval_ms } => {
                table.clear_failures(key, Refresh, |record: &OperationRecord| {
                    record.operation == *operation
                        && interval_ms.is_none_or(|it| it == record.interval_ms)
                });
            }
            OperationFilter::Repeated { operation, interval_ms } => {
                table.cancel_monitor(key, operation, *interval_ms)
            }
        },
        _ => table.reset(key, Refresh),
    }
}
