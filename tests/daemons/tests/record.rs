//! Records a fixture with the programs of real releases; see tests/releases/README.md.

use std::fs;
use std::path::PathBuf;

use rota_cib::change::{AttributeChange, AttributeKind, Change, Configure, Lifetime, NewValue};
use rota_cib::change::{OperationFilter, TicketAction};

use crate::cluster::{
    ARBITER, Cluster, RELEASES_DIR, REMOTE_NODE, THREE_NODES, edit_from_xml, wait_until,
};
use crate::fixtures::{NODES, PAIR, hosts, unpack_to_start};

#[test]
#[ignore = "not a test: writes the fixture named by ROTA_RECORD"]
fn record() {
    let name = std::env::var("ROTA_RECORD").expect("ROTA_RECORD");
    let releases = PathBuf::from(std::env::var_os("ROTA_RELEASES").expect("ROTA_RELEASES"));
    let (commits, variant) = match name.rsplit_once('-') {
        Some(parts) if !name.contains("-then-") => parts,
        _ => (name.as_str(), ""),
    };
    let mut programs = commits.split("-then-").map(|commit| releases.join(commit).join("bin"));
    let mut cluster = Cluster::empty();
    cluster.bin_dir = programs.next().unwrap();
    // Addresses are part of the state, so each fixture needs its own.
    let unique = name.bytes().fold(0u8, |sum, byte| sum.wrapping_mul(31).wrapping_add(byte));
    cluster.address_prefix = Some(format!("127.76.{unique}"));
    match variant {
        "" => {}
        "pair" => return record_pair(cluster, &name),
        "unfinalized" | "finalized" => {
            return record_upgrade(cluster.bin_dir.clone(), &name, variant == "finalized");
        }
        "tails" => return record_tails(cluster, &name),
        "offline" => return record_offline_node(cluster, &name),
        other => panic!("there is no fixture of the kind '{other}'"),
    }
    let mut cluster = cluster.with_nodes(&THREE_NODES);
    run_resource_operations(&cluster);
    propose_edge_case_changes(&cluster);
    for later in programs {
        cluster.kill(&THREE_NODES);
        cluster.bin_dir = later;
        cluster.start(&THREE_NODES);
    }
    cluster.run_and_settle("resource create last ocf:t:service --force");
    if cluster.bin_dir.join("rota-remoted").exists() {
        run_remote_operations(&mut cluster);
    }
    if cluster.try_rota("n1", "api token list").is_ok() {
        run_level_33_operations(&cluster);
    }
    replace_n3(&mut cluster);
    save_outputs(&cluster, &name);
    save_nodes(&mut cluster, &name, "n4", &[]);
}

/// A pair with an arbiter. n1 has continued alone once, so the arbiter holds a claim.
fn record_pair(cluster: Cluster, name: &str) {
    let address = format!("{}.200:7611", cluster.address_prefix.as_ref().unwrap());
    let mut cluster = cluster.with_nodes(&PAIR);
    cluster.start_arbiter(&address);
    let command = cluster.run_rota("n1", &format!("arbiter token {address} --directory {ARBITER}"));
    cluster.run_and_settle(command.strip_prefix("rota ").unwrap());
    cluster.run_and_settle("resource create web ocf:t:service");
    cluster.run_and_settle("constraint location web prefers n1");
    cluster.kill(&["n2"]);
    wait_until("n1 continues alone", || {
        cluster.try_rota("n1", "node attribute n1 alone=1").is_ok()
    });
    cluster.start(&["n2"]);
    cluster.run_and_settle("node attribute n2 returned=1");
    fs::write(cluster.path(ARBITER).with_extension("address"), address).unwrap();
    save_nodes(&mut cluster, name, "n2", &[ARBITER, "arbiter.address"]);
}

/// Continues the stores of 0.3.0. No daemon reloads, so the snapshots stay as that release wrote them.
fn record_upgrade(programs: PathBuf, name: &str, finalizes: bool) {
    let (mut cluster, _) = unpack_to_start("44cc0599");
    cluster.bin_dir = programs;
    cluster.start(&hosts(&cluster));
    cluster.run_and_settle("resource create upgraded ocf:t:service");
    if finalizes {
        wait_until("the upgrade is finalized", || {
            cluster.try_rota("n2", "upgrade finalize").is_ok()
        });
        cluster.run_and_settle("resource delete upgraded");
        cluster.run_and_settle("resource create finalized ocf:t:service");
    }
    save_stores(&mut cluster, name);
}

/// n1 logs a change without its peers, which then commit another one without n1.
fn record_tails(cluster: Cluster, name: &str) {
    let mut cluster = cluster.with_nodes(&NODES);
    cluster.run_and_settle("resource create web ocf:t:service");
    assert_eq!(cluster.status("n1")["dc"], "n1");
    cluster.kill(&["n2", "n4"]);
    cluster.try_rota("n1", "resource create uncommitted ocf:t:service --wait=3").unwrap_err();
    cluster.kill(&["n1"]);
    cluster.start(&["n2", "n4"]);
    cluster.run_rota("n2", "resource create committed ocf:t:service");
    wait_until("n4 has the change", || cluster.run_rota("n4", "cluster cib").contains("committed"));
    save_stores(&mut cluster, name);
}

