//! Reasons for aborting a transition.

use std::fmt;

use rota_types::{NodeId, Text};

/// Why a transition was aborted.
///
/// An aborted transition begins no new work. In-flight actions continue, and the next transition accounts for them.
/// Reasons have no priority, because scheduling is cheap and never waits for the old graph to drain.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AbortReason {
    /// The configuration changed.
    Configuration,
    /// A node joined, left or was lost.
    Membership,
    /// An action failed or returned an unexpected result.
    ActionFailed {
        /// The failed action's operation key, such as `vip_start_0`.
        key: Text,
    },
    /// A probe found a resource active or failed.
    Found {
        /// The resource.
        resource: Text,
    },
    /// A result arrived that no graph asked for: a recurring monitor, an action of an older DC.
    UnexpectedResult {
        /// The operation key of the unexpected result.
        key: Text,
    },
    /// A node attribute, a ticket or a fail count changed.
    Status,
    /// A node was fenced outside this transition.
    Fenced(NodeId),
    /// The recheck time was reached, for example because a failure expired or a date rule changed.
    Time,
    /// This node is no longer the DC.
    NotLeader,
}

impl fmt::Display for AbortReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Configuration => f.write_str("the configuration changed"),
            Self::Membership => f.write_str("the membership changed"),
            Self::ActionFailed { key } => write!(f, "{key} failed"),
            Self::Found { resource } => write!(f, "a probe found {resource} active or failed"),
            Self::UnexpectedResult { key } => write!(f, "{key} reported an unexpected result"),
            Self::Status => f.write_str("the status changed"),
            Self::Fenced(node) => write!(f, "node {node} was fenced"),
            Self::Time => f.write_str("the recheck timer expired"),
            Self::NotLeader => f.write_str("this node is no longer the DC"),
        }
    }
}
