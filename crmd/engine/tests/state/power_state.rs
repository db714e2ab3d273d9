//! Power state after fencing, and resources that a node leaves running.

use rota_cib::change::{Change, ReplaceConfig};
use rota_engine::entry::Entry;
use rota_engine::state::ProposalOutcome;
use rota_fencing::{FenceGoal, HistoryEntry, Outcome, Proof, Verdict};
use rota_types::{NodeId, NodeName};

use super::fixture::{TestCluster, new_incarnation};
use rota_fencing::lifecycle::PowerState;

fn n2_power(log: &TestCluster) -> PowerState {
    log.state.power_state(&"n2".into())
}

fn is_n2_booting(log: &TestCluster) -> bool {
    matches!(n2_power(log), PowerState::Booting(_))
}

#[test]
fn the_power_on_of_a_reboot_is_pending_until_the_node_is_on() {
    let note = |outcome, goal| {
        Entry::FencingNote(HistoryEntry {
            target: "n2".into(),
            incarnation: Some(new_incarnation(2, 1)),
            goal,
            requested_by: "n1".into(),
            why: "test".into(),
            outcome,
            took: std::time::Duration::ZERO,
        })
    };
    let off = || Outcome::Proven(Proof::PoweredOff { devices: Vec::new() });
    let owed = |log: &TestCluster| n2_power(log) == PowerState::OnOwed;
    let mut log = TestCluster::new();
    log.propose(note(off(), FenceGoal::Reboot));
    assert!(owed(&log));
    log.propose(note(Outcome::OnFailed { why: "no answer".into() }, FenceGoal::Reboot));
    assert!(owed(&log), "an attempt that failed pays nothing");
    log.propose(note(Outcome::TurnedOn, FenceGoal::Reboot));
    assert!(!owed(&log));
    assert!(is_n2_booting(&log), "a slow card may be late");
    log.propose(note(off(), FenceGoal::Off));
    assert!(!owed(&log), "it is to stay off");

    // A power-off is requested before the reboot's verdict is committed.
    let mut log = TestCluster::new();
    let (target, incarnation) = request_n2_off(&mut log);
    log.propose(note(off(), FenceGoal::Reboot));
    let proof = Proof::PoweredOff { devices: Vec::new() };
    log.propose(Entry::Verdict(Verdict::new(target, incarnation, proof)));
    assert!(!log.has_fence_requests() && !owed(&log), "who asked was told that it is off");
}

/// Requests that n2 stays off. Returns the target and its incarnation.
fn request_n2_off(log: &mut TestCluster) -> (NodeName, Option<rota_types::Incarnation>) {
    let (target, incarnation) = (NodeName::from("n2"), Some(new_incarnation(2, 1)));
    log.propose(Entry::FenceRequested {
        target: target.clone(),
        goal: FenceGoal::Off,
        by: "a".into(),
        incarnation,
    });
    (target, incarnation)
}

/// Seed 130004952: the power-on of an older reboot is committed last.
#[test]
fn the_completion_of_an_older_reboot_does_not_override_a_power_off() {
    let mut log = TestCluster::new();
    let (target, incarnation) = request_n2_off(&mut log);
    let proof = Proof::PoweredOff { devices: Vec::new() };
    log.propose(Entry::Verdict(Verdict::new(target.clone(), incarnation, proof)));
    let reboot =
        HistoryEntry::cancelled(target.clone(), incarnation, FenceGoal::Reboot, "b".into());
    log.propose(Entry::FencingNote(HistoryEntry { outcome: Outcome::TurnedOn, ..reboot }));
    assert_eq!(n2_power(&log), PowerState::HeldOff);
}

/// A later DC could otherwise reboot an older incarnation, and so power the host on.
#[test]
fn a_requested_power_off_is_recorded_for_later_dcs() {
    let off = |log: &mut TestCluster, goal, proof| {
        let (target, by) = (NodeName::from("n2"), "test".into());
        // An incarnation that was never a member.
        let incarnation = Some(new_incarnation(22, 1));
        log.propose(Entry::FenceRequested { target: target.clone(), goal, by, incarnation });
        log.propose(Entry::Verdict(Verdict::new(target.clone(), incarnation, proof)));
        n2_power(log) == PowerState::HeldOff
    };
    let seen_off = || Proof::PoweredOff { devices: Vec::new() };
    let gone = |log: &mut TestCluster| {
        log.install_membership(&[(1, new_incarnation(1, 1)), (3, new_incarnation(3, 1))], &[])
    };

    let mut log = TestCluster::new();
    gone(&mut log);
    assert!(!off(&mut log, FenceGoal::Reboot, seen_off()), "it is to be on again");
    assert!(off(&mut log, FenceGoal::Off, seen_off()));
    log.install_membership(
        &[(1, new_incarnation(1, 1)), (2, new_incarnation(23, 1)), (3, new_incarnation(3, 1))],
        &[],
    );
    assert_eq!(n2_power(&log), PowerState::On, "the node has rejoined, so it is on");
    let mut log = TestCluster::new();
    gone(&mut log);
    let reborn = Proof::NewBoot { seen: new_incarnation(23, 1) };
    assert!(!off(&mut log, FenceGoal::Off, reborn), "nobody has switched it off");
}

