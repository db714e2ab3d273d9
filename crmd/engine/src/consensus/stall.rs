//! Detects that a connected majority cannot commit, because too many of its disks are stalled.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use rota_raft::Members;
use rota_types::{Moment, NodeId, NodeName, Text};

/// A state in which nothing can be committed, because too many voters cannot write their Raft log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommitStall {
    since: Moment,
    voters: BTreeMap<NodeId, StalledDisk>,
    /// Whether a majority is impossible even with the unreachable voters.
    is_cluster_wide: bool,
}

/// A node that cannot write its Raft log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct StalledDisk {
    pub node: NodeName,
    /// The disk's I/O error; `None` if the disk does not respond at all.
    pub error: Option<Text>,
}

impl CommitStall {
    /// Detects a stall: the connected voters form a majority, but those with a working disk do not.
    pub(crate) fn detect(
        since: Moment,
        members: &Members,
        is_connected: impl Fn(NodeId) -> bool,
        mut voters: BTreeMap<NodeId, StalledDisk>,
    ) -> Option<Self> {
        voters.retain(|node, _| members.voters.contains(node));
        let can_write = |node| !voters.contains_key(&node);
        let is_stalled = members.is_quorum(&is_connected)
            && !members.is_quorum(|node| is_connected(node) && can_write(node));
        let is_cluster_wide = !members.is_quorum(can_write);
        is_stalled.then_some(Self { since, voters, is_cluster_wide })
    }

    pub(crate) const fn since(&self) -> Moment {
        self.since
    }

    pub(crate) fn has_lasted(&self, now: Moment, time: Duration) -> bool {
        now.since(self.since) >= time
    }

    pub(crate) const fn is_cluster_wide(&self) -> bool {
        self.is_cluster_wide
    }

    /// The voter whose disk is the only one that is stalled.
    pub(crate) fn sole_cause(&self) -> Option<NodeId> {
        self.voters.keys().next().copied().filter(|_| self.voters.len() == 1)
    }
}

impl StalledDisk {
    pub fn cause(&self) -> &str {
        self.error.as_deref().unwrap_or("the disk does not respond")
    }
}

impl fmt::Display for CommitStall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let causes: Vec<String> =
            self.voters.values().map(|it| format!("{}: {}", it.node, it.cause())).collect();
        write!(
            f,
            "the cluster cannot commit changes, because too few nodes can write their Raft log ({})",
            causes.join("; ")
        )
    }
}
