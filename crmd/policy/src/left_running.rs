//! Adds the resources that a node left running at its shutdown to the scheduler's input.

use std::collections::BTreeMap;

use rota_cib::Cib;
use rota_cib::constraint::Constraint;
use rota_cib::nvset::{NvPair, NvSet};
use rota_cib::query::{is_in_maintenance, is_unique};
use rota_cib::resource::Resource;
use rota_cib::score::Score;
use rota_cib::status::{ResourceHistory, may_be_promoted};
use rota_cib::zone::Zone;
use rota_ids::{NodeName, Text, WallTime, leaf};
use rota_transition::{Graph, ResourceOp, Task};

/// Enables probes. The cluster deletes an uncertain history to have the resource probed, so
/// `enable-startup-probes=false` would start it twice. `resource-discovery=never` applies only where its constraint
/// also bans the resource.
pub fn force_probes(cib: &mut Cib) {
    for set in &mut cib.config.properties {
        set.pairs.retain(|pair| pair.name.as_deref() != Some("enable-startup-probes"));
    }
    for constraint in &mut cib.config.constraints {
        let Constraint::Location(location) = constraint else { continue };
        if location.forbids_looks_in_vain() {
            location.discovery = None;
        }
    }
}

/// Edits the CIB if the graph activates, or keeps active, a resource that another node left running: that node must be
/// fenced first. If the node is in maintenance, the resource is unmanaged instead. Returns none if the graph is safe,
/// else the unmanaged resources with the reasons.
pub fn protect_left_running(
    cib: &mut Cib,
    left_behind: &BTreeMap<NodeName, Vec<ResourceHistory>>,
    graph: &Graph,
    (now, zone): (WallTime, &Zone),
) -> Option<BTreeMap<Text, Text>> {
    if left_behind.is_empty() {
        return None;
    }
    // A second instance may have been started by hand, in which case the graph has no start.
    let mut up = crate::running(cib, now, zone);
    up.retain(|one| one.managed && !one.nodes.is_empty());
    let comes_up = |left: &ResourceHistory| {
        let is_up = up.iter().any(|one| one.id == left.id) && is_unique(cib, &left.id);
        is_up
            || graph.actions.iter().any(|action| match &action.task {
                Task::Resource(op) => is_one_too_many(cib, op, left),
                _ => false,
            })
    };
    let endangered: Vec<_> =
        left_behind.iter().filter(|(_, left)| left.iter().any(comes_up)).collect();
    let mut left_alone = BTreeMap::new();
    for (node, left) in &endangered {
        if is_in_maintenance(cib, node) {
            let why = Text::from(format!(
                "{node} left the cluster while it was running there in maintenance mode"
            ));
            left_alone.extend(leave_alone(cib, left).into_iter().map(|name| (name, why.clone())));
        } else {
            write_left_behind(cib, node, left);
        }
    }
    (!endangered.is_empty()).then_some(left_alone)
}

/// Whether this operation would duplicate a unique or promoted instance that was left running.
fn is_one_too_many(cib: &Cib, op: &ResourceOp, left: &ResourceHistory) -> bool {
    op.leaf() == leaf(&left.id)
        && match op.operation.as_str() {
            "start" => !may_run_everywhere(&cib.config, op.leaf()),
            "promote" => may_be_promoted(&cib.config, left),
            _ => false,
        }
}

/// Marks a node as lost with the resources that it left running, so that it is fenced before they start.
fn write_left_behind(cib: &mut Cib, node: &NodeName, left: &[ResourceHistory]) {
    let state = cib.status.nodes.iter_mut().find(|state| state.uname == node.0);
    let Some(state) = state else { return };
    [state.in_ccm, state.crmd, state.join, state.expected] =
        ["false", "offline", "down", "member"].map(|value| Some(value.into()));
    state.history.extend(left.iter().cloned());
}

/// Unmanages the resources left on an offline node in maintenance, and returns their names. Clones that may run on
/// every node stay managed.
fn leave_alone(cib: &mut Cib, left: &[ResourceHistory]) -> Vec<Text> {
    let is_once = |one: &&ResourceHistory| {
        !may_run_everywhere(&cib.config, leaf(&one.id)) || may_be_promoted(&cib.config, one)
    };
    let names: Vec<Text> = left.iter().filter(is_once).map(|one| leaf(&one.id).into()).collect();
    unmanage(cib, |id| names.contains(id));
    names
}

/// Marks the selected primitives as unmanaged.
pub fn unmanage(cib: &mut Cib, is_meant: impl Fn(&Text) -> bool) {
    for one in cib.config.resources.iter_mut().flat_map(Resource::primitives_mut) {
        if is_meant(&one.id) {
            let (name, value) = (Some("is-managed".into()), Some("false".into()));
            let pair = NvPair { name, value, ..NvPair::default() };
            let id = Some(Text::from(format!("{}-left-alone", one.id)));
            let score = Some(Score::INFINITY);
            one.meta.insert(0, NvSet { id, score, pairs: vec![pair], ..NvSet::default() });
        }
    }
}

/// Whether a service is cloned without a limit, so that each node may have its instance.
fn may_run_everywhere(config: &rota_cib::Config, resource: &str) -> bool {
    let Some(Resource::Clone(clone)) = config.resource_holding(resource) else { return false };
    let is_limited = config.clone_sets(clone).any(|set| set.get("clone-max").is_some());
    !is_limited && !config.clone_says(clone, "globally-unique")
}
