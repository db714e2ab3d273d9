//! Stores, history and backups that earlier releases wrote.

use std::fs;

use rota_cib::Cib;
use rota_node::consistency::DigestJob;
use rota_node::level::LATEST;
use serde_json::{Value, json};

use crate::cluster::{Cluster, MANIFEST_DIR, REMOTE_NODE, wait_until};

const NODES: [&str; 3] = ["n1", "n2", "n4"];

/// The members of a fixture, and its remote node if it has one.
pub fn hosts(cluster: &Cluster) -> Vec<&'static str> {
    NODES.into_iter().chain(cluster.path(REMOTE_NODE).exists().then_some(REMOTE_NODE)).collect()
}

fn unpack_fixture(name: &str) -> (Cluster, Cib) {
    let cluster = Cluster::empty();
    cluster.sh(&format!(
        "cp '{MANIFEST_DIR}/fixtures/{name}'/* . && tar -xf nodes.tar.xz --no-same-owner"
    ));
    let root = cluster.path("").display().to_string();
    hosts(&cluster)
        .iter()
        .for_each(|node| cluster.edit_settings(node, |old| old.replace("@ROOT@/", &root)));
    let expected = rota_cib::xml::read(&fs::read(cluster.path("cib.xml")).unwrap()).unwrap();
    (cluster, expected)
}

/// `digest` must never change: replicas of different releases compare it.
fn assert_replays_exactly(name: &str, level: u32, digest: &str) {
    let (cluster, expected) = unpack_fixture(name);
    let replayed = NODES.map(|node| rota_replica::salvage(&cluster.store(node)).unwrap().entries);
    assert!(replayed.iter().any(|entries| entries.len() > 80), "no node replays the scenario");
    let reference = cluster.replay("n4");
    for node in NODES {
        let state = cluster.replay(node);
        let shown = rota_cib::xml::read(rota_cib::xml::write(&state.cib).as_bytes()).unwrap();
        assert_eq!(shown.header.version, expected.header.version, "{node}");
        assert_eq!(shown.config, expected.config, "{node}");
        assert_eq!(shown.status, expected.status, "{node}");
        assert_eq!(state.feature_level(), level);
        assert!(state.encode().unwrap() == reference.encode().unwrap(), "{node} differs from n4");
    }
    let value = DigestJob { index: 0, state: reference }.run().unwrap().value;
    assert_eq!(format!("{:032x}", u128::from_be_bytes(value)), digest);
}

fn assert_starts_and_finalizes(name: &str, level: u32) {
    let (mut cluster, expected) = unpack_fixture(name);
    cluster.start(&NODES);
    let is_at = |cluster: &Cluster, level| {
        for node in NODES {
            let words = format!("is at feature level {level}.");
            wait_until(&words, || cluster.run_rota(node, "upgrade status").contains(&words));
            assert_eq!(cluster.cib(node).config, expected.config, "{node}");
            assert!(!cluster.log(node).contains("diverged"), "{node}");
        }
    };
    wait_until("status asks to finalize", || {
        cluster.has_warning("n2", "the upgrade is not finalized")
    });
    is_at(&cluster, level);
    cluster.stop("n4");
    let refusal = cluster.try_rota("n2", "upgrade finalize").unwrap_err();
    assert!(refusal.contains("n4 is offline"), "{refusal}");
    cluster.start(&["n4"]);
    cluster.run_rota("n2", "upgrade finalize");
    assert!(!cluster.has_warning("n2", "upgrade"));
    cluster.kill(&NODES);
    cluster.start(&NODES);
    is_at(&cluster, LATEST);
    cluster.run_and_settle("resource create new ocf:t:service");
    assert!(NODES.iter().any(|node| cluster.path(&format!("services/{node}.new")).exists()));
}

#[test]
fn stores_of_bbe5289_replay_exactly() {
    assert_replays_exactly("bbe5289", 0, "9dce01d4714ff364e0408b7d1eb9adfa");
}

#[test]
fn stores_of_deba5c04_replay_exactly() {
    assert_replays_exactly("deba5c04", 29, "dcf2ad5b680280cc9a1c178f7057c310");
}

