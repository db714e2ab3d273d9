//! Holds a client's change until the agents of the running instances have validated its parameters.
//!
//! The calls go through the log like all others, so they reach remote nodes, and never overlap another action of their
//! instance. An agent that cannot validate, or does not answer in time, does not prevent the change.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rota_cib::change::sanitize_exit_reason;
use rota_cib::secret::redact_text;
use rota_execution::executor::action_request::{
    ActionRequest, ActionRequestId, FencingToken, RequestedAction,
};
use rota_execution::executor::{Report, is_validation};
use rota_scheduler::ValidationCalls;
use rota_types::{Moment, Term, strip_instance_suffix};

use crate::context::Context;
use crate::event::{RequestId, Submission};
use crate::limits::CLIENTS_MAX;
use crate::protocol::entry::Proposal;
use crate::protocol::entry::{DispatchRequest, Entry};
use crate::request_error::RequestError;

/// How long the agents may take once the cluster has accepted a call. It is below the time that a client waits.
const VERDICT_TIMEOUT: Duration = Duration::from_secs(20);

/// The changes that wait for their validation.
#[derive(Default)]
pub(crate) struct ParameterChecks {
    held: BTreeMap<RequestId, HeldChange>,
    calls_made: u64,
}

struct HeldChange {
    request: Submission,
    unanswered: BTreeSet<ActionRequestId>,
    /// None until a call is committed, so that a lack of quorum does not count as the agents' consent.
    deadline: Option<Moment>,
}

impl ParameterChecks {
    /// Requests the calls, and holds `request` until [`Self::take_validated`] returns it.
    pub fn hold(
        &mut self,
        id: RequestId,
        calls: ValidationCalls,
        request: Submission,
        cx: &mut Context,
    ) -> Result<(), RequestError> {
        let calls = calls.map_err(RequestError::WithheldSecret)?;
        if self.held.len() >= CLIENTS_MAX {
            return Err(RequestError::TooManyChanges);
        }
        let mut unanswered = BTreeSet::new();
        for (node, call) in calls.into_iter().filter(|(_, call)| is_validation(call)) {
            let Some(node) = cx.state.node_named(&node).map(|it| it.id) else { continue };
            let (id, task) = (self.next_call_id(cx), RequestedAction::Run(Box::new(call)));
            let action = ActionRequest {
                id,
                token: FencingToken::default(),
                task,
                post_notifications: None,
            };
            if let Some(dispatch) = DispatchRequest::parse(node, action, |_| None) {
                cx.propose(Entry::Validation(Box::new(dispatch)));
                unanswered.insert(id);
            }
        }
        self.held.insert(id, HeldChange { request, unanswered, deadline: None });
        Ok(())
    }

    /// No DC has term 0, and the random boot ID separates the nodes.
    fn next_call_id(&mut self, cx: &Context) -> ActionRequestId {
        self.calls_made += 1;
        let daemon = cx
            .config
            .incarnation
            .boot
            .0
            .wrapping_add(u64::from(cx.config.incarnation.start.0) << 32);
        ActionRequestId {
            term: Term(0),
            number: daemon.wrapping_add(self.calls_made) & (u64::MAX >> 1),
        }
    }

    /// Follows the calls through the log, and refuses a change at its first rejection.
    pub fn entry_applied(&mut self, proposal: &Proposal, is_accepted: bool, cx: &mut Context) {
        let (call, report) = match &proposal.entry {
            Entry::Validation(dispatch) => (dispatch.intent.payload.id, None),
            Entry::Report(report) => (report.order, Some(report)),
            _ => return,
        };
        let Some((&id, held)) = self.held.iter_mut().find(|(_, it)| it.unanswered.contains(&call))
        else {
            return;
        };
        held.deadline.get_or_insert(cx.now.moment + VERDICT_TIMEOUT);
        if let Some(error) = report.and_then(|it| rejection(it)) {
            self.held.remove(&id);
            cx.refuse(id, error);
        } else if report.is_some() || !is_accepted && !is_pending(call, proposal, cx) {
            held.unanswered.remove(&call);
        }
    }

    /// Drops the changes whose clients have gone.
    pub fn abandon(&mut self, requests: &[RequestId]) {
        self.held.retain(|id, _| !requests.contains(id));
    }

    /// The changes that no agent has rejected.
    pub fn take_validated(&mut self, now: Moment) -> Vec<(RequestId, Submission)> {
        let is_done =
            |it: &HeldChange| it.unanswered.is_empty() || it.deadline.is_some_and(|at| now >= at);
        let done: Vec<RequestId> =
            self.held.iter().filter(|(_, it)| is_done(it)).map(|(id, _)| *id).collect();
        done.into_iter().filter_map(|id| Some((id, self.held.remove(&id)?.request))).collect()
    }
}

/// Whether a call is queued, as it is if the log has merely refused a duplicate of its proposal.
fn is_pending(call: ActionRequestId, proposal: &Proposal, cx: &Context) -> bool {
    let Entry::Validation(dispatch) = &proposal.entry else { return false };
    let row = cx.state.instance_table().get(&dispatch.key);
    row.is_some_and(|row| row.intent(call.into()).is_some())
}

fn rejection(report: &Report) -> Option<RequestError> {
    let record = &report.result.as_ref().filter(|it| !it.code().is_success())?.record;
    // The agent's node has redacted this, but one of an earlier release overlooks the passwords in URLs.
    let reason = record.exit_reason.as_deref().filter(|it| !it.is_empty()).map(redact_text);
    Some(RequestError::ParametersRejected {
        resource: strip_instance_suffix(&report.instance).into(),
        node: report.node.clone(),
        reason: reason
            .as_deref()
            .map_or_else(|| format!("exit code {}", record.rc).into(), sanitize_exit_reason),
    })
}
