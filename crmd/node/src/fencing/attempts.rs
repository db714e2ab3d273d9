//! Fence device requests from the DC to the executing node. They are resent until answered, executed once, and answered
//! each time.
//!
//! A lost message or a restarted daemon would otherwise delay recovery by the device's whole timeout.

use std::collections::{BTreeMap, VecDeque};

use rota_fencing::{AttemptId, Reply};
use rota_ids::{Moment, NodeId, NodeName};

use crate::event::{Effect, Now};
use crate::limits::{REMEMBERED_ATTEMPTS, RESEND_ORDER};
use crate::protocol::message::{DeviceOrder, Message};
use rota_executor::order::Token;

/// The DC's unanswered requests.
#[derive(Default)]
pub struct Asked(BTreeMap<AttemptId, Waiting>);

struct Waiting {
    driver: NodeId,
    order: Box<DeviceOrder>,
    sent: Moment,
    /// The deadline for the reply.
    until: Moment,
}

impl Asked {
    /// Sends a request.
    pub fn ask(&mut self, now: Now, driver: NodeId, order: Box<DeviceOrder>) -> Effect {
        let until = now.moment + std::time::Duration::from_millis(order.timeout_ms);
        let waiting = Waiting { driver, order: order.clone(), sent: now.moment, until };
        self.0.insert(order.attempt, waiting);
        Effect::Peer { to: driver, message: Message::RunDevice(order) }
    }

    /// Drops a request that was answered or cancelled.
    pub fn forget(&mut self, attempt: AttemptId) {
        self.0.remove(&attempt);
    }

    /// Removes the power-on from the requests for a target, because a restarted executor knows only what is resent.
    pub fn stays_off(&mut self, target: &NodeName) {
        let about_it = self.0.values_mut().filter(|waiting| waiting.order.target == *target);
        about_it.for_each(|waiting| waiting.order.then_on = false);
    }

    /// Drops the requests to a node that has left the membership.
    pub fn node_gone(&mut self, node: NodeId) {
        self.0.retain(|_, waiting| waiting.driver != node);
    }

    /// Resends overdue requests with their remaining timeout.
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

/// The requests that this incarnation has received.
#[derive(Default)]
pub struct Driven {
    runs: BTreeMap<AttemptId, Run>,
    /// The attempts by time of last change, newest last. Their IDs come from several counters and give no order.
    order: VecDeque<AttemptId>,
}

enum Run {
    /// Running for this requester.
    For(NodeId, Box<DeviceOrder>),
    /// Ended with this reply.
    Ended(Reply),
    /// Cancelled. Any further request is a delayed message.
    TakenBack,
}

impl Driven {
    /// Executes a request, unless it is a duplicate.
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

    /// Cancels an attempt. Returns its request if it was running.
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

    /// Records a device's reply. Returns the requester and the request.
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

    /// The power-off requests in progress.
    pub fn shots(&self) -> impl Iterator<Item = &DeviceOrder> {
        self.runs.values().filter_map(|run| match run {
            Run::For(_, order) if order.action == rota_fencing::Action::Off => Some(&**order),
            Run::For(..) | Run::Ended(_) | Run::TakenBack => None,
        })
    }

    /// Removes the power-on from the running requests for a target.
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

    /// Evicts a finished attempt if there is one. Evicting a running one would lose its reply, and each resent request
    /// would run the device again.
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

    /// An unfencing device that keeps failing fills the table with attempts that have higher IDs.
    #[test]
    fn many_unfencing_attempts_do_not_evict_a_running_fencing_attempt() {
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
