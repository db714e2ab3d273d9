//! `docs/first-cluster.md`, command by command, with the Debian package on hosts with systemd.

use std::time::{Duration, Instant};

use rota_lab::{BMC_PASSWORD, Init, Lab, NAME_PORT, VIP, wait_until};

use crate::common::skip::should_skip;
use crate::debian_package::{build_package, is_healthy};

const TUTORIAL: &str = include_str!("../../../docs/first-cluster.md");

const REBOOT_TIMEOUT: Duration = Duration::from_secs(90);

/// The host and the command of each line with a prompt.
fn commands(text: &str) -> Vec<(&str, &str)> {
    let lines = text.lines().filter_map(|line| line.split_once("# "));
    lines.filter(|(host, _)| host.starts_with("node")).collect()
}

#[test]
fn the_commands_of_the_tutorial_build_a_cluster_that_fails_over() {
    if should_skip() {
        return;
    }
    let lab = Lab::start_with_init(3, Init::Systemd).unwrap();
    let package = build_package(lab.dir());
    for host in lab.hosts() {
        host.sh(&format!("systemctl is-system-running --wait; dpkg -i {package}")).unwrap();
    }
    let (setup, failover) = TUTORIAL.split_once("## 7. Test a failover").unwrap();
    let mut token = String::new();
    for (host, command) in commands(setup) {
        let (host, boots) = (lab.host(host).unwrap(), lab.boot_counts());
        let mut line = format!("echo {BMC_PASSWORD} | {}", command.replace("TOKEN", &token));
        if command.contains("config diff") {
            // The file differs from the cluster.
            line += "; [ $? = 2 ]";
        }
        if command == "rota health" {
            // The fenced node has only just rejoined. After a timeout, the next call shows why.
            let is_ok = || Ok(host.sh(command).is_ok());
            wait_until("the cluster is healthy", REBOOT_TIMEOUT, is_ok).ok();
        }
        let output = host.sh(&line).expect(command);
        if let Some(printed) = output.split_whitespace().find(|word| word.starts_with("rota1-")) {
            printed.clone_into(&mut token);
        }
        if command.contains("stonith fence") {
            let is_back = || {
                Ok(lab.boot_counts() != boots
                    && host.sh("rota status")?.contains("3 of 3 nodes online"))
            };
            wait_until("the fenced node has rejoined", REBOOT_TIMEOUT, is_back).unwrap();
        }
    }

    let applied = lab.host("node1").unwrap().sh("rota resource config vip").unwrap();
    assert!(applied.contains("failure-timeout=60s"), "the file was applied: {applied}");

    let probe = lab.probe(format!("{VIP}:{NAME_PORT}").parse().unwrap()).unwrap();
    let (holder, from) =
        (probe.wait_until_stable(Duration::from_secs(20)).unwrap(), Instant::now());
    lab.host(&holder).unwrap().power_off().unwrap();
    let (successor, _) = probe.wait_for_failover(&holder, from, Duration::from_secs(30)).unwrap();
    let all_are_back = || Ok(lab.hosts().iter().all(|host| is_healthy(host)));
    wait_until("the fenced node has rejoined", REBOOT_TIMEOUT, all_are_back).unwrap();
    let (host, command) = commands(failover)[0];
    let status = lab.host(host).unwrap().sh(command).unwrap();
    let vip = status.lines().find(|line| line.trim_start().starts_with("vip ")).unwrap();
    assert!(vip.ends_with(&format!("Started {successor}")), "the virtual IP stays: {status}");
}
