//! The thread that turns log entries into alerts, metrics and history.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::sync::{Arc, OnceLock};
use std::{io, thread};

use jiff::Zoned;
use rota_cib::zone::Zone;
use rota_eyes::alert::Targets;
use rota_eyes::history::{Clock, Keeper, Place, Record};
use rota_eyes::{Happening, Me, Seen, Watcher};
use rota_ids::WallTime;
use rota_node::Logged;
use tokio::runtime::Handle;
use tokio::sync::oneshot;

use crate::alerts::Caller;
use crate::health::Health;
use crate::limits::BEHIND_MAX;
use crate::metrics::Counters;
use crate::past::{Past, Queued, now_ms};

/// The present state of the node, as [`Logged::Restored`]; none when the daemon ends.
pub type State = Box<dyn Fn() -> Option<Logged> + Send>;

/// The configuration of a [`Lookout`].
pub struct Config {
    /// The node that watches.
    pub me: Me,
    /// Where agents are run.
    pub runtime: Handle,
    /// What alert agents find in their environment.
    pub environment: BTreeMap<String, String>,
    /// The version that alert agents are told.
    pub version: &'static str,
    /// The time zone for rule dates without one.
    pub zone: Zone,
    /// Fetches the state when entries were missed.
    pub state: State,
    /// The metrics counters.
    pub counters: Arc<Counters>,
    /// Tracks failing alerts.
    pub health: Health,
    /// Where the history is kept.
    pub history: PathBuf,
    /// The history's encryption key.
    pub key: Option<rota_store::Key>,
}

/// The event loop's handle to the monitoring thread.
pub struct Lookout {
    queue: SyncSender<Queued<(u64, Logged)>>,
    next: AtomicU64,
    past: Arc<OnceLock<Past>>,
}

impl Lookout {
    /// Starts the thread.
    ///
    /// # Errors
    /// When the thread cannot be spawned.
    pub fn start(config: Config) -> io::Result<Self> {
        let (queue, log) = sync_channel(BEHIND_MAX);
        let past = Arc::<OnceLock<Past>>::default();
        let shared = Arc::clone(&past);
        thread::Builder::new().name("lookout".to_owned()).spawn(move || {
            // A large history takes a while to open; the log waits in its queue.
            match Past::open(&config.history, config.key.clone()) {
                Ok(past) => Watch::new(config, shared.get_or_init(|| past).clone()).run(&log),
                Err(error) => tracing::error!(%error, "the daemon's thread for history, alerts and metrics is not running"),
            }
        })?;
        Ok(Self { queue, next: AtomicU64::new(0), past })
    }

    /// Queues an update without blocking. If the queue is full it is dropped, and the thread detects the gap.
    pub fn see(&self, logged: Logged) {
        let number = self.next.fetch_add(1, Ordering::Relaxed);
        let _ = self.queue.try_send(Queued::Item(Box::new((number, logged))));
    }

    /// Flushes the history of everything seen so far. The receiver resolves when that has ended.
    pub fn flush(&self) -> oneshot::Receiver<()> {
        let (done, flushed) = oneshot::channel();
        let _ = self.queue.try_send(Queued::Flush(done));
        flushed
    }

    /// The history of this node, as soon as it is open.
    pub fn past(&self) -> Arc<OnceLock<Past>> {
        Arc::clone(&self.past)
    }
}

struct Watch {
    watcher: Watcher,
    targets: Targets,
    caller: Caller,
    counters: Arc<Counters>,
    keeper: Keeper,
    past: Past,
    /// The newest record.
    last: Place,
    zone: Zone,
    state: State,
}

impl Watch {
    fn new(config: Config, past: Past) -> Self {
        let Config { me, runtime, environment, version, counters, health, zone, state, .. } =
            config;
        Self {
            watcher: Watcher::new(me),
            targets: Targets::default(),
            caller: Caller::new(runtime, environment, version, Arc::clone(&counters), health),
            counters,
            keeper: Keeper::new(me),
            last: past.known().unwrap_or_default(),
            past,
            zone,
            state,
        }
    }

    fn run(mut self, log: &Receiver<Queued<(u64, Logged)>>) {
        let mut next = 0;
        for queued in log {
            let (number, logged) = match queued {
                Queued::Item(item) => *item,
                Queued::Flush(done) => {
                    self.past.flush(done);
                    continue;
                }
            };
            if number != next {
                tracing::warn!(
                    missed = number - next,
                    "the event history fell behind, and is missing some events"
                );
                let Some(state) = (self.state)() else { return };
                self.take(state);
            }
            next = number + 1;
            self.take(logged);
        }
    }

    fn take(&mut self, logged: Logged) {
        let Some(seen) = self.watcher.take(logged) else { return };
        self.keep(&seen);
        match seen {
            Seen::Step(step) => {
                self.counters.count(&step);
                self.tell(&step.happenings);
            }
            // Count them now, because the later membership change does not report them again.
            Seen::Missing(happenings) => {
                self.counters.happened(&happenings);
                self.tell(&happenings);
            }
            Seen::CaughtUp { .. } | Seen::Planned { .. } => {}
        }
    }

    fn tell(&mut self, happenings: &[Happening]) {
        let now = Zoned::now();
        let wall = WallTime(now.timestamp().as_second());
        for happening in happenings {
            let cib = &self.watcher.state().cib;
            for target in self.targets.of(happening, cib, wall, &self.zone) {
                self.caller.call(target, happening, &now);
            }
        }
    }

    fn keep(&mut self, seen: &Seen) {
        let clock = Clock { now_ms: now_ms(), awake_ms: self.past.awake_ms() };
        let records = self.keeper.records(seen, self.watcher.state(), clock);
        let entry = self.watcher.at().0;
        // After a restart, the log replays entries that are already recorded.
        let is_known = self.past.known().is_some_and(|known| entry <= known.entry);
        if is_known && !matches!(seen, Seen::Planned { .. }) {
            return;
        }
        for record in records {
            let place = self.place(entry, &record);
            self.last = place;
            self.past.keep(place, record);
        }
    }

    /// The next position within an entry. Part 0 is reserved for the entry itself, never for a transition.
    fn place(&self, entry: u64, record: &Record) -> Place {
        let is_plan = matches!(record.what, rota_eyes::history::What::Planned { .. });
        let part = match self.last.entry == entry {
            true => self.last.part + 1,
            false => u32::from(is_plan),
        };
        Place { entry, part }
    }
}
