//! Reports a fence device's targets when it is created, since gaps otherwise show only after a node is lost.

use rota_cib::node::NodeKind;
use rota_fencing::{Device, Targets};
use rota_types::NodeName;

use super::super::node::node_names;
use super::super::session::EditSession;

/// Reports a device's targets, and the nodes that still have no device.
pub(in super::super) fn report_fencing_coverage(session: &mut EditSession<'_>, id: &str) {
    let nodes = node_names(session);
    let zone = session.context.zone;
    let devices = rota_fencing::config::devices(&session.config, session.context.now, zone);
    let Some(device) = devices.iter().find(|device| device.id.0 == *id) else { return };
    if device.is_evacuator() {
        return session.add_message(format!(
            "'{id}' powers nothing off, and runs only after a power device: rota stonith level add 1 NODE DEVICE,{id}"
        ));
    }
    if nodes.is_empty() || device.is_heuristic() {
        return;
    }
    let covered: Vec<&str> =
        nodes.iter().filter(|node| can_fence(device, node)).map(String::as_str).collect();
    match (&device.targets, covered.as_slice()) {
        (Targets::Listed(None), _) => {
            session.add_message(format!(
                "'{id}' reports its target nodes when it starts; verify them with: rota stonith check {id}"
            ));
        }
        // The device's target nodes have not joined yet; parameter validation has already warned about that.
        (Targets::Static(hosts), []) if !hosts.is_empty() => {}
        (_, []) => session.add_message(format!(
            "warning: '{id}' fences no node: name its targets in pcmk_host_list"
        )),
        (_, covered) => session.add_message(format!("'{id}' can fence {}", covered.join(", "))),
    }
    if !session.is_replayed {
        report_uncovered_nodes(session);
    }
}

fn can_fence(device: &Device, node: &str) -> bool {
    device.can_fence(&node.into())
}

/// Reports the nodes that none of the configured devices can fence.
pub(in super::super) fn report_uncovered_nodes(session: &mut EditSession<'_>) {
    let nodes = node_names(session);
    let zone = session.context.zone;
    let devices = rota_fencing::config::devices(&session.config, session.context.now, zone);
    let all_targets_known =
        !devices.iter().any(|device| matches!(device.targets, Targets::Listed(None)));
    let is_witness =
        |name: &str| session.config.nodes.iter().any(|it| it.uname == name && it.is_witness());
    let is_uncovered =
        |node: &&String| !is_witness(node) && !devices.iter().any(|device| can_fence(device, node));
    let uncovered: Vec<&str> = nodes.iter().filter(is_uncovered).map(String::as_str).collect();
    if all_targets_known && !devices.is_empty() && !uncovered.is_empty() {
        session
            .add_message(format!("no fence device is configured for {} yet", uncovered.join(", ")));
    }
}

/// Warns if a node in a two-node cluster has no enabled fence device: its peer could not take over from it.
pub(super) fn warn_of_unfenced_peer(session: &mut EditSession<'_>) {
    let members = session.config.nodes.iter().filter(|node| node.kind != Some(NodeKind::Remote));
    let members: Vec<NodeName> = members.map(|node| node.uname.as_str().into()).collect();
    let [first, second] = members.as_slice() else { return };
    let zone = session.context.zone;
    let devices = rota_fencing::config::devices(&session.config, session.context.now, zone);
    // Skip the warning if a device lists its targets dynamically, since they are unknown until it runs.
    if devices.iter().any(|device| matches!(device.targets, Targets::Listed(None))) {
        return;
    }
    for (target, peer) in [(first, second), (second, first)] {
        if !devices.iter().any(|device| device.can_fence(target)) {
            session.add_message(format!(
                "warning: {target} has no enabled fence device. If it fails, {peer} recovers no resources \
                 until {target} returns or you run 'rota stonith confirm {target}'"
            ));
        }
    }
}
