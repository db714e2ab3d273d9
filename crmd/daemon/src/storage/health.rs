//! Starts the Raft log's threads, and keeps their findings for the status, the metrics and the daemon log.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use rota_engine::disk::DiskReport;
use rota_monitoring::metrics::Counters;
use rota_store::{BackgroundLog, DiskEvent, LoadedLog};
use rota_types::Text;

use crate::inputs::{InputSender, LoopInput};

const SCRUB_INTERVAL: Duration = Duration::from_secs(60);

/// The Raft log sync duration that counts as slow. A slow sync is reported for [`SLOW_SYNC_EXPIRY`].
const SLOW_SYNC_THRESHOLD: Duration = Duration::from_secs(2);
const SLOW_SYNC_EXPIRY: Duration = Duration::from_secs(60);

const REPAIR_EXPIRY: Duration = Duration::from_secs(3_600);

/// The recent behaviour of the Raft log's disk. Clones share state.
#[derive(Clone, Default)]
pub struct DiskHealth(Arc<Mutex<DiskFindings>>);

#[derive(Default)]
struct DiskFindings {
    error: Option<Text>,
    last_repair: Option<(Instant, Text)>,
    slow_sync: Option<(Instant, Duration)>,
}

impl DiskHealth {
    /// Starts writing and verifying a log. `prepare` runs on the writing thread.
    pub fn start_monitored_log(
        &self,
        log: LoadedLog,
        prepare: fn(),
        inputs: InputSender,
        counters: Arc<Counters>,
    ) -> Result<BackgroundLog> {
        let health = self.clone();
        let log = log.start(prepare, move |event| match event {
            DiskEvent::Synced(elapsed) => {
                inputs.send(LoopInput::LogSynced);
                counters.record_log_sync(elapsed);
                health.record_sync(elapsed);
            }
            DiskEvent::Failed(error) => {
                counters.count_log_error();
                health.record_failure(error.to_string().into());
            }
        })?;
        let scrubber = log.scrubber();
        let scrub = move || {
            loop {
                std::thread::sleep(SCRUB_INTERVAL);
                scrubber.scrub();
            }
        };
        let thread = std::thread::Builder::new().name("scrub".to_owned()).spawn(scrub);
        thread.map(|_| log).context("could not start the thread that verifies the Raft log")
    }

    /// Reports the current disk error and any recent repair or slow sync.
    pub fn report(&self) -> DiskReport {
        let (mut findings, mut report) = (self.findings(), DiskReport::default());
        findings.last_repair.take_if(|(at, _)| at.elapsed() >= REPAIR_EXPIRY);
        findings.slow_sync.take_if(|(at, _)| at.elapsed() >= SLOW_SYNC_EXPIRY);
        report.error.clone_from(&findings.error);
        report.repaired = findings.last_repair.as_ref().map(|(_, error)| error.clone());
        report.slow_sync_s = findings.slow_sync.map(|(_, elapsed)| elapsed.as_secs());
        report
    }

    fn findings(&self) -> MutexGuard<'_, DiskFindings> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn record_sync(&self, elapsed: Duration) {
        let mut findings = self.findings();
        if let Some(error) = findings.error.take() {
            tracing::info!(
                "the Raft log was rewritten from memory; this node acknowledges changes again"
            );
            findings.last_repair = Some((Instant::now(), error));
        }
        if elapsed >= SLOW_SYNC_THRESHOLD {
            tracing::warn!("a sync of the Raft log took {:.1} s", elapsed.as_secs_f64());
            findings.slow_sync = Some((Instant::now(), elapsed));
        }
    }

    fn record_failure(&self, error: Text) {
        if self.findings().error.replace(error.clone()).as_ref() != Some(&error) {
            tracing::error!(
                "the Raft log on disk cannot be trusted: {error}. This node acknowledges no change \
                 until it has rewritten the log from memory; its resources keep running"
            );
        }
    }
}
