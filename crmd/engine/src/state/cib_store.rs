//! The replicated CIB.

mod node_entries;

use std::collections::BTreeSet;
use std::sync::Arc;

use rota_cib::Cib;
use rota_cib::change::{self, Change, RecordedOperation, Rules};
use rota_cib::node::Node as NodeEntry;
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::status::ResourceHistory;
use rota_types::{NodeId, WallTime};

use super::remotes::RemoteNodes;
use super::roster::Directory;
use super::{ApplyError, ClusterState, StateChange};
use crate::cib;
use crate::protocol::entry::Roster;
use crate::table::{InstanceTable, Key, Role};

/// The CIB, kept consistent with the roster and the instance table.
pub(crate) struct CibStore<'a> {
    cib: &'a mut Arc<Cib>,
    roster: &'a Roster,
    remotes: &'a RemoteNodes,
    witnesses: &'a BTreeSet<NodeId>,
    table: &'a InstanceTable,
}

impl<'a> CibStore<'a> {
    pub fn new(state: &'a mut ClusterState) -> Self {
        Self {
            cib: &mut state.cib,
            roster: &state.roster,
            remotes: &state.remotes,
            witnesses: &state.witnesses,
            table: &state.instances,
        }
    }

    /// Applies a change, and returns whether it had an effect.
    pub fn apply(&mut self, change: &Change, at: WallTime) -> Result<bool, ApplyError> {
        let before = self.cib.header.version;
        Ok(change::apply_with(Arc::make_mut(self.cib), change, at, Rules::Validated)? != before)
    }

    /// Matches the CIB's node entries to the cluster's nodes after an edit, which may be from another cluster.
    pub fn reconcile_nodes(&mut self, before: &[NodeEntry]) -> Option<StateChange> {
        let remotes = self.remotes.iter().map(|it| (it.node.name.0.clone(), it.node.id)).collect();
        let cib = Arc::make_mut(self.cib);
        node_entries::reconcile_remotes(cib, before, &remotes);
        let unknown = node_entries::reconcile_members(cib, before, self.roster);
        debug_assert!(cib.config.nodes.len() >= self.roster.len());
        (!unknown.is_empty()).then_some(StateChange::LeftOut(unknown))
    }

    pub fn may_unstandby_witness(&self, change: &Change) -> bool {
        !self.witnesses.is_empty()
            && match change {
                Change::Configure(_) | Change::ReplaceConfig(_) => true,
                Change::SetAttribute(write) => write.name == "standby",
                _ => false,
            }
    }

    /// Puts witnesses back into standby after a change such as `--all` or a restored configuration.
    ///
    /// # Errors
    /// Fails, and reverts the change, if its only effect was to take a witness out of standby.
    pub fn restore_witness_standby(
        &mut self,
        change: &Change,
        before: Arc<Cib>,
    ) -> Result<(), ApplyError> {
        let cib = Arc::make_mut(self.cib);
        let mut corrected = self.witnesses.clone();
        corrected.retain(|node| cib::keep_in_standby(cib, *node));
        let Some(first) = corrected.first() else { return Ok(()) };
        if !matches!(change, Change::SetAttribute(_)) && cib.config != before.config {
            return Ok(());
        }
        *self.cib = before;
        let name = Directory::new(self.roster, self.remotes)
            .name_of(*first)
            .map_or_else(|| first.to_string(), ToString::to_string);
        Err(ApplyError::WitnessStandby { name })
    }

    /// Writes a row of the instance table into the operation history.
    pub fn write_row_to_cib_history(&mut self, key: &Key, new_lock: Option<i64>, at: WallTime) {
        let table = self.table;
        let (operations, identity, node) =
            (table.history(key), table.empty_history(key), cib::node_uuid(key.node));
        let is_stopped = table.get(key).is_none_or(|row| row.presumed == Role::Stopped);
        let Some(index) = self.cib.status.position(&node) else { return };
        let cib = Arc::make_mut(self.cib);
        let shown = cib.status.nodes[index].history_of(&key.name);
        let shutdown_lock =
            new_lock.or(shown.as_ref().and_then(|it| it.shutdown_lock).filter(|_| is_stopped));
        let history = ResourceHistory { operations, shutdown_lock, ..identity };
        match (shown, history.operations.first()) {
            (None, None) => return,
            (Some(_), None) if shutdown_lock.is_some() => return,
            (Some(shown), _) if *shown == history => return,
            (Some(_), None) => cib.status.nodes[index].history.retain(|it| it.id != key.name),
            (Some(shown), Some(_)) => *shown = history,
            (None, Some(record)) => {
                let recorded =
                    RecordedOperation { node, record: record.clone(), resource: history };
                // Create the resource history by recording one operation, then recurse to fill in the rest.
                if self.apply(&Change::RecordOperation(Box::new(recorded)), at).is_ok() {
                    self.write_row_to_cib_history(key, new_lock, at);
                }
                return;
            }
        }
        cib.header.version.num_updates = cib.header.version.num_updates.saturating_add(1);
    }

    pub fn set_maintenance_mode(&mut self) {
        const SET: &str = "cib-bootstrap-options";
        const NAME: &str = "maintenance-mode";
        let pair = NvPair {
            id: Some(format!("{SET}-{NAME}").into()),
            name: Some(NAME.into()),
            value: Some("true".into()),
            ..NvPair::default()
        };
        let sets = &mut Arc::make_mut(self.cib).config.properties;
        match sets.iter_mut().find(|set| set.id.as_deref() == Some(SET)) {
            Some(set) => {
                set.pairs.retain(|old| old.name != pair.name);
                set.pairs.push(pair);
            }
            None => {
                sets.push(NvSet { id: Some(SET.into()), pairs: vec![pair], ..NvSet::default() })
            }
        }
    }
}
