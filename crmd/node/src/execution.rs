//! This node's executor, its fencing token, and their state across restarts of the daemon.

mod memory;
pub(crate) mod minority;
mod stopping;

use std::collections::BTreeSet;

use rota_executor::order::{Order, Token};
use rota_executor::{Executor, OperationResult};
use rota_ids::{Incarnation, Moment, NodeId, NodeName, Text};
use rota_instance::{Op, ProbeCause};
use rota_transition::ResourceOp;

use crate::event::{AgentOutcome, Effect, Now, RunId};
use crate::legacy;
use crate::protocol::entry::{Entry, ExecutorEvent};
use crate::state::ClusterState;
use crate::table::{Key, Table};
pub(crate) use stopping::schedule_alone;

/// Runs agents: through the executor once the instance table is active, and through the legacy
/// executor before that. The one that is not in charge is empty.
pub(crate) struct Execution {
    name: NodeName,
    incarnation: Incarnation,
    executor: Option<Executor>,
    pub legacy: legacy::Execution,
    /// Requests of a DC with an older token are refused.
    token: Token,
    /// Why the next registration has to ask for probes.
    reprobe: Option<ProbeCause>,
    is_unsaved: bool,
}

impl Execution {
    pub const fn executor(&self) -> Option<&Executor> {
        self.executor.as_ref()
    }

    pub const fn executor_mut(&mut self) -> Option<&mut Executor> {
        self.executor.as_mut()
    }

    /// Puts the executor in charge that the cluster's feature level calls for.
    pub fn select(&mut self, now: Now, state: &ClusterState, me: NodeId, todo: &mut Vec<Effect>) {
        match (state.table(), &self.executor) {
            (Some(_), None) => {
                let Some((memory, last_run, reprobe)) = self.legacy.retire(todo) else { return };
                self.executor =
                    Some(Executor::new(self.name.clone(), self.incarnation, memory, last_run));
                (self.reprobe, self.token) = (reprobe, self.newest());
                self.follow_all(state, me);
            }
            // The Raft log was restored from before the activation.
            (None, Some(_)) if state.is_member(me, self.incarnation) => {
                self.executor = None;
                self.legacy = legacy::Execution::new(&self.name, self.incarnation, now, None);
                self.legacy.local.see(self.token);
            }
            _ => {}
        }
    }

    pub fn follow_all(&mut self, state: &ClusterState, me: NodeId) {
        if let Some((executor, table)) = self.executor.as_mut().zip(state.table()) {
            executor.follow_all(table.rows_on(me).map(|(key, row)| (&key.name, row)));
            table
                .rows_on(me)
                .for_each(|(key, _)| executor.continue_after(table.records(key).sequence));
        }
    }

    /// This daemon's registration, once the reports of its predecessor are committed.
    pub fn registration(&mut self, table: &Table, node: NodeId) -> Option<Entry> {
        let executor = self.executor.as_mut().filter(|it| it.uncommitted().next().is_none())?;
        let mut running = executor.memory().running.clone();
        running.retain(|name, _| {
            let row = table.get(&Key { node, name: name.clone() });
            row.is_none_or(|row| row.possible_definitions().next().is_none())
        });
        let (incarnation, reprobe) = (self.incarnation, self.reprobe);
        Some(Entry::Executor {
            node,
            event: ExecutorEvent::Registered { incarnation, reprobe, running },
        })
    }

    /// The registration is committed.
    pub fn registered(&mut self) {
        self.is_unsaved |= self.reprobe.take().is_some();
    }

    /// Whether the log has yet to learn that this node's instances need probes.
    pub fn needs_reprobe(&self) -> bool {
        if self.executor.is_some() { self.reprobe.is_some() } else { self.legacy.needs_reprobe() }
    }

    /// Administrators start and promote services by hand while the daemon is down.
    pub fn note_shutdown(&mut self) {
        (self.reprobe, self.is_unsaved) = (Some(ProbeCause::Refresh), true);
        self.legacy.note_shutdown();
    }

    pub fn started_after_shutdown(&mut self) {
        self.note_shutdown();
        self.legacy.started_after_shutdown();
    }

