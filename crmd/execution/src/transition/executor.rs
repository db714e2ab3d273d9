//! Executes a graph: dispatches ready actions and consumes their results from the Raft log.

use std::collections::{BTreeMap, BTreeSet};

use rota_types::NodeName;

use crate::transition::action::ActionState;
use crate::transition::dispatch_limits::{is_delayed, is_migration};
use crate::transition::graph::{Action, ActionId, Graph, Task, UnitPhase};
use crate::transition::ready_queue::ReadyQueue;

/// How the loss of a node affects a running transition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NodeLossImpact {
    /// Whether the node had unfinished resource actions other than notifications.
    pub is_missed: bool,
    /// Whether the loss dropped an action, on any node, that was set to continue after an abort.
    pub is_broken: bool,
}

/// Operations in flight outside this graph, which count against the same limits.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ExternalLoad {
    /// Operations in flight on each node.
    pub per_node: BTreeMap<NodeName, u32>,
    /// The number of live migrations in flight on each node.
    pub migrations: BTreeMap<NodeName, u32>,
    /// The number of operations in flight on all nodes.
    pub total: u32,
}

/// How many actions may be in flight at once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// The maximum number of actions in flight on one node (`node-action-limit`).
    pub per_node: u32,
}

impl Limits {
    /// Eight actions per node: twice the cores of a small controller, which a loaded host runs without timeouts.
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
    pub(crate) successors: Vec<Vec<ActionId>>,
    pub(crate) states: Vec<ActionState>,
    ready: ReadyQueue,
    /// The fencing actions, indexed separately because they are queried on every step.
    fences: Vec<ActionId>,
    pub(crate) in_flight: BTreeMap<NodeName, u32>,
    pub(crate) migrations: BTreeMap<NodeName, u32>,
    pub(crate) in_flight_total: u32,
    /// The number of in-flight fencing actions.
    pub(crate) fencing_count: u32,
    /// The number of in-flight monitors with a `start-delay`.
    pub(crate) delayed_monitor_count: u32,
    pub(crate) limits: Limits,
    pub(crate) external_load: ExternalLoad,
    /// The actions that were abandoned before they were dispatched.
    pub(crate) skipped: BTreeSet<ActionId>,
    pub(crate) draining: bool,
    finished: bool,
}

