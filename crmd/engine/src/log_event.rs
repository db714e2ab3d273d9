//! The messages that a node logs for operators.

use std::fmt;

use rota_execution::transition::AbortReason;
use rota_fencing::Proof;
use rota_types::{NodeId, NodeName, Term, Text, ViewId};

use crate::protocol::remote::LossResponse;
use crate::state::RemoteChange;

/// A log message as data, which the daemon formats and writes.
#[derive(Clone, Debug, PartialEq)]
pub enum LogEvent {
    /// The Raft leader has changed.
    Leader {
        /// The leader, if there is one.
        leader: Option<NodeId>,
        /// The current Raft term.
        term: Term,
    },
    /// This node is the DC, and knows all actions in flight.
    InCharge {
        /// The Raft term in which this node is the DC.
        term: Term,
    },
    /// A membership was installed.
    View {
        /// The membership's ID.
        id: ViewId,
        /// The members.
        members: Vec<NodeName>,
        /// The nodes that were lost.
        lost: Vec<NodeName>,
    },
    /// The DC computed a transition.
    Planned {
        /// The transition's number.
        transition: u64,
        /// The event that triggered the transition.
        why: AbortReason,
        /// The transition's actions, without pseudo-actions.
        actions: Vec<Text>,
    },
    /// A transition has ended.
    Finished {
        /// The transition's number.
        transition: u64,
        /// Whether all actions succeeded.
        complete: bool,
    },
    /// The DC requested an action.
    Ordered {
        /// The node that will run the action.
        node: NodeName,
        /// The operation key.
        key: Text,
        /// Why the action was scheduled.
        why: Option<Text>,
    },
    /// An operation result is committed.
    Ended {
        /// The node that ran the operation.
        node: NodeName,
        /// The operation key.
        key: Text,
        /// Whether the result was unexpected.
        unexpected: bool,
    },
    /// A node counts as lost because it does not respond, although its heartbeats arrive.
    NotFollowing {
        /// The unresponsive node.
        node: NodeName,
        /// A description of the message that the node has not answered.
        why: Text,
    },
    /// Too few nodes respond to this leader, so it steps down.
    NobodyFollows,
    /// In a two-node cluster, the peer is gone or has lost its log. This node is the only voter until the peer has
    /// caught up.
    VotesAlone {
        /// The absent peer, which has lost its vote.
        without: NodeName,
    },
    /// This node is the only voter in its log, but cannot tell whether that log is current.
    AwaitsPeer {
        /// The peer that may have been the DC since this node's log was written.
        peer: NodeName,
        /// Why this node waits, such as the peer's power status.
        why: Text,
    },
    /// The saved runtime state belongs to another cluster.
    OtherMemory {
        /// The local node's name.
        node: NodeName,
        /// The resources that the saved state lists as running on this node.
        running: Vec<Text>,
    },
    /// The saved runtime state is unreadable.
    MemoryLost {
        /// The local node's name.
        node: NodeName,
        /// Why the saved state could not be read.
        why: Text,
    },
    /// This node refused an action request from a former DC.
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
        /// The names of the ignored nodes.
        names: Vec<Text>,
    },
    /// The fencing of a node begins.
    Fencing {
        /// The node being fenced.
        target: NodeName,
        /// Why the node is being fenced.
        why: Text,
    },
    /// A node's fencing is confirmed.
    Proven {
        /// The fenced node.
        target: NodeName,
        /// How the fencing was confirmed.
        proof: Proof,
    },
    /// All fence devices have failed for a node.
    Stuck {
        /// The node that could not be fenced.
        target: NodeName,
        /// The devices' errors.
        why: Text,
    },
    /// This node delays its shutdown, because a device that it ran may still power off a host.
    StaysFor {
        /// The fenced host that may still need a power-on.
        target: NodeName,
    },
    /// A transition failed its safety check, and is not executed.
    PlanRefused {
        /// The violation that the safety check found.
        why: Text,
    },
    /// An action was refused by the admission check, which validates each operation request in the Raft log.
    NotAdmitted {
        /// The action, such as `vip_start_0`.
        key: Text,
        /// The node that would have run the action.
        node: NodeName,
        /// Why the action was refused.
        why: Text,
    },
    /// A scheduler run is slow. Actions in flight continue.
    PlanIsSlow {
        /// How long the scheduler has been running.
        since: std::time::Duration,
    },
    /// This node lost quorum and applies `no-quorum-policy`.
    QuorumLost,
    /// This node has quorum again.
    QuorumBack,
    /// Remote or guest nodes have changed.
    Remotes {
        /// The remote or guest nodes that changed.
        nodes: Vec<NodeName>,
        /// What happened to the nodes.
        change: RemoteChange,
    },
    /// This node closed the session of a remote node that exceeded its permissions.
    RemoteRefused {
        /// The disconnected remote node.
        node: NodeName,
        /// How the remote node exceeded its permissions.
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
        "this node continues alone, and is the only voter until {absent_peer} has rejoined and caught up"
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
    /// Formats at most `count` node names, followed by the number of omitted names.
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
