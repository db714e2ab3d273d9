//! Getting the configuration back after every Raft log is damaged.

use crate::cluster::{Cluster, THREE_NODES, wait_until};

/// Three stopped nodes whose logs lack `blocks` blocks of 4 KiB at the start.
fn with_damaged_logs(blocks: u32) -> (Cluster, rota_cib::Config) {
    let mut cluster = Cluster::empty().with_nodes(&THREE_NODES);
    cluster.run_and_settle("resource create app ocf:t:service");
    cluster.run_and_settle("constraint location app prefers n3");
    let config = cluster.cib("n1").config;
    for node in THREE_NODES {
        wait_until("the last change is saved", || {
            let files = std::fs::read_dir(cluster.path(node).join("saved")).into_iter().flatten();
            files.map(|file| file.unwrap().path()).any(|path| {
                let xml = std::fs::read(path.with_extension("xml")).unwrap_or_default();
                path.with_extension("sha256").exists()
                    && rota_cib::xml::read(&xml).is_ok_and(|cib| cib.config == config)
            })
        });
    }
    let refused = cluster.try_rota("n1", "cluster restore --config n1").unwrap_err();
    assert!(refused.contains("n1 has a Raft log"), "{refused}");
    cluster.kill(&THREE_NODES);
    for node in THREE_NODES {
        cluster.sh(&format!(
            "cd {node}; dd if=/dev/urandom of=state/log/log.redb bs=4096 count={blocks} conv=notrunc
             cd saved; sha256sum --quiet -c *.sha256"
        ));
    }
    (cluster, config)
}

#[test]
fn slow_status_names_the_command_that_restores_the_configuration() {
    let (mut cluster, config) = with_damaged_logs(1_000);
    cluster.sh("rm -r n1/saved n3/saved");
    THREE_NODES.iter().for_each(|node| cluster.spawn(node));
    for node in THREE_NODES {
        wait_until("status has all nodes", || {
            cluster.has_warning(node, "no reachable node (n1, n2, n3)")
        });
        assert!(cluster.has_warning(node, "run on n2: rota cluster restore"));
    }
    assert!(cluster.try_rota("n1", "cluster restore --config n1").is_err());
    wait_until("n2 restores", || cluster.try_rota("n2", "cluster restore --config n2").is_ok());
    cluster.start(&[]);
    cluster.run_rota("n1", "wait");
    let runs = THREE_NODES.map(|node| cluster.path(&format!("services/{node}.app")).exists());
    assert_eq!(runs, [false, false, true]);
    cluster.kill(&THREE_NODES);
    cluster.start(&THREE_NODES);
    THREE_NODES.iter().for_each(|node| assert_eq!(cluster.cib(node).config, config));
}

#[test]
fn slow_a_single_survivor_exports_its_damaged_log_and_recovers_from_its_copy() {
    let (mut cluster, config) = with_damaged_logs(1);
    let exported = cluster.run_rota("n1", "cluster export-store n1/state/log --config n1");
    assert_eq!(rota_cib::xml::read(exported.as_bytes()).unwrap().config, config);
    cluster.run_rota("n1", "cluster recover --yes --config n1");
    cluster.start(&["n1"]);
    assert_eq!(cluster.cib("n1").config.resources, config.resources);
    wait_until("the resource starts", || cluster.path("services/n1.app").exists());
}

#[test]
fn slow_a_copy_that_was_damaged_after_the_start_is_not_replaced_by_an_older_one() {
    let (mut cluster, config) = with_damaged_logs(1_000);
    // With equal copies, the first node is chosen.
    cluster.sh("rm -r n2/saved n3/saved; cp -a n1/saved n2");
    THREE_NODES.iter().for_each(|node| cluster.spawn(node));
    wait_until("status has all nodes", || {
        cluster.has_warning("n1", "no reachable node (n1, n2, n3)")
    });
    assert!(cluster.has_warning("n1", "run on n1"));
    cluster.sh("for file in $(grep -l rsc_location n1/saved/*.xml); do echo >$file; done");
    assert!(cluster.try_rota("n1", "cluster restore --config n1").is_err());
    wait_until("n2 restores", || cluster.try_rota("n2", "cluster restore --config n2").is_ok());
    assert_eq!(cluster.cib("n2").config, config);
}

#[test]
fn slow_a_primary_without_a_log_is_demoted_before_it_is_stopped() {
    let mut cluster = Cluster::empty().with_nodes(&THREE_NODES);
    // Like most real agents, this one updates its score, and cannot stop a primary.
    let agent = r#"#!/bin/sh
        case $1 in start | demote | stop) "$SERVICES/../crm_attribute" -N "$NODE" --promotion -v 5 || exit 1 ;; esac
        [ "$1" = stop ] && grep -qsx 8 "$SERVICES/$NODE.db" && exit 8
        exec "${0%/*}/service" "$@""#;
    std::fs::write(cluster.path("agent"), agent).unwrap();
    let rota = cluster.bin_dir.join("rota");
    cluster.sh(&format!("install agent ocf/resource.d/t/strict; ln -s {rota:?} crm_attribute"));
    cluster.run_and_settle("resource create db ocf:t:strict promotable");
    let files = THREE_NODES.map(|node| cluster.path(&format!("services/{node}.db")));
    let roles = || files.iter().filter_map(|file| std::fs::read_to_string(file).ok());
    wait_until("one is promoted", || roles().any(|role| role == "8\n"));
    cluster.kill(&THREE_NODES);
    cluster.sh("for file in n?/state/log/log.redb; do head -c 1M /dev/urandom >$file; done");
    THREE_NODES.iter().for_each(|node| cluster.spawn(node));
    wait_until("all instances have stopped", || roles().count() == 0);
}