impl Executor {
    /// An executor for this graph; nothing begins before [`Input::Begin`].
    pub fn new(graph: Graph, limits: Limits) -> Self {
        let successors = graph.outputs();
        let states: Vec<ActionState> = graph
            .actions
            .iter()
            .map(|action| ActionState::Waiting {
                inputs: u32::try_from(action.inputs.len()).unwrap_or(u32::MAX),
            })
            .collect();
        let fences = graph.actions.iter().filter(|a| matches!(a.task, Task::Fence { .. }));
        let mut executor = Self {
            fences: fences.map(|action| action.id).collect(),
            graph,
            successors,
            states,
            ready: ReadyQueue::default(),
            in_flight: BTreeMap::new(),
            migrations: BTreeMap::new(),
            in_flight_total: 0,
            fencing_count: 0,
            delayed_monitor_count: 0,
            limits,
            external_load: ExternalLoad::default(),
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

    /// Creates an executor for the rest of an aborted transition, with the action states in `progress`.
    pub(crate) fn resume_draining(self, graph: Graph, progress: Vec<ActionState>) -> Self {
        let mut executor = Self { draining: true, ..Self::new(graph, self.limits) };
        executor.ready.clear();
        executor.states.fill(ActionState::Waiting { inputs: 0 });
        for (index, progress) in progress.into_iter().enumerate() {
            let id = executor.graph.actions[index].id;
            match progress {
                ActionState::InFlight => executor.mark_in_flight(id),
                other => executor.states[index] = other,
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
    pub fn progress(&self, id: ActionId) -> Option<ActionState> {
        self.states.get(id.index()).copied()
    }

    /// Whether nothing is in flight and nothing more can begin.
    pub fn is_finished(&self) -> bool {
        self.finished
    }

    /// The actions in flight, in the order of their ids.
    pub fn in_flight(&self) -> impl Iterator<Item = &Action> {
        self.graph.actions.iter().filter(|a| self.progress(a.id) == Some(ActionState::InFlight))
    }

    /// The actions that have not begun and still may, in the order of their ids.
    pub fn waiting(&self) -> impl Iterator<Item = &Action> {
        self.graph.actions.iter().filter(|a| self.is_waiting(a.id))
    }

    /// The fencing actions that are [in flight](Self::in_flight).
    pub fn fencing_in_flight(&self) -> impl Iterator<Item = &Action> {
        let fences =
            self.fences.iter().filter(|id| self.progress(**id) == Some(ActionState::InFlight));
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
            && matches!(self.progress(id), Some(ActionState::Waiting { .. } | ActionState::Ready))
    }

    /// Sets the operations that are in flight outside this graph.
    pub fn set_external_load(&mut self, load: ExternalLoad) {
        self.external_load = load;
    }

    /// Processes one event and appends the resulting effects to `effects`.
    pub fn step(&mut self, input: Input, effects: &mut Vec<Effect>) {
        self.step_deferring(input, &|_| false, effects);
    }

    /// Like [`Self::step`], but defers the actions for which `should_defer` is true to a later step.
    pub fn step_deferring(
        &mut self,
        input: Input,
        should_defer: &dyn Fn(&Action) -> bool,
        effects: &mut Vec<Effect>,
    ) {
        match input {
            Input::Begin => {}
            // Dispatch nothing: the transition has not begun.
            Input::Adopt(id) => return self.mark_in_flight(id),
            Input::Confirmed(id) => self.finish_action(id, ActionState::Done),
            Input::Failed(id) => self.finish_action(id, ActionState::Failed),
            Input::WriteOff(id) => self.finish_action(id, ActionState::WrittenOff),
            Input::Drain => self.draining = true,
        }
        if self.draining {
            self.drain();
        }
        self.dispatch_ready(should_defer, effects);
        self.check_finished(effects);
    }

    /// Drops the waiting actions that are in no started unit of work. Returns whether a unit lost a main action.
    pub(crate) fn drain(&mut self) -> bool {
        self.drain_except(&self.awaiting_fencing())
    }

    /// Like `drain`, but keeps the `awaited` actions.
    pub(crate) fn drain_except(&mut self, awaited: &BTreeSet<ActionId>) -> bool {
        let mut is_broken = false;
        self.draining = true;
        let carried = self.continuing_actions(awaited);
        self.ready.clear();
        for index in 0..self.graph.actions.len() {
            if self.states[index].is_final() || self.states[index] == ActionState::InFlight {
                continue;
            }
            if !carried[index] {
                let member = self.graph.actions[index].unit;
                is_broken |= member.is_some_and(|member| member.part == UnitPhase::Main);
                self.states[index] = ActionState::Dropped;
                continue;
            }
            let inputs = &self.graph.actions[index].inputs;
            let open =
                inputs.iter().filter(|i| carried[i.index()] && self.is_unfinished(**i)).count();
            let id = self.graph.actions[index].id;
            match u32::try_from(open).unwrap_or(u32::MAX) {
                0 => self.make_ready(id),
                inputs => self.states[index] = ActionState::Waiting { inputs },
            }
        }
        is_broken
    }

    fn is_unfinished(&self, id: ActionId) -> bool {
        !self.states[id.index()].is_final()
    }

    fn dispatch_ready(
        &mut self,
        should_defer: &dyn Fn(&Action) -> bool,
        effects: &mut Vec<Effect>,
    ) {
        let mut deferred = Vec::new();
        while let Some(id) = self.ready.first(|node| self.has_free_slot(node)) {
            let action = &self.graph.actions[id.index()];
            self.ready.remove(action);
            if !self.can_dispatch(id) || should_defer(action) {
                deferred.push(id);
                continue;
            }
            if matches!(action.task, Task::Pseudo { .. }) {
                self.states[id.index()] = ActionState::InFlight;
                self.set_final_state(id, ActionState::Done);
            } else {
                self.mark_in_flight(id);
                effects.push(Effect::Perform(id));
            }
        }
        deferred.into_iter().for_each(|id| self.make_ready(id));
    }

    fn check_finished(&mut self, effects: &mut Vec<Effect>) {
        let idle = self.in_flight_total == 0 && self.ready.is_empty();
        if idle && !self.finished {
            self.finished = true;
            let complete = self.states.iter().all(|p| matches!(p, ActionState::Done));
            effects.push(Effect::Finished { complete });
        }
    }

    fn make_ready(&mut self, id: ActionId) {
        self.states[id.index()] = ActionState::Ready;
        self.ready.insert(&self.graph.actions[id.index()]);
    }

    fn mark_in_flight(&mut self, id: ActionId) {
        let Some(action) = self.graph.actions.get(id.index()) else { return };
        if !matches!(self.states[id.index()], ActionState::Ready | ActionState::Waiting { .. }) {
            return;
        }
        self.ready.remove(action);
        self.states[id.index()] = ActionState::InFlight;
        self.in_flight_total += 1;
        self.fencing_count += u32::from(matches!(action.task, Task::Fence { .. }));
        self.delayed_monitor_count += u32::from(is_delayed(action));
        if let Some(host) = action.executing_node().filter(|_| !is_delayed(action)) {
            *self.in_flight.entry(host.clone()).or_default() += 1;
            if is_migration(action) {
                *self.migrations.entry(host.clone()).or_default() += 1;
            }
        }
    }

    pub(crate) fn finish_action(&mut self, id: ActionId, final_state: ActionState) {
        let Some(action) = self.graph.actions.get(id.index()) else { return };
        // A result may be logged twice after a DC change, or come from an earlier request for an action that has not
        // been dispatched here.
        match self.states[id.index()] {
            ActionState::Done
            | ActionState::Failed
            | ActionState::WrittenOff
            | ActionState::Dropped => return,
            ActionState::InFlight => {
                self.in_flight_total -= 1;
                self.fencing_count -= u32::from(matches!(action.task, Task::Fence { .. }));
                self.delayed_monitor_count -= u32::from(is_delayed(action));
                if let Some(host) = action.executing_node().filter(|_| !is_delayed(action)) {
                    release_slot(&mut self.in_flight, host);
                    if is_migration(action) {
                        release_slot(&mut self.migrations, host);
                    }
                }
            }
            ActionState::Ready => self.ready.remove(action),
            ActionState::Waiting { .. } => {}
        }
        self.set_final_state(id, final_state);
    }

    fn set_final_state(&mut self, id: ActionId, final_state: ActionState) {
        self.states[id.index()] = final_state;
        if !final_state.is_complete(self.graph.actions[id.index()].can_fail) {
            return;
        }
        for output in std::mem::take(&mut self.successors[id.index()]) {
            if let ActionState::Waiting { inputs } = &mut self.states[output.index()] {
                *inputs -= 1;
                if *inputs == 0 {
                    self.make_ready(output);
                }
            }
        }
    }
}

fn release_slot(count: &mut BTreeMap<NodeName, u32>, host: &NodeName) {
    if let Some(n) = count.get_mut(host) {
        *n -= 1;
        if *n == 0 {
            count.remove(host);
        }
    }
}
