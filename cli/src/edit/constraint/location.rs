//! `rota constraint location …`

use rota_cib::constraint::{Constraint, Location};
use rota_cib::{Score, Text};

use super::super::rule::{self, Allowed};
use super::super::words;
use super::super::work::Work;
use super::{add, check_resource, role, score};
use crate::error::UserError;

/// `rota constraint location RESOURCE prefers|avoids|rule …`
pub(super) fn wish(work: &mut Work<'_>, given: &[&str]) -> Result<(), UserError> {
    match given {
        [resource, "prefers", nodes @ ..] if !nodes.is_empty() => {
            prefers(work, resource, nodes, Wish::Prefers)
        }
        [resource, "avoids", nodes @ ..] if !nodes.is_empty() => {
            prefers(work, resource, nodes, Wish::Avoids)
        }
        [resource, "rule", rest @ ..] if !rest.is_empty() => with_rule(work, resource, rest),
        [by @ ("resources" | "nodes"), ..] => Err(UserError::refused(
            format!("unexpected argument '{by}': write the subcommand 'config' before it"),
            format!("write: rota constraint location config {}", given.join(" ")),
        )),
        _ => Err(UserError::Form),
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Wish {
    Prefers,
    Avoids,
}

/// Parses the constraint's subject: a resource id or a pattern (`regexp%^web`).
fn about(work: &mut Work<'_>, resource: &str) -> Result<(Location, String), UserError> {
    if let Some(pattern) = words::pattern(resource)? {
        let location = Location { rsc_pattern: Some(pattern.into()), ..Location::default() };
        return Ok((location, pattern.to_owned()));
    }
    let id = words::plain_name(resource, "resource");
    check_resource(work, id)?;
    Ok((Location { rsc: Some(id.into()), ..Location::default() }, id.to_owned()))
}

/// pcs only warns about an unknown node, and its scripts configure nodes before they join.
fn check_node(work: &mut Work<'_>, name: &str) -> Result<(), UserError> {
    match super::super::node::check_node(work, name) {
        Err(unknown) if work.words.is_pcs() => {
            work.remark(format!("warning: {unknown}"));
            Ok(())
        }
        checked => checked,
    }
}

fn prefers(
    work: &mut Work<'_>,
    resource: &str,
    nodes: &[&str],
    wish: Wish,
) -> Result<(), UserError> {
    let (location, name) = about(work, resource)?;
    for word in nodes {
        let (node, text) = word.split_once('=').unwrap_or((word, "INFINITY"));
        check_node(work, node)?;
        let score = match wish {
            Wish::Prefers => score(text)?,
            Wish::Avoids => -score(text)?,
        };
        let base = format!("location-{name}-{node}-{score}");
        let discovery = forget(work, &location, node);
        if let Some(kept) = &discovery {
            work.remark(format!("keeping resource-discovery={kept} for {node}"));
        }
        let id = work.ids().fresh(&base);
        let (node, score) = (Some(node.into()), Some(score));
        let new = Location { id, node, score, discovery, ..location.clone() };
        work.config.constraints.push(Constraint::Location(new));
    }
    Ok(())
}

/// Removes earlier plain constraints for the same resource and node, which the new score replaces. Returns their
/// `resource-discovery`, which is kept.
fn forget(work: &mut Work<'_>, about: &Location, node: &str) -> Option<Text> {
    let mut discovery = None;
    work.config.constraints.retain_mut(|constraint| match constraint {
        Constraint::Location(c) => {
            let is_plain = c.rules.is_empty() && c.sets.is_empty() && c.lifetime.is_empty();
            let is_same = c.rsc == about.rsc
                && c.rsc_pattern == about.rsc_pattern
                && c.node.as_deref() == Some(node);
            let is_over = is_same && is_plain && c.role.is_none() && !c.id.starts_with("cli-");
            if is_over {
                discovery = c.discovery.take().or(discovery.take());
            }
            !is_over
        }
        Constraint::Colocation(_) | Constraint::Order(_) | Constraint::Ticket(_) => true,
    });
    discovery
}

fn discovery(text: &str) -> Result<Text, UserError> {
    match text {
        "always" | "never" | "exclusive" => Ok(text.into()),
        _ => Err(UserError::refused(
            format!("'{text}' is not a valid value for 'resource-discovery'"),
            "give always, never or exclusive",
        )),
    }
}

/// `rota constraint location add ID RESOURCE NODE [score=SCORE] [role=ROLE] [resource-discovery=…]`
pub(super) fn add_with_id(work: &mut Work<'_>, given: &[&str]) -> Result<(), UserError> {
    let [id, resource, node, options @ ..] = given else { return Err(UserError::Form) };
    let (location, _) = about(work, resource)?;
    check_node(work, node)?;
    let ids = work.ids();
    super::super::resource::check_new_id(id, &ids)?;
    // A bare score is the older syntax.
    let options: Vec<String> = options
        .iter()
        .map(|word| if word.contains('=') { (*word).to_owned() } else { format!("score={word}") })
        .collect();
    let options: Vec<&str> = options.iter().map(String::as_str).collect();
    let mut options = words::pairs(&options)?;
    let score = words::take(&mut options, "score").map(score).transpose()?;
    let discovery = words::take(&mut options, "resource-discovery").map(discovery).transpose()?;
    let role = words::take(&mut options, "role").map(role).transpose()?;
    words::nothing_left(&options, &["score", "role", "resource-discovery"])?;
    // A role-specific constraint replaces none.
    let before = if role.is_none() { forget(work, &location, node) } else { None };
    let new = Location {
        role,
        id: (*id).into(),
        node: Some((*node).into()),
        score: Some(score.unwrap_or(Score::INFINITY)),
        discovery: discovery.or(before),
        ..location
    };
    add(work, Constraint::Location(new))
}

fn with_rule(work: &mut Work<'_>, resource: &str, given: &[&str]) -> Result<(), UserError> {
    const OPTIONS: [&str; 6] =
        ["id", "resource-discovery", "role", "constraint-id", "score", "score-attribute"];
    let is_option =
        |word: &&&str| word.split_once('=').is_some_and(|(name, _)| OPTIONS.contains(&name));
    let count = given.iter().take_while(is_option).count();
    let (options, expression) = given.split_at(count);
    let mut options = words::pairs(options)?;
    let (mut location, name) = about(work, resource)?;
    let mut ids = work.ids();
    let mut own_id = |given: Option<&str>, base: String| match given {
        Some(id) => {
            super::super::resource::check_new_id(id, &ids)?;
            Ok(ids.fresh(id))
        }
        None => Ok::<_, UserError>(ids.fresh(&base)),
    };
    location.id = own_id(words::take(&mut options, "constraint-id"), format!("location-{name}"))?;
    let rule_id = own_id(words::take(&mut options, "id"), format!("{}-rule", location.id))?;
    location.discovery =
        words::take(&mut options, "resource-discovery").map(discovery).transpose()?;
    let rule_role = words::take(&mut options, "role").map(role).transpose()?;
    let given_score = words::take(&mut options, "score").map(score).transpose()?;
    let score_attribute = words::take(&mut options, "score-attribute");
    if given_score.is_some() && score_attribute.is_some() {
        return Err(UserError::refused(
            "score and score-attribute are mutually exclusive",
            "give one",
        ));
    }
    // The conditions' ids are derived from the rule's.
    let mut parsed = rule::parse(expression, &rule_id, Allowed::LOCATION, &mut work.ids())?;
    parsed.id = Some(rule_id);
    parsed.role = rule_role;
    parsed.score_attribute = score_attribute.map(Text::from);
    parsed.score = match score_attribute {
        Some(_) => None,
        None => Some(given_score.unwrap_or(Score::INFINITY)),
    };
    location.rules.push(parsed);
    add(work, Constraint::Location(location))
}
