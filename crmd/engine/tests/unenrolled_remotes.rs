//! Remote nodes that are not enrolled block nothing and cause no fencing.

use rota_cib::xml;
use rota_engine::unreachable::remove_unenrolled_nodes;
use rota_execution::transition::Task;
use rota_types::WallTime;

/// Two online members, a remote node whose connection failed, a guest and a bundle.
const IMPORTED_CIB: &str = r#"<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" dc-uuid="1">
<configuration><crm_config/><nodes>
<node id="1" uname="n1"/><node id="2" uname="n2"/><node id="r1" uname="r1" type="remote"/></nodes>
<resources>
<primitive id="r1" class="ocf" provider="pacemaker" type="remote"><operations>
<op id="r1-stop" name="stop" interval="0" on-fail="fence"/></operations></primitive>
<primitive id="vm" class="ocf" provider="heartbeat" type="VirtualDomain">
<meta_attributes id="m"><nvpair id="g" name="remote-node" value="g1"/></meta_attributes></primitive>
<bundle id="b"><docker image="i" replicas="2"/><network ip-range-start="10.0.0.9"/>
<primitive id="in" class="ocf" provider="heartbeat" type="Dummy"/></bundle>
<primitive id="r1-2" class="ocf" provider="heartbeat" type="Dummy"/>
<primitive id="cache" class="ocf" provider="heartbeat" type="Dummy"/>
</resources><constraints/></configuration>
<status>
<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
<lrm id="1"><lrm_resources>
<lrm_resource id="r1" class="ocf" provider="pacemaker" type="remote">
<lrm_rsc_op id="r1_last_0" operation_key="r1_start_0" operation="start" call-id="3" rc-code="5" op-status="0" interval="0" transition-key="1:1:0:x" transition-magic="0:5;1:1:0:x"/>
<lrm_rsc_op id="r1_last_failure_0" operation_key="r1_stop_0" operation="stop" call-id="4" rc-code="1" op-status="0" interval="0" transition-key="1:1:0:x" transition-magic="0:1;1:1:0:x"/>
</lrm_resource>
<lrm_resource id="r1-2" class="ocf" provider="heartbeat" type="Dummy">
<lrm_rsc_op id="r1-2_last_0" operation_key="r1-2_start_0" operation="start" call-id="5" rc-code="0" op-status="0" interval="0" transition-key="1:1:0:x" transition-magic="0:0;1:1:0:x"/>
</lrm_resource>
</lrm_resources></lrm></node_state>
<node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"/>
<node_state id="r1" uname="r1" remote_node="true"/><node_state id="g1" uname="g1" remote_node="true"/>
</status></cib>"#;

/// The fencing targets, and the resources with actions, in the transition for this CIB.
fn fence_targets_and_resources(cib: &rota_cib::Cib) -> (Vec<String>, Vec<String>) {
    let plan = rota_scheduler::plan(cib, WallTime(1_000), &rota_scheduler::Options::default());
    let (mut fenced, mut acted) = (Vec::new(), Vec::new());
    for action in &plan.graph.actions {
        match &action.task {
            Task::Fence { target, .. } => fenced.push(target.to_string()),
            Task::Resource(op) => acted.push(op.resource.to_string()),
            _ => {}
        }
    }
    acted.sort();
    acted.dedup();
    (fenced, acted)
}

#[test]
fn unenrolled_nodes_are_ignored_and_other_resources_are_scheduled() {
    let mut cib = xml::read(IMPORTED_CIB.as_bytes()).expect("it is a CIB");
    let (fenced, acted) = fence_targets_and_resources(&cib);
    assert!(!fenced.is_empty() && acted.iter().any(|id| id == "r1"), "as it was: {fenced:?}");
    remove_unenrolled_nodes(&mut cib);
    assert_eq!(
        fence_targets_and_resources(&cib),
        (vec![], vec!["cache".into(), "r1-2".into(), "vm".into()])
    );
    let kept = cib.status.nodes[0].history.iter().map(|history| history.id.as_str());
    assert_eq!(kept.collect::<Vec<_>>(), ["r1-2"], "what runs stays known");
}

#[test]
fn a_configuration_without_unenrolled_nodes_is_unchanged() {
    let mut cib = xml::read(IMPORTED_CIB.as_bytes()).expect("it is a CIB");
    remove_unenrolled_nodes(&mut cib);
    let before = cib.clone();
    remove_unenrolled_nodes(&mut cib);
    assert_eq!(cib, before);
}
