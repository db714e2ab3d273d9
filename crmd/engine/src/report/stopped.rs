//! Whether resources can be deleted without being stopped first.

use std::collections::BTreeSet;

use rota_execution::transition::Task;
use rota_types::{NodeId, Term, Text, WallTime};

use crate::planner::{SchedulerJob, SchedulerRunId};
use crate::status_snapshot::StatusSnapshot;

/// Whether no instance of these primitives may be active, or is about to be probed or started.
///
/// Nodes that have left the cluster are not considered. This may run the scheduler, so it can take long.
pub fn are_stopped(snapshot: &StatusSnapshot, resources: &BTreeSet<Text>, now: WallTime) -> bool {
    let state = &snapshot.state;
    let table = state.instance_table();
    let mut rows = resources.iter().flat_map(|id| table.rows_of(id));
    if rows.any(|(key, _)| table.is_present(key.node) && table.may_run_service(key)) {
        return false;
    }
    // Run the scheduler to find due probes, because an unprobed instance is not in the instance table.
    let (ticket, dc) =
        (SchedulerRunId { term: Term(0), number: 0 }, snapshot.leader.unwrap_or(NodeId(0)));
    let plan = SchedulerJob::new(ticket, state, dc, now, snapshot.zone.clone()).run();
    !plan.graph.iter().flat_map(|graph| &graph.actions).any(|action| {
        matches!(&action.task, Task::Resource(op)
            if resources.contains(op.primitive_id()) && op.key.interval == 0)
    })
}
