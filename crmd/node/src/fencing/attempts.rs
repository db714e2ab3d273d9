//! Attempts at fence devices on their way between the DC and whoever drives the device: asked again
//! until answered, carried out once, answered as often as asked.
//!
//! A message that is lost, or a driver whose daemon is restarted, would otherwise cost the whole
//! timeout of the device, and everything waits for the proof.

use std::collections::{BTreeMap, VecDeque};

use rota_fencing::{AttemptId, Reply};
use rota_ids::{Moment, NodeId, NodeName};

use crate::event::{Effect, Now};
use crate::limits::{REMEMBERED_ATTEMPTS, RESEND_ORDER};
use crate::protocol::message::{DeviceOrder, Message};
use rota_executor::order::Token;

/// The DC's side: what other nodes were asked and have not answered.
#[derive(Default)]
pub struct Asked(BTreeMap<AttemptId, Waiting>);

struct Waiting {
    driver: NodeId,
    order: Box<DeviceOrder>,
    sent: Moment,
    /// The answer is worthless from then on.
    until: Moment,
}

impl Asked {
    /// Asks a node.
    pub fn ask(&mut self, now: Now, driver: NodeId, order: Box<DeviceOrder>) -> Effect {
        let until = now.moment + std::time::Duration::from_millis(order.timeout_ms);
        let waiting = Waiting { driver, order: order.clone(), sent: now.moment, until };
        self.0.insert(order.attempt, waiting);
        Effect::Peer { to: driver, message: Message::RunDevice(order) }
    }

    /// It is answered, or nobody wants the answer any more.
    pub fn forget(&mut self, attempt: AttemptId) {
        self.0.remove(&attempt);
    }

    /// Somebody wants a node off for good. A driver whose daemon was restarted knows only what it is asked again.
    pub fn stays_off(&mut self, target: &NodeName) {
        let about_it = self.0.values_mut().filter(|waiting| waiting.order.target == *target);
        about_it.for_each(|waiting| waiting.order.then_on = false);
    }

    /// A node belongs to the cluster no more: others are asked.
    pub fn node_gone(&mut self, node: NodeId) {
        self.0.retain(|_, waiting| waiting.driver != node);
    }

    /// Asks again who has not answered for long, with the time that is left.
    pub fn repeat(&mut self, now: Now, token: Token, todo: &mut Vec<Effect>) {
        self.0.retain(|_, waiting| now.moment < waiting.until);
        for waiting in self.0.values_mut() {
            if now.moment.since(waiting.sent) < RESEND_ORDER {
                continue;
            }
            waiting.sent = now.moment;
            let left = waiting.until.since(now.moment).as_millis();
            let mut order = waiting.order.clone();
            order.token = token;
            order.timeout_ms = u64::try_from(left).unwrap_or(u64::MAX);
            todo.push(Effect::Peer { to: waiting.driver, message: Message::RunDevice(order) });
        }
    }
}

/// The driver's side: what this node was asked in this life.
#[derive(Default)]
pub struct Driven {
    runs: BTreeMap<AttemptId, Run>,
    /// The same in the order in which something became of them, newest last. Their numbers say nothing of
    /// that: several count them.
    order: VecDeque<AttemptId>,
}

enum Run {
    /// It runs, for this node.
    For(NodeId, Box<DeviceOrder>),
    /// It has ended so.
    Ended(Reply),
    /// It was taken back: whoever still asks does it by a message that was under way for long.
    TakenBack,
}

impl Driven {
    /// Runs a device for a node, unless that was done before.
    pub fn take(&mut self, asker: NodeId, order: Box<DeviceOrder>, todo: &mut Vec<Effect>) {
        let attempt = order.attempt;
        match self.runs.get(&attempt) {
            None => {
                self.note(attempt, Run::For(asker, order.clone()));
                todo.push(Effect::RunDevice(order));
            }
            Some(Run::Ended(reply)) => {
                let message = Message::DeviceReplied { attempt, reply: reply.clone() };
                todo.push(Effect::Peer { to: asker, message });
            }
            Some(Run::For(..) | Run::TakenBack) => {}
        }
    }

