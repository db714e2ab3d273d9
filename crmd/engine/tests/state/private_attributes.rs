//! Private attributes.

use rota_cib::change::{AttributeChange, AttributeKind, Change, Lifetime, NewValue};
use rota_engine::entry::Entry;
use rota_engine::level::RELEASE_0_5;
use rota_engine::state::{ClusterState, ProposalOutcome, StateChange};

use super::fixture::{TestCluster, new_incarnation};

fn private_write(node: &str, name: &str, value: NewValue) -> Entry {
    Entry::Private { node: node.into(), name: name.into(), value }
}

fn public_write(node: u32, name: &str, value: &str) -> Entry {
    Entry::Change(Change::SetAttribute(AttributeChange {
        node: node.to_string().into(),
        name: name.into(),
        value: NewValue::Set(value.into()),
        lifetime: Lifetime::UntilReboot,
        kind: AttributeKind::Plain,
        set: None,
    }))
}

impl TestCluster {
    fn private_value(&self, node: &str, name: &str) -> Option<&str> {
        self.state.private.get(&node.into())?.get(name).map(|value| value.as_str())
    }
}

/// PostgreSQL's agent writes one in each notification before a promotion.
#[test]
fn a_private_attribute_changes_no_cib_and_triggers_no_transition() {
    let mut log = TestCluster::new();
    let before = log.state.cib.clone();
    // The scheduler would read this attribute if it were public.
    let (answer, state_changes) =
        log.propose(private_write("n2", "master-db", NewValue::Set("5".into())));
    assert_eq!((answer, state_changes), (ProposalOutcome::Done(before.header.version), vec![]));
    assert_eq!(log.private_value("n2", "master-db"), Some("5"));
    log.propose(private_write("n2", "master-db", NewValue::Add(2)));
    assert_eq!(log.private_value("n2", "master-db"), Some("7"));
    log.propose(private_write("n2", "master-db", NewValue::Unset));
    assert_eq!(log.private_value("n2", "master-db"), None);
    assert_eq!(log.state.cib, before);
}

#[test]
fn rewriting_a_private_attribute_with_its_value_is_a_no_op() {
    let mut log = TestCluster::new();
    let write = || private_write("n2", "lsn", NewValue::Set("5".into()));
    assert!(!log.state.is_noop(&write()));
    log.propose(write());
    assert!(log.state.is_noop(&write()));
    assert!(log.state.is_noop(&public_write(2, "lsn", "5")), "it is the private one's");
    assert!(!log.state.is_noop(&private_write("n1", "lsn", NewValue::Set("5".into()))));
    assert!(log.state.is_noop(&private_write("n1", "lsn", NewValue::Unset)));
}

/// attrd_updater(8): "If this creates a new attribute, never write the attribute to CIB".
#[test]
fn the_first_write_decides_whether_an_attribute_is_private() {
    let mut log = TestCluster::new();
    let before = log.state.cib.clone();
    log.propose(private_write("n1", "lsn", NewValue::Set("5".into())));
    log.propose(public_write(2, "lsn", "6"));
    assert_eq!(
        (log.private_value("n1", "lsn"), log.private_value("n2", "lsn")),
        (Some("5"), Some("6"))
    );
    assert_eq!(log.state.cib, before);

    log.propose(public_write(1, "master-db", "5"));
    let (_, state_changes) =
        log.propose(private_write("n2", "master-db", NewValue::Set("6".into())));
    assert_eq!(
        (state_changes, log.private_value("n2", "master-db")),
        (vec![StateChange::Status], None)
    );
    // The scheduler would not see a private shutdown request.
    log.propose(private_write("n2", "shutdown", NewValue::Set("1".into())));
    assert_eq!(log.private_value("n2", "shutdown"), None);
}

#[test]
fn private_attributes_are_cleared_when_their_node_leaves_or_is_fenced() {
    let mut log = TestCluster::new();
    for node in ["n1", "n2", "n3"] {
        log.propose(private_write(node, "lsn", NewValue::Set("5".into())));
    }
    log.install_membership(&[(1, new_incarnation(1, 1)), (3, new_incarnation(3, 1))], &[]);
    log.confirm_fencing("n2", new_incarnation(2, 1));
    log.install_membership(&[(1, new_incarnation(1, 1))], &[(3, new_incarnation(3, 1))]);
    assert_eq!(log.private_value("n2", "lsn"), None, "it was fenced");
    assert_eq!(log.private_value("n3", "lsn"), None, "it left");
    assert_eq!(log.private_value("n1", "lsn"), Some("5"));
    let bytes = log.state.encode().expect("a state has bytes");
    assert_eq!(ClusterState::decode(&bytes).expect("they are a state").private, log.state.private);
}

#[test]
fn a_private_attribute_with_an_unknown_node_or_invalid_value_is_refused() {
    let mut log = TestCluster::at_level(RELEASE_0_5 - 1);
    let before = log.state.private.clone();
    for (node, value) in [("far", "5"), ("n1", "a\u{1}b")] {
        let (answer, _) = log.propose(private_write(node, "lsn", NewValue::Set(value.into())));
        assert!(matches!(answer, ProposalOutcome::Refused(_)), "{node}: {answer:?}");
    }
    assert_eq!(log.state.private, before);
}

/// `fence_compute` appends Nova's domain to the node's name.
#[test]
fn a_private_attribute_can_belong_to_a_host_that_is_no_node() {
    for (level, expected) in [(RELEASE_0_5 - 1, None), (RELEASE_0_5, Some("yes"))] {
        let mut log = TestCluster::at_level(level);
        log.propose(private_write("n2.example", "evacuate", NewValue::Set("yes".into())));
        log.install_membership(&[(1, new_incarnation(1, 1)), (3, new_incarnation(3, 1))], &[]);
        log.confirm_fencing("n2", new_incarnation(2, 1));
        assert_eq!(log.private_value("n2.example", "evacuate"), expected);
        log.propose(private_write("n2.example", "evacuate", NewValue::Unset));
        assert_eq!(log.private_value("n2.example", "evacuate"), None);
    }
}
