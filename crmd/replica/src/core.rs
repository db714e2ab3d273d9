//! The replica: raft, its store, and the order in which things happen.
//!
//! One round of [`Replica::flush`] (Raft §5.2, raft-rs `RawNode`):
//! 1. a leader's messages may leave before its own disk has the entries, since its own copy counts
//!    only afterwards;
//! 2. entries, hard state and snapshot are written, and one sync is requested for all of them;
//! 3. votes and acknowledgements are held until that sync completes ([`Unsynced`]);
//! 4. committed entries are handed out. They are durable on a majority, though perhaps not here.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use prost::Message as _;
use raft::{RawNode, Ready, StateRole};
use rota_ids::{NodeId, Term};

use crate::elect::Elector;
use crate::members::{Roll, Wish, node_id};
use crate::raft_types::{self as types, Disk};
use crate::record::{
    self, ConfChange, Entry, EntryType, Envelope, HardState, MessageType, Snapshot,
};
use crate::transfers::Transfers;
use crate::unsynced::Unsynced;
use crate::{
    Config, Effect, Error, Input, LogIndex, LogStore, Members, NotLeader, Position, ProposeError,
    Role, StoreId, check, limits,
};

mod alone;
mod campaign;
mod commit;
mod disk;
mod lead;
mod open;
mod quarantine;
mod receive;
mod timing;

/// One copy of the log. See the crate's page for the loop.
pub struct Replica<S: LogStore> {
    config: Config,
    me: u64,
    store_id: StoreId,
    raw: RawNode<Disk<S>>,
    elector: Elector,
    quarantine: Option<quarantine::Quarantine>,
    extension: timing::Extension,
    may_elect_itself: bool,
    /// The membership in force, and as it was at each index that a snapshot may still name.
    rolls: BTreeMap<u64, Roll>,
    /// The latest of them in its public form, cached because callers read it in every round.
    members: Arc<Members>,
    /// The newest store that was seen of each peer, in the log or on a message.
    seen_stores: BTreeMap<u64, StoreId>,
    /// Tick of the last message of each peer in the current term.
    heard: BTreeMap<u64, u64>,
    ticks: u64,
    /// The present term, and the tick at which it was noticed.
    follows_since: (u64, u64),
    applied: u64,
    /// What the store has; raft's own may be ahead by the commit index.
    saved: HardState,
    keeps_commit: bool,
    unsynced: Unsynced,
    /// The term and index of what each follower has received but not yet synced.
    received: BTreeMap<u64, (u64, u64)>,
    /// Bytes handed out since the last snapshot.
    bytes_since_snapshot: u64,
    wishes: BTreeMap<u64, Wish>,
    /// A voter's removal that has no log entry yet; see [`Replica::vote_alone`].
    unwritten: Option<ConfChange>,
    transfers: Transfers,
    /// New members that wait for a snapshot that includes them.
    waiting: BTreeSet<u64>,
    reads: BTreeSet<u64>,
    told: Option<(Option<NodeId>, Term, Role)>,
    to_tell: Vec<Effect>,
    refused: u64,
    /// A round that was begun with `send_early` and waits for its writes.
    begun: Option<Ready>,
}

impl<S: LogStore> Replica<S> {
    /// Takes one input. Its effects come with the next [`Replica::flush`].
    ///
    /// # Errors
    /// Every error is fatal; see [`Error`]. Invalid messages from a peer are only counted.
    pub fn step(&mut self, input: Input) -> Result<(), Error> {
        if self.begun.is_some() {
            return Err(Error::Raft(
                "internal error in Rota: Raft was used before its log was written to disk; please report this bug"
                    .to_owned(),
            ));
        }
        match input {
            Input::Tick => self.tick(),
            Input::Received { from, message } => self.receive(from, &message),
            Input::LeaderLost { leader, rank } => self.leader_lost(leader, rank),
            Input::PeerUnreachable(peer) => {
                self.peer_unreachable(u64::from(peer.0));
                Ok(())
            }
        }
    }

