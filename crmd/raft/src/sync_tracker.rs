//! Tracks what must wait for a disk sync: messages that promise durability, and the leader's own entries.
//!
//! Raft runs on the log in memory. To its peers, a replica with a slow disk looks like one with a
//! fast disk whose votes and acknowledgements are delayed by the network, which Raft tolerates.

use std::collections::VecDeque;

use rota_types::Term;

use crate::record::{Message, MessageType};
use crate::{LogIndex, Position, SyncProgress};

/// The queue length above which a new element replaces the newest one of its kind. The oldest elements stay, so that a
/// slow disk still makes progress.
const QUEUE_MAX: usize = 128;

/// A disk that completes no sync for this long is stalled: 3 s.
const STALL_TICKS: u64 = 60;

/// Holds messages and writes until their sync completes. Syncs are numbered as in [`SyncProgress`].
#[derive(Default)]
pub(crate) struct SyncTracker {
    progress: SyncProgress,
    ticks_waited: u64,
    last_sync_ticks: u64,
    /// The replica's term and last index at each sync.
    pending_writes: VecDeque<(u64, Position)>,
    held_messages: VecDeque<(u64, Message)>,
    /// The number of the sync that must complete before even a leader sends entries or its commit index.
    barrier_sync: u64,
}

impl SyncTracker {
    pub const fn update_progress(&mut self, progress: SyncProgress) {
        if progress.completed != self.progress.completed {
            self.last_sync_ticks = self.ticks_waited;
            self.ticks_waited = 0;
        }
        self.progress = progress;
    }

    pub fn tick(&mut self) {
        self.ticks_waited += u64::from(self.progress.is_pending());
    }

    pub const fn is_stalled(&self) -> bool {
        self.ticks_waited >= STALL_TICKS
    }

    /// How long a peer may need to sync its vote, if its disk is as slow as this one.
    pub fn vote_delay_ticks(&self) -> u32 {
        u32::try_from(2 * self.last_sync_ticks.min(STALL_TICKS)).unwrap_or(u32::MAX)
    }

    /// Whether a vote or vote request is waiting for a sync. The election timeout starts only once it is sent.
    pub fn has_held_vote(&self) -> bool {
        self.held_messages.iter().any(|(_, it)| {
            matches!(it.msg_type(), MessageType::RequestVote | MessageType::RequestVoteResponse)
        })
    }

    /// Records the term and last log index that the latest requested sync will make durable.
    pub fn record_write(&mut self, term: u64, last: u64) {
        self.pending_writes.truncate(QUEUE_MAX);
        let end = Position { term: Term(term), index: LogIndex(last) };
        self.pending_writes.push_back((self.progress.requested, end));
    }

    pub const fn raise_barrier(&mut self) {
        self.barrier_sync = self.progress.requested;
    }

    pub const fn has_barrier(&self) -> bool {
        self.progress.completed < self.barrier_sync
    }

    /// Returns the message if it may be sent now, and holds it otherwise.
    pub fn pass_or_hold(&mut self, mut message: Message) -> Option<Message> {
        let sync = match message.msg_type() {
            // Heartbeats need no sync: they only claim that no later term is known, which a crash cannot falsify.
            MessageType::Heartbeat | MessageType::HeartbeatResponse => {
                if self.has_barrier() {
                    message.commit = 0;
                }
                0
            }
            MessageType::AppendResponse if message.reject || message.index == 0 => 0,
            MessageType::Append | MessageType::Snapshot | MessageType::TimeoutNow => {
                self.barrier_sync
            }
            // Pre-votes wait too, or they would start an election that the disks cannot finish.
            MessageType::AppendResponse
            | MessageType::RequestVote
            | MessageType::RequestVoteResponse
            | MessageType::RequestPreVote
            | MessageType::RequestPreVoteResponse
            | MessageType::Hup => self.progress.requested,
        };
        if sync <= self.progress.completed {
            return Some(message);
        }
        let is_alike = |old: &Message| (old.to, old.msg_type) == (message.to, message.msg_type);
        if self.held_messages.len() >= QUEUE_MAX
            && let Some(at) = self.held_messages.iter().rposition(|(_, old)| is_alike(old))
        {
            self.held_messages.remove(at);
        }
        self.held_messages.push_back((sync, message));
        None
    }

    /// The highest index in the acknowledgements that are held for the leader of this term.
    pub fn highest_held_ack(&self, term: u64) -> Option<u64> {
        let held = self.held_messages.iter().map(|(_, message)| message);
        let acks = held.filter(|it| it.msg_type() == MessageType::AppendResponse);
        acks.filter(|ack| ack.term == term).map(|ack| ack.index).max()
    }

    /// Takes the messages whose sync has completed.
    pub fn take_messages(&mut self) -> Vec<Message> {
        take_synced(&mut self.held_messages, self.progress).collect()
    }

    /// Takes the latest write that has become durable.
    pub fn take_durable_write(&mut self) -> Option<Position> {
        take_synced(&mut self.pending_writes, self.progress).next_back()
    }
}

fn take_synced<T>(
    queue: &mut VecDeque<(u64, T)>,
    progress: SyncProgress,
) -> impl DoubleEndedIterator<Item = T> {
    let count = queue.iter().take_while(|(sync, _)| *sync <= progress.completed).count();
    queue.drain(..count).map(|(_, item)| item)
}
