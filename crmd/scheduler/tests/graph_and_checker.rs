//! The fields of transition actions, and the checker's findings on altered transitions.

use rota_cib::Cib;
use rota_cib::nvset::{NvPair, NvSet};
use rota_execution::transition::{Digests, Graph, ResourceOp, Task};
use rota_scheduler::agent_params::AgentParams;
use rota_scheduler::{Options, plan};
use rota_types::{NodeName, WallTime};
use rota_verifier::{Finding, check};

const NOW: WallTime = WallTime(1_700_000_000);

/// A two-node cluster with the given options, resources, constraints and node histories.
fn cluster(options: &str, resources: &str, constraints: &str, nodes: [&str; 2]) -> Cib {
    let state = |n: usize, inner: &str| {
        let membership = if inner.starts_with("lost") {
            r#"in_ccm="false" crmd="offline" join="down" expected="member""#
        } else {
            r#"in_ccm="true" crmd="online" join="member" expected="member""#
        };
        let inner = inner.trim_start_matches("lost");
        format!(
            r#"<node_state id="{n}" uname="n{n}" {membership}><lrm id="{n}"><lrm_resources>{inner}
               </lrm_resources></lrm></node_state>"#
        )
    };
    let text = format!(
        r#"<cib validate-with="pacemaker-3.7" crm_feature_set="3.16.1" epoch="1" num_updates="0"
            admin_epoch="0" have-quorum="1" dc-uuid="1"><configuration><crm_config>
            <cluster_property_set id="o">{options}</cluster_property_set></crm_config>
            <nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
            <resources>{resources}</resources><constraints>{constraints}</constraints>
            </configuration><status>{}{}</status></cib>"#,
        state(1, nodes[0]),
        state(2, nodes[1]),
    );
    rota_cib::xml::read(text.as_bytes()).unwrap()
}

fn dummy_xml(id: &str, inner: &str) -> String {
    format!(
        r#"<primitive id="{id}" class="ocf" provider="pacemaker" type="Dummy">{inner}</primitive>"#
    )
}

fn history_xml(resource: &str, operation: &str, rc: i32, extra_attributes: &str) -> String {
    let wanted = if operation == "monitor" { 7 } else { 0 };
    format!(
        r#"<lrm_resource id="{resource}" class="ocf" provider="pacemaker" type="Dummy">
           <lrm_rsc_op id="{resource}_last_0" operation="{operation}" interval="0" call-id="2"
            rc-code="{rc}" op-status="0" transition-key="1:1:{wanted}:x"
            op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" {extra_attributes}/></lrm_resource>"#
    )
}

fn find_operation<'g>(graph: &'g Graph, resource: &str, operation: &str) -> &'g ResourceOp {
    graph
        .actions
        .iter()
        .find_map(|a| match &a.task {
            Task::Resource(op) if op.resource == resource && op.operation == operation => Some(op),
            _ => None,
        })
        .unwrap()
}

/// Moves the start of a resource to another node.
fn move_start(graph: &mut Graph, resource: &str, node: &str) {
    for action in &mut graph.actions {
        if matches!(&action.task, Task::Resource(op)
            if op.resource == resource && op.operation == "start")
        {
            action.node = Some(NodeName(node.into()));
        }
    }
}

const NO_FENCING: &str = r#"<nvpair id="s" name="stonith-enabled" value="false"/>"#;

#[test]
fn fencing_of_the_higher_priority_node_is_delayed() {
    let options = r#"<nvpair id="p" name="priority-fencing-delay" value="15s"/>"#;
    let device = r#"<primitive id="f" class="stonith" type="fence_dummy"/>"#;
    let heavy = r#"<meta_attributes id="m"><nvpair id="mp" name="priority" value="5"/>
                   </meta_attributes>"#;
    let delay = |runs_on_lost: bool| {
        let runs = history_xml("a", "start", 0, "");
        let lost = if runs_on_lost { format!("lost{runs}") } else { "lost".into() };
        let here = if runs_on_lost { String::new() } else { runs };
        let resources = format!("{device}{}", dummy_xml("a", heavy));
        let cib = cluster(options, &resources, "", [&here, &lost]);
        let planned = plan(&cib, NOW, &Options::default());
        planned.graph.actions.iter().find_map(|a| match &a.task {
            Task::Fence { target, delay_s, .. } if target.as_str() == "n2" => Some(*delay_s),
            _ => None,
        })
    };
    assert_eq!(delay(true), Some(15));
    assert_eq!(delay(false), Some(0));
}

