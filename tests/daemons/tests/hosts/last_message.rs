//! Who tells the other nodes that a daemon is dead, and when.

use std::fs;
use std::process::Command;

use nix::sys::signal::{Signal, kill};
use rota_test_programs::write_program;

use super::Cluster;

const SENT: &str = "sent the last message";

/// Runs `rotad last-message` on n2, and returns its output.
fn run_command(hosts: &Cluster, args: &[&str], exit_status: &str) -> String {
    let output = Command::new(&hosts.rotad)
        .args(["last-message", "--config"])
        .arg(hosts.path("n2"))
        .args(args)
        .env("PATH", hosts.path(""))
        .env("EXIT_STATUS", exit_status)
        .output();
    String::from_utf8(output.unwrap().stdout).unwrap()
}

fn log(hosts: &Cluster, host: &str) -> String {
    fs::read_to_string(hosts.path(&format!("{host}/rotad.log"))).unwrap()
}

fn wait_until_received(hosts: &Cluster) {
    let lost = "n2 counts as lost: its host has announced that its daemon is dead";
    hosts.wait_for_output("n1", "status nodes", |_| log(hosts, "n1").contains(lost));
}

#[test]
fn slow_the_supervisor_sends_it_only_for_a_daemon_that_stays_down() {
    let Some(hosts) = Cluster::unconfigured_hosts() else { return };
    hosts.set_up_two_nodes();
    hosts.run_ok_on("n1", "cluster timing 20s");
    let crash = || {
        let supervisors = hosts.daemon_pids("n2", "supervise");
        let mut daemons = hosts.daemon_pids("n2", "--config").into_iter();
        kill(daemons.find(|pid| !supervisors.contains(pid)).unwrap(), Signal::SIGKILL).unwrap();
    };
    assert!(run_command(&hosts, &[], "").contains("rotad is running"));
    crash();
    hosts.wait_for_output("n2", "status", |output| output.contains("has quorum"));
    hosts.run_ok_on("n2", "cluster stop");
    assert_eq!(run_command(&hosts, &[], ""), "");
    hosts.run_ok_on("n2", "cluster start --wait=60");
    assert!(!log(&hosts, "n2").contains(SENT));

    // The next start needs an operator.
    fs::write(hosts.path("n2/store.key"), "damaged").unwrap();
    crash();
    wait_until_received(&hosts);
}

#[test]
fn slow_a_crash_kernel_sends_it_and_systemd_only_without_a_restart() {
    let Some(hosts) = Cluster::unconfigured_hosts() else { return };
    hosts.set_up_two_nodes();
    hosts.run_ok_on("n1", "cluster timing 20s");
    hosts.run_ok_on("n1", "cluster keys rotate");
    hosts.power_cut("n2");
    fs::remove_dir_all(hosts.path("n2/run")).unwrap();
    // The killed daemon holds its ports until its last thread has exited.
    hosts.wait_for_output("n1", "--version", |_| run_command(&hosts, &[], "").contains(SENT));
    wait_until_received(&hosts);

    for (job, exit_status, is_sent) in [
        ("", "KILL", false),
        ("7 rotad.service start running", "1", false),
        ("7 rotad.service restart running", "78", false),
        ("7 rotad.service stop running", "KILL", true),
        ("", "78", true),
    ] {
        write_program(&hosts.path("systemctl"), &format!("#!/bin/sh\necho {job}\n"));
        let output = run_command(&hosts, &["--unit", "rotad.service"], exit_status);
        assert_eq!(output.contains(SENT), is_sent, "{job}, {exit_status}: {output}");
    }
}
