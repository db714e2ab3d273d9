//! Alert events and variables, as observed with Pacemaker 2.1.5.

use std::time::Duration;

use rota_cib::zone::UTC;
use rota_engine::entry::Entry;
use rota_events::alert::{AlertTarget, AlertTargetCache, alert_variables};
use rota_events::{AppliedEntry, ClusterEvent};
use rota_fencing::{FenceGoal, HistoryEntry, Outcome, Proof};
use rota_types::WallTime;

use crate::test_cluster::TestCluster;

/// The events of a step, each as the variables that an agent would find.
fn rendered_alerts(applied: &AppliedEntry) -> Vec<String> {
    render_events(&applied.happenings)
}

fn render_events(events: &[ClusterEvent]) -> Vec<String> {
    let render = |event: &ClusterEvent| {
        let render =
            alert_variables(event).into_iter().map(|(name, value)| format!("{name}={value}"));
        render.collect::<Vec<_>>().join(" ")
    };
    events.iter().map(render).collect()
}

#[test]
fn every_member_reports_membership_changes() {
    let mut cluster = TestCluster::new();
    assert_eq!(
        rendered_alerts(&cluster.set_members(&[1, 3])),
        ["kind=node node=n2 nodeid=2 desc=lost"]
    );
    assert_eq!(
        rendered_alerts(&cluster.set_members(&[1, 2, 3])),
        ["kind=node node=n2 nodeid=2 desc=member"]
    );
    // A rejoining node reports all members, but not the events that it missed.
    assert_eq!(rendered_alerts(&cluster.set_members(&[2])), Vec::<String>::new());
    assert_eq!(rendered_alerts(&cluster.set_members(&[2, 3])), Vec::<String>::new());
    assert_eq!(
        rendered_alerts(&cluster.set_members(&[1, 2, 3])),
        ["kind=node node=n2 nodeid=2 desc=member", "kind=node node=n3 nodeid=3 desc=member"]
    );
}

#[test]
fn operation_is_reported_by_the_node_that_ran_it() {
    let mut cluster = TestCluster::new();
    let start = cluster.log_result(1, ("vip", "start", 0), 0, 0);
    let expected = "kind=resource node=n1 rsc=vip task=start interval=0 rc=0 target_rc=0 status=0 \
                    desc=ok exec_time=12";
    assert_eq!(rendered_alerts(&start), [expected]);
    assert_eq!(
        rendered_alerts(&cluster.log_result(2, ("vip", "start", 0), 0, 0)),
        Vec::<String>::new()
    );
    // Only unexpected probe results are reported. Instance numbers are dropped.
    assert_eq!(
        rendered_alerts(&cluster.log_result(1, ("db", "monitor", 0), 7, 7)),
        Vec::<String>::new()
    );
    let found = rendered_alerts(&cluster.log_result(1, ("db:1", "monitor", 0), 0, 7));
    assert!(found[0].contains("rsc=db task=monitor interval=0 rc=0 target_rc=7"), "{found:?}");
    // The fail count change is a separate event.
    let failed = rendered_alerts(&cluster.log_result(1, ("vip", "monitor", 10_000), 7, 0));
    assert!(failed[0].contains("interval=10000 rc=7 target_rc=0 status=0 desc=not running"));
    let count = "kind=attribute node=n1 nodeid=1 attribute_name=fail-count-vip#monitor_10000 \
                 attribute_value=1";
    assert!(failed.iter().any(|one| one == count), "{failed:?}");
}

#[test]
fn attribute_is_reported_once_and_only_when_it_changes() {
    let mut cluster = TestCluster::new();
    let red = "kind=attribute node=n2 nodeid=2 attribute_name=colour attribute_value=red";
    assert_eq!(rendered_alerts(&cluster.set_attribute(1, 2, "colour", "red")), [red]);
    assert_eq!(
        rendered_alerts(&cluster.set_attribute(1, 2, "colour", "red")),
        Vec::<String>::new()
    );
    assert_eq!(
        rendered_alerts(&cluster.set_attribute(2, 2, "colour", "blue")),
        Vec::<String>::new()
    );
    // Attributes removed with their node are not reported.
    assert_eq!(
        rendered_alerts(&cluster.set_members(&[1, 3])),
        ["kind=node node=n2 nodeid=2 desc=lost"]
    );
}

fn fencing_entry(goal: FenceGoal, outcome: Outcome) -> Entry {
    Entry::FencingNote(HistoryEntry {
        target: "n2".into(),
        incarnation: None,
        goal,
        requested_by: "the cluster".into(),
        why: "lost".into(),
        outcome,
        took: Duration::from_secs(1),
    })
}

#[test]
fn fencing_is_reported_on_success_and_failure() {
    let mut cluster = TestCluster::new();
    let proof = Proof::Administrator { who: "user 0".into() };
    let done = rendered_alerts(
        &cluster.apply_entry(2, fencing_entry(FenceGoal::Reboot, Outcome::Proven(proof))),
    );
    let expected = "kind=fencing node=n2 task=st_notify_fence rc=0 desc=Operation reboot of n2 by a \
                    human for the cluster: OK";
    assert_eq!(done, [expected]);
    let failed = fencing_entry(FenceGoal::Off, Outcome::Exhausted { why: "no answer".into() });
    assert!(
        rendered_alerts(&cluster.apply_entry(2, failed))[0].ends_with("for the cluster: no answer")
    );
    assert_eq!(
        rendered_alerts(
            &cluster.apply_entry(2, fencing_entry(FenceGoal::Reboot, Outcome::TurnedOn))
        ),
        Vec::<String>::new()
    );
}

