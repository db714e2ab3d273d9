//! One node's view of the cluster, for the status command and for monitoring.

use rota_ids::{NodeName, Text};
use serde::{Deserialize, Serialize};

mod ailing;
mod disks;
mod fences;
mod keys;
mod made;
mod masakari;
mod remotes;
mod replicas;
mod restraint;
pub mod said;
mod stopped;
pub mod trouble;
pub mod votes;
mod warnings;
mod watchdogs;

pub use crate::fencing::progress as fencing;
pub use ailing::alert_attribute;
pub use made::status;
pub use restraint::Restraint;
pub use rota_status::{
    DatagramReport, FailureReport, FencingNow, FencingReport, Health, KeysReport, LinkReport,
    NodeCondition, NodeReport, RemoteKind, RemoteReport, ResourceReport, Severity,
};
pub use stopped::are_stopped;
pub use warnings::NO_FENCER;
pub use warnings::awaits_powered_peer;

/// The whole report. Programs read it as JSON; fields are only ever added.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct StatusReport {
    /// The cluster's name.
    pub cluster: Text,
    /// The node that reports.
    pub via: NodeName,
    /// The DC, as far as this node knows.
    pub dc: Option<NodeName>,
    /// Whether this node has quorum.
    pub quorum: bool,
    /// Whether lost nodes are fenced before recovery. Without fencing, a resource can run on two nodes.
    pub fencing: bool,
    /// The Raft term.
    pub term: u64,
    /// The membership ID.
    pub view: u64,
    /// All members, ordered by ID.
    pub nodes: Vec<NodeReport>,
    /// All remote and guest nodes.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub remotes: Vec<RemoteReport>,
    /// All resource instances, in configured order.
    pub resources: Vec<ResourceReport>,
    /// Operations whose failure still counts.
    pub failures: Vec<FailureReport>,
    /// The fencing history, oldest first.
    pub fencing_history: Vec<FencingReport>,
    /// Fencing that is under way or stuck.
    pub fencing_now: Vec<FencingNow>,
    /// The pending work.
    pub pending: Vec<Text>,
    /// Warnings, each with its remedy.
    pub warnings: Vec<Text>,
    /// All problems, worst first: the warnings, and those derived from the rest of the report.
    #[serde(default)]
    pub troubles: Vec<trouble::Trouble>,
    /// The links between this node and its peers; empty if the heartbeat layer reports none.
    #[serde(default)]
    pub links: Vec<LinkReport>,
    /// Datagrams of this node's heartbeats.
    #[serde(default)]
    pub datagrams: DatagramReport,
    /// The cluster's keys.
    #[serde(default)]
    pub keys: KeysReport,
    /// The nodes that are not fenced for resource failures.
    #[serde(default)]
    pub restraint: Restraint,
}

impl StatusReport {
    /// The members, then the remote and guest nodes.
    pub fn each_node(&self) -> impl Iterator<Item = &NodeReport> {
        self.nodes.iter().chain(self.remotes.iter().map(|remote| &remote.node))
    }

    /// The nodes that decide a resource's [`ResourceReport::health`]: a node that is not listed counts as
    /// online.
    pub fn absent_nodes(&self) -> Vec<NodeReport> {
        self.each_node().filter(|node| !node.state.is_member()).cloned().collect()
    }
}