    /// The answer is no longer wanted. What was asked is given back if it had begun.
    pub fn take_back(
        &mut self,
        attempt: AttemptId,
        todo: &mut Vec<Effect>,
    ) -> Option<Box<DeviceOrder>> {
        let known = self.runs.remove(&attempt);
        self.note(attempt, Run::TakenBack);
        todo.push(Effect::CancelDevice(attempt));
        match known {
            Some(Run::For(_, order)) => Some(order),
            Some(Run::Ended(_) | Run::TakenBack) | None => None,
        }
    }

    /// A device has answered: who wants to know it, and what was asked.
    pub fn ended(
        &mut self,
        attempt: AttemptId,
        reply: &Reply,
    ) -> Option<(NodeId, Box<DeviceOrder>)> {
        let Some(Run::For(asker, order)) = self.runs.get(&attempt) else { return None };
        let known = (*asker, order.clone());
        self.note(attempt, Run::Ended(reply.clone()));
        Some(known)
    }

    /// The orders to switch a host off that have no answer yet.
    pub fn shots(&self) -> impl Iterator<Item = &DeviceOrder> {
        self.runs.values().filter_map(|run| match run {
            Run::For(_, order) if order.action == rota_fencing::Action::Off => Some(&**order),
            Run::For(..) | Run::Ended(_) | Run::TakenBack => None,
        })
    }

    /// Somebody wants a node off for good: whoever is at it owes no "on" for it.
    pub fn stays_off(&mut self, target: &NodeName) {
        for run in self.runs.values_mut() {
            if let Run::For(_, order) = run
                && order.target == *target
            {
                order.then_on = false;
            }
        }
    }

    fn note(&mut self, attempt: AttemptId, run: Run) {
        self.runs.insert(attempt, run);
        self.order.retain(|known| *known != attempt);
        self.order.push_back(attempt);
        if self.order.len() > REMEMBERED_ATTEMPTS {
            self.forget_one();
        }
    }

    /// What has ended goes first: an answer to what was forgotten would be nobody's, and the device would be
    /// asked once more each time that somebody asks for it.
    fn forget_one(&mut self) {
        let is_over = |id: &AttemptId| !matches!(self.runs.get(id), Some(Run::For(..)));
        let oldest = self.order.iter().position(is_over).unwrap_or(0);
        if let Some(attempt) = self.order.remove(oldest) {
            self.runs.remove(&attempt);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rota_fencing::Action;

    fn order(attempt: u64) -> Box<DeviceOrder> {
        Box::new(DeviceOrder {
            attempt: AttemptId(attempt),
            token: Token::default(),
            device: "bmc".into(),
            agent: "fence_ipmilan".into(),
            params: Vec::new(),
            action: Action::Off,
            target: "n3".into(),
            plug: "n3".into(),
            timeout_ms: 1_000,
            then_on: true,
        })
    }

    /// A device that lets nodes in had failed for half an hour. Then a node was lost, and the answer of its
    /// device went nowhere.
    #[test]
    fn many_attempts_of_another_kind_do_not_cost_the_next_one_its_answer() {
        let mut driven = Driven::default();
        let (asker, no) = (NodeId(1), Reply::Refused { why: "no such disk".into() });
        for number in 0..=REMEMBERED_ATTEMPTS as u64 {
            let attempt = (1 << 62) | number;
            driven.take(asker, order(attempt), &mut Vec::new());
            assert!(driven.ended(AttemptId(attempt), &no).is_some());
        }
        let mut todo = Vec::new();
        driven.take(asker, order(7), &mut todo);
        driven.take(asker, order(7), &mut todo);
        assert_eq!(todo.len(), 1, "once");
        assert!(driven.ended(AttemptId(7), &no).is_some(), "somebody waits for it");
        assert_eq!(driven.runs.len(), REMEMBERED_ATTEMPTS);
    }
}
