//! This node's executor, its fencing token, and their state across restarts of the daemon.

mod connections;
mod runtime_state;
mod stopping;
mod table_backend;

use std::collections::BTreeSet;

use rota_executor::OperationResult;
use rota_executor::action_request::{
    ActionRequest, ActionRequestId, FencingToken, RequestedAction,
};
use rota_ids::{Moment, NodeId, Text};
use rota_instance::Op;
use rota_replica::LogStore;
use rota_transition::{Graph, ResourceOp};

use crate::context::Context;
use crate::event::{AgentOutcome, Output, RunId};
use crate::fencing::SavedPowerOns;
use crate::limits::REMEMBERED_REQUESTS;
use crate::log_event::LogEvent;
use crate::protocol::entry::{Entry, Proposal};
use crate::protocol::message::Message;
use crate::state::ClusterState;
use crate::table::Key;
use crate::{cib, controller, legacy};
use runtime_state::RuntimeState;
use table_backend::TableBackend;

pub(crate) use runtime_state::SavedTakeover;
pub(crate) use stopping::schedule_alone;
pub(crate) use table_backend::Conditions;

/// Runs agents on this node.
pub(crate) struct Execution {
    backend: Backend,
    /// The latest requests with a committed result. A lagging node may still report them as in flight.
    completed_requests: BTreeSet<ActionRequestId>,
}

enum Backend {
    /// The backend for clusters with an instance table.
    Table(Box<TableBackend>),
    Legacy(Box<legacy::Execution>),
}

/// What to do with a request that the DC has sent directly.
pub(crate) enum Disposition {
    Ignore,
    HoldForLease,
    ShutDown,
    Execute,
}

/// Calls a method that both backends have.
macro_rules! on_backend {
    ($backend:expr, $($call:tt)*) => {
        match $backend {
            Backend::Table(backend) => backend.$($call)*,
            Backend::Legacy(backend) => backend.$($call)*,
        }
    };
}

impl Execution {
    /// Continues from the saved runtime state, if it belongs to this cluster. Returns the saved power-ons too.
    pub fn load(cx: &mut Context<impl LogStore>) -> (Self, SavedPowerOns) {
        let (backend, power_ons) = match cx.config.memory.as_deref().and_then(RuntimeState::decode)
        {
            Some(saved) if saved.cluster == cx.config.cluster => {
                let power_ons = saved.power_ons.clone().into_owned();
                (Backend::Table(Box::new(TableBackend::from_saved(saved, cx))), power_ons)
            }
            Some(foreign) => {
                let running = foreign.running.into_keys().collect();
                cx.log(LogEvent::OtherMemory { node: cx.config.name.clone(), running });
                (
                    Backend::Legacy(Box::new(legacy::Execution::new(None, cx))),
                    SavedPowerOns::default(),
                )
            }
            None => {
                let (backend, power_ons) = legacy::Execution::load(cx);
                (Backend::Legacy(Box::new(backend)), power_ons)
            }
        };
        (Self { backend, completed_requests: BTreeSet::new() }, power_ons)
    }

    /// What the runtime state says about this node's right to continue without its only peer.
    pub fn saved_takeover(&self) -> Option<SavedTakeover> {
        if let Backend::Table(backend) = &self.backend { backend.takeover() } else { None }
    }

    pub fn save_takeover(&mut self, takeover: Option<SavedTakeover>) {
        if let Backend::Table(backend) = &mut self.backend {
            backend.set_takeover(takeover);
        }
    }

    /// Switches to the backend that the cluster's feature level calls for.
    pub fn select_backend(&mut self, cx: &mut Context<impl LogStore>) {
        let token = self.newest_token();
        match (&mut self.backend, cx.state.instance_table()) {
            (Backend::Legacy(old), Some(_)) => {
                let Some((memory, last_run, reprobe)) = old.retire(&mut cx.outputs) else { return };
                let mut backend = TableBackend::new(memory, last_run, reprobe, cx);
                backend.raise_token(token);
                backend.load_rows(cx);
                self.backend = Backend::Table(Box::new(backend));
            }
            // The Raft log was restored to a point before the instance table was enabled.
            (Backend::Table(_), None) if cx.is_member() => {
                self.backend = Backend::Legacy(Box::new(legacy::Execution::new(None, cx)));
                self.raise_token(token);
            }
            _ => {}
        }
        debug_assert_eq!(self.newest_token(), token, "a switch keeps the fencing token");
    }

