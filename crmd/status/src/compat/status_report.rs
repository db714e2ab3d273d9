//! The released status types, which divide a [`Status`] between a report and its conditions.

use std::collections::{BTreeMap, BTreeSet};

use rota_ids::{NodeName, Text};
use rota_protocol::extension::FenceCause;
use serde::{Deserialize, Serialize};

use crate::internal::Status;
use crate::{
    DatagramReport, FailureReport, FencingReport, KeysReport, LinkReport, NodeReport,
    PendingFencing, RemoteReport, ResourceReport, SchedulerContext, TicketReport, problems,
};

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

/// Structured data that [`crate::StatusReport`] holds only as text, because that type cannot gain fields.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Conditions {
    /// Whether the whole cluster is in maintenance mode.
    pub maintenance_mode: bool,
    /// Whether fencing is enabled without any fence device or armed watchdog.
    pub lacks_fence_device: bool,
    /// The peer that this restarted sole voter is waiting for, if that peer is known to be powered on.
    pub powered_peer: Option<NodeName>,
    /// The absent nodes without which this node could continue, once they are confirmed to be off.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub awaited_nodes: Vec<NodeName>,
    /// Whether the awaited node is running, but has lost its Raft log.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_awaited_node_wiped: bool,
    /// The tie-breaker of a pair.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tie_breaker: Option<crate::votes::TieBreakerReport>,
    /// The members that are the subject of a warning.
    pub warned_nodes: BTreeSet<NodeName>,
    /// The entries of the fencing history in which all devices failed.
    pub failed_fencing_indices: BTreeSet<usize>,
    /// The resources whose failed stops have caused fencing since their last cleanup.
    pub fencing_limited: BTreeSet<Text>,
    /// The cause of each entry of the fencing history. Too large for gRPC metadata; see [`Self::extend_report`].
    #[serde(skip)]
    pub fencing_causes: Vec<Option<FenceCause>>,
    /// The fenced incarnation of each host whose fencing Masakari has not accepted. Not in the metadata either.
    #[serde(skip)]
    pub unreported_fencings: BTreeMap<NodeName, Text>,
    /// The tickets. Not in the metadata either; see [`ReportExtension`].
    #[serde(skip)]
    pub tickets: Vec<TicketReport>,
    /// The instances that are reported as stopped, but may be running on a node whose state is unknown. Not in the
    /// metadata either.
    #[serde(skip)]
    pub unknown_resources: BTreeSet<Text>,
}

impl Conditions {
    /// The gRPC metadata key under which a status reply carries the conditions, as JSON.
    pub const METADATA_KEY: &str = "rota-conditions-bin";

    /// The report with the additional fields of its JSON form.
    pub fn extend_report<'a>(&'a self, report: &'a crate::StatusReport) -> impl Serialize {
        ExtendedReport {
            report,
            fencing_causes: &self.fencing_causes,
            unreported_fencings: &self.unreported_fencings,
            tie_breaker: self.tie_breaker.as_ref(),
            tickets: &self.tickets,
            unknown_resources: &self.unknown_resources,
        }
    }

    /// Adds the conditions that a status reply carries in its body.
    pub fn include(&mut self, extension: ReportExtension) {
        self.tickets = extension.tickets;
        self.unknown_resources = extension.unknown_resources;
    }
}

/// The fields that [`Conditions::extend_report`] adds to the JSON report, and that clients read back.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub struct ReportExtension {
    tickets: Vec<TicketReport>,
    unknown_resources: BTreeSet<Text>,
}

#[derive(Serialize)]
struct ExtendedReport<'a> {
    #[serde(flatten)]
    report: &'a crate::StatusReport,
    fencing_causes: &'a [Option<FenceCause>],
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    unreported_fencings: &'a BTreeMap<NodeName, Text>,
    #[serde(skip_serializing_if = "Option::is_none")]
    tie_breaker: Option<&'a crate::votes::TieBreakerReport>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    tickets: &'a [TicketReport],
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    unknown_resources: &'a BTreeSet<Text>,
}

// Released clients match the first wording of each, so the daemon must keep it.
const MAINTENANCE_MODE: [&str; 1] = ["maintenance mode:"];
const NO_FENCE_DEVICE: [&str; 2] = [
    "fencing is enabled, but there is no fence device",
    "fencing is on, but there is no fence device",
];
const FENCING_FAILED: [&str; 2] = ["all fence devices failed", "no device could do it"];
const PEER_IS_POWERED: &str =
    ", which may have newer state: the peer is powered on, but does not respond.";

impl Conditions {
    /// Recovers them from the messages of a daemon that does not send them.
    pub fn from_text(report: &StatusReport) -> Self {
        let has_prefix =
            |text: &str, prefixes: &[&str]| prefixes.iter().any(|prefix| text.starts_with(prefix));
        let has_warning =
            |prefixes: &[&str]| report.warnings.iter().any(|text| has_prefix(text, prefixes));
        let names = report.nodes.iter().map(|node| &node.name);
        let history = report.fencing_history.iter().enumerate();
        let failed = history
            .filter(|(_, entry)| !entry.proven && has_prefix(&entry.outcome, &FENCING_FAILED));
        Self {
            maintenance_mode: has_warning(&MAINTENANCE_MODE),
            lacks_fence_device: has_warning(&NO_FENCE_DEVICE),
            powered_peer: report.warnings.iter().find_map(|text| {
                Some(text.split_once(PEER_IS_POWERED)?.0.rsplit_once("waiting for ")?.1.into())
            }),
            warned_nodes: names
                .filter(|name| has_warning(&[&format!("{name} ")]))
                .cloned()
                .collect(),
            failed_fencing_indices: failed.map(|(index, _)| index).collect(),
            ..Self::default()
        }
    }
}

