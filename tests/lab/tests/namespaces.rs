//! The lab itself: what a host is, what faults do, and that nothing is left behind.

use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use rota_lab::{BMC_PASSWORD, BMC_USER, Lab, Link, NAME_PORT, skip_reason, wait_until};
use rota_test_programs::skip;

/// True when no lab can be made here; says why.
fn should_skip() -> bool {
    let reason = skip_reason();
    if let Some(reason) = &reason {
        skip::missing(reason);
    }
    reason.is_some()
}

const WAIT_TIMEOUT: Duration = Duration::from_secs(10);

/// Waits for a ping to succeed, since ARP may be slow to recover after a fault.
#[track_caller]
fn wait_for_ping(lab: &Lab, from: u8, address: &str) {
    wait_until("an answer", WAIT_TIMEOUT, || Ok(can_ping(lab, from, address))).expect(address);
}

fn can_ping(lab: &Lab, from: u8, address: &str) -> bool {
    let host = &lab.hosts()[usize::from(from) - 1];
    host.sh(&format!("ping -c 1 -W 1 -i 0.2 {address}")).is_ok()
}

#[test]
fn hosts_have_separate_names_files_and_processes() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(2).unwrap();
    let (a, b) = (&lab.hosts()[0], &lab.hosts()[1]);
    assert_eq!(a.sh("hostname").unwrap(), "node1\n");
    for path in ["/etc", "/var", "/run", "/tmp", "/dev/shm"] {
        a.sh(&format!("echo mine > {path}/rota-lab-mark")).unwrap();
        assert!(b.sh(&format!("cat {path}/rota-lab-mark")).is_err(), "{path} is shared");
        assert!(!Path::new(path).join("rota-lab-mark").exists(), "{path} leaked out");
    }
    assert!(a.sh("ps ax | wc -l").unwrap().trim().parse::<u32>().unwrap() < 20);
    assert!(can_ping(&lab, 1, "10.10.0.12") && can_ping(&lab, 1, "10.10.1.12"));
}

/// Fencing powers a host on immediately after the power-off.
#[test]
fn immediate_power_on_keeps_network_links() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(1).unwrap();
    let host = &lab.hosts()[0];
    for _ in 0..10 {
        std::thread::scope(|scope| {
            scope.spawn(|| host.power_off().unwrap());
            while host.is_on() {
                std::thread::yield_now();
            }
            host.power_on().unwrap();
        });
        host.sh("ip -br -4 address show ring0 | grep 10.10.0.11").unwrap();
    }
}

#[test]
fn power_cut_kills_all_processes_and_keeps_only_the_disk() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(1).unwrap();
    let host = &lab.hosts()[0];
    host.sh("echo kept > /var/mark; echo lost > /run/mark; setsid sleep 300 >/dev/null 2>&1 &")
        .unwrap();
    let pids = host.pids().unwrap();
    assert!(pids.len() >= 3, "{pids:?}");
    host.power_off().unwrap();
    for pid in pids {
        assert!(!Path::new(&format!("/proc/{pid}")).exists(), "{pid} lives on");
    }
    assert!(!host.is_on() && host.sh("true").is_err());
    host.power_off().unwrap();
    host.power_on().unwrap();
    assert_eq!(host.sh("cat /var/mark").unwrap(), "kept\n");
    assert!(host.sh("cat /run/mark").is_err());
}

#[test]
fn boot_script_runs_at_boot() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(1).unwrap();
    let host = &lab.hosts()[0];
    host.sh("mkdir /etc/rota-lab; printf '#!/bin/sh\necho booted > /run/mark' > /etc/rota-lab/boot; chmod +x /etc/rota-lab/boot").unwrap();
    host.power_off().unwrap();
    host.power_on().unwrap();
    wait_until("the boot script ran", WAIT_TIMEOUT, || Ok(host.sh("cat /run/mark").is_ok()))
        .unwrap();
}

