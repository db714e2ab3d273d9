//! The store of a tie-breaker: a file that stands in for a shared disk, or an arbiter on the lab's client.

use std::process::{Child, Command, Stdio};

use rota_lab::{Cluster, Lab, wait_until};

use crate::common::fixture::{ClusterFixture, WAIT_TIMEOUT};

/// The address of the lab's client, where the arbiter runs.
const ARBITER_ADDRESS: &str = "10.10.0.200";

#[derive(Clone, Copy, PartialEq)]
pub enum Model {
    Disk,
    Arbiter,
}

pub struct TieBreakerStore<'a> {
    lab: &'a Lab,
    model: Model,
    /// The disk file, or the arbiter's directory.
    path: String,
    /// The `rota` program that serves as the arbiter.
    program: String,
    arbiter: Option<Child>,
}

impl<'a> TieBreakerStore<'a> {
    /// Creates an empty store. An arbiter is of the fixture's release.
    pub fn create(fixture: &ClusterFixture<'a>, model: Model) -> Self {
        let mut store = Self {
            lab: fixture.lab,
            model,
            path: format!("{}/tie-breaker", fixture.lab.dir().display()),
            program: fixture.cluster.program_path("rota"),
            arbiter: None,
        };
        store.wipe();
        store
    }

    /// Makes this store the cluster's tie-breaker.
    pub fn add_to(&self, fixture: &ClusterFixture<'_>) {
        let store = match self.model {
            Model::Disk => format!("disk device={}", self.path),
            Model::Arbiter => {
                let issue = || self.arbiter_command("token").output().unwrap();
                wait_until("the arbiter has a key", WAIT_TIMEOUT, || Ok(issue().status.success()))
                    .unwrap();
                let line = String::from_utf8(issue().stdout).unwrap();
                format!("net {}", line.split_whitespace().last().unwrap())
            }
        };
        fixture.run(fixture.host(1), &format!("quorum device add model {store}"));
    }

    /// Makes the store unreachable.
    pub fn lose(&mut self) {
        self.stop_arbiter();
        // The daemons keep the disk open, so removing its file would not affect them.
        let _absent = match self.model {
            Model::Disk => std::fs::write(&self.path, []),
            Model::Arbiter => std::fs::remove_dir_all(&self.path),
        };
    }

    /// Replaces the store with an empty one.
    pub fn wipe(&mut self) {
        self.lose();
        match self.model {
            Model::Disk => std::fs::write(&self.path, vec![0; 1 << 20]).unwrap(),
            Model::Arbiter => self.start_arbiter(),
        }
    }

    /// Restarts the arbiter with the program of another release. It keeps its records.
    pub fn upgrade_arbiter(&mut self, release: &Cluster<'_>) {
        self.stop_arbiter();
        self.program = release.program_path("rota");
        self.start_arbiter();
    }

    fn start_arbiter(&mut self) {
        let mut serve = self.arbiter_command("serve");
        let child = self.lab.as_client(move || serve.stdin(Stdio::null()).spawn());
        self.arbiter = Some(child.unwrap().unwrap());
    }

    fn stop_arbiter(&mut self) {
        if let Some(mut arbiter) = self.arbiter.take() {
            arbiter.kill().unwrap();
            arbiter.wait().unwrap();
        }
    }

    fn arbiter_command(&self, verb: &str) -> Command {
        let mut command = Command::new(&self.program);
        command.args(["arbiter", verb, ARBITER_ADDRESS, "--directory", &self.path]);
        command
    }
}

impl Drop for TieBreakerStore<'_> {
    fn drop(&mut self) {
        self.lose();
    }
}

/// Waits until both nodes reach the tie-breaker, and neither holds the claim.
pub fn wait_until_usable(fixture: &ClusterFixture<'_>) {
    let status = || fixture.run(fixture.host(1), "quorum device status");
    let is_usable = || Ok(status().matches(": usable\n").count() == 2);
    wait_until("the claim is clear", WAIT_TIMEOUT, is_usable).unwrap();
}
