//! Incarnations and fencing verdicts.

use std::collections::BTreeMap;

use rota_engine::entry::Entry;
use rota_engine::state::{ProposalOutcome, StateChange};
use rota_fencing::{Proof, Verdict};
use rota_types::{BootId, Incarnation, MachineDigest, NodeId, NodeName, StartId};

use super::fixture::{TestCluster, new_incarnation};
use crate::operations::operation;
use rota_execution::transition::ResourceOp;

#[test]
fn a_new_node_needs_no_fencing() {
    let mut log = TestCluster::new();
    log.admit("n4", 4);
    assert_eq!(log.membership_fields("n4"), ["false", "down", "down"]);
}

#[test]
fn a_lost_node_is_unclean_until_its_incarnation_is_fenced() {
    let mut log = TestCluster::new();
    log.install_membership(&[(1, new_incarnation(1, 1)), (3, new_incarnation(3, 1))], &[]);
    assert_eq!(log.lost_nodes(), BTreeMap::from([(NodeId(2), new_incarnation(2, 1))]));
    assert_eq!(log.membership_fields("n2"), ["false", "down", "member"]);

    log.confirm_fencing("n2", new_incarnation(2, 1));
    assert!(log.lost_nodes().is_empty());
    assert_eq!(log.membership_fields("n2"), ["false", "down", "down"]);
}

#[test]
fn a_node_that_shuts_down_is_clean_at_once() {
    let mut log = TestCluster::new();
    log.install_membership(
        &[(1, new_incarnation(1, 1)), (3, new_incarnation(3, 1))],
        &[(2, new_incarnation(2, 1))],
    );
    assert!(log.lost_nodes().is_empty());
    assert_eq!(log.membership_fields("n2"), ["false", "down", "down"]);
}

#[test]
fn a_new_boot_proves_that_the_old_one_is_over() {
    let mut log = TestCluster::new();
    log.install_membership(&[(1, new_incarnation(1, 1)), (3, new_incarnation(3, 1))], &[]);
    let state_changes = log.install_membership(
        &[(1, new_incarnation(1, 1)), (2, new_incarnation(22, 1)), (3, new_incarnation(3, 1))],
        &[],
    );
    assert!(log.lost_nodes().is_empty());
    let proof = Proof::NewBoot { seen: new_incarnation(22, 1) };
    assert!(
        state_changes.contains(&StateChange::Ended { node: NodeName::from("n2"), proof }),
        "{state_changes:?}"
    );
}

/// The original may be frozen behind a dead fence device while its backup boots on other hardware.
#[test]
fn a_boot_on_another_machine_joins_only_after_the_original_is_fenced() {
    let on = |machine: u16, boot: u64| Incarnation {
        boot: BootId::new(MachineDigest(machine), boot),
        start: StartId(1),
    };
    let mut log = TestCluster::new();
    let members = |two| [(1, new_incarnation(1, 1)), (2, two), (3, new_incarnation(3, 1))];
    log.install_membership(&members(on(7, 1)), &[]);
    log.run("n2", "vip", "start", 0);
    log.install_membership(&[(1, new_incarnation(1, 1)), (3, new_incarnation(3, 1))], &[]);

    log.install_membership(&members(on(8, 2)), &[]);
    assert_eq!(log.lost_nodes(), BTreeMap::from([(NodeId(2), on(7, 1))]));
    assert!(log.has_history("n2", "vip"), "what runs there must not be forgotten");

    log.confirm_fencing("n2", on(7, 1));
    log.install_membership(&members(on(8, 2)), &[]);
    assert_eq!(log.membership_fields("n2"), ["true", "member", "member"]);
}

#[test]
fn fencing_an_old_incarnation_does_not_affect_the_new_incarnation() {
    let mut log = TestCluster::new();
    log.install_membership(&[(1, new_incarnation(1, 1)), (3, new_incarnation(3, 1))], &[]);
    log.install_membership(
        &[(1, new_incarnation(1, 1)), (2, new_incarnation(22, 1)), (3, new_incarnation(3, 1))],
        &[],
    );
    log.confirm_fencing("n2", new_incarnation(2, 1));
    assert_eq!(log.membership_fields("n2"), ["true", "member", "member"]);
}

/// The node returns before the confirmation is committed.
#[test]
fn a_manual_confirmation_for_a_returned_node_is_refused() {
    let mut log = TestCluster::new();
    log.install_membership(&[(1, new_incarnation(1, 1)), (3, new_incarnation(3, 1))], &[]);
    log.install_membership(
        &[(1, new_incarnation(1, 1)), (2, new_incarnation(2, 1)), (3, new_incarnation(3, 1))],
        &[],
    );
    log.record_stopped_probe("n2", "vip");
    let answer = log.confirm_fencing("n2", new_incarnation(2, 1));
    assert!(matches!(answer, ProposalOutcome::Refused(_)), "{answer:?}");
    assert!(log.state.last_ended_incarnation(NodeId(2)).is_none());
    assert!(log.has_history("n2", "vip"), "what runs there must not be forgotten");
    assert_eq!(log.membership_fields("n2"), ["true", "member", "member"]);
}

