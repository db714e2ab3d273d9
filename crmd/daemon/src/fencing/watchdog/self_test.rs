//! `rotad test-watchdog`: arms a watchdog as the daemon does, and abandons it as a crashed daemon would.

use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Result, anyhow, bail};

use super::Watchdog;

/// The timeout to request, in seconds.
const TIMEOUT_S: u32 = 5;

/// Extra time to wait for the reset, for watchdogs that round up or count in coarse steps.
const GRACE: Duration = Duration::from_secs(5);

/// Arms the watchdog and waits for it to reset the host. Returns only if the host was not reset.
pub fn run(device: &Path) -> Result<ExitCode> {
    let mut watchdog =
        Watchdog { path: Some(device.to_owned()), device: None, last_reported: None };
    nix::unistd::sync();
    let timeout_s = watchdog.arm(TIMEOUT_S).map_err(|why| {
        watchdog.stop();
        anyhow!("the watchdog cannot be used: {why}")
    })?;
    // Close the device without the magic character; the watchdog must keep counting down.
    watchdog.device = None;
    let device = device.display();
    println!("{device} is armed. This host should reset in {timeout_s} s.");
    let waited = Duration::from_secs(timeout_s.into()) + GRACE;
    std::thread::sleep(waited);
    let reopened = watchdog.arm(TIMEOUT_S);
    watchdog.stop();
    let note = reopened.err().map(|why| format!(". It may still be armed: {why}"));
    bail!(
        "{device} did not reset this host within {} s; do not use it for fencing{}",
        waited.as_secs(),
        note.unwrap_or_default()
    )
}
