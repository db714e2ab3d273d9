//! Commands that simulate their effect while an operation is pending.

use rota_cib::{Cib, xml};

use super::file_context;
use super::run;
use super::stories::split_args;

/// Two nodes, and a service that is being started on the first.
fn pending_start_cib(constraints: &str) -> Cib {
    let state = |n: u32, pending_op: &str| {
        format!(
            r#"<node_state id="{n}" uname="n{n}" in_ccm="true" crmd="online" join="member" expected="member">
            <lrm id="{n}"><lrm_resources><lrm_resource id="s" class="ocf" provider="pacemaker" type="Dummy">
            <lrm_rsc_op id="s_last_0" operation="monitor" call-id="3" transition-key="1:1:7:x" rc-code="7"
            op-status="0" interval="0" last-rc-change="1"/>{pending_op}</lrm_resource></lrm_resources></lrm></node_state>"#
        )
    };
    let start = r#"<lrm_rsc_op id="s_start_0" operation="start" call-id="-1" transition-key="2:1:0:x"
        rc-code="193" op-status="-1" interval="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>"#;
    let text = format!(
        r#"<cib validate-with="pacemaker-3.9" have-quorum="1" dc-uuid="1"><configuration><crm_config>
        <cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set>
        </crm_config><nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources>
        <primitive id="s" class="ocf" provider="pacemaker" type="Dummy"><meta_attributes id="m">
        <nvpair id="m1" name="resource-stickiness" value="100"/></meta_attributes></primitive></resources>
        <constraints>{constraints}</constraints></configuration><status>{}{}</status></cib>"#,
        state(1, start),
        state(2, "")
    );
    xml::read(text.as_bytes()).expect("a readable Cib")
}

#[test]
fn starting_resource_can_be_moved() {
    for command in ["resource move s n2", "resource move s"] {
        let moved = run(&split_args(command), &file_context(&pending_start_cib("")));
        assert!(moved.is_ok(), "{command}: {moved:?}");
    }
}

#[test]
fn move_of_a_starting_resource_is_refused_if_it_would_move_back() {
    let cib = pending_start_cib(r#"<rsc_location id="l" rsc="s" node="n1" score="500"/>"#);
    let refused =
        run(&split_args("resource move s n2"), &file_context(&cib)).expect_err("it comes back");
    assert!(refused.to_string().contains("would move it away from the target node"), "{refused}");
}