/// Otherwise a dead BMC would cause an alert from every member for every retry.
#[test]
fn repeated_fencing_failures_and_duplicate_entries_are_reported_once() {
    let mut cluster = TestCluster::new();
    let fails = || fencing_entry(FenceGoal::Off, Outcome::Exhausted { why: "no answer".into() });
    assert_eq!(rendered_alerts(&cluster.apply_entry(2, fails())).len(), 1);
    assert_eq!(rendered_alerts(&cluster.apply_entry(2, fails())), Vec::<String>::new());
    let proof = Proof::Administrator { who: "user 0".into() };
    let done = fencing_entry(FenceGoal::Off, Outcome::Proven(proof));
    assert_eq!(rendered_alerts(&cluster.apply_entry(2, done)).len(), 1);
    assert_eq!(rendered_alerts(&cluster.repeat_last_entry()), Vec::<String>::new());
    assert_eq!(rendered_alerts(&cluster.apply_entry(2, fails())).len(), 1, "another story");
}

#[test]
fn nodes_lost_with_quorum_are_reported_immediately_and_once() {
    let mut cluster = TestCluster::new();
    let lost = |n| format!("kind=node node=n{n} nodeid={n} desc=lost");
    let member = |n| format!("kind=node node=n{n} nodeid={n} desc=member");
    assert_eq!(render_events(&cluster.report_unreachable(&[2, 3])), [lost(2), lost(3)]);
    // One was only partitioned, and returns in the same incarnation.
    assert_eq!(render_events(&cluster.report_unreachable(&[3])), [member(2)]);
    assert_eq!(rendered_alerts(&cluster.set_members(&[1, 2])), Vec::<String>::new());
    assert_eq!(rendered_alerts(&cluster.set_members(&[1, 2, 3])), [member(3)]);
    assert_eq!(rendered_alerts(&cluster.set_members(&[1, 2])), [lost(3)]);
}

const ALERTS: &str = "<alerts>\
    <alert id='plain' path='/bin/plain'/>\
    <alert id='off' path='/bin/off'><meta_attributes id='off-m'>\
        <nvpair id='off-e' name='enabled' value='false'/></meta_attributes></alert>\
    <alert id='mail' path='/bin/mail'>\
      <meta_attributes id='m'><nvpair id='m-t' name='timeout' value='15s'/></meta_attributes>\
      <instance_attributes id='i'><nvpair id='i-a' name='a' value='1'/>\
        <nvpair id='i-b' name='b' value='2'/></instance_attributes>\
      <select><select_attributes><attribute id='s-c' name='colour'/></select_attributes>\
        <select_nodes/></select>\
      <recipient id='r1' value='one'/>\
      <recipient id='r2' value='two'>\
        <meta_attributes id='r2-m'><nvpair id='r2-t' name='timeout' value='5s'/>\
          <nvpair id='r2-f' name='timestamp-format' value='%s'/></meta_attributes>\
        <instance_attributes id='r2-i'><nvpair id='r2-a' name='a' value='3'/>\
        </instance_attributes></recipient></alert></alerts>";

#[test]
fn selected_events_trigger_one_alert_per_recipient() {
    let mut cluster = TestCluster::new();
    cluster.configure(ALERTS);
    let mut targets = AlertTargetCache::default();
    let mut recipients = |applied: &AppliedEntry, cib: &rota_cib::Cib| -> Vec<String> {
        let event = applied.happenings.first().expect("an event");
        let found = targets.matching(event, cib, WallTime(1), &UTC);
        found.map(|target| format!("{} {}", target.alert, target.recipient)).collect()
    };
    let steps = [
        (cluster.log_result(1, ("vip", "start", 0), 0, 0), vec!["plain "]),
        (cluster.set_attribute(1, 2, "colour", "red"), vec!["mail one", "mail two"]),
        (cluster.set_attribute(1, 2, "shape", "round"), vec![]),
        (cluster.set_members(&[1, 3]), vec!["plain ", "mail one", "mail two"]),
    ];
    let cib = cluster.watcher.state().cib.clone();
    for (applied, expected) in &steps {
        assert_eq!(recipients(applied, &cib), *expected);
    }
    // A recipient's values override the alert's.
    let lost = steps[3].0.happenings.first().unwrap();
    let all: Vec<AlertTarget> = targets.matching(lost, &cib, WallTime(1), &UTC).cloned().collect();
    let plain = (Duration::from_secs(30), "%H:%M:%S.%06N");
    assert_eq!((all[0].timeout, all[0].timestamp_format.as_str()), plain);
    assert_eq!(all[1].timeout, Duration::from_secs(15));
    assert_eq!((all[2].timeout, all[2].timestamp_format.as_str()), (Duration::from_secs(5), "%s"));
    let pair = |name: &str, value: &str| (name.into(), value.into());
    assert_eq!(all[2].settings, [pair("a", "3"), pair("b", "2")]);
    // A changed configuration counts at once.
    cluster.configure("");
    assert_eq!(targets.matching(lost, &cluster.watcher.state().cib, WallTime(1), &UTC).count(), 0);
}
