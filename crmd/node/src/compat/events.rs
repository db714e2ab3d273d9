//! The released inputs and outputs of a node, and their conversion to and from the engine's.

use rota_fencing::{AttemptId, Reply};
use rota_ids::{Moment, NodeId, Text};
use rota_membership::Report;
use rota_transition::ResourceOp;

use crate::event::observer::ObserverEvent;
use crate::event::{
    AgentOutcome, ClientReply, ClientRequest, HostAcknowledgement, Input, ObservedPowerStatus,
    Output, RequestId, RunId,
};
use crate::log_event::LogEvent;
use crate::planner::{SchedulerJob, SchedulerResult};
use crate::protocol::entry::Member;
use crate::protocol::internal::Timers;
use crate::protocol::keys::KeyRotation;
use crate::protocol::links::LinkTrial;
use crate::protocol::message::{FenceDeviceRequest, Message, StateDigest};
use crate::protocol::refusal::{Refusal, RefusalKind};
use crate::protocol::stream::{CheckTarget, StreamEvent, StreamId};
use crate::state::DigestJob;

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

impl From<Event> for Input {
    fn from(event: Event) -> Self {
        match event {
            Event::Tick => Self::Tick,
            Event::Raft { from, message } => Self::Raft { from, message },
            Event::Peer { from, message } => Self::Peer { from, message },
            Event::Unreachable(it) => Self::PeerUnreachable(it),
            Event::StandBack => Self::DeferCampaign,
            Event::Membership(it) => Self::Membership(it),
            Event::AgentEnded { run, outcome } => Self::AgentEnded { run, outcome },
            Event::MayHaveEnded(it) => Self::MayHaveExited(it),
            Event::DeviceEnded { attempt, reply } => Self::DeviceEnded { attempt, reply },
            Event::DevicesLooked(it) => Self::PowerStatus(it),
            Event::CutOff { race, who } => Self::ArpChecked { race, isolated: who },
            Event::Planned(it) => Self::Scheduled(it),
            Event::Digested(it) => Self::Digested(it),
            Event::ForkedStores(it) => Self::ForkedStores(it),
            Event::SnapshotWanted => Self::TakeSnapshot,
            Event::Followed(it) => Self::HostAcknowledged(it),
            Event::Remote { stream, event } => Self::Remote { stream, event },
            Event::NetworksChecked(it) => Self::NetworksChecked(it),
            Event::Asked { request, ask } => Self::Request { id: request, request: ask.into() },
        }
    }
}

impl From<Effect> for Output {
    fn from(effect: Effect) -> Self {
        match effect {
            Effect::Raft { to, message } => Self::Raft { to, message },
            Effect::Peer { to, message } => Self::Peer { to, message },
            Effect::RunAgent { run, op } => Self::RunAgent { run, op },
            Effect::CancelAgent(it) => Self::CancelAgent(it),
            Effect::ForgetRun(it) => Self::ForgetRun(it),
            Effect::Plan(it) => Self::Schedule(it),
            Effect::Digest(it) => Self::Digest(it),
            Effect::Diverged(it) => Self::RecordDivergence(it),
            Effect::RunDevice(it) => Self::RunDevice(it),
            Effect::CancelDevice(it) => Self::CancelDevice(it),
            Effect::RollCall { race, rival, devices } => {
                Self::CheckArp { race, peer: rival, devices, grace: std::time::Duration::ZERO }
            }
            Effect::Remote { stream, message } => Self::Remote { stream, message },
            Effect::CheckNetworks(it) => Self::CheckNetworks(it),
            Effect::Tell { request, told: ClientReply::Refused(message) } => {
                Self::Reply { request, reply: Err(Refusal::new(RefusalKind::Other, message)) }
            }
            Effect::Tell { request, told } => Self::Reply { request, reply: Ok(told) },
            Effect::Roster(it) => Self::Roster(it),
            Effect::Keys(it) => Self::RotateKeys(it),
            Effect::TryLinks(it) => Self::TryLinks(it),
            Effect::Remember(it) => Self::SaveRuntimeState(it),
            Effect::KeepLevel(it) => Self::RecordLevel(it),
            Effect::LostAfter(it) => Self::SetTimers(it.map_or(Timers::SHORT, Timers::new)),
            Effect::Prefer(it) => Self::SetLinkPriorities(it),
            Effect::LinkMode(it) => Self::SetLinkMode(it),
            Effect::Named(it) => Self::SaveClusterName(it),
            Effect::FeedWatchdog { timeout_s, until } => Self::FeedWatchdog { timeout_s, until },
            Effect::StopWatchdog => Self::StopWatchdog,
            Effect::ResetHost => Self::ResetHost,
            Effect::Depart => Self::Depart,
            Effect::Die(it) => Self::Exit(it),
            Effect::Tale(it) => Self::Log(it),
            Effect::Log(it) => Self::Observe(it, None),
        }
    }
}

