//! Node names in the fencing configuration.

use super::Cluster;

const DEVICE: &str = "stonith create bmc fence_rota_ipmi ip=127.0.0.1 username=u password=p";

fn with_device(hosts: &str) -> Option<Cluster> {
    let cluster = Cluster::start()?;
    // The device is not started.
    cluster.run_ok("node standby n1 --force");
    let port = rota_test_programs::reserve_port();
    cluster.run_ok(&format!("{DEVICE} ipport={port} pcmk_host_list={hosts}"));
    Some(cluster)
}

#[test]
fn fencing_matches_node_names_case_insensitively() {
    let Some(cluster) = with_device("N1") else { return };
    cluster.run_ok("stonith level add 1 N1 bmc");
    assert_eq!(cluster.run_ok("stonith level verify"), "");
    let status = cluster.run("status").1;
    assert!(
        !status.contains("no fence device is configured for")
            && !status.contains("matches no node"),
        "{status}"
    );
    for name in ["n1", "N1"] {
        assert!(cluster.run_ok(&format!("compat stonith_admin -l {name}")).contains("bmc"));
        assert!(
            cluster.run_ok(&format!("compat crm_mon -1 --node {name}")).contains("n1: standby")
        );
    }
    cluster.assert_fails("stonith fence N1 --cancel", "n1");
    cluster.run_ok("stonith level remove 1 target n1");
}

#[test]
fn fencing_level_or_host_list_matching_no_node_causes_a_persistent_warning() {
    let Some(cluster) = with_device("n2") else { return };
    cluster.run_ok("stonith level add 1 n1.example bmc --force");
    cluster.run_ok("stonith level add 1 regexp%^web bmc");
    cluster.run_ok("cluster cib c.xml");
    for args in ["status", "cluster verify --full", "cluster import --cib c.xml --dry-run"] {
        let output = cluster.run(args).1;
        for name in ["n2", "n1.example", "^web"] {
            assert!(output.contains(&format!("'{name}' matches no node")), "{args}: {output}");
        }
    }
}

#[test]
fn commands_match_node_names_without_case() {
    let Some(cluster) = super::sample_cluster() else { return };
    cluster.run_ok("node attribute N1 rack=N1");
    assert!(cluster.run_ok("node attribute N1").contains("n1: rack=N1"));
    cluster.run_ok("constraint location a prefers N1=5");
    cluster.run_ok("resource ban g N1");
    let constraints = cluster.run_ok("constraint location config nodes N1 --full");
    assert!(
        constraints.contains("location-a-n1-5") && constraints.contains("cli-ban-g-on-n1"),
        "{constraints}"
    );
    cluster.run_ok("resource clear g N1");
    assert!(!cluster.run_ok("constraint --full").contains("cli-ban"));
    for args in [
        "resource cleanup a node=N1",
        "resource failcount show a node=N1",
        "resource status node=N1",
        "status N1",
        "compat crmadmin -S N1",
        "node standby N1 --force",
    ] {
        cluster.run_ok(args);
    }
    assert!(cluster.run_ok("status nodes").contains("Standby"));
    cluster.assert_fails(
        "cluster link add n1=127.0.0.1:1 N1=127.0.0.1:2",
        "n1 is given two addresses",
    );
    cluster.assert_fails("node standby N2", "N2");
    cluster.run_ok("cluster stop N1 --force");
}
