//! First looks that may have begun before what they are to find.
//!
//! To have a resource looked for on a node, its history there is forgotten. Where there is none, a look may be under
//! way already, and the next plan waits for that one. It may have looked long before it answers: that it has found
//! nothing is not believed, and the plan after it looks again. (A service arrived, or was moved by hand, between a slow
//! look and its answer, and was started elsewhere as well.)

use std::collections::BTreeSet;

use rota_cib::change::{Change, OperationFilter};
use rota_ids::{NodeName, Text, leaf};

use crate::book;
use crate::entry::OperationResult;
use crate::level::WATCHED;
use crate::local::NOT_RUNNING;

use super::ClusterState;

impl ClusterState {
    /// Where this change wants a resource looked for, and finds no history to forget.
    fn unknown_to(&self, change: &Change) -> Vec<(Text, NodeName)> {
        let Change::ForgetOperations { resource, node, filter: OperationFilter::All } = change
        else {
            return Vec::new();
        };
        if self.level() < WATCHED || !self.may_be_looked_for(leaf(resource)) {
            return Vec::new();
        }
        let members = self.view.members.keys().chain(self.unclean.keys());
        let meant = members.filter(|id| node.as_ref().is_none_or(|it| *it == book::uuid(**id)));
        // Instances that are not alike have histories of their own.
        let known = self.cib.status.nodes.iter().flat_map(|state| &state.history).map(|it| &it.id);
        let mut ids: BTreeSet<&Text> = known.filter(|id| leaf(id) == resource).collect();
        if ids.is_empty() {
            ids.insert(resource);
        }
        let names = meant.filter_map(|id| self.name_of(*id));
        let places = names.flat_map(|name| ids.iter().map(|&id| (id.clone(), name.clone())));
        places.filter(|(id, name)| !book::has_history(&self.cib, name, id)).collect()
    }

    fn may_be_looked_for(&self, id: &str) -> bool {
        self.cib.config.resource_holding(id).is_some()
            || self.migrants.keys().any(|sent| leaf(sent) == id)
    }

    /// Whether a change that forgets nothing has to be written down all the same.
    pub(super) fn outdates_a_look(&self, change: &Change) -> bool {
        self.unknown_to(change).iter().any(|place| self.early_looks.get(place) != Some(&None))
    }

    /// Before a change is made.
    pub(super) fn outdate_looks(&mut self, change: &Change) {
        let places = self.unknown_to(change);
        if places.is_empty() {
            return;
        }
        let mut looks = std::mem::take(&mut self.early_looks);
        looks.retain(|(resource, _), _| self.may_be_looked_for(leaf(resource)));
        looks.extend(places.into_iter().map(|place| (place, None)));
        self.early_looks = looks;
    }

    /// Refuses the answer of such a look, also when it is told again. Any other answer to an order ends the doubt.
    pub(super) fn refuse_an_early_look(&mut self, result: &OperationResult) -> Result<(), Text> {
        let Some(order) = result.order.filter(|order| !order.is_own() && result.recorded) else {
            return Ok(());
        };
        let place = (result.resource.clone(), result.node.clone());
        let Some(refused) = self.early_looks.remove(&place) else { return Ok(()) };
        let finds_nothing = result.is_probe && result.record.rc == NOT_RUNNING;
        if finds_nothing && refused.is_none_or(|refused| refused == order) {
            self.early_looks.insert(place, Some(order));
            return Err("the look may have begun before it was asked for".into());
        }
        Ok(())
    }
}
