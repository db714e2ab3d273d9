//! Witnesses.

use rota_cib::change::{
    AttributeChange, AttributeKind, Change, Configure, Edit, InsertPosition, Item, Lifetime,
    NewValue, ReplaceConfig,
};
use rota_engine::entry::Entry;
use rota_engine::state::ProposalOutcome;
use rota_types::{Incarnation, NodeId, NodeName};

use super::fixture::{TestCluster, new_incarnation};

/// A cluster of n1, n2, n3 and the witness n4, all online.
fn with_witness() -> TestCluster {
    let mut log = TestCluster::new();
    let answer = log.admit_as("n4", 4, true);
    assert!(matches!(answer, ProposalOutcome::Admitted(_)), "{answer:?}");
    log.install_membership(&all_members(), &[]);
    log
}

fn all_members() -> [(u32, Incarnation); 4] {
    [1, 2, 3, 4].map(|n| (n, new_incarnation(u64::from(n), 1)))
}

fn lose_the_witness(log: &mut TestCluster) {
    log.install_membership(&all_members()[..3], &[]);
}

fn is_in_standby(log: &TestCluster, name: &str) -> bool {
    let entry = log.state.cib.config.nodes.iter().find(|entry| entry.uname == name);
    let standby =
        entry.into_iter().flat_map(|entry| &entry.attributes).find_map(|s| s.get("standby"));
    standby.is_some_and(|value| value == "on")
}

fn standby(lifetime: Lifetime, value: NewValue) -> Entry {
    Entry::Change(Change::SetAttribute(AttributeChange {
        node: "4".into(),
        name: "standby".into(),
        value,
        lifetime,
        kind: AttributeKind::Plain,
        set: None,
    }))
}

/// A clone instance would start there before an administrator could set standby.
#[test]
fn a_witness_joins_in_standby() {
    let mut log = TestCluster::new();
    log.admit_as("n4", 4, true);
    log.admit("n5", 5);
    assert!(is_in_standby(&log, "n4") && !is_in_standby(&log, "n5"));
}

/// A witness has no fence device, so waiting for its fencing would block all starts.
#[test]
fn a_lost_witness_needs_no_fencing() {
    let mut log = with_witness();
    log.record_stopped_probe("n4", "vip");
    lose_the_witness(&mut log);
    assert_eq!(log.membership_fields("n4"), ["false", "down", "down"]);
    assert!(log.state.is_idle_witness(NodeId(4)));

    // It was only partitioned.
    log.install_membership(&all_members(), &[]);
    assert_eq!(log.membership_fields("n4"), ["true", "member", "member"]);
}

/// The service may be enabled at boot.
#[test]
fn a_lost_witness_with_an_active_resource_needs_fencing() {
    let mut log = with_witness();
    log.run("n4", "vip", "monitor", 0);
    lose_the_witness(&mut log);
    assert_eq!(log.membership_fields("n4"), ["false", "down", "member"]);
    let (answer, _) = log.propose(Entry::Removed { node: NodeId(4), keys: None });
    assert!(matches!(answer, ProposalOutcome::Refused(_)), "{answer:?}");
}

#[test]
fn a_lost_witness_can_be_replaced_at_once() {
    let mut log = with_witness();
    lose_the_witness(&mut log);
    let (answer, _) = log.propose(Entry::Removed { node: NodeId(4), keys: None });
    assert!(matches!(answer, ProposalOutcome::Done(_)), "{answer:?}");
    assert!(log.lost_nodes().is_empty() && log.state.witnesses.is_empty());
    // The next host of that name may run services.
    log.admit("n4", 9);
    assert!(!is_in_standby(&log, "n4"));
}

#[test]
fn a_witness_cannot_leave_standby() {
    let mut log = with_witness();
    for lifetime in [Lifetime::Forever, Lifetime::UntilReboot] {
        let (answer, _) = log.propose(standby(lifetime, NewValue::Set("off".into())));
        let is_told =
            matches!(&answer, ProposalOutcome::Refused(why) if why.contains("without --witness"));
        assert!(is_told && is_in_standby(&log, "n4"), "{answer:?}");
    }
    let (answer, _) = log.propose(standby(Lifetime::Forever, NewValue::Unset));
    assert!(matches!(answer, ProposalOutcome::Refused(_)), "{answer:?}");

    // As 'rota node unstandby' writes it, for this node and for all.
    let mut entry = log.state.cib.config.nodes.last().cloned().expect("the witness");
    entry.attributes.clear();
    let put = |entry| Edit::Put { item: Box::new(Item::Node(entry)), place: InsertPosition::Same };
    let configure = |edits| Change::Configure(Configure { edits, ..Configure::default() });
    let (answer, _) = log.propose(Entry::Change(configure(vec![put(entry.clone())])));
    assert!(matches!(answer, ProposalOutcome::Refused(_)), "{answer:?}");
    let mut other = log.state.cib.config.nodes[0].clone();
    other.description = Some("rack 7".into());
    let (answer, _) = log.propose(Entry::Change(configure(vec![put(entry), put(other)])));
    assert!(matches!(answer, ProposalOutcome::Done(_)) && is_in_standby(&log, "n4"), "{answer:?}");

    // A configuration from before it joined, with something else in it.
    let mut config = log.state.cib.config.clone();
    config.nodes.retain(|entry| entry.uname != "n4");
    config.rsc_defaults.clear();
    let change = ReplaceConfig { config: Box::new(config), ..ReplaceConfig::default() };
    let (answer, _) = log.propose(Entry::Change(Change::ReplaceConfig(change)));
    assert!(matches!(answer, ProposalOutcome::Done(_)), "{answer:?}");
    assert!(is_in_standby(&log, "n4"));
    assert_eq!(log.state.node_named(&NodeName::from("n4")).map(|n| n.id), Some(NodeId(4)));
}
