//! Matches the host names in the fencing configuration to cluster nodes.

use std::collections::BTreeMap;

use rota_fencing::config::refers_to;
use rota_types::{NodeName, Text};

use crate::state::ClusterState;

pub(super) fn sorted_node_names(state: &ClusterState) -> Vec<&str> {
    let mut names: Vec<&str> = state.fenceable_hosts().map(|member| member.name.as_str()).collect();
    names.sort_unstable();
    names
}

/// Adds each node's own spelling to a fence device's host list, if node and listed host match one-to-one.
pub(super) fn with_node_spellings(
    listed_hosts: &BTreeMap<NodeName, Text>,
    nodes: &[&str],
) -> BTreeMap<NodeName, Text> {
    let matched = nodes.iter().filter_map(|node| {
        let host = NodeName::resolve(node, listed_hosts.keys().map(NodeName::as_str))?;
        let plug =
            listed_hosts.get(&NodeName::from(host)).filter(|_| refers_to(host, nodes, node))?;
        Some((NodeName::from(*node), plug.clone()))
    });
    listed_hosts.clone().into_iter().chain(matched).collect()
}

#[cfg(test)]
mod tests {
    use rota_cib::zone::Zone;
    use rota_types::{NodeId, WallTime};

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
    fn n3_plugs_and_levels(nodes: &[&str]) -> (Vec<Text>, Vec<usize>) {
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
    fn fencing_targets_match_case_insensitively_and_plug_case_is_preserved() {
        assert_eq!(
            n3_plugs_and_levels(&["n3"]),
            (vec!["n3".into(), "N3".into(), "7".into()], vec![2, 1])
        );
    }

    #[test]
    fn nodes_that_differ_only_in_case_share_no_device() {
        assert_eq!(n3_plugs_and_levels(&["n3", "N3"]), (vec![], vec![1]));
    }
}
