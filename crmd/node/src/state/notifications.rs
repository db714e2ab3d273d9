//! The post-notifications that clone instances have not received yet.

use rota_ids::{NodeName, leaf};
use rota_transition::{ResourceOp, is_told_if_it_fails};

use super::ClusterState;
use crate::protocol::entry::OperationResult;
use crate::protocol::level::{DISPLACED, ROLES, TRIED};

impl ClusterState {
    /// After a step of a clone its instances are to hear of it; after a notification one of them has.
    pub(crate) fn track_notifications(&mut self, result: &OperationResult) {
        let (what, resource) = (&result.record.operation, &result.resource);
        let is_here =
            |node: &NodeName, op: &ResourceOp| *node == result.node && op.resource == *resource;
        if !result.recorded {
            // What it answered is of no consequence.
            return self.forget_notices(|node, op| is_here(node, op) && op.key.operation == *what);
        }
        if result.is_unexpected() && !(is_told_if_it_fails(what) && self.level() >= TRIED) {
            return;
        }
        if what == "stop" {
            self.forget_notices(is_here);
        }
        let Some(next) = &result.afterwards else { return };
        // With the next step of a clone the one before is no news any more.
        self.unheard.retain_mut(|notices| {
            notices.unit == next.unit || notices.keep(|_, op| op.leaf() != leaf(resource))
        });
        // Who is lost meanwhile hears nothing, and its next life has not been there.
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

    /// A node is gone, and with it whoever was to hear anything there.
    pub(super) fn drop_notifications_for(&mut self, gone: &NodeName) {
        self.forget_notices(|node, _| node == gone);
    }

    fn forget_notices(&mut self, is_meant: impl Fn(&NodeName, &ResourceOp) -> bool) {
        self.unheard.retain_mut(|notices| notices.keep(|node, op| !is_meant(node, op)));
    }
}
