//! Peer messages other than Raft and heartbeats.

use rota_fencing::two_node::LogState;
use rota_fencing::{Action, AttemptId, Reply};
use rota_types::{Incarnation, NodeName, Term, Text};
use serde::{Deserialize, Serialize};

use crate::disk::DiskReport;
use crate::entry::{CodecError, Member, ProposalId};
use crate::pending_actions::PendingActions;
use crate::quorum_device::DeviceHealth;
use crate::watchdog::Lease;
use rota_execution::executor::action_request::{ActionRequest, ActionRequestId, FencingToken};

/// A message from node to node. The sender is known from its certificate.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Message {
    /// To the leader: an encoded [`crate::entry::Proposal`].
    Propose(#[serde(with = "serde_bytes")] Vec<u8>),
    /// To the leader: a client's change, to be logged unless it is a no-op. Retries use [`Message::Propose`].
    Ask(#[serde(with = "serde_bytes")] Vec<u8>),
    /// From the leader: this change is a no-op, and will not be logged.
    Unchanged {
        /// The proposal.
        id: ProposalId,
        /// The leader's applied Raft log index when it found the change to be a no-op.
        applied: u64,
    },
    /// From the DC: an action request.
    Order(Box<ActionRequest>),
    /// To the DC: acknowledges receipt of an action request. Duplicate requests are acknowledged too.
    OrderTaken(ActionRequestId),
    /// To the DC: the sender refuses an action request, because it has seen a newer fencing token.
    OrderRefused {
        /// The ID of the refused action request.
        order: ActionRequestId,
        /// The newest token seen.
        newest: FencingToken,
    },
    /// From a new DC: report the actions in flight, and refuse older requests from now on.
    Sync {
        /// The oldest acceptable token.
        token: FencingToken,
    },
    /// To the new DC: the reply to [`Message::Sync`], with the sender's actions in flight.
    Synced {
        /// The Raft term of the DC that sent the sync request.
        term: Term,
        /// Accepted requests without a committed result.
        in_flight: Vec<ActionRequest>,
    },
    /// From the DC: run a fence device.
    RunDevice(Box<FenceDeviceRequest>),
    /// From the DC: cancel a fence device operation.
    CancelDevice {
        /// The fence device operation to cancel.
        attempt: AttemptId,
    },
    /// To the DC: a fence device's reply.
    DeviceReplied {
        /// The fence device operation that the reply belongs to.
        attempt: AttemptId,
        /// The reply.
        reply: Reply,
    },
    /// To the leader: answer when the cluster is idle.
    TellWhenIdle {
        /// The sender's ID for the query.
        question: u64,
    },
    /// From the leader: the cluster is idle.
    IdleNow {
        /// The ID of the [`Message::TellWhenIdle`] query that this message answers.
        question: u64,
    },
    /// From the DC: the actions and fencing operations that are running or waiting.
    #[serde(rename = "Doings")]
    PendingActions(Box<PendingActions>),
    /// From the DC: the summary of a new transition, for the event history.
    Planned(Box<TransitionSummary>),
    /// To the leader: the sender started with an empty store, and must catch up before it votes.
    StoreIsNew {
        /// The ID of the empty store.
        store: u64,
    },
    /// From the leader: the empty store needs a higher ID than the receiver's earlier stores.
    StoreIsStale {
        /// The lowest acceptable ID.
        least: u64,
    },
    /// To the leader: requests a watchdog lease.
    AskLease(Lease),
    /// From the leader: grants a watchdog lease, confirming that the receiver was a member after requesting it.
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
    /// The reply to [`Message::QueryLog`]: the state of the sender's Raft log.
    LogState(LogState),
    /// To the DC, each second: the remote nodes that the sender cannot reach.
    Remotes(Box<crate::remote::RemoteReachability>),
}

/// A request to execute one action on a fence device.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FenceDeviceRequest {
    /// The ID that matches the device's reply to this request.
    pub attempt: AttemptId,
    /// The requester's fencing token.
    pub token: FencingToken,
    /// The device's id.
    pub device: Text,
    /// The fence agent.
    pub agent: Text,
    /// The fence agent's parameters.
    pub params: Vec<(Text, Text)>,
    /// The fencing action to execute.
    pub action: Action,
    /// The target node.
    pub target: NodeName,
    /// The device's name for the target.
    pub plug: Text,
    /// The timeout in milliseconds.
    pub timeout_ms: u64,
    /// Whether the target must be powered on again after this "off" action.
    #[serde(default)]
    pub then_on: bool,
}