/// The member is unreachable, and a copy of its disk runs on another machine.
#[test]
fn a_manual_confirmation_for_a_displaced_member_is_accepted() {
    let mut log = TestCluster::new();
    let copy = Incarnation { boot: BootId::new(MachineDigest(9), 7), start: StartId(1) };
    let original = Incarnation { boot: BootId::new(MachineDigest(8), 7), start: StartId(1) };
    log.install_membership(
        &[(1, new_incarnation(1, 1)), (2, original), (3, new_incarnation(3, 1))],
        &[],
    );
    let proof = Proof::Administrator { who: "test".into() };
    let confirmation = Verdict::new("n2".into(), Some(original), proof);
    let (answer, _) = log.propose(Entry::Verdict(confirmation.clone()));
    assert!(matches!(answer, ProposalOutcome::Refused(_)), "{answer:?}");
    let (answer, _) =
        log.propose(Entry::Verdict(Verdict { in_place_of: Some(copy), ..confirmation }));
    assert!(matches!(answer, ProposalOutcome::Done(_)), "{answer:?}");
}

#[test]
fn a_fencing_request_applies_only_to_the_incarnation_that_it_names() {
    let mut log = TestCluster::new();
    let goal = rota_fencing::FenceGoal::Reboot;
    let asked = |incarnation| Entry::FenceRequested {
        target: "n2".into(),
        goal,
        by: "test".into(),
        incarnation,
    };
    log.propose(asked(Some(new_incarnation(2, 1))));
    let n2 = NodeName::from("n2");
    log.install_membership(&[(1, new_incarnation(1, 1)), (3, new_incarnation(3, 1))], &[]);
    assert!(log.state.fence_request(&n2).is_some(), "it is not proven off yet");
    log.install_membership(
        &[(1, new_incarnation(1, 1)), (2, new_incarnation(22, 1)), (3, new_incarnation(3, 1))],
        &[],
    );
    assert!(!log.has_fence_requests(), "that life is over");
}

#[test]
fn a_fencing_result_without_an_incarnation_does_not_end_a_later_incarnation() {
    let mut log = TestCluster::new();
    log.install_membership(&[(1, new_incarnation(1, 1)), (3, new_incarnation(3, 1))], &[]);
    log.confirm_fencing("n2", new_incarnation(2, 1));
    let goal = rota_fencing::FenceGoal::Reboot;
    let asked =
        Entry::FenceRequested { target: "n2".into(), goal, by: "test".into(), incarnation: None };
    log.propose(asked);
    let n2 = NodeName::from("n2");
    assert!(log.state.fence_request(&n2).is_some());
    // The verdict waits for a quorum; meanwhile the node is back.
    log.install_membership(
        &[(1, new_incarnation(1, 1)), (2, new_incarnation(22, 1)), (3, new_incarnation(3, 1))],
        &[],
    );
    let proof = Proof::Administrator { who: "test".into() };
    let target = NodeName::from("n2");
    log.propose(Entry::Verdict(Verdict::new(target, None, proof)));
    assert_eq!(log.membership_fields("n2"), ["true", "member", "member"]);
    assert_ne!(log.state.last_ended_incarnation(NodeId(2)), Some(new_incarnation(22, 1)));
    assert!(!log.has_fence_requests());
}

#[test]
fn a_daemon_restart_without_a_reboot_is_not_a_node_loss() {
    let mut log = TestCluster::new();
    let state_changes = log.install_membership(
        &[(1, new_incarnation(1, 1)), (2, new_incarnation(2, 2)), (3, new_incarnation(3, 1))],
        &[],
    );
    assert!(log.lost_nodes().is_empty());
    assert!(
        matches!(&state_changes[..], [StateChange::View(change)] if change.restarted.len() == 1),
        "{state_changes:?}"
    );
}

#[test]
fn a_migration_target_is_probed_when_the_source_is_fenced() {
    let mut log = TestCluster::new();
    log.record_stopped_probe("n3", "vm");
    log.run("n2", "vm", "start", 0);
    let migration = ResourceOp {
        migrate_source: Some("n2".into()),
        migrate_target: Some("n3".into()),
        ..operation("vm", "migrate_to", 0, 0)
    };
    log.request("n2", &migration, 0);
    log.install_membership(&[(1, new_incarnation(1, 1)), (3, new_incarnation(3, 1))], &[]);
    assert!(
        log.may_be_active("n3", "vm")
            && log.state.instances_needing_probe().iter().all(|(_, node)| node.as_str() != "n3")
    );
    let proof = Proof::Administrator { who: "test".into() };
    let (_, state_changes) =
        log.propose(Entry::Verdict(Verdict::new("n2".into(), Some(new_incarnation(2, 1)), proof)));
    assert_eq!(log.state.instances_needing_probe(), [("vm".into(), "n3".into())].into());
    let place = |wanted: fn(&StateChange) -> bool| state_changes.iter().position(wanted);
    let doubt = place(|state_changes| *state_changes == StateChange::ProbeDue);
    let ended = place(|state_changes| matches!(state_changes, StateChange::Ended { .. }));
    assert!(
        doubt.is_some() && doubt < ended,
        "the old transition must not continue: {state_changes:?}"
    );
}

