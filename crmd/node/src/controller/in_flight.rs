//! Actions in flight from earlier transitions. They are tracked by request ID and never requested twice, and dependent
//! actions wait for them.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rota_ids::{NodeId, NodeName, Text, leaf};
use rota_transition::executor::{Burden, Input};
use rota_transition::{
    AbortReason, Action, ActionId, Carried, Executor, OpKey, Progress, ResourceOp, Task,
};

use crate::cib;
use crate::planner::{Expected, ExpectedEnd};
use crate::state::ClusterState;
use rota_executor::order::OrderTask;

use super::missed::Missed;
use super::throttle::{QuorumGuard, is_shot};
use super::{Controller, Desk, Given, Place};
use crate::planner::relations::Doing;

/// The unfinished part of a replaced transition.
pub(super) struct Remainder {
    transition: u64,
    /// Executes the remaining actions.
    pub executor: Executor,
    now: BTreeMap<ActionId, ActionId>,
    then: BTreeMap<ActionId, ActionId>,
}

impl Remainder {
    fn new(transition: u64, carried: Carried) -> Self {
        let then = carried.ids.iter().map(|(then, now)| (*now, *then)).collect();
        Self { transition, executor: carried.executor, now: carried.ids, then }
    }

    /// The number of its transition.
    pub fn transition(&self) -> u64 {
        self.transition
    }

    /// Whether it belongs to this transition.
    pub fn is_of(&self, transition: u64) -> bool {
        self.transition == transition
    }

    /// Maps an action ID of the original graph to the remainder.
    pub fn id_now(&self, then: ActionId) -> Option<ActionId> {
        self.now.get(&then).copied()
    }

    /// Maps an action ID of the remainder to the original graph.
    pub fn id_then(&self, now: ActionId) -> Option<ActionId> {
        self.then.get(&now).copied()
    }
}

/// Decides whether an action must wait for something outside its transition.
pub(super) struct Holds<'a> {
    controller: &'a Controller,
    state: &'a ClusterState,
    now: rota_ids::Moment,
    under_way: Vec<Doing>,
    missed: Missed<'a>,
    guard: RefCell<QuorumGuard>,
    held_by_brake: RefCell<BTreeSet<Text>>,
}

impl Holds<'_> {
    /// Whether this action must wait for now.
    pub fn hold(&self, action: &Action) -> bool {
        let controller = self.controller;
        match &action.task {
            Task::Resource(op) => {
                let Some(doing) = doing(action) else { return false };
                let relations = &controller.relations;
                if self.under_way.iter().any(|other| relations.must_wait(&doing, other)) {
                    return true;
                }
                if controller.must_defer(op, &doing.node, &self.under_way, self.state) {
                    return true;
                }
                let is_slowed = controller.throttle.must_wait(&op.key, &doing.node, self.now);
                let is_held = is_slowed || self.missed.waits_for(action).is_some();
                if is_held {
                    self.held_by_brake.borrow_mut().insert(op.key.resource.clone());
                }
                is_held
            }
            Task::ClearFailures { resource, .. }
            | Task::DeleteHistory { resource, .. }
            | Task::LiftShutdownLock { resource } => self.under_way.iter().any(|other| {
                other.resource == leaf(resource) && Some(&other.node) == action.node.as_ref()
            }),
            Task::Shutdown => {
                let member = action.node.as_ref().and_then(|n| self.state.node_named(n));
                controller.all_leave && member.is_none_or(|it| self.state.remote(it.id).is_none())
                    || member.is_some_and(|member| controller.is_busy(member.id, &member.name))
            }
            Task::Fence { target, .. } if is_shot(action) => {
                let must_wait = self.guard.borrow_mut().spares(target);
                if must_wait {
                    self.held_by_brake.borrow_mut().insert(target.0.clone());
                }
                must_wait
            }
            Task::Fence { .. }
            | Task::Pseudo { .. }
            | Task::Cancel { .. }
            | Task::Maintenance { .. } => false,
        }
    }

    /// The actions held until time passes or a node returns.
    pub fn held_by_brake(&self) -> BTreeSet<Text> {
        self.held_by_brake.borrow().clone()
    }
}

