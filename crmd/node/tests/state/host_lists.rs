//! A host list belongs to the device definition that produced it.

use rota_cib::change::{Change, Configure, diff};
use rota_cib::xml;
use rota_node::entry::Entry;
use rota_node::level;

use super::fixture::TestCluster;
use super::power_state::stop_result;

/// Replaces the cluster's resources.
fn configure(log: &mut TestCluster, resources: &str) {
    let text = format!(
        "<cib><configuration><crm_config/><nodes/><resources>{resources}</resources><constraints/>\
         </configuration><status/></cib>"
    );
    let wanted = xml::read(text.as_bytes()).expect("a good document").config;
    let mut config = log.state.cib.config.clone();
    config.resources = wanted.resources;
    let edits = diff(&log.state.cib.config, &config);
    log.propose(Entry::Change(Change::Configure(Configure { edits, ..Configure::default() })));
}

fn pdu_xml(ip: &str, meta: &str) -> String {
    format!(
        r#"<primitive id="pdu" class="stonith" type="fence_x"><instance_attributes id="i">
           <nvpair id="i-ip" name="ip" value="{ip}"/></instance_attributes>{meta}</primitive>"#
    )
}

/// A cluster at this level, with a PDU that has listed n2.
fn with_host_list(level: u32) -> TestCluster {
    let mut log = TestCluster::new();
    log.announce_level(level);
    configure(&mut log, &pdu_xml("10.0.0.1", ""));
    let Entry::Result(mut result) = stop_result("n1", 0, 1) else { panic!("a result") };
    result.resource = "pdu".into();
    result.listed = Some([("n2".into(), "2".into())].into());
    log.propose(Entry::Result(result));
    assert!(log.state.listed.contains_key("pdu"));
    log
}

#[test]
fn the_host_list_of_a_changed_device_is_discarded() {
    let meta = r#"<meta_attributes id="m"><nvpair id="m1" name="priority" value="1"/>
                  </meta_attributes>"#;
    for (resources, stays) in [
        (pdu_xml("10.0.0.1", meta), true),
        (pdu_xml("10.0.0.2", ""), false),
        (String::new(), false),
    ] {
        let mut log = with_host_list(level::LATEST);
        configure(&mut log, &resources);
        assert_eq!(log.state.listed.contains_key("pdu"), stays, "{resources}");
    }
}

#[test]
fn host_lists_are_kept_at_older_feature_levels() {
    let mut log = with_host_list(level::KEY_ROTATION);
    configure(&mut log, "");
    assert!(log.state.listed.contains_key("pdu"));
}
