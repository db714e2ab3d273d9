//! This node's executor, its fencing token, and their state across restarts of the daemon.

mod connections;
mod direct_requests;
mod runtime_state;
mod stopping;

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::time::Duration;

use rota_execution::executor::action_request::{ActionRequestId, FencingToken};
use rota_execution::executor::{
    ExecutionPermit, Executor, OperationResult, Output as ExecutorOutput, PersistentState,
};
use rota_execution::transition::{Graph, ResourceOp};
use rota_instance::{OcfCode, Op, ProbeCause};
use rota_types::{Moment, OpKind, Text};

use crate::consensus::proposals::ProposalPurpose;
use crate::context::Context;
use crate::event::{AgentOutcome, ExecStatus, Output, RunId};
use crate::fencing::SavedPowerOns;
use crate::log_event::LogEvent;
use crate::protocol::entry::{Entry, ExecutorEvent, Proposal};
use crate::table::Key;
use connections::Connections;
use runtime_state::RuntimeState;

pub(crate) use runtime_state::SavedTakeover;

/// How long a request must wait for its commit to excuse the failure of an agent.
const COMMIT_WAIT_MIN: Duration = Duration::from_secs(1);

/// The states of other components that limit what may run.
#[derive(Clone, Copy)]
pub(crate) struct Conditions {
    pub is_departing: bool,
    /// Whether this node is applying `no-quorum-policy` or the loss of a ticket without a DC.
    pub is_alone: bool,
    pub waits_for_lease: bool,
}

/// Executes the operation requests that the replicated instance table holds for this node.
pub(crate) struct Execution {
    executor: Executor,
    guest_connections: Connections,
    newest_token: FencingToken,
    /// Why this daemon must request probes of all resources when it next registers with the cluster.
    reprobe: Option<ProbeCause>,
    /// Whether instances may run that `executor` does not know of, until this daemon has registered.
    has_lost_state: bool,
    takeover: Option<SavedTakeover>,
    is_unsaved: bool,
    /// When the latest client request was made that then waited for its commit.
    blocked_request_at: Option<Moment>,
    is_alone: bool,
    /// The latest requests with a committed result. A lagging node may still report them as in flight.
    completed_requests: BTreeSet<ActionRequestId>,
}

impl Execution {
    /// Continues from the saved runtime state, if it belongs to this cluster. Returns the saved power-ons too.
    pub fn load(cx: &mut Context) -> (Self, SavedPowerOns) {
        let node = cx.config.name.clone();
        match cx.config.memory.as_deref().map(RuntimeState::decode) {
            Some(Ok(saved)) if saved.cluster == cx.config.cluster => {
                let power_ons = saved.power_ons.clone().into_owned();
                return (Self::from_saved(saved, cx), power_ons);
            }
            Some(Ok(foreign)) => cx.log(LogEvent::OtherMemory {
                node,
                running: foreign.running.into_keys().collect(),
            }),
            Some(Err(error)) => {
                cx.log(LogEvent::MemoryLost { node, why: error.to_string().into() })
            }
            None => {}
        }
        // An earlier daemon of this boot may have started anything.
        let reprobe = (cx.config.incarnation.start.0 > 1).then_some(ProbeCause::Unknown);
        (Self::new(PersistentState::default(), reprobe, cx), SavedPowerOns::default())
    }

    fn new(memory: PersistentState, reprobe: Option<ProbeCause>, cx: &Context) -> Self {
        let last_run = RunId(u64::from(cx.config.incarnation.start.0) << 32);
        Self {
            executor: Executor::new(
                cx.config.name.clone(),
                cx.config.incarnation,
                memory,
                last_run,
            ),
            guest_connections: Connections::default(),
            newest_token: FencingToken::default(),
            reprobe,
            has_lost_state: reprobe == Some(ProbeCause::Unknown),
            takeover: None,
            is_unsaved: false,
            blocked_request_at: None,
            is_alone: false,
            completed_requests: BTreeSet::new(),
        }
    }

    fn from_saved(saved: RuntimeState<'_>, cx: &Context) -> Self {
        let mut execution = Self::new(saved.executor.into_owned(), saved.reprobe, cx);
        (execution.takeover, execution.has_lost_state) = (saved.takeover, saved.is_in_doubt);
        // Ignore a token from a term beyond the Raft log's, which means the log was restored from a backup.
        if saved.token.term <= cx.replica.term() {
            execution.raise_token(saved.token);
        } else {
            // The cluster's log may also lack what was done here.
            execution.reprobe.get_or_insert(ProbeCause::Unknown);
        }
        execution
    }

    /// What the runtime state says about this node's right to continue without its only peer.
    pub const fn saved_takeover(&self) -> Option<SavedTakeover> {
        self.takeover
    }

    pub fn save_takeover(&mut self, takeover: Option<SavedTakeover>) {
        self.is_unsaved |= std::mem::replace(&mut self.takeover, takeover) != takeover;
    }

