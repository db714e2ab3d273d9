//! Status reports of the controller.

use std::collections::BTreeMap;

use rota_execution::transition::{AbortReason, Action, Executor, Graph};
use rota_types::{NodeName, Text};

use super::lost_dependencies::LostDependencies;
use super::requests::InFlightRequest;
use super::{Controller, DcContext};
use crate::cib;
use crate::event::Output;
use crate::event::observer::{ObserverEvent, TransitionSummary};
use crate::limits::SUMMARY_ACTIONS_MAX;
use crate::protocol::message::Message;
use crate::protocol::pending_actions::{PendingActionRequest, PendingActions};
use crate::state::ClusterState;

/// What the DC is waiting for. It is sent as text, which peers and the status report pass on unchanged.
#[derive(Debug, thiserror::Error)]
enum PendingWork {
    #[error("waiting for {node} to report its in-flight actions")]
    Handshake { node: NodeName },
    #[error("the scheduler is still computing a transition")]
    Scheduling,
    #[error("fencing of {target}")]
    Fencing { target: NodeName },
    #[error(
        "{key} (waiting: this action depends on {node} or on a resource that ran there, and that node is unreachable)"
    )]
    AwaitsLostNode { key: Text, node: NodeName },
    #[error("{key} ({delay})")]
    Throttled { key: Text, delay: String },
    #[error("{key} (waiting for other actions)")]
    AwaitsActions { key: Text },
    #[error("{0}")]
    NotAdmitted(Text),
}

impl Controller {
    /// The pending work, except for fencing, which the fencer reports.
    pub fn pending_actions(&self, state: &ClusterState) -> PendingActions {
        let others = self
            .pending_work(state)
            .into_iter()
            .map(|(work, reason)| append_reason(work.to_string(), reason))
            .collect();
        let requests =
            self.requests.iter().map(|request| describe_request(request, state)).collect();
        PendingActions {
            orders: requests,
            others,
            fencing: Vec::new(),
            refused: self
                .transitions
                .rejection_warning()
                .cloned()
                .or_else(|| self.refusals.warning()),
        }
    }

    /// The work that is not an action request in flight, each with the scheduler's reason.
    fn pending_work(&self, state: &ClusterState) -> Vec<(PendingWork, Option<&Text>)> {
        let (mut pending, reasons) = (Vec::new(), self.transitions.reasons());
        for node in self.handshake.unanswered_nodes() {
            let node = state.name_of(*node).cloned().unwrap_or_else(|| "".into());
            pending.push((PendingWork::Handshake { node }, None));
        }
        if self.scheduling.is_slow() {
            pending.push((PendingWork::Scheduling, None));
        }
        for (target, action) in self.transitions.fencing_in_flight() {
            pending.push((
                PendingWork::Fencing { target: target.clone() },
                reasons.for_action(action),
            ));
        }
        let current = self.transitions.current_executor().into_iter().flat_map(Executor::waiting);
        let current = current.map(|action| (action, reasons.for_action(action)));
        // Show no reason for actions of older transitions: only the current transition's reasons are kept.
        let older = self.transitions.unfinished().flat_map(|(_, executor)| executor.waiting());
        let lost = LostDependencies::new(&self.health, self.transitions.relations(), state);
        for (action, reason) in current.chain(older.map(|action| (action, None))) {
            let Some(key) = cib::action_key(action) else { continue };
            let work = match (lost.blocking_node(action), self.throttle.describe_delay(action)) {
                (Some(node), _) => PendingWork::AwaitsLostNode { key, node: node.clone() },
                (None, Some(delay)) => PendingWork::Throttled { key, delay },
                (None, None) => PendingWork::AwaitsActions { key },
            };
            pending.push((work, reason));
        }
        let refusals = self.refusals.messages().filter(|_| !self.is_idle());
        pending.extend(refusals.map(|refusal| (PendingWork::NotAdmitted(refusal.clone()), None)));
        pending
    }

    /// Sends a non-empty transition to the members, for their histories.
    pub(super) fn broadcast_transition(
        &self,
        graph: &Graph,
        reason: &AbortReason,
        context: &mut DcContext<'_>,
    ) {
        let known = |action: &Action| {
            Some((cib::action_key(action)?, self.transitions.reasons().for_action(action)))
        };
        let actions = cib::in_summary_order(graph).filter_map(known);
        let actions = actions.map(|(key, reason)| (key, reason.cloned())).take(SUMMARY_ACTIONS_MAX);
        let plan = TransitionSummary {
            term: self.term,
            number: self.transition_number(),
            why: context.state.describe_cause(reason).into(),
            by_config_change: *reason == AbortReason::Configuration,
            actions: actions.collect(),
        };
        let Some(dc) = context.state.name_of(self.local_node).filter(|_| !plan.actions.is_empty())
        else {
            return;
        };
        let others = context.state.view.members.keys().filter(|node| **node != self.local_node);
        context.outputs.extend(others.map(|to| {
            let message = Message::Planned(Box::new(plan.clone()));
            Output::Peer { to: *to, message }
        }));
        context
            .outputs
            .push(Output::Observe(ObserverEvent::Planned { dc: dc.clone(), plan: Box::new(plan) }));
    }

    /// Whether the current transition is a fallback for one that the transition checker rejected.
    pub const fn was_transition_rejected(&self) -> bool {
        self.transitions.rejection_warning().is_some()
    }

    /// Why each stopped or blocked resource is in that state.
    pub fn blocked_resources(&self) -> &BTreeMap<Text, Text> {
        self.transitions.reasons().blocked_resources()
    }
}

fn describe_request(request: &InFlightRequest, state: &ClusterState) -> PendingActionRequest {
    let name = state.name_of(request.node);
    let name = name.map_or_else(|| NodeName::from("a removed node"), Clone::clone);
    let key = format!("{} on {name}", cib::request_key(&request.message));
    let pending_record =
        crate::protocol::pending_actions::pending_operation(&request.message, request.node, &name);
    PendingActionRequest {
        order: request.message.id,
        what: append_reason(key, request.reason.as_ref()),
        pending_record,
    }
}

fn append_reason(description: String, reason: Option<&Text>) -> Text {
    match reason {
        Some(reason) => format!("{description}: {reason}").into(),
        None => description.into(),
    }
}
