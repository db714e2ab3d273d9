//! What passes between the DC and this node's executor outside the Raft log: the permission to shut down, and the actions
//! that this node has begun without quorum.

use rota_execution::executor::action_request::{
    ActionRequest, ActionRequestId, FencingToken, RequestedAction,
};
use rota_types::NodeId;

use super::Execution;
use crate::context::Context;
use crate::limits::REMEMBERED_REQUESTS;
use crate::log_event::LogEvent;
use crate::protocol::message::Message;
use crate::{cib, controller};

impl Execution {
    /// Returns whether a request that the DC has sent directly permits this node to shut down. One with an outdated token
    /// is refused.
    pub fn accept_shutdown(
        &mut self,
        from: NodeId,
        request: &ActionRequest,
        cx: &mut Context,
    ) -> bool {
        let newest = self.newest_token();
        // A node that is no member gets the requests for its earlier incarnation.
        if !cx.is_member() || request.task != RequestedAction::Leave {
            return false;
        }
        if request.token >= newest {
            self.raise_token(request.token);
            return true;
        }
        cx.log(LogEvent::Refused {
            key: cib::request_key(request),
            term: request.token.term,
            newest: newest.term,
        });
        if from != cx.config.me {
            cx.send(from, Message::OrderRefused { order: request.id, newest });
        }
        false
    }

    /// Records that the result of an action request was committed or rejected.
    pub fn result_committed(&mut self, id: ActionRequestId) {
        self.completed_requests.insert(id);
        if self.completed_requests.len() > REMEMBERED_REQUESTS {
            self.completed_requests.pop_first();
        }
    }

    pub fn has_committed_result(&self, id: ActionRequestId) -> bool {
        self.completed_requests.contains(&id)
    }

    /// Raises the fencing token when this incarnation joins, because older requests were meant for an earlier one.
    pub fn joined(&mut self, cx: &Context) {
        self.raise_token(cx.lowest_token());
    }

    /// Reports the in-flight actions to a new DC, which repeats its query until it is answered.
    pub fn answer_sync(&mut self, dc: NodeId, token: FencingToken, cx: &mut Context) {
        if !self.needs_reprobe() {
            self.raise_token(token);
            cx.send(dc, Message::Synced { term: token.term, in_flight: self.open_requests() });
        }
    }

    /// Reports the actions begun without quorum that are still in flight: a DC that has already queried this node
    /// would not learn of them otherwise. Returns the report unless another node leads.
    pub fn report_unrequested_actions(
        &self,
        cx: &mut Context,
    ) -> Option<controller::Input<'static>> {
        self.open_requests().iter().find(|request| request.id.is_local())?;
        let (from, term, in_flight) =
            (cx.config.me, self.newest_token().term, self.unlogged_actions());
        let Some(leader) = cx.replica.leader().filter(|leader| *leader != from) else {
            return Some(controller::Input::Synced { from, term, in_flight });
        };
        cx.send(leader, Message::Synced { term, in_flight });
        None
    }

    /// The in-flight actions for which the Raft log has neither a request nor a result.
    pub fn unlogged_actions(&self) -> Vec<ActionRequest> {
        self.open_requests().into_iter().filter(|it| !self.has_committed_result(it.id)).collect()
    }

    fn open_requests(&self) -> Vec<ActionRequest> {
        self.executor.unlogged_requests().cloned().collect()
    }
}