    /// Saves the runtime state, if it has changed, before the agents and devices that it mentions are run.
    pub fn finish_flush(
        &mut self,
        (power_ons, have_changed): (&SavedPowerOns, bool),
        cx: &mut Context,
    ) {
        if !(self.executor.take_dirty() | std::mem::take(&mut self.is_unsaved) | have_changed) {
            return;
        }
        let state = RuntimeState {
            cluster: cx.config.cluster.clone(),
            token: self.newest_token,
            reprobe: self.reprobe,
            power_ons: Cow::Borrowed(power_ons),
            executor: Cow::Borrowed(self.executor.persistent_state()),
            running: self
                .executor
                .persistent_state()
                .running
                .keys()
                .map(|name| (name.clone(), ()))
                .collect(),
            is_in_doubt: self.has_lost_state,
            takeover: self.takeover,
        };
        if let Some(bytes) = state.encode() {
            cx.outputs.insert(0, Output::SaveRuntimeState(bytes));
        }
    }

    /// Loads the state of all of this node's resource instances from the instance table into the executor.
    pub fn load_rows(&mut self, cx: &Context) {
        let table = cx.state.instance_table();
        self.executor.replace_rows(table.rows_on(cx.config.me).map(|(key, row)| (&key.name, row)));
        for (key, _) in table.rows_on(cx.config.me) {
            self.executor.advance_sequence(table.records(key).last_report_number);
        }
    }

    /// Updates the executor after a Raft log entry was applied. `rows` lists the instances whose state it changed.
    pub fn entry_applied(
        &mut self,
        proposal: &Proposal,
        is_accepted: bool,
        rows: &[Key],
        cx: &mut Context,
    ) {
        if let Entry::Dispatch(request) = &proposal.entry
            && is_accepted
        {
            let (me, op) = (cx.config.me, request.intent.op);
            // Persist the commit index: a daemon restarted without quorum must know what it may have to stop.
            if request.key.node == me && op.is_activation() || op == Op::MigrateTo(me) {
                cx.replica.request_commit_save();
            }
        }
        let table = cx.state.instance_table();
        for key in rows.iter().filter(|key| key.node == cx.config.me) {
            self.executor.update_row(&key.name, table.get(key));
            self.executor.advance_sequence(table.records(key).last_report_number);
        }
        if let Entry::Report(report) = &proposal.entry
            && proposal.id.node == cx.config.me
        {
            self.executor.on_committed(report);
        }
    }

    /// Proposes this daemon's registration once the previous daemon's operation results are committed.
    pub fn register(&mut self, cx: &mut Context) {
        let (node, incarnation) = (cx.config.me, cx.config.incarnation);
        let table = cx.state.instance_table();
        if table.is_registered(node, incarnation) {
            self.is_unsaved |= self.reprobe.take().is_some();
            self.has_lost_state = false;
        } else if cx.is_member()
            && table.accepts_reports_from(node, incarnation)
            && !cx.proposals.has_pending(ProposalPurpose::Itself)
            && self.executor.uncommitted_reports().next().is_none()
        {
            let mut running = self.executor.persistent_state().running.clone();
            running.retain(|name, definitions| {
                let row = table.get(&Key { node, name: name.clone() });
                let known = || row.iter().flat_map(|row| row.possible_definitions());
                known().next().is_none()
                    || self.reprobe == Some(ProbeCause::Unknown)
                        && definitions.iter().any(|own| known().all(|it| it != own))
            });
            let event = ExecutorEvent::Registered { incarnation, reprobe: self.reprobe, running };
            cx.propose_for(ProposalPurpose::Itself, Entry::Executor { node, event });
        }
    }

    pub fn run_agents(&mut self, conditions: Conditions, cx: &mut Context) {
        let (now, connections) = (cx.now, &mut self.guest_connections);
        let blocked = cx
            .proposals
            .requests()
            .map(|(_, at)| at)
            .filter(|at| now.moment.since(*at) >= COMMIT_WAIT_MIN);
        (self.blocked_request_at, self.is_alone) =
            (blocked.last().max(self.blocked_request_at), conditions.is_alone);
        self.executor.expire_before(cx.replica.term(), cx.state.view.id);
        for (run, outcome) in connections.take_ended(now, &cx.state) {
            self.executor.on_call_finished(now, run, outcome);
        }
        for output in self.executor.advance(now, permit(conditions, cx)) {
            match output {
                ExecutorOutput::Call(run, op) if op.is_connection() => {
                    connections.call(now, run, op)
                }
                ExecutorOutput::Call(run, op) => cx.outputs.push(Output::RunAgent { run, op }),
                ExecutorOutput::Cancel(run) => {
                    connections.cancel(run);
                    cx.outputs.push(Output::CancelAgent(run));
                }
                ExecutorOutput::Forget(run) => cx.outputs.push(Output::ForgetRun(run)),
                ExecutorOutput::Report(report) => cx.propose(Entry::Report(report)),
            }
        }
    }

