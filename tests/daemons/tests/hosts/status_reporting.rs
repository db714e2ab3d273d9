//! What commands and the daemon log report about departed nodes, witnesses and failed actions.

use super::{Cluster, Path, skip};

fn has_agent(name: &str) -> bool {
    let exists = Path::new("/usr/lib/ocf/resource.d/heartbeat").join(name).exists();
    if !exists {
        skip::missing("resource-agents is not installed");
    }
    exists
}

/// Creates the resource `r`, which can run only on n3.
fn create_dummy(hosts: &Cluster) {
    hosts.run_ok_on("n1", "property set stonith-enabled=false --force");
    let state = hosts.path("r.state");
    hosts.run_ok_on(
        "n1",
        &format!(
            "resource create r ocf:heartbeat:Dummy state={} --disabled --wait",
            state.display()
        ),
    );
    hosts.run_ok_on("n1", "constraint location r avoids n1 n2");
    assert!(hosts.run_ok_on("n1", "status query resource r is-state stopped").contains("True"));
    hosts.run_ok_on("n1", "resource enable r --wait");
}

#[test]
fn slow_resource_left_running_by_a_departed_node_is_not_reported_as_stopped() {
    let Some(hosts) = Cluster::unconfigured_hosts().filter(|_| has_agent("Dummy")) else { return };
    hosts.set_up_three_nodes();
    create_dummy(&hosts);
    hosts.run_ok_on("n1", "resource unmanage r");
    hosts.run_ok_on("n3", "cluster stop --force");
    hosts.wait_for_output("n1", "status nodes", |nodes| nodes.contains("Offline: n3"));
    assert_eq!(hosts.run_on("n1", "status query resource r is-state stopped").0, 2);
}

#[test]
fn slow_an_ocf_1_0_agent_is_reloaded_unless_a_unique_parameter_changes() {
    let Some(hosts) = Cluster::unconfigured_hosts().filter(|_| has_agent("Dummy")) else { return };
    hosts.set_up_three_nodes();
    create_dummy(&hosts);
    let log = || std::fs::read_to_string(hosts.path("n3/rotad.log")).unwrap();
    hosts.run_ok_on("n3", "resource update r fake=new --wait");
    assert!(log().contains("r reload") && !log().contains("r_stop_0"), "{}", log());

    hosts.run_on("n3", "resource update r state=/nonexistent/r --wait");
    assert!(!log().contains("r_stop_0"), "the agent rejects the value: {}", log());
    hosts.run_on("n3", "resource update r state=/nonexistent/r --force --wait=20");
    assert!(log().contains("r_stop_0"), "{}", log());
    assert!(log().contains("start of r failed: exit code 1"), "{}", log());
}

#[test]
fn slow_a_witness_needs_no_fence_device() {
    let Some(hosts) = Cluster::unconfigured_hosts() else { return };
    let [a, b, c] = hosts.ports[..] else { panic!("three ports") };
    hosts.run_ok_on("n1", &format!("cluster setup shop n1 addr=127.0.0.1:{a} n2 addr=127.0.0.1:{b} --node n1 --start --wait=60"));
    hosts.run_ok_on("n1", &format!("cluster node add n3 addr=127.0.0.1:{c} --witness --wait=60"));
    let port = rota_test_programs::reserve_port();
    let created = hosts.run_ok_on("n1", &format!("stonith create f fence_rota_ipmi ip=127.0.0.1 ipport={port} username=u password=p pcmk_host_list=n1"));
    assert!(created.contains("n2") && !created.contains("n3"), "{created}");
    let (_, json) = hosts.run_on("n1", "stonith check --output-format json");
    assert!(json.contains(r#""target": "n2""#) && !json.contains(r#""target": "n3""#), "{json}");
}
