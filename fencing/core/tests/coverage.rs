//! Tests the fencing coverage report and the scheduling of device tests.

use std::collections::BTreeMap;

use rota_fencing::coverage::{
    CoverageInputs, CoverageReport, DeviceCheck, DueChecks, merge_checks, next_due_checks,
    reject_false_off,
};
use rota_fencing::{Device, DeviceId, Executor, Reply, Topology};
use rota_types::{BootId, WallTime};

use crate::common;
use crate::common::{device, node, unreachable_reply};

const HOUR: i64 = 3600;

fn device_check(node: &str, device: &str, target: &str, reply: Reply) -> DeviceCheck {
    DeviceCheck {
        controls_wrong_host: false,
        node: node.into(),
        device: device.into(),
        target: Some(target.into()),
        at: WallTime(1000),
        reply,
        took_ms: 12,
        round_trip_us: None,
        session: None,
        warnings: Vec::new(),
    }
}

/// Three nodes, each with a BMC of its own that all others reach.
fn fully_covered_cluster() -> (Vec<Device>, Vec<Executor>, Vec<DeviceCheck>) {
    let devices = ["n1", "n2", "n3"].map(|name| device(&format!("f-{name}"), name));
    let nodes = [1, 2, 3].map(|id| node(id, &[]));
    let checks = nodes.iter().flat_map(|node| {
        let from = node.name.as_str();
        ["n1", "n2", "n3"]
            .map(|target| device_check(from, &format!("f-{target}"), target, Reply::On))
    });
    let checks = checks.collect();
    (devices.into(), nodes.into(), checks)
}

fn coverage_report(
    devices: &[Device],
    topology: &Topology,
    nodes: &[Executor],
    checks: &[DeviceCheck],
) -> CoverageReport {
    CoverageReport::new(CoverageInputs { devices, topology, nodes }, checks.to_vec())
}

#[test]
fn full_coverage_has_a_summary_and_no_problems() {
    let (devices, nodes, checks) = fully_covered_cluster();
    let found = coverage_report(&devices, &Topology::new(), &nodes, &checks);
    assert_eq!(found.verdict, "every node can be fenced by 2 others");
    assert!(found.covers_all_targets());
    assert_eq!(found.problems, Vec::<&str>::new());
}

#[test]
fn node_is_uncovered_if_only_it_reaches_its_device() {
    let (devices, nodes, mut checks) = fully_covered_cluster();
    for result in
        checks.iter_mut().filter(|result| result.device.0 == "f-n2" && result.node != "n2".into())
    {
        result.reply = unreachable_reply();
    }
    let found = coverage_report(&devices, &Topology::new(), &nodes, &checks);
    assert_eq!(found.verdict, "n2 could not be fenced now");
    assert!(!found.covers_all_targets());
    assert_eq!(found.problems.len(), 1);
    let expected = "n2 could not be fenced now: f-n2 from n1, n3: unreachable: no answer.";
    assert!(found.problems[0].starts_with(expected), "{}", found.problems[0]);
}

#[test]
fn single_remaining_executor_is_reported() {
    let (devices, nodes, mut checks) = fully_covered_cluster();
    let lost =
        checks.iter_mut().find(|result| result.node == "n3".into() && result.device.0 == "f-n1");
    lost.unwrap().reply = unreachable_reply();
    let found = coverage_report(&devices, &Topology::new(), &nodes, &checks);
    assert_eq!(found.verdict, "every node can be fenced by one other node");
    let expected = "only n2 could fence n1 now: f-n1 from n3: unreachable: no answer.";
    assert!(found.problems[0].starts_with(expected), "{}", found.problems[0]);
}

#[test]
fn missing_device_is_a_problem_and_an_untested_one_is_not() {
    let (mut devices, nodes, checks) = fully_covered_cluster();
    devices.pop();
    let found = coverage_report(&devices, &Topology::new(), &nodes, &checks);
    assert!(
        found.problems[0].starts_with("no fence device is configured for n3"),
        "{:?}",
        found.problems
    );
    let (devices, nodes, _) = fully_covered_cluster();
    let found = coverage_report(&devices, &Topology::new(), &nodes, &[]);
    assert_eq!(found.verdict, "not tested yet for n1, n2, n3: run 'rota stonith check'");
    assert_eq!(found.problems, Vec::<&str>::new());
}

