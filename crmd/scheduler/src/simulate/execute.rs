//! Simulates the execution of a transition graph, writing the results into a CIB's status section.

use rota_cib::status::{NodeState, OperationRecord, ResourceHistory};
use rota_cib::{Cib, Text};
use rota_execution::transition::{Action, Graph, ResourceOp, Task};
use rota_types::{OpKind, WallTime};
use rustc_hash::{FxHashMap, FxHashSet};
use smol_str::format_smolstr;

use crate::options::Options;

/// The operations that a simulation makes fail, each as a key such as `web_start_0`, a node and an exit code.
pub type InjectedFailures = Vec<(String, String, i32)>;

/// Simulates a graph in passes, running each action once its inputs are complete.
///
/// Writes the results into the status of `cib` and returns one line per action.
pub fn execute(
    cib: &mut Cib,
    graph: &Graph,
    failures: &InjectedFailures,
    now: WallTime,
) -> Vec<String> {
    let recorded_ids = history_ids(cib, now);
    let mut lines = Vec::new();
    let mut done = vec![false; graph.actions.len()];
    let mut waiting: Vec<usize> = (0..graph.actions.len()).collect();
    let mut last_call_ids: FxHashMap<Text, i64> = FxHashMap::default();
    loop {
        let mut blocked = Vec::new();
        let mut progress = false;
        for &i in &waiting {
            let action = &graph.actions[i];
            if !action.inputs.iter().all(|input| done.get(input.index()).copied().unwrap_or(true)) {
                blocked.push(i);
                continue;
            }
            progress = true;
            if let Some(line) = render_action(&recorded_ids, action) {
                lines.push(line);
            }
            done[i] = simulate_action(cib, action, failures, now, &mut last_call_ids);
        }
        waiting = blocked;
        if !progress || waiting.is_empty() {
            break;
        }
    }
    lines
}

/// The resource ids in the histories that the scheduler reads. A node that left gracefully has none.
fn history_ids(cib: &Cib, now: WallTime) -> FxHashSet<Text> {
    let world = crate::input::unpack_state(cib, now, &Options::default());
    world.histories.iter().map(|(_, _, history)| history.id.clone()).collect()
}

/// The resource name to print: the history ID if such a history exists, otherwise the instance ID.
fn display_name(recorded_ids: &FxHashSet<Text>, op: &ResourceOp) -> Text {
    let instance = op.instance.as_ref().unwrap_or(&op.resource);
    if recorded_ids.contains(&op.resource) { op.resource.clone() } else { instance.clone() }
}

/// The line that `crm_simulate` prints for an action.
fn render_action(recorded_ids: &FxHashSet<Text>, action: &Action) -> Option<String> {
    let node = action.node.as_ref().map_or("", |n| n.as_str());
    Some(match &action.task {
        Task::Pseudo { key } => match &action.node {
            Some(n) => format!("Pseudo action:   {key} on {n}"),
            None => format!("Pseudo action:   {key}"),
        },
        Task::Resource(op) => {
            let name = display_name(recorded_ids, op);
            let interval =
                if op.interval > 0 { format!("={}", op.interval) } else { String::new() };
            format!("Resource action: {name:<15} {}{interval} on {node}", op.operation)
        }
        Task::Cancel { resource, interval, .. } => {
            format!("Resource action: {resource:<15} cancel={interval} on {node}")
        }
        Task::DeleteHistory { resource, .. } => {
            format!("Resource action: {resource:<15} delete on {node}")
        }
        Task::Fence { target, action, .. } => format!("Fencing {target} ({})", action.as_str()),
        Task::ClearFailures { resource, .. } => {
            format!("Cluster action:  clear_failcount for {resource} on {node}")
        }
        Task::Shutdown => format!("Cluster action:  do_shutdown on {node}"),
        Task::Maintenance { .. } => format!("Cluster action:  maintenance_nodeattr on {node}"),
        Task::LiftShutdownLock { resource } => {
            format!("Cluster action:  lrm_delete for {resource} on {node}")
        }
    })
}

fn simulate_action(
    cib: &mut Cib,
    action: &Action,
    failures: &InjectedFailures,
    now: WallTime,
    last_call_ids: &mut FxHashMap<Text, i64>,
) -> bool {
    let node = action.node.as_ref().map_or("", |n| n.as_str());
    match &action.task {
        Task::Pseudo { .. } | Task::Shutdown | Task::Maintenance { .. } | Task::Cancel { .. } => {
            true
        }
        Task::Resource(op) => simulate_operation(cib, node, op, failures, now, last_call_ids),
        Task::DeleteHistory { resource, .. } | Task::LiftShutdownLock { resource } => {
            if let Some(state) = ensure_node_state(cib, node) {
                state.history.retain(|h| h.id != *resource);
            }
            true
        }
        Task::ClearFailures { resource, .. } => {
            if let Some(state) = ensure_node_state(cib, node) {
                let counts = format!("fail-count-{resource}#");
                let last = format!("last-failure-{resource}#");
                let (old_count, old_last) =
                    (format!("fail-count-{resource}"), format!("last-failure-{resource}"));
                for set in &mut state.attributes {
                    set.pairs.retain(|p| {
                        p.name.as_ref().is_none_or(|n| {
                            !(n.starts_with(&counts)
                                || n.starts_with(&last)
                                || *n == old_count
                                || *n == old_last)
                        })
                    });
                }
                // Older versions stored successes as `last_failure`. Drop them, or clearing would repeat forever.
                for history in state.history.iter_mut().filter(|h| h.id == *resource) {
                    history
                        .operations
                        .retain(|op| op.has_failed() || !op.id.ends_with("_last_failure_0"));
                }
            }
            true
        }
        Task::Fence { target, action, .. } => {
            if *action != rota_execution::transition::FenceAction::On
                && let Some(state) = ensure_node_state(cib, target.as_str())
            {
                state.in_ccm = Some("false".into());
                state.crmd = Some("offline".into());
                state.join = Some("down".into());
                state.expected = Some("down".into());
                state.history.clear();
                state.attributes.clear();
            }
            true
        }
    }
}

