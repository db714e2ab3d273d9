//! Keeps the revocations of tickets that were accepted without quorum, until they are committed.
//!
//! Another site may start the resources as soon as `crm_ticket` has succeeded. Each node that applies such a revocation
//! therefore saves it, so that it outlasts the daemon and the host that accepted it.

use rota_types::Text;

use super::ProvisionalWrites;
use crate::cib;
use crate::context::Context;
use crate::event::RequestId;
use crate::protocol::entry::Entry;
use crate::protocol::level::RELEASE_0_5;

impl ProvisionalWrites {
    /// Saves the revocation of these tickets, and then answers the requests.
    pub fn keep_revocations<'t>(
        &mut self,
        tickets: impl Iterator<Item = &'t Text>,
        requests: Vec<RequestId>,
        cx: &mut Context,
    ) {
        if cx.state.feature_level < RELEASE_0_5 {
            return requests.into_iter().for_each(|request| cx.reply_done(request));
        }
        let granted =
            tickets.filter_map(|id| cib::ticket(&cx.state.cib, id)).filter(|it| it.is_granted());
        let mut is_changed = !requests.is_empty();
        for ticket in granted {
            let before =
                self.saved.revocations.insert(ticket.id.clone(), ticket.last_granted.clone());
            is_changed |= before.as_ref() != Some(&ticket.last_granted);
        }
        if is_changed {
            self.unsaved.extend(requests.into_iter().map(|request| (self.serial + 1, request)));
            self.save(cx);
        }
    }

    /// Proposes the saved revocations, and forgets those whose grant has ended.
    pub(super) fn advance_revocations(&mut self, cx: &mut Context) {
        let count = self.saved.revocations.len();
        self.saved.revocations.retain(|id, last_granted| {
            let ticket = cib::ticket(&cx.state.cib, id);
            if !ticket.is_some_and(|it| it.is_granted() && it.last_granted == *last_granted) {
                // A daemon that has just started may not have applied the grant yet.
                return !cx.is_member();
            }
            let entry = Entry::TicketRevoked(id.clone(), last_granted.clone());
            if cx.proposals.iter().all(|it| it.entry != entry) {
                cx.propose(entry);
            }
            true
        });
        if self.saved.revocations.len() < count {
            self.save(cx);
        }
    }
}
