//! History records and their text.

use std::collections::BTreeMap;

use rota_cib::change::{Edit, Item};
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::secret::REDACTED;
use rota_engine::entry::Entry;
use rota_engine::{ObserverEvent, TransitionSummary};
use rota_events::history::{ConfigChange, HistoryEvent, HistoryRecorder, Record, RecordTimes};
use rota_events::{AppliedEntry, LocalNode, LogUpdate};
use rota_protocol::observations::Interruption;
use rota_types::{BootId, Incarnation, NodeId, StartId, Text};

use crate::test_cluster::{TestCluster, first_incarnation};

const CLOCK: RecordTimes = RecordTimes { now_ms: 50_000, awake_ms: Some(20_000) };

struct HistoryFixture {
    cluster: TestCluster,
    recorder: HistoryRecorder,
}

impl HistoryFixture {
    fn new() -> Self {
        Self::for_incarnation(first_incarnation(1))
    }

    /// The history of an incarnation of n1.
    fn for_incarnation(incarnation: Incarnation) -> Self {
        Self {
            cluster: TestCluster::new(),
            recorder: HistoryRecorder::new(LocalNode { node: NodeId(1), incarnation }),
        }
    }

    fn record(&mut self, applied: AppliedEntry) -> Vec<Record> {
        let update = LogUpdate::Step(Box::new(applied));
        let records = self.recorder.records_for(&update, self.cluster.watcher.state(), CLOCK);
        // Every record must round-trip.
        for record in &records {
            assert_eq!(Record::decode(&record.encode().unwrap()).as_ref(), Some(record));
        }
        records
    }

    /// Reports a transition of term 1 that stops web on n2.
    fn record_transition(&mut self, number: u64, reason: &str) -> Vec<Record> {
        let plan = TransitionSummary {
            term: rota_types::Term(1),
            number,
            why: "the configuration changed".into(),
            by_config_change: true,
            actions: vec![("web_stop_0 on n2".into(), Some(reason.into()))],
        };
        let logged = ObserverEvent::Planned { dc: "n1".into(), plan: Box::new(plan) };
        let update = self.cluster.watcher.process(logged).unwrap();
        self.recorder.records_for(&update, self.cluster.watcher.state(), CLOCK)
    }

    fn record_as_text(&mut self, applied: AppliedEntry) -> Vec<String> {
        self.record(applied).iter().map(|record| record.what.to_string()).collect()
    }
}

const WEB_RESOURCES_XML: &str = "<resources><primitive id='web' class='ocf' provider='heartbeat' type='Dummy'/>\
                   <primitive id='f' class='stonith' type='fence_x'/></resources>";

#[test]
fn change_is_recorded_with_its_inverse() {
    let mut fixture = HistoryFixture::new();
    let before = fixture.cluster.watcher.state().cib.config.clone();
    let applied = fixture.cluster.configure(WEB_RESOURCES_XML);
    let records = fixture.record(applied);
    let HistoryEvent::Configured(change) = &records[0].what else { panic!("{records:?}") };
    assert!(change.to_string().contains("resource web added"), "{change}");
    assert_eq!(change.from.1 + 1, change.to.1);
    let undone = rota_cib::change::Configure {
        edits: change.back.clone(),
        force: true,
        ..Default::default()
    };
    fixture.cluster.apply_entry(1, Entry::Change(rota_cib::change::Change::Configure(undone)));
    assert_eq!(fixture.cluster.watcher.state().cib.config, before);
}

/// A change as a non-root user sees it.
fn redacted(mut change: ConfigChange) -> ConfigChange {
    for edit in change.edits.iter_mut().chain(change.back.iter_mut()) {
        let Edit::Put { item, .. } = edit else { continue };
        let Item::Resource(resource) = &mut **item else { continue };
        for device in resource.primitives_mut() {
            for pair in device.parameters.iter_mut().flat_map(|set| set.pairs.iter_mut()) {
                if pair.name.as_deref() == Some("password") {
                    pair.value = Some(REDACTED.into());
                }
            }
        }
    }
    change
}

