//! This node's own resources: orders taken, agents running, monitors that come back, results that
//! the log does not hold yet.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use rota_ids::{Incarnation, Moment, NodeName, Text};
use rota_transition::{OpKey, ResourceOp};
use serde::{Deserialize, Serialize};

mod alone;
mod begun;
mod devices;
mod guessed;
mod handover;
mod lost;
mod memory;
mod recurring;
mod running;
mod watch;

use crate::event::{AgentOutcome, ExecStatus, Now, Output, RunId};
use crate::legacy::book;
use crate::limits::REMEMBERED_REQUESTS;
use crate::protocol::entry::{Entry, OperationResult};
pub use guessed::Suspect;
use lost::what_it_did;
pub use memory::Memory;
use rota_executor::action_request::{
    ActionRequest, ActionRequestId, FencingToken, RequestedAction,
};
pub(crate) use running::NOT_RUNNING;
use running::Running;

/// What became of an order that was brought.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Taken {
    /// It is, or was, being carried out.
    Yes,
    /// A newer token has been seen.
    Refused(FencingToken),
}

/// A monitor that comes back, as a restarted daemon must know it.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Repeated {
    op: ResourceOp,
    told: Option<i32>,
    /// The order whose first result the log does not hold.
    order: Option<ActionRequest>,
}

/// One run of an agent.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Run {
    /// The order that it answers.
    order: Option<ActionRequest>,
    /// What is run.
    op: ResourceOp,
    /// Whether this looks what became of an operation whose end is lost.
    looks_for: Option<Box<ResourceOp>>,
    /// Whether it has ended; it is kept until the log holds the end.
    #[serde(default)]
    ended: bool,
}

/// A monitor that comes back.
struct Recurring {
    op: ResourceOp,
    /// The order whose first result is still to come.
    order: Option<ActionRequest>,
    next: Moment,
    running: Option<RunId>,
    /// What was last told to the log.
    told: Option<i32>,
    /// When it was begun, in this life of the daemon.
    since: Moment,
}

/// This node's own resources.
pub struct Local {
    name: NodeName,
    life: Incarnation,
    newest: FencingToken,
    next_run: u64,
    call: i64,
    runs: BTreeMap<RunId, Run>,
    recurring: BTreeMap<OpKeyOrd, Recurring>,
    /// Orders taken whose end the log does not hold.
    open_orders: BTreeMap<ActionRequestId, ActionRequest>,
    /// Orders whose end the log holds, should they be brought again.
    closed_orders: VecDeque<ActionRequestId>,
    /// Fence devices "started" here: this node watches over them.
    fence_devices: BTreeSet<Text>,
    /// Stops of fence devices that wait for the end of their start.
    device_stops: Vec<(ResourceOp, Option<ActionRequest>)>,
    /// What was begun here, as it was begun.
    running: Running,
    /// Results that the log does not hold, by their call: told again they are told in this order.
    /// Those of monitors that answer an order are not among them, for the next look tells the same.
    untold: BTreeMap<i64, OperationResult>,
    /// Runs whose end the log holds now.
    settled: Vec<RunId>,
    /// What this node has stopped by itself, or knows nothing of, and nobody has started or looked for
    /// since.
    stopped_alone: BTreeSet<Text>,
    /// The latest order for each resource to start, stop, promote … it.
    steps: BTreeMap<Text, ActionRequestId>,
    /// The memory of this boot was lost once.
    has_lost_memory: bool,
    /// What an earlier life has begun is not known, and has not been looked for yet.
    is_in_doubt: bool,
    changed: bool,
}

/// An operation's key, in an order.
type OpKeyOrd = (Text, Text, u32);

fn ord(key: &OpKey) -> OpKeyOrd {
    (key.resource.clone(), key.operation.clone(), key.interval)
}

impl Local {
    /// A node's own resources after the start of its daemon. With a memory of the same boot the
    /// monitors go on, and results that are still to come find their orders.
    pub fn new(name: NodeName, life: Incarnation, now: Now, memory: Option<Memory>) -> Self {
        let is_later = life.start.0 > 1;
        let has_lost_memory = memory.as_ref().map_or(is_later, |memory| memory.was_lost_before);
        let is_in_doubt = memory.as_ref().map_or(is_later, |memory| memory.is_in_doubt);
        let memory = memory.unwrap_or_default();
        let orders = memory.runs.iter().filter_map(|(_, run)| run.order.clone());
        let first_results = memory.recurring.iter().filter_map(|repeated| repeated.order.clone());
        let open_orders = orders.chain(first_results).map(|order| (order.id, order)).collect();
        let recurring = memory.recurring.into_iter().map(|one| (ord(&one.op.key), one.go_on(now)));
        Self {
            name,
            life,
            newest: memory.newest,
            next_run: u64::from(life.start.0) << 32,
            call: memory.call,
            recurring: recurring.collect(),
            runs: memory.runs.into_iter().collect(),
            open_orders,
            closed_orders: VecDeque::new(),
            fence_devices: memory.fence_devices,
            device_stops: Vec::new(),
            running: memory.running,
            untold: memory.untold.into_iter().map(|r| (r.record.call_id, r)).collect(),
            settled: Vec::new(),
            stopped_alone: memory.stopped_alone,
            steps: memory.steps,
            has_lost_memory,
            is_in_doubt,
            changed: false,
        }
    }

