//! The inputs and outputs of a node.

mod client;
pub(crate) mod observer;

use rota_fencing::{AttemptId, Reply};
use rota_ids::{Moment, NodeId, NodeName, Text};
use rota_membership::Report;
use rota_transition::ResourceOp;

use crate::event::observer::ObserverEvent;
use crate::log_event::LogEvent;
use crate::planner::{SchedulerJob, SchedulerResult};
use crate::protocol::entry::Member;
use crate::protocol::keys::{KeyRotation, RotationStep};
use crate::protocol::links::LinkTrial;
use crate::protocol::message::{FenceDeviceRequest, Message, StateDigest};
use crate::protocol::stream::{CheckTarget, StreamEvent, StreamId};
use crate::state::DigestJob;

pub use client::{ClientReply, ClientRequest, ExtendedRequest};
pub use rota_executor::{AgentOutcome, ExecStatus, Now, RunId};
pub use rota_protocol::refusal::NO_QUORUM_MESSAGE;

/// Identifies a request of a local client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RequestId(pub u64);

/// An input of a node.
#[derive(Clone, Debug)]
pub enum Event {
    /// A timer tick, sent every [`rota_replica::limits::TICK_MS`] milliseconds.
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
    Unreachable(NodeId),
    /// Delay campaigning briefly so that another node can lead, unless this incarnation is already a member.
    StandBack,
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
    MayHaveEnded(Text),
    /// A fence device operation on this host ended.
    DeviceEnded {
        /// The id of the fence device call that ended.
        attempt: AttemptId,
        /// The device's reply.
        reply: Reply,
    },
    /// The power status that fence devices report for reachable nodes.
    DevicesLooked(Vec<ObservedPowerStatus>),
    /// The ARP check found one of two nodes cut off from the network of the fence devices.
    CutOff {
        /// The id of the two-node fence race, from the [`Effect::RollCall`] that started the ARP check.
        race: AttemptId,
        /// Which of the two nodes is isolated.
        who: rota_fencing::arp_check::IsolatedHost,
    },
    /// The result of a scheduler run that [`Effect::Plan`] started.
    Planned(Box<SchedulerResult>),
    /// The state digest that [`Effect::Digest`] requested.
    Digested(StateDigest),
    /// The paths of set-aside Raft stores on this host that hold committed changes which the cluster has lost.
    ForkedStores(Vec<Text>),
    /// Write a snapshot in the next flush: the daemon is about to be replaced.
    SnapshotWanted,
    /// This host has completed its part of a cluster-wide change.
    Followed(HostAcknowledgement),
    /// A remote node's stream was opened, delivered a message, or was closed.
    Remote {
        /// The stream.
        stream: StreamId,
        /// The event.
        event: StreamEvent,
    },
    /// The result of [`Effect::CheckNetworks`]: whether each target has answered.
    NetworksChecked(Vec<bool>),
    /// A request of a local client.
    Asked {
        /// The id under which the reply to the client is sent.
        request: RequestId,
        /// What the client requests.
        ask: ClientRequest,
    },
}

/// The power status that a fence device reports for a reachable node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ObservedPowerStatus {
    /// The node whose power status was queried.
    pub target: NodeName,
    /// The fence device that was queried.
    pub device: rota_fencing::DeviceId,
    /// Whether the device reports the running node as off, which means that it controls another host.
    pub misleads: bool,
}

/// A host's completed part of a cluster-wide change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HostAcknowledgement {
    /// A step of a key rotation.
    Keys {
        /// The number of the key rotation.
        number: u64,
        /// The rotation step that this host has completed.
        step: RotationStep,
    },
    /// The result of testing a change of cluster links on this host.
    Links {
        /// The number of the link change.
        number: u64,
        /// Why the host cannot use the new links; `None` if it can.
        refused: Option<Text>,
    },
    /// The timeout in seconds of the watchdog that was fed, or why it is unusable.
    Watchdog(Result<u32, Text>),
}

