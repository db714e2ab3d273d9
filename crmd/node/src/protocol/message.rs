//! What nodes say to each other beside raft and heartbeats.

use rota_fencing::two_node::LogState;
use rota_fencing::{Action, AttemptId, Reply};
use rota_ids::{Incarnation, NodeName, Term, Text};
use serde::{Deserialize, Serialize};

use crate::protocol::disk::DiskReport;
use crate::protocol::doings::Doings;
use crate::protocol::entry::{CodecError, ProposalId};
use crate::protocol::watchdog::Lease;
use rota_executor::order::{Order, OrderId, Token};

/// A message from node to node. The sender is known from its certificate.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Message {
    /// To the leader: put this into the log ([`crate::protocol::entry::Proposal`], encoded).
    Propose(#[serde(with = "serde_bytes")] Vec<u8>),
    /// To the leader, the first time: put this change of a client into the log, unless it changes
    /// nothing. Asked again it is [`Message::Propose`].
    Ask(#[serde(with = "serde_bytes")] Vec<u8>),
    /// From the leader: this change changes nothing, and will not be in the log.
    Unchanged {
        /// Which one.
        id: ProposalId,
        /// How much of the log the leader had applied when that was so.
        applied: u64,
    },
    /// From the DC: do this.
    Order(Box<Order>),
    /// To the DC: the order has arrived (or had arrived before).
    OrderTaken(OrderId),
    /// To the DC: the order is refused, since a newer token has been seen.
    OrderRefused {
        /// Which one.
        order: OrderId,
        /// The newest token seen.
        newest: Token,
    },
    /// From a new DC: what do you have in flight? From now on older orders are refused.
    Sync {
        /// The token that is the oldest acceptable now.
        token: Token,
    },
    /// To the new DC.
    Synced {
        /// The term that was asked.
        term: Term,
        /// Orders taken whose outcome the log does not hold yet.
        in_flight: Vec<Order>,
    },
    /// From the DC: run a fence device.
    RunDevice(Box<DeviceOrder>),
    /// From the DC: the answer is no longer wanted.
    CancelDevice {
        /// Which run.
        attempt: AttemptId,
    },
    /// To the DC: what the device said.
    DeviceReplied {
        /// Which run.
        attempt: AttemptId,
        /// What it said.
        reply: Reply,
    },
    /// To the leader: tell me when there is nothing left to do.
    TellWhenIdle {
        /// The asker's number for the question.
        question: u64,
    },
    /// From the leader: there is nothing left to do.
    IdleNow {
        /// The question.
        question: u64,
    },
    /// From the DC: this is going on.
    Doings(Box<Doings>),
    /// From the DC: this is my plan, for the history.
    Planned(Box<PlanTold>),
    /// To the leader: my store was empty when I started; I must learn before I vote.
    StoreIsNew {
        /// The number of the empty store.
        store: u64,
    },
    /// From the leader: your empty store needs a larger number, since older ones of yours were seen.
    StoreIsStale {
        /// The smallest that will do.
        least: u64,
    },
    /// To the leader: am I still a member, and may feed my watchdog?
    AskLease(Lease),
    /// From the leader: you were, at some moment after you asked.
    Leased(Lease),
    /// To every peer: the sender's release and the health of its replica.
    ReplicaStatus {
        /// The status.
        status: Box<ReplicaStatus>,
        /// Whether the sender lacks the receiver's status.
        wants_reply: bool,
    },
    /// From the leader: compute the digest of your state at this Raft log index.
    CompareState {
        /// The index.
        index: u64,
    },
    /// From a sole voter that has just started: report the state of your Raft log.
    QueryLog,
    /// The answer.
    LogState(LogState),
    /// To the DC, each second: the remote nodes that the sender cannot reach.
    Remotes(Box<crate::protocol::remote::Observation>),
}

/// A run of a fence device.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct DeviceOrder {
    /// For the answer.
    pub attempt: AttemptId,
    /// Who may give it.
    pub token: Token,
    /// The device's id.
    pub device: Text,
    /// The fence agent.
    pub agent: Text,
    /// Its parameters.
    pub params: Vec<(Text, Text)>,
    /// What to do.
    pub action: Action,
    /// To whom.
    pub target: NodeName,
    /// How the device names it.
    pub plug: Text,
    /// Milliseconds until the answer is worthless.
    pub timeout_ms: u64,
    /// For "off": the node is to be switched on again afterwards.
    #[serde(default)]
    pub then_on: bool,
}

impl Message {
    /// Whether it is also sent to peers whose release may not know it.
    pub const fn is_optional(&self) -> bool {
        matches!(self, Self::ReplicaStatus { .. } | Self::CompareState { .. } | Self::QueryLog)
    }

    /// The message as bytes: MessagePack with field names.
    ///
    /// # Errors
    /// None in practice: all fields can be encoded.
    pub fn encode(&self) -> Result<Vec<u8>, CodecError> {
        Ok(rmp_serde::to_vec_named(self)?)
    }

    /// The message behind the bytes.
    ///
    /// # Errors
    /// When a newer version says something that this one does not know.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        Ok(rmp_serde::from_slice(bytes)?)
    }
}

/// A plan in which there is something to do, as the DC tells the members.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PlanTold {
    /// The DC's term.
    pub term: Term,
    /// Counts its plans.
    pub number: u64,
    /// Why it was made.
    pub why: Text,
    /// Whether that is a change of the configuration.
    pub by_people: bool,
    /// Its actions, each with its reason; of a large plan the first.
    pub actions: Vec<(Text, Option<Text>)>,
}

/// What a daemon tells its peers about itself.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ReplicaStatus {
    /// The daemon's incarnation.
    pub incarnation: Incarnation,
    /// Orders the statuses of one incarnation.
    pub(crate) serial: u64,
    /// The highest feature level that the daemon supports.
    pub level: u32,
    /// Its release and commit.
    pub version: Text,
    /// Its latest digest.
    pub digest: Option<StateDigest>,
    /// Whether its state differs from the cluster's.
    pub diverged: bool,
    /// Stores on that node with committed changes that the cluster has lost.
    pub forked_stores: Vec<Text>,
    /// See [`rota_replica::Replica::is_disk_stalled`].
    #[serde(default, skip_serializing_if = "is_default")]
    pub disk_stalled: bool,
    /// Whether stalled disks have held up one of its recovery steps for too long.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(crate) recovery_overdue: bool,
    /// The health of its disk.
    #[serde(default, skip_serializing_if = "is_default")]
    pub disk: DiskReport,
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// A checksum of the whole cluster state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StateDigest {
    /// The last applied Raft log index.
    pub index: u64,
    /// MD5 of the snapshot encoding. It detects accidents; peers are trusted.
    pub value: [u8; 16],
}
