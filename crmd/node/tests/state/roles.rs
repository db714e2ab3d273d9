//! After any sequence of events on a primary that keeps its role, no transition promotes a second instance without
//! dealing with the first.

use rota_cib::change::{Change, Configure, OperationFilter, diff};
use rota_cib::status::{Mark, OperationRecord};
use rota_cib::zone;
use rota_ids::WallTime;
use rota_node::entry::{Entry, OperationResult};
use rota_node::level::{DOUBTS, LEVEL};
use rota_node::report::Restraint;
use rota_transition::Task;

use super::log::{Log, NOW, life};
use super::private::public;

/// An event of the instance on n1.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Step {
    Reloads,
    FailsToReload,
    FailsToBeDemoted,
    FailsToStop,
    FailsInAProbe,
    FailsInAMonitor,
    IsFound,
    IsWatched,
    IsWatchedNoMore,
    Refresh,
    Cleanup,
    Expiry,
    /// The instance on n3 is found promoted as well.
    HasARival,
    /// Its clone is not promotable for a while.
    HasNoRoles,
}

const STEPS: [Step; 14] = [
    Step::Reloads,
    Step::FailsToReload,
    Step::FailsToBeDemoted,
    Step::FailsToStop,
    Step::FailsInAProbe,
    Step::FailsInAMonitor,
    Step::IsFound,
    Step::IsWatched,
    Step::IsWatchedNoMore,
    Step::Refresh,
    Step::Cleanup,
    Step::Expiry,
    Step::HasARival,
    Step::HasNoRoles,
];

/// The time at which the scheduler runs.
const LATER: WallTime = WallTime(NOW.0 + 100);

/// The interval of the primary's monitor, in milliseconds.
const EVERY: u32 = 1000;

