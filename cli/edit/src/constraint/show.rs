//! Constraints as text.

use rota_cib::constraint::{
    Colocation, Constraint, Location, Order, OrderKind, ResourceSet, Role, Ticket,
};
use rota_cib::{Score, Text};

use super::super::export;
use super::super::session::{EditSession, OutputFormat};
use crate::error::UserError;
use rota_cib::rule_format::format_rule;

/// `rota constraint config`
pub(in super::super) fn show_constraints(
    session: &mut EditSession<'_>,
    _: &[&str],
) -> Result<(), UserError> {
    session.accept_options(&["--full"]);
    let expired =
        if session.has_option("--all") { Vec::new() } else { expired_location_ids(session) };
    if write_machine_readable(session, |one| !expired.contains(one.id()))? {
        return Ok(());
    }
    show_locations(session, &[])?;
    if session.args.is_pcs() {
        show_orders(session, &[])?;
        show_colocations(session, &[])?;
    } else {
        show_colocations(session, &[])?;
        show_orders(session, &[])?;
    }
    show_tickets(session, &[])
}

/// Writes the constraints as JSON or commands if `--output-format` asks for it. Returns whether it wrote them.
fn write_machine_readable(
    session: &mut EditSession<'_>,
    is_selected: impl Fn(&Constraint) -> bool,
) -> Result<bool, UserError> {
    let format =
        session.output_format(&[OutputFormat::Text, OutputFormat::Json, OutputFormat::Cmd])?;
    let selected = session.config.constraints.iter().filter(|constraint| is_selected(constraint));
    match format {
        OutputFormat::Text => return Ok(false),
        OutputFormat::Json => {
            let all = super::json::constraints_json(selected);
            session.write_json(&all);
        }
        OutputFormat::Cmd => {
            let all: Vec<String> = selected.flat_map(export::export_constraint).collect();
            all.iter().for_each(|line| session.write_line(line));
        }
    }
    Ok(true)
}

/// Lists the constraints that refer to each of the given resources.
pub(super) fn show_references(
    session: &mut EditSession<'_>,
    resources: &[&str],
) -> Result<(), UserError> {
    if resources.is_empty() {
        return Err(UserError::Form);
    }
    for resource in resources {
        super::find::check_exists(&session.config, resource)?;
        session.write_line(format!("Resource: {resource}"));
        let ids: Vec<Text> = session
            .config
            .constraints
            .iter()
            .filter(|constraint| {
                referenced_resources(constraint).iter().any(|name| *name == resource)
            })
            .map(|constraint| constraint.id().clone())
            .collect();
        if ids.is_empty() {
            session.write_line("  No Matches");
        }
        for id in ids {
            session.write_line(format!("  {id}"));
        }
    }
    Ok(())
}

fn referenced_resources(constraint: &Constraint) -> Vec<&Text> {
    let (single, sets): (Vec<&Option<Text>>, &[ResourceSet]) = match constraint {
        Constraint::Location(c) => (vec![&c.rsc], &c.sets),
        Constraint::Colocation(c) => (vec![&c.rsc, &c.with_rsc], &c.sets),
        Constraint::Order(c) => (vec![&c.first, &c.then], &c.sets),
        Constraint::Ticket(c) => (vec![&c.rsc], &c.sets),
    };
    single.into_iter().flatten().chain(sets.iter().flat_map(|set| &set.resources)).collect()
}

/// Writes a heading followed by `lines`, or nothing if `lines` is empty.
fn write_section(
    session: &mut EditSession<'_>,
    heading: &str,
    lines: Vec<String>,
) -> Result<(), UserError> {
    if lines.is_empty() {
        return Ok(());
    }
    session.write_line(heading);
    for line in lines {
        session.write_line(format!("  {line}"));
    }
    Ok(())
}

/// The suffix ` (id: …)` if `--full` was given, otherwise an empty string.
fn id_suffix(session: &EditSession<'_>, id: &str) -> String {
    if session.has_option("--full") { format!(" (id: {id})") } else { String::new() }
}

/// The ids of permanently expired location constraints.
pub(super) fn expired_location_ids(session: &EditSession<'_>) -> Vec<Text> {
    let is_expired =
        |rule| super::super::rule::is_expired(rule, session.context.now, session.context.zone);
    let all = session.config.constraints.iter().filter_map(|constraint| match constraint {
        Constraint::Location(location) => Some(location),
        Constraint::Colocation(_) | Constraint::Order(_) | Constraint::Ticket(_) => None,
    });
    let expired_locations =
        all.filter(|one| !one.rules.is_empty() && one.rules.iter().all(is_expired));
    expired_locations.map(|location| location.id.clone()).collect()
}

