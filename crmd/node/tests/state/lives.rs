//! Whose life began, and whose is proven over.

use std::collections::BTreeMap;

use rota_fencing::{Proof, Verdict};
use rota_ids::{BootId, Incarnation, Machine, NodeId, NodeName, StartId};
use rota_node::entry::Entry;
use rota_node::level::{LEVEL, LOCKS};
use rota_node::state::{Answer, News};

use super::log::{Log, life};

#[test]
fn a_newcomer_has_never_run_anything_and_need_not_be_fenced() {
    let mut log = Log::new();
    log.admit("n4", 4);
    assert_eq!(log.words("n4"), ["false", "down", "down"]);
}

#[test]
fn who_leaves_without_goodbye_is_unclean_until_the_verdict_on_that_very_life() {
    let mut log = Log::new();
    log.view(&[(1, life(1, 1)), (3, life(3, 1))], &[]);
    assert_eq!(log.state.unclean, BTreeMap::from([(NodeId(2), life(2, 1))]));
    assert_eq!(log.words("n2"), ["false", "down", "member"]);

    log.verdict("n2", life(2, 1));
    assert!(log.state.unclean.is_empty());
    assert_eq!(log.words("n2"), ["false", "down", "down"]);
}

#[test]
fn who_says_goodbye_is_clean_at_once() {
    let mut log = Log::new();
    log.view(&[(1, life(1, 1)), (3, life(3, 1))], &[(2, life(2, 1))]);
    assert!(log.state.unclean.is_empty());
    assert_eq!(log.words("n2"), ["false", "down", "down"]);
}

#[test]
fn a_new_boot_proves_that_the_old_one_is_over() {
    let mut log = Log::new();
    log.view(&[(1, life(1, 1)), (3, life(3, 1))], &[]);
    let news = log.view(&[(1, life(1, 1)), (2, life(22, 1)), (3, life(3, 1))], &[]);
    assert!(log.state.unclean.is_empty());
    let proof = Proof::NewBoot { seen: life(22, 1) };
    assert!(news.contains(&News::Ended { node: NodeName::from("n2"), proof }), "{news:?}");
}

/// The original was frozen behind a dead fence device, its backup booted on other hardware: both held
/// the address when the first one woke up.
#[test]
fn a_boot_of_another_machine_proves_nothing_and_is_let_in_when_the_first_is_proven_off() {
    let on = |machine: u16, boot: u64| Incarnation {
        boot: BootId::of(Machine(machine), boot),
        start: StartId(1),
    };
    let mut log = Log::new();
    let members = |two| [(1, life(1, 1)), (2, two), (3, life(3, 1))];
    log.view(&members(on(7, 1)), &[]);
    log.view(&[(1, life(1, 1)), (3, life(3, 1))], &[]);
    log.looked_for("n2", "vip");

    log.view(&members(on(8, 2)), &[]);
    assert_eq!(log.state.unclean, BTreeMap::from([(NodeId(2), on(7, 1))]));
    assert!(log.has_history("n2", "vip"), "what runs there must not be forgotten");

    log.verdict("n2", on(7, 1));
    log.view(&members(on(8, 2)), &[]);
    assert_eq!(log.words("n2"), ["true", "member", "member"]);
}

#[test]
fn a_verdict_on_an_old_life_does_not_touch_the_new_one() {
    let mut log = Log::new();
    log.view(&[(1, life(1, 1)), (3, life(3, 1))], &[]);
    log.view(&[(1, life(1, 1)), (2, life(22, 1)), (3, life(3, 1))], &[]);
    log.verdict("n2", life(2, 1));
    assert_eq!(log.words("n2"), ["true", "member", "member"]);
}

/// The word was given while the node was unheard; it came back before the log held the word.
#[test]
fn a_word_for_a_node_that_came_back_meanwhile_is_refused() {
    for level in [0, LEVEL] {
        let mut log = Log::new();
        log.view(&[(1, life(1, 1)), (3, life(3, 1))], &[]);
        log.view(&[(1, life(1, 1)), (2, life(2, 1)), (3, life(3, 1))], &[]);
        log.all_understand(level);
        log.looked_for("n2", "vip");
        let answer = log.verdict("n2", life(2, 1));
        assert!(matches!(answer, Answer::Refused(_)), "{answer:?}");
        assert!(!log.state.ended.contains_key(&NodeId(2)));
        assert!(log.has_history("n2", "vip"), "what runs there must not be forgotten");
        assert_eq!(log.words("n2"), ["true", "member", "member"]);
    }
}

