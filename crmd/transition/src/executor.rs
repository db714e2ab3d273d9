//! Executes a graph: dispatches ready actions and consumes their results from the Raft log.

use std::collections::{BTreeMap, BTreeSet};

use rota_ids::NodeName;

use crate::action::Progress;
use crate::graph::{Action, ActionId, Graph, Part, Task};
use crate::may_begin::{is_delayed, is_migration};
use crate::ready::Ready;

/// What the loss of a node means for a graph.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Loss {
    /// Whether the node had unfinished resource actions other than notifications.
    pub is_missed: bool,
    /// Whether a carried action, on any node, was dropped as a result.
    pub is_broken: bool,
}

/// Operations in flight outside this graph, which count against the same limits.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Burden {
    /// Operations in flight on each node.
    pub per_node: BTreeMap<NodeName, u32>,
    /// Live migrations among them, on each node.
    pub migrations: BTreeMap<NodeName, u32>,
    /// The total number in flight.
    pub total: u32,
}

/// How many actions may be in flight at once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// On one node (`node-action-limit`).
    pub per_node: u32,
}

impl Limits {
    /// Twice the core count of a small controller. A loaded host can run this many agents without timeouts.
    pub const DEFAULT: Self = Self { per_node: 8 };
}

/// An event for the executor. Results come from the Raft log, never directly from a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Input {
    /// Dispatch the actions that are ready.
    Begin,
    /// An earlier transition already dispatched this action. Must precede [`Input::Begin`], and produces no effects.
    Adopt(ActionId),
    /// The Raft log records this action's success.
    Confirmed(ActionId),
    /// The Raft log records this action's failure.
    Failed(ActionId),
    /// No result will be recorded for this action.
    WriteOff(ActionId),
    /// The transition is aborted: dispatch only actions in units of work that have begun.
    Drain,
}

/// An output of the executor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Carry out this action of the graph.
    Perform(ActionId),
    /// Nothing is in flight and nothing more can begin.
    Finished {
        /// Whether every action succeeded.
        complete: bool,
    },
}

/// The state of one running transition.
///
/// An action begins when its inputs are complete and the limits allow it, by descending priority and then ascending id.
/// A failure only blocks its successors. Scheduling a new transition is the caller's job.
#[derive(Clone, Debug)]
pub struct Executor {
    pub(crate) graph: Graph,
    pub(crate) outputs: Vec<Vec<ActionId>>,
    pub(crate) progress: Vec<Progress>,
    ready: Ready,
    /// The fencing actions, indexed separately because they are queried on every step.
    fences: Vec<ActionId>,
    pub(crate) in_flight: BTreeMap<NodeName, u32>,
    pub(crate) migrations: BTreeMap<NodeName, u32>,
    pub(crate) in_flight_total: u32,
    /// The number of in-flight fencing actions.
    pub(crate) fencing: u32,
    /// The number of in-flight monitors with a `start-delay`.
    pub(crate) delayed: u32,
    pub(crate) limits: Limits,
    pub(crate) burden: Burden,
    /// Actions that were written off before they were dispatched.
    pub(crate) skipped: BTreeSet<ActionId>,
    pub(crate) draining: bool,
    finished: bool,
}

impl Executor {
    /// An executor for this graph; nothing begins before [`Input::Begin`].
    pub fn new(graph: Graph, limits: Limits) -> Self {
        let outputs = graph.outputs();
        let progress: Vec<Progress> = graph
            .actions
            .iter()
            .map(|action| Progress::Waiting {
                inputs: u32::try_from(action.inputs.len()).unwrap_or(u32::MAX),
            })
            .collect();
        let fences = graph.actions.iter().filter(|a| matches!(a.task, Task::Fence { .. }));
        let mut executor = Self {
            fences: fences.map(|action| action.id).collect(),
            graph,
            outputs,
            progress,
            ready: Ready::default(),
            in_flight: BTreeMap::new(),
            migrations: BTreeMap::new(),
            in_flight_total: 0,
            fencing: 0,
            delayed: 0,
            limits,
            burden: Burden::default(),
            skipped: BTreeSet::new(),
            draining: false,
            finished: false,
        };
        for index in 0..executor.graph.actions.len() {
            if executor.graph.actions[index].inputs.is_empty() {
                executor.make_ready(executor.graph.actions[index].id);
            }
        }
        executor
    }

