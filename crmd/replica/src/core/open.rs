//! Creates a replica for a new cluster, or opens one from a store.

use std::collections::{BTreeMap, BTreeSet};

use raft::{RawNode, ReadOnlyOption};
use rota_ids::Term;

use super::{Replica, make_snapshot, open_snapshot};
use crate::elect::Elector;
use crate::members::Roll;
use crate::raft_types::{Disk, snapshot_to_raft};
use crate::record::{self, HardState};
use crate::{Config, Error, LogIndex, LogStore, Position, StoreId, check, limits, logger};

impl<S: LogStore> Replica<S> {
    /// Starts the first replica of a new cluster: it is the only voter, and `snapshot` is the state
    /// that everyone begins with.
    ///
    /// # Errors
    /// [`Error::NotEmpty`] if the store holds a log; the disk's.
    pub fn bootstrap(config: Config, store: S, snapshot: Vec<u8>) -> Result<Self, Error> {
        Self::bootstrap_after(config, store, snapshot, LogIndex(0), Term(0))
    }

    /// Like [`Self::bootstrap`], for a log that replaces another. Indexes and terms continue from the old log, because
    /// other components remember them and would consider lower ones outdated.
    ///
    /// # Errors
    /// Those of [`Self::bootstrap`].
    pub fn bootstrap_after(
        config: Config,
        mut store: S,
        snapshot: Vec<u8>,
        old: LogIndex,
        old_term: Term,
    ) -> Result<Self, Error> {
        let (first, term) = (old.0 + 1, old_term.0 + 1);
        if store.snapshot_meta().index != 0 || store.bounds().last != 0 {
            return Err(Error::NotEmpty);
        }
        let founding = first_snapshot(u64::from(config.me.0), store.id(), (first, term), snapshot);
        // The first term has no election.
        store.install(&founding, HardState { term, vote: 0, commit: first })?;
        store.sync()?;
        Self::open(config, store)
    }

    /// [`Self::bootstrap_after`] for a running replica whose store is empty. The caller must ensure
    /// that no other replica of the cluster has a log, or does the same.
    ///
    /// # Errors
    /// [`Error::NotEmpty`] if this replica has a log.
    pub fn bootstrap_in_place(&mut self, snapshot: Vec<u8>, old: Position) -> Result<(), Error> {
        if self.last_index().0 != 0 {
            return Err(Error::NotEmpty);
        }
        let start = (old.index.0 + 1, old.term.0.max(self.raw.raft.term) + 1);
        let snapshot = first_snapshot(self.me, self.store_id, start, snapshot);
        self.raw.raft.become_follower(start.1, raft::INVALID_ID);
        let is_restored = self.raw.raft.restore(snapshot_to_raft(snapshot));
        is_restored.then_some(()).ok_or(Error::NotEmpty)
    }

    /// Opens a replica from its store. With an empty store it does not vote, and waits until a leader that knows its
    /// [`StoreId`] sends a snapshot.
    ///
    /// The first [`Replica::flush`] returns [`Effect::Restore`] and the committed entries after it.
    ///
    /// # Errors
    /// [`Error::Inconsistent`] if the store contradicts itself; the disk's.
    pub fn open(config: Config, store: S) -> Result<Self, Error> {
        let saved = store.hard_state();
        verify(&store, saved)?;
        let store_id = store.id();
        let meta = store.snapshot_meta();
        let mut to_tell = Vec::new();
        let mut roll = Roll::default();
        if meta.index > 0 {
            let (body, effect) = open_snapshot(store.snapshot()?)?;
            roll = Roll::new(meta.conf_state.clone().unwrap_or_default(), &body);
            to_tell.push(effect);
        }
        let me = u64::from(config.me.0);
        let raw = RawNode::new(
            &raft_config(&config, meta.index),
            Disk::new(store),
            &logger::raft_logger(),
        )
        .map_err(|error| Error::Raft(error.to_string()))?;
        let mut replica = Replica {
            elector: Elector::new(config.seed, config.election_ticks),
            quarantine: None,
            extension: super::timing::Extension::default(),
            may_elect_itself: true,
            me,
            store_id,
            raw,
            rolls: BTreeMap::new(),
            members: std::sync::Arc::default(),
            seen_stores: BTreeMap::new(),
            heard: BTreeMap::new(),
            ticks: 0,
            follows_since: (0, 0),
            applied: meta.index,
            saved,
            keeps_commit: false,
            bytes_since_snapshot: 0,
            wishes: BTreeMap::new(),
            unwritten: None,
            transfers: Default::default(),
            unsynced: Default::default(),
            received: BTreeMap::new(),
            waiting: BTreeSet::new(),
            reads: BTreeSet::new(),
            told: None,
            to_tell,
            refused: 0,
            begun: None,
            config,
        };
        if meta.index > 0 {
            replica.adopt(meta.index, roll);
        }
        Ok(replica)
    }
}

/// A snapshot in which `me` is the only member.
fn first_snapshot(
    me: u64,
    store: StoreId,
    (index, term): (u64, u64),
    state: Vec<u8>,
) -> record::Snapshot {
    let conf = record::ConfState { voters: vec![me], ..record::ConfState::default() };
    let founder = record::Person { node: me, store: store.0, votes: true };
    make_snapshot(index, term, &Roll::new(conf, &[founder]), state)
}

fn raft_config(config: &Config, applied: u64) -> raft::Config {
    let election_tick = usize::try_from(config.election_ticks).unwrap_or(usize::MAX);
    raft::Config {
        id: u64::from(config.me.0),
        election_tick,
        heartbeat_tick: usize::try_from(config.heartbeat_ticks).unwrap_or(usize::MAX),
        applied,
        max_size_per_msg: limits::APPEND_BYTES,
        max_inflight_msgs: limits::INFLIGHT_MESSAGES,
        check_quorum: true,
        pre_vote: true,
        // The random timer of raft-rs must never fire: `Elector` decides deterministically.
        min_election_tick: usize::MAX - 1,
        max_election_tick: usize::MAX,
        read_only_option: ReadOnlyOption::Safe,
        skip_bcast_commit: false,
        batch_append: true,
        priority: 0,
        max_uncommitted_size: limits::UNCOMMITTED_BYTES_MAX,
        max_committed_size_per_ready: limits::COMMITTED_BYTES,
    }
}

/// Detects a log that has lost entries, before raft-rs panics on it.
fn verify<S: LogStore>(store: &S, hard: HardState) -> Result<(), Error> {
    let (bounds, meta) = (store.bounds(), store.snapshot_meta());
    let wrong = |what: &str| {
        let text = format!("{what} (commit {}, {bounds:?}, snapshot {})", hard.commit, meta.index);
        Err(Error::Inconsistent(text))
    };
    if hard.commit > bounds.last || hard.commit < meta.index {
        return wrong("the commit index is outside the Raft log");
    }
    if meta.index + 1 < bounds.first || meta.index > bounds.last {
        return wrong("entries are missing between the snapshot and the Raft log");
    }
    if meta.index == 0 && bounds.last > 0 {
        return wrong("the start of the Raft log is missing");
    }
    if store.term(bounds.last)? > hard.term {
        return wrong("a Raft log entry has a later term than this node's current term");
    }
    match &meta.conf_state {
        Some(conf) => check::check_conf(conf).or_else(|error| wrong(&error.to_string())),
        None if meta.index == 0 => Ok(()),
        None => wrong("the Raft snapshot has no membership"),
    }
}
