//! Writes and restores snapshots.

use rota_replica::{LogIndex, LogStore};

use crate::event::logged::Logged;
use crate::event::{Effect, Now};
use crate::state::ClusterState;

use super::{Error, Node};

impl<S: LogStore> Node<S> {
    /// Replaces the state with a snapshot.
    pub(super) fn restore(&mut self, now: Now, at: LogIndex, snapshot: &[u8]) -> Result<(), Error> {
        let before = self.legacy_state_before_edit();
        self.state = match snapshot {
            [] => ClusterState::default(),
            bytes => ClusterState::decode(bytes)?,
        };
        self.consistency.restored(at.0);
        self.legacy_keep_old_definitions(now, before);
        let state = Box::new(self.state.clone());
        self.todo.push(Effect::Log(Logged::Restored { at, state }));
        self.execution.follow_all(&self.state, self.config.me);
        self.restart_remotes(now);
        self.roster_changed();
        self.fencing.power_on.has_read(at, now.moment);
        self.owe_by_the_snapshot(now);
        if self.state.is_member(self.config.me, self.config.life) {
            // The snapshot covers the entry in which this incarnation joined.
            self.count_on();
            self.say_that_it_leaves(now);
        }
        // It may also cover this node's fencing.
        self.end_if_proven_over(now, Some(self.config.me));
        self.follow_level()
    }

    /// Writes a snapshot if one was requested or the log is long.
    pub(super) fn write_snapshot(&mut self) -> Result<(), Error> {
        // One snapshot serves both purposes.
        let is_asked = std::mem::take(&mut self.snapshot_wanted);
        // A diverged replica keeps its log, from which the right state may still be rebuilt.
        if (is_asked || self.replica.wants_compaction()) && !self.is_diverged() {
            let bytes = self.state.encode()?;
            let upto = self.replica.applied();
            self.replica.compact(upto, bytes)?;
        }
        Ok(())
    }
}
