//! Display names of actions and action requests.

use rota_execution::executor::action_request::{ActionRequest, RequestedAction};
use rota_execution::transition::{Action, Graph, ResourceOp, Task};
use rota_types::{OpKind, Text};

/// The display name of an action request: `vip_start_0`.
pub fn request_key(request: &ActionRequest) -> Text {
    match &request.task {
        RequestedAction::Run(op) => op.key.to_string().into(),
        RequestedAction::Cancel { resource, operation, interval } => {
            format!("cancel {resource}_{operation}_{interval}").into()
        }
        RequestedAction::Leave => "leave".into(),
    }
}

/// The display name of an action; none for pseudo-actions.
pub fn action_key(action: &Action) -> Option<Text> {
    let node = action.node.as_ref().map(|name| format!(" on {name}")).unwrap_or_default();
    let key = match &action.task {
        Task::Pseudo { .. } => return None,
        Task::Resource(op) => format!("{}{node}", op.key),
        Task::Cancel { resource, operation, interval } => {
            format!("cancel {resource}_{operation}_{interval}{node}")
        }
        Task::Fence { target, action, .. } => format!("fence {target} ({})", action.as_str()),
        Task::ClearFailures { resource, .. } => format!("clear failures of {resource}{node}"),
        Task::Shutdown => {
            format!("shut down {}", action.node.as_ref().map_or("", |it| it.as_str()))
        }
        Task::DeleteHistory { resource, .. } => format!("delete the history of {resource}{node}"),
        Task::Maintenance { on } => format!("maintenance {on}{node}"),
        Task::LiftShutdownLock { resource } => format!("unlock {resource}{node}"),
    };
    Some(key.into())
}

/// The actions in the order for a summary, which may be truncated: fencing, stops, starts, and then the rest.
pub(crate) fn in_summary_order(graph: &Graph) -> impl Iterator<Item = &Action> {
    use OpKind::{Demote, MigrateFrom, MigrateTo, Promote, Start, Stop};
    let role_changes = [Demote, MigrateTo, MigrateFrom, Stop, Start, Promote];
    let mut actions = Vec::from_iter(&graph.actions);
    actions.sort_by_cached_key(|action| match &action.task {
        Task::Fence { .. } => 0,
        Task::Resource(op) => {
            role_changes.iter().position(|it| *it == op.kind()).map_or(usize::MAX, |at| at + 1)
        }
        _ => usize::MAX,
    });
    actions.into_iter()
}

/// Whether an operation is a stop or a demotion.
pub fn is_stop_or_demote(op: &ResourceOp) -> bool {
    matches!(op.kind(), OpKind::Stop | OpKind::Demote)
}

/// Whether an action is the same probe as the one in flight. Only probes can be shared, because they change nothing.
pub fn is_same_probe(task: &Task, in_flight: &ResourceOp) -> bool {
    let Task::Resource(op) = task else { return false };
    op.is_monitor()
        && op.interval == 0
        && op.resource == in_flight.resource
        && op.operation == in_flight.operation
        && op.interval == in_flight.interval
        && op.params == in_flight.params
        // The expected results must match too: a logged result is judged only against its own request.
        && op.expected_rc == in_flight.expected_rc
        && (&op.class, &op.provider, &op.agent)
            == (&in_flight.class, &in_flight.provider, &in_flight.agent)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_probe_is_shared_only_if_the_expected_result_is_the_same() {
        let probe = |expected_rc| ResourceOp {
            operation: "monitor".into(),
            expected_rc,
            ..ResourceOp::default()
        };
        let wanted = Task::Resource(Box::new(probe(7)));
        assert!(is_same_probe(&wanted, &probe(7)));
        assert!(!is_same_probe(&wanted, &probe(0)));
    }
}
