//! Action requests that a node acknowledges but never answers.

use std::time::Duration;

use rota_ids::Moment;

use crate::consensus::proposals::Purpose;
use crate::limits::UNANSWERED;
use crate::protocol::entry::Entry;
use crate::state::ClusterState;
use rota_executor::order::{OrderId, OrderTask};

use super::{Controller, Desk, Given, Want};

impl Controller {
    /// Abandons overdue requests and has their resources probed. Those of lost nodes wait for fencing instead.
    pub(super) fn abandon_overdue_requests(&mut self, desk: &mut Desk<'_>) {
        let now = desk.now.moment;
        let mut overdue = Vec::new();
        for (id, given) in &mut self.given {
            // The executor answers every logged intent.
            let is_logged = desk.state.instances.is_some() && !id.is_own();
            if !given.taken || is_logged || !is_there(given, desk.state) {
                given.answered_by = None;
            } else if now
                >= *given.answered_by.get_or_insert_with(|| latest_answer(&given.order.task, now))
            {
                given.answered_by = None;
                overdue.push(*id);
            }
        }
        for order in overdue {
            self.look_after(order, desk);
        }
    }

    /// Abandons a request. If it may have changed the resource's state, the history on that node is deleted first,
    /// which forces a probe.
    fn look_after(&mut self, order: OrderId, desk: &mut Desk<'_>) {
        let Some(given) = self.given.get(&order) else { return };
        match &given.order.task {
            OrderTask::Run(op)
                if desk.state.instances.is_none()
                    && op.interval == 0
                    && !op.is_look()
                    && !op.is_notification() =>
            {
                let forget = Entry::Change(crate::legacy::forget_history(given.node, &op.resource));
                desk.wants.push(Want::Propose(Box::new(forget), Purpose::Void(order)));
            }
            OrderTask::Run(_) | OrderTask::Cancel { .. } | OrderTask::Leave => {
                self.end_is_void(order, desk);
            }
        }
    }
}

fn is_there(given: &Given, state: &ClusterState) -> bool {
    state.is_online(given.node)
}

/// The deadline for the result of a request that was just acknowledged.
fn latest_answer(task: &OrderTask, now: Moment) -> Moment {
    let takes = match task {
        OrderTask::Run(op) => u64::from(op.timeout_ms).saturating_add(op.start_delay_ms),
        OrderTask::Cancel { .. } | OrderTask::Leave => 0,
    };
    now + Duration::from_millis(takes) + UNANSWERED
}
