//! A host list belongs to the device definition that produced it.
use rota_engine::entry::Entry;

use super::fixture::TestCluster;
use crate::operations::operation;

fn pdu_xml(ip: &str, meta: &str) -> String {
    format!(
        r#"<primitive id="pdu" class="stonith" type="fence_x"><instance_attributes id="i">
           <nvpair id="i-ip" name="ip" value="{ip}"/></instance_attributes>{meta}</primitive>"#
    )
}

/// A cluster with a PDU that has listed n2.
fn with_host_list() -> TestCluster {
    let mut log = TestCluster::new();
    log.configure_resources(&pdu_xml("10.0.0.1", ""));
    let mut report = log.request("n1", &operation("pdu", "start", 0, 0), 0);
    report.result.as_mut().unwrap().listed = Some([("n2".into(), "2".into())].into());
    log.propose(Entry::Report(Box::new(report)));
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
        let mut log = with_host_list();
        log.configure_resources(&resources);
        assert_eq!(log.state.listed.contains_key("pdu"), stays, "{resources}");
    }
}
