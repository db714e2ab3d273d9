//! The DC's activity reports.
//!
//! Only the DC knows which actions are requested or waiting. It reports them to the members outside the log, because an
//! entry would cost a sync during recovery and is useless afterwards. A reported action is shown until its result is
//! committed or the DC falls silent.

use rota_cib::status::{self, OperationRecord, ResourceHistory};
use rota_cib::{Cib, query};
use rota_execution::executor::record;
use rota_types::{Moment, NodeId, NodeName, Text};
use serde::{Deserialize, Serialize};

use crate::limits::{
    ACTIVITY_EXPIRY, ACTIVITY_INTERVAL_MIN, ACTIVITY_LINES_MAX, ACTIVITY_RESEND_INTERVAL,
};
use rota_execution::executor::action_request::{ActionRequest, ActionRequestId, RequestedAction};

/// The DC's current activity.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PendingActions {
    /// Action requests without a committed result.
    pub orders: Vec<PendingActionRequest>,
    /// Descriptions of other running or waiting work.
    pub others: Vec<Text>,
    /// Nodes that are being fenced.
    pub fencing: Vec<PendingFencing>,
    /// The warning about a transition that the checker rejected, or an action that is refused repeatedly. It does not
    /// count as pending work.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refused: Option<Text>,
}

/// Fencing in progress.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PendingFencing {
    /// The target node.
    pub target: NodeName,
    /// The progress, as text.
    pub phase: Text,
    /// Whether devices have failed, so that an operator may have to act.
    #[serde(rename = "stuck")]
    pub is_blocked: bool,
}

/// An action request in flight.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PendingActionRequest {
    /// The action request's ID.
    pub order: ActionRequestId,
    /// A description of the action, for display.
    pub what: Text,
    /// The pending operation record to show in the executing node's status, if any.
    #[serde(rename = "begun")]
    pub pending_record: Option<Box<PendingOperation>>,
}

/// An operation that has not ended, as Pacemaker records it ("Pacemaker Explained", `record-pending`).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PendingOperation {
    /// The node.
    pub node: NodeId,
    /// The history entry to add if the resource has no history on the node yet.
    pub resource: ResourceHistory,
    /// The record.
    pub record: OperationRecord,
}

impl PendingActions {
    /// Whether no work is pending.
    pub fn is_empty(&self) -> bool {
        self.orders.is_empty() && self.others.is_empty() && self.fencing.is_empty()
    }

    /// The descriptions of the requests and the other work.
    pub fn descriptions(&self) -> Vec<Text> {
        self.orders.iter().map(|request| &request.what).chain(&self.others).cloned().collect()
    }

    /// Adds the pending records to a CIB that is for display, not for the scheduler.
    pub fn add_pending_records(&self, cib: &mut Cib) {
        for operation in self.orders.iter().filter_map(|request| request.pending_record.as_ref()) {
            let uuid = query::node_uuid(operation.node);
            let Some(state) = cib.status.nodes.iter_mut().find(|state| state.id == uuid) else {
                continue;
            };
            let history =
                state.history.iter_mut().find(|history| history.id == operation.resource.id);
            match history {
                Some(history) => history.operations.push(operation.record.clone()),
                None => state.history.push(ResourceHistory {
                    operations: vec![operation.record.clone()],
                    ..operation.resource.clone()
                }),
            }
        }
    }

    /// Truncates the list of other work.
    fn truncate(mut self) -> Self {
        if let Some(more) =
            self.others.len().checked_sub(ACTIVITY_LINES_MAX).filter(|more| *more > 0)
        {
            self.others.truncate(ACTIVITY_LINES_MAX);
            self.others.push(format!("and {more} more").into());
        }
        self
    }
}

/// Rate-limits the DC's reports of pending actions, and remembers the last one sent.
#[derive(Default)]
pub struct ActivityPublisher {
    last_report: PendingActions,
    last_sent_at: Option<Moment>,
}

