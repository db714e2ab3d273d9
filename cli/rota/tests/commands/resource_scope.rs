//! How commands extend from a resource to its dependents, its group and its clone.

use rota_cib::change::Change;
use rota_cib::constraint::Role;
use rota_cib::resource::{Clone_, CloneChild, Primitive, Resource};
use rota_cib::{Cib, xml};
use rota_edit::error::UserError;
use rota_edit::{Context, Outcome, Restart};
use rota_types::WallTime;

use super::agents::MockAgents;
use super::run;
use super::stories::split_args;

/// `db` and `web` run on n1, as do `ip` and `www` of a group; the instances of `c` are told apart.
pub fn sample_cib() -> Cib {
    let ran = |id: &str| {
        format!(
            "<lrm_resource id=\"{id}\" class=\"ocf\" provider=\"heartbeat\" type=\"Dummy\"><lrm_rsc_op \
             id=\"{id}_last_0\" operation_key=\"{id}_start_0\" operation=\"start\" call-id=\"3\" \
             transition-key=\"1:1:0:x\" transition-magic=\"0:0;1:1:0:x\" rc-code=\"0\" op-status=\"0\" \
             interval=\"0\" crm_feature_set=\"3.16.1\" \
             op-digest=\"f2317cad3d54cec5d7d7aa7d0bf35cf8\"/></lrm_resource>"
        )
    };
    let dummy = |id: &str| {
        format!("<primitive id=\"{id}\" class=\"ocf\" provider=\"heartbeat\" type=\"Dummy\"/>")
    };
    let text = format!(
        r#"<cib validate-with="pacemaker-3.9" epoch="5" num_updates="0" admin_epoch="0" have-quorum="1" dc-uuid="1">
        <configuration><crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/>
        </cluster_property_set></crm_config><nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
        <resources>{}{}<group id="g">{}{}</group><clone id="c-clone"><meta_attributes id="m">
        <nvpair id="m1" name="globally-unique" value="true"/></meta_attributes>{}</clone></resources><constraints>
        <rsc_colocation id="together" rsc="web" with-rsc="db" score="INFINITY"/></constraints><rsc_defaults>
        <meta_attributes id="d"><nvpair id="d1" name="resource-stickiness" value="10"/></meta_attributes></rsc_defaults>
        </configuration><status>
        <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
        <transient_attributes id="1"><instance_attributes id="s">
        <nvpair id="s1" name="fail-count-c:0#monitor_10000" value="2"/>
        <nvpair id="s2" name="fail-count-c:0#monitor_20000" value="5"/></instance_attributes></transient_attributes>
        <lrm id="1"><lrm_resources>{}{}{}{}</lrm_resources></lrm></node_state>
        <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>"#,
        dummy("db"),
        dummy("web"),
        dummy("ip"),
        dummy("www"),
        dummy("c"),
        ran("db"),
        ran("web"),
        ran("ip"),
        ran("www")
    );
    xml::read(text.as_bytes()).expect("a readable Cib")
}

pub fn try_command(cib: &Cib, line: &str) -> Result<Outcome, UserError> {
    let (local_node, now) = (Some("n1"), WallTime(1_714_564_800));
    run(
        &split_args(line),
        &Context {
            cib,
            agents: &MockAgents,
            local_node,
            now,
            scheduler_context: None,
            zone: &rota_cib::zone::UTC,
            softdog_device: || None,
        },
    )
}

#[track_caller]
pub fn run_ok(line: &str) -> Outcome {
    try_command(&sample_cib(), line).unwrap_or_else(|error| panic!("{line}: {error}"))
}

#[test]
fn strict_move_refuses_to_affect_other_resources() {
    run_ok("resource move db n2");
    let refused =
        try_command(&sample_cib(), "resource move db n2 --strict").expect_err("web goes along");
    assert!(refused.to_string().contains("affect web"), "{refused}");
    let mut apart = sample_cib();
    apart.config.constraints.clear();
    assert!(try_command(&apart, "resource move db n2 --strict").is_ok());
    run_ok("resource move g n2 --strict");
}

#[test]
fn restart_records_the_number_of_running_instances() {
    let restart = |line: &str| run_ok(line).restart.expect("a restart");
    let wanted = |id: &str, places| Restart { resource: id.into(), places, ..Restart::default() };
    assert_eq!(restart("resource restart db"), wanted("db", 1));
    assert_eq!(restart("resource restart g"), wanted("g", 2));
    assert_eq!(restart("resource restart www"), wanted("www", 1));
    assert_eq!(run_ok("resource move db n2").restart, None);
    // The members must stop too.
    assert_eq!(run_ok("resource delete g").deleted, ["g", "ip", "www"]);
}

