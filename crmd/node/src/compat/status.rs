//! The released functions that build a status report.

use rota_ids::{NodeName, WallTime};
use rota_status::{Conditions, StatusReport};

use crate::report::build::{StatusBuilder, full_status, membership_status};
use crate::status_snapshot::StatusSnapshot;

/// Builds the status report from a snapshot of a node's state.
pub fn status(snapshot: &StatusSnapshot, local_node: &NodeName, now: WallTime) -> StatusReport {
    full_status(snapshot, local_node, now).into_released().0
}

/// The part of [`status`] that does not evaluate the resources: no remote nodes, resources, failures or warnings. A
/// node that a failure has put in standby is shown as online.
pub fn brief_status(
    snapshot: &StatusSnapshot,
    local_node: &NodeName,
    now: WallTime,
) -> StatusReport {
    membership_status(snapshot, local_node, now).into_released().0
}

/// A status report whose warnings are not rendered yet.
pub struct StatusDraft {
    /// The status report, with its `warnings` and `troubles` fields still empty.
    pub report: StatusReport,
    builder: StatusBuilder,
}

impl StatusDraft {
    /// Collects the status and its warnings from a snapshot of a node's state.
    pub fn new(snapshot: &StatusSnapshot, local_node: &NodeName, now: WallTime) -> Self {
        let builder = StatusBuilder::new(snapshot, local_node, now);
        Self { report: builder.status.clone().into_released().0, builder }
    }

    /// Removes the advice to run `rota cluster recover`, which causes a split brain if the other nodes are running.
    pub fn withdraw_recovery_advice(&mut self) {
        self.builder.withdraw_recovery_advice();
    }

    /// The report with its warnings as text, and the conditions that they describe.
    pub fn render(self) -> (StatusReport, Conditions) {
        let Self { mut report, builder } = self;
        let (rendered, conditions) = builder.finish().into_released();
        report.warnings.extend(rendered.warnings);
        (report, conditions)
    }
}
