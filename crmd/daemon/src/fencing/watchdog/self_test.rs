//! `rotad test-watchdog`: arms a watchdog as the daemon does, and abandons it as a crashed daemon would. It counts the
//! seconds, so its last line shows how long the reset really took.

use std::io::Write as _;
use std::path::Path;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow, bail};
use rota_protocol::watchdog::ArmedDevice;

use super::device::Device;

/// The timeout to request, in seconds.
const TIMEOUT_S: u32 = 5;

/// Extra time to wait for the reset, in seconds. Fencing allows as much.
const GRACE_S: u32 = 1;

/// Arms the watchdog and waits for it to reset the host. Returns only if the host was not reset.
pub fn run(device: &Path) -> Result<ExitCode> {
    let mut watchdog = Device::new(device.to_owned());
    nix::unistd::sync();
    let armed = watchdog.arm_while(TIMEOUT_S, || true).map_err(|why| {
        watchdog.disarm();
        anyhow!("the watchdog cannot be used: {why}")
    })?;
    let ArmedDevice { timeout_s, driver } = armed.context("the watchdog was not armed")?;
    // Close the device without the magic character; the watchdog must keep counting down.
    watchdog = Device::new(device.to_owned());
    let (device, began) = (device.display(), Instant::now());
    let expected_s = timeout_s * driver.periods();
    println!(
        "{device} is armed with a timeout of {timeout_s} s. Its driver must reset this host within {expected_s} s."
    );
    let waited_s = expected_s + GRACE_S;
    for second in 1..=waited_s {
        std::thread::sleep(Duration::from_secs(second.into()).saturating_sub(began.elapsed()));
        // A closed terminal must not end the test with the watchdog armed.
        let _ = writeln!(std::io::stdout(), "not reset after {second} s");
    }
    let reopened = watchdog.arm_while(TIMEOUT_S, || true);
    watchdog.disarm();
    let note = reopened.err().map(|why| format!(". It may still be armed: {why}"));
    bail!(
        "{device} did not reset this host within {waited_s} s; do not use it for fencing{}",
        note.unwrap_or_default()
    )
}
