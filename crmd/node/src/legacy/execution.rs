//! The legacy executor as a backend of [`crate::execution`].

use std::collections::BTreeSet;

use rota_executor::OperationResult;
use rota_executor::action_request::{ActionRequest, ActionRequestId, FencingToken};
use rota_ids::{Moment, Text};
use rota_instance::ProbeCause;
use rota_replica::LogStore;
use rota_transition::{Graph, ResourceOp};

use super::local::{Local, Memory, Taken};
use super::node::Reprobe;
use crate::consensus::proposals::ProposalPurpose;
use crate::context::Context;
use crate::event::{AgentOutcome, Output, RunId};
use crate::fencing::SavedPowerOns;

pub(crate) struct Execution {
    pub(super) local: Local,
    /// Whether everything that was started in this boot is known.
    pub(super) knows_itself: bool,
    pub(super) reprobe: Reprobe,
}

impl Execution {
    pub fn new(memory: Option<Memory>, cx: &Context<impl LogStore>) -> Self {
        Self {
            knows_itself: memory.as_ref().map_or(cx.config.life.start.0 <= 1, Memory::is_whole),
            reprobe: Reprobe::after(memory.as_ref()),
            local: Local::new(cx.config.name.clone(), cx.config.life, cx.now, memory),
        }
    }

    pub fn load(cx: &mut Context<impl LogStore>) -> (Self, SavedPowerOns) {
        let config = &cx.config;
        let saved = super::recall::recall(
            config.memory.as_deref(),
            &config.name,
            &config.cluster,
            cx.replica.term(),
        );
        cx.outputs.extend(saved.tales.into_iter().map(Output::Log));
        let power_ons = saved.memory.as_ref().map(|it| it.owed.clone()).unwrap_or_default();
        (Self::new(saved.memory, cx), power_ons)
    }

    /// Hands over to the table's executor, once every action has ended and its result is committed.
    pub fn retire(
        &mut self,
        outputs: &mut Vec<Output>,
    ) -> Option<(rota_executor::PersistentState, RunId, Option<ProbeCause>)> {
        let (memory, last_run) = self.local.retire(outputs)?;
        let after_shutdown = (self.reprobe != Reprobe::Done).then_some(ProbeCause::Refresh);
        Some((
            memory,
            last_run,
            after_shutdown.or((!self.knows_itself).then_some(ProbeCause::Unknown)),
        ))
    }

    pub fn save(
        &mut self,
        cluster: &Text,
        power_ons: &SavedPowerOns,
        have_changed: bool,
    ) -> Option<Vec<u8>> {
        if have_changed {
            self.local.remember_anew();
        }
        let mut memory = self.local.memory_if_changed()?.about(cluster, power_ons);
        memory.was_shut_down = self.reprobe != Reprobe::Done;
        rmp_serde::to_vec_named(&memory).ok()
    }

    pub const fn local(&self) -> &Local {
        &self.local
    }

    pub fn advance(&mut self, quorate: bool, cx: &mut Context<impl LogStore>) {
        if cx.state.instance_table().is_none() {
            self.reprobe_after_shutdown(cx);
            self.probe_orphans(quorate, cx);
        }
    }

    pub fn is_in_doubt(&self, cx: &Context<impl LogStore>) -> bool {
        !self.knows_itself
            || self.reprobe.is_due()
            || cx.state.instance_table().is_none()
                && cx.proposals.has_pending(ProposalPurpose::Itself)
    }

    pub fn record_shutdown(&mut self) {
        self.reprobe = Reprobe::AtNextStart;
        self.local.remember_anew();
    }

    pub const fn started_after_shutdown(&mut self) {
        self.reprobe = Reprobe::Due;
    }

    /// Returns whether the request was accepted.
    pub fn take(&mut self, request: ActionRequest, cx: &mut Context<impl LogStore>) -> bool {
        let mut entries = Vec::new();
        self.local.awaits(cx.state.arrivals_on(&cx.config.name));
        let taken = self.local.take(cx.now, request, &mut entries, &mut cx.outputs);
        cx.propose_all(entries);
        taken == Taken::Yes
    }

    pub fn resume(&mut self, journaled: &BTreeSet<RunId>, cx: &mut Context<impl LogStore>) {
        let mut entries = Vec::new();
        self.local.resume(journaled, &mut entries, &mut cx.outputs);
        cx.propose_all(entries);
    }

    pub fn agent_ended(
        &mut self,
        run: RunId,
        outcome: AgentOutcome,
        cx: &mut Context<impl LogStore>,
    ) {
        let mut entries = Vec::new();
        self.local.ended(cx.now, run, outcome, &mut entries, &mut cx.outputs);
        cx.propose_all(entries);
    }

    pub fn run_without_quorum(
        &mut self,
        op: ResourceOp,
        cx: &mut Context<impl LogStore>,
    ) -> Option<RunId> {
        let mut entries = Vec::new();
        let run = self.local.take_alone(cx.now, op, &mut entries, &mut cx.outputs);
        cx.propose_all(entries);
        run
    }

    pub fn plan_without_quorum(&mut self, is_leaving: bool, cx: &Context<impl LogStore>) -> Graph {
        super::minority::plan_alone(
            &cx.state,
            (&cx.config.name, &mut self.local),
            is_leaving,
            cx.now.wall,
            &cx.zone,
        )
    }

    pub fn monitor_now(&mut self, instance: &Text, cx: &mut Context<impl LogStore>) {
        self.local.look_now(cx.now, instance, &mut cx.outputs);
    }

    pub fn wake(&mut self, cx: &mut Context<impl LogStore>) {
        self.local.wake(cx.now, &mut cx.outputs);
    }

    pub fn close(&mut self, id: ActionRequestId) {
        self.local.close(id);
    }

    pub fn forget_own_steps(&mut self) {
        self.local.forget_own_steps();
    }

    pub fn newest_token(&self) -> FencingToken {
        self.local.newest()
    }

    pub fn raise_token(&mut self, token: FencingToken) {
        self.local.see(token);
    }

    pub fn has_stopped(&self, op: &ResourceOp) -> bool {
        self.local.has_put_down(&op.key.resource)
    }

    pub fn open_requests(&self) -> impl Iterator<Item = &ActionRequest> {
        self.local.open_orders()
    }

    pub fn uncommitted_results(&self) -> impl Iterator<Item = &OperationResult> {
        self.local.untold()
    }

    pub fn resource_of(&self, run: RunId) -> Option<&Text> {
        self.local.resource_of(run)
    }

    pub fn next_wake(&self) -> Option<Moment> {
        self.local.next_wake()
    }

    pub fn has_started_anything(&self) -> bool {
        self.local.has_begun_something()
    }

    pub fn may_run_a_service(&self) -> bool {
        self.local.may_run_a_service()
    }
}
