//! Failure detection and the response to failed stops.

use std::collections::BTreeSet;

use rota_cib::Cib;
use rota_execution::transition::Task;
use rota_scheduler::{Options, Plan, plan};
use rota_types::WallTime;

const NOW: WallTime = WallTime(1_700_000_000);

/// A two-node cluster with fencing and one resource `a`, which has the given history on n1.
fn cluster(resource: &str, operations: &str) -> Cib {
    let text = format!(
        r#"<cib validate-with="pacemaker-3.7" crm_feature_set="3.16.1" epoch="1" num_updates="0"
            admin_epoch="0" have-quorum="1" dc-uuid="2"><configuration><crm_config>
            <cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="true"/>
            </cluster_property_set></crm_config>
            <nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
            <resources><primitive id="f" class="stonith" type="fence_ipmilan"/>{resource}
            </resources><constraints/></configuration><status>
            <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
            <lrm id="1"><lrm_resources><lrm_resource id="a" class="ocf" provider="pacemaker"
            type="Dummy">{operations}</lrm_resource></lrm_resources></lrm></node_state>
            <node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member">
            <lrm id="2"><lrm_resources/></lrm></node_state></status></cib>"#
    );
    rota_cib::xml::read(text.as_bytes()).unwrap()
}

const PRIMITIVE: &str = r#"<primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/>"#;

fn op_record_xml(
    slot: &str,
    operation: &str,
    call: u8,
    [rc, status, wanted]: [i32; 3],
    exit_reason: &str,
) -> String {
    let at = NOW.0 - 10;
    format!(
        r#"<lrm_rsc_op id="a_{slot}" operation="{operation}" interval="0" call-id="{call}"
            rc-code="{rc}" op-status="{status}" transition-key="1:1:{wanted}:x" exit-reason="{exit_reason}"
            last-rc-change="{at}" last-run="{at}" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>"#
    )
}

fn history_after_start(last: String) -> String {
    op_record_xml("last_0", "start", 1, [0, 0, 0], "") + &last
}

fn fenced_nodes(plan: &Plan) -> Vec<String> {
    let target = |task: &Task| match task {
        Task::Fence { target, .. } => Some(target.0.to_string()),
        _ => None,
    };
    plan.graph.actions.iter().filter_map(|action| target(&action.task)).collect()
}

fn stuck_reasons(plan: &Plan) -> String {
    let lines = plan
        .blocked_reasons
        .iter()
        .filter(|s| s.resource == "a")
        .map(rota_scheduler::explain::StuckResource::to_line);
    lines.collect::<Vec<_>>().join("\n")
}

fn plan_with_explanations(cib: &Cib, options: Options) -> Plan {
    plan(cib, NOW, &Options { explain: true, ..options })
}

#[test]
fn failed_stop_fences_the_node() {
    let cib = cluster(
        PRIMITIVE,
        &history_after_start(op_record_xml("last_failure_0", "stop", 2, [1, 0, 0], "disk on fire")),
    );
    assert_eq!(fenced_nodes(&plan_with_explanations(&cib, Options::default())), ["n1"]);
}

#[test]
fn unexecutable_stop_blocks_the_resource_without_fencing() {
    let refused = [
        "Argument list too long (os error 7)",
        "No such file or directory (os error 2)",
        "Too many open files (os error 24)",
        "Cannot allocate memory (os error 12)",
    ];
    for exit_reason in refused {
        let failed = op_record_xml("last_failure_0", "stop", 2, [1, 4, 0], exit_reason);
        let plan = plan_with_explanations(
            &cluster(PRIMITIVE, &history_after_start(failed)),
            Options::default(),
        );
        assert_eq!(fenced_nodes(&plan), [""; 0], "{exit_reason}");
        let line = stuck_reasons(&plan);
        assert!(line.contains("its stop could not be executed at all"), "{line}");
        assert!(
            line.contains(exit_reason) && line.contains("-> rota resource cleanup a node=n1"),
            "{line}"
        );
        assert_eq!(plan.placements.iter().find(|p| p.resource == "a").unwrap().from.len(), 1);
    }
}

/// The operation status decides, regardless of the exit reason.
#[test]
fn stop_with_missing_agent_causes_no_fencing() {
    for exit_reason in
        ["/x/agent is not executable", "could not be executed: Exec format error", ""]
    {
        let failed = op_record_xml("last_failure_0", "stop", 2, [1, 7, 0], exit_reason);
        let plan = plan_with_explanations(
            &cluster(PRIMITIVE, &history_after_start(failed)),
            Options::default(),
        );
        assert_eq!(fenced_nodes(&plan), [""; 0], "{exit_reason}");
        let line = stuck_reasons(&plan);
        assert!(line.contains("its stop could not be executed at all"), "{line}");
    }
}

