//! Changing the failure detection time of a running cluster.

use std::time::{Duration, Instant};

use rota_lab::{BootstrapOptions, Lab};

use crate::common::fixture::{ClusterFixture, WAIT_TIMEOUT};
use crate::common::skip::should_skip;

#[test]
fn pause_shorter_than_the_detection_time_is_tolerated() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(3).unwrap();
    let fixture = ClusterFixture::start(&lab, BootstrapOptions::default());
    fixture.run(fixture.host(1), "cluster config update totem token=10000");
    // A restarted daemon reads the setting from its Raft log.
    fixture.cluster.kill_daemon(fixture.host(2)).unwrap();
    std::thread::sleep(Duration::from_secs(1));
    fixture.restore_all_hosts();
    let (view, boots) =
        (fixture.cluster.membership_id(fixture.host(1)).unwrap(), lab.boot_counts());
    let service = || fixture.vip_host().sh("pgrep -f '[r]ota-lab-tool names 7778'").unwrap();
    let before = service();
    for host in lab.hosts() {
        host.pause().unwrap();
        std::thread::sleep(Duration::from_secs(5));
        host.resume().unwrap();
        fixture.restore_all_hosts();
    }
    assert_eq!(
        (fixture.cluster.membership_id(fixture.host(1)).unwrap(), lab.boot_counts()),
        (view, boots)
    );
    assert_eq!(service(), before);
    fixture.run(fixture.host(1), "cluster timing 6s");
    let output = fixture.run(fixture.host(1), "cluster timing");
    assert!(
        output.contains("for a safe margin: rota cluster timing"),
        "the pauses were measured: {output}"
    );

    for time in ["2s", "200ms"] {
        let holder = fixture.vip_host();
        fixture.run(holder, &format!("cluster timing {time}"));
        fixture.restore_all_hosts();
        let from = Instant::now();
        holder.power_off().unwrap();
        let (_, outage) =
            fixture.probe.wait_for_failover(holder.name(), from, WAIT_TIMEOUT).unwrap();
        println!("lost after {time}: the address is back after {outage:?}");
        fixture.restore_all_hosts();
    }
}
