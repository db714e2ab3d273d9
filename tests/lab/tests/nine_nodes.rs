//! Compares nine hosts (seven voters) with three: failover, and the cost of heartbeats and log entries.

use std::time::{Duration, Instant};

use rota_lab::{BootstrapOptions, Host, Lab};

use crate::common::fixture::{ClusterFixture, WAIT_TIMEOUT, read_number};
use crate::common::skip::should_skip;

const IDLE_DURATION: Duration = Duration::from_secs(10);
const ENTRIES: u64 = 100;

/// Bytes and packets that a host has sent on both links, and microseconds that its daemon has run.
fn usage_counters(host: &Host) -> [f64; 3] {
    let sum = "| awk '{ sum += $1 } END { printf \"%.0f\", sum / UNIT }'";
    let sent = |description| {
        format!("cat /sys/class/net/ring?/statistics/tx_{description} {}", sum.replace("UNIT", "1"))
    };
    let ran = "cat /proc/$(cat /run/rotad-supervised.pid)/task/*/schedstat";
    let ran = format!("{ran} {}", sum.replace("UNIT", "1000"));
    [sent("bytes"), sent("packets"), ran].map(|line| read_number(host, &line) as f64)
}

/// The change in [`usage_counters`] during `act`, and its duration in seconds.
fn usage_during(host: &Host, act: impl FnOnce()) -> ([f64; 3], f64) {
    let (before, from) = (usage_counters(host), Instant::now());
    act();
    let after = usage_counters(host);
    ([0, 1, 2].map(|at| after[at] - before[at]), from.elapsed().as_secs_f64())
}

fn print_dc_overhead(fixture: &ClusterFixture<'_>) {
    let status = fixture.cluster.status(fixture.host(1)).expect("status");
    let dc = fixture.lab.host(status["dc"].as_str().expect("a DC")).expect("its host");
    let (idle, seconds) = usage_during(dc, || std::thread::sleep(IDLE_DURATION));
    let idle = idle.map(|sum| sum / seconds);
    let (busy, seconds) =
        usage_during(dc, || (1..=ENTRIES).for_each(|number| fixture.write_marker(dc, number)));
    let entry = [0, 1, 2].map(|at| (busy[at] - idle[at] * seconds) / ENTRIES as f64);
    println!(
        "{} hosts, the DC: idle {idle:.0?} a second, {entry:.0?} a change (bytes, packets, µs); {} kB",
        fixture.lab.hosts().len(),
        fixture.daemon_status_value(dc, "VmRSS"),
    );
}

#[test]
fn nine_hosts_fail_over_as_three_do() {
    if should_skip() {
        return;
    }
    for hosts in [3, 9] {
        let lab = Lab::start(hosts).unwrap();
        let fixture = ClusterFixture::start(&lab, BootstrapOptions::default());
        let has_all_votes = || {
            let status = fixture.cluster.status(fixture.host(1))?;
            let voters =
                status["nodes"].as_array().unwrap().iter().filter(|node| node["votes"] == true);
            Ok(voters.count() == usize::from(hosts.min(7)))
        };
        rota_lab::wait_until("all votes are given", WAIT_TIMEOUT, has_all_votes).unwrap();
        print_dc_overhead(&fixture);
        let last = fixture.host(hosts.into());
        // First the founding node fails, then one that may be a non-voter.
        for _ in 0..2 {
            let (holder, mut boots, from) = (fixture.vip_host(), lab.boot_counts(), Instant::now());
            holder.power_off().unwrap();
            let (new, outage) =
                fixture.probe.wait_for_failover(holder.name(), from, WAIT_TIMEOUT).unwrap();
            println!("{hosts} hosts: {} -> {new} after {outage:?}", holder.name());
            fixture.restore_all_hosts();
            boots[usize::from(holder.number()) - 1] += 1;
            assert_eq!(lab.boot_counts(), boots, "somebody else was fenced");
            fixture.run(
                last,
                &format!("constraint location front prefers {}=100 --force", last.name()),
            );
            fixture.restore_all_hosts();
        }
    }
}
