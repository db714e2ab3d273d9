//! How far the log is committed, on the disk.

use super::Replica;
use crate::record::{Entry, EntryType};
use crate::{Error, LogStore, raft_types as types};

/// How long the stored commit index may lag: half a second.
const COMMIT_LAG_TICKS: u64 = 10;

impl<S: LogStore> Replica<S> {
    /// Has the next flush write down how far the log is committed. Else that waits for the next entry, and a
    /// node that starts again knows no more until it hears the others. (The addresses by which it was to
    /// hear them had changed.)
    pub const fn keep_commit(&mut self) {
        self.keeps_commit = true;
    }

    /// Otherwise the last entry of an idle log would pass for uncommitted after a restart, and a leader
    /// that was restored from an old disk could overwrite it unnoticed.
    pub(super) const fn limit_commit_lag(&mut self) {
        self.keeps_commit |= self.ticks.is_multiple_of(COMMIT_LAG_TICKS);
    }

    pub(super) fn save_commit_if_wanted(&mut self) -> Result<(), Error> {
        if std::mem::take(&mut self.keeps_commit) {
            self.save_commit_up_to(self.applied)?;
        }
        Ok(())
    }

    /// Stores the commit of a membership change, and withholds entries until that is durable. A sole
    /// voter that announced a second voter and then crashed would otherwise restart as the sole voter.
    pub(super) fn save_commit_of_membership(&mut self, committed: &[Entry]) -> Result<(), Error> {
        let is_change = |entry: &&Entry| entry.entry_type == i32::from(EntryType::ConfChangeV2);
        if let Some(last) = committed.iter().rfind(is_change) {
            self.save_commit_up_to(last.index)?;
            self.unsynced.raise_barrier();
        }
        Ok(())
    }

    /// What is decided by an entry must not be forgotten by who has acted on it.
    pub(super) fn save_commit_up_to(&mut self, index: u64) -> Result<(), Error> {
        if self.saved.commit < index {
            let hard = types::hard_from_raft(&self.raw.raft.hard_state());
            self.save(&[], hard)?;
        }
        Ok(())
    }
}
