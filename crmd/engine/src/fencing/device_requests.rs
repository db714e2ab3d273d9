//! Fence device requests from the DC to the executing node. They are resent until answered, executed once, and answered
//! each time.
//!
//! Without resending, a lost message or a daemon restart would delay recovery by the device's whole timeout.

use std::collections::{BTreeMap, VecDeque};

use rota_fencing::{AttemptId, Reply};
use rota_types::{Moment, NodeId, NodeName};

use crate::event::{Now, Output};
use crate::limits::{REMEMBERED_ATTEMPTS, RESEND_ACTION_REQUEST};
use crate::protocol::message::{FenceDeviceRequest, Message};
use rota_execution::executor::action_request::FencingToken;

/// The fence device requests that the DC has sent to peers and that have no reply yet.
#[derive(Default)]
pub struct OutgoingRequests(BTreeMap<AttemptId, PendingRequest>);

struct PendingRequest {
    executor: NodeId,
    request: Box<FenceDeviceRequest>,
    sent_at: Moment,
    /// The deadline for the reply.
    deadline: Moment,
}

impl OutgoingRequests {
    /// Sends a request.
    pub fn send(&mut self, now: Now, executor: NodeId, request: Box<FenceDeviceRequest>) -> Output {
        let deadline = now.moment + std::time::Duration::from_millis(request.timeout_ms);
        let pending =
            PendingRequest { executor, request: request.clone(), sent_at: now.moment, deadline };
        self.0.insert(request.attempt, pending);
        Output::Peer { to: executor, message: Message::RunDevice(request) }
    }

    /// Drops a request that was answered or cancelled.
    pub fn remove(&mut self, attempt: AttemptId) {
        self.0.remove(&attempt);
    }

    /// Removes the follow-up power-on from a target's pending requests, since a restarted peer obeys what is resent.
    pub fn cancel_power_on(&mut self, target: &NodeName) {
        let matching = self.0.values_mut().filter(|pending| pending.request.target == *target);
        matching.for_each(|pending| pending.request.then_on = false);
    }

    /// Drops the requests to a node that has left the membership.
    pub fn node_gone(&mut self, node: NodeId) {
        self.0.retain(|_, pending| pending.executor != node);
    }

    /// Resends overdue requests with their remaining timeout.
    pub fn resend_overdue(&mut self, now: Now, token: FencingToken, outputs: &mut Vec<Output>) {
        self.0.retain(|_, pending| now.moment < pending.deadline);
        for pending in self.0.values_mut() {
            if now.moment.since(pending.sent_at) < RESEND_ACTION_REQUEST {
                continue;
            }
            pending.sent_at = now.moment;
            let left = pending.deadline.since(now.moment).as_millis();
            let mut request = pending.request.clone();
            request.token = token;
            request.timeout_ms = u64::try_from(left).unwrap_or(u64::MAX);
            outputs
                .push(Output::Peer { to: pending.executor, message: Message::RunDevice(request) });
        }
    }
}

/// The fence device requests that this daemon has received, tracked so that each is executed only once.
#[derive(Default)]
pub struct LocalDeviceRuns {
    runs: BTreeMap<AttemptId, DeviceRun>,
    /// The attempts by time of last change, newest last. Their IDs come from several counters and give no order.
    eviction_order: VecDeque<AttemptId>,
}

enum DeviceRun {
    /// The device action is running on behalf of the given node.
    Running(NodeId, Box<FenceDeviceRequest>),
    /// The device action has ended with the given reply.
    Ended(Reply),
    /// The device action was cancelled. Any further request with its id is a delayed duplicate.
    Cancelled,
}

impl LocalDeviceRuns {
    /// Executes a request, unless it is a duplicate.
    pub fn start(
        &mut self,
        requester: NodeId,
        request: Box<FenceDeviceRequest>,
        outputs: &mut Vec<Output>,
    ) {
        let attempt = request.attempt;
        match self.runs.get(&attempt) {
            None => {
                self.set_run(attempt, DeviceRun::Running(requester, request.clone()));
                outputs.push(Output::RunDevice(request));
            }
            Some(DeviceRun::Ended(reply)) => {
                let message = Message::DeviceReplied { attempt, reply: reply.clone() };
                outputs.push(Output::Peer { to: requester, message });
            }
            Some(DeviceRun::Running(..) | DeviceRun::Cancelled) => {}
        }
    }