#[test]
fn restart_and_secure_digests_are_reproduced_from_recorded_parameter_names() {
    let params = r#"<instance_attributes id="i"><nvpair id="i1" name="state" value="/run/a"/>
                    <nvpair id="i2" name="passwd" value="x"/></instance_attributes>"#;
    let resources = dummy_xml("a", params);
    let unknown = cluster(NO_FENCING, &resources, "", ["", ""]);
    let planned = plan(&unknown, NOW, &Options::default());
    let start = find_operation(&planned.graph, "a", "start");
    assert_eq!(start.digests.restart, None);

    let agent = AgentParams { fixed: Some(vec!["state".into()]), secret: vec!["passwd".into()] };
    let reported = agent.digests(&start.params, 0, false);
    assert_eq!(reported.force_restart.as_deref(), Some(" state "));
    assert_eq!(reported.secure_params.as_deref(), Some(" passwd "));
    assert_eq!(reported.restart, reported.secure, "both leave the password out");
    assert_ne!(reported.restart.as_ref(), Some(&start.digests.all));

    let names = r#"op-force-restart=" state " op-secure-params=" passwd ""#;
    let recorded = history_xml("a", "stop", 0, names);
    let known = cluster(NO_FENCING, &resources, "", [&recorded, ""]);
    let planned = plan(&known, NOW, &Options::default());
    let again = find_operation(&planned.graph, "a", "start").digests.clone();
    assert_eq!(
        again,
        Digests { all: start.digests.all.clone(), start: start.digests.start.clone(), ..reported }
    );
}

/// Regression: with notifications the ordering was lost, and instances started before they had stopped.
#[test]
fn dependent_of_a_starting_clone_is_not_migrated_with_or_without_notifications() {
    let may_migrate = r#"<meta_attributes id="m"><nvpair id="m1" name="allow-migrate" value="true"/>
                         </meta_attributes>"#;
    let constraints = r#"<rsc_location id="l" rsc="a" node="n1" score="-INFINITY"/>
                         <rsc_order id="after" first="c" then="a"/>"#;
    for notify in [false, true] {
        let clone = format!(
            r#"<clone id="c"><meta_attributes id="cm"><nvpair id="cm1" name="notify" value="{notify}"/>
               </meta_attributes>{}</clone>"#,
            dummy_xml("b", "")
        );
        let both = history_xml("a", "start", 0, "") + &history_xml("b", "start", 0, "");
        let neither = history_xml("a", "monitor", 7, "") + &history_xml("b", "monitor", 7, "");
        let resources = dummy_xml("a", may_migrate) + &clone;
        let cib = cluster(NO_FENCING, &resources, constraints, [&both, &neither]);
        let graph = plan(&cib, NOW, &Options::default()).graph;
        let mut ops = graph.actions.iter().filter_map(|action| match &action.task {
            Task::Resource(op) if op.resource == "a" => Some(op.operation.as_str()),
            _ => None,
        });
        assert!(ops.clone().any(|op| op == "start"), "notify={notify}");
        assert!(!ops.any(|op| op == "migrate_to"), "notify={notify}");
    }
}

#[test]
fn fully_reloadable_agent_has_an_empty_force_restart_list() {
    let agent = AgentParams { fixed: Some(vec![]), secret: vec![] };
    assert_eq!(agent.digests(&[], 0, false).force_restart.as_deref(), Some(" "));
}

