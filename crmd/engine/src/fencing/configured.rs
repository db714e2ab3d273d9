//! Reads fence devices, their topology and their executors from the CIB.

use std::collections::BTreeSet;

use rota_cib::constraint::Constraint;
use rota_cib::fencing::LevelTarget;
use rota_cib::zone::Zone;
use rota_cib::{Cib, Score};
use rota_execution::transition::FenceAction;
use rota_fencing::config::{RoleScope, devices_for_nodes, is_target, refers_to};
use rota_fencing::{Device, DeviceId, Executor, ExtendedBackoff, FenceGoal, Topology};
use rota_types::{NodeName, WallTime};

use super::node_names;
use crate::protocol::level::RELEASE_0_5;
use crate::state::ClusterState;

/// The cluster's devices with their dynamic host lists. Devices that fence several nodes are marked.
pub fn devices(state: &ClusterState, now: WallTime, zone: &Zone) -> Vec<Device> {
    let nodes = node_names::sorted_node_names(state);
    let scope =
        if state.feature_level >= RELEASE_0_5 { RoleScope::Inherited } else { RoleScope::Device };
    let mut devices = devices_for_nodes(&state.cib.config, &nodes, scope, now, zone);
    for device in &mut devices {
        if let Some(hosts) = state.listed.get(&device.id.0) {
            device.set_listed_hosts(&node_names::with_node_spellings(hosts, &nodes));
        }
        device.mark_multi_host(state.fenceable_hosts().map(|member| &member.name));
    }
    devices
}

/// The fencing topology, resolved for the current nodes.
///
/// Levels of different targets are not merged: those for the node's name apply, else those of the first matching
/// pattern or attribute.
pub fn topology(state: &ClusterState) -> Topology {
    let mut topology = Topology::new();
    let (config, nodes) = (&state.cib.config, node_names::sorted_node_names(state));
    for member in state.fenceable_hosts().filter(|_| !config.fencing_topology.is_empty()) {
        let levels = config.fencing_topology.iter();
        let levels =
            levels.filter(|level| is_target(config, &nodes, &level.target, member.name.as_str()));
        let (mut chosen, others): (Vec<_>, Vec<_>) =
            levels.partition(|level| matches!(level.target, LevelTarget::Node(_)));
        if let Some(first) = others.first().filter(|_| chosen.is_empty()) {
            chosen.extend(others.iter().copied().filter(|level| level.target == first.target));
        }
        for level in chosen {
            // Validation reports levels outside the schema's range of 1 to 9.
            if let Ok(index) = u8::try_from(level.index) {
                let devices = level.devices.iter().map(|id| DeviceId(id.clone()));
                topology.add(member.name.clone(), index, devices);
            }
        }
    }
    topology
}

/// The members that may run devices, each with its verified and its banned devices.
pub fn executors(state: &ClusterState) -> Vec<Executor> {
    let nodes = node_names::sorted_node_names(state);
    let members = state.view.members.keys().filter_map(|id| state.roster.get(id));
    members
        .map(|member| Executor {
            id: member.id,
            name: member.name.clone(),
            verified: verified_devices(&state.cib, &member.name),
            barred: banned_devices(&state.cib, &nodes, &member.name),
        })
        .collect()
}

/// Devices whose last start or monitor on the node succeeded.
fn verified_devices(cib: &Cib, node: &NodeName) -> BTreeSet<DeviceId> {
    let Some(status) = cib.status.nodes.iter().find(|state| state.uname == node.0) else {
        return BTreeSet::new();
    };
    status
        .history
        .iter()
        .filter(|history| history.class.as_deref() == Some("stonith"))
        .filter(|history| {
            let last = history.operations.iter().max_by_key(|op| op.call_id);
            last.is_some_and(|op| op.rc == 0 && op.operation != "stop")
        })
        .map(|history| DeviceId(history.id.clone()))
        .collect()
}

fn banned_devices(cib: &Cib, nodes: &[&str], node: &NodeName) -> BTreeSet<DeviceId> {
    cib.config
        .constraints
        .iter()
        .filter_map(|constraint| match constraint {
            Constraint::Location(location)
                if location.score == Some(Score::NEG_INFINITY)
                    && location
                        .node
                        .as_ref()
                        .is_some_and(|name| refers_to(name, nodes, node.as_str())) =>
            {
                location.rsc.clone().map(DeviceId)
            }
            Constraint::Location(_)
            | Constraint::Colocation(_)
            | Constraint::Order(_)
            | Constraint::Ticket(_) => None,
        })
        .collect()
}

