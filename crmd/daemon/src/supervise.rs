//! A supervisor for hosts whose init system has none: starts the daemon again when it dies.

use std::path::Path;
use std::process::ExitCode;
use std::time::Instant;

use anyhow::{Context, Result};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use rota_settings::supervisor;
use tokio::process::{Child, Command};
use tokio::signal::unix::{SignalKind, signal};

use crate::log_file;
use crate::older::NEEDS_PEOPLE;
use crate::patience::{FIRST, LIVED_WELL, MOST};

/// Runs the daemon until it ends by itself with success, would only end the same way again, or was
/// asked to end: that is handed on to it. Of two supervisors the second one ends.
///
/// # Errors
/// When it cannot be started at all.
pub fn run(config: &Path) -> Result<ExitCode> {
    // Whoever starts us may log out: a session of our own is not ended with his. Who has one already
    // is refused.
    let _ = nix::unistd::setsid();
    // Two daemons on one log would fail in turn.
    let _held = match supervisor::lock(config, supervisor::ENDS_WITHIN) {
        Ok(Some(held)) => Some(held),
        Ok(None) => {
            tracing::error!(
                "another supervisor looks after the daemon of {} already; this one ends",
                config.display()
            );
            return Ok(ExitCode::from(NEEDS_PEOPLE));
        }
        Err(error) if config.is_dir() => {
            tracing::warn!(%error, "nothing keeps a second supervisor away");
            None
        }
        Err(error) => return Err(error).with_context(|| format!("opening {}", config.display())),
    };
    log_file::keep_small().context("looking after the log")?;
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .context("starting the runtime")?;
    runtime.block_on(keep_alive(config))
}

async fn keep_alive(config: &Path) -> Result<ExitCode> {
    let program = std::env::current_exe().context("finding this program")?;
    let mut asked = signal(SignalKind::terminate()).context("listening to signals")?;
    let mut upgraded = signal(SignalKind::hangup()).context("listening to signals")?;
    let mut wait = FIRST;
    loop {
        let began = Instant::now();
        let mut daemon = match Command::new(&program).arg("--config").arg(config).spawn() {
            Ok(daemon) => daemon,
            // For want of memory, say: there may be some in a moment.
            Err(error) => {
                tracing::error!(%error, "the daemon cannot be started; it is tried again");
                tokio::select! {
                    () = tokio::time::sleep(wait) => {}
                    _ = asked.recv() => return Ok(ExitCode::FAILURE),
                }
                wait = (wait * 2).min(MOST);
                continue;
            }
        };
        let mut shall_end = false;
        let status = loop {
            tokio::select! {
                status = daemon.wait() => break status.context("waiting for the daemon")?,
                _ = asked.recv() => {
                    shall_end = true;
                    hand_on(&daemon, Signal::SIGTERM);
                }
                // The new program takes over in the same process.
                _ = upgraded.recv() => hand_on(&daemon, Signal::SIGHUP),
            }
        };
        if status.success() {
            return Ok(ExitCode::SUCCESS);
        }
        if shall_end || status.code() == Some(NEEDS_PEOPLE.into()) {
            return Ok(status.code().and_then(|code| u8::try_from(code).ok()).unwrap_or(1).into());
        }
        tracing::error!(%status, "the daemon ended; it is started again");
        if began.elapsed() >= LIVED_WELL {
            wait = FIRST;
            continue;
        }
        tokio::select! {
            () = tokio::time::sleep(wait) => {}
            _ = asked.recv() => return Ok(ExitCode::FAILURE),
        }
        wait = (wait * 2).min(MOST);
    }
}

fn hand_on(daemon: &Child, asked: Signal) {
    let pid = daemon.id().and_then(|id| i32::try_from(id).ok());
    if let Some(pid) = pid {
        // Refused when it has just ended: all the better.
        let _ = kill(Pid::from_raw(pid), asked);
    }
}
