//! Machine-readable forms of the conditions that a status report describes in text.

use std::collections::{BTreeMap, BTreeSet};

use rota_ids::{NodeName, Text};
use rota_protocol::extension::FenceCause;
use serde::{Deserialize, Serialize};

use crate::TicketReport;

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