/// The membership was proposed before the verdict. The incarnation must not be fenced twice.
#[test]
fn an_outdated_membership_does_not_revive_a_fenced_incarnation() {
    let mut log = TestCluster::new();
    log.install_membership(&[(1, new_incarnation(1, 1)), (3, new_incarnation(3, 1))], &[]);
    log.confirm_fencing("n2", new_incarnation(2, 1));
    log.install_membership(
        &[(1, new_incarnation(1, 1)), (2, new_incarnation(2, 1)), (3, new_incarnation(3, 1))],
        &[],
    );
    log.install_membership(&[(1, new_incarnation(1, 1)), (3, new_incarnation(3, 1))], &[]);
    assert!(log.lost_nodes().is_empty(), "{:?}", log.lost_nodes());
}

/// A partition delays the first incarnation's verdict until the second is lost.
#[test]
fn a_late_fencing_result_does_not_end_a_later_lost_incarnation() {
    let verdict = |incarnation| {
        let proof = Proof::PoweredOff { devices: Vec::new() };
        Entry::Verdict(Verdict::new("n2".into(), Some(incarnation), proof))
    };

    let mut log = TestCluster::new();
    log.install_membership(&[(1, new_incarnation(1, 1)), (3, new_incarnation(3, 1))], &[]);
    log.install_membership(
        &[(1, new_incarnation(1, 1)), (2, new_incarnation(22, 1)), (3, new_incarnation(3, 1))],
        &[],
    );
    log.install_membership(&[(1, new_incarnation(1, 1)), (3, new_incarnation(3, 1))], &[]);
    let (_, state_changes) = log.propose(verdict(new_incarnation(2, 1)));
    assert!(log.state.is_lost(NodeId(2)));
    let is_end = |state_changes: &StateChange| matches!(state_changes, StateChange::Ended { .. });
    assert!(!state_changes.iter().any(is_end), "the plan would go on");
    log.propose(verdict(new_incarnation(22, 1)));
    assert!(log.lost_nodes().is_empty());
}

/// A power-off is requested for a new boot that has not joined yet, and then the verdict on the lost boot is committed.
#[test]
fn the_end_of_one_boot_does_not_satisfy_a_fencing_request_for_the_next() {
    let off = || Proof::PoweredOff { devices: Vec::new() };
    for (proof, stands) in [
        (Proof::NewBoot { seen: new_incarnation(22, 1) }, true),
        (off(), true),
        // A manual confirmation says that the host is off, in whichever boot.
        (Proof::Administrator { who: "test".into() }, false),
    ] {
        let mut log = TestCluster::new();
        log.install_membership(&[(1, new_incarnation(1, 1)), (3, new_incarnation(3, 1))], &[]);
        let (goal, next) = (rota_fencing::FenceGoal::Off, Some(new_incarnation(22, 1)));
        log.propose(Entry::FenceRequested {
            target: "n2".into(),
            goal,
            by: "test".into(),
            incarnation: next,
        });
        log.propose(Entry::Verdict(Verdict::new(
            "n2".into(),
            Some(new_incarnation(2, 1)),
            proof.clone(),
        )));
        assert!(log.lost_nodes().is_empty());
        assert_eq!(log.has_fence_requests(), stands, "{proof:?} ");
        log.propose(Entry::Verdict(Verdict::new("n2".into(), next, off())));
        assert!(!log.has_fence_requests());
    }
}

/// It was started by hand in maintenance, and a monitor for the stopped role found it.
#[test]
fn a_resource_that_a_monitor_found_active_counts_as_left_running() {
    let leaves_something = |rc| {
        let mut log = TestCluster::new();
        log.record_stopped_probe("n3", "vip");
        let report = log.request("n3", &operation("vip", "monitor", 7_000, 7), rc);
        log.propose(Entry::Report(Box::new(report)));
        log.install_membership(
            &[(1, new_incarnation(1, 1)), (2, new_incarnation(2, 1))],
            &[(3, new_incarnation(3, 1))],
        );
        log.state.departed_with_resources(NodeId(3)).is_some()
    };
    assert_eq!([0, 1, 7].map(leaves_something), [true, true, false]);
}
