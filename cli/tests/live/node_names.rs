//! Node names in the fencing configuration.

use super::Cluster;

const DEVICE: &str = "stonith create bmc fence_rota_ipmi ip=127.0.0.1 username=u password=p";

fn with_device(hosts: &str) -> Option<Cluster> {
    let cluster = Cluster::start()?;
    // The device is not started.
    cluster.good("node standby n1 --force");
    let port = rota_test_programs::own_port();
    cluster.good(&format!("{DEVICE} ipport={port} pcmk_host_list={hosts}"));
    Some(cluster)
}

#[test]
fn case_is_ignored() {
    let Some(cluster) = with_device("N1") else { return };
    cluster.good("stonith level add 1 N1 bmc");
    assert_eq!(cluster.good("stonith level verify"), "");
    let status = cluster.run("status").1;
    assert!(
        !status.contains("no fence device is configured for")
            && !status.contains("matches no node"),
        "{status}"
    );
    for name in ["n1", "N1"] {
        assert!(cluster.good(&format!("compat stonith_admin -l {name}")).contains("bmc"));
        assert!(cluster.good(&format!("compat crm_mon -1 --node {name}")).contains("n1: standby"));
    }
    cluster.bad("stonith fence N1 --cancel", "n1");
    cluster.good("stonith level remove 1 target n1");
}

#[test]
fn a_level_or_host_list_that_matches_no_node_is_a_standing_warning() {
    let Some(cluster) = with_device("n2") else { return };
    cluster.good("stonith level add 1 n1.example bmc --force");
    cluster.good("stonith level add 1 regexp%^web bmc");
    cluster.good("cluster cib c.xml");
    for words in ["status", "cluster verify --full", "cluster import --cib c.xml --dry-run"] {
        let said = cluster.run(words).1;
        for name in ["n2", "n1.example", "^web"] {
            assert!(said.contains(&format!("'{name}' matches no node")), "{words}: {said}");
        }
    }
}