#[test]
fn checker_reports_a_start_that_violates_anti_colocation() {
    let apart = r#"<rsc_colocation id="c" rsc="b" with-rsc="a" score="-INFINITY"/>"#;
    let resources = format!("{}{}", dummy_xml("a", ""), dummy_xml("b", ""));
    let runs = history_xml("a", "start", 0, "");
    let cib = cluster(NO_FENCING, &resources, apart, [&runs, ""]);
    let mut graph = plan(&cib, NOW, &Options::default()).graph;
    assert_eq!(check(&cib, &graph, false), []);
    move_start(&mut graph, "b", "n1");
    let found = check(&cib, &graph, false);
    assert!(matches!(found[..], [Finding::ColocationViolated { .. }]), "{found:?}");
    assert!(!found[0].is_fatal());
}

#[test]
fn checker_reports_missing_clone_and_set_orderings() {
    let clone = format!(r#"<clone id="c">{}</clone>"#, dummy_xml("a", ""));
    let constraints = r#"<rsc_order id="o1" first="c" then="b" kind="Mandatory"/>
        <rsc_order id="o2" kind="Mandatory"><resource_set id="s1"><resource_ref id="b"/>
        <resource_ref id="d"/></resource_set></rsc_order>"#;
    let resources = format!("{clone}{}{}", dummy_xml("b", ""), dummy_xml("d", ""));
    let cib = cluster(NO_FENCING, &resources, constraints, ["", ""]);
    let mut graph = plan(&cib, NOW, &Options::default()).graph;
    assert_eq!(check(&cib, &graph, false), []);
    for action in &mut graph.actions {
        if matches!(&action.task, Task::Resource(op) if op.operation == "start") {
            action.inputs.clear();
        }
    }
    let lost = check(&cib, &graph, false);
    let of = |id: &str| lost.contains(&Finding::OrderLost { constraint: id.into() });
    assert!(of("o1") && of("o2"), "{lost:?}");
}

#[test]
fn checker_reports_a_start_on_a_standby_node() {
    let resources = dummy_xml("a", "");
    let mut cib = cluster(NO_FENCING, &resources, "", ["", ""]);
    let graph = plan(&cib, NOW, &Options::default()).graph;
    assert_eq!(check(&cib, &graph, false), []);
    for node in &mut cib.config.nodes {
        let mut set = rota_cib::nvset::NvSet::default();
        set.pairs.push(rota_cib::nvset::NvPair {
            name: Some("standby".into()),
            value: Some("on".into()),
            ..Default::default()
        });
        node.attributes.push(set);
    }
    assert!(matches!(check(&cib, &graph, false)[..], [Finding::StartOnStandby { .. }]));
}

#[test]
fn inactive_instance_is_listed_only_if_the_whole_clone_is_stopped() {
    let clone = r#"<clone id="c"><meta_attributes id="c-m"><nvpair id="c-p" name="clone-max" value="2"/>
        </meta_attributes><primitive id="a" class="ocf" provider="pacemaker" type="Dummy"/></clone>"#;
    let shown = |history: &str| -> Vec<(String, usize)> {
        let cib = cluster(NO_FENCING, clone, "", [history, ""]);
        let all = rota_scheduler::instance_statuses(&cib, NOW, &rota_cib::zone::UTC);
        all.iter().map(|one| (one.id.to_string(), one.nodes.len())).collect()
    };
    assert_eq!(shown(""), [("a:0".to_owned(), 0)]);
    assert_eq!(shown(&history_xml("a", "start", 0, "")), [("a:0".to_owned(), 1)]);
}

#[test]
fn single_node_retries_a_failed_stop_without_fencing() {
    let alone = Options { quorum: Some(false), alone: true, ..Options::default() };
    let together = Options { quorum: Some(false), ..Options::default() };
    for on_fail in ["", "fence", "block", "standby", "stop"] {
        let op = if on_fail.is_empty() {
            String::new()
        } else {
            format!(
                r#"<operations><op id="s" name="stop" interval="0" on-fail="{on_fail}"/>
                   </operations>"#
            )
        };
        let device = r#"<primitive id="f" class="stonith" type="fence_dummy"/>"#;
        let resources = format!("{device}{}", dummy_xml("a", &op));
        let cib = cluster("", &resources, "", [&history_xml("a", "stop", 1, ""), "lost"]);
        let done = |options: &Options| -> Vec<String> {
            let graph = plan(&cib, NOW, options).graph;
            let reported = graph.actions.iter().filter_map(|a| match &a.task {
                Task::Resource(op) if op.resource == "a" => Some(format!("{} of a", op.operation)),
                Task::Fence { target, .. } => Some(format!("{target} is fenced")),
                _ => None,
            });
            reported.collect()
        };
        assert_eq!(done(&alone), ["stop of a"], "on-fail={on_fail}");
        if on_fail != "standby" {
            assert!(!done(&together).contains(&"stop of a".into()), "on-fail={on_fail}");
        }
    }
}

#[test]
fn stonith_enabled_honours_set_scores_and_rules() {
    let fences = |other: &str| {
        let text = format!(
            r#"<cib><configuration><crm_config><cluster_property_set id="a">
               <nvpair id="a1" name="stonith-enabled" value="true"/></cluster_property_set>
               <cluster_property_set id="b" score="5">{other}
               <nvpair id="b1" name="stonith-enabled" value="false"/></cluster_property_set>
               </crm_config><nodes/><resources/><constraints/></configuration><status/></cib>"#
        );
        let cib = rota_cib::xml::read(text.as_bytes()).unwrap();
        rota_scheduler::is_fencing_enabled(&cib, NOW, &rota_cib::zone::Zone::default())
    };
    let over = r#"<rule id="r" boolean-op="and"><date_expression id="d" operation="lt"
                  end="2001-01-01"/></rule>"#;
    assert!(!fences(""), "the higher score counts");
    assert!(fences(over), "its time is over");
}

/// Restarting an unmanaged systemd unit is left to systemd.
#[test]
fn monitor_of_unmanaged_resource_gets_is_managed_false() {
    for managed in ["true", "false"] {
        let inner = format!(
            r#"<meta_attributes id="m"><nvpair id="m1" name="is-managed" value="{managed}"/>
               </meta_attributes><operations><op id="w" name="monitor" interval="10s"/></operations>"#
        );
        let running = history_xml("a", "monitor", 0, "");
        let cib = cluster("", &dummy_xml("a", &inner), "", [&running, ""]);
        let graph = plan(&cib, NOW, &Options::default()).graph;
        let monitor = graph.actions.iter().find_map(|action| match &action.task {
            Task::Resource(op) if op.interval > 0 => Some(op),
            _ => None,
        });
        let meta = &monitor.unwrap().meta;
        let is_unmanaged = meta.contains(&("CRM_meta_is_managed".into(), "false".into()));
        assert_eq!(is_unmanaged, managed == "false");
    }
}

/// The role is unknown, so the transition starts with a probe. Rejecting it would leave the service without a primary.
#[test]
fn checker_accepts_promotion_after_probing_an_expired_demote_failure() {
    let expires = r#"<meta_attributes id="e"><nvpair id="t" name="failure-timeout" value="7s"/></meta_attributes>"#;
    let clone = format!(
        r#"<clone id="c"><meta_attributes id="m"><nvpair id="p" name="promotable" value="true"/>
           </meta_attributes>{}</clone>"#,
        dummy_xml("db", expires)
    );
    let preference = r#"<rsc_location id="l" rsc="c" role="Promoted" node="n1" score="9"/>"#;
    let unfenced = r#"<nvpair id="f" name="stonith-enabled" value="false"/>"#;
    let failed = history_xml("db", "demote", 1, r#"last-rc-change="1600000000""#);
    let mut cib =
        cluster(unfenced, &clone, preference, [&history_xml("db", "stop", 0, ""), &failed]);
    set_promotion_score(&mut cib);
    let mut graph = plan(&cib, NOW, &Options::default()).graph;
    find_operation(&graph, "db", "promote");
    assert_eq!(check(&cib, &graph, false), []);

    graph.actions.iter_mut().for_each(|action| action.inputs.clear());
    let found = check(&cib, &graph, false);
    assert!(matches!(found[..], [Finding::MayBePromoted { .. }]), "{found:?}");
}

/// Regression: the instance was not counted because it was banned from the role, so a second one was promoted.
#[test]
fn blocked_promoted_instance_counts_against_promoted_max_despite_a_ban() {
    let clone = format!(
        r#"<clone id="c"><meta_attributes id="m"><nvpair id="p" name="promotable" value="true"/>
           </meta_attributes>{}</clone>"#,
        dummy_xml(
            "db",
            r#"<operations><op id="b" name="demote" interval="0" on-fail="block"/></operations>"#
        )
    );
    let ban = r#"<rsc_location id="l" rsc="c" role="Promoted" node="n2" score="-INFINITY"/>"#;
    let unfenced = r#"<nvpair id="f" name="stonith-enabled" value="false"/>"#;
    let ran = [history_xml("db", "start", 0, ""), history_xml("db", "demote", 1, "")];
    let mut cib = cluster(unfenced, &clone, ban, [&ran[0], &ran[1]]);
    set_promotion_score(&mut cib);
    assert_eq!(check(&cib, &plan(&cib, NOW, &Options::default()).graph, false), []);
}

/// Sets a positive promotion score for `db` on n1.
fn set_promotion_score(cib: &mut Cib) {
    let score =
        NvPair { name: Some("master-db".into()), value: Some("9".into()), ..NvPair::default() };
    cib.status.nodes[0].attributes.push(NvSet { pairs: vec![score], ..NvSet::default() });
}

#[test]
fn checker_counts_a_degraded_resource_as_active() {
    let stopped = history_xml("a", "stop", 0, "");
    let with_history_on_n2 =
        |history: &str| cluster(NO_FENCING, &dummy_xml("a", ""), "", [&stopped, history]);
    let mut graph = plan(&with_history_on_n2(&stopped), NOW, &Options::default()).graph;
    move_start(&mut graph, "a", "n1");
    for rc in [190, 191] {
        let cib = with_history_on_n2(&history_xml("a", "monitor", rc, ""));
        let findings = check(&cib, &graph, false);
        assert!(matches!(findings[..], [Finding::MayBeActive { .. }]), "{rc}: {findings:?}");
    }
}

#[test]
fn referenced_parameter_sets_and_rules_are_evaluated_for_the_node() {
    let original = r##"<instance_attributes id="set"><rule id="rule" score="0">
        <expression id="e" attribute="#uname" operation="defined"/></rule>
        <nvpair id="p" name="state" value="x"/></instance_attributes>"##;
    let by_set = r#"<instance_attributes id-ref="set"/>"#;
    let by_rule = r#"<instance_attributes id="other"><rule id-ref="rule"/>
        <nvpair id="q" name="state" value="x"/></instance_attributes>"#;
    let resources =
        [dummy_xml("a", original), dummy_xml("b", by_set), dummy_xml("c", by_rule)].concat();
    let graph =
        plan(&cluster(NO_FENCING, &resources, "", ["", ""]), NOW, &Options::default()).graph;
    for id in ["a", "b", "c"] {
        let params = &find_operation(&graph, id, "start").params;
        assert!(params.contains(&("state".into(), "x".into())), "{id}: {params:?}");
    }
}

#[test]
fn the_checker_reads_promoted_max_from_the_resource_defaults() {
    let resources = format!("<master id='c'>{}</master>", dummy_xml("a", ""));
    let location =
        |n| format!("<rsc_location id='l{n}' rsc='c' role='Promoted' node='n{n}' score='9'/>");
    let histories = ["promote", "start"].map(|operation| history_xml("a", operation, 0, ""));
    let mut cib =
        cluster("", &resources, &(location(1) + &location(2)), [&histories[0], &histories[1]]);
    let pair =
        NvPair { name: Some("promoted-max".into()), value: Some("2".into()), ..NvPair::default() };
    cib.config.rsc_defaults.push(NvSet { pairs: vec![pair], ..NvSet::default() });
    let graph = plan(&cib, NOW, &Options::default()).graph;
    assert_eq!(check(&cib, &graph, true), []);
    cib.config.rsc_defaults.clear();
    assert!(matches!(check(&cib, &graph, true)[..], [Finding::MayBePromoted { .. }]));
}