#[test]
fn both_supplies_must_be_reachable_but_not_from_one_node() {
    let (mut devices, nodes, mut checks) = fully_covered_cluster();
    devices.push(device("second", "n1"));
    let mut topology = Topology::new();
    topology.add("n1".into(), 1, [DeviceId::from("f-n1"), DeviceId::from("second")]);
    checks.retain(|result| (result.node.as_str(), result.device.0.as_str()) != ("n3", "f-n1"));
    checks.push(device_check("n3", "f-n1", "n1", unreachable_reply()));
    checks.push(device_check("n3", "second", "n1", Reply::On));
    checks.push(device_check("n2", "second", "n1", unreachable_reply()));
    let found = coverage_report(&devices, &topology, &nodes, &checks);
    assert!(found.covers[0].together && found.covers[0].by.is_empty());
    for result in checks.iter_mut().filter(|result| result.device.0 == "second") {
        result.reply = unreachable_reply();
    }
    let found = coverage_report(&devices, &topology, &nodes, &checks);
    assert_eq!(found.verdict, "n1 could not be fenced now", "one supply keeps it on");
}

#[test]
fn device_that_reports_a_live_node_off_is_refused() {
    let (one, next) = (Some(BootId(1)), Some(BootId(2)));
    let expected = reject_false_off(Reply::Off, &"n2".into(), [one, one]);
    assert!(matches!(expected, Reply::Refused { .. }), "{expected}");
    assert_eq!(reject_false_off(Reply::On, &"n2".into(), [one, one]), Reply::On);
    for heard in [[None, None], [one, None], [None, next], [one, next]] {
        assert_eq!(reject_false_off(Reply::Off, &"n2".into(), heard), Reply::Off, "{heard:?}");
    }
}

#[test]
fn new_results_replace_a_nodes_old_ones_for_the_device() {
    let mut known = vec![
        device_check("n1", "pdu", "n2", Reply::On),
        device_check("n1", "pdu", "n3", Reply::On),
    ];
    known.push(device_check("n2", "pdu", "n3", Reply::On));
    merge_checks(&mut known, vec![device_check("n1", "pdu", "n3", unreachable_reply())]);
    assert_eq!(
        known,
        [
            device_check("n2", "pdu", "n3", Reply::On),
            device_check("n1", "pdu", "n3", unreachable_reply())
        ]
    );
}

/// The time and node of each scheduled test if every test gets this reply.
fn scheduled_checks(reply: &Reply, until: i64) -> Vec<(i64, String)> {
    let (devices, nodes, _) = fully_covered_cluster();
    let topology = Topology::new();
    let inputs = CoverageInputs { devices: &devices[..1], topology: &topology, nodes: &nodes };
    let since = BTreeMap::from([(DeviceId::from("f-n1"), WallTime(0))]);
    let (mut checks, mut turns) = (Vec::new(), Vec::new());
    for now in 0..until {
        let Some(DueChecks { node, devices }) =
            next_due_checks(inputs, &checks, &since, WallTime(now))
        else {
            continue;
        };
        assert_eq!(devices, [DeviceId::from("f-n1")]);
        turns.push((now, node.to_string()));
        let found = DeviceCheck {
            at: WallTime(now),
            ..device_check(node.as_str(), "f-n1", "n1", reply.clone())
        };
        merge_checks(&mut checks, vec![found]);
    }
    turns
}

#[test]
fn a_new_device_is_tested_by_one_node_at_a_time_and_rarely_retested() {
    let first = [(10, "n1".to_owned()), (11, "n2".to_owned()), (12, "n3".to_owned())];
    assert_eq!(scheduled_checks(&Reply::On, 3 * HOUR), first);
    assert_eq!(scheduled_checks(&Reply::On, 5 * HOUR).len(), 6);
    // n1's test of its own BMC is not retried early, because its result does not matter.
    assert_eq!(scheduled_checks(&unreachable_reply(), HOUR).len(), 1 + 2 * 6);
    let no = Reply::Refused { why: "wrong password".into() };
    assert_eq!(
        scheduled_checks(&no, HOUR),
        first,
        "what would lock the user out is not repeated soon"
    );
}

