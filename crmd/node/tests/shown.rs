//! What `rota status` says of a node.

mod alone;

use std::sync::Arc;

use alone::{Alone, NOW};
use rota_ids::WallTime;
use rota_node::report::{NodeCondition, status};
use rota_node::sight::Sight;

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
fn a_node_in_standby_for_a_failure_is_not_just_online() {
    let alone = Alone::new();
    let mut sight = Sight::of(&alone.node);
    let condition = |sight: &Sight| status(sight, &"n1".into(), NOW).nodes[0].state;
    let well = condition(&sight);
    sight.state.cib = Arc::new(rota_cib::xml::read(CIB.as_bytes()).expect("a good document"));
    assert_eq!((well, condition(&sight)), (NodeCondition::Online, NodeCondition::Standby));
    let warnings = status(&sight, &"n1".into(), NOW).warnings;
    assert!(warnings.iter().any(|one| one.contains("cleanup node=n1")), "{warnings:?}");
}

/// The new keys were in the memory of one daemon alone, and nobody heard that they never came.
#[test]
fn keys_that_a_removed_node_has_are_warned_of_when_no_others_come() {
    let mut sight = Sight::of(&Alone::new().node);
    sight.state.left_with_keys = Some(("n3".into(), NOW));
    let is_said = |later: i64| {
        let report = status(&sight, &"n1".into(), WallTime(NOW.0 + later));
        report.warnings.iter().any(|one| one.contains("n3") && one.contains("keys rotate"))
    };
    assert_eq!([is_said(5), is_said(100)], [false, true]);
}

/// It was "online" while a stop that had failed held it, and went when somebody mended that.
#[test]
fn a_node_that_waits_to_leave_is_told_of() {
    let mut sight = Sight::of(&Alone::new().node);
    let is_said = |sight: &Sight| {
        let warnings = status(sight, &"n1".into(), NOW).warnings;
        warnings.iter().any(|one| one.starts_with("n1 is shutting down"))
    };
    let before = is_said(&sight);
    let wish = "<transient_attributes id='1'><instance_attributes id='s'>
        <nvpair id='s1' name='shutdown' value='1700000000'/></instance_attributes></transient_attributes><lrm id";
    let cib = rota_cib::xml::read(CIB.replace("<lrm id", wish).as_bytes());
    sight.state.cib = Arc::new(cib.expect("a good document"));
    assert_eq!([before, is_said(&sight)], [false, true]);
}
