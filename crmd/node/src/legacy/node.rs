//! The node's part in executing actions that were sent as messages.

mod reprobe;
mod strays;

use rota_cib::change::{Change, OperationFilter};
use rota_ids::{NodeId, Text};
use rota_replica::LogStore;

use crate::event::Now;
use crate::legacy::book;
use crate::node::Node;
use crate::protocol::entry::{Entry, Proposal};
pub(super) use reprobe::Reprobe;

impl<S: LogStore> Node<S> {
    pub(crate) fn runs_legacy_engine(&self) -> bool {
        self.state.instances.is_none() && self.execution.executor().is_none()
    }

    /// Follows an entry that has just been applied.
    pub(crate) fn legacy_committed(&mut self, now: Now, proposal: &Proposal) {
        if let Entry::Result(result) = &proposal.entry
            && proposal.id.node == self.config.me
            && result.life.boot == self.config.life.boot
        {
            self.execution.legacy.local.told(result);
            self.forget_what_was_seen_to(result);
        }
        if let Some(resource) = failures_forgotten(&proposal.entry, self.config.me) {
            self.execution.legacy.local.failures_forgotten(resource);
        }
        self.forget_history(now, &proposal.entry);
    }

    /// The log may forget with this entry whatever a resource did on this node. What it forgot before it
    /// named this life a member was followed by new orders.
    pub(crate) fn forget_history(&mut self, now: Now, entry: &Entry) {
        let Entry::Change(Change::ForgetOperations { node, .. }) = entry else { return };
        let is_here = node.as_ref().is_none_or(|node| *node == book::uuid(self.config.me));
        if is_here && self.state.is_member(self.config.me, self.config.life) {
            self.execution.legacy.local.history_forgotten(now, &self.state.cib, &mut self.todo);
        }
    }

    pub(crate) fn legacy_continue_calls(&mut self) {
        self.execution.legacy.local.count_on_from(book::last_call(&self.state.cib, self.config.me));
    }
}

/// The resource whose failures on this node the log forgets with this entry.
fn failures_forgotten(entry: &Entry, me: NodeId) -> Option<&Text> {
    let Entry::Change(Change::ForgetOperations { resource, node, filter }) = entry else {
        return None;
    };
    let is_failure = !matches!(filter, OperationFilter::All | OperationFilter::Repeated { .. });
    let is_here = node.as_ref().is_none_or(|node| *node == book::uuid(me));
    (is_failure && is_here).then_some(resource)
}
