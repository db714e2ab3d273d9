//! With fencing enabled but no device, a lost node affects only its own resources.

use rota_cib::Cib;
use rota_cib::zone::Zone;
use rota_execution::transition::Task;
use rota_scheduler::{Options, lacks_fencer, plan};
use rota_types::WallTime;

const NOW: WallTime = WallTime(1_700_000_000);

/// `a` ran on the lost node, and `c` is ordered after it. `off` is disabled, and `last` is ordered after it.
const LOST_NODE_CIB: &str = include_str!("../../../tests/corpus/policy/lost-without-a-device.xml");

fn parse_cib(text: &str) -> Cib {
    rota_cib::xml::read(text.as_bytes()).unwrap()
}

/// The resource actions that can run before fencing is confirmed.
fn actions_before_fencing(cib: &Cib, options: &Options) -> Vec<String> {
    let graph = plan(cib, NOW, options).graph;
    let mut done = vec![false; graph.actions.len()];
    for _ in &graph.actions {
        for (at, action) in graph.actions.iter().enumerate() {
            let is_fence = matches!(action.task, Task::Fence { .. });
            done[at] = !is_fence && action.inputs.iter().all(|input| done[input.index()]);
        }
    }
    let named = |task: &Task| match task {
        Task::Resource(op) => Some(format!("{} {}", op.operation, op.resource)),
        _ => None,
    };
    let executed = graph.actions.iter().zip(done).filter(|(_, done)| *done);
    let mut lines: Vec<String> = executed.filter_map(|(action, _)| named(&action.task)).collect();
    lines.sort();
    lines
}

#[test]
fn only_independent_stops_run_before_fencing_is_confirmed() {
    let cib = parse_cib(LOST_NODE_CIB);
    assert!(lacks_fencer(&cib, NOW, &Zone::default()));
    assert_eq!(actions_before_fencing(&cib, &Options::default()), ["stop last", "stop off"]);
}

#[test]
fn dependent_of_a_disabled_resource_stops_without_waiting_for_fencing() {
    let colocation =
        r#"<rsc_colocation id="t" rsc="c" with-rsc="off" score="INFINITY"/></constraints>"#;
    let cib = parse_cib(&LOST_NODE_CIB.replace("</constraints>", colocation));
    assert_eq!(
        actions_before_fencing(&cib, &Options::default()),
        ["stop c", "stop last", "stop off"]
    );
}

/// Regression: the monitor was cancelled before the delayed demote, so a failure went unnoticed.
#[test]
fn promoted_instance_is_monitored_while_its_demote_waits() {
    let cib =
        parse_cib(include_str!("../../../tests/corpus/policy/master-waits-without-a-device.xml"));
    let graph = plan(&cib, NOW, &Options::default()).graph;
    let cancels = graph.actions.iter().filter(|action| matches!(action.task, Task::Cancel { .. }));
    let waits = |action: &rota_execution::transition::Action| {
        action
            .inputs
            .iter()
            .any(|input| matches!(graph.actions[input.index()].task, Task::Fence { .. }))
    };
    assert_eq!(cancels.map(waits).collect::<Vec<_>>(), [true, true]);
}

#[test]
fn stops_are_not_delayed_with_watchdog_fencing() {
    let option = r#"<nvpair id="w" name="stonith-watchdog-timeout" value="30s"/>"#;
    let cib = parse_cib(
        &LOST_NODE_CIB
            .replace("</cluster_property_set>", &format!("{option}</cluster_property_set>")),
    );
    assert!(!lacks_fencer(&cib, NOW, &Zone::default()));
    assert_eq!(
        actions_before_fencing(&cib, &Options::default()),
        ["stop c", "stop last", "stop off"]
    );
}

#[test]
fn needs_device_option_leaves_all_resources_unmanaged() {
    let options = Options { needs_device: true, ..Options::default() };
    assert!(actions_before_fencing(&parse_cib(LOST_NODE_CIB), &options).is_empty());
}

#[test]
fn explanation_mentions_pending_manual_confirmation() {
    let plan =
        plan(&parse_cib(LOST_NODE_CIB), NOW, &Options { explain: true, ..Options::default() });
    let start = plan.explained.iter().map(|one| &one.text).find(|text| text.starts_with("a moves"));
    assert!(start.unwrap().contains("waits for a manual confirmation"), "{start:?}");
}