impl Controller {
    /// What the actions of `transition` must wait for: the remaining work of the first `older` remainders, requests
    /// without a transition, and the in-flight actions of later transitions. Later actions that have not begun wait for
    /// the older ones instead.
    pub(super) fn holds<'a>(
        &'a self,
        guard: QuorumGuard,
        older: usize,
        transition: u64,
        desk: &Desk<'a>,
    ) -> Holds<'a> {
        let mut under_way: Vec<Doing> = self
            .carried
            .iter()
            .take(older)
            .flat_map(|rest| rest.executor.under_way())
            .filter_map(doing)
            .collect();
        let is_beside = |given: &&Given| given.place.is_none_or(|at| at.transition > transition);
        let beside = self.given.values().filter(is_beside);
        under_way.extend(beside.filter_map(|given| doing_of(given, desk.state)));
        Holds {
            controller: self,
            state: desk.state,
            now: desk.now.moment,
            under_way,
            missed: self.missed(desk.state),
            guard: RefCell::new(guard),
            held_by_brake: RefCell::default(),
        }
    }

    /// The load of in-flight actions outside the current transition.
    pub(super) fn burden(&self, state: &ClusterState) -> Burden {
        let mut burden = Burden::default();
        let is_beside =
            |given: &&Given| given.place.is_none_or(|place| place.transition != self.transition);
        for given in self.given.values().filter(is_beside) {
            if let (OrderTask::Run(op), Some(name)) = (&given.order.task, state.name_of(given.node))
                && !op.is_delayed()
            {
                if matches!(op.operation.as_str(), "migrate_to" | "migrate_from") {
                    *burden.migrations.entry(name.clone()).or_default() += 1;
                }
                *burden.per_node.entry(name.clone()).or_default() += 1;
                burden.total += 1;
            }
        }
        burden
    }

    /// Retires the current transition, keeping the work that has begun.
    pub(super) fn put_aside(&mut self) {
        let Some(executor) = self.executor.take() else { return };
        // Any transition may adopt a probe.
        for given in self.given.values_mut() {
            let is_of_it = given.place.is_some_and(|place| place.transition == self.transition);
            if is_of_it && matches!(&given.order.task, OrderTask::Run(op) if is_probe(op)) {
                given.place = None;
            }
        }
        if let Some(carried) = executor.into_carried() {
            self.carried.push(Remainder::new(self.transition, carried));
        }
    }

    /// The executor of the current transition or of a remainder.
    pub(super) fn executor_of(&self, transition: u64) -> Option<&Executor> {
        if transition == self.transition {
            return self.executor.as_ref();
        }
        self.carried.iter().find(|rest| rest.is_of(transition)).map(|rest| &rest.executor)
    }

    /// Looks up an action by its executor's ID, and returns it with its place in the original transition.
    pub(super) fn action_in(&self, transition: u64, now: ActionId) -> Option<(Action, Place)> {
        let found = self.executor_of(transition)?.graph().action(now)?.clone();
        let rest = self.carried.iter().find(|rest| rest.is_of(transition));
        let action = rest.map_or(Some(now), |rest| rest.id_then(now))?;
        Some((found, Place { transition, action }))
    }

    pub(super) fn action_at(&self, place: Place) -> Option<Action> {
        let rest = self.carried.iter().find(|rest| rest.is_of(place.transition));
        let now = rest.map_or(Some(place.action), |rest| rest.id_now(place.action))?;
        self.executor_of(place.transition)?.graph().action(now).cloned()
    }

    /// Whether an action, given by its executor's ID, is in flight.
    pub(super) fn is_in_flight(&self, transition: u64, now: ActionId) -> bool {
        let progress = self.executor_of(transition).and_then(|executor| executor.progress(now));
        progress == Some(Progress::InFlight)
    }

    /// Withdraws announced actions that have not begun, after management settings have changed. A resource that was
    /// stopped now would stay stopped during maintenance.
    pub(super) fn hold_off(&mut self, desk: &mut Desk<'_>) {
        let now = &desk.state.cib;
        let Some(then) = self.made_of.as_ref().filter(|then| !Arc::ptr_eq(then, now)) else {
            return;
        };
        let Some(management_change) = cib::management_change(then, now) else { return };
        let rests = self.carried.iter_mut().map(|rest| &mut rest.executor);
        for executor in rests.chain(&mut self.executor) {
            executor.hold_off(&|one| {
                doing(one).is_some_and(|one| management_change.concerns(&one.resource))
            });
        }
        self.made_of = Some(Arc::clone(now));
        self.go_on(desk);
    }

    pub(super) fn let_go_of_what_ended(&mut self) {
        self.carried.retain(|rest| !rest.executor.is_finished());
    }

    /// The actions that are in flight or certain to run, with their expected results.
    pub(super) fn expected(&self, state: &ClusterState) -> Vec<Expected> {
        let executors = self.carried.iter().map(|rest| &rest.executor).chain(&self.executor);
        let overtaken = self.overtaken();
        let mut expected: Vec<Expected> = executors
            .flat_map(Executor::under_way)
            .filter_map(|action| match (&action.task, &action.node) {
                (Task::Resource(op), Some(node)) if op.interval == 0 => {
                    let is_it = |given: &&&Given| {
                        state.name_of(given.node) == Some(node)
                            && matches!(&given.order.task, OrderTask::Run(own) if own.key == op.key)
                    };
                    let order = overtaken.iter().find(is_it).map(|given| given.order.clone());
                    Some(Expected { order, ..expect(node, ExpectedEnd::Did(op.clone()), state) })
                }
                _ => None,
            })
            .collect();
        // A stop, even one that is only announced, ends a concurrent monitor. If the monitor counted, a restarting
        // resource would be considered running and stay stopped.
        let mut stops: BTreeSet<(NodeId, Text)> = self.given.values().filter_map(stopped).collect();
        stops.extend(expected.iter().filter_map(|one| match &one.what {
            ExpectedEnd::Did(op) if op.operation == "stop" => {
                Some((state.node_named(&one.node)?.id, op.key.resource.clone()))
            }
            _ => None,
        }));
        // Of several requests to start or cancel a recurring monitor, the latest counts.
        let mut repeated = BTreeMap::new();
        for given in self.given.values() {
            let Some(node) = state.name_of(given.node) else { continue };
            match &given.order.task {
                OrderTask::Run(op) if op.interval > 0 => {
                    let is_over = stops.contains(&(given.node, op.key.resource.clone()));
                    let what = match is_over {
                        true => ExpectedEnd::Ended(op.key.clone()),
                        false => ExpectedEnd::Did(op.clone()),
                    };
                    repeated.insert((node, op.key.to_string()), what);
                }
                OrderTask::Cancel { resource, operation, interval } => {
                    let key = OpKey {
                        resource: resource.clone(),
                        operation: operation.clone(),
                        interval: *interval,
                    };
                    repeated.insert((node, key.to_string()), ExpectedEnd::Ended(key));
                }
                OrderTask::Run(op) if given.place.is_none() => {
                    let what = ExpectedEnd::Did(op.clone());
                    let order = Some(given.order.clone());
                    expected.push(Expected { order, ..expect(node, what, state) });
                }
                OrderTask::Run(_) | OrderTask::Leave => {}
            }
        }
        expected.extend(repeated.into_iter().map(|((node, _), what)| expect(node, what, state)));
        expected
    }

    /// This DC's requests for resources that their node has stopped by itself after losing quorum. They preceded that
    /// stop unless the message was delayed, which the log will show.
    pub(super) fn overtaken(&self) -> Vec<&Given> {
        let own = self.given.values().filter(|given| given.order.id.is_own());
        let stops: BTreeSet<(NodeId, Text)> = own.filter_map(stopped).collect();
        let is_it = |given: &&Given| {
            matches!(&given.order.task, OrderTask::Run(op)
                if given.place.is_some() && stops.contains(&(given.node, op.key.resource.clone())))
        };
        self.given.values().filter(is_it).collect()
    }

    /// Lets the new transition adopt identical probes in flight instead of repeating them.
    pub(super) fn share_probes(&mut self, executor: &mut Executor, state: &ClusterState) {
        let mut nothing = Vec::new();
        let mut probes: BTreeMap<(Text, Option<NodeName>), ActionId> = BTreeMap::new();
        for action in executor.graph().actions.iter().take_while(|_| !self.given.is_empty()) {
            if let Task::Resource(op) = &action.task
                && is_probe(op)
                && action.inputs.is_empty()
            {
                probes.entry((op.resource.clone(), action.node.clone())).or_insert(action.id);
            }
        }
        for given in self.given.values_mut() {
            let OrderTask::Run(op) = &given.order.task else { continue };
            if !is_probe(op) {
                continue;
            }
            let name = state.name_of(given.node);
            let same = probes
                .get(&(op.resource.clone(), name.cloned()))
                .and_then(|id| executor.graph().action(*id));
            let same = same.filter(|action| cib::is_same_probe(&action.task, op));
            if let Some(action) = same.map(|action| action.id) {
                given.place = Some(Place { transition: self.transition, action });
                executor.step(Input::Adopt(action), &mut nothing);
            }
        }
    }

    /// Handles a lost node, which starts no more actions. If it `is_off`, none of its actions is in flight either.
    pub(super) fn lose(&mut self, node: &NodeName, is_off: bool, desk: &mut Desk<'_>) {
        let mut is_stale = false;
        for rest in &mut self.carried {
            // The current transition assumes that this work completes.
            is_stale |= rest.executor.lose(node, is_off).is_broken;
        }
        let present = self.executor.as_mut().map(|executor| executor.lose(node, is_off));
        if is_stale || present.is_some_and(|loss| loss.is_missed) {
            self.stale(AbortReason::Membership, desk);
        }
        self.go_on(desk);
    }

    /// Whether a node has outstanding results. It cannot leave yet, because a result may show an active resource.
    pub(super) fn is_busy(&self, node: NodeId, name: &NodeName) -> bool {
        let mut rest = self.carried.iter().map(|rest| &rest.executor);
        self.given.values().any(|given| given.node == node)
            || rest.any(|executor| executor.under_way().any(|a| a.performer() == Some(name)))
    }
}

/// Whether an operation is a one-time monitor.
pub(super) fn is_probe(op: &ResourceOp) -> bool {
    op.is_look() && op.interval == 0
}

fn expect(node: &NodeName, what: ExpectedEnd, state: &ClusterState) -> Expected {
    let is_there = state.node_named(node).is_some_and(|member| state.is_online(member.id));
    Expected { node: node.clone(), what, order: None, is_there }
}

pub(super) fn doing(action: &Action) -> Option<Doing> {
    match (&action.task, &action.node) {
        (Task::Resource(op), Some(node)) => Some(Doing::of(op, node)),
        _ => None,
    }
}

/// The node and resource of a stop request.
fn stopped(given: &Given) -> Option<(NodeId, Text)> {
    match &given.order.task {
        OrderTask::Run(op) if op.operation == "stop" => Some((given.node, op.key.resource.clone())),
        _ => None,
    }
}

pub(super) fn doing_of(given: &Given, state: &ClusterState) -> Option<Doing> {
    let OrderTask::Run(op) = &given.order.task else { return None };
    Some(Doing::of(op, state.name_of(given.node)?))
}