#[test]
fn a_member_of_a_cloned_group_is_restarted_without_the_clone() {
    let mut shop = sample_cib();
    let resources = &mut shop.config.resources;
    let at = resources.iter().position(|one| one.id() == "g").expect("a group");
    let Resource::Group(group) = resources.remove(at) else { panic!("g is a group") };
    resources.push(Resource::Clone(Clone_ {
        id: "g-clone".into(),
        written_as_master: false,
        description: None,
        parameters: Vec::new(),
        meta: Vec::new(),
        child: CloneChild::Group(group),
    }));
    let outcome = try_command(&shop, "resource restart www").expect("a restart");
    assert_eq!(outcome.remove_when_settled, ["cli-restart-www"]);
    let stopped = |now| {
        let config = outcome.config.clone().expect("a change");
        let cib = Cib { config, ..shop.clone() };
        let plan = rota_scheduler::plan(&cib, WallTime(now), &rota_scheduler::Options::default());
        let stops = plan.placements.into_iter().filter(|one| one.next_role == Role::Stopped);
        let active = stops.filter(|one| one.role != Role::Stopped);
        active.map(|one| one.resource.to_string()).collect::<Vec<_>>()
    };
    assert_eq!(stopped(1_714_564_800), ["www:0"]);
    assert_eq!(stopped(1_714_564_800 + 3600), [""; 0], "it ends by itself");
}

fn cleaned_resources(line: &str) -> Vec<String> {
    let one = |change: Change| match change {
        Change::ForgetOperations { resource, .. } => resource.to_string(),
        other => panic!("{line}: {other:?}"),
    };
    run_ok(line).changes.into_iter().map(one).collect()
}

#[test]
fn cleanup_of_a_group_member_covers_the_whole_group() {
    assert_eq!(cleaned_resources("resource cleanup ip"), ["ip", "www"]);
    assert_eq!(cleaned_resources("resource refresh ip"), ["ip", "www"]);
    assert_eq!(cleaned_resources("resource cleanup ip --strict"), ["ip"]);
    assert_eq!(cleaned_resources("resource cleanup db"), ["db"]);
    // As it is called in the status.
    assert_eq!(cleaned_resources("resource cleanup c:0"), cleaned_resources("resource cleanup c"));
}

/// Otherwise `ip` would start while failures of `www` still exclude the group's best node.
#[test]
fn cleanup_releases_the_first_stopped_group_member_last() {
    let mut cib = sample_cib();
    for history in &mut cib.status.nodes[0].history {
        if history.id != "web" {
            history.operations[0].operation = "stop".into();
        }
    }
    let changes = try_command(&cib, "resource cleanup").expect("a cleanup").changes;
    let order = changes.iter().filter_map(|change| match change {
        Change::ForgetOperations { resource, .. } if resource != "c:0" => Some(resource.as_str()),
        _ => None,
    });
    assert_eq!(Vec::from_iter(order), ["web", "www", "ip", "db"]);
}

#[test]
fn failures_of_instances_and_of_one_interval_are_counted() {
    let output = |line: &str| run_ok(line).text;
    assert!(output("resource failcount show c").contains("n1: 7"));
    assert!(output("resource failcount show c-clone").contains("n1: 7"));
    let one = "resource failcount show c operation=monitor interval=10s";
    assert!(output(one).contains("n1: 2"), "{}", output(one));
    assert!(output("resource failcount show c operation=start").contains("No failcounts"));
}

#[test]
fn unstandby_warns_about_standby_caused_by_a_failure() {
    let mut cib = sample_cib();
    assert!(try_command(&cib, "node unstandby n1").expect("it is taken").messages.is_empty());
    let outcome =
        try_command(&cib, "resource op add db start on-fail=standby").expect("it is taken");
    cib.config = outcome.config.expect("a change");
    let failed = xml::write(&cib).replacen("rc-code=\"0\"", "rc-code=\"1\"", 1);
    let cib = xml::read(failed.as_bytes()).expect("a readable Cib");
    let output = try_command(&cib, "node unstandby --all").expect("it is taken").messages.concat();
    assert!(output.contains("rota resource cleanup node=n1") && !output.contains("n2"), "{output}");
}

#[test]
fn a_clone_without_instances_is_still_configured() {
    let mut cib = sample_cib();
    let outcome = try_command(&cib, "resource clone db clone-max=0").expect("it is taken");
    cib.config = outcome.config.expect("a change");
    let output = try_command(&cib, "resource status db-clone").expect("it is shown").text;
    assert!(output.contains("more than clone-max") && !output.contains("no longer"), "{output}");
}

#[test]
fn error_names_a_tag_or_template_given_as_a_resource() {
    let mut cib = sample_cib();
    cib.config =
        try_command(&cib, "tag create both db web").expect("a tag").config.expect("a change");
    let like = cib.config.all_primitives().next().expect("a service").clone();
    cib.config.templates.push(Primitive { id: "pattern".into(), ..like });
    for (line, output) in [
        ("resource update both fake=1", "'both' is a tag"),
        ("resource ban both n1", "db, web"),
        ("resource disable pattern", "'pattern' is a template"),
        ("resource delete pattern", "'pattern' is a template"),
    ] {
        let refused = try_command(&cib, line).expect_err(line).to_string();
        assert!(refused.contains(output), "{line}: {refused}");
    }
}
