//! Log events for observers outside the event loop: alerts and the history.

use std::collections::BTreeSet;

use rota_raft::LogIndex;
use rota_types::{NodeId, NodeName};

use crate::protocol::entry::Proposal;
pub use crate::protocol::message::TransitionSummary;
use crate::state::ClusterState;

/// A Raft log event for observers. Applying all such events in order reproduces the node's state.
#[derive(Clone, Debug, PartialEq)]
pub enum ObserverEvent {
    /// A snapshot has replaced the state.
    Restored {
        /// The index of the last Raft log entry that the restored state includes.
        at: LogIndex,
        /// The restored cluster state.
        state: Box<ClusterState>,
    },
    /// A Raft log entry was applied.
    Applied {
        /// The entry's index in the Raft log.
        at: LogIndex,
        /// The proposal that the entry contains.
        proposal: Box<Proposal>,
    },
    /// The DC has computed a transition. This is only for the history, and is not in the log.
    Planned {
        /// The DC.
        dc: NodeName,
        /// The transition.
        plan: Box<TransitionSummary>,
    },
    /// The members that are unreachable, reported when quorum is lost or regained. The Raft log cannot record this,
    /// because it cannot be written without quorum.
    Missing(BTreeSet<NodeId>),
}
