//! What finalizing the upgrade changes for a given configuration.

use std::collections::BTreeSet;

use rota_cib::Config;
use rota_cib::resource::AgentClass;
use rota_cib::zone::Zone;
use rota_fencing::config::nodes_relying_on_disabled_devices;
use rota_protocol::level::RELEASE_0_5;
use rota_types::WallTime;

/// One sentence for each change that an administrator may have to act on, in a cluster at `level`.
pub fn pending_changes(level: u32, config: &Config, now: WallTime, zone: &Zone) -> Vec<String> {
    if level >= RELEASE_0_5 {
        return Vec::new();
    }
    let changes = [lost_fencing(config, now, zone), guarded_units(config)].into_iter().flatten();
    changes.map(|change| format!("from feature level {RELEASE_0_5} on, {change}")).collect()
}

fn lost_fencing(config: &Config, now: WallTime, zone: &Zone) -> Option<String> {
    let nodes = nodes_relying_on_disabled_devices(config, now, zone);
    let names: Vec<&str> = nodes.iter().map(|node| node.as_str()).collect();
    (!names.is_empty()).then(|| {
        format!(
            "a fence device is not used if its group, its clone or the resource defaults disable it. That leaves no \
             fencing for {}, until you run 'rota stonith enable DEVICE'",
            names.join(", ")
        )
    })
}

fn guarded_units(config: &Config) -> Option<String> {
    let services = config.all_primitives().filter(|it| it.class == Some(AgentClass::Systemd));
    let units: BTreeSet<&str> = services.filter_map(|it| it.agent.as_deref()).collect();
    (!units.is_empty()).then(|| {
        format!(
            "only the cluster can start these units: {}. A running unit is not restarted. A boot, a dependency or \
             'systemctl start' starts one only while its resource is unmanaged",
            Vec::from_iter(units).join(", ")
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn changes(level: u32, resources: &str) -> Vec<String> {
        let text = format!(
            r#"<cib><configuration><crm_config/><nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
               <resources>{resources}</resources><constraints/></configuration><status/></cib>"#
        );
        let cib = rota_cib::xml::read(text.as_bytes()).unwrap();
        pending_changes(level, &cib.config, WallTime::default(), &rota_cib::zone::UTC)
    }

    const SERVICES: &str = r#"<primitive id="web" class="systemd" type="nginx"/>
        <clone id="all"><primitive id="api" class="systemd" type="nova-api"/></clone>
        <primitive id="other" class="ocf" provider="heartbeat" type="Dummy"/>"#;

    #[test]
    fn the_units_that_will_be_guarded_are_named_once() {
        let [notice] = &changes(RELEASE_0_5 - 1, SERVICES)[..] else { panic!("one notice") };
        assert!(notice.contains("these units: nginx, nova-api."), "{notice}");
        assert_eq!(changes(RELEASE_0_5, SERVICES), [""; 0]);
        assert_eq!(changes(RELEASE_0_5 - 1, ""), [""; 0]);
    }

    #[test]
    fn the_nodes_that_lose_their_fencing_are_named() {
        let device = |node: &str| {
            format!(
                r#"<primitive id="f-{node}" class="stonith" type="fence_dummy"><instance_attributes id="i-{node}">
                   <nvpair id="h-{node}" name="pcmk_host_list" value="{node}"/></instance_attributes></primitive>"#
            )
        };
        let resources = format!(
            r#"{}<group id="g"><meta_attributes id="m"><nvpair id="r" name="target-role" value="Stopped"/>
               </meta_attributes>{}</group>"#,
            device("n1"),
            device("n2")
        );
        let [notice] = &changes(RELEASE_0_5 - 1, &resources)[..] else { panic!("one notice") };
        assert!(notice.contains("no fencing for n2, until"), "{notice}");
    }
}
