//! The DC's activity reports.
//!
//! Only the DC knows which actions are requested or waiting. It reports them to the members outside the log, because an
//! entry would cost a sync during recovery and is useless afterwards. A reported action is shown until its result is
//! committed or the DC falls silent.

use rota_cib::status::{self, OperationRecord, ResourceHistory};
use rota_cib::{Cib, query};
use rota_executor::record;
use rota_ids::{Moment, NodeId, NodeName, Text};
use serde::{Deserialize, Serialize};

use crate::limits::{DOINGS_HOLD, DOINGS_REPEAT, DOINGS_SHOWN, DOINGS_TOLD};
use rota_executor::order::{Order, OrderId, OrderTask};

/// The DC's current activity.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Doings {
    /// Action requests without a committed result.
    pub orders: Vec<Going>,
    /// Descriptions of other running or waiting work.
    pub others: Vec<Text>,
    /// Nodes that are being fenced.
    pub fencing: Vec<FencingNow>,
    /// The warning about a transition that the checker rejected. It does not count as pending work.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refused: Option<Text>,
}

/// Fencing in progress.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FencingNow {
    /// The target node.
    pub target: NodeName,
    /// The progress, as text.
    pub phase: Text,
    /// Whether devices have failed, so that an operator may have to act.
    pub stuck: bool,
}

/// An action request in flight.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Going {
    /// Its ID.
    pub order: OrderId,
    /// Its description.
    pub what: Text,
    /// The pending record shown in its node's status, if any.
    pub begun: Option<Box<Begun>>,
}

/// An operation that has not ended, as Pacemaker records it ("Pacemaker Explained", `record-pending`).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Begun {
    /// The node.
    pub node: NodeId,
    /// The resource, in case it has no history on the node.
    pub resource: ResourceHistory,
    /// The record.
    pub record: OperationRecord,
}

impl Doings {
    /// Whether no work is pending.
    pub fn is_empty(&self) -> bool {
        self.orders.is_empty() && self.others.is_empty() && self.fencing.is_empty()
    }

    /// The descriptions of the requests and the other work.
    pub fn in_words(&self) -> Vec<Text> {
        self.orders.iter().map(|going| &going.what).chain(&self.others).cloned().collect()
    }

    /// Adds the pending records to a CIB that is for display, not for the scheduler.
    pub fn write_into(&self, cib: &mut Cib) {
        for begun in self.orders.iter().filter_map(|going| going.begun.as_ref()) {
            let uuid = query::uuid(begun.node);
            let Some(state) = cib.status.nodes.iter_mut().find(|state| state.id == uuid) else {
                continue;
            };
            let known = state.history.iter_mut().find(|known| known.id == begun.resource.id);
            match known {
                Some(known) => known.operations.push(begun.record.clone()),
                None => state.history.push(ResourceHistory {
                    operations: vec![begun.record.clone()],
                    ..begun.resource.clone()
                }),
            }
        }
    }

    /// Truncates the list of other work.
    fn cut(mut self) -> Self {
        if let Some(more) = self.others.len().checked_sub(DOINGS_SHOWN).filter(|more| *more > 0) {
            self.others.truncate(DOINGS_SHOWN);
            self.others.push(format!("and {more} more").into());
        }
        self
    }
}

/// The DC's last activity report.
#[derive(Default)]
pub struct Teller {
    last: Doings,
    at: Option<Moment>,
}

impl Teller {
    /// The report to send now, if any. Changes are sent at most every [`DOINGS_TOLD`], but becoming idle is sent at
    /// once, because a client may be waiting for it.
    pub fn due(
        &mut self,
        now: Moment,
        is_idle: bool,
        doings: impl FnOnce() -> Doings,
    ) -> Option<Doings> {
        let age = self.at.map(|at| now.since(at));
        if !is_idle && age.is_some_and(|age| age < DOINGS_TOLD) {
            return None;
        }
        let doings = if is_idle { Doings::default() } else { doings().cut() };
        let is_old = doings != Doings::default() && age.is_none_or(|age| age >= DOINGS_REPEAT);
        if doings == self.last && !is_old {
            return None;
        }
        self.at = Some(now);
        self.last = doings.clone();
        Some(doings)
    }
}

/// The last activity report received.
#[derive(Default)]
pub struct Heard {
    doings: Doings,
    at: Moment,
}

impl Heard {
    /// A report received at this time.
    pub fn new(doings: Doings, at: Moment) -> Self {
        Self { doings, at }
    }

    /// The report, without the requests that have completed since.
    pub fn doings(&self) -> &Doings {
        &self.doings
    }

    /// Removes a request whose result is committed.
    pub fn ended(&mut self, order: OrderId) {
        self.doings.orders.retain(|going| going.order != order);
    }

    /// Expires the report. A busy DC repeats it, so a silent one has been deposed.
    pub fn forget_what_is_old(&mut self, now: Moment) {
        if self.doings != Doings::default() && now.since(self.at) >= DOINGS_HOLD {
            self.doings = Doings::default();
        }
    }
}

/// The pending record of a request; none for notifications and recurring operations.
///
/// It has no timestamp, because a record older than `failure-timeout` is ignored even while it is pending.
pub fn begun(order: &Order, node: NodeId, name: &NodeName) -> Option<Box<Begun>> {
    /// The exit code that stands for "not known yet".
    const UNKNOWN: i32 = 193;
    let OrderTask::Run(op) = &order.task else { return None };
    if op.is_notification() || op.interval != 0 {
        return None;
    }
    let resource = ResourceHistory {
        id: op.resource.clone(),
        class: Some(op.class.clone()),
        provider: op.provider.clone(),
        agent: Some(op.agent.clone()),
        ..ResourceHistory::default()
    };
    let key = record::transition_key(op, Some(order));
    let magic = format!("{}:{UNKNOWN};{key}", status::PENDING);
    let blank = record::blank(name, op, key);
    let record = OperationRecord {
        // A separate ID keeps the record of the last completed operation.
        id: blank.key.clone().unwrap_or_default(),
        rc: UNKNOWN,
        op_status: status::PENDING,
        call_id: -1,
        transition_magic: Some(magic.into()),
        last_rc_change: None,
        ..blank
    };
    Some(Box::new(Begun { node, resource, record }))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn busy() -> Doings {
        Doings { others: vec!["a plan is being made".into()], ..Doings::default() }
    }

    #[test]
    fn activity_reports_are_rate_limited_and_idleness_is_reported_at_once() {
        let mut teller = Teller::default();
        let mut at = |millis, is_idle| {
            teller.due(Moment::from_millis(millis), is_idle, busy).map(|told| told.is_empty())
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
        let mut heard = Heard::new(busy(), Moment::from_millis(0));
        heard.forget_what_is_old(Moment::from_millis(1_500));
        assert!(!heard.doings().is_empty());
        heard.forget_what_is_old(Moment::from_millis(10_000));
        assert!(heard.doings().is_empty());
    }
}
