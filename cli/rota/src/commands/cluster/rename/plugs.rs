//! Keeps a renamed node on its fence device plugs. Without a host map, the plug name is the node name, and the device
//! may not know the new name or may use it for another machine.
//!
//! Parameters can be overridden, referenced and inherited from templates, so devices are resolved as the daemon
//! resolves them, before and after the rename.

use std::collections::BTreeMap;

use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::{Config, Text};
use rota_edit::error::Error;
use rota_fencing::multi_host::NODE_NAME;
use rota_fencing::{Device, Targets};
use rota_fencing_devices::redfish;
use rota_types::NodeName;

use super::references::{HOST_MAP_PARAM, primitives_mut};

/// Edits `after` so that `new` has the plugs of `old`, and all other nodes keep theirs.
///
/// # Errors
/// When a fence device would still switch a different plug after the rename.
pub(super) fn preserve_plugs(
    before: &Config,
    after: &mut Config,
    old: &str,
    new: &str,
) -> Result<(), Error> {
    let (previous, current) =
        (resolve_fence_devices(before, old), resolve_fence_devices(after, new));
    for (id, device) in &previous {
        let is_same = |current: &Device| plug_for_node(current, new) == plug_for_node(device, old);
        if let Some(plug) =
            plug_for_node(device, old).filter(|_| !current.get(id).is_some_and(is_same))
        {
            add_host_map_entry(after, device, &format!("{new}:{plug}"));
            pin_redfish_nodename(after, device, old);
        }
    }
    let current = resolve_fence_devices(after, new);
    let is_preserved = |previous: &Device, current: &Device| {
        let mut others = mapped_nodes(previous)
            .chain(mapped_nodes(current))
            .filter(|name| ![old, new].contains(name));
        std::mem::discriminant(&previous.targets) == std::mem::discriminant(&current.targets)
            && plug_for_node(current, new) == plug_for_node(previous, old)
            && others.all(|name| plug_for_node(current, name) == plug_for_node(previous, name))
    };
    match previous.iter().find(|(id, previous)| {
        !current.get(*id).is_some_and(|current| is_preserved(previous, current))
    }) {
        Some((id, _)) => Err(Error::Refused(format!(
            "cannot rename the node: the fence device {id} selects the plug by node name, so it would switch a \
             different plug afterwards. Nothing was changed; first set {HOST_MAP_PARAM} on that device to map node {old} to \
             its plug"
        ))),
        None => Ok(()),
    }
}

/// Resolves all fence devices, including disabled ones, as if `node` were a cluster node.
fn resolve_fence_devices(config: &Config, node: &str) -> BTreeMap<Text, Device> {
    let mut config = config.clone();
    config.nodes.push(rota_cib::node::Node { uname: node.into(), ..Default::default() });
    primitives_mut(&mut config).for_each(|primitive| primitive.meta.clear());
    let all = rota_fencing::config::devices(
        &config,
        rota_client::host::clock::now(),
        &rota_settings::system_zone(),
    );
    all.into_iter().map(|device| (device.id.0.clone(), device)).collect()
}

/// The plug name that the device would be given for a node.
fn plug_for_node(device: &Device, node: &str) -> Option<Text> {
    let node = NodeName::from(node);
    match device.targets {
        Targets::Listed(_) => Some(device.aliases.get(&node).unwrap_or(&node.0).clone()),
        Targets::Static(_) | Targets::Any(_) | Targets::Asked(_) => device.targets.plug(&node),
    }
}

fn mapped_nodes(device: &Device) -> impl Iterator<Item = &str> {
    let names = match &device.targets {
        Targets::Static(names) | Targets::Any(names) | Targets::Asked(names) => names,
        Targets::Listed(_) => &device.aliases,
    };
    names.keys().map(|name| name.as_str())
}

/// Appends `entry` to each `pcmk_host_map` of the device, creating the parameter if there is none.
fn add_host_map_entry(config: &mut Config, device: &Device, entry: &str) {
    let Some(primitive) = primitives_mut(config).find(|one| one.id == device.id.0) else { return };
    let pairs = primitive.parameters.iter_mut().flat_map(|set| &mut set.pairs);
    let maps = pairs.filter(|pair| pair.name.as_deref() == Some(HOST_MAP_PARAM));
    let maps: Vec<&mut Text> = maps.filter_map(|pair| pair.value.as_mut()).collect();
    if !maps.is_empty() {
        return maps.into_iter().for_each(|map| *map = format!("{map};{entry}").into());
    }
    if primitive.parameters.is_empty() {
        let id = Some(format!("{}-instance_attributes", primitive.id).into());
        primitive.parameters.push(NvSet { id, ..NvSet::default() });
    }
    // Keep `pcmk_host_check=dynamic-list`: a host map alone would restrict the device to the mapped hosts.
    let needs_dynamic_list = matches!(device.targets, Targets::Listed(_))
        && primitive.parameters.iter().all(|set| set.get(HOST_CHECK_PARAM).is_none());
    let Some(set) = primitive.parameters.first_mut() else { return };
    for (name, value) in [(HOST_MAP_PARAM, entry)]
        .into_iter()
        .chain(needs_dynamic_list.then_some((HOST_CHECK_PARAM, "dynamic-list")))
    {
        let id = Some(format!("{}-{name}", set.id.as_ref().unwrap_or(&primitive.id)).into());
        set.pairs.push(NvPair {
            id,
            name: Some(name.into()),
            value: Some(value.into()),
            id_ref: None,
        });
    }
}

