//! Adds the resources that a node left running at its shutdown to the scheduler's input.

use std::collections::BTreeMap;

use rota_cib::Cib;
use rota_cib::constraint::Constraint;
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::query::is_single_instance;
use rota_cib::resource::Resource;
use rota_cib::score::Score;
use rota_cib::status::{ResourceHistory, may_be_promoted};
use rota_cib::zone::Zone;
use rota_execution::transition::{Graph, ResourceOp, Task};
use rota_types::{NodeName, Text, WallTime, strip_instance_suffix};

use crate::lifecycle::{is_node_in_maintenance, unmanaged_resources};

/// Removes the settings that disable probes. The cluster deletes an uncertain history to have the resource probed, so
/// `enable-startup-probes=false` would start the resource twice. `resource-discovery=never` is kept only where its
/// constraint also bans the resource.
pub fn force_probes(cib: &mut Cib) {
    for set in &mut cib.config.properties {
        set.pairs.retain(|pair| pair.name.as_deref() != Some("enable-startup-probes"));
    }
    for constraint in &mut cib.config.constraints {
        let Constraint::Location(location) = constraint else { continue };
        if location.disables_probes_without_ban() {
            location.discovery = None;
        }
    }
}

/// Edits the CIB if the graph activates, or keeps active, a resource that another node left running: that node must be
/// fenced first. If the node is in maintenance, the resource is unmanaged instead. Returns none if the graph is safe,
/// else the unmanaged resources with the reasons.
pub fn protect_left_running(
    cib: &mut Cib,
    left_running_by_node: &BTreeMap<NodeName, Vec<ResourceHistory>>,
    graph: &Graph,
    (now, zone): (WallTime, &Zone),
) -> Option<BTreeMap<Text, Text>> {
    if left_running_by_node.is_empty() {
        return None;
    }
    // A second instance may have been started by hand, in which case the graph has no start.
    let mut up = crate::instance_statuses(cib, now, zone);
    up.retain(|item| item.managed && !item.nodes.is_empty());
    let becomes_active = |left_running: &ResourceHistory| {
        let is_up = up.iter().any(|item| item.id == left_running.id)
            && is_single_instance(cib, &left_running.id);
        is_up
            || graph.actions.iter().any(|action| match &action.task {
                Task::Resource(op) => would_duplicate(cib, op, left_running),
                _ => false,
            })
    };
    let endangered: Vec<_> = left_running_by_node
        .iter()
        .filter(|(_, left_running)| left_running.iter().any(becomes_active))
        .collect();
    if endangered.is_empty() {
        return None;
    }
    let configured_unmanaged = unmanaged_resources(cib, now, zone);
    let mut unmanaged = BTreeMap::new();
    for (node, left_running) in &endangered {
        if is_node_in_maintenance(cib, node, &configured_unmanaged) {
            let reason = Text::from(format!(
                "{node} left the cluster while it was running there in maintenance mode"
            ));
            unmanaged.extend(
                unmanage_left_running(cib, left_running)
                    .into_iter()
                    .map(|name| (name, reason.clone())),
            );
        } else {
            mark_node_unclean(cib, node, left_running);
        }
    }
    Some(unmanaged)
}

/// Whether this operation would duplicate a unique or promoted instance that was left running.
fn would_duplicate(cib: &Cib, op: &ResourceOp, left_running: &ResourceHistory) -> bool {
    op.primitive_id() == strip_instance_suffix(&left_running.id)
        && match op.operation.as_str() {
            "start" => !may_run_everywhere(&cib.config, op.primitive_id()),
            "promote" => may_be_promoted(&cib.config, left_running),
            _ => false,
        }
}

/// Marks a node as lost with the resources that it left running, so that it is fenced before they start.
fn mark_node_unclean(cib: &mut Cib, node: &NodeName, left_running: &[ResourceHistory]) {
    let state = cib.status.nodes.iter_mut().find(|state| state.uname == node.0);
    let Some(state) = state else { return };
    [state.in_ccm, state.crmd, state.join, state.expected] =
        ["false", "offline", "down", "member"].map(|value| Some(value.into()));
    state.history.extend(left_running.iter().cloned());
}

/// Unmanages the resources left on an offline node in maintenance, and returns their names. Clones that may run on
/// every node stay managed.
fn unmanage_left_running(cib: &mut Cib, left_running: &[ResourceHistory]) -> Vec<Text> {
    let is_exclusive = |item: &&ResourceHistory| {
        !may_run_everywhere(&cib.config, strip_instance_suffix(&item.id))
            || may_be_promoted(&cib.config, item)
    };
    let names: Vec<Text> = left_running
        .iter()
        .filter(is_exclusive)
        .map(|item| strip_instance_suffix(&item.id).into())
        .collect();
    unmanage(cib, |id| names.contains(id));
    names
}

/// Marks the selected primitives as unmanaged.
pub fn unmanage(cib: &mut Cib, is_selected: impl Fn(&Text) -> bool) {
    for item in cib.config.resources.iter_mut().flat_map(Resource::primitives_mut) {
        if is_selected(&item.id) {
            let (name, value) = (Some("is-managed".into()), Some("false".into()));
            let pair = NvPair { name, value, ..NvPair::default() };
            let id = Some(Text::from(format!("{}-left-alone", item.id)));
            let score = Some(Score::INFINITY);
            item.meta.insert(0, NvSet { id, score, pairs: vec![pair], ..NvSet::default() });
        }
    }
}

/// Whether a resource is an anonymous clone without `clone-max`, so that every node may run an instance.
fn may_run_everywhere(config: &rota_cib::Config, resource: &str) -> bool {
    let Some(Resource::Clone(clone)) = config.top_level_resource(resource) else { return false };
    let is_limited = config.clone_meta_sets(clone).any(|set| set.get("clone-max").is_some());
    !is_limited && !config.is_clone_flag_set(clone, "globally-unique")
}