    /// Registers this daemon in the cluster state, and requests any probes that its resources need.
    pub fn advance(&mut self, quorate: bool, is_departing: bool, cx: &mut Context<impl LogStore>) {
        match &mut self.backend {
            Backend::Table(_) if is_departing => {}
            Backend::Table(backend) => backend.register(cx),
            Backend::Legacy(backend) => backend.advance(quorate, cx),
        }
    }

    pub fn run_agents(&mut self, conditions: Conditions, cx: &mut Context<impl LogStore>) {
        if let Backend::Table(backend) = &mut self.backend {
            backend.run_agents(conditions, cx);
        }
    }

    /// Saves the runtime state, if it has changed, before the agents and devices that it mentions are run.
    pub fn finish_flush(
        &mut self,
        (power_ons, have_changed): (&SavedPowerOns, bool),
        cx: &mut Context<impl LogStore>,
    ) {
        if let Some(backend) = self.legacy_mut() {
            backend.wake(cx);
        }
        if let Some(bytes) =
            on_backend!(&mut self.backend, save(&cx.config.cluster, power_ons, have_changed))
        {
            cx.outputs.insert(0, Output::SaveRuntimeState(bytes));
        }
    }

    pub fn resume(&mut self, journaled: &BTreeSet<RunId>, cx: &mut Context<impl LogStore>) {
        on_backend!(&mut self.backend, resume(journaled, cx));
    }

    pub fn agent_ended(
        &mut self,
        run: RunId,
        mut outcome: AgentOutcome,
        cx: &mut Context<impl LogStore>,
    ) {
        // A fence device's host list is reported only if the log does not have it.
        let logged = on_backend!(&self.backend, resource_of(run))
            .and_then(|device| cx.state.listed.get(device));
        outcome.listed.take_if(|hosts| Some(&*hosts) == logged);
        on_backend!(&mut self.backend, agent_ended(run, outcome, cx));
    }

    pub fn monitor_now(&mut self, instance: &Text, cx: &mut Context<impl LogStore>) {
        on_backend!(&mut self.backend, monitor_now(instance, cx));
    }

    /// The state before an edit, if [`Self::keep_old_definitions`] needs it afterwards.
    pub fn state_to_keep(
        &self,
        entry: &Entry,
        cx: &Context<impl LogStore>,
    ) -> Option<ClusterState> {
        self.legacy()?.state_before(entry, cx)
    }

    pub fn keep_old_definitions(
        &mut self,
        before: Option<ClusterState>,
        cx: &Context<impl LogStore>,
    ) {
        if let Some((backend, before)) = self.legacy_mut().zip(before) {
            backend.keep_old_definitions(&before, cx);
        }
    }

    pub fn snapshot_restored(&mut self, before: ClusterState, cx: &Context<impl LogStore>) {
        match &mut self.backend {
            Backend::Table(backend) => backend.load_rows(cx),
            Backend::Legacy(backend) => backend.keep_old_definitions(&before, cx),
        }
    }

    /// Updates the executor after a Raft log entry was applied. `rows` lists the instances whose state it changed.
    pub fn entry_applied(
        &mut self,
        proposal: &Proposal,
        is_accepted: bool,
        rows: &[Key],
        cx: &mut Context<impl LogStore>,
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
        match &mut self.backend {
            Backend::Table(backend) => backend.entry_applied(proposal, rows, cx),
            Backend::Legacy(backend) => backend.entry_applied(proposal, cx),
        }
    }

    /// Records that the result of an action request was committed or rejected.
    pub fn result_committed(&mut self, id: ActionRequestId, is_own: bool) {
        self.completed_requests.insert(id);
        if self.completed_requests.len() > REMEMBERED_REQUESTS {
            self.completed_requests.pop_first();
        }
        if let Some(backend) = self.legacy_mut().filter(|_| is_own) {
            backend.close(id);
        }
    }

    pub fn has_committed_result(&self, id: ActionRequestId) -> bool {
        self.completed_requests.contains(&id)
    }

