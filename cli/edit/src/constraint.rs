//! `rota constraint …`

mod colocation;
pub(super) mod json;
mod location;
mod order;
mod pcs_format;
mod resource_set;
mod show;
mod ticket;

pub(super) use show::show_constraints as show_all;

use rota_cib::Text;
use rota_cib::constraint::Constraint;
use rota_cib::resource::Resource;
use rota_cib::rule::{AttributeTest, Condition, Rule};

use super::command::CibCommand;
use super::find;
use super::session::EditSession;
use crate::error::UserError;

/// The `rota constraint` commands.
pub(super) const CIB_COMMANDS: &[CibCommand] = &[
    CibCommand::query(
        "constraint [config|show|list]",
        "[--all] [--full] [--output-format FORMAT]",
        "Show all constraints",
        show::show_constraints,
    ),
    CibCommand::query(
        "constraint location [config|show|list]",
        "[resources [RESOURCE…] | nodes [NODE…]] [--all] [--full] [--output-format FORMAT]",
        "Show location constraints",
        show::show_locations,
    ),
    CibCommand::edit(
        "constraint location add",
        "ID RESOURCE NODE [score=SCORE] [role=ROLE] [resource-discovery=always|never|exclusive]",
        "Create a location constraint with a given id",
        location::add_with_id,
    ),
    CibCommand::edit(
        "constraint location delete|remove",
        "ID…",
        "Delete location constraints",
        delete_locations,
    ),
    CibCommand::edit(
        "constraint location",
        "RESOURCE prefers NODE[=SCORE]…\n\
         RESOURCE avoids NODE[=SCORE]…\n\
         RESOURCE rule [id=ID] [constraint-id=ID] [resource-discovery=always|never|exclusive] \
         [role=ROLE] [score=SCORE | score-attribute=NAME] EXPRESSION…",
        "Constrain where a resource runs\n\nRESOURCE is an id or regexp%PATTERN. An example of \
         EXPRESSION: rack eq a and date gt 2030-01-01. Without parentheses, 'and' and 'or' \
         apply from left to right.",
        location::add_location,
    ),
    CibCommand::query(
        "constraint order [config|show|list]",
        "[--full] [--output-format FORMAT]",
        "Show order constraints",
        show::show_orders,
    ),
    CibCommand::edit(
        "constraint order set",
        "RESOURCE… [NAME=VALUE…] [set …]… [setoptions NAME=VALUE…]",
        "Order sets of resources",
        order::add_set_order,
    ),
    CibCommand::edit(
        "constraint order delete|remove",
        "RESOURCE…",
        "Remove resources from all order constraints",
        order::remove_from_orders,
    ),
    CibCommand::edit(
        "constraint order",
        "[add] [ACTION] RESOURCE then [ACTION] RESOURCE [kind=KIND] [symmetrical=BOOL] \
         [require-all=BOOL] [id=ID]",
        "Order the actions of resources\n\nACTION is start, stop, promote or demote. KIND is \
         Mandatory, Optional or Serialize.",
        order::add_order,
    ),
    CibCommand::query(
        "constraint colocation [config|show|list]",
        "[--full] [--output-format FORMAT]",
        "Show colocation constraints",
        show::show_colocations,
    ),
    CibCommand::edit(
        "constraint colocation add",
        "[ROLE] RESOURCE with [ROLE] RESOURCE [SCORE] [score=SCORE] [influence=BOOL] \
         [node-attribute=NAME] [id=ID] [rsc-role=ROLE] [with-rsc-role=ROLE]",
        "Keep two resources on the same node, or on different nodes with a negative score",
        colocation::add_colocation,
    ),
    CibCommand::edit(
        "constraint colocation set",
        "RESOURCE… [NAME=VALUE…] [set …]… [setoptions NAME=VALUE…]",
        "Colocate sets of resources",
        colocation::add_set_colocation,
    ),
    CibCommand::edit(
        "constraint colocation delete|remove",
        "RESOURCE RESOURCE",
        "Delete the colocation of two resources",
        colocation::remove_colocation,
    ),
    CibCommand::query(
        "constraint ticket [config|show|list]",
        "[--full] [--output-format FORMAT]",
        "Show ticket constraints",
        show::show_tickets,
    ),
    CibCommand::edit(
        "constraint ticket add",
        "TICKET [ROLE] RESOURCE [loss-policy=POLICY] [id=ID]",
        "Make a resource depend on a ticket\n\nPOLICY is stop, demote, fence or freeze.",
        ticket::add_ticket,
    ),
    CibCommand::edit(
        "constraint ticket set",
        "RESOURCE… [NAME=VALUE…] [set …]… setoptions ticket=TICKET [loss-policy=POLICY]",
        "Make sets of resources depend on a ticket",
        ticket::add_set_ticket,
    ),
    CibCommand::edit(
        "constraint ticket delete|remove",
        "TICKET RESOURCE",
        "Delete a resource's dependency on a ticket",
        ticket::remove_ticket,
    ),
    CibCommand::query(
        "constraint ref",
        "RESOURCE…",
        "List the constraints that refer to resources",
        show::show_references,
    ),
    CibCommand::edit(
        "constraint delete|remove",
        "ID…",
        "Delete constraints or rules by id",
        delete_by_id,
    ),
    CibCommand::edit("constraint rule delete|remove", "ID…", "Delete rules by id", delete_rules),
];

