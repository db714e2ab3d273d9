//! Status reports of the controller.

use std::collections::BTreeMap;

use rota_ids::{NodeName, Text};
use rota_transition::{AbortReason, Action, Executor, Graph};

use crate::cib;
use crate::event::Effect;
use crate::event::logged::{Logged, PlanTold};
use crate::limits::PLAN_ACTIONS_TOLD;
use crate::protocol::doings::{Doings, Going};
use crate::protocol::message::Message;
use crate::state::ClusterState;

use super::{Controller, Desk, Given};

impl Controller {
    /// The pending work, except for fencing, which the fencer reports.
    pub fn doings(&self, state: &ClusterState) -> Doings {
        let mut others: Vec<Text> = Vec::new();
        for node in &self.sync.waiting {
            let name = state.name_of(*node).map_or_else(String::new, ToString::to_string);
            others.push(format!("waiting for {name} to report its in-flight actions").into());
        }
        if self.planning.as_ref().is_some_and(|planning| planning.is_slow()) {
            others.push("the scheduler is still computing a transition".into());
        }
        for (target, action) in self.fencing_in_flight() {
            others.push(because(format!("fencing of {target}"), self.reasons.of(action)));
        }
        let missed = self.missed(state);
        for action in self.executor.iter().flat_map(Executor::waiting) {
            others.extend(self.waiting(action, missed.waits_for(action), self.reasons.of(action)));
        }
        // Reasons belong to the current transition, so an older action would get the wrong one.
        for action in self.carried.iter().flat_map(|rest| rest.executor.waiting()) {
            others.extend(self.waiting(action, missed.waits_for(action), None));
        }
        others.extend(self.dispatcher.refusals().filter(|_| !self.is_idle()).cloned());
        let orders = self.given.values().map(|given| going(given, state)).collect();
        Doings { orders, others, fencing: Vec::new(), refused: self.refused.clone() }
    }

    /// Sends a non-empty transition to the members, for their histories.
    pub(super) fn tell_plan(&self, graph: &Graph, why: &AbortReason, desk: &mut Desk<'_>) {
        let known = |action: &Action| Some((cib::action_key(action)?, self.reasons.of(action)));
        let actions = graph.actions.iter().filter_map(known);
        let actions = actions.map(|(key, why)| (key, why.cloned())).take(PLAN_ACTIONS_TOLD);
        let plan = PlanTold {
            term: self.term,
            number: self.transition,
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
        let what = match missed.or_else(|| self.throttle.why_held(action)) {
            Some(brake) => format!("{key} ({brake})"),
            None => format!("{key} (waiting for other actions)"),
        };
        Some(because(what, why))
    }

    /// Whether the current transition replaces one that the checker rejected.
    pub const fn was_refused(&self) -> bool {
        self.refused.is_some()
    }

    /// Why each stopped or blocked resource is in that state.
    pub fn stuck(&self) -> &BTreeMap<Text, Text> {
        self.reasons.stuck()
    }
}

fn going(given: &Given, state: &ClusterState) -> Going {
    let name = state.name_of(given.node);
    let name = name.map_or_else(|| NodeName::from("a removed node"), Clone::clone);
    let key = format!("{} on {name}", cib::order_key(&given.order));
    let begun = crate::protocol::doings::begun(&given.order, given.node, &name);
    Going { order: given.order.id, what: because(key, given.why.as_ref()), begun }
}

fn because(what: String, why: Option<&Text>) -> Text {
    match why {
        Some(why) => format!("{what}: {why}").into(),
        None => what.into(),
    }
}
