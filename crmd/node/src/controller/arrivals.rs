//! The target of a migration that broke off is asked when the source has stopped the resource. Until then no plan
//! knows that it has something to stop, and it must not be let go: it would be fenced for what it left running.

use std::collections::BTreeSet;

use rota_ids::{NodeName, Text, leaf};
use rota_transition::{Action, Executor, Task};

use super::Controller;
use crate::state::{ClusterState, Migration};
use rota_executor::order::OrderTask;

/// Nodes that are about to be asked.
#[derive(Default)]
pub(super) struct Targets(BTreeSet<NodeName>);

impl Targets {
    /// Whether an action would let one of them go.
    pub fn hold(&self, action: &Action) -> bool {
        action.task == Task::Shutdown && action.node.iter().any(|node| self.0.contains(node))
    }
}

impl Controller {
    /// Targets that are about to be asked, by what is ordered or by this plan. Not those of a resource that nobody
    /// touches: they could never leave.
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
