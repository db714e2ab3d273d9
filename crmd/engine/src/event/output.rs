//! The outputs of a node.

use rota_execution::executor::remote::GatewayNotice;
use rota_execution::transition::ResourceOp;
use rota_fencing::AttemptId;
use rota_types::{Moment, NodeId, NodeName, Text};

#[cfg(doc)]
use super::Input;
use super::observer::ObserverEvent;
use super::{ClientReply, RequestId, RunId};
use crate::log_event::LogEvent;
use crate::peers::Suspicion;
use crate::planner::SchedulerJob;
use crate::protocol::entry::Member;
use crate::protocol::keys::KeyRotation;
use crate::protocol::links::LinkTrial;
use crate::protocol::message::{FenceDeviceRequest, Message};
use crate::protocol::quorum_device::Exchange;
use crate::protocol::refusal::Refusal;
use crate::protocol::stream::{CheckTarget, StreamId};
use crate::protocol::timers::Timers;
use crate::state::DigestJob;

/// An output of a node. Outputs are executed in order.
#[derive(Clone, Debug, PartialEq)]
pub enum Output {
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
    /// Run an agent; [`Input::AgentEnded`] follows.
    RunAgent {
        /// The id under which the agent's result is reported.
        run: RunId,
        /// The operation. For class `stonith`, it tests the device.
        op: Box<ResourceOp>,
    },
    /// Cancel a queued agent call, or kill the running agent; [`Input::AgentEnded`] follows.
    CancelAgent(RunId),
    /// Discard the saved result of an agent call, because the result is now committed.
    ForgetRun(RunId),
    /// Run the scheduler off the event loop; [`Input::Scheduled`] follows.
    Schedule(Box<SchedulerJob>),
    /// Compute a digest of the cluster state off the event loop; [`Input::Digested`] follows.
    Digest(Box<DigestJob>),
    /// Record durably whether this replica is diverged; see [`crate::Node::set_diverged`].
    RecordDivergence(bool),
    /// Run a fence device; [`Input::DeviceEnded`] follows.
    RunDevice(Box<FenceDeviceRequest>),
    /// Cancel a fence device operation.
    CancelDevice(AttemptId),
    /// Run the ARP check on the network of the fence devices; [`Input::ArpChecked`] may follow.
    CheckArp {
        /// The id of the two-node fence race, which is returned with the ARP check's result.
        race: AttemptId,
        /// The other node in the two-node fence race.
        peer: NodeId,
        /// The addresses of the devices.
        devices: std::collections::BTreeSet<Text>,
        /// How long the peer may have been suspect, during which no dry run could succeed.
        grace: std::time::Duration,
    },
    /// Send a message to a remote node, and close the stream if the message is final.
    Remote {
        /// The stream.
        stream: StreamId,
        /// The message.
        message: rota_execution::executor::remote::DownstreamMessage,
    },
    /// Send each target a network check; [`Input::NetworksChecked`] follows within a second.
    CheckNetworks(std::sync::Arc<Vec<CheckTarget>>),
    /// Answer a client.
    Reply {
        /// The id of the client request that is answered.
        request: RequestId,
        /// The reply to send to the client. A refusal is always the `Err`, never [`ClientReply::Refused`].
        reply: Result<ClientReply, Refusal>,
    },
    /// Send a notice to a remote node.
    NotifyRemote(StreamId, GatewayNotice),
    /// Begin an exchange with the pair's tie-breaker; [`Input::TieBreakerReplied`] follows once its write has ended.
    AccessTieBreaker(Box<Exchange>),
    /// The node list has changed: accept, connect to and save these nodes.
    Roster(Vec<Member>),
    /// Apply a step of a key rotation; [`Input::HostAcknowledged`] follows once it is durable.
    RotateKeys(Box<KeyRotation>),
    /// Test new links; [`Input::HostAcknowledged`] follows.
    TryLinks(Box<LinkTrial>),
    /// Save this runtime state for a restarted daemon of the same boot.
    SaveRuntimeState(Vec<u8>),
    /// Keep systemd from starting these units.
    GuardUnits(rota_instance::management::UnitGuards),
    /// Save this description of provisional writes that will not be committed, in a new file.
    SetAsideWrites(String),
    /// Save the provisional attribute writes durably; [`Input::ProvisionalWritesSaved`] follows.
    SaveProvisionalWrites {
        /// Identifies the save.
        serial: u64,
        /// What replaces the previous content.
        content: Vec<u8>,
    },
    /// Record the cluster's feature level, so that an older daemon refuses to start.
    RecordLevel(u32),
    /// Set the timeouts that follow from the failure detection time.
    SetTimers(Timers),
    /// Set the link priorities.
    SetLinkPriorities(std::collections::BTreeMap<rota_types::LinkId, u8>),
    /// Set the link mode.
    SetLinkMode(crate::protocol::cluster_settings::LinkMode),
    /// Save the cluster's name if it has changed.
    SaveClusterName(Text),
    /// Arm or feed the watchdog; [`Input::HostAcknowledged`] reports a changed result.
    FeedWatchdog {
        /// The watchdog timeout: the seconds from now until the host is reset.
        timeout_s: u32,
        /// The deadline after which the watchdog must not be fed. It passes only if the event loop stalls.
        until: Moment,
    },
    /// Disarm the watchdog, which no node relies on any more.
    StopWatchdog,
    /// Reset the host at once (`fence-reaction=panic`); [`Output::Exit`] follows, should that fail.
    ResetHost,
    /// Announce the shutdown to the peers and exit.
    Depart,
    /// Exit at once with this fatal error.
    Exit(Text),
    /// Write an event to the daemon log.
    Log(LogEvent),
    /// Write a warning to the daemon log.
    LogNotice(Text),
    /// Write a step of the failure detection to the daemon log.
    LogSuspicion(NodeName, Suspicion),
    /// Notify the observers of the Raft log, without waiting for them.
    Observe(ObserverEvent),
}