impl ActivityPublisher {
    /// The report to send now, if any. Changes are sent at most every [`ACTIVITY_INTERVAL_MIN`], but becoming idle is sent at
    /// once, because a client may be waiting for it.
    pub fn next_report(
        &mut self,
        now: Moment,
        is_idle: bool,
        pending: impl FnOnce() -> PendingActions,
    ) -> Option<PendingActions> {
        let age = self.last_sent_at.map(|at| now.since(at));
        if !is_idle && age.is_some_and(|age| age < ACTIVITY_INTERVAL_MIN) {
            return None;
        }
        let pending = if is_idle { PendingActions::default() } else { pending().truncate() };
        let is_repeat_due = pending != PendingActions::default()
            && age.is_none_or(|age| age >= ACTIVITY_RESEND_INTERVAL);
        if pending == self.last_report && !is_repeat_due {
            return None;
        }
        self.last_sent_at = Some(now);
        self.last_report = pending.clone();
        Some(pending)
    }
}

/// The last activity report received.
#[derive(Default)]
pub struct ReceivedActivity {
    pending: PendingActions,
    received_at: Moment,
}

impl ReceivedActivity {
    /// A report received at this time.
    pub fn new(pending: PendingActions, received_at: Moment) -> Self {
        Self { pending, received_at }
    }

    /// The report, without the requests that have completed since.
    pub fn pending_actions(&self) -> &PendingActions {
        &self.pending
    }

    /// Removes a request whose result is committed.
    pub fn remove_completed(&mut self, request_id: ActionRequestId) {
        self.pending.orders.retain(|request| request.order != request_id);
    }

    /// Clears a stale activity report. A busy DC resends its report, so a silent DC has been deposed.
    pub fn expire_if_stale(&mut self, now: Moment) {
        if self.pending != PendingActions::default()
            && now.since(self.received_at) >= ACTIVITY_EXPIRY
        {
            self.pending = PendingActions::default();
        }
    }
}

/// The pending record of a request; none for notifications and recurring operations.
///
/// The record has no timestamp, because one older than `failure-timeout` is ignored even while pending.
pub fn pending_operation(
    request: &ActionRequest,
    node: NodeId,
    name: &NodeName,
) -> Option<Box<PendingOperation>> {
    /// The exit code that stands for "not known yet".
    const UNKNOWN: i32 = 193;
    let RequestedAction::Run(op) = &request.task else { return None };
    if op.is_notification() || rota_execution::executor::is_validation(op) || op.interval != 0 {
        return None;
    }
    let resource = ResourceHistory {
        id: op.resource.clone(),
        class: Some(op.class.clone()),
        provider: op.provider.clone(),
        agent: Some(op.agent.clone()),
        ..ResourceHistory::default()
    };
    let key = record::transition_key(op, Some(request));
    let magic = format!("{}:{UNKNOWN};{key}", status::PENDING);
    let blank = record::blank_record(name, op, key);
    let record = OperationRecord {
        // Use a separate ID, so that the record of the last completed operation is not replaced.
        id: blank.key.clone().unwrap_or_default(),
        rc: UNKNOWN,
        op_status: status::PENDING,
        call_id: -1,
        transition_magic: Some(magic.into()),
        last_rc_change: None,
        ..blank
    };
    Some(Box::new(PendingOperation { node, resource, record }))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn busy_report() -> PendingActions {
        PendingActions { others: vec!["a plan is being made".into()], ..PendingActions::default() }
    }

    #[test]
    fn activity_reports_are_rate_limited_and_idleness_is_reported_at_once() {
        let mut publisher = ActivityPublisher::default();
        let mut at = |millis, is_idle| {
            publisher
                .next_report(Moment::from_millis(millis), is_idle, busy_report)
                .map(|report| report.is_empty())
        };
        assert_eq!(at(1_000, true), None, "nobody was told of anything");
        assert_eq!(at(1_010, false), Some(false));
        assert_eq!(at(1_020, false), None, "too soon");
        assert_eq!(at(1_500, false), None, "nothing new");
        assert_eq!(at(2_100, false), Some(false), "it may have been lost");
        assert_eq!(at(2_110, true), Some(true));
        assert_eq!(at(9_000, true), None);
    }

    #[test]
    fn the_activity_report_of_a_silent_dc_expires() {
        let mut received = ReceivedActivity::new(busy_report(), Moment::from_millis(0));
        received.expire_if_stale(Moment::from_millis(1_500));
        assert!(!received.pending_actions().is_empty());
        received.expire_if_stale(Moment::from_millis(10_000));
        assert!(received.pending_actions().is_empty());
    }
}
