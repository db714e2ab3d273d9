//! Reports a fence device's targets when it is created, since gaps otherwise show only after a node is lost.

use rota_cib::node::NodeKind;
use rota_fencing::{Device, Targets};
use rota_ids::NodeName;

use super::super::node::node_names;
use super::super::work::Work;

/// Reports a device's targets, and the nodes that still have no device.
pub(in super::super) fn remark_cover(work: &mut Work<'_>, id: &str) {
    let nodes = node_names(work);
    let zone = rota_settings::system_zone();
    let devices = rota_fencing::config::devices(&work.config, work.context.now, &zone);
    let Some(device) = devices.iter().find(|device| device.id.0 == *id) else { return };
    if nodes.is_empty() || device.only_permits() {
        return;
    }
    let is_for = |device: &Device, node: &String| device.fences(&node.as_str().into());
    let covered: Vec<&str> =
        nodes.iter().filter(|node| is_for(device, node)).map(String::as_str).collect();
    match (&device.targets, covered.as_slice()) {
        (Targets::Listed(None), _) => {
            work.remark(format!(
                "'{id}' reports its target nodes when it starts; verify them with: rota stonith check {id}"
            ));
        }
        // Its targets have not joined yet, which was already reported.
        (Targets::Static(hosts), []) if !hosts.is_empty() => {}
        (_, []) => work
            .remark(format!("warning: '{id}' fences no node: name its targets in pcmk_host_list")),
        (_, covered) => work.remark(format!("'{id}' can fence {}", covered.join(", "))),
    }
    let knows_all = !devices.iter().any(|device| matches!(device.targets, Targets::Listed(None)));
    let is_witness =
        |name: &str| work.config.nodes.iter().any(|it| it.uname == name && it.is_witness());
    let is_bare =
        |node: &&String| !is_witness(node) && !devices.iter().any(|device| is_for(device, node));
    let bare: Vec<&str> = nodes.iter().filter(is_bare).map(String::as_str).collect();
    if knows_all && !bare.is_empty() {
        work.remark(format!("no fence device is configured for {} yet", bare.join(", ")));
    }
}

/// Warns if one of two nodes has no enabled fence device: its peer could not keep quorum without it.
pub(super) fn warn_of_unfenced_peer(work: &mut Work<'_>) {
    let members = work.config.nodes.iter().filter(|node| node.kind != Some(NodeKind::Remote));
    let members: Vec<NodeName> = members.map(|node| node.uname.as_str().into()).collect();
    let [first, second] = members.as_slice() else { return };
    let zone = rota_settings::system_zone();
    let devices = rota_fencing::config::devices(&work.config, work.context.now, &zone);
    // The targets of such a device are known only when it runs.
    if devices.iter().any(|device| matches!(device.targets, Targets::Listed(None))) {
        return;
    }
    for (target, peer) in [(first, second), (second, first)] {
        if !devices.iter().any(|device| device.fences(target)) {
            work.remark(format!(
                "warning: {target} has no enabled fence device. If it fails, {peer} loses quorum and stops its own \
                 resources until {target} returns or you run 'rota stonith confirm {target}'"
            ));
        }
    }
}
