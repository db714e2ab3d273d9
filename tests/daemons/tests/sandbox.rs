//! The sandbox, as the README shows it: real daemons, a power-cut, another host answers.
//!
//! `ROTA_BIN_DIR` says where the programs are; otherwise those beside `rota` are used, and built
//! when they are missing.

mod agents;

use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::time::{Duration, Instant};

use rota_test_programs::write_program;

/// The timeout for waits, long enough for a busy machine.
const WAIT_TIMEOUT: Duration = Duration::from_secs(60);

struct Sandbox {
    bin_dir: PathBuf,
    dir: PathBuf,
    /// The user to run as, if not the current one.
    user: Option<u32>,
    _parent: tempfile::TempDir,
}

impl Sandbox {
    fn new() -> Self {
        let parent = tempfile::Builder::new().prefix("rota").tempdir_in("/tmp").unwrap();
        let dir = parent.path().join("sandbox");
        Self { bin_dir: find_bin_dir(), dir, user: None, _parent: parent }
    }

    /// A sandbox for a non-root user, who may have no access to the build directory.
    fn for_user(user: u32) -> Self {
        let mut sandbox = Self::new();
        let home = sandbox._parent.path();
        let programs = home.join("bin");
        std::fs::create_dir(&programs).unwrap();
        for name in ["rota", "rotad", "rota-keeper", "rota-bmc"] {
            let (from, to) = (sandbox.bin_dir.join(name), programs.join(name));
            // Hard links do not work across file systems.
            std::fs::hard_link(&from, &to)
                .or_else(|_| std::fs::copy(&from, &to).map(drop))
                .unwrap();
        }
        std::os::unix::fs::chown(home, Some(user), Some(user)).unwrap();
        (sandbox.bin_dir, sandbox.user) = (programs, Some(user));
        sandbox
    }

    fn run(&self, args: &[&str]) -> Output {
        let mut command = Command::new(self.bin_dir.join("rota"));
        if let Some(user) = self.user {
            command.uid(user).gid(user).env("ROTA_BIN_DIR", &self.bin_dir);
        }
        command.arg("sandbox").args(args).env("ROTA_SANDBOX", &self.dir).output().unwrap()
    }

    /// Runs a command that must succeed, and returns its output.
    #[track_caller]
    fn run_ok(&self, args: &[&str]) -> String {
        let result = self.run(args);
        let output = String::from_utf8_lossy(&result.stdout).into_owned();
        let errors = String::from_utf8_lossy(&result.stderr);
        if !result.status.success() {
            let logs = self.run(&["log"]).stdout;
            eprintln!("{}", String::from_utf8_lossy(&logs));
            panic!("rota sandbox {args:?}: {output}{errors}");
        }
        output
    }

    /// The service's reply, such as `n1 answers (process 123)`.
    fn service_reply(&self) -> String {
        let status = self.run_ok(&["status"]);
        let line = status.lines().find(|line| line.trim_start().starts_with("http://")).unwrap();
        line.split_once(": ").unwrap().1.to_owned()
    }

    #[track_caller]
    fn wait_for_reply(&self, description: &str, predicate: impl Fn(&str) -> bool) {
        let deadline = Instant::now() + WAIT_TIMEOUT;
        while !predicate(&self.service_reply()) {
            assert!(Instant::now() < deadline, "{description}: {}", self.run_ok(&["log"]));
            std::thread::sleep(Duration::from_millis(100));
        }
    }

    #[track_caller]
    fn wait_all_online(&self) {
        let deadline = Instant::now() + WAIT_TIMEOUT;
        loop {
            let status = self.run_ok(&["status"]);
            if status.lines().filter(|line| line.ends_with(" online")).count() == 3 {
                return;
            }
            assert!(Instant::now() < deadline, "not all come back: {status}");
            std::thread::sleep(Duration::from_millis(100));
        }
    }

    /// Processes that belong to it, by the mark in their environment.
    fn processes(&self) -> Vec<String> {
        let mark = format!("ROTA_SANDBOX_HOST={}/", self.dir.display());
        let all = std::fs::read_dir("/proc").unwrap().flatten();
        all.filter(|entry| {
            let environment = std::fs::read(entry.path().join("environ")).unwrap_or_default();
            environment
                .split(|byte| *byte == 0)
                .any(|variable| variable.starts_with(mark.as_bytes()))
        })
        .map(|entry| entry.file_name().to_string_lossy().into_owned())
        .collect()
    }
}