fn ensure_node_state<'c>(cib: &'c mut Cib, node: &str) -> Option<&'c mut NodeState> {
    let recorded_ids = cib.status.nodes.iter().any(|s| s.uname == node);
    if !recorded_ids {
        let id = cib
            .config
            .nodes
            .iter()
            .find(|n| n.uname == node)
            .map_or_else(|| Text::from(node), |n| n.id.clone());
        if let Some(i) = cib.status.nodes.iter().position(|s| s.id == id) {
            return cib.status.nodes.get_mut(i);
        }
        cib.status.nodes.push(NodeState { id, uname: node.into(), ..NodeState::default() });
    }
    cib.status.nodes.iter_mut().find(|s| s.uname == node)
}

fn simulate_operation(
    cib: &mut Cib,
    node: &str,
    op: &ResourceOp,
    failures: &InjectedFailures,
    now: WallTime,
    last_call_ids: &mut FxHashMap<Text, i64>,
) -> bool {
    if op.kind() == OpKind::Notify {
        return true;
    }
    let instance = op.instance.as_ref().unwrap_or(&op.resource);
    let key = format!("{}_{}_{}", op.resource, op.operation, op.interval);
    let long = format!("{instance}_{}_{}", op.operation, op.interval);
    let rc = failures
        .iter()
        .find(|(k, n, _)| (*k == key || *k == long) && n == node)
        .map_or(op.expected_rc, |(_, _, rc)| *rc);
    record_operation(cib, node, op, rc, now, last_call_ids);
    rc == op.expected_rc
}

/// Writes the record of one operation.
fn record_operation(
    cib: &mut Cib,
    node: &str,
    op: &ResourceOp,
    rc: i32,
    now: WallTime,
    last_call_ids: &mut FxHashMap<Text, i64>,
) {
    let Some(state) = ensure_node_state(cib, node) else { return };
    let index = match state.history.iter().position(|h| h.id == op.resource) {
        Some(index) => index,
        None => {
            state.history.push(ResourceHistory {
                id: op.resource.clone(),
                agent: Some(op.agent.clone()),
                class: Some(op.class.clone()),
                provider: op.provider.clone(),
                ..ResourceHistory::default()
            });
            state.history.len() - 1
        }
    };
    let history = &mut state.history[index];
    let newest = history.operations.iter().map(|o| o.call_id).max().unwrap_or(0).max(0);
    let call = last_call_ids.entry(node.into()).or_insert(0);
    *call = (*call).max(newest) + 1;
    let id = if op.interval == 0 {
        format_smolstr!("{}_last_0", op.resource)
    } else {
        format_smolstr!("{}_{}_{}", op.resource, op.operation, op.interval)
    };
    let failed = rc != op.expected_rc;
    // Remove the pending record of this operation.
    history.operations.retain(|o| {
        !(o.op_status == -1 && o.operation == op.operation && o.interval_ms == op.interval)
    });
    // Record a reload as a start, since it leaves the resource running with the new parameters.
    let task =
        if op.kind() == OpKind::ReloadAgent { OpKind::Start.into() } else { op.operation.clone() };
    let mut record = OperationRecord {
        id: id.clone(),
        key: Some(format_smolstr!("{}_{}_{}", op.resource, task, op.interval)),
        operation: task,
        interval_ms: op.interval,
        call_id: *call,
        rc,
        op_status: if failed { 4 } else { 0 },
        transition_key: Some(format_smolstr!("-1:-1:{}:simulated", op.expected_rc)),
        last_rc_change: Some(now.0),
        digest: Some(op.digests.all.clone()),
        migrate_source: op.migrate_source.as_ref().map(|n| n.0.clone()),
        migrate_target: op.migrate_target.as_ref().map(|n| n.0.clone()),
        ..OperationRecord::default()
    };
    if failed {
        let mut failure = record.clone();
        failure.id = format_smolstr!("{}_last_failure_0", op.resource);
        history.operations.retain(|o| o.id != failure.id);
        history.operations.push(failure);
    }
    record.on_node = Some(node.into());
    history.operations.retain(|o| o.id != id);
    history.operations.push(record);
}
