//! Every reason to wake up, and everything a node can do to the world.

mod client;
pub(crate) mod logged;

use rota_fencing::{AttemptId, Reply};
use rota_ids::{Moment, NodeId, NodeName, Text};
use rota_membership::Report;
use rota_transition::ResourceOp;

use crate::event::logged::Logged;
use crate::planner::{PlanJob, PlanMade};
use crate::protocol::entry::Member;
use crate::protocol::keys::{KeyChange, Step};
use crate::protocol::links::LinkTrial;
use crate::protocol::message::{DeviceOrder, Message, StateDigest};
use crate::protocol::stream::{CheckTarget, StreamEvent, StreamId};
use crate::state::DigestJob;
use crate::story::Story;

pub use client::{Ask, NOT_WRITTEN_ALONE, Told};
pub use rota_executor::{AgentOutcome, ExecStatus, Now, RunId};

/// One question of a client on this host.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RequestId(pub u64);

/// Something happened.
#[derive(Clone, Debug)]
pub enum Event {
    /// [`rota_replica::limits::TICK_MS`] have passed.
    Tick,
    /// A raft message of an authenticated peer.
    Raft {
        /// The peer.
        from: NodeId,
        /// The message.
        message: Vec<u8>,
    },
    /// Another message of an authenticated peer.
    Peer {
        /// The peer.
        from: NodeId,
        /// The message.
        message: Message,
    },
    /// A peer cannot be reached by the transport.
    Unreachable(NodeId),
    /// Others may have to lead: unless this life is in a view already, it does not ask to for a moment.
    StandBack,
    /// News of the membership layer.
    Membership(Report),
    /// An agent ended.
    AgentEnded {
        /// Which run.
        run: RunId,
        /// How.
        outcome: AgentOutcome,
    },
    /// The host says that something of this resource has ended. Only a monitor can say what that means.
    MayHaveEnded(Text),
    /// A fence device that this host was asked to run answered.
    DeviceEnded {
        /// Which run.
        attempt: AttemptId,
        /// What it said.
        reply: Reply,
    },
    /// What fence devices show of the power of nodes that are heard.
    DevicesLooked(Vec<Shown>),
    /// A roll call has shown that one of two is gone from the network of the fence devices.
    CutOff {
        /// As in [`Effect::RollCall`].
        race: AttemptId,
        /// Which one.
        who: rota_fencing::roll_call::CutOff,
    },
    /// A plan was made.
    Planned(Box<PlanMade>),
    /// The result of [`Effect::Digest`].
    Digested(StateDigest),
    /// The stores on this host that hold committed changes which the cluster has lost.
    ForkedStores(Vec<Text>),
    /// Write a snapshot in the next flush: the daemon is about to be replaced.
    SnapshotWanted,
    /// This host has done its part of what all nodes do together.
    Followed(Followed),
    /// Something has happened on the stream of a remote node.
    Remote {
        /// The stream.
        stream: StreamId,
        /// What.
        event: StreamEvent,
    },
    /// The result of [`Effect::CheckNetworks`]: whether each target has answered.
    NetworksChecked(Vec<bool>),
    /// A client on this host asks for something.
    Asked {
        /// For the answer.
        request: RequestId,
        /// What.
        ask: Ask,
    },
}

/// What a fence device shows of a node that is heard.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shown {
    /// The node.
    pub target: NodeName,
    /// The device.
    pub device: rota_fencing::DeviceId,
    /// Off, which it is not: the device switches another host.
    pub misleads: bool,
}

/// What a host has done of what all nodes do together.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Followed {
    /// A step of a change of keys.
    Keys {
        /// Which change.
        number: u64,
        /// Which step.
        step: Step,
    },
    /// It has tried other links.
    Links {
        /// Which change.
        number: u64,
        /// Why it cannot do with them.
        refused: Option<Text>,
    },
    /// Its watchdog was fed and has so many seconds; or why it cannot be used.
    Watchdog(Result<u32, Text>),
}