#[test]
fn injected_faults_affect_only_their_targets() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(3).unwrap();
    let [a, b, c] = [0, 1, 2].map(|at| lab.hosts()[at].as_ref());
    lab.cut(a, Link::Ring0).unwrap();
    assert!(!can_ping(&lab, 2, "10.10.0.11") && can_ping(&lab, 2, "10.10.1.11"));
    // Faults outlive the host's reboot.
    a.power_off().unwrap();
    a.power_on().unwrap();
    assert!(!can_ping(&lab, 2, "10.10.0.11") && can_ping(&lab, 2, "10.10.1.11"));
    lab.heal_host(a).unwrap();
    wait_for_ping(&lab, 2, "10.10.0.11");
    lab.disconnect(a, b).unwrap();
    assert!(!can_ping(&lab, 2, "10.10.0.11"));
    wait_for_ping(&lab, 3, "10.10.0.11");
    wait_for_ping(&lab, 3, "10.10.0.12");
    lab.heal().unwrap();
    lab.partition(&[&[a], &[b, c]]).unwrap();
    assert!(!can_ping(&lab, 1, "10.10.0.12") && !can_ping(&lab, 1, "10.10.1.13"));
    wait_for_ping(&lab, 2, "10.10.0.13");
    lab.heal().unwrap();
    lab.isolate(a).unwrap();
    assert!(!can_ping(&lab, 1, "10.10.0.12") && !can_ping(&lab, 1, "10.10.1.12"));
    lab.heal().unwrap();
    lab.set_packet_loss(a, Link::Ring0, 100).unwrap();
    assert!(!can_ping(&lab, 1, "10.10.0.12"));
    lab.set_packet_loss(a, Link::Ring0, 0).unwrap();
    wait_for_ping(&lab, 1, "10.10.0.12");
}

#[test]
fn a_paused_host_is_silent_and_wakes_up() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(1).unwrap();
    let host = &lab.hosts()[0];
    let probe = lab.probe(format!("10.10.0.11:{NAME_PORT}").parse().unwrap()).unwrap();
    assert_eq!(probe.wait_until_stable(WAIT_TIMEOUT).unwrap(), "node1");
    host.pause().unwrap();
    let from = Instant::now();
    wait_until("silence", WAIT_TIMEOUT, || {
        Ok(probe.outage_since(from) > Duration::from_millis(500))
    })
    .unwrap();
    host.resume().unwrap();
    assert_eq!(probe.wait_until_stable(WAIT_TIMEOUT).unwrap(), "node1");
}

/// Moves the virtual IP by hand, as the cluster would.
#[test]
fn the_probe_sees_a_move_and_how_long_it_took() {
    if should_skip() {
        return;
    }
    let lab = Lab::start(2).unwrap();
    let (a, b) = (&lab.hosts()[0], &lab.hosts()[1]);
    a.sh("ip addr add 10.10.0.100/24 dev ring0").unwrap();
    let probe = lab.probe(format!("{}:{NAME_PORT}", rota_lab::VIP).parse().unwrap()).unwrap();
    assert_eq!(probe.wait_until_stable(WAIT_TIMEOUT).unwrap(), "node1");
    let from = Instant::now();
    a.power_off().unwrap();
    wait_until("an outage", WAIT_TIMEOUT, || {
        Ok(probe.outage_since(from) > Duration::from_millis(300))
    })
    .unwrap();
    b.sh("ip addr add 10.10.0.100/24 dev ring0; arping -U -c 1 -I ring0 10.10.0.100 >/dev/null")
        .unwrap();
    let (holder, outage) = probe.wait_for_failover("node1", from, WAIT_TIMEOUT).unwrap();
    assert_eq!(holder, "node2");
    assert!(outage >= Duration::from_millis(300), "{outage:?}");
    probe.ensure_sole_responder("node2", from + outage).unwrap();
}

#[test]
fn a_bmc_switches_its_host_and_can_die() {
    if should_skip() || !Lab::has_bmcs() || !Path::new("/usr/bin/ipmitool").exists() {
        skip::missing("needs root, ipmi_sim and ipmitool");
        return;
    }
    let lab = Lab::start(2).unwrap();
    let (a, b) = (&lab.hosts()[0], &lab.hosts()[1]);
    let power = |description: &str| {
        b.sh(&format!(
            "ipmitool -I lanplus -C 3 -N 3 -R 2 -H 10.10.9.11 -U {BMC_USER} -P {BMC_PASSWORD} chassis power {description}"
        ))
    };
    wait_until("the BMC answers", WAIT_TIMEOUT, || Ok(power("status").is_ok())).unwrap();
    assert!(power("status").unwrap().contains("is on"));
    power("off").unwrap();
    assert!(!a.is_on());
    assert!(power("status").unwrap().contains("is off"));
    power("on").unwrap();
    assert!(a.is_on());
    lab.bmc_off(a);
    assert!(power("off").is_err() && a.is_on(), "a dead BMC does nothing");
    lab.bmc_on(a).unwrap();
    wait_until("the BMC is back", WAIT_TIMEOUT, || Ok(power("off").is_ok())).unwrap();
    assert!(!a.is_on());
}

const CHILD_MODE_ENV: &str = "ROTA_LAB_TEST_VICTIM";