    /// Goes on with what an earlier life of the daemon left: runs that never began, for the
    /// journal of agents does not know them, begin now. The end of the others is to come. What
    /// the log does not hold is told again.
    pub fn resume(
        &mut self,
        known: &BTreeSet<RunId>,
        entries: &mut Vec<Entry>,
        todo: &mut Vec<Output>,
    ) {
        entries.extend(self.untold.values().cloned().map(Box::new).map(Entry::Result));
        for (run, what) in &self.runs {
            if !known.contains(run) {
                todo.push(Output::RunAgent { run: *run, op: Box::new(what.op.clone()) });
            }
        }
    }

    /// From now on orders older than this are refused.
    pub fn see(&mut self, token: FencingToken) {
        if token > self.newest {
            self.newest = token;
            self.changed = true;
        }
    }

    /// The log holds an operation of this node with this number: later ones have higher numbers, by which
    /// their order is known. (After a lost memory a failure of long ago was the latest word on a
    /// service, and it was stopped for it again and again.)
    pub fn count_on_from(&mut self, call: i64) {
        self.changed |= call > self.call;
        self.call = self.call.max(call);
    }

    /// The newest token seen.
    pub fn newest(&self) -> FencingToken {
        self.newest
    }

    /// Orders taken whose end the log does not hold.
    pub fn open_orders(&self) -> impl Iterator<Item = &ActionRequest> {
        self.open_orders.values()
    }

    /// Takes an order, unless a newer token has been seen. Brought twice it is carried out once.
    pub fn take(
        &mut self,
        now: Now,
        order: ActionRequest,
        entries: &mut Vec<Entry>,
        todo: &mut Vec<Output>,
    ) -> Taken {
        if self.open_orders.contains_key(&order.id) || self.closed_orders.contains(&order.id) {
            return Taken::Yes;
        }
        if order.token < self.newest {
            return Taken::Refused(self.newest);
        }
        self.see(order.token);
        self.changed = true;
        match order.task.clone() {
            // It was planned before anybody knew that this node has stopped it: to look would be to
            // find a failure that is none. The same when it has come late, after the order that ended it.
            RequestedAction::Run(op) if self.is_pointless(&op, order.id) => {
                self.open_orders.insert(order.id, order.clone());
                entries.push(self.cancelled(order.id, &ord(&op.key)));
            }
            RequestedAction::Run(op) if op.interval > 0 => {
                self.open_orders.insert(order.id, order.clone());
                self.begin_recurring(now, *op, order, entries, todo);
            }
            RequestedAction::Run(op) => {
                self.note_step(&op, order.id);
                self.open_orders.insert(order.id, order.clone());
                self.make_way(&op, entries, todo);
                self.begin(now, *op, Some(order), entries, todo);
            }
            RequestedAction::Cancel { resource, operation, interval } => {
                let key = (resource, operation, interval);
                self.end_recurring(&key, entries, todo);
                self.open_orders.insert(order.id, order.clone());
                entries.push(self.cancelled(order.id, &key));
            }
            // The node as a whole leaves, not its resources.
            RequestedAction::Leave => {}
        }
        Taken::Yes
    }

    /// What happened here and the log does not hold yet, in its order.
    pub fn untold(&self) -> impl Iterator<Item = &OperationResult> {
        self.untold.values()
    }

    /// The log holds this result. A number alone does not say which: a life that has lost its memory uses those of
    /// earlier ones again. (A start was told once more, behind its stop, and the service was shown as running.)
    pub fn told(&mut self, result: &OperationResult) {
        let call = result.record.call_id;
        if self.untold.get(&call).is_some_and(|untold| untold.life == result.life) {
            self.untold.remove(&call);
            self.changed = true;
        }
    }

    /// The log holds the end of this order.
    pub fn close(&mut self, order: ActionRequestId) {
        if self.open_orders.remove(&order).is_some() {
            let settled = &mut self.settled;
            self.runs.retain(|id, run| {
                let is_of_it = run.ended && run.order.as_ref().is_some_and(|o| o.id == order);
                settled.extend(is_of_it.then_some(*id));
                !is_of_it
            });
            self.closed_orders.push_back(order);
            if self.closed_orders.len() > REMEMBERED_REQUESTS {
                self.closed_orders.pop_front();
            }
            self.changed = true;
        }
    }