    /// Puts `data` into the log, if this replica leads. Committed when [`Effect::Committed`] comes
    /// with the position returned here.
    ///
    /// # Errors
    /// See [`ProposeError`]. The proposal is then not in the log.
    pub fn propose(&mut self, data: Vec<u8>) -> Result<Position, ProposeError> {
        self.leading()?;
        if self.begun.is_some() {
            return Err(ProposeError::Busy);
        }
        if data.is_empty() || data.len() > limits::PROPOSAL_BYTES_MAX {
            return Err(ProposeError::Size);
        }
        self.raw.propose(Vec::new(), data).map_err(|_| ProposeError::Busy)?;
        let index = LogIndex(self.raw.raft.raft_log.last_index());
        Ok(Position { term: self.term(), index })
    }

    /// Hands out what a leader may send before its own disk has it, so that the followers' disks work
    /// at the same time as ours. Optional; carry it out and call [`Replica::flush`] next, with no
    /// input in between.
    pub fn send_early(&mut self, out: &mut Vec<Effect>) {
        self.poll_disk(out);
        self.drive_members();
        if self.begun.is_none() && self.raw.has_ready() {
            let mut ready = self.raw.ready();
            // A sole voter elects itself in memory. After a crash it would use that term again for
            // other entries, and its learner would hold a newer log than its own.
            if !self.is_sole_voter() {
                self.send(types::messages_from_raft(ready.take_messages()), out);
            }
            self.begun = Some(ready);
        }
    }

    /// Passes pending writes to the store, and returns all effects that are due. Call it after each batch of inputs and
    /// proposals, which then share one sync.
    ///
    /// # Errors
    /// Every error is fatal. Effects returned earlier remain valid.
    pub fn flush(&mut self, out: &mut Vec<Effect>) -> Result<(), Error> {
        out.append(&mut self.to_tell);
        self.send_early(out);
        while let Some(ready) = self.begun.take() {
            self.round(ready, out)?;
            self.send_early(out);
        }
        self.tell_role(out);
        let waiting = self.raw.store().take_waiting();
        if !waiting.is_empty() {
            self.waiting = waiting;
            out.push(Effect::SnapshotWanted);
        }
        self.save_commit_if_wanted()?;
        match self.raw.store().take_failure() {
            Some(failure) => Err(Error::Store(failure)),
            None => Ok(()),
        }
    }

    fn round(&mut self, mut ready: Ready, out: &mut Vec<Effect>) -> Result<(), Error> {
        self.persist(&mut ready, out)?;
        self.poll_disk(out);
        let mut messages = ready.take_messages();
        messages.extend(ready.take_persisted_messages());
        let reads = ready.take_read_states();
        let mut committed = ready.take_committed_entries();
        // raft-rs then hands out committed entries without waiting for this disk, and leaves it to
        // `poll_disk` to count the leader's own copy.
        self.raw.raft.raft_log.persisted = self.raw.raft.raft_log.last_index();
        let mut light = self.raw.advance_append(ready);
        committed.extend(light.take_committed_entries());
        let committed: Vec<Entry> = committed.into_iter().map(types::entry_from_raft).collect();
        self.save_commit_of_membership(&committed)?;
        messages.extend(light.take_messages());
        self.send(types::messages_from_raft(messages), out);
        committed.into_iter().try_for_each(|entry| self.apply(entry, out))?;
        self.raw.advance_apply();
        self.step_down_if_removed();
        self.answer_reads(reads, out);
        Ok(())
    }

    fn persist(&mut self, ready: &mut Ready, out: &mut Vec<Effect>) -> Result<(), Error> {
        let hard = types::hard_from_raft(&self.raw.raft.hard_state());
        let has_snapshot = !ready.snapshot().is_empty();
        if !has_snapshot && ready.entries().is_empty() && !ready.must_sync() {
            // A changed commit index alone waits for the next write, because Raft can rediscover it.
            return Ok(());
        }
        if has_snapshot {
            self.install(types::snapshot_from_raft(ready.snapshot().clone()), hard, out)?;
        }
        let entries: Vec<Entry> =
            ready.take_entries().into_iter().map(types::entry_from_raft).collect();
        self.save(&entries, hard)
    }

