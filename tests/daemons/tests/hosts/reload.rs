//! Reloads of the daemon while clients use it.

use std::fs::{self, File};
use std::process::{Command, Output, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, kill};
use rota_test_programs::write_program;

use super::{Cluster, rota_program};

fn rotad_path() -> std::path::PathBuf {
    std::path::Path::new(rota_program()).with_file_name("rotad")
}

fn reload(hosts: &Cluster, host: &str) -> Output {
    Command::new(rotad_path()).args(["reload", "--config"]).arg(hosts.path(host)).output().unwrap()
}

fn start_count(hosts: &Cluster, host: &str) -> u32 {
    fs::read_to_string(hosts.path(host).join("run/starts")).unwrap().trim().parse().unwrap()
}

fn wait_until(description: &str, is_done: impl Fn() -> bool) {
    let deadline = Instant::now() + Duration::from_secs(120);
    while !is_done() {
        assert!(Instant::now() < deadline, "timed out waiting for {description}");
        std::thread::sleep(Duration::from_millis(20));
    }
}

/// Increments a counter and reads it back: a lost or repeated write, or a stale read, gives a wrong number.
fn run_counter_writer(hosts: &Cluster, host: &str, name: &str, stop: &AtomicBool) {
    let counter = format!("compat crm_attribute -N {host} -l reboot -n {name}");
    hosts.run_ok_on(host, &format!("{counter} -v 0"));
    for expected in (1..).take_while(|_| !stop.load(Ordering::SeqCst)) {
        hosts.run_ok_on(host, &format!("{counter} -v value++"));
        assert_eq!(hosts.run_ok_on(host, &format!("{counter} -G -q")).trim(), expected.to_string());
    }
}

/// Reloads every node in turn, so the DC too, with writers on that node.
fn reload_under_writers(reload_one: impl Fn(&Cluster, &str) + Sync) {
    let Some(hosts) = Cluster::unconfigured_hosts() else { return };
    hosts.set_up_three_nodes();
    hosts.run_ok_on("n1", "cluster timing 5s");
    for host in ["n1", "n2", "n3"] {
        let (hosts, stop) = (&hosts, &AtomicBool::new(false));
        std::thread::scope(|threads| {
            for name in ["a", "b", "c"] {
                threads.spawn(move || run_counter_writer(hosts, host, name, stop));
            }
            let reloads = threads.spawn(|| (0..3).for_each(|_| reload_one(hosts, host))).join();
            stop.store(true, Ordering::SeqCst);
            reloads.unwrap();
        });
    }
}

#[test]
fn writes_are_applied_exactly_once_across_sighup() {
    reload_under_writers(|hosts, host| {
        let before = start_count(hosts, host);
        kill(hosts.daemon_pids(host, "supervise")[0], Signal::SIGHUP).unwrap();
        wait_until("the new daemon", || start_count(hosts, host) > before);
        hosts.wait_for_output(host, "status", |status| status.contains("has quorum"));
    });
}

#[test]
fn the_reload_command_returns_when_the_new_daemon_has_quorum() {
    reload_under_writers(|hosts, host| {
        let before = start_count(hosts, host);
        let result = reload(hosts, host);
        assert!(result.status.success(), "{result:?}");
        assert_eq!(start_count(hosts, host), before + 1);
        let status = hosts.run_ok_on(host, "status");
        assert!(status.contains("has quorum"), "{status}");
    });
}

/// Starts one daemon through the link `rotad`, with an agent whose start waits for the file `go`.
fn start_single_node(hosts: &Cluster) {
    let link = format!("127.0.0.1:{}", hosts.ports[0]);
    hosts.run_ok_on("n1", &format!("cluster init --node n1 --link {link} --no-start"));
    fs::create_dir_all(hosts.path("resource.d/test")).unwrap();
    let root = hosts.directory.path().display();
    let agent = format!(
        "#!/bin/sh\ncd {root}\ncase $1 in\nmonitor) [ -e go ] || exit 7 ;;\n\
         start) touch starting; while [ -e starting ] && [ ! -e go ]; do sleep 0.1; done ;;\nesac\n"
    );
    write_program(&hosts.path("resource.d/test/slow"), &agent);
    let settings = hosts.path("n1/rotad.toml");
    let text = fs::read_to_string(&settings).unwrap();
    fs::write(settings, format!("ocf_root = \"{root}\"\n{text}")).unwrap();
    std::os::unix::fs::symlink(rotad_path(), hosts.path("rotad")).unwrap();
    let mut daemon = Command::new(hosts.path("rotad"));
    daemon.arg("--config").arg(hosts.path("n1")).stdout(Stdio::null());
    std::thread::spawn(move || daemon.status());
    hosts.wait_for_output("n1", "status", |status| status.contains("has quorum"));
}

#[test]
fn waits_and_event_streams_continue_across_reloads() {
    let Some(hosts) = Cluster::unconfigured_hosts() else { return };
    start_single_node(&hosts);
    let spawn = |args: &str, log: &str| {
        let mut command = Command::new(hosts.path("rsh"));
        command.args(["n1", "rota"]).args(args.split(' '));
        command.stdout(File::create(hosts.path(log)).unwrap()).spawn().unwrap()
    };
    let events = || fs::read_to_string(hosts.path("events")).unwrap();
    let mut follower = spawn("events --follow", "events");
    hosts.run_ok_on("n1", "property set stonith-enabled=false");
    wait_until("the first event", || events().contains("stonith-enabled"));
    let mut waiter =
        spawn("resource create s ocf:test:slow op start timeout=300 --force --wait", "out");
    wait_until("the start", || hosts.path("starting").exists());
    for _ in 0..2 {
        assert!(reload(&hosts, "n1").status.success());
    }
    assert!(waiter.try_wait().unwrap().is_none(), "--wait returned during the start");
    fs::write(hosts.path("go"), "").unwrap();
    assert!(waiter.wait().unwrap().success());
    hosts.run_ok_on("n1", "property set batch-limit=7");
    wait_until("the last event", || events().contains("batch-limit"));
    for change in ["stonith-enabled=false", "resource s added"] {
        assert_eq!(events().matches(change).count(), 1, "{}", events());
    }
    follower.kill().unwrap();
    follower.wait().unwrap();
}

#[test]
fn the_reload_command_fails_with_the_reason() {
    let Some(hosts) = Cluster::unconfigured_hosts() else { return };
    start_single_node(&hosts);
    let fails = |successor: &str, reason: &str| {
        fs::remove_file(hosts.path("rotad")).unwrap();
        write_program(&hosts.path("rotad"), &format!("#!/bin/sh\n{successor}\n"));
        let result = reload(&hosts, "n1");
        assert!(
            !result.status.success() && String::from_utf8_lossy(&result.stderr).contains(reason),
            "{result:?}"
        );
    };
    fails("echo too old; exit 1", "too old");
    hosts.run_ok_on("n1", "property set batch-limit=7");
    fails("exit 0", "the reloaded daemon: rotad exited");
    fails("exit 0", "not running");
}
