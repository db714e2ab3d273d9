//! After any sequence of events on a primary that keeps its role, no transition promotes a second instance without
//! dealing with the first.

use rota_cib::change::{Change, Configure, OperationFilter, diff};
use rota_cib::status::{OperationRecord, RecordFlag};
use rota_cib::zone;
use rota_ids::WallTime;
use rota_node::entry::{Entry, OperationResult};
use rota_node::level::{LATEST, UNKNOWN_ROLE_MARKS};
use rota_node::report::SchedulerContext;
use rota_transition::Task;

use super::fixture::{NOW, TestCluster, new_incarnation};
use super::private_attributes::public_write;

/// An event of the instance on n1.
#[derive(Clone, Copy, Debug, PartialEq)]
enum PrimaryEvent {
    Reloads,
    FailsToReload,
    FailsToBeDemoted,
    FailsToStop,
    FailsInAProbe,
    FailsInAMonitor,
    ProbeFindsPromoted,
    MonitorSucceeds,
    MonitorCancelled,
    Refresh,
    Cleanup,
    Expiry,
    /// The instance on n3 is found promoted as well.
    OtherFoundPromoted,
    /// Its clone is not promotable for a while.
    CloneNotPromotable,
}

const ALL_EVENTS: [PrimaryEvent; 14] = [
    PrimaryEvent::Reloads,
    PrimaryEvent::FailsToReload,
    PrimaryEvent::FailsToBeDemoted,
    PrimaryEvent::FailsToStop,
    PrimaryEvent::FailsInAProbe,
    PrimaryEvent::FailsInAMonitor,
    PrimaryEvent::ProbeFindsPromoted,
    PrimaryEvent::MonitorSucceeds,
    PrimaryEvent::MonitorCancelled,
    PrimaryEvent::Refresh,
    PrimaryEvent::Cleanup,
    PrimaryEvent::Expiry,
    PrimaryEvent::OtherFoundPromoted,
    PrimaryEvent::CloneNotPromotable,
];

/// The time at which the scheduler runs.
const SCHEDULER_TIME: WallTime = WallTime(NOW.0 + 100);

/// The interval of the primary's monitor, in milliseconds.
const MONITOR_INTERVAL_MS: u32 = 1000;

/// Records an operation result, with the expected and the actual exit code.
fn record_result(
    log: &mut TestCluster,
    node: u32,
    (operation, interval_ms): (&str, u32),
    expected: i32,
    rc: i32,
) {
    let is_reloaded = operation == "reload-agent" && rc == 0;
    let mut record = OperationRecord {
        operation: if is_reloaded { "start" } else { operation }.into(),
        interval_ms,
        rc,
        call_id: i64::try_from(log.proposal_number).expect("a short log"),
        transition_key: Some(format!("1:1:{expected}:x").into()),
        last_rc_change: Some(NOW.0),
        ..OperationRecord::default()
    };
    if is_reloaded {
        record.mark(RecordFlag::Reloaded);
    }
    log.propose(Entry::Result(Box::new(OperationResult {
        node: format!("n{node}").as_str().into(),
        life: new_incarnation(node.into(), 1),
        order: None,
        resource: "db".into(),
        class: "ocf".into(),
        provider: Some("t".into()),
        agent: "D".into(),
        expected_rc: expected,
        is_probe: record.is_probe(),
        recorded: true,
        record,
        listed: None,
        afterwards: None,
    })));
}

fn make_promotable(log: &mut TestCluster, value: &str) {
    let mut after = log.state.cib.config.clone();
    after.resources[0].meta_mut()[0].pairs[0].value = Some(value.into());
    let edits = diff(&log.state.cib.config, &after);
    if !edits.is_empty() {
        log.propose(Entry::Change(Change::Configure(Configure { edits, ..Configure::default() })));
    }
}

fn apply_event(log: &mut TestCluster, step: PrimaryEvent) {
    let filter = match step {
        PrimaryEvent::Reloads => return record_result(log, 1, ("reload-agent", 0), 0, 0),
        PrimaryEvent::FailsToReload => return record_result(log, 1, ("reload-agent", 0), 0, 1),
        PrimaryEvent::FailsToBeDemoted => return record_result(log, 1, ("demote", 0), 0, 1),
        PrimaryEvent::FailsToStop => return record_result(log, 1, ("stop", 0), 0, 1),
        PrimaryEvent::FailsInAProbe => return record_result(log, 1, ("monitor", 0), 7, 1),
        PrimaryEvent::FailsInAMonitor => {
            return record_result(log, 1, ("monitor", MONITOR_INTERVAL_MS), 8, 1);
        }
        PrimaryEvent::ProbeFindsPromoted => return record_result(log, 1, ("monitor", 0), 7, 8),
        PrimaryEvent::MonitorSucceeds => {
            return record_result(log, 1, ("monitor", MONITOR_INTERVAL_MS), 8, 8);
        }
        PrimaryEvent::OtherFoundPromoted => return record_result(log, 3, ("monitor", 0), 7, 8),
        PrimaryEvent::CloneNotPromotable => return make_promotable(log, "false"),
        PrimaryEvent::MonitorCancelled => OperationFilter::Repeated {
            operation: "monitor".into(),
            interval_ms: MONITOR_INTERVAL_MS,
        },
        PrimaryEvent::Refresh => OperationFilter::All,
        PrimaryEvent::Cleanup => OperationFilter::Failed,
        PrimaryEvent::Expiry => OperationFilter::Failures,
    };
    let (resource, node) = ("db".into(), Some("1".into()));
    log.propose(Entry::Change(Change::ForgetOperations { resource, node, filter }));
}

