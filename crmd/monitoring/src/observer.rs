//! The thread that turns log entries into alerts, metrics and history.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use std::{io, thread};

use jiff::Zoned;
use rota_cib::zone::Zone;
use rota_engine::ObserverEvent;
use rota_events::alert::AlertTargetCache;
use rota_events::history::{HistoryRecorder, Record, RecordPosition, RecordTimes};
use rota_events::{ClusterEvent, LocalNode, LogUpdate, LogWatcher};
use rota_types::WallTime;
use tokio::runtime::Handle;
use tokio::sync::oneshot;

use crate::alert_health::AlertHealth;
use crate::alerts::AlertDispatcher;
use crate::history_store::{HistoryStore, QueueMessage, now_ms};
use crate::limits::QUEUED_ENTRIES_MAX;
use crate::metrics::Counters;

/// Fetches the current cluster state as an [`ObserverEvent::Restored`]; returns `None` during shutdown.
pub type StateFetcher = Box<dyn Fn() -> Option<ObserverEvent> + Send>;

/// The configuration of a [`LogObserver`].
pub struct Config {
    /// The id and incarnation of the local node.
    pub me: LocalNode,
    /// The Tokio runtime on which alert agents run.
    pub runtime: Handle,
    /// The base environment variables of alert agents.
    pub environment: BTreeMap<String, String>,
    /// The version passed to alert agents as `CRM_alert_version`.
    pub version: &'static str,
    /// The time zone for rule dates without one.
    pub zone: Zone,
    /// Fetches the full cluster state after Raft log entries were dropped from the queue.
    pub state: StateFetcher,
    /// The metrics counters.
    pub counters: Arc<Counters>,
    /// Tracks failing alerts.
    pub health: AlertHealth,
    /// The directory of the history database.
    pub history: PathBuf,
    /// The history's encryption key.
    pub key: Option<rota_store::Key>,
}

/// An event with its sequence number.
type QueuedEvent = (u64, ObserverEvent);

/// The event loop's handle to the monitoring thread.
pub struct LogObserver {
    queue: SyncSender<QueueMessage<QueuedEvent>>,
    next_sequence: AtomicU64,
    history: Arc<OnceLock<HistoryStore>>,
}

impl LogObserver {
    /// Starts the observer thread, which produces alerts, metrics and history.
    ///
    /// # Errors
    /// When the thread cannot be spawned.
    pub fn start(config: Config) -> io::Result<Self> {
        let (queue, log) = sync_channel(QUEUED_ENTRIES_MAX);
        let history = Arc::<OnceLock<HistoryStore>>::default();
        let shared = Arc::clone(&history);
        thread::Builder::new().name("lookout".to_owned()).spawn(move || {
            // A large history is slow to open; Raft log entries wait in the queue meanwhile.
            match HistoryStore::open(&config.history, config.key.clone()) {
                Ok(history) => ObserverThread::new(config, shared.get_or_init(|| history).clone()).run(&log),
                Err(error) => tracing::error!(%error, "the daemon's thread for history, alerts and metrics is not running"),
            }
        })?;
        Ok(Self { queue, next_sequence: AtomicU64::new(0), history })
    }

    /// Queues an update without blocking. If the queue is full it is dropped, and the thread detects the gap.
    pub fn submit(&self, logged: ObserverEvent) {
        let number = self.next_sequence.fetch_add(1, Ordering::Relaxed);
        let _ = self.queue.try_send(QueueMessage::Item(Box::new((number, logged))));
    }

    /// Flushes the history of everything seen so far. The receiver resolves when that has ended.
    pub fn flush(&self) -> oneshot::Receiver<()> {
        let (done, flushed) = oneshot::channel();
        let _ = self.queue.try_send(QueueMessage::Flush(done));
        flushed
    }

    /// The history of this node, as soon as it is open.
    pub fn history(&self) -> Arc<OnceLock<HistoryStore>> {
        Arc::clone(&self.history)
    }
}

struct ObserverThread {
    watcher: LogWatcher,
    targets: AlertTargetCache,
    alerts: AlertDispatcher,
    counters: Arc<Counters>,
    recorder: HistoryRecorder,
    history: HistoryStore,
    /// The position of the newest history record.
    last_position: RecordPosition,
    zone: Zone,
    fetch_state: StateFetcher,
}

