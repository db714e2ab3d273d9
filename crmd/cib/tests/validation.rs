//! Validation reports every problem with its location, and accepts valid configurations.

use rota_cib::validate::{Severity, validate};
use rota_cib::{Cib, Config, xml};

use crate::common;

/// Findings for resources and constraints, as text.
fn findings(resources: &str, extra_sections: &str) -> Vec<String> {
    // Without a schema the reader lets more through, so that validation has something to find.
    let document = format!(
        "<cib validate-with=\"none\"><configuration><resources>{resources}</resources>{extra_sections}\
         </configuration></cib>"
    );
    let cib = xml::read(document.as_bytes()).unwrap();
    validate(&cib.config).iter().map(|f| format!("{:?} {f}", f.severity)).collect()
}

const DUMMY_RESOURCES: &str = "<primitive id=\"web\" class=\"ocf\" provider=\"p\" type=\"Dummy\"/>\
                       <primitive id=\"db\" class=\"ocf\" provider=\"p\" type=\"Dummy\"/>";

fn constraint_findings(text: &str) -> Vec<String> {
    findings(DUMMY_RESOURCES, &format!("<constraints>{text}</constraints>"))
}

#[test]
fn dangling_reference_is_an_error_with_a_suggestion() {
    let found = constraint_findings("<rsc_location id=\"l\" rsc=\"wbe\" node=\"n1\" score=\"1\"/>");
    assert_eq!(
        found,
        ["Error 'l': refers to the resource 'wbe', which does not exist; did you mean 'web'?"]
    );
    let found = constraint_findings("<rsc_order id=\"o\" first=\"web\" then=\"nothing\"/>");
    assert_eq!(found, ["Error 'o': refers to the resource 'nothing', which does not exist"]);
    let found = constraint_findings("<rsc_colocation id=\"c\" rsc=\"web\"/>");
    assert_eq!(found, ["Error 'c': needs two resources or a resource set"]);
}

#[test]
fn ids_are_unique_and_legal() {
    let twice = format!(
        "{DUMMY_RESOURCES}<group id=\"web\"><primitive id=\"9\" class=\"lsb\" type=\"x\"/></group>"
    );
    let found = findings(&twice, "");
    assert_eq!(found.len(), 2, "{found:?}");
    assert_eq!(found[0], "Error 'web': the id is in use already, choose another one");
    assert!(found[1].starts_with("Error '9': ids begin with a letter"));
}

#[test]
fn order_cycle_is_reported() {
    let found = constraint_findings(
        "<rsc_order id=\"o1\" first=\"web\" then=\"db\"/><rsc_order id=\"o2\" first=\"db\" then=\"web\"/>",
    );
    assert_eq!(found, ["Warning 'o1': the ordering constraints form a cycle: db -> web -> db"]);
    let optional = constraint_findings(
        "<rsc_order id=\"o1\" first=\"web\" then=\"db\"/>\
         <rsc_order id=\"o2\" first=\"db\" then=\"web\" kind=\"Optional\"/>",
    );
    assert!(optional.is_empty(), "{optional:?}");
}

#[test]
fn order_against_group_order_is_reported_as_a_cycle() {
    let found = |meta: &str, orders: &[(&str, &str)]| {
        let order = |(first, then): &(&str, &str)| {
            format!("<rsc_order id=\"{first}-{then}\" first=\"{first}\" then=\"{then}\"/>")
        };
        let orders = String::from_iter(orders.iter().map(order));
        let other = "<primitive id=\"x\" class=\"ocf\" provider=\"p\" type=\"Dummy\"/>";
        let resources = format!("<group id=\"g\">{meta}{DUMMY_RESOURCES}</group>{other}");
        findings(&resources, &format!("<constraints>{orders}</constraints>")).join("\n")
    };
    let cycle = "the ordering constraints form a cycle";
    assert_eq!(found("", &[("db", "web")]), format!("Warning 'db-web': {cycle}: db -> web -> db"));
    assert_eq!(
        found("", &[("g", "x"), ("x", "web")]),
        format!("Warning 'x-web': {cycle}: db -> x -> web -> db")
    );
    assert_eq!(found("", &[("web", "db"), ("web", "x"), ("x", "db")]), "");
    let unordered = "<meta_attributes id=\"m\"><nvpair id=\"n\" name=\"ordered\" value=\"false\"/>\
                     </meta_attributes>";
    assert_eq!(found(unordered, &[("db", "web")]), "");
}

#[test]
fn unknown_options_and_invalid_values_are_reported() {
    let found = findings(
        "<primitive id=\"web\" class=\"ocf\" provider=\"p\" type=\"Dummy\">\
         <meta_attributes id=\"m\"><nvpair id=\"m1\" name=\"migration-treshold\" value=\"3\"/>\
         <nvpair id=\"m2\" name=\"is-managed\" value=\"perhaps\"/></meta_attributes>\
         <operations><op id=\"o1\" name=\"monitor\" interval=\"10s\" timeout=\"soon\"/>\
         <op id=\"o2\" name=\"monitor\" interval=\"10\"/></operations></primitive>",
        "",
    );
    assert_eq!(
        found,
        [
            "Warning 'web': unknown option 'migration-treshold'; did you mean 'migration-threshold'?",
            "Warning 'web': 'perhaps' is not a valid value for 'is-managed', give 'true' or 'false'",
            "Warning 'o1': 'soon' is not a valid value for 'timeout', give a duration such as 30s, \
             5min or PT1H",
            "Warning 'o2': two 'monitor' operations have the same interval, and neither is executed (see 'o1')",
        ]
    );
}

