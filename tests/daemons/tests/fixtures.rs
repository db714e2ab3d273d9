//! Stores, history and backups that earlier releases wrote.

use std::fs;

use rota_cib::Cib;
use rota_node::consistency::DigestJob;
use rota_node::level::LATEST;
use rota_node::state::ClusterState;
use serde_json::{Value, json};

use crate::cluster::{ARBITER, Cluster, MANIFEST_DIR, REMOTE_NODE, wait_until};

pub const NODES: [&str; 3] = ["n1", "n2", "n4"];
pub const PAIR: [&str; 2] = ["n1", "n2"];

/// The members of a fixture, and its remote node if it has one.
pub fn hosts(cluster: &Cluster) -> Vec<&'static str> {
    NODES.into_iter().chain([REMOTE_NODE]).filter(|node| cluster.path(node).exists()).collect()
}

pub fn unpack_fixture(name: &str) -> (Cluster, Cib) {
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

/// Unpacks a fixture whose daemons will run. Addresses are part of the state, so tests that share them take turns.
pub fn unpack_to_start(name: &str) -> (Cluster, Cib) {
    let (mut cluster, expected) = unpack_fixture(name);
    let origin = if name.ends_with("finalized") { "44cc0599" } else { name };
    let lock = fs::File::open(format!("{MANIFEST_DIR}/fixtures/{origin}/cib.xml")).unwrap();
    lock.lock().unwrap();
    cluster.address_lock = Some(lock);
    (cluster, expected)
}

/// Since 44cc0599, a release stores a number as the ID of a guest or remote node, and shows its name instead.
fn as_shown_by(release: &str, mut text: String) -> String {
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
pub fn assert_replays_exactly(name: &str, level: u32, digest: &str) {
    let (cluster, expected) = unpack_fixture(name);
    let replayed = NODES.map(|node| rota_replica::salvage(&cluster.store(node)).unwrap().entries);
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
        assert_eq!(state.reached, level);
        assert!(state.encode().unwrap() == reference.encode().unwrap(), "{node} differs from n4");
    }
    assert_eq!(digest_of(reference), digest);
}

fn digest_of(state: ClusterState) -> String {
    let value = DigestJob { index: 0, state }.run().unwrap().value;
    format!("{:032x}", u128::from_be_bytes(value))
}

pub fn assert_starts_and_finalizes(name: &str, level: u32) {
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

#[test]
fn stores_of_44cc0599_replay_exactly() {
    assert_replays_exactly("44cc0599", 33, "abe5f59766d2912bd4f47891643a61a9");
}

#[test]
fn stores_of_44cc0599_keep_the_api_token_and_the_ticket() {
    let (cluster, _) = unpack_fixture("44cc0599");
    for state in NODES.map(|node| cluster.replay(node)) {
        // The token has a limited life, so the current time will not do.
        let tokens = state.api_tokens(Default::default()).map(|it| (&*it.name, it.read_only));
        assert_eq!(Vec::from_iter(tokens), [("kept", true)]);
        let xml = rota_cib::xml::write(&state.cib);
        assert!(xml.contains(r#"<ticket_state id="site-a" granted="true""#), "{xml}");
    }
}

#[test]
fn stores_of_a_pair_of_44cc0599_replay_exactly() {
    let (cluster, expected) = unpack_fixture("44cc0599-pair");
    for state in PAIR.map(|node| cluster.replay(node)) {
        assert_eq!(state.cib.config, expected.config);
        assert!(state.quorum_device().is_some());
        assert_eq!(digest_of(state), "6bebacab319cee91acc06aca1724fbe2");
    }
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

/// Returns the cluster, which is finalized and has been restarted.
pub fn assert_starts_with_its_remote_node(name: &str, level: u32) -> Cluster {
    let (mut cluster, mut expected) = unpack_to_start(name);
    // Clients get a remote node's name as its ID, where f44fe766 showed the stored number.
    expected.config.nodes.iter_mut().find(|it| it.uname == "r1").unwrap().id = "r1".into();
    cluster.start(&hosts(&cluster));
    let service = cluster.path("services/r1.edge");
    wait_until("the remote node starts its service", || service.exists());
    let words = format!("is at feature level {level}.");
    assert!(cluster.run_rota("n1", "upgrade status").contains(&words));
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
    cluster
}

#[test]
fn slow_a_cluster_of_f44fe766_starts_with_its_remote_node() {
    assert_starts_with_its_remote_node("f44fe766", 32);
}

#[test]
fn slow_a_cluster_of_44cc0599_starts_and_its_rejected_definitions_can_be_corrected() {
    let cluster = assert_starts_with_its_remote_node("44cc0599", 33);
    for (resource, address) in [("changed", "a"), ("unstartable", "b")] {
        let is_active = |node: &str| cluster.path(&format!("services/{node}.{address}")).exists();
        let instances = || hosts(&cluster).into_iter().filter(|node| is_active(node)).count();
        cluster.run_and_settle(&format!("resource update {resource} reject="));
        wait_until(&format!("{resource} starts"), || instances() == 1);
    }
    assert!(!cluster.has_warning("n1", "old parameters"));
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
        // The second loss is at the newest level.
        wait_until("the upgrade is finalized", || {
            cluster.try_rota(lost, "upgrade finalize").is_ok()
        });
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
