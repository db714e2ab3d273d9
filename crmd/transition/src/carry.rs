//! What of a graph goes on when its plan is replaced: the units of work that have begun.
//!
//! Two promises of a unit that has begun: nobody's action begins unless everything that the plan
//! put before it is complete or carried, too; and whoever is to hear of what was tried does hear of
//! it, with the words of the plan that began it, whatever is planned meanwhile.

use std::collections::{BTreeMap, BTreeSet};

use crate::action::Progress;
use crate::executor::Executor;
use crate::graph::{Action, ActionId, FenceAction, Graph, Part, Task, UnitId};

/// The rest of a graph whose plan was replaced.
#[derive(Clone, Debug)]
pub struct Carried {
    /// Walks what is left.
    pub executor: Executor,
    /// The ids that its actions had in the whole graph, and have now.
    pub ids: BTreeMap<ActionId, ActionId>,
}

impl Executor {
    /// For each action whether it is in flight or still to be done although the plan is replaced, if those
    /// that are `awaited` come to a good end.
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

    /// The fencing in flight, and the points outside of units that are passed with its proof.
    ///
    /// A stale plan waits for these until it is replaced. A plan that is made before the proof has the fencing again,
    /// and who is to hear of it; one that is made after it has neither. (The view came a moment before the proof, and
    /// nobody heard that an instance had stopped.)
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
                        // That others have heard of a step does not make it one that went well.
                        let ends_a_failure = before.unit.is_some_and(|place| {
                            place.part == Part::After && failed.contains(&place.unit)
                        });
                        (carried[input.index()] || self.is_complete(*input)) && !ends_a_failure
                    })
            }
        }
    }

    /// Units in which an agent has failed at something that had to go well.
    fn failed_units(&self) -> BTreeSet<UnitId> {
        let has_failed = |action: &&Action| {
            self.progress[action.id.index()] == Progress::Failed && !action.can_fail
        };
        let places = self.graph.actions.iter().filter(has_failed).filter_map(|action| action.unit);
        places.filter(|place| place.part == Part::Main).map(|place| place.unit).collect()
    }

    /// Units of which an agent has been asked for something.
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

    /// Units whose whole step a fencing has done. The next plan finds nothing on that node, and would tell nobody.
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

    /// Whether an action is a fencing that has been done.
    fn is_proof(&self, id: ActionId) -> bool {
        matches!(self.graph.actions[id.index()].task, Task::Fence { .. })
            && self.progress[id.index()] == Progress::Done
    }

    /// Units of which something is or will be done that others must hear of.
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

    /// The operations that are in flight, or will be although the plan is replaced.
    pub fn under_way(&self) -> impl Iterator<Item = &Action> {
        let carried = self.carried(&BTreeSet::new());
        let is_it = move |action: &&Action| {
            carried[action.id.index()] && matches!(action.task, Task::Resource(_))
        };
        self.graph.actions.iter().filter(is_it)
    }

    /// What is carried on when the plan is replaced, if anything is. The rest of the graph, which
    /// may be large, is let go.
    pub fn into_carried(mut self) -> Option<Carried> {
        // Not a step: what it would hand out would be lost.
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
            // Without its proof a unit that a fencing has done would look as if it had not begun. (Nobody heard of
            // the stop of a master that was lost, when another plan came while they heard of its demotion.)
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

    /// This executor with these actions alone.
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

/// Whether the instances of a clone hear of the end of this step also when it has failed.
///
/// Pacemaker 2.1.5 tells them of every one, and agents count on it: the demotion of a primary that has crashed fails,
/// and its end is when MariaDB's replicas apply what they have received and stop following. But nobody is told
/// that something has stopped which may still run: that they hear after the fencing.
pub fn is_told_if_it_fails(operation: &str) -> bool {
    matches!(operation, "start" | "promote" | "demote")
}

/// Whether an action is something that a node does for this plan alone. A look is anybody's: the
/// next plan may wait for the same one.
fn is_work(action: &Action) -> bool {
    match &action.task {
        Task::Resource(op) => !(op.is_look() && op.interval == 0),
        Task::Cancel { .. } => true,
        _ => false,
    }
}