/// Not a test of its own: brings a lab up, and panics when it is told to.
#[test]
fn victim() {
    if std::env::var_os(CHILD_MODE_ENV).is_none() {
        return;
    }
    let lab = Lab::start(2).unwrap();
    println!("lab is up in {}", lab.dir().display());
    std::io::stdin().read_line(&mut String::new()).unwrap();
    panic!("as asked");
}

/// All processes below one, with those of its namespaces.
fn descendants(pid: u32) -> Vec<u32> {
    let mut found = vec![pid];
    let mut at = 0;
    while at < found.len() {
        let tasks = std::fs::read_dir(format!("/proc/{}/task", found[at])).into_iter().flatten();
        for task in tasks.flatten() {
            let children = std::fs::read_to_string(task.path().join("children"));
            let children = children.unwrap_or_default();
            found.extend(children.split_whitespace().filter_map(|pid| pid.parse::<u32>().ok()));
        }
        at += 1;
    }
    found
}

/// Processes hold the namespaces, and those the links and mounts: all go when the test does.
#[test]
fn no_lab_process_survives_when_a_test_panics_or_is_killed() {
    if should_skip() {
        return;
    }
    for how in ["panic", "kill"] {
        let mut child = Command::new(std::env::current_exe().unwrap())
            .args(["--exact", "namespaces::victim", "--nocapture"])
            .env(CHILD_MODE_ENV, how)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .unwrap();
        let mut out = std::io::BufReader::new(child.stdout.take().unwrap());
        let mut line = String::new();
        while !line.contains("lab is up in ") {
            line.clear();
            assert_ne!(std::io::BufRead::read_line(&mut out, &mut line).unwrap(), 0, "no lab");
        }
        let dir = line.split("lab is up in ").nth(1).unwrap().trim().to_owned();
        let all = descendants(child.id());
        assert!(all.len() > 10, "three namespaces, two hosts: {all:?}");
        if how == "kill" {
            child.kill().unwrap();
        } else {
            drop(child.stdin.take());
        }
        child.wait().unwrap();
        let survivors = || all.iter().filter_map(|&pid| process_stat(pid)).collect::<Vec<_>>();
        wait_until("all its processes are gone", WAIT_TIMEOUT, || Ok(survivors().is_empty()))
            .unwrap_or_else(|error| panic!("after a {how}: {error}: {:?}", survivors()));
        std::fs::remove_dir_all(&dir).unwrap();
    }
}

/// The pid, name, state and further fields of a process, unless it is gone.
fn process_stat(pid: u32) -> Option<String> {
    std::fs::read_to_string(format!("/proc/{pid}/stat")).ok()
}

/// A test can be killed before a process that it has just spawned executes its first instruction.
#[test]
fn a_bmc_is_killed_when_its_thread_ends_right_after_the_spawn() {
    if should_skip() || !Lab::has_bmcs() {
        skip::missing("needs root and a BMC simulator");
        return;
    }
    let lab = Lab::start(1).unwrap();
    let host = &lab.hosts()[0];
    for _ in 0..20 {
        // Frees the port, so that the new BMC has no other reason to exit.
        lab.bmc_off(host);
        let start_bmc = || {
            lab.bmc_on(host).unwrap();
            std::fs::read_to_string("/proc/thread-self/children").unwrap()
        };
        let children = std::thread::scope(|scope| scope.spawn(start_bmc).join()).unwrap();
        let bmc = children.trim().parse().unwrap();
        // The lab reaps it only in `bmc_off`.
        let is_zombie = || Ok(process_stat(bmc).unwrap().contains(") Z "));
        wait_until("the BMC is killed", WAIT_TIMEOUT, is_zombie).unwrap();
    }
}

#[test]
fn a_host_that_loses_its_power_closes_no_connection() {
    use std::io::Read as _;
    if should_skip() {
        return;
    }
    let lab = Lab::start(1).unwrap();
    let listener = lab.as_client(|| std::net::TcpListener::bind("10.10.0.200:7000")).unwrap();
    let host = &lab.hosts()[0];
    host.sh("bash -c 'exec 3<>/dev/tcp/10.10.0.200/7000; setsid sleep 100 >/dev/null 2>&1 &'")
        .unwrap();
    let (mut line, _) = listener.unwrap().accept().unwrap();
    host.power_off().unwrap();
    line.set_read_timeout(Some(Duration::from_millis(300))).unwrap();
    let heard = line.read(&mut [0]).map_err(|error| error.kind());
    assert_eq!(heard, Err(std::io::ErrorKind::WouldBlock));
}
