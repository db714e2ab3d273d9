//! Stores, history and backups that earlier releases wrote.

use std::fs;

use rota_cib::Cib;
use rota_engine::consistency::DigestJob;
use rota_engine::level::{FLOOR, LATEST};
use rota_engine::state::ClusterState;
use serde_json::{Value, json};

use crate::cluster::{ARBITER, Cluster, RELEASES_DIR, REMOTE_NODE, wait_until};

pub const NODES: [&str; 3] = ["n1", "n2", "n4"];
pub const PAIR: [&str; 2] = ["n1", "n2"];

/// The members of a fixture, and its remote node if it has one.
pub fn hosts(cluster: &Cluster) -> Vec<&'static str> {
    NODES.into_iter().chain([REMOTE_NODE]).filter(|node| cluster.path(node).exists()).collect()
}

pub fn unpack_fixture(name: &str) -> (Cluster, Cib) {
    let cluster = Cluster::empty();
    cluster.sh(&format!(
        "cp '{RELEASES_DIR}/fixtures/{name}'/* . && tar -xf nodes.tar.xz --no-same-owner"
    ));
    let root = cluster.path("").display().to_string();
    hosts(&cluster)
        .iter()
        .for_each(|node| cluster.edit_settings(node, |old| old.replace("@ROOT@/", &root)));
    let expected = rota_cib::xml::read(&fs::read(cluster.path("cib.xml")).unwrap()).unwrap();
    (cluster, expected)
}

/// Unpacks a fixture whose daemons will run. Addresses are part of the state, so tests that share them take turns.
pub fn unpack_to_start(name: &str) -> (Cluster, Cib) {
    let (mut cluster, expected) = unpack_fixture(name);
    let origin = if name.ends_with("finalized") { "44cc0599" } else { name };
    let lock = fs::File::open(format!("{RELEASES_DIR}/fixtures/{origin}/cib.xml")).unwrap();
    lock.lock().unwrap();
    cluster.address_lock = Some(lock);
    (cluster, expected)
}

/// Since 44cc0599, a release stores a number as the ID of a guest or remote node, and shows its name instead.
pub fn as_shown_by(release: &str, mut text: String) -> String {
    if release == "44cc0599" || release.starts_with("d5a97af0") {
        for (id, name) in [("1000001", "g1"), ("1000002", "r1")] {
            for place in ["<node id=", "<node_state id=", ":"] {
                text = text.replace(&format!("{place}\"{id}\""), &format!("{place}\"{name}\""));
            }
        }
    }
    text
}

/// `digest` must never change: replicas of different releases compare it.
pub fn assert_replays_exactly(name: &str, digest: &str) {
    let (cluster, expected) = unpack_fixture(name);
    let replayed = NODES.map(|node| rota_raft::salvage(&cluster.store(node)).unwrap().entries);
    let least = if name.ends_with("-offline") { 30 } else { 80 };
    assert!(replayed.iter().any(|entries| entries.len() > least), "no node replays the scenario");
    let reference = cluster.replay("n4");
    for node in NODES {
        let state = cluster.replay(node);
        let xml = as_shown_by(name, rota_cib::xml::write(&state.cib));
        let shown = rota_cib::xml::read(xml.as_bytes()).unwrap();
        assert_eq!(shown.header.version, expected.header.version, "{node}");
        assert_eq!(shown.config, expected.config, "{node}");
        assert_eq!(shown.status, expected.status, "{node}");
        assert_eq!(state.feature_level, FLOOR);
        assert!(state.encode().unwrap() == reference.encode().unwrap(), "{node} differs from n4");
    }
    assert_eq!(digest_of(reference), digest);
}

fn digest_of(state: ClusterState) -> String {
    let value = DigestJob { index: 0, state }.run().unwrap().value;
    format!("{:032x}", u128::from_be_bytes(value))
}

pub fn assert_starts_with_its_remote_node(name: &str) {
    let (mut cluster, expected) = unpack_to_start(name);
    cluster.start(&hosts(&cluster));
    let service = cluster.path("services/r1.edge");
    wait_until("the remote node starts its service", || service.exists());
    let words = format!("is at feature level {FLOOR}.");
    wait_until("status asks to finalize", || {
        cluster.has_warning("n2", "the upgrade is not finalized")
    });
    assert!(cluster.run_rota("n1", "upgrade status").contains(&words));
    cluster.stop("n4");
    let refusal = cluster.try_rota("n2", "upgrade finalize").unwrap_err();
    assert!(refusal.contains("n4 is offline"), "{refusal}");
    cluster.start(&["n4"]);
    wait_until("the upgrade is finalized", || cluster.try_rota("n2", "upgrade finalize").is_ok());
    cluster.kill(&NODES);
    for node in NODES {
        let snapshot = rota_raft::salvage(&cluster.store(node)).unwrap().snapshot;
        assert_eq!(
            ClusterState::decode(&snapshot).unwrap().feature_level,
            LATEST,
            "{node} needs no old rule"
        );
    }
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

#[test]
fn slow_a_pair_of_44cc0599_keeps_its_arbiter() {
    let (mut cluster, _) = unpack_fixture("44cc0599-pair");
    let address = fs::read_to_string(cluster.path(ARBITER).with_extension("address")).unwrap();
    cluster.start_arbiter(&address);
    cluster.start(&PAIR);
    for (lost, survivor) in [("n1", "n2"), ("n2", "n1")] {
        wait_until("both nodes can use the arbiter", || {
            let status = cluster.try_rota(survivor, "quorum device status");
            status.is_ok_and(|it| it.matches(": usable\n").count() == 2)
        });
        cluster.kill(&[lost]);
        // Fencing is disabled, so only the arbiter can let one node continue.
        let change = format!("node attribute {survivor} survived=1");
        wait_until("the survivor continues", || cluster.try_rota(survivor, &change).is_ok());
        cluster.start(&[lost]);
    }
    assert!(PAIR.iter().all(|node| !cluster.log(node).contains("diverged")));
}

/// Read without a daemon, which would expire the records once they are old enough.
pub fn assert_history_complete(name: &str) {
    let (cluster, _) = unpack_fixture(name);
    let archive = rota_store::Archive::open(&cluster.path("n2/state/history")).unwrap();
    let archive = archive.with_encryption(cluster.store_key("n2"));
    let decode = |(_, bytes): (_, Vec<u8>)| {
        let record = rota_events::history::Record::decode(&bytes).unwrap();
        // The history shows a command's result at the time of its start.
        let shown = match record.what.as_command() {
            Some((_, command)) => json!([record.via, command]),
            None => json!([record.at_ms, record.via, record.what]),
        };
        as_shown_by(name, shown.to_string())
    };
    let records: Vec<String> = archive.range(..).map(|event| decode(event.unwrap())).collect();
    let expected = fs::read_to_string(cluster.path("history.json")).unwrap();
    assert!(expected.lines().count() > 50);
    for line in expected.lines() {
        let shown: Value = serde_json::from_str(line).unwrap();
        let shown = match shown.get("command") {
            Some(command) => json!([shown["via"], command]),
            None => json!([shown["at_ms"], shown["via"], shown["what"]]),
        };
        assert!(records.contains(&shown.to_string()), "{line}");
    }
}

pub fn assert_backup_restores(name: &str) {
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

#[test]
fn the_history_of_44cc0599_is_complete() {
    assert_history_complete("44cc0599");
}

#[test]
fn a_backup_of_44cc0599_is_restored() {
    assert_backup_restores("44cc0599");
}
