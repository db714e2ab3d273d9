//! OpenStack clusters respond to failures as under Pacemaker, except where noted. Runs if the recorded scenarios are
//! available.

use std::path::PathBuf;

use rota_cib::Cib;
use rota_scheduler::{Options, plan, simulate};
use rota_test_programs::skip;
use rota_types::WallTime;

/// An event injected into a healthy cluster.
enum Event {
    NodeFails(&'static str),
    NodeLeaves(&'static str),
    QuorumIsLost,
    OperationFails { key: &'static str, node: &'static str, rc: i32 },
}
use Event::{NodeFails, NodeLeaves, OperationFails, QuorumIsLost};

const SCENARIOS: [(&str, Event); 12] = [
    ("collapsed.node-fail-ctl1", NodeFails("ctl1")),
    ("collapsed.node-down-ctl2", NodeLeaves("ctl2")),
    ("collapsed.quorum-no", QuorumIsLost),
    (
        "collapsed.haproxy-fail-ctl3",
        OperationFails { key: "haproxy_monitor_10000", node: "ctl3", rc: 7 },
    ),
    ("mixed.node-fail-ctl1", NodeFails("ctl1")),
    ("mixed.node-fail-db1", NodeFails("db1")),
    ("mixed.quorum-no", QuorumIsLost),
    ("mixed.remote-fail-cmp1", OperationFails { key: "cmp1_monitor_20000", node: "ctl1", rc: 1 }),
    ("seg-cinder.node-fail-cinder3", NodeFails("cinder3")),
    ("seg-db.node-fail-db1", NodeFails("db1")),
    ("seg-lb.node-fail-lb3", NodeFails("lb3")),
    ("seg-mq.node-fail-mq1", NodeFails("mq1")),
];

/// Pacemaker 2.1.5, which produced the expected results, treats the missing digest of an injected failure as a
/// definition change and clears the failure. Rota keeps that of a connection.
const IGNORED_ACTION_PREFIX: &str = "Cluster action: clear_failcount for ";

fn scenario_dir() -> Option<PathBuf> {
    skip::reference_data("reference/openstack")
}

fn inject_event(cib: &mut Cib, event: &Event, now: WallTime) {
    match event {
        NodeFails(node) => simulate::set_node(cib, node, ["false", "offline", "down", "member"]),
        NodeLeaves(node) => {
            simulate::set_node(cib, node, ["false", "offline", "down", "down"]);
            simulate::forget_node(cib, node);
        }
        QuorumIsLost => cib.header.have_quorum = Some(false),
        OperationFails { key, node, rc } => {
            simulate::inject(cib, key, node, *rc, now).unwrap();
        }
    }
}

/// The relevant lines of a report section, sorted and with whitespace collapsed.
fn normalized_lines<'t>(text: impl Iterator<Item = &'t str>) -> Vec<String> {
    let mut list: Vec<String> = text
        .map(|l| l.trim().trim_start_matches("* ").split_whitespace().collect::<Vec<_>>().join(" "))
        .filter(|l| !l.is_empty() && !l.starts_with("Pseudo action:"))
        .filter(|l| !l.starts_with(IGNORED_ACTION_PREFIX))
        .collect();
    list.sort();
    list
}

fn section_lines(report: &str, title: &str) -> Vec<String> {
    normalized_lines(
        report
            .lines()
            .skip_while(|l| *l != title)
            .skip(1)
            .take_while(|l| !l.ends_with(':') || l.starts_with(' ')),
    )
}

#[test]
fn openstack_failure_responses_match_pacemaker() {
    let Some(dir) = scenario_dir() else { return };
    for (name, event) in &SCENARIOS {
        let topology = name.split('.').next().unwrap();
        let bytes = std::fs::read(dir.join(format!("{topology}.started.xml"))).unwrap();
        let mut cib = rota_cib::xml::read(&bytes).unwrap();
        let now = WallTime(cib.header.execution_date.unwrap_or(1_800_000_000));
        inject_event(&mut cib, event, now);
        let expected = std::fs::read_to_string(dir.join(format!("expect/{name}.txt"))).unwrap();
        let planned = plan(&cib, now, &Options::default());
        let executed = simulate::execute(&mut cib, &planned.graph, &Vec::new(), now);
        let (_, status) = simulate::status(&cib, now, &Options::default());
        assert_eq!(
            normalized_lines(planned.summary.iter().map(String::as_str)),
            section_lines(&expected, "Transition Summary:"),
            "{name}: summary"
        );
        assert_eq!(
            normalized_lines(executed.iter().map(String::as_str)),
            section_lines(&expected, "Executing Cluster Transition:"),
            "{name}: actions"
        );
        assert_eq!(
            normalized_lines(status.lines()),
            section_lines(&expected, "Revised Cluster Status:"),
            "{name}: end"
        );
    }
}