impl Drop for Sandbox {
    fn drop(&mut self) {
        self.run(&["down"]);
    }
}

fn find_bin_dir() -> PathBuf {
    if let Some(dir) = std::env::var_os("ROTA_BIN_DIR") {
        return std::path::absolute(dir).unwrap();
    }
    let dir = Path::new(crate::cli_cluster::rota_program()).parent().unwrap().to_owned();
    if ["rota", "rotad", "rota-bmc", "rota-keeper"].iter().any(|name| !dir.join(name).exists()) {
        let mut build = Command::new(env!("CARGO"));
        build.args([
            "build",
            "--bins",
            "-p",
            "rota-cli",
            "-p",
            "rotad",
            "-p",
            "rota-fencing-devices",
            "-p",
            "rota-runner",
        ]);
        if dir.ends_with("release") {
            build.arg("--release");
        }
        assert!(build.status().unwrap().success());
    }
    dir
}

#[test]
fn slow_a_host_without_power_is_fenced_and_its_service_moves() {
    let sandbox = Sandbox::new();
    let output = sandbox.run_ok(&["up"]);
    assert!(output.contains("What to try next"), "{output}");
    let before = sandbox.service_reply();

    // A second "up" changes nothing.
    assert!(sandbox.run_ok(&["up"]).contains("is up already"));

    // A daemon crash does not affect the service.
    let host = before.split_whitespace().next().unwrap().to_owned();
    sandbox.run_ok(&["crash", &host]);
    assert_eq!(sandbox.service_reply(), before);

    let output = sandbox.run_ok(&["kill", &host]);
    assert!(output.contains(&format!("{host} is off: ")), "no proof is told: {output}");
    let after = sandbox.service_reply();
    assert!(!after.starts_with(&host), "{host} is off, but {after}");

    // The BMC switched it on again: it comes back, and the service stays where it is.
    sandbox.wait_all_online();
    assert_eq!(sandbox.service_reply(), after);

    // Manual fencing reports its confirmation, even though the host is on again.
    let requester = after.split_whitespace().next().unwrap();
    let output = sandbox.run_ok(&["exec", requester, "stonith", "fence", &host]);
    assert!(output.contains(&format!("{host}: fenced: ")), "{output}");
    sandbox.wait_all_online();
    sandbox.run_ok(&["exec", requester, "stonith", "fence", &host, "--off"]);
    let output = sandbox.run_ok(&["exec", requester, "compat", "stonith_admin", "-H", &host]);
    assert!(output.contains(&format!("was able to turn off node {host}")), "{output}");
    sandbox.run_ok(&["power", &host, "on"]);
    sandbox.wait_all_online();

    // Repeating a cut is harmless. A host that has not rejoined is not fenced again.
    sandbox.run_ok(&["cut", &host]);
    sandbox.run_ok(&["cut", &host]);
    let output = sandbox.run_ok(&["kill", &host]);
    assert!(output.contains("is not fenced"), "{output}");
    sandbox.run_ok(&["power", &host, "on"]);
    sandbox.run_ok(&["mend"]);
    sandbox.wait_all_online();

    // Alone, without quorum, a host stops what it runs; with quorum it is started again.
    let host = after.split_whitespace().next().unwrap().to_owned();
    let others = ["n1", "n2", "n3"].into_iter().filter(|other| *other != host);
    for other in others.clone() {
        sandbox.run_ok(&["power", other, "off"]);
    }
    sandbox.wait_for_reply("a minority stops", |answer| answer == "no response");
    for other in others {
        sandbox.run_ok(&["power", other, "on"]);
    }
    sandbox.wait_for_reply("with quorum it runs again", |answer| answer != "no response");

    sandbox.run_ok(&["down"]);
    assert_eq!(sandbox.processes(), Vec::<String>::new());
    assert!(!sandbox.dir.exists());
    let refused = sandbox.run(&["status"]);
    assert!(String::from_utf8_lossy(&refused.stderr).contains("no sandbox is up"));
}

/// The README promises this, and tests run as root would miss a regression.
#[test]
fn slow_sandbox_works_without_root() {
    const NOBODY: u32 = 65_534;
    if !nix::unistd::geteuid().is_root() {
        return println!("the other tests show it");
    }
    let sandbox = Sandbox::for_user(NOBODY);
    sandbox.run_ok(&["up"]);
    let before = sandbox.service_reply();
    let host = before.split_whitespace().next().unwrap().to_owned();
    sandbox.run_ok(&["crash", &host]);
    assert_eq!(sandbox.service_reply(), before);
    sandbox.run_ok(&["kill", &host]);
    let after = sandbox.service_reply();
    assert!(after.contains(" answers") && !after.starts_with(&host), "{host} is off, but {after}");
    sandbox.run_ok(&["down"]);
    assert_eq!(sandbox.processes(), Vec::<String>::new());
}