    fn save(&mut self, entries: &[Entry], mut hard: HardState) -> Result<(), Error> {
        let store = &mut self.raw.mut_store().store;
        // The stored commit index must not exceed the stored entries.
        let last = entries.last().map_or(store.bounds().last, |entry| entry.index);
        hard.commit = hard.commit.min(last);
        store.append(entries, Some(hard))?;
        store.begin_sync()?;
        self.unsynced.observe(store.sync_progress());
        self.unsynced.wrote(hard.term, last);
        if self.is_sole_voter() {
            self.unsynced.raise_barrier();
        }
        self.saved = hard;
        Ok(())
    }

    fn install(
        &mut self,
        snapshot: Snapshot,
        hard: HardState,
        out: &mut Vec<Effect>,
    ) -> Result<(), Error> {
        let meta = snapshot.metadata.clone().unwrap_or_default();
        let commit = HardState { commit: meta.index, ..hard };
        self.raw.mut_store().store.install(&snapshot, commit)?;
        let (people, effect) = open_snapshot(snapshot)?;
        self.rolls.clear();
        self.applied = meta.index;
        self.bytes_since_snapshot = 0;
        out.push(effect);
        self.adopt(meta.index, Roll::new(meta.conf_state.unwrap_or_default(), &people));
        out.append(&mut self.to_tell);
        Ok(())
    }

    fn apply(&mut self, entry: Entry, out: &mut Vec<Effect>) -> Result<(), Error> {
        self.applied = entry.index;
        self.bytes_since_snapshot += entry.data.len() as u64;
        if entry.entry_type == i32::from(EntryType::ConfChangeV2) {
            self.apply_change(&entry)?;
            out.append(&mut self.to_tell);
        } else if !entry.data.is_empty() {
            let at = Position { term: Term(entry.term), index: LogIndex(entry.index) };
            out.push(Effect::Committed { at, data: entry.data });
        }
        Ok(())
    }

    fn apply_change(&mut self, entry: &Entry) -> Result<(), Error> {
        let (change, context) = check::conf_change(&entry.data)
            .map_err(|why| Error::Inconsistent(format!("entry {}: {why}", entry.index)))?;
        match self.raw.apply_conf_change(&types::change_to_raft(&change)) {
            Ok(conf) => {
                let mut roll = self.roll().clone();
                roll.conf = types::conf_from_raft(&conf);
                for node in roll.learn(&context) {
                    self.raw.mut_store().joined.insert(node, entry.index);
                }
                self.adopt(entry.index, roll);
            }
            // Every replica rejects it, because all have the same configuration at this index.
            Err(error) => tracing::error!(index = entry.index, %error, "impossible change"),
        }
        Ok(())
    }

    fn adopt(&mut self, index: u64, roll: Roll) {
        for (node, person) in &roll.people {
            let seen = self.seen_stores.entry(*node).or_insert(StoreId(0));
            *seen = (*seen).max(StoreId(person.store));
        }
        self.to_tell.push(Effect::Members(roll.members()));
        self.rolls.insert(index, roll);
        self.members = Arc::new(self.roll().members());
    }

    fn roll(&self) -> &Roll {
        static NOBODY: Roll = Roll {
            conf: record::ConfState {
                voters: Vec::new(),
                learners: Vec::new(),
                voters_outgoing: Vec::new(),
                learners_next: Vec::new(),
                auto_leave: false,
            },
            people: BTreeMap::new(),
        };
        self.rolls.values().next_back().unwrap_or(&NOBODY)
    }

    fn send(&mut self, messages: Vec<record::Message>, out: &mut Vec<Effect>) {
        for message in messages {
            if let Some(message) = self.unsynced.admit(message) {
                self.transmit(message, out);
            }
        }
    }

