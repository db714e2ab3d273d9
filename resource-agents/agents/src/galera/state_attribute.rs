//! The state that a node publishes in a node attribute.

use std::fmt;
use std::fs;
use std::str::FromStr;

use super::position::Position;

/// A node's published state.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PublishedState {
    /// The node's database server is stopped, and stays stopped until the instance is promoted.
    Waiting(WaitingState),
    /// The node is bootstrapping the cluster.
    Bootstrapping,
    /// The server is connecting to the cluster.
    Connecting,
    /// The server is connected and is receiving a state transfer.
    Joining,
    /// The node's database server is a member of the Galera cluster.
    Serving,
}

/// The state of a waiting node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WaitingState {
    /// A random ID of this node's bootstrap candidacy, so that votes for earlier candidacies are ignored.
    pub token: String,
    /// The data's position, which cannot change while the node waits.
    pub position: Position,
    /// The token of the bootstrap candidate that this node has voted for.
    pub voted_token: Option<String>,
    /// The administrator has chosen this node to bootstrap, even if nodes are missing.
    pub is_bootstrap_forced: bool,
}

impl WaitingState {
    /// A waiting state with a new token.
    pub fn new(position: Position) -> Self {
        // Each read returns a new UUID; see proc(5).
        let random = fs::read_to_string("/proc/sys/kernel/random/uuid").unwrap_or_default();
        let token = random.chars().take(8).collect();
        Self { token, position, voted_token: None, is_bootstrap_forced: false }
    }
}

impl fmt::Display for PublishedState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let WaitingState { token, position, voted_token, is_bootstrap_forced } = match self {
            Self::Waiting(waiting) => waiting,
            Self::Bootstrapping => return f.write_str("founds"),
            Self::Connecting => return f.write_str("connects"),
            Self::Joining => return f.write_str("joins"),
            Self::Serving => return f.write_str("serves"),
        };
        let vote = voted_token.as_deref().unwrap_or("nobody");
        let forced = if *is_bootstrap_forced { "told" } else { "free" };
        write!(f, "waits,{token},{position},{vote},{forced}")
    }
}

impl FromStr for PublishedState {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let parts: Vec<&str> = text.trim().split(',').collect();
        match parts[..] {
            ["founds"] => Ok(Self::Bootstrapping),
            ["connects"] => Ok(Self::Connecting),
            ["joins"] => Ok(Self::Joining),
            ["serves"] => Ok(Self::Serving),
            ["waits", token, position, vote, forced] => Ok(Self::Waiting(WaitingState {
                token: token.to_owned(),
                position: position.parse()?,
                voted_token: (vote != "nobody").then(|| vote.to_owned()),
                is_bootstrap_forced: forced == "told",
            })),
            _ => Err(()),
        }
    }
}
