//! `journalctl -p warning` alone names the node, the resource and the cause of an incident.

use std::time::Duration;

use rota_lab::{Host, Init, Lab, NAME_PORT, VIP, wait_until};

use crate::common::skip::should_skip;
use crate::debian_package::{build_package, install_cluster};

fn warnings(host: &Host) -> String {
    host.sh("journalctl --no-pager -u rotad -p warning").unwrap()
}

/// Waits until one of the hosts has logged a line with all these parts.
#[track_caller]
fn assert_logged(hosts: &[&Host], parts: &[&str]) {
    let all = || hosts.iter().map(|host| warnings(host)).collect::<String>();
    let is_logged = || Ok(all().lines().any(|line| parts.iter().all(|part| line.contains(part))));
    let logged = wait_until("the warning", Duration::from_secs(60), is_logged);
    assert!(logged.is_ok(), "no line has {parts:?}:\n{}", all());
}

#[test]
fn a_start_timeout_a_failed_fencing_and_a_lost_quorum_are_warnings() {
    if should_skip() {
        return;
    }
    let lab = Lab::start_with_init(3, Init::Systemd).unwrap();
    install_cluster(&lab, &build_package(lab.dir()));
    let probe = lab.probe(format!("{VIP}:{NAME_PORT}").parse().unwrap()).unwrap();
    let lost = lab.host(&probe.wait_until_stable(Duration::from_secs(20)).unwrap()).unwrap();
    let others: Vec<&Host> = lab
        .hosts()
        .iter()
        .map(AsRef::as_ref)
        .filter(|host: &&Host| host.name() != lost.name())
        .collect();
    let (last, second) = (others[0], others[1]);

    let create = "rota resource create slow ocf:heartbeat:Delay startdelay=30 stopdelay=0 mondelay=0 \
                  op start timeout=2s";
    last.sh(create).unwrap();
    assert_logged(&[last], &[last.name(), "start of slow failed", "timed out after 2"]);
    last.sh("rota wait && rota resource delete slow --wait").unwrap();

    lab.bmc_off(lost);
    lost.power_off().unwrap();
    let name = lost.name();
    assert_logged(&[last], &[&format!("{name} is lost"), "no heartbeat"]);
    let (failed, device) =
        (format!("fencing of {name} failed"), format!("fence-{name} by {}", last.name()));
    assert_logged(&others, &[&failed, &device, "unreachable", "resources=\"vip\""]);

    second.power_off().unwrap();
    assert_logged(&[last], &[&format!("{} is lost", second.name()), "no heartbeat"]);
    assert_logged(&[last], &["quorum lost", "not part of a majority", "resources=\"vip\""]);
    println!("{}", warnings(last));
}
