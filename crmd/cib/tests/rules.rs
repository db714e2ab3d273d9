//! Rules and sets with rules mean what "Pacemaker Explained" says; dates are checked against
//! `crm_rule` where it is installed.

use std::process::Command;
use std::time::Duration;

use rota_cib::evaluate::{AgentName, RuleContext, resolve};
use rota_cib::index::Index;
use rota_cib::{Cib, date, xml};
use rota_test_programs::skip;
use rota_types::WallTime;

/// A document with one set of properties under a rule.
fn cib_with_rule(rule_body: &str) -> String {
    format!(
        "<cib validate-with=\"pacemaker-3.9\" admin_epoch=\"0\" epoch=\"1\" num_updates=\"0\"><configuration>\
         <crm_config><cluster_property_set id=\"set\"><rule id=\"rule\">{rule_body}</rule>\
         <nvpair id=\"pair\" name=\"n\" value=\"v\"/></cluster_property_set></crm_config>\
         <nodes/><resources/><constraints/></configuration><status/></cib>"
    )
}

fn parse_cib(document: &str) -> Cib {
    xml::read(document.as_bytes()).unwrap_or_else(|e| panic!("{e}: {}: {document}", e.problem))
}

/// Whether a rule holds with these node attributes.
fn rule_holds(rule_body: &str, attributes: &[(&str, &str)]) -> bool {
    let cib = parse_cib(&cib_with_rule(rule_body));
    let index = Index::new(&cib.config);
    let lookup = |name: &str| attributes.iter().find(|(n, _)| *n == name).map(|(_, v)| *v);
    let parameter = |name: &str| (name == "limit").then_some("7");
    let context = RuleContext {
        attribute: Some(&lookup),
        parameter: Some(&parameter),
        agent: Some(AgentName { class: "ocf", provider: Some("heartbeat"), agent: "IPaddr2" }),
        operation: Some(("monitor", Duration::from_secs(10))),
        captures: &["web3", "3"],
        ..RuleContext::new(WallTime(0), &index)
    };
    cib.config.properties[0].rule.as_ref().unwrap().holds(&context)
}

fn expression_xml(operation: &str, value: &str, extra_attributes: &str) -> String {
    format!(
        "<expression id=\"e\" attribute=\"a\" operation=\"{operation}\" value=\"{value}\" {extra_attributes}/>"
    )
}

#[test]
fn ordering_is_numeric_and_equality_is_case_insensitive_by_default() {
    assert!(rule_holds(&expression_xml("lt", "10", ""), &[("a", "9")]));
    assert!(!rule_holds(&expression_xml("lt", "10", "type=\"string\""), &[("a", "9")]));
    assert!(rule_holds(&expression_xml("lt", "1.25", ""), &[("a", "1.2")]));
    assert!(rule_holds(&expression_xml("eq", "ON", ""), &[("a", "on")]));
    assert!(!rule_holds(&expression_xml("eq", "1.0", ""), &[("a", "1")]));
    assert!(rule_holds(&expression_xml("eq", "1.0", "type=\"number\""), &[("a", "1")]));
    assert!(rule_holds(&expression_xml("gt", "1.9", "type=\"version\""), &[("a", "1.10")]));
    assert!(rule_holds(&expression_xml("gte", "5", ""), &[("a", "5")]));
}

#[test]
fn missing_attribute_matches_only_ne_and_not_defined() {
    assert!(!rule_holds(&expression_xml("eq", "x", ""), &[]));
    assert!(rule_holds(&expression_xml("ne", "x", ""), &[]));
    assert!(!rule_holds(&expression_xml("lt", "5", ""), &[]));
    assert!(!rule_holds(&expression_xml("gte", "5", ""), &[]));
    let defined = "<expression id=\"e\" attribute=\"a\" operation=\"defined\"/>";
    assert!(!rule_holds(defined, &[]) && rule_holds(defined, &[("a", "")]));
    let not_defined = "<expression id=\"e\" attribute=\"a\" operation=\"not_defined\"/>";
    assert!(rule_holds(not_defined, &[]) && !rule_holds(not_defined, &[("a", "")]));
}

#[test]
fn expressions_resolve_parameter_values_and_pattern_captures() {
    assert!(rule_holds(&expression_xml("gt", "limit", "value-source=\"param\""), &[("a", "8")]));
    assert!(!rule_holds(&expression_xml("gt", "limit", "value-source=\"meta\""), &[("a", "8")]));
    let captured = "<expression id=\"e\" attribute=\"load-%1\" operation=\"eq\" value=\"x\"/>";
    assert!(rule_holds(captured, &[("load-3", "x")]));
}

