//! Log events for observers outside the event loop: alerts and the history.

use std::collections::BTreeSet;

use rota_ids::{NodeId, NodeName};
use rota_replica::LogIndex;

use crate::protocol::entry::Proposal;
pub use crate::protocol::message::TransitionSummary;
use crate::state::ClusterState;

/// A log event. Applying all of them reproduces the node's state.
#[derive(Clone, Debug, PartialEq)]
pub enum ObserverEvent {
    /// A snapshot has replaced the state.
    Restored {
        /// The last entry that the state holds.
        at: LogIndex,
        /// The state.
        state: Box<ClusterState>,
    },
    /// An entry was applied.
    Applied {
        /// Its index.
        at: LogIndex,
        /// Its content.
        proposal: Box<Proposal>,
    },
    /// The DC has computed a transition. This is only for the history, and is not in the log.
    Planned {
        /// The DC.
        dc: NodeName,
        /// The transition.
        plan: Box<TransitionSummary>,
    },
    /// The members whose incarnation is unreachable, when quorum is lost or regained. This is not in the log, which
    /// cannot be written without quorum.
    Missing(BTreeSet<NodeId>),
}
