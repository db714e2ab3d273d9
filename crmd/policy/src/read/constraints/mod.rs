//! Unpacks constraints into table indices, expanding sets, tags and templates.

mod colocation;
mod implied;
mod location;
mod names;
mod order;

use rota_cib::constraint::{Constraint, LossPolicy, Role, Ticket};

use self::names::{expand, spelled};
use crate::model::{Rid, TicketC, World};

use crate::values::Context;

/// Reads all constraints.
pub(crate) fn unpack(world: &mut World<'_>) {
    let cib = world.cib;
    for constraint in &cib.config.constraints {
        world.asked.cancellation.checkpoint();
        let lifetime = match constraint {
            Constraint::Location(c) => &c.lifetime,
            Constraint::Colocation(c) => &c.lifetime,
            Constraint::Order(c) => &c.lifetime,
            Constraint::Ticket(_) => &Vec::new(),
        };
        let context = Context::default();
        if !lifetime.is_empty() && !lifetime.iter().any(|r| world.values.holds(r, &context)) {
            continue;
        }
        match constraint {
            Constraint::Location(c) => location::location(world, c),
            Constraint::Colocation(c) => colocation::colocation(world, c),
            Constraint::Order(c) => order::order(world, c),
            Constraint::Ticket(c) => ticket(world, c),
        }
    }
    implied::add(world);
}

fn ticket(world: &mut World<'_>, c: &Ticket) {
    world.tickets.entry(c.ticket.clone()).or_default();
    let loss = |role: Option<Role>| {
        c.loss_policy.unwrap_or(if role == Some(Role::Promoted) {
            LossPolicy::Demote
        } else {
            LossPolicy::Stop
        })
    };
    let push = |world: &mut World<'_>, rid: Rid, role: Option<Role>| {
        world.constraints.tickets.push(TicketC {
            id: c.id.clone(),
            ticket: c.ticket.clone(),
            rid,
            role: role.filter(|r| *r != Role::Started),
            loss: loss(role),
        });
    };
    if let Some(rsc) = &c.rsc {
        for rid in expand(world, rsc) {
            push(world, rid, c.rsc_role);
        }
    }
    for set in spelled(world, &c.sets) {
        for rid in set.rids {
            push(world, rid, set.role);
        }
    }
}
