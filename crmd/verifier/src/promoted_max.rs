//! Checks that a transition respects `promoted-max`.

use rota_cib::resource::Resource;
use rota_cib::status::{NodeState, OperationRecord, normalize_degraded_rc};
use rota_cib::{Cib, Text};
use rota_execution::transition::{FenceAction, Graph, Task};
use rota_types::{OpKind, strip_instance_suffix};

use super::meta::possible_values;
use super::{Finding, NodeIndex, ancestors, probe_expects_stopped};

/// Whether the records of one instance on one node say that it is promoted there.
fn is_promoted(operations: &[OperationRecord]) -> bool {
    let ended = operations.iter().filter(|o| o.interval_ms == 0);
    let last = ended.filter(|o| o.kind() != OpKind::Notify).max_by_key(|o| o.call_id);
    last.is_some_and(|o| match (o.kind(), normalize_degraded_rc(o.rc), o.op_status) {
        (OpKind::Promote, 0, 0) | (OpKind::Monitor, 8, 0) => true,
        // After a failed demote, the instance may still be promoted.
        (OpKind::Demote, rc, status) => o.has_failed() && (rc, status) != (7, 0),
        _ => false,
    })
}

/// The `promoted-max` of a cloned primitive.
fn promotion_limit(cib: &Cib, id: &str) -> Option<usize> {
    let mut clones = cib.config.resources.iter().filter(|it| matches!(it, Resource::Clone(_)));
    let clone = clones.find(|clone| clone.primitives().iter().any(|it| it.id == id))?;
    let values = ["promoted-max", "master-max"]
        .into_iter()
        .flat_map(|name| possible_values(&cib.config, vec![clone.meta().iter().collect()], name));
    Some(values.map(|value| value.trim().parse().unwrap_or(usize::MAX)).max().unwrap_or(1))
}

/// Reports promotions that would exceed `promoted-max`, because no demote, stop, probe or fencing precedes them.
pub(super) fn check_promotions(
    cib: &Cib,
    nodes: &NodeIndex<'_>,
    graph: &Graph,
    fencing_enabled: bool,
    findings: &mut Vec<Finding>,
) {
    for action in &graph.actions {
        let (Task::Resource(op), Some(node)) = (&action.task, &action.node) else { continue };
        let resource = op.primitive_id();
        if op.kind() != OpKind::Promote {
            continue;
        }
        let before = ancestors(graph, action.id);
        let is_taken_down = |state: &NodeState| {
            graph.actions.iter().any(|other| {
                before[other.id.index()]
                    && match &other.task {
                        Task::Resource(down) => {
                            (matches!(down.kind(), OpKind::Demote | OpKind::Stop)
                                || probe_expects_stopped(down))
                                && down.primitive_id() == resource
                                && other.node.as_ref().is_some_and(|n| n.0 == state.uname)
                        }
                        Task::Fence { target, action, .. } => {
                            *action != FenceAction::On && target.0 == state.uname
                        }
                        _ => false,
                    }
            })
        };
        let stays = |state: &&NodeState| {
            let histories = state
                .history
                .iter()
                .filter(|history| strip_instance_suffix(&history.id) == resource);
            let is_online = nodes.is_member_online(&state.uname);
            let has_left = state.expected.as_deref() == Some("down")
                || is_online.is_none()
                || (!fencing_enabled && is_online == Some(false));
            state.uname != node.0
                && !has_left
                && histories.into_iter().any(|history| is_promoted(&history.operations))
                && !is_taken_down(state)
        };
        let staying: Vec<&NodeState> = cib.status.nodes.iter().filter(stays).collect();
        if let Some(state) = staying.first()
            && promotion_limit(cib, resource).is_some_and(|limit| staying.len() >= limit)
        {
            findings.push(Finding::MayBePromoted {
                action: action.id,
                resource: Text::from(resource),
                node: state.uname.clone(),
            });
        }
    }
}