    /// Raises the fencing token when this incarnation joins, because older requests were meant for an earlier one.
    pub fn joined(&mut self, cx: &Context<impl LogStore>) {
        self.raise_token(cx.lowest_token());
        if let Some(backend) = self.legacy_mut() {
            backend.continue_calls(cx);
        }
    }

    pub fn membership_changed(&mut self, cx: &mut Context<impl LogStore>) {
        if let Some(backend) = self.legacy_mut() {
            backend.reprobe_after_memory_loss(cx);
        }
    }

    pub fn quorum_confirmed(&mut self) {
        if let Some(backend) = self.legacy_mut() {
            backend.forget_own_steps();
        }
    }

    pub fn classify_request(
        &self,
        from: NodeId,
        request: &ActionRequest,
        waits_for_lease: bool,
        cx: &Context<impl LogStore>,
    ) -> Disposition {
        let (is_shutdown, is_own) = (request.task == RequestedAction::Leave, from == cx.config.me);
        let uses_table = self.legacy().is_none() || cx.state.instance_table().is_some();
        if !cx.is_member() || uses_table && !is_shutdown {
            // The request is for an earlier incarnation, or was sent before the instance table was enabled.
            Disposition::Ignore
        } else if request.is_activation() && waits_for_lease {
            // Without a watchdog lease, peers may be awaiting this node's reset. A peer DC resends its request.
            if is_own { Disposition::HoldForLease } else { Disposition::Ignore }
        } else if request.is_activation() && !is_own && cx.peers.is_draining_backlog(cx.now.moment)
        {
            // After a stall, the request's prerequisites may be gone and this node may no longer be a member.
            Disposition::Ignore
        } else if is_shutdown && request.token >= self.newest_token() {
            Disposition::ShutDown
        } else {
            Disposition::Execute
        }
    }

    /// Starts or refuses an action request, and sends the DC an acknowledgement or a refusal.
    pub fn execute_request(
        &mut self,
        from: NodeId,
        request: ActionRequest,
        is_departing: bool,
        cx: &mut Context<impl LogStore>,
    ) {
        let (id, key, term, newest) =
            (request.id, cib::request_key(&request), request.token.term, self.newest_token());
        // A departing node starts nothing, because it would leave it running. Neither does a witness, because recovery
        // does not wait for a lost witness to be fenced.
        let reply = if is_departing || cx.state.is_witness(cx.config.me) && request.is_activation()
        {
            Message::OrderRefused { order: id, newest }
        } else if self.legacy_mut().is_some_and(|backend| backend.take(request, cx)) {
            Message::OrderTaken(id)
        } else {
            cx.log(LogEvent::Refused { key, term, newest: newest.term });
            Message::OrderRefused { order: id, newest }
        };
        if from != cx.config.me {
            cx.send(from, reply);
        }
    }

    /// Reports the in-flight actions to a new DC, which repeats its query until it is answered.
    pub fn answer_sync(
        &mut self,
        dc: NodeId,
        token: FencingToken,
        cx: &mut Context<impl LogStore>,
    ) {
        if !self.needs_reprobe(cx) {
            self.raise_token(token);
            cx.send(dc, Message::Synced { term: token.term, in_flight: self.open_requests() });
        }
    }