/// An agent that logs its actions and notification variables.
const NOTIFY_LOGGING_AGENT: &str = r#"#!/bin/sh
base=$OCF_RESKEY_dir/$OCF_RESKEY_CRM_meta_on_node
if [ "$1" = monitor ]; then [ -e "$base.on" ] || exit 7; exit 0; fi
{
    echo "$1 $OCF_RESKEY_CRM_meta_notify_type $OCF_RESKEY_CRM_meta_notify_operation"
    echo "start=$OCF_RESKEY_CRM_meta_notify_start_uname."
    echo "stop=$OCF_RESKEY_CRM_meta_notify_stop_uname."
    echo "active=$OCF_RESKEY_CRM_meta_notify_active_uname."
    echo "max=$OCF_RESKEY_CRM_meta_clone_max"
} >> "$base.log"
case $1 in start) : > "$base.on" ;; stop) rm -f "$base.on" ;; esac
exit 0
"#;

#[test]
fn slow_clones_get_notifications_and_action_requests_log_their_reason() {
    let sandbox = Sandbox::new();
    sandbox.run_ok(&["up"]);
    let agent = sandbox.dir.join("ocf/resource.d/rota-sandbox/tell");
    write_program(&agent, NOTIFY_LOGGING_AGENT);
    let log_dir = sandbox.dir.join("told");
    std::fs::create_dir(&log_dir).unwrap();
    let dir = format!("dir={}", log_dir.display());
    let on_n1 = |args: &[&str]| sandbox.run_ok(&[&["exec", "n1"], args].concat());
    let create = ["resource", "create", "told", "ocf:rota-sandbox:tell", &dir, "clone"];
    on_n1(&[&create[..], &["notify=true", "--force", "--wait"]].concat());

    let sorted = |line: &str| -> Vec<String> {
        let names = line.split_once('=').unwrap().1.trim_end_matches('.');
        let mut names: Vec<String> = names.split_whitespace().map(str::to_owned).collect();
        names.sort();
        names
    };
    let log = std::fs::read_to_string(log_dir.join("n2.log")).unwrap();
    let lines: Vec<&str> = log.lines().collect();
    assert_eq!(lines[0].trim_end(), "start", "{log}");
    assert_eq!(sorted(lines[1]), ["n1", "n2", "n3"], "{log}");
    assert_eq!(lines[2], "stop= .", "an empty list is one blank: {log}");
    assert_eq!(lines[4], "max=3", "{log}");
    assert_eq!(lines[5], "notify post start", "{log}");

    on_n1(&["resource", "disable", "told-clone", "--wait"]);
    let log = std::fs::read_to_string(log_dir.join("n2.log")).unwrap();
    let lines: Vec<&str> = log.lines().skip_while(|l| *l != "notify pre stop").collect();
    assert_eq!(sorted(lines[2]), ["n1", "n2", "n3"], "{log}");
    assert_eq!(sorted(lines[3]), ["n1", "n2", "n3"], "{log}");

    let why = on_n1(&["resource", "why", "told"]);
    assert!(why.contains("it is disabled (target-role=Stopped of told-clone)"), "{why}");
    let plan = on_n1(&["simulate", "--explain"]);
    assert!(plan.contains("What will change:\n  nothing"), "{plan}");
    assert!(plan.contains("told:0: it is disabled"), "{plan}");
    on_n1(&["resource", "ban", "web", "--wait"]);
    let daemon_log = sandbox.run_ok(&["log"]);
    for reason in [
        ": told:1 stops on",
        "it is disabled (target-role=Stopped of told-clone)",
        "location cli-ban-web-on-n",
    ] {
        assert!(daemon_log.contains(reason), "no order says '{reason}':\n{daemon_log}");
    }
}