impl ObserverThread {
    fn new(config: Config, history: HistoryStore) -> Self {
        let Config {
            me,
            runtime,
            environment,
            version,
            counters,
            health,
            zone,
            state: fetch_state,
            ..
        } = config;
        Self {
            watcher: LogWatcher::new(me),
            targets: AlertTargetCache::default(),
            alerts: AlertDispatcher::new(
                runtime,
                environment,
                version,
                Arc::clone(&counters),
                health,
            ),
            counters,
            recorder: HistoryRecorder::new(me).in_zone(zone.clone()),
            last_position: history.last_at_startup().unwrap_or_default(),
            history,
            zone,
            fetch_state,
        }
    }

    fn run(mut self, log: &Receiver<QueueMessage<QueuedEvent>>) {
        let mut next = 0;
        while let Some(queued) = self.receive(log) {
            let (number, logged) = match queued {
                QueueMessage::Item(item) => *item,
                QueueMessage::Flush(done) => {
                    self.history.flush(done);
                    continue;
                }
            };
            if number != next {
                tracing::warn!(
                    missed = number - next,
                    "the event history fell behind, and is missing some events"
                );
                let Some(state) = (self.fetch_state)() else { return };
                self.process_update(state);
            }
            next = number + 1;
            self.process_update(logged);
        }
    }

    /// Waits for the next message, and meanwhile writes the records that become due. `None` ends the thread.
    fn receive<T>(&mut self, log: &Receiver<T>) -> Option<T> {
        while let Some(deadline) = self.recorder.deadline_ms(self.watcher.state()) {
            let left = deadline.saturating_sub(now_ms()).try_into().unwrap_or(0);
            match log.recv_timeout(Duration::from_millis(left)) {
                Err(RecvTimeoutError::Timeout) => {
                    let records = self.recorder.records_at(self.watcher.state(), now_ms());
                    self.append(records, false);
                }
                received => return received.ok(),
            }
        }
        log.recv().ok()
    }

    fn process_update(&mut self, logged: ObserverEvent) {
        let Some(update) = self.watcher.process(logged) else { return };
        self.record_history(&update);
        match update {
            LogUpdate::Step(step) => {
                self.counters.count_entry(&step);
                self.send_alerts(&step.happenings);
            }
            // Count lost nodes now, because the later membership change does not report them again.
            LogUpdate::Missing(events) => {
                self.counters.count_events(&events);
                self.send_alerts(&events);
            }
            LogUpdate::CaughtUp { .. } | LogUpdate::Planned { .. } => {}
        }
    }

    fn send_alerts(&mut self, events: &[ClusterEvent]) {
        let now = Zoned::now();
        let wall = WallTime(now.timestamp().as_second());
        for event in events {
            let cib = &self.watcher.state().cib;
            for target in self.targets.matching(event, cib, wall, &self.zone) {
                self.alerts.dispatch(target, event, &now);
            }
        }
    }

    fn record_history(&mut self, update: &LogUpdate) {
        let clock = RecordTimes { now_ms: now_ms(), awake_ms: self.history.last_alive_ms() };
        let records = self.recorder.records_for(update, self.watcher.state(), clock);
        self.append(records, matches!(update, LogUpdate::Planned { .. }));
    }

    fn append(&mut self, records: Vec<Record>, is_transition: bool) {
        let entry = self.watcher.applied_index().0;
        // After a restart, the log replays entries that are already recorded.
        let is_known = self.history.last_at_startup().is_some_and(|known| entry <= known.entry);
        if is_known && !is_transition {
            return;
        }
        for record in records {
            let position = self.next_position(entry, &record);
            self.last_position = position;
            self.history.append(position, record);
        }
    }

    /// The history position of the next record for Raft log index `entry`. Part 0 is never given to a transition.
    fn next_position(&self, entry: u64, record: &Record) -> RecordPosition {
        let is_plan = matches!(record.what, rota_events::history::HistoryEvent::Planned { .. });
        let part = match self.last_position.entry == entry {
            true => self.last_position.part + 1,
            false => u32::from(is_plan),
        };
        RecordPosition { entry, part }
    }
}
