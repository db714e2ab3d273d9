//! Ways in which scripts write their command lines.

use std::process::Command;

use super::{Cluster, rota_program};

/// The Ansible role `ha_cluster` writes `pcs -f FILE -- COMMAND`.
#[test]
fn command_after_a_double_dash_is_run() {
    let Some(cluster) = Cluster::start() else { return };
    cluster.run_ok("cluster cib c.xml");
    for (args, value) in
        [("-- property set", 71), ("--force -- property set", 72), ("property -- set", 73)]
    {
        for file in ["", "-f c.xml"] {
            cluster.run_ok(&format!("{file} {args} batch-limit={value}"));
            let output = cluster.run_ok(&format!("{file} property config"));
            assert!(output.contains(&value.to_string()), "{file} {args}: {output}");
        }
    }
    assert!(cluster.run_ok("-- cluster token").contains("rota1-"));
    cluster.assert_fails("-- nonsense", "nonsense");
    cluster.assert_fails("-- node standby --all", "--all");
    assert_ne!(cluster.run("-- --help").0, 0);
}

#[test]
fn every_cluster_command_takes_the_configuration_directory() {
    let Some(cluster) = Cluster::start() else { return };
    for args in ["status", "token", "timing", "verify", "cib c.xml", "cib-push c.xml"] {
        cluster.run_ok(&format!("cluster {args} --config etc"));
        cluster.run_ok(&format!("cluster {args} --config=etc"));
    }
    assert!(cluster.run_ok("cluster cib --config etc").contains("<status"));
    cluster.assert_fails("cluster node --config etc remove n9", "n9");
    // As in pcs: only the configuration section, into this file.
    cluster.run_ok("cluster cib --config part.xml");
    assert!(!std::fs::read_to_string(cluster.path("part.xml")).unwrap().contains("<status"));

    let mut stop = Command::new(rota_program());
    stop.args(["cluster", "stop", "--force", "--config"]).arg(cluster.path("etc"));
    assert!(stop.env_remove("ROTA_SOCKET").status().unwrap().success());
    assert_ne!(cluster.run("status").0, 0);
}

#[test]
fn init_and_join_can_be_repeated_with_if_needed() {
    let Some(cluster) = Cluster::start() else { return };
    let join = cluster.run_ok("cluster token").replace("rota cluster", "cluster");
    for command in ["cluster init", &join] {
        cluster.assert_fails(&format!("{command} --node n1 --config etc"), "already");
        assert!(
            cluster
                .run_ok(&format!("{command} --node n1 --config etc --if-needed"))
                .contains("Unchanged")
        );
        cluster.assert_fails(
            &format!("{command} --node n2 --config etc --if-needed"),
            "the node name given",
        );
    }
    cluster.assert_fails("cluster init shop --node n1 --config etc --if-needed", "and the cluster");
}

#[test]
fn an_observer_without_a_service_is_refused() {
    let Some(cluster) = Cluster::start() else { return };
    let provider = cluster.path("agent-root/resource.d/rota");
    std::fs::create_dir_all(&provider).unwrap();
    let agents =
        std::path::Path::new(crate::cli_cluster::rota_program()).with_file_name("rota-agent");
    let script = format!("#!/bin/sh\nexec {} observer \"$@\"\n", agents.display());
    rota_test_programs::write_program(&provider.join("observer"), &script);
    let advice = "set 'unit', 'container' or 'check'";
    cluster.assert_fails("resource create web ocf:rota:observer --disabled", advice);
    cluster.run_ok("resource create web ocf:rota:observer check=true --disabled");
    cluster.assert_fails("resource update web check=", advice);
}
