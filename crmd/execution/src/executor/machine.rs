//! Runs the operations of each resource instance one at a time, in Raft log order.
//!
//! An intent (a logged operation request) starts only after the instance's earlier results are committed, so the
//! instance's recorded state is up to date.

mod schedule;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use crate::transition::ResourceOp;
use rota_instance::{OcfCode, Op, Role, RoleSet, observer};
use rota_types::{Incarnation, Moment, NodeName, Term, Text, ViewId, WallTime};

use crate::executor::action_request::{
    ActionRequest, ActionRequestId, FencingToken, RequestedAction,
};
use crate::executor::agent::{AgentOutcome, ExecStatus, Now, RunId};
use crate::executor::instance_row::{Instance, Intent};
use crate::executor::job::{Job, JobResult};
use crate::executor::persistent_state::PersistentState;
use crate::executor::record;
use crate::executor::report::{OperationResult, Report};
use schedule::MonitorSchedule;

/// How long after an agent call's timeout its result is considered lost.
const RESULT_LOST_AFTER: Duration = Duration::from_secs(60);

/// Which intents (logged operation requests) the executor may start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ExecutionPermit {
    /// No operation may start: the recorded instance states may be outdated, or the daemon is exiting.
    Nothing,
    /// Starts, promotions and migrations are declined.
    DeclineActivations,
    /// Starts, promotions and migrations wait; other operations may start.
    DeferActivations,
    /// All operations may start.
    Everything,
}

/// An effect that the executor's caller must perform after saving the [`PersistentState`].
#[derive(Clone, Debug, PartialEq)]
pub enum Output {
    /// Call an agent, and answer with [`Executor::on_call_finished`].
    Call(RunId, Box<ResourceOp>),
    /// Cancel an agent call.
    Cancel(RunId),
    /// Remove an agent call from the operation journal.
    Forget(RunId),
    /// Append a result report to the Raft log, and call [`Executor::on_committed`] once it is committed.
    Report(Box<Report>),
}

#[derive(Default)]
struct InstanceSlot {
    row: Instance,
    schedule: MonitorSchedule,
    /// The monitor that is running.
    monitor: Option<Box<Job>>,
    wake_at: Option<Moment>,
}

struct AgentCall {
    instance: Text,
    result_deadline: Moment,
    /// Whether an earlier daemon started the agent call, which may therefore have finished long ago.
    is_adopted: bool,
}

/// The executor of one node.
pub struct Executor {
    node: NodeName,
    incarnation: Incarnation,
    persistent: PersistentState,
    is_dirty: bool,
    slots: BTreeMap<Text, Box<InstanceSlot>>,
    calls: BTreeMap<RunId, AgentCall>,
    /// The failed agent calls that are repeated once all operations may start.
    suspended: BTreeMap<RunId, (Text, AgentOutcome)>,
    last_run: RunId,
    permit: ExecutionPermit,
    /// The oldest fencing token with which a start, promotion or migration may still begin.
    min_token: FencingToken,
    /// The instances whose state has changed, so that their next operation may be able to start.
    changed_instances: BTreeSet<Text>,
    wakeups: BTreeSet<(Moment, Text)>,
    outputs: Vec<Output>,
}

impl Executor {
    /// Creates an executor that resumes from `persistent` and assigns agent call ids above `last_run`.
    pub fn new(
        node: NodeName,
        incarnation: Incarnation,
        persistent: PersistentState,
        last_run: RunId,
    ) -> Self {
        Self {
            node,
            incarnation,
            persistent,
            is_dirty: true,
            slots: BTreeMap::new(),
            calls: BTreeMap::new(),
            suspended: BTreeMap::new(),
            last_run,
            permit: ExecutionPermit::Nothing,
            min_token: FencingToken::default(),
            changed_instances: BTreeSet::new(),
            wakeups: BTreeSet::new(),
            outputs: Vec::new(),
        }
    }

    /// Resumes after a daemon restart: resends uncommitted reports, and awaits the agent calls in `journaled`.
    pub fn resume(&mut self, now: Now, journaled: &BTreeSet<RunId>) {
        for report in &mut self.persistent.reports {
            report.incarnation = self.incarnation;
            self.outputs.push(Output::Report(Box::new(report.clone())));
        }
        for (instance, mut jobs) in std::mem::take(&mut self.persistent.jobs) {
            // Drop requested jobs that never started; they are still pending in the instance table.
            jobs.retain(|job| job.request.id.is_local() || journaled.contains(&job.run));
            let Some((run, call)) = jobs.front().map(|job| (job.run, job.current_call())) else {
                continue;
            };
            self.persistent.jobs.insert(instance.clone(), jobs);
            if journaled.contains(&run) {
                let deadline = result_deadline(now, &call);
                self.calls.insert(
                    run,
                    AgentCall { instance, result_deadline: deadline, is_adopted: true },
                );
            } else {
                self.call_agent(now, &instance);
            }
        }
    }

