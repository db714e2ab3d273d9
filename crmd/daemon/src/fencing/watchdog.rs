//! The hardware watchdog. The node decides when it is fed, and a child process accesses the device.

mod device;
pub mod feeder;
mod reset;
pub mod self_test;

use std::io;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use rota_engine::{HostAcknowledgement, Input};
use rota_protocol::watchdog::ArmedDevice;
use rota_settings::Settings;
use rota_types::{Moment, Text};

use crate::device_process::{DeviceProcess, ProcessError};
use crate::inputs::{InputSender, LoopInput};
use feeder::{Action, Reply, Request};
pub use reset::reset_host;

const NOT_CONFIGURED: &str = "rotad runs with a non-default run_dir, so the watchdog device must be set in \
     rotad.toml (watchdog = \"…\")";

/// How long an exiting daemon waits for the watchdog to be disarmed. The child continues after that.
const DISARM_TIMEOUT: Duration = Duration::from_secs(2);

/// Passes the node's requests to the process that holds the watchdog device. No method waits for the device.
pub struct Watchdog {
    device: Option<PathBuf>,
    lock: PathBuf,
    process: Option<DeviceProcess>,
    reporter: Arc<Mutex<Reporter>>,
}

/// Tells the node when the state of the device changes.
struct Reporter {
    inputs: InputSender,
    /// The requested timeout in seconds; `None` while the watchdog should be disarmed.
    requested_s: Option<u32>,
    /// The number of stops so far. The result of a feed from before the latest one is outdated.
    stops: u64,
    last_reported: Option<Result<ArmedDevice, Text>>,
}

impl Watchdog {
    /// Creates a disarmed watchdog. The device is not opened yet, because opening it arms it.
    pub fn new(settings: &Settings, inputs: InputSender) -> Self {
        let reporter = Reporter { inputs, requested_s: None, stops: 0, last_reported: None };
        Self {
            device: settings.watchdog_device(),
            lock: settings.run_dir.join("watchdog.lock"),
            process: None,
            reporter: Arc::new(Mutex::new(reporter)),
        }
    }

    /// Has the watchdog fed, unless `deadline` passes first. A change of its state arrives as an input.
    pub fn feed(&mut self, timeout_s: u32, deadline: Moment) {
        let stops = {
            let mut reporter = lock(&self.reporter);
            reporter.requested_s = Some(timeout_s);
            reporter.stops
        };
        let Some(device) = self.device.clone() else {
            return lock(&self.reporter).report(Err(NOT_CONFIGURED.into()));
        };
        let action = Action::Feed { timeout_s, deadline: deadline.elapsed(), stops };
        if let Err(error) = self.send(&Request { device, action }) {
            lock(&self.reporter).report(Err(format!("could not request a feed: {error}").into()));
        }
    }

    /// Has the watchdog disarmed.
    pub fn stop(&mut self) {
        let mut reporter = lock(&self.reporter);
        (reporter.requested_s, reporter.last_reported) = (None, None);
        reporter.stops += 1;
        drop(reporter);
        let Some(device) = self.device.clone() else { return };
        if let Err(error) = self.send(&Request { device, action: Action::Stop }) {
            tracing::error!(%error, "could not stop the watchdog, so it may reset this host");
        }
    }

    /// Sends a request. The process is started at the first one, and again if it has died.
    fn send(&mut self, request: &Request) -> io::Result<()> {
        match self.process.as_ref().map(|process| process.send(request)) {
            Some(Err(error)) if error.kind() == io::ErrorKind::BrokenPipe => {}
            Some(result) => return result,
            None => {}
        }
        let reporter = Arc::clone(&self.reporter);
        let on_reply = move |reply| lock(&reporter).on_reply(reply);
        self.process =
            Some(DeviceProcess::start(feeder::NAME, self.lock.clone(), request, on_reply)?);
        Ok(())
    }
}

impl Drop for Watchdog {
    fn drop(&mut self) {
        let is_stopped = lock(&self.reporter).requested_s.is_none();
        if is_stopped && self.process.take().is_some_and(|it| !it.finish(DISARM_TIMEOUT)) {
            tracing::warn!(
                "the watchdog device does not respond, so it is not disarmed yet and may reset this host"
            );
        }
    }
}

impl Reporter {
    fn on_reply(&mut self, reply: Result<Reply, ProcessError>) {
        match reply {
            Ok(Reply::Fed { result, stops }) if stops == self.stops => self.report(result),
            Ok(Reply::Fed { .. } | Reply::Skipped) => {}
            Ok(Reply::Stopped) => tracing::info!("the watchdog is stopped"),
            Err(error) if self.requested_s.is_some() => self.report(Err(error.to_string().into())),
            Err(error) => tracing::error!("the watchdog may still be armed: {error}"),
        }
    }

    fn report(&mut self, state: Result<ArmedDevice, Text>) {
        if self.last_reported.as_ref() == Some(&state) {
            return;
        }
        match (&state, self.requested_s) {
            (Ok(ArmedDevice { timeout_s: actual, .. }), Some(requested)) if *actual < requested => {
                tracing::warn!(
                    "the watchdog is armed with a timeout of {actual} s because the device does not \
                 support {requested} s; resources have less time to stop after a loss of quorum"
                )
            }
            (Ok(ArmedDevice { timeout_s, driver }), _) => {
                tracing::info!(timeout_s, ?driver, "the watchdog is armed")
            }
            (Err(reason), _) => tracing::error!("the watchdog cannot be used: {reason}"),
        }
        self.last_reported = Some(state.clone());
        self.inputs
            .send(LoopInput::Node(Input::HostAcknowledged(HostAcknowledgement::Watchdog(state))));
    }
}

fn lock(reporter: &Mutex<Reporter>) -> MutexGuard<'_, Reporter> {
    reporter.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The node would otherwise tell the cluster to rely on a disarmed watchdog.
    #[test]
    fn the_result_of_a_feed_from_before_a_stop_is_not_reported() {
        let (sender, inputs) = std::sync::mpsc::channel();
        let (requested_s, last_reported) = (Some(12), None);
        let mut reporter =
            Reporter { inputs: InputSender::new(sender), requested_s, stops: 1, last_reported };
        for (stops, reports) in [(0, 0), (1, 1), (1, 0)] {
            let device =
                ArmedDevice { timeout_s: 12, driver: rota_protocol::watchdog::DriverKind::Prompt };
            reporter.on_reply(Ok(Reply::Fed { result: Ok(device), stops }));
            assert_eq!(inputs.try_iter().count(), reports);
        }
    }
}
