//! A guard process that kills an agent's group if the caller is killed or frozen.
//!
//! A fence agent that outlives its daemon has no deadline. It could switch a power supply on during the next fencing,
//! so that a host counts as off without ever losing power. A parent-death signal would reach only the agent, and not
//! the tool that it runs.

use std::io;
use std::process::Stdio;

use nix::unistd::Pid;
use tokio::process::{Child, Command};
use tokio::task::spawn_blocking;
use tokio::time::{Instant, timeout_at};

use crate::process::limits::GUARD_GRACE;

/// The guard runs in bash, because `sh` cannot read from a pipe with a timeout.
const SHELL: &str = "/bin/bash";

/// The guard's script: it kills the group when the caller's pipe closes or the timeout expires. The guard is a member
/// of the group, so the group ID cannot have been reused.
const SCRIPT: &str = r#"read -r -t "$1"; kill -KILL 0"#;

/// The guard process. Dropping it disarms the guard.
pub(crate) struct KillGuard(Child);

impl KillGuard {
    /// Spawns a guard in `group`, which kills the group when this process exits or shortly after the deadline.
    ///
    /// # Errors
    /// If the guard cannot be started before the deadline.
    pub(crate) async fn spawn(group: Pid, deadline: Instant) -> io::Result<Self> {
        // Use a blocking thread, because a spawn blocks while the kernel reads the program from disk.
        let spawning = spawn_blocking(move || {
            let timeout = deadline.saturating_duration_since(Instant::now()) + GUARD_GRACE;
            let seconds = format!("{:.3}", timeout.as_secs_f64());
            Command::new(SHELL)
                .args(["--norc", "-c", SCRIPT, "rota-guard", &seconds])
                .env_clear()
                .current_dir("/")
                .process_group(group.as_raw())
                .stdin(Stdio::piped())
                .stdout(Stdio::null())
                .stderr(Stdio::null())
                .spawn()
                .map(Self)
        });
        timeout_at(deadline, spawning).await??
    }
}

impl Drop for KillGuard {
    /// Kills the guard before its input closes, so that processes left by a normal exit survive.
    fn drop(&mut self) {
        if let Err(error) = self.0.start_kill() {
            tracing::debug!(%error, "the guard process has already exited");
        }
    }
}