fn delete_locations(session: &mut EditSession<'_>, ids: &[&str]) -> Result<(), UserError> {
    delete_only(session, ids, "location constraint", |it| matches!(it, Constraint::Location(_)))
}

fn delete_rules(session: &mut EditSession<'_>, ids: &[&str]) -> Result<(), UserError> {
    delete_only(session, ids, "rule", |_| false)
}

/// Like [`delete_by_id`], but refuses the id of a constraint that is not of this kind.
fn delete_only(
    session: &mut EditSession<'_>,
    ids: &[&str],
    kind: &str,
    is_kind: fn(&Constraint) -> bool,
) -> Result<(), UserError> {
    let mut others =
        session.config.constraints.iter().filter(|it| !is_kind(it)).map(Constraint::id);
    match others.find(|id| ids.contains(&id.as_str())) {
        Some(id) => Err(UserError::refused(
            format!("'{id}' is not a {kind}"),
            format!("write: rota constraint delete {id}"),
        )),
        None => delete_by_id(session, ids),
    }
}

/// Deletes constraints, or rules of them, by id.
fn delete_by_id(session: &mut EditSession<'_>, ids: &[&str]) -> Result<(), UserError> {
    if ids.is_empty() {
        return Err(UserError::Form);
    }
    for id in ids {
        let before = session.config.constraints.clone();
        session.config.constraints.retain_mut(|constraint| {
            if constraint.id() == id {
                return false;
            }
            let Constraint::Location(location) = constraint else { return true };
            let had_rules = !location.rules.is_empty();
            location.rules.retain(|rule| rule.id.as_deref() != Some(*id));
            // Delete the whole constraint when its last rule is deleted.
            !had_rules || !location.rules.is_empty()
        });
        if session.config.constraints == before {
            let known = before.iter().map(|constraint| constraint.id().as_str());
            return Err(UserError::not_found("constraint", id, known));
        }
    }
    Ok(())
}

/// Deletes the constraints that match `is_selected`. Fails if none matches.
fn delete_where(
    session: &mut EditSession<'_>,
    description: &str,
    is_selected: impl Fn(&Constraint) -> bool,
) -> Result<(), UserError> {
    let before = session.config.constraints.len();
    session.config.constraints.retain(|constraint| !is_selected(constraint));
    if session.config.constraints.len() == before {
        return Err(UserError::refused(
            format!("there is no {description}"),
            "to list them: rota constraint config --full",
        ));
    }
    Ok(())
}

/// Checks that `id` is a tag or a resource. A resource inside a clone or bundle needs `--force`.
fn check_resource(session: &mut EditSession<'_>, id: &str) -> Result<(), UserError> {
    if session.config.tags.iter().any(|tag| tag.id == id) {
        return Ok(());
    }
    find::check_exists(&session.config, id)?;
    match session.config.top_level_resource(id) {
        Some(top @ (Resource::Clone(_) | Resource::Bundle(_))) if top.id() != id => {
            let description =
                format!("'{id}' is part of '{0}'; use '{0}' in the constraint instead", top.id());
            session.fail_unless_forced(description)
        }
        _ => Ok(()),
    }
}

