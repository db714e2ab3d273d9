//! Real daemons on the loopback interface, each configured in a directory of its own.

use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::time::{Duration, Instant};

/// A daemon process that is killed on drop.
pub struct Daemon(pub Child);

impl Drop for Daemon {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// The commands for one host of a test's cluster.
pub struct LoopbackHost {
    rota: PathBuf,
    root: PathBuf,
    config: PathBuf,
}

impl LoopbackHost {
    /// The host whose configuration is in the subdirectory `name` of `root`. `rota` is the program.
    pub fn new(rota: &Path, root: &Path, name: &str) -> Self {
        Self { rota: rota.to_owned(), root: root.to_owned(), config: root.join(name) }
    }

    /// The socket of the host's daemon.
    pub fn socket(&self) -> PathBuf {
        self.config.join("run/rota.sock")
    }

    /// `rota` as a client of the host's daemon, with `root` as its working directory.
    pub fn rota(&self) -> Command {
        let mut rota = Command::new(&self.rota);
        rota.current_dir(&self.root).env("ROTA_SOCKET", self.socket()).env_remove("CIB_file");
        rota
    }

    /// Runs a `cluster init` or `cluster join` command for the host, without starting its daemon.
    ///
    /// # Panics
    /// If the command fails.
    #[track_caller]
    pub fn configure(&self, args: &[&str], link: &str) {
        let mut rota = self.rota();
        rota.args(args).args(["--link", link, "--no-start", "--config"]).arg(&self.config);
        let output = rota.output().expect("rota is built");
        assert!(output.status.success(), "{args:?}: {}", String::from_utf8_lossy(&output.stderr));
    }

    /// The command that runs a daemon with the host's configuration.
    pub fn daemon(&self, program: &Path) -> Command {
        let mut daemon = Command::new(program);
        daemon.arg("--config").arg(&self.config);
        daemon
    }
}

/// Checks a condition at each interval until it holds.
///
/// # Panics
/// After the deadline, which only keeps a broken test from hanging.
#[track_caller]
pub fn wait_until(
    description: &str,
    deadline: Instant,
    interval: Duration,
    mut condition: impl FnMut() -> bool,
) {
    while !condition() {
        assert!(Instant::now() < deadline, "timed out waiting until {description}");
        std::thread::sleep(interval);
    }
}
