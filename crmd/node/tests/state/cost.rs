//! What services cost a node, and what a node leaves running.

use rota_cib::change::{Change, ReplaceConfig};
use rota_cib::status::OperationRecord;
use rota_fencing::{HistoryEntry, Outcome, Proof, Verdict, Wish};
use rota_ids::{NodeId, NodeName};
use rota_node::entry::{Entry, OperationResult};
use rota_node::state::Answer;

use super::log::{Log, NOW, life};

/// The end of a stop on a node.
pub fn stop_ended(node: &str, rc: i32, call_id: i64) -> Entry {
    let record = OperationRecord {
        id: "web_last_0".into(),
        operation: "stop".into(),
        transition_key: Some("1:1:0:00000000-0000-4000-8000-000000000001".into()),
        rc,
        call_id,
        ..OperationRecord::default()
    };
    Entry::Result(Box::new(OperationResult {
        node: node.into(),
        life: life(node.bytes().last().map_or(0, |n| u64::from(n - b'0')), 1),
        order: None,
        resource: "web".into(),
        class: "ocf".into(),
        provider: Some("t".into()),
        agent: "Web".into(),
        expected_rc: 0,
        is_probe: false,
        recorded: true,
        record,
        listed: None,
        afterwards: None,
    }))
}

#[test]
fn a_reboot_is_owed_until_the_node_is_on_again() {
    let note = |outcome, wish| {
        Entry::FencingNote(HistoryEntry {
            target: "n2".into(),
            incarnation: Some(life(2, 1)),
            wish,
            requested_by: "n1".into(),
            why: "test".into(),
            outcome,
            took: std::time::Duration::ZERO,
        })
    };
    let off = || Outcome::Proven(Proof::PoweredOff { devices: Vec::new() });
    let owed = |log: &Log| log.state.owed_on().any(|target| *target == NodeName::from("n2"));
    let mut log = Log::new();
    log.propose(note(off(), Wish::Reboot));
    assert!(owed(&log));
    log.propose(note(Outcome::OnFailed { why: "no answer".into() }, Wish::Reboot));
    assert!(owed(&log), "an attempt that failed pays nothing");
    log.propose(note(Outcome::TurnedOn, Wish::Reboot));
    assert!(!owed(&log));
    assert!(log.state.switched_on.contains_key(&NodeName::from("n2")), "a slow card may be late");
    log.propose(note(off(), Wish::Off));
    assert!(!owed(&log), "it is to stay off");

    // Somebody wants it off while the proof for its reboot is on its way.
    let mut log = Log::new();
    let (target, life) = want_n2_off(&mut log);
    log.propose(note(off(), Wish::Reboot));
    let proof = Proof::PoweredOff { devices: Vec::new() };
    log.propose(Entry::Verdict(Verdict::new(target, life, proof)));
    assert!(log.state.fence_asked.is_empty() && !owed(&log), "who asked was told that it is off");
}

/// Somebody asks for n2 to stay off; whom and which life that means.
fn want_n2_off(log: &mut Log) -> (NodeName, Option<rota_ids::Incarnation>) {
    let (target, life) = (NodeName::from("n2"), Some(life(2, 1)));
    log.propose(Entry::FenceAsked {
        target: target.clone(),
        wish: Wish::Off,
        by: "a".into(),
        life,
    });
    (target, life)
}

/// Seed 130004952. That an older reboot had switched it on came into the log last, and it was switched on again.
#[test]
fn the_end_of_an_older_reboot_does_not_end_the_wish_to_stay_off() {
    let mut log = Log::new();
    log.all_understand(rota_node::level::UNSEEN);
    let (target, life) = want_n2_off(&mut log);
    let proof = Proof::PoweredOff { devices: Vec::new() };
    log.propose(Entry::Verdict(Verdict::new(target.clone(), life, proof)));
    let reboot = HistoryEntry::taken_back(target.clone(), life, Wish::Reboot, "b".into());
    log.propose(Entry::FencingNote(HistoryEntry { outcome: Outcome::TurnedOn, ..reboot }));
    assert!(log.state.left_off.contains(&target));
    assert!(log.state.switched_on.is_empty(), "nobody sees to it that it is on");
}

/// A host was switched off for good, and the next DC fenced its older life once more: "reboot", so that it
/// came on again.
#[test]
fn who_was_switched_off_for_good_is_known_to_every_later_dc() {
    let off = |log: &mut Log, wish, proof| {
        let (target, by) = (NodeName::from("n2"), "test".into());
        // A life that no view has known yet.
        let life = Some(life(22, 1));
        log.propose(Entry::FenceAsked { target: target.clone(), wish, by, life });
        log.propose(Entry::Verdict(Verdict::new(target.clone(), life, proof)));
        log.state.left_off.contains(&target)
    };
    let seen_off = || Proof::PoweredOff { devices: Vec::new() };
    let gone = |log: &mut Log| log.view(&[(1, life(1, 1)), (3, life(3, 1))], &[]);
    for level in [0, rota_node::level::VERDICTS] {
        let mut log = Log::new();
        log.all_understand(level);
        gone(&mut log);
        assert!(!off(&mut log, Wish::Reboot, seen_off()), "it is to be on again");
        assert!(off(&mut log, Wish::Off, seen_off()));
        log.view(&[(1, life(1, 1)), (2, life(23, 1)), (3, life(3, 1))], &[]);
        assert!(log.state.left_off.is_empty(), "somebody has switched it on");
    }
    let mut log = Log::new();
    gone(&mut log);
    let reborn = Proof::NewBoot { seen: life(23, 1) };
    assert!(!off(&mut log, Wish::Off, reborn), "nobody has switched it off");
}