    /// An agent ended: what of it belongs into the log.
    pub fn ended(
        &mut self,
        now: Now,
        id: RunId,
        mut outcome: AgentOutcome,
        entries: &mut Vec<Entry>,
        todo: &mut Vec<Output>,
    ) {
        if self.runs.get(&id).is_some_and(|run| self.has_told_end_of(run)) {
            return;
        }
        let Some(mut run) = self.runs.remove(&id) else { return };
        self.changed = true;
        if self.looks_again(now, id, &mut run, &mut outcome, entries, todo) {
            return;
        }
        Self::excuse_a_needless_demotion(&run, &mut outcome);
        if let Some(look) = self.look_in_place_of(&run, &outcome) {
            run.op = look;
        }
        // The journal keeps the outcome of an ordered run until the log has it: should this
        // daemon die before, the next one tells it.
        if run.order.is_some() && outcome.status != ExecStatus::Lost {
            run.ended = true;
            self.runs.insert(id, run.clone());
        } else {
            todo.push(Output::ForgetRun(id));
        }
        self.miss_what_came_before(id, &run.op, &outcome, todo);
        if outcome.status == ExecStatus::Lost {
            self.look_after(run, todo);
        } else if let Some(lost) = run.looks_for {
            let seen = AgentOutcome { rc: what_it_did(&lost, outcome.rc), ..outcome };
            if lost.class == "stonith" {
                self.watch_over(&lost, seen.rc);
            }
            self.go_on_watching(now, &lost, seen.rc, entries, todo);
            self.tell(&lost, run.order.as_ref(), &seen, entries);
        } else if run.op.interval > 0 {
            self.recurring_ended(now, id, &run.op, &outcome, entries);
        } else {
            if run.op.class == "stonith" {
                self.watch_over(&run.op, outcome.rc);
            }
            self.go_on_watching(now, &run.op, outcome.rc, entries, todo);
            self.tell(&run.op, run.order.as_ref(), &outcome, entries);
        }
        self.stop_devices(now, entries);
    }

    /// Whether this end is on its way into the log: the journal tells it to each new life of the
    /// daemon, and what happened later must not be followed by it.
    fn has_told_end_of(&self, run: &Run) -> bool {
        let order = run.order.as_ref().map(|order| order.id);
        run.ended && self.untold.values().any(|result| result.order == order)
    }

    fn new_run(&mut self) -> RunId {
        self.next_run += 1;
        RunId(self.next_run)
    }

    fn begin(
        &mut self,
        now: Now,
        op: ResourceOp,
        order: Option<ActionRequest>,
        entries: &mut Vec<Entry>,
        todo: &mut Vec<Output>,
    ) -> Option<RunId> {
        if op.class == "stonith" && op.operation == "stop" && self.is_being_tried(&op.resource) {
            self.device_stops.push((op, order));
            return None;
        }
        if op.class == "stonith"
            && let Some(rc) = self.answer_for_device(&op)
        {
            let outcome = AgentOutcome::immediate(now, rc);
            self.tell(&op, order.as_ref(), &outcome, entries);
            return None;
        }
        let op = if self.follows_a_reload(&op) { op } else { self.running.as_begun(op) };
        self.running.begins(&op);
        if matches!(op.operation.as_str(), "start" | "migrate_from") || op.is_probe {
            self.stopped_alone.remove(&op.key.resource);
        }
        let id = self.new_run();
        self.runs.insert(id, Run { order, op: op.clone(), looks_for: None, ended: false });
        todo.push(Output::RunAgent { run: id, op: Box::new(op) });
        Some(id)
    }

    fn tell(
        &mut self,
        op: &ResourceOp,
        order: Option<&ActionRequest>,
        outcome: &AgentOutcome,
        entries: &mut Vec<Entry>,
    ) {
        self.call += 1;
        self.changed = true;
        let op = &self.has_ended(op, outcome.rc);
        self.note_alone(op, order.is_none_or(|order| order.id.is_local()), outcome.rc);
        let result = OperationResult {
            node: self.name.clone(),
            life: self.life,
            order: order.map(|order| order.id),
            resource: op.resource.clone(),
            class: op.class.clone(),
            provider: op.provider.clone(),
            agent: op.agent.clone(),
            expected_rc: op.expected_rc,
            is_probe: op.is_probe,
            recorded: op.operation != "notify",
            record: book::record(&self.name, op, order, outcome, self.call),
            listed: outcome.listed.clone(),
            afterwards: order.and_then(|order| order.afterwards.clone()),
        };
        if order.is_none() || op.interval == 0 {
            self.untold.insert(self.call, result.clone());
        }
        entries.push(Entry::Result(Box::new(result)));
    }
}
