//! Compares nine hosts (seven voters) with three: failover, and the cost of heartbeats and log entries.

use std::time::{Duration, Instant};

use rota_lab::{Founding, Host, Lab};

use crate::common::life::{Life, SOON, number};
use crate::common::skip::skipped;

const IDLE: Duration = Duration::from_secs(10);
const ENTRIES: u64 = 100;

/// Bytes and packets that a host has sent on both links, and microseconds that its daemon has run.
fn spent(host: &Host) -> [f64; 3] {
    let sum = "| awk '{ sum += $1 } END { printf \"%.0f\", sum / UNIT }'";
    let sent = |what| {
        format!("cat /sys/class/net/ring?/statistics/tx_{what} {}", sum.replace("UNIT", "1"))
    };
    let ran = "cat /proc/$(cat /run/rotad-supervised.pid)/task/*/schedstat";
    let ran = format!("{ran} {}", sum.replace("UNIT", "1000"));
    [sent("bytes"), sent("packets"), ran].map(|line| number(host, &line) as f64)
}

/// The change in [`spent`] during `act`, and its duration in seconds.
fn cost(host: &Host, act: impl FnOnce()) -> ([f64; 3], f64) {
    let (before, from) = (spent(host), Instant::now());
    act();
    let after = spent(host);
    ([0, 1, 2].map(|at| after[at] - before[at]), from.elapsed().as_secs_f64())
}

fn measure(life: &Life<'_>) {
    let status = life.cluster.status(life.host(1)).expect("status");
    let dc = life.lab.host(status["dc"].as_str().expect("a DC")).expect("its host");
    let (idle, seconds) = cost(dc, || std::thread::sleep(IDLE));
    let idle = idle.map(|sum| sum / seconds);
    let (busy, seconds) = cost(dc, || (1..=ENTRIES).for_each(|number| life.write(dc, number)));
    let entry = [0, 1, 2].map(|at| (busy[at] - idle[at] * seconds) / ENTRIES as f64);
    println!(
        "{} hosts, the DC: idle {idle:.0?} a second, {entry:.0?} a change (bytes, packets, µs); {} kB",
        life.lab.hosts().len(),
        life.of_daemon(dc, "VmRSS"),
    );
}

#[test]
fn nine_hosts_fail_over_as_three_do() {
    if skipped() {
        return;
    }
    for hosts in [3, 9] {
        let lab = Lab::up(hosts).unwrap();
        let life = Life::begin(&lab, Founding::default());
        let status = life.cluster.status(life.host(1)).unwrap();
        let voters =
            status["nodes"].as_array().unwrap().iter().filter(|node| node["votes"] == true);
        assert_eq!(voters.count(), usize::from(hosts.min(7)));
        measure(&life);
        let last = life.host(hosts.into());
        // First the founding node fails, then one that may be a non-voter.
        for _ in 0..2 {
            let (holder, mut boots, from) = (life.holder(), lab.boots(), Instant::now());
            holder.power_off().unwrap();
            let (new, outage) = life.probe.moved(holder.name(), from, SOON).unwrap();
            println!("{hosts} hosts: {} -> {new} after {outage:?}", holder.name());
            life.whole();
            boots[usize::from(holder.number()) - 1] += 1;
            assert_eq!(lab.boots(), boots, "somebody else was fenced");
            life.run(
                last,
                &format!("constraint location front prefers {}=100 --force", last.name()),
            );
            life.whole();
        }
    }
}
