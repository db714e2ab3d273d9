//! The assumptions that a scheduler run makes.

use std::sync::Arc;

use crate::state::fixture::TestCluster;
use rota_engine::action_request::{ActionRequest, ActionRequestId, FencingToken, RequestedAction};
use rota_engine::planner::{ExpectedEffect, ExpectedResult, SchedulerHistory, SchedulerRunId};
use rota_engine::{RunId, SchedulerJob};
use rota_execution::transition::{OpKey, ResourceOp, Task};
use rota_types::{BootId, NodeId, Term, WallTime};

const CIB: &str = "
    <cib validate-with='pacemaker-3.9' have-quorum='true'><configuration>
      <crm_config><cluster_property_set id='p'>
        <nvpair id='p1' name='stonith-enabled' value='false'/></cluster_property_set></crm_config>
      <nodes><node id='1' uname='n1'/></nodes>
      <resources><primitive id='vip' class='ocf' provider='heartbeat' type='Dummy'/></resources><constraints/>
    </configuration><status><node_state id='1' uname='n1' in_ccm='true' crmd='online' join='member'
      expected='member'><lrm id='1'><lrm_resources><lrm_resource id='vip' class='ocf' provider='heartbeat'
      type='Dummy'><lrm_rsc_op id='vip_last_0' operation_key='vip_monitor_0' operation='monitor'
      call-id='1' rc-code='7' op-status='0' interval='0' transition-magic='0:7;1:1:7:x'/>
      </lrm_resource></lrm_resources></lrm></node_state></status></cib>";

/// An operation in flight on n1, with this request ID.
fn in_flight_operation(operation: &str, id: ActionRequestId) -> ExpectedResult {
    let op = ResourceOp {
        resource: "vip".into(),
        class: "ocf".into(),
        provider: Some("heartbeat".into()),
        agent: "Dummy".into(),
        operation: operation.into(),
        key: OpKey { resource: "vip".into(), operation: operation.into(), interval: 0 },
        ..ResourceOp::default()
    };
    let effect = ExpectedEffect::Did(Box::new(op.clone()));
    let task = RequestedAction::Run(Box::new(op));
    let order =
        ActionRequest { id, token: FencingToken::default(), task, post_notifications: None };
    ExpectedResult { node: "n1".into(), what: effect, order: Some(order), is_there: true }
}

fn scheduler_job(cib: &str, expected: Vec<ExpectedResult>) -> SchedulerJob {
    let cib = rota_cib::xml::read(cib.as_bytes()).expect("a readable document");
    SchedulerJob {
        ticket: SchedulerRunId { term: Term(22), number: 1 },
        cib: Arc::new(cib),
        dc: NodeId(1),
        expected,
        lost: Vec::new(),
        left_running: Default::default(),

        fencing_exemptions: Default::default(),
        needed: std::collections::BTreeSet::new(),
        now: WallTime(1_700_000_000),
        zone: Default::default(),
        carried_over: SchedulerHistory::default(),
    }
}

/// Whether the scheduler considers the resource stopped: it schedules a start and no stop.
fn schedules_only_start(expected: Vec<ExpectedResult>) -> bool {
    let mut job = scheduler_job(CIB, expected);
    let mut log = TestCluster::new();
    log.record_stopped_probe("n1", "vip");
    job.carried_over =
        SchedulerJob::new(job.ticket, &log.state, job.dc, job.now, Default::default()).carried_over;
    let graph = job.run().graph.expect("a good plan");
    let has = |operation: &str| {
        let is_match =
            |task: &Task| matches!(task, Task::Resource(op) if op.operation == operation);
        graph.actions.iter().any(|action| is_match(&action.task))
    };
    has("start") && !has("stop")
}

#[test]
fn the_latest_operation_in_flight_determines_the_expected_state() {
    let ordered = |number| ActionRequestId { term: Term(21), number };
    let own = ActionRequestId::for_local_action(Term(21), BootId(7), RunId(1));
    assert!(schedules_only_start(Vec::new()));
    assert!(!schedules_only_start(vec![in_flight_operation("start", ordered(5))]));
    // Started by the DC, then stopped by the node after it lost quorum.
    assert!(schedules_only_start(vec![
        in_flight_operation("start", ordered(5)),
        in_flight_operation("stop", own)
    ]));
    // In any boot, a later local request has a higher ID.
    for boot in 0..64 {
        let own = |run| {
            ActionRequestId::for_local_action(
                Term(21),
                BootId(boot * 0x0123_4567_89ab_cdef),
                RunId(run),
            )
        };
        assert!((1..40).all(|run| own(run) < own(run + 1)), "boot {boot}");
    }
    // A restart.
    assert!(!schedules_only_start(vec![
        in_flight_operation("stop", ordered(5)),
        in_flight_operation("start", ordered(6))
    ]));
}

#[test]
fn rules_and_scores_select_the_node_action_limit() {
    let limit = |id: &str, score: u32, rule: &str, limit: u32| {
        format!(
            "<cluster_property_set id='{id}' score='{score}'>{rule}<nvpair id='{id}-n' \
             name='node-action-limit' value='{limit}'/></cluster_property_set>"
        )
    };
    let over = "<rule id='r' score='INFINITY'><date_expression id='r-d' operation='lt' \
                end='2001-01-01'/></rule>";
    let sets = limit("a", 9, over, 1) + &limit("b", 1, "", 2) + &limit("c", 5, "", 3);
    let cib = CIB.replace("</crm_config>", &format!("{sets}</crm_config>"));
    assert_eq!(scheduler_job(&cib, Vec::new()).run().limits.per_node, 3);
}

