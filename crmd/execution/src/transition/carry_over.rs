//! Completes started units of work (migrations, notified clone steps) after their transition is replaced.
//!
//! A carried-over action begins only if all of its inputs are complete or also carried over. Post notifications for an
//! attempted action are always sent, with the lists of the original transition.

use std::collections::{BTreeMap, BTreeSet};

use rota_types::OpKind;

use crate::transition::action::ActionState;
use crate::transition::executor::Executor;
use crate::transition::graph::{Action, ActionId, FenceAction, Graph, Task, UnitId, UnitPhase};

/// The actions that continue after their transition has been replaced.
#[derive(Clone, Debug)]
pub struct CarriedOverActions {
    /// The executor of the remaining actions.
    pub executor: Executor,
    /// Maps action ids in the original graph to ids in the remainder.
    pub ids: BTreeMap<ActionId, ActionId>,
}

impl Executor {
    /// For each action, whether it is in flight or will still run after an abort, assuming that the `awaited` actions
    /// succeed.
    pub(crate) fn continuing_actions(&self, awaited: &BTreeSet<ActionId>) -> Vec<bool> {
        let started = &self.started_units() | &self.units_done_by_fencing(awaited);
        let unit_of = |action: &Action| action.unit.map(|member| member.unit);
        let mut carried: Vec<bool> = self
            .graph
            .actions
            .iter()
            .map(|action| match self.states[action.id.index()] {
                _ if awaited.contains(&action.id) => true,
                ActionState::InFlight => is_carried_in_flight(action),
                ActionState::Waiting { .. } | ActionState::Ready => {
                    unit_of(action).is_some_and(|unit| started.contains(&unit))
                }
                ActionState::Done
                | ActionState::Failed
                | ActionState::WrittenOff
                | ActionState::Dropped => false,
            })
            .collect();
        let failed = self.failed_units();
        loop {
            let live_units = self.units_needing_notify(&carried);
            let loses = |action: &&Action| {
                carried[action.id.index()]
                    && self.states[action.id.index()] != ActionState::InFlight
                    && !awaited.contains(&action.id)
                    && !self.survives_abort(action, &carried, &live_units, &failed)
            };
            let lost: Vec<usize> =
                self.graph.actions.iter().filter(loses).map(|a| a.id.index()).collect();
            if lost.is_empty() {
                return carried;
            }
            for index in lost {
                carried[index] = false;
            }
        }
    }

    /// The in-flight fencing actions, and the pseudo-actions outside units of work that complete with them.
    ///
    /// An aborted transition waits for these actions until it is replaced. A transition computed after fencing is
    /// confirmed lacks the fencing and its notifications, which would thus be lost. An earlier one contains both.
    pub(crate) fn awaiting_fencing(&self) -> BTreeSet<ActionId> {
        let is_pseudo = |action: &Action| {
            matches!(action.task, Task::Pseudo { .. })
                && action.unit.is_none()
                && !self.states[action.id.index()].is_final()
        };
        let is_first = |action: &&Action| match (&action.task, self.states[action.id.index()]) {
            (Task::Fence { action, .. }, ActionState::InFlight) => *action != FenceAction::On,
            (_, progress) => progress == ActionState::Ready && is_pseudo(action),
        };
        let mut next: Vec<&Action> = self.graph.actions.iter().filter(is_first).collect();
        let mut awaited = BTreeSet::new();
        while let Some(action) = next.pop() {
            if !awaited.insert(action.id) {
                continue;
            }
            let will_complete =
                |input: &ActionId| awaited.contains(input) || self.is_complete(*input);
            let successors = self.successors[action.id.index()].iter();
            let successors = successors.map(|id| &self.graph.actions[id.index()]);
            next.extend(successors.filter(|successor| {
                is_pseudo(successor) && successor.inputs.iter().all(will_complete)
            }));
        }
        awaited
    }

    fn is_complete(&self, id: ActionId) -> bool {
        self.states[id.index()].is_complete(self.graph.actions[id.index()].can_fail)
    }

    /// Whether an undispatched action still runs after an abort, given the other actions that are carried over.
    fn survives_abort(
        &self,
        action: &Action,
        carried: &[bool],
        live_units: &BTreeSet<UnitId>,
        failed: &BTreeSet<UnitId>,
    ) -> bool {
        let Some(member) = action.unit else { return false };
        let is_alive = live_units.contains(&member.unit);
        match member.part {
            UnitPhase::After => is_alive,
            UnitPhase::Before | UnitPhase::Main => {
                is_alive
                    && action.inputs.iter().all(|input| {
                        let before = &self.graph.actions[input.index()];
                        // Completed post notifications do not make a failed step successful.
                        let ends_a_failure = before.unit.is_some_and(|member| {
                            member.part == UnitPhase::After && failed.contains(&member.unit)
                        });
                        (carried[input.index()] || self.is_complete(*input)) && !ends_a_failure
                    })
            }
        }
    }

    /// The units of work in which a main action has failed that was not allowed to fail.
    fn failed_units(&self) -> BTreeSet<UnitId> {
        let has_failed = |action: &&Action| {
            self.states[action.id.index()] == ActionState::Failed && !action.can_fail
        };
        let members = self.graph.actions.iter().filter(has_failed).filter_map(|action| action.unit);
        members.filter(|member| member.part == UnitPhase::Main).map(|member| member.unit).collect()
    }