/// The primary is on n1 and the best score on n2. Fencing is disabled, so a failed stop blocks.
fn cluster_with_primary(level: u32, options: &str) -> TestCluster {
    let mut log = TestCluster::new();
    log.announce_level(level);
    let document = format!("<cib><configuration><crm_config><cluster_property_set id='o'>
        <nvpair id='o1' name='stonith-enabled' value='false'/></cluster_property_set></crm_config>
        <resources><clone id='c'><meta_attributes id='m'><nvpair id='m1' name='promotable' value='true'/>
        </meta_attributes><primitive id='db' class='ocf' provider='t' type='D'>{options}</primitive></clone>
        </resources></configuration></cib>");
    let wanted = rota_cib::xml::read(document.as_bytes()).expect("a CIB").config;
    let mut after = log.state.cib.config.clone();
    (after.resources, after.properties) = (wanted.resources, wanted.properties);
    let edits = diff(&log.state.cib.config, &after);
    log.propose(Entry::Change(Change::Configure(Configure { edits, ..Configure::default() })));
    for (node, score) in [(1, "10"), (2, "100"), (3, "5")] {
        record_result(&mut log, node, ("start", 0), 0, 0);
        log.propose(public_write(node, "master-db", score));
    }
    record_result(&mut log, 1, ("promote", 0), 0, 0);
    log
}

/// Whether n2 is promoted, and whether an action ends or determines the role on n1.
fn schedule_promotion(log: &TestCluster) -> (bool, bool) {
    let options = SchedulerContext::default().into_options(zone::UTC.clone());
    let plan = rota_policy::plan(&log.state.cib, SCHEDULER_TIME, &options);
    let on = |node: &'static str| {
        let there = plan.graph.actions.iter().filter(move |it| it.node == Some(node.into()));
        there.filter_map(|it| if let Task::Resource(op) = &it.task { Some(op) } else { None })
    };
    let settles =
        on("n1").any(|op| op.is_probe || matches!(op.operation.as_str(), "demote" | "stop"));
    (on("n2").any(|op| op.operation == "promote"), settles)
}

/// Whether a second instance is promoted, now or if n1 enters maintenance.
fn has_two_primaries(log: &TestCluster) -> bool {
    let mut log = log.clone();
    make_promotable(&mut log, "true");
    let mut resting = log.clone();
    resting.propose(public_write(1, "maintenance", "true"));
    [&log, &resting].into_iter().any(|log| schedule_promotion(log) == (true, false))
}

/// Collects the sequences of up to `remaining_depth` further steps that lead to two primaries.
fn search_double_promotions(
    log: &TestCluster,
    prefix: &[PrimaryEvent],
    remaining_depth: usize,
    found: &mut Vec<Vec<PrimaryEvent>>,
) {
    if has_two_primaries(log) {
        return found.push(prefix.to_vec());
    }
    for step in ALL_EVENTS.into_iter().filter(|_| remaining_depth > 0) {
        // After such a failure the instance is stopped or blocked, not reloaded.
        let is_broken = prefix
            .iter()
            .any(|it| matches!(it, PrimaryEvent::FailsInAProbe | PrimaryEvent::FailsToStop));
        if is_broken && matches!(step, PrimaryEvent::Reloads | PrimaryEvent::FailsToReload) {
            continue;
        }
        let mut next = log.clone();
        apply_event(&mut next, step);
        search_double_promotions(&next, &[prefix, &[step]].concat(), remaining_depth - 1, found);
    }
}

fn double_promotion_paths(level: u32, options: &str, steps: usize) -> Vec<Vec<PrimaryEvent>> {
    let mut found = Vec::new();
    search_double_promotions(&cluster_with_primary(level, options), &[], steps, &mut found);
    found
}

#[test]
fn no_event_sequence_leads_to_two_primaries() {
    assert_eq!(schedule_promotion(&cluster_with_primary(LATEST, "")), (true, true), "n2 is next");
    let found = double_promotion_paths(LATEST, "", 4);
    assert!(found.is_empty(), "{} ways, such as {:?}", found.len(), &found[..found.len().min(20)]);
}

#[test]
fn no_failure_policy_leads_to_two_primaries() {
    let on_fail = |operation: &str, word: &str| {
        let when =
            if operation == "monitor" { "interval='1s' role='Promoted'" } else { "interval='0'" };
        format!("<operations><op id='op' name='{operation}' {when} on-fail='{word}'/></operations>")
    };
    let expires = "<meta_attributes id='t'><nvpair id='t1' name='failure-timeout' value='10'/></meta_attributes>";
    let words = ["ignore", "block", "stop", "standby", "demote"];
    let all = ["reload-agent", "monitor", "demote"]
        .into_iter()
        .flat_map(|it| words.map(|word| on_fail(it, word)));
    let mut wrong = Vec::new();
    for options in all.chain([expires.to_owned()]) {
        let found = double_promotion_paths(LATEST, &options, 3);
        let some = &found[..found.len().min(8)];
        wrong.extend(
            found.first().map(|_| format!("{options}: {} ways, such as {some:?}", found.len())),
        );
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// Checks that the search finds the known bugs.
#[test]
fn the_state_search_finds_two_primaries_at_an_older_feature_level() {
    let found = double_promotion_paths(UNKNOWN_ROLE_MARKS, "", 2);
    for way in [
        &[PrimaryEvent::FailsToReload][..],
        &[PrimaryEvent::Refresh, PrimaryEvent::Reloads],
        &[PrimaryEvent::Refresh, PrimaryEvent::FailsToStop],
        &[PrimaryEvent::OtherFoundPromoted, PrimaryEvent::FailsToStop],
    ] {
        assert!(found.iter().any(|it| it == way), "{way:?} is not among {found:?}");
    }
}