/// Records an operation result, with the expected and the actual exit code.
fn ended(log: &mut Log, node: u32, (operation, interval_ms): (&str, u32), expected: i32, rc: i32) {
    let is_reloaded = operation == "reload-agent" && rc == 0;
    let mut record = OperationRecord {
        operation: if is_reloaded { "start" } else { operation }.into(),
        interval_ms,
        rc,
        call_id: i64::try_from(log.number).expect("a short log"),
        transition_key: Some(format!("1:1:{expected}:x").into()),
        last_rc_change: Some(NOW.0),
        ..OperationRecord::default()
    };
    if is_reloaded {
        record.mark(Mark::Reloaded);
    }
    log.propose(Entry::Result(Box::new(OperationResult {
        node: format!("n{node}").as_str().into(),
        life: life(node.into(), 1),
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

fn make_promotable(log: &mut Log, word: &str) {
    let mut after = log.state.cib.config.clone();
    after.resources[0].meta_mut()[0].pairs[0].value = Some(word.into());
    let edits = diff(&log.state.cib.config, &after);
    if !edits.is_empty() {
        log.propose(Entry::Change(Change::Configure(Configure { edits, ..Configure::default() })));
    }
}

fn befall(log: &mut Log, step: Step) {
    let filter = match step {
        Step::Reloads => return ended(log, 1, ("reload-agent", 0), 0, 0),
        Step::FailsToReload => return ended(log, 1, ("reload-agent", 0), 0, 1),
        Step::FailsToBeDemoted => return ended(log, 1, ("demote", 0), 0, 1),
        Step::FailsToStop => return ended(log, 1, ("stop", 0), 0, 1),
        Step::FailsInAProbe => return ended(log, 1, ("monitor", 0), 7, 1),
        Step::FailsInAMonitor => return ended(log, 1, ("monitor", EVERY), 8, 1),
        Step::IsFound => return ended(log, 1, ("monitor", 0), 7, 8),
        Step::IsWatched => return ended(log, 1, ("monitor", EVERY), 8, 8),
        Step::HasARival => return ended(log, 3, ("monitor", 0), 7, 8),
        Step::HasNoRoles => return make_promotable(log, "false"),
        Step::IsWatchedNoMore => {
            OperationFilter::Repeated { operation: "monitor".into(), interval_ms: EVERY }
        }
        Step::Refresh => OperationFilter::All,
        Step::Cleanup => OperationFilter::Failed,
        Step::Expiry => OperationFilter::Failures,
    };
    let (resource, node) = ("db".into(), Some("1".into()));
    log.propose(Entry::Change(Change::ForgetOperations { resource, node, filter }));
}

/// The primary is on n1 and the best score on n2. Fencing is disabled, so a failed stop blocks.
fn cluster(level: u32, options: &str) -> Log {
    let mut log = Log::new();
    log.all_understand(level);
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
        ended(&mut log, node, ("start", 0), 0, 0);
        log.propose(public(node, "master-db", score));
    }
    ended(&mut log, 1, ("promote", 0), 0, 0);
    log
}

/// Whether n2 is promoted, and whether an action ends or determines the role on n1.
fn planned(log: &Log) -> (bool, bool) {
    let options = Restraint::default().into_options(zone::UTC.clone());
    let plan = rota_policy::plan(&log.state.cib, LATER, &options);
    let on = |node: &'static str| {
        let there = plan.graph.actions.iter().filter(move |it| it.node == Some(node.into()));
        there.filter_map(|it| if let Task::Resource(op) = &it.task { Some(op) } else { None })
    };
    let settles =
        on("n1").any(|op| op.is_probe || matches!(op.operation.as_str(), "demote" | "stop"));
    (on("n2").any(|op| op.operation == "promote"), settles)
}

/// Whether a second instance is promoted, now or if n1 enters maintenance.
fn has_two(log: &Log) -> bool {
    let mut log = log.clone();
    make_promotable(&mut log, "true");
    let mut resting = log.clone();
    resting.propose(public(1, "maintenance", "true"));
    [&log, &resting].into_iter().any(|log| planned(log) == (true, false))
}

/// Collects the sequences of up to `more` further steps that lead to two primaries.
fn search(log: &Log, so_far: &[Step], more: usize, found: &mut Vec<Vec<Step>>) {
    if has_two(log) {
        return found.push(so_far.to_vec());
    }
    for step in STEPS.into_iter().filter(|_| more > 0) {
        // After such a failure the instance is stopped or blocked, not reloaded.
        let is_broken =
            so_far.iter().any(|it| matches!(it, Step::FailsInAProbe | Step::FailsToStop));
        if is_broken && matches!(step, Step::Reloads | Step::FailsToReload) {
            continue;
        }
        let mut next = log.clone();
        befall(&mut next, step);
        search(&next, &[so_far, &[step]].concat(), more - 1, found);
    }
}

fn ways_to_two(level: u32, options: &str, steps: usize) -> Vec<Vec<Step>> {
    let mut found = Vec::new();
    search(&cluster(level, options), &[], steps, &mut found);
    found
}

#[test]
fn no_event_sequence_leads_to_two_primaries() {
    assert_eq!(planned(&cluster(LEVEL, "")), (true, true), "n2 is next");
    let found = ways_to_two(LEVEL, "", 4);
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
        let found = ways_to_two(LEVEL, &options, 3);
        let some = &found[..found.len().min(8)];
        wrong.extend(
            found.first().map(|_| format!("{options}: {} ways, such as {some:?}", found.len())),
        );
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// Checks that the search finds the known bugs.
#[test]
fn the_search_finds_two_primaries_at_an_older_level() {
    let found = ways_to_two(DOUBTS, "", 2);
    for way in [
        &[Step::FailsToReload][..],
        &[Step::Refresh, Step::Reloads],
        &[Step::Refresh, Step::FailsToStop],
        &[Step::HasARival, Step::FailsToStop],
    ] {
        assert!(found.iter().any(|it| it == way), "{way:?} is not among {found:?}");
    }
}
