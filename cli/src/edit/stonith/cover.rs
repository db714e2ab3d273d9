//! For whom a device is, said when it is made: nobody looks before a node is lost.

use rota_fencing::{Device, Targets};

use super::super::node::node_names;
use super::super::work::Work;

/// Says for whom a device is as it is configured now, and who has none yet.
pub(in super::super) fn remark_cover(work: &mut Work<'_>, id: &str) {
    let nodes = node_names(work);
    let zone = rota_settings::system_zone();
    let devices = rota_node::fences::of(&work.config, work.context.now, &zone);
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
                "'{id}' is queried for its hosts when it starts: rota stonith check {id}"
            ));
        }
        // They have not joined yet, which has been said.
        (Targets::Static(hosts), []) if !hosts.is_empty() => {}
        (_, []) => work
            .remark(format!("warning: '{id}' fences no node: name its targets in pcmk_host_list")),
        (_, covered) => work.remark(format!("'{id}' is for {}", covered.join(", "))),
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