/// It is silent, and a copy of its disk speaks from another machine.
#[test]
fn a_word_for_a_member_in_whose_place_another_machine_speaks_counts() {
    let mut log = Log::new();
    let copy = Incarnation { boot: BootId::of(Machine(9), 7), start: StartId(1) };
    let original = Incarnation { boot: BootId::of(Machine(8), 7), start: StartId(1) };
    log.view(&[(1, life(1, 1)), (2, original), (3, life(3, 1))], &[]);
    log.all_understand(LEVEL);
    let proof = Proof::Administrator { who: "test".into() };
    let word = Verdict::new("n2".into(), Some(original), proof);
    let (answer, _) = log.propose(Entry::Verdict(word.clone()));
    assert!(matches!(answer, Answer::Refused(_)), "{answer:?}");
    let (answer, _) = log.propose(Entry::Verdict(Verdict { in_place_of: Some(copy), ..word }));
    assert!(matches!(answer, Answer::Done(_)), "{answer:?}");
}

#[test]
fn a_request_to_fence_is_about_the_life_of_its_moment() {
    let mut log = Log::new();
    let wish = rota_fencing::Wish::Reboot;
    let asked = |life| Entry::FenceAsked { target: "n2".into(), wish, by: "test".into(), life };
    log.propose(asked(Some(life(2, 1))));
    let n2 = NodeName::from("n2");
    log.view(&[(1, life(1, 1)), (3, life(3, 1))], &[]);
    assert!(log.state.fence_asked.contains_key(&n2), "it is not proven off yet");
    log.view(&[(1, life(1, 1)), (2, life(22, 1)), (3, life(3, 1))], &[]);
    assert!(log.state.fence_asked.is_empty(), "that life is over");
}

#[test]
fn a_node_found_off_without_a_known_life_does_not_lose_one_it_began_since() {
    let mut log = Log::new();
    log.view(&[(1, life(1, 1)), (3, life(3, 1))], &[]);
    log.verdict("n2", life(2, 1));
    let wish = rota_fencing::Wish::Reboot;
    let asked = Entry::FenceAsked { target: "n2".into(), wish, by: "test".into(), life: None };
    log.propose(asked);
    let n2 = NodeName::from("n2");
    assert!(log.state.fence_asked.contains_key(&n2));
    // The verdict waits for a quorum; meanwhile the node is back.
    log.view(&[(1, life(1, 1)), (2, life(22, 1)), (3, life(3, 1))], &[]);
    let proof = Proof::Administrator { who: "test".into() };
    let target = NodeName::from("n2");
    log.propose(Entry::Verdict(Verdict::new(target, None, proof)));
    assert_eq!(log.words("n2"), ["true", "member", "member"]);
    assert!(!log.state.ended.values().any(|over| *over == life(22, 1)));
    assert!(log.state.fence_asked.is_empty());
}

#[test]
fn a_daemon_restarted_in_its_boot_is_no_loss() {
    let mut log = Log::new();
    let news = log.view(&[(1, life(1, 1)), (2, life(2, 2)), (3, life(3, 1))], &[]);
    assert!(log.state.unclean.is_empty());
    assert!(matches!(&news[..], [News::View(change)] if change.restarted.len() == 1), "{news:?}");
}

#[test]
fn who_loses_the_source_of_a_migration_looks_at_its_target() {
    let mut log = Log::new();
    let (source, target) = (NodeName::from("n2"), NodeName::from("n3"));
    log.view(&[(1, life(1, 1)), (2, life(2, 1)), (3, life(3, 1))], &[]);
    log.looked_for("n3", "vm");
    log.propose(Entry::Migrating { resource: "vm".into(), source, target, arrival: None });
    assert!(log.has_history("n3", "vm"));
    log.view(&[(1, life(1, 1)), (3, life(3, 1))], &[]);
    assert!(log.has_history("n3", "vm"), "the source may still be at it");
    let proof = Proof::Administrator { who: "test".into() };
    let target = NodeName::from("n2");
    let incarnation = Some(life(2, 1));
    let (_, news) = log.propose(Entry::Verdict(Verdict::new(target, incarnation, proof)));
    assert!(!log.has_history("n3", "vm"), "nobody knows whether it arrived");
    let place = |wanted: fn(&News) -> bool| news.iter().position(wanted);
    let doubt = place(|news| *news == News::Doubt);
    let ended = place(|news| matches!(news, News::Ended { .. }));
    assert!(doubt.is_some() && doubt < ended, "orders of the old plan must not go on: {news:?}");
}