/// Reverting a redacted change would otherwise combine the old address with the new password.
#[test]
fn redacted_record_lists_devices_whose_passwords_changed() {
    let mut fixture = HistoryFixture::new();
    let mut change = |ip: &str, password: &str| {
        let applied = fixture.cluster.configure(&format!(
            "<resources><primitive id='f' class='stonith' type='fence_x'><instance_attributes id='i'>\
             <nvpair id='a' name='ip' value='{ip}'/><nvpair id='p' name='password' value='{password}'/>\
             </instance_attributes></primitive></resources>"
        ));
        let HistoryEvent::Configured(change) = fixture.record(applied).remove(0).what else {
            panic!("no change")
        };
        *change
    };
    let created = redacted(change("10.0.0.1", "a"));
    let both = change("10.0.0.2", "b");
    let address = redacted(change("10.0.0.3", "b"));
    let password = redacted(change("10.0.0.3", "c"));
    let devices = |change: &ConfigChange, later: &[&ConfigChange]| {
        change.unrevertible_devices(later.iter().copied()).into_iter().collect::<Vec<_>>()
    };
    assert_eq!(devices(&both, &[]), Vec::<Text>::new(), "root sees them");
    assert_eq!(devices(&redacted(both), &[]), ["f"]);
    assert_eq!(devices(&address, &[]), Vec::<Text>::new());
    assert_eq!(devices(&address, &[&password]), ["f"]);
    assert_eq!(devices(&created, &[&password]), Vec::<Text>::new(), "it would go");
    // A record from an older release.
    let old = ConfigChange { other_passwords: None, ..address };
    assert_eq!(devices(&old, &[]), ["f"]);
}

#[test]
fn config_change_record_lists_the_values_it_set() {
    let mut fixture = HistoryFixture::new();
    let before = fixture.cluster.watcher.state().cib.config.clone();
    let mut after = before.clone();
    let pair =
        NvPair { name: Some("standby".into()), value: Some("on".into()), ..NvPair::default() };
    after.nodes[2].attributes = vec![NvSet { pairs: vec![pair], ..NvSet::default() }];
    let edits = rota_cib::change::diff(&before, &after);
    let standby = rota_cib::change::Configure { edits, force: true, ..Default::default() };
    let applied =
        fixture.cluster.apply_entry(1, Entry::Change(rota_cib::change::Change::Configure(standby)));
    assert_eq!(fixture.record_as_text(applied), ["n3: standby=on"]);

    let web = |port: &str, rest: &str| {
        format!(
            "<resources><group id='g'><primitive id='web' class='ocf' provider='heartbeat' type='Dummy'>\
             <instance_attributes id='p'><nvpair id='x' name='port' value='{port}'/>\
             <nvpair id='y' name='password' value='{port}'/></instance_attributes>{rest}</primitive></group>\
             </resources>"
        )
    };
    let applied = fixture.cluster.configure(&web("80", ""));
    fixture.record(applied);
    let applied = fixture.cluster.configure(&web("81", ""));
    assert_eq!(fixture.record_as_text(applied), ["g: web password=********, web port=81"]);
    let monitor = "<operations><op id='m' name='monitor' interval='9s'/></operations>";
    let applied = fixture.cluster.configure(&web("82", monitor));
    assert_eq!(
        fixture.record_as_text(applied),
        ["g: web password=********, web port=82, and more"]
    );
    let applied = fixture.cluster.configure(&web("82", ""));
    assert_eq!(fixture.record_as_text(applied), ["resource g changed"]);
}

