//! Services that an administrator starts or promotes by hand are found before the cluster acts.

use std::fs;

use crate::cluster::{Cluster, THREE_NODES, wait_until};

fn roles(cluster: &Cluster, resource: &str) -> [String; 3] {
    let file = |node| cluster.path(&format!("services/{node}.{resource}"));
    THREE_NODES.map(|node| fs::read_to_string(file(node)).unwrap_or_default().trim().to_owned())
}

#[test]
fn a_probe_from_before_a_refresh_does_not_hide_a_promoted_instance() {
    let cluster = Cluster::empty().with_nodes(&THREE_NODES);
    cluster.run_and_settle("node attribute n1 master-db=10");
    cluster.run_and_settle("resource create db ocf:t:service op monitor interval=1h promotable");
    cluster.run_and_settle("property set maintenance-mode=true");
    cluster.sh("touch services/n2.db.slow");
    cluster.run_rota("n1", "resource refresh db");
    wait_until("the probe has sampled", || cluster.path("services/n2.db.sampled").exists());
    let is_probed = || {
        !cluster.cib("n1").status.nodes[0]
            .history
            .iter()
            .all(|history| history.operations.iter().all(|op| op.rc != 8))
    };
    wait_until("n1 is probed", is_probed);
    cluster.sh("echo 0 >services/n1.db; echo 8 >services/n2.db");
    cluster.run_rota("n1", "resource refresh db");
    cluster.sh("rm services/n2.db.slow");
    cluster.run_rota("n1", "wait");
    cluster.run_and_settle("property set maintenance-mode=false");
    assert_eq!(roles(&cluster, "db"), ["8", "0", "0"]);
    assert_eq!(fs::read_to_string(cluster.path("services/promoted-twice")).unwrap(), "");
}

#[test]
fn slow_every_node_is_probed_after_a_node_by_node_shutdown() {
    let mut cluster = Cluster::empty().with_nodes(&THREE_NODES);
    cluster.run_and_settle("resource create app ocf:t:service");
    cluster.run_and_settle("constraint location app prefers n3");
    THREE_NODES.iter().rev().for_each(|node| cluster.stop(node));
    cluster.sh("echo 0 | tee services/n1.app >services/n2.app");
    cluster.start(&THREE_NODES);
    cluster.run_rota("n1", "wait");
    assert_eq!(roles(&cluster, "app"), ["", "", "0"]);
}
