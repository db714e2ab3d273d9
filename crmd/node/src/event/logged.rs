//! The log as it goes on, for whoever keeps watch beside the loop: alerts, the history.

use std::collections::BTreeSet;

use rota_ids::{NodeId, NodeName};
use rota_replica::LogIndex;

use crate::protocol::entry::Proposal;
pub use crate::protocol::message::PlanTold;
use crate::state::ClusterState;

/// A step of the log. Whoever folds all of them has the same state as the node.
#[derive(Clone, Debug, PartialEq)]
pub enum Logged {
    /// The log up to here was replaced by what it had made.
    Restored {
        /// The last entry that the state holds.
        at: LogIndex,
        /// What they made.
        state: Box<ClusterState>,
    },
    /// An entry was applied.
    Applied {
        /// Which.
        at: LogIndex,
        /// What it says.
        proposal: Box<Proposal>,
    },
    /// The DC has made a plan: beside the log, and for the history only.
    Planned {
        /// The DC.
        dc: NodeName,
        /// Its plan.
        plan: Box<PlanTold>,
    },
    /// The quorum went or came back: members that are not heard now in the life that the view has of them.
    /// Beside the log, since nothing can be written there without a quorum.
    Missing(BTreeSet<NodeId>),
}
