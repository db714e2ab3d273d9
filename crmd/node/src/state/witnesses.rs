//! Witnesses: they vote, and run no service ever.
//!
//! So the loss of one holds up nobody's start, and needs no fence device: what it was never given it cannot
//! go on with. That is why a node is a witness from its first moment to its last. One that was made a witness
//! later might still run what it ran before.

use std::sync::Arc;

use rota_cib::Cib;
use rota_cib::change::Change;
use rota_ids::{NodeId, Text};

use super::ClusterState;
use crate::cib;

impl ClusterState {
    /// Whether the node has joined as a witness.
    pub fn is_witness(&self, node: NodeId) -> bool {
        self.witnesses.contains(&node)
    }

    /// Whether nothing runs on a node, heard or not: it is a witness, and refuses to begin anything. What was
    /// found there all the same (somebody else has started it) counts as anywhere else.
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

    /// Puts witnesses back into standby that a change has taken out: people say `--all`, or restore a
    /// configuration.
    ///
    /// # Errors
    /// When the change was about nothing else; then it has not been made.
    pub(super) fn keep_witnesses_idle(
        &mut self,
        change: &Change,
        before: Arc<Cib>,
    ) -> Result<(), Text> {
        let cib = Arc::make_mut(&mut self.cib);
        let mut woken = self.witnesses.clone();
        woken.retain(|node| cib::keep_in_standby(cib, *node));
        let Some(first) = woken.first() else { return Ok(()) };
        if !matches!(change, Change::SetAttribute(_)) && cib.config != before.config {
            return Ok(());
        }
        self.cib = before;
        let name = self.name_of(*first).map_or_else(|| first.to_string(), ToString::to_string);
        Err(Text::from(format!(
            "{name} is a witness, and runs no resources. To change that, remove it ('rota cluster node remove \
             {name}') and join it again without --witness"
        )))
    }
}
