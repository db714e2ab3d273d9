//! What is worth telling people: one failover is to be read as one story.

use std::fmt;

use rota_fencing::Proof;
use rota_ids::{NodeId, NodeName, Term, Text, ViewId};
use rota_transition::AbortReason;

use crate::protocol::remote::Response;
use crate::state::RemoteChange;

/// One sentence of the story, as data; the shell writes it into the log.
#[derive(Clone, Debug, PartialEq)]
pub enum Story {
    /// Another node leads, or nobody.
    Leader {
        /// Who.
        leader: Option<NodeId>,
        /// In which term.
        term: Term,
    },
    /// This node is the DC and knows what everybody is doing.
    InCharge {
        /// In which term.
        term: Term,
    },
    /// A view was installed.
    View {
        /// Its id.
        id: ViewId,
        /// The members.
        members: Vec<NodeName>,
        /// Who left without a goodbye.
        lost: Vec<NodeName>,
    },
    /// The DC made a plan.
    Planned {
        /// Its number.
        transition: u64,
        /// Why it was made.
        why: AbortReason,
        /// Actions that are no pseudo actions, as people read them.
        actions: Vec<Text>,
    },
    /// All that could be done is done.
    Finished {
        /// The plan's number.
        transition: u64,
        /// Whether everything came to a good end.
        complete: bool,
    },
    /// The DC gave an order.
    Ordered {
        /// To whom.
        node: NodeName,
        /// What, as a key.
        key: Text,
        /// Why it is in the plan.
        why: Option<Text>,
    },
    /// An operation's end is in the log.
    Ended {
        /// Where.
        node: NodeName,
        /// What, as a key.
        key: Text,
        /// Whether it ended otherwise than it should.
        unexpected: bool,
    },
    /// A node is heard and does not take part: it counts as lost.
    NotFollowing {
        /// Which.
        node: NodeName,
        /// What it owes.
        why: Text,
    },
    /// This leader's words reach too few: somebody else has to lead.
    NobodyFollows,
    /// The other one of two nodes is gone, or has lost its log: this one votes alone until that one has caught up.
    VotesAlone {
        /// The other one.
        without: NodeName,
    },
    /// This node is the only voter in its log, but cannot tell whether that log is current.
    AwaitsPeer {
        /// The node that may have been in charge since.
        peer: NodeName,
        /// What is known about it.
        why: Text,
    },
    /// What an earlier life of this boot left is about another cluster of this host.
    OtherMemory {
        /// This node.
        node: NodeName,
        /// What it says is running here.
        running: Vec<Text>,
    },
    /// What an earlier life of this boot left cannot be read.
    MemoryLost {
        /// This node.
        node: NodeName,
        /// Why.
        why: Text,
    },
    /// This node refuses an order.
    Refused {
        /// What, as a key.
        key: Text,
        /// The term of who gave it.
        term: Term,
        /// The newest term of which it has seen an order.
        newest: Term,
    },
    /// A configuration named nodes that are none of this cluster.
    LeftOut {
        /// Their names.
        names: Vec<Text>,
    },
    /// A node is to be fenced.
    Fencing {
        /// Which.
        target: NodeName,
        /// Why.
        why: Text,
    },
    /// A node was proven off.
    Proven {
        /// Which.
        target: NodeName,
        /// How.
        proof: Proof,
    },
    /// No device could prove a node off.
    Stuck {
        /// Which.
        target: NodeName,
        /// What the devices said.
        why: Text,
    },
    /// This node could leave, but a device that it has driven may yet switch another one off.
    StaysFor {
        /// Which.
        target: NodeName,
    },
    /// A plan was refused by the checker. Nothing of it is carried out.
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
    /// A plan is being made for long; what is under way goes on meanwhile.
    PlanIsSlow {
        /// For how long.
        since: std::time::Duration,
    },
    /// This node lost its quorum and stops what its policy says.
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

impl fmt::Display for Story {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Leader { leader: Some(leader), term } => {
                write!(f, "node {leader} is the Raft leader (term {term})")
            }
            Self::Leader { leader: None, term } => write!(f, "no Raft leader (term {term})"),
            Self::InCharge { term } => write!(f, "this node is the DC (term {term})"),
            Self::View { id, members, lost } => {
                write!(f, "membership {id}: {}", Names(members))?;
                if lost.is_empty() { Ok(()) } else { write!(f, "; lost: {}", Names(lost)) }
            }
            Self::Planned { transition, why, actions } => {
                write!(f, "transition {transition} because {why}: ")?;
                if actions.is_empty() { f.write_str("nothing to do") } else { list(f, actions) }
            }
            Self::Finished { transition, complete: true } => {
                write!(f, "transition {transition} complete")
            }
            Self::Finished { transition, complete: false } => {
                write!(f, "transition {transition} aborted")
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
            Self::OtherMemory { node, running } => other_cluster(f, node, running),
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
                list(f, names)
            }
            Self::NobodyFollows => {
                f.write_str("stepping down as leader: too few nodes acknowledge replication")
            }
            Self::VotesAlone { without } => votes_alone(f, without),
            Self::AwaitsPeer { peer, why } => awaits_peer(f, peer, why),
            Self::Fencing { target, why } => write!(f, "fencing {target}: {why}"),
            Self::Proven { target, proof } => write!(f, "{target} is off: {proof}"),
            Self::Stuck { target, why } => stuck(f, target, why),
            Self::PlanRefused { why } => write!(f, "transition failed its safety check: {why}"),
            Self::StaysFor { target } => write!(
                f,
                "delaying shutdown for up to a minute: {target} may still need to be powered on after fencing"
            ),
            Self::PlanIsSlow { since } => plan_is_slow(f, since.as_secs()),
            Self::Remotes { nodes, change } => remotes(f, nodes, *change),
            Self::RemoteRefused { node, why } => write!(f, "disconnected {node}: {why}"),
            Self::QuorumLost => f.write_str(
                "quorum lost: this node is not part of a majority, and starts no resources",
            ),
            Self::QuorumBack => f.write_str("quorum regained"),
            Self::NotAdmitted { key, node, why } => write!(f, "{key} on {node} refused: {why}"),
        }
    }
}

