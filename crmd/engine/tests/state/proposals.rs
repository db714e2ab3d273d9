//! Deduplication, refusals and snapshots.

use rota_cib::change::{AttributeChange, AttributeKind, Change, Lifetime, NewValue};
use rota_engine::entry::{Entry, Proposal, ProposalId};
use rota_engine::state::{ClusterState, ProposalOutcome, StateChange};
use rota_types::{NodeId, WallTime};

use super::fixture::{NOW, TestCluster, new_incarnation};

#[test]
fn an_outdated_membership_entry_is_refused() {
    let mut log = TestCluster::new();
    let old = log.state.view.clone();
    log.install_membership(&[(1, new_incarnation(1, 1)), (3, new_incarnation(3, 1))], &[]);
    assert!(matches!(log.propose(Entry::View(old)).0, ProposalOutcome::Refused(_)));
}

#[test]
fn a_duplicate_proposal_is_applied_once() {
    let mut log = TestCluster::new();
    let id = ProposalId { node: NodeId(2), incarnation: new_incarnation(2, 1), number: 7 };
    let entry = Entry::TokenCreated { digest: [9; 32], expires: WallTime(NOW.0 + 60) };
    let proposal = Proposal { settled_below: 1, ..Proposal::new(id, NOW, entry) };
    assert!(log.state.apply(&proposal).answer.is_some());
    let after_first = log.state.clone();
    assert_eq!(log.state.apply(&proposal).answer, None);
    assert_eq!(log.state, after_first);
}

/// A duplicate from the previous incarnation arrives after a proposal of the new one.
#[test]
fn a_late_duplicate_from_an_older_incarnation_is_ignored() {
    let mut log = TestCluster::new();
    let propose = |log: &mut TestCluster, start, number, standby: &str| {
        let id = ProposalId { node: NodeId(2), incarnation: new_incarnation(2, start), number };
        let change = AttributeChange {
            node: "2".into(),
            name: "standby".into(),
            value: NewValue::Set(standby.into()),
            lifetime: Lifetime::Forever,
            kind: AttributeKind::Plain,
            set: None,
        };
        let entry = Entry::Change(Change::SetAttribute(change));
        let proposal = Proposal { settled_below: 1, ..Proposal::new(id, NOW, entry) };
        log.state.apply(&proposal).answer
    };
    assert!(propose(&mut log, 1, 7, "on").is_some());
    assert!(propose(&mut log, 2, 1, "off").is_some());
    let before = log.state.cib.clone();
    assert_eq!(propose(&mut log, 1, 7, "on"), None);
    assert_eq!(propose(&mut log, 2, 1, "off"), None);
    assert_eq!(log.state.cib, before);
}

#[test]
fn the_state_survives_a_snapshot() {
    let mut log = TestCluster::new();
    log.install_membership(&[(1, new_incarnation(1, 1)), (3, new_incarnation(3, 1))], &[]);
    let bytes = log.state.encode().unwrap();
    assert_eq!(ClusterState::decode(&bytes).unwrap(), log.state);
}

/// Agents write their score in every monitor, and each write would abort the transition.
#[test]
fn a_no_op_entry_triggers_no_transition() {
    let mut log = TestCluster::new();
    let set = |name: &str, value: &str| {
        Entry::Change(Change::SetAttribute(AttributeChange {
            node: "1".into(),
            name: name.into(),
            value: NewValue::Set(value.into()),
            lifetime: Lifetime::UntilReboot,
            kind: AttributeKind::Plain,
            set: None,
        }))
    };
    assert_eq!(log.propose(set("master-db", "5")).1, [StateChange::Status]);
    let (answer, state_changes) = log.propose(set("master-db", "5"));
    assert_eq!(
        (answer, state_changes),
        (ProposalOutcome::Done(log.state.cib.header.version), vec![])
    );
    // Neither does an attribute that the scheduler does not read.
    assert_eq!(log.propose(set("lsn_location", "0/3000060")).1, []);
}
