//! The statements that a server receives after another one has stopped.

use super::Cluster;

#[test]
fn stopped_member_is_evicted_and_settings_are_restored() {
    let cluster = Cluster::all_promoted();
    let notify = |kind: &str, action: &str| {
        let mut call = cluster.command("node1", "notify");
        for (name, value) in [("type", kind), ("operation", action), ("stop_uname", "node3 ")] {
            call.env(format!("OCF_RESKEY_CRM_meta_notify_{name}"), value);
        }
        assert!(call.status().unwrap().success());
        std::fs::read_to_string(cluster.path("node1/data/told")).unwrap_or_default()
    };
    // The server may still be running at these notifications.
    assert_eq!(notify("pre", "stop") + &notify("post", "demote"), "");
    // Another node has published this member ID.
    let attribute_dir = cluster.path("store/db-galera-member");
    std::fs::create_dir_all(&attribute_dir).unwrap();
    std::fs::write(attribute_dir.join("node2"), "0c-3").unwrap();
    assert_eq!(notify("post", "stop"), "'evs.evict='\n");
    std::fs::rename(attribute_dir.join("node2"), attribute_dir.join("node3")).unwrap();
    std::fs::remove_file(cluster.path("node1/data/told")).unwrap();
    let all = "'evs.join_retrans_period=PT0.1S'\n'evs.evict=0c-3'\n\
               'evs.join_retrans_period=PT2S'\n'evs.evict='\n";
    assert_eq!(notify("post", "stop"), all);
    // The list is cleared even if another member performed the eviction first.
    assert_eq!(notify("post", "stop"), format!("{all}'evs.evict='\n"));
}

/// The settings that node1's server receives after these nodes have stopped.
fn settings_after_stop(cluster: &Cluster, nodes: &str) -> String {
    let mut call = cluster.command("node1", "notify");
    call.env("OCF_RESKEY_CRM_meta_notify_operation", "stop");
    assert!(call.env("OCF_RESKEY_CRM_meta_notify_stop_uname", nodes).status().unwrap().success());
    std::fs::read_to_string(cluster.path("node1/data/told")).unwrap()
}

#[test]
fn a_minority_evicts_no_member() {
    assert_eq!(settings_after_stop(&Cluster::all_promoted(), "node2 node3"), "'evs.evict='\n");
}

#[test]
fn the_variables_of_the_provider_plugin_are_used_where_they_exist() {
    let cluster = Cluster::all_promoted();
    std::fs::write(cluster.path("node1/data/plugin"), "").unwrap();
    let expected = "evs_join_retrans_period = 0.1\nevs_evict = '0c-3'\n\
                    evs_join_retrans_period = 2\nevs_evict = ''\n";
    assert_eq!(settings_after_stop(&cluster, "node3"), expected);
}