#[test]
fn stores_of_f44fe766_replay_exactly() {
    assert_replays_exactly("f44fe766", 32, "4e28f8bf1cbb352b838ec8313e311ccf");
}

/// deba5c04 refused some entries of bbe5289, and its own entries build on that.
#[test]
fn a_log_that_both_releases_wrote_replays_as_the_later_one_left_it() {
    assert_replays_exactly("bbe5289-then-deba5c04", 29, "b15995fbf9a7516ca9eef0831fdb403c");
}

#[test]
fn slow_a_cluster_of_bbe5289_starts_and_is_finalized() {
    assert_starts_and_finalizes("bbe5289", 0);
}

#[test]
fn slow_a_cluster_of_deba5c04_starts_and_is_finalized() {
    assert_starts_and_finalizes("deba5c04", 29);
}

#[test]
fn slow_a_cluster_of_f44fe766_starts_with_its_remote_node() {
    let (mut cluster, mut expected) = unpack_fixture("f44fe766");
    // Clients get a remote node's name as its ID, where that release showed the stored number.
    expected.config.nodes.iter_mut().find(|it| it.uname == "r1").unwrap().id = "r1".into();
    cluster.start(&hosts(&cluster));
    let service = cluster.path("services/r1.edge");
    wait_until("the remote node starts its service", || service.exists());
    assert!(cluster.run_rota("n1", "upgrade status").contains("is at feature level 32."));
    wait_until("the upgrade is finalized", || cluster.try_rota("n2", "upgrade finalize").is_ok());
    cluster.kill(&NODES);
    cluster.start(&NODES);
    for node in NODES {
        let level = format!("is at feature level {LATEST}.");
        wait_until(&level, || cluster.run_rota(node, "upgrade status").contains(&level));
        assert_eq!(cluster.cib(node).config, expected.config, "{node}");
        assert!(!cluster.log(node).contains("diverged"), "{node}");
    }
    cluster.run_rota("n1", "resource disable edge");
    wait_until("the remote node stops its service", || !service.exists());
}

/// Read without a daemon, which would expire the records once they are old enough.
fn assert_history_complete(name: &str) {
    let (cluster, _) = unpack_fixture(name);
    let archive = rota_store::Archive::open(&cluster.path("n2/state/history")).unwrap();
    let archive = archive.with_encryption(cluster.store_key("n2"));
    let decode = |(_, bytes): (_, Vec<u8>)| {
        let record = rota_events::history::Record::decode(&bytes).unwrap();
        json!([record.at_ms, record.via, record.what]).to_string()
    };
    let records: Vec<String> = archive.range(..).map(|event| decode(event.unwrap())).collect();
    let expected = fs::read_to_string(cluster.path("history.json")).unwrap();
    assert!(expected.lines().count() > 50);
    for line in expected.lines() {
        let shown: Value = serde_json::from_str(line).unwrap();
        let shown = json!([shown["at_ms"], shown["via"], shown["what"]]).to_string();
        assert!(records.contains(&shown), "{line}");
    }
}

fn assert_backup_restores(name: &str) {
    let (old, expected) = unpack_fixture(name);
    let new = Cluster::empty().with_nodes(&NODES);
    new.sh("echo throwaway >passphrase");
    let backup = old.path("backup").display().to_string();
    new.run_rota(
        "n1",
        &format!("config restore {backup} --passphrase-file passphrase --config n1 --force"),
    );
    let restored = new.cib("n1").config;
    assert_eq!(restored.resources, expected.config.resources);
    assert_eq!(restored.constraints, expected.config.constraints);
    assert_eq!(restored.properties, expected.config.properties);
    assert_eq!(restored.nodes[0], expected.config.nodes[0]);
}

#[test]
fn the_history_of_deba5c04_is_complete() {
    assert_history_complete("deba5c04");
}

#[test]
fn a_backup_of_deba5c04_is_restored() {
    assert_backup_restores("deba5c04");
}

#[test]
fn the_history_of_f44fe766_is_complete() {
    assert_history_complete("f44fe766");
}

#[test]
fn a_backup_of_f44fe766_is_restored() {
    assert_backup_restores("f44fe766");
}
