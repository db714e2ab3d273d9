//! Decides when the configuration is saved outside the Raft log.

use std::sync::mpsc::{Receiver, TryRecvError, channel};
use std::time::{Duration, Instant};

use rota_engine::Node;
use rota_engine::disk::LostLog;
use rota_engine::keys::RotationStep;
use rota_raft::{LogIndex, Position};
use rota_types::Text;

use crate::file_queue::FileQueue;
use crate::storage::saved_configs::SavedConfigurations;

/// The interval for retrying a failed save, and for saving changes that leave the [`ConfigVersion`] unchanged.
const CHECK_INTERVAL: Duration = Duration::from_secs(10);

/// The pause between saves. Each syncs three files, which delays the commits of the next changes on the same disk.
const PAUSE: Duration = Duration::from_secs(1);

/// The CIB's `admin_epoch` and `epoch`, and the number and step of the key rotation.
type ConfigVersion = (u64, u64, Option<(u64, RotationStep)>);

/// Saves copies of the configuration in the background, one at a time.
pub struct ConfigSaver {
    copies: SavedConfigurations,
    files: FileQueue,
    node: Text,
    /// Whether the node has caught up. Until then, it may be replaying old configurations.
    has_caught_up: bool,
    last_submitted: Option<(ConfigVersion, LogIndex)>,
    /// Receives whether the save in progress has succeeded.
    pending_result: Option<Receiver<bool>>,
    started_at: Instant,
    next_save_at: Instant,
}

impl ConfigSaver {
    /// Creates the saver, and looks up the newest saved configuration on disk.
    pub fn new(node: &str, copies: SavedConfigurations, files: FileQueue) -> Self {
        copies.newest();
        Self {
            copies,
            files,
            node: node.into(),
            has_caught_up: false,
            last_submitted: None,
            pending_result: None,
            started_at: Instant::now(),
            next_save_at: Instant::now(),
        }
    }

    /// If the node has no Raft log, returns a report of that with its newest saved configuration.
    pub fn lost_log_report(&self, node: &Node) -> Option<LostLog> {
        (node.replica().last_index().0 == 0)
            .then(|| LostLog::new(self.node.clone(), self.copies.cached_newest()))
    }

    /// Saves the configuration if that is due.
    pub fn save_if_due(&mut self, node: &Node) {
        self.has_caught_up = self.has_caught_up || node.is_quorate();
        let (now, age) = (Instant::now(), self.started_at.elapsed());
        match self.pending_result.as_ref().map(Receiver::try_recv) {
            Some(Err(TryRecvError::Empty)) => return,
            Some(Ok(true)) => self.next_save_at = now + PAUSE,
            Some(_) => (self.last_submitted, self.next_save_at) = (None, now + CHECK_INTERVAL),
            None => {}
        }
        self.pending_result = None;
        let is_due = self.last_submitted.is_none_or(|(saved, index)| {
            saved != config_version(node)
                || index != node.replica().applied_index() && age >= CHECK_INTERVAL
        });
        if is_due && now >= self.next_save_at {
            self.save_now(node);
        }
    }

    /// Saves the configuration now.
    pub fn save_now(&mut self, node: &Node) {
        if !self.has_caught_up || node.is_diverged() {
            return;
        }
        let at = Position { term: node.replica().term(), index: node.replica().applied_index() };
        let (copies, state, (done, running)) =
            (self.copies.clone(), node.state().clone(), channel());
        self.files.submit(move || {
            let saved = copies.save(state, at).inspect_err(|error| {
                tracing::warn!("could not save a copy of the configuration: {error:#}");
            });
            // The event loop may have ended.
            let _ = done.send(saved.is_ok());
        });
        self.last_submitted = Some((config_version(node), at.index));
        (self.pending_result, self.started_at) = (Some(running), Instant::now());
    }
}

fn config_version(node: &Node) -> ConfigVersion {
    let (version, keys) = (node.state().cib.header.version, &node.state().keys);
    (version.admin_epoch, version.epoch, keys.as_ref().map(|keys| (keys.number, keys.step)))
}
