//! Every reason to wake up, and everything a node can do to the world.

mod client;

use rota_fencing::{AttemptId, Reply};
use rota_ids::{Moment, NodeId, NodeName, Text, WallTime};
use rota_membership::Report;
use rota_transition::ResourceOp;
use serde::{Deserialize, Serialize};

use crate::consistency::{DigestJob, StateDigest};
use crate::entry::Member;
use crate::keys::{KeyChange, Step};
use crate::links::LinkTrial;
use crate::logged::Logged;
use crate::message::{DeviceOrder, Message};
use crate::planner::{PlanJob, PlanMade};
use crate::story::Story;

pub use client::{Ask, NOT_WRITTEN_ALONE, Told};

/// The time, as the shell hands it in.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Now {
    /// On this host's monotonic clock: for all that waits.
    pub moment: Moment,
    /// On the wall: for records, rules with dates, and people.
    pub wall: WallTime,
}

/// One run of an agent on this host.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[serde(transparent)]
pub struct RunId(pub u64);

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

/// How a run of an agent ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AgentOutcome {
    /// The agent's exit code, or the code that stands for what became of it.
    pub rc: i32,
    /// How the execution itself went.
    pub status: ExecStatus,
    /// What the agent gave as the reason.
    pub reason: Text,
    /// When it began.
    pub started: WallTime,
    /// Milliseconds that it ran.
    pub exec_ms: i64,
    /// Milliseconds that it waited before.
    pub queue_ms: i64,
    /// What the agent's meta-data on that host says of its parameters, if they could be read.
    pub agent: Option<rota_policy::agents::AgentParams>,
    /// The nodes that a fence device lists, with their names there, if it was asked for them.
    #[serde(default)]
    pub listed: Option<Plugs>,
}

impl AgentOutcome {
    /// The outcome of something that needed no agent.
    pub fn at_once(now: Now, rc: i32) -> Self {
        Self {
            rc,
            status: ExecStatus::Done,
            reason: Text::default(),
            started: now.wall,
            exec_ms: 0,
            queue_ms: 0,
            agent: None,
            listed: None,
        }
    }
}

/// Nodes, and how a fence device calls them.
pub type Plugs = std::collections::BTreeMap<rota_ids::NodeName, Text>;

/// How the execution of an operation went, with Pacemaker's numbers (`op-status`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ExecStatus {
    /// The agent ended by itself.
    Done,
    /// It was cancelled before it ended.
    Cancelled,
    /// It did not end in time and was killed.
    TimedOut,
    /// It did not end by itself.
    Error,
    /// The system could not execute it.
    NotExecuted,
    /// There is no such agent here.
    NotInstalled,
    /// It ran when the daemon died, and nobody knows how it ended.
    Lost,
}

impl ExecStatus {
    /// The number in the history.
    pub const fn number(self) -> i32 {
        match self {
            Self::Done => 0,
            Self::Cancelled => 1,
            Self::TimedOut => 2,
            Self::Error | Self::NotExecuted | Self::Lost => 4,
            Self::NotInstalled => 7,
        }
    }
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
    LinkMode(crate::common::LinkMode),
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
