//! What is going on, as every node knows it.
//!
//! Only the DC knows what it has ordered and what waits for what. It tells the members beside the log:
//! an entry for each beginning would cost a sync in the middle of every recovery, and nobody needs it
//! afterwards. What was told holds until the log shows its end, or the DC is silent.

use rota_cib::Cib;
use rota_cib::status::{self, OperationRecord, ResourceHistory};
use rota_executor::record;
use rota_ids::{Moment, NodeId, NodeName, Text};
use serde::{Deserialize, Serialize};

use crate::cib;
use crate::limits::{DOINGS_HOLD, DOINGS_REPEAT, DOINGS_SHOWN, DOINGS_TOLD};
use rota_executor::order::{Order, OrderId, OrderTask};
use rota_status::FencingNow;

/// What the DC has under way.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Doings {
    /// Orders whose end the log does not hold.
    pub orders: Vec<Going>,
    /// What else is going on or waits, for people.
    pub others: Vec<Text>,
    /// Nodes that are being fenced.
    pub fencing: Vec<FencingNow>,
    /// What is not done since a plan was refused by its checker, for people. That is nothing to wait for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refused: Option<Text>,
}

/// An order on its way.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Going {
    /// Its name.
    pub order: OrderId,
    /// What it is, for people.
    pub what: Text,
    /// What stands for it in the status of its node until it has ended, if anything does.
    pub begun: Option<Box<Begun>>,
}

/// An operation that has not ended, as Pacemaker records it ("Pacemaker Explained", `record-pending`).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Begun {
    /// Where.
    pub node: NodeId,
    /// The resource, should nothing be known of it there.
    pub resource: ResourceHistory,
    /// The record.
    pub record: OperationRecord,
}

impl Doings {
    /// Whether nothing is going on.
    pub fn is_empty(&self) -> bool {
        self.orders.is_empty() && self.others.is_empty() && self.fencing.is_empty()
    }

    /// All of it for people.
    pub fn in_words(&self) -> Vec<Text> {
        self.orders.iter().map(|going| &going.what).chain(&self.others).cloned().collect()
    }

    /// Writes what has begun into a Cib that is shown. No plan is made of it.
    pub fn write_into(&self, cib: &mut Cib) {
        for begun in self.orders.iter().filter_map(|going| going.begun.as_ref()) {
            let uuid = cib::uuid(begun.node);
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

    /// The same, no longer than people read.
    fn cut(mut self) -> Self {
        if let Some(more) = self.others.len().checked_sub(DOINGS_SHOWN).filter(|more| *more > 0) {
            self.others.truncate(DOINGS_SHOWN);
            self.others.push(format!("and {more} more").into());
        }
        self
    }
}

/// What the DC told the members last.
#[derive(Default)]
pub(crate) struct Teller {
    last: Doings,
    at: Option<Moment>,
}

impl Teller {
    /// What is to be told now, if anything: news at once and then every [`DOINGS_TOLD`]; that
    /// everything is done always at once, as somebody may be waiting for just that.
    pub(crate) fn due(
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

/// What the DC told this node.
#[derive(Default)]
pub(crate) struct Heard {
    doings: Doings,
    at: Moment,
}

impl Heard {
    pub(crate) fn new(doings: Doings, at: Moment) -> Self {
        Self { doings, at }
    }

    pub(crate) fn doings(&self) -> &Doings {
        &self.doings
    }

    /// The log holds the end of this order.
    pub(crate) fn ended(&mut self, order: OrderId) {
        self.doings.orders.retain(|going| going.order != order);
    }

    /// A DC that has something going on repeats it: one that is silent is none any more.
    pub(crate) fn forget_what_is_old(&mut self, now: Moment) {
        if self.doings != Doings::default() && now.since(self.at) >= DOINGS_HOLD {
            self.doings = Doings::default();
        }
    }
}

/// What stands for an order until it has ended; nothing for notifications and what is repeated.
///
/// It has no time: a record that is older than `failure-timeout` is passed over, though it has not ended. (A service
/// that had died was shown as started while its stop went on.)
pub(crate) fn begun(order: &Order, node: NodeId, name: &NodeName) -> Option<Box<Begun>> {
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
        // Beside the record of what the resource did last, which is known as well.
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
    fn news_is_told_now_and_then_and_the_end_at_once() {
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
    fn a_silent_dc_has_nothing_going_on() {
        let mut heard = Heard::new(busy(), Moment::from_millis(0));
        heard.forget_what_is_old(Moment::from_millis(1_500));
        assert!(!heard.doings().is_empty());
        heard.forget_what_is_old(Moment::from_millis(10_000));
        assert!(heard.doings().is_empty());
    }
}
