//! Adding and removing nodes, and unknown nodes in imported configurations.

use std::collections::BTreeMap;

use rota_cib::change::{Change, NodeUpdate, ReplaceConfig};
use rota_cib::node::{Node, NodeKind};
use rota_engine::entry::Entry;
use rota_engine::state::{ProposalOutcome, StateChange};
use rota_types::{NodeId, WallTime};

use super::fixture::{NOW, TestCluster, new_incarnation};

#[test]
fn a_join_token_is_single_use_and_expires() {
    let mut log = TestCluster::new();
    let digest = [7; 32];
    let links = || vec![([10, 0, 0, 7], 7610).into()];
    let join_request =
        |name: &str| Entry::Admitted { digest, name: name.into(), links: links(), witness: false };
    assert!(
        matches!(log.propose(join_request("n7")).0, ProposalOutcome::Refused(_)),
        "no such secret"
    );

    log.propose(Entry::TokenCreated { digest, expires: WallTime(NOW.0 - 1) });
    assert!(
        matches!(log.propose(join_request("n7")).0, ProposalOutcome::Refused(_)),
        "has expired"
    );

    log.propose(Entry::TokenCreated { digest, expires: WallTime(NOW.0 + 60) });
    assert!(matches!(log.propose(join_request("n7")).0, ProposalOutcome::Admitted(_)));
    assert!(matches!(log.propose(join_request("n8")).0, ProposalOutcome::Refused(_)), "used");
}

#[test]
fn a_duplicate_node_name_is_refused_and_a_removed_nodes_id_is_not_reused() {
    let mut log = TestCluster::new();
    assert!(matches!(log.admit("n2", 5), ProposalOutcome::Refused(_)));
    let ProposalOutcome::Admitted(n4) = log.admit("n4", 4) else { panic!("n4 is welcome") };
    log.propose(Entry::Removed { node: n4.id, keys: None });
    let ProposalOutcome::Admitted(n5) = log.admit("n5", 5) else { panic!("n5 is welcome") };
    assert!(n5.id > n4.id);
}

#[test]
fn a_node_that_is_up_or_unclean_cannot_be_removed() {
    let mut log = TestCluster::new();
    assert!(matches!(
        log.propose(Entry::Removed { node: NodeId(2), keys: None }).0,
        ProposalOutcome::Refused(_)
    ));
    log.install_membership(&[(1, new_incarnation(1, 1)), (3, new_incarnation(3, 1))], &[]);
    assert!(matches!(
        log.propose(Entry::Removed { node: NodeId(2), keys: None }).0,
        ProposalOutcome::Refused(_)
    ));
    log.confirm_fencing("n2", new_incarnation(2, 1));
    assert!(matches!(
        log.propose(Entry::Removed { node: NodeId(2), keys: None }).0,
        ProposalOutcome::Done(_)
    ));
}

/// The next node with that name is a different host.
#[test]
fn removing_a_node_drops_its_fencing_request() {
    let mut log = TestCluster::new();
    log.install_membership(
        &[(1, new_incarnation(1, 1)), (3, new_incarnation(3, 1))],
        &[(2, new_incarnation(2, 1))],
    );
    let request = rota_fencing::FenceGoal::Off;
    log.propose(Entry::FenceRequested {
        target: "n2".into(),
        goal: request,
        by: "test".into(),
        incarnation: None,
    });
    log.propose(Entry::Removed { node: NodeId(2), keys: None });
    log.admit("n2", 9);
    assert!(!log.has_fence_requests(), "the newcomer would be switched off");
}

/// A configuration with another cluster's node IDs and names, which lacks n2.
fn foreign_configuration(log: &TestCluster) -> Change {
    let entry =
        |id: &str, name: &str| Node { id: id.into(), uname: name.into(), ..Node::default() };
    let mut config = log.state.cib.config.clone();
    let remote = Node { kind: Some(NodeKind::Remote), ..entry("far", "far") };
    config.nodes = vec![entry("7", "n1"), entry("2", "stranger"), entry("1", "n3"), remote];
    let config = Box::new(config);
    Change::ReplaceConfig(ReplaceConfig { config, ..ReplaceConfig::default() })
}

