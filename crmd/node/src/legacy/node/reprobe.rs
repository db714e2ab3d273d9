//! After a shutdown every resource on the node is probed again.
//!
//! Administrators start and promote services by hand while the cluster is stopped. A committed
//! departure clears the node's operation history, but the last nodes of a cluster leave without a
//! quorum, and their return looks like a daemon restart. So the node clears its history itself.

use rota_ids::strip_instance_suffix;
use rota_replica::LogStore;

use crate::consensus::proposals::ProposalPurpose;
use crate::context::Context;
use crate::legacy::Execution;
use crate::legacy::book;
use crate::legacy::local::Memory;
use crate::protocol::entry::Entry;

/// The progress of clearing the history from before a shutdown.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reprobe {
    /// This daemon is exiting; the next one has to do it.
    AtNextStart,
    Due,
    Proposed,
    Done,
}

impl Reprobe {
    pub fn after(memory: Option<&Memory>) -> Self {
        if memory.is_some_and(|memory| memory.was_shut_down) { Self::Due } else { Self::Done }
    }

    pub fn is_due(self) -> bool {
        self == Self::Due
    }
}

impl Execution {
    fn set_reprobe(&mut self, reprobe: Reprobe) {
        self.reprobe = reprobe;
        self.local.remember_anew();
    }

    pub(crate) fn reprobe_after_shutdown(&mut self, cx: &mut Context<impl LogStore>) {
        let (me, cib) = (cx.config.me, &cx.state.cib);
        // The result of a stop from before the shutdown would pass for a probe if it came later.
        if self.reprobe.is_due()
            && cx.state.is_member(me, cx.config.life)
            && !cx.proposals.has_results()
        {
            let own = cib.status.nodes.iter().filter(|node| node.id == book::node_uuid(me));
            for history in own.flat_map(|node| &node.history) {
                // An orphan is stopped because of its history, and a shutdown lock is part of it.
                if cib.config.top_level_resource(strip_instance_suffix(&history.id)).is_some()
                    && history.shutdown_lock.is_none()
                {
                    let clear = Entry::Change(book::forget_history(me, &history.id));
                    cx.proposals.submit(cx.now, clear, ProposalPurpose::Itself);
                }
            }
            self.reprobe = Reprobe::Proposed;
        }
        if self.reprobe == Reprobe::Proposed && !cx.proposals.has_pending(ProposalPurpose::Itself) {
            self.set_reprobe(Reprobe::Done);
        }
    }
}
