//! Fencing topology: which devices fence which node, and in which order.

use serde::{Deserialize, Serialize};

use crate::Text;

/// A fencing level. All of its devices must succeed; otherwise the next level is tried.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Level {
    /// Unique id.
    pub id: Text,
    /// The nodes that the level applies to.
    pub target: LevelTarget,
    /// The level number, from 1 to 9; lower levels are tried first. Other numbers are accepted but never used.
    pub index: u32,
    /// Ids of fence devices in order.
    pub devices: Vec<Text>,
}

/// The nodes that a level applies to.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum LevelTarget {
    /// A node by name.
    Node(Text),
    /// Nodes whose names match a regular expression.
    Pattern(Text),
    /// Nodes whose attribute (first field) has the given value (second field).
    Attribute(Text, Text),
}
