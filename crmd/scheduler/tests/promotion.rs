//! Promotion when an instance has failed.

use std::collections::BTreeSet;

use rota_cib::Cib;
use rota_execution::transition::{Graph, ResourceOp, Task};
use rota_scheduler::{Options, plan};
use rota_types::WallTime;

const NOW: WallTime = WallTime(1_700_000_000);

/// An operation on record: its name, exit code, and the one that was expected.
type OpResult = (&'static str, i32, i32);

/// A node's extra attributes, promotion score and operation history.
type NodeFixture<'a> = (&'a str, i32, &'a [OpResult]);

/// A promotable clone `db` on three nodes.
fn cluster(fixtures: [NodeFixture<'_>; 3]) -> Cib {
    rota_cib::xml::read(cib_xml(fixtures).as_bytes()).unwrap()
}

fn cib_xml(fixtures: [NodeFixture<'_>; 3]) -> String {
    let (mut nodes, mut states) = (String::new(), String::new());
    for (n, (attributes, score, history)) in (1..).zip(fixtures) {
        nodes += &format!(
            r#"<node id="{n}" uname="n{n}"><instance_attributes id="a{n}">{attributes}
            <nvpair id="s{n}" name="master-db" value="{score}"/></instance_attributes></node>"#
        );
        let mut records = String::new();
        for (call, (operation, rc, wanted)) in (1..).zip(history) {
            let slot = if rc == wanted { "last_0" } else { "last_failure_0" };
            // Only the recurring Promoted-role monitor expects exit code 8.
            let interval = if *wanted == 8 { 15_000 } else { 0 };
            records += &format!(
                r#"<lrm_rsc_op id="db_{slot}" operation="{operation}" interval="{interval}" call-id="{call}"
                rc-code="{rc}" op-status="0" transition-key="1:1:{wanted}:x" last-run="1699999990"
                last-rc-change="1699999990" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>"#
            );
        }
        states += &format!(
            r#"<node_state id="{n}" uname="n{n}" in_ccm="true" crmd="online" join="member"
            expected="member"><lrm id="{n}"><lrm_resources><lrm_resource id="db" class="ocf"
            provider="pacemaker" type="Stateful">{records}</lrm_resource></lrm_resources></lrm>
            </node_state>"#
        );
    }
    format!(
        r#"<cib validate-with="pacemaker-3.7" crm_feature_set="3.16.1" epoch="1" num_updates="0"
            admin_epoch="0" have-quorum="1" dc-uuid="2"><configuration><crm_config/>
            <nodes>{nodes}</nodes><resources><primitive id="f" class="stonith" type="fence_x"/>
            <clone id="c"><meta_attributes id="m"><nvpair id="m1" name="promotable" value="true"/>
            <nvpair id="m2" name="notify" value="true"/></meta_attributes>
            <primitive id="db" class="ocf" provider="pacemaker" type="Stateful"/></clone></resources>
            <constraints/></configuration><status>{states}</status></cib>"#
    )
}

fn operations<'g>(graph: &'g Graph, name: &str) -> Vec<(&'g str, &'g ResourceOp)> {
    let of = |action: &'g rota_execution::transition::Action| match &action.task {
        Task::Resource(op) if op.operation == name => {
            Some((action.node.as_ref()?.0.as_str(), op.as_ref()))
        }
        _ => None,
    };
    graph.actions.iter().filter_map(of).collect()
}

const REPLICA: &[OpResult] = &[("start", 0, 0)];
const PRIMARY: &[OpResult] = &[("promote", 0, 0)];
/// A probe found an instance that was promoted when its host crashed.
const CRASHED_PRIMARY: &[OpResult] = &[("monitor", 9, 7)];

/// Regression: a preferred primary returned after a power cut, and its successor's writes were lost.
#[test]
fn healthy_primary_is_not_demoted_for_a_failed_instance() {
    let cib = cluster([("", 1000, PRIMARY), ("", 2000, CRASHED_PRIMARY), ("", 900, REPLICA)]);
    let graph = plan(&cib, NOW, &Options::default()).graph;
    let demoted: Vec<&str> = operations(&graph, "demote").iter().map(|(node, _)| *node).collect();
    assert_eq!(demoted, ["n2"]);
    assert!(operations(&graph, "promote").is_empty());
}

/// Regression: an instance was promoted before it had replicated anything, and all others followed it.
#[test]
fn healthy_primary_is_not_demoted_for_a_stopped_instance() {
    let preferred = r#"<constraints><rsc_location id="l" rsc="c" role="Promoted" node="n2" score="INFINITY"/>
        </constraints>"#;
    for (history, promoted) in [(&[("monitor", 7, 7)][..], None), (REPLICA, Some("n2"))] {
        let text = cib_xml([("", 1000, PRIMARY), ("", -1, history), ("", 900, REPLICA)]);
        let cib =
            rota_cib::xml::read(text.replace("<constraints/>", preferred).as_bytes()).unwrap();
        let options = Options { serves_on: true, ..Options::default() };
        let graph = plan(&cib, NOW, &options).graph;
        let promotions = operations(&graph, "promote");
        assert_eq!(promotions.first().map(|(node, _)| *node), promoted);
        assert_eq!(operations(&graph, "demote").len(), promotions.len());
    }
}

/// If the transition is replaced during recovery, PostgreSQL's agent must still see the instance as the primary.
/// Otherwise it loses the election and its latest changes.
#[test]
fn primary_recovery_continues_across_transitions() {
    let failed: &[OpResult] = &[("promote", 0, 0), ("monitor", 7, 8)];
    let states: [&[OpResult]; 3] = [
        &[("monitor", 7, 8), ("demote", 0, 0)],
        &[("monitor", 7, 8), ("demote", 0, 0), ("stop", 0, 0)],
        &[("demote", 0, 0), ("stop", 0, 0), ("start", 0, 0)],
    ];
    let plan_for = |history: &[OpResult], recovering| {
        let cib = cluster([("", 1001, history), ("", 1000, REPLICA), ("", 900, REPLICA)]);
        plan(&cib, NOW, &Options { recovering, ..Options::default() })
    };
    let notify_list = |plan: &rota_scheduler::Plan| {
        let promotions = operations(&plan.graph, "promote");
        let [("n1", promotion)] = promotions[..] else { panic!("{promotions:?}") };
        let list = promotion.meta.iter().find(|(name, _)| name.ends_with("notify_master_uname"));
        list.unwrap().1.trim().to_owned()
    };
    let first = plan_for(failed, BTreeSet::new());
    assert_eq!(notify_list(&first), "n1");
    for history in states {
        let next = plan_for(history, first.recovers.clone());
        assert_eq!(notify_list(&next), "n1", "{history:?}");
        assert_eq!(next.recovers, first.recovers, "and the one after it");
        assert_eq!(
            notify_list(&plan_for(history, BTreeSet::new())),
            "",
            "it is promoted for the first time"
        );
    }
    let history = plan_for(PRIMARY, first.recovers.clone());
    assert!(history.recovers.is_empty(), "it is over");
}

/// Regression: a cleanup of a recovered primary restarted its virtual IP before the primary was probed.
#[test]
fn dependent_of_the_primary_does_not_stop_before_the_probe() {
    let needs = r#"<constraints>
        <rsc_colocation id="k" rsc="ip" with-rsc="c" with-rsc-role="Promoted" score="INFINITY"/>
        <rsc_order id="o" first="c" first-action="promote" then="ip" then-action="start"/></constraints>"#;
    let ip = r#"class="ocf" provider="pacemaker" type="Dummy""#;
    let runs = format!(
        r#"<lrm_resource id="ip" {ip}><lrm_rsc_op id="ip_last_0" operation="start" interval="0" call-id="9"
        rc-code="0" op-status="0" transition-key="1:1:0:x" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8"/>
        </lrm_resource></lrm_resources>"#
    );
    for notify in ["true", "false"] {
        let text = cib_xml([("", 1000, &[]), ("", 900, REPLICA), ("", 900, REPLICA)])
            .replace("<constraints/>", needs)
            .replace("</clone>", &format!(r#"</clone><primitive id="ip" {ip}/>"#))
            .replace(r#"name="notify" value="true""#, &format!(r#"name="notify" value="{notify}""#))
            .replacen("</lrm_resources>", &runs, 1);
        let graph =
            plan(&rota_cib::xml::read(text.as_bytes()).unwrap(), NOW, &Options::default()).graph;
        let is = |action: &rota_execution::transition::Action, what: &str, which: &str| matches!(&action.task, Task::Resource(op) if op.operation == what && op.resource == which);
        for stop in graph.actions.iter().filter(|action| is(action, "stop", "ip")) {
            let waits = |id: &rota_execution::transition::ActionId| {
                graph.action(*id).is_some_and(|input| is(input, "monitor", "db"))
            };
            assert!(stop.inputs.iter().any(waits), "notify={notify}: {stop:?}");
        }
        assert!(graph.actions.iter().any(|action| is(action, "monitor", "db")));
    }
}

/// The node enters maintenance between the failed demote and the stop.
#[test]
fn no_promotion_after_failed_demote_on_a_node_in_maintenance() {
    let maintenance = r#"<nvpair id="keep" name="maintenance" value="true"/>"#;
    for (attributes, promotes) in [(maintenance, 0), ("", 1)] {
        let demoted = (attributes, 1000, &[("promote", 0, 0), ("demote", 1, 0)][..]);
        let cib = cluster([demoted, ("", 900, REPLICA), ("", 800, REPLICA)]);
        let graph = plan(&cib, NOW, &Options::default()).graph;
        assert_eq!(operations(&graph, "promote").len(), promotes, "{attributes}");
    }
}

/// A monitor with `on-fail=block` has also failed, so no stop follows the demote.
#[test]
fn no_promotion_after_failed_demote_of_a_blocked_instance() {
    let (demote, monitor) = (("demote", 1, 0), ("monitor", 1, 8));
    for failed in [[demote, monitor], [monitor, demote]] {
        for (on_fail, promotes) in [("block", 0), ("restart", 1)] {
            let monitored = format!(
                r#"type="Stateful"><operations><op id="o" name="monitor" interval="15s" role="Promoted"
                on-fail="{on_fail}"/></operations></primitive></clone>"#
            );
            let text = cib_xml([("", 1, &failed), ("", 900, REPLICA), ("", 800, REPLICA)])
                .replace(r#"type="Stateful"/></clone>"#, &monitored)
                .replace(r#"last_failure_0" operation="demote""#, r#"last_0" operation="demote""#);
            let cib = rota_cib::xml::read(text.as_bytes()).unwrap();
            let options = Options { awaits_recovery: true, ..Options::default() };
            let graph = plan(&cib, NOW, &options).graph;
            assert_eq!(operations(&graph, "promote").len(), promotes, "{on_fail}: {failed:?}");
            assert_eq!(rota_verifier::check(&cib, &graph, true), [], "{on_fail}: {failed:?}");
        }
    }
}

/// The demote of a dead primary fails, and its record replaces that of the failed monitor.
#[test]
fn a_failed_demote_keeps_the_response_of_the_promoted_monitor() {
    let dead: &[OpResult] = &[("demote", 7, 0), ("stop", 0, 0)];
    for (monitor, demote, restarts, promotes) in [
        (r#"role="Promoted" on-fail="standby""#, "", false, 1),
        (r#"role="Promoted" on-fail="stop""#, "", false, 0),
        (r#"role="Promoted" on-fail="stop""#, r#"on-fail="restart""#, true, 1),
        (r#"role="Promoted" on-fail="stop" enabled="false""#, "", true, 1),
        (r#"role="Unpromoted" on-fail="stop""#, "", true, 1),
        (r#"role="Promoted" on-fail="fence""#, "", true, 1),
    ] {
        let configured = format!(
            r#"type="Stateful"><operations><op id="o" name="monitor" interval="15s" {monitor}/>
            <op id="d" name="demote" interval="0s" {demote}/></operations></primitive></clone>"#
        );
        let text = cib_xml([("", 1, dead), ("", 900, REPLICA), ("", 800, REPLICA)])
            .replace(r#"type="Stateful"/></clone>"#, &configured);
        let cib = rota_cib::xml::read(text.as_bytes()).unwrap();
        let graph = plan(&cib, NOW, &Options::default()).graph;
        let starts = operations(&graph, "start");
        let restarted = starts.iter().any(|(node, op)| *node == "n1" && op.resource != "f");
        assert_eq!(restarted, restarts, "{monitor}, {demote}");
        assert_eq!(operations(&graph, "promote").len(), promotes, "{monitor}, {demote}");
    }
}

/// Regression: a primary whose probe failed after a refresh in maintenance was treated as a replica.
#[test]
fn no_promotion_while_an_unmanaged_instance_has_an_unknown_role() {
    let maintenance = r#"<nvpair id="m9" name="maintenance" value="true"/>"#;
    let (unknown, replica): (&[OpResult], &[OpResult]) =
        (&[("monitor", 1, 7)], &[("monitor", 0, 7)]);
    for (attributes, found, second, promotes) in [
        (maintenance, unknown, REPLICA, 0),
        (maintenance, replica, REPLICA, 1),
        ("", unknown, REPLICA, 1),
        // The current primary keeps its role although another instance scores higher.
        (maintenance, unknown, PRIMARY, 0),
    ] {
        let cib = cluster([(attributes, 1, found), ("", 800, second), ("", 900, REPLICA)]);
        let graph = plan(&cib, NOW, &Options { awaits_recovery: true, ..Options::default() }).graph;
        assert_eq!(operations(&graph, "promote").len(), promotes, "{attributes} {found:?}");
        assert!(operations(&graph, "demote").is_empty(), "{attributes} {found:?}");
    }
}

/// Regression: a manually promoted replica was blocked, and the other replica then replaced the primary.
#[test]
fn blocked_promoted_instance_counts_against_promoted_max_at_any_rank() {
    let monitored = r#"type="Stateful"><operations><op id="o" name="monitor" interval="15s" role="Promoted"
        on-fail="block"/></operations></primitive></clone>"#;
    let blocked: &[OpResult] = &[("start", 0, 0), ("monitor", 9, 8)];
    for (max, changes) in [(1, 0), (2, 1)] {
        let max = format!(r#"<nvpair id="m3" name="promoted-max" value="{max}"/><nvpair id="m2""#);
        let text = cib_xml([("", 10, PRIMARY), ("", 100, REPLICA), ("", 1, blocked)])
            .replace(r#"type="Stateful"/></clone>"#, monitored)
            .replace(r#"<nvpair id="m2""#, &max);
        let cib = rota_cib::xml::read(text.as_bytes()).unwrap();
        let graph = plan(&cib, NOW, &Options { awaits_recovery: true, ..Options::default() }).graph;
        assert_eq!(operations(&graph, "promote").len(), changes, "{max}");
        assert_eq!(operations(&graph, "demote").len(), changes, "{max}");
    }
}

/// PostgreSQL's agent waits for every listed instance, so listing a blocked one prevents promotion.
#[test]
fn blocked_instance_is_omitted_from_notification_lists() {
    let failed_stop: &[OpResult] = &[("stop", 1, 0)];
    let cib = cluster([("", 1000, REPLICA), ("", -1, failed_stop), ("", 900, REPLICA)]);
    let options = Options {
        fencing_exemptions: BTreeSet::from([("db".into(), "n2".into())]),
        ..Options::default()
    };
    let graph = plan(&cib, NOW, &options).graph;
    let promotions = operations(&graph, "promote");
    let [("n1", promotion)] = promotions[..] else { panic!("{promotions:?}") };
    let notify_list = |name: &str| {
        let list = promotion.meta.iter().find(|(key, _)| key.contains(name)).unwrap();
        list.1.split_whitespace().collect::<Vec<_>>()
    };
    assert_eq!(notify_list("notify_slave_uname"), ["n1", "n3"]);
    assert_eq!(notify_list("notify_active_uname"), ["n1", "n3"]);
}

/// The failed role change expired before the scheduler ran. An older monitor result must not be trusted.
#[test]
fn instance_is_probed_after_a_failed_role_change_expires() {
    let expires = r#"<nvpair id="t" name="failure-timeout" value="7s"/><nvpair id="m2""#;
    let monitor = r#"<lrm_rsc_op id="db_monitor_2000" operation="monitor" interval="2000" call-id="0" rc-code="0"
        op-status="0" transition-key="1:1:0:x" last-rc-change="1699999980"/><lrm_rsc_op id="db_last_failure_0""#;
    for operation in ["promote", "demote"] {
        let failed: &[OpResult] =
            if operation == "promote" { &[("promote", 1, 0)] } else { &[("demote", 1, 0)] };
        let document = cib_xml([("", 1, failed), ("", 900, REPLICA), ("", 800, REPLICA)])
            .replace(r#"<nvpair id="m2""#, expires)
            .replace(r#"<lrm_rsc_op id="db_last_failure_0""#, monitor);
        let cib = rota_cib::xml::read(document.as_bytes()).unwrap();
        let graph = plan(&cib, NOW, &Options::default()).graph;
        let monitors = operations(&graph, "monitor");
        let is_probe = |(node, op): &(&str, &ResourceOp)| {
            *node == "n1" && op.primitive_id() == "db" && op.interval == 0
        };
        assert!(monitors.iter().any(is_probe), "{operation}");
        assert_eq!(rota_verifier::check(&cib, &graph, true), [], "{operation}");
    }
}

/// Regression: `op promote interval=1s` recurred on every replica and promoted all three.
#[test]
fn state_changing_operations_never_recur() {
    let steps =
        ["start", "stop", "promote", "demote", "migrate_to", "migrate_from", "reload-agent"];
    let roles = ["", r#"role="Promoted""#, r#"role="Unpromoted""#, r#"role="Stopped""#];
    let repeated = |name: &str, role: &str| {
        let with = format!(
            r#"type="Stateful"><operations><op id="o" name="{name}" interval="1s" {role}/></operations>
            </primitive></clone>"#
        );
        let document = cib_xml([("", 9, PRIMARY), ("", 5, REPLICA), ("", 5, REPLICA)])
            .replace(r#"type="Stateful"/></clone>"#, &with);
        let cib = rota_cib::xml::read(document.as_bytes()).unwrap();
        let graph = plan(&cib, NOW, &Options::default()).graph;
        operations(&graph, name).iter().filter(|(_, op)| op.interval > 0).count()
    };
    assert_eq!(repeated("monitor", ""), 2);
    for (name, role) in steps.into_iter().flat_map(|name| roles.map(|role| (name, role))) {
        assert_eq!(repeated(name, role), 0, "{name} {role}");
    }
}
