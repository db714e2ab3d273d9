//! Witnesses, which vote and never run resources.
//!
//! The loss of a witness therefore needs no fencing and delays no start. A node can become a witness only when it
//! joins, because it might otherwise still run its earlier resources.

use std::sync::Arc;

use rota_cib::Cib;
use rota_cib::change::Change;
use rota_ids::NodeId;

use super::{ApplyError, ClusterState};
use crate::cib;

impl ClusterState {
    /// Whether the node has joined as a witness.
    pub fn is_witness(&self, node: NodeId) -> bool {
        self.witnesses.contains(&node)
    }

    /// Whether a node is a witness with no active resource. A resource that was started there outside the cluster
    /// counts as on any other node.
    pub fn runs_nothing(&self, node: NodeId) -> bool {
        self.is_witness(node) && self.services_on(node).is_empty()
    }

    pub(super) fn may_wake_a_witness(&self, change: &Change) -> bool {
        !self.witnesses.is_empty()
            && match change {
                Change::Configure(_) | Change::ReplaceConfig(_) => true,
                Change::SetAttribute(asked) => asked.name == "standby",
                _ => false,
            }
    }

    /// Puts witnesses back into standby after a change such as `--all` or a restored configuration.
    ///
    /// # Errors
    /// When the change did nothing else; it is then reverted.
    pub(super) fn keep_witnesses_idle(
        &mut self,
        change: &Change,
        before: Arc<Cib>,
    ) -> Result<(), ApplyError> {
        let cib = Arc::make_mut(&mut self.cib);
        let mut woken = self.witnesses.clone();
        woken.retain(|node| cib::keep_in_standby(cib, *node));
        let Some(first) = woken.first() else { return Ok(()) };
        if !matches!(change, Change::SetAttribute(_)) && cib.config != before.config {
            return Ok(());
        }
        self.cib = before;
        let name = self.name_of(*first).map_or_else(|| first.to_string(), ToString::to_string);
        Err(ApplyError::WitnessStandby { name })
    }
}