/// n3 has the best promotion score, and fails.
fn record_offline_node(cluster: Cluster, name: &str) {
    let mut cluster = cluster.with_nodes(&THREE_NODES);
    for line in [
        "node attribute n3 master-db=20",
        "node attribute n2 master-db=10",
        "resource create db ocf:t:service promotable --force",
    ] {
        cluster.run_and_settle(line);
    }
    // With fencing and no device, n3 stays unclean, which forbids its removal.
    cluster.run_rota("n1", "property set stonith-enabled=true --force");
    cluster.kill(&["n3"]);
    cluster.sh("rm services/n3.*");
    wait_until("n3 is lost", || cluster.status("n1")["nodes"][2]["state"] == "unclean");
    cluster.try_rota("n1", "cluster node remove n3 --force").unwrap_err();
    cluster.run_and_settle("stonith confirm n3 --force");
    cluster.run_and_settle("property set stonith-enabled=false");
    assert_eq!(fs::read_to_string(cluster.path("services/n2.db")).unwrap(), "8\n");
    cluster.add_node("n4");
    cluster.run_rota("n1", "wait");
    save_stores(&mut cluster, name);
}

/// Like [`save_nodes`], without the history, which is large.
fn save_stores(cluster: &mut Cluster, name: &str) {
    save_nodes(cluster, name, "n4", &["--exclude=history"]);
}

/// API tokens, a resource that depends on a ticket, and definitions that the agent rejects.
fn run_level_33_operations(cluster: &Cluster) {
    cluster.run_rota("n1", "api token create revoked");
    cluster.run_rota("n1", "api token revoke revoked");
    cluster.run_rota("n1", "api token create kept --read-only --valid 366d");
    cluster.sh("echo validate-all >services/checked-actions");
    for line in [
        "resource create ticketed ocf:t:service --disabled",
        "constraint ticket add site-a ticketed loss-policy=stop",
        "resource enable ticketed",
        "resource create changed ocf:t:strict address=a --disabled",
        "constraint location changed prefers n1",
        "resource enable changed",
    ] {
        cluster.run_and_settle(line);
    }
    if cluster.run_rota("n1", "upgrade status").contains("is at feature level 33.") {
        cluster.run_and_settle("resource update changed reject=6 --force");
        assert!(cluster.has_warning("n1", "changed keeps running with its old parameters"));
    } else {
        // Later levels log a validation, and refuse the change before its commit.
        cluster.try_rota("n1", "resource update changed reject=6").unwrap_err();
    }
    cluster.run_and_settle("resource create unstartable ocf:t:strict address=b reject=6 --force");
}

fn run_resource_operations(cluster: &Cluster) {
    // A probe that finds a service active was recorded as a failure by bbe5289.
    cluster.sh("echo 0 >services/n2.found; touch services/n1.flaky.fail-start");
    for line in [
        "resource create found ocf:t:service op monitor interval=1s --force",
        "resource create flaky ocf:t:service op stop on-fail=block --disabled --force",
        "constraint location flaky prefers n1",
        "resource enable flaky",
        "node attribute n2 master-db=10",
        "resource create db ocf:t:service datadir=/srv/db promotable --force",
        "resource create vm ocf:t:service meta allow-migrate=true --force",
        "constraint location vm prefers n1=50",
        "constraint location vm prefers n3=100",
        "resource refresh db",
    ] {
        cluster.run_and_settle(line);
    }
    cluster.sh("rm services/n2.found");
    wait_until("found is recovered", || {
        cluster.run_rota("n1", "cluster cib").contains("fail-count-found")
    });
    cluster.run_and_settle("resource disable found");
    let (resource, filter) = ("vm".into(), OperationFilter::Failures);
    cluster.propose("n2", &Change::ForgetOperations { resource, node: None, filter }).unwrap();
}

/// A service on a remote node fails once, and survives a restart of that node's daemon.
fn run_remote_operations(cluster: &mut Cluster) {
    cluster.add_remote();
    cluster.run_and_settle(
        "resource create edge ocf:t:service op monitor interval=1s --disabled --force",
    );
    cluster.run_and_settle("constraint location edge prefers r1");
    cluster.run_and_settle("resource enable edge");
    cluster.sh("rm services/r1.edge");
    wait_until("edge is recovered", || cluster.path("services/r1.edge").exists());
    cluster.run_and_settle("node attribute r1 rack=9");
    cluster.kill(&[REMOTE_NODE]);
    cluster.start(&[REMOTE_NODE]);
    cluster.run_and_settle("resource refresh db");
}