#[test]
fn an_imported_configuration_adds_no_unknown_nodes() {
    let mut log = TestCluster::new();
    let change = foreign_configuration(&log);
    let (answer, state_changes) = log.propose(Entry::Change(change));
    assert!(matches!(answer, ProposalOutcome::Done(_)), "{answer:?}");
    assert!(
        state_changes.contains(&StateChange::LeftOut(vec!["stranger".into()])),
        "{state_changes:?}"
    );
    let nodes = &log.state.cib.config.nodes;
    let named: Vec<(&str, &str)> =
        nodes.iter().map(|node| (node.id.as_str(), node.uname.as_str())).collect();
    assert_eq!(named, [("1", "n1"), ("3", "n3"), ("far", "far"), ("2", "n2")]);
}

#[test]
fn the_status_of_an_unknown_node_is_dropped_with_its_entry() {
    let mut log = TestCluster::new();
    let update = NodeUpdate { id: "9".into(), uname: Some("old".into()), ..NodeUpdate::default() };
    log.propose(Entry::Change(Change::NodeState(update)));
    let change = foreign_configuration(&log);
    log.propose(Entry::Change(change));
    let states: Vec<&str> =
        log.state.cib.status.nodes.iter().map(|state| state.uname.as_str()).collect();
    assert_eq!(states, ["n1", "n2", "n3"]);
}

#[test]
fn a_new_node_with_an_invalid_name_is_refused() {
    for name in ["", "../../etc/x", "a\nb", "<x>&", "\u{1b}[31mred", "..", "-x", &"x".repeat(65)] {
        let mut log = TestCluster::new();
        let answer = log.admit(name, 9);
        assert!(
            matches!(&answer, ProposalOutcome::Refused(why) if why.contains("up to 64")),
            "{name:?}: {answer:?}"
        );
    }
    for name in ["a", "Node-1.example_x", &"x".repeat(64)] {
        assert!(
            matches!(TestCluster::new().admit(name, 9), ProposalOutcome::Admitted(_)),
            "{name}"
        );
    }
}

#[test]
fn recovery_keeps_the_log_and_removes_the_other_nodes() {
    let mut log = TestCluster::new();
    log.admit("n4", 4);
    let (alone, gone) = log.state.recover_single_node(NodeId(3), NOW);
    let names: Vec<&str> = gone.iter().map(|gone| gone.member.name.as_str()).collect();
    assert_eq!(names, ["n1", "n2", "n4"]);
    assert!(
        gone.iter().all(|gone| gone.entry.is_some()),
        "what was said of them goes, and is told"
    );
    assert_eq!(alone.roster.keys().copied().collect::<Vec<_>>(), [NodeId(3)]);
    assert_eq!(alone.view.members, BTreeMap::from([(NodeId(3), new_incarnation(3, 1))]));
    assert!(alone.lost_nodes().next().is_none());
    assert_eq!(alone.cib.config.nodes.len(), 1);
    // IDs are never reused, or a returning host would be mistaken for another.
    assert_eq!(alone.highest_id, 4);
}

/// A node is removed after a membership with it was proposed. A later leader would wait for it forever.
#[test]
fn a_membership_excludes_removed_nodes() {
    let mut log = TestCluster::new();
    log.install_membership(
        &[(1, new_incarnation(1, 1)), (2, new_incarnation(2, 1))],
        &[(3, new_incarnation(3, 1))],
    );
    let (answer, _) = log.propose(Entry::Removed { node: NodeId(3), keys: None });
    assert!(!matches!(answer, ProposalOutcome::Refused(_)), "{answer:?}");
    log.install_membership(
        &[(1, new_incarnation(1, 1)), (2, new_incarnation(2, 1)), (3, new_incarnation(4, 1))],
        &[],
    );
    let members: Vec<u32> = log.state.view.members.keys().map(|node| node.0).collect();
    assert_eq!(members, [1, 2]);
}
