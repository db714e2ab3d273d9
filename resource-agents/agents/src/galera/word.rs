//! The state that a node publishes in a node attribute.

use std::fmt;
use std::fs;
use std::str::FromStr;

use super::position::Position;

/// A node's published state.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Word {
    /// Its server is stopped and stays so until it is promoted.
    Waits(Waiting),
    /// The node is bootstrapping the cluster.
    Founds,
    /// The server is connecting to the cluster.
    Connects,
    /// The server is connected and is receiving a state transfer.
    Joins,
    /// Its server is a member of the cluster.
    Serves,
}

/// The state of a waiting node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Waiting {
    /// Unique to this wait, so that votes for earlier waits are ignored.
    pub token: String,
    /// The data's position, which cannot change while the node waits.
    pub position: Position,
    /// The token that this node votes for.
    pub follows: Option<String>,
    /// The administrator has chosen this node to bootstrap, even if nodes are missing.
    pub is_told: bool,
}

impl Waiting {
    /// A waiting state with a new token.
    pub fn new(position: Position) -> Self {
        // Each read returns a new UUID; see proc(5).
        let random = fs::read_to_string("/proc/sys/kernel/random/uuid").unwrap_or_default();
        let token = random.chars().take(8).collect();
        Self { token, position, follows: None, is_told: false }
    }
}

impl fmt::Display for Word {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Waiting { token, position, follows, is_told } = match self {
            Self::Waits(waiting) => waiting,
            Self::Founds => return f.write_str("founds"),
            Self::Connects => return f.write_str("connects"),
            Self::Joins => return f.write_str("joins"),
            Self::Serves => return f.write_str("serves"),
        };
        let follows = follows.as_deref().unwrap_or("nobody");
        let told = if *is_told { "told" } else { "free" };
        write!(f, "waits,{token},{position},{follows},{told}")
    }
}

impl FromStr for Word {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let parts: Vec<&str> = text.trim().split(',').collect();
        match parts[..] {
            ["founds"] => Ok(Self::Founds),
            ["connects"] => Ok(Self::Connects),
            ["joins"] => Ok(Self::Joins),
            ["serves"] => Ok(Self::Serves),
            ["waits", token, position, follows, told] => Ok(Self::Waits(Waiting {
                token: token.to_owned(),
                position: position.parse()?,
                follows: (follows != "nobody").then(|| follows.to_owned()),
                is_told: told == "told",
            })),
            _ => Err(()),
        }
    }
}
