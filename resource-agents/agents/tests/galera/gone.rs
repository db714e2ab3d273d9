//! What a server is told when another one is known to be stopped.

use super::Cluster;

#[test]
fn a_server_is_evicted_when_it_is_known_to_be_stopped_and_no_trace_is_left() {
    let cluster = Cluster::that_serves();
    let told = |kind: &str, action: &str| {
        let mut call = cluster.command("node1", "notify");
        for (name, value) in [("type", kind), ("operation", action), ("stop_uname", "node3 ")] {
            call.env(format!("OCF_RESKEY_CRM_meta_notify_{name}"), value);
        }
        assert!(call.status().unwrap().success());
        std::fs::read_to_string(cluster.path("node1/data/told")).unwrap_or_default()
    };
    // It may still run then.
    assert_eq!(told("pre", "stop") + &told("post", "demote"), "");
    // Another node's server is called so.
    let said = cluster.path("store/db-galera-member");
    std::fs::create_dir_all(&said).unwrap();
    std::fs::write(said.join("node2"), "0c-3").unwrap();
    assert_eq!(told("post", "stop"), "'evs.evict='\n");
    std::fs::rename(said.join("node2"), said.join("node3")).unwrap();
    std::fs::remove_file(cluster.path("node1/data/told")).unwrap();
    let all = "'evs.join_retrans_period=PT0.1S'\n'evs.evict=0c-3'\n\
               'evs.join_retrans_period = PT2S'\n'evs.evict='\n";
    assert_eq!(told("post", "stop"), all);
    // Another server was quicker, and has put it into this one's list.
    assert_eq!(told("post", "stop"), format!("{all}'evs.evict='\n"));
}