#[test]
fn availability_changes_are_recorded_with_their_causes() {
    let mut fixture = HistoryFixture::new();
    let applied = fixture.cluster.configure(WEB_RESOURCES_XML);
    fixture.record(applied);
    let applied = fixture.cluster.log_result(2, ("web", "start", 0), 0, 0);
    let started = "start of web on n2 succeeded";
    assert_eq!(
        fixture.record_as_text(applied),
        [started.to_owned(), format!("web is available: {started}")]
    );
    // Fence devices have no availability.
    let applied = fixture.cluster.log_result(2, ("f", "start", 0), 0, 0);
    assert_eq!(fixture.record_as_text(applied), ["start of f on n2 succeeded"]);
    let applied = fixture.cluster.log_result(2, ("web", "monitor", 10_000), 7, 0);
    let failed = "monitor of web on n2 (every 10 s) failed (not running)";
    assert_eq!(
        fixture.record_as_text(applied),
        [failed.to_owned(), format!("web became unavailable: {failed}")]
    );
    let applied = fixture.cluster.log_result(2, ("web", "stop", 0), 0, 0);
    assert_eq!(fixture.record_as_text(applied), ["stop of web on n2 succeeded"]);
    let applied = fixture.cluster.log_result(3, ("web", "start", 0), 0, 0);
    fixture.record(applied);
    let applied = fixture.cluster.set_members(&[1, 2]);
    assert_eq!(
        fixture.record_as_text(applied),
        ["n3 was lost", "web became unavailable: n3 was lost"]
    );
}

const DISABLED: &str =
    "<meta_attributes id='d'><nvpair id='t' name='target-role' value='Stopped'/></meta_attributes>";

fn web_with(meta: &str) -> String {
    format!(
        "<resources><primitive id='web' class='ocf' provider='heartbeat' type='Dummy'>{meta}</primitive></resources>"
    )
}

/// A history in which `web` has started on n2, and has then got this meta attribute set.
fn running_web(meta: &str) -> HistoryFixture {
    let mut fixture = HistoryFixture::new();
    let applied = fixture.cluster.configure(&web_with(""));
    fixture.record(applied);
    let applied = fixture.cluster.log_result(2, ("web", "start", 0), 0, 0);
    fixture.record(applied);
    let applied = fixture.cluster.configure(&web_with(meta));
    fixture.record(applied);
    fixture
}

/// The cause of the only availability record, which must say that the resource is unavailable, and whether that is meant.
fn unavailability(records: &[Record]) -> (&str, bool) {
    let mut changes = records.iter().filter_map(|record| match &record.what {
        HistoryEvent::Service { up, why, wanted, .. } => Some((*up, why.as_str(), *wanted)),
        _ => None,
    });
    let (Some((false, why, is_meant)), None) = (changes.next(), changes.next()) else {
        panic!("{records:?}")
    };
    (why, is_meant)
}

/// New transitions are computed during a slow stop.
#[test]
fn stop_has_the_reason_from_its_own_transition() {
    let mut fixture = running_web(DISABLED);
    assert_eq!(
        fixture.record_transition(1, "it is disabled")[0].what.to_string(),
        "transition 1/1, because the configuration changed: web_stop_0 on n2"
    );
    fixture.record_transition(2, "another reason");
    let applied = fixture.cluster.log_transition_result(2, ("web", "stop", 0), 1, 1);
    assert_eq!(unavailability(&fixture.record(applied)), ("it is disabled", true));
}

/// As for a move, a restart or a node's shutdown.
#[test]
fn requested_stop_of_an_enabled_service_is_an_outage_from_its_beginning() {
    let mut fixture = running_web("");
    fixture.record_transition(1, "n2 is in standby");
    let applied = fixture.cluster.log_transition_result(2, ("web", "stop", 0), 1, 1);
    let records = fixture.record(applied);
    assert_eq!(unavailability(&records), ("n2 is in standby", false));
    assert_eq!(records[1].at_ms, CLOCK.now_ms - 12);
}

