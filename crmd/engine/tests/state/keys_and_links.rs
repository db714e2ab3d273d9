//! Keys and links that all members change together.

use std::collections::BTreeMap;

use rota_engine::entry::Entry;
use rota_engine::keys::{KeySet, RotationStep};
use rota_engine::links::{LinkChangeRequest, LinkOutcome, NO_LINK};
use rota_engine::state::ProposalOutcome;
use rota_types::{NodeId, NodeName, WallTime};

use super::fixture::{NOW, TestCluster, new_incarnation};

fn new_keys(seed: u8) -> Box<KeySet> {
    Box::new(KeySet { link: [seed; 32], authority: "a".into(), authority_key: "k".into() })
}

/// All nodes but the last say that they have done the present step; then that one does.
fn complete_rotation_step(log: &mut TestCluster) {
    let change = log.state.keys.clone().expect("a change");
    let nodes: Vec<NodeId> = log.state.roster.keys().copied().collect();
    for node in nodes {
        assert_eq!(log.state.keys.as_ref().map(|keys| keys.step), Some(change.step));
        let (number, step) = (change.number, change.step);
        log.propose(Entry::KeyStepCompleted { node, number, step });
    }
}

#[test]
fn a_key_rotation_advances_only_when_all_nodes_complete_each_step() {
    let mut log = TestCluster::new();
    log.propose(Entry::KeyRotationStarted(new_keys(1)));
    let is_at = |log: &TestCluster, step| {
        let change = log.state.keys.as_ref().expect("a change");
        (change.step, change.in_use.iter().copied().collect::<Vec<_>>()) == step
    };
    assert!(is_at(&log, (RotationStep::Accept, vec![0])));

    complete_rotation_step(&mut log);
    assert!(is_at(&log, (RotationStep::Use, vec![0, 1])));
    complete_rotation_step(&mut log);
    assert!(is_at(&log, (RotationStep::Forget, vec![1])));
    assert!(matches!(
        log.propose(Entry::KeyRotationStarted(new_keys(2))).0,
        ProposalOutcome::Done(_)
    ));
}

#[test]
fn removing_a_node_replaces_a_key_rotation_in_progress() {
    let mut log = TestCluster::new();
    log.install_membership(
        &[(1, new_incarnation(1, 1)), (2, new_incarnation(2, 1))],
        &[(3, new_incarnation(3, 1))],
    );
    log.propose(Entry::KeyRotationStarted(new_keys(1)));
    let digest = [9; 32];
    log.propose(Entry::TokenCreated { digest, expires: WallTime(NOW.0 + 60) });
    let (answer, _) = log.propose(Entry::Removed { node: NodeId(3), keys: Some(new_keys(2)) });
    assert!(matches!(answer, ProposalOutcome::Done(_)));
    let change = log.state.keys.clone().expect("a change");
    assert_eq!((change.number, change.step, change.keys), (2, RotationStep::Accept, *new_keys(2)));
    assert!(log.state.tokens.is_empty(), "its owner may have read a join line");
    complete_rotation_step(&mut log);
    complete_rotation_step(&mut log);
    assert!(!log.state.keys.as_ref().expect("a change").is_in_progress());
}

#[test]
fn a_removed_node_with_valid_keys_is_recorded_until_the_next_rotation() {
    let mut log = TestCluster::new();
    log.install_membership(
        &[(1, new_incarnation(1, 1)), (2, new_incarnation(2, 1))],
        &[(3, new_incarnation(3, 1))],
    );
    let (answer, _) = log.propose(Entry::Removed { node: NodeId(3), keys: None });
    assert!(matches!(answer, ProposalOutcome::Done(_)));
    assert_eq!(log.state.left_with_keys, Some(("n3".into(), NOW)));
    log.propose(Entry::KeyRotationStarted(new_keys(1)));
    assert_eq!(log.state.left_with_keys, None);
}

fn link_address(node: u8, link: u8) -> std::net::SocketAddr {
    ([10, link, 0, node], 7610).into()
}

fn addresses_on_link(link: u8) -> BTreeMap<NodeName, std::net::SocketAddr> {
    (1..=3).map(|n| (format!("n{n}").as_str().into(), link_address(n, link))).collect()
}

/// All members report a successful link test.
fn pass_link_test(log: &mut TestCluster) {
    let number = log.state.links.as_ref().expect("a trial").number;
    for node in log.state.view.members.keys().copied().collect::<Vec<_>>() {
        log.propose(Entry::LinkChangeTested { node, number, refused: None });
    }
}

fn links_of(log: &TestCluster, node: u32) -> Vec<std::net::SocketAddr> {
    log.state.roster[&NodeId(node)].links.clone()
}

#[test]
fn links_change_when_every_member_agrees_and_keep_their_numbers() {
    let mut log = TestCluster::new();
    let request =
        |log: &mut TestCluster, request| log.propose(Entry::LinkChangeRequested(request)).0;
    assert!(
        matches!(request(&mut log, LinkChangeRequest::Remove(0)), ProposalOutcome::Refused(_)),
        "the last one"
    );
    assert!(matches!(
        request(&mut log, LinkChangeRequest::Add(addresses_on_link(1))),
        ProposalOutcome::Done(_)
    ));
    assert_eq!(links_of(&log, 2), [link_address(2, 0)], "nobody has tried it");
    pass_link_test(&mut log);
    assert_eq!(links_of(&log, 2), [link_address(2, 0), link_address(2, 1)]);

    request(&mut log, LinkChangeRequest::Remove(0));
    pass_link_test(&mut log);
    assert_eq!(links_of(&log, 3), [NO_LINK, link_address(3, 1)]);
    log.admit("n4", 4);
    assert_eq!(
        links_of(&log, 4),
        [NO_LINK, link_address(4, 0)],
        "its only address is on the only link"
    );
    assert!(
        matches!(request(&mut log, LinkChangeRequest::Remove(1)), ProposalOutcome::Refused(_)),
        "the last one"
    );
}

#[test]
fn a_failed_test_or_an_offline_node_cancels_a_link_change() {
    let mut log = TestCluster::new();
    log.propose(Entry::LinkChangeRequested(LinkChangeRequest::Add(addresses_on_link(1))));
    let tried = |refused: Option<&str>| {
        let refused = refused.map(Into::into);
        Entry::LinkChangeTested { node: NodeId(2), number: 1, refused }
    };
    log.propose(tried(Some("no such address")));
    let refused = |log: &TestCluster| {
        let trial = log.state.links.as_ref().expect("a trial");
        matches!(trial.outcome, Some(LinkOutcome::Refused(_)))
    };
    assert!(refused(&log));

    log.propose(Entry::LinkChangeRequested(LinkChangeRequest::Add(addresses_on_link(1))));
    log.install_membership(
        &[(1, new_incarnation(1, 1)), (2, new_incarnation(2, 1))],
        &[(3, new_incarnation(3, 1))],
    );
    assert!(refused(&log), "n3 went away");
    let (answer, _) =
        log.propose(Entry::LinkChangeRequested(LinkChangeRequest::Add(addresses_on_link(1))));
    assert!(matches!(answer, ProposalOutcome::Refused(_)), "n3 is away");
    assert_eq!(links_of(&log, 1), [link_address(1, 0)]);
}
