//! Recovery from the last disk of two or three. The removed nodes must stay out.

use std::time::{Duration, Instant};

use rota_lab::{BootstrapOptions, Lab, wait_until};

use crate::common::fixture::{ClusterFixture, WAIT_TIMEOUT};
use crate::common::skip::should_skip;

/// Longer than the removed majority would wait before fencing the recovered node.
const OBSERVATION_PERIOD: Duration = Duration::from_secs(30);

#[test]
fn recovery_from_one_of_three_disks_keeps_the_others_out() {
    check_single_disk_recovery(3);
}

#[test]
fn recovery_from_one_of_two_disks_keeps_the_other_out() {
    check_single_disk_recovery(2);
}

fn check_single_disk_recovery(hosts: u8) {
    if should_skip() {
        return;
    }
    let lab = Lab::start(hosts).expect("a lab");
    let fixture = ClusterFixture::start(&lab, BootstrapOptions::default());
    let (survivor, removed) = lab.hosts().split_last().expect("hosts");
    (1..=20).for_each(|number| fixture.write_marker(survivor, number));
    fixture.power_off_all();

    survivor.power_on().expect("power");
    wait_until("its daemon answers", WAIT_TIMEOUT, || Ok(fixture.cluster.status(survivor).is_ok()))
        .expect("up");
    let from = Instant::now();
    fixture.run(survivor, "cluster stop --force");
    fixture.cluster.run(survivor, "cluster recover").expect_err("nobody has said yes");
    fixture.run(survivor, "cluster recover --yes");
    fixture.cluster.start_daemon(survivor).expect("its daemon");
    assert_eq!(fixture.vip_host().name(), survivor.name());
    println!("one of {hosts}: the address answers {:?} after the first command", from.elapsed());
    assert!(fixture.has_marker(survivor, 20), "the last change is lost");

    let (boots, from) = (survivor.boot_count(), Instant::now());
    removed.iter().for_each(|host| host.power_on().expect("power"));
    std::thread::sleep(OBSERVATION_PERIOD);
    for removed_host in removed {
        let output = removed_host.sh("cat /var/lib/rota/gone-on-without-us");
        assert!(output.is_ok(), "{} was not told", removed_host.name());
        assert_eq!(fixture.cluster.status(removed_host).expect("its status")["quorum"], false);
    }
    fixture.probe.ensure_sole_responder(survivor.name(), from).expect("one holder");
    fixture.assert_vip_exclusive();
    assert_eq!(survivor.boot_count(), boots, "it was fenced");
    fixture.write_marker(survivor, 21);
}