/// Changes that the releases judge differently, or refuse only after committing them.
fn propose_edge_case_changes(cluster: &Cluster) {
    let propose = |change: Change| println!("{:?}", cluster.propose("n2", &change));
    let attribute = |name: &str, value, lifetime| {
        let (node, name, kind) = ("1".into(), name.into(), AttributeKind::Plain);
        propose(Change::SetAttribute(AttributeChange {
            node,
            name,
            value,
            lifetime,
            kind,
            set: None,
        }));
    };
    let resource = |id: &str, name: &str, value: &str| {
        format!(
            "<resources><primitive id='{id}' class='ocf' provider='t' type='service'>\
             <meta_attributes id='{id}-m'><nvpair id='{id}-p' name='{name}' value='{value}'/>\
             <nvpair id='{id}-r' name='target-role' value='Stopped'/>\
             </meta_attributes></primitive></resources>"
        )
    };
    let location = |id: &str, what: &str| {
        format!("<constraints><rsc_location id='{id}' {what} node='n1' score='1'/></constraints>")
    };
    let base = Some(cluster.cib("n1").header.version);
    attribute("rack", NewValue::Set("7".into()), Lifetime::Forever);
    propose(Change::Configure(Configure {
        base,
        ..edit_from_xml(&resource("stale", "a", "b"), false)
    }));
    for (xml, force) in [
        (resource("guest", "remote-node", "g1"), true),
        (resource("guest", "note", "plain again"), false),
        (resource("long", "note", &"x".repeat(131_000)), true),
        (resource("long", "note", "short again"), false),
        (resource("1-bad-id", "a", "b"), false),
        (location("dangling", "rsc='missing'"), false),
        (location("bad-pattern", "rsc-pattern='('"), false),
        (location("db", "rsc='vm'"), false),
        ("<nodes><node id='9' uname='stranger'/></nodes>".to_owned(), false),
    ] {
        propose(Change::Configure(edit_from_xml(&xml, force)));
    }
    let edits = vec![rota_cib::change::Edit::Remove {
        list: rota_cib::change::ConfigSection::Nodes,
        id: "9".into(),
    }];
    propose(Change::Configure(Configure { edits, ..Configure::default() }));
    attribute("odd", NewValue::Set("\u{1}".into()), Lifetime::Forever);
    attribute("odd", NewValue::Unset, Lifetime::Forever);
    attribute("count", NewValue::Add(3), Lifetime::UntilReboot);
    propose(Change::Ticket { id: "site-a".into(), action: TicketAction::Grant });
    propose(Change::Ticket { id: "site-b".into(), action: TicketAction::Revoke });
    cluster.run_and_settle("resource create later ocf:t:service --force");
}

/// n4 joins last, so its store is a snapshot by the release itself: the reference for the replay
/// of the other nodes' logs.
fn replace_n3(cluster: &mut Cluster) {
    cluster.kill(&["n3"]);
    cluster.sh("rm -f services/n3.*");
    wait_until("n3 is confirmed off", || {
        cluster.try_rota("n1", "stonith confirm n3 --force").is_ok()
    });
    let _ = cluster
        .try_rota("n1", "cluster node remove n3")
        .or_else(|_| cluster.try_rota("n1", "cluster node remove n3 --force"))
        .unwrap();
    cluster.add_node("n4");
    cluster.run_rota("n1", "wait");
}

fn fixture_dir(name: &str) -> String {
    let fixture = format!("{RELEASES_DIR}/fixtures/{name}");
    fs::create_dir_all(&fixture).unwrap();
    fixture
}

/// Saves a backup and the history, if the release has them.
fn save_outputs(cluster: &Cluster, name: &str) {
    let fixture = fixture_dir(name);
    let write = |file: &str, text: String| fs::write(format!("{fixture}/{file}"), text).unwrap();
    if !name.starts_with("bbe5289") {
        cluster.sh("echo throwaway >passphrase");
        cluster.run_rota("n1", "config backup backup --passphrase-file passphrase --config n1");
        cluster.sh(&format!("cp backup '{fixture}'"));
        // The history is flushed in the background.
        std::thread::sleep(std::time::Duration::from_secs(12));
        write("history.json", cluster.run_rota("n2", "history --limit 10000 --output-format json"));
    }
}

/// Saves the CIB as `via` shows it, then kills the daemons and packs their files together with the tar arguments `others`.
fn save_nodes(cluster: &mut Cluster, name: &str, via: &str, others: &[&str]) {
    let fixture = fixture_dir(name);
    fs::write(format!("{fixture}/cib.xml"), cluster.run_rota(via, "cluster cib")).unwrap();
    let hosts = hosts(cluster);
    cluster.kill_all();
    let root = cluster.path("").display().to_string();
    hosts.iter().for_each(|node| cluster.edit_settings(node, |old| old.replace(&root, "@ROOT@/")));
    cluster.sh(&format!(
        "rm -rf [nr]?/run n?/last-* [nr]?/state/boot n?/state/plans; tar -cJf '{fixture}/nodes.tar.xz' {}", [others, &hosts].concat().join(" ")
    ));
}
