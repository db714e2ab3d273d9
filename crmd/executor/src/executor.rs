//! Runs the operations of each instance one at a time, in log order.
//!
//! An intent begins only when the reports before it are committed, so its row is up to date.

mod schedule;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use rota_ids::{Incarnation, Moment, NodeName, Term, Text, ViewId, WallTime};
use rota_instance::{OcfCode, Op, Role};
use rota_transition::ResourceOp;

use crate::agent::{AgentOutcome, ExecStatus, Now, RunId};
use crate::job::{Finished, Job};
use crate::memory::Memory;
use crate::order::{Order, OrderId, OrderTask, Token};
use crate::record;
use crate::report::{OperationResult, Report};
use crate::row::{Instance, Intent};
use schedule::Schedule;

/// How long after its timeout the result of a call counts as lost.
const RESULT_LOST_AFTER: Duration = Duration::from_secs(60);

/// Which intents may begin.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Permit {
    /// None: the rows may be out of date, or the daemon is exiting.
    Nothing,
    /// Starts, promotions and migrations are declined.
    DeclineActivations,
    /// They wait.
    DeferActivations,
    /// All.
    Everything,
}

/// What the executor's owner has to do, after it has saved the [`Memory`].
#[derive(Clone, Debug, PartialEq)]
pub enum Output {
    /// Call an agent, and answer with [`Executor::call_ended`].
    Call(RunId, Box<ResourceOp>),
    /// Cancel a call.
    Cancel(RunId),
    /// Remove a call from the journal.
    Forget(RunId),
    /// Log a report, and answer with [`Executor::committed`].
    Report(Box<Report>),
}

#[derive(Default)]
struct Slot {
    row: Instance,
    schedule: Schedule,
    /// The monitor that is running.
    monitor: Option<Box<Job>>,
    wake_at: Option<Moment>,
}

struct Call {
    instance: Text,
    lost_at: Moment,
    /// Begun by an earlier daemon, so it may have ended long ago.
    is_adopted: bool,
}

/// The executor of one node.
pub struct Executor {
    node: NodeName,
    incarnation: Incarnation,
    memory: Memory,
    is_unsaved: bool,
    slots: BTreeMap<Text, Box<Slot>>,
    calls: BTreeMap<RunId, Call>,
    last_run: RunId,
    permit: Permit,
    /// Activations with an older token have expired.
    current: Token,
    /// Instances that may be able to proceed.
    changed: BTreeSet<Text>,
    wakeups: BTreeSet<(Moment, Text)>,
    outputs: Vec<Output>,
}

impl Executor {
    /// An executor that continues from `memory`, and numbers its calls after `last_run`.
    pub fn new(node: NodeName, incarnation: Incarnation, memory: Memory, last_run: RunId) -> Self {
        Self {
            node,
            incarnation,
            memory,
            is_unsaved: true,
            slots: BTreeMap::new(),
            calls: BTreeMap::new(),
            last_run,
            permit: Permit::Nothing,
            current: Token::default(),
            changed: BTreeSet::new(),
            wakeups: BTreeSet::new(),
            outputs: Vec::new(),
        }
    }

    /// Resends reports, and adopts the calls that are `journaled`: their results will follow.
    pub fn resume(&mut self, now: Now, journaled: &BTreeSet<RunId>) {
        for report in &mut self.memory.reports {
            report.incarnation = self.incarnation;
            self.outputs.push(Output::Report(Box::new(report.clone())));
        }
        for (instance, mut jobs) in std::mem::take(&mut self.memory.jobs) {
            // An intent that never began is still in the table.
            jobs.retain(|job| job.order.id.is_own() || journaled.contains(&job.run));
            let Some((run, call)) = jobs.front().map(|job| (job.run, job.call())) else { continue };
            self.memory.jobs.insert(instance.clone(), jobs);
            if journaled.contains(&run) {
                let lost_at = lost_at(now, &call);
                self.calls.insert(run, Call { instance, lost_at, is_adopted: true });
            } else {
                self.call(now, &instance);
            }
        }
    }

    /// Takes the committed row of an instance; none if it was removed.
    pub fn follow(&mut self, instance: &Text, row: Option<&Instance>) {
        self.slots.entry(instance.clone()).or_default().row = row.cloned().unwrap_or_default();
        self.changed.insert(instance.clone());
    }

