//! One node's view of the cluster.

use rota_ids::{NodeName, Text};
use serde::{Deserialize, Serialize};

use crate::{
    DatagramReport, FailureReport, FencingReport, KeysReport, LinkReport, NodeReport,
    PendingFencing, RemoteReport, ResourceReport, SchedulerContext, problems,
};

/// The warning when fencing is enabled without any device.
pub const NO_FENCE_DEVICE_WARNING: &str = "fencing is enabled, but there is no fence device: resources cannot be recovered from a \
     lost node. Create one for each node with 'rota stonith create', or use watchdogs: 'rota property set \
     stonith-watchdog-timeout=30s'";

/// The cluster status as one node reports it. Programs read it as JSON, so fields are only ever added.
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
    /// The failed operations that have not expired or been cleaned up.
    pub failures: Vec<FailureReport>,
    /// The fencing history, oldest first.
    pub fencing_history: Vec<FencingReport>,
    /// Fencing that is under way or stuck.
    pub fencing_now: Vec<PendingFencing>,
    /// The pending work.
    pub pending: Vec<Text>,
    /// Warnings, each with its remedy.
    pub warnings: Vec<Text>,
    /// All problems, worst first: the warnings, and those derived from the rest of the report.
    #[serde(default)]
    pub troubles: Vec<problems::StatusProblem>,
    /// The links between this node and its peers; empty if the heartbeat layer reports none.
    #[serde(default)]
    pub links: Vec<LinkReport>,
    /// This node's heartbeat datagram counters.
    #[serde(default)]
    pub datagrams: DatagramReport,
    /// The state of the cluster's key rotation.
    #[serde(default)]
    pub keys: KeysReport,
    /// The scheduler's input outside the CIB, such as the nodes that are not fenced for resource failures.
    #[serde(default)]
    pub restraint: SchedulerContext,
}

impl StatusReport {
    /// The members, then the remote and guest nodes.
    pub fn all_nodes(&self) -> impl Iterator<Item = &NodeReport> {
        self.nodes.iter().chain(self.remotes.iter().map(|remote| &remote.node))
    }

    /// The nodes that are not current members. [`ResourceReport::health`] needs only these, because it treats unlisted
    /// nodes as online.
    pub fn absent_nodes(&self) -> Vec<NodeReport> {
        self.all_nodes().filter(|node| !node.state.is_member()).cloned().collect()
    }
}
