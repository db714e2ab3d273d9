//! The post-notifications that clone instances have not received yet.

use rota_ids::{NodeName, leaf};
use rota_transition::{ResourceOp, is_told_if_it_fails};

use super::ClusterState;
use crate::protocol::entry::OperationResult;
use crate::protocol::level::{DISPLACED, ROLES, TRIED};

impl ClusterState {
    /// Adds the post-notifications of a clone operation, or removes one that was delivered.
    pub(crate) fn track_notifications(&mut self, result: &OperationResult) {
        let (what, resource) = (&result.record.operation, &result.resource);
        let is_here =
            |node: &NodeName, op: &ResourceOp| *node == result.node && op.resource == *resource;
        if !result.recorded {
            // The exit code of a notification does not matter.
            return self.forget_notices(|node, op| is_here(node, op) && op.key.operation == *what);
        }
        if result.is_unexpected() && !(is_told_if_it_fails(what) && self.level() >= TRIED) {
            return;
        }
        if what == "stop" {
            self.forget_notices(is_here);
        }
        let Some(next) = &result.afterwards else { return };
        // The clone's next operation supersedes the notifications of the previous one.
        self.unheard.retain_mut(|notices| {
            notices.unit == next.unit || notices.keep(|_, op| op.leaf() != leaf(resource))
        });
        // Skip incarnations that have ended; their successors need no notification.
        let mut next = (**next).clone();
        let counts_all = self.level() < DISPLACED;
        let is_member = |node: &NodeName| {
            let member = self.node_named(node);
            let is_there = |id: &rota_ids::NodeId| {
                let may_return = self.level() >= ROLES && self.is_lost(*id);
                self.incarnation_of(*id).is_some() || may_return
            };
            counts_all || member.is_some_and(|member| is_there(&member.id))
        };
        let is_known = self.unheard.iter().any(|notices| notices.unit == next.unit);
        if !is_known && next.keep(|node, _| is_member(node)) {
            self.unheard.push(next);
        }
    }

    /// Drops the notifications for a node that is gone.
    pub(super) fn drop_notifications_for(&mut self, gone: &NodeName) {
        self.forget_notices(|node, _| node == gone);
    }

    fn forget_notices(&mut self, is_meant: impl Fn(&NodeName, &ResourceOp) -> bool) {
        self.unheard.retain_mut(|notices| notices.keep(|node, op| !is_meant(node, op)));
    }
}
