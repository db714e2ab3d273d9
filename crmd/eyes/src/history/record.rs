//! What is kept of the past.
//!
//! Records are MessagePack with field names, as entries of the log are: fields and variants are only
//! ever added.

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

use rota_cib::change::{Author, Edit};
use rota_ids::{NodeName, Text};
use serde::{Deserialize, Serialize};

use crate::operation::Operation;

/// Where a record stands: behind which entry of the log. The first of an entry is the same on every
/// node, so that people can name a change by it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Place {
    /// The entry.
    pub entry: u64,
    /// Counts what is known of it, from 0.
    pub part: u32,
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.part {
            0 => write!(f, "{}", self.entry),
            part => write!(f, "{}.{part}", self.entry),
        }
    }
}

impl FromStr for Place {
    type Err = std::num::ParseIntError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (entry, part) = text.split_once('.').unwrap_or((text, "0"));
        Ok(Self { entry: entry.parse()?, part: part.parse()? })
    }
}

/// A plan: in which term, and its number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlanId {
    /// The DC's term.
    pub term: u64,
    /// Counts its plans.
    pub number: u64,
}

impl fmt::Display for PlanId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.term, self.number)
    }
}

/// Something that happened.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Record {
    /// When, in milliseconds since 1970: by this host's clock, or for what it missed by the log's, to the
    /// second.
    pub at_ms: i64,
    /// The node that brought it into the log.
    pub via: Option<NodeName>,
    /// What.
    pub what: What,
}

/// What happened.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum What {
    /// The configuration changed.
    Configured(Box<Configured>),
    /// An operation ended.
    Operation {
        /// How.
        operation: Box<Operation>,
        /// The plan that it was part of, if any.
        plan: Option<PlanId>,
    },
    /// The DC made a plan in which there is something to do.
    Planned {
        /// Which.
        plan: PlanId,
        /// The DC.
        dc: NodeName,
        /// Why it was made.
        why: Text,
        /// Its actions, each with its reason.
        actions: Vec<(Text, Option<Text>)>,
    },
    /// A node came or went.
    Node {
        /// Which.
        node: NodeName,
        /// How.
        how: Passage,
    },
    /// A node was fenced, or was not.
    Fencing {
        /// Which.
        target: NodeName,
        /// off, reboot or on.
        action: Text,
        /// For whom.
        asked_by: Text,
        /// Why.
        why: Text,
        /// What came of it, in words.
        outcome: Text,
        /// From the request to this, in milliseconds.
        took_ms: u64,
    },
    /// Somebody asked for a node to be fenced.
    FenceAsked {
        /// Which.
        target: NodeName,
        /// Who.
        by: Text,
    },
    /// Somebody has set the detection time.
    Timing {
        /// Milliseconds; none: as each host's settings say.
        lost_after_ms: Option<u64>,
    },
    /// Somebody has said something else that all daemons go by.
    Agreed {
        /// What.
        common: rota_node::common::Common,
    },
    /// Somebody has asked for other links or keys.
    Altered {
        /// What, in words.
        words: Text,
    },
    /// A transient attribute changed.
    Attribute {
        /// Whose.
        node: NodeName,
        /// Its name.
        name: Text,
        /// Its value; none if there is none any more.
        value: Option<Text>,
    },
    /// A resource began to serve, or ceased to.
    Service {
        /// Which.
        resource: Text,
        /// Whether it serves.
        up: bool,
        /// What made it so.
        why: Text,
        /// Whether somebody wanted it so: it was stopped, and neither it nor its node had failed.
        wanted: bool,
        /// Whether it did not serve before either: what people had stopped, or only just made, does not start.
        #[serde(default)]
        still: bool,
    },
}

/// How a node came or went.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Passage {
    /// It became a member.
    Came,
    /// Its daemon was started again within the same boot.
    Restarted,
    /// It said goodbye.
    Left,
    /// It was lost.
    Lost,
    /// It is not heard, and there is no quorum that could say more.
    Unheard,
    /// It is heard again.
    Heard,
}

/// A change of the configuration, and the way back.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Configured {
    /// Who asked.
    pub by: Author,
    /// `admin_epoch` and `epoch` before.
    pub from: (u64, u64),
    /// The same after.
    pub to: (u64, u64),
    /// What was edited.
    pub edits: Vec<Edit>,
    /// What would undo it.
    pub back: Vec<Edit>,
    /// Whether these are several changes, of which this node has seen the outcome only.
    pub several: bool,
    /// Fence devices that had other passwords before; none from an older version.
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
