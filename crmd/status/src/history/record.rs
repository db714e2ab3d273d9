//! History records.
//!
//! Records are MessagePack with field names, as entries of the log are: fields and variants are only
//! ever added.

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

use rota_cib::change::{Author, Edit};
use rota_ids::{NodeName, Text};
use serde::{Deserialize, Serialize};

use super::operation::Operation;

/// A record's position, by Raft log entry. An entry's first record has the same position on every node, so users can
/// refer to a change by it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct RecordPosition {
    /// The entry.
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
    /// Its number in that term.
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
    /// Milliseconds since 1970: from this host's clock, or for missed events from the log, to the second.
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
        /// Its result.
        operation: Box<Operation>,
        /// Its transition, if any.
        plan: Option<TransitionId>,
    },
    /// The DC computed a non-empty transition.
    Planned {
        /// Its id.
        plan: TransitionId,
        /// The DC.
        dc: NodeName,
        /// Its trigger.
        why: Text,
        /// Its actions, each with its reason.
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
        /// From the request to this, in milliseconds.
        took_ms: u64,
    },
    /// Fencing was requested manually.
    FenceAsked {
        /// The target node.
        target: NodeName,
        /// The requester.
        by: Text,
    },
    /// The failure detection time was set.
    Timing {
        /// Milliseconds; `None` selects each host's own setting.
        lost_after_ms: Option<u64>,
    },
    /// Another cluster-wide daemon setting changed.
    Agreed {
        /// The setting.
        common: rota_protocol::cluster_settings::ClusterSetting,
    },
    /// Links, keys or the feature level were changed.
    Altered {
        /// The description.
        words: Text,
    },
    /// A transient attribute changed.
    Attribute {
        /// The node.
        node: NodeName,
        /// Its name.
        name: Text,
        /// Its value; none if there is none any more.
        value: Option<Text>,
    },
    /// A resource's availability changed.
    Service {
        /// The resource.
        resource: Text,
        /// Whether it is available.
        up: bool,
        /// The cause.
        why: Text,
        /// Whether this was a planned stop.
        wanted: bool,
        /// Whether it was already unavailable: a stopped or new resource failed to start.
        #[serde(default)]
        still: bool,
    },
}

/// A change of a node's membership or reachability.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NodeChange {
    /// It became a member.
    Came,
    /// Its daemon was started again within the same boot.
    Restarted,
    /// It shut down gracefully.
    Left,
    /// It was lost.
    Lost,
    /// It is unreachable, and there is no quorum to record a loss.
    Unheard,
    /// It is reachable again.
    Heard,
}

/// A configuration change with its inverse.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ConfigChange {
    /// The author.
    pub by: Author,
    /// `admin_epoch` and `epoch` before.
    pub from: (u64, u64),
    /// The same after.
    pub to: (u64, u64),
    /// What was edited.
    pub edits: Vec<Edit>,
    /// The edits that revert it.
    pub back: Vec<Edit>,
    /// Whether these are several changes, of which this node has seen the outcome only.
    pub several: bool,
    /// The fence devices whose passwords changed; `None` from an older release.
    #[serde(default)]
    pub other_passwords: Option<BTreeSet<Text>>,
}

impl Record {
    /// The record as bytes; none if it cannot be written, which does not happen.
    pub fn encode(&self) -> Option<Vec<u8>> {
        rmp_serde::to_vec_named(self).ok()
    }

    /// The record behind the bytes; none for what a newer version wrote.
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        rmp_serde::from_slice(bytes).ok()
    }
}