    /// Replaces all rows of this node.
    pub fn follow_all<'r>(&mut self, rows: impl Iterator<Item = (&'r Text, &'r Instance)>) {
        self.slots.values_mut().for_each(|slot| slot.row = Instance::default());
        self.changed.extend(self.slots.keys().cloned());
        rows.for_each(|(instance, row)| self.follow(instance, Some(row)));
    }

    /// Declines the activations that were requested in an earlier Raft term or membership and have not
    /// begun. What they are ordered after may have been stopped since, so the DC schedules them again.
    pub fn expire_before(&mut self, term: Term, view: ViewId) {
        self.current = Token { term, view, transition: 0 };
    }

    /// Numbers later reports above this one.
    pub fn continue_after(&mut self, sequence: i64) {
        self.memory.sequence = self.memory.sequence.max(sequence);
    }

    /// A report is in the log, and [`Self::follow`] has been given its effect.
    pub fn committed(&mut self, report: &Report) {
        if report.incarnation == self.incarnation {
            self.sequence_committed(&report.instance, report.sequence);
        }
    }

    /// The same for a report of this daemon, by its instance and number.
    pub fn sequence_committed(&mut self, instance: &Text, sequence: i64) {
        self.memory.reports.retain(|own| own.sequence != sequence);
        self.changed.insert(instance.clone());
        self.is_unsaved = true;
    }

    /// Begins what can begin, and returns everything that has to be done since the last call.
    pub fn advance(&mut self, now: Now, permit: Permit) -> Vec<Output> {
        if std::mem::replace(&mut self.permit, permit) != permit {
            self.changed.extend(self.slots.keys().chain(self.memory.running.keys()).cloned());
        }
        while let Some((&run, _)) = self.calls.iter().find(|(_, it)| it.lost_at <= now.moment) {
            self.outputs.push(Output::Cancel(run));
            let lost = AgentOutcome { status: ExecStatus::Lost, ..AgentOutcome::at_once(now, 1) };
            self.call_ended(now, run, lost);
        }
        while self.next_wake().is_some_and(|at| at <= now.moment) {
            self.changed.extend(self.wakeups.pop_first().map(|(_, instance)| instance));
        }
        while let Some(instance) = self.changed.pop_first() {
            self.proceed(now, &instance);
        }
        std::mem::take(&mut self.outputs)
    }

    /// When the next monitor is due.
    pub fn next_wake(&self) -> Option<Moment> {
        self.wakeups.first().map(|(at, _)| *at)
    }

    /// Runs the monitors of an instance now, because the host says that it may have exited.
    pub fn monitor_now(&mut self, now: Now, instance: &Text) {
        if let Some(slot) = self.slots.get_mut(instance) {
            slot.schedule.hurry(now.moment);
            self.changed.insert(instance.clone());
        }
    }

    /// Queues a stop or demotion that no DC has logged. Returns its call, if it needs an agent.
    pub fn run_alone(
        &mut self,
        now: Now,
        op: Op,
        request: ResourceOp,
        token: Token,
    ) -> Option<RunId> {
        let (instance, run) = (request.resource.clone(), self.next_run());
        let needs_agent = runs_something(&request);
        let logged = self.slots.get(&instance).map(|slot| &slot.row.definitions);
        let definitions =
            self.memory.running.get(&instance).or(logged).cloned().unwrap_or_default();
        let id = OrderId::of_own(token.term, self.incarnation.boot, run);
        let order = Order { id, token, task: OrderTask::Run(Box::new(request)), afterwards: None };
        let row = Instance { definitions, ..Instance::default() };
        self.cancel_monitor(&instance);
        self.queue(now, &instance, Job::new(Arc::new(order), op, None, &row, run));
        needs_agent.then_some(run)
    }

    /// Takes the result of a call.
    pub fn call_ended(&mut self, now: Now, run: RunId, mut outcome: AgentOutcome) {
        let Some(Call { instance, is_adopted, .. }) = self.calls.remove(&run) else { return };
        self.outputs.push(Output::Forget(run));
        // The wall clock may have been stepped during the call.
        let started = now.wall.0.saturating_sub(outcome.exec_ms / 1_000);
        if !is_adopted && started.abs_diff(outcome.started.0) > 2 {
            outcome.started = WallTime(started);
        }
        self.take_result(now, &instance, outcome);
    }

    /// The instance of a running call.
    pub fn instance_of(&self, run: RunId) -> Option<&Text> {
        self.calls.get(&run).map(|call| &call.instance)
    }

    /// The reports that are not committed yet, oldest first.
    pub fn uncommitted(&self) -> impl Iterator<Item = &Report> {
        self.memory.reports.iter()
    }

    /// The operations begun by [`Self::run_alone`] that have not ended.
    pub fn own_orders(&self) -> impl Iterator<Item = &Order> {
        self.memory.jobs.values().flatten().map(|job| &*job.order).filter(|order| order.id.is_own())
    }

    /// The state to save.
    pub const fn memory(&self) -> &Memory {
        &self.memory
    }

    /// Whether [`Self::memory`] has changed since the last call.
    pub fn take_unsaved(&mut self) -> bool {
        std::mem::take(&mut self.is_unsaved)
    }

    fn proceed(&mut self, now: Now, instance: &Text) {
        let slot = self.slots.entry(instance.clone()).or_default();
        if let Some(at) = slot.wake_at.take() {
            self.wakeups.remove(&(at, instance.clone()));
        }
        // A monitor would see an action half done.
        let acts = slot.row.pending.iter().any(|it| it.op != Op::Notify);
        if let Some(job) = &slot.monitor {
            if !acts && slot.row.intent(job.order.id.into()).is_some() {
                return;
            }
            self.cancel_monitor(instance);
        }
        let is_busy = self.memory.jobs.contains_key(instance)
            || self.uncommitted().any(|report| report.instance == *instance);
        let Some(slot) = self.slots.get_mut(instance) else { return };
        if is_busy || self.permit == Permit::Nothing {
            return;
        }
        let running = (slot.row.presumed > Role::Stopped).then_some(&*slot.row.definitions);
        self.is_unsaved |= self.memory.set_running(instance, running);
        let may_be_promoted = slot.row.possible().highest() == Role::Promoted;
        self.is_unsaved |= self.memory.set_promoted(instance, may_be_promoted);
        slot.schedule.follow(now.moment, &slot.row);
        let next = match slot.row.next_intent() {
            None => slot.schedule.take_due(now.moment).and_then(|id| slot.row.intent(id)),
            pending => pending,
        };
        if let Some(intent) = next.cloned() {
            return self.begin(now, instance, intent);
        }
        slot.wake_at = slot.schedule.next_due();
        self.wakeups.extend(slot.wake_at.map(|at| (at, instance.clone())));
        if slot.wake_at.is_none() && !slot.row.may_be_active() {
            self.slots.remove(instance);
        }
    }

    fn begin(&mut self, now: Now, instance: &Text, intent: Intent) {
        let is_withdrawn = intent.is_withdrawn();
        let Intent { op, definition, payload: order, .. } = intent;
        let run = self.next_run();
        let Some(slot) = self.slots.get_mut(instance) else { return };
        let activates = op.activates() && order.operation().is_some_and(|it| it.class != "stonith");
        // The node has stopped the instance without quorum since this was logged.
        let is_obsolete = slot.row.presumed == Role::Stopped
            && matches!(op, Op::Promote | Op::Demote | Op::Reload | Op::MigrateTo(_));
        // `migrate_from` never expires: the instance has already arrived on this node.
        let has_expired = order.token < self.current && !matches!(op, Op::MigrateFrom(_));
        let is_declined = activates && (has_expired || self.permit == Permit::DeclineActivations);
        if is_withdrawn || is_obsolete || is_declined {
            return self.report(instance, &order, None, true);
        }
        if activates && self.permit == Permit::DeferActivations {
            return;
        }
        if op == Op::Start {
            self.memory.set_running(instance, Some(definition.as_slice()));
        }
        let job = Job::new(order, op, definition, &slot.row, run);
        if matches!(op, Op::Monitor { .. }) {
            slot.monitor = Some(Box::new(job));
            self.call(now, instance);
        } else {
            self.queue(now, instance, job);
        }
    }

    fn queue(&mut self, now: Now, instance: &Text, job: Job) {
        self.is_unsaved = true;
        let jobs = self.memory.jobs.entry(instance.clone()).or_default();
        jobs.push_back(job);
        if jobs.len() == 1 {
            self.call(now, instance);
        }
    }

    fn current_job(&mut self, instance: &Text) -> Option<&mut Job> {
        match self.memory.jobs.get_mut(instance) {
            Some(jobs) => jobs.front_mut(),
            None => self.slots.get_mut(instance)?.monitor.as_deref_mut(),
        }
    }

    fn call(&mut self, now: Now, instance: &Text) {
        let Some(job) = self.current_job(instance) else { return };
        let (run, call) = (job.run, job.call());
        let without_agent = match job.op {
            _ if runs_something(&call) => None,
            Op::Probe { .. } if !job.was_running => Some(OcfCode::NotRunning),
            Op::Probe { .. } | Op::Stop => Some(OcfCode::Success),
            _ => None,
        };
        if let Some(code) = without_agent {
            return self.take_result(now, instance, AgentOutcome::at_once(now, code.number()));
        }
        let (instance, lost_at) = (instance.clone(), lost_at(now, &call));
        self.calls.insert(run, Call { instance, lost_at, is_adopted: false });
        self.outputs.push(Output::Call(run, Box::new(call)));
    }

    fn take_result(&mut self, now: Now, instance: &Text, outcome: AgentOutcome) {
        self.is_unsaved |= self.memory.jobs.contains_key(instance);
        self.changed.insert(instance.clone());
        let next_run = self.next_run();
        let Some(job) = self.current_job(instance) else { return };
        let (order, op) = (Arc::clone(&job.order), job.op);
        match job.advance(outcome) {
            None => job.run = next_run,
            Some(end) if matches!(op, Op::Monitor { .. }) => {
                self.monitor_ended(instance, &order, end)
            }
            Some(end) => self.job_ended(now, instance, (&order, op), end),
        }
        self.call(now, instance);
    }

    fn monitor_ended(&mut self, instance: &Text, order: &Order, mut end: Finished) {
        let Some(slot) = self.slots.get_mut(instance) else { return };
        slot.monitor = None;
        let id = order.id.into();
        let Some(monitor) = slot.row.monitors.iter().find(|it| it.intent.id == id) else { return };
        let code = record::code(end.outcome.rc, end.outcome.status.number());
        if end.definitions == slot.row.definitions {
            end.definitions.clear();
        }
        let is_redefined = code.role().is_some() && !end.definitions.is_empty();
        if monitor.last != Some(code) || is_redefined || end.outcome.listed.is_some() {
            let is_first = monitor.last.is_none();
            self.report(instance, order, Some(end), is_first);
        }
    }

    fn job_ended(&mut self, now: Now, instance: &Text, (order, op): (&Order, Op), end: Finished) {
        if let Some(mut jobs) = self.memory.jobs.remove(instance).filter(|jobs| jobs.len() > 1) {
            jobs.pop_front();
            self.memory.jobs.insert(instance.clone(), jobs);
        }
        if op == Op::Stop && record::code(end.outcome.rc, end.outcome.status.number()).is_success()
        {
            self.memory.running.remove(instance);
        } else if !end.definitions.is_empty() {
            self.memory.set_running(instance, Some(&end.definitions));
        }
        if let Some(slot) = self.slots.get_mut(instance).filter(|_| op != Op::Notify) {
            slot.schedule.restart(now.moment);
        }
        self.report(instance, order, Some(end), true);
    }

    /// Later results of a monitor are not `awaited`: they belong to no transition.
    fn report(&mut self, instance: &Text, order: &Order, end: Option<Finished>, awaited: bool) {
        self.memory.sequence += 1;
        let (node, sequence) = (self.node.clone(), self.memory.sequence);
        let (incarnation, answered) = (self.incarnation, awaited.then_some(order));
        let result = end.as_ref().map(|Finished { call, outcome, .. }| {
            let record = record::completed(&node, call, answered, outcome, sequence);
            let listed = outcome.listed.clone();
            OperationResult {
                listed,
                ..OperationResult::new(&node, incarnation, call, answered, record)
            }
        });
        let definitions = end.map(|end| end.definitions).unwrap_or_default();
        let (instance, order) = (instance.clone(), order.id);
        let report = Report { node, incarnation, instance, order, sequence, result, definitions };
        self.outputs.push(Output::Report(Box::new(report.clone())));
        self.memory.reports.push_back(report);
        self.is_unsaved = true;
    }

    fn cancel_monitor(&mut self, instance: &Text) {
        if let Some(job) = self.slots.get_mut(instance).and_then(|slot| slot.monitor.take()) {
            self.calls.remove(&job.run);
            self.outputs.extend([Output::Cancel(job.run), Output::Forget(job.run)]);
        }
    }

    const fn next_run(&mut self) -> RunId {
        self.last_run.0 += 1;
        self.last_run
    }
}

fn lost_at(now: Now, call: &ResourceOp) -> Moment {
    now.moment + Duration::from_millis(call.timeout_ms.into()) + RESULT_LOST_AFTER
}

/// A fence device or a guest's connection is "started" by testing it, so it has nothing to stop or probe.
fn runs_something(call: &ResourceOp) -> bool {
    call.class != "stonith" && !call.is_connection()
}
