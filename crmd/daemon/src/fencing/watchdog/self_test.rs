//! `rotad test-watchdog`: arms a watchdog as the daemon does, and abandons it as a crashed daemon would.

use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};

use super::device::Device;

/// The timeout to request, in seconds.
const TIMEOUT_S: u32 = 5;

/// Extra time to wait for the reset, for watchdogs that round up or count in coarse steps.
const GRACE: Duration = Duration::from_secs(5);

/// Arms the watchdog and waits for it to reset the host. Returns only if the host was not reset.
pub fn run(device: &Path) -> Result<ExitCode> {
    let mut watchdog = Device::new(device.to_owned());
    nix::unistd::sync();
    let timeout_s = watchdog.arm_while(TIMEOUT_S, || true).map_err(|why| {
        watchdog.disarm();
        anyhow!("the watchdog cannot be used: {why}")
    })?;
    let timeout_s = timeout_s.context("the watchdog was not armed")?;
    // Close the device without the magic character; the watchdog must keep counting down.
    watchdog = Device::new(device.to_owned());
    let device = device.display();
    println!("{device} is armed. This host should reset in {timeout_s} s.");
    let waited = Duration::from_secs(timeout_s.into()) + GRACE;
    std::thread::sleep(waited);
    let reopened = watchdog.arm_while(TIMEOUT_S, || true);
    watchdog.disarm();
    let note = reopened.err().map(|why| format!(". It may still be armed: {why}"));
    bail!(
        "{device} did not reset this host within {} s; do not use it for fencing{}",
        waited.as_secs(),
        note.unwrap_or_default()
    )
}
