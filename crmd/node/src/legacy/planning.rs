//! Writes the operations in flight into the history that the scheduler reads.

use std::collections::BTreeSet;

use rota_cib::Cib;
use rota_ids::{NodeName, Text, WallTime, strip_instance_suffix};
use rota_transition::{Executor, ResourceOp, Task};

use crate::legacy::book;
use crate::planner::{ExpectedEffect, ExpectedResult};
use crate::state::ClusterState;

/// Assumes that they succeed. Returns the promoted instances that await their first monitor.
pub(crate) fn assume_success(
    cib: &mut Cib,
    expected: Vec<&ExpectedResult>,
    now: WallTime,
) -> BTreeSet<(NodeName, Text)> {
    let (monitors, steps): (Vec<&ExpectedResult>, _) =
        expected.into_iter().partition(|one| one.is_repeated());
    steps.into_iter().for_each(|one| one.write_into(cib, now));
    let settling = book::favour_the_newly_promoted(cib);
    monitors.into_iter().for_each(|one| one.write_into(cib, now));
    settling
}

impl ExpectedResult {
    fn is_repeated(&self) -> bool {
        matches!(&self.what, ExpectedEffect::Did(op) if op.interval > 0)
    }

    fn write_into(&self, cib: &mut Cib, now: WallTime) {
        match &self.what {
            ExpectedEffect::Did(op) if self.is_there => {
                book::write_done(cib, &self.node, op, self.order.as_ref(), now);
            }
            ExpectedEffect::Did(op) => {
                book::write_pending(cib, &self.node, op, self.order.as_ref(), now);
            }
            ExpectedEffect::Ended(key) => book::write_ended(cib, &self.node, key),
        }
    }
}

/// The targets of open migrations. Those of a resource without any action are excluded, because they could never leave.
pub(crate) fn migration_targets<'a>(
    requested: impl Iterator<Item = &'a ResourceOp>,
    transition: &'a Executor,
    state: &ClusterState,
) -> BTreeSet<NodeName> {
    let mut open = state.legacy.open_migrations().peekable();
    if open.peek().is_none() {
        return BTreeSet::new();
    }
    let waiting = transition.waiting().filter_map(|action| match &action.task {
        Task::Resource(op) => Some(&**op),
        _ => None,
    });
    let affected: BTreeSet<&str> = waiting
        .chain(requested)
        .filter(|op| op.interval == 0)
        .map(ResourceOp::primitive_id)
        .collect();
    open.filter(|it| affected.contains(strip_instance_suffix(&it.resource)))
        .map(|it| it.target.clone())
        .collect()
}