    fn transmit(&mut self, mut message: record::Message, out: &mut Vec<Effect>) {
        let Some(to) = node_id(message.to) else { return };
        if let Some(meta) = message.snapshot.as_ref().and_then(|it| it.metadata.as_ref()) {
            self.transfers.sent(message.to, meta.index);
        }
        if self.quarantine_drops(&message, MessageType::Snapshot) {
            return;
        }
        if message.msg_type() == MessageType::HeartbeatResponse {
            // Raft and earlier releases ignore this field here; see `note_received`.
            message.index = self.unsynced.received(message.term).unwrap_or(0);
        }
        let known = self.roll().store_of(message.to);
        let seen = self.seen_stores.get(&message.to).copied();
        let leading = self.raw.raft.state == StateRole::Leader;
        let to_store = if leading { known.or(seen) } else { seen };
        let is_append = message.msg_type == i32::from(MessageType::Append);
        let before = if is_append { self.print_of(message.index) } else { None };
        let envelope = Envelope {
            message: Some(message),
            from_store: self.store_id.0,
            to_store: to_store.map_or(0, |id| id.0),
            before,
        };
        out.push(Effect::Send { to, message: envelope.encode_to_vec() });
    }

    fn leading(&self) -> Result<(), NotLeader> {
        match self.raw.raft.state {
            StateRole::Leader => Ok(()),
            StateRole::Follower | StateRole::Candidate | StateRole::PreCandidate => {
                Err(NotLeader { leader: self.leader() })
            }
        }
    }

    /// The leader, as far as this replica knows.
    #[must_use]
    pub fn leader(&self) -> Option<NodeId> {
        node_id(self.raw.raft.leader_id)
    }

    /// The current term.
    #[must_use]
    pub fn term(&self) -> Term {
        Term(self.raw.raft.term)
    }

    /// This replica's role.
    #[must_use]
    pub fn role(&self) -> Role {
        match self.raw.raft.state {
            StateRole::Follower => Role::Follower,
            StateRole::Candidate | StateRole::PreCandidate => Role::Candidate,
            StateRole::Leader if self.raw.raft.apply_to_current_term() => Role::Leader,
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
        LogIndex(self.raw.raft.raft_log.committed)
    }

    /// The last entry that was handed out.
    #[must_use]
    pub fn applied(&self) -> LogIndex {
        LogIndex(self.applied)
    }

    /// The last entry of the log, committed or not.
    #[must_use]
    pub fn last_index(&self) -> LogIndex {
        LogIndex(self.raw.raft.raft_log.last_index())
    }

    /// The term and index of the last entry.
    #[must_use]
    pub fn last_position(&self) -> Position {
        Position { term: Term(self.raw.raft.raft_log.last_term()), index: self.last_index() }
    }

    /// The ID of this replica's store.
    #[must_use]
    pub fn store_id(&self) -> StoreId {
        self.store_id
    }

    /// The number of peer messages that were rejected as invalid or meant for another store.
    #[must_use]
    pub fn refused_messages(&self) -> u64 {
        self.refused
    }

    /// The store.
    #[must_use]
    pub fn store(&self) -> &S {
        &self.raw.store().store
    }

    /// Ends the replica and returns its store.
    #[must_use]
    pub fn into_store(self) -> S {
        self.raw.raft.r.raft_log.store.store
    }

    /// The store, for fault injection in tests.
    pub fn store_mut(&mut self) -> &mut S {
        &mut self.raw.mut_store().store
    }
}

fn make_snapshot(index: u64, term: u64, roll: &Roll, payload: Vec<u8>) -> Snapshot {
    let body = record::SnapshotBody {
        people: roll.people.values().copied().collect(),
        crc: crc32fast::hash(&payload),
        payload,
    };
    let conf_state = Some(roll.conf.clone());
    Snapshot {
        data: body.encode_to_vec(),
        metadata: Some(record::SnapshotMeta { conf_state, index, term }),
    }
}

pub(crate) fn open_snapshot(snapshot: Snapshot) -> Result<(Vec<record::Person>, Effect), Error> {
    let meta = snapshot.metadata.unwrap_or_default();
    let body = check::body(&snapshot.data)
        .map_err(|why| Error::Inconsistent(format!("snapshot {}: {why}", meta.index)))?;
    let at = Position { term: Term(meta.term), index: LogIndex(meta.index) };
    Ok((body.people, Effect::Restore { at, snapshot: body.payload }))
}
