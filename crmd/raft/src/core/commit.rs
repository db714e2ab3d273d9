//! Stores the commit index.

use super::Replica;
use crate::record::{Entry, EntryType};
use crate::{Error, LogStore, raft_types as types};

/// How long the stored commit index may lag: half a second.
const COMMIT_LAG_TICKS: u64 = 10;

impl<S: LogStore> Replica<S> {
    /// Makes the next flush store the commit index. Otherwise a restarted node may not apply the latest entries until
    /// it reaches its peers, which is impossible if those entries changed their addresses.
    pub const fn request_commit_save(&mut self) {
        self.must_save_commit = true;
    }

    /// Periodically requests a save of the commit index. Without it, the last entry of an idle log would appear
    /// uncommitted after a restart, and a leader restored from an old disk could overwrite it unnoticed.
    pub(super) const fn limit_commit_lag(&mut self) {
        self.must_save_commit |= self.ticks.is_multiple_of(COMMIT_LAG_TICKS);
    }

    pub(super) fn save_commit_if_requested(&mut self) -> Result<(), Error> {
        if std::mem::take(&mut self.must_save_commit) {
            self.save_commit_up_to(self.applied_index)?;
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

    /// Stores the commit index if the stored one is below `index`.
    pub(super) fn save_commit_up_to(&mut self, index: u64) -> Result<(), Error> {
        if self.saved_hard_state.commit < index {
            let hard = types::hard_from_raft(&self.raw_node.raft.hard_state());
            self.save(&[], hard)?;
        }
        Ok(())
    }
}
