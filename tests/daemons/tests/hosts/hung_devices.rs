//! A watchdog or a tie-breaker disk of n2 hangs during a reload, a crash and a stop.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use rota_test_programs::write_program;

use super::Cluster;

/// Three hosts without a cluster. `hanging_device.c` drives the file `device` on n2.
struct Hosts(Cluster);

impl Hosts {
    fn new() -> Option<Self> {
        let hosts = Cluster::unconfigured_hosts()?;
        let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/hosts/hanging_device.c");
        let driver = hosts.path("driver.so");
        let built =
            Command::new("cc").args(["-shared", "-fPIC", "-o"]).args([&driver, &source]).status();
        assert!(built.unwrap().success());
        let preload =
            format!("unset LD_PRELOAD\n[ $1 = n2 ] && export LD_PRELOAD={driver:?}\nshift");
        let rsh = fs::read_to_string(hosts.path("rsh")).unwrap().replace("shift", &preload);
        write_program(&hosts.path("rsh"), &rsh);
        fs::write(hosts.path("device"), vec![0; 1 << 20]).unwrap();
        Some(Self(hosts))
    }

    /// The accesses to the device so far: the process and the event.
    fn accesses(&self) -> Vec<(Pid, String)> {
        let log = fs::read_to_string(self.0.path("device.log")).unwrap_or_default();
        let lines = log.lines().filter_map(|line| line.split_once(' '));
        lines.map(|(pid, event)| (Pid::from_raw(pid.parse().unwrap()), event.to_owned())).collect()
    }

    #[track_caller]
    fn wait_for_access(&self, is_expected: impl Fn(Pid, &str) -> bool) -> Pid {
        let last = || self.accesses().pop().filter(|(pid, event)| is_expected(*pid, event));
        wait_for(last).0
    }

    /// Returns the process that hangs.
    fn hang(&self) -> Pid {
        fs::write(self.0.path("device.hang"), "").unwrap();
        self.wait_for_access(|_, event| event == "hang")
    }

    /// Ends the hang. Until now, no other access may have begun.
    fn recover(&self, hung: Pid) {
        assert_eq!(self.accesses().pop(), Some((hung, "hang".to_owned())));
        fs::remove_file(self.0.path("device.hang")).unwrap();
    }

    fn daemon(&self) -> Option<Pid> {
        let supervisors = self.0.daemon_pids("n2", "supervise");
        self.0.daemon_pids("n2", "--config").into_iter().find(|pid| !supervisors.contains(pid))
    }

    fn reload(&self) {
        let reload = Command::new(&self.0.rotad)
            .args(["reload", "--config"])
            .arg(self.0.path("n2"))
            .status();
        assert!(reload.unwrap().success());
    }

    fn crash(&self) {
        let old = self.daemon().unwrap();
        kill(old, Signal::SIGKILL).unwrap();
        wait_for(|| self.daemon().filter(|new| *new != old));
    }

    /// Restarts the daemon in both ways and then stops it, each time with a hung device. Returns the last process that
    /// hung. `event` is the device's regular access.
    fn check_restarts_and_stop(&self, event: &str) -> Pid {
        for restart in [Self::reload, Self::crash] {
            let hung = self.hang();
            assert_ne!(Some(hung), self.daemon(), "the daemon itself waits for the device");
            restart(self);
            self.0.wait_for_output("n2", "status", |output| output.contains("has quorum"));
            self.0.wait_for_output("n2", "status nodes", |output| output.contains("Online: n1 n2"));
            self.recover(hung);
            self.wait_for_access(|pid, last| pid != hung && last == event);
        }
        assert!(self.accesses().iter().all(|(_, event)| event != "disarm"));
        let hung = self.hang();
        self.0.run_ok_on("n2", "cluster stop");
        wait_for(|| self.daemon().is_none().then_some(()));
        self.recover(hung);
        hung
    }
}

#[track_caller]
fn wait_for<T>(find: impl Fn() -> Option<T>) -> T {
    let deadline = Instant::now() + Duration::from_secs(60);
    loop {
        if let Some(found) = find() {
            return found;
        }
        assert!(Instant::now() < deadline, "timed out");
        std::thread::sleep(Duration::from_millis(20));
    }
}

fn has_exited(pid: Pid) -> bool {
    fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default().is_empty()
}

/// Three nodes, of which n2 has an armed watchdog with this `stonith-watchdog-timeout`.
fn with_watchdog(timeout: &str) -> Option<Hosts> {
    let hosts = Hosts::new()?;
    let Hosts(cluster) = &hosts;
    fs::create_dir_all(cluster.path("n2/rotad.toml.d")).unwrap();
    let setting = format!("watchdog = {:?}", cluster.path("device"));
    fs::write(cluster.path("n2/rotad.toml.d/watchdog.toml"), setting).unwrap();
    cluster.set_up_three_nodes();
    cluster.run_ok_on("n1", "cluster timing 3s");
    cluster.run_ok_on("n1", &format!("property set stonith-watchdog-timeout={timeout}"));
    cluster.wait_for_output("n1", "status", |output| output.contains("(watchdog "));
    Some(hosts)
}

#[test]
fn slow_a_hung_watchdog_stays_armed_across_restarts_and_is_disarmed_after_a_stop() {
    let Some(hosts) = with_watchdog("60s") else { return };
    // The next feed starts a new process.
    let killed = hosts.wait_for_access(|_, event| event == "feed");
    kill(killed, Signal::SIGKILL).unwrap();
    hosts.wait_for_access(|pid, event| pid != killed && event == "feed");

    let hung = hosts.check_restarts_and_stop("feed");
    wait_for(|| has_exited(hung).then_some(()));
    assert_eq!(hosts.accesses().pop(), Some((hung, "disarm".to_owned())));
}

#[test]
fn slow_feeds_whose_lease_expired_during_a_hang_are_dropped() {
    // The device's timeout is 12 s, so a lease lasts 3 s.
    let Some(hosts) = with_watchdog("30s") else { return };
    let hung = hosts.hang();
    std::thread::sleep(Duration::from_secs(2));
    hosts.0.power_cut("n2");
    std::thread::sleep(Duration::from_secs(3));
    let before = hosts.accesses().len();
    hosts.recover(hung);
    wait_for(|| has_exited(hung).then_some(()));
    assert_eq!(
        hosts.accesses()[before..],
        [(hung, "feed".to_owned())],
        "only the hung write completes"
    );
}

#[test]
fn slow_a_hung_tie_breaker_disk_blocks_no_restart_and_is_not_overtaken() {
    let Some(hosts) = Hosts::new() else { return };
    let Hosts(cluster) = &hosts;
    cluster.set_up_two_nodes();
    cluster.run_ok_on("n1", "cluster timing 3s");
    let device = cluster.path("device");
    cluster.run_ok_on("n1", &format!("quorum device add model disk device={}", device.display()));
    let hung = hosts.check_restarts_and_stop("read");
    wait_for(|| has_exited(hung).then_some(()));
}