/// Adds a constraint. A duplicate needs `--force`.
fn add_constraint(session: &mut EditSession<'_>, constraint: Constraint) -> Result<(), UserError> {
    let normalized = without_ids(&constraint);
    let same = |other: &&Constraint| without_ids(other) == normalized;
    if let Some(other) = session.config.constraints.iter().find(same) {
        let description = format!("the constraint '{}' is identical", other.id());
        session.fail_unless_forced(description)?;
    } else if let Some(other) =
        session.config.constraints.iter().find(|other| relates_same_resources(other, &constraint))
    {
        // Require --force, because both constraints would apply and the stricter one would win.
        let id = other.id();
        let description = format!(
            "the constraint '{id}' already covers the same resources: rota constraint delete {id}"
        );
        session.fail_unless_forced(description)?;
    }
    session.config.constraints.push(constraint);
    Ok(())
}

/// Whether two plain constraints relate the same resources in the same roles or actions.
fn relates_same_resources(first: &Constraint, second: &Constraint) -> bool {
    match (first, second) {
        (Constraint::Colocation(a), Constraint::Colocation(b)) => {
            a.rsc.is_some()
                && (&a.rsc, a.rsc_role, &a.with_rsc, a.with_rsc_role)
                    == (&b.rsc, b.rsc_role, &b.with_rsc, b.with_rsc_role)
        }
        (Constraint::Order(a), Constraint::Order(b)) => {
            a.first.is_some()
                && (&a.first, &a.first_action, &a.then, &a.then_action)
                    == (&b.first, &b.first_action, &b.then, &b.then_action)
        }
        _ => false,
    }
}

fn without_ids(constraint: &Constraint) -> Constraint {
    let mut copy = constraint.clone();
    let (id, sets) = match &mut copy {
        Constraint::Location(c) => {
            c.rules.iter_mut().for_each(clear_ids);
            (&mut c.id, &mut c.sets)
        }
        Constraint::Colocation(c) => (&mut c.id, &mut c.sets),
        Constraint::Order(c) => (&mut c.id, &mut c.sets),
        Constraint::Ticket(c) => (&mut c.id, &mut c.sets),
    };
    *id = Text::default();
    sets.iter_mut().for_each(|set| set.id = None);
    copy
}

fn clear_ids(rule: &mut Rule) {
    rule.id = None;
    for condition in &mut rule.conditions {
        match condition {
            // The score of a nested rule has no meaning.
            Condition::Rule(inner) => {
                inner.score = None;
                clear_ids(inner);
            }
            Condition::Attribute(AttributeTest { id, .. })
            | Condition::Resource { id, .. }
            | Condition::Operation { id, .. } => *id = Text::default(),
            Condition::Date(test) => {
                test.id = Text::default();
                test.spec
                    .iter_mut()
                    .chain(&mut test.duration)
                    .for_each(|list| list.retain(|(name, _)| name != "id"));
            }
        }
    }
}

/// Parses a score.
fn parse_score_arg(text: &str) -> Result<rota_cib::Score, UserError> {
    rota_cib::value::parse_score(text).ok_or_else(|| {
        UserError::refused(
            format!("'{text}' is not a valid score"),
            "give a whole number, INFINITY or -INFINITY",
        )
    })
}

/// Parses a role.
fn parse_role_arg(text: &str) -> Result<rota_cib::constraint::Role, UserError> {
    rota_cib::constraint::Role::parse(text).ok_or_else(|| {
        UserError::refused(
            format!("'{text}' is not a valid role"),
            "give Started, Stopped, Promoted or Unpromoted",
        )
    })
}

/// Parses a boolean.
fn parse_bool_arg(name: &str, text: &str) -> Result<bool, UserError> {
    rota_cib::value::parse_bool(text).ok_or_else(|| {
        UserError::refused(
            format!("'{text}' is not a valid value for '{name}'"),
            "give true or false",
        )
    })
}
