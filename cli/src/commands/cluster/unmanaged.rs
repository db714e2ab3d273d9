//! Unmanaged resources that keep running when their node leaves.

use rota_ids::NodeName;
use rota_status::{NodeCondition, ResourceReport, StatusReport};

/// Each unmanaged resource on a leaving node, with that node.
pub(super) fn on(
    report: &StatusReport,
    goes: impl Fn(&str) -> bool,
) -> Vec<(&ResourceReport, &NodeName)> {
    // A fence device leaves nothing running on the node that monitors it.
    let unmanaged =
        report.resources.iter().filter(|one| !one.managed && !one.agent.starts_with("stonith"));
    let places = unmanaged.flat_map(|one| one.nodes.iter().map(move |node| (one, node)));
    places.filter(|(_, node)| goes(node.as_str())).collect()
}

/// Prints the resources that stay behind on each node, since users assume that a stopped node runs none.
pub(super) fn say(report: &StatusReport, goes: impl Fn(&str) -> bool) {
    let left = on(report, goes);
    for node in &report.nodes {
        let there = left.iter().filter(|(_, place)| **place == node.name);
        let holds_it = |one: &ResourceReport| {
            one.blocked && one.failed && node.state != NodeCondition::Maintenance
        };
        let (blocked, there): (Vec<_>, Vec<_>) =
            there.map(|(one, _)| *one).partition(|one| holds_it(one));
        for ResourceReport { id, .. } in blocked {
            out!(
                "{id} is blocked on {0} and may still run there; outside maintenance mode, {0} \
                 cannot leave until the resource stops. Fix the cause, then: rota resource \
                 cleanup {1}",
                node.name,
                rota_ids::leaf(id)
            );
        }
        let ids: Vec<&str> = there.iter().map(|one| one.id.as_str()).collect();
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
