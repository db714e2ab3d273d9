//! What an executor writes to the log.

use std::sync::Arc;

use rota_cib::status::{self, OperationRecord};
use rota_ids::{Incarnation, NodeName, Text};
use rota_instance::OcfCode;
use rota_transition::ResourceOp;
use serde::{Deserialize, Serialize};

use crate::action_request::{ActionRequest, ActionRequestId};
use crate::agent::PlugsByNode;
use crate::definition::Definition;
use crate::notifications::PostNotifications;

/// The outcome of an intent, or of an operation that ran without quorum.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Report {
    /// The executor's node.
    pub node: NodeName,
    /// The daemon that sends the report; a restarted one resends those of its predecessor.
    pub incarnation: Incarnation,
    /// The instance's name.
    pub instance: Text,
    /// The intent.
    pub order: ActionRequestId,
    /// Orders the reports of one boot.
    pub sequence: i64,
    /// None if the executor declined the intent.
    pub result: Option<OperationResult>,
    /// See [`rota_instance::Outcome::definitions`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub definitions: Vec<Arc<Definition>>,
}

/// How an operation on a resource ended.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct OperationResult {
    /// The node that ran it.
    pub node: NodeName,
    /// The incarnation that ran it.
    pub life: Incarnation,
    /// The action request that it answers; none for a later result of a monitor.
    pub order: Option<ActionRequestId>,
    /// The instance's name.
    pub resource: Text,
    /// Class of the agent.
    pub class: Text,
    /// Provider of an OCF agent.
    pub provider: Option<Text>,
    /// The agent.
    pub agent: Text,
    /// The exit code that the scheduler expected.
    pub expected_rc: i32,
    /// Whether it was a probe.
    pub is_probe: bool,
    /// Whether it belongs in the operation history; notifications do not.
    pub recorded: bool,
    /// What happened.
    pub record: OperationRecord,
    /// The nodes that a fence device lists, if it was asked for them.
    #[serde(default)]
    pub listed: Option<PlugsByNode>,
    /// The notifications that follow it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub afterwards: Option<Box<PostNotifications>>,
}

impl OperationResult {
    /// The result of `op`.
    pub fn new(
        node: &NodeName,
        incarnation: Incarnation,
        op: &ResourceOp,
        request: Option<&ActionRequest>,
        record: OperationRecord,
    ) -> Self {
        Self {
            node: node.clone(),
            life: incarnation,
            order: request.map(|request| request.id),
            resource: op.resource.clone(),
            class: op.class.clone(),
            provider: op.provider.clone(),
            agent: op.agent.clone(),
            expected_rc: op.expected_rc,
            is_probe: op.is_probe,
            recorded: !op.is_notification(),
            record,
            listed: None,
            afterwards: request.and_then(|request| request.afterwards.clone()),
        }
    }

    /// The typed exit code.
    pub fn code(&self) -> OcfCode {
        crate::record::ocf_code(self.record.rc, self.record.op_status)
    }

    /// Whether it raises the fail count. A probe never does.
    pub fn is_failure(&self) -> bool {
        !self.is_probe && self.record.op_status != status::CANCELLED && self.is_unexpected()
    }

    /// Whether it differs from what was expected. Degraded counts as running, and the results of
    /// notifications are ignored.
    pub fn is_unexpected(&self) -> bool {
        self.recorded && status::normalize_degraded_rc(self.record.rc) != self.expected_rc
    }
}
