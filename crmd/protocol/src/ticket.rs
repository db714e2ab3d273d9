//! Changes to tickets.

use rota_cib::change::{Change, TicketAction};
use rota_types::Text;
use serde::{Deserialize, Serialize};

use crate::entry::Entry;

/// The changes of one `crm_ticket` call, which take effect together.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct TicketUpdate {
    /// The ticket.
    pub id: Text,
    /// The changes, in order.
    pub actions: Vec<TicketAction>,
}

rota_cib::impl_codec!(TicketUpdate);

impl TicketUpdate {
    /// An update of the ticket `id`.
    pub const fn new(id: Text, actions: Vec<TicketAction>) -> Self {
        Self { id, actions }
    }
}

/// Whether these actions leave a ticket granted or revoked; `None` if they change neither.
pub fn resulting_grant(actions: &[TicketAction]) -> Option<bool> {
    actions.iter().rev().find_map(|action| match action {
        TicketAction::Grant => Some(true),
        TicketAction::Revoke | TicketAction::Forget => Some(false),
        TicketAction::Standby(_) | TicketAction::Attribute(..) => None,
    })
}

/// The ticket that a log entry grants (`true`) or revokes (`false`) on a client's request.
pub fn requested_grant(entry: &Entry) -> Option<(&Text, bool)> {
    match entry {
        Entry::Ticket(update, _) => Some((&update.id, resulting_grant(&update.actions)?)),
        Entry::TicketRevoked(id, _) => Some((id, false)),
        Entry::Change(Change::Ticket { id, action }) => {
            Some((id, resulting_grant(std::slice::from_ref(action))?))
        }
        _ => None,
    }
}