#[test]
fn changed_device_is_tested_again() {
    let (devices, nodes, checks) = fully_covered_cluster();
    let topology = Topology::new();
    let inputs = CoverageInputs { devices: &devices, topology: &topology, nodes: &nodes };
    let mut since: BTreeMap<DeviceId, WallTime> =
        devices.iter().map(|device| (device.id.clone(), WallTime(0))).collect();
    assert_eq!(next_due_checks(inputs, &checks, &since, WallTime(1100)), None);
    since.insert("f-n2".into(), WallTime(1050));
    let turn = DueChecks { node: "n1".into(), devices: vec!["f-n2".into()] };
    assert_eq!(
        next_due_checks(inputs, &checks, &since, WallTime(1055)),
        None,
        "there may come more"
    );
    assert_eq!(next_due_checks(inputs, &checks, &since, WallTime(1100)), Some(turn));
}

#[test]
fn an_unusable_fencing_level_is_reported() {
    let (devices, nodes, checks) = fully_covered_cluster();
    for (level, why) in [
        (vec!["f-n2", "f-n1"], "f-n1 is not configured for n2"),
        (vec!["gone"], "gone is disabled, or is not a fence device"),
    ] {
        let mut topology = Topology::new();
        topology.add("n2".into(), 1, level.into_iter().map(DeviceId::from));
        let found = coverage_report(&devices, &topology, &nodes, &checks);
        let [trouble] = found.problems.as_slice() else { panic!("{found:?}") };
        assert!(
            trouble.starts_with("n2 could not be fenced") && trouble.contains(why),
            "{trouble}"
        );

        topology.add("n2".into(), 2, [DeviceId::from("f-n2")]);
        let found = coverage_report(&devices, &topology, &nodes, &checks);
        assert!(found.covers_all_targets() && found.problems[0].contains(why), "{found:?}");
    }
}

/// Simulates a copied command in which only the names were changed.
#[test]
fn duplicate_bmc_address_is_reported() {
    let (_, nodes, checks) = fully_covered_cluster();
    let problems = |agent: &str| {
        let devices =
            [("n1", "10.0.0.1"), ("n2", "10.0.0.1"), ("n3", "10.0.0.3")].map(|(host, ip)| {
                let params = [("pcmk_host_list", host), ("ip", ip)];
                Device::from_params(format!("f-{host}").as_str().into(), agent, params).0
            });
        coverage_report(&devices, &Topology::new(), &nodes, &checks).problems
    };
    for agent in ["fence_rota_ipmi", "fence_ipmilan"] {
        let found = problems(agent);
        assert_eq!(found.len(), 2, "{found:?}");
        assert!(
            found[0].starts_with("f-n1 is configured for n1 but has the address of f-n2"),
            "{found:?}"
        );
    }
    assert_eq!(problems("fence_apc"), Vec::<&str>::new(), "it has outlets");
}

#[test]
fn first_two_executors_keep_sessions() {
    let keepers = |nodes: &[rota_fencing::Executor], dc| {
        let keeps = |me: &u32| {
            let id = rota_types::NodeId;
            rota_fencing::should_keep_session(&common::device("bmc", "n3"), nodes, id(dc), id(*me))
        };
        (1..=5).filter(keeps).collect::<Vec<_>>()
    };
    let mut nodes: Vec<_> = (1..=5).map(|id| common::node(id, &[])).collect();
    assert_eq!(keepers(&nodes, 4), [1, 4]);
    assert_eq!(keepers(&nodes, 3), [1, 2], "not the target, be it the DC");
    nodes[4] = common::node(5, &["bmc"]);
    assert_eq!(keepers(&nodes, 4), [4, 5], "who has reached it comes first");
}

#[test]
fn a_witness_needs_no_device_and_can_fence_others() {
    let (devices, nodes, checks) = fully_covered_cluster();
    let check = |devices, nodes| {
        let inputs = CoverageInputs { devices, topology: &Topology::new(), nodes };
        CoverageReport::with_witnesses(inputs, checks.clone(), &["n3".into()])
    };
    let found = check(&devices[..2], &nodes[..]);
    assert!(found.covers_all_targets() && found.problems.is_empty(), "{found:?}");
    assert_eq!(found.verdict, "every node that runs resources can be fenced by 2 others");
    let without_n1 = check(&devices[..2], &nodes[1..]).filter_by(Some("n2"), None);
    assert_eq!(without_n1.verdict, "n2 can be fenced by one other node");
    assert_eq!(check(&devices[..], &nodes[..]).covers.len(), 3, "a configured device is checked");
}
