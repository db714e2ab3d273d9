//! Nodes as people configure them.

use serde::{Deserialize, Serialize};

use crate::Text;
use crate::nvset::NvSet;

/// A node's entry in the configuration.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Node {
    /// Identity; for our own full nodes the number as text.
    pub id: Text,
    /// Name.
    pub uname: Text,
    /// Full member, remote executor or quorum-only peer.
    pub kind: Option<NodeKind>,
    /// A sentence for people.
    pub description: Option<Text>,
    /// Preference added to every score of this node (an old, undocumented attribute).
    pub score: Option<crate::Score>,
    /// Permanent attributes.
    pub attributes: Vec<NvSet>,
    /// What the node has to offer.
    pub utilization: Vec<NvSet>,
    /// Attributes of the element that have no field here, as written.
    pub other: Vec<(Text, Text)>,
}

/// The id of the set of attributes that keeps a witness in standby, without the node's number: who reads the
/// configuration sees by it why the node is.
pub const WITNESS: &str = "witness-";

impl Node {
    /// Whether it is there for its vote alone.
    pub fn is_witness(&self) -> bool {
        let mut ids = self.attributes.iter().filter_map(|set| set.id.as_deref());
        ids.any(|id| id.starts_with(WITNESS))
    }
}

/// What a node can do.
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
    /// The kind that a word means (`normal` is the old word for a member).
    pub fn parse(word: &str) -> Option<Self> {
        match word {
            "member" | "normal" => Some(Self::Member),
            "remote" => Some(Self::Remote),
            "ping" => Some(Self::Ping),
            _ => None,
        }
    }

    /// The word for the kind in documents.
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
pub fn position<T>(nodes: &[T], id: &str, id_of: impl Fn(&T) -> &Text) -> Option<usize> {
    const MEMBERS: usize = 16;
    let scan = |most: usize| nodes.iter().take(most).position(|node| id_of(node) == id);
    let order = |node: &T| (id_of(node).len(), id_of(node).as_str()).cmp(&(id.len(), id));
    scan(MEMBERS).or_else(|| nodes.binary_search_by(order).ok()).or_else(|| scan(nodes.len()))
}
