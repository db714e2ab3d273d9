//! Replicas whose state or log differs from the cluster's.

use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::sync::Arc;

use rota_engine::entry::Proposal;
use rota_engine::state::ClusterState;
use rota_raft::{Effect, Replica};

use crate::cluster::{Cluster, THREE_NODES, wait_until};

/// Replaces a stopped node's log by a well-formed snapshot without any resources.
fn alter_state(cluster: &Cluster, node: &str) {
    let id = rota_settings::ConfigDir::new(cluster.path(node)).settings().unwrap().node_id;
    let mut replica = Replica::open(rota_raft::Config::new(id), cluster.store(node)).unwrap();
    let (mut effects, mut state) = (Vec::new(), ClusterState::default());
    replica.flush(&mut effects).unwrap();
    for effect in effects {
        match effect {
            Effect::Restore { snapshot, .. } => state = ClusterState::decode(&snapshot).unwrap(),
            Effect::Committed { data, .. } => drop(state.apply(&Proposal::decode(&data).unwrap())),
            _ => {}
        }
    }
    Arc::make_mut(&mut state.cib).config.resources.pop().unwrap();
    replica.compact(replica.applied_index(), state.encode().unwrap()).unwrap();
}

fn metric(address: SocketAddr, name: &str, node: &str) -> String {
    let (mut stream, mut page) = (TcpStream::connect(address).unwrap(), String::new());
    write!(stream, "GET /metrics HTTP/1.0\r\nHost: {address}\r\n\r\n").unwrap();
    stream.read_to_string(&mut page).unwrap();
    let label = format!("node=\"{node}\"");
    let line = page.lines().find(|line| line.starts_with(name) && line.contains(&label));
    line.expect(&page).rsplit(' ').next().unwrap().to_owned()
}

fn cluster_with_app_on_n1() -> Cluster {
    let cluster = Cluster::empty().with_nodes(&THREE_NODES);
    cluster.run_and_settle("resource create app ocf:t:service");
    cluster.run_and_settle("constraint location app prefers n1");
    cluster
}

#[test]
fn slow_an_altered_replica_is_reported_never_leads_and_is_repaired() {
    let mut cluster = cluster_with_app_on_n1();
    cluster.stop("n2");
    let resync = "cluster resync --config n2";
    assert!(cluster.try_rota("n2", resync).unwrap_err().contains("has not diverged"));
    alter_state(&cluster, "n2");
    let metrics = cluster.serve_metrics("n2");
    cluster.start(&["n2"]);
    for node in THREE_NODES {
        wait_until("status reports it", || {
            cluster.has_warning(node, "the state on n2 has diverged")
        });
    }
    assert_eq!(
        THREE_NODES.map(|node| metric(metrics, "rota_replica_diverged", node)),
        ["0", "1", "0"]
    );
    assert!(cluster.try_rota("n2", "property set batch-limit=3").unwrap_err().contains("diverged"));
    for line in [resync, "cluster export-store n2/state/log --config n2"] {
        assert!(cluster.try_rota("n2", line).unwrap_err().contains("rota cluster stop"));
    }

    // Only n2 and n1 have this change, so n3 cannot win an election without n2's log.
    cluster.stop("n3");
    cluster.run_and_settle("node attribute n1 acknowledged=yes");
    cluster.kill(&["n1", "n2"]);
    cluster.start(&["n2", "n3"]);
    wait_until("n3 is the DC", || cluster.status("n3")["dc"] == "n3");
    assert!(cluster.run_rota("n3", "node attribute").contains("acknowledged"));
    assert_eq!(cluster.cib("n3").config.resources.len(), 1);
    assert!(cluster.has_warning("n3", "the state on n2 has diverged"));
    assert!(
        cluster.log("n1").contains(DC_LOG_MESSAGE) && !cluster.log("n2").contains(DC_LOG_MESSAGE)
    );

    cluster.start(&["n1"]);
    cluster.stop("n2");
    cluster.run_rota("n2", resync);
    cluster.start(&["n2"]);
    assert_eq!(cluster.cib("n2").config, cluster.cib("n3").config);
    wait_until("the warning ends", || !cluster.has_warning("n1", "diverged"));
    let kept = cluster.run_rota("n2", "cluster export-store n2/state/log.diverged-1 --config n2");
    assert!(kept.contains("acknowledged") && !kept.contains("<primitive"));
}

/// What a DC logs before its first transition.
const DC_LOG_MESSAGE: &str = "this node is the DC";

#[test]
fn slow_an_altered_replica_does_not_become_dc_at_a_cold_start() {
    let mut cluster = cluster_with_app_on_n1();
    cluster.kill(&THREE_NODES);
    alter_state(&cluster, "n1");
    cluster.sh("rm n1.log");
    cluster.start(&THREE_NODES);
    wait_until("status reports it", || cluster.has_warning("n2", "the state on n1 has diverged"));
    cluster.run_rota("n2", "wait");
    assert_ne!(cluster.status("n2")["dc"], "n1");
    assert!(!cluster.log("n1").contains(DC_LOG_MESSAGE));
    assert!(cluster.path("services/n1.app").exists());
}

#[test]
fn slow_changes_lost_to_a_restored_disk_are_reported_with_the_surviving_copy() {
    let mut cluster = cluster_with_app_on_n1();
    cluster.stop("n2");
    cluster.sh("cp -a n2/state/log image");
    cluster.start(&["n2"]);
    cluster.stop("n3");
    cluster.run_and_settle("node attribute n1 acknowledged=yes");
    // The commit index reaches the disk in the background.
    std::thread::sleep(std::time::Duration::from_secs(3));
    cluster.kill(&["n1", "n2"]);
    cluster.sh("rm -r n2/state/log; mv image n2/state/log");
    let metrics = cluster.serve_metrics("n3");
    cluster.start(&["n2", "n3"]);
    cluster.spawn("n1");
    cluster.await_exit("n1");
    cluster.start(&["n1"]);
    for node in THREE_NODES {
        wait_until("status names the copy", || {
            cluster.has_warning(node, "state/log.forked-1 on n1")
        });
    }
    assert_eq!(metric(metrics, "rota_forked_stores", "n1"), "1");
    assert!(!cluster.run_rota("n1", "node attribute").contains("acknowledged"));
    cluster.sh("cp -r n1/state/log.forked-1 before");
    let copy = cluster.run_rota("n1", "cluster export-store n1/state/log.forked-1 --config n1");
    assert!(copy.contains("acknowledged"));
    cluster.sh("diff -r before n1/state/log.forked-1; rm -r n1/state/log.forked-1");
    wait_until("the warning ends", || !cluster.has_warning("n2", "changes were lost"));
}