#[test]
fn resources_left_running_are_tracked_until_the_node_returns_or_is_fenced() {
    let left = |log: &TestCluster| log.state.departed_with_resources(NodeId(2)).is_some();
    let gone = |log: &mut TestCluster| {
        log.run("n2", "web", "start", 0);
        log.install_membership(
            &[(1, new_incarnation(1, 1)), (3, new_incarnation(3, 1))],
            &[(2, new_incarnation(2, 1))],
        );
        assert!(left(log), "nothing was stopped there");
        let (removed, _) = log.propose(Entry::Removed { node: NodeId(2), keys: None });
        assert!(matches!(removed, ProposalOutcome::Refused(_)), "who would know what runs there?");
    };
    let mut log = TestCluster::new();
    gone(&mut log);
    log.install_membership(
        &[(1, new_incarnation(1, 1)), (2, new_incarnation(2, 2)), (3, new_incarnation(3, 1))],
        &[],
    );
    assert!(!left(&log), "it is back and will be looked at");

    let mut log = TestCluster::new();
    gone(&mut log);
    assert!(
        matches!(log.confirm_fencing("n2", new_incarnation(2, 1)), ProposalOutcome::Done(_)),
        "somebody vouches for it"
    );
    assert!(!left(&log));

    let mut log = TestCluster::new();
    log.run("n2", "web", "start", 0);
    log.run("n2", "web", "stop", 0);
    log.install_membership(
        &[(1, new_incarnation(1, 1)), (3, new_incarnation(3, 1))],
        &[(2, new_incarnation(2, 1))],
    );
    assert!(!left(&log), "it was stopped before");
}

/// Every replica evaluates the rules itself, so they use the time of the failure.
#[test]
fn start_failure_is_fatal_follows_the_rules_of_property_sets() {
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
    let mut log = TestCluster::new();
    let config = Box::new(rota_cib::xml::read(document.as_bytes()).expect("a document").config);
    let change = ReplaceConfig { config, ..ReplaceConfig::default() };
    assert!(matches!(
        log.propose(Entry::Change(Change::ReplaceConfig(change))).0,
        ProposalOutcome::Done(_)
    ));
    log.run("n2", "web", "start", 1);
    let state = log.state.cib.status.nodes.iter().find(|state| state.uname == "n2");
    let sets = &state.expect("the node has a state").attributes;
    let count = sets.iter().find_map(|set| set.get("fail-count-web#start_0"));
    assert_eq!(count.map(|count| count.as_str()), Some("1"));
}

/// A partition delays the verdict until the next incarnation has left.
#[test]
fn a_late_fencing_result_releases_no_resource_that_a_newer_incarnation_left_running() {
    let mut log = TestCluster::new();
    log.run("n2", "web", "start", 0);
    log.install_membership(
        &[(1, new_incarnation(1, 1)), (3, new_incarnation(3, 1))],
        &[(2, new_incarnation(2, 1))],
    );
    let seen_off = Proof::PoweredOff { devices: Vec::new() };
    log.propose(Entry::Verdict(Verdict::new("n2".into(), Some(new_incarnation(99, 1)), seen_off)));
    assert_eq!(log.state.departed_with_resources(NodeId(2)), Some(new_incarnation(2, 1)));
}

/// The DC that powered it off is lost, and the next one still sees its last heartbeats.
#[test]
fn a_node_that_appears_to_have_rebooted_is_tracked_until_it_joins() {
    let (mut log, target) = (TestCluster::new(), NodeName::from("n2"));
    log.install_membership(&[(1, new_incarnation(1, 1)), (3, new_incarnation(3, 1))], &[]);
    let (old, goal) = (Some(new_incarnation(2, 1)), FenceGoal::Reboot);
    log.propose(Entry::FenceRequested {
        target: target.clone(),
        goal,
        by: "test".into(),
        incarnation: old,
    });
    log.propose(Entry::Verdict(Verdict::new(
        target.clone(),
        old,
        Proof::NewBoot { seen: new_incarnation(22, 1) },
    )));
    assert!(is_n2_booting(&log));
    log.install_membership(
        &[(1, new_incarnation(1, 1)), (2, new_incarnation(22, 1)), (3, new_incarnation(3, 1))],
        &[],
    );
    assert!(!is_n2_booting(&log));
}

/// A fence agent can take longer to verify the power-on than the host takes to boot.
#[test]
fn a_power_on_that_is_reported_after_the_node_has_joined_is_not_repeated() {
    let (target, old, new) = (NodeName::from("n2"), new_incarnation(2, 1), new_incarnation(22, 1));
    let others = [(1, new_incarnation(1, 1)), (3, new_incarnation(3, 1))];
    let is_repeated = |goal, joins: bool, leaves: bool| {
        let mut log = TestCluster::new();

        log.install_membership(&others, &[]);
        let job = HistoryEntry::cancelled(target.clone(), Some(old), goal, "test".into());
        let off = Proof::PoweredOff { devices: Vec::new() };
        log.propose(Entry::Verdict(Verdict::new(target.clone(), Some(old), off)));
        if joins {
            log.install_membership(&[others[0], (2, new), others[1]], &[]);
        }
        if leaves {
            log.install_membership(&others, &[(2, new)]);
        }
        log.propose(Entry::FencingNote(HistoryEntry { outcome: Outcome::TurnedOn, ..job }));
        is_n2_booting(&log)
    };
    for goal in [FenceGoal::Reboot, FenceGoal::On] {
        assert!(is_repeated(goal, false, false), "the host has not booted yet");
        for leaves in [false, true] {
            assert!(!is_repeated(goal, true, leaves), "{goal:?}, shut down: {leaves}");
        }
    }
}
