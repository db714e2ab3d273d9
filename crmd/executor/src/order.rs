//! Action requests from the DC, and their fencing token.

use rota_ids::{BootId, Term, Text, ViewId};
use rota_instance::IntentId;
use rota_transition::{Interval, ResourceOp};
use serde::{Deserialize, Serialize};

use crate::agent::RunId;
use crate::notices::Notices;

/// The fencing token of an order (architecture, D5): a node refuses what is older than the newest
/// that it has seen, so that a deposed DC can start nothing.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct Token {
    /// The term of the DC that gives the order.
    pub term: Term,
    /// The view in which it planned.
    pub view: ViewId,
    /// Its transitions, counted from 1 in each term.
    pub transition: u64,
}

/// Names an order for ever: the term of its DC, and a number within it.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct OrderId {
    /// The term of the DC that gave it.
    pub term: Term,
    /// Counted from 1 in that term.
    pub number: u64,
}

impl OrderId {
    /// Set in the numbers of what a node does without an order.
    const OWN: u64 = 1 << 63;

    /// A name for what a node begins by itself, so that a DC can know it and wait for its end. Boots
    /// are random: no other node gives the same name. Later runs have higher numbers: a planner puts them in
    /// their order by that.
    pub fn of_own(term: Term, boot: BootId, run: RunId) -> Self {
        Self { term, number: boot.0.wrapping_add(run.0) | Self::OWN }
    }

    /// Whether the node began it without a DC.
    pub fn is_own(self) -> bool {
        self.number & Self::OWN != 0
    }
}

/// Something that a node is to do.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Order {
    /// Its name, for the answer.
    pub id: OrderId,
    /// Who may give it.
    pub token: Token,
    /// What to do.
    pub task: OrderTask,
    /// The notifications that follow it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub afterwards: Option<Box<Notices>>,
}

impl From<OrderId> for IntentId {
    fn from(id: OrderId) -> Self {
        Self(id.term.0, id.number)
    }
}

impl Order {
    /// The call of an agent that it asks for, if any.
    pub fn operation(&self) -> Option<&ResourceOp> {
        match &self.task {
            OrderTask::Run(op) => Some(op),
            OrderTask::Cancel { .. } | OrderTask::Leave => None,
        }
    }

    /// The `on-fail` setting of its operation.
    pub fn on_fail(&self) -> Option<&str> {
        let mut meta = self.operation()?.meta.iter();
        meta.find(|(name, _)| name == "CRM_meta_on_fail").map(|(_, value)| value.as_str())
    }

    /// Whether a service may be active because of it that was not before.
    pub fn brings_up(&self) -> bool {
        let OrderTask::Run(op) = &self.task else { return false };
        op.class != "stonith"
            && matches!(op.operation.as_str(), "start" | "promote" | "migrate_from")
    }
}

/// What a node can be told to do.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum OrderTask {
    /// Run an agent, once or from now on.
    Run(Box<ResourceOp>),
    /// Stop repeating an operation.
    Cancel {
        /// The resource.
        resource: Text,
        /// The operation.
        operation: Text,
        /// Its interval.
        interval: Interval,
    },
    /// Leave the cluster: all resources on the node are stopped.
    Leave,
}