    /// Updates an instance's committed state from the instance table. `row` is `None` if the instance was removed.
    pub fn update_row(&mut self, instance: &Text, row: Option<&Instance>) {
        self.slots.entry(instance.clone()).or_default().row = row.cloned().unwrap_or_default();
        self.changed_instances.insert(instance.clone());
    }

    /// Replaces the committed state of all of this node's instances with `rows` from the instance table.
    pub fn replace_rows<'r>(&mut self, rows: impl Iterator<Item = (&'r Text, &'r Instance)>) {
        self.slots.values_mut().for_each(|slot| slot.row = Instance::default());
        self.changed_instances.extend(self.slots.keys().cloned());
        rows.for_each(|(instance, row)| self.update_row(instance, Some(row)));
    }

    /// Declines pending starts, promotions and migrations from an earlier Raft term or membership. The resources they
    /// depend on may have stopped since, so the DC must schedule them again.
    pub fn expire_before(&mut self, term: Term, view: ViewId) {
        self.min_token = FencingToken { term, view, transition: 0 };
    }

    /// Ensures that future reports get sequence numbers above `sequence`.
    pub fn advance_sequence(&mut self, sequence: i64) {
        self.persistent.sequence = self.persistent.sequence.max(sequence);
    }

    /// Marks a report as committed to the Raft log. Its effect must already have been passed to [`Self::update_row`].
    pub fn on_committed(&mut self, report: &Report) {
        if report.incarnation == self.incarnation {
            self.on_sequence_committed(&report.instance, report.sequence);
        }
    }

    /// Marks one of this daemon's reports, identified by instance and sequence number, as committed.
    pub fn on_sequence_committed(&mut self, instance: &Text, sequence: i64) {
        self.persistent.reports.retain(|own| own.sequence != sequence);
        self.changed_instances.insert(instance.clone());
        self.is_dirty = true;
    }

    /// Starts all operations that are ready, and returns the effects accumulated since the previous call.
    pub fn advance(&mut self, now: Now, permit: ExecutionPermit) -> Vec<Output> {
        if std::mem::replace(&mut self.permit, permit) != permit {
            self.changed_instances
                .extend(self.slots.keys().chain(self.persistent.running.keys()).cloned());
        }
        while let Some((&run, _)) =
            self.calls.iter().find(|(_, it)| it.result_deadline <= now.moment)
        {
            self.outputs.push(Output::Cancel(run));
            let lost = AgentOutcome { status: ExecStatus::Lost, ..AgentOutcome::immediate(now, 1) };
            self.on_call_finished(now, run, lost);
        }
        self.resume_suspended(now);
        while self.next_wake().is_some_and(|at| at <= now.moment) {
            self.changed_instances.extend(self.wakeups.pop_first().map(|(_, instance)| instance));
        }
        while let Some(instance) = self.changed_instances.pop_first() {
            self.advance_instance(now, &instance);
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
            slot.schedule.make_all_due(now.moment);
            self.changed_instances.insert(instance.clone());
        }
    }

    /// Queues a stop or demotion that no DC requested. Returns the id of the agent call, if one is needed.
    pub fn run_unlogged(
        &mut self,
        now: Now,
        op: Op,
        request: ResourceOp,
        token: FencingToken,
    ) -> Option<RunId> {
        let (instance, run) = (request.resource.clone(), self.next_run_id());
        let needs_agent = manages_service(&request) && !ends_observation(op, &request);
        let logged = self.slots.get(&instance).map(|slot| &slot.row.definitions);
        let definitions =
            self.persistent.running.get(&instance).or(logged).cloned().unwrap_or_default();
        let id = ActionRequestId::for_local_action(token.term, self.incarnation.boot, run);
        let action = ActionRequest {
            id,
            token,
            task: RequestedAction::Run(Box::new(request)),
            post_notifications: None,
        };
        let settled = RoleSet::up_to(Role::Started);
        let row = Instance { settled, definitions, ..Instance::default() };
        self.cancel_monitor(&instance);
        self.enqueue_job(now, &instance, Job::new(Arc::new(action), op, None, &row, run));
        needs_agent.then_some(run)
    }

    /// Processes the result of an agent call.
    pub fn on_call_finished(&mut self, now: Now, run: RunId, mut outcome: AgentOutcome) {
        let Some(AgentCall { instance, is_adopted, .. }) = self.calls.remove(&run) else { return };
        self.outputs.push(Output::Forget(run));
        // The wall clock may have been stepped during the call.
        let started = now.wall.0.saturating_sub(outcome.exec_ms / 1_000);
        if !is_adopted && started.abs_diff(outcome.started.0) > 2 {
            outcome.started = WallTime(started);
        }
        self.handle_result(now, &instance, outcome);
    }

    /// Disregards the failure of an agent call that the cluster itself has held up. A monitor runs again at its next
    /// interval. Another call is repeated when all operations may start, and fails if the node declines activations.
    pub fn repeat_call(&mut self, run: RunId, outcome: AgentOutcome) {
        let Some(AgentCall { instance, .. }) = self.calls.remove(&run) else { return };
        if self.persistent.jobs.contains_key(&instance) {
            self.suspended.insert(run, (instance, outcome));
        } else {
            self.slots.entry(instance.clone()).or_default().monitor = None;
            self.outputs.push(Output::Forget(run));
            self.changed_instances.insert(instance);
        }
    }

    fn resume_suspended(&mut self, now: Now) {
        if self.permit == ExecutionPermit::DeferActivations {
            return;
        }
        for (run, (instance, outcome)) in std::mem::take(&mut self.suspended) {
            self.outputs.push(Output::Forget(run));
            let (next_run, may_repeat) =
                (self.next_run_id(), self.permit == ExecutionPermit::Everything);
            match self.current_job(&instance) {
                Some(job) if may_repeat => {
                    job.run = next_run;
                    self.is_dirty = true;
                    self.call_agent(now, &instance);
                }
                _ => self.handle_result(now, &instance, outcome),
            }
        }
    }

    /// The resource instance that a running agent call acts on.
    pub fn instance_of(&self, run: RunId) -> Option<&Text> {
        self.calls.get(&run).map(|call| &call.instance)
    }

    /// The reports that are not committed yet, oldest first.
    pub fn uncommitted_reports(&self) -> impl Iterator<Item = &Report> {
        self.persistent.reports.iter()
    }

    /// The operations begun by [`Self::run_unlogged`] that have not ended.
    pub fn unlogged_requests(&self) -> impl Iterator<Item = &ActionRequest> {
        self.persistent
            .jobs
            .values()
            .flatten()
            .map(|job| &*job.request)
            .filter(|action| action.id.is_local())
    }

    /// The state to save.
    pub const fn persistent_state(&self) -> &PersistentState {
        &self.persistent
    }

    /// Whether [`Self::persistent_state`] has changed since the last call.
    pub fn take_dirty(&mut self) -> bool {
        std::mem::take(&mut self.is_dirty)
    }

    fn advance_instance(&mut self, now: Now, instance: &Text) {
        let slot = self.slots.entry(instance.clone()).or_default();
        if let Some(at) = slot.wake_at.take() {
            self.wakeups.remove(&(at, instance.clone()));
        }
        // Monitors must not overlap other actions, or they would observe an intermediate state.
        let has_pending_action = slot.row.pending.iter().any(|it| it.op != Op::Notify);
        if let Some(job) = &slot.monitor {
            if !has_pending_action && slot.row.intent(job.request.id.into()).is_some() {
                return;
            }
            self.cancel_monitor(instance);
        }
        self.cancel_abandoned_migration(instance);
        let is_busy = self.persistent.jobs.contains_key(instance)
            || self.uncommitted_reports().any(|report| report.instance == *instance);
        let Some(slot) = self.slots.get_mut(instance) else { return };
        if is_busy || self.permit == ExecutionPermit::Nothing {
            return;
        }
        let running = (slot.row.presumed > Role::Stopped).then_some(&*slot.row.definitions);
        self.is_dirty |= self.persistent.set_running(instance, running);
        let may_be_promoted = slot.row.possible_roles().highest() == Role::Promoted;
        self.is_dirty |= self.persistent.set_promoted(instance, may_be_promoted);
        if !slot.row.may_be_active() || slot.row.migration.is_some() {
            self.is_dirty |= self.persistent.rejected.remove(instance).is_some();
        }
        slot.schedule.sync_timers(now.moment, &slot.row);
        let next = match slot.row.next_intent() {
            None => slot.schedule.take_due(now.moment).and_then(|id| slot.row.intent(id)),
            pending => pending,
        };
        if let Some(intent) = next.cloned() {
            return self.start_intent(now, instance, intent);
        }
        slot.wake_at = slot.schedule.next_due();
        self.wakeups.extend(slot.wake_at.map(|at| (at, instance.clone())));
        if slot.wake_at.is_none() && !slot.row.may_be_active() {
            self.slots.remove(instance);
        }
    }

    fn start_intent(&mut self, now: Now, instance: &Text, intent: Intent) {
        let is_withdrawn = intent.is_withdrawn();
        let Intent { op, definition, payload: action, .. } = intent;
        let run = self.next_run_id();
        let Some(slot) = self.slots.get_mut(instance) else { return };
        let activates =
            op.is_activation() && action.operation().is_some_and(|it| it.class != "stonith");
        // The request is obsolete if the node has since stopped the instance on its own, without quorum.
        let is_obsolete = slot.row.presumed == Role::Stopped
            && matches!(op, Op::Promote | Op::Demote | Op::Reload | Op::MigrateTo(_));
        let has_expired = action.token < self.min_token && op.expires();
        let is_declined =
            activates && (has_expired || self.permit == ExecutionPermit::DeclineActivations);
        if is_withdrawn || is_obsolete || is_declined {
            return self.emit_report(instance, &action, None, true);
        }
        if activates && self.permit == ExecutionPermit::DeferActivations {
            return;
        }
        if op == Op::Start {
            self.persistent.set_running(instance, Some(definition.as_slice()));
        }
        let job = Job::new(action, op, definition, &slot.row, run);
        if matches!(op, Op::Monitor { .. }) {
            slot.monitor = Some(Box::new(job));
            self.call_agent(now, instance);
        } else {
            self.enqueue_job(now, instance, job);
        }
    }

    fn enqueue_job(&mut self, now: Now, instance: &Text, job: Job) {
        self.is_dirty = true;
        let jobs = self.persistent.jobs.entry(instance.clone()).or_default();
        jobs.push_back(job);
        if jobs.len() == 1 {
            self.call_agent(now, instance);
        }
    }

    fn current_job(&mut self, instance: &Text) -> Option<&mut Job> {
        match self.persistent.jobs.get_mut(instance) {
            Some(jobs) => jobs.front_mut(),
            None => self.slots.get_mut(instance)?.monitor.as_deref_mut(),
        }
    }

    fn call_agent(&mut self, now: Now, instance: &Text) {
        let Some(job) = self.current_job(instance) else { return };
        let (run, call) = (job.run, job.current_call());
        let without_agent = match job.op {
            op if ends_observation(op, &call) => Some(OcfCode::Success),
            _ if manages_service(&call) => None,
            Op::Probe { .. } if !job.was_running => Some(OcfCode::NotRunning),
            Op::Probe { .. } | Op::Stop => Some(OcfCode::Success),
            _ => None,
        };
        if let Some(code) = without_agent {
            return self.handle_result(now, instance, AgentOutcome::immediate(now, code.number()));
        }
        let (instance, deadline) = (instance.clone(), result_deadline(now, &call));
        self.calls
            .insert(run, AgentCall { instance, result_deadline: deadline, is_adopted: false });
        self.outputs.push(Output::Call(run, Box::new(call)));
    }

    fn handle_result(&mut self, now: Now, instance: &Text, mut outcome: AgentOutcome) {
        self.is_dirty |= self.persistent.jobs.contains_key(instance);
        self.changed_instances.insert(instance.clone());
        let next_run = self.next_run_id();
        let mut rejection = self.persistent.rejected.remove(instance).unwrap_or_default();
        if let Some(job) = self.current_job(instance) {
            job.track_rejection(&mut rejection, &mut outcome);
        }
        if !rejection.is_empty() {
            self.persistent.rejected.insert(instance.clone(), rejection);
        }
        let Some(job) = self.current_job(instance) else { return };
        let (action, op) = (Arc::clone(&job.request), job.op);
        match job.advance(outcome) {
            None => job.run = next_run,
            Some(job_result) if matches!(op, Op::Monitor { .. }) => {
                self.on_monitor_finished(instance, &action, job_result)
            }
            Some(job_result) => self.on_job_finished(now, instance, (&action, op), job_result),
        }
        self.call_agent(now, instance);
    }

    fn on_monitor_finished(
        &mut self,
        instance: &Text,
        action: &ActionRequest,
        mut job_result: JobResult,
    ) {
        let Some(slot) = self.slots.get_mut(instance) else { return };
        slot.monitor = None;
        let id = action.id.into();
        let Some(monitor) = slot.row.monitors.iter().find(|it| it.intent.id == id) else { return };
        let code = record::ocf_code(job_result.outcome.rc, job_result.outcome.status.number());
        if job_result.definitions == slot.row.definitions {
            job_result.definitions.clear();
        }
        let is_redefined = code.role().is_some() && !job_result.definitions.is_empty();
        if monitor.last != Some(code) || is_redefined || job_result.outcome.listed.is_some() {
            let is_first = monitor.last.is_none();
            self.emit_report(instance, action, Some(job_result), is_first);
        }
    }

    fn on_job_finished(
        &mut self,
        now: Now,
        instance: &Text,
        (action, op): (&ActionRequest, Op),
        job_result: JobResult,
    ) {
        if let Some(mut jobs) = self.persistent.jobs.remove(instance).filter(|jobs| jobs.len() > 1)
        {
            jobs.pop_front();
            self.persistent.jobs.insert(instance.clone(), jobs);
        }
        if op == Op::Stop
            && record::ocf_code(job_result.outcome.rc, job_result.outcome.status.number())
                .is_success()
        {
            self.persistent.running.remove(instance);
        } else if !job_result.definitions.is_empty() {
            self.persistent.set_running(instance, Some(&job_result.definitions));
        }
        if let Some(slot) = self.slots.get_mut(instance).filter(|_| op != Op::Notify) {
            slot.schedule.reset_timers(now.moment);
        }
        self.emit_report(instance, action, Some(job_result), true);
    }

    /// Queues a result report for the Raft log. `awaited` is false for later monitor results, which belong to no
    /// transition.
    fn emit_report(
        &mut self,
        instance: &Text,
        action: &ActionRequest,
        job_result: Option<JobResult>,
        awaited: bool,
    ) {
        self.persistent.sequence += 1;
        let (node, sequence) = (self.node.clone(), self.persistent.sequence);
        let (incarnation, answered) = (self.incarnation, awaited.then_some(action));
        let result = job_result.as_ref().map(|JobResult { call, outcome, .. }| {
            let record = record::completed_record(&node, call, answered, outcome, sequence);
            let listed = outcome.listed.clone();
            OperationResult {
                listed,
                ..OperationResult::new(&node, incarnation, call, answered, record)
            }
        });
        let definitions = job_result.map(|job_result| job_result.definitions).unwrap_or_default();
        let (instance, action) = (instance.clone(), action.id);
        let report =
            Report { node, incarnation, instance, order: action, sequence, result, definitions };
        self.outputs.push(Output::Report(Box::new(report.clone())));
        self.persistent.reports.push_back(report);
        self.is_dirty = true;
    }

    /// Cancels a `migrate_to` that the instance table no longer tracks, because nothing would notice its arrival.
    fn cancel_abandoned_migration(&mut self, instance: &Text) {
        let job = self.persistent.jobs.get(instance).and_then(|jobs| jobs.front());
        let Some((job, slot)) = job.zip(self.slots.get(instance)) else { return };
        if job.is_migrating()
            && self.permit != ExecutionPermit::Nothing
            && slot.row.intent(job.request.id.into()).is_none()
        {
            self.outputs.push(Output::Cancel(job.run));
        }
    }

    fn cancel_monitor(&mut self, instance: &Text) {
        if let Some(job) = self.slots.get_mut(instance).and_then(|slot| slot.monitor.take()) {
            self.calls.remove(&job.run);
            self.outputs.extend([Output::Cancel(job.run), Output::Forget(job.run)]);
        }
    }

    const fn next_run_id(&mut self) -> RunId {
        self.last_run.0 += 1;
        self.last_run
    }
}

fn result_deadline(now: Now, call: &ResourceOp) -> Moment {
    now.moment + Duration::from_millis(call.timeout_ms.into()) + RESULT_LOST_AFTER
}

/// Whether `call` acts on a real service. Fence devices and guest connections have nothing to stop or probe.
fn manages_service(call: &ResourceOp) -> bool {
    call.class != "stonith" && !call.is_connection()
}

/// Whether `call` stops an observer. No agent runs for that, so the stop can neither fail nor cause fencing.
fn ends_observation(op: Op, call: &ResourceOp) -> bool {
    op == Op::Stop && observer::is_agent(&call.class, call.provider.as_deref(), &call.agent)
}
