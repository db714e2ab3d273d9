//! Finalizes a rolling upgrade, and reports when this replica no longer depends on the old rules.

use std::time::Duration;

use rota_raft::LogStore;
use rota_types::{Moment, NodeId};

use crate::context::Context;
use crate::event::RequestId;
use crate::protocol::entry::Entry;
use crate::protocol::level::FLOOR;
use crate::replica_health::ReplicaHealth;
use crate::request_error::{FinalizeError, RequestError};

/// How long a request to finalize an upgrade may wait, so that it does not outlive the command that made it.
const FINALIZE_TIMEOUT: Duration = Duration::from_secs(10);

/// Checks that the cluster's feature level can be raised to `level` now.
pub(crate) fn check_finalize(
    level: u32,
    cx: &Context,
    health: &ReplicaHealth,
) -> Result<(), RequestError> {
    if cx.state.feature_level >= level {
        return Ok(());
    }
    if !cx.is_quorate() {
        return Err(FinalizeError::NoQuorum.into());
    }
    let (statuses, own_digest) = (health.statuses(cx), health.own_status().digest);
    // If a node is missing or diverged, report that node instead of a missing state comparison.
    let has_other_cause =
        statuses.len() < cx.state.roster.len() || statuses.values().any(|it| it.diverged);
    for node in cx.state.roster.values() {
        let error = match statuses.get(&node.id).filter(|status| status.level >= level) {
            _ if !cx.state.view.members.contains_key(&node.id) => FinalizeError::Offline,
            None => FinalizeError::OlderRelease,
            Some(status) if status.diverged => FinalizeError::Diverged,
            Some(status)
                if has_other_cause || own_digest.is_some() && status.digest == own_digest =>
            {
                continue;
            }
            Some(_) => FinalizeError::NotCompared,
        };
        return Err(error(node.name.clone()).into());
    }
    Ok(())
}

pub(crate) fn finalize_upgrade(
    request: RequestId,
    user: Option<rota_types::Text>,
    cx: &mut Context,
    health: &ReplicaHealth,
) {
    let level = health.own_status().level;
    match check_finalize(level, cx, health) {
        Err(error) => cx.refuse(request, error),
        Ok(()) if cx.state.feature_level >= level => cx.reply_done(request),
        Ok(()) => cx.propose_request(request, Entry::Finalize { level }, user),
    }
}

pub(crate) fn expire_finalize_requests(cx: &mut Context) {
    let is_expired = |entry: &Entry, at| {
        matches!(entry, Entry::Finalize { .. }) && cx.now.moment.since(at) >= FINALIZE_TIMEOUT
    };
    for request in cx.proposals.withdraw_requests(is_expired) {
        cx.refuse(request, RequestError::FinalizeTimedOut);
    }
}

/// The feature level of this replica's snapshot. A store needs the rules of every level from that one on, so each replica
/// writes a snapshot when the level rises, and the command that has raised it waits for them all.
#[derive(Default)]
pub(crate) struct SnapshotLevel {
    level: u32,
    /// The sync after which the snapshot is durable.
    pending_sync: Option<u64>,
    waiting: Vec<(RequestId, Moment)>,
}

impl SnapshotLevel {
    pub const fn is_outdated(&self, cx: &Context) -> bool {
        self.level < cx.state.feature_level
    }

    /// Records that the store has got a snapshot of the current state.
    pub fn snapshot_stored(&mut self, cx: &Context) {
        if std::mem::replace(&mut self.level, cx.state.feature_level) != self.level
            && self.level > FLOOR
        {
            self.pending_sync = Some(cx.replica.store().sync_progress().requested);
        }
    }

    /// Answers a request once every node has stored a snapshot at the current level.
    pub fn await_all(&mut self, request: RequestId, now: Moment) {
        self.waiting.push((request, now));
    }

    pub fn advance(&mut self, cx: &mut Context, health: &mut ReplicaHealth) {
        if self
            .pending_sync
            .take_if(|it| cx.replica.store().sync_progress().completed >= *it)
            .is_some()
        {
            health.update_status(|own| own.snapshot_level = self.level);
        }
        if self.waiting.is_empty() {
            return;
        }
        let statuses = health.statuses(cx);
        let is_behind = |node: &NodeId| {
            statuses.get(node).is_none_or(|it| it.snapshot_level < cx.state.feature_level)
        };
        let behind =
            cx.state.roster.values().find(|it| is_behind(&it.id)).map(|it| it.name.clone());
        let now = cx.now.moment;
        for (request, _) in self
            .waiting
            .extract_if(.., |(_, at)| behind.is_none() || now.since(*at) >= FINALIZE_TIMEOUT)
        {
            match &behind {
                Some(node) => cx.refuse(request, RequestError::SnapshotMissing(node.clone())),
                None => cx.reply_done(request),
            }
        }
    }
}