    /// Cancels an attempt. Returns its request if it was running.
    pub fn cancel(
        &mut self,
        attempt: AttemptId,
        outputs: &mut Vec<Output>,
    ) -> Option<Box<FenceDeviceRequest>> {
        let known = self.runs.remove(&attempt);
        self.set_run(attempt, DeviceRun::Cancelled);
        outputs.push(Output::CancelDevice(attempt));
        match known {
            Some(DeviceRun::Running(_, request)) => Some(request),
            Some(DeviceRun::Ended(_) | DeviceRun::Cancelled) | None => None,
        }
    }

    /// Records a device's reply. Returns the requester and the request.
    pub fn record_reply(
        &mut self,
        attempt: AttemptId,
        reply: &Reply,
    ) -> Option<(NodeId, Box<FenceDeviceRequest>)> {
        let Some(DeviceRun::Running(requester, request)) = self.runs.get(&attempt) else {
            return None;
        };
        let known = (*requester, request.clone());
        self.set_run(attempt, DeviceRun::Ended(reply.clone()));
        Some(known)
    }

    /// The power-off requests in progress.
    pub fn running_power_offs(&self) -> impl Iterator<Item = &FenceDeviceRequest> {
        self.runs.values().filter_map(|run| match run {
            DeviceRun::Running(_, request) if request.action == rota_fencing::Action::Off => {
                Some(&**request)
            }
            DeviceRun::Running(..) | DeviceRun::Ended(_) | DeviceRun::Cancelled => None,
        })
    }

    /// Cancels the follow-up power-on of all running power-off requests for `target`.
    pub fn cancel_power_on(&mut self, target: &NodeName) {
        for run in self.runs.values_mut() {
            if let DeviceRun::Running(_, request) = run
                && request.target == *target
            {
                request.then_on = false;
            }
        }
    }

    fn set_run(&mut self, attempt: AttemptId, run: DeviceRun) {
        self.runs.insert(attempt, run);
        self.eviction_order.retain(|known| *known != attempt);
        self.eviction_order.push_back(attempt);
        if self.eviction_order.len() > REMEMBERED_ATTEMPTS {
            self.evict_oldest();
        }
    }

    /// Evicts a finished attempt if there is one. Evicting a running one would lose its reply, and each resent request
    /// would run the device again.
    fn evict_oldest(&mut self) {
        let is_over = |id: &AttemptId| !matches!(self.runs.get(id), Some(DeviceRun::Running(..)));
        let oldest = self.eviction_order.iter().position(is_over).unwrap_or(0);
        if let Some(attempt) = self.eviction_order.remove(oldest) {
            self.runs.remove(&attempt);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rota_fencing::Action;

    fn order(attempt: u64) -> Box<FenceDeviceRequest> {
        Box::new(FenceDeviceRequest {
            attempt: AttemptId(attempt),
            token: FencingToken::default(),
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
        let mut driven = LocalDeviceRuns::default();
        let (requester, no) = (NodeId(1), Reply::Refused { why: "no such disk".into() });
        for number in 0..=REMEMBERED_ATTEMPTS as u64 {
            let attempt = (1 << 62) | number;
            driven.start(requester, order(attempt), &mut Vec::new());
            assert!(driven.record_reply(AttemptId(attempt), &no).is_some());
        }
        let mut outputs = Vec::new();
        driven.start(requester, order(7), &mut outputs);
        driven.start(requester, order(7), &mut outputs);
        assert_eq!(outputs.len(), 1, "once");
        assert!(driven.record_reply(AttemptId(7), &no).is_some(), "somebody waits for it");
        assert_eq!(driven.runs.len(), REMEMBERED_ATTEMPTS);
    }
}
