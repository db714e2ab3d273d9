//! Node entries in the configuration.

use serde::{Deserialize, Serialize};

use crate::Text;
use crate::nvset::NvSet;

/// A node's entry in the configuration.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Node {
    /// The node id. For a Rota member, this is its node number.
    pub id: Text,
    /// The node name.
    pub uname: Text,
    /// Full member, remote executor or quorum-only peer.
    pub kind: Option<NodeKind>,
    /// A free-form description.
    pub description: Option<Text>,
    /// Preference added to every score of this node (an old, undocumented attribute).
    pub score: Option<crate::Score>,
    /// Permanent attributes.
    pub attributes: Vec<NvSet>,
    /// The node's capacity.
    pub utilization: Vec<NvSet>,
    /// XML attributes that have no typed field, kept verbatim.
    pub other: Vec<(Text, Text)>,
}

/// The id prefix of the attribute set that keeps a witness in standby. It shows readers of the configuration why the
/// node is in standby.
pub const WITNESS_SET_PREFIX: &str = "witness-";

impl Node {
    /// Whether the node is a witness, which only votes.
    pub fn is_witness(&self) -> bool {
        let mut ids = self.attributes.iter().filter_map(|set| set.id.as_deref());
        ids.any(|id| id.starts_with(WITNESS_SET_PREFIX))
    }
}

/// The `type` of a node entry, which determines whether the node votes and runs resources.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum NodeKind {
    /// A full member with a vote.
    Member,
    /// Runs resources for the cluster, has no vote.
    Remote,
    /// Has a vote, runs nothing.
    Ping,
}

impl NodeKind {
    /// Parses the node type. `normal` is the old name for `member`.
    pub fn parse(text: &str) -> Option<Self> {
        match text {
            "member" | "normal" => Some(Self::Member),
            "remote" => Some(Self::Remote),
            "ping" => Some(Self::Ping),
            _ => None,
        }
    }

    /// The value as written in XML.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Member => "member",
            Self::Remote => "remote",
            Self::Ping => "ping",
        }
    }
}

/// Finds a node by id. A live cluster lists its members first, and then its remote nodes in numeric
/// order, so a binary search usually succeeds. Any other order only takes longer.
pub fn position_by_id<T>(nodes: &[T], id: &str, id_of: impl Fn(&T) -> &Text) -> Option<usize> {
    const LINEAR_SCAN_MAX: usize = 16;
    let scan = |limit: usize| nodes.iter().take(limit).position(|node| id_of(node) == id);
    let order = |node: &T| (id_of(node).len(), id_of(node).as_str()).cmp(&(id.len(), id));
    scan(LINEAR_SCAN_MAX)
        .or_else(|| nodes.binary_search_by(order).ok())
        .or_else(|| scan(nodes.len()))
}
