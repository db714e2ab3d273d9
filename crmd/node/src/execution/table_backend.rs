//! Connects the executor to the instance table and the Raft log.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::time::Duration;

use rota_executor::action_request::{ActionRequest, FencingToken};
use rota_executor::{
    ExecutionPermit, Executor, OperationResult, Output as ExecutorOutput, PersistentState,
};
use rota_ids::{Moment, OpKind, Text};
use rota_instance::{OcfCode, Op, ProbeCause};
use rota_replica::LogStore;
use rota_transition::{Graph, ResourceOp};

use super::connections::Connections;
use super::runtime_state::{RuntimeState, SavedTakeover};
use crate::consensus::proposals::ProposalPurpose;
use crate::context::Context;
use crate::event::{AgentOutcome, ExecStatus, Output, RunId};
use crate::fencing::SavedPowerOns;
use crate::protocol::entry::{Entry, ExecutorEvent, Proposal};
use crate::table::Key;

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
pub(super) struct TableBackend {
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
}

impl TableBackend {
    pub fn new(
        memory: PersistentState,
        last_run: RunId,
        reprobe: Option<ProbeCause>,
        cx: &Context<impl LogStore>,
    ) -> Self {
        Self {
            executor: Executor::new(cx.config.name.clone(), cx.config.life, memory, last_run),
            guest_connections: Connections::default(),
            newest_token: FencingToken::default(),
            reprobe,
            has_lost_state: reprobe == Some(ProbeCause::Unknown),
            takeover: None,
            is_unsaved: false,
            blocked_request_at: None,
            is_alone: false,
        }
    }

    pub fn from_saved(saved: RuntimeState<'_>, cx: &Context<impl LogStore>) -> Self {
        let last_run = RunId(u64::from(cx.config.life.start.0) << 32);
        let mut backend = Self::new(saved.executor.into_owned(), last_run, saved.reprobe, cx);
        (backend.takeover, backend.has_lost_state) = (saved.takeover, saved.is_in_doubt);
        // Ignore a token from a term beyond the Raft log's, which means the log was restored from a backup.
        if saved.token.term <= cx.replica.term() {
            backend.raise_token(saved.token);
        } else {
            // The cluster's log may also lack what was done here.
            backend.reprobe.get_or_insert(ProbeCause::Unknown);
        }
        backend
    }

    pub const fn takeover(&self) -> Option<SavedTakeover> {
        self.takeover
    }

    pub fn set_takeover(&mut self, takeover: Option<SavedTakeover>) {
        self.is_unsaved |= std::mem::replace(&mut self.takeover, takeover) != takeover;
    }

    /// The runtime state to save, if it or the pending power-ons have changed.
    pub fn save(
        &mut self,
        cluster: &Text,
        power_ons: &SavedPowerOns,
        have_changed: bool,
    ) -> Option<Vec<u8>> {
        (self.executor.take_dirty() | std::mem::take(&mut self.is_unsaved) | have_changed)
            .then_some(())?;
        let state = RuntimeState {
            cluster: cluster.clone(),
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
        state.encode()
    }

    /// Loads the state of all of this node's resource instances from the instance table into the executor.
    pub fn load_rows(&mut self, cx: &Context<impl LogStore>) {
        let Some(table) = cx.state.instance_table() else { return };
        self.executor.replace_rows(table.rows_on(cx.config.me).map(|(key, row)| (&key.name, row)));
        for (key, _) in table.rows_on(cx.config.me) {
            self.executor.advance_sequence(table.records(key).last_report_number);
        }
    }

    pub fn entry_applied(
        &mut self,
        proposal: &Proposal,
        rows: &[Key],
        cx: &Context<impl LogStore>,
    ) {
        let Some(table) = cx.state.instance_table() else { return };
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
    pub fn register(&mut self, cx: &mut Context<impl LogStore>) {
        let (node, incarnation) = (cx.config.me, cx.config.life);
        let Some(table) = cx.state.instance_table() else { return };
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

    pub fn run_agents(&mut self, conditions: Conditions, cx: &mut Context<impl LogStore>) {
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

    pub fn resume(&mut self, journaled: &BTreeSet<RunId>, cx: &Context<impl LogStore>) {
        self.executor.resume(cx.now, journaled);
    }

    pub fn agent_ended(&mut self, run: RunId, outcome: AgentOutcome, cx: &Context<impl LogStore>) {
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

    pub fn monitor_now(&mut self, instance: &Text, cx: &Context<impl LogStore>) {
        self.executor.monitor_now(cx.now, instance);
    }

    pub fn plan_without_quorum(&self, is_leaving: bool, cx: &Context<impl LogStore>) -> Graph {
        super::stopping::plan_without_quorum(self.executor.persistent_state(), is_leaving, cx)
    }

    pub fn plan_ticket_loss(&self, tickets: &BTreeSet<Text>, cx: &Context<impl LogStore>) -> Graph {
        super::stopping::plan_ticket_loss(self.executor.persistent_state(), tickets, cx)
    }

    pub fn run_without_quorum(
        &mut self,
        call: ResourceOp,
        cx: &Context<impl LogStore>,
    ) -> Option<RunId> {
        let op = if call.kind() == OpKind::Stop { Op::Stop } else { Op::Demote };
        self.executor.run_unlogged(cx.now, op, call, self.newest_token)
    }

    pub const fn newest_token(&self) -> FencingToken {
        self.newest_token
    }

    pub fn raise_token(&mut self, token: FencingToken) {
        self.is_unsaved |= token > self.newest_token;
        self.newest_token = self.newest_token.max(token);
    }

    pub const fn reprobe_cause(&self) -> Option<ProbeCause> {
        self.reprobe
    }

    pub const fn has_lost_runtime_state(&self) -> bool {
        self.has_lost_state
    }

    pub const fn record_shutdown(&mut self) {
        self.has_lost_state = false;
        (self.reprobe, self.is_unsaved) = (Some(ProbeCause::Refresh), true);
    }

    pub fn has_stopped(&self, op: &ResourceOp) -> bool {
        !self.executor.persistent_state().running.contains_key(&op.resource)
            && self.uncommitted_results().any(|it| {
                it.resource == op.resource
                    && it.record.kind() == OpKind::Stop
                    && !it.is_unexpected()
            })
    }

    pub fn open_requests(&self) -> impl Iterator<Item = &ActionRequest> {
        self.executor.unlogged_requests()
    }

    pub fn uncommitted_results(&self) -> impl Iterator<Item = &OperationResult> {
        self.executor.uncommitted_reports().filter_map(|report| report.result.as_ref())
    }

    pub fn resource_of(&self, run: RunId) -> Option<&Text> {
        self.executor.instance_of(run)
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

fn permit(conditions: Conditions, cx: &Context<impl LogStore>) -> ExecutionPermit {
    let is_registered =
        cx.state.instance_table().is_some_and(|it| it.is_registered(cx.config.me, cx.config.life));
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