    /// A draining executor for `graph`, resuming from `progress`.
    pub(crate) fn over(self, graph: Graph, progress: Vec<Progress>) -> Self {
        let mut executor = Self { draining: true, ..Self::new(graph, self.limits) };
        executor.ready.clear();
        executor.progress.fill(Progress::Waiting { inputs: 0 });
        for (index, progress) in progress.into_iter().enumerate() {
            let id = executor.graph.actions[index].id;
            match progress {
                Progress::InFlight => executor.enter_in_flight(id),
                other => executor.progress[index] = other,
            }
        }
        executor.drain();
        executor
    }

    /// The graph being carried out.
    pub fn graph(&self) -> &Graph {
        &self.graph
    }

    /// The state of an action; `None` for an unknown id.
    pub fn progress(&self, id: ActionId) -> Option<Progress> {
        self.progress.get(id.index()).copied()
    }

    /// Whether nothing is in flight and nothing more can begin.
    pub fn is_finished(&self) -> bool {
        self.finished
    }

    /// The number of successful actions and the total number.
    pub fn count(&self) -> (usize, usize) {
        let done = self.progress.iter().filter(|p| matches!(p, Progress::Done)).count();
        (done, self.progress.len())
    }

    /// The actions in flight, in the order of their ids.
    pub fn in_flight(&self) -> impl Iterator<Item = &Action> {
        self.graph.actions.iter().filter(|a| self.progress(a.id) == Some(Progress::InFlight))
    }

    /// The actions that have not begun and still may, in the order of their ids.
    pub fn waiting(&self) -> impl Iterator<Item = &Action> {
        self.graph.actions.iter().filter(|a| self.is_waiting(a.id))
    }

    /// The fencing actions that are [in flight](Self::in_flight).
    pub fn fencing_in_flight(&self) -> impl Iterator<Item = &Action> {
        let fences =
            self.fences.iter().filter(|id| self.progress(**id) == Some(Progress::InFlight));
        fences.filter_map(|id| self.graph.action(*id))
    }

    /// The fencing actions that are [waiting](Self::waiting).
    pub fn fencing_waiting(&self) -> impl Iterator<Item = &Action> {
        self.fences
            .iter()
            .filter(|id| self.is_waiting(**id))
            .filter_map(|id| self.graph.action(*id))
    }

    fn is_waiting(&self, id: ActionId) -> bool {
        !self.finished
            && matches!(self.progress(id), Some(Progress::Waiting { .. } | Progress::Ready))
    }

    /// Sets the operations that are in flight outside this graph.
    pub fn set_burden(&mut self, burden: Burden) {
        self.burden = burden;
    }

    /// Processes one event and appends the resulting effects to `todo`.
    pub fn step(&mut self, input: Input, todo: &mut Vec<Effect>) {
        self.step_holding(input, &|_| false, todo);
    }

    /// Like [`Self::step`], but defers the actions for which `held` is true to a later step.
    pub fn step_holding(
        &mut self,
        input: Input,
        held: &dyn Fn(&Action) -> bool,
        todo: &mut Vec<Effect>,
    ) {
        match input {
            Input::Begin => {}
            // Dispatch nothing: the transition has not begun.
            Input::Adopt(id) => return self.enter_in_flight(id),
            Input::Confirmed(id) => self.enter_ended(id, Progress::Done),
            Input::Failed(id) => self.enter_ended(id, Progress::Failed),
            Input::WriteOff(id) => self.enter_ended(id, Progress::WrittenOff),
            Input::Drain => self.draining = true,
        }
        if self.draining {
            self.drain();
        }
        self.hand_out(held, todo);
        self.look_for_the_end(todo);
    }

    /// Drops the actions outside units of work that have begun. Returns whether a unit lost a main action.
    pub(crate) fn drain(&mut self) -> bool {
        self.drain_awaiting(&self.awaiting_proof())
    }