    pub fn resume(&mut self, journaled: &BTreeSet<RunId>, cx: &Context) {
        self.executor.resume(cx.now, journaled);
    }

    pub fn agent_ended(&mut self, run: RunId, mut outcome: AgentOutcome, cx: &Context) {
        // A fence device's host list is reported only if the log does not have it.
        let logged = self.executor.instance_of(run).and_then(|device| cx.state.listed.get(device));
        outcome.listed.take_if(|hosts| Some(&*hosts) == logged);
        // Requests do not name their agent call, so any that was made during the call counts.
        let ran_for = Duration::from_millis(u64::try_from(outcome.exec_ms).unwrap_or_default());
        let has_waited =
            self.blocked_request_at.is_some_and(|at| cx.now.moment.since(at) <= ran_for);
        let has_failed = outcome.status == ExecStatus::TimedOut
            || outcome.status == ExecStatus::Done && OcfCode::parse(outcome.rc) == OcfCode::Error;
        if has_waited && has_failed && !self.is_alone {
            self.executor.repeat_call(run, outcome);
        } else {
            self.executor.on_call_finished(cx.now, run, outcome);
        }
    }

    pub fn monitor_now(&mut self, instance: &Text, cx: &Context) {
        self.executor.monitor_now(cx.now, instance);
    }

    /// The transition that `no-quorum-policy` calls for. A node that `is_leaving` or is fenced stops everything.
    pub fn plan_without_quorum(&self, is_leaving: bool, cx: &Context) -> Graph {
        stopping::plan_without_quorum(self.executor.persistent_state(), is_leaving, cx)
    }

    /// The transition that the loss of these tickets calls for.
    pub fn plan_ticket_loss(&self, tickets: &BTreeSet<Text>, cx: &Context) -> Graph {
        stopping::plan_ticket_loss(self.executor.persistent_state(), tickets, cx)
    }

    /// Starts a stop or demotion without quorum. Returns the ID of the agent call, if one is needed.
    pub fn run_without_quorum(&mut self, call: ResourceOp, cx: &Context) -> Option<RunId> {
        let op = if call.kind() == OpKind::Stop { Op::Stop } else { Op::Demote };
        self.executor.run_unlogged(cx.now, op, call, self.newest_token)
    }

    /// The newest fencing token that this node has seen. Requests with an older token are refused.
    pub const fn newest_token(&self) -> FencingToken {
        self.newest_token
    }

    pub fn raise_token(&mut self, token: FencingToken) {
        self.is_unsaved |= token > self.newest_token;
        self.newest_token = self.newest_token.max(token);
    }

    /// Whether this node's resources need probes that the Raft log does not record yet. The DC waits until it does.
    pub const fn needs_reprobe(&self) -> bool {
        self.reprobe.is_some()
    }

    pub const fn has_lost_runtime_state(&self) -> bool {
        self.has_lost_state
    }

    /// Makes the next daemon probe all resources, because administrators may start or promote them while it is down.
    pub const fn record_shutdown(&mut self) {
        self.has_lost_state = false;
        (self.reprobe, self.is_unsaved) = (Some(ProbeCause::Refresh), true);
    }

    /// Whether this node has stopped the instance of `op`, but the result is not committed yet.
    pub fn has_stopped(&self, op: &ResourceOp) -> bool {
        !self.executor.persistent_state().running.contains_key(&op.resource)
            && self.uncommitted_results().any(|it| {
                it.resource == op.resource
                    && it.record.kind() == OpKind::Stop
                    && !it.is_unexpected()
            })
    }

    pub fn uncommitted_results(&self) -> impl Iterator<Item = &OperationResult> {
        self.executor.uncommitted_reports().filter_map(|report| report.result.as_ref())
    }

    pub fn next_wake(&self) -> Option<Moment> {
        self.executor.next_wake()
    }

    pub fn has_started_anything(&self) -> bool {
        !self.executor.persistent_state().running.is_empty()
    }

    pub fn may_run_a_service(&self) -> bool {
        let mut running = self.executor.persistent_state().running.values();
        running.any(|definitions| definitions.iter().all(|it| !it.is_fence_device()))
    }
}

fn permit(conditions: Conditions, cx: &Context) -> ExecutionPermit {
    let is_registered =
        cx.state.instance_table().is_registered(cx.config.me, cx.config.incarnation);
    if !is_registered || conditions.is_departing || !cx.is_member() {
        ExecutionPermit::Nothing
    } else if conditions.is_alone {
        ExecutionPermit::DeclineActivations
    } else if conditions.waits_for_lease
        || cx.peers.is_draining_backlog(cx.now.moment)
        || !cx.is_quorate()
    {
        // Peers may be relying on this node's watchdog, or may have recovered its resources during a stall.
        ExecutionPermit::DeferActivations
    } else {
        ExecutionPermit::Everything
    }
}
