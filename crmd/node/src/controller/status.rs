//! Status reports of the controller.

use std::collections::BTreeMap;

use rota_ids::{NodeName, Text};
use rota_transition::{AbortReason, Action, Executor, Graph};

use super::lost_dependencies::LostDependencies;
use super::requests::InFlightRequest;
use super::{Controller, Desk};
use crate::cib;
use crate::event::Effect;
use crate::event::logged::{Logged, PlanTold};
use crate::limits::PLAN_ACTIONS_TOLD;
use crate::protocol::doings::{Doings, Going};
use crate::protocol::message::Message;
use crate::state::ClusterState;

/// What the DC is waiting for. The released peer message and status report carry it as text.
#[derive(Debug, thiserror::Error)]
enum PendingWork {
    #[error("waiting for {node} to report its in-flight actions")]
    Handshake { node: NodeName },
    #[error("the scheduler is still computing a transition")]
    Scheduling,
    #[error("fencing of {target}")]
    Fencing { target: NodeName },
    #[error(
        "{key} (waiting: this action is ordered after a resource that ran on {node}, which is unreachable)"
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
    pub fn doings(&self, state: &ClusterState) -> Doings {
        let others = self
            .pending_work(state)
            .into_iter()
            .map(|(work, reason)| because(work.to_string(), reason))
            .collect();
        let orders = self.requests.iter().map(|request| going(request, state)).collect();
        Doings {
            orders,
            others,
            fencing: Vec::new(),
            refused: self.transitions.rejection_warning().cloned(),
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
            pending.push((PendingWork::Fencing { target: target.clone() }, reasons.of(action)));
        }
        let current = self.transitions.current_executor().into_iter().flat_map(Executor::waiting);
        let current = current.map(|action| (action, reasons.of(action)));
        // Reasons belong to the current transition, so an older action would get the wrong one.
        let older = self.transitions.remainders().flat_map(|(_, executor)| executor.waiting());
        let lost = LostDependencies::new(&self.health.lost, self.transitions.relations(), state);
        for (action, reason) in current.chain(older.map(|action| (action, None))) {
            let Some(key) = cib::action_key(action) else { continue };
            let work = match (lost.blocking_node(action), self.throttle.describe_delay(action)) {
                (Some(node), _) => PendingWork::AwaitsLostNode { key, node: node.clone() },
                (None, Some(delay)) => PendingWork::Throttled { key, delay },
                (None, None) => PendingWork::AwaitsActions { key },
            };
            pending.push((work, reason));
        }
        let refusals = self.dispatcher.refusals().filter(|_| !self.is_idle());
        pending.extend(refusals.map(|refusal| (PendingWork::NotAdmitted(refusal.clone()), None)));
        pending
    }

    /// Sends a non-empty transition to the members, for their histories.
    pub(super) fn broadcast_transition(
        &self,
        graph: &Graph,
        why: &AbortReason,
        desk: &mut Desk<'_>,
    ) {
        let known = |action: &Action| {
            Some((cib::action_key(action)?, self.transitions.reasons().of(action)))
        };
        let actions = graph.actions.iter().filter_map(known);
        let actions = actions.map(|(key, why)| (key, why.cloned())).take(PLAN_ACTIONS_TOLD);
        let plan = PlanTold {
            term: self.term,
            number: self.transition(),
            why: desk.state.describe_cause(why).into(),
            by_people: *why == AbortReason::Configuration,
            actions: actions.collect(),
        };
        let Some(dc) = desk.state.name_of(self.me).filter(|_| !plan.actions.is_empty()) else {
            return;
        };
        let others = desk.state.view.members.keys().filter(|node| **node != self.me);
        desk.todo.extend(others.map(|to| {
            let message = Message::Planned(Box::new(plan.clone()));
            Effect::Peer { to: *to, message }
        }));
        desk.todo.push(Effect::Log(Logged::Planned { dc: dc.clone(), plan: Box::new(plan) }));
    }

    /// Whether the current transition replaces one that the checker rejected.
    pub const fn was_refused(&self) -> bool {
        self.transitions.rejection_warning().is_some()
    }

    /// Why each stopped or blocked resource is in that state.
    pub fn stuck(&self) -> &BTreeMap<Text, Text> {
        self.transitions.reasons().stuck()
    }
}

fn going(request: &InFlightRequest, state: &ClusterState) -> Going {
    let name = state.name_of(request.node);
    let name = name.map_or_else(|| NodeName::from("a removed node"), Clone::clone);
    let key = format!("{} on {name}", cib::order_key(&request.order));
    let begun = crate::protocol::doings::begun(&request.order, request.node, &name);
    Going { order: request.order.id, what: because(key, request.why.as_ref()), begun }
}

fn because(what: String, why: Option<&Text>) -> Text {
    match why {
        Some(why) => format!("{what}: {why}").into(),
        None => what.into(),
    }
}