#[test]
fn invalid_name_pattern_is_a_validation_error() {
    let found = constraint_findings(
        "<rsc_location id=\"l\" rsc-pattern=\"!^(w\" node=\"n1\" score=\"-1\"/>",
    );
    assert_eq!(
        found,
        [
            "Error 'l': '^(w' is not a valid value for 'rsc-pattern', give an extended regular expression \
          (a bracket or parenthesis is not closed in the regular expression)"
        ]
    );
}

#[test]
fn fencing_level_must_reference_fence_devices() {
    let level = |devices: &str| {
        let topology = format!(
            "<fencing-topology><fencing-level id=\"f\" target=\"n1\" index=\"1\" devices=\"{devices}\"/>\
             </fencing-topology>"
        );
        findings(DUMMY_RESOURCES, &topology)
    };
    assert_eq!(
        level("web"),
        ["Error 'f': the device of a fencing level is not a fence device (see 'web')"]
    );
    assert_eq!(
        level("ipmi"),
        ["Warning 'f': refers to the fence device 'ipmi', which does not exist"]
    );
}

/// Migration stops Corosync, which freezes file systems that use DLM.
#[test]
fn agents_that_need_corosync_are_reported() {
    let found = findings(
        "<clone id=\"dlm-clone\"><primitive id=\"dlm\" class=\"ocf\" provider=\"pacemaker\" \
         type=\"controld\"/></clone><primitive id=\"disk\" class=\"stonith\" type=\"fence_sbd\"/>",
        "",
    );
    assert_eq!(found.len(), 2, "{found:?}");
    assert!(found[0].starts_with("Warning 'dlm': needs Corosync itself"), "{found:?}");
    assert!(found[1].starts_with("Warning 'disk': needs the sbd daemon on each host"), "{found:?}");
}

#[test]
fn unknown_agent_class_is_reported() {
    let found = findings("<primitive id=\"a\" class=\"sytemd\" type=\"x\"/>", "");
    let reported = "Warning 'a': 'sytemd' is not a valid value for 'class', give ocf, systemd, lsb, service or stonith";
    assert_eq!(found, [reported]);
}

#[test]
fn documents_that_pacemaker_accepts_have_no_errors() {
    let documents = common::corpus_documents().into_iter().chain(common::external_documents());
    for path in documents {
        let cib = xml::read(&std::fs::read(&path).unwrap()).unwrap();
        let mut found = validate(&cib.config);
        found.retain(|finding| finding.severity == Severity::Error);
        assert!(found.is_empty(), "{}: {found:?}", path.display());
    }
}

/// Configurations with one unsupported feature each, and the id of the offending element.
fn unsupported_configs() -> [(&'static str, String); 5] {
    let configuration = |properties: &str, resources: &str, rest: &str| {
        format!(
            "<cib validate-with=\"pacemaker-3.9\" admin_epoch=\"0\" epoch=\"0\" num_updates=\"0\">\
             <configuration><crm_config>{properties}</crm_config><nodes/>\
             <resources>{resources}</resources><constraints/>{rest}</configuration><status/></cib>"
        )
    };
    let remote = "<primitive id='r1' class='ocf' provider='pacemaker' type='remote'>\
                  <instance_attributes id='i'><nvpair id='n' name='fence_when_lost' value='storage'/>\
                  </instance_attributes></primitive>";
    let template = "<template id='t' class='ocf' provider='pacemaker' type='remote'/>";
    let guest = "<primitive id='vm' class='ocf' provider='heartbeat' type='VirtualDomain'>\
                 <meta_attributes id='m'><nvpair id='n' name='remote-node' value='vm'/>\
                 </meta_attributes></primitive>";
    let bundle = "<bundle id='b'><docker image='i'/>\
                  <primitive id='in' class='ocf' provider='pacemaker' type='remote'/></bundle>";
    let long = format!(
        "<primitive id='big' class='ocf' provider='heartbeat' type='Dummy'>\
         <instance_attributes id='m'><nvpair id='n' name='state' value='{}'/>\
         </instance_attributes></primitive>",
        "x".repeat(128 * 1024)
    );
    [
        ("r1", configuration("", remote, "")),
        ("t", configuration("", template, "")),
        ("vm", configuration("", guest, "")),
        ("in", configuration("", bundle, "")),
        ("big", configuration("", &long, "")),
    ]
}

#[test]
fn unsupported_features_are_refused_when_new_and_reported_when_existing() {
    use rota_cib::change::{Change, ChangeError, Configure, ReplaceConfig, apply_live, diff};
    for (id, document) in unsupported_configs() {
        let unsupported = xml::read(document.as_bytes()).unwrap();
        let reported = validate(&unsupported.config);
        assert_eq!(reported.len(), 1, "{id}: {reported:?}");
        assert_eq!(reported[0].id, id);
        let config = Box::new(unsupported.config.clone());
        let replace = ReplaceConfig { config, force: true, ..ReplaceConfig::default() };
        let edits = diff(&Config::default(), &unsupported.config);
        let configure = Configure { edits, force: true, ..Configure::default() };
        for change in [Change::ReplaceConfig(replace), Change::Configure(configure)] {
            let mut cib = Cib::default();
            let refused = apply_live(&mut cib, &change, rota_types::WallTime(0));
            assert!(matches!(refused, Err(ChangeError::Unsupported(_))), "{id}: {refused:?}");
            assert_eq!(cib, Cib::default());
        }
        // An existing unsupported feature does not block unrelated changes.
        let mut cib = unsupported;
        let mut other = cib.config.clone();
        other.tags.push(rota_cib::tag::Tag { id: "z".into(), references: Vec::new() });
        let config = Box::new(other.clone());
        let replace = ReplaceConfig { config, force: true, ..ReplaceConfig::default() };
        apply_live(&mut cib, &Change::ReplaceConfig(replace), rota_types::WallTime(0)).unwrap();
        assert_eq!(cib.config, other);
    }
}
