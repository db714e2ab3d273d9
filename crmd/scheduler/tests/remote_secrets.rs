//! A node with `remote-trusted=false` gets no action of a resource with a secret.

use std::collections::BTreeSet;

use rota_cib::Cib;
use rota_execution::transition::Task;
use rota_execution::transition::digest::parameters_digest;
use rota_scheduler::{Options, plan, validation_calls};
use rota_types::WallTime;

const RESTRICTED: &str = "<nvpair id='s' name='remote-trusted' value='false'/>";

fn primitive(id: &str, name: &str, value: &str) -> String {
    format!(
        "<primitive id='{id}' class='ocf' provider='t' type='db'><instance_attributes id='{id}-p'>\
         <nvpair id='{id}-v' name='{name}' value='{value}'/></instance_attributes></primitive>"
    )
}

fn clone_of(child: &str) -> String {
    format!("<clone id='c'>{child}</clone>")
}

const NOW: WallTime = WallTime(1_700_000_000);

/// A cluster with the remote node r1, whose connection has `meta`.
fn cluster(meta: &str, resources: &str, constraints: &str, history: &str) -> Cib {
    let online = "in_ccm='true' crmd='online' join='member' expected='member'";
    let enrolled = rota_cib::remote::ENROLLED_ATTRIBUTE;
    let text = format!(
        "<cib have-quorum='1' dc-uuid='1'><configuration><crm_config><cluster_property_set id='o'>\
         <nvpair id='f' name='stonith-enabled' value='false'/></cluster_property_set></crm_config>\
         <nodes><node id='1' uname='n1'/><node id='r1' uname='r1' type='remote'/></nodes><resources>\
         <primitive id='r1' class='ocf' provider='pacemaker' type='remote'><meta_attributes id='m'>{meta}\
         </meta_attributes></primitive>{resources}</resources><constraints>{constraints}</constraints>\
         </configuration><status><node_state id='1' uname='n1' {online}/>\
         <node_state id='r1' uname='r1' remote_node='true' {enrolled}='true' {online}>{history}</node_state>\
         </status></cib>"
    );
    rota_cib::xml::read(text.as_bytes()).unwrap()
}

/// The operations on r1.
fn operations(cib: &Cib) -> BTreeSet<String> {
    let graph = plan(cib, NOW, &Options::default()).graph;
    let on_remote =
        graph.actions.iter().filter(|it| it.node.as_ref().is_some_and(|it| it.0 == "r1"));
    let names = on_remote.filter_map(|action| match &action.task {
        Task::Resource(op) => Some(op.operation.to_string()),
        _ => None,
    });
    names.collect()
}

fn is_started(meta: &str, resources: &str, constraints: &str) -> bool {
    let found = operations(&cluster(meta, resources, constraints, ""));
    assert!(found.is_empty() || found.iter().eq(["monitor", "start"]), "{found:?}");
    !found.is_empty()
}

#[test]
fn only_a_restricted_node_is_denied_a_secret() {
    let database = clone_of(&primitive("db", "password", "x"));
    assert!(is_started("", &database, ""));
    assert!(!is_started(RESTRICTED, &database, ""));
    for (name, value, is_secret) in [
        ("url", "mysql://app:x@db/app", true),
        ("password", "secret-file:/etc/rota/db", false),
        ("user", "app", false),
    ] {
        let database = clone_of(&primitive("db", name, value));
        assert_eq!(is_started(RESTRICTED, &database, ""), !is_secret, "{value}");
    }
    let members = primitive("ip", "ip", "::1") + &primitive("db", "password", "x");
    assert!(!is_started(RESTRICTED, &clone_of(&format!("<group id='g'>{members}</group>")), ""));
}

#[test]
fn a_location_constraint_that_selects_the_node_allows_the_secret() {
    let database = clone_of(&primitive("db", "password", "x"));
    let rule = "><rule id='r' score='0'><expression id='e' attribute='#kind' operation='eq' value='remote'/></rule>";
    for (location, is_allowed) in [
        ("node='r1' score='0'>", true),
        (rule, true),
        ("node='n1' score='-INFINITY' resource-discovery='never'>", true),
        ("node='n1' score='-INFINITY'>", false),
        ("node='r1' score='-1'>", false),
        ("node='n1' score='1'>", false),
    ] {
        let constraint = format!("<rsc_location id='l' rsc='c' {location}</rsc_location>");
        assert_eq!(is_started(RESTRICTED, &database, &constraint), is_allowed, "{location}");
    }
}

/// `db` runs on r1 with this parameter, and these resources are configured now.
fn running_with((name, value): (&str, &str), resources: &str, constraints: &str) -> Cib {
    let digest = parameters_digest(&[(name.into(), value.into())]);
    let history = format!(
        "<lrm id='r1'><lrm_resources><lrm_resource id='db' class='ocf' provider='t' type='db'>\
         <lrm_rsc_op id='db_last_0' operation='start' call-id='1' rc-code='0' op-status='0' interval='0' \
         op-digest='{digest}'/></lrm_resource></lrm_resources></lrm>"
    );
    cluster(RESTRICTED, resources, constraints, &history)
}

/// The number of validations, or `None` if the change is refused.
fn validations(cib: &Cib) -> Option<usize> {
    validation_calls(cib, NOW, &Options::default(), &BTreeSet::from(["db".into()]))
        .ok()
        .map(|it| it.len())
}

#[test]
fn a_resource_keeps_running_with_the_secret_that_the_node_knows() {
    let cib = running_with(("password", "x"), &clone_of(&primitive("db", "password", "x")), "");
    let found = operations(&cib);
    assert!(!found.contains("stop") || found.contains("start"), "{found:?}");
}

#[test]
fn a_new_secret_moves_a_running_resource_away() {
    let database = clone_of(&primitive("db", "password", "new"));
    for before in [("password", "old"), ("user", "app")] {
        let cib = running_with(before, &database, "");
        assert_eq!(Vec::from_iter(operations(&cib)), ["stop"]);
        let cib = running_with(before, &primitive("db", "password", "new"), "");
        assert_eq!(
            (Vec::from_iter(operations(&cib)), validations(&cib)),
            (vec!["stop".into()], Some(0))
        );
        let cib =
            running_with(before, &database, "<rsc_location id='l' rsc='c' node='r1' score='0'/>");
        assert!(operations(&cib).contains("start") && validations(&cib) == Some(1));
    }
    let members = primitive("db", "user", "app") + &primitive("other", "password", "x");
    let cib = running_with(("user", "app"), &format!("<group id='g'>{members}</group>"), "");
    assert_eq!(Vec::from_iter(operations(&cib)), ["stop"]);
}

#[test]
fn a_new_secret_that_would_leave_the_resource_without_a_node_is_refused() {
    let ban = "<rsc_location id='l' rsc='db' node='n1' score='-INFINITY'/>";
    assert_eq!(
        validations(&running_with(("user", "app"), &primitive("db", "password", "x"), ban)),
        None
    );
    assert_eq!(
        validations(&running_with(("user", "app"), &primitive("db", "user", "x"), ban)),
        Some(1)
    );
}