#[test]
fn conditions_combine_with_and_by_default() {
    let inner = |op: &str| {
        format!(
            "<rule id=\"inner\" boolean-op=\"{op}\">\
             <expression id=\"e1\" attribute=\"a\" operation=\"eq\" value=\"1\"/>\
             <expression id=\"e2\" attribute=\"b\" operation=\"eq\" value=\"1\"/></rule>\
             <expression id=\"e3\" attribute=\"c\" operation=\"eq\" value=\"1\"/>"
        )
    };
    assert!(rule_holds(&inner("or"), &[("b", "1"), ("c", "1")]));
    assert!(!rule_holds(&inner("and"), &[("b", "1"), ("c", "1")]));
    assert!(!rule_holds(&inner("or"), &[("a", "1"), ("b", "1")]));
}

#[test]
fn resource_and_operation_expressions_match_only_the_given_fields() {
    assert!(rule_holds("<rsc_expression id=\"e\" class=\"ocf\" type=\"IPaddr2\"/>", &[]));
    assert!(!rule_holds("<rsc_expression id=\"e\" provider=\"pacemaker\"/>", &[]));
    assert!(rule_holds("<op_expression id=\"e\" name=\"monitor\"/>", &[]));
    assert!(rule_holds("<op_expression id=\"e\" name=\"monitor\" interval=\"10s\"/>", &[]));
    assert!(!rule_holds("<op_expression id=\"e\" name=\"monitor\" interval=\"11s\"/>", &[]));
}

const DATE_EXPRESSIONS: [&str; 11] = [
    "<date_expression id=\"d\" operation=\"in_range\" start=\"2024-05-01\" end=\"2024-05-03 12:00:00Z\"/>",
    "<date_expression id=\"d\" operation=\"in_range\" start=\"2024-05-01 10:00:00 +02:00\"><duration id=\"x\" days=\"1\" hours=\"2\"/></date_expression>",
    "<date_expression id=\"d\" operation=\"gt\" start=\"2024-05-01 12:00:00Z\"/>",
    "<date_expression id=\"d\" operation=\"lt\" end=\"2024-05-01 12:00:00Z\"/>",
    "<date_expression id=\"d\" operation=\"in_range\" start=\"2024-122\"/>",
    "<date_expression id=\"d\" operation=\"date_spec\"><date_spec id=\"x\" years=\"2024\" hours=\"9-16\" weekdays=\"1-5\"/></date_expression>",
    "<date_expression id=\"d\" operation=\"date_spec\"><date_spec id=\"x\" years=\"2024-\" months=\"5\" monthdays=\"1-2\"/></date_expression>",
    "<date_expression id=\"d\" operation=\"date_spec\"><date_spec id=\"x\" years=\"2024\" weeks=\"18\"/></date_expression>",
    "<date_expression id=\"d\" operation=\"date_spec\"><date_spec id=\"x\" years=\"2024-2025\" yeardays=\"122\" minutes=\"0-29\"/></date_expression>",
    "<date_expression id=\"d\" operation=\"date_spec\"><date_spec id=\"x\" weekyears=\"2025\"/></date_expression>",
    "<date_expression id=\"d\" operation=\"date_spec\"><date_spec id=\"x\" years=\"2024\" seconds=\"30-\"/></date_expression>",
];

const TIMESTAMPS: [&str; 16] = [
    "2023-12-31 23:59:59Z",
    "2024-04-30 23:59:59Z",
    "2024-05-01 00:00:00Z",
    "2024-05-01 08:00:00Z",
    "2024-05-01 09:29:59Z",
    "2024-05-01 11:59:59Z",
    "2024-05-01 12:00:00Z",
    "2024-05-01 12:00:01Z",
    "2024-05-02 10:00:00Z",
    "2024-05-02 10:00:01Z",
    "2024-05-03 12:00:00Z",
    "2024-05-03 12:00:01Z",
    "2024-05-05 23:30:45Z",
    "2024-05-06 00:00:00Z",
    "2024-12-30 10:00:00Z",
    "2025-05-02 00:10:00Z",
];

fn date_holds(rule: &str, timestamp: i64) -> bool {
    let cib = parse_cib(&cib_with_rule(rule));
    let index = Index::new(&cib.config);
    let context = RuleContext::new(WallTime(timestamp), &index);
    cib.config.properties[0].rule.as_ref().unwrap().holds(&context)
}