/// The fencing back-off: after how many failed attempts it begins (`stonith-max-attempts`, if set), and how long it
/// lasts (`cluster-recheck-interval`).
pub fn retry_pause(cib: &Cib, now: WallTime, zone: &Zone) -> Option<ExtendedBackoff> {
    let names = ["fencing-max-attempts", "stonith-max-attempts"];
    let after = crate::cib::property_by_aliases(cib, &names, now, zone)?.trim().parse().ok();
    let after = after.filter(|rounds| *rounds > 0)?;
    Some(ExtendedBackoff { after, lasts: rota_scheduler::recheck_interval(cib, now, zone)? })
}

/// Converts the scheduler's fence action to the fencer's.
pub const fn convert_fence_action(action: FenceAction) -> FenceGoal {
    match action {
        FenceAction::Reboot => FenceGoal::Reboot,
        FenceAction::Off => FenceGoal::Off,
        FenceAction::On => FenceGoal::On,
    }
}

/// Whether the ARP reachability check may shorten a two-node fence race.
pub fn uses_arp_check(cib: &rota_cib::Cib, now: WallTime, zone: &Zone) -> bool {
    let value = crate::cib::property_by_aliases(cib, &["fencing-arp-check"], now, zone);
    value.is_some_and(|value| rota_cib::value::parse_bool(&value) == Some(true))
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use rota_types::{NodeId, Text};

    use super::*;
    use crate::protocol::entry::Member;

    fn state_with_resources(resources: &str) -> ClusterState {
        let text = format!(
            "<cib><configuration><crm_config/><nodes/><resources>{resources}</resources>\
             <constraints/></configuration><status/></cib>"
        );
        let cib = rota_cib::xml::read(text.as_bytes()).expect("a good document");
        let mut state = ClusterState::default();
        state.cib = Arc::new(cib);
        state
    }

    fn plug_for_node(state: &ClusterState, node: &str) -> Option<Text> {
        devices(state, WallTime(0), &Zone::default())
            .iter()
            .find_map(|device| device.targets.plug(&node.into()))
    }

    #[test]
    fn a_device_merges_its_template_references_and_own_attributes() {
        let state = state_with_resources(
            r#"<template id="bmc" class="stonith" type="fence_x"><instance_attributes id="b">
                 <nvpair id="b-ip" name="ip" value="10.0.0.1"/><nvpair id="b-u" name="user" value="a"/>
               </instance_attributes></template>
               <primitive id="f1" template="bmc"><instance_attributes id="f">
                 <nvpair id="f-ip" name="ip" value="10.0.0.9"/>
                 <nvpair id="f-h" name="pcmk_host_list" value="n1"/></instance_attributes></primitive>
               <primitive id="f2" class="stonith" type="fence_x"><instance_attributes id-ref="f"/>
               </primitive>"#,
        );
        let found = devices(&state, WallTime(0), &Zone::default());
        let params = |n: usize| -> Vec<(&str, &str)> {
            found[n].params.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect()
        };
        assert_eq!(params(0), [("ip", "10.0.0.9"), ("user", "a")]);
        assert_eq!(params(1), [("ip", "10.0.0.9")]);
        assert_eq!(found[1].targets.plug(&"n1".into()), Some("n1".into()));
    }

    #[test]
    fn a_disabled_parent_disables_a_device_once_the_upgrade_is_finalized() {
        let role = |id: &str, role: &str| {
            format!(
                "<meta_attributes id='{id}-m'><nvpair id='{id}-r' name='target-role' value='{role}'/></meta_attributes>"
            )
        };
        let device = |id: &str, meta: &str| {
            format!("<primitive id='{id}' class='stonith' type='fence_x'>{meta}</primitive>")
        };
        let mut state = state_with_resources(&format!(
            "<group id='g'>{}{}{}</group><clone id='c'>{}<group id='h'>{}</group></clone>",
            role("g", "Stopped"),
            device("member", ""),
            device("enabled", &role("enabled", "Started")),
            role("c", "Stopped"),
            device("cloned", ""),
        ));
        for (level, expected) in
            [(RELEASE_0_5 - 1, "member enabled cloned"), (RELEASE_0_5, "enabled")]
        {
            state.feature_level = level;
            let found = devices(&state, WallTime(0), &Zone::default());
            assert_eq!(
                found.iter().map(|it| it.id.0.as_str()).collect::<Vec<_>>().join(" "),
                expected
            );
        }
    }

    #[test]
    fn the_cluster_timeout_is_the_default_for_devices() {
        let mut state = state_with_resources(
            r#"<primitive id="f1" class="stonith" type="fence_x"/>
               <primitive id="f2" class="stonith" type="fence_x"><instance_attributes id="f">
                 <nvpair id="f-t" name="pcmk_off_timeout" value="9s"/></instance_attributes>
                 <meta_attributes id="m"><nvpair id="m-p" name="provides" value="unfencing"/>
                 </meta_attributes></primitive>"#,
        );
        let pairs = r#"<cib><configuration><crm_config><cluster_property_set id="c">
                         <nvpair id="c-t" name="stonith-timeout" value="100s"/>
                       </cluster_property_set></crm_config></configuration><status/></cib>"#;
        let cib = rota_cib::xml::read(pairs.as_bytes()).expect("a good document");
        Arc::make_mut(&mut state.cib).config.properties = cib.config.properties;
        let found = devices(&state, WallTime(0), &Zone::default());
        let times = found.iter().map(|one| (one.timeouts.off.as_secs(), one.timeouts.on.as_secs()));
        assert_eq!(times.collect::<Vec<_>>(), [(100, 100), (9, 100)]);
        assert_eq!([found[0].unfences, found[1].unfences], [false, true]);
    }

    #[test]
    fn a_device_with_a_dynamic_list_fences_the_hosts_that_it_lists() {
        let mut state = state_with_resources(
            r#"<primitive id="f" class="stonith" type="fence_x"><instance_attributes id="f-p">
                 <nvpair id="f-c" name="pcmk_host_check" value="dynamic-list"/>
                 <nvpair id="f-m" name="pcmk_host_map" value="n2:guest-two"/></instance_attributes>
               </primitive>"#,
        );
        assert_eq!(plug_for_node(&state, "n1"), None, "nobody knows yet whom it would hit");
        let hosts =
            [("n1", "1"), ("guest-two", "2")].map(|(node, plug)| (node.into(), plug.into()));
        state.listed.insert("f".into(), hosts.into());
        assert_eq!(plug_for_node(&state, "n1"), Some("1".into()));
        assert_eq!(plug_for_node(&state, "n2"), Some("2".into()));
        assert_eq!(plug_for_node(&state, "n3"), None);
    }

    #[test]
    fn rules_use_the_local_time_zone() {
        let state = state_with_resources(
            r#"<primitive id="f" class="stonith" type="fence_x"><instance_attributes id="f-p">
                 <rule id="f-r" score="INFINITY"><date_expression id="f-d" operation="date_spec">
                   <date_spec id="f-s" hours="22-23"/></date_expression></rule>
                 <nvpair id="f-h" name="pcmk_host_list" value="n1"/></instance_attributes></primitive>"#,
        );
        let reaches = |zone| {
            let devices = devices(&state, WallTime(21 * 3_600), &zone);
            devices.iter().any(|device| device.targets.plug(&"n1".into()).is_some())
        };
        assert!(!reaches(Zone::default()));
        assert!(reaches(Zone::fixed(3_600)));
    }

    /// The PDU's level matches all nodes, but n3 is not connected to it and has its own levels.
    #[test]
    fn levels_by_name_override_patterns_and_only_the_first_pattern_applies() {
        let text = r#"<cib><configuration><crm_config/><nodes/><resources/><constraints/>
            <fencing-topology>
              <fencing-level id="a" target-pattern=".*" index="1" devices="strip"/>
              <fencing-level id="b" target-pattern="n[12]" index="2" devices="other"/>
              <fencing-level id="c" target="n3" index="1" devices="bmc"/>
              <fencing-level id="d" target="n3" index="3" devices="last"/>
              <fencing-level id="e" target-pattern=".*" index="2" devices="spare"/>
            </fencing-topology></configuration><status/></cib>"#;
        let mut state = ClusterState::default();
        state.cib = Arc::new(rota_cib::xml::read(text.as_bytes()).expect("a good document"));
        for id in [1, 3] {
            let name = NodeName::from(format!("n{id}").as_str());
            let member = Member { id: NodeId(id), name, links: Vec::new() };
            state.roster.insert(member.id, member);
        }
        let levels = |node: &str| -> Vec<Vec<String>> {
            let levels = topology(&state).levels_of(&node.into()).unwrap_or_default();
            levels.iter().map(|level| level.iter().map(ToString::to_string).collect()).collect()
        };
        assert_eq!(levels("n1"), [["strip"], ["spare"]]);
        assert_eq!(levels("n3"), [["bmc"], ["last"]]);
    }
}
