//! Tickets.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::Cib;
use rota_cib::status::TicketState;
use rota_cib::zone::Zone;
use rota_scheduler::lifecycle::ticket_dependents;
use rota_scheduler::services::is_held_elsewhere;
use rota_types::{Text, WallTime};
use serde::{Deserialize, Serialize};

/// Whether this cluster holds a ticket.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum TicketCondition {
    /// This cluster holds the ticket.
    Granted,
    /// This cluster holds the ticket, but its resources may not run.
    Standby,
    /// The ticket is not granted here, and the ticket manager has recorded an owner whose grant has not expired.
    Elsewhere,
    /// The ticket is not granted here, and no other owner is known.
    #[serde(other)]
    Revoked,
}

/// The status of a ticket.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TicketReport {
    /// The ticket.
    pub id: Text,
    /// Whether this cluster holds the ticket.
    pub state: TicketCondition,
    /// booth's ID of the site that last owned the ticket.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub owner: Option<Text>,
    /// When the owner's grant ends, or has ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expires: Option<WallTime>,
    /// The primitives that depend on the ticket.
    pub resources: BTreeSet<Text>,
}

impl TicketReport {
    /// Reports the tickets that have a state or a constraint.
    pub fn list(cib: &Cib, now: WallTime, zone: &Zone) -> Vec<Self> {
        let known = cib.status.tickets.iter();
        let mut reports: BTreeMap<Text, Self> =
            known.map(|it| (it.id.clone(), Self::new(it, now))).collect();
        for dependent in ticket_dependents(cib, now, zone) {
            let unknown = |id: &Text| {
                Self::new(&TicketState { id: id.clone(), ..TicketState::default() }, now)
            };
            reports
                .entry(dependent.ticket)
                .or_insert_with_key(unknown)
                .resources
                .insert(dependent.resource);
        }
        reports.into_values().collect()
    }

    fn new(ticket: &TicketState, now: WallTime) -> Self {
        let (owner, expires) = (ticket.owner().cloned(), ticket.expires());
        let state = match (ticket.is_granted(), ticket.standby) {
            (true, Some(true)) => TicketCondition::Standby,
            (true, _) => TicketCondition::Granted,
            _ if is_held_elsewhere(ticket, now) => TicketCondition::Elsewhere,
            _ => TicketCondition::Revoked,
        };
        Self { id: ticket.id.clone(), state, owner, expires, resources: BTreeSet::new() }
    }
}
