//! `rota constraint ticket …`

use rota_cib::constraint::{Constraint, LossPolicy, Role, Ticket};

use super::super::words;
use super::super::work::Work;
use super::{add, check_resource, delete_where, role, set};
use crate::error::UserError;

/// `rota constraint ticket set RESOURCE… [OPTIONS] [set …] setoptions ticket=TICKET`
pub(super) fn sets(work: &mut Work<'_>, given: &[&str]) -> Result<(), UserError> {
    let known = ["id", "ticket", "loss-policy"];
    let (mut sets, mut options) = set::parse(work, given, set::Kind::Ticket, &known)?;
    let id = set::id(work, &mut options, "ticket_set", &mut sets)?;
    let Some(ticket) = words::take(&mut options, "ticket") else {
        return Err(UserError::refused("no ticket is named", "add setoptions ticket=TICKET"));
    };
    let loss_policy = policy(&mut options)?;
    let ticket = ticket.into();
    let new = Ticket { id, ticket, sets, loss_policy, ..Ticket::default() };
    add(work, Constraint::Ticket(new))
}

/// `rota constraint ticket remove TICKET RESOURCE`
pub(super) fn remove(work: &mut Work<'_>, given: &[&str]) -> Result<(), UserError> {
    let [ticket, resource] = given else { return Err(UserError::Form) };
    delete_where(work, "such ticket constraint", |constraint| match constraint {
        Constraint::Ticket(c) => c.ticket == *ticket && c.rsc.as_deref() == Some(*resource),
        Constraint::Location(_) | Constraint::Colocation(_) | Constraint::Order(_) => false,
    })
}

fn policy<'a>(options: &mut words::Pairs<'a>) -> Result<Option<LossPolicy>, UserError> {
    let Some(text) = words::take(options, "loss-policy") else { return Ok(None) };
    match LossPolicy::parse(text) {
        Some(policy) => Ok(Some(policy)),
        None => Err(UserError::refused(
            format!("'{text}' is not a valid value for 'loss-policy'"),
            "give stop, demote, fence or freeze",
        )),
    }
}

/// `rota constraint ticket add TICKET [ROLE] RESOURCE [loss-policy=POLICY] [id=ID]`
pub(super) fn one(work: &mut Work<'_>, given: &[&str]) -> Result<(), UserError> {
    let Some((&ticket, given)) = given.split_first() else { return Err(UserError::Form) };
    let end = given.iter().position(|word| word.contains('=')).unwrap_or(given.len());
    let (names, options) = given.split_at(end);
    let (rsc_role, resource) = match names {
        [resource] => (None, *resource),
        [word, resource] => (Some(role(word)?), *resource),
        _ => return Err(UserError::Form),
    };
    check_resource(work, resource)?;
    let mut options = words::pairs(options)?;
    let id = match words::take(&mut options, "id") {
        Some(id) => {
            super::super::resource::check_new_id(id, &work.ids())?;
            id.into()
        }
        None => {
            let role = rsc_role.map(|role: Role| format!("-{}", role.as_str())).unwrap_or_default();
            work.ids().fresh(&format!("ticket-{ticket}-{resource}{role}"))
        }
    };
    let loss_policy = policy(&mut options)?;
    words::nothing_left(&options, &["id", "loss-policy"])?;
    let rsc = Some(resource.into());
    let ticket = ticket.into();
    add(
        work,
        Constraint::Ticket(Ticket { id, ticket, rsc, rsc_role, loss_policy, ..Ticket::default() }),
    )
}