/// A witness has no fence device, so waiting for its fencing would block all starts.
#[test]
fn slow_lost_witness_blocks_nothing_and_its_vote_counts() {
    let sandbox = Sandbox::new();
    sandbox.run_ok(&["--hosts", "2+1"]);
    let status = || sandbox.run_ok(&["exec", "n1", "status"]);
    let output = status();
    assert!(
        output.contains("n3               witness\n") && !output.contains("attention"),
        "{output}"
    );
    assert!(sandbox.run_ok(&["exec", "n1", "compat", "crm_mon", "-1"]).contains("n3: standby"));

    sandbox.run_ok(&["kill", "n3"]);
    let deadline = Instant::now() + WAIT_TIMEOUT;
    while !status().contains("the witness n3 is offline") {
        assert!(Instant::now() < deadline, "{}", status());
        std::thread::sleep(Duration::from_millis(100));
    }
    let before = sandbox.service_reply();
    let (at, other) = if before.starts_with("n1") { ("n1", "n2") } else { ("n2", "n1") };
    sandbox.run_ok(&["exec", other, "resource", "move", "front", other, "--wait=30"]);
    sandbox.wait_for_reply("it moves without a proof", |output| output.starts_with(other));

    sandbox.run_ok(&["power", "n3", "on"]);
    while !status().contains("n3               witness\n") {
        assert!(Instant::now() < deadline, "{}", status());
        std::thread::sleep(Duration::from_millis(100));
    }
    sandbox.run_ok(&["kill", other]);
    sandbox.wait_for_reply("the other one and the witness are a majority", |output| {
        output.starts_with(at)
    });
}

#[test]
fn sandbox_down_keeps_a_directory_that_is_not_a_sandbox() {
    let sandbox = Sandbox::new();
    std::fs::create_dir(&sandbox.dir).unwrap();
    std::fs::write(sandbox.dir.join("letter"), "dear").unwrap();
    assert!(!sandbox.run(&["down"]).status.success());
    assert!(!sandbox.run(&["up"]).status.success());
    assert!(sandbox.dir.join("letter").exists());
}

#[test]
fn slow_concurrent_changes_are_all_kept() {
    const WRITES_PER_WRITER: usize = 15;
    let sandbox = Sandbox::new();
    sandbox.run_ok(&["up"]);
    let on = |node: &str, args: &[&str]| sandbox.run(&[&["exec", node], args].concat());
    let modify = |value: &str| {
        format!(
            r#"<cluster_property_set id="cib-bootstrap-options"><nvpair id="cib-bootstrap-options-c"
               name="c" value="{value}"/></cluster_property_set>"#
        )
    };
    // Each writer sets its own property in the same set.
    let write = |writer: &str, value: &str| match writer {
        "a" => on("n1", &["property", "set", "--force", &format!("a={value}")]),
        "b" => on("n2", &["compat", "crm_attribute", "-t", "crm_config", "-n", "b", "-v", value]),
        "c" => {
            let text = modify(value);
            let args = ["compat", "cibadmin", "--modify", "--allow-create", "--scope"];
            on("n3", &[&args[..], &["crm_config", "--xml-text", &text]].concat())
        }
        _ => on("n2", &["property", "set", "--force", &format!("d={value}")]),
    };
    std::thread::scope(|scope| {
        for writer in ["a", "b", "c", "d"] {
            scope.spawn(move || {
                for round in 1..=WRITES_PER_WRITER {
                    // A writer that loses too many races fails, and retries.
                    let result =
                        (0..20).any(|_| write(writer, &round.to_string()).status.success());
                    assert!(result, "{writer}={round}");
                }
            });
        }
    });
    let config = sandbox.run_ok(&["exec", "n1", "property", "config"]);
    for writer in ["a", "b", "c", "d"] {
        assert!(config.contains(&format!("  {writer}={WRITES_PER_WRITER}\n")), "{config}");
    }
}

/// On a lagging node a needed change can look like a no-op.
#[test]
fn slow_lagging_node_does_not_confirm_a_no_op() {
    let sandbox = Sandbox::new();
    sandbox.run_ok(&["up"]);
    let on = |node: &str, line: &str| {
        sandbox.run(&[vec!["exec", node], line.split(' ').collect()].concat())
    };
    for line in ["property set stonith-enabled=false --force", "node standby n3 --wait=60"] {
        assert!(on("n3", line).status.success(), "{line}");
    }
    sandbox.run_ok(&["cut", "n3"]);
    assert!(on("n1", "node unstandby n3").status.success());
    assert!(on("n1", "resource create new ocf:test:None --force --disabled").status.success());
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("cib.xml").display().to_string();
    assert!(on("n1", &format!("cluster cib {file}")).status.success());
    let push = format!("cluster cib-push {file}");
    // Each waits for a quorum as long as the daemon lets it.
    std::thread::scope(|scope| {
        for line in ["node standby n3", "resource cleanup new", &push] {
            scope.spawn(move || {
                let output = String::from_utf8(on("n3", line).stderr).unwrap();
                assert!(output.contains("quorum"), "{line}: {output}");
            });
        }
    });
    assert!(on("n3", "node attribute").status.success(), "a question needs no quorum");
}

