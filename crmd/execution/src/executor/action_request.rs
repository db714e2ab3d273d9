//! Action requests from the DC, and their fencing token.

use crate::transition::{Interval, ResourceOp};
use rota_instance::IntentId;
use rota_types::{BootId, OpKind, Term, Text, ViewId};
use serde::{Deserialize, Serialize};

use crate::executor::agent::RunId;
use crate::executor::notifications::PostNotifications;

/// The fencing token of an action request. A node refuses tokens older than the newest it has seen, so a deposed DC can
/// start nothing.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct FencingToken {
    /// The Raft term of the requesting DC.
    pub term: Term,
    /// The membership that the transition was computed for.
    pub view: ViewId,
    /// The transition's number, from 1 in each term.
    pub transition: u64,
}

/// Uniquely identifies an action request: its DC's term, and a number within it.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct ActionRequestId {
    /// The Raft term of the DC that issued the request.
    pub term: Term,
    /// The request's sequence number, starting at 1 in each Raft term.
    pub number: u64,
}

impl ActionRequestId {
    /// The bit that marks actions which a node starts without a DC.
    const LOCAL_BIT: u64 = 1 << 63;

    /// Creates an id for an action that a node starts by itself, so that a DC can wait for it. Random boot ids keep it
    /// unique across nodes. Later agent calls get higher numbers, which the scheduler uses to order them.
    pub fn for_local_action(term: Term, boot: BootId, run: RunId) -> Self {
        Self { term, number: boot.0.wrapping_add(run.0) | Self::LOCAL_BIT }
    }

    /// Whether the node started the action by itself, without a request from a DC.
    pub fn is_local(self) -> bool {
        self.number & Self::LOCAL_BIT != 0
    }
}

/// An action request to a node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ActionRequest {
    /// The request's id, which its result refers to.
    pub id: ActionRequestId,
    /// The token that lets a node refuse requests from a deposed DC.
    pub token: FencingToken,
    /// The action that the node must perform.
    pub task: RequestedAction,
    /// The clone notifications to send after the action completes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(rename = "afterwards")]
    pub post_notifications: Option<Box<PostNotifications>>,
}

impl From<ActionRequestId> for IntentId {
    fn from(id: ActionRequestId) -> Self {
        Self(id.term.0, id.number)
    }
}

impl ActionRequest {
    /// The resource operation to run, if the request is for one.
    pub fn operation(&self) -> Option<&ResourceOp> {
        match &self.task {
            RequestedAction::Run(op) => Some(op),
            RequestedAction::Cancel { .. } | RequestedAction::Leave => None,
        }
    }

    /// The `on-fail` setting of the requested operation.
    pub fn on_fail(&self) -> Option<&str> {
        let mut meta = self.operation()?.meta.iter();
        meta.find(|(name, _)| name == "CRM_meta_on_fail").map(|(_, value)| value.as_str())
    }

    /// Whether the request is a start, promote or `migrate_from` of a resource other than a fence device.
    pub fn is_activation(&self) -> bool {
        let RequestedAction::Run(op) = &self.task else { return false };
        op.class != "stonith"
            && matches!(op.kind(), OpKind::Start | OpKind::Promote | OpKind::MigrateFrom)
    }
}

/// The requested action.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum RequestedAction {
    /// Run an operation, once or recurring.
    Run(Box<ResourceOp>),
    /// Cancel a recurring operation.
    Cancel {
        /// The resource whose recurring operation is cancelled.
        resource: Text,
        /// The name of the operation to cancel.
        operation: Text,
        /// The interval of the operation to cancel.
        interval: Interval,
    },
    /// Leave the cluster: all resources on the node are stopped.
    Leave,
}
