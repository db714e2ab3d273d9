//! Changes on the survivor of a two-node cluster, before its peer is fenced.

use std::thread::scope;

use super::Cluster;

/// DRBD's fence handler makes such a change, and is not run again if it fails.
#[test]
fn slow_cibadmin_waits_until_the_lost_peer_is_fenced() {
    let Some(hosts) = Cluster::unconfigured_hosts() else { return };
    hosts.set_up_two_nodes();
    // Nothing listens there.
    let bmc = format!("ip=127.0.0.1 ipport={} username=u password=p", hosts.ports[2]);
    hosts.run_ok_on("n1", &format!("stonith create bmc fence_rota_ipmi {bmc} pcmk_host_list=n2"));
    let constraint = hosts.path("constraint.xml");
    let xml = "<rsc_location id='handler' rsc='bmc' node='n2' score='-INFINITY'/>";
    std::fs::write(&constraint, xml).unwrap();
    let create = format!("cibadmin -C -o constraints -x {}", constraint.display());
    // A change that has timed out may still be made, so it must not collide with the handler's.
    let other = hosts.path("other.xml");
    std::fs::write(&other, xml.replace("handler", "other")).unwrap();
    let create_other = format!("cibadmin -C -o constraints -x {} -t 2", other.display());
    hosts.power_cut("n2");
    hosts.wait_for_output("n1", "status", |output| output.contains("WITHOUT quorum"));

    scope(|scope| {
        let handler = scope.spawn(|| hosts.run_tool(&create, None));
        let limited = hosts.run_tool(&create_other, None);
        // These two start later than the handler, and outlast its former limit.
        let agent = scope.spawn(|| hosts.run_tool("crm_attribute -n batch-limit -v 3", Some("r")));
        let operator = hosts.run_on("n1", "property set cluster-delay=61s");
        let agent = agent.join().unwrap();
        let was_waiting = !handler.is_finished();
        hosts.run_ok_on("n1", "stonith confirm n2 --force");
        assert_eq!(handler.join().unwrap(), (0, String::new()));
        assert!(was_waiting);
        assert_eq!([limited.0, agent.0, operator.0], [124, 102, 102]);
    });
    assert!(hosts.run_ok_on("n1", "constraint --full").contains("handler"));
}