/// A view was on its way when the proof came: the same death must not be answered twice.
#[test]
fn a_life_that_was_proven_over_does_not_come_back_by_a_view_from_before() {
    let mut log = Log::new();
    log.view(&[(1, life(1, 1)), (3, life(3, 1))], &[]);
    log.verdict("n2", life(2, 1));
    log.view(&[(1, life(1, 1)), (2, life(2, 1)), (3, life(3, 1))], &[]);
    log.view(&[(1, life(1, 1)), (3, life(3, 1))], &[]);
    assert!(log.state.unclean.is_empty(), "{:?}", log.state.unclean);
}

/// Who proved the first life over was cut off before the log had it, and came back when the second one was
/// lost.
#[test]
fn a_late_verdict_on_one_life_does_not_end_another_that_was_lost_since() {
    let verdict = |life| {
        let proof = Proof::PoweredOff { devices: Vec::new() };
        Entry::Verdict(Verdict::new("n2".into(), Some(life), proof))
    };
    // A member that would strike it keeps all at doing so: the state is the same everywhere.
    for (level, is_unclean) in [(LEVEL, true), (LOCKS, false)] {
        let mut log = Log::new();
        log.view(&[(1, life(1, 1)), (3, life(3, 1))], &[]);
        log.view(&[(1, life(1, 1)), (2, life(22, 1)), (3, life(3, 1))], &[]);
        log.view(&[(1, life(1, 1)), (3, life(3, 1))], &[]);
        log.all_understand(level);
        let (_, news) = log.propose(verdict(life(2, 1)));
        assert_eq!(log.state.unclean.contains_key(&NodeId(2)), is_unclean, "{level}");
        let is_end = |news: &News| matches!(news, News::Ended { .. });
        assert_eq!(news.iter().any(is_end), !is_unclean, "the plan would go on");
        log.propose(verdict(life(22, 1)));
        assert!(log.state.unclean.is_empty());
    }
}

/// The new boot is heard and no member yet when somebody wants it off; then the end of the lost one comes into the log.
/// Whoever asked was told that it is done, and the host ran on.
#[test]
fn the_end_of_one_boot_does_not_answer_a_wish_for_the_next() {
    let off = || Proof::PoweredOff { devices: Vec::new() };
    for (proof, level, stands) in [
        (Proof::NewBoot { seen: life(22, 1) }, LEVEL, true),
        (off(), LEVEL, true),
        // That says of the host that it is off now, whatever it had booted.
        (Proof::Administrator { who: "test".into() }, LEVEL, false),
        (off(), LOCKS, false),
    ] {
        let mut log = Log::new();
        log.view(&[(1, life(1, 1)), (3, life(3, 1))], &[]);
        log.all_understand(level);
        let (wish, next) = (rota_fencing::Wish::Off, Some(life(22, 1)));
        log.propose(Entry::FenceAsked { target: "n2".into(), wish, by: "test".into(), life: next });
        log.propose(Entry::Verdict(Verdict::new("n2".into(), Some(life(2, 1)), proof.clone())));
        assert!(log.state.unclean.is_empty());
        assert_eq!(!log.state.fence_asked.is_empty(), stands, "{proof:?} at level {level}");
        log.propose(Entry::Verdict(Verdict::new("n2".into(), next, off())));
        assert!(log.state.fence_asked.is_empty());
    }
}

/// Somebody began it by hand in maintenance, the monitor of the stopped role found it, and the host left.
#[test]
fn who_leaves_has_left_running_what_a_monitor_has_sighted() {
    let leaves_something = |rc| {
        let mut log = Log::new();
        log.all_understand(rota_node::level::SIGHTINGS);
        log.looked_for("n3", "vip");
        let record = rota_cib::status::OperationRecord {
            id: "vip_monitor_7000".into(),
            operation: "monitor".into(),
            transition_key: Some("1:1:7:dc".into()),
            interval_ms: 7_000,
            call_id: 2,
            rc,
            ..Default::default()
        };
        let resource = rota_cib::status::ResourceHistory { id: "vip".into(), ..Default::default() };
        let looked = Box::new(rota_cib::change::Recorded { node: "3".into(), resource, record });
        log.propose(Entry::Change(rota_cib::change::Change::RecordOperation(looked)));
        log.view(&[(1, life(1, 1)), (2, life(2, 1))], &[(3, life(3, 1))]);
        log.state.life_left_behind(NodeId(3)).is_some()
    };
    assert_eq!([0, 1, 7].map(leaves_something), [true, true, false]);
}
