//! Restarts the daemon where systemd does not, and reaps the orphans of a container.

use std::path::Path;
use std::process::{Command, ExitCode};
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use nix::sys::signal::{SigSet, Signal, kill};
use nix::sys::wait::{WaitPidFlag, WaitStatus, waitpid};
use nix::unistd::Pid;

use crate::settings::Settings;

/// The daemon is started at most once in this time.
const START_INTERVAL: Duration = Duration::from_millis(500);

/// Runs the daemon until it exits successfully, or after it was told to stop.
pub fn run(settings: &Settings) -> Result<ExitCode> {
    // Resolve the path at startup: after an upgrade, the link in /proc names a deleted file.
    let program = rota_system::version::program_path().context("could not locate rota-remoted")?;
    let signals =
        SigSet::from_iter([Signal::SIGCHLD, Signal::SIGTERM, Signal::SIGINT, Signal::SIGHUP]);
    signals.thread_block()?;
    loop {
        let began = Instant::now();
        if let Some(code) = run_once(&program, settings, &signals)? {
            return Ok(code);
        }
        std::thread::sleep(START_INTERVAL.saturating_sub(began.elapsed()));
    }
}

fn run_once(program: &Path, settings: &Settings, signals: &SigSet) -> Result<Option<ExitCode>> {
    let child = Command::new(program).arg("--config").arg(&settings.config_dir).arg("run").spawn();
    let daemon = Pid::from_raw(child.context("could not start the daemon")?.id().cast_signed());
    let mut is_stopping = false;
    loop {
        let signal = signals.wait()?;
        if signal != Signal::SIGCHLD {
            is_stopping |= signal != Signal::SIGHUP;
            // Ignore errors: the daemon may have just exited.
            let _ = kill(daemon, signal);
        }
        while let Ok(status) = waitpid(None, Some(WaitPidFlag::WNOHANG))
            && let Some(pid) = status.pid()
        {
            match status {
                WaitStatus::Exited(_, 0) if pid == daemon => return Ok(Some(ExitCode::SUCCESS)),
                _ if pid == daemon => return Ok(is_stopping.then_some(ExitCode::FAILURE)),
                _ => {}
            }
        }
    }
}