#[test]
fn dates_agree_with_crm_rule() {
    if Command::new("crm_rule").arg("--version").output().is_err() {
        skip::missing("crm_rule is not installed");
        return;
    }
    let mut compared = 0;
    for rule in DATE_EXPRESSIONS {
        for timestamp in TIMESTAMPS {
            let output = Command::new("crm_rule")
                .env("TZ", "UTC")
                .args(["--check", "--rule", "rule", "--date", timestamp, "--xml-text"])
                .arg(cib_with_rule(rule))
                .output()
                .unwrap();
            let theirs = match output.status.code() {
                Some(0) => true,
                // Expired, not yet in effect, undetermined.
                Some(110..=112) => false,
                // `crm_rule` cannot evaluate some kinds of rules.
                _ => continue,
            };
            let ours = date_holds(rule, date::parse(timestamp, &rota_cib::zone::UTC).unwrap());
            assert_eq!(ours, theirs, "{rule} at {timestamp}: {output:?}");
            compared += 1;
        }
    }
    println!("{compared} answers compared");
    assert!(compared >= 6 * TIMESTAMPS.len(), "only {compared} answers compared");
}

#[test]
fn next_change_is_the_time_at_which_the_result_flips() {
    for rule in DATE_EXPRESSIONS {
        let cib = parse_cib(&cib_with_rule(rule));
        let index = Index::new(&cib.config);
        let rule_read = cib.config.properties[0].rule.as_ref().unwrap();
        for timestamp in TIMESTAMPS {
            let now = date::parse(timestamp, &rota_cib::zone::UTC).unwrap();
            let context = |at| RuleContext::new(WallTime(at), &index);
            let answer = rule_read.holds(&context(now));
            let Some(WallTime(change)) = rule_read.next_change(&context(now)) else { continue };
            assert!(change > now, "{rule} at {timestamp}");
            assert_ne!(
                rule_read.holds(&context(change)),
                answer,
                "{rule} at {timestamp}: {change}"
            );
            assert_eq!(rule_read.holds(&context(change - 1)), answer, "{rule} at {timestamp}");
        }
    }
}

/// What a list of property sets gives for `n`.
fn resolve_test_property(sets: &str, priority_set_id: Option<&str>) -> Option<String> {
    let cib = parse_cib(&format!(
        "<cib validate-with=\"pacemaker-3.9\"><configuration><crm_config>{sets}</crm_config>\
         </configuration></cib>"
    ));
    let index = Index::new(&cib.config);
    let resolved =
        resolve(&cib.config.properties, priority_set_id, &RuleContext::new(WallTime(0), &index));
    resolved.get("n").map(|value| value.to_string())
}

fn property_set_xml(id: &str, attributes: &str, children: &str) -> String {
    format!("<cluster_property_set id=\"{id}\" {attributes}>{children}</cluster_property_set>")
}

fn nvpair_xml(id: &str, value: &str) -> String {
    format!("<nvpair id=\"{id}\" name=\"n\" value=\"{value}\"/>")
}

#[test]
fn highest_scoring_set_wins_and_ties_go_to_the_later_set() {
    let a = property_set_xml("a", "", &nvpair_xml("a1", "a"));
    let b = property_set_xml("b", "", &nvpair_xml("b1", "b"));
    let c = property_set_xml("c", "score=\"5\"", &nvpair_xml("c1", "c"));
    assert_eq!(resolve_test_property(&format!("{a}{b}"), None).as_deref(), Some("b"));
    assert_eq!(resolve_test_property(&format!("{b}{a}"), None).as_deref(), Some("a"));
    assert_eq!(resolve_test_property(&format!("{c}{a}{b}"), None).as_deref(), Some("c"));
    assert_eq!(resolve_test_property(&format!("{a}{b}{c}"), Some("a")).as_deref(), Some("a"));
    let twice = property_set_xml(
        "t",
        "",
        &format!("{}{}", nvpair_xml("t1", "first"), nvpair_xml("t2", "second")),
    );
    assert_eq!(resolve_test_property(&twice, None).as_deref(), Some("first"));
}

#[test]
fn id_refs_resolve_to_their_targets() {
    let sets = format!(
        "{}{}",
        property_set_xml("a", "", "<nvpair id=\"a1\" name=\"m\" value=\"x\"/>"),
        property_set_xml("b", "", "<nvpair id-ref=\"a1\" name=\"n\"/>")
    );
    assert_eq!(resolve_test_property(&sets, None).as_deref(), Some("x"));
    let dangling = property_set_xml("a", "", "<nvpair id-ref=\"nothing\" name=\"n\"/>");
    assert_eq!(resolve_test_property(&dangling, None), None);
    let whole = format!(
        "{}<cluster_property_set id-ref=\"a\"/>",
        property_set_xml("a", "", &nvpair_xml("a1", "y"))
    );
    assert_eq!(resolve_test_property(&whole, None).as_deref(), Some("y"));
}
