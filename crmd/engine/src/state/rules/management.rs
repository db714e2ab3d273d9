//! Records what the cluster manages, and probes whatever it manages again.
//!
//! An administrator may have started, stopped, moved or promoted anything that was unmanaged.

use std::collections::BTreeSet;
use std::sync::Arc;

use rota_instance::ProbeCause;
use rota_instance::management::Management;
use rota_types::{NodeId, Text, strip_instance_suffix};

use crate::state::instances::Instances;
use crate::state::{ClusterState, StateChange};
use crate::table::Key;

pub(super) fn record(
    state: &mut ClusterState,
    next: &Management,
    state_changes: &mut Vec<StateChange>,
) {
    let before = std::mem::replace(&mut state.management, Arc::new(next.clone()));
    if !before.is_resumed_by(next) {
        return;
    }
    state_changes.push(StateChange::ProbeDue);
    // The parameters in use come first: a change of the configuration still has to be applied.
    let resumed = resumed_instances(state, &before, next);
    resumed.iter().for_each(|key| Instances::new(state).request_probe(key, ProbeCause::Unknown));
}

/// The instances of the resumed resources on all nodes, and those of all resources on the resumed nodes.
fn resumed_instances(state: &ClusterState, before: &Management, next: &Management) -> Vec<Key> {
    let table = state.instance_table();
    let resumed_names: BTreeSet<&Text> =
        before.maintenance_nodes.difference(&next.maintenance_nodes).collect();
    let nodes = state.all_nodes().filter(|it| resumed_names.contains(&it.name.0));
    let nodes: BTreeSet<NodeId> = nodes.map(|it| it.id).collect();
    // A deleted resource leaves the record without being managed again. Devices and connections run no service.
    let primitives = state.cib.config.resources.iter().flat_map(|it| it.primitives());
    let configured: BTreeSet<&str> = primitives.map(|it| it.id.as_str()).collect();
    // A node that is away for its own maintenance could not be probed, and would block every start until it returns.
    let is_away = |node: NodeId| {
        state.is_lost(node)
            && state.name_of(node).is_some_and(|it| next.maintenance_nodes.contains(&it.0))
    };
    let is_resumed = |key: &&Key| {
        let id = strip_instance_suffix(&key.name);
        (nodes.contains(&key.node) || before.unmanaged.contains(id))
            && !next.unmanaged.contains(id)
            && configured.contains(id)
            && table.is_service(key)
            && table.is_present(key.node)
            && !is_away(key.node)
    };
    table.rows().map(|(key, _)| key).filter(is_resumed).cloned().collect()
}
