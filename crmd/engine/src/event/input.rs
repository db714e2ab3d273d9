//! The inputs of a node.

use std::time::Duration;

use rota_fencing::{AttemptId, Reply};
use rota_membership::Report;
use rota_types::{BootId, NodeId, NodeName, Text};

#[cfg(doc)]
use super::Output;
use super::{
    AgentOutcome, HostAcknowledgement, MonitoredPower, ObservedPowerStatus, RequestId, RunId,
    Submission,
};
use crate::planner::SchedulerResult;
use crate::protocol::disk::DiskReport;
use crate::protocol::message::{Message, StateDigest};
use crate::protocol::quorum_device::{DeviceKey, ExchangeResult};
use crate::protocol::stream::{StreamEvent, StreamId};

/// An input of a node.
#[derive(Clone, Debug)]
pub enum Input {
    /// A timer tick, sent every [`rota_raft::limits::TICK_MS`] milliseconds.
    Tick,
    /// A raft message of an authenticated peer.
    Raft {
        /// The peer that sent the message.
        from: NodeId,
        /// The encoded Raft message.
        message: Vec<u8>,
    },
    /// A non-Raft message from an authenticated peer.
    Peer {
        /// The peer that sent the message.
        from: NodeId,
        /// The message.
        message: Message,
    },
    /// A peer cannot be reached by the transport.
    PeerUnreachable(NodeId),
    /// Delay campaigning briefly so that another node can lead, unless this incarnation is already a member.
    DeferCampaign,
    /// A report of the membership layer.
    Membership(Report),
    /// An agent ended.
    AgentEnded {
        /// The id of the agent call that ended.
        run: RunId,
        /// The result of the agent call.
        outcome: AgentOutcome,
    },
    /// The host reports that this resource may have exited, so its monitors must run now.
    MayHaveExited(Text),
    /// A fence device operation on this host ended.
    DeviceEnded {
        /// The id of the fence device call that ended.
        attempt: AttemptId,
        /// The device's reply.
        reply: Reply,
    },
    /// The power status that fence devices report for reachable nodes.
    PowerStatus(Vec<ObservedPowerStatus>),
    /// A fence device's start or monitor has ended on this host.
    DeviceMonitored(MonitoredPower),
    /// The ARP check found one of two nodes cut off from the network of the fence devices.
    ArpChecked {
        /// The id of the two-node fence race, from the [`Output::CheckArp`] that started the ARP check.
        race: AttemptId,
        /// Which of the two nodes is isolated.
        isolated: rota_fencing::arp_check::IsolatedHost,
    },
    /// The result of a scheduler run that [`Output::Schedule`] started.
    Scheduled(Box<SchedulerResult>),
    /// The state digest that [`Output::Digest`] requested.
    Digested(StateDigest),
    /// The paths of set-aside Raft stores on this host that hold committed changes which the cluster has lost.
    ForkedStores(Vec<Text>),
    /// The units on this host that could start a second copy of what one of Rota's own agents runs.
    UnmaskedUnits(Vec<Text>),
    /// The files from [`Output::SetAsideWrites`] that still exist.
    SetAsideWrites(Vec<Text>),
    /// Write a snapshot in the next flush: the daemon is about to be replaced.
    TakeSnapshot,
    /// This host has completed its part of a cluster-wide change.
    HostAcknowledged(HostAcknowledgement),
    /// A remote node's stream was opened, delivered a message, or was closed.
    Remote {
        /// The stream.
        stream: StreamId,
        /// The event.
        event: StreamEvent,
    },
    /// The result of [`Output::CheckNetworks`]: whether each target has answered.
    NetworksChecked(Vec<bool>),
    /// A request of a local client.
    Request {
        /// The id under which the reply to the client is sent.
        id: RequestId,
        /// What the client requests.
        request: Submission,
    },
    /// The result of [`Output::AccessTieBreaker`] for the tie-breaker with this key.
    TieBreakerReplied(DeviceKey, ExchangeResult),
    /// What this node reports to its peers about its disk.
    Disk(DiskReport),
    /// The failure detection time of this host's settings, which applies unless the cluster has one.
    HostDetectionTime(Duration),
    /// The clients of these requests have stopped waiting.
    RequestsAbandoned(Vec<RequestId>),
    /// A local command that requested fencing has ended without success.
    FencingAbandoned {
        /// The node that was to be fenced.
        target: NodeName,
        /// The user who ran the command.
        by: Text,
    },
    /// Whether a peer rejects this node as removed from the cluster.
    Removed(bool),
    /// What an earlier daemon last saved through [`Output::SaveProvisionalWrites`].
    ProvisionalWrites(Vec<u8>),
    /// The [`Output::SaveProvisionalWrites`] with this serial number has ended, with this error if it failed.
    ProvisionalWritesSaved(u64, Option<Text>),
    /// A host has announced that the daemon of this boot is dead, and will not return.
    LastMessage {
        /// The node.
        node: NodeId,
        /// The boot.
        boot: BootId,
    },
}