/// The released form of an output, if it has one.
pub(super) fn to_effect(output: Output) -> Option<Effect> {
    Some(match output {
        Output::Raft { to, message } => Effect::Raft { to, message },
        Output::Peer { to, message } => Effect::Peer { to, message },
        Output::RunAgent { run, op } => Effect::RunAgent { run, op },
        Output::CancelAgent(it) => Effect::CancelAgent(it),
        Output::ForgetRun(it) => Effect::ForgetRun(it),
        Output::Schedule(it) => Effect::Plan(it),
        Output::Digest(it) => Effect::Digest(it),
        Output::RecordDivergence(it) => Effect::Diverged(it),
        Output::RunDevice(it) => Effect::RunDevice(it),
        Output::CancelDevice(it) => Effect::CancelDevice(it),
        Output::CheckArp { race, peer: rival, devices, grace: _ } => {
            Effect::RollCall { race, rival, devices }
        }
        Output::Remote { stream, message } => Effect::Remote { stream, message },
        Output::CheckNetworks(it) => Effect::CheckNetworks(it),
        Output::Reply { request, reply } => Effect::Tell {
            request,
            told: reply.unwrap_or_else(|it| ClientReply::Refused(it.message)),
        },
        Output::Roster(it) => Effect::Roster(it),
        Output::RotateKeys(it) => Effect::Keys(it),
        Output::TryLinks(it) => Effect::TryLinks(it),
        Output::SaveRuntimeState(it) => Effect::Remember(it),
        Output::RecordLevel(it) => Effect::KeepLevel(it),
        Output::SetTimers(it) => Effect::LostAfter((it != Timers::SHORT).then_some(it.detection())),
        Output::SetLinkPriorities(it) => Effect::Prefer(it),
        Output::SetLinkMode(it) => Effect::LinkMode(it),
        Output::SaveClusterName(it) => Effect::Named(it),
        Output::FeedWatchdog { timeout_s, until } => Effect::FeedWatchdog { timeout_s, until },
        Output::StopWatchdog => Effect::StopWatchdog,
        Output::ResetHost => Effect::ResetHost,
        Output::Depart => Effect::Depart,
        Output::Exit(it) => Effect::Die(it),
        Output::Log(it) => Effect::Tale(it),
        Output::Observe(it, _) => Effect::Log(it),
        Output::NotifyRemote(..)
        | Output::AccessTieBreaker(_)
        | Output::LogSuspicion(..)
        | Output::LogNotice(_)
        | Output::GuardUnits(_)
        | Output::SetAsideWrites(_)
        | Output::SaveProvisionalWrites { .. } => {
            return None;
        }
    })
}

/// Runs code that emits released effects, and appends them to the engine's outputs.
pub(crate) fn with_effects<T>(
    outputs: &mut Vec<Output>,
    emit: impl FnOnce(&mut Vec<Effect>) -> T,
) -> T {
    let mut effects = Vec::new();
    let result = emit(&mut effects);
    outputs.extend(effects.into_iter().map(Output::from));
    result
}
