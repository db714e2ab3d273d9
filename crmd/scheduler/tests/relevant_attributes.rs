//! `depends_on_attribute` covers every part of the configuration that can name a node attribute.

use rota_cib::{Cib, xml};
use rota_scheduler::depends_on_attribute;

/// A Cib with these parts in its sections.
fn cib(properties: &str, resources: &str, constraints: &str, rest: &str) -> Cib {
    let document = format!(
        "<cib validate-with=\"pacemaker-3.9\" admin_epoch=\"0\" epoch=\"0\" num_updates=\"0\">\
         <configuration><crm_config>{properties}</crm_config><nodes/>\
         <resources>{resources}</resources><constraints>{constraints}</constraints>{rest}\
         </configuration><status/></cib>"
    );
    xml::read(document.as_bytes()).unwrap()
}

const RACK_EXPRESSION: &str = "<expression id='e' attribute='rack' operation='eq' value='a'/>";

fn rule_xml(children: &str) -> String {
    format!("<rule id='r' score='5'>{children}</rule>")
}

fn nvset_xml(element: &str) -> String {
    let rule = rule_xml(RACK_EXPRESSION);
    format!("<{element} id='set'>{rule}<nvpair id='p' name='n' value='v'/></{element}>")
}

fn primitive_xml(children: &str) -> String {
    format!(
        "<primitive id='a' class='ocf' provider='heartbeat' type='Dummy'>{children}</primitive>"
    )
}

fn location_xml(children: &str) -> String {
    format!("<rsc_location id='l' rsc='a'>{children}</rsc_location>")
}

#[test]
fn every_configuration_reference_to_an_attribute_is_detected() {
    let plain = primitive_xml("");
    let param =
        "<expression id='e' attribute='rack' operation='eq' value='x' value-source='param'/>";
    let operation = |children: String| {
        let op = format!("<op id='o' name='monitor' interval='10s'>{children}</op>");
        primitive_xml(&format!("<operations>{op}</operations>"))
    };
    let (meta, parameters) = (nvset_xml("meta_attributes"), nvset_xml("instance_attributes"));
    let deep = rule_xml(&format!("<rule id='r2'>{RACK_EXPRESSION}</rule>"));
    let readers = [
        ("rule of a location", cib("", &plain, &location_xml(&rule_xml(RACK_EXPRESSION)), "")),
        ("rule in a rule", cib("", &plain, &location_xml(&deep), "")),
        ("value of a parameter", cib("", &plain, &location_xml(&rule_xml(param)), "")),
        (
            "score of a rule",
            cib("", &plain, &location_xml("<rule id='r' score-attribute='rack'/>"), ""),
        ),
        (
            "score by pattern",
            cib("", &plain, &location_xml("<rule id='r' score-attribute='ra%1'/>"), ""),
        ),
        (
            "attribute by pattern",
            cib("", &plain, &location_xml(&rule_xml(&RACK_EXPRESSION.replace("rack", "ra%1"))), ""),
        ),
        (
            "colocation by attribute",
            cib(
                "",
                &plain,
                "<rsc_colocation id='c' rsc='a' with-rsc='a' score='1' node-attribute='rack'/>",
                "",
            ),
        ),
        ("properties", cib(&nvset_xml("cluster_property_set"), &plain, "", "")),
        ("parameters", cib("", &primitive_xml(&parameters), "", "")),
        ("meta attributes", cib("", &primitive_xml(&meta), "", "")),
        ("needs", cib("", &primitive_xml(&nvset_xml("utilization")), "", "")),
        ("parameters of an operation", cib("", &operation(parameters.clone()), "", "")),
        ("meta of an operation", cib("", &operation(meta.clone()), "", "")),
        ("group", cib("", &format!("<group id='g'>{meta}{plain}</group>"), "", "")),
        ("clone", cib("", &format!("<clone id='g'>{meta}{plain}</clone>"), "", "")),
        (
            "template",
            cib(
                "",
                &format!("<template id='t' class='ocf' type='D'>{parameters}</template>"),
                "",
                "",
            ),
        ),
        ("defaults", cib("", &plain, "", &format!("<rsc_defaults>{meta}</rsc_defaults>"))),
        (
            "defaults of operations",
            cib("", &plain, "", &format!("<op_defaults>{meta}</op_defaults>")),
        ),
        (
            "fencing level",
            cib(
                "",
                &plain,
                "",
                "<fencing-topology><fencing-level id='f' index='1' devices='a' \
                 target-attribute='rack' target-value='x'/></fencing-topology>",
            ),
        ),
    ];
    for (reader, cib) in &readers {
        assert!(depends_on_attribute(cib, "rack"), "{reader}");
    }
    let others = readers.iter().filter(|(reader, _)| !reader.ends_with("by pattern"));
    for (reader, cib) in others {
        assert!(!depends_on_attribute(cib, "lsn_location"), "{reader} does not name it");
    }
}

#[test]
fn built_in_attributes_always_affect_scheduling() {
    let cib = cib("", "", "", "");
    for name in [
        "standby",
        "maintenance",
        "terminate",
        "shutdown",
        "#health-disk",
        "#node-unfenced",
        "master-db",
        "fail-count-db#monitor_10000",
        "last-failure-db#start_0",
        "probe_complete",
        "site-name",
        "resource-discovery-enabled",
    ] {
        assert!(depends_on_attribute(&cib, name), "{name}");
    }
    assert!(!depends_on_attribute(&cib, "lsn_location"));
}
