//! Tells a host which of its systemd units belong to the cluster, whenever that changes.

use std::sync::Arc;

use rota_instance::management::{Management, UnitGuards};

use crate::protocol::level::RELEASE_0_5;
use crate::state::ClusterState;

/// What one host was told last.
#[derive(Default)]
pub(crate) struct SentGuards {
    source: Option<(Arc<Management>, bool)>,
    guards: Option<UnitGuards>,
}

impl SentGuards {
    /// The guards to send, if any. `node` is the host's name, unless it runs no resources for the cluster.
    ///
    /// A cluster that can still be rolled back has no guards, because the previous release could not start the units.
    pub fn update(&mut self, node: Option<&str>, state: &ClusterState) -> Option<UnitGuards> {
        let is_known = |(source, had_node): &(Arc<Management>, bool)| {
            Arc::ptr_eq(source, &state.management) && *had_node == node.is_some()
        };
        if state.feature_level < RELEASE_0_5 || self.source.as_ref().is_some_and(is_known) {
            return None;
        }
        self.source = Some((Arc::clone(&state.management), node.is_some()));
        let guards = node.map(|it| state.management.guards_on(it)).unwrap_or_default();
        (self.guards.replace(guards.clone()).as_ref() != Some(&guards)).then_some(guards)
    }
}
