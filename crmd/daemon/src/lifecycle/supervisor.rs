//! `rotad supervise`: restarts the daemon on hosts without systemd.

use std::path::Path;
use std::process::ExitCode;
use std::time::Instant;

use anyhow::{Context, Result};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use rota_settings::supervisor;
use tokio::process::{Child, Command};
use tokio::signal::unix::{SignalKind, signal};

use crate::exit_codes::NEEDS_OPERATOR;
use crate::lifecycle::backoff::{DELAY_MAX, DELAY_MIN, STABLE_UPTIME};
use crate::lifecycle::last_message;
use crate::logging::rotation;

/// Restarts the daemon until it exits successfully, needs an operator, or is told to stop. Forwards
/// signals, and sends the last message if the daemon stays down without a graceful shutdown.
pub fn run(config: &Path) -> Result<ExitCode> {
    // Survive a logout. This fails harmlessly in a session leader.
    let _ = nix::unistd::setsid();
    // Allow only one supervisor per configuration, because two daemons cannot share a Raft store.
    let _held = match supervisor::lock(config, supervisor::EXIT_TIMEOUT) {
        Ok(Some(held)) => Some(held),
        Ok(None) => {
            tracing::error!(
                "another 'rotad supervise' process is already running for {}",
                config.display()
            );
            return Ok(ExitCode::from(NEEDS_OPERATOR));
        }
        Err(error) if config.is_dir() => {
            tracing::warn!(%error, "could not lock the supervisor's lock file; another 'rotad supervise' may be \
                 running");
            None
        }
        Err(error) => {
            return Err(error).with_context(|| format!("could not open {}", config.display()));
        }
    };
    rotation::start().context("could not start log rotation")?;
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .context("could not initialise rotad's networking and timers")?;
    let code = runtime.block_on(supervise(config))?;
    if code != ExitCode::SUCCESS
        && let Err(error) = last_message::send(config)
    {
        tracing::warn!("{error:#}");
    }
    Ok(code)
}

async fn supervise(config: &Path) -> Result<ExitCode> {
    let program = std::env::current_exe().context("could not locate rotad")?;
    let mut terminate =
        signal(SignalKind::terminate()).context("could not install signal handlers")?;
    let mut hangup = signal(SignalKind::hangup()).context("could not install signal handlers")?;
    let mut delay = DELAY_MIN;
    loop {
        let started = Instant::now();
        let mut daemon = match Command::new(&program).arg("--config").arg(config).spawn() {
            Ok(daemon) => daemon,
            // Retry a failed spawn, whose cause may be temporary, such as lack of memory.
            Err(error) => {
                tracing::error!(%error, "could not start rotad; retrying");
                tokio::select! {
                    () = tokio::time::sleep(delay) => {}
                    _ = terminate.recv() => return Ok(ExitCode::FAILURE),
                }
                delay = (delay * 2).min(DELAY_MAX);
                continue;
            }
        };
        let mut is_stopping = false;
        let status = loop {
            tokio::select! {
                status = daemon.wait() => break status.context("the supervisor could not get the exit status of rotad")?,
                _ = terminate.recv() => {
                    is_stopping = true;
                    forward_signal(&daemon, Signal::SIGTERM);
                }
                // On SIGHUP the daemon re-executes in place, so the child process stays the same.
                _ = hangup.recv() => forward_signal(&daemon, Signal::SIGHUP),
            }
        };
        if status.success() {
            return Ok(ExitCode::SUCCESS);
        }
        if is_stopping || status.code() == Some(NEEDS_OPERATOR.into()) {
            return Ok(status.code().and_then(|code| u8::try_from(code).ok()).unwrap_or(1).into());
        }
        tracing::error!(%status, "rotad exited; restarting it");
        if started.elapsed() >= STABLE_UPTIME {
            delay = DELAY_MIN;
            continue;
        }
        tokio::select! {
            () = tokio::time::sleep(delay) => {}
            _ = terminate.recv() => return Ok(ExitCode::FAILURE),
        }
        delay = (delay * 2).min(DELAY_MAX);
    }
}

fn forward_signal(daemon: &Child, signal: Signal) {
    let pid = daemon.id().and_then(|id| i32::try_from(id).ok());
    if let Some(pid) = pid {
        // Fails only if the daemon has just exited.
        let _ = kill(Pid::from_raw(pid), signal);
    }
}
