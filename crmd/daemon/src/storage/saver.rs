//! Decides when the configuration is saved outside the Raft log.

use std::sync::mpsc::{Receiver, TryRecvError, channel};
use std::time::{Duration, Instant};

use rota_ids::Text;
use rota_node::Node;
use rota_node::disk::LostLog;
use rota_node::keys::Step;
use rota_replica::{LogIndex, Position};
use rota_store::BackgroundLog;

use crate::file_queue::FileQueue;
use crate::storage::saved::SavedConfigurations;

/// How often other changes than those of the [`Edition`] are looked for, and a failure is retried.
const CHECK_INTERVAL: Duration = Duration::from_secs(10);

/// After a copy, the next one waits this many times as long as it took, but at most [`PAUSE_MAX`].
const PAUSE_FACTOR: u32 = 4;
const PAUSE_MAX: Duration = Duration::from_secs(1);

/// The CIB's epochs and the state of the keys.
type Edition = (u64, u64, Option<(u64, Step)>);

/// Submits one copy at a time.
pub struct Saver {
    copies: SavedConfigurations,
    files: FileQueue,
    node: Text,
    /// Whether the node has caught up. Until then, it may be replaying old configurations.
    is_current: bool,
    submitted: Option<(Edition, LogIndex)>,
    /// Receives whether the running job has succeeded.
    running: Option<Receiver<bool>>,
    began: Instant,
    not_before: Instant,
}

impl Saver {
    /// Reads the newest copy.
    pub fn new(node: &str, copies: SavedConfigurations, files: FileQueue) -> Self {
        copies.newest();
        Self {
            copies,
            files,
            node: node.into(),
            is_current: false,
            submitted: None,
            running: None,
            began: Instant::now(),
            not_before: Instant::now(),
        }
    }

    /// The newest copy, if the node has no Raft log.
    pub fn lost_log(&self, node: &Node<BackgroundLog>) -> Option<LostLog> {
        (node.replica().last_index().0 == 0)
            .then(|| LostLog::new(self.node.clone(), self.copies.last_found()))
    }

    /// Saves the configuration if that is due.
    pub fn advance(&mut self, node: &Node<BackgroundLog>) {
        self.is_current = self.is_current || node.is_quorate();
        let (now, age) = (Instant::now(), self.began.elapsed());
        match self.running.as_ref().map(Receiver::try_recv) {
            Some(Err(TryRecvError::Empty)) => return,
            Some(Ok(true)) => self.not_before = now + (age * PAUSE_FACTOR).min(PAUSE_MAX),
            Some(_) => (self.submitted, self.not_before) = (None, now + CHECK_INTERVAL),
            None => {}
        }
        self.running = None;
        let is_due = self.submitted.is_none_or(|(saved, index)| {
            saved != edition(node) || index != node.replica().applied() && age >= CHECK_INTERVAL
        });
        if is_due && now >= self.not_before {
            self.submit(node);
        }
    }

    /// Saves the configuration now.
    pub fn submit(&mut self, node: &Node<BackgroundLog>) {
        if !self.is_current || node.is_diverged() {
            return;
        }
        let at = Position { term: node.replica().term(), index: node.replica().applied() };
        let (copies, state, (done, running)) =
            (self.copies.clone(), node.state().clone(), channel());
        self.files.submit(move || {
            let saved = copies.save(state, at).inspect_err(|error| {
                tracing::warn!("could not save a copy of the configuration: {error:#}");
            });
            // The event loop may have ended.
            let _ = done.send(saved.is_ok());
        });
        self.submitted = Some((edition(node), at.index));
        (self.running, self.began) = (Some(running), Instant::now());
    }
}

fn edition(node: &Node<BackgroundLog>) -> Edition {
    let (version, keys) = (node.state().cib.header.version, &node.state().keys);
    (version.admin_epoch, version.epoch, keys.as_ref().map(|keys| (keys.number, keys.step)))
}
