//! Starts the Raft log's threads, and keeps their findings for the status, the metrics and the daemon log.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use rota_ids::Text;
use rota_lookout::metrics::Counters;
use rota_node::disk::DiskReport;
use rota_store::{BackgroundLog, DiskEvent, LoadedLog};

use crate::inputs::{Input, Inputs};

const SCRUB_INTERVAL: Duration = Duration::from_secs(60);

/// A sync that takes this long is reported, for [`SLOW_SYNC_SHOWN`].
const SLOW_SYNC: Duration = Duration::from_secs(2);
const SLOW_SYNC_SHOWN: Duration = Duration::from_secs(60);

const REPAIR_SHOWN: Duration = Duration::from_secs(3_600);

/// The recent behaviour of the Raft log's disk. Clones share state.
#[derive(Clone, Default)]
pub struct DiskHealth(Arc<Mutex<Findings>>);

#[derive(Default)]
struct Findings {
    error: Option<Text>,
    repaired: Option<(Instant, Text)>,
    slow_sync: Option<(Instant, Duration)>,
}

impl DiskHealth {
    /// Starts writing and verifying a log. `prepare` runs on the writing thread.
    pub fn watch(
        &self,
        log: LoadedLog,
        prepare: fn(),
        inputs: Inputs,
        counters: Arc<Counters>,
    ) -> Result<BackgroundLog> {
        let health = self.clone();
        let log = log.start(prepare, move |event| match event {
            DiskEvent::Synced(took) => {
                inputs.send(Input::Synced);
                counters.log_synced(took);
                health.synced(took);
            }
            DiskEvent::Failed(error) => {
                counters.log_failed();
                health.failed(error.to_string().into());
            }
            _ => {}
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

    /// The findings that have not expired.
    pub fn report(&self) -> DiskReport {
        let (mut findings, mut report) = (self.findings(), DiskReport::default());
        findings.repaired.take_if(|(at, _)| at.elapsed() >= REPAIR_SHOWN);
        findings.slow_sync.take_if(|(at, _)| at.elapsed() >= SLOW_SYNC_SHOWN);
        report.error.clone_from(&findings.error);
        report.repaired = findings.repaired.as_ref().map(|(_, error)| error.clone());
        report.slow_sync_s = findings.slow_sync.map(|(_, took)| took.as_secs());
        report
    }

    fn findings(&self) -> MutexGuard<'_, Findings> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn synced(&self, took: Duration) {
        let mut findings = self.findings();
        if let Some(error) = findings.error.take() {
            tracing::info!(
                "the Raft log was rewritten from memory; this node acknowledges changes again"
            );
            findings.repaired = Some((Instant::now(), error));
        }
        if took >= SLOW_SYNC {
            tracing::warn!("a sync of the Raft log took {:.1} s", took.as_secs_f64());
            findings.slow_sync = Some((Instant::now(), took));
        }
    }

    fn failed(&self, error: Text) {
        if self.findings().error.replace(error.clone()).as_ref() != Some(&error) {
            tracing::error!(
                "the Raft log on disk cannot be trusted: {error}. This node acknowledges no change \
                 until it has rewritten the log from memory; its resources keep running"
            );
        }
    }
}
