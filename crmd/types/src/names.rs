//! Node and resource names.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::Text;

/// Longest name of a node, in characters: that of a host (`HOST_NAME_MAX`).
pub const NODE_NAME_MAX: usize = 64;

/// An invalid node name. It is displayed escaped, because the message reaches terminals and logs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BadNodeName(String);

impl fmt::Display for BadNodeName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let shown: String = self.0.chars().take(NODE_NAME_MAX).collect();
        write!(
            f,
            "{shown:?} is not a valid node name: use up to {NODE_NAME_MAX} letters, digits, '.', '-' and '_', \
             beginning with a letter or digit"
        )
    }
}

impl std::error::Error for BadNodeName {}

/// A node's name as people and agents use it (`uname` in a Pacemaker CIB).
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct NodeName(pub Text);

impl NodeName {
    /// Validates the name, which is used in XML, paths, agent environments and terminal output.
    ///
    /// # Errors
    /// If the name is too long or has an illegal character.
    pub fn validate(&self) -> Result<(), BadNodeName> {
        let is_good = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '_');
        let begins_well = self.0.starts_with(|c: char| c.is_ascii_alphanumeric());
        if begins_well && self.0.len() <= NODE_NAME_MAX && self.0.chars().all(is_good) {
            Ok(())
        } else {
            Err(BadNodeName(self.0.to_string()))
        }
    }

    /// The node that a name in the configuration or on a command line refers to, spelled as in `nodes`.
    ///
    /// Case is ignored. Should two nodes differ only in case, the exact spelling is required, so that one is never
    /// fenced in place of the other.
    pub fn resolve<'a>(name: &str, nodes: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
        let alike: Vec<&str> =
            nodes.into_iter().filter(|node| node.eq_ignore_ascii_case(name)).collect();
        let only = || alike.first().filter(|first| alike.iter().all(|node| node == *first));
        alike.iter().find(|node| **node == name).or_else(only).copied()
    }

    /// As [`NodeName::resolve`]; a name that matches no node stays as written.
    pub fn canonical<'a>(name: &str, nodes: impl IntoIterator<Item = &'a str>) -> Self {
        Self::resolve(name, nodes).unwrap_or(name).into()
    }

    /// The name as a string slice.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl From<&str> for NodeName {
    fn from(name: &str) -> Self {
        Self(name.into())
    }
}

impl fmt::Display for NodeName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl fmt::Debug for NodeName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}", self.0.as_str())
    }
}

/// The name of a resource without the number of its instance: `pg` of `pg:1`.
pub fn strip_instance_suffix(name: &str) -> &str {
    match name.rsplit_once(':') {
        Some((leaf, number)) if number.bytes().all(|b| b.is_ascii_digit()) => leaf,
        Some(_) | None => name,
    }
}
