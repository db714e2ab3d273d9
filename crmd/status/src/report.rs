//! One node's view of the cluster.

use std::collections::{BTreeMap, BTreeSet};

use rota_protocol::entry::FenceCause;
use rota_types::{NodeName, Text};
use serde::de::IgnoredAny;
use serde::{Deserialize, Deserializer, Serialize};

use crate::failure_detection::FailureDetection;
use crate::services::ServiceReport;
use crate::votes::TieBreakerReport;
use crate::{
    DatagramReport, FailureReport, FencingReport, KeysReport, LinkReport, NodeReport,
    PendingFencing, RemoteReport, ResourceReport, SchedulerContext, TicketReport, problems,
};

/// The warning when fencing is enabled without any device.
pub const NO_FENCE_DEVICE_WARNING: &str = "fencing is enabled, but there is no fence device: resources cannot be recovered from a \
     lost node. Create one for each node with 'rota stonith create', or use watchdogs: 'rota property set \
     stonith-watchdog-timeout=30s'";

/// The cluster status as one node reports it. Programs read it as JSON, so fields are only ever added, each with a
/// default for the replies of older daemons.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Status {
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
    #[serde(rename = "troubles")]
    pub problems: Vec<problems::StatusProblem>,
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
    #[serde(rename = "restraint")]
    pub scheduler_context: SchedulerContext,
    /// The cause of each entry of the fencing history.
    #[serde(default, deserialize_with = "default_if_unknown")]
    pub fencing_causes: Vec<Option<FenceCause>>,
    /// The fenced incarnation of each host whose fencing Masakari has not accepted.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub unreported_fencings: BTreeMap<NodeName, Text>,
    /// The tie-breaker of a pair.
    #[serde(default, deserialize_with = "default_if_unknown")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tie_breaker: Option<TieBreakerReport>,
    /// The tickets.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tickets: Vec<TicketReport>,
    /// The instances that are reported as stopped, but may be running on a node whose state is unknown.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub unknown_resources: BTreeSet<Text>,
    /// Whether the whole cluster is in maintenance mode.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub maintenance_mode: bool,
    /// Whether fencing is enabled without any fence device or armed watchdog.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lacks_fence_device: bool,
    /// The peer that this restarted sole voter is waiting for, if that peer is known to be powered on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub powered_peer: Option<NodeName>,
    /// The absent nodes without which this node could continue, once they are confirmed to be off.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub awaited_nodes: Vec<NodeName>,
    /// Whether the awaited node is running, but has lost its Raft log.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_awaited_node_wiped: bool,
    /// The nodes that are the subject of a warning.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub warned_nodes: BTreeSet<NodeName>,
    /// The entries of the fencing history in which all devices failed.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub failed_fencing_indices: BTreeSet<usize>,
    /// The resources whose failed stops have caused fencing since their last cleanup.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub fencing_limited: BTreeSet<Text>,
    /// The failure detection; none from a daemon up to release 0.3.0.
    #[serde(default, deserialize_with = "default_if_unknown")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failure_detection: Option<FailureDetection>,
    /// The latest rolling maintenance.
    #[serde(default, deserialize_with = "default_if_unknown")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rolling_job: Option<rota_protocol::rolling::RollingJob>,
    /// The state of each service; empty from a daemon up to release 0.3.0.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub services: BTreeMap<Text, ServiceReport>,
    /// The primitives that are enabled, but not meant to run in this cluster now.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub unwanted_resources: BTreeSet<Text>,
}

/// A variant that only a newer daemon knows must not make the rest of the status unreadable.
fn default_if_unknown<'de, D, T>(deserializer: D) -> Result<T, D::Error>
where
    D: Deserializer<'de>,
    T: Deserialize<'de> + Default,
{
    #[derive(Deserialize)]
    #[serde(untagged)]
    enum Parsed<T> {
        Known(T),
        Unknown(IgnoredAny),
    }
    Ok(match Parsed::deserialize(deserializer)? {
        Parsed::Known(value) => value,
        Parsed::Unknown(_) => T::default(),
    })
}

impl Status {
    /// The gRPC metadata key that marks a reply whose body is the whole status.
    pub const COMPLETE_KEY: &str = "rota-complete-status";

    /// A status that says only which cluster and node it comes from.
    pub fn empty(cluster: Text, via: NodeName) -> Self {
        Self {
            cluster,
            via,
            dc: None,
            quorum: false,
            fencing: false,
            term: 0,
            view: 0,
            nodes: Vec::new(),
            remotes: Vec::new(),
            resources: Vec::new(),
            failures: Vec::new(),
            fencing_history: Vec::new(),
            fencing_now: Vec::new(),
            pending: Vec::new(),
            warnings: Vec::new(),
            problems: Vec::new(),
            links: Vec::new(),
            datagrams: DatagramReport::default(),
            keys: KeysReport::default(),
            scheduler_context: SchedulerContext::default(),
            fencing_causes: Vec::new(),
            unreported_fencings: BTreeMap::new(),
            tie_breaker: None,
            tickets: Vec::new(),
            unknown_resources: BTreeSet::new(),
            maintenance_mode: false,
            lacks_fence_device: false,
            powered_peer: None,
            awaited_nodes: Vec::new(),
            is_awaited_node_wiped: false,
            warned_nodes: BTreeSet::new(),
            failed_fencing_indices: BTreeSet::new(),
            fencing_limited: BTreeSet::new(),
            failure_detection: None,
            rolling_job: None,
            services: BTreeMap::new(),
            unwanted_resources: BTreeSet::new(),
        }
    }

    /// Whether the node is silent, but not lost yet.
    pub fn is_suspect(&self, node: &NodeName) -> bool {
        self.failure_detection.as_ref().is_some_and(|it| it.suspects.contains(node))
    }

    /// The members, then the remote and guest nodes.
    pub fn all_nodes(&self) -> impl Iterator<Item = &NodeReport> {
        self.nodes.iter().chain(self.remotes.iter().map(|remote| &remote.node))
    }

    /// The names of the nodes whose recorded resource states are not current.
    pub fn absent_node_names(&self) -> BTreeSet<&str> {
        self.all_nodes().filter(|it| !it.state.is_member()).map(|it| it.name.as_str()).collect()
    }

    /// The nodes that are not current members. [`ResourceReport::health`] needs only these, because it treats unlisted
    /// nodes as online.
    pub fn absent_nodes(&self) -> Vec<NodeReport> {
        self.all_nodes().filter(|node| !node.state.is_member()).cloned().collect()
    }
}
