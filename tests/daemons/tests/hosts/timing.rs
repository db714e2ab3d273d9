//! Timeouts of the daemon that follow `rota cluster timing`.

use std::io::Read as _;
use std::net::TcpListener;
use std::os::unix::net::UnixDatagram;
use std::process::Command;
use std::time::Duration;

use nix::sys::signal::{Signal, kill};

use super::{Cluster, rota_program};

#[test]
fn the_systemd_watchdog_follows_the_detection_time() {
    let Some(hosts) = Cluster::unconfigured_hosts() else { return };
    let link = format!("127.0.0.1:{}", hosts.ports[0]);
    hosts.run_ok_on("n1", &format!("cluster init --node n1 --link {link} --no-start"));
    let systemd = UnixDatagram::bind(hosts.path("notify")).unwrap();
    systemd.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
    let mut daemon = Command::new("sh")
        .args(["-c", "WATCHDOG_PID=$$ exec \"$0\" --config \"$1\""])
        .args([rota_test_programs::rotad_beside(rota_program()).unwrap(), hosts.path("n1")])
        .env("NOTIFY_SOCKET", hosts.path("notify"))
        .env("WATCHDOG_USEC", "10000000")
        .spawn()
        .unwrap();
    let next_timeout = || loop {
        let mut message = [0; 256];
        let length = systemd.recv(&mut message).unwrap();
        let message = String::from_utf8_lossy(&message[..length]);
        if let Some(microseconds) = message.strip_prefix("WATCHDOG_USEC=") {
            break microseconds.trim().to_owned();
        }
    };
    // The unit's 10 s, and the 7.6 s for which a node is suspect by default.
    let mut current = next_timeout();
    assert_eq!(current, "17600000");
    hosts.wait_for_output("n1", "status", |output| output.contains("has quorum"));
    for (time, expected) in [("20400ms", "30000000"), ("default", "17600000")] {
        hosts.run_ok_on("n1", &format!("cluster timing {time}"));
        current = std::iter::repeat_with(next_timeout).find(|new| *new != current).unwrap();
        assert_eq!(current, expected);
    }
    daemon.kill().unwrap();
    daemon.wait().unwrap();
}

#[test]
fn slow_a_longer_detection_time_tolerates_a_slow_handshake() {
    let Some(hosts) = Cluster::unconfigured_hosts() else { return };
    hosts.set_up_two_nodes();
    hosts.run_ok_on("n1", "cluster timing 30s");
    hosts.power_cut("n2");
    // The killed daemon holds the port until its last thread has exited.
    let bind = |_| {
        std::thread::sleep(Duration::from_millis(20));
        TcpListener::bind(("127.0.0.1", hosts.ports[1])).ok()
    };
    let slow_peer = (0..1500).find_map(bind).unwrap();
    let (mut connection, _) = slow_peer.accept().unwrap();
    // At the default detection time, n1 closes the connection after 1 s.
    connection.set_read_timeout(Some(Duration::from_secs(3))).unwrap();
    let still_open = connection.read_to_end(&mut Vec::new()).unwrap_err();
    assert_eq!(still_open.kind(), std::io::ErrorKind::WouldBlock);
}

#[test]
fn setup_carries_a_long_token_over() {
    let Some(hosts) = Cluster::unconfigured_hosts() else { return };
    let setup = format!("cluster setup shop n1 addr=127.0.0.1:{} --node n1 totem", hosts.ports[0]);
    for invalid in ["token=20s", "consensus=6000"] {
        assert_ne!(hosts.run_on("n1", &format!("{setup} {invalid}")).0, 0, "{invalid}");
    }
    hosts.run_ok_on("n1", &format!("{setup} token=20000"));
    assert!(hosts.run_ok_on("n1", "cluster config").contains("token: 20000"));
}

#[test]
fn slow_an_interruption_is_shown_while_it_lasts_and_after_a_restart() {
    let Some(hosts) = Cluster::unconfigured_hosts() else { return };
    hosts.set_up_three_nodes();
    hosts.run_ok_on("n1", "property set stonith-enabled=false");
    hosts.wait_for_output("n1", "compat corosync.conf --dlm", |it| it.contains("token: 19000"));
    hosts.run_ok_on("n1", "cluster timing 60s");
    let signal = |signal| {
        hosts.daemon_pids("n3", "--config").into_iter().for_each(|pid| kill(pid, signal).unwrap());
    };
    signal(Signal::SIGSTOP);
    let is_suspect = |line: &str| line.starts_with("  n3 ") && line.contains("SUSPECT");
    hosts.wait_for_output("n1", "status", |output| output.lines().any(is_suspect));
    std::thread::sleep(Duration::from_secs(3));
    signal(Signal::SIGCONT);
    hosts.wait_for_output("n2", "history", |output| output.contains("interruption: n3 was silent"));
    hosts.wait_for_output("n1", "status", |output| !output.contains("SUSPECT"));
    assert!(!hosts.run_ok_on("n2", "history --changes").contains("interruption"));
    assert!(!hosts.run_on("n1", "health --no-forecast").1.contains("silent"));

    hosts.run_ok_on("n1", "cluster stop --all");
    hosts.run_ok_on("n1", "cluster start --all --wait=60");
    let output = hosts.run_ok_on("n1", "cluster timing");
    let is_listed = |line: &str| line.starts_with("  n3 ") && line.contains("longest recent one");
    assert!(output.lines().any(is_listed), "{output}");
    hosts.run_ok_on("n1", "cluster timing 4s");
    let (code, output) = hosts.run_on("n1", "health --no-forecast");
    assert!(code == 1 && output.contains("n3 was recently silent for"), "{output}");
}
