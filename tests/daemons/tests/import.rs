//! Stores below the lowest supported feature level keep everything that users own.

use std::collections::BTreeMap;
use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use rota_cib::Cib;
use rota_engine::import::replay;
use rota_engine::level::LATEST;
use rota_engine::state::ClusterState;
use rota_fencing::lifecycle::PowerState;

use crate::cluster::{Cluster, RELEASES_DIR, wait_until};
use crate::fixtures::{NODES, PAIR, as_shown_by, hosts, unpack_fixture, unpack_to_start};

/// The transient attributes by node, without the fail counts that an import drops.
fn transient_attributes(cib: &Cib) -> BTreeMap<(String, String), String> {
    let pairs = cib.status.nodes.iter().flat_map(|node| {
        let pairs = node.attributes.iter().flat_map(|set| &set.pairs);
        pairs.filter_map(|it| {
            Some((
                (node.uname.to_string(), it.name.as_ref()?.to_string()),
                it.value.as_ref()?.to_string(),
            ))
        })
    });
    pairs.filter(|((_, name), _)| rota_cib::failures::parse_name(name).is_none()).collect()
}

/// What an import must reproduce exactly.
fn owned_data(state: &ClusterState) -> [(&'static str, String); 12] {
    let version = state.cib.header.version;
    // Level 35 has no use for the attribute in which the nodes announced their levels.
    let private =
        state.private.iter().flat_map(|(node, values)| values.iter().map(move |it| (node, it)));
    let private = Vec::from_iter(private.filter(|(_, (name, _))| *name != "#rota-level"));
    let remotes = state.remotes().map(|it| (&it.node, &it.kind, it.key, it.token));
    let held_off =
        state.all_nodes().filter(|it| state.power_state(&it.name) == PowerState::HeldOff);
    let settings =
        (state.detection_time, state.link_mode, &state.link_priorities, state.quorum_device());
    [
        ("configuration", rota_cib::xml::write_config(&state.cib.config)),
        ("version", format!("{}.{}", version.admin_epoch, version.epoch)),
        ("attributes", format!("{:?}", (transient_attributes(&state.cib), private))),
        (
            "nodes",
            format!("{:?}", (&state.name, &state.roster, state.highest_id, &state.witnesses)),
        ),
        ("remote nodes", format!("{:?}", Vec::from_iter(remotes))),
        (
            "keys",
            String::from_utf8_lossy(
                &rmp_serde::to_vec(&(&state.keys, &state.left_with_keys)).unwrap(),
            )
            .into(),
        ),
        ("links", format!("{:?}", state.links)),
        ("settings", format!("{settings:?}")),
        (
            "tokens",
            format!("{:?}", (&state.tokens, Vec::from_iter(state.api_tokens(Default::default())))),
        ),
        ("tickets", format!("{:?}", state.cib.status.tickets)),
        ("fencing history", format!("{:?}", state.fencing)),
        ("nodes held off", format!("{:?}", Vec::from_iter(held_off))),
    ]
}

/// A recorded log: the state that the release's own rules give, the snapshot and the entries.
fn records(mut bytes: &[u8]) -> Vec<Vec<u8>> {
    let mut records = Vec::new();
    while let Some((length, rest)) = bytes.split_first_chunk() {
        let record;
        (record, bytes) = rest.split_at(u32::from_be_bytes(*length) as usize);
        records.push(record.to_vec());
    }
    records
}

/// `ROTA_RECORDED_LOGS` names a directory with further logs.
#[test]
fn recorded_logs_give_the_state_that_their_releases_gave() {
    let unpacked = Cluster::empty();
    unpacked.sh(&format!("tar -xf '{RELEASES_DIR}/simulated-logs.tar.xz'"));
    let directory =
        std::env::var_os("ROTA_RECORDED_LOGS").map_or(unpacked.path("logs"), PathBuf::from);
    let (mut count, mut differences) = (0, Vec::new());
    for file in fs::read_dir(directory).unwrap().map(Result::unwrap) {
        let records = records(&fs::read(file.path()).unwrap());
        let (exact, folded) =
            (replay(&records[0], &[]).unwrap(), replay(&records[1], &records[2..]).unwrap());
        for ((part, wanted), (_, found)) in owned_data(&exact).into_iter().zip(owned_data(&folded))
        {
            let same = wanted.bytes().zip(found.bytes()).take_while(|(a, b)| a == b).count();
            let near = |text: &str| {
                String::from_iter(text.chars().skip(same.saturating_sub(80)).take(240))
            };
            differences.extend((wanted != found).then(|| {
                format!("{:?}, {part}:\n  {}\n  {}", file.file_name(), near(&wanted), near(&found))
            }));
        }
        for node in exact.roster.keys() {
            let is_forgotten = exact.departed_with_resources(*node).is_some()
                && folded.departed_with_resources(*node).is_none();
            differences.extend(is_forgotten.then(|| {
                format!("{:?}: node {node} has left resources running", file.file_name())
            }));
        }
        count += 1;
    }
    assert!(count >= 50, "{count} logs");
    assert!(
        differences.is_empty(),
        "{} differences in {count} logs:\n{}",
        differences.len(),
        differences.join("\n")
    );
    println!("{count} logs are equal");
}

/// Compares each node's log with what the release printed, and with the snapshot that it wrote for n4.
fn assert_imports(name: &str) {
    let (cluster, expected) = unpack_fixture(name);
    let lengths = NODES.map(|node| rota_raft::salvage(&cluster.store(node)).unwrap().entries.len());
    assert!(lengths.iter().any(|length| *length > 80), "no node replays the scenario");
    let reference = owned_data(&cluster.replay("n4"));
    for node in NODES {
        let state = cluster.replay(node);
        let shown =
            rota_cib::xml::read(as_shown_by(name, rota_cib::xml::write(&state.cib)).as_bytes())
                .unwrap();
        let epoch = |cib: &Cib| (cib.header.version.admin_epoch, cib.header.version.epoch);
        assert_eq!(epoch(&shown), epoch(&expected), "{node}");
        assert_eq!(shown.config, expected.config, "{node}");
        assert_eq!(shown.status.tickets, expected.status.tickets, "{node}");
        assert_eq!(transient_attributes(&shown), transient_attributes(&expected), "{node}");
        assert_eq!(owned_data(&state), reference, "{node}");
    }
}

#[test]
fn the_stores_of_each_release_are_imported_whole() {
    for name in ["bbe5289", "deba5c04", "f44fe766", "44cc0599", "d5a97af0-unfinalized"] {
        println!("{name}");
        assert_imports(name);
    }
}

#[test]
fn stores_that_were_finalized_over_old_snapshots_are_imported_whole() {
    let (cluster, _) = unpack_fixture("d5a97af0-finalized");
    for node in NODES {
        let log = rota_raft::salvage(&cluster.store(node)).unwrap();
        assert!(ClusterState::decode(&log.snapshot).unwrap().needs_import());
    }
    assert_imports("d5a97af0-finalized");
}

/// deba5c04 refused some entries of bbe5289, and its own entries build on that.
#[test]
fn a_log_that_two_releases_wrote_is_imported_as_the_later_one_left_it() {
    assert_imports("bbe5289-then-deba5c04");
}

#[test]
fn an_import_keeps_the_api_token_and_the_ticket() {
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
fn a_pair_is_imported_with_its_arbiter() {
    let (cluster, expected) = unpack_fixture("44cc0599-pair");
    for state in PAIR.map(|node| cluster.replay(node)) {
        assert_eq!(state.cib.config, expected.config);
        assert!(state.quorum_device().is_some());
    }
}

/// Clients get a remote node's name as its ID, where f44fe766 showed the stored number.
fn expected_config(mut printed: Cib) -> rota_cib::Config {
    printed
        .config
        .nodes
        .iter_mut()
        .filter(|it| it.uname == "r1")
        .for_each(|it| it.id = "r1".into());
    printed.config
}

fn assert_current(cluster: &Cluster, nodes: &[&str], expected: &rota_cib::Config) {
    for node in nodes {
        let level = format!("is at feature level {LATEST}.");
        wait_until(&level, || {
            cluster.try_rota(node, "upgrade status").is_ok_and(|it| it.contains(&level))
        });
        assert_eq!(cluster.cib(node).config, *expected, "{node}");
        assert!(!cluster.log(node).contains("diverged"), "{node}");
    }
}

/// Imports without n1, and kills the daemons at ever later moments until that has succeeded. Then n1 follows.
fn assert_imports_despite_crashes(name: &str) -> Cluster {
    let (mut cluster, printed) = unpack_to_start(name);
    let (expected, present) = (expected_config(printed), &NODES[1..]);
    let stored = NODES.map(|node| cluster.replay(node).cib.config.clone());
    let has_imported = |cluster: &Cluster| {
        present.iter().all(|node| cluster.log(node).contains("adopted the leader's state"))
    };
    for delay_ms in (0..).map(|round| 20 * round * round).take_while(|it| *it < 3_000) {
        present.iter().for_each(|node| cluster.spawn(node));
        std::thread::sleep(Duration::from_millis(delay_ms));
        cluster.kill(present);
        if has_imported(&cluster) {
            break;
        }
    }
    cluster.start(present);
    assert_current(&cluster, present, &expected);
    // The fixture is from another machine, so n1 may count as a copy of a host that still runs. The confirmation is
    // refused where it is needless.
    let _ = cluster.try_rota("n2", "stonith confirm n1 --force");
    cluster.spawn("n1");
    // A node that copies the leader's state exits once, and its supervisor starts it again.
    wait_until("n1 has a current state", || {
        cluster.restart_if_exited("n1") && cluster.status("n1")["quorum"] == true
    });
    cluster.kill(&NODES);
    cluster.start(&hosts(&cluster));
    assert_current(&cluster, &NODES, &expected);
    for (node, stored) in NODES.into_iter().zip(stored) {
        let kept = cluster.run_rota(
            node,
            &format!("cluster export-store {node}/state/log.before-import --config {node}"),
        );
        assert_eq!(rota_cib::xml::read(kept.as_bytes()).unwrap().config, stored, "{node}");
    }
    cluster.run_rota("n1", "resource create new ocf:t:service");
    wait_until("a new resource starts", || {
        hosts(&cluster).iter().any(|node| cluster.path(&format!("services/{node}.new")).exists())
    });
    cluster
}

fn assert_remote_node_works(cluster: &Cluster) {
    let service = cluster.path("services/r1.edge");
    wait_until("the remote node starts its service", || service.exists());
    cluster.run_rota("n1", "resource disable edge");
    wait_until("the remote node stops its service", || !service.exists());
}

#[test]
fn slow_a_cluster_of_bbe5289_is_imported() {
    assert_imports_despite_crashes("bbe5289");
}

#[test]
fn slow_a_cluster_of_deba5c04_is_imported() {
    assert_imports_despite_crashes("deba5c04");
}

#[test]
fn slow_a_cluster_of_f44fe766_is_imported() {
    assert_remote_node_works(&assert_imports_despite_crashes("f44fe766"));
}

#[test]
fn slow_a_cluster_of_44cc0599_is_imported_and_its_rejected_definitions_can_be_corrected() {
    let cluster = assert_imports_despite_crashes("44cc0599");
    assert_remote_node_works(&cluster);
    for (resource, address) in [("changed", "a"), ("unstartable", "b")] {
        let is_active = |node: &str| cluster.path(&format!("services/{node}.{address}")).exists();
        let instances = || hosts(&cluster).into_iter().filter(|node| is_active(node)).count();
        cluster.run_and_settle(&format!("resource update {resource} reject="));
        wait_until(&format!("{resource} starts"), || instances() == 1);
    }
}

#[test]
fn slow_an_unfinalized_cluster_of_d5a97af0_is_imported() {
    assert_remote_node_works(&assert_imports_despite_crashes("d5a97af0-unfinalized"));
}

#[test]
fn slow_a_cluster_of_d5a97af0_with_old_snapshots_is_imported() {
    assert_remote_node_works(&assert_imports_despite_crashes("d5a97af0-finalized"));
}

#[test]
fn slow_a_lone_node_names_the_nodes_that_its_import_needs_and_can_recover() {
    let (mut cluster, printed) = unpack_to_start("deba5c04");
    cluster.spawn("n2");
    wait_until("the status names the nodes", || {
        cluster.has_warning("n2", "Start this release on n1, n4")
    });
    cluster.kill(&["n2"]);
    cluster.run_rota("n2", "cluster recover --yes --config n2");
    cluster.start(&["n2"]);
    assert_eq!(cluster.cib("n2").config.resources, printed.config.resources);
}

#[test]
fn slow_a_saved_configuration_of_44cc0599_is_restored() {
    let (mut cluster, printed) = unpack_to_start("44cc0599");
    cluster.sh("rm -r n?/state/log");
    NODES.iter().for_each(|node| cluster.spawn(node));
    let restores =
        |node: &&str| cluster.try_rota(node, &format!("cluster restore --config {node}")).is_ok();
    wait_until("a node restores", || NODES.iter().any(restores));
    cluster.start(&[]);
    for node in NODES {
        let config = cluster.cib(node).config;
        assert_eq!(
            (config.resources, config.constraints),
            (printed.config.resources.clone(), printed.config.constraints.clone())
        );
    }
}

#[test]
fn a_running_cluster_below_the_floor_is_refused_with_its_ways_forward() {
    let (cluster, _) = unpack_fixture("44cc0599");
    let check = |level| {
        let mut rotad = std::process::Command::new(cluster.bin_dir.join("rotad"));
        rotad
            .arg("--config")
            .arg(cluster.path("n1"))
            .args(["check", "--understands", level])
            .output()
            .unwrap()
    };
    let refused = check("33");
    let message = String::from_utf8([refused.stdout, refused.stderr].concat()).unwrap();
    assert!(
        !refused.status.success()
            && message.contains("0.4.0")
            && message.contains("maintenance mode"),
        "{message}"
    );
    assert!(check("34").status.success());
}