/// A promotable resource becomes unavailable with its demotion, before its stop.
#[test]
fn demotion_of_a_disabled_resource_is_planned_downtime() {
    let roles =
        "<meta_attributes id='m'><nvpair id='p' name='promotable' value='true'/></meta_attributes>";
    // The second is how older schemas write it.
    for (tag, roles) in [("clone", roles), ("master", "")] {
        let db = |meta: &str| {
            format!(
                "<resources><{tag} id='c'>{roles}{meta}<primitive id='web' class='ocf' provider='heartbeat' \
                 type='Stateful'/></{tag}></resources>"
            )
        };
        let mut fixture = HistoryFixture::new();
        let applied = fixture.cluster.configure(&db(""));
        fixture.record(applied);
        for task in ["start", "promote"] {
            let applied = fixture.cluster.log_result(2, ("web:0", task, 0), 0, 0);
            fixture.record(applied);
        }
        let applied = fixture.cluster.configure(&db(DISABLED));
        fixture.record(applied);
        let applied = fixture.cluster.log_result(2, ("web:0", "demote", 0), 0, 0);
        assert!(unavailability(&fixture.record(applied)).1, "{tag}");
    }
}

#[test]
fn failed_start_begins_an_outage_that_disabling_ends() {
    let mut fixture = HistoryFixture::new();
    let applied = fixture.cluster.configure(&web_with(""));
    fixture.record(applied);
    let applied = fixture.cluster.log_result(2, ("web", "start", 0), 1, 0);
    let records = fixture.record(applied);
    assert!(!unavailability(&records).1);
    let text = records[1].what.to_string();
    assert!(text.starts_with("web is unavailable: start of web on n2 "), "{text}");
    // It is recorded once.
    let applied = fixture.cluster.log_result(3, ("web", "start", 0), 1, 0);
    assert_eq!(fixture.record(applied).len(), 1);
    let applied = fixture.cluster.configure(&web_with(DISABLED));
    assert_eq!(unavailability(&fixture.record(applied)), ("it is disabled", true));
}

#[test]
fn service_that_is_never_started_is_down_since_its_creation() {
    let mut fixture = HistoryFixture::new();
    let ban = "<constraints><rsc_location id='l' rsc='web'><rule id='r' score='-INFINITY'>\
               <expression id='e' attribute='#uname' operation='defined'/></rule></rsc_location></constraints>";
    let applied = fixture.cluster.configure(&(web_with("") + ban));
    fixture.record(applied);
    let state = fixture.cluster.watcher.state();
    let deadline = fixture.recorder.deadline_ms(state).unwrap();
    assert_eq!(fixture.recorder.records_at(state, deadline - 1), []);
    let records = fixture.recorder.records_at(state, deadline);
    let (why, is_meant) = unavailability(&records);
    assert!(why.starts_with("no node can run it: n1, n2, n3: location l") && !is_meant, "{why}");
    assert_eq!((records[0].at_ms, fixture.recorder.deadline_ms(state)), (CLOCK.now_ms, None));
}

#[test]
fn resource_is_available_again_when_its_partitioned_node_returns() {
    let mut fixture = HistoryFixture::new();
    let applied = fixture.cluster.configure(WEB_RESOURCES_XML);
    fixture.record(applied);
    let applied = fixture.cluster.log_result(2, ("web", "start", 0), 0, 0);
    fixture.record(applied);
    let applied = fixture.cluster.set_members(&[1, 3]);
    assert_eq!(
        fixture.record_as_text(applied),
        ["n2 was lost", "web became unavailable: n2 was lost"]
    );
    let applied = fixture.cluster.set_members(&[1, 2, 3]);
    assert_eq!(
        fixture.record_as_text(applied),
        ["n2 joined the cluster", "web is available: n2 is back"]
    );
    let applied = fixture.cluster.log_result(2, ("web", "monitor", 10_000), 7, 0);
    assert_eq!(fixture.record(applied).len(), 2, "it is known to have served");
}

#[test]
fn loss_of_a_partitioned_node_is_not_backdated() {
    let mut fixture = HistoryFixture::new();
    let applied = fixture.cluster.configure(WEB_RESOURCES_XML);
    fixture.record(applied);
    let applied = fixture.cluster.log_result(1, ("web", "start", 0), 0, 0);
    fixture.record(applied);
    let applied = fixture.cluster.set_members(&[2, 3]);
    let then = applied.proposal.at.0 * 1_000;
    let records = fixture.record(applied);
    assert_eq!(records[1].what.to_string(), "web became unavailable: n1 was lost");
    assert_eq!(records[1].at_ms, then);
}