    /// Like `drain`, but keeps the `awaited` actions.
    pub(crate) fn drain_awaiting(&mut self, awaited: &BTreeSet<ActionId>) -> bool {
        let mut is_broken = false;
        self.draining = true;
        let carried = self.carried(awaited);
        self.ready.clear();
        for index in 0..self.graph.actions.len() {
            if self.progress[index].is_over() || self.progress[index] == Progress::InFlight {
                continue;
            }
            if !carried[index] {
                let place = self.graph.actions[index].unit;
                is_broken |= place.is_some_and(|place| place.part == Part::Main);
                self.progress[index] = Progress::Dropped;
                continue;
            }
            let inputs = &self.graph.actions[index].inputs;
            let open = inputs.iter().filter(|i| carried[i.index()] && self.is_open(**i)).count();
            let id = self.graph.actions[index].id;
            match u32::try_from(open).unwrap_or(u32::MAX) {
                0 => self.make_ready(id),
                inputs => self.progress[index] = Progress::Waiting { inputs },
            }
        }
        is_broken
    }

    fn is_open(&self, id: ActionId) -> bool {
        !self.progress[id.index()].is_over()
    }

    fn hand_out(&mut self, held: &dyn Fn(&Action) -> bool, todo: &mut Vec<Effect>) {
        let mut held_back = Vec::new();
        while let Some(id) = self.ready.first(|node| self.has_room(node)) {
            let action = &self.graph.actions[id.index()];
            self.ready.remove(action);
            if !self.may_begin(id) || held(action) {
                held_back.push(id);
                continue;
            }
            if matches!(action.task, Task::Pseudo { .. }) {
                self.progress[id.index()] = Progress::InFlight;
                self.end(id, Progress::Done);
            } else {
                self.enter_in_flight(id);
                todo.push(Effect::Perform(id));
            }
        }
        held_back.into_iter().for_each(|id| self.make_ready(id));
    }

    fn look_for_the_end(&mut self, todo: &mut Vec<Effect>) {
        let idle = self.in_flight_total == 0 && self.ready.is_empty();
        if idle && !self.finished {
            self.finished = true;
            let complete = self.progress.iter().all(|p| matches!(p, Progress::Done));
            todo.push(Effect::Finished { complete });
        }
    }

    fn make_ready(&mut self, id: ActionId) {
        self.progress[id.index()] = Progress::Ready;
        self.ready.insert(&self.graph.actions[id.index()]);
    }

    fn enter_in_flight(&mut self, id: ActionId) {
        let Some(action) = self.graph.actions.get(id.index()) else { return };
        if !matches!(self.progress[id.index()], Progress::Ready | Progress::Waiting { .. }) {
            return;
        }
        self.ready.remove(action);
        self.progress[id.index()] = Progress::InFlight;
        self.in_flight_total += 1;
        self.fencing += u32::from(matches!(action.task, Task::Fence { .. }));
        self.delayed += u32::from(is_delayed(action));
        if let Some(host) = action.performer().filter(|_| !is_delayed(action)) {
            *self.in_flight.entry(host.clone()).or_default() += 1;
            if is_migration(action) {
                *self.migrations.entry(host.clone()).or_default() += 1;
            }
        }
    }

    pub(crate) fn enter_ended(&mut self, id: ActionId, end: Progress) {
        let Some(action) = self.graph.actions.get(id.index()) else { return };
        // A result may be logged twice after a DC change, or come from an earlier request for an action that has not
        // been dispatched here.
        match self.progress[id.index()] {
            Progress::Done | Progress::Failed | Progress::WrittenOff | Progress::Dropped => return,
            Progress::InFlight => {
                self.in_flight_total -= 1;
                self.fencing -= u32::from(matches!(action.task, Task::Fence { .. }));
                self.delayed -= u32::from(is_delayed(action));
                if let Some(host) = action.performer().filter(|_| !is_delayed(action)) {
                    release(&mut self.in_flight, host);
                    if is_migration(action) {
                        release(&mut self.migrations, host);
                    }
                }
            }
            Progress::Ready => self.ready.remove(action),
            Progress::Waiting { .. } => {}
        }
        self.end(id, end);
    }

    fn end(&mut self, id: ActionId, end: Progress) {
        self.progress[id.index()] = end;
        if !end.is_complete(self.graph.actions[id.index()].can_fail) {
            return;
        }
        for output in std::mem::take(&mut self.outputs[id.index()]) {
            if let Progress::Waiting { inputs } = &mut self.progress[output.index()] {
                *inputs -= 1;
                if *inputs == 0 {
                    self.make_ready(output);
                }
            }
        }
    }
}

fn release(count: &mut BTreeMap<NodeName, u32>, host: &NodeName) {
    if let Some(n) = count.get_mut(host) {
        *n -= 1;
        if *n == 0 {
            count.remove(host);
        }
    }
}
