//! Explains the connection resource of a remote host, which the scheduler does not place.

use rota_cib::constraint::Role;

use super::placement::{ResourceExplanation, role_name};
use super::reason::{PlacementFactor, Reason};
use super::render::RenderContext;
use crate::assign::Assignment;

/// The explanation of the connection `id`; `None` if that is another kind of resource.
pub(super) fn explain(world: &Assignment<'_>, id: &str) -> Option<ResourceExplanation> {
    let connection = world.connections.iter().find(|it| world.nodes[it.node].name == id)?;
    let node = &world.nodes[connection.node];
    let state = if node.status.unclean {
        format!("the remote node {id} is unclean, and waits to be fenced")
    } else if node.pending {
        format!(
            "the remote node {id} is unreachable, and may be running resources; 'rota status' says why it is not fenced"
        )
    } else if node.status.shutdown {
        format!("the remote node {id} is shutting down")
    } else if let Some(gateway) = &connection.gateway {
        format!(
            "the remote node {id} is connected to {gateway}; location constraints on {id} rank its gateways"
        )
    } else {
        format!(
            "the remote node {id} is not connected; see 'rota status', and the log of rota-remoted on {id}"
        )
    };
    let reasons = [
        connection.is_disabled.then(|| Reason::Disabled { by: id.into() }),
        (!connection.is_managed).then(|| Reason::Unmanaged { by: id.into() }),
        Some(Reason::Other { words: state.into() }),
    ];
    let context = RenderContext { resource: id, node: "" };
    let fact =
        |reason| PlacementFactor { decisive: true, ..PlacementFactor::new(reason, None, context) };
    let active =
        Vec::from_iter(connection.gateway.clone().map(|it| (it, role_name(false, Role::Started))));
    Some(ResourceExplanation {
        resource: id.into(),
        next: if node.status.shutdown { Vec::new() } else { active.clone() },
        active,
        under_way: Vec::new(),
        blocked: false,
        facts: reasons.into_iter().flatten().map(fact).collect(),
        actions: Vec::new(),
        nodes: Vec::new(),
    })
}