#[test]
fn rebooted_node_takes_the_time_of_its_loss_from_the_log() {
    let mut fixture =
        HistoryFixture::for_incarnation(Incarnation { boot: BootId(101), start: StartId(1) });
    let applied = fixture.cluster.set_members(&[2, 3]);
    let then = applied.proposal.at.0 * 1_000;
    assert_eq!(fixture.record(applied)[0].at_ms, then);
}

#[test]
fn full_outage_is_dated_when_this_host_last_ran() {
    let rebooted =
        |node: u32| Incarnation { boot: BootId(100 + u64::from(node)), start: StartId(1) };
    let mut fixture = HistoryFixture::for_incarnation(rebooted(1));
    let applied = fixture.cluster.configure(WEB_RESOURCES_XML);
    fixture.record(applied);
    let applied = fixture.cluster.log_result(2, ("web", "start", 0), 0, 0);
    fixture.record(applied);
    // All nodes have rebooted, and none recorded a loss.
    let members = [1, 2, 3].map(|node| (NodeId(node), rebooted(node))).into();
    let view = fixture.cluster.watcher.state().view.next(members, &BTreeMap::new());
    let applied = fixture.cluster.apply_entry(1, Entry::View(view));
    let at: Vec<(i64, String)> = fixture
        .record(applied)
        .iter()
        .map(|record| (record.at_ms, record.what.to_string()))
        .collect();
    assert!(at.contains(&(20_000, "web became unavailable: n2 was lost".to_owned())), "{at:?}");
    let joined = at.iter().filter(|(ms, _)| *ms != 20_000).map(|(_, text)| text.as_str());
    assert_eq!(
        joined.collect::<Vec<_>>(),
        ["n1 joined the cluster", "n2 joined the cluster", "n3 joined the cluster"]
    );
}

#[test]
fn outage_with_quorum_loss_is_dated_from_that_loss() {
    let mut fixture = HistoryFixture::new();
    let applied = fixture.cluster.configure(WEB_RESOURCES_XML);
    fixture.record(applied);
    let applied = fixture.cluster.log_result(2, ("web", "start", 0), 0, 0);
    fixture.record(applied);
    let update = LogUpdate::Missing(fixture.cluster.report_unreachable(&[2, 3]));
    let then = RecordTimes { now_ms: 30_000, ..CLOCK };
    let records = fixture.recorder.records_for(&update, fixture.cluster.watcher.state(), then);
    assert_eq!(records[0].what.to_string(), "n2 is unreachable, and there is no quorum");
    let applied = fixture.cluster.set_members(&[1, 3]);
    let lost = fixture.record(applied).pop().unwrap();
    assert_eq!(
        (lost.at_ms, lost.what.to_string()),
        (30_000, "web became unavailable: n2 was lost".into())
    );
}

#[test]
fn interruptions_are_recorded_for_each_member_and_are_not_administrative() {
    let mut fixture = HistoryFixture::new();
    let silence = |node, count, millis| Interruption {
        node: NodeId(node),
        count,
        longest: std::time::Duration::from_millis(millis),
    };
    let entry = Entry::Interruptions(vec![silence(2, 1, 2_100), silence(3, 4, 600)]);
    let update = LogUpdate::Step(Box::new(fixture.cluster.apply_entry(1, entry)));
    let state = fixture.cluster.watcher.state();
    let records = fixture.recorder.records_for(&update, state, CLOCK);
    let stored = records.iter().map(|it| Record::decode(&it.encode().unwrap()).unwrap().what);
    let texts: Vec<_> =
        stored.filter(|it| !it.is_administrative()).map(|it| it.to_string()).collect();
    assert_eq!(
        texts,
        [
            "interruption: n2 was silent for 2.1s, and remained a member",
            "interruption: n3 was silent 4 times for up to 600ms, and remained a member",
        ]
    );
}
