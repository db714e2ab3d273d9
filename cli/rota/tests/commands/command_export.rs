//! Exported commands recreate the configuration.

use rota_cib::change::{Author, apply};
use rota_cib::{Cib, xml};
use rota_types::WallTime;

use super::run;
use super::stories::split_args;

const SAMPLE_CIB: &str = r#"<cib validate-with="pacemaker-3.9" epoch="5" num_updates="0" admin_epoch="0"><configuration>
<crm_config><cluster_property_set id="cib-bootstrap-options">
<nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="the shop"/>
<nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="true"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"><instance_attributes id="nodes-1"><nvpair id="nodes-1-rack" name="rack" value="a"/></instance_attributes></node>
<node id="2" uname="n2"><utilization id="nodes-2-utilization"><nvpair id="nodes-2-utilization-cpu" name="cpu" value="8"/></utilization></node></nodes>
<resources><primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="vip-instance_attributes"><nvpair id="vip-instance_attributes-ip" name="ip" value="10.0.0.9"/></instance_attributes>
<operations><op id="vip-monitor" name="monitor" interval="10s" timeout="20s"/></operations></primitive>
<group id="g"><primitive id="g1" class="ocf" provider="heartbeat" type="Dummy"><operations><op id="g1-m" name="monitor" interval="5s"/></operations></primitive>
<primitive id="g2" class="systemd" type="nginx"><operations><op id="g2-m" name="monitor" interval="5s"/></operations></primitive></group>
<clone id="c-all"><meta_attributes id="c-all-meta_attributes"><nvpair id="c-all-meta_attributes-promotable" name="promotable" value="true"/></meta_attributes>
<primitive id="c" class="ocf" provider="pacemaker" type="Stateful"><operations><op id="c-m" name="monitor" interval="5s"/></operations></primitive></clone>
<primitive id="f1" class="stonith" type="fence_ipmilan"><instance_attributes id="f1-instance_attributes"><nvpair id="f1-instance_attributes-password" name="password" value="a secret"/></instance_attributes>
<operations><op id="f1-m" name="monitor" interval="60s"/></operations></primitive></resources>
<constraints><rsc_location id="near" rsc="vip" node="n1" score="50"/><rsc_order id="first" first="vip" first-action="start" then="g" then-action="start"/>
<rsc_location id="by-rack" rsc="g"><rule id="by-rack-rule" score="7" boolean-op="and"><expression id="by-rack-rule-expr" attribute="rack" operation="eq" value="a"/></rule></rsc_location>
<rsc_location id="cli-ban-c-all-on-n1" rsc="c-all" role="Promoted" node="n1" score="-INFINITY"/>
<rsc_colocation id="together" rsc="g" with-rsc="vip" score="-5"/></constraints>
<fencing-topology><fencing-level id="fl" target="n1" index="1" devices="f1"/></fencing-topology>
<op_defaults><meta_attributes id="slow"><nvpair id="slow-timeout" name="timeout" value="50s"/></meta_attributes></op_defaults>
<rsc_defaults><meta_attributes id="sticky"><nvpair id="sticky-s" name="resource-stickiness" value="5"/></meta_attributes></rsc_defaults>
<tags><tag id="both"><obj_ref id="vip"/><obj_ref id="g"/></tag></tags>
<alerts><alert id="mail" path="/bin/mail" description="to all"><meta_attributes id="mail-meta_attributes"><nvpair id="mail-t" name="timeout" value="5s"/></meta_attributes>
<instance_attributes id="mail-instance_attributes"><nvpair id="mail-p" name="password" value="a secret"/></instance_attributes><recipient id="me" value="me@example.org"/></alert></alerts>
<acls><acl_role id="viewer"><acl_permission id="viewer-read" kind="read" xpath="/cib"/><acl_permission id="viewer-deny" kind="deny" reference="f1"/></acl_role>
<acl_target id="alice"><role id="viewer"/></acl_target><acl_group id="staff"><role id="viewer"/></acl_group></acls>
</configuration><status/></cib>"#;

fn command_output(cib: &Cib, line: &str) -> String {
    let context = super::file_context(cib);
    run(&split_args(line)[1..], &context).unwrap_or_else(|error| panic!("{line}: {error}")).text
}

#[test]
fn exported_commands_recreate_the_configuration() {
    let sample = xml::read(SAMPLE_CIB.as_bytes()).expect("a readable Cib");
    let commands = command_output(&sample, "rota config --output-format cmd --show-secrets");
    let mut again = Cib::default();
    again.config.nodes = sample.config.nodes.clone();
    for node in &mut again.config.nodes {
        node.attributes.clear();
        node.utilization.clear();
    }
    for line in commands.lines() {
        let context = super::file_context(&again);
        let result =
            run(&split_args(line)[1..], &context).unwrap_or_else(|e| panic!("{line}: {e}"));
        for change in result.changes_to_commit(&again.clone(), Author::default()) {
            apply(&mut again, &change, WallTime(0)).unwrap_or_else(|e| panic!("{line}: {e}"));
        }
    }
    // The export leaves out the ban, which is an intervention, and the name, which the cluster maintains.
    let mut sample = sample;
    sample.config.constraints.retain(|it| it.id() != "cli-ban-c-all-on-n1");
    sample.config.properties[0].pairs.retain(|it| it.name.as_deref() != Some("cluster-name"));
    // The order of lines is irrelevant.
    let sorted = |text: String| {
        let mut lines: Vec<String> = text.lines().map(str::to_owned).collect();
        lines.sort();
        lines
    };
    let lines = "rota config --output-format cmd --show-secrets";
    let all = ["rota config --show-secrets", "rota constraint --full", "rota alert", "rota acl"];
    for line in std::iter::once(lines).chain(all) {
        assert_eq!(sorted(command_output(&again, line)), sorted(command_output(&sample, line)));
    }
}

