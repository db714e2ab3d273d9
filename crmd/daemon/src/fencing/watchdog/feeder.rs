//! The child process that holds the watchdog device.
//!
//! It feeds the watchdog only on request, and only before the request's deadline. When the daemon exits or reloads, it
//! closes the device without disarming it, so the watchdog keeps counting until the next daemon feeds it.

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use rota_host::clock::now;
use rota_protocol::watchdog::ArmedDevice;
use rota_types::Text;
use serde::{Deserialize, Serialize};

use super::device::Device;
use crate::device_process;

/// The name of the process, and the argument that makes `rotad` run it.
pub const NAME: &str = "rota-watchdog";

/// A request of the daemon.
#[derive(Serialize, Deserialize)]
pub(super) struct Request {
    /// The same path in all requests.
    pub device: PathBuf,
    pub action: Action,
}

#[derive(Serialize, Deserialize)]
pub(super) enum Action {
    /// `deadline` is the end of the lease on the monotonic clock. The reply repeats `stops`.
    Feed {
        timeout_s: u32,
        deadline: Duration,
        stops: u64,
    },
    Stop,
}

#[derive(Serialize, Deserialize)]
pub(super) enum Reply {
    /// How the device is armed, or why it is unusable.
    Fed {
        result: Result<ArmedDevice, Text>,
        stops: u64,
    },
    Stopped,
    /// The lease has expired, or the watchdog could not be disarmed.
    Skipped,
}

/// Runs the process.
pub fn main() -> ExitCode {
    let mut held = None;
    device_process::serve(NAME, move |Request { device, action }| {
        let device = held.get_or_insert_with(|| Device::new(device));
        match action {
            Action::Feed { timeout_s, deadline, stops } => {
                let fed = device.arm_while(timeout_s, || now().moment.elapsed() <= deadline);
                let fed = fed.map_err(|error| error.to_string().into()).transpose();
                fed.map_or(Reply::Skipped, |result| Reply::Fed { result, stops })
            }
            Action::Stop if device.disarm() => Reply::Stopped,
            Action::Stop => Reply::Skipped,
        }
    })
}
