//! The Raft replica: drives raft-rs and orders its disk writes, messages and commits.
//!
//! One round of [`Replica::flush`] (Raft §5.2, raft-rs `RawNode`):
//! 1. a leader's messages may leave before its own disk has the entries, since its own copy counts
//!    only afterwards;
//! 2. entries, hard state and snapshot are written, and one sync is requested for all of them;
//! 3. votes and acknowledgements are held until that sync completes ([`SyncTracker`]);
//! 4. committed entries are handed out. They are durable on a majority, though perhaps not here.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use prost::Message as _;
use raft::{RawNode, Ready, StateRole};
use rota_types::{NodeId, Term};

use crate::election_timer::ElectionTimer;
use crate::members::{MemberConfig, MemberRequest, node_id};
use crate::raft_types::{self as types, StorageAdapter};
use crate::record::{
    self, ConfChange, Entry, EntryType, Envelope, HardState, MessageType, Snapshot,
};
use crate::snapshot_transfers::SnapshotTransfers;
use crate::sync_tracker::SyncTracker;
use crate::{
    Config, Effect, Error, Input, LogIndex, LogStore, Members, NotLeader, Position, ProposeError,
    Role, StoreId, limits, validate,
};

mod campaign;
mod commit;
mod disk;
mod leader;
mod open;
mod quarantine;
mod receive;
mod sole_voter;
mod timing;
mod voters;

/// One replica of the Raft log. The crate documentation describes how to drive it.
///
/// The engine uses the default store, so that it needs no type parameter and is compiled only once.
pub struct Replica<S: LogStore = Box<dyn LogStore>> {
    config: Config,
    me: u64,
    store_id: StoreId,
    raw_node: RawNode<StorageAdapter<S>>,
    elector: ElectionTimer,
    quarantine: Option<quarantine::Quarantine>,
    timeout_extension: timing::TimeoutExtension,
    may_elect_itself: bool,
    ignores_later_generations: bool,
    /// The current Raft configuration, and the earlier ones that a snapshot may still need, by log index.
    configs_by_index: BTreeMap<u64, MemberConfig>,
    /// The current Raft configuration in its public form, cached because callers read it often.
    members: Arc<Members>,
    /// The highest store ID seen for each peer, in the Raft log or in a message.
    peer_store_ids: BTreeMap<u64, StoreId>,
    /// Tick of the last message of each peer in the current term.
    last_contact_tick: BTreeMap<u64, u64>,
    ticks: u64,
    /// The present term, and the tick at which it was noticed.
    term_and_start_tick: (u64, u64),
    applied_index: u64,
    /// The hard state last written to the store. The commit index in raft-rs may be ahead of it.
    saved_hard_state: HardState,
    must_save_commit: bool,
    unsynced: SyncTracker,
    /// The term and index of what each follower has received but not yet synced.
    follower_received: BTreeMap<u64, (u64, u64)>,
    /// The total size of the entries applied since the last snapshot.
    bytes_since_snapshot: u64,
    requested_changes: BTreeMap<u64, MemberRequest>,
    /// A voter's removal that has no log entry yet; see [`Replica::become_sole_voter`].
    unlogged_change: Option<ConfChange>,
    transfers: SnapshotTransfers,
    /// New members that wait for a snapshot that includes them.
    awaiting_snapshot: BTreeSet<u64>,
    pending_reads: BTreeSet<u64>,
    last_reported_role: Option<(Option<NodeId>, Term, Role)>,
    queued_effects: Vec<Effect>,
    refused_messages: u64,
    /// The raft-rs `Ready` that `send_before_persist` took and that has not been persisted yet.
    pending_ready: Option<Ready>,
}

impl<S: LogStore> Replica<S> {
    /// Takes one input. Its effects come with the next [`Replica::flush`].
    ///
    /// # Errors
    /// Every error is fatal; see [`Error`]. Invalid messages from a peer are only counted.
    pub fn step(&mut self, input: Input) -> Result<(), Error> {
        if self.pending_ready.is_some() {
            return Err(Error::Raft(
                "internal error in Rota: Raft was used before its log was written to disk; please report this bug"
                    .to_owned(),
            ));
        }
        match input {
            Input::Tick => self.tick(),
            Input::Received { from, message } => self.receive(from, &message),
            Input::LeaderLost { leader, rank } => self.on_leader_lost(leader, rank),
            Input::PeerUnreachable(peer) => {
                self.peer_unreachable(u64::from(peer.0));
                Ok(())
            }
        }
    }