    pub fn has_lost_memory(&self) -> bool {
        self.legacy.local.has_lost_its_memory() || self.reprobe == Some(ProbeCause::Unknown)
    }

    pub fn is_fenced(&self, state: &ClusterState) -> bool {
        state.node_named(&self.name).is_some_and(|me| state.is_fenced(me.id, self.incarnation.boot))
    }

    pub fn see(&mut self, token: Token) {
        self.is_unsaved |= token > self.token;
        self.token = self.token.max(token);
        self.legacy.local.see(token);
    }

    pub fn newest(&self) -> Token {
        self.token.max(self.legacy.local.newest())
    }

    pub fn resume(
        &mut self,
        now: Now,
        journaled: &BTreeSet<RunId>,
        todo: &mut Vec<Effect>,
    ) -> Vec<Entry> {
        let mut entries = Vec::new();
        match &mut self.executor {
            Some(executor) => executor.resume(now, journaled),
            None => self.legacy.local.resume(journaled, &mut entries, todo),
        }
        entries
    }

    pub fn call_ended(
        &mut self,
        now: Now,
        run: RunId,
        outcome: AgentOutcome,
        todo: &mut Vec<Effect>,
    ) -> Vec<Entry> {
        let mut entries = Vec::new();
        match &mut self.executor {
            Some(executor) => executor.call_ended(now, run, outcome),
            None => self.legacy.local.ended(now, run, outcome, &mut entries, todo),
        }
        entries
    }

    pub fn monitor_now(&mut self, now: Now, instance: &Text, todo: &mut Vec<Effect>) {
        match &mut self.executor {
            Some(executor) => executor.monitor_now(now, instance),
            None => self.legacy.local.look_now(now, instance, todo),
        }
    }

    /// Runs a stop or demotion without quorum. Returns its call, if it needs an agent.
    fn take_alone(
        &mut self,
        now: Now,
        call: ResourceOp,
        entries: &mut Vec<Entry>,
        todo: &mut Vec<Effect>,
    ) -> Option<RunId> {
        let op = if call.operation == "stop" { Op::Stop } else { Op::Demote };
        match &mut self.executor {
            Some(executor) => executor.run_alone(now, op, call, self.token),
            None => self.legacy.local.take_alone(now, call, entries, todo),
        }
    }

    /// Whether this node has stopped the instance, and the log does not say so yet.
    fn has_stopped(&self, call: &ResourceOp) -> bool {
        let Some(executor) = &self.executor else {
            return self.legacy.local.has_put_down(&call.key.resource);
        };
        !executor.memory().running.contains_key(&call.resource)
            && self.uncommitted().any(|it| {
                it.resource == call.resource && it.record.operation == "stop" && !it.is_unexpected()
            })
    }

    /// The operations in flight that the log does not show.
    pub fn open_orders(&self) -> impl Iterator<Item = &Order> {
        self.executor.iter().flat_map(Executor::own_orders).chain(self.legacy.local.open_orders())
    }

    /// The results that are not committed yet.
    pub fn uncommitted(&self) -> impl Iterator<Item = &OperationResult> {
        let reports = self.executor.iter().flat_map(Executor::uncommitted);
        reports.filter_map(|report| report.result.as_ref()).chain(self.legacy.local.untold())
    }

    pub fn resource_of(&self, run: RunId) -> Option<&Text> {
        self.executor().map_or_else(|| self.legacy.local.resource_of(run), |it| it.instance_of(run))
    }

    pub fn next_wake(&self) -> Option<Moment> {
        self.executor().map_or_else(|| self.legacy.local.next_wake(), Executor::next_wake)
    }

    fn has_begun_something(&self) -> bool {
        self.executor().is_some_and(|it| !it.memory().running.is_empty())
            || self.legacy.local.has_begun_something()
    }

    pub fn may_run_a_service(&self) -> bool {
        let mut running = self.executor.iter().flat_map(|it| it.memory().running.values());
        running.any(|definitions| definitions.iter().all(|it| !it.is_fence_device()))
            || self.legacy.local.may_run_a_service()
    }
}
