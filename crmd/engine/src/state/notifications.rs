//! The post-notifications that clone instances have not received yet.

use rota_execution::executor::OperationResult;
use rota_execution::executor::notifications::PostNotifications;
use rota_execution::transition::ResourceOp;
use rota_types::{NodeName, OpKind, strip_instance_suffix};

use super::ClusterState;

/// The pending post-notifications.
pub(crate) struct Notifications<'a> {
    pending: &'a mut Vec<PostNotifications>,
}

impl<'a> Notifications<'a> {
    pub fn new(state: &'a mut ClusterState) -> Self {
        Self { pending: &mut state.pending_notifications }
    }

    /// Adds the post-notifications of a clone operation, or removes one that was delivered. `deliverable` is the
    /// part of the result's notifications whose recipients can still receive them.
    pub fn record_result(
        &mut self,
        result: &OperationResult,
        deliverable: Option<PostNotifications>,
    ) {
        let (operation, resource) = (&result.record.operation, &result.resource);
        let is_reporter =
            |node: &NodeName, op: &ResourceOp| *node == result.node && op.resource == *resource;
        if !result.recorded {
            // The exit code of a notification does not matter.
            return self.remove_matching(|node, op| {
                is_reporter(node, op) && op.key.operation == *operation
            });
        }
        let notifies_on_failure =
            matches!(result.record.kind(), OpKind::Start | OpKind::Promote | OpKind::Demote);
        if result.is_unexpected() && !notifies_on_failure {
            return;
        }
        if result.record.kind() == OpKind::Stop {
            self.remove_matching(is_reporter);
        }
        let Some(next) = &result.post_notifications else { return };
        // The clone's next operation supersedes the notifications of the previous one.
        self.pending.retain_mut(|notices| {
            notices.unit == next.unit
                || notices.retain(|_, op| op.primitive_id() != strip_instance_suffix(resource))
        });
        if self.pending.iter().all(|notices| notices.unit != next.unit) {
            debug_assert!(deliverable.as_ref().is_none_or(|notices| notices.unit == next.unit));
            self.pending.extend(deliverable);
        }
    }

    /// Drops the notifications for a node that is gone.
    pub fn remove_node(&mut self, name: &NodeName) {
        self.remove_matching(|node, _| node == name);
    }

    fn remove_matching(&mut self, matches: impl Fn(&NodeName, &ResourceOp) -> bool) {
        self.pending.retain_mut(|notices| notices.retain(|node, op| !matches(node, op)));
    }
}
