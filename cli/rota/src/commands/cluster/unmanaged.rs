//! Unmanaged resources that keep running when their node leaves.

use rota_client::out;
use rota_status::{NodeCondition, ResourceReport, Status};
use rota_types::NodeName;

/// Each unmanaged resource on a leaving node, with that node.
pub(super) fn unmanaged_on_nodes(
    report: &Status,
    is_leaving: impl Fn(&str) -> bool,
) -> Vec<(&ResourceReport, &NodeName)> {
    // A fence device or connection leaves nothing running on the node that monitors it.
    let unmanaged = report.resources.iter().filter(|resource| {
        !resource.managed
            && !resource.agent.starts_with("stonith")
            && resource.agent != "ocf:pacemaker:remote"
    });
    let locations =
        unmanaged.flat_map(|resource| resource.nodes.iter().map(move |node| (resource, node)));
    locations.filter(|(_, node)| is_leaving(node.as_str())).collect()
}

/// Warns about resources that keep running on leaving nodes, since users assume that a stopped node runs none.
pub(super) fn warn_about_unmanaged(report: &Status, is_leaving: impl Fn(&str) -> bool) {
    let unmanaged = unmanaged_on_nodes(report, is_leaving);
    for node in report.nodes.iter().chain(report.remotes.iter().map(|it| &it.node)) {
        let on_node = unmanaged.iter().filter(|(_, location)| **location == node.name);
        let blocks_shutdown = |resource: &ResourceReport| {
            resource.blocked && resource.failed && node.state != NodeCondition::Maintenance
        };
        let (blocked, on_node): (Vec<_>, Vec<_>) =
            on_node.map(|(resource, _)| *resource).partition(|resource| blocks_shutdown(resource));
        for ResourceReport { id, .. } in blocked {
            out!(
                "{id} is blocked on {0} and may still run there; outside maintenance mode, {0} \
                 cannot leave until the resource stops. Fix the cause, then: rota resource \
                 cleanup {1}",
                node.name,
                rota_types::strip_instance_suffix(id)
            );
        }
        let ids: Vec<&str> = on_node.iter().map(|resource| resource.id.as_str()).collect();
        if !ids.is_empty() {
            out!(
                "Unmanaged resources keep running on {0}: {1}. Start {0} before you manage them again, or it will be \
                 fenced.",
                node.name,
                ids.join(", ")
            );
        }
    }
}
