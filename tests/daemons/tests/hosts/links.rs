//! Links whose address cannot be bound.

use std::net::UdpSocket;

use super::Cluster;

#[test]
fn init_refuses_a_link_whose_port_is_in_use() {
    let Some(hosts) = Cluster::unconfigured_hosts() else { return };
    let link = format!("127.0.0.1:{}", hosts.ports[0]);
    let _taken = UdpSocket::bind(&link).unwrap();
    let (code, output) = hosts.run_on("n1", &format!("cluster init --node n1 --link {link}"));
    assert!(code != 0 && output.contains("could not bind"), "{output}");
    assert!(!hosts.path("n1/rotad.toml").exists());
}

#[test]
fn slow_link_that_cannot_be_bound_is_down_in_status_link_list_and_cfgtool() {
    let Some(hosts) = Cluster::unconfigured_hosts() else { return };
    hosts.set_up_two_nodes();
    let [own, other] = [0; 2].map(|_| format!("127.0.0.1:{}", rota_test_programs::reserve_port()));
    hosts.run_ok_on("n1", &format!("cluster link add n1={own} n2={other}"));
    hosts.run_ok_on("n1", "cluster stop --force");
    hosts.power_cut("n1");
    let taken = UdpSocket::bind(&own).unwrap();
    hosts.run_ok_on("n1", "cluster start --wait");

    let warning = format!("n1: link 1 is down: could not bind UDP {own}");
    hosts.wait_for_output("n1", "status", |output| {
        output.contains(&warning) && output.contains("link 1 to n2 is down")
    });
    let links = hosts.run_ok_on("n1", "cluster link");
    assert_eq!(links.split_once("Link 1").unwrap().1.matches("down").count(), 2, "{links}");
    let (code, output) = hosts.run_on("n1", "compat corosync-cfgtool -s -b");
    assert!(code == 1 && output.contains("LINK ID 1") && output.contains("= n1\n"), "{output}");

    drop(taken);
    hosts.run_ok_on("n1", "cluster link remove 1");
    hosts.wait_for_output("n1", "status", |output| {
        output.contains("has quorum") && !output.contains("link 1")
    });
}
