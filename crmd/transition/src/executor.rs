//! Walks a graph: hands out what is ready, takes in what the log says of the outcome.

use std::collections::{BTreeMap, BTreeSet};

use rota_ids::NodeName;

use crate::action::Progress;
use crate::graph::{Action, ActionId, Graph, Part, Task};
use crate::may_begin::{is_delayed, is_migration};
use crate::ready::Ready;

/// What the loss of a node means for a graph.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Loss {
    /// Anything but notifications was to be done there.
    pub is_missed: bool,
    /// Something that was to be carried to its end, perhaps elsewhere, will not be done.
    pub is_broken: bool,
}

/// What is in flight beside this graph: it counts against the same limits.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Burden {
    /// Operations in flight on each node.
    pub per_node: BTreeMap<NodeName, u32>,
    /// Live migrations among them, on each node.
    pub migrations: BTreeMap<NodeName, u32>,
    /// All of them.
    pub total: u32,
}

/// How many actions may be in flight at once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// On one node (`node-action-limit`).
    pub per_node: u32,
}

impl Limits {
    /// Twice the cores that even a small controller has; what a loaded host can start at once
    /// without its agents running into their timeouts.
    pub const DEFAULT: Self = Self { per_node: 8 };
}

/// What the executor is told. Outcomes come from the log, never from a node directly.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Input {
    /// Hand out what can begin.
    Begin,
    /// This action is in flight already, from an earlier graph: do not hand it out again. Given
    /// before [`Input::Begin`]; it has no effects.
    Adopt(ActionId),
    /// The log holds this action's good end.
    Confirmed(ActionId),
    /// The log holds this action's failure.
    Failed(ActionId),
    /// The log will hold no end of this action.
    WriteOff(ActionId),
    /// The plan is stale: hand out nothing more but what belongs to units of work that have begun.
    Drain,
}

/// What the executor wants done.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Carry out this action of the graph.
    Perform(ActionId),
    /// Nothing is in flight and nothing more can begin.
    Finished {
        /// Whether every action came to a good end.
        complete: bool,
    },
}

/// One graph being carried out.
///
/// It leaves nothing to choose: an action begins when its inputs are complete and the limits
/// allow it; among those, higher priority and lower id first. It never improvises: a failure
/// only keeps those behind it from beginning, and a new plan is somebody else's business.
#[derive(Clone, Debug)]
pub struct Executor {
    pub(crate) graph: Graph,
    pub(crate) outputs: Vec<Vec<ActionId>>,
    pub(crate) progress: Vec<Progress>,
    ready: Ready,
    /// The actions that fence: they are asked for at every step, and are few.
    fences: Vec<ActionId>,
    pub(crate) in_flight: BTreeMap<NodeName, u32>,
    pub(crate) migrations: BTreeMap<NodeName, u32>,
    pub(crate) in_flight_total: u32,
    /// Those of them that fence.
    pub(crate) fencing: u32,
    /// Those that only wait for their time.
    pub(crate) delayed: u32,
    pub(crate) limits: Limits,
    pub(crate) burden: Burden,
    /// What was written off before anybody was asked for it.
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

    /// An executor that goes on with a graph, of which this much has been done.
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

    /// How far an action is; none for an id that is not of this graph.
    pub fn progress(&self, id: ActionId) -> Option<Progress> {
        self.progress.get(id.index()).copied()
    }

    /// Whether nothing is in flight and nothing more can begin.
    pub fn is_finished(&self) -> bool {
        self.finished
    }

    /// How many actions have come to a good end, and how many there are.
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

    /// Those [in flight](Self::in_flight) that fence.
    pub fn fencing_in_flight(&self) -> impl Iterator<Item = &Action> {
        let fences =
            self.fences.iter().filter(|id| self.progress(**id) == Some(Progress::InFlight));
        fences.filter_map(|id| self.graph.action(*id))
    }

    /// Those [waiting](Self::waiting) that fence.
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

    /// What is in flight beside this graph from now on.
    pub fn set_burden(&mut self, burden: Burden) {
        self.burden = burden;
    }

    /// Takes in one event and says what must be done now.
    pub fn step(&mut self, input: Input, todo: &mut Vec<Effect>) {
        self.step_holding(input, &|_| false, todo);
    }

    /// The same, but leaves alone for now what is `held` by something outside of this graph. It
    /// begins at a later step at which it is not.
    pub fn step_holding(
        &mut self,
        input: Input,
        held: &dyn Fn(&Action) -> bool,
        todo: &mut Vec<Effect>,
    ) {
        match input {
            Input::Begin => {}
            // Nothing is handed out for it: the graph has not begun.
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

    /// What belongs to no unit of work that has begun will not be done. Whether that takes away
    /// anything that an agent was to do.
    pub(crate) fn drain(&mut self) -> bool {
        self.drain_awaiting(&self.awaiting_proof())
    }

    /// The same, with what may yet be waited for beside such units.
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
        // The log may speak of an action twice (a result told again after a change of DC), and
        // of one that was held back here but had been done by an older order.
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
