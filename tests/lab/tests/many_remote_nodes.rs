//! A hundred `rota-remoted` processes lose their gateway.

use std::time::{Duration, Instant};

use rota_lab::{BootstrapOptions, Cluster, Lab, wait_until};

use crate::common::remote_site::RemoteSite;
use crate::common::should_skip;

const NODES: usize = 100;

const WAIT_TIMEOUT: Duration = Duration::from_secs(300);

#[test]
fn all_remote_nodes_reconnect_without_restarting_their_resources() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(4).unwrap();
    let cluster = Cluster::bootstrap_with(
        &lab,
        BootstrapOptions { remotes: 1, ..BootstrapOptions::default() },
    )
    .unwrap();
    let (via, rack, daemon) = (
        lab.host("node1").unwrap(),
        lab.host("node4").unwrap(),
        cluster.program_path("rota-remoted"),
    );
    let run = |line: &str| cluster.run(via, line).unwrap();
    run("property set stonith-enabled=false");
    for n in 0..NODES {
        let join = run(&format!("cluster node add-remote r{n} port={}", 20_000 + n));
        let daemon = format!("{daemon} --config /var/r{n}");
        rack.sh(&format!(
            "mkdir /var/r{n} /run/r{n}; printf \"run_dir = '/run/r{n}'\\nagent_env.HA_RSCTMP = '/run/r{n}'\\n\" >/var/r{n}/rota-remoted.toml\n\
             {}\nsetsid {daemon} </dev/null >/var/r{n}/log 2>&1 &",
            join.replacen("rota-remoted", &daemon, 1)
        ))
        .unwrap();
    }
    run("constraint location regexp%^r[0-9] prefers node3");
    run("resource create nova ocf:heartbeat:Dummy op monitor interval=60s clone");
    let connected_to = |is_meant: fn(&str) -> bool| {
        let status = cluster.status(via).unwrap_or_default();
        let gateways = status["remotes"]
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(|it| it["gateway"].as_str());
        gateways.filter(|it| is_meant(it)).count() == NODES
    };
    wait_until("all use node3", WAIT_TIMEOUT, || Ok(connected_to(|it| it == "node3"))).unwrap();
    run("wait --timeout 300");
    // A restart would recreate the state file, and change its timestamp.
    let started = || rack.sh("stat -c '%n %i %y' /run/r*/Dummy-nova.state").unwrap();
    let before = started();
    assert_eq!(before.lines().count(), NODES);

    let sum = |file: &str, program: &str| -> f64 {
        let line = format!(
            "for p in $(pgrep -x rota-remoted); do cat /proc/$p/{file}; done | awk '{program} END {{ print s }}'"
        );
        rack.sh(&line).unwrap().trim().parse().unwrap()
    };
    let cpu_ms = || sum("schedstat", "{ s += $1 / 1e6 }");
    let idle = cpu_ms();
    std::thread::sleep(Duration::from_secs(10));
    let each = NODES as f64;
    println!(
        "per daemon: {:.2} % of a core, {:.1} MB resident, {:.1} MB proportional",
        (cpu_ms() - idle) / 100.0 / each,
        sum("smaps_rollup", "/^Rss:/ { s += $2 / 1024 }") / each,
        sum("smaps_rollup", "/^Pss:/ { s += $2 / 1024 }") / each,
    );

    let from = Instant::now();
    lab.host("node3").unwrap().power_off().unwrap();
    wait_until("all have reconnected", WAIT_TIMEOUT, || Ok(connected_to(|it| it != "node3")))
        .unwrap();
    println!("all reconnected after {:.1} s", from.elapsed().as_secs_f64());
    run("wait --timeout 300");
    assert_eq!(started(), before);
}

#[test]
fn a_remote_node_with_large_parameters_reconnects() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(2).unwrap();
    let site = RemoteSite::new(&lab);
    site.run("node standby node1");
    let value = "x".repeat(100_000);
    for n in 0..12 {
        site.run(&format!("resource create d{n} ocf:heartbeat:Dummy fake={value} --wait=120"));
    }
    let status = || site.cluster.status(site.member).unwrap()["remotes"][0].clone();
    let (before, boots) = (status(), lab.boot_counts());
    lab.hosts()[1].sh("kill -HUP $(pgrep -f 'rota-remoted.* [r]un$')").unwrap();
    site.wait_for("the new daemon connects", || status()["life"] != before["life"]);
    assert_eq!((status()["state"].as_str(), lab.boot_counts()), (Some("online"), boots));
}
