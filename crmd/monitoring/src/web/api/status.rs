//! `GET /api/v1/status`

use rota_status::{Health, NodeCondition, NodeReport, Status};
use rota_types::{NodeName, Text};
use schemars::JsonSchema;
use serde::Serialize;

use super::Call;
use crate::web::Document;
use crate::web::error::RequestError;

/// The cluster as one node sees it, without the resources that ACLs hide.
#[derive(Serialize, JsonSchema)]
pub(super) struct ClusterStatus {
    cluster: String,
    reported_by: String,
    /// Whether the reporting node has quorum. If not, the other fields may be stale.
    quorum: bool,
    /// The designated controller.
    dc: Option<String>,
    fencing_enabled: bool,
    nodes: Vec<NodeStatus>,
    resources: Vec<InstanceStatus>,
    services: Vec<ServiceStatus>,
    /// Descriptions for people.
    pending_actions: Vec<String>,
    /// Descriptions for people, most severe first.
    problems: Vec<String>,
}

/// A member, remote node or guest node.
#[derive(Serialize, JsonSchema)]
struct NodeStatus {
    name: String,
    /// `online`, `standby`, `maintenance`, `pending`, `unclean` or `offline`.
    #[schemars(with = "String")]
    state: NodeCondition,
    voter: bool,
    witness: bool,
    remote: bool,
}

/// A primitive resource, or one instance of a clone.
#[derive(Serialize, JsonSchema)]
struct InstanceStatus {
    id: String,
    agent: String,
    /// The enclosing groups, clones and bundles, outermost first.
    parents: Vec<String>,
    /// The last recorded role: `Started`, `Stopped`, `Promoted` or `Unpromoted`.
    role: String,
    /// `active`, `stopped`, `unmanaged`, `down`, `changing`, `unknown`, `failed`, `blocked` or `unclean`.
    #[schemars(with = "String")]
    health: Health,
    /// The online nodes on which the instance is active.
    active_nodes: Vec<String>,
    disabled: bool,
    managed: bool,
    /// Why the instance is stopped, blocked or unmanaged.
    reason: Option<String>,
}

/// A primitive resource, or all instances of a clone or bundle.
#[derive(Serialize, JsonSchema)]
struct ServiceStatus {
    id: String,
    /// Whether this cluster is meant to provide the service.
    wanted: bool,
    /// Whether an instance is working in the required role.
    serving: bool,
    /// The root cause of an outage, if it is another service that this one depends on.
    waits_for: Option<String>,
    /// Why the service is not wanted, or why it is wanted and does not serve.
    cause: Option<String>,
}

pub(super) async fn get(call: Call) -> Result<ClusterStatus, RequestError> {
    let document = (call.caller.user.documents)(Document::Status).await?;
    let report: Status = serde_json::from_str(&document).map_err(RequestError::internal)?;
    let node = |node: &NodeReport, remote| NodeStatus {
        name: node.name.to_string(),
        state: node.state,
        voter: node.votes,
        witness: node.witness,
        remote,
    };
    let members = report.nodes.iter().map(|member| node(member, false));
    let absent = report.absent_nodes();
    let resources = report.resources.iter().map(|instance| InstanceStatus {
        id: instance.id.to_string(),
        agent: instance.agent.to_string(),
        parents: instance.parents.iter().map(Text::to_string).collect(),
        role: instance.role.to_string(),
        health: report.health_of(instance, &absent),
        active_nodes: instance.active_nodes(&absent).map(NodeName::to_string).collect(),
        disabled: instance.disabled,
        managed: instance.managed,
        reason: instance.why.as_ref().map(Text::to_string),
    });
    let services = report.services.iter().map(|(id, service)| ServiceStatus {
        id: id.to_string(),
        wanted: service.wanted,
        serving: service.serving,
        waits_for: service.waits_for.as_ref().map(Text::to_string),
        cause: service.cause.as_ref().map(Text::to_string),
    });
    Ok(ClusterStatus {
        cluster: report.cluster.to_string(),
        reported_by: report.via.to_string(),
        quorum: report.quorum,
        dc: report.dc.as_ref().map(NodeName::to_string),
        fencing_enabled: report.fencing,
        nodes: members.chain(report.remotes.iter().map(|it| node(&it.node, true))).collect(),
        resources: resources.collect(),
        services: services.collect(),
        pending_actions: report.pending.iter().map(Text::to_string).collect(),
        problems: report.problems.iter().map(|problem| problem.what.to_string()).collect(),
    })
}
