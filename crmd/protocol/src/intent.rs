//! Raft log entries that change the instance table (the state of each resource on each node).

use std::collections::BTreeMap;
use std::sync::Arc;

use rota_cib::options::FailurePolicy;
use rota_execution::executor::action_request::ActionRequest;
use rota_execution::executor::{Definition, Intent};
use rota_execution::transition::ResourceOp;
use rota_instance::{Key, Limits, OcfCode, Op, ProbeCause, Role};
use rota_types::{Incarnation, NodeId, NodeName, OpKind, Text};
use serde::{Deserialize, Serialize};

/// The DC's request to run a resource operation, which is logged before the operation runs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct DispatchRequest {
    /// The node and resource instance that the operation runs on.
    pub key: Key,
    /// The requested operation, as it is queued in the instance table.
    pub intent: Intent,
    /// The limits that the admission check enforces before the operation may run.
    pub limits: Limits,
}

impl DispatchRequest {
    /// Parses an action of a transition. None if it calls no agent, or names an unknown node.
    pub fn parse(
        node: NodeId,
        request: ActionRequest,
        resolve_node: impl Fn(&NodeName) -> Option<NodeId>,
    ) -> Option<Self> {
        let call = request.operation()?;
        let op = parse_op(call, resolve_node)?;
        let defines = op.is_probe_or_monitor() || matches!(op, Op::Start | Op::Reload);
        let definition =
            (defines && !call.digests.start.is_empty()).then(|| Definition::from_op(call));
        let key = Key { node, name: call.resource.clone() };
        let intent = Intent {
            id: request.id.into(),
            op,
            definition: definition.map(Arc::new),
            ignores_failure: request.on_fail().and_then(FailurePolicy::parse)
                == Some(FailurePolicy::Ignore),
            is_stale: false,
            payload: Arc::new(request),
        };
        Some(Self { key, intent, limits: Limits::default() })
    }
}

fn parse_op(call: &ResourceOp, resolve_node: impl Fn(&NodeName) -> Option<NodeId>) -> Option<Op> {
    Some(match call.kind() {
        _ if call.interval > 0 => Op::Monitor { expects: OcfCode::parse(call.expected_rc).role()? },
        OpKind::Monitor if call.is_promotable() => Op::Probe { at_most: Role::Promoted },
        OpKind::Monitor => Op::Probe { at_most: Role::Started },
        OpKind::Start => Op::Start,
        OpKind::Stop => Op::Stop,
        OpKind::Promote => Op::Promote,
        OpKind::Demote => Op::Demote,
        OpKind::ReloadAgent => Op::Reload,
        OpKind::Notify => Op::Notify,
        OpKind::MigrateTo => Op::MigrateTo(resolve_node(call.migrate_target.as_ref()?)?),
        OpKind::MigrateFrom => Op::MigrateFrom(resolve_node(call.migrate_source.as_ref()?)?),
        _ if rota_execution::executor::is_validation(call) => Op::Notify,
        _ => return None,
    })
}

/// A change to one node's rows of the instance table that is neither an operation request nor a result.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum ExecutorEvent {
    /// A daemon has started and registers as the node's executor. It runs no operation until this is committed.
    Registered {
        /// The registering daemon's incarnation.
        incarnation: Incarnation,
        /// Why all resource instances on the node must be probed again; `None` if they need not be.
        reprobe: Option<ProbeCause>,
        /// The running instances that the instance table lacks after an upgrade or a restore, with their definitions.
        running: BTreeMap<Text, Vec<Arc<Definition>>>,
    },
    /// The given incarnation is lost and fencing is disabled, so its pending operations are abandoned.
    AssumedDown(Incarnation),
    /// The scheduler has deleted the given resource's operation history on the node.
    HistoryDeleted(Text),
}
