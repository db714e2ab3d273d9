//! Shared test fixtures: a temporary agent directory, and requests.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use rota_runner::{Action, Agent, Config, Keeper, OpId, Request, Runner};
use rota_test_programs::write_program;
use tempfile::TempDir;

/// A temporary directory for agents, the journal and the agents' output files.
pub struct RunnerFixture {
    pub dir: TempDir,
}

impl RunnerFixture {
    pub fn new() -> Self {
        let dir = tempfile::tempdir().expect("temporary directory");
        std::fs::create_dir_all(dir.path().join("ocf/resource.d/test")).expect("agents' directory");
        Self { dir }
    }

    /// Adds `ocf:test:NAME`, a shell script.
    pub fn install_agent(&self, name: &str, script: &str) {
        self.write_script(&self.path(&format!("ocf/resource.d/test/{name}")), script);
    }

    /// Writes an executable script.
    pub fn write_script(&self, path: &Path, script: &str) {
        write_program(path, &format!("#!/bin/sh\ncd {}\n{script}\n", self.dir.path().display()));
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    pub fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.path(name)).unwrap_or_default()
    }

    pub fn config(&self) -> Config {
        Config {
            ocf_root: self.path("ocf"),
            init_dir: self.path("init.d"),
            keeper: Some(Keeper {
                program: env!("CARGO_BIN_EXE_rota-keeper").into(),
                args: vec![],
            }),
            journal: Some(self.path("journal")),
            ..Config::default()
        }
    }

    pub fn runner(&self) -> Runner {
        Runner::open(self.config()).expect("runner").0
    }
}

/// A runner for the agents that are installed on this machine.
pub fn system_agents_runner(fixture: &RunnerFixture) -> Runner {
    let config = Config { ocf_root: "/usr/lib/ocf".into(), ..fixture.config() };
    Runner::open(config).expect("runner").0
}

/// A request with a generous timeout and default fields.
pub fn request(agent: &str, resource: &str, action: Action) -> Request {
    static NEXT: AtomicU64 = AtomicU64::new(1);
    Request {
        op: OpId(NEXT.fetch_add(1, Ordering::Relaxed)),
        note: String::new(),
        resource: resource.into(),
        instance: Request::instance_name(resource, false),
        agent: agent.parse::<Agent>().expect("agent"),
        action,
        interval: None,
        timeout: Duration::from_secs(20),
        node_name: "node1".into(),
        node_uuid: "1".into(),
        params: BTreeMap::new(),
        meta: BTreeMap::new(),
    }
}

/// Polls until the condition holds.
#[track_caller]
pub fn eventually(description: &str, mut condition: impl FnMut() -> bool) {
    let end = Instant::now() + Duration::from_secs(20);
    while !condition() {
        assert!(Instant::now() < end, "never happened: {description}");
        std::thread::sleep(Duration::from_millis(5));
    }
}

/// Whether a process exists and is not a zombie.
pub fn is_alive(pid: &str) -> bool {
    let stat = std::fs::read_to_string(format!("/proc/{}/stat", pid.trim())).unwrap_or_default();
    stat.rsplit_once(") ").is_some_and(|(_, rest)| !rest.starts_with(['Z', 'X']))
}