    /// Appends `data` to the Raft log if this replica is the leader. The entry is committed once [`Effect::Committed`]
    /// reports the returned position.
    ///
    /// # Errors
    /// See [`ProposeError`]. The proposal is then not in the log.
    pub fn propose(&mut self, data: Vec<u8>) -> Result<Position, ProposeError> {
        self.require_leader()?;
        if self.unlogged_change.is_some() {
            self.propose_next_conf_change();
        }
        if self.pending_ready.is_some() || self.unlogged_change.is_some() {
            return Err(ProposeError::Busy);
        }
        if data.is_empty() || data.len() > limits::PROPOSAL_BYTES_MAX {
            return Err(ProposeError::Size);
        }
        self.raw_node.propose(Vec::new(), data).map_err(|_| ProposeError::Busy)?;
        let index = LogIndex(self.raw_node.raft.raft_log.last_index());
        Ok(Position { term: self.term(), index })
    }

    /// Emits the messages that a leader may send before persisting, so that followers write in parallel with it. The
    /// call is optional. Execute its effects, then call [`Replica::flush`] with no input in between.
    pub fn send_before_persist(&mut self, out: &mut Vec<Effect>) {
        self.poll_disk(out);
        self.propose_next_conf_change();
        if self.pending_ready.is_none() && self.raw_node.has_ready() {
            let mut ready = self.raw_node.ready();
            // A sole voter persists first: it elects itself in memory, so after a crash it would reuse the term for
            // other entries, and its learner would hold a newer log than its own.
            if !self.is_sole_voter() {
                self.send_or_hold(types::messages_from_raft(ready.take_messages()), out);
            }
            self.pending_ready = Some(ready);
        }
    }

    /// Passes pending writes to the store, and returns all effects that are due. Call it after each batch of inputs and
    /// proposals, which then share one sync.
    ///
    /// # Errors
    /// Every error is fatal. Effects returned earlier remain valid.
    pub fn flush(&mut self, out: &mut Vec<Effect>) -> Result<(), Error> {
        out.append(&mut self.queued_effects);
        self.send_before_persist(out);
        while let Some(ready) = self.pending_ready.take() {
            self.process_ready(ready, out)?;
            self.send_before_persist(out);
        }
        self.report_role_change(out);
        let waiting = self.raw_node.store().take_snapshot_waiters();
        if !waiting.is_empty() {
            self.awaiting_snapshot = waiting;
            out.push(Effect::SnapshotWanted);
        }
        self.save_commit_if_requested()?;
        match self.raw_node.store().take_failure() {
            Some(failure) => Err(Error::Store(failure)),
            None => Ok(()),
        }
    }

    fn process_ready(&mut self, mut ready: Ready, out: &mut Vec<Effect>) -> Result<(), Error> {
        self.persist(&mut ready, out)?;
        self.poll_disk(out);
        let mut messages = ready.take_messages();
        messages.extend(ready.take_persisted_messages());
        let reads = ready.take_read_states();
        let mut committed = ready.take_committed_entries();
        // Mark the log as persisted, so that raft-rs delivers committed entries without waiting for this disk.
        // `poll_disk` counts the leader's own copy.
        self.raw_node.raft.raft_log.persisted = self.raw_node.raft.raft_log.last_index();
        let mut light = self.raw_node.advance_append(ready);
        committed.extend(light.take_committed_entries());
        let committed: Vec<Entry> = committed.into_iter().map(types::entry_from_raft).collect();
        self.save_commit_of_membership(&committed)?;
        messages.extend(light.take_messages());
        self.send_or_hold(types::messages_from_raft(messages), out);
        committed.into_iter().try_for_each(|entry| self.apply(entry, out))?;
        self.raw_node.advance_apply();
        self.step_down_if_removed();
        self.answer_reads(reads, out);
        Ok(())
    }

    fn persist(&mut self, ready: &mut Ready, out: &mut Vec<Effect>) -> Result<(), Error> {
        let hard = types::hard_from_raft(&self.raw_node.raft.hard_state());
        let has_snapshot = !ready.snapshot().is_empty();
        if !has_snapshot && ready.entries().is_empty() && !ready.must_sync() {
            // A changed commit index alone waits for the next write, because Raft can rediscover it.
            return Ok(());
        }
        if has_snapshot {
            self.install_snapshot(types::snapshot_from_raft(ready.snapshot().clone()), hard, out)?;
        }
        let entries: Vec<Entry> =
            ready.take_entries().into_iter().map(types::entry_from_raft).collect();
        self.save(&entries, hard)
    }

