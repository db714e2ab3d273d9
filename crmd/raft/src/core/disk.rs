//! Follows the progress of this replica's disk and, on the leader, of the followers' disks.

use raft::{ProgressState, StateRole};
use rota_types::NodeId;

use super::Replica;
use crate::record::Message;
use crate::{Effect, LogIndex, LogStore};

impl<S: LogStore> Replica<S> {
    /// Whether a write has waited for 3 s without any sync completing. The replica then still
    /// applies what the others commit, but neither votes nor counts towards a commit.
    #[must_use]
    pub const fn is_disk_stalled(&self) -> bool {
        self.unsynced.is_stalled()
    }

    /// Whether this replica's stalled disk keeps it from sending entries. That is so for a sole
    /// voter, and after a membership change.
    #[must_use]
    pub const fn withholds_entries(&self) -> bool {
        self.unsynced.is_stalled() && self.unsynced.has_barrier()
    }

    /// On the leader, the last entry that a follower has in memory but has not acknowledged.
    #[must_use]
    pub fn follower_received_index(&self, follower: NodeId) -> Option<LogIndex> {
        let (term, index) = self.follower_received.get(&u64::from(follower.0))?;
        (*term == self.raw_node.raft.term).then_some(LogIndex(*index))
    }

    /// Sends the messages that waited for completed syncs, and counts a leader's synced entries towards commit.
    pub(super) fn poll_disk(&mut self, out: &mut Vec<Effect>) {
        self.unsynced.update_progress(self.raw_node.store().store.sync_progress());
        for message in self.unsynced.take_messages() {
            self.transmit(message, out);
        }
        let (raft, me) = (&mut self.raw_node.raft, self.me);
        if let Some(durable) = self.unsynced.take_durable_write()
            && raft.state == StateRole::Leader
            && durable.term.0 == raft.term
            && raft.mut_prs().get_mut(me).is_some_and(|own| own.maybe_update(durable.index.0))
            && raft.maybe_commit()
        {
            raft.bcast_append();
        }
    }

    /// Keeps entries flowing to a follower whose acknowledgements wait for its disk. Only flow
    /// control is affected: commits depend on `matched`, which stays as it is.
    pub(super) fn record_follower_receipt(&mut self, response: &Message) {
        let (raft, index) = (&mut self.raw_node.raft, response.index);
        if raft.state != StateRole::Leader
            || response.term != raft.term
            || index > raft.raft_log.last_index()
        {
            return;
        }
        let Some(progress) = raft.mut_prs().get_mut(response.from) else { return };
        if index <= progress.matched {
            self.follower_received.remove(&response.from);
            return;
        }
        self.follower_received.insert(response.from, (response.term, index));
        if progress.state == ProgressState::Replicate {
            progress.ins.free_to(index);
        } else if index >= progress.pending_snapshot {
            progress.become_replicate();
            progress.optimistic_update(index);
        }
    }
}
