//! What the cluster looks like from one node: for the status command, monitors and people.

use rota_ids::{NodeName, Text, WallTime};
use serde::{Deserialize, Serialize};

mod ailing;
mod fences;
mod keys;
mod made;
mod replicas;
mod restraint;
pub mod said;
pub mod trouble;
pub mod votes;
mod warnings;
mod watchdogs;

pub use ailing::alert_attribute;
pub use keys::KeysReport;
pub use made::{fencing, status};
pub use restraint::Restraint;
pub use warnings::NO_FENCER;

/// The whole report. Programs read it as JSON; fields are only ever added.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct StatusReport {
    /// The cluster's name.
    pub cluster: Text,
    /// The node that reports.
    pub via: NodeName,
    /// The node that decides, as far as this one knows.
    pub dc: Option<NodeName>,
    /// Whether this node may act.
    pub quorum: bool,
    /// Whether lost nodes are made harmless before recovery. Without it nothing keeps two nodes
    /// from running the same thing.
    pub fencing: bool,
    /// The term of the log.
    pub term: u64,
    /// The view.
    pub view: u64,
    /// All nodes, in the order of their numbers.
    pub nodes: Vec<NodeReport>,
    /// All resource instances, in configured order.
    pub resources: Vec<ResourceReport>,
    /// Operations whose failure still counts.
    pub failures: Vec<FailureReport>,
    /// What fencing did, oldest first.
    pub fencing_history: Vec<FencingReport>,
    /// Fencing that is under way or stuck.
    pub fencing_now: Vec<FencingNow>,
    /// What is going on.
    pub pending: Vec<Text>,
    /// What people should know, each with what to do.
    pub warnings: Vec<Text>,
    /// All that is wrong, worst first: warnings, and what follows from the rest of the report.
    #[serde(default)]
    pub troubles: Vec<trouble::Trouble>,
    /// The networks between this node and its peers; empty when the heartbeats do not tell.
    #[serde(default)]
    pub links: Vec<LinkReport>,
    /// Datagrams of this node's heartbeats.
    #[serde(default)]
    pub datagrams: DatagramReport,
    /// The cluster's keys.
    #[serde(default)]
    pub keys: KeysReport,
    /// Who is not fenced for what fails there.
    #[serde(default)]
    pub restraint: Restraint,
}

/// One link to one peer.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LinkReport {
    /// Who says so.
    #[serde(default)]
    pub from: Text,
    /// The peer.
    pub peer: NodeName,
    /// The link, counted from 0.
    pub link: u8,
    /// Whether heartbeats go both ways.
    pub up: bool,
    /// untried, heard, late or lost.
    pub state: Text,
    /// Whether it is the one that is used.
    pub used: bool,
    /// Round trip in microseconds.
    pub round_trip_us: Option<u64>,
    /// Heartbeats of the peer that are missed here, in thousandths over the last second.
    pub loss_here_permille: u16,
    /// Ours that the peer misses.
    pub loss_there_permille: u16,
    /// The longest silence of the peer on all links together that it has come back from of late, in milliseconds.
    #[serde(default)]
    pub longest_silence_ms: Option<u64>,
}

/// Datagrams of heartbeats since the daemon began.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DatagramReport {
    /// Given to the kernel.
    pub sent: u64,
    /// Arrived, good and bad.
    pub received: u64,
    /// Dropped: too short or too long.
    pub rejected_size: u64,
    /// Dropped: another format or version.
    pub rejected_version: u64,
    /// Dropped: not of a peer, or not to us.
    pub rejected_address: u64,
    /// Dropped: not sealed with the cluster's key.
    pub rejected_key: u64,
    /// Dropped: seen before.
    pub rejected_replayed: u64,
    /// Dropped: authentic, but no heartbeat.
    pub rejected_content: u64,
}

/// One node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeReport {
    /// Its number.
    pub id: u32,
    /// Its name.
    pub name: NodeName,
    /// What it is.
    pub state: NodeCondition,
    /// Whether it votes.
    pub votes: bool,
    /// Which life of it is a member.
    pub life: Option<Text>,
    /// Whether it is there for its vote, and runs no service ever.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub witness: bool,
    /// Seconds after which its watchdog resets it when it is not fed; none if that is not armed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub watchdog_s: Option<u32>,
}

impl NodeReport {
    /// Whether it is a member and does all that it is there for.
    pub fn is_well(&self) -> bool {
        self.state == NodeCondition::Online || self.witness && self.state == NodeCondition::Standby
    }
}

/// What a node is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum NodeCondition {
    /// A member.
    Online,
    /// A member that shall run nothing.
    Standby,
    /// A member whose resources nobody touches.
    Maintenance,
    /// Heard, but not yet a member.
    Pending,
    /// Lost, and not proven off.
    Unclean,
    /// Off, or not there.
    Offline,
}

/// One resource instance.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ResourceReport {
    /// Its id, with the instance of a clone.
    pub id: Text,
    /// `ocf:heartbeat:IPaddr2`.
    pub agent: Text,
    /// Groups, clones and bundles that it is part of, outermost first.
    pub parents: Vec<Text>,
    /// Started, Stopped, Promoted, Unpromoted.
    pub role: Text,
    /// Where it is active.
    pub nodes: Vec<NodeName>,
    /// What is being done with it: Starting, Stopping …
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub doing: Option<Text>,
    /// Whether it failed there.
    pub failed: bool,
    /// Whether the cluster manages it.
    pub managed: bool,
    /// Whether nothing can be done about it, since a node is unclean or a stop failed.
    pub blocked: bool,
    /// Whether somebody wants it stopped.
    #[serde(default)]
    pub disabled: bool,
    /// Why it does not run, or is left alone, and what to do (known to the DC only).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub why: Option<Text>,
}

/// A failure that counts.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FailureReport {
    /// The resource.
    pub resource: Text,
    /// The operation's key.
    pub key: Text,
    /// Where.
    pub node: NodeName,
    /// The exit code.
    pub rc: i32,
    /// What the agent said.
    pub reason: Text,
    /// When.
    pub at: WallTime,
}

/// Something that fencing did.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FencingReport {
    /// To whom.
    pub target: NodeName,
    /// What was wanted: off, reboot or on. Empty from an older daemon.
    #[serde(default)]
    pub action: Text,
    /// When.
    pub at: WallTime,
    /// What came of it, in words.
    pub outcome: Text,
    /// Whether the node was proven off by it.
    pub proven: bool,
}

/// Fencing under way.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct FencingNow {
    /// Of whom.
    pub target: NodeName,
    /// How far it is, in words.
    pub phase: Text,
    /// Whether nothing works, so that people have to act.
    pub stuck: bool,
}
