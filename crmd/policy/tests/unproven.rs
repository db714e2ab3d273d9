//! Fencing is on, and nothing could fence: a lost node costs no more than what ran there.

use rota_cib::Cib;
use rota_cib::zone::Zone;
use rota_ids::WallTime;
use rota_policy::{Options, lacks_fencer, plan};
use rota_transition::Task;

const NOW: WallTime = WallTime(1_700_000_000);

/// `a` ran on the node that is lost, `c` comes after it; `off` is disabled, and `last` comes after that.
const LOST: &str = include_str!("../../../tests/corpus/policy/lost-without-a-device.xml");

fn read(text: &str) -> Cib {
    rota_cib::xml::read(text.as_bytes()).unwrap()
}

/// What agents are asked for as long as no fencing is proven.
fn before_the_proof(cib: &Cib, options: &Options) -> Vec<String> {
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
    let happen = graph.actions.iter().zip(done).filter(|(_, done)| *done);
    let mut lines: Vec<String> = happen.filter_map(|(action, _)| named(&action.task)).collect();
    lines.sort();
    lines
}

#[test]
fn only_what_has_a_reason_of_its_own_is_stopped() {
    let cib = read(LOST);
    assert!(lacks_fencer(&cib, NOW, &Zone::default()));
    assert_eq!(before_the_proof(&cib, &Options::default()), ["stop last", "stop off"]);
}

#[test]
fn what_must_be_with_something_disabled_stops_with_it() {
    let tie = r#"<rsc_colocation id="t" rsc="c" with-rsc="off" score="INFINITY"/></constraints>"#;
    let cib = read(&LOST.replace("</constraints>", tie));
    assert_eq!(before_the_proof(&cib, &Options::default()), ["stop c", "stop last", "stop off"]);
}

/// The master was to make way for a better one. Its monitor was ended at once, and it failed unseen.
#[test]
fn a_master_that_waits_to_be_demoted_is_watched_meanwhile() {
    let cib = read(include_str!("../../../tests/corpus/policy/master-waits-without-a-device.xml"));
    let graph = plan(&cib, NOW, &Options::default()).graph;
    let cancels = graph.actions.iter().filter(|action| matches!(action.task, Task::Cancel { .. }));
    let waits = |action: &rota_transition::Action| {
        action
            .inputs
            .iter()
            .any(|input| matches!(graph.actions[input.index()].task, Task::Fence { .. }))
    };
    assert_eq!(cancels.map(waits).collect::<Vec<_>>(), [true, true]);
}

#[test]
fn where_watchdogs_are_waited_for_the_recovery_is_prepared() {
    let option = r#"<nvpair id="w" name="stonith-watchdog-timeout" value="30s"/>"#;
    let cib =
        read(&LOST.replace("</cluster_property_set>", &format!("{option}</cluster_property_set>")));
    assert!(!lacks_fencer(&cib, NOW, &Zone::default()));
    assert_eq!(before_the_proof(&cib, &Options::default()), ["stop c", "stop last", "stop off"]);
}

#[test]
fn pacemaker_leaves_everything_alone() {
    let options = Options { needs_device: true, ..Options::default() };
    assert!(before_the_proof(&read(LOST), &options).is_empty());
}

#[test]
fn a_start_that_waits_for_a_person_says_so() {
    let plan = plan(&read(LOST), NOW, &Options { explain: true, ..Options::default() });
    let start = plan.explained.iter().map(|one| &one.text).find(|text| text.starts_with("a moves"));
    assert!(start.unwrap().contains("waits for a manual confirmation"), "{start:?}");
}
