//! `rota topology install` in a mount namespace with an empty `/etc` and `/run`, and a mock of `systemctl`.

use std::fs;
use std::process::Command;

use rota_test_programs::{skip, write_program};
use rota_topology::{Topology, example};

/// Keeps each installed unit's `LoadState` in a file. Fails for a verb if the file `VERB-fails` exists.
const SYSTEMCTL: &str = r#"#!/bin/sh
[ "$1" != --quiet ] || shift
[ ! -e "$1-fails" ] || exit 1
case $1 in
show) echo "LoadState=$(cat "$3.state" 2>/dev/null || echo not-found)" ;;
mask) echo masked >"$2.state" ;;
unmask) echo loaded >"$2.state" ;;
*) exit 1 ;;
esac
"#;

const UNITS: [&str; 5] = ["haproxy", "keystone", "mariadb", "memcached", "rabbitmq-server"];

/// A load balancer of the mixed example. It also has the packages of other tiers, except RabbitMQ's.
struct Host(tempfile::TempDir);

impl Host {
    fn new() -> Option<Self> {
        let host = Self(tempfile::tempdir().unwrap());
        if !host.isolated("true").output().is_ok_and(|output| output.status.success()) {
            skip::unsupported("could not create a mount namespace");
            return None;
        }
        write_program(&host.0.path().join("systemctl"), SYSTEMCTL);
        write_program(&host.0.path().join("sysctl"), "#!/bin/sh\n");
        UNITS[..4].iter().for_each(|unit| host.write(&format!("{unit}.state"), "loaded\n"));
        Some(host)
    }

    fn isolated(&self, command: &str) -> Command {
        let mounts =
            "mount -t tmpfs none /run && mkdir -p /run/systemd/system && mount -t tmpfs none /etc";
        let mut unshare = Command::new("unshare");
        unshare.args(["--map-root-user", "--mount", "sh", "-c", &format!("{mounts} && {command}")]);
        let path = format!("{}:/usr/bin:/bin", self.0.path().display());
        unshare
            .current_dir(self.0.path())
            .env("PATH", path)
            .env("ROTA", env!("CARGO_BIN_EXE_rota"));
        unshare
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.0.path().join(name), text).unwrap();
    }

    /// Returns whether the command succeeded, and its output.
    fn install(&self, agents: &str, options: &str) -> (bool, String) {
        let spec = example(Topology::Mixed).replace("\"upstream\"", &format!("\"{agents}\""));
        self.write("spec.toml", &spec.replace("CHANGE-ME", "secret"));
        let line =
            format!("\"$ROTA\" topology install mixed --spec spec.toml --node lb1 {options} 2>&1");
        let output = self.isolated(&line).output().unwrap();
        (output.status.success(), String::from_utf8_lossy(&output.stdout).into_owned())
    }

    fn masked(&self) -> Vec<&'static str> {
        let state = |unit| fs::read_to_string(self.0.path().join(format!("{unit}.state")));
        UNITS.into_iter().filter(|unit| state(*unit).is_ok_and(|it| it == "masked\n")).collect()
    }
}

#[test]
fn the_masks_follow_the_spec() {
    let Some(host) = Host::new() else { return };
    host.write("memcached.state", "masked\n");
    let all = ["haproxy", "keystone", "mariadb", "memcached"];
    for (agents, options, message, masked) in [
        ("rota", "--dry-run", "would mask the unit mariadb", &all[3..]),
        ("rota", "", "\nmasked the unit haproxy", &all[..]),
        ("upstream", "--dry-run", "would unmask the unit haproxy", &all[..]),
        ("upstream", "", "unmasked the unit haproxy", &all[1..]),
    ] {
        let (is_success, output) = host.install(agents, options);
        assert!(is_success && output.contains(message), "{output}");
        assert_eq!(host.masked(), masked, "{output}");
    }
    let (is_success, output) = host.install("upstream", "");
    assert!(is_success && !output.contains("mask"), "{output}");
}

#[test]
fn a_failure_of_systemctl_fails_the_installation_but_not_a_dry_run() {
    let Some(host) = Host::new() else { return };
    host.write("mask-fails", "");
    let (is_success, output) = host.install("rota", "");
    assert!(!is_success && output.contains("mask haproxy' failed"), "{output}");
    host.write("show-fails", "");
    let (is_success, output) = host.install("rota", "");
    assert!(!is_success && !output.contains("wrote"), "{output}");
    let (is_success, output) = host.install("rota", "--dry-run");
    assert!(is_success && output.contains("warning: could not query systemd"), "{output}");
}
