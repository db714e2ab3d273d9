//! The state of tickets.

use std::collections::BTreeSet;

use rota_cib::Cib;
use rota_cib::status::TicketState;
use rota_types::{Text, WallTime};

/// The state of a ticket, if it has any.
pub fn ticket<'a>(cib: &'a Cib, id: &Text) -> Option<&'a TicketState> {
    cib.status.tickets.iter().find(|it| it.id == *id)
}

/// The tickets that have expired, but are still recorded as granted.
pub fn expired_tickets(cib: &Cib, now: WallTime) -> BTreeSet<Text> {
    let expired = cib.status.tickets.iter().filter(|it| it.is_granted() && it.has_expired(now));
    expired.map(|it| it.id.clone()).collect()
}

/// Revokes tickets in a copy of the CIB.
pub fn revoke_tickets(cib: &mut Cib, ids: &BTreeSet<Text>) {
    for ticket in cib.status.tickets.iter_mut().filter(|it| ids.contains(&it.id)) {
        ticket.granted = Some(false);
    }
}
