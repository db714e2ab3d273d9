//! Describes the changes to tickets, including automatic revocations.

use std::collections::BTreeSet;

use rota_cib::Cib;
use rota_cib::change::{Change, TicketAction};
use rota_cib::date::format_iso8601;
use rota_cib::status::TicketState;
use rota_engine::entry::Entry;
use rota_engine::ticket::{TicketUpdate, resulting_grant};
use rota_types::Text;

use super::HistoryEvent;
use super::audit::describe_ticket_action;
use crate::watcher::AppliedEntry;

/// The tickets that were granted before the current log entry.
#[derive(Debug, Default)]
pub(super) struct GrantedTickets(BTreeSet<Text>);

impl GrantedTickets {
    pub fn from_cib(cib: &Cib) -> Self {
        Self(
            cib.status
                .tickets
                .iter()
                .filter(|it| it.is_granted())
                .map(|it| it.id.clone())
                .collect(),
        )
    }

    /// The records for an entry that `cib` already includes.
    pub fn record(&mut self, applied: &AppliedEntry, cib: &Cib) -> Vec<HistoryEvent> {
        let before = std::mem::replace(self, Self::from_cib(cib)).0;
        let revoked = before.difference(&self.0);
        let lines: Vec<String> = match &applied.proposal.entry {
            Entry::Ticket(..) if !applied.is_done => Vec::new(),
            Entry::Ticket(update, user) => {
                vec![format!(
                    "{user} {}",
                    describe_update(update, before.contains(&update.id), cib)
                )]
            }
            Entry::TicketExpired(_, at) => {
                let at = format_iso8601(at.0).unwrap_or_default();
                revoked
                    .map(|id| format!("ticket {id} was revoked, because it expired at {at}"))
                    .collect()
            }
            Entry::TicketRevoked(..) => revoked
                .map(|id| format!("ticket {id} was revoked while there was no quorum"))
                .collect(),
            // The audit trail describes these.
            Entry::Change(Change::Ticket { .. }) => Vec::new(),
            _ => revoked
                .map(|id| {
                    format!("ticket {id} was revoked, because the whole cluster was restarted")
                })
                .collect(),
        };
        lines.into_iter().map(|words| HistoryEvent::Administered { words: words.into() }).collect()
    }
}

fn describe_update(update: &TicketUpdate, was_granted: bool, cib: &Cib) -> String {
    let TicketUpdate { id, actions, .. } = update;
    let ticket = cib.status.tickets.iter().find(|it| it.id == *id);
    let is_detail = |action: &&TicketAction| {
        matches!(action, TicketAction::Attribute(..)) && resulting_grant(actions).is_some()
    };
    let phrases = actions.iter().filter(|it| !is_detail(it)).map(|action| match action {
        TicketAction::Grant if was_granted => format!("renewed ticket {id}"),
        TicketAction::Revoke if !was_granted => {
            format!("recorded that ticket {id} is not granted here")
        }
        other => describe_ticket_action(id, other),
    });
    let owner = ticket.and_then(TicketState::owner).map(|owner| format!("owner {owner}"));
    let expiry =
        ticket.and_then(|it| Some(format!("expires {}", format_iso8601(it.expires()?.0)?)));
    phrases.chain(owner).chain(expiry).collect::<Vec<_>>().join(", ")
}