impl Message {
    /// Whether the message may be sent to peers whose release might not know it.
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

    /// Decodes a message.
    ///
    /// # Errors
    /// When the message is unknown to this release.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        Ok(rmp_serde::from_slice(bytes)?)
    }
}

/// A non-empty transition, as the DC reports it to the members.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TransitionSummary {
    /// The DC's term.
    pub term: Term,
    /// The transition's sequence number within the Raft term.
    pub number: u64,
    /// The reason why the transition was calculated.
    pub why: Text,
    /// Whether a configuration change caused the transition.
    #[serde(rename = "by_people")]
    pub by_config_change: bool,
    /// The transition's actions with their reasons. A long list is truncated.
    pub actions: Vec<(Text, Option<Text>)>,
}

/// What a daemon tells its peers about itself.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicaStatus {
    /// The daemon's incarnation.
    pub incarnation: Incarnation,
    /// A sequence number that orders the status messages of one daemon incarnation.
    pub serial: u64,
    /// The highest feature level that the daemon supports.
    pub level: u32,
    /// The daemon's release version and Git commit.
    pub version: Text,
    /// The daemon's latest checksum of the cluster state.
    pub digest: Option<StateDigest>,
    /// Whether the daemon's copy of the cluster state differs from the cluster's.
    pub diverged: bool,
    /// The sender's Raft stores that hold committed changes which the cluster has lost.
    pub forked_stores: Vec<Text>,
    /// The sender's files with provisional writes that it has not committed.
    #[serde(default, skip_serializing_if = "is_default")]
    pub set_aside_writes: Vec<Text>,
    /// The units on the sender's host that could start a second copy of what one of Rota's own agents runs.
    #[serde(default, skip_serializing_if = "is_default")]
    pub unmasked_units: Vec<Text>,
    /// See [`rota_raft::Replica::is_disk_stalled`].
    #[serde(default, skip_serializing_if = "is_default")]
    pub disk_stalled: bool,
    /// Whether stalled disks have delayed one of the sender's recovery steps for too long.
    #[serde(default, skip_serializing_if = "is_default")]
    pub recovery_overdue: bool,
    /// The tickets whose revocation the sender has accepted, but not committed yet.
    #[serde(default, skip_serializing_if = "is_default")]
    pub revoked_tickets: std::collections::BTreeSet<Text>,
    /// The health of the sender's disk.
    #[serde(default, skip_serializing_if = "is_default")]
    pub disk: DiskReport,
    /// The power-offs that devices have recently confirmed to the sender, while it has no majority to commit them.
    #[serde(default, skip_serializing_if = "is_default")]
    pub power_offs: Vec<(NodeName, Incarnation, rota_fencing::DeviceProof)>,
    /// The result of the sender's last access to the tie-breaker, if there is one.
    #[serde(default, skip_serializing_if = "is_default")]
    pub quorum_device: Option<DeviceHealth>,
    /// The sender's name and addresses, for a peer that may have been down since before the sender joined.
    #[serde(default, skip_serializing_if = "is_default")]
    pub introduction: Option<Member>,
    /// What decides between the histories of two nodes that have both continued alone.
    #[serde(default, skip_serializing_if = "is_default")]
    pub history: rota_membership::survival::History,
    /// Whether the sender's store is below the lowest supported feature level, so that it has no usable state yet.
    #[serde(default, skip_serializing_if = "is_default")]
    pub is_importing: bool,
    /// The feature level of the sender's durable snapshot, once that is above the previous release's.
    #[serde(default, skip_serializing_if = "is_default")]
    pub snapshot_level: u32,
}

impl ReplicaStatus {
    /// The status of a daemon of this release that has just started.
    pub fn new(incarnation: Incarnation) -> Self {
        Self {
            incarnation,
            serial: 0,
            level: crate::level::LATEST,
            version: Text::default(),
            digest: None,
            diverged: false,
            forked_stores: Vec::new(),
            set_aside_writes: Vec::new(),
            unmasked_units: Vec::new(),
            disk_stalled: false,
            recovery_overdue: false,
            revoked_tickets: Default::default(),
            disk: DiskReport::default(),
            power_offs: Vec::new(),
            quorum_device: None,
            introduction: None,
            history: Default::default(),
            is_importing: false,
            snapshot_level: 0,
        }
    }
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