#[test]
fn rules_use_the_time_zone_of_the_dc() {
    let rule = "<constraints><rsc_location id='l' rsc='vip'><rule id='r' score='-INFINITY'>\
                <date_expression id='d' operation='date_spec'><date_spec id='s' hours='23'/>\
                </date_expression></rule></rsc_location></constraints>";
    let cib = CIB.replace("<constraints/>", rule);
    let starts = |zone| {
        let graph = SchedulerJob { zone, ..scheduler_job(&cib, Vec::new()) }
            .run()
            .graph
            .expect("a good plan");
        let is_start = |task: &Task| matches!(task, Task::Resource(op) if op.operation == "start");
        graph.actions.iter().any(|action| is_start(&action.task))
    };
    // It is 22:13 in UTC.
    assert!(starts(rota_cib::zone::Zone::default()));
    assert!(!starts(rota_cib::zone::Zone::fixed(3_600)));
}

/// A second instance was started by hand on a node that then left.
#[test]
fn a_node_that_left_a_duplicate_running_is_fenced_although_nothing_starts() {
    let away =
        "<node_state id='2' uname='n2' in_ccm='false' crmd='offline' join='down' expected='down'/>";
    let device = "<primitive id='bmc' class='stonith' type='fence_x'/></resources>";
    let cib = CIB
        .replace("</nodes>", "<node id='2' uname='n2'/></nodes>")
        .replace("</status>", &format!("{away}</status>"))
        .replace("</resources>", device)
        .replace("rc-code='7'", "rc-code='0' op-digest='f2317cad3d54cec5d7d7aa7d0bf35cf8'");
    let fenced = |property: &str| {
        let mut job =
            scheduler_job(&cib.replace("stonith-enabled' value='false", property), Vec::new());
        job.left_running.insert("n2".into(), job.cib.status.nodes[0].history.to_vec());
        job.run().fences.len()
    };
    assert_eq!(fenced("maintenance-mode' value='true"), 0);
    assert_eq!(fenced("maintenance-mode' value='false"), 1);
}

/// The instance may be promoted even if its history does not end in a promotion.
#[test]
fn no_instance_is_promoted_while_a_departed_node_may_run_a_primary() {
    let away =
        "<node_state id='2' uname='n2' in_ccm='false' crmd='offline' join='down' expected='down'/>";
    let clone = "<clone id='c'><meta_attributes id='m'><nvpair id='m1' name='promotable' value='true'/>
        </meta_attributes><primitive id='vip' class='ocf' provider='heartbeat' type='Dummy'/></clone>
        <primitive id='bmc' class='stonith' type='fence_x'/></resources>
        <constraints><rsc_location id='l' rsc='c' role='Promoted' node='n1' score='5'/></constraints>";
    let score =
        "<node id='1' uname='n1'><instance_attributes id='a'><nvpair id='a1' name='master-vip'
        value='5'/></instance_attributes></node><node id='2' uname='n2'/>";
    let cib = CIB
        .replace("stonith-enabled' value='false", "stonith-enabled' value='true")
        .replace("<node id='1' uname='n1'/>", score)
        .replace("</status>", &format!("{away}</status>"))
        .replace(
            "<primitive id='vip' class='ocf' provider='heartbeat' type='Dummy'/></resources><constraints/>",
            clone,
        );
    // The history: operation, interval in milliseconds, exit code and expected exit code.
    let promotes = |done: &[(&str, u32, i32, i32)]| {
        let mut job = scheduler_job(&cib, Vec::new());
        let mut left = job.cib.status.nodes[0].history[0].clone();
        let blank = left.operations[0].clone();
        let record =
            |(call, &(operation, interval_ms, rc, asked)): (i32, &(&str, u32, i32, i32))| {
                rota_cib::status::OperationRecord {
                    id: format!("vip_{call}").into(),
                    operation: operation.into(),
                    call_id: call.into(),
                    transition_key: Some(format!("1:1:{asked}:x").into()),
                    interval_ms,
                    rc,
                    ..blank.clone()
                }
            };
        left.operations = (1..).zip(done).map(record).collect();
        job.left_running.insert("n2".into(), vec![left]);
        // Otherwise the promotion waits for the fencing of that node.
        job.run().fences.is_empty()
    };
    assert!(
        promotes(&[("start", 0, 0, 0), ("monitor", 1_000, 0, 0)]),
        "a replica is in nobody's way"
    );
    assert!(promotes(&[("demote", 0, 0, 0)]));
    assert!(!promotes(&[("promote", 0, 0, 0)]));
    assert!(!promotes(&[("stop", 0, 1, 0)]), "it has failed to stop, in whichever role");
    assert!(!promotes(&[("monitor", 0, 191, 7)]), "it is degraded");
    assert!(!promotes(&[("start", 0, 0, 0), ("monitor", 1_000, 8, 0)]), "it was promoted by hand");
}
