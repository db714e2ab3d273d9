//! What `rota status` says of a node.

use std::sync::Arc;

use rota_engine::report::{NodeCondition, full_status};
use rota_engine::status_snapshot::StatusSnapshot;
use rota_types::{Text, WallTime};

use crate::single_node::{NOW, SingleNodeCluster};

const CIB: &str = "
    <cib validate-with='pacemaker-3.9' have-quorum='true'><configuration><crm_config/>
      <nodes><node id='1' uname='n1'/></nodes>
      <resources><primitive id='vip' class='ocf' provider='t' type='D'><operations>
        <op id='m' name='monitor' interval='10s' on-fail='standby'/></operations></primitive></resources>
      <constraints/></configuration>
    <status><node_state id='1' uname='n1' in_ccm='true' crmd='online' join='member'
      expected='member'><lrm id='1'><lrm_resources><lrm_resource id='vip' class='ocf' provider='t'
      type='D'><lrm_rsc_op id='vip_last_failure_0' operation_key='vip_monitor_10000'
      operation='monitor' call-id='2' rc-code='7' op-status='0' interval='10000'
      transition-key='1:1:0:x' transition-magic='0:7;1:1:0:x'/>
      </lrm_resource></lrm_resources></lrm></node_state></status></cib>";

#[test]
fn a_node_in_standby_after_a_failure_is_reported_as_standby() {
    let cluster = SingleNodeCluster::new();
    let mut snapshot = StatusSnapshot::capture(&cluster.node);
    let condition =
        |snapshot: &StatusSnapshot| full_status(snapshot, &"n1".into(), NOW).nodes[0].state;
    let well = condition(&snapshot);
    snapshot.state.cib = Arc::new(rota_cib::xml::read(CIB.as_bytes()).expect("a good document"));
    assert_eq!((well, condition(&snapshot)), (NodeCondition::Online, NodeCondition::Standby));
    let warnings = full_status(&snapshot, &"n1".into(), NOW).warnings;
    assert!(warnings.iter().any(|one| one.contains("cleanup node=n1")), "{warnings:?}");
}

/// The new keys exist only in one daemon's memory until the rotation begins.
#[test]
fn a_missing_key_rotation_after_a_removal_gets_a_warning() {
    let mut snapshot = StatusSnapshot::capture(&SingleNodeCluster::new().node);
    snapshot.state.left_with_keys = Some(("n3".into(), NOW));
    let is_reported = |later: i64| {
        let report = full_status(&snapshot, &"n1".into(), WallTime(NOW.0 + later));
        report.warnings.iter().any(|one| one.contains("n3") && one.contains("keys rotate"))
    };
    assert_eq!([is_reported(5), is_reported(100)], [false, true]);
}

/// A node held by a failed stop looks online, and leaves as soon as that is fixed.
#[test]
fn a_pending_shutdown_gets_a_warning() {
    let mut snapshot = StatusSnapshot::capture(&SingleNodeCluster::new().node);
    let is_reported = |snapshot: &StatusSnapshot| {
        let warnings = full_status(snapshot, &"n1".into(), NOW).warnings;
        warnings.iter().any(|one| one.starts_with("n1 is shutting down"))
    };
    let before = is_reported(&snapshot);
    let goal = "<transient_attributes id='1'><instance_attributes id='s'>
        <nvpair id='s1' name='shutdown' value='1700000000'/></instance_attributes></transient_attributes><lrm id";
    let cib = rota_cib::xml::read(CIB.replace("<lrm id", goal).as_bytes());
    snapshot.state.cib = Arc::new(cib.expect("a good document"));
    assert_eq!([before, is_reported(&snapshot)], [false, true]);
}

/// The node is needed for quorum and is not fenced, so the status must not assume its fencing.
#[test]
fn failed_stops_on_a_node_needed_for_quorum_show_as_blocked() {
    let stuck = |id: &str, earlier: &str| {
        format!(
            "<lrm_resource id='{id}' class='ocf' provider='t' type='D'>{earlier}<lrm_rsc_op id='{id}_last_0' operation='stop'
            call-id='2' rc-code='1' op-status='0' interval='0' transition-key='1:1:0:x' /></lrm_resource>"
        )
    };
    let text = format!(
        "<cib validate-with='pacemaker-3.9' have-quorum='true'><configuration><crm_config/>
        <nodes><node id='1' uname='n1'/></nodes><resources><primitive id='vip' class='ocf' provider='t' type='D'/>
        <clone id='c'><meta_attributes id='m'><nvpair id='p' name='promotable' value='true'/></meta_attributes>
        <primitive id='db' class='ocf' provider='t' type='D'/></clone></resources><constraints/></configuration>
        <status><node_state id='1' uname='n1' in_ccm='true' crmd='online' join='member' expected='member'>
        <lrm id='1'><lrm_resources>{}{}</lrm_resources></lrm></node_state></status></cib>",
        stuck("vip", ""),
        stuck("db", "<lrm_rsc_op id='db_last_failure_0' operation='monitor' call-id='1' rc-code='1' op-status='0' interval='0' transition-key='1:1:7:x'/>")
    );
    let mut snapshot = StatusSnapshot::capture(&SingleNodeCluster::new().node);
    snapshot.state.cib = Arc::new(rota_cib::xml::read(text.as_bytes()).expect("a good document"));
    let shown = full_status(&snapshot, &"n1".into(), NOW).resources;
    let has_warning = |reason: &Option<Text>| {
        reason.as_deref().is_some_and(|reason: &str| reason.contains("may be promoted"))
    };
    let output: Vec<_> =
        shown.iter().map(|one| (one.failed, one.blocked, has_warning(&one.why))).collect();
    assert_eq!(output, [(true, true, false), (true, true, true)], "{shown:?}");
}

/// The warnings after these text replacements in [`CIB`].
fn warnings_with(edits: &[(&str, &str)]) -> String {
    let text = edits.iter().fold(CIB.to_owned(), |text, (old, new)| text.replace(old, new));
    let mut snapshot = StatusSnapshot::capture(&SingleNodeCluster::new().node);
    snapshot.state.cib = Arc::new(rota_cib::xml::read(text.as_bytes()).expect("a good document"));
    full_status(&snapshot, &"n1".into(), NOW).warnings.join("\n")
}

#[test]
fn a_standby_is_not_hidden_by_maintenance() {
    let is_reported = |standby: &str| {
        let node = format!(
            "<node id='1' uname='n1'><instance_attributes id='a'><nvpair id='a1' name='maintenance' value='on'/>
            <nvpair id='a2' name='standby' value='{standby}'/></instance_attributes></node>"
        );
        warnings_with(&[("<node id='1' uname='n1'/>", &node)]).contains("n1 is also in standby")
    };
    assert_eq!([is_reported("off"), is_reported("on")], [false, true]);
}

/// `resource manage` without `--monitor` leaves them disabled, so a dead service would show as started.
#[test]
fn disabled_monitors_get_a_warning() {
    let is_reported = |enabled: &str| {
        let edits = [("on-fail='standby'", enabled), ("rc-code='7'", "rc-code='0'")];
        warnings_with(&edits).contains("rota resource manage vip --monitor")
    };
    assert_eq!([is_reported("enabled='true'"), is_reported("enabled='false'")], [false, true]);
}
