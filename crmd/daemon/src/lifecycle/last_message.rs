//! Sends the last message, which tells the other nodes that this host's daemon is dead and will not be restarted. They
//! then fence the node without waiting for the failure detection time.

use std::os::unix::net::UnixStream;
use std::path::Path;
use std::process::{Command, ExitCode};

use anyhow::{Context, Result, ensure};
use rota_settings::ConfigDir;
use rota_settings::markers::SHUTDOWN_MARKER;

use crate::config;
use crate::exit_codes::NEEDS_OPERATOR;
use crate::peer::{heartbeat, keys};

/// `rotad last-message`. With `unit`, the command is that systemd unit's `ExecStopPost=`.
pub fn run(config_dir: &Path, unit: Option<&str>) -> Result<ExitCode> {
    if unit.map_or(Ok(true), stays_down)? {
        send(config_dir)?;
    }
    Ok(ExitCode::SUCCESS)
}

/// Sends the message for the daemon that ran last, unless it shut down gracefully. In a crash kernel, that is the
/// daemon of the crashed boot.
pub fn send(config_dir: &Path) -> Result<()> {
    let directory = ConfigDir::new(config_dir);
    // The daemon may have exited because its settings are invalid.
    let settings =
        config::read(&directory).or_else(|error| directory.last_settings().or(Err(error)))?;
    ensure!(
        UnixStream::connect(settings.run_dir.join("rota.sock")).is_err(),
        "rotad is running, so no last message was sent"
    );
    if settings.run_dir.join(SHUTDOWN_MARKER).exists() {
        return Ok(());
    }
    let Some(dead) = rota_host::incarnation::read_last(&settings.state_dir)? else {
        return Ok(());
    };
    let keys = keys::read_heartbeat_keys(&directory, &settings)?;
    let config = heartbeat::config(&directory.roster()?, &settings, dead, keys)?;
    rota_membership_net::send_last_message(&config).context("could not send the last message")?;
    tracing::info!(incarnation = %dead, "sent the last message: rotad is dead and will not be restarted");
    Ok(())
}

/// Whether systemd leaves the daemon down that has just exited. See `Restart=` in `rotad.service`.
fn stays_down(unit: &str) -> Result<bool> {
    let jobs =
        Command::new("systemctl").args(["list-jobs", "--no-legend", "--full", unit]).output();
    let jobs = jobs.context("could not run systemctl")?;
    // The columns are the job's ID, its unit, its type and its state.
    let jobs = String::from_utf8_lossy(&jobs.stdout);
    Ok(match jobs.split_whitespace().nth(2) {
        Some("stop") => true,
        Some("restart") => false,
        _ => std::env::var("EXIT_STATUS") == Ok(NEEDS_OPERATOR.to_string()),
    })
}