impl Status {
    /// Joins a released report and its conditions.
    pub fn from_released(report: &StatusReport, conditions: &Conditions) -> Self {
        let Conditions {
            maintenance_mode,
            lacks_fence_device,
            powered_peer,
            awaited_nodes,
            is_awaited_node_wiped,
            tie_breaker,
            warned_nodes,
            failed_fencing_indices,
            fencing_limited,
            fencing_causes,
            unreported_fencings,
            tickets,
            unknown_resources,
        } = conditions.clone();
        let elsewhere = tickets.iter().filter(|it| it.state == crate::TicketCondition::Elsewhere);
        Self {
            unwanted_resources: elsewhere.flat_map(|it| it.resources.iter().cloned()).collect(),
            maintenance_mode,
            lacks_fence_device,
            powered_peer,
            awaited_nodes,
            is_awaited_node_wiped,
            tie_breaker,
            warned_nodes,
            failed_fencing_indices,
            fencing_limited,
            fencing_causes,
            unreported_fencings,
            tickets,
            unknown_resources,
            ..Self::without_conditions(report)
        }
    }

    fn without_conditions(report: &StatusReport) -> Self {
        let StatusReport {
            cluster,
            via,
            dc,
            quorum,
            fencing,
            term,
            view,
            nodes,
            remotes,
            resources,
            failures,
            fencing_history,
            fencing_now,
            pending,
            warnings,
            troubles,
            links,
            datagrams,
            keys,
            restraint,
        } = report.clone();
        Self {
            dc,
            quorum,
            fencing,
            term,
            view,
            nodes,
            remotes,
            resources,
            failures,
            fencing_history,
            fencing_now,
            pending,
            warnings,
            troubles,
            links,
            datagrams,
            keys,
            restraint,
            ..Self::empty(cluster, via)
        }
    }

    /// Divides the status into the released types.
    pub fn into_released(self) -> (StatusReport, Conditions) {
        let conditions = self.released_conditions();
        let Self {
            cluster,
            via,
            dc,
            quorum,
            fencing,
            term,
            view,
            nodes,
            remotes,
            resources,
            failures,
            fencing_history,
            fencing_now,
            pending,
            warnings,
            troubles,
            links,
            datagrams,
            keys,
            restraint,
            maintenance_mode: _,
            lacks_fence_device: _,
            powered_peer: _,
            awaited_nodes: _,
            is_awaited_node_wiped: _,
            tie_breaker: _,
            warned_nodes: _,
            failed_fencing_indices: _,
            fencing_limited: _,
            fencing_causes: _,
            unreported_fencings: _,
            tickets: _,
            unknown_resources: _,
            failure_detection: _,
            rolling_job: _,
            services: _,
            unwanted_resources: _,
        } = self;
        (
            StatusReport {
                cluster,
                via,
                dc,
                quorum,
                fencing,
                term,
                view,
                nodes,
                remotes,
                resources,
                failures,
                fencing_history,
                fencing_now,
                pending,
                warnings,
                troubles,
                links,
                datagrams,
                keys,
                restraint,
            },
            conditions,
        )
    }

    /// The conditions that clients up to release 0.3.0 read from the metadata of a reply.
    pub fn released_conditions(&self) -> Conditions {
        // Keep only members: thousands of remote nodes would exceed the size limit of gRPC metadata.
        let members = self.nodes.iter().map(|node| &node.name);
        Conditions {
            warned_nodes: members
                .filter(|name| self.warned_nodes.contains(name))
                .cloned()
                .collect(),
            maintenance_mode: self.maintenance_mode,
            lacks_fence_device: self.lacks_fence_device,
            powered_peer: self.powered_peer.clone(),
            awaited_nodes: self.awaited_nodes.clone(),
            is_awaited_node_wiped: self.is_awaited_node_wiped,
            tie_breaker: self.tie_breaker.clone(),
            failed_fencing_indices: self.failed_fencing_indices.clone(),
            fencing_limited: self.fencing_limited.clone(),
            fencing_causes: self.fencing_causes.clone(),
            unreported_fencings: self.unreported_fencings.clone(),
            tickets: self.tickets.clone(),
            unknown_resources: self.unknown_resources.clone(),
        }
    }

    /// Completes the body of a reply from a daemon up to release 0.3.0 with the conditions in its metadata. Release
    /// 0.2.0 sends none, so they are recovered from the messages.
    #[must_use]
    pub fn with_released_metadata(self, metadata: Option<Conditions>) -> Self {
        let (report, body) = self.into_released();
        let conditions = Conditions {
            fencing_causes: body.fencing_causes,
            unreported_fencings: body.unreported_fencings,
            tickets: body.tickets,
            unknown_resources: body.unknown_resources,
            ..metadata.unwrap_or_else(|| Conditions::from_text(&report))
        };
        Self::from_released(&report, &conditions)
    }
}

/// Recovers the conditions from the report's messages.
impl From<&StatusReport> for Status {
    fn from(report: &StatusReport) -> Self {
        Self::from_released(report, &Conditions::from_text(report))
    }
}