#[test]
fn exported_ban_with_lifetime_can_be_replayed() {
    let mut sample = xml::read(SAMPLE_CIB.as_bytes()).expect("a readable Cib");
    let carry_out = |cib: &mut Cib, line: &str| {
        let context = super::file_context(cib);
        let result =
            run(&split_args(line)[1..], &context).unwrap_or_else(|e| panic!("{line}: {e}"));
        cib.config = result.config.unwrap_or_else(|| panic!("{line}: nothing changed"));
    };
    let location = |cib: &Cib| {
        let lines = command_output(cib, "rota constraint location --output-format cmd");
        let ban = lines.lines().find(|line| line.contains("cli-ban-vip-on-n1"));
        ban.expect("a ban").to_owned()
    };
    carry_out(&mut sample, "rota resource ban vip n1 lifetime=2h");
    let ban = location(&sample);
    assert!(ban.contains("1970-01-01T02:00:00Z") && ban.contains("role=Started"), "{ban}");
    carry_out(&mut sample, "rota resource clear vip");
    carry_out(&mut sample, &ban);
    assert_eq!(location(&sample), ban);
}

#[test]
fn unexportable_elements_become_comments() {
    const ODD: &str = r#"<cib validate-with="pacemaker-3.9"><configuration><crm_config/><nodes><node id="1" uname="n1"/></nodes>
<resources><template id="t" class="ocf" provider="heartbeat" type="Dummy"/><primitive id="web" template="t"/>
<primitive id="db" class="ocf" provider="heartbeat" type="Dummy"><instance_attributes id="by-day">
<rule id="by-day-r" score="0"><date_expression id="by-day-e" operation="gt" start="2030-01-01"/></rule><nvpair id="by-day-f" name="fake" value="1"/>
</instance_attributes></primitive></resources><constraints/></configuration><status/></cib>"#;
    let odd = xml::read(ODD.as_bytes()).expect("a readable Cib");
    let commands = command_output(&odd, "rota config --output-format cmd");
    for part in ["# not exported: t:", "# not exported: web:", "# not exported: db:"] {
        assert!(commands.contains(part), "no '{part}' in {commands}");
    }
    let result: Vec<&str> = commands.lines().filter(|line| !line.starts_with('#')).collect();
    assert_eq!(
        result,
        [
            "rota resource create --no-default-ops --force -- db ocf:heartbeat:Dummy",
            "rota resource op delete db monitor"
        ]
    );
}

#[test]
fn exported_commands_contain_no_passwords() {
    let sample = xml::read(SAMPLE_CIB.as_bytes()).expect("a readable Cib");
    for args in ["rota config --output-format cmd", "rota stonith config --output-format cmd"] {
        let commands = command_output(&sample, args);
        assert!(!commands.contains("secret"), "{commands}");
        assert!(commands.contains("password=\"${f1_password:?}\""), "{commands}");
    }
}

#[test]
fn a_move_says_which_ban_it_lifts() {
    let sample = xml::read(SAMPLE_CIB.as_bytes()).expect("a readable Cib");
    let is_reported = |node: &str| {
        let line = format!("rota resource move-with-constraint c-all {node} --promoted");
        let result = run(&split_args(&line)[1..], &super::file_context(&sample)).expect("a move");
        result
            .messages
            .iter()
            .any(|one| one.contains(&format!("lifts the ban of 'c-all' from {node}")))
    };
    assert!(is_reported("n1"));
    assert!(!is_reported("n2"));
}

/// The resource could otherwise return to the banned node unexpectedly.
#[test]
fn temporary_ban_reports_replacing_a_permanent_one() {
    let mut sample = xml::read(SAMPLE_CIB.as_bytes()).expect("a readable Cib");
    let ban = "<cib validate-with='pacemaker-3.9'><configuration><crm_config/><nodes/><resources/><constraints>\
        <rsc_location id='cli-ban-c-all-on-n2' rsc='c-all' role='Started' node='n2' score='-INFINITY'/>\
        </constraints></configuration></cib>";
    sample.config.constraints =
        xml::read(ban.as_bytes()).expect("a readable Cib").config.constraints;
    let is_reported = |rest: &str| {
        let line = format!("rota resource ban c-all {rest}");
        let result = run(&split_args(&line)[1..], &super::file_context(&sample)).expect("a ban");
        result.messages.iter().any(|one| one.contains("constraint replaces cli-ban-c-all-on-n2"))
    };
    assert!(is_reported("n2 lifetime=3s") && is_reported("n2 --promoted"));
    assert!(!is_reported("n2") && !is_reported("n1 lifetime=3s"));
}