/// An agent whose start waits for a file that makes it succeed or fail.
const BLOCKING_START_AGENT: &str = r#"#!/bin/sh
if [ "$1" = monitor ]; then [ -e "$OCF_RESKEY_dir/on" ] || exit 7; exit 0; fi
if [ "$1" = start ]; then
    until [ -e "$OCF_RESKEY_dir/go" ] || [ -e "$OCF_RESKEY_dir/fail" ]; do sleep 0.1; done
    [ -e "$OCF_RESKEY_dir/go" ] || exit 1
    : > "$OCF_RESKEY_dir/on"
fi
[ "$1" = stop ] && rm -f "$OCF_RESKEY_dir/on"
exit 0
"#;

#[test]
fn slow_all_nodes_show_pending_actions_and_wait_reports_the_result() {
    let sandbox = Sandbox::new();
    sandbox.run_ok(&["up"]);
    let agent = sandbox.dir.join("ocf/resource.d/rota-sandbox/gate");
    write_program(&agent, BLOCKING_START_AGENT);
    let gate = sandbox.dir.join("gate");
    std::fs::create_dir(&gate).unwrap();
    let dir = format!("dir={}", gate.display());
    let on = |node: &str, args: &[&str]| sandbox.run(&[&["exec", node], args].concat());
    let output = |result: &Output| String::from_utf8_lossy(&result.stdout).into_owned();

    sandbox.run_ok(&[
        "exec",
        "n1",
        "resource",
        "create",
        "g",
        "ocf:rota-sandbox:gate",
        &dir,
        "meta",
        "failure-timeout=1s",
        "--force",
    ]);
    // The start outlasts `failure-timeout`.
    std::thread::sleep(Duration::from_secs(2));
    for node in ["n1", "n2", "n3"] {
        let deadline = Instant::now() + WAIT_TIMEOUT;
        while !output(&on(node, &["compat", "crm_mon", "-1"])).contains("Starting") {
            assert!(Instant::now() < deadline, "{node} does not show what is under way");
        }
        assert!(output(&on(node, &["status"])).contains("g_start_0 on n"), "{node}");
        assert!(output(&on(node, &["cib", "query"])).contains(r#"op-status="-1""#), "{node}");
        let started = on(node, &["status", "query", "resource", "g", "is-state", "started"]);
        assert_eq!(output(&started).trim(), "False", "{node}");
        let why = output(&on(node, &["resource", "why", "g"]));
        assert!(why.starts_with("g is starting on n"), "{why}");
    }
    sandbox.run_ok(&["exec", "n1", "resource", "meta", "g", "failure-timeout="]);
    std::fs::write(gate.join("fail"), "").unwrap();
    let failed = on("n2", &["resource", "enable", "g", "--wait"]);
    let why = String::from_utf8_lossy(&failed.stderr);
    assert!(!failed.status.success() && why.contains("g does not run"), "{why}");

    std::fs::write(gate.join("go"), "").unwrap();
    sandbox.run_ok(&["exec", "n2", "resource", "cleanup", "g"]);
    let runs = output(&on("n2", &["resource", "enable", "g", "--wait"]));
    assert!(runs.contains("g runs on n"), "{runs}");
    for node in ["n1", "n2", "n3"] {
        assert!(!output(&on(node, &["status"])).contains("Pending actions"), "{node}");
    }
}

/// A disk restored from a backup or snapshot lacks entries that the node had acknowledged.
#[test]
fn node_with_an_outdated_disk_resynchronises() {
    let sandbox = Sandbox::new();
    sandbox.run_ok(&["up"]);
    let set = |option: &str| drop(sandbox.run_ok(&["exec", "n1", "property", "set", option]));
    // Else the others would switch it on at once.
    set("stonith-action=off");
    let (log, old) = (sandbox.dir.join("n3/state/log"), sandbox.dir.join("old"));
    let copy = |from: &Path, to: &Path| {
        assert!(Command::new("cp").arg("-r").args([from, to]).status().unwrap().success());
    };
    copy(&log, &old);
    (1..=10).for_each(|seconds| set(&format!("stonith-timeout={seconds}0s")));
    let n3_is = |state: &str| {
        let deadline = Instant::now() + WAIT_TIMEOUT;
        let line = format!("n3 {state}");
        let predicate = |output: String| {
            output.lines().any(|one| one.split_whitespace().collect::<Vec<_>>().join(" ") == line)
        };
        while !predicate(sandbox.run_ok(&["exec", "n1", "status"])) {
            assert!(Instant::now() < deadline, "{line}: {}", sandbox.run_ok(&["log"]));
            std::thread::sleep(Duration::from_millis(100));
        }
    };
    sandbox.run_ok(&["power", "n3", "off"]);
    n3_is("offline");
    std::fs::remove_dir_all(&log).unwrap();
    copy(&old, &log);
    sandbox.run_ok(&["power", "n3", "on"]);
    n3_is("online");
    assert!(log.with_file_name("log.damaged-1").exists(), "the old Raft log is kept");
}

#[test]
fn cluster_is_recovered_from_one_of_three_disks() {
    let sandbox = Sandbox::new();
    sandbox.run_ok(&["up"]);
    for option in ["stonith-action=off", "stonith-timeout=77s"] {
        sandbox.run_ok(&["exec", "n3", "property", "set", option]);
    }
    ["n1", "n2", "n3"].iter().for_each(|host| drop(sandbox.run_ok(&["power", host, "off"])));
    let recover = |sure: &[&str]| {
        let mut command = Command::new(sandbox.bin_dir.join("rotad"));
        command.arg("--config").arg(sandbox.dir.join("n3")).arg("recover").args(sure);
        let deadline = Instant::now() + WAIT_TIMEOUT;
        loop {
            let result = command.output().unwrap();
            let output =
                String::from_utf8_lossy(&[result.stdout, result.stderr].concat()).into_owned();
            // On a busy machine, the relay of a powered-off host closes late and looks like a daemon.
            if !output.contains("the cluster is still running") || Instant::now() > deadline {
                return (result.status.success(), output);
            }
        }
    };
    let (result, output) = recover(&[]);
    assert!(!result && output.contains("Nodes to be removed: n1, n2."), "{output}");
    let (result, output) = recover(&["--yes"]);
    assert!(result, "{output}");

    sandbox.run_ok(&["power", "n3", "on"]);
    let deadline = Instant::now() + WAIT_TIMEOUT;
    // The daemon takes a moment to begin.
    let status = || String::from_utf8(sandbox.run(&["exec", "n3", "status"]).stdout).unwrap();
    let is_whole = |output: String| output.contains("has quorum") && !output.contains("\n  n1 ");
    while !is_whole(status()) {
        assert!(Instant::now() < deadline, "{}", sandbox.run_ok(&["log"]));
        std::thread::sleep(Duration::from_millis(100));
    }
    let options = sandbox.run_ok(&["exec", "n3", "property", "config"]);
    assert!(options.contains("77s"), "{options}");
    sandbox.wait_for_reply("the service runs on the host that is left", |output| {
        output.starts_with("n3")
    });

    // The history continues after the recovery.
    sandbox.run_ok(&["exec", "n3", "property", "set", "stonith-timeout=78s"]);
    let past = || sandbox.run_ok(&["exec", "n3", "history", "--changes"]);
    while !past().contains("stonith-timeout=78s") {
        assert!(Instant::now() < deadline, "{}", past());
        std::thread::sleep(Duration::from_millis(100));
    }
}

/// The node's departure ends quorum, so no membership change can record it.
#[test]
fn slow_forced_stop_completes_although_it_ends_quorum() {
    let sandbox = Sandbox::new();
    sandbox.run_ok(&["up"]);
    sandbox.run_ok(&["exec", "n1", "cluster", "stop", "n3"]);
    let output = sandbox.run_ok(&["exec", "n1", "cluster", "stop", "n2", "--force"]);
    assert!(output.contains("n2 has left"), "{output}");
    let status = sandbox.run(&["exec", "n1", "status"]).stdout;
    let status = String::from_utf8_lossy(&status);
    // Reasons may end with that word, too.
    let is_offline = |line: &&str| line.split_whitespace().skip(1).eq(["offline"]);
    assert_eq!(status.lines().filter(is_offline).count(), 2, "{status}");
}
