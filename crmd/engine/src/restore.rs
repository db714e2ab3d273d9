//! Starts a new Raft log from a saved configuration, after every node has lost its log.

use std::collections::BTreeMap;

use rota_raft::{LogIndex, Position};
use rota_types::{NodeName, Term, Text};

use crate::consensus::lost_logs::newest_copy;
use crate::context::Context;
use crate::replica_health::ReplicaHealth;
use crate::state::ClusterState;

/// Why a configuration was not restored. Nothing was changed.
#[derive(Debug, thiserror::Error)]
pub enum RestoreError {
    /// A node still has the cluster state.
    #[error("{0} has a Raft log, which the other nodes can copy; see 'rota status' there")]
    HasLog(NodeName),
    /// An unreachable node may still have the cluster state, or run resources.
    #[error(
        "{0} is unreachable, and may have a Raft log or run resources. Start the cluster on {0}, or run \
         'rota cluster recover' if it is permanently lost"
    )]
    Unreachable(NodeName),
    /// Another node has the newest saved configuration, and only that node may start the new log.
    #[error("{0} has the newest saved configuration; run the command there")]
    NotNewest(Text),
    /// The saved configuration differs from the copy that this node announced to its peers.
    #[error(
        "this node's newest saved configuration was damaged or replaced; 'rota status' names the copy to use"
    )]
    CopyChanged,
    /// The saved state cannot be used.
    #[error("could not start a Raft log from the saved configuration: {0}")]
    Invalid(Text),
}

/// A position beyond the end of a lost log, given the position of a copy that was saved from it.
/// Executors and histories remember terms and indexes, and would take lower ones for outdated.
pub const fn beyond_lost_log(saved: Position) -> Position {
    Position { term: Term(saved.term.0 + 100_000), index: LogIndex(saved.index.0 + 10_000_000_000) }
}

/// Starts a new Raft log from a saved state; see [`crate::Node::restore_configuration`].
pub(crate) fn start_log(
    saved: ClusterState,
    at: Position,
    cx: &mut Context,
    health: &ReplicaHealth,
) -> Result<(), RestoreError> {
    let statuses = health.statuses(cx);
    let name =
        |id| saved.name_of(id).cloned().unwrap_or_else(|| format!("node {id}").as_str().into());
    if let Some((id, _)) = statuses.iter().find(|(_, it)| it.disk.lost_log.is_none()) {
        return Err(RestoreError::HasLog(name(*id)));
    }
    let mut members = BTreeMap::new();
    for &id in saved.roster.keys() {
        let is_connected = id == cx.config.me || cx.peers.is_mutually_reachable(id);
        let status = statuses.get(&id).filter(|_| is_connected);
        members.insert(id, status.ok_or_else(|| RestoreError::Unreachable(name(id)))?.incarnation);
    }
    match newest_copy(&statuses) {
        Some((id, holder, _)) if id != cx.config.me => {
            return Err(RestoreError::NotNewest(holder.clone()));
        }
        Some((_, _, announced)) if announced.index == at.index.0 => {}
        _ => return Err(RestoreError::CopyChanged),
    }
    let end = beyond_lost_log(at);
    let state = saved
        .resume_with_members(members, end.index.0, cx.now.wall)
        .map_err(|it| RestoreError::Invalid(it.to_string().into()))?;
    let invalid = |error: &dyn std::error::Error| RestoreError::Invalid(error.to_string().into());
    let snapshot = state.encode().map_err(|error| invalid(&error))?;
    cx.replica.bootstrap_in_place(snapshot, end).map_err(|error| invalid(&error))
}
