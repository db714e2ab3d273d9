//! Probes that a refresh has overtaken.
//!
//! A refresh requests a probe by deleting the operation history. If there is none, a probe may be
//! running already, and may have sampled the resource before the refresh. Its result is not
//! accepted as the answer, so the next transition probes again.

use std::collections::BTreeSet;

use rota_cib::change::{Change, OperationFilter};
use rota_ids::{NodeId, NodeName, Text, WallTime, strip_instance_suffix};

use crate::legacy::book;
use crate::legacy::local::NOT_RUNNING;
use crate::protocol::entry::OperationResult;
use crate::protocol::level::{LEADER_VALIDATION, MONITOR_HISTORY_CLEANUP};

use crate::state::{ApplyError, ClusterState};

/// The OCF exit codes of a promoted instance: running, failed and degraded.
const PROMOTED: [i32; 3] = [8, 9, 191];

impl ClusterState {
    /// Where this change wants a resource looked for, and finds no history to forget.
    fn unknown_to(&self, change: &Change) -> Vec<(Text, NodeName)> {
        let Change::ForgetOperations { resource, node, filter: OperationFilter::All } = change
        else {
            return Vec::new();
        };
        if self.feature_level() < MONITOR_HISTORY_CLEANUP
            || !self.may_be_looked_for(strip_instance_suffix(resource))
        {
            return Vec::new();
        }
        let members = self.view.members.keys().chain(self.unclean.keys());
        let meant =
            members.filter(|id| node.as_ref().is_none_or(|it| *it == book::node_uuid(**id)));
        // Instances that are not alike have histories of their own.
        let known = self.cib.status.nodes.iter().flat_map(|state| &state.history).map(|it| &it.id);
        let mut ids: BTreeSet<&Text> =
            known.filter(|id| strip_instance_suffix(id) == resource).collect();
        if ids.is_empty() {
            ids.insert(resource);
        }
        let names = meant.filter_map(|id| self.name_of(*id));
        let places = names.flat_map(|name| ids.iter().map(|&id| (id.clone(), name.clone())));
        places.filter(|(id, name)| !book::has_history(&self.cib, name, id)).collect()
    }

    fn may_be_looked_for(&self, id: &str) -> bool {
        self.cib.config.top_level_resource(id).is_some()
            || self.legacy.migrants.keys().any(|sent| strip_instance_suffix(sent) == id)
    }

    /// Whether a change that forgets nothing has to be written down all the same.
    pub(crate) fn outdates_a_look(&self, change: &Change) -> bool {
        self.unknown_to(change)
            .iter()
            .any(|place| self.legacy.early_looks.get(place) != Some(&None))
    }

    /// Before a change is made.
    pub(crate) fn outdate_looks(&mut self, change: &Change) {
        let places = self.unknown_to(change);
        if places.is_empty() {
            return;
        }
        let mut looks = std::mem::take(&mut self.legacy.early_looks);
        looks.retain(|(resource, _), _| self.may_be_looked_for(strip_instance_suffix(resource)));
        looks.extend(places.into_iter().map(|place| (place, None)));
        self.legacy.early_looks = looks;
    }

    /// Refuses the result of an overtaken probe, also when it is resent. The result of any later
    /// action is current.
    pub(crate) fn refuse_overtaken_probe(
        &mut self,
        node: NodeId,
        result: &OperationResult,
        at: WallTime,
    ) -> Result<(), ApplyError> {
        let Some(order) = result.order.filter(|order| !order.is_local() && result.recorded) else {
            return Ok(());
        };
        let place = (result.resource.clone(), result.node.clone());
        let Some(refused) = self.legacy.early_looks.remove(&place) else { return Ok(()) };
        if !result.is_probe || refused.is_some_and(|refused| refused != order) {
            return Ok(());
        }
        if result.record.rc != NOT_RUNNING {
            // A deleted resource is not probed again; it is stopped because of this result.
            let is_deleted = self
                .cib
                .config
                .top_level_resource(strip_instance_suffix(&result.resource))
                .is_none();
            if self.feature_level() < LEADER_VALIDATION || is_deleted {
                return Ok(());
            }
            // Until the next probe, the result can only add to what may be active here.
            if self.unseen_of(result).is_none() || PROMOTED.contains(&result.record.rc) {
                let mut changes = book::changes_for_result(&self.cib, node, result);
                changes.push(book::forget_history(node, &result.resource));
                self.change_all(changes, at)?;
            }
        }
        self.legacy.early_looks.insert(place, Some(order));
        Err(ApplyError::FrozenRule("ignored a probe result, because the probe may have run before the resource was refreshed".into()))
    }
}
