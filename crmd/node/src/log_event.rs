//! The messages that a node logs for operators.

use std::fmt;

use rota_fencing::Proof;
use rota_ids::{NodeId, NodeName, Term, Text, ViewId};
use rota_transition::AbortReason;

use crate::protocol::remote::LossResponse;
use crate::state::RemoteChange;

/// A log message as data, which the daemon formats and writes.
#[derive(Clone, Debug, PartialEq)]
pub enum LogEvent {
    /// The Raft leader has changed.
    Leader {
        /// The leader, if there is one.
        leader: Option<NodeId>,
        /// In which term.
        term: Term,
    },
    /// This node is the DC, and knows all actions in flight.
    InCharge {
        /// In which term.
        term: Term,
    },
    /// A membership was installed.
    View {
        /// Its id.
        id: ViewId,
        /// The members.
        members: Vec<NodeName>,
        /// The nodes that were lost.
        lost: Vec<NodeName>,
    },
    /// The DC computed a transition.
    Planned {
        /// Its number.
        transition: u64,
        /// Why it was made.
        why: AbortReason,
        /// Its actions, without pseudo-actions.
        actions: Vec<Text>,
    },
    /// A transition has ended.
    Finished {
        /// Its number.
        transition: u64,
        /// Whether all actions succeeded.
        complete: bool,
    },
    /// The DC requested an action.
    Ordered {
        /// The node.
        node: NodeName,
        /// The operation key.
        key: Text,
        /// Why it was scheduled.
        why: Option<Text>,
    },
    /// An operation result is committed.
    Ended {
        /// The node.
        node: NodeName,
        /// The operation key.
        key: Text,
        /// Whether the result was unexpected.
        unexpected: bool,
    },
    /// A node counts as lost because it does not respond, although its heartbeats arrive.
    NotFollowing {
        /// The node.
        node: NodeName,
        /// What it has not answered.
        why: Text,
    },
    /// Too few nodes respond to this leader, so it steps down.
    NobodyFollows,
    /// The second of two nodes is gone or has lost its log, so this one votes alone until it has caught up.
    VotesAlone {
        /// The peer.
        without: NodeName,
    },
    /// This node is the only voter in its log, but cannot tell whether that log is current.
    AwaitsPeer {
        /// The node that may have been in charge since.
        peer: NodeName,
        /// What is known about it.
        why: Text,
    },
    /// The saved runtime state belongs to another cluster.
    OtherMemory {
        /// This node.
        node: NodeName,
        /// What it says is running here.
        running: Vec<Text>,
    },
    /// The saved runtime state is unreadable.
    MemoryLost {
        /// This node.
        node: NodeName,
        /// The error.
        why: Text,
    },
    /// This node refuses an action request.
    Refused {
        /// The operation key.
        key: Text,
        /// The requester's term.
        term: Term,
        /// The newest term that this node has seen a request from.
        newest: Term,
    },
    /// A configuration named nodes that are not in this cluster.
    LeftOut {
        /// Their names.
        names: Vec<Text>,
    },
    /// A node is to be fenced.
    Fencing {
        /// The node.
        target: NodeName,
        /// The reason.
        why: Text,
    },
    /// A node's fencing is confirmed.
    Proven {
        /// The node.
        target: NodeName,
        /// The confirmation.
        proof: Proof,
    },
    /// All fence devices have failed for a node.
    Stuck {
        /// The node.
        target: NodeName,
        /// The devices' errors.
        why: Text,
    },
    /// This node delays its shutdown, because a device that it ran may still power off a host.
    StaysFor {
        /// That host.
        target: NodeName,
    },
    /// The checker rejected a transition, which is not executed.
    PlanRefused {
        /// What the checker found.
        why: Text,
    },
    /// The admission check refused an action.
    NotAdmitted {
        /// The action, such as `vip_start_0`.
        key: Text,
        /// Its node.
        node: NodeName,
        /// The reason.
        why: Text,
    },
    /// A scheduler run is slow. Actions in flight continue.
    PlanIsSlow {
        /// For how long.
        since: std::time::Duration,
    },
    /// This node lost quorum and applies `no-quorum-policy`.
    QuorumLost,
    /// This node has quorum again.
    QuorumBack,
    /// Remote or guest nodes have changed.
    Remotes {
        /// The nodes.
        nodes: Vec<NodeName>,
        /// How.
        change: RemoteChange,
    },
    /// This gateway has closed the session of a node that exceeded its permissions.
    RemoteRefused {
        /// The node.
        node: NodeName,
        /// What it did.
        why: Text,
    },
}

