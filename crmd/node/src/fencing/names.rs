//! Which nodes the names in the fencing configuration refer to.

use std::collections::BTreeMap;

use rota_cib::Config;
use rota_cib::fencing::LevelTarget;
use rota_cib::zone::Zone;
use rota_fencing::Targets;
use rota_ids::{NodeName, Text, WallTime};

use crate::state::ClusterState;

pub(super) fn of_config(config: &Config) -> Vec<&str> {
    sorted(config.nodes.iter().map(|node| node.uname.as_str()))
}

pub(super) fn of_cluster(state: &ClusterState) -> Vec<&str> {
    sorted(state.hosts().map(|member| member.name.as_str()))
}

fn sorted<'a>(names: impl Iterator<Item = &'a str>) -> Vec<&'a str> {
    let mut names: Vec<&str> = names.collect();
    names.sort_unstable();
    names
}

pub(super) fn means(written: &str, nodes: &[&str], node: &str) -> bool {
    written.eq_ignore_ascii_case(node)
        && NodeName::resolve(written, nodes.iter().copied()) == Some(node)
}

pub(super) fn is_target(config: &Config, nodes: &[&str], target: &LevelTarget, node: &str) -> bool {
    match target {
        LevelTarget::Node(name) => means(name, nodes, node),
        LevelTarget::Pattern(pattern) => rota_cib::pattern::is_found(pattern, node),
        LevelTarget::Attribute(name, value) => {
            let entry = config.nodes.iter().find(|entry| entry.uname == node);
            entry.and_then(|entry| entry.attributes.iter().find_map(|set| set.get(name)))
                == Some(value)
        }
    }
}

/// The hosts that a device lists, and each node under its own spelling if the match is unambiguous both ways.
pub(super) fn with_node_spellings(
    listed: &BTreeMap<NodeName, Text>,
    nodes: &[&str],
) -> BTreeMap<NodeName, Text> {
    let matched = nodes.iter().filter_map(|node| {
        let host = NodeName::resolve(node, listed.keys().map(NodeName::as_str))?;
        let plug = listed.get(&NodeName::from(host)).filter(|_| means(host, nodes, node))?;
        Some((NodeName::from(*node), plug.clone()))
    });
    listed.clone().into_iter().chain(matched).collect()
}

/// Warnings for fencing levels and host lists that match no node. None for a configuration without nodes.
pub fn unmatched(config: &Config, now: WallTime, zone: &Zone) -> Vec<String> {
    let (nodes, mut warnings) = (of_config(config), Vec::new());
    if nodes.is_empty() {
        return warnings;
    }
    for level in &config.fencing_topology {
        if !nodes.iter().any(|node| is_target(config, &nodes, &level.target, node)) {
            let target = match &level.target {
                LevelTarget::Node(name) | LevelTarget::Pattern(name) => name.to_string(),
                LevelTarget::Attribute(name, value) => format!("{name}={value}"),
            };
            warnings.push(format!(
                "fencing level {} is ignored: its target '{target}' matches no node. Correct or remove it \
                 ('rota stonith level')",
                level.id
            ));
        }
    }
    for device in super::configured::of(config, now, zone) {
        let Targets::Static(hosts) = &device.targets else { continue };
        let hosts: Vec<&str> = hosts.keys().map(NodeName::as_str).collect();
        if !hosts.iter().any(|host| nodes.binary_search(host).is_ok()) {
            warnings.push(format!(
                "fence device {} is never used: its host list '{}' matches no node. Correct pcmk_host_list or \
                 pcmk_host_map, or delete the device",
                device.id,
                hosts.join(" ")
            ));
        }
    }
    warnings
}

#[cfg(test)]
mod tests {
    use rota_ids::NodeId;

    use super::super::configured::{devices, topology};
    use super::*;
    use crate::protocol::entry::Member;

    const CIB: &str = r#"<cib><configuration><crm_config/><nodes/><resources>
        <primitive id="list" class="stonith" type="fence_x"><instance_attributes id="a">
          <nvpair id="a1" name="pcmk_host_list" value="N3"/></instance_attributes></primitive>
        <primitive id="map" class="stonith" type="fence_x"><instance_attributes id="b">
          <nvpair id="b1" name="pcmk_host_map" value="N3:N3"/></instance_attributes></primitive>
        <primitive id="dynamic" class="stonith" type="fence_x"/>
        </resources><constraints/><fencing-topology>
          <fencing-level id="l1" target="N3" index="1" devices="list,map"/>
          <fencing-level id="l2" target="n3" index="2" devices="dynamic"/>
        </fencing-topology></configuration><status/></cib>"#;

    /// The plugs of n3 and the sizes of its levels, in a cluster of these nodes.
    fn of_n3(nodes: &[&str]) -> (Vec<Text>, Vec<usize>) {
        let mut state = ClusterState::default();
        state.cib = rota_cib::xml::read(CIB.as_bytes()).unwrap().into();
        state.listed.insert("dynamic".into(), [("N3".into(), "7".into())].into());
        for (id, name) in (1..).map(NodeId).zip(nodes) {
            state.roster.insert(id, Member { id, name: (*name).into(), links: Vec::new() });
        }
        let devices = devices(&state, WallTime(0), &Zone::default());
        let plugs = devices.iter().filter_map(|device| device.targets.plug(&"n3".into()));
        let levels = topology(&state).levels_of(&"n3".into()).unwrap();
        (plugs.collect(), levels.iter().map(Vec::len).collect())
    }

    #[test]
    fn levels_and_hosts_match_without_case_and_plugs_keep_theirs() {
        assert_eq!(of_n3(&["n3"]), (vec!["n3".into(), "N3".into(), "7".into()], vec![2, 1]));
    }

    #[test]
    fn nodes_that_differ_only_in_case_share_no_device() {
        assert_eq!(of_n3(&["n3", "N3"]), (vec![], vec![1]));
    }
}
