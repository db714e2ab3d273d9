//! `link_mode`: which links carry messages, and how a cut link delays a writer.

use std::thread::sleep;
use std::time::{Duration, Instant};

use rota_lab::{Host, Lab, Link};

use crate::common::{should_skip, start_vip_cluster};
use crate::writer::{split_args, with_concurrent_writer};

/// What a host has sent on the streams that it has opened, on each of the two networks.
fn bytes_sent_per_link(host: &Host) -> [u64; 2] {
    [0, 1].map(|ring| {
        let output =
            host.sh(&format!("ss -Htin dst 10.10.{ring}.0/24 dport = :7610")).expect("ss counts");
        let sums = output.split_whitespace().filter_map(|word| word.strip_prefix("bytes_sent:"));
        sums.map(|bytes| bytes.parse::<u64>().expect("ss counts")).sum()
    })
}

#[test]
fn each_link_mode_uses_the_expected_links_and_survives_the_loss_of_either() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(3).unwrap();
    let (cluster, _probe, _) = start_vip_cluster(&lab);
    let host = lab.hosts()[2].as_ref();
    let (view, boots) = (cluster.membership_id(host).unwrap(), lab.boot_counts());
    for mode in ["active", "rr", "passive"] {
        let line = format!("cluster config update transport link_mode={mode}");
        cluster.run_rota(host, &split_args(&line)).unwrap();
        sleep(Duration::from_secs(1));
        let before = bytes_sent_per_link(host);
        with_concurrent_writer(&cluster, host, || sleep(Duration::from_secs(2)));
        let after = bytes_sent_per_link(host);
        let carried = [0, 1].map(|ring| after[ring].saturating_sub(before[ring]));
        let streams = host.sh("ss -Htn state established dport = :7610").unwrap().lines().count();
        println!("{mode}: {streams} streams carried {carried:?} bytes");
        if mode == "passive" {
            assert_eq!(streams, 2, "one to each peer");
        } else {
            let sum: u64 = carried.iter().sum();
            assert!(carried.iter().all(|one| one * 10 > sum), "{mode}: {carried:?}");
        }
        for link in [Link::Ring0, Link::Ring1] {
            let (count, slowest) = with_concurrent_writer(&cluster, host, || {
                lab.cut(host, link).unwrap();
                sleep(Duration::from_secs(2));
                lab.heal().unwrap();
                sleep(Duration::from_secs(2));
            });
            println!("{mode}, {link:?} is cut: {count} writes, the slowest {slowest:?}");
        }
        assert_eq!(cluster.membership_id(host).unwrap(), view, "{mode}: the membership changed");
    }
    assert_eq!(lab.boot_counts(), boots, "somebody was fenced");
}

/// A link that passes only small handshake packets must not be reused, or healthy nodes get fenced.
#[test]
fn round_robin_avoids_a_link_that_drops_large_packets() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(3).unwrap();
    let (cluster, _probe, _) = start_vip_cluster(&lab);
    let host = lab.hosts()[2].as_ref();
    // The longer timeout allows for slow shared machines.
    let line = "cluster config update transport link_mode=rr totem token=2000";
    cluster.run_rota(host, &split_args(line)).unwrap();
    sleep(Duration::from_secs(1));
    let (view, boots) = (cluster.membership_id(host).unwrap(), lab.boot_counts());
    for one in lab.hosts() {
        let chain =
            "add table ip hole; add chain ip hole in { type filter hook input priority 0; }";
        let rule = "add rule ip hole in ip daddr 10.10.1.0/24 meta length gt 1400 drop";
        one.sh(&format!("nft '{chain}; {rule}'")).unwrap();
    }
    let (began, mut slowest) = (Instant::now(), Duration::ZERO);
    for count in (0..).take_while(|_| began.elapsed() < Duration::from_secs(20)) {
        let line = format!("property set --force written={count}{}", "x".repeat(2_000));
        let sent_at = Instant::now();
        cluster.run_rota(host, &split_args(&line)).unwrap();
        slowest = slowest.max(sent_at.elapsed());
    }
    println!("the slowest change took {slowest:?}");
    assert_eq!(cluster.membership_id(host).unwrap(), view, "the membership changed");
    assert_eq!(lab.boot_counts(), boots, "somebody was fenced");
}
