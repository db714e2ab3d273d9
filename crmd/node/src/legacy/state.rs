//! How log entries change the operation history and its side tables.

mod activation;
mod entries;
mod incarnations;
mod left_behind;
mod level_zero;
mod looks;
mod migrations;
mod nodes;
mod results;
mod unseen;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::{Deref, DerefMut};

use rota_cib::change::{Change, OperationFilter};
use rota_cib::status::ResourceHistory;
use rota_ids::{NodeName, Text, WallTime};
use serde::{Deserialize, Serialize};

use crate::state::cib_store::CibStore;
use crate::state::{ApplyError, ClusterState, StateChange};
pub(crate) use level_zero::Unversioned;
pub use migrations::Migration;
use rota_executor::action_request::ActionRequestId;

/// What the operation history cannot express.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct SideTables {
    /// What nodes that said goodbye left running, for it was not managed.
    #[serde(default)]
    pub left_behind: BTreeMap<NodeName, Vec<ResourceHistory>>,
    /// What ran on a node when its history was forgotten, and has not been looked at since.
    #[serde(default)]
    pub unseen: BTreeMap<NodeName, Vec<ResourceHistory>>,
    /// Migrations of which only the source's history tells.
    #[serde(default)]
    pub migrations: BTreeSet<Migration>,
    /// Resources that may have arrived on a node, which has answered no order about them since.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(super) may_have_arrived: BTreeSet<(Text, NodeName)>,
    /// What these and those of open migrations are: configuration and histories may be gone before that is needed.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) migrants: BTreeMap<Text, ResourceHistory>,
    /// The operations that were to receive them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) arrivals: BTreeMap<Text, rota_transition::ResourceOp>,
    /// Resources that a node has been told to migrate, and of which it has said nothing since.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(super) being_sent: BTreeSet<(Text, NodeName)>,
    /// Where a look may be older than the wish for it, with the order whose answer was refused for that.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) early_looks: BTreeMap<(Text, NodeName), Option<ActionRequestId>>,
}

/// Three of the tables were released as fields of the state.
impl Deref for ClusterState {
    type Target = SideTables;

    fn deref(&self) -> &SideTables {
        &self.legacy
    }
}

impl DerefMut for ClusterState {
    fn deref_mut(&mut self) -> &mut SideTables {
        &mut self.legacy
    }
}

impl SideTables {
    pub(crate) fn left_running(&self) -> BTreeMap<NodeName, Vec<ResourceHistory>> {
        self.left_behind.clone()
    }

    pub(crate) fn powered_off(&mut self, node: &NodeName) {
        self.left_behind.remove(node);
    }

    pub(crate) fn rejoined(&mut self, node: &NodeName) {
        self.unseen.remove(node);
    }

    pub(crate) fn open_migrations(&self) -> impl Iterator<Item = &Migration> {
        self.migrations.iter()
    }
}

impl ClusterState {
    pub(crate) fn legacy_node_removed(&mut self, node: &NodeName) {
        self.migrations.retain(|open| open.source != *node && open.target != *node);
        self.nothing_migrates_on(node);
    }

    /// A client's change. Returns whether it changed the CIB.
    pub(crate) fn legacy_client_change(
        &mut self,
        change: &Change,
        at: WallTime,
        news: &mut Vec<StateChange>,
    ) -> Result<bool, ApplyError> {
        self.note_what_is_forgotten(change);
        let clears_node = matches!(change, Change::ClearTransient { .. } | Change::NodeGone { .. });
        let known = if clears_node { self.known_before(change) } else { Vec::new() };
        let changed = self.edit(change, at, news)?;
        self.keep_the_unseen(known, at)?;
        if let Change::ForgetOperations { resource, filter, .. } = change
            && matches!(filter, OperationFilter::All | OperationFilter::Failed)
        {
            // A target is not probed while the resource is still being sent.
            let is_sent = self.being_sent.iter().all(|(sent, _)| sent != resource);
            self.look_at_targets(|open| is_sent && open.resource == *resource, at, news)?;
        }
        self.settle_migrations(at, news)?;
        self.legacy_abandon_lost_sources(at, news)?;
        self.find_deleted_arrivals(at)?;
        Ok(changed)
    }

    /// Deletes operation records, and keeps in the side tables what they showed.
    pub(crate) fn legacy_forget(
        &mut self,
        change: &Change,
        at: WallTime,
    ) -> Result<bool, ApplyError> {
        self.outdate_looks(change);
        let known = self.known_before(change);
        let changed = CibStore::new(self).apply(change, at)?;
        self.forget_what_is_only_watched(&known, at)?;
        self.keep_the_unseen(known, at)?;
        Ok(changed)
    }

    /// Whether a change affects the side tables.
    pub(crate) fn legacy_is_affected(&self, change: &Change) -> bool {
        let is_migrating = matches!(change, Change::ForgetOperations { resource, filter: OperationFilter::All | OperationFilter::Failed, .. }
    if self.migrations.iter().any(|open| open.resource == *resource));
        is_migrating || self.outdates_a_look(change)
    }
}