impl fmt::Display for LogEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Leader { leader: Some(leader), term } => {
                write!(f, "node {leader} is the Raft leader (term {term})")
            }
            Self::Leader { leader: None, term } => write!(f, "no Raft leader (term {term})"),
            Self::InCharge { term } => write!(f, "this node is the DC (term {term})"),
            Self::View { id, members, lost } => {
                write!(f, "membership {id}: {}", NodeList(members))?;
                if lost.is_empty() { Ok(()) } else { write!(f, "; lost: {}", NodeList(lost)) }
            }
            Self::Planned { transition, why, actions } => {
                write!(f, "transition {transition} because {why}: ")?;
                if actions.is_empty() {
                    return f.write_str("nothing to do");
                }
                write_truncated_list(f, actions)
            }
            Self::Finished { transition, complete } => {
                let outcome = if *complete { "complete" } else { "aborted" };
                write!(f, "transition {transition} {outcome}")
            }
            Self::Ordered { node, key, why: Some(why) } => {
                write!(f, "requesting {key} on {node}: {why}")
            }
            Self::Ordered { node, key, why: None } => write!(f, "requesting {key} on {node}"),
            Self::Ended { node, key, unexpected: false } => write!(f, "{key} on {node}: ok"),
            Self::Ended { node, key, unexpected: true } => {
                write!(f, "{key} on {node} failed or had an unexpected result")
            }
            Self::NotFollowing { node, why } => {
                write!(f, "{node} sends heartbeats but is unresponsive, and counts as lost: {why}")
            }
            Self::OtherMemory { node, running } => write_foreign_state(f, node, running),
            Self::MemoryLost { node, why } => write!(
                f,
                "could not read the executor state of {node} ({why}); using the Raft log instead"
            ),
            Self::Refused { key, term, newest } => write!(
                f,
                "rejected {key}: it was requested by a former DC (term {term}), and this node \
                 has seen requests of term {newest}"
            ),
            Self::LeftOut { names } => {
                f.write_str("ignoring configured nodes that have not joined the cluster: ")?;
                write_truncated_list(f, names)
            }
            Self::NobodyFollows => {
                f.write_str("stepping down as leader: too few nodes acknowledge replication")
            }
            Self::VotesAlone { without: absent_peer } => write_sole_voter(f, absent_peer),
            Self::AwaitsPeer { peer, why } => write_awaited_peer(f, peer, why),
            Self::Fencing { target, why } => write!(f, "fencing {target}: {why}"),
            Self::Proven { target, proof } => write!(f, "{target} is off: {proof}"),
            Self::Stuck { target, why } => write_fencing_failure(f, target, why),
            Self::PlanRefused { why } => write!(f, "transition failed its safety check: {why}"),
            Self::StaysFor { target } => write!(
                f,
                "delaying shutdown for up to a minute: {target} may still need to be powered on after fencing"
            ),
            Self::PlanIsSlow { since } => write_slow_scheduler(f, since.as_secs()),
            Self::Remotes { nodes, change } => write_remote_change(f, nodes, *change),
            Self::RemoteRefused { node, why } => write!(f, "disconnected {node}: {why}"),
            Self::QuorumLost => f.write_str(
                "quorum lost: this node is not part of a majority, and starts no resources",
            ),
            Self::QuorumBack => f.write_str("quorum regained"),
            Self::NotAdmitted { key, node, why } => write!(f, "{key} on {node} refused: {why}"),
        }
    }
}

