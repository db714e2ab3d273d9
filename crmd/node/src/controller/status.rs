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

impl Controller {
    /// The pending work, except for fencing, which the fencer reports.
    pub fn doings(&self, state: &ClusterState) -> Doings {
        let mut others: Vec<Text> = Vec::new();
        for node in self.handshake.unanswered_nodes() {
            let name = state.name_of(*node).map_or_else(String::new, ToString::to_string);
            others.push(format!("waiting for {name} to report its in-flight actions").into());
        }
        if self.scheduling.is_slow() {
            others.push("the scheduler is still computing a transition".into());
        }
        for (target, action) in self.transitions.fencing_in_flight() {
            others.push(because(
                format!("fencing of {target}"),
                self.transitions.reasons().of(action),
            ));
        }
        let missed = LostDependencies::new(&self.health.lost, self.transitions.relations(), state);
        for action in self.transitions.current_executor().into_iter().flat_map(Executor::waiting) {
            others.extend(self.waiting(
                action,
                missed.blocking_node(action),
                self.transitions.reasons().of(action),
            ));
        }
        // Reasons belong to the current transition, so an older action would get the wrong one.
        for action in self.transitions.remainders().flat_map(|(_, executor)| executor.waiting()) {
            others.extend(self.waiting(action, missed.blocking_node(action), None));
        }
        others.extend(self.dispatcher.refusals().filter(|_| !self.is_idle()).cloned());
        let orders = self.requests.iter().map(|request| going(request, state)).collect();
        Doings {
            orders,
            others,
            fencing: Vec::new(),
            refused: self.transitions.rejection_warning().cloned(),
        }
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

    fn waiting(
        &self,
        action: &Action,
        missed: Option<&NodeName>,
        why: Option<&Text>,
    ) -> Option<Text> {
        let key = cib::action_key(action)?;
        let missed = missed.map(|node| {
            format!(
                "waiting: this action is ordered after a resource that ran on {node}, which is unreachable"
            )
        });
        let what = match missed.or_else(|| self.throttle.describe_delay(action)) {
            Some(brake) => format!("{key} ({brake})"),
            None => format!("{key} (waiting for other actions)"),
        };
        Some(because(what, why))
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
