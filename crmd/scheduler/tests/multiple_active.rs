//! `multiple-active` and fatal errors in a live cluster, where results arrive one at a time.

use std::sync::Arc;

use rota_execution::transition::{Action, Task};
use rota_scheduler::observed::{Observations, ObservedInstance, ObservedRole, ProbeNeed};
use rota_scheduler::{Options, Plan, Semantics, plan};
use rota_types::WallTime;

const NOW: i64 = 1_700_000_000;

#[derive(Clone, Copy, PartialEq)]
enum State {
    Stopped,
    Running,
    /// The instance was running before a refresh, and its probe has no result yet.
    Refreshed,
    FailedStart(i32),
}
use State::{FailedStart, Refreshed, Running, Stopped};

fn nvpairs(pairs: &str) -> String {
    let pairs = pairs.split_whitespace().filter_map(|pair| pair.split_once('='));
    pairs
        .map(|(name, value)| format!("<nvpair id='{name}' name='{name}' value='{value}'/>"))
        .collect()
}

/// Plans for `app`, with its states on n1 and n2, and for `vip`, which is colocated with it and runs on n2.
fn plan_live(meta: &str, app: [State; 2], n1_attributes: &str) -> Plan {
    let agent = "class='ocf' provider='pacemaker' type='Dummy'";
    let (mut status, mut observed) = (String::new(), Observations::new());
    for (node, app, vip, attributes) in
        [("n1", app[0], Stopped, n1_attributes), ("n2", app[1], Running, "")]
    {
        let mut histories = String::new();
        for (id, state) in [("app", app), ("vip", vip)] {
            let mut instance = ObservedInstance {
                role: if state == Stopped { ObservedRole::Stopped } else { ObservedRole::Started },
                probe: if state == Refreshed { ProbeNeed::Now } else { ProbeNeed::Never },
                ..ObservedInstance::default()
            };
            histories += &format!("<lrm_resource id='{id}' {agent}>");
            if let FailedStart(rc) = state {
                instance.open_failures.push(1);
                histories += &format!(
                    "<lrm_rsc_op id='{id}_last_failure_0' operation='start' interval='0' call-id='1' \
                     rc-code='{rc}' op-status='0' transition-key='1:1:0:x'/>"
                );
            }
            histories += "</lrm_resource>";
            observed.entry(node.into()).or_default().insert(id.into(), instance);
        }
        status += &format!(
            "<node_state id='{node}' uname='{node}' in_ccm='true' crmd='online' join='member' expected='member'>\
             <transient_attributes id='{node}'><instance_attributes id='s-{node}'>{}</instance_attributes>\
             </transient_attributes><lrm id='{node}'><lrm_resources>{histories}</lrm_resources></lrm></node_state>",
            nvpairs(attributes)
        );
    }
    let xml = format!(
        "<cib have-quorum='1'><configuration><crm_config/><nodes><node id='n1' uname='n1'/><node id='n2' uname='n2'/>\
         </nodes><resources><primitive id='app' {agent}><meta_attributes id='m'>{}</meta_attributes><operations>\
         <op id='o' name='monitor' interval='1s'/></operations></primitive><primitive id='vip' {agent}/></resources>\
         <constraints><rsc_colocation id='c' rsc='vip' with-rsc='app' score='INFINITY'/></constraints>\
         </configuration><status>{status}</status></cib>",
        nvpairs(meta)
    );
    let observed = Some(Arc::new(observed));
    let options =
        Options { semantics: Semantics::Live, observed, explain: true, ..Options::default() };
    plan(&rota_cib::xml::read(xml.as_bytes()).unwrap(), WallTime(NOW), &options)
}

fn find<'p>(plan: &'p Plan, key: &str) -> Option<&'p Action> {
    plan.graph
        .actions
        .iter()
        .find(|it| matches!(&it.task, Task::Resource(op) if op.key.to_string() == key))
}

#[test]
fn partial_probe_results_stop_nothing() {
    for (found, stop) in [(Running, "vip_stop_0"), (FailedStart(1), "app_stop_0")] {
        let plan = plan_live("multiple-active=block", [found, Refreshed], "");
        let probe = find(&plan, "app_monitor_0").unwrap();
        assert!(find(&plan, stop).unwrap().inputs.contains(&probe.id), "{stop}");
    }
}

#[test]
fn stop_only_keeps_the_resource_stopped_until_its_failure_is_cleared() {
    let meta = "multiple-active=stop_only";
    let failure = format!(
        "fail-count-app#multiple-active_0=1 last-failure-app#multiple-active_0={}",
        NOW - 60
    );
    let starts = |meta, attributes| {
        find(&plan_live(meta, [Stopped; 2], attributes), "app_start_0").is_some()
    };
    assert!(!starts(meta, &failure));
    assert!(!starts("multiple-active=stop_only failure-timeout=90", &failure));
    assert!(starts("multiple-active=stop_only failure-timeout=30", &failure));
    assert!(starts("multiple-active=stop_start", &failure));
    assert!(starts(meta, ""));
    let reason = plan_live(meta, [Stopped; 2], &failure).blocked_reasons[0].to_line();
    assert!(reason.contains(meta) && reason.contains("rota resource cleanup app"), "{reason}");
}

#[test]
fn no_new_monitor_replaces_the_fatal_error_of_an_unmanaged_resource() {
    let is_monitored = |rc| {
        find(&plan_live("is-managed=false", [Stopped, FailedStart(rc)], ""), "app_monitor_1000")
            .is_some()
    };
    assert!(is_monitored(1));
    assert!(!is_monitored(6));
}

#[test]
fn only_the_stops_of_stop_only_count_as_failures() {
    for (meta, expected) in [("multiple-active=stop_only", 2), ("multiple-active=stop_start", 0)] {
        let actions = plan_live(meta, [Running; 2], "").graph.actions;
        let counts = |it: &&Action| matches!(&it.task, Task::Resource(op) if rota_scheduler::failure_to_count(op).is_some());
        assert_eq!(actions.iter().filter(counts).count(), expected, "{meta}");
    }
}