/// Sets a Redfish device's `nodename` to the old node name. Otherwise the new host map entry would require a Redfish
/// system of that name: only a plug equal to `nodename` need not match a system.
fn pin_redfish_nodename(config: &mut Config, device: &Device, old: &str) {
    if device.agent != redfish::NAME || device.params.iter().any(|(name, _)| name == NODE_NAME) {
        return;
    }
    let primitive = primitives_mut(config).find(|one| one.id == device.id.0);
    let Some(set) = primitive.and_then(|primitive| primitive.parameters.first_mut()) else {
        return;
    };
    let id = Some(format!("{}-{NODE_NAME}", set.id.as_ref().unwrap_or(&device.id.0)).into());
    set.pairs.push(NvPair {
        id,
        name: Some(NODE_NAME.into()),
        value: Some(old.into()),
        id_ref: None,
    });
}

const HOST_CHECK_PARAM: &str = "pcmk_host_check";

#[cfg(test)]
mod tests {
    use super::*;

    fn attribute_sets_xml(owner: &str, sets: &[&str]) -> String {
        let set = |(number, pairs): (usize, &&str)| {
            let pairs = pairs.split('|').filter_map(|pair| pair.split_once('=')).map(|(name, value)| {
                format!(r#"<nvpair id="{owner}{number}{name}" name="pcmk_host_{name}" value="{value}"/>"#)
            });
            format!(
                r#"<instance_attributes id="{owner}{number}">{}</instance_attributes>"#,
                pairs.collect::<String>()
            )
        };
        sets.iter().enumerate().map(set).collect()
    }

    /// The plugs of m1, n2 and n11 after n1 has become m1; none if that is refused.
    fn plugs_after_rename(template: &[&str], primitive: &[&str]) -> Option<String> {
        let document = format!(
            r#"<cib><configuration><resources><template id="t" class="stonith" type="fence_x">{}</template>
            <primitive id="f" template="t">{}</primitive></resources></configuration></cib>"#,
            attribute_sets_xml("t", template),
            attribute_sets_xml("f", primitive)
        );
        let before = rota_cib::xml::read(document.as_bytes()).expect("a CIB").config;
        let mut after = before.clone();
        super::super::references::rename_references(&mut after, "n1", "m1");
        preserve_plugs(&before, &mut after, "n1", "m1").ok()?;
        let device = &resolve_fence_devices(&after, "m1")["f"];
        Some(
            ["m1", "n2", "n11"]
                .map(|node| plug_for_node(device, node).unwrap_or("-".into()))
                .join(" "),
        )
    }

    #[test]
    fn a_redfish_device_does_not_need_a_system_of_the_old_name() {
        let document = format!(
            r#"<cib><configuration><resources><primitive id="f" class="stonith" type="fence_rota_redfish">{}
            </primitive></resources></configuration></cib>"#,
            attribute_sets_xml("f", &["list=n1"])
        );
        let before = rota_cib::xml::read(document.as_bytes()).expect("a CIB").config;
        let mut after = before.clone();
        super::super::references::rename_references(&mut after, "n1", "m1");
        preserve_plugs(&before, &mut after, "n1", "m1").expect("renamed");
        assert_eq!(
            resolve_fence_devices(&after, "m1")["f"].params,
            [(NODE_NAME.into(), "n1".into())]
        );
        assert!(super::super::references::remaining_references(&after, "n1", "m1").is_empty());
    }

    #[test]
    fn every_node_keeps_its_fence_plug_after_a_rename() {
        let cases: [(&[&str], &[&str], &str); 11] = [
            (&[], &["map=N1:4"], "4 - -"),
            (&[], &["list=N1"], "n1 - -"),
            (&[], &["map=n11:n1;n1:2,3 n2:x"], "2,3 x n1"),
            (&[], &["list=n11,n1 n2"], "n1 n2 n11"),
            (&[], &["list=n1|map=n2:2"], "n1 2 -"),
            (&[], &["list=n2"], "- n2 -"),
            (&[], &["list=n1 n2", "map=n1:1;n2:2"], "1 2 -"),
            (&[], &["check=none|map=n2:2"], "n1 2 n11"),
            (&[], &["check=dynamic-list|map=n2:2"], "n1 2 n11"),
            (&[], &[], "n1 n2 n11"),
            (&["map=n1:1;n2:2"], &[], "1 2 -"),
        ];
        for (template, primitive, wanted) in cases {
            assert_eq!(
                plugs_after_rename(template, primitive).as_deref(),
                Some(wanted),
                "{template:?} {primitive:?}"
            );
        }
    }

    #[test]
    fn rename_that_changes_another_nodes_plug_is_refused() {
        assert_eq!(
            plugs_after_rename(&["map=n2:2"], &["list=n1 n2"]),
            None,
            "a new map hides the template's"
        );
    }
}
