//! Checks that a transition respects `promoted-max`.

use rota_cib::resource::{CloneChild, Resource};
use rota_cib::status::{NodeState, OperationRecord, state_of_exit};
use rota_cib::{Cib, Text};
use rota_ids::{OpKind, leaf};
use rota_transition::{FenceAction, Graph, Task};

use super::{Finding, ancestors, finds_nothing, there};

/// Whether the records of one instance on one node say that it is promoted there.
fn is_promoted(operations: &[OperationRecord]) -> bool {
    let ended = operations.iter().filter(|o| o.interval_ms == 0);
    let last = ended.filter(|o| o.kind() != OpKind::Notify).max_by_key(|o| o.call_id);
    last.is_some_and(|o| match (o.kind(), state_of_exit(o.rc), o.op_status) {
        (OpKind::Promote, 0, 0) | (OpKind::Monitor, 8, 0) => true,
        // After a failed demote, the instance may still be promoted.
        (OpKind::Demote, rc, status) => o.has_failed() && (rc, status) != (7, 0),
        _ => false,
    })
}

/// The cloned primitives, each with its `promoted-max`.
fn promotables(cib: &Cib) -> Vec<(&str, usize)> {
    let mut all = Vec::new();
    for resource in &cib.config.resources {
        let Resource::Clone(clone) = resource else { continue };
        let most = |name: &str| {
            let values = clone.meta.iter().filter_map(|set| set.get(name));
            values.map(|value| value.trim().parse().unwrap_or(usize::MAX)).max()
        };
        let most = most("promoted-max").max(most("master-max")).unwrap_or(1);
        match &clone.child {
            CloneChild::Primitive(one) => all.push((one.id.as_str(), most)),
            CloneChild::Group(group) => {
                all.extend(group.members.iter().map(|one| (one.id.as_str(), most)));
            }
        }
    }
    all
}

/// Reports promotions that are not ordered after the actions that free a slot for them.
pub(super) fn promotions(cib: &Cib, graph: &Graph, fences: bool, findings: &mut Vec<Finding>) {
    let promotables = promotables(cib);
    for action in &graph.actions {
        let (Task::Resource(op), Some(node)) = (&action.task, &action.node) else { continue };
        let resource = op.leaf();
        let most = promotables.iter().find(|(id, _)| *id == resource).map(|(_, most)| *most);
        let Some(most) = most.filter(|_| op.kind() == OpKind::Promote) else { continue };
        let before = ancestors(graph, action.id);
        let is_taken_down = |state: &NodeState| {
            graph.actions.iter().any(|other| {
                before[other.id.index()]
                    && match &other.task {
                        Task::Resource(down) => {
                            (matches!(down.kind(), OpKind::Demote | OpKind::Stop)
                                || finds_nothing(down))
                                && down.leaf() == resource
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
            let histories = state.history.iter().filter(|history| leaf(&history.id) == resource);
            let is_there = there(cib, &state.uname);
            let has_left = state.expected.as_deref() == Some("down")
                || is_there.is_none()
                || (!fences && is_there == Some(false));
            state.uname != node.0
                && !has_left
                && histories.into_iter().any(|history| is_promoted(&history.operations))
                && !is_taken_down(state)
        };
        let staying: Vec<&NodeState> = cib.status.nodes.iter().filter(stays).collect();
        if let Some(state) = staying.first().filter(|_| staying.len() >= most) {
            findings.push(Finding::MayBePromoted {
                action: action.id,
                resource: Text::from(resource),
                node: state.uname.clone(),
            });
        }
    }
}