    /// Reports the actions begun without quorum that are still in flight: a DC that has already queried this node
    /// would not learn of them otherwise. Returns the report unless another node leads.
    pub fn report_unrequested_actions(
        &self,
        cx: &mut Context<impl LogStore>,
    ) -> Option<controller::Input<'static>> {
        self.open_requests().iter().find(|request| request.id.is_local())?;
        let (from, term, in_flight) =
            (cx.config.me, self.newest_token().term, self.unlogged_actions());
        let Some(leader) = cx.replica.leader().filter(|leader| *leader != from) else {
            return Some(controller::Input::Synced { from, term, in_flight });
        };
        cx.send(leader, Message::Synced { term, in_flight });
        None
    }

    /// The in-flight actions for which the Raft log has neither a request nor a result.
    pub fn unlogged_actions(&self) -> Vec<ActionRequest> {
        self.open_requests().into_iter().filter(|it| !self.has_committed_result(it.id)).collect()
    }

    /// The newest fencing token that this node has seen. Requests with an older token are refused.
    pub fn newest_token(&self) -> FencingToken {
        on_backend!(&self.backend, newest_token())
    }

    pub fn raise_token(&mut self, token: FencingToken) {
        on_backend!(&mut self.backend, raise_token(token));
    }

    /// Whether this node's resources need probes that the Raft log does not record yet. The DC waits until it does.
    pub fn needs_reprobe(&self, cx: &Context<impl LogStore>) -> bool {
        match &self.backend {
            Backend::Table(backend) => backend.reprobe_cause().is_some(),
            Backend::Legacy(backend) => backend.is_in_doubt(cx),
        }
    }

    pub fn has_lost_runtime_state(&self) -> bool {
        match &self.backend {
            Backend::Table(backend) => backend.has_lost_runtime_state(),
            Backend::Legacy(backend) => backend.local().has_lost_its_memory(),
        }
    }

    /// Makes the next daemon probe all resources, because administrators may start or promote them while it is down.
    pub fn record_shutdown(&mut self) {
        on_backend!(&mut self.backend, record_shutdown());
    }

    pub fn started_after_shutdown(&mut self) {
        self.record_shutdown();
        if let Some(backend) = self.legacy_mut() {
            backend.started_after_shutdown();
        }
    }

    /// Whether the shutdown must wait until an instance that the DC does not know of has been stopped.
    pub fn delays_shutdown(&self, was_deferred: bool, state: &ClusterState) -> bool {
        let local = self.legacy().map(legacy::Execution::local);
        local.is_some_and(|it| {
            it.has_strays(&state.cib) || was_deferred && it.has_orphans(&state.cib)
        })
    }

    /// The transition that `no-quorum-policy` calls for. A node that `is_leaving` or is fenced stops everything.
    pub fn plan_without_quorum(&mut self, is_leaving: bool, cx: &Context<impl LogStore>) -> Graph {
        on_backend!(&mut self.backend, plan_without_quorum(is_leaving, cx))
    }

    /// The transition that the loss of these tickets calls for; none without the instance table.
    pub fn plan_ticket_loss(
        &self,
        tickets: &BTreeSet<Text>,
        cx: &Context<impl LogStore>,
    ) -> Option<Graph> {
        match &self.backend {
            Backend::Table(backend) => Some(backend.plan_ticket_loss(tickets, cx)),
            Backend::Legacy(_) => None,
        }
    }

    /// Starts a stop or demotion without quorum. Returns the id of the agent call, if one is needed.
    pub fn run_without_quorum(
        &mut self,
        op: ResourceOp,
        cx: &mut Context<impl LogStore>,
    ) -> Option<RunId> {
        on_backend!(&mut self.backend, run_without_quorum(op, cx))
    }

    /// Whether this node has stopped the instance of `op`, but the result is not committed yet.
    pub fn has_stopped(&self, op: &ResourceOp) -> bool {
        on_backend!(&self.backend, has_stopped(op))
    }

    /// Whether an agent's result proves that a resource which was only suspected to run on this node does not.
    pub fn proves_absence(&self, run: RunId, outcome: &AgentOutcome) -> bool {
        self.legacy().is_some_and(|it| it.local().finds_a_guess_wrong(run, outcome))
    }

    pub fn uncommitted_results(&self) -> Vec<OperationResult> {
        on_backend!(&self.backend, uncommitted_results().cloned().collect())
    }

    pub fn next_wake(&self) -> Option<Moment> {
        on_backend!(&self.backend, next_wake())
    }

    pub fn has_started_anything(&self) -> bool {
        on_backend!(&self.backend, has_started_anything())
    }

    pub fn may_run_a_service(&self) -> bool {
        on_backend!(&self.backend, may_run_a_service())
    }

    fn open_requests(&self) -> Vec<ActionRequest> {
        on_backend!(&self.backend, open_requests().cloned().collect())
    }

    fn legacy(&self) -> Option<&legacy::Execution> {
        if let Backend::Legacy(backend) = &self.backend { Some(backend) } else { None }
    }

    fn legacy_mut(&mut self) -> Option<&mut legacy::Execution> {
        if let Backend::Legacy(backend) = &mut self.backend { Some(backend) } else { None }
    }
}