#[test]
fn failed_stop_of_an_executed_agent_fences_regardless_of_exit_reason() {
    // Errors reported by the agent itself, and execution errors other than a refusal to start it.
    let ends = [
        ([1, 0, 0], "cannot open /x: No such file or directory (os error 2)"),
        ([1, 4, 0], "killed by signal 9"),
        ([1, 4, 0], ""),
        ([1, 4, 0], "Input/output error (os error 5)"),
        ([1, 2, 0], "timed out"),
    ];
    for (numbers, exit_reason) in ends {
        let failed = op_record_xml("last_failure_0", "stop", 2, numbers, exit_reason);
        let plan = plan_with_explanations(
            &cluster(PRIMITIVE, &history_after_start(failed)),
            Options::default(),
        );
        assert_eq!(fenced_nodes(&plan), ["n1"], "{exit_reason}");
    }
}

#[test]
fn resource_that_already_caused_fencing_does_not_fence_another_node() {
    let failed =
        history_after_start(op_record_xml("last_failure_0", "stop", 2, [1, 0, 0], "disk on fire"));
    let fencing_exemptions = |id: &str| {
        let fencing_exemptions =
            BTreeSet::from([(id.into(), "n1".into()), ("a".into(), "n2".into())]);
        Options { fencing_exemptions, ..Options::default() }
    };
    let plain = cluster(PRIMITIVE, &failed);
    let plan = plan_with_explanations(&plain, fencing_exemptions("a"));
    assert_eq!(fenced_nodes(&plan), [""; 0]);
    let line = stuck_reasons(&plan);
    assert!(line.contains("it has already caused a fencing"), "{line}");
    assert!(line.contains("-> rota resource cleanup a"), "{line}");
    assert_eq!(
        fenced_nodes(&plan_with_explanations(&plain, fencing_exemptions("b"))),
        ["n1"],
        "another one's debt"
    );
    // This also holds with an explicit `on-fail=fence`, and for clone instances named by their primitive.
    let stop = r#"<operations><op id="s" name="stop" on-fail="fence"/></operations></primitive>"#;
    let explicit = PRIMITIVE.replace("/>", ">") + stop;
    assert_eq!(
        fenced_nodes(&plan_with_explanations(
            &cluster(&explicit, &failed),
            fencing_exemptions("a")
        )),
        [""; 0]
    );
    let cloned = format!(r#"<clone id="c">{PRIMITIVE}</clone>"#);
    assert_eq!(
        fenced_nodes(&plan_with_explanations(&cluster(&cloned, &failed), Options::default())),
        ["n1"]
    );
    assert_eq!(
        fenced_nodes(&plan_with_explanations(&cluster(&cloned, &failed), fencing_exemptions("a"))),
        [""; 0]
    );
}

#[test]
fn probe_findings_and_degraded_results_are_not_failures() {
    let failed = |operation: &str, numbers: [i32; 3]| {
        let cib = cluster(PRIMITIVE, &op_record_xml("x", operation, 1, numbers, ""));
        let history = &cib.status.nodes[0].history[0];
        history.operations[0].has_failed()
    };
    // Each case is [exit code, status, expected code]. A probe that determines the state has not failed.
    for numbers in [[0, 0, 7], [8, 0, 7], [7, 0, 0], [7, 0, 7], [190, 0, 7], [191, 0, 8]] {
        assert!(!failed("monitor", numbers), "probe {numbers:?}");
    }
    for numbers in [[1, 0, 7], [9, 0, 7], [5, 0, 7], [1, 4, 7], [1, 2, 7]] {
        assert!(failed("monitor", numbers), "probe {numbers:?}");
    }
    for numbers in [[0, 0, 0], [190, 0, 0], [190, 4, 0], [191, 0, 8], [191, 4, 8]] {
        assert!(!failed("promote", numbers), "{numbers:?}");
    }
    for numbers in [[1, 0, 0], [191, 0, 0], [190, 0, 8], [7, 0, 0], [3, 0, 0], [99, 0, 0]] {
        assert!(failed("promote", numbers), "{numbers:?}");
    }
}

/// `crm_simulate` recovers such an instance too, but not a primitive in the same situation.
#[test]
fn instance_recovers_although_its_interleaved_dependent_is_blocked() {
    let op = |id: &str, operation: &str, interval: u32, call: u32, [rc, wanted]: [i32; 2]| {
        format!(
            r#"<lrm_rsc_op id="{id}" operation="{operation}" interval="{interval}" call-id="{call}"
                rc-code="{rc}" op-status="0" transition-key="1:1:{wanted}:x"/>"#
        )
    };
    let known = |name: &str, operations: &[String]| {
        let operations = operations.concat();
        format!(
            r#"<lrm_resource id="{name}" class="ocf" provider="pacemaker" type="Dummy">{operations}
                </lrm_resource>"#
        )
    };
    let web = [
        op("web_last_0", "start", 0, 1, [0, 0]),
        op("web_last_failure_0", "monitor", 2000, 3, [7, 0]),
    ];
    let db =
        [op("db_last_0", "start", 0, 2, [0, 0]), op("db_last_failure_0", "stop", 0, 4, [1, 0])];
    let histories = known("web", &web) + &known("db", &db);
    let text = format!(
        r#"<cib validate-with="pacemaker-3.7" crm_feature_set="3.16.1" epoch="1" num_updates="0"
            admin_epoch="0" have-quorum="1" dc-uuid="1"><configuration><crm_config>
            <cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/>
            </cluster_property_set></crm_config><nodes><node id="1" uname="n1"/></nodes><resources>
            <clone id="webs"><primitive id="web" class="ocf" provider="pacemaker" type="Dummy"/></clone>
            <clone id="dbs"><meta_attributes id="m"><nvpair id="m1" name="interleave" value="true"/>
            </meta_attributes><primitive id="db" class="ocf" provider="pacemaker" type="Dummy"/></clone>
            </resources><constraints><rsc_order id="order" first="webs" then="dbs"/></constraints>
            </configuration><status><node_state id="1" uname="n1" in_ccm="true" crmd="online"
            join="member" expected="member"><lrm id="1"><lrm_resources>{histories}</lrm_resources></lrm>
            </node_state></status></cib>"#
    );
    let cib = rota_cib::xml::read(text.as_bytes()).unwrap();
    let plan = plan(&cib, NOW, &Options::default());
    let does = |wanted: &str| {
        plan.graph.actions.iter().any(|action| match &action.task {
            Task::Resource(op) => op.resource == "web" && op.operation == wanted,
            _ => false,
        })
    };
    assert!(does("stop") && does("start"));
}

/// From seed 82000856, where a virtual IP stopped while a dependent group was still stopping.
#[test]
fn dependency_stops_after_its_group_even_if_a_later_resource_is_blocked() {
    let case = include_bytes!("group-before-blocked.xml");
    let mut cib = rota_cib::xml::read(case).unwrap();
    let planned = plan(&cib, NOW, &Options::default());
    let lines = rota_scheduler::simulate::execute(&mut cib, &planned.graph, &Vec::new(), NOW);
    let stop = |id: &str| {
        let is_it = |line: &String| {
            line.split_whitespace().collect::<Vec<_>>().windows(2).any(|two| two == [id, "stop"])
        };
        lines.iter().position(is_it).unwrap_or_else(|| panic!("{id}: {lines:#?}"))
    };
    assert!(stop("gb") < stop("ga") && stop("ga") < stop("vip"), "{lines:#?}");
}

#[test]
fn stopped_role_monitor_is_rescheduled_after_parameter_change() {
    let is_rescheduled = |parameters: &str| {
        let resource = format!(
            r#"<primitive id="a" class="ocf" provider="pacemaker" type="Dummy">
            <meta_attributes id="m"><nvpair id="m1" name="target-role" value="Stopped"/></meta_attributes>
            <instance_attributes id="i">{parameters}</instance_attributes><operations>
            <op id="w" name="monitor" interval="20s" role="Stopped"/></operations></primitive>"#
        );
        let monitor = op_record_xml("monitor_20000", "monitor", 2, [7, 0, 7], "")
            .replace(r#"interval="0""#, r#"interval="20000""#)
            .replace("f2317cad3d54cec5d7d7aa7d0bf35cf8", "4811cef7f7f94e3a35a70be7916cb2fd");
        let cib =
            cluster(&resource, &(op_record_xml("last_0", "monitor", 1, [7, 0, 7], "") + &monitor));
        let actions = plan(&cib, NOW, &Options::default()).graph.actions;
        actions.iter().any(|action| {
            action.node.as_ref().is_some_and(|node| node.0 == "n1")
                && matches!(&action.task, Task::Resource(op) if op.interval == 20_000)
        })
    };
    assert!(!is_rescheduled(""));
    assert!(is_rescheduled(r#"<nvpair id="i1" name="fake" value="new"/>"#));
}

/// Regression: a dependent service was not recovered after the loss of its node.
#[test]
fn blocked_move_does_not_keep_dependents_stopped() {
    let text = include_str!("base-before-blocked.xml");
    let is_up = |line: &&str| !line.contains("ga_last_0");
    let stopped: String = text.lines().filter(is_up).collect();
    let live = Options { stays_if_held: true, ..Options::default() };
    let steps = |text: &str, options: &Options| {
        let graph = plan(&rota_cib::xml::read(text.as_bytes()).unwrap(), NOW, options).graph;
        let steps = graph.actions.into_iter().filter_map(|action| match action.task {
            Task::Resource(op) if !op.is_monitor() => Some(op.key.to_string()),
            _ => None,
        });
        steps.collect::<Vec<_>>()
    };
    assert_eq!(steps(text, &Options::default()), ["ga_stop_0"], "as in Pacemaker");
    assert!(steps(text, &live).is_empty());
    assert!(steps(&stopped, &Options::default()).is_empty(), "as in Pacemaker");
    assert_eq!(steps(&stopped, &live), ["ga_start_0"]);

    let cib = rota_cib::xml::read(text.as_bytes()).unwrap();
    let exit_reason =
        |id| rota_scheduler::explain::explain_placement(&cib, NOW, live.clone(), id, None).unwrap();
    assert!(format!("{:?}", exit_reason("vip")).contains("cannot move"));
    assert!(!format!("{:?}", exit_reason("ga")).contains("stops on"));
}
