//! Keeps a renamed node on its fence device plugs. Without a host map the plug is the old name, and the device may not
//! know the new one, or use it for another machine.
//!
//! Parameters can be overridden, referenced and inherited from templates, so devices are resolved as the daemon
//! resolves them, before and after the rename.

use std::collections::BTreeMap;

use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::{Config, Text};
use rota_fencing::several::NODE_NAME;
use rota_fencing::{Device, Targets};
use rota_fencing_devices::redfish;
use rota_ids::NodeName;

use super::mentions::{MAP, primitives};
use crate::error::Error;

/// Edits `after` so that `new` has the plugs of `old`, and all other nodes keep theirs.
///
/// # Errors
/// When that cannot be done.
pub(super) fn keep(before: &Config, after: &mut Config, old: &str, new: &str) -> Result<(), Error> {
    let (then, now) = (devices(before, old), devices(after, new));
    for (id, device) in &then {
        let is_same = |now: &Device| plug(now, new) == plug(device, old);
        if let Some(plug) = plug(device, old).filter(|_| !now.get(id).is_some_and(is_same)) {
            add(after, device, &format!("{new}:{plug}"));
            keep_implicit(after, device, old);
        }
    }
    let now = devices(after, new);
    let is_kept = |then: &Device, now: &Device| {
        let mut others = named(then).chain(named(now)).filter(|name| ![old, new].contains(name));
        std::mem::discriminant(&then.targets) == std::mem::discriminant(&now.targets)
            && plug(now, new) == plug(then, old)
            && others.all(|name| plug(now, name) == plug(then, name))
    };
    match then.iter().find(|(id, then)| !now.get(*id).is_some_and(|now| is_kept(then, now))) {
        Some((id, _)) => Err(Error::Refused(format!(
            "cannot rename the node: the fence device {id} selects the plug by node name, so it would switch a \
             different plug afterwards. Nothing was changed; first set {MAP} on that device to map node {old} to \
             its plug"
        ))),
        None => Ok(()),
    }
}

/// All devices, disabled ones included, in a cluster that has `node`.
fn devices(config: &Config, node: &str) -> BTreeMap<Text, Device> {
    let mut config = config.clone();
    config.nodes.push(rota_cib::node::Node { uname: node.into(), ..Default::default() });
    primitives(&mut config).for_each(|primitive| primitive.meta.clear());
    let all = rota_fencing::config::devices(
        &config,
        crate::host::clock::now(),
        &rota_settings::system_zone(),
    );
    all.into_iter().map(|device| (device.id.0.clone(), device)).collect()
}

/// The plug name that the device would be given for a node.
fn plug(device: &Device, node: &str) -> Option<Text> {
    let node = NodeName::from(node);
    match device.targets {
        Targets::Listed(_) => Some(device.aliases.get(&node).unwrap_or(&node.0).clone()),
        Targets::Static(_) | Targets::Any(_) | Targets::Asked(_) => device.targets.plug(&node),
    }
}

fn named(device: &Device) -> impl Iterator<Item = &str> {
    let names = match &device.targets {
        Targets::Static(names) | Targets::Any(names) | Targets::Asked(names) => names,
        Targets::Listed(_) => &device.aliases,
    };
    names.keys().map(|name| name.as_str())
}

/// Adds an entry to all maps of a device, or gives it one.
fn add(config: &mut Config, device: &Device, entry: &str) {
    let Some(own) = primitives(config).find(|one| one.id == device.id.0) else { return };
    let pairs = own.parameters.iter_mut().flat_map(|set| &mut set.pairs);
    let maps = pairs.filter(|pair| pair.name.as_deref() == Some(MAP));
    let maps: Vec<&mut Text> = maps.filter_map(|pair| pair.value.as_mut()).collect();
    if !maps.is_empty() {
        return maps.into_iter().for_each(|map| *map = format!("{map};{entry}").into());
    }
    if own.parameters.is_empty() {
        let id = Some(format!("{}-instance_attributes", own.id).into());
        own.parameters.push(NvSet { id, ..NvSet::default() });
    }
    // A map alone would restrict the device to the mapped hosts.
    let asks = matches!(device.targets, Targets::Listed(_))
        && own.parameters.iter().all(|set| set.get(CHECK).is_none());
    let Some(set) = own.parameters.first_mut() else { return };
    for (name, value) in [(MAP, entry)].into_iter().chain(asks.then_some((CHECK, "dynamic-list"))) {
        let id = Some(format!("{}-{name}", set.id.as_ref().unwrap_or(&own.id)).into());
        set.pairs.push(NvPair {
            id,
            name: Some(name.into()),
            value: Some(value.into()),
            id_ref: None,
        });
    }
}

