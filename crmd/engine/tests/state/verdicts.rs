//! Memberships and fencing verdicts .

use rota_engine::entry::Entry;
use rota_engine::state::{ProposalOutcome, StateChange};
use rota_types::NodeId;

use super::fixture::{TestCluster, new_incarnation};

fn with_n3_lost() -> TestCluster {
    let mut log = TestCluster::new();

    log.install_membership(&[(1, new_incarnation(1, 1)), (2, new_incarnation(2, 1))], &[]);
    assert!(log.state.is_lost(NodeId(3)));
    log
}

#[test]
fn a_lost_node_can_be_removed_only_after_fencing() {
    let mut log = with_n3_lost();
    let removal = Entry::Removed { node: NodeId(3), keys: None };
    assert!(matches!(log.propose(removal.clone()).0, ProposalOutcome::Refused(_)));
    assert!(matches!(log.confirm_fencing("n3", new_incarnation(3, 1)), ProposalOutcome::Done(_)));
    assert_eq!(log.propose(removal).1, [StateChange::Roster]);
}

#[test]
fn a_manual_confirmation_is_refused_once_the_node_has_returned() {
    let mut log = with_n3_lost();
    log.install_membership(
        &[(1, new_incarnation(1, 1)), (2, new_incarnation(2, 1)), (3, new_incarnation(3, 1))],
        &[],
    );
    assert!(matches!(
        log.confirm_fencing("n3", new_incarnation(3, 1)),
        ProposalOutcome::Refused(_)
    ));
    assert!(log.state.is_online(NodeId(3)));
}

#[test]
fn a_fenced_incarnation_cannot_rejoin() {
    let mut log = with_n3_lost();
    log.confirm_fencing("n3", new_incarnation(3, 1));
    log.install_membership(
        &[(1, new_incarnation(1, 1)), (2, new_incarnation(2, 1)), (3, new_incarnation(3, 1))],
        &[],
    );
    assert!(!log.state.is_online(NodeId(3)));
}

#[test]
fn a_new_boot_ends_the_lost_incarnation_before_the_membership_is_announced() {
    let state_changes = with_n3_lost().install_membership(
        &[(1, new_incarnation(1, 1)), (2, new_incarnation(2, 1)), (3, new_incarnation(4, 1))],
        &[],
    );
    assert!(
        matches!(state_changes[..], [StateChange::Ended { .. }, StateChange::View(_)]),
        "{state_changes:?}"
    );
}
