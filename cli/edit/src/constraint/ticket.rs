//! `rota constraint ticket …`

use rota_cib::constraint::{Constraint, LossPolicy, Role, Ticket};

use super::super::name_value;
use super::super::session::EditSession;
use super::{add_constraint, check_resource, parse_role_arg, resource_set};
use crate::error::UserError;

/// `rota constraint ticket set RESOURCE… [OPTIONS] [set …] setoptions ticket=TICKET`
pub(super) fn add_set_ticket(
    session: &mut EditSession<'_>,
    args: &[&str],
) -> Result<(), UserError> {
    let known = ["id", "ticket", "loss-policy"];
    let (mut sets, mut options) =
        resource_set::parse_sets(session, args, resource_set::ConstraintKind::Ticket, &known)?;
    let id = resource_set::assign_ids(session, &mut options, "ticket_set", &mut sets)?;
    let Some(ticket) = name_value::take_option(&mut options, "ticket") else {
        return Err(UserError::refused("no ticket is named", "add setoptions ticket=TICKET"));
    };
    let loss_policy = take_loss_policy(&mut options)?;
    name_value::require_values("ticket", &[ticket])?;
    let ticket = ticket.into();
    let new = Ticket { id, ticket, sets, loss_policy, ..Ticket::default() };
    add_constraint(session, Constraint::Ticket(new))
}

/// `rota constraint ticket remove TICKET RESOURCE`
pub(super) fn remove_ticket(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    let [ticket, resource] = args else { return Err(UserError::Form) };
    let before = session.config.constraints.clone();
    session.config.constraints.retain_mut(|constraint| match constraint {
        Constraint::Ticket(c) if c.ticket == *ticket => {
            c.rsc.as_deref() != Some(*resource)
                && super::order::remove_from_sets(&mut c.sets, resource)
        }
        _ => true,
    });
    if session.config.constraints == before {
        return Err(UserError::refused(
            "there is no such ticket constraint",
            "to list them: rota constraint config --full",
        ));
    }
    Ok(())
}

fn take_loss_policy<'a>(
    options: &mut name_value::NameValuePairs<'a>,
) -> Result<Option<LossPolicy>, UserError> {
    let Some(text) = name_value::take_option(options, "loss-policy") else { return Ok(None) };
    match LossPolicy::parse(text) {
        Some(policy) => Ok(Some(policy)),
        None => Err(UserError::refused(
            format!("'{text}' is not a valid value for 'loss-policy'"),
            "give stop, demote, fence or freeze",
        )),
    }
}

/// `rota constraint ticket add TICKET [ROLE] RESOURCE [loss-policy=POLICY] [id=ID]`
pub(super) fn add_ticket(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    let Some((&ticket, args)) = args.split_first() else { return Err(UserError::Form) };
    let end = args.iter().position(|word| word.contains('=')).unwrap_or(args.len());
    let (names, options) = args.split_at(end);
    let (rsc_role, resource) = match names {
        [resource] => (None, *resource),
        [word, resource] => (Some(parse_role_arg(word)?), *resource),
        _ => return Err(UserError::Form),
    };
    check_resource(session, resource)?;
    let mut options = name_value::parse_pairs(options)?;
    let id = match name_value::take_option(&mut options, "id") {
        Some(id) => {
            super::super::resource::check_new_id(id, &session.id_allocator())?;
            id.into()
        }
        None => {
            let role = rsc_role.map(|role: Role| format!("-{}", role.as_str())).unwrap_or_default();
            session.id_allocator().generate(&format!("ticket-{ticket}-{resource}{role}"))
        }
    };
    let loss_policy = take_loss_policy(&mut options)?;
    name_value::reject_unknown_options(&options, &["id", "loss-policy"])?;
    let rsc = Some(resource.into());
    name_value::require_values("ticket", &[ticket])?;
    let ticket = ticket.into();
    add_constraint(
        session,
        Constraint::Ticket(Ticket { id, ticket, rsc, rsc_role, loss_policy, ..Ticket::default() }),
    )
}
