//! Creates a replica for a new cluster, or opens one from a store.

use std::collections::{BTreeMap, BTreeSet};

use raft::{RawNode, ReadOnlyOption};
use rota_types::Term;

use super::{Replica, decode_snapshot, make_snapshot};
use crate::election_timer::ElectionTimer;
use crate::members::MemberConfig;
use crate::raft_types::{StorageAdapter, snapshot_to_raft};
use crate::record::{self, HardState};
use crate::{Config, Error, LogIndex, LogStore, Position, StoreId, limits, logger, validate};

impl<S: LogStore> Replica<S> {
    /// Starts the first replica of a new cluster: it is the only voter, and `snapshot` is the state
    /// that everyone begins with.
    ///
    /// # Errors
    /// [`Error::NotEmpty`] if the store holds a log, or a disk error.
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
        let initial = first_snapshot(u64::from(config.me.0), store.id(), (first, term), snapshot);
        // The first term has no election.
        store.install(&initial, HardState { term, vote: 0, commit: first })?;
        store.sync()?;
        Self::open(config, store)
    }

    /// Like [`Self::bootstrap_after`], for a running replica whose store is empty. The caller must ensure that no other
    /// replica of the cluster has a log or bootstraps one.
    ///
    /// # Errors
    /// [`Error::NotEmpty`] if this replica has a log.
    pub fn bootstrap_in_place(&mut self, snapshot: Vec<u8>, old: Position) -> Result<(), Error> {
        if self.last_index().0 != 0 {
            return Err(Error::NotEmpty);
        }
        let start = (old.index.0 + 1, old.term.0.max(self.raw_node.raft.term) + 1);
        let snapshot = first_snapshot(self.me, self.store_id, start, snapshot);
        self.raw_node.raft.become_follower(start.1, raft::INVALID_ID);
        let is_restored = self.raw_node.raft.restore(snapshot_to_raft(snapshot));
        is_restored.then_some(()).ok_or(Error::NotEmpty)
    }

    /// Opens a replica from its store. With an empty store it does not vote, and waits until a leader that knows its
    /// [`StoreId`] sends a snapshot.
    ///
    /// The first [`Replica::flush`] returns [`Effect::Restore`] and the committed entries after it.
    ///
    /// # Errors
    /// [`Error::Inconsistent`] if the store contradicts itself, or a disk error.
    pub fn open(config: Config, store: S) -> Result<Self, Error> {
        let saved_hard_state = store.hard_state();
        verify_store(&store, saved_hard_state)?;
        let store_id = store.id();
        let meta = store.snapshot_meta();
        let mut queued_effects = Vec::new();
        let mut membership = MemberConfig::default();
        if meta.index > 0 {
            let (body, effect) = decode_snapshot(store.snapshot()?)?;
            membership = MemberConfig::new(meta.conf_state.clone().unwrap_or_default(), &body);
            queued_effects.push(effect);
        }
        let me = u64::from(config.me.0);
        let raw_node = RawNode::new(
            &raft_config(&config, meta.index),
            StorageAdapter::new(store),
            &logger::raft_logger(),
        )
        .map_err(|error| Error::Raft(error.to_string()))?;
        let mut replica = Replica {
            elector: ElectionTimer::new(config.seed, config.election_ticks),
            quarantine: None,
            timeout_extension: super::timing::TimeoutExtension::default(),
            may_elect_itself: true,
            ignores_later_generations: false,
            me,
            store_id,
            raw_node,
            configs_by_index: BTreeMap::new(),
            members: std::sync::Arc::default(),
            peer_store_ids: BTreeMap::new(),
            last_contact_tick: BTreeMap::new(),
            ticks: 0,
            term_and_start_tick: (0, 0),
            applied_index: meta.index,
            saved_hard_state,
            must_save_commit: false,
            bytes_since_snapshot: 0,
            requested_changes: BTreeMap::new(),
            unlogged_change: None,
            transfers: Default::default(),
            unsynced: Default::default(),
            follower_received: BTreeMap::new(),
            awaiting_snapshot: BTreeSet::new(),
            pending_reads: BTreeSet::new(),
            last_reported_role: None,
            queued_effects,
            refused_messages: 0,
            pending_ready: None,
            config,
        };
        if meta.index > 0 {
            replica.set_config(meta.index, membership);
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
    let founder = record::MemberRecord { node: me, store: store.0, votes: true };
    make_snapshot(index, term, &MemberConfig::new(conf, &[founder]), state)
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
        // The random timer of raft-rs must never fire: `ElectionTimer` decides deterministically.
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
fn verify_store<S: LogStore>(store: &S, hard: HardState) -> Result<(), Error> {
    let (bounds, meta) = (store.bounds(), store.snapshot_meta());
    let inconsistent = |problem: &str| {
        let text =
            format!("{problem} (commit {}, {bounds:?}, snapshot {})", hard.commit, meta.index);
        Err(Error::Inconsistent(text))
    };
    if hard.commit > bounds.last || hard.commit < meta.index {
        return inconsistent("the commit index is outside the Raft log");
    }
    if meta.index + 1 < bounds.first || meta.index > bounds.last {
        return inconsistent("entries are missing between the snapshot and the Raft log");
    }
    if meta.index == 0 && bounds.last > 0 {
        return inconsistent("the start of the Raft log is missing");
    }
    if store.term(bounds.last)? > hard.term {
        return inconsistent("a Raft log entry has a later term than this node's current term");
    }
    match &meta.conf_state {
        Some(conf) => validate::check_conf(conf).or_else(|error| inconsistent(&error.to_string())),
        None if meta.index == 0 => Ok(()),
        None => inconsistent("the Raft snapshot has no membership"),
    }
}
