//! `rota constraint location …`

use rota_cib::constraint::{Constraint, Location};
use rota_cib::{Score, Text};

use super::super::name_value;
use super::super::rule::{self, AllowedConditions};
use super::super::session::EditSession;
use super::{add_constraint, check_resource, parse_role_arg, parse_score_arg};
use crate::error::UserError;

/// `rota constraint location RESOURCE prefers|avoids|rule …`
pub(super) fn add_location(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    match args {
        [resource, "prefers", nodes @ ..] if !nodes.is_empty() => {
            add_node_preferences(session, resource, nodes, Preference::Prefers)
        }
        [resource, "avoids", nodes @ ..] if !nodes.is_empty() => {
            add_node_preferences(session, resource, nodes, Preference::Avoids)
        }
        [resource, "rule", rest @ ..] if !rest.is_empty() => {
            add_rule_location(session, resource, rest)
        }
        [by @ ("resources" | "nodes"), ..] => Err(UserError::refused(
            format!("unexpected argument '{by}': write the subcommand 'config' before it"),
            format!("write: rota constraint location config {}", args.join(" ")),
        )),
        _ => Err(UserError::Form),
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Preference {
    Prefers,
    Avoids,
}

/// Parses the constraint's subject: a resource id or a pattern (`regexp%^web`).
fn parse_subject(
    session: &mut EditSession<'_>,
    resource: &str,
) -> Result<(Location, String), UserError> {
    if let Some(pattern) = name_value::parse_regexp(resource)? {
        let location = Location { rsc_pattern: Some(pattern.into()), ..Location::default() };
        return Ok((location, pattern.to_owned()));
    }
    let id = name_value::strip_kind_prefix(resource, "resource");
    check_resource(session, id)?;
    Ok((Location { rsc: Some(id.into()), ..Location::default() }, id.to_owned()))
}

/// Checks that a node exists. When run as `pcs` this only warns, because pcs scripts configure nodes before they join.
fn check_node(session: &mut EditSession<'_>, name: &str) -> Result<(), UserError> {
    name_value::require_values("NODE", &[name])?;
    match super::super::node::check_node(session, name) {
        Err(unknown) if session.args.is_pcs() => {
            session.add_message(format!("warning: {unknown}"));
            Ok(())
        }
        checked => checked,
    }
}

fn add_node_preferences(
    session: &mut EditSession<'_>,
    resource: &str,
    nodes: &[&str],
    preference: Preference,
) -> Result<(), UserError> {
    let (location, name) = parse_subject(session, resource)?;
    for word in nodes {
        let (node, text) = word.split_once('=').unwrap_or((word, "INFINITY"));
        check_node(session, node)?;
        let score = match preference {
            Preference::Prefers => parse_score_arg(text)?,
            Preference::Avoids => -parse_score_arg(text)?,
        };
        let base = format!("location-{name}-{node}-{score}");
        let is_move_or_ban = |it: &&Constraint| matches!(it, Constraint::Location(c) if c.id.starts_with("cli-") && c.rsc == location.rsc && c.node.as_deref() == Some(node));
        if let Some(other) = session.config.constraints.iter().find(is_move_or_ban) {
            session.add_message(format!(
                "warning: {} also applies until: rota resource clear {name} {node}",
                other.id()
            ));
        }
        let discovery = remove_superseded(session, &location, node);
        if let Some(retained) = &discovery {
            session.add_message(format!("keeping resource-discovery={retained} for {node}"));
        }
        let id = session.id_allocator().generate(&base);
        let (node, score) = (Some(node.into()), Some(score));
        let new = Location { id, node, score, discovery, ..location.clone() };
        session.config.constraints.push(Constraint::Location(new));
    }
    Ok(())
}

/// Removes earlier plain constraints for the same resource and node, which the new score replaces. Returns their
/// `resource-discovery`, which is kept.
fn remove_superseded(
    session: &mut EditSession<'_>,
    subject: &Location,
    node: &str,
) -> Option<Text> {
    let mut discovery = None;
    session.config.constraints.retain_mut(|constraint| match constraint {
        Constraint::Location(c) => {
            let is_plain = c.rules.is_empty() && c.sets.is_empty() && c.lifetime.is_empty();
            let is_same = c.rsc == subject.rsc
                && c.rsc_pattern == subject.rsc_pattern
                && c.node.as_deref() == Some(node);
            let is_superseded =
                is_same && is_plain && c.role.is_none() && !c.id.starts_with("cli-");
            if is_superseded {
                discovery = c.discovery.take().or(discovery.take());
            }
            !is_superseded
        }
        Constraint::Colocation(_) | Constraint::Order(_) | Constraint::Ticket(_) => true,
    });
    discovery
}

fn parse_discovery(text: &str) -> Result<Text, UserError> {
    match text {
        "always" | "never" | "exclusive" => Ok(text.into()),
        _ => Err(UserError::refused(
            format!("'{text}' is not a valid value for 'resource-discovery'"),
            "give always, never or exclusive",
        )),
    }
}

/// `rota constraint location add ID RESOURCE NODE [score=SCORE] [role=ROLE] [resource-discovery=…]`
pub(super) fn add_with_id(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    let [id, resource, node, options @ ..] = args else { return Err(UserError::Form) };
    let (location, _) = parse_subject(session, resource)?;
    check_node(session, node)?;
    let ids = session.id_allocator();
    super::super::resource::check_new_id(id, &ids)?;
    // Accept a score without `score=`, which is the older pcs syntax.
    let options: Vec<String> = options
        .iter()
        .map(|word| if word.contains('=') { (*word).to_owned() } else { format!("score={word}") })
        .collect();
    let options: Vec<&str> = options.iter().map(String::as_str).collect();
    let mut options = name_value::parse_pairs(&options)?;
    let score = name_value::take_option(&mut options, "score").map(parse_score_arg).transpose()?;
    let discovery = name_value::take_option(&mut options, "resource-discovery")
        .map(parse_discovery)
        .transpose()?;
    let role = name_value::take_option(&mut options, "role").map(parse_role_arg).transpose()?;
    name_value::reject_unknown_options(&options, &["score", "role", "resource-discovery"])?;
    // A role-specific constraint does not replace earlier constraints for the same node.
    let before = if role.is_none() { remove_superseded(session, &location, node) } else { None };
    let new = Location {
        role,
        id: (*id).into(),
        node: Some((*node).into()),
        score: Some(score.unwrap_or(Score::INFINITY)),
        discovery: discovery.or(before),
        ..location
    };
    add_constraint(session, Constraint::Location(new))
}

fn add_rule_location(
    session: &mut EditSession<'_>,
    resource: &str,
    args: &[&str],
) -> Result<(), UserError> {
    const OPTIONS: [&str; 6] =
        ["id", "resource-discovery", "role", "constraint-id", "score", "score-attribute"];
    let is_option =
        |arg: &&&str| arg.split_once('=').is_some_and(|(name, _)| OPTIONS.contains(&name));
    let count = args.iter().take_while(is_option).count();
    let (options, expression) = args.split_at(count);
    let mut options = name_value::parse_pairs(options)?;
    let (mut location, name) = parse_subject(session, resource)?;
    let mut ids = session.id_allocator();
    let mut allocate_id = |args: Option<&str>, base: String| match args {
        Some(id) => {
            super::super::resource::check_new_id(id, &ids)?;
            Ok(ids.generate(id))
        }
        None => Ok::<_, UserError>(ids.generate(&base)),
    };
    location.id = allocate_id(
        name_value::take_option(&mut options, "constraint-id"),
        format!("location-{name}"),
    )?;
    let rule_id =
        allocate_id(name_value::take_option(&mut options, "id"), format!("{}-rule", location.id))?;
    location.discovery = name_value::take_option(&mut options, "resource-discovery")
        .map(parse_discovery)
        .transpose()?;
    let rule_role =
        name_value::take_option(&mut options, "role").map(parse_role_arg).transpose()?;
    let given_score =
        name_value::take_option(&mut options, "score").map(parse_score_arg).transpose()?;
    let score_attribute = name_value::take_option(&mut options, "score-attribute");
    if given_score.is_some() && score_attribute.is_some() {
        return Err(UserError::refused(
            "score and score-attribute are mutually exclusive",
            "give one",
        ));
    }
    // The conditions' ids are derived from the rule's.
    let mut parsed = rule::parse(
        expression,
        &rule_id,
        AllowedConditions::LOCATION,
        &mut session.id_allocator(),
    )?;
    parsed.id = Some(rule_id);
    parsed.role = rule_role;
    parsed.score_attribute = score_attribute.map(Text::from);
    parsed.score = match score_attribute {
        Some(_) => None,
        None => Some(given_score.unwrap_or(Score::INFINITY)),
    };
    location.rules.push(parsed);
    add_constraint(session, Constraint::Location(location))
}
