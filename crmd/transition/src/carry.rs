//! Carries units of work that have begun over to completion when a transition is replaced.
//!
//! A carried action begins only if all of its inputs are complete or also carried. Post notifications for an attempted
//! action are always sent, with the lists of the original transition.

use std::collections::{BTreeMap, BTreeSet};

use rota_ids::OpKind;

use crate::action::Progress;
use crate::executor::Executor;
use crate::graph::{Action, ActionId, FenceAction, Graph, Part, Task, UnitId};

/// The remainder of a replaced transition.
#[derive(Clone, Debug)]
pub struct Carried {
    /// The executor of the remaining actions.
    pub executor: Executor,
    /// Maps action ids in the original graph to ids in the remainder.
    pub ids: BTreeMap<ActionId, ActionId>,
}

impl Executor {
    /// For each action, whether it is in flight or will still run after an abort, assuming that the `awaited` actions
    /// succeed.
    pub(crate) fn carried(&self, awaited: &BTreeSet<ActionId>) -> Vec<bool> {
        let begun = &self.begun_units() | &self.units_done_by_fencing(awaited);
        let unit_of = |action: &Action| action.unit.map(|place| place.unit);
        let mut carried: Vec<bool> = self
            .graph
            .actions
            .iter()
            .map(|action| match self.progress[action.id.index()] {
                _ if awaited.contains(&action.id) => true,
                Progress::InFlight => is_work(action),
                Progress::Waiting { .. } | Progress::Ready => {
                    unit_of(action).is_some_and(|unit| begun.contains(&unit))
                }
                Progress::Done | Progress::Failed | Progress::WrittenOff | Progress::Dropped => {
                    false
                }
            })
            .collect();
        let failed = self.failed_units();
        loop {
            let alive = self.units_with_something_done(&carried);
            let loses = |action: &&Action| {
                carried[action.id.index()]
                    && self.progress[action.id.index()] != Progress::InFlight
                    && !awaited.contains(&action.id)
                    && !self.stays(action, &carried, &alive, &failed)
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

    /// The in-flight fencing actions, and the pseudo-actions outside units that complete with them.
    ///
    /// An aborted transition waits for these until it is replaced. A transition computed before the confirmation
    /// contains the fencing and its notifications again. One computed after it has neither, so the notifications would
    /// be lost.
    pub(crate) fn awaiting_proof(&self) -> BTreeSet<ActionId> {
        let is_point = |action: &Action| {
            matches!(action.task, Task::Pseudo { .. })
                && action.unit.is_none()
                && !self.progress[action.id.index()].is_over()
        };
        let is_first = |action: &&Action| match (&action.task, self.progress[action.id.index()]) {
            (Task::Fence { action, .. }, Progress::InFlight) => *action != FenceAction::On,
            (_, progress) => progress == Progress::Ready && is_point(action),
        };
        let mut next: Vec<&Action> = self.graph.actions.iter().filter(is_first).collect();
        let mut awaited = BTreeSet::new();
        while let Some(action) = next.pop() {
            if !awaited.insert(action.id) {
                continue;
            }
            let is_sure = |input: &ActionId| awaited.contains(input) || self.is_complete(*input);
            let behind = self.outputs[action.id.index()].iter();
            let behind = behind.map(|id| &self.graph.actions[id.index()]);
            next.extend(behind.filter(|one| is_point(one) && one.inputs.iter().all(is_sure)));
        }
        awaited
    }

    fn is_complete(&self, id: ActionId) -> bool {
        self.progress[id.index()].is_complete(self.graph.actions[id.index()].can_fail)
    }

    /// Whether an action that has not begun is still to be done, given what else is carried.
    fn stays(
        &self,
        action: &Action,
        carried: &[bool],
        alive: &BTreeSet<UnitId>,
        failed: &BTreeSet<UnitId>,
    ) -> bool {
        let Some(place) = action.unit else { return false };
        let is_alive = alive.contains(&place.unit);
        match place.part {
            Part::After => is_alive,
            Part::Before | Part::Main => {
                is_alive
                    && action.inputs.iter().all(|input| {
                        let before = &self.graph.actions[input.index()];
                        // Completed post notifications do not make a failed step successful.
                        let ends_a_failure = before.unit.is_some_and(|place| {
                            place.part == Part::After && failed.contains(&place.unit)
                        });
                        (carried[input.index()] || self.is_complete(*input)) && !ends_a_failure
                    })
            }
        }
    }

    /// Units with a failed main action that was not allowed to fail.
    fn failed_units(&self) -> BTreeSet<UnitId> {
        let has_failed = |action: &&Action| {
            self.progress[action.id.index()] == Progress::Failed && !action.can_fail
        };
        let places = self.graph.actions.iter().filter(has_failed).filter_map(|action| action.unit);
        places.filter(|place| place.part == Part::Main).map(|place| place.unit).collect()
    }

    /// Units in which a resource action has been dispatched.
    fn begun_units(&self) -> BTreeSet<UnitId> {
        let has_begun = |action: &&Action| {
            matches!(action.task, Task::Resource(_))
                && !self.skipped.contains(&action.id)
                && matches!(
                    self.progress[action.id.index()],
                    Progress::InFlight | Progress::Done | Progress::Failed | Progress::WrittenOff
                )
        };
        let actions = self.graph.actions.iter().filter(has_begun);
        actions.filter_map(|action| Some(action.unit?.unit)).collect()
    }

    /// Units whose main actions are all implied by fencing. The next transition finds nothing on that node and would
    /// send no notifications.
    fn units_done_by_fencing(&self, awaited: &BTreeSet<ActionId>) -> BTreeSet<UnitId> {
        let proves = |id: &ActionId| {
            let fences = matches!(self.graph.actions[id.index()].task, Task::Fence { .. });
            self.is_proof(*id) || (fences && awaited.contains(id))
        };
        let (mut done, mut open) = (BTreeSet::new(), BTreeSet::new());
        for action in &self.graph.actions {
            let Some(place) = action.unit else { continue };
            if place.part == Part::Main && matches!(action.task, Task::Resource(_)) {
                open.insert(place.unit);
            } else if action.inputs.iter().any(proves) {
                done.insert(place.unit);
            }
        }
        &done - &open
    }

    /// Whether an action is a confirmed fencing.
    fn is_proof(&self, id: ActionId) -> bool {
        matches!(self.graph.actions[id.index()].task, Task::Fence { .. })
            && self.progress[id.index()] == Progress::Done
    }

    /// Units with a past or future main action that requires notifications.
    fn units_with_something_done(&self, carried: &[bool]) -> BTreeSet<UnitId> {
        let counts = |action: &&Action| {
            let index = action.id.index();
            let was_tried = self.progress[index] == Progress::Failed
                && matches!(&action.task, Task::Resource(op) if is_told_if_it_fails(&op.operation));
            action.unit.is_some_and(|place| place.part == Part::Main)
                && (carried[index] || self.progress[index] == Progress::Done || was_tried)
        };
        let actions = self.graph.actions.iter().filter(counts);
        actions.filter_map(|action| Some(action.unit?.unit)).collect()
    }

    /// The resource actions that are in flight or will still run after an abort.
    pub fn under_way(&self) -> impl Iterator<Item = &Action> {
        let carried = self.carried(&BTreeSet::new());
        let is_it = move |action: &&Action| {
            carried[action.id.index()] && matches!(action.task, Task::Resource(_))
        };
        self.graph.actions.iter().filter(is_it)
    }

    /// Extracts the actions that continue after the transition is replaced, if any, and drops the rest of the graph.
    pub fn into_carried(mut self) -> Option<Carried> {
        // Do not call `step`: the effects that it returns would be lost.
        self.drain_awaiting(&BTreeSet::new());
        let carried = self.carried(&BTreeSet::new());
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
            let is_of_one = action.unit.is_some_and(|place| units.contains(&place.unit));
            // Keep confirmed fencing, or a unit that it completed would appear not to have begun and would lose its
            // notifications.
            carried[action.id.index()]
                || self.is_proof(action.id)
                || (is_of_one && self.progress[action.id.index()] != Progress::Dropped)
        };
        let kept: Vec<usize> =
            self.graph.actions.iter().filter(|a| is_kept(a)).map(|a| a.id.index()).collect();
        let ids: BTreeMap<ActionId, ActionId> = (0..)
            .map(ActionId)
            .zip(&kept)
            .map(|(new, old)| (self.graph.actions[*old].id, new))
            .collect();
        Some(self.only(&kept, ids))
    }

    /// Restricts the executor to the `kept` actions and renumbers them.
    fn only(self, kept: &[usize], ids: BTreeMap<ActionId, ActionId>) -> Carried {
        let mut graph =
            Graph { actions: Vec::with_capacity(kept.len()), ..self.graph.clone_head() };
        for &index in kept {
            let mut action = self.graph.actions[index].clone();
            action.inputs.retain(|input| ids.contains_key(input));
            for input in &mut action.inputs {
                *input = ids[input];
            }
            action.id = ids[&action.id];
            graph.actions.push(action);
        }
        let progress = kept.iter().map(|&index| self.progress[index]).collect();
        Carried { executor: self.over(graph, progress), ids }
    }
}

/// Whether post notifications are sent even if this operation fails.
///
/// Pacemaker 2.1.5 always sends them, and agents rely on it: the demote of a crashed MariaDB primary fails, and its
/// post notification makes the replicas apply their backlog and stop replicating. A failed stop is announced only after
/// fencing, because the instance may still run.
pub fn is_told_if_it_fails(operation: &str) -> bool {
    matches!(OpKind::from_name(operation), OpKind::Start | OpKind::Promote | OpKind::Demote)
}

/// Whether an action belongs to this transition alone. A probe does not: the next transition may adopt it.
fn is_work(action: &Action) -> bool {
    match &action.task {
        Task::Resource(op) => !(op.is_look() && op.interval == 0),
        Task::Cancel { .. } => true,
        _ => false,
    }
}