/// Something is to be done, in this order.
#[derive(Clone, Debug, PartialEq)]
pub enum Effect {
    /// Send a raft message.
    Raft {
        /// To whom.
        to: NodeId,
        /// What.
        message: Vec<u8>,
    },
    /// Send another message.
    Peer {
        /// To whom.
        to: NodeId,
        /// What.
        message: Message,
    },
    /// Run an agent; [`Event::AgentEnded`] follows.
    RunAgent {
        /// For the answer.
        run: RunId,
        /// What to run. Of class `stonith`: ask the device whether it works.
        op: Box<ResourceOp>,
    },
    /// Take back a run that has not begun, or kill it; [`Event::AgentEnded`] follows.
    CancelAgent(RunId),
    /// The log holds the end of this run: its result need not be kept any longer.
    ForgetRun(RunId),
    /// Make a plan, beside the loop; [`Event::Planned`] follows.
    Plan(Box<PlanJob>),
    /// Run this job off the main loop, and answer with [`Event::Digested`].
    Digest(Box<DigestJob>),
    /// Record durably whether this replica is diverged; see [`crate::Node::set_diverged`].
    Diverged(bool),
    /// Run a fence device; [`Event::DeviceEnded`] follows.
    RunDevice(Box<DeviceOrder>),
    /// The answer of a device run is no longer wanted.
    CancelDevice(AttemptId),
    /// Look who is in the network of the fence devices; [`Event::CutOff`] may follow.
    RollCall {
        /// For the answer.
        race: AttemptId,
        /// The other one of two.
        rival: NodeId,
        /// Their addresses.
        devices: std::collections::BTreeSet<Text>,
    },
    /// Send a message to a remote node, and close the stream if the message is final.
    Remote {
        /// The stream.
        stream: StreamId,
        /// The message.
        message: rota_executor::remote::Downstream,
    },
    /// Send each target a network check; [`Event::NetworksChecked`] follows within a second.
    CheckNetworks(std::sync::Arc<Vec<CheckTarget>>),
    /// Answer a client.
    Tell {
        /// The question.
        request: RequestId,
        /// The answer.
        told: Told,
    },
    /// These are the nodes now: listen to them, connect to them, remember them.
    Roster(Vec<Member>),
    /// Follow a change of keys; [`Event::Followed`] says that it is done and on the disk.
    Keys(Box<KeyChange>),
    /// Say whether this host can do with other links; [`Event::Followed`] follows.
    TryLinks(Box<LinkTrial>),
    /// Keep this where a restarted daemon of the same boot finds it.
    Remember(Vec<u8>),
    /// The cluster does what programs know since this level: an older one must not start here any more.
    KeepLevel(u32),
    /// Heartbeats have this detection time from now on; none: that of the host's settings.
    LostAfter(Option<std::time::Duration>),
    /// Heartbeats prefer these links from now on.
    Prefer(std::collections::BTreeMap<rota_ids::LinkId, u8>),
    /// Messages go over the links in this way from now on.
    LinkMode(crate::protocol::common::LinkMode),
    /// The cluster is called so: the host writes it down, if it knows another name.
    Named(Text),
    /// Arm the host's watchdog, or feed it; [`Event::Followed`] says when it does otherwise than before.
    FeedWatchdog {
        /// Seconds from now to the reset.
        timeout_s: u32,
        /// Later than this it must not be done any more: the loop has stood still.
        until: Moment,
    },
    /// Stop the host's watchdog: nobody counts on it any more.
    StopWatchdog,
    /// Reset the host at once (`fence-reaction=panic`); [`Effect::Die`] follows, should that fail.
    ResetHost,
    /// Say goodbye to the peers and end.
    Depart,
    /// End at once and loudly: this node must not go on.
    Die(Text),
    /// Something worth telling people.
    Tale(Story),
    /// The log went on: for whoever keeps watch. Nothing waits for it.
    Log(Logged),
}