fn write_foreign_state(
    f: &mut fmt::Formatter<'_>,
    node: &NodeName,
    running: &[Text],
) -> fmt::Result {
    write!(f, "{node} was in another cluster since its boot")?;
    if running.is_empty() {
        return f.write_str("; discarding that state");
    }
    f.write_str(", and these resources may still be running: ")?;
    write_truncated_list(f, running)?;
    f.write_str(". They are not monitored: stop them manually, or reboot the host")
}

fn write_sole_voter(f: &mut fmt::Formatter<'_>, absent_peer: &NodeName) -> fmt::Result {
    write!(
        f,
        "this node has all committed entries, and is the only voter until {absent_peer} has rejoined and caught up"
    )
}

fn write_awaited_peer(f: &mut fmt::Formatter<'_>, peer: &NodeName, reason: &Text) -> fmt::Result {
    write!(
        f,
        "waiting for {peer}, which may have newer state: {reason}. Start the cluster on {peer}, \
         or make sure that it is down and run 'rota stonith confirm {peer}'"
    )
}

fn write_fencing_failure(
    f: &mut fmt::Formatter<'_>,
    target: &NodeName,
    reason: &Text,
) -> fmt::Result {
    write!(
        f,
        "fencing of {target} failed: {reason}. Its resources cannot be recovered. If you are certain that it is off, run \
         'rota stonith confirm {target}'"
    )
}

fn write_slow_scheduler(f: &mut fmt::Formatter<'_>, seconds: u64) -> fmt::Result {
    write!(f, "the scheduler has been running for {seconds} s; in-flight actions continue")
}

fn write_remote_change(
    f: &mut fmt::Formatter<'_>,
    nodes: &[NodeName],
    change: RemoteChange,
) -> fmt::Result {
    let noun = if nodes.len() == 1 { "node" } else { "nodes" };
    write!(f, "remote {noun} {}: ", NodeList(nodes).format_truncated(12))?;
    match change {
        RemoteChange::Added => f.write_str("added"),
        RemoteChange::Removed => f.write_str("removed"),
        RemoteChange::Admitted => f.write_str("join token used"),
        RemoteChange::Joined | RemoteChange::Returned => f.write_str("online"),
        RemoteChange::Reconnected => f.write_str("reconnected"),
        RemoteChange::Lost(LossResponse::Recover) => f.write_str("lost"),
        RemoteChange::Lost(response) => {
            write!(f, "unreachable, and not fenced: {}", response.reason())
        }
        RemoteChange::Left => f.write_str("shut down"),
        RemoteChange::Stopped => {
            f.write_str("offline, because the resource that the guest node ran in has stopped")
        }
        RemoteChange::Network => f.write_str("a network has gone up or down; see 'rota status'"),
    }
}

/// A list of node names.
pub(crate) struct NodeList<'a>(pub &'a [NodeName]);

impl NodeList<'_> {
    /// At most `count` of them, and how many are left out.
    pub fn format_truncated(&self, count: usize) -> String {
        match self.0.split_at_checked(count).filter(|(_, rest)| !rest.is_empty()) {
            Some((shown, rest)) => format!("{} and {} more", NodeList(shown), rest.len()),
            None => self.to_string(),
        }
    }
}

impl fmt::Display for NodeList<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (i, name) in self.0.iter().enumerate() {
            let separator = if i == 0 { "" } else { ", " };
            write!(f, "{separator}{name}")?;
        }
        Ok(())
    }
}

fn write_truncated_list(f: &mut fmt::Formatter<'_>, actions: &[Text]) -> fmt::Result {
    const SHOWN: usize = 12;
    for (i, action) in actions.iter().take(SHOWN).enumerate() {
        let separator = if i == 0 { "" } else { ", " };
        write!(f, "{separator}{action}")?;
    }
    match actions.len().saturating_sub(SHOWN) {
        0 => Ok(()),
        more => write!(f, " and {more} more"),
    }
}
