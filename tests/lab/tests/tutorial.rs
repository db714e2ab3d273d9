//! `docs/first-cluster.md`, command by command, with the Debian package on hosts with systemd.

use std::time::{Duration, Instant};

use rota_lab::{BMC_PASSWORD, Init, Lab, NAME_PORT, VIP, wait_until};

use crate::common::skip::skipped;
use crate::installed::{is_whole, package};

const TUTORIAL: &str = include_str!("../../../docs/first-cluster.md");

const REBOOT: Duration = Duration::from_secs(90);

/// The host and the command of each line with a prompt.
fn commands(text: &str) -> Vec<(&str, &str)> {
    let lines = text.lines().filter_map(|line| line.split_once("# "));
    lines.filter(|(host, _)| host.starts_with("node")).collect()
}

#[test]
fn the_commands_of_the_tutorial_build_a_cluster_that_fails_over() {
    if skipped() {
        return;
    }
    let lab = Lab::up_with(3, Init::Systemd).unwrap();
    let package = package(lab.dir());
    for host in lab.hosts() {
        host.sh(&format!("systemctl is-system-running --wait; dpkg -i {package}")).unwrap();
    }
    let (setup, failover) = TUTORIAL.split_once("## 5. Test a failover").unwrap();
    let mut token = String::new();
    for (host, command) in commands(setup) {
        let (host, boots) = (lab.host(host).unwrap(), lab.boots());
        let line = format!("echo {BMC_PASSWORD} | {}", command.replace("TOKEN", &token));
        let output = host.sh(&line).expect(command);
        if let Some(printed) = output.split_whitespace().find(|word| word.starts_with("rota1-")) {
            printed.clone_into(&mut token);
        }
        if command.contains("stonith fence") {
            let is_back = || {
                Ok(lab.boots() != boots && host.sh("rota status")?.contains("3 of 3 nodes online"))
            };
            wait_until("the fenced node has rejoined", REBOOT, is_back).unwrap();
        }
    }

    let probe = lab.probe(format!("{VIP}:{NAME_PORT}").parse().unwrap()).unwrap();
    let (holder, from) = (probe.steady(Duration::from_secs(20)).unwrap(), Instant::now());
    lab.host(&holder).unwrap().power_off().unwrap();
    let (successor, _) = probe.moved(&holder, from, Duration::from_secs(30)).unwrap();
    let all_are_back = || Ok(lab.hosts().iter().all(|host| is_whole(host)));
    wait_until("the fenced node has rejoined", REBOOT, all_are_back).unwrap();
    let (host, command) = commands(failover)[0];
    let status = lab.host(host).unwrap().sh(command).unwrap();
    let vip = status.lines().find(|line| line.trim_start().starts_with("vip ")).unwrap();
    assert!(vip.ends_with(&format!("Started {successor}")), "the virtual IP stays: {status}");
}