    fn save(&mut self, entries: &[Entry], mut hard: HardState) -> Result<(), Error> {
        let store = &mut self.raw_node.mut_store().store;
        // The stored commit index must not exceed the stored entries.
        let last = entries.last().map_or(store.bounds().last, |entry| entry.index);
        hard.commit = hard.commit.min(last);
        store.append(entries, Some(hard))?;
        store.begin_sync()?;
        self.unsynced.update_progress(store.sync_progress());
        self.unsynced.record_write(hard.term, last);
        if self.is_sole_voter() {
            self.unsynced.raise_barrier();
        }
        self.saved_hard_state = hard;
        Ok(())
    }

    fn install_snapshot(
        &mut self,
        snapshot: Snapshot,
        hard: HardState,
        out: &mut Vec<Effect>,
    ) -> Result<(), Error> {
        let meta = snapshot.metadata.clone().unwrap_or_default();
        let commit = HardState { commit: meta.index, ..hard };
        self.raw_node.mut_store().store.install(&snapshot, commit)?;
        let (members, effect) = decode_snapshot(snapshot)?;
        self.configs_by_index.clear();
        self.applied_index = meta.index;
        self.bytes_since_snapshot = 0;
        out.push(effect);
        self.set_config(
            meta.index,
            MemberConfig::new(meta.conf_state.unwrap_or_default(), &members),
        );
        out.append(&mut self.queued_effects);
        Ok(())
    }

    fn apply(&mut self, entry: Entry, out: &mut Vec<Effect>) -> Result<(), Error> {
        self.applied_index = entry.index;
        self.bytes_since_snapshot += entry.data.len() as u64;
        if entry.entry_type == i32::from(EntryType::ConfChangeV2) {
            self.apply_change(&entry)?;
            out.append(&mut self.queued_effects);
        } else if !entry.data.is_empty() {
            let at = Position { term: Term(entry.term), index: LogIndex(entry.index) };
            out.push(Effect::Committed { at, data: entry.data });
        }
        Ok(())
    }

    fn apply_change(&mut self, entry: &Entry) -> Result<(), Error> {
        let (change, context) = validate::decode_conf_change(&entry.data)
            .map_err(|why| Error::Inconsistent(format!("entry {}: {why}", entry.index)))?;
        match self.raw_node.apply_conf_change(&types::change_to_raft(&change)) {
            Ok(conf) => {
                let mut membership = self.current_config().clone();
                membership.conf = types::conf_from_raft(&conf);
                for node in membership.apply_context(&context) {
                    self.raw_node.mut_store().join_indexes.insert(node, entry.index);
                }
                self.set_config(entry.index, membership);
            }
            // Every replica rejects this change, because all have the same configuration at this index.
            Err(error) => tracing::error!(index = entry.index, %error, "impossible change"),
        }
        Ok(())
    }

    fn set_config(&mut self, index: u64, membership: MemberConfig) {
        for (node, member) in &membership.records {
            let seen = self.peer_store_ids.entry(*node).or_insert(StoreId(0));
            *seen = (*seen).max(StoreId(member.store));
        }
        self.queued_effects.push(Effect::Members(membership.members()));
        self.configs_by_index.insert(index, membership);
        self.members = Arc::new(self.current_config().members());
    }

    fn current_config(&self) -> &MemberConfig {
        static EMPTY_CONFIG: MemberConfig = MemberConfig {
            conf: record::ConfState {
                voters: Vec::new(),
                learners: Vec::new(),
                voters_outgoing: Vec::new(),
                learners_next: Vec::new(),
                auto_leave: false,
            },
            records: BTreeMap::new(),
        };
        self.configs_by_index.values().next_back().unwrap_or(&EMPTY_CONFIG)
    }

    fn send_or_hold(&mut self, messages: Vec<record::Message>, out: &mut Vec<Effect>) {
        for message in messages {
            if let Some(message) = self.unsynced.pass_or_hold(message) {
                self.transmit(message, out);
            }
        }
    }

