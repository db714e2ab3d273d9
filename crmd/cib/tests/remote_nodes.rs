//! Settings of remote nodes that a live cluster refuses.

use rota_cib::validate::unsupported::unsupported_features;

fn refusal_messages(properties: &str, resources: &str) -> Vec<String> {
    let xml = format!(
        "<cib><configuration><crm_config><cluster_property_set id='o'>{properties}</cluster_property_set>\
         </crm_config><nodes/><resources>{resources}</resources><constraints/></configuration></cib>"
    );
    let config = rota_cib::xml::read(xml.as_bytes()).unwrap().config;
    unsupported_features(&config).iter().map(|finding| finding.problem.to_string()).collect()
}

#[test]
fn out_of_range_remote_node_properties_are_refused() {
    for (name, valid, invalid) in [
        ("remote-timeout", "3s", "0"),
        ("remote-fencing-rate", "0", "-1"),
        ("remote-max-lost", "100%", "150%"),
    ] {
        let with = |value| {
            refusal_messages(&format!("<nvpair id='p' name='{name}' value='{value}'/>"), "")
        };
        assert_eq!((with(valid).len(), with(invalid).len()), (0, 1), "{name}");
    }
}

#[test]
fn two_hosts_cannot_share_an_address_and_port() {
    let host = |name: &str, port: u16| {
        format!(
            "<primitive id='{name}' class='ocf' provider='pacemaker' type='remote'><instance_attributes id='{name}-i'>\
             <nvpair id='{name}-s' name='server' value='10.0.0.1'/><nvpair id='{name}-p' name='port' value='{port}'/>\
             </instance_attributes></primitive>"
        )
    };
    assert!(refusal_messages("", &(host("r1", 3121) + &host("r2", 3122))).is_empty());
    let found = refusal_messages("", &(host("r1", 3121) + &host("r2", 3121)));
    assert!(found[0].contains("10.0.0.1 with node r1"), "{found:?}");
}
