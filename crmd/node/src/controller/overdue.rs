//! Orders that a node has taken and never answers.

use std::time::Duration;

use rota_ids::Moment;

use crate::consensus::proposals::Purpose;
use crate::limits::UNANSWERED;
use crate::protocol::entry::Entry;
use crate::state::ClusterState;
use rota_executor::order::{OrderId, OrderTask};

use super::{Controller, Desk, Given, Want};

impl Controller {
    /// What should have been answered long ago never will be: it is looked what became of it. Of a node that
    /// is lost that is not asked, but whether it is off.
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

    /// A service that was to be started, stopped … may be in any state: the log forgets what it knows of it
    /// there, so that every plan looks first. Only then it is waited for no more.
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

/// When the answer to an order that has just been taken must have come.
fn latest_answer(task: &OrderTask, now: Moment) -> Moment {
    let takes = match task {
        OrderTask::Run(op) => u64::from(op.timeout_ms).saturating_add(op.start_delay_ms),
        OrderTask::Cancel { .. } | OrderTask::Leave => 0,
    };
    now + Duration::from_millis(takes) + UNANSWERED
}