/// An output of a node. Effects are executed in order.
#[derive(Clone, Debug, PartialEq)]
pub enum Effect {
    /// Send a raft message.
    Raft {
        /// The recipient.
        to: NodeId,
        /// The encoded Raft message.
        message: Vec<u8>,
    },
    /// Send a non-Raft message to a peer.
    Peer {
        /// The recipient.
        to: NodeId,
        /// The message.
        message: Message,
    },
    /// Run an agent; [`Event::AgentEnded`] follows.
    RunAgent {
        /// The id under which the agent's result is reported.
        run: RunId,
        /// The operation. For class `stonith`, it tests the device.
        op: Box<ResourceOp>,
    },
    /// Cancel a queued agent call, or kill the running agent; [`Event::AgentEnded`] follows.
    CancelAgent(RunId),
    /// Discard the saved result of an agent call, because the result is now committed.
    ForgetRun(RunId),
    /// Run the scheduler off the event loop; [`Event::Planned`] follows.
    Plan(Box<SchedulerJob>),
    /// Compute a digest of the cluster state off the event loop; [`Event::Digested`] follows.
    Digest(Box<DigestJob>),
    /// Record durably whether this replica is diverged; see [`crate::Node::set_diverged`].
    Diverged(bool),
    /// Run a fence device; [`Event::DeviceEnded`] follows.
    RunDevice(Box<FenceDeviceRequest>),
    /// Cancel a fence device operation.
    CancelDevice(AttemptId),
    /// Run the ARP check on the network of the fence devices; [`Event::CutOff`] may follow.
    RollCall {
        /// The id of the two-node fence race, which is returned with the ARP check's result.
        race: AttemptId,
        /// The other node in the two-node fence race.
        rival: NodeId,
        /// The addresses of the devices.
        devices: std::collections::BTreeSet<Text>,
    },
    /// Send a message to a remote node, and close the stream if the message is final.
    Remote {
        /// The stream.
        stream: StreamId,
        /// The message.
        message: rota_executor::remote::DownstreamMessage,
    },
    /// Send each target a network check; [`Event::NetworksChecked`] follows within a second.
    CheckNetworks(std::sync::Arc<Vec<CheckTarget>>),
    /// Answer a client.
    Tell {
        /// The id of the client request that is answered.
        request: RequestId,
        /// The reply to send to the client.
        told: ClientReply,
    },
    /// The node list has changed: accept, connect to and save these nodes.
    Roster(Vec<Member>),
    /// Apply a step of a key rotation; [`Event::Followed`] follows once it is durable.
    Keys(Box<KeyRotation>),
    /// Test new links; [`Event::Followed`] follows.
    TryLinks(Box<LinkTrial>),
    /// Save this runtime state for a restarted daemon of the same boot.
    Remember(Vec<u8>),
    /// Record the cluster's feature level, so that an older daemon refuses to start.
    KeepLevel(u32),
    /// Set the failure detection time; none selects the host's setting.
    LostAfter(Option<std::time::Duration>),
    /// Set the link priorities.
    Prefer(std::collections::BTreeMap<rota_ids::LinkId, u8>),
    /// Set the link mode.
    LinkMode(crate::protocol::cluster_settings::LinkMode),
    /// Save the cluster's name if it has changed.
    Named(Text),
    /// Arm or feed the watchdog; [`Event::Followed`] reports a changed result.
    FeedWatchdog {
        /// The watchdog timeout: the seconds from now until the host is reset.
        timeout_s: u32,
        /// The deadline after which the watchdog must not be fed. It passes only if the event loop stalls.
        until: Moment,
    },
    /// Disarm the watchdog, which no node relies on any more.
    StopWatchdog,
    /// Reset the host at once (`fence-reaction=panic`); [`Effect::Die`] follows, should that fail.
    ResetHost,
    /// Announce the shutdown to the peers and exit.
    Depart,
    /// Exit at once with this fatal error.
    Die(Text),
    /// Write an event to the daemon log.
    Tale(LogEvent),
    /// Notify the observers of the Raft log, without waiting for them.
    Log(ObserverEvent),
}
