//! Unpacks constraints into table indices, expanding sets, tags and templates.

mod colocation;
mod implicit;
mod location;
mod order;
mod references;

use rota_cib::constraint::{Constraint, LossPolicy, Role, Ticket};

use self::references::{expand_reference, expand_sets};
use crate::model::{ResourceIdx, TicketConstraint, WorkingSet};

use crate::nvset_resolver::RuleInputs;

/// Reads all constraints.
pub(crate) fn unpack(world: &mut WorkingSet<'_>) {
    let cib = world.cib;
    for constraint in &cib.config.constraints {
        world.options.cancellation.unwind_if_cancelled();
        let lifetime = match constraint {
            Constraint::Location(c) => &c.lifetime,
            Constraint::Colocation(c) => &c.lifetime,
            Constraint::Order(c) => &c.lifetime,
            Constraint::Ticket(_) => &Vec::new(),
        };
        let context = RuleInputs::default();
        if !lifetime.is_empty() && !lifetime.iter().any(|r| world.resolver.rule_holds(r, &context))
        {
            continue;
        }
        match constraint {
            Constraint::Location(c) => location::unpack(world, c),
            Constraint::Colocation(c) => colocation::unpack(world, c),
            Constraint::Order(c) => order::unpack(world, c),
            Constraint::Ticket(c) => unpack_ticket(world, c),
        }
    }
    implicit::add_colocations(world);
    world.ban_observers();
}

fn unpack_ticket(world: &mut WorkingSet<'_>, c: &Ticket) {
    world.tickets.entry(c.ticket.clone()).or_default();
    let loss = |role: Option<Role>| {
        c.loss_policy.unwrap_or(if role == Some(Role::Promoted) {
            LossPolicy::Demote
        } else {
            LossPolicy::Stop
        })
    };
    let push = |world: &mut WorkingSet<'_>, rid: ResourceIdx, role: Option<Role>| {
        world.constraints.tickets.push(TicketConstraint {
            id: c.id.clone(),
            ticket: c.ticket.clone(),
            rid,
            role: role.filter(|r| *r != Role::Started),
            loss_policy: loss(role),
        });
    };
    if let Some(rsc) = &c.rsc {
        for rid in expand_reference(world, rsc) {
            push(world, rid, c.rsc_role);
        }
    }
    for set in expand_sets(world, &c.sets) {
        for rid in set.members {
            push(world, rid, set.role);
        }
    }
}