    fn transmit(&mut self, mut message: record::Message, out: &mut Vec<Effect>) {
        let Some(to) = node_id(message.to) else { return };
        if let Some(meta) = message.snapshot.as_ref().and_then(|it| it.metadata.as_ref()) {
            self.transfers.record_sent(message.to, meta.index);
        }
        if self.quarantine_drops(&message, MessageType::Snapshot) {
            return;
        }
        if message.msg_type() == MessageType::HeartbeatResponse {
            // Report unsynced entries in a field that Raft and older releases ignore; see `record_follower_receipt`.
            message.index = self.unsynced.highest_held_ack(message.term).unwrap_or(0);
        }
        let known = self.current_config().store_id(message.to);
        let seen = self.peer_store_ids.get(&message.to).copied();
        let leading = self.raw_node.raft.state == StateRole::Leader;
        let to_store = if leading { known.or(seen) } else { seen };
        let is_append = message.msg_type == i32::from(MessageType::Append);
        let before = if is_append { self.entry_checksum(message.index) } else { None };
        let envelope = Envelope {
            message: Some(message),
            from_store: self.store_id.0,
            to_store: to_store.map_or(0, |id| id.0),
            before,
        };
        out.push(Effect::Send { to, message: envelope.encode_to_vec() });
    }

    fn require_leader(&self) -> Result<(), NotLeader> {
        match self.raw_node.raft.state {
            StateRole::Leader => Ok(()),
            StateRole::Follower | StateRole::Candidate | StateRole::PreCandidate => {
                Err(NotLeader { leader: self.leader() })
            }
        }
    }

    /// The leader, as far as this replica knows.
    #[must_use]
    pub fn leader(&self) -> Option<NodeId> {
        node_id(self.raw_node.raft.leader_id)
    }

    /// The current term.
    #[must_use]
    pub fn term(&self) -> Term {
        Term(self.raw_node.raft.term)
    }

    /// This replica's role.
    #[must_use]
    pub fn role(&self) -> Role {
        match self.raw_node.raft.state {
            StateRole::Follower => Role::Follower,
            StateRole::Candidate | StateRole::PreCandidate => Role::Candidate,
            StateRole::Leader if self.raw_node.raft.apply_to_current_term() => Role::Leader,
            StateRole::Leader => Role::Elected,
        }
    }

    /// The Raft configuration in effect; empty while the store is empty.
    #[must_use]
    pub fn members(&self) -> Arc<Members> {
        Arc::clone(&self.members)
    }

    /// The last entry that is known to be committed.
    #[must_use]
    pub fn commit_index(&self) -> LogIndex {
        LogIndex(self.raw_node.raft.raft_log.committed)
    }

    /// The index of the last committed entry delivered to the caller.
    #[must_use]
    pub fn applied_index(&self) -> LogIndex {
        LogIndex(self.applied_index)
    }

    /// The last entry of the log, committed or not.
    #[must_use]
    pub fn last_index(&self) -> LogIndex {
        LogIndex(self.raw_node.raft.raft_log.last_index())
    }

    /// The term and index of the last entry.
    #[must_use]
    pub fn last_position(&self) -> Position {
        Position { term: Term(self.raw_node.raft.raft_log.last_term()), index: self.last_index() }
    }

    /// The ID of this replica's store.
    #[must_use]
    pub fn store_id(&self) -> StoreId {
        self.store_id
    }

    /// The number of peer messages that were rejected as invalid or meant for another store.
    #[must_use]
    pub fn refused_messages(&self) -> u64 {
        self.refused_messages
    }

    /// The store.
    #[must_use]
    pub fn store(&self) -> &S {
        &self.raw_node.store().store
    }

    /// Ends the replica and returns its store.
    #[must_use]
    pub fn into_store(self) -> S {
        self.raw_node.raft.r.raft_log.store.store
    }

    /// The store, for fault injection in tests.
    pub fn store_mut(&mut self) -> &mut S {
        &mut self.raw_node.mut_store().store
    }
}

fn make_snapshot(index: u64, term: u64, membership: &MemberConfig, payload: Vec<u8>) -> Snapshot {
    let body = record::SnapshotBody {
        members: membership.records.values().copied().collect(),
        crc: crc32fast::hash(&payload),
        payload,
    };
    let conf_state = Some(membership.conf.clone());
    Snapshot {
        data: body.encode_to_vec(),
        metadata: Some(record::SnapshotMeta { conf_state, index, term }),
    }
}

pub(crate) fn decode_snapshot(
    snapshot: Snapshot,
) -> Result<(Vec<record::MemberRecord>, Effect), Error> {
    let meta = snapshot.metadata.unwrap_or_default();
    let body = validate::decode_snapshot_body(&snapshot.data)
        .map_err(|why| Error::Inconsistent(format!("snapshot {}: {why}", meta.index)))?;
    let at = Position { term: Term(meta.term), index: LogIndex(meta.index) };
    Ok((body.members, Effect::Restore { at, snapshot: body.payload }))
}
