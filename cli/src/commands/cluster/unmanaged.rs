//! What a node that leaves does not stop, since it is unmanaged there.

use rota_ids::NodeName;
use rota_node::report::{NodeCondition, ResourceReport, StatusReport};

/// Each service that would stay behind on a node that goes, with that node.
pub(super) fn on(
    report: &StatusReport,
    goes: impl Fn(&str) -> bool,
) -> Vec<(&ResourceReport, &NodeName)> {
    // Where a fence device is watched from is nothing that a host keeps.
    let unmanaged =
        report.resources.iter().filter(|one| !one.managed && !one.agent.starts_with("stonith"));
    let places = unmanaged.flat_map(|one| one.nodes.iter().map(move |node| (one, node)));
    places.filter(|(_, node)| goes(node.as_str())).collect()
}

/// Says what stays behind, a line for each node: whoever stops a node takes it for empty.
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
