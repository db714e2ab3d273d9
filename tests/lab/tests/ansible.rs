//! The Ansible role, with the inventory of its documentation, on hosts with systemd.

use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use rota_lab::{BMC_PASSWORD, Init, Lab, NAME_PORT, VIP, wait_until};

use crate::common::skip::{record_skip, should_skip};
use crate::debian_package::{build_package, is_healthy};

/// Stands in for ssh. Its last two arguments are the host, here a process ID, and the command.
const FAKE_SSH_SCRIPT: &str =
    "#!/bin/bash\nexec nsenter --all --target \"${*: -2:1}\" sh -c \"${*: -1}\"\n";

/// Runs the playbook, and returns its recap.
fn run_playbook(lab: &Lab, package: &str, options: &[&str]) -> String {
    let top = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let guide = std::fs::read_to_string(top.join("docs/ansible.md")).unwrap();
    let inventory = guide.split("```yaml\n").nth(1).unwrap().split("```").next().unwrap();
    let addresses: String = lab
        .hosts()
        .iter()
        .map(|host| format!("{} ansible_host={}\n", host.name(), host.init_pid_raw().unwrap()))
        .collect();
    let [ssh, documented, local] =
        ["ssh", "inventory.yml", "hosts"].map(|name| lab.dir().join(name));
    std::fs::write(&ssh, FAKE_SSH_SCRIPT).unwrap();
    std::fs::set_permissions(&ssh, std::fs::Permissions::from_mode(0o755)).unwrap();
    std::fs::write(&documented, inventory).unwrap();
    std::fs::write(&local, addresses).unwrap();
    let variables = serde_json::json!({
        "rota_package": package,
        "bmc_password": BMC_PASSWORD,
        "ansible_become": false,
        "ansible_python_interpreter": "/usr/bin/python3",
    });
    let output = Command::new("ansible-playbook")
        .arg(top.join("packaging/ansible/site.yml"))
        .args([Path::new("-i"), &documented, Path::new("-i"), &local])
        .args(["-e", &variables.to_string()])
        .args(options)
        .envs([
            ("ANSIBLE_PIPELINING", "1"),
            ("ANSIBLE_SSH_TRANSFER_METHOD", "piped"),
            ("LC_ALL", "C.UTF-8"),
        ])
        .env("ANSIBLE_SSH_EXECUTABLE", &ssh)
        .env("ANSIBLE_HOME", lab.dir())
        .output()
        .unwrap();
    let log = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success(), "{log}\n{}", String::from_utf8_lossy(&output.stderr));
    assert!(!log.contains(&format!("password={BMC_PASSWORD}")), "{log}");
    log.split("PLAY RECAP").nth(1).unwrap().to_owned()
}

fn assert_drift_is_reported_and_pruned(lab: &Lab) {
    let host = &lab.hosts()[0];
    let config = || host.sh("rota config --output-format cmd").unwrap();
    let original = config();
    host.sh("rota stonith update fence-node2 username=other && rota tag create extra vip").unwrap();
    let edited = config();
    assert!(run_playbook(lab, "", &["--check", "--limit", "node1"]).contains("changed=1"));
    assert_eq!(config(), edited);
    assert!(
        run_playbook(lab, "", &["-e", "rota_prune=true", "--limit", "node1"]).contains("changed=1")
    );
    // The role does not own the tag, so it must still be there.
    host.sh("rota tag delete extra").unwrap();
    assert_eq!(config(), original);
}

#[test]
fn the_role_builds_a_fenced_virtual_ip_and_a_second_run_changes_nothing() {
    let is_missing = Command::new("ansible-playbook").arg("--version").output().is_err();
    if should_skip() || record_skip(is_missing.then(|| "needs ansible-core".into())) {
        return;
    }
    let lab = Lab::start_with_init(3, Init::Systemd).unwrap();
    let package = build_package(lab.dir());
    for host in lab.hosts() {
        host.sh("systemctl is-system-running --wait || true").unwrap();
    }
    assert!(!run_playbook(&lab, &package, &["--check"]).contains("changed=0"));
    lab.hosts()[0].sh("test ! -e /etc/rota/rotad.toml").expect("check mode changes nothing");
    assert!(!run_playbook(&lab, &package, &[]).contains("changed=0"));
    assert_drift_is_reported_and_pruned(&lab);
    lab.hosts()[0]
        .sh("rota resource update vip op monitor interval=7s")
        .expect("a setting that the role keeps");
    let recap = run_playbook(&lab, &package, &[]);
    assert_eq!(recap.matches("changed=0").count(), 3, "{recap}");
    for host in lab.hosts() {
        let listening = host.sh("ss -Hltn 'sport = :9611'").unwrap();
        assert!(listening.contains("127.0.0.1:9611"), "the drop-in has no effect: {listening}");
    }

    let probe = lab.probe(format!("{VIP}:{NAME_PORT}").parse().unwrap()).unwrap();
    let (holder, from) =
        (probe.wait_until_stable(Duration::from_secs(20)).unwrap(), Instant::now());
    lab.host(&holder).unwrap().power_off().unwrap();
    probe.wait_for_failover(&holder, from, Duration::from_secs(30)).unwrap();
    let all_are_back = || Ok(lab.hosts().iter().all(|host| is_healthy(host)));
    wait_until("the fenced host has rebooted", Duration::from_secs(90), all_are_back).unwrap();

    let host = lab.host(&holder).unwrap();
    host.sh("dpkg --purge rota").unwrap();
    host.sh("test ! -e /etc/rota && test ! -e /var/lib/rota").expect("a purge deletes the keys");
}
