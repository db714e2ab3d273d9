//! The health report. Programs read it as JSON, so fields are only ever added.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The result of a health check.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct HealthReport {
    /// The overall result.
    pub status: HealthLevel,
    /// The most important finding, in one line.
    pub summary: String,
    /// The cluster's name.
    pub cluster: String,
    /// The node that made the check.
    pub reported_by: String,
    /// Whether there is quorum, no node awaits fencing, and all wanted services are available.
    pub serving: bool,
    /// Whether no action or fencing is pending.
    pub settled: bool,
    /// Whether the whole cluster is in maintenance mode.
    pub maintenance_mode: bool,
    /// The number of wanted services.
    pub services: usize,
    /// The wanted services that are unavailable now.
    pub unavailable: Vec<UnavailableService>,
    /// The current problems, most severe first.
    pub problems: Vec<Problem>,
    /// The forecast for each online host. Empty without quorum, and while a member awaits fencing.
    pub node_losses: Vec<NodeLoss>,
    /// The hosts whose loss has not been simulated yet. The next check continues with them.
    pub unchecked_nodes: Vec<String>,
}

/// The states of a Nagios plugin.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum HealthLevel {
    /// All services are available, and would survive the loss of any one node.
    Ok,
    /// All services are available, but something needs attention.
    Warning,
    /// A service is unavailable, quorum is lost, or a node awaits fencing.
    Critical,
    /// The check could not be completed.
    Unknown,
}

impl HealthLevel {
    /// The exit code of a Nagios plugin.
    pub const fn code(self) -> u8 {
        match self {
            Self::Ok => 0,
            Self::Warning => 1,
            Self::Critical => 2,
            Self::Unknown => 3,
        }
    }

    /// The name that a Nagios plugin prints.
    pub const fn label(self) -> &'static str {
        match self {
            Self::Ok => "OK",
            Self::Warning => "WARNING",
            Self::Critical => "CRITICAL",
            Self::Unknown => "UNKNOWN",
        }
    }
}

/// Something that is wrong now.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Problem {
    /// The problem's severity.
    pub level: HealthLevel,
    /// A description for people.
    pub message: String,
}

/// A service without an active instance, or a promotable one without a promoted instance.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct UnavailableService {
    /// The resource's ID.
    pub resource: String,
    /// The cause, for people.
    pub reason: String,
}

/// What would happen if a node lost power now.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct NodeLoss {
    /// The node.
    pub node: String,
    /// Whether the cluster would recover every service without an operator.
    pub survivable: bool,
    /// Why the other nodes would lose quorum, if they would.
    pub quorum_problem: Option<String>,
    /// Why the node could not be fenced, if it needs fencing.
    pub fencing_problem: Option<String>,
    /// The services that are available now, and would stay down.
    pub stays_down: Vec<UnavailableService>,
}

impl NodeLoss {
    /// Describes the consequences, one per line. Empty if the loss is survivable.
    pub fn consequences(&self) -> Vec<String> {
        let fencing = self.fencing_problem.iter().map(|it| format!("it cannot be fenced: {it}"));
        let quorum = self.quorum_problem.iter().map(|it| format!("quorum is lost: {it}"));
        let down = self.stays_down.iter();
        let down = down.map(|it| format!("{} stays down: {}", it.resource, it.reason));
        fencing
            .chain(quorum)
            .chain(down)
            .map(|it| format!("if {} fails, {it}", self.node))
            .collect()
    }
}