/// A service was started on a node.
fn started(node: &str) -> Entry {
    let Entry::Result(mut result) = stop_ended(node, 0, 3) else { panic!("a result") };
    result.record.operation = "start".into();
    Entry::Result(result)
}

#[test]
fn what_a_node_leaves_running_is_known_until_it_is_back_or_proven_off() {
    let left = |log: &Log| log.state.left_behind.contains_key(&NodeName::from("n2"));
    let gone = |log: &mut Log| {
        log.propose(started("n2"));
        log.view(&[(1, life(1, 1)), (3, life(3, 1))], &[(2, life(2, 1))]);
        assert!(left(log), "nothing was stopped there");
        let (removed, _) = log.propose(Entry::Removed { node: NodeId(2), keys: None });
        assert!(matches!(removed, Answer::Refused(_)), "who would know what runs there?");
    };
    let mut log = Log::new();
    gone(&mut log);
    log.view(&[(1, life(1, 1)), (2, life(2, 2)), (3, life(3, 1))], &[]);
    assert!(!left(&log), "it is back and will be looked at");

    let mut log = Log::new();
    gone(&mut log);
    assert!(matches!(log.verdict("n2", life(2, 1)), Answer::Done(_)), "somebody vouches for it");
    assert!(!left(&log));

    let mut log = Log::new();
    log.propose(started("n2"));
    log.propose(stop_ended("n2", 0, 4));
    log.view(&[(1, life(1, 1)), (3, life(3, 1))], &[(2, life(2, 1))]);
    assert!(!left(&log), "it was stopped before");
}

/// Each node finds it out by itself, so that the time that counts is that of the failure.
#[test]
fn whether_a_failed_start_is_fatal_is_said_by_the_set_that_holds() {
    let set = |id: &str, rule: &str, value: &str| {
        format!(
            "<cluster_property_set id='{id}'>{rule}<nvpair id='{id}-f' name='start-failure-is-fatal' \
             value='{value}'/></cluster_property_set>"
        )
    };
    let over = "<rule id='r' score='INFINITY'><date_expression id='r-d' operation='lt' \
                end='1970-01-02'/></rule>";
    let document = format!(
        "<cib><configuration><crm_config>{}{}</crm_config><nodes/><resources/><constraints/>\
         </configuration><status/></cib>",
        set("a", over, "true"),
        set("b", "", "false"),
    );
    let mut log = Log::new();
    let config = Box::new(rota_cib::xml::read(document.as_bytes()).expect("a document").config);
    let change = ReplaceConfig { config, ..ReplaceConfig::default() };
    assert!(matches!(log.propose(Entry::Change(Change::ReplaceConfig(change))).0, Answer::Done(_)));
    let Entry::Result(mut failed) = stop_ended("n2", 1, 5) else { panic!("it is a result") };
    failed.record.operation = "start".into();
    failed.record.last_rc_change = Some(NOW.0);
    log.propose(Entry::Result(failed));
    let state = log.state.cib.status.nodes.iter().find(|state| state.uname == "n2");
    let sets = &state.expect("the node has a state").attributes;
    let count = sets.iter().find_map(|set| set.get("fail-count-web#start_0"));
    assert_eq!(count.map(|count| count.as_str()), Some("1"));
}

/// Whoever had proven an old life over was cut off, and its verdict came when the next life had left.
#[test]
fn a_late_verdict_on_an_old_life_frees_nothing_that_a_newer_one_left_running() {
    let mut log = Log::new();
    log.all_understand(rota_node::level::LEVEL);
    log.propose(started("n2"));
    log.view(&[(1, life(1, 1)), (3, life(3, 1))], &[(2, life(2, 1))]);
    let seen_off = Proof::PoweredOff { devices: Vec::new() };
    log.propose(Entry::Verdict(Verdict::new("n2".into(), Some(life(99, 1)), seen_off)));
    assert_eq!(log.state.life_left_behind(NodeId(2)), Some(life(2, 1)));
}

/// The DC that had switched it off was lost at once. The next one still heard it, and nobody switched it on.
#[test]
fn who_seems_to_have_rebooted_as_asked_is_looked_after_until_it_is_back() {
    let (mut log, target) = (Log::new(), NodeName::from("n2"));
    log.all_understand(rota_node::level::LEVEL);
    log.view(&[(1, life(1, 1)), (3, life(3, 1))], &[]);
    let (old, wish) = (Some(life(2, 1)), Wish::Reboot);
    log.propose(Entry::FenceAsked { target: target.clone(), wish, by: "test".into(), life: old });
    log.propose(Entry::Verdict(Verdict::new(
        target.clone(),
        old,
        Proof::NewBoot { seen: life(22, 1) },
    )));
    assert!(log.state.switched_on.contains_key(&target));
    log.view(&[(1, life(1, 1)), (2, life(22, 1)), (3, life(3, 1))], &[]);
    assert!(log.state.switched_on.is_empty());
}
