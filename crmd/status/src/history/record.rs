//! History records.
//!
//! Records are MessagePack with field names, as entries of the log are: fields and variants are only
//! ever added.

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

use rota_cib::change::{Author, Edit};
use rota_types::{NodeName, Text};
use serde::{Deserialize, Serialize};

use super::operation::Operation;

/// A record's position, by Raft log entry. An entry's first record has the same position on every node, so users can
/// refer to a change by it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct RecordPosition {
    /// The index of the Raft log entry.
    pub entry: u64,
    /// The record's number within the entry, from 0.
    pub part: u32,
}

impl fmt::Display for RecordPosition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.part {
            0 => write!(f, "{}", self.entry),
            part => write!(f, "{}.{part}", self.entry),
        }
    }
}

impl FromStr for RecordPosition {
    type Err = std::num::ParseIntError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (entry, part) = text.split_once('.').unwrap_or((text, "0"));
        Ok(Self { entry: entry.parse()?, part: part.parse()? })
    }
}

/// Identifies a transition.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TransitionId {
    /// The DC's term.
    pub term: u64,
    /// The transition's sequence number within the Raft term.
    pub number: u64,
}

impl fmt::Display for TransitionId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.term, self.number)
    }
}

/// An event in the history.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Record {
    /// The event's time in milliseconds since 1970, from this host's clock. An event that this node missed has the Raft
    /// log's timestamp, accurate to the second.
    pub at_ms: i64,
    /// The node that proposed the entry.
    pub via: Option<NodeName>,
    /// The event.
    pub what: HistoryEvent,
}

/// What happened.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum HistoryEvent {
    /// The configuration changed.
    Configured(Box<ConfigChange>),
    /// An operation ended.
    Operation {
        /// The operation's result.
        operation: Box<Operation>,
        /// The transition that the operation belongs to, if any.
        plan: Option<TransitionId>,
    },
    /// The DC computed a non-empty transition.
    Planned {
        /// The transition's ID.
        plan: TransitionId,
        /// The DC.
        dc: NodeName,
        /// The event that triggered the transition.
        why: Text,
        /// The transition's actions, each with its reason.
        actions: Vec<(Text, Option<Text>)>,
    },
    /// A node's membership or reachability changed.
    Node {
        /// The node.
        node: NodeName,
        /// The kind of change.
        how: NodeChange,
    },
    /// A fencing attempt ended.
    Fencing {
        /// The target node.
        target: NodeName,
        /// off, reboot or on.
        action: Text,
        /// The requester.
        asked_by: Text,
        /// The reason.
        why: Text,
        /// The result, as text.
        outcome: Text,
        /// The time from the fencing request to its result, in milliseconds.
        took_ms: u64,
    },
    /// Fencing was requested manually.
    #[serde(rename = "FenceAsked")]
    FenceRequested {
        /// The target node.
        target: NodeName,
        /// The requester.
        by: Text,
    },
    /// The failure detection time was set.
    Timing {
        /// The new failure detection time in milliseconds; `None` selects each host's own setting.
        lost_after_ms: Option<u64>,
    },
    /// The cluster's name, a link priority or the link mode changed.
    #[serde(rename = "Agreed")]
    SettingChanged {
        /// The cluster-wide setting, with its new value.
        common: rota_protocol::cluster_settings::ClusterSetting,
    },
    /// Any other administrative action, such as a key rotation or a cleanup.
    #[serde(rename = "Altered")]
    Administered {
        /// A description of the change, for display.
        words: Text,
    },
    /// A transient attribute changed.
    Attribute {
        /// The node.
        node: NodeName,
        /// The attribute's name.
        name: Text,
        /// The attribute's new value; `None` if it was deleted.
        value: Option<Text>,
    },
    /// A resource's availability changed.
    Service {
        /// The resource.
        resource: Text,
        /// Whether the resource is now available.
        up: bool,
        /// The cause.
        why: Text,
        /// Whether the resource is meant to be stopped, so that this is no outage.
        wanted: bool,
        /// Whether the resource was already unavailable, as when a stopped or new resource fails to start.
        #[serde(default)]
        still: bool,
    },
}

/// A change of a node's membership or reachability.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NodeChange {
    /// The node joined the membership.
    #[serde(rename = "Came")]
    Joined,
    /// The node's daemon restarted without a reboot.
    Restarted,
    /// The node shut down gracefully.
    Left,
    /// The node left the membership without a graceful shutdown.
    Lost,
    /// The node is unreachable, and there is no quorum to record its loss.
    #[serde(rename = "Unheard")]
    Unreachable,
    /// The node is reachable again.
    #[serde(rename = "Heard")]
    Reachable,
}

/// A configuration change with its inverse.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ConfigChange {
    /// The author.
    pub by: Author,
    /// The `admin_epoch` and `epoch` before the change.
    pub from: (u64, u64),
    /// The `admin_epoch` and `epoch` after the change.
    pub to: (u64, u64),
    /// What was edited.
    pub edits: Vec<Edit>,
    /// The inverse edits, which revert the change.
    pub back: Vec<Edit>,
    /// Whether the record merges several changes, because this node saw only their combined result.
    pub several: bool,
    /// The fence devices whose passwords changed; `None` from an older release.
    #[serde(default)]
    pub other_passwords: Option<BTreeSet<Text>>,
}

impl Record {
    /// Encodes the record as MessagePack. Returns `None` on failure, which does not occur in practice.
    pub fn encode(&self) -> Option<Vec<u8>> {
        rmp_serde::to_vec_named(self).ok()
    }

    /// Decodes a record. Returns `None` for one that only a newer release can read.
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        rmp_serde::from_slice(bytes).ok()
    }
}
