//! `cluster cib-push` refuses a file only if it would overwrite another client's change.

use super::Cluster;

fn cluster_with_resource() -> Option<Cluster> {
    let cluster = Cluster::with_tools()?;
    cluster.run_ok("resource create web ocf:pacemaker:Dummy --disabled --force");
    Some(cluster)
}

#[test]
fn scope_may_precede_the_file() {
    let Some(cluster) = cluster_with_resource() else { return };
    cluster.run_ok("cluster cib scope=resources part.xml");
    cluster.run_ok("cluster cib-push scope=resources part.xml");
    cluster.run_ok("cluster cib f.xml");
    cluster.run_ok("-f f.xml resource meta web priority=1");
    cluster.run_ok("cluster cib-push scope=configuration f.xml");
    assert!(cluster.run_ok("resource config").contains("priority=1"));
}

#[test]
fn one_export_can_be_pushed_repeatedly() {
    let Some(cluster) = cluster_with_resource() else { return };
    cluster.run_ok("cluster cib f.xml");
    std::fs::copy(cluster.path("f.xml"), cluster.path("other.xml")).unwrap();
    for (priority, scope) in [(1, "--config"), (2, ""), (3, "scope=resources")] {
        cluster.run_ok(&format!("-f f.xml resource meta web priority={priority}"));
        cluster.run_ok(&format!("cluster cib-push f.xml {scope}"));
        assert!(cluster.run_ok("resource config").contains(&format!("priority={priority}")));
    }
    // Another copy of that export is another client's file.
    cluster.run_ok("-f other.xml property set batch-limit=4");
    cluster
        .assert_fails("cluster cib-push other.xml", "web-meta_attributes-priority would be lost");
    cluster.run_ok("resource meta web priority=9");
    cluster.assert_fails("cluster cib-push f.xml", "web-meta_attributes-priority would be lost");
}

#[test]
fn changes_that_a_push_keeps_do_not_make_it_stale() {
    let Some(cluster) = cluster_with_resource() else { return };
    cluster.run_ok("cluster cib f.xml");
    cluster.run_ok("-f f.xml resource meta web priority=1");
    // A change that was reverted, and two that agents made.
    cluster.run_ok("node standby n1");
    cluster.run_ok("node unstandby n1");
    cluster.assert_as_agent("crm_attribute -N n1 -l forever -n lag -v 7", 0, "");
    cluster.assert_as_agent("crm_master -l forever -v 1001", 0, "");
    cluster.run_ok("cluster cib-push f.xml --config");
    let attributes = cluster.run_ok("node attribute");
    assert!(attributes.contains("lag=7") && attributes.contains("master-st=1001"), "{attributes}");

    cluster.run_ok("node standby n1");
    cluster.run_ok("-f f.xml resource meta web priority=2");
    cluster.assert_fails("cluster cib-push f.xml --config", "standby would be lost");
    cluster.run_ok("cluster cib-push f.xml scope=resources");
    assert!(cluster.run_ok("resource config").contains("priority=2"));
    assert!(cluster.run_ok("node attribute").contains("standby=on"));
}

#[test]
fn deletions_and_reorderings_are_changes() {
    let Some(cluster) = cluster_with_resource() else { return };
    cluster.run_ok("resource create db ocf:pacemaker:Dummy --disabled --force");
    cluster.run_ok("resource group add both web db");
    for change in ["resource group add both db --before web", "resource delete db --no-stop"] {
        cluster.run_ok("cluster cib f.xml");
        cluster.run_ok(change);
        cluster.assert_fails("cluster cib-push f.xml", "changes to both would be lost");
    }
}

#[test]
fn file_of_another_cluster_is_stale() {
    let Some(cluster) = cluster_with_resource() else { return };
    let text =
        cluster.run_ok("cluster cib").replace("cib-last-written=\"", "cib-last-written=\"not ");
    std::fs::write(cluster.path("f.xml"), text).unwrap();
    cluster.run_ok("-f f.xml resource meta web priority=1");
    cluster.assert_as_agent("crm_master -l forever -v 1", 0, "");
    cluster.assert_fails("cluster cib-push f.xml", "newer changes would be lost");
}
