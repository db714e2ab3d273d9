//! Cluster activity: the DC's reports of pending actions to other members, and clients that wait for an idle cluster.

use rota_execution::executor::action_request::ActionRequestId;
use rota_types::NodeId;

use crate::context::Context;
use crate::controller::{Controller, Input};
use crate::event::{ClientReply, Now, Output, RequestId};
use crate::fencing::{self, Fencing};
use crate::limits::CLIENTS_MAX;
use crate::protocol::message::Message;
use crate::protocol::pending_actions::{ActivityPublisher, PendingActions, ReceivedActivity};
use crate::request_error::RequestError;
use crate::retries::Retry;
use crate::watchdogs::WatchdogExpiry;

/// The components whose pending work appears in an activity report.
pub(crate) struct Sources<'a> {
    pub controller: Option<&'a Controller>,
    pub fencing: &'a Fencing,
    pub expiry: &'a WatchdogExpiry,
}

/// The activity reports that this node sends as the DC, or receives from it.
#[derive(Default)]
pub(crate) struct ActivityReports {
    sender: ActivityPublisher,
    received: ReceivedActivity,
}

impl ActivityReports {
    pub fn receive(&mut self, report: PendingActions, now: Now) {
        self.received = ReceivedActivity::new(report, now.moment);
    }

    pub fn action_ended(&mut self, id: ActionRequestId) {
        self.received.remove_completed(id);
    }

    pub fn current(&self, sources: &Sources<'_>, cx: &Context) -> PendingActions {
        sources.build_report(&self.received, cx)
    }

    /// Sends the DC's report to the other members, if one is due.
    pub fn publish(&mut self, sources: &Sources<'_>, cx: &mut Context) {
        self.received.expire_if_stale(cx.now.moment);
        let Some(controller) = sources.controller else { return };
        let is_idle = controller.is_idle()
            && !controller.was_transition_rejected()
            && sources.fencing.is_idle();
        let build = || sources.build_report(&self.received, cx);
        let Some(report) = self.sender.next_report(cx.now.moment, is_idle, build) else { return };
        for &to in cx.state.view.members.keys().filter(|node| **node != cx.config.me) {
            cx.outputs.push(Output::Peer {
                to,
                message: Message::PendingActions(Box::new(report.clone())),
            });
        }
    }
}

impl Sources<'_> {
    fn build_report(&self, received: &ReceivedActivity, cx: &Context) -> PendingActions {
        let mut report = match self.controller {
            Some(controller) => {
                let jobs = self.fencing.jobs().map(|job| {
                    let mut pending = self
                        .expiry
                        .progress(&job, cx)
                        .unwrap_or_else(|| fencing::progress(job.target.clone(), &job.phase));
                    if let Some(cause) = self.fencing.cause(job.target) {
                        pending.phase = format!("{} (cause: {cause})", pending.phase).into();
                    }
                    pending
                });
                let fencing = jobs.chain(self.fencing.waiting_requests()).collect();
                PendingActions { fencing, ..controller.pending_actions(&cx.state) }
            }
            None => received.pending_actions().clone(),
        };
        report.fencing.extend(self.fencing.race_progress(&cx.state));
        report
    }
}

/// The local clients that wait until the cluster is idle, oldest first.
#[derive(Default)]
pub(crate) struct IdleWaiters(Vec<RequestId>);

impl IdleWaiters {
    /// Registers a waiting client and asks the DC to report when idle. If this node leads, returns that query instead.
    pub fn add(&mut self, request: RequestId, cx: &mut Context) -> Option<Input<'static>> {
        if self.0.len() >= CLIENTS_MAX {
            // Evict the oldest waiter, which is the most likely to have disconnected.
            cx.refuse(self.0.remove(0), RequestError::TooManyWaiters);
        }
        self.0.push(request);
        query_leader(request, cx.replica.leader()?, cx)
    }

    /// Sends all waiting clients' idle queries to `leader`. If that is this node, returns the queries instead.
    pub fn query_all(&self, leader: NodeId, cx: &mut Context) -> Vec<Input<'static>> {
        self.0.iter().filter_map(|request| query_leader(*request, leader, cx)).collect()
    }

    /// Periodically resends the idle queries to the leader, in case a message was lost.
    pub fn resend_queries(&self, cx: &mut Context) {
        if let Some(leader) =
            cx.replica.leader().filter(|it| *it != cx.config.me && !self.0.is_empty())
            && cx.claim_retry(Retry::IdleQuery)
        {
            self.query_all(leader, cx);
        }
    }

    /// Tells a client of `node` that the cluster is idle.
    pub fn notify(&mut self, node: NodeId, request: RequestId, cx: &mut Context) {
        if node != cx.config.me {
            cx.send(node, Message::IdleNow { question: request.0 });
        } else if let Some(position) = self.0.iter().position(|it| *it == request) {
            cx.reply(self.0.remove(position), ClientReply::Idle);
        }
    }
}

fn query_leader(request: RequestId, leader: NodeId, cx: &mut Context) -> Option<Input<'static>> {
    if leader == cx.config.me {
        return Some(Input::WaitForIdle { node: leader, request: request.0 });
    }
    cx.send(leader, Message::TellWhenIdle { question: request.0 });
    None
}
