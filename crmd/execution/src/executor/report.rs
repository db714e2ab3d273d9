//! The result reports that an executor appends to the Raft log.

use std::sync::Arc;

use crate::transition::ResourceOp;
use rota_cib::status::{self, OperationRecord};
use rota_instance::OcfCode;
use rota_types::{Incarnation, NodeName, Text};
use serde::{Deserialize, Serialize};

use crate::executor::action_request::{ActionRequest, ActionRequestId};
use crate::executor::agent::PlugsByNode;
use crate::executor::definition::{Definition, is_validation};
use crate::executor::notifications::PostNotifications;

/// The result of an operation that the DC requested, or that the node ran by itself without quorum.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Report {
    /// The executor's node.
    pub node: NodeName,
    /// The daemon that sends the report; a restarted one resends those of its predecessor.
    pub incarnation: Incarnation,
    /// The instance's name.
    pub instance: Text,
    /// The id of the action request that the report answers.
    pub order: ActionRequestId,
    /// The report's sequence number, which increases within one boot of the node.
    pub sequence: i64,
    /// The operation's result; `None` if the executor declined the request.
    pub result: Option<OperationResult>,
    /// The agents and parameters that the instance may be running with; see [`rota_instance::Outcome::definitions`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub definitions: Vec<Arc<Definition>>,
}

/// How an operation on a resource ended.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct OperationResult {
    /// The node that ran the operation.
    pub node: NodeName,
    /// The incarnation (boot id and daemon start number) of the node that ran the operation.
    #[serde(rename = "life")]
    pub incarnation: Incarnation,
    /// The action request that this result answers; `None` for a recurring monitor's results after the first.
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
    /// Whether the operation was a probe.
    pub is_probe: bool,
    /// Whether the result is stored in the operation history; false for notifications and validations.
    pub recorded: bool,
    /// The operation record, with the exit code, execution status and timing.
    pub record: OperationRecord,
    /// The nodes that a fence device can fence, with their plug names, if the device was asked to list them.
    #[serde(default)]
    pub listed: Option<PlugsByNode>,
    /// The clone notifications to send after this operation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(rename = "afterwards")]
    pub post_notifications: Option<Box<PostNotifications>>,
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
            incarnation,
            order: request.map(|request| request.id),
            resource: op.resource.clone(),
            class: op.class.clone(),
            provider: op.provider.clone(),
            agent: op.agent.clone(),
            expected_rc: op.expected_rc,
            is_probe: op.is_probe,
            recorded: !op.is_notification() && !is_validation(op),
            record,
            listed: None,
            post_notifications: request.and_then(|request| request.post_notifications.clone()),
        }
    }

    /// The typed exit code.
    pub fn code(&self) -> OcfCode {
        crate::executor::record::ocf_code(self.record.rc, self.record.op_status)
    }

    /// Whether the result increments the fail count. Probe results never do.
    pub fn is_failure(&self) -> bool {
        !self.is_probe && self.record.op_status != status::CANCELLED && self.is_unexpected()
    }

    /// Whether the exit code differs from the expected one. Degraded counts as running; notifications are ignored.
    pub fn is_unexpected(&self) -> bool {
        self.recorded && status::normalize_degraded_rc(self.record.rc) != self.expected_rc
    }
}
