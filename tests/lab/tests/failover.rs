//! Failover of the virtual IP when its host is lost.

use std::time::{Duration, Instant};

use rota_lab::{AvailabilityProbe, Cluster, Lab, NAME_PORT, VIP, wait_until};

use crate::common::{should_skip, start_vip_cluster};

const AGENTS: &str = "/usr/lib/ocf/resource.d";
const WAIT_TIMEOUT: Duration = Duration::from_secs(60);
/// Generous: these tests prove that it happens, the lab's measurements say how fast.
const OUTAGE_MAX: Duration = Duration::from_secs(25);

#[test]
fn the_virtual_ip_fails_over_after_a_power_cut() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(3).unwrap();
    let (cluster, probe, holder) = start_vip_cluster(&lab);
    let new = assert_failover(&probe, &holder, || lab.host(&holder).unwrap().power_off().unwrap());
    wait_for_rejoin(&lab, &cluster, &holder);
    probe.ensure_sole_responder(&new, Instant::now() - Duration::from_millis(300)).unwrap();
}

/// The hung host's kernel still answers for the address, which must not count as a duplicate.
#[test]
fn requires_quorum_takes_the_address_from_a_hung_host() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(3).unwrap();
    let cluster = Cluster::bootstrap(&lab).unwrap();
    cluster.configure().unwrap();
    let [via, hung, _] = ["node1", "node2", "node3"].map(|name| {
        let (host, agent) = (lab.host(name).unwrap(), cluster.program_path("rota-agent"));
        host.sh(&format!(
            "mkdir -p /run/agents/rota && ln -s {agent} /run/agents/rota/vip && \
             mount -t overlay -o lowerdir=/run/agents:{AGENTS} agents {AGENTS}"
        ))
        .unwrap();
        host
    });
    let run = |line: &str| cluster.run(via, line).unwrap();
    run("resource create public ocf:rota:vip ip=10.10.0.150 meta requires=quorum --disabled");
    run("constraint location public prefers node2=200 node1=100");
    assert!(run("resource enable public --wait").contains("runs on node2"));
    lab.bmc_off(hung);
    hung.sh("kill -STOP $(cat /run/rotad-supervised.pid)").unwrap();
    wait_until("node1 has the address", WAIT_TIMEOUT, || {
        Ok(via.sh("ip -brief address")?.contains("10.10.0.150/"))
    })
    .unwrap();
    assert!(hung.sh("ip -brief address").unwrap().contains("10.10.0.150/"));
}

#[test]
fn survivor_of_two_nodes_takes_over_the_address() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(2).unwrap();
    let (cluster, probe, first) = start_vip_cluster(&lab);
    let second = assert_failover(&probe, &first, || lab.host(&first).unwrap().power_off().unwrap());
    wait_for_rejoin(&lab, &cluster, &first);

    // The isolated node may have the first turn in the fence race, which its peer has to wait out.
    let from = Instant::now();
    lab.isolate(lab.host(&second).unwrap()).unwrap();
    let (third, _) = probe.wait_for_failover(&second, from, WAIT_TIMEOUT).unwrap();
    assert_eq!(third, first);
    lab.heal().unwrap();
    wait_for_rejoin(&lab, &cluster, &second);
}

#[test]
fn an_isolated_host_is_fenced_before_the_address_moves() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(3).unwrap();
    let (cluster, probe, holder) = start_vip_cluster(&lab);
    let host = lab.host(&holder).unwrap();
    let boots = host.boot_count();
    assert_failover(&probe, &holder, || lab.isolate(host).unwrap());
    lab.heal().unwrap();
    wait_for_rejoin(&lab, &cluster, &holder);
    assert_eq!(host.boot_count(), boots + 1, "it was not switched off and on again");
}

#[test]
fn recovery_waits_for_manual_confirmation_if_fencing_fails() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(3).unwrap();
    let (cluster, probe, holder) = start_vip_cluster(&lab);
    let host = lab.host(&holder).unwrap();
    lab.bmc_off(host);
    let from = Instant::now();
    host.power_off().unwrap();
    let via = cluster.first_powered_host().unwrap();
    wait_until("the survivors know that it is unclean", WAIT_TIMEOUT, || {
        Ok(cluster.state_of(&holder, via)?.is_some_and(|state| state == "unclean"))
    })
    .unwrap();
    // Long enough for a recovery many times over.
    wait_until("time passes", WAIT_TIMEOUT, || Ok(from.elapsed() > Duration::from_secs(8)))
        .unwrap();
    assert_eq!(probe.last_responder(), Some(holder.clone()), "recovered without proof");
    let text = cluster.run_rota(via, &["status".to_owned()]).unwrap();
    assert!(text.contains(&holder) && text.contains("confirm"), "no advice in:\n{text}");
    let confirmed = Instant::now();
    cluster.run_rota(via, &["stonith", "confirm", &holder, "--force"].map(str::to_owned)).unwrap();
    let (new, _) = probe.wait_for_failover(&holder, from, WAIT_TIMEOUT).unwrap();
    println!("{holder} -> {new}, {:?} after the confirmation", confirmed.elapsed());
    assert!(confirmed.elapsed() < OUTAGE_MAX);
}

/// Runs `fault`, checks the outage, and returns the virtual IP's new host.
fn assert_failover(probe: &AvailabilityProbe, holder: &str, fault: impl FnOnce()) -> String {
    let from = Instant::now();
    fault();
    let (new, outage) =
        probe.wait_for_failover(holder, from, WAIT_TIMEOUT).expect("another host answers");
    println!("{holder} -> {new} after {outage:?}");
    assert!(outage < OUTAGE_MAX, "{outage:?}");
    new
}

/// The fenced host boots and joins again, and nothing moves back.
fn wait_for_rejoin(lab: &Lab, cluster: &Cluster<'_>, name: &str) {
    let host = lab.host(name).expect("host");
    wait_until("the fenced host is switched on again", WAIT_TIMEOUT, || Ok(host.is_on()))
        .expect("on");
    let via = cluster.first_powered_host().expect("a host");
    cluster.wait_online(via, lab.hosts().len()).expect("all online");
    cluster.settle(via).expect("idle");
    let address = format!("{VIP}:{NAME_PORT}").parse().expect("address");
    lab.probe(address)
        .expect("probe")
        .wait_until_stable(WAIT_TIMEOUT)
        .expect("the address answers");
}
