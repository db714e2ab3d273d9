//! Real alert agents that succeed, hang, fail or flood their output.

use std::collections::BTreeMap;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use rota_events::ClusterEvent;
use rota_events::alert::AlertTarget;
use rota_monitoring::alert_health::AlertHealth;
use rota_monitoring::alerts::AlertDispatcher;
use rota_monitoring::limits::{CONCURRENT_ALERTS_MAX, QUEUED_ALERTS_MAX};
use rota_test_programs::skip;
use rota_test_programs::write_program;
use rota_types::NodeId;
use tempfile::TempDir;
use tokio::runtime::Runtime;

struct AlertFixture {
    dir: TempDir,
    dispatcher: AlertDispatcher,
    _runtime: Runtime,
}

impl AlertFixture {
    fn new() -> Self {
        let runtime = Runtime::new().unwrap();
        let path = ("PATH".to_owned(), "/usr/bin:/bin".to_owned());
        let dispatcher = AlertDispatcher::new(
            runtime.handle().clone(),
            BTreeMap::from([path]),
            "2.1.5",
            Arc::default(),
            AlertHealth::new(Box::new(|_, _| ())),
        );
        let dir = TempDir::new().unwrap();
        // Agents run as another user when the test runs as root.
        std::fs::set_permissions(dir.path(), PermissionsExt::from_mode(0o777)).unwrap();
        Self { dir, dispatcher, _runtime: runtime }
    }

    fn write_agent(&self, name: &str, script: &str) -> PathBuf {
        let path = self.dir.path().join(name);
        write_program(&path, &format!("#!/bin/bash\n{script}\n"));
        path
    }

    fn send_alert(&mut self, path: &Path, recipient: &Path, timeout: Duration) {
        let mut target =
            AlertTarget::new(path.to_str().unwrap().into(), path.to_str().unwrap().into());
        target.recipient = recipient.to_str().unwrap().into();
        target.timeout = timeout;
        target.settings = vec![("colour".into(), "red".into()), ("a=b".into(), "c".into())];
        let node = ClusterEvent::Node { node: "n2".into(), id: NodeId(2), is_member: false };
        self.dispatcher.dispatch(&target, &node, &jiff::Zoned::now());
    }
}

/// Waits for a file to have `count` lines, and returns its lines.
fn wait_for_lines(path: &Path, count: usize) -> Vec<String> {
    let deadline = Instant::now() + Duration::from_secs(20);
    loop {
        let text = std::fs::read_to_string(path).unwrap_or_default();
        let lines: Vec<String> = text.lines().map(str::to_owned).collect();
        if lines.len() >= count || Instant::now() > deadline {
            return lines;
        }
        std::thread::sleep(Duration::from_millis(20));
    }
}

const LONG_TIMEOUT: Duration = Duration::from_secs(30);

#[test]
fn alert_agent_gets_event_variables_but_not_the_daemon_environment() {
    let mut fixture = AlertFixture::new();
    let out = fixture.dir.path().join("out");
    let agent = fixture.write_agent("agent", r#"env | sort > "$CRM_alert_recipient".new; mv "$CRM_alert_recipient".new "$CRM_alert_recipient""#);
    fixture.send_alert(&agent, &out, LONG_TIMEOUT);
    let all = wait_for_lines(&out, 10);
    let has = |line: &str| all.iter().any(|one| one == line);
    for name in ["CRM_alert", "CRM_notify"] {
        for rest in
            ["kind=node", "node=n2", "nodeid=2", "desc=lost", "version=2.1.5", "node_sequence=1"]
        {
            assert!(has(&format!("{name}_{rest}")), "{name}_{rest} in {all:#?}");
        }
    }
    assert!(has("colour=red"));
    assert!(!all.iter().any(|line| line.starts_with("CARGO") || line.starts_with("a=b")));
}

/// Whether any of these processes is alive.
fn any_alive(pids: &[String]) -> bool {
    pids.iter().any(|pid| Path::new("/proc").join(pid).join("exe").exists())
}

#[test]
fn hanging_agent_is_killed_with_its_children_and_delays_no_other() {
    let mut fixture = AlertFixture::new();
    let (out, pids) = (fixture.dir.path().join("out"), fixture.dir.path().join("pids"));
    let hangs =
        fixture.write_agent("hangs", r#"sleep 1000 & echo $! >> "$CRM_alert_recipient"; wait"#);
    let good = fixture.write_agent("good", r#"echo done >> "$CRM_alert_recipient""#);
    let timeout = Duration::from_secs(6);
    for _ in 0..CONCURRENT_ALERTS_MAX + 1 {
        fixture.send_alert(&hangs, &pids, timeout);
    }
    let first = wait_for_lines(&pids, CONCURRENT_ALERTS_MAX);
    fixture.send_alert(&good, &out, LONG_TIMEOUT);
    assert_eq!(wait_for_lines(&out, 1), ["done"]);
    // Nor does it delay another recipient of its own alert.
    let other = fixture.dir.path().join("other");
    fixture.send_alert(&hangs, &other, timeout);
    wait_for_lines(&other, 1);
    // The queued call ran too, and all children were killed.
    let children = wait_for_lines(&pids, CONCURRENT_ALERTS_MAX + 1);
    assert_eq!((first.len(), children.len()), (CONCURRENT_ALERTS_MAX, CONCURRENT_ALERTS_MAX + 1));
    let deadline = Instant::now() + timeout * 10;
    while any_alive(&children) && Instant::now() < deadline {
        std::thread::sleep(Duration::from_millis(50));
    }
    assert!(!any_alive(&children));
}

#[test]
fn floods_of_output_or_events_do_not_block() {
    let mut fixture = AlertFixture::new();
    let out = fixture.dir.path().join("out");
    let noisy = fixture.write_agent(
        "talks",
        r#"head -c 3000000 /dev/zero >&2; echo done >> "$CRM_alert_recipient"; exit 3"#,
    );
    fixture.send_alert(&noisy, &out, LONG_TIMEOUT);
    assert_eq!(wait_for_lines(&out, 1), ["done"]);
    let hangs = fixture.write_agent("hangs", "exec sleep 1000");
    let began = Instant::now();
    for _ in 0..QUEUED_ALERTS_MAX * 4 {
        fixture.send_alert(&hangs, &out, Duration::from_secs(600));
    }
    assert!(began.elapsed() < Duration::from_secs(300), "it was waited for");
}

#[test]
fn pacemaker_sample_file_alert_agent_runs_unmodified() {
    let sample = Path::new("/usr/share/pacemaker/alerts/alert_file.sh.sample");
    if !sample.exists() {
        skip::missing(&format!("no {}", sample.display()));
        return;
    }
    let mut fixture = AlertFixture::new();
    let agent = fixture.dir.path().join("alert_file.sh");
    write_program(&agent, &std::fs::read_to_string(sample).unwrap());
    let out = fixture.dir.path().join("out");
    fixture.send_alert(&agent, &out, LONG_TIMEOUT);
    let output = wait_for_lines(&out, 1);
    assert!(output[0].ends_with("Node 'n2' is now 'lost'"), "{output:?}");
}
