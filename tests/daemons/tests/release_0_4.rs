//! The stores of 0.4.0, in the states in which an upgrade can find them.

use rota_cib::Config;
use rota_engine::level::LATEST;
use rota_protocol::entry::Entry;
use rota_protocol::entry::Proposal;

use crate::cluster::{Cluster, wait_until};
use crate::fixtures::{
    NODES, assert_backup_restores, assert_history_complete, assert_replays_exactly,
    assert_starts_with_its_remote_node, unpack_fixture, unpack_to_start,
};

fn has_resource(config: &Config, id: &str) -> bool {
    config.top_level_resource(id).is_some()
}

fn assert_all_have(cluster: &Cluster, expected: &Config) {
    for node in NODES {
        wait_until("the node has caught up", || cluster.cib(node).config == *expected);
        assert!(!cluster.log(node).contains("diverged"), "{node}");
    }
}

#[test]
fn new_stores_replay_exactly() {
    assert_replays_exactly("d5a97af0", "b17ca77ff3c2051c14444309c4737ae9");
}

#[test]
fn a_promotion_without_a_scored_node_and_a_refused_removal_replay_exactly() {
    assert_replays_exactly("d5a97af0-offline", "5b26cb167965ab3259c148050c6565e0");
    let (cluster, _) = unpack_fixture("d5a97af0-offline");
    let log = rota_raft::salvage(&cluster.store("n2")).unwrap();
    let mut entries = log.entries.iter().map(|it| Proposal::decode(it).unwrap().entry);
    assert!(entries.any(|entry| matches!(entry, Entry::Removed { .. })));
    let nodes = cluster.replay("n2").cib.config.nodes.clone();
    let score = |name| {
        let node = nodes.iter().find(|node| node.uname == name).expect(name);
        node.attributes.iter().find_map(|set| set.get("master-db")).cloned()
    };
    assert_eq!([score("n2"), score("n3")], [Some("10".into()), None]);
}

#[test]
fn the_history_is_complete() {
    assert_history_complete("d5a97af0");
}

#[test]
fn a_backup_is_restored() {
    assert_backup_restores("d5a97af0");
}

#[test]
fn slow_a_new_cluster_starts_and_is_finalized() {
    assert_starts_with_its_remote_node("d5a97af0");
}

#[test]
fn slow_only_the_committed_tail_survives() {
    let (mut cluster, expected) = unpack_to_start("d5a97af0-tails");
    let tail = cluster.replay("n1").cib.config.clone();
    assert!(has_resource(&tail, "uncommitted") && !has_resource(&tail, "committed"));
    assert!(has_resource(&expected.config, "committed"));
    assert!(!has_resource(&expected.config, "uncommitted"));
    cluster.start(&NODES);
    assert_all_have(&cluster, &expected.config);
    wait_until("the upgrade is finalized", || cluster.try_rota("n1", "upgrade finalize").is_ok());
    cluster.kill(&NODES);
    cluster.start(&NODES);
    assert_all_have(&cluster, &expected.config);
    assert!(cluster.run_rota("n1", "upgrade status").contains(&format!("feature level {LATEST}.")));
}