/// Shows location constraints, optionally filtered by `resources [RESOURCE…]` or `nodes [NODE…]`.
pub(super) fn show_locations(
    session: &mut EditSession<'_>,
    args: &[&str],
) -> Result<(), UserError> {
    session.accept_options(&["--full"]);
    let (resources, nodes) = match args {
        [] => (&[][..], &[][..]),
        ["resources", resources @ ..] => (resources, &[][..]),
        ["nodes", nodes @ ..] => (&[][..], nodes),
        _ => return Err(UserError::Form),
    };
    let resources =
        resources.iter().map(|id| super::super::name_value::strip_kind_prefix(id, "resource"));
    let resources: &[&str] = &resources.collect::<Vec<_>>();
    resources.iter().try_for_each(|id| super::find::check_exists(&session.config, id))?;
    nodes.iter().try_for_each(|name| super::super::node::check_node(session, name))?;
    let is_selected = |c: &Location| {
        let matches_filter = |selected: &[&str], name: &Option<Text>| {
            selected.is_empty() || name.as_deref().is_some_and(|name| selected.contains(&name))
        };
        matches_filter(resources, &c.rsc) && matches_filter(nodes, &c.node)
    };
    let expired =
        if session.has_option("--all") { Vec::new() } else { expired_location_ids(session) };
    let is_selected = |c: &Location| is_selected(c) && !expired.contains(&c.id);
    if write_machine_readable(
        session,
        |one| matches!(one, Constraint::Location(c) if is_selected(c)),
    )? {
        return Ok(());
    }
    if session.args.is_pcs() {
        return super::pcs_format::write_locations(
            session,
            is_selected,
            args.first() == Some(&"nodes"),
        );
    }
    let mut lines = Vec::new();
    for constraint in &session.config.constraints {
        if let Constraint::Location(c) = constraint
            && is_selected(c)
        {
            render_location(session, c, &mut lines);
        }
    }
    write_section(session, "Location Constraints:", lines)
}

fn render_location(session: &EditSession<'_>, c: &Location, lines: &mut Vec<String>) {
    let subject = match (&c.rsc, &c.rsc_pattern) {
        (Some(rsc), _) => format!("resource '{rsc}'"),
        (None, Some(pattern)) => format!("resource pattern '{pattern}'"),
        (None, None) => "resource set".to_owned(),
    };
    let role = c.role.map(|role| format!(" in role {}", role.as_str())).unwrap_or_default();
    let id = id_suffix(session, &c.id);
    if let Some(node) = &c.node {
        let score = c.score.unwrap_or(Score::ZERO);
        let (verb, score) =
            if score < Score::ZERO { ("avoids", -score) } else { ("prefers", score) };
        lines.push(format!("{subject}{role} {verb} node '{node}' with score {score}{id}"));
    } else {
        lines.push(format!("{subject}{role}{id}"));
    }
    if let Some(discovery) = &c.discovery {
        lines.push(format!("  resource-discovery={discovery}"));
    }
    render_sets(&c.sets, lines);
    for rule in &c.rules {
        let score = match (&rule.score, &rule.score_attribute) {
            (_, Some(name)) => format!("score-attribute={name}"),
            (score, None) => format!("score={}", score.unwrap_or(Score::ZERO)),
        };
        let role = rule.role.map(|role| format!(" role={}", role.as_str())).unwrap_or_default();
        let id = rule.id.as_deref().map(|id| id_suffix(session, id)).unwrap_or_default();
        lines.push(format!("  Rule: {score}{role}{id}"));
        lines.push(format!("    {}", format_rule(rule)));
    }
}

fn render_sets(list: &[ResourceSet], lines: &mut Vec<String>) {
    for set in list {
        let resources: Vec<String> = set.resources.iter().map(|id| format!("'{id}'")).collect();
        lines.push(format!("  Resource Set: {}", resources.join(", ")));
        let options = [
            set.sequential.map(|value| format!("sequential={value}")),
            set.require_all.map(|value| format!("require-all={value}")),
            set.action.as_ref().map(|value| format!("action={value}")),
            set.role.map(|value| format!("role={}", value.as_str())),
            set.score.map(|value| format!("score={value}")),
        ];
        let options: Vec<String> = options.into_iter().flatten().collect();
        if !options.is_empty() {
            lines.push(format!("    {}", options.join(" ")));
        }
    }
}

