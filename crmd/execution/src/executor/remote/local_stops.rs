//! The stops that a remote node performs without a DC, in the order of the configuration.

use std::collections::{BTreeMap, BTreeSet};

use crate::transition::{OpKey, ResourceOp};
use rota_instance::Op;
use rota_types::{OpKind, Text, strip_instance_suffix};

use super::UnmanagedResources;
use crate::executor::action_request::FencingToken;
use crate::executor::agent::Now;
use crate::executor::machine::Executor;

/// The timeout of a stop that no DC has scheduled.
const TIMEOUT_MS: u32 = 60_000;

/// The instances that wait for the stops of an earlier stage.
#[derive(Default)]
pub(super) struct LocalStops {
    waiting: BTreeSet<Text>,
}

impl LocalStops {
    /// Adds the selected instances that may be running, except unmanaged ones and those that are already stopping.
    /// Returns whether there were any.
    pub fn add(
        &mut self,
        executor: &Executor,
        kept: &UnmanagedResources,
        is_selected: impl Fn(&Text) -> bool,
    ) -> bool {
        let stopping: BTreeSet<&Text> = stopping(executor).collect();
        let running = executor.persistent_state().running.keys();
        let due = running.filter(|it| !kept.contains(it) && !stopping.contains(it));
        let count = self.waiting.len();
        self.waiting.extend(due.filter(|it| is_selected(it)).cloned());
        self.waiting.len() > count
    }

    /// Whether no stop waits or runs.
    pub fn is_idle(&self, executor: &Executor) -> bool {
        self.waiting.is_empty() && stopping(executor).next().is_none()
    }

    /// Begins the stops of the lowest unfinished stage. A failed stop delays nothing, because nothing could recover it.
    pub fn advance(&mut self, now: Now, stages: &BTreeMap<Text, u32>, executor: &mut Executor) {
        let stage_of = |it: &Text| stages.get(strip_instance_suffix(it)).copied().unwrap_or(0);
        // A stop that needs no agent ends at once, so the next stage may be due too.
        while !self.waiting.is_empty() {
            let lowest = self.waiting.iter().chain(stopping(executor)).map(stage_of).min();
            let is_ready = |it: &&Text| Some(stage_of(it)) == lowest;
            let Some(instance) = self.waiting.iter().find(is_ready).cloned() else { return };
            self.waiting.remove(&instance);
            if executor.persistent_state().may_be_promoted(&instance) {
                run(now, (Op::Demote, OpKind::Demote), instance.clone(), executor);
            }
            run(now, (Op::Stop, OpKind::Stop), instance, executor);
        }
    }
}

fn stopping(executor: &Executor) -> impl Iterator<Item = &Text> {
    executor.unlogged_requests().filter_map(|request| Some(&request.operation()?.resource))
}

fn run(now: Now, (op, kind): (Op, OpKind), resource: Text, executor: &mut Executor) {
    let request = ResourceOp {
        key: OpKey { resource: resource.clone(), operation: kind.into(), interval: 0 },
        resource,
        operation: kind.into(),
        timeout_ms: TIMEOUT_MS,
        ..ResourceOp::default()
    };
    executor.run_unlogged(now, op, request, FencingToken::default());
}
