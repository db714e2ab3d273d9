//! A process that ends an agent's group when the caller cannot: it was killed, or stands still.
//!
//! A fence agent that outlives its daemon has no deadline, and nobody knows of it. (One switched a supply on in the
//! middle of the next fencing: the host never lost its power, and counted as off.) A signal at the parent's death
//! would reach the agent alone, and not the program that it talks to the device with.

use std::io;
use std::process::Stdio;

use nix::unistd::Pid;
use tokio::process::{Child, Command};
use tokio::task::spawn_blocking;
use tokio::time::{Instant, timeout_at};

use crate::limits::GUARD_LATER;

/// `sh` cannot wait for a pipe and for a time at once.
const SHELL: &str = "/bin/bash";

/// Nobody writes to its input, which ends with the caller. It is in the group itself: that number is nobody else's.
const SCRIPT: &str = r#"read -r -t "$1"; kill -KILL 0"#;

/// Stands by until it is dropped.
pub(crate) struct Guard(Child);

impl Guard {
    /// Joins a group, and kills it when this process has ended, or a little after the deadline.
    ///
    /// # Errors
    /// When it cannot be started before the deadline.
    pub(crate) async fn post(group: Pid, deadline: Instant) -> io::Result<Self> {
        // Aside, for the reason in `begin`.
        let spawning = spawn_blocking(move || {
            let patience = deadline.saturating_duration_since(Instant::now()) + GUARD_LATER;
            let seconds = format!("{:.3}", patience.as_secs_f64());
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

impl Drop for Guard {
    /// Before its input ends: what an agent that has ended by itself leaves running is meant to.
    fn drop(&mut self) {
        if let Err(error) = self.0.start_kill() {
            tracing::debug!(%error, "the guard process has already exited");
        }
    }
}