    /// The units of work in which a resource action has been dispatched.
    fn started_units(&self) -> BTreeSet<UnitId> {
        let has_begun = |action: &&Action| {
            matches!(action.task, Task::Resource(_))
                && !self.skipped.contains(&action.id)
                && matches!(
                    self.states[action.id.index()],
                    ActionState::InFlight
                        | ActionState::Done
                        | ActionState::Failed
                        | ActionState::WrittenOff
                )
        };
        let actions = self.graph.actions.iter().filter(has_begun);
        actions.filter_map(|action| Some(action.unit?.unit)).collect()
    }

    /// The units of work whose main actions are all implied by fencing. The next transition would find nothing on the
    /// fenced node, and would send no notifications.
    fn units_done_by_fencing(&self, awaited: &BTreeSet<ActionId>) -> BTreeSet<UnitId> {
        let is_fenced = |id: &ActionId| {
            let fences = matches!(self.graph.actions[id.index()].task, Task::Fence { .. });
            self.is_confirmed_fencing(*id) || (fences && awaited.contains(id))
        };
        let (mut done, mut open) = (BTreeSet::new(), BTreeSet::new());
        for action in &self.graph.actions {
            let Some(member) = action.unit else { continue };
            if member.part == UnitPhase::Main && matches!(action.task, Task::Resource(_)) {
                open.insert(member.unit);
            } else if action.inputs.iter().any(is_fenced) {
                done.insert(member.unit);
            }
        }
        &done - &open
    }

    /// Whether an action is a confirmed fencing.
    fn is_confirmed_fencing(&self, id: ActionId) -> bool {
        matches!(self.graph.actions[id.index()].task, Task::Fence { .. })
            && self.states[id.index()] == ActionState::Done
    }

    /// The units of work with a finished or carried-over main action that requires notifications.
    fn units_needing_notify(&self, carried: &[bool]) -> BTreeSet<UnitId> {
        let counts = |action: &&Action| {
            let index = action.id.index();
            let was_tried = self.states[index] == ActionState::Failed
                && matches!(&action.task, Task::Resource(op) if notifies_after_failure(&op.operation));
            action.unit.is_some_and(|member| member.part == UnitPhase::Main)
                && (carried[index] || self.states[index] == ActionState::Done || was_tried)
        };
        let actions = self.graph.actions.iter().filter(counts);
        actions.filter_map(|action| Some(action.unit?.unit)).collect()
    }

    /// The resource actions that are in flight or will still run after an abort.
    pub fn continuing_operations(&self) -> impl Iterator<Item = &Action> {
        let carried = self.continuing_actions(&BTreeSet::new());
        let continues = move |action: &&Action| {
            carried[action.id.index()] && matches!(action.task, Task::Resource(_))
        };
        self.graph.actions.iter().filter(continues)
    }

    /// Extracts the actions that continue after the transition is replaced, if any, and drops the rest of the graph.
    pub fn into_remainder(mut self) -> Option<CarriedOverActions> {
        // Do not call `step`: the effects that it returns would be lost.
        self.drain_except(&BTreeSet::new());
        let carried = self.continuing_actions(&BTreeSet::new());
        if !carried.contains(&true) {
            return None;
        }
        let units: BTreeSet<UnitId> = self
            .graph
            .actions
            .iter()
            .filter(|action| carried[action.id.index()])
            .filter_map(|action| Some(action.unit?.unit))
            .collect();
        let is_kept = |action: &Action| {
            let is_in_kept_unit = action.unit.is_some_and(|member| units.contains(&member.unit));
            // Keep confirmed fencing, or a unit that it completed would appear not to have begun and would lose its
            // notifications.
            carried[action.id.index()]
                || self.is_confirmed_fencing(action.id)
                || (is_in_kept_unit && self.states[action.id.index()] != ActionState::Dropped)
        };
        let kept: Vec<usize> =
            self.graph.actions.iter().filter(|a| is_kept(a)).map(|a| a.id.index()).collect();
        let ids: BTreeMap<ActionId, ActionId> = (0..)
            .map(ActionId)
            .zip(&kept)
            .map(|(new, old)| (self.graph.actions[*old].id, new))
            .collect();
        Some(self.restrict_to(&kept, ids))
    }

    /// Restricts the executor to the `kept` actions and renumbers them.
    fn restrict_to(self, kept: &[usize], ids: BTreeMap<ActionId, ActionId>) -> CarriedOverActions {
        let mut graph =
            Graph { actions: Vec::with_capacity(kept.len()), ..self.graph.clone_without_actions() };
        for &index in kept {
            let mut action = self.graph.actions[index].clone();
            action.inputs.retain(|input| ids.contains_key(input));
            for input in &mut action.inputs {
                *input = ids[input];
            }
            action.id = ids[&action.id];
            graph.actions.push(action);
        }
        let progress = kept.iter().map(|&index| self.states[index]).collect();
        CarriedOverActions { executor: self.resume_draining(graph, progress), ids }
    }
}

/// Whether post notifications are sent even if this operation fails.
///
/// Pacemaker 2.1.5 always sends them, and agents rely on it: the demote of a crashed MariaDB primary fails, and its
/// post notification makes the replicas apply their backlog and stop replicating. A failed stop is announced only after
/// fencing, because the instance may still run.
pub fn notifies_after_failure(operation: &str) -> bool {
    matches!(OpKind::from_name(operation), OpKind::Start | OpKind::Promote | OpKind::Demote)
}

/// Whether an in-flight action stays with its aborted transition. A probe does not: the next transition may adopt it.
fn is_carried_in_flight(action: &Action) -> bool {
    match &action.task {
        Task::Resource(op) => !(op.is_monitor() && op.interval == 0),
        Task::Cancel { .. } => true,
        _ => false,
    }
}
