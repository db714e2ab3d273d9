//! The node's part in executing actions that were sent as messages.

mod reprobe;
mod strays;

use rota_cib::change::{Change, OperationFilter};
use rota_ids::{NodeId, Text};
use rota_replica::LogStore;

use crate::context::Context;
use crate::legacy::{Execution, book};
use crate::protocol::entry::{Entry, Proposal};
pub(super) use reprobe::Reprobe;

impl Execution {
    /// Follows an entry that has just been applied.
    pub(crate) fn entry_applied(&mut self, proposal: &Proposal, cx: &mut Context<impl LogStore>) {
        if let Entry::Result(result) = &proposal.entry
            && proposal.id.node == cx.config.me
            && result.life.boot == cx.config.life.boot
        {
            self.local.told(result);
            self.forget_what_was_seen_to(result, cx);
        }
        if let Some(resource) = failures_forgotten(&proposal.entry, cx.config.me) {
            self.local.failures_forgotten(resource);
        }
        self.forget_history(&proposal.entry, cx);
    }

    /// The log may forget with this entry whatever a resource did on this node. What it forgot before it
    /// named this life a member was followed by new orders.
    pub(crate) fn forget_history(&mut self, entry: &Entry, cx: &mut Context<impl LogStore>) {
        let Entry::Change(Change::ForgetOperations { node, .. }) = entry else { return };
        let is_here = node.as_ref().is_none_or(|node| *node == book::node_uuid(cx.config.me));
        if is_here && cx.state.is_member(cx.config.me, cx.config.life) {
            self.local.history_forgotten(cx.now, &cx.state.cib, &mut cx.outputs);
        }
    }

    pub(crate) fn continue_calls(&mut self, cx: &Context<impl LogStore>) {
        self.local.count_on_from(book::last_call(&cx.state.cib, cx.config.me));
    }
}

/// The resource whose failures on this node the log forgets with this entry.
fn failures_forgotten(entry: &Entry, me: NodeId) -> Option<&Text> {
    let Entry::Change(Change::ForgetOperations { resource, node, filter }) = entry else {
        return None;
    };
    let is_failure = !matches!(filter, OperationFilter::All | OperationFilter::Repeated { .. });
    let is_here = node.as_ref().is_none_or(|node| *node == book::node_uuid(me));
    (is_failure && is_here).then_some(resource)
}
