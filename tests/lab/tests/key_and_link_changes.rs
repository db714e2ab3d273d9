//! Key and link changes in a running cluster must cause no outage.

use std::time::{Duration, Instant};

use rota_lab::{Cluster, Host, Lab, Link, wait_until};

use crate::common::{should_skip, start_vip_cluster};
use crate::writer::{split_args, with_concurrent_writer};

/// The outage limit when no service is affected.
const OUTAGE_MAX: Duration = Duration::from_millis(300);

fn is_rotating_keys(cluster: &Cluster<'_>, host: &Host) -> bool {
    let status = cluster.status(host).expect("its daemon answers");
    status["keys"]["is_changing"].as_bool().expect("it says so")
}

#[test]
fn keys_are_changed_under_a_writer_with_a_cut_link_and_with_a_killed_daemon() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(3).unwrap();
    let (cluster, probe, holder) = start_vip_cluster(&lab);
    let [first, second, third] = [0, 1, 2].map(|place| lab.hosts()[place].as_ref());
    let (view, boots, from) =
        (cluster.membership_id(first).unwrap(), lab.boot_counts(), Instant::now());
    let rotate = |host| cluster.run_rota(host, &split_args("cluster keys rotate")).unwrap();
    let (count, slowest) = with_concurrent_writer(&cluster, third, || {
        // Request it on every node, to cover the leader and the followers.
        for host in [first, second, third] {
            let output = rotate(host);
            assert!(output.contains("are no longer valid"), "{output}");
        }
        lab.cut(second, Link::Ring0).unwrap();
        let output = rotate(second);
        assert!(output.contains("are no longer valid"), "{output}");
        lab.heal().unwrap();
        std::thread::sleep(Duration::from_secs(5));
    });
    println!("{count} writes, the slowest {slowest:?}");
    assert_eq!(cluster.membership_id(first).unwrap(), view, "the membership changed");
    let outage = probe.outage_since(from);
    assert!(outage < OUTAGE_MAX, "{outage:?}");

    std::thread::scope(|scope| {
        scope.spawn(|| rotate(first));
        cluster.kill_daemon(second).unwrap();
    });
    wait_until("all have the new keys", Duration::from_secs(30), || {
        Ok(!is_rotating_keys(&cluster, first))
    })
    .unwrap();
    cluster.wait_online(first, 3).unwrap();
    assert_eq!(lab.boot_counts(), boots, "somebody was fenced");
    probe.ensure_sole_responder(&holder, from).unwrap();
}

/// The lab's cables are ring0 and ring1; a third network lies on ring1 as well.
fn add_addresses(lab: &Lab) {
    for host in lab.hosts() {
        let added = host.sh(&format!("ip addr add 10.10.2.{}/24 dev ring1", 10 + host.number()));
        added.expect("the host takes another address");
    }
}

fn third_link_args(lab: &Lab) -> String {
    let at = |host: &Host| format!(" {}=10.10.2.{}", host.name(), 10 + host.number());
    lab.hosts().iter().map(|host| at(host)).collect()
}

#[test]
fn links_are_added_removed_and_readdressed_without_outage() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(3).unwrap();
    let (cluster, probe, holder) = start_vip_cluster(&lab);
    let [first, second, third] = [0, 1, 2].map(|place| lab.hosts()[place].as_ref());
    let (view, boots, from) =
        (cluster.membership_id(first).unwrap(), lab.boot_counts(), Instant::now());
    let rota = |host: &Host, line: &str| cluster.run_rota(host, &split_args(line));

    let add = format!("cluster link add{}", third_link_args(&lab));
    let why = rota(second, &add).unwrap_err().to_string();
    assert!(why.contains("has no address 10.10.2.1"), "{why}");
    add_addresses(&lab);
    println!("{}", rota(second, &add).unwrap());
    wait_until("all hear each other on the new link", Duration::from_secs(5), || {
        let table = rota(third, "cluster link")?;
        Ok(table.contains("Link 2") && !table.contains("down") && !table.contains('?'))
    })
    .unwrap();

    lab.cut(first, Link::Ring1).unwrap();
    std::thread::sleep(Duration::from_secs(1));
    let why = rota(third, "cluster link remove 0").unwrap_err().to_string();
    assert!(why.contains("on link 0 only"), "{why}");
    println!("{}", rota(third, "cluster link").unwrap());
    lab.heal().unwrap();
    std::thread::sleep(Duration::from_secs(2));

    rota(third, "cluster link remove 1").unwrap();
    second.sh("ip addr add 10.10.2.99/24 dev ring1").unwrap();
    rota(first, &format!("cluster link update 2 {}=10.10.2.99", second.name())).unwrap();
    wait_until("the new address is used", Duration::from_secs(5), || {
        let table = rota(first, "cluster link")?;
        Ok(!table.contains("Link 1") && !table.contains("down") && !table.contains('?'))
    })
    .unwrap();
    // Swap the networks of the two links.
    let ring1: String = (1..=3).map(|n| format!(" node{n}=10.10.1.{}", 10 + n)).collect();
    rota(first, &format!("cluster link update 0{ring1}")).unwrap();
    rota(second, "cluster link remove 2").unwrap();
    let ring0 = ring1.replace("10.10.1.", "10.10.0.");
    rota(third, &format!("cluster link add{ring0}")).unwrap();
    wait_until("the links have changed places", Duration::from_secs(5), || {
        let table = rota(first, "cluster link")?;
        Ok(table.contains("Link 1") && !table.contains("down") && !table.contains('?'))
    })
    .unwrap();
    lab.cut(first, Link::Ring1).unwrap();
    rota(first, "cluster keys rotate").unwrap();
    lab.heal().unwrap();
    std::thread::sleep(Duration::from_secs(2));
    assert_eq!(cluster.membership_id(first).unwrap(), view, "the membership changed");

    // The new addresses outlive the daemon.
    cluster.reload_daemon(second).unwrap();
    std::thread::sleep(Duration::from_secs(2));
    cluster.wait_online(second, 3).unwrap();
    println!("{}", rota(second, "cluster link").unwrap());
    assert!(!rota(second, "cluster link").unwrap().contains("down"));

    assert_eq!(lab.boot_counts(), boots, "somebody was fenced");
    let outage = probe.outage_since(from);
    assert!(outage < OUTAGE_MAX, "{outage:?}");
    probe.ensure_sole_responder(&holder, from).unwrap();
    println!("the longest gap is {outage:?}");
}
