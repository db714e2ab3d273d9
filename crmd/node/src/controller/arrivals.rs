//! Delays the shutdown of a migration target. After an interrupted migration the target is probed once the source has
//! stopped the resource. If it left earlier, it would be fenced for the resource that it left running.

use std::collections::BTreeSet;

use rota_ids::{NodeName, Text, leaf};
use rota_transition::{Action, Executor, Task};

use super::Controller;
use crate::state::{ClusterState, Migration};
use rota_executor::order::OrderTask;

/// Migration targets that are about to be probed.
#[derive(Default)]
pub(super) struct Targets(BTreeSet<NodeName>);

impl Targets {
    /// Whether an action would shut down one of them.
    pub fn hold(&self, action: &Action) -> bool {
        action.task == Task::Shutdown && action.node.iter().any(|node| self.0.contains(node))
    }
}

impl Controller {
    /// The targets that are about to be probed because of issued requests or this transition. Those of a resource
    /// without any action are excluded, because they could never leave.
    pub(super) fn to_be_asked(&self, plan: &Executor, state: &ClusterState) -> Targets {
        if state.legacy.open_migrations().next().is_none() {
            let requests = self.given.values().filter_map(|given| given.order.operation());
            let sending =
                requests.filter(|op| op.operation == "migrate_to" && state.instances.is_some());
            return Targets(sending.filter_map(|op| op.migrate_target.clone()).collect());
        }
        let planned = plan.waiting().filter_map(|action: &Action| match &action.task {
            Task::Resource(op) => Some(op),
            _ => None,
        });
        let ordered = self.given.values().filter_map(|given| match &given.order.task {
            OrderTask::Run(op) => Some(op),
            OrderTask::Cancel { .. } | OrderTask::Leave => None,
        });
        let steps = planned.chain(ordered).filter(|op| op.interval == 0);
        let touched: BTreeSet<Text> = steps.map(|op| op.leaf().into()).collect();
        let is_touched = |open: &&Migration| touched.contains(leaf(&open.resource));
        Targets(
            state
                .legacy
                .open_migrations()
                .filter(is_touched)
                .map(|open| open.target.clone())
                .collect(),
        )
    }
}
