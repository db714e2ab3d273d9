//! Live migration of a resource whose definition has changed since it started.

use rota_execution::transition::{Graph, ResourceOp, Task};
use rota_scheduler::agent_params::AgentParams;
use rota_scheduler::{Options, plan};
use rota_types::WallTime;

/// Why the service does not stay on n1.
#[derive(Clone, Copy, Debug, PartialEq)]
enum MoveReason {
    Banned,
    Standby,
    Shutdown,
}

/// The agent, a parameter that needs a restart, and a reloadable parameter.
type Definition = [&'static str; 3];

const ORIGINAL_DEFINITION: Definition = ["Dummy", "/run/a", "red"];

/// The transition for a resource with this definition and this history on n1.
fn plan_move([agent, state, color]: Definition, move_reason: MoveReason, history: &str) -> Graph {
    let is = |reason| move_reason == reason;
    let (standby, shutdown) = (is(MoveReason::Standby), i32::from(is(MoveReason::Shutdown)));
    let score = if is(MoveReason::Banned) { "-INFINITY" } else { "0" };
    let member = r#"in_ccm="true" crmd="online" join="member" expected="member""#;
    let text = format!(
        r#"<cib validate-with="pacemaker-3.7" crm_feature_set="3.16.1" epoch="1" num_updates="0"
        admin_epoch="0" have-quorum="1" dc-uuid="2"><configuration><crm_config><cluster_property_set id="o">
        <nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
        <nodes><node id="1" uname="n1"><instance_attributes id="n">
        <nvpair id="n1s" name="standby" value="{standby}"/></instance_attributes></node>
        <node id="2" uname="n2"/></nodes>
        <resources><primitive id="a" class="ocf" provider="pacemaker" type="{agent}">
        <instance_attributes id="i"><nvpair id="i1" name="state" value="{state}"/>
        <nvpair id="i2" name="color" value="{color}"/></instance_attributes>
        <meta_attributes id="m"><nvpair id="m1" name="allow-migrate" value="true"/></meta_attributes>
        </primitive></resources>
        <constraints><rsc_location id="l" rsc="a" node="n1" score="{score}"/></constraints></configuration>
        <status><node_state id="1" uname="n1" {member}><transient_attributes id="1">
        <instance_attributes id="t"><nvpair id="t1" name="shutdown" value="{shutdown}"/></instance_attributes>
        </transient_attributes><lrm id="1"><lrm_resources>{history}</lrm_resources></lrm></node_state>
        <node_state id="2" uname="n2" {member}/></status></cib>"#
    );
    let cib = rota_cib::xml::read(text.as_bytes()).unwrap();
    let live = Options { awaits_recovery: true, ..Options::default() };
    plan(&cib, WallTime(1_700_000_000), &live).graph
}

fn find_operation<'g>(graph: &'g Graph, operation: &str) -> Option<&'g ResourceOp> {
    graph.actions.iter().find_map(|action| match &action.task {
        Task::Resource(op) if op.operation == operation => Some(&**op),
        _ => None,
    })
}

/// The history that this start leaves.
fn history_after_start(start: &ResourceOp) -> String {
    let agent = AgentParams { fixed: Some(vec!["state".into()]), secret: Vec::new() };
    let restart = agent.digests(&start.params, 0, false).restart.unwrap();
    format!(
        r#"<lrm_resource id="a" class="ocf" provider="pacemaker" type="Dummy"><lrm_rsc_op id="a_last_0"
        operation="start" interval="0" call-id="2" rc-code="0" op-status="0" transition-key="1:1:0:x"
        op-digest="{}" op-force-restart=" state " op-restart-digest="{restart}"/></lrm_resource>"#,
        start.digests.all
    )
}

/// After a migration, the history would no longer show that the resource has its old definition.
#[test]
fn changed_resource_migrates_only_if_the_change_is_reloadable() {
    let first = plan_move(ORIGINAL_DEFINITION, MoveReason::Banned, "");
    let original_start = find_operation(&first, "start").unwrap();
    let changes = [
        (ORIGINAL_DEFINITION, "pushed"),
        (["Dummy", "/run/a", "blue"], "pushed, to be reloaded"),
        (["Dummy", "/run/b", "red"], "restarted"),
        (["Stateful", "/run/a", "red"], "restarted"),
    ];
    let mut wrong = Vec::new();
    for move_reason in [MoveReason::Banned, MoveReason::Standby, MoveReason::Shutdown] {
        for (now, expected) in changes {
            let graph = plan_move(now, move_reason, &history_after_start(original_start));
            let done =
                match (find_operation(&graph, "migrate_from"), find_operation(&graph, "start")) {
                    (Some(migrate_from), None)
                        if migrate_from.digests.all != original_start.digests.all =>
                    {
                        "passed off as new"
                    }
                    (Some(migrate_from), None)
                        if migrate_from.digests.all == migrate_from.digests.start =>
                    {
                        "pushed"
                    }
                    (Some(_), None) => "pushed, to be reloaded",
                    (None, Some(_)) => "restarted",
                    _ => "neither, or both",
                };
            if done != expected {
                wrong.push(format!("{move_reason:?}, {now:?}: {done}, not {expected}"));
            }
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}