fn other_cluster(f: &mut fmt::Formatter<'_>, node: &NodeName, running: &[Text]) -> fmt::Result {
    write!(f, "{node} was in another cluster since its boot")?;
    if running.is_empty() {
        return f.write_str("; discarding that state");
    }
    f.write_str(", and these resources may still be running: ")?;
    list(f, running)?;
    f.write_str(". They are not monitored: stop them manually, or reboot the host")
}

fn votes_alone(f: &mut fmt::Formatter<'_>, without: &NodeName) -> fmt::Result {
    write!(
        f,
        "this node has all committed entries, and is the only voter until {without} has rejoined and caught up"
    )
}

/// The reason in [`Story::AwaitsPeer`] when a fence device reports that the peer has power.
pub(crate) const PEER_IS_ON: &str = "the peer is powered on, but does not respond";

fn awaits_peer(f: &mut fmt::Formatter<'_>, peer: &NodeName, why: &Text) -> fmt::Result {
    write!(
        f,
        "waiting for {peer}, which may have newer state: {why}. Start the cluster on {peer}, \
         or make sure that it is down and run 'rota stonith confirm {peer}'"
    )
}

fn stuck(f: &mut fmt::Formatter<'_>, target: &NodeName, why: &Text) -> fmt::Result {
    write!(
        f,
        "fencing of {target} failed: {why}. Its resources cannot be recovered. If you are certain that it is off, run \
         'rota stonith confirm {target}'"
    )
}

fn plan_is_slow(f: &mut fmt::Formatter<'_>, seconds: u64) -> fmt::Result {
    write!(f, "the scheduler has been running for {seconds} s; in-flight actions continue")
}

fn remotes(f: &mut fmt::Formatter<'_>, nodes: &[NodeName], change: RemoteChange) -> fmt::Result {
    let noun = if nodes.len() == 1 { "node" } else { "nodes" };
    write!(f, "remote {noun} {}: ", Names(nodes).first(12))?;
    match change {
        RemoteChange::Added => f.write_str("added"),
        RemoteChange::Removed => f.write_str("removed"),
        RemoteChange::Admitted => f.write_str("join token used"),
        RemoteChange::Joined | RemoteChange::Returned => f.write_str("online"),
        RemoteChange::Reconnected => f.write_str("reconnected"),
        RemoteChange::Lost(Response::Recover) => f.write_str("lost"),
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
pub(crate) struct Names<'a>(pub &'a [NodeName]);

impl Names<'_> {
    /// At most `count` of them, and how many are left out.
    pub fn first(&self, count: usize) -> String {
        match self.0.split_at_checked(count).filter(|(_, rest)| !rest.is_empty()) {
            Some((shown, rest)) => format!("{} and {} more", Names(shown), rest.len()),
            None => self.to_string(),
        }
    }
}

impl fmt::Display for Names<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (i, name) in self.0.iter().enumerate() {
            let gap = if i == 0 { "" } else { ", " };
            write!(f, "{gap}{name}")?;
        }
        Ok(())
    }
}

fn list(f: &mut fmt::Formatter<'_>, actions: &[Text]) -> fmt::Result {
    const SHOWN: usize = 12;
    for (i, action) in actions.iter().take(SHOWN).enumerate() {
        let gap = if i == 0 { "" } else { ", " };
        write!(f, "{gap}{action}")?;
    }
    match actions.len().saturating_sub(SHOWN) {
        0 => Ok(()),
        more => write!(f, " and {more} more"),
    }
}