/// Shows the colocation constraints.
pub(super) fn show_colocations(session: &mut EditSession<'_>, _: &[&str]) -> Result<(), UserError> {
    session.accept_options(&["--full"]);
    if write_machine_readable(session, |one| matches!(one, Constraint::Colocation(_)))? {
        return Ok(());
    }
    if session.args.is_pcs() {
        return super::pcs_format::write_colocations(session);
    }
    let mut lines = Vec::new();
    for constraint in &session.config.constraints {
        if let Constraint::Colocation(c) = constraint {
            render_colocation(session, c, &mut lines);
        }
    }
    write_section(session, "Colocation Constraints:", lines)
}

/// The role's name followed by a space, or an empty string if there is no role.
fn role_prefix(role: Option<Role>) -> String {
    role.map(|role| format!("{} ", role.as_str())).unwrap_or_default()
}

fn render_colocation(session: &EditSession<'_>, c: &Colocation, lines: &mut Vec<String>) {
    let id = id_suffix(session, &c.id);
    match (&c.rsc, &c.with_rsc) {
        (Some(rsc), Some(with)) => {
            let (one, other) = (role_prefix(c.rsc_role), role_prefix(c.with_rsc_role));
            lines.push(format!("{one}resource '{rsc}' with {other}resource '{with}'{id}"));
        }
        _ => lines.push(format!("resource sets{id}")),
    }
    let score = c.score.unwrap_or(Score::ZERO);
    let influence = c.influence.map(|value| format!(" influence={value}")).unwrap_or_default();
    let by = c.node_attribute.as_ref().map(|name| format!(" node-attribute={name}"));
    lines.push(format!("  score={score}{influence}{}", by.unwrap_or_default()));
    render_sets(&c.sets, lines);
}

/// Shows the order constraints.
pub(super) fn show_orders(session: &mut EditSession<'_>, _: &[&str]) -> Result<(), UserError> {
    session.accept_options(&["--full"]);
    if write_machine_readable(session, |one| matches!(one, Constraint::Order(_)))? {
        return Ok(());
    }
    if session.args.is_pcs() {
        return super::pcs_format::write_orders(session);
    }
    let mut lines = Vec::new();
    for constraint in &session.config.constraints {
        if let Constraint::Order(c) = constraint {
            render_order(session, c, &mut lines);
        }
    }
    write_section(session, "Order Constraints:", lines)
}

fn render_order(session: &EditSession<'_>, c: &Order, lines: &mut Vec<String>) {
    let id = id_suffix(session, &c.id);
    match (&c.first, &c.then) {
        (Some(first), Some(then)) => {
            let first_action = c.first_action.as_deref().unwrap_or("start");
            let then_action = c.then_action.as_deref().unwrap_or(first_action);
            let line = format!(
                "{first_action} resource '{first}' then {then_action} resource '{then}'{id}"
            );
            lines.push(line);
        }
        _ => lines.push(format!("resource sets{id}")),
    }
    let options = [
        c.kind.map(|kind: OrderKind| format!("kind={}", kind.as_str())),
        c.symmetrical.map(|value| format!("symmetrical={value}")),
        c.require_all.map(|value| format!("require-all={value}")),
    ];
    let options: Vec<String> = options.into_iter().flatten().collect();
    if !options.is_empty() {
        lines.push(format!("  {}", options.join(" ")));
    }
    render_sets(&c.sets, lines);
}

/// Shows the ticket constraints.
pub(super) fn show_tickets(session: &mut EditSession<'_>, _: &[&str]) -> Result<(), UserError> {
    session.accept_options(&["--full"]);
    if write_machine_readable(session, |one| matches!(one, Constraint::Ticket(_)))? {
        return Ok(());
    }
    if session.args.is_pcs() {
        return super::pcs_format::write_tickets(session);
    }
    let mut lines = Vec::new();
    for constraint in &session.config.constraints {
        if let Constraint::Ticket(c) = constraint {
            render_ticket(session, c, &mut lines);
        }
    }
    write_section(session, "Ticket Constraints:", lines)
}

fn render_ticket(session: &EditSession<'_>, c: &Ticket, lines: &mut Vec<String>) {
    let id = id_suffix(session, &c.id);
    let subject = match &c.rsc {
        Some(rsc) => format!("{}resource '{rsc}' depends", role_prefix(c.rsc_role)),
        None => "resource sets depend".to_owned(),
    };
    lines.push(format!("{subject} on ticket '{}'{id}", c.ticket));
    if let Some(policy) = c.loss_policy {
        lines.push(format!("  loss-policy={}", policy.as_str()));
    }
    render_sets(&c.sets, lines);
}