/// A Redfish plug must name a system unless it equals `nodename`. The old name was only a default, and must not
/// become binding through the map.
fn keep_implicit(config: &mut Config, device: &Device, old: &str) {
    if device.agent != redfish::NAME || device.params.iter().any(|(name, _)| name == NODE_NAME) {
        return;
    }
    let own = primitives(config).find(|one| one.id == device.id.0);
    let Some(set) = own.and_then(|own| own.parameters.first_mut()) else { return };
    let id = Some(format!("{}-{NODE_NAME}", set.id.as_ref().unwrap_or(&device.id.0)).into());
    set.pairs.push(NvPair {
        id,
        name: Some(NODE_NAME.into()),
        value: Some(old.into()),
        id_ref: None,
    });
}

const CHECK: &str = "pcmk_host_check";

#[cfg(test)]
mod tests {
    use super::*;

    fn sets(of: &str, sets: &[&str]) -> String {
        let set = |(number, pairs): (usize, &&str)| {
            let pairs = pairs.split('|').filter_map(|pair| pair.split_once('=')).map(|(name, value)| {
                format!(r#"<nvpair id="{of}{number}{name}" name="pcmk_host_{name}" value="{value}"/>"#)
            });
            format!(
                r#"<instance_attributes id="{of}{number}">{}</instance_attributes>"#,
                pairs.collect::<String>()
            )
        };
        sets.iter().enumerate().map(set).collect()
    }

    /// The plugs of m1, n2 and n11 after n1 has become m1; none if that is refused.
    fn plugs(template: &[&str], own: &[&str]) -> Option<String> {
        let document = format!(
            r#"<cib><configuration><resources><template id="t" class="stonith" type="fence_x">{}</template>
            <primitive id="f" template="t">{}</primitive></resources></configuration></cib>"#,
            sets("t", template),
            sets("f", own)
        );
        let before = rota_cib::xml::read(document.as_bytes()).expect("a CIB").config;
        let mut after = before.clone();
        super::super::mentions::rename(&mut after, "n1", "m1");
        keep(&before, &mut after, "n1", "m1").ok()?;
        let device = &devices(&after, "m1")["f"];
        Some(["m1", "n2", "n11"].map(|node| plug(device, node).unwrap_or("-".into())).join(" "))
    }

    #[test]
    fn a_redfish_device_does_not_need_a_system_of_the_old_name() {
        let document = format!(
            r#"<cib><configuration><resources><primitive id="f" class="stonith" type="fence_rota_redfish">{}
            </primitive></resources></configuration></cib>"#,
            sets("f", &["list=n1"])
        );
        let before = rota_cib::xml::read(document.as_bytes()).expect("a CIB").config;
        let mut after = before.clone();
        super::super::mentions::rename(&mut after, "n1", "m1");
        keep(&before, &mut after, "n1", "m1").expect("renamed");
        assert_eq!(devices(&after, "m1")["f"].params, [(NODE_NAME.into(), "n1".into())]);
        assert!(super::super::mentions::left(&after, "n1", "m1").is_empty());
    }

    #[test]
    fn every_node_keeps_its_plug() {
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
        for (template, own, wanted) in cases {
            assert_eq!(plugs(template, own).as_deref(), Some(wanted), "{template:?} {own:?}");
        }
    }

    #[test]
    fn rename_that_changes_another_nodes_plug_is_refused() {
        assert_eq!(plugs(&["map=n2:2"], &["list=n1 n2"]), None, "a new map hides the template's");
    }
}
