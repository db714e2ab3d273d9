//! `rota resource move`, `ban` and `clear`: ad hoc location constraints with predictable ids.

use rota_cib::constraint::{Constraint, Location, Role};
use rota_cib::resource::Resource;
use rota_cib::rule::{AttributeTest, BooleanOp, Comparison, Condition, DateTest, Rule, ValueKind};
use rota_cib::value::parse_duration;
use rota_cib::{Score, Text, date};

use super::super::forecast::{self, Move};
use super::super::node::{check_node, node_names};
use super::super::scores::MovedRole;
use super::super::words::pairs;
use super::super::work::Work;
use super::super::{PASSING, RESTART, find, words};
use crate::error::UserError;

/// The lifetime of a move's constraint.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Leftover {
    /// It is removed once the resource has moved.
    UntilSettled,
    /// It stays until it is cleared.
    Stays,
}

/// The arguments of a move or ban.
pub(super) struct Asked<'a> {
    /// The resource that was named.
    pub(super) resource: &'a str,
    /// The node, if one was named.
    pub(super) node: Option<&'a str>,
    /// When a constraint ends, in seconds since 1970.
    pub(super) until: Option<i64>,
    role: Role,
}

/// Parses and validates the arguments.
pub(super) fn asked<'a>(work: &Work<'_>, given: &[&'a str]) -> Result<Asked<'a>, UserError> {
    let Some((resource, rest)) = given.split_first() else { return Err(UserError::Form) };
    let (node, options) = match rest.split_first() {
        Some((node, options)) if !node.contains('=') => (Some(*node), options),
        _ => (None, rest),
    };
    find::check(&work.config, resource)?;
    if let Some(node) = node {
        check_node(work, node)?;
    }
    let mut options = pairs(options)?;
    let until = match words::take(&mut options, "lifetime") {
        None => None,
        Some(text) => {
            let lifetime = parse_duration(text).ok_or_else(|| {
                UserError::refused(format!("'{text}' is not a valid time"), "write 2h or PT2H")
            })?;
            let seconds = i64::try_from(lifetime.as_secs()).unwrap_or(i64::MAX);
            Some(work.context.now.0.saturating_add(seconds))
        }
    };
    words::nothing_left(&options, &["lifetime"])?;
    let role = if work.has("--promoted") { Role::Promoted } else { Role::Started };
    let is_plain = |top: &Resource| matches!(top, Resource::Primitive(_) | Resource::Group(_));
    if role == Role::Promoted && work.config.resource_holding(resource).is_some_and(is_plain) {
        return Err(UserError::refused(
            format!("'{resource}' is not promotable"),
            "omit --promoted",
        ));
    }
    Ok(Asked { resource, node, until, role })
}

/// `rota resource move RESOURCE [NODE] [lifetime=TIME] [--promoted]`
pub(super) fn move_away(
    work: &mut Work<'_>,
    given: &[&str],
    leftover: Leftover,
) -> Result<(), UserError> {
    let mut asked = asked(work, given)?;
    check_movable(work, asked.resource)?;
    if leftover == Leftover::UntilSettled {
        asked.until = asked.until.or_else(|| Some(end_of_passing(work)));
    }
    let id = match asked.node {
        Some(node) => {
            // A ban on the target node would override the preference.
            let ban = ban_id(asked.resource, node);
            if work.config.constraints.iter().any(|constraint| constraint.id() == &ban) {
                work.config.constraints.retain(|constraint| constraint.id() != &ban);
                work.remark(format!("the move lifts the ban of '{}' from {node}", asked.resource));
            }
            let id = Text::from(format!("cli-prefer-{}", asked.resource));
            put(work, &id, &asked, node, Score::INFINITY);
            id
        }
        None => ban_here(work, &asked)?,
    };
    match leftover {
        Leftover::UntilSettled => {
            check_move(work, &asked, &id)?;
            if asked.role == Role::Promoted {
                work.out.moved_role = Some(MovedRole::of(work.context.cib, asked.resource));
            }
            work.out.remove_when_settled.push(id.to_string());
        }
        Leftover::Stays => remind(work, &asked),
    }
    Ok(())
}

/// Refuses a move that would fail or be reversed, since it would cause a needless outage.
fn check_move(work: &Work<'_>, asked: &Asked<'_>, id: &Text) -> Result<(), UserError> {
    let (resource, is_strict) = (asked.resource, work.has("--strict"));
    let places = forecast::places(&work.context, resource, asked.role);
    if places.is_empty() || work.forced() {
        return Ok(());
    }
    if let Some(node) = asked.node.filter(|node| places == [*node]) {
        let role = if asked.role == Role::Promoted { " --promoted" } else { "" };
        let keep =
            format!("to keep it there: rota resource move-with-constraint {resource} {node}{role}");
        return Err(UserError::refused(format!("'{resource}' is on {node} already"), keep));
    }
    let mut left = work.config.clone();
    left.constraints.retain(|constraint| constraint.id() != id);
    match forecast::try_move(&work.context, [&work.config, &left], resource, asked.role) {
        Move::Stays if is_strict => check_alone(work, resource),
        Move::Stays => Ok(()),
        Move::Nowhere(why) => Err(UserError::refused(
            format!("'{resource}' would stay on {}", places.join(", ")),
            why.or_else(|| forecast::kept_off(&work.context, &work.config, resource, asked.node?))
                .unwrap_or_else(|| format!("see: rota resource why {resource}")),
        )),
        Move::Nobody => Err(UserError::refused(
            format!("no other instance of '{resource}' can be promoted"),
            format!("name the node: rota resource move {resource} NODE --promoted"),
        )),
        Move::ComesBack if asked.role == Role::Promoted => {
            let from = places.join(" ");
            Err(UserError::refused(
                format!(
                    "'{resource}' cannot be moved: the scheduler would move it back to {from} \
                     immediately"
                ),
                format!(
                    "for maintenance of that host: rota node standby {from}; for a limited time: rota resource \
                     move-with-constraint {resource} NODE lifetime=1h --promoted"
                ),
            ))
        }
        Move::ComesBack => Err(UserError::refused(
            format!(
                "'{resource}' cannot be moved: the scheduler would move it away from the \
                 target node again immediately"
            ),
            format!(
                "use 'rota resource move-with-constraint {resource}', or give it a higher resource-stickiness; 'rota \
                 resource why {resource}' shows its scores"
            ),
        )),
    }
}

/// `--strict`: refuses a move that affects other resources.
fn check_alone(work: &Work<'_>, resource: &str) -> Result<(), UserError> {
    let others = forecast::company(&work.context, &work.config, resource);
    if others.is_empty() {
        return Ok(());
    }
    let others: Vec<&str> = others.iter().map(Text::as_str).collect();
    Err(UserError::refused(
        format!("--strict refuses the move, because it would also affect {}", others.join(", ")),
        "omit --strict to do it anyway",
    ))
}

/// Refuses to move a clone, except for its promoted role.
fn check_movable(work: &Work<'_>, id: &str) -> Result<(), UserError> {
    match work.config.resource_holding(id) {
        Some(Resource::Clone(clone)) if !work.has("--promoted") => Err(UserError::refused(
            format!("'{id}' runs on several nodes, so it cannot be moved"),
            format!("ban '{}' from a node, or use --promoted", clone.id),
        )),
        _ => Ok(()),
    }
}

/// `rota resource ban RESOURCE [NODE] [lifetime=TIME] [--promoted]`
pub(super) fn ban(work: &mut Work<'_>, given: &[&str]) -> Result<(), UserError> {
    let asked = asked(work, given)?;
    ban_here(work, &asked)?;
    remind(work, &asked);
    Ok(())
}

/// Reminds the user to clear a permanent constraint.
fn remind(work: &mut Work<'_>, asked: &Asked<'_>) {
    if asked.until.is_none() {
        let resource = asked.resource;
        work.remark(format!("the constraint stays until: rota resource clear {resource}"));
    }
}

fn ban_id(resource: &str, node: &str) -> Text {
    format!("cli-ban-{resource}-on-{node}").into()
}

/// Bans a resource from the node that was named, or else from where it runs.
fn ban_here(work: &mut Work<'_>, asked: &Asked<'_>) -> Result<Text, UserError> {
    let node = match asked.node {
        Some(node) => node.to_owned(),
        None => match &forecast::places(&work.context, asked.resource, asked.role)[..] {
            [only] => only.clone(),
            [] if asked.role == Role::Promoted => {
                return Err(UserError::refused(
                    format!("no instance of '{}' is promoted", asked.resource),
                    format!("see: rota resource status {}", asked.resource),
                ));
            }
            [] => {
                return Err(UserError::refused(
                    format!("'{}' is not running", asked.resource),
                    "name the node that the resource should leave",
                ));
            }
            several => {
                return Err(UserError::refused(
                    format!("'{}' runs on {}", asked.resource, several.join(", ")),
                    "name the node that the resource should leave",
                ));
            }
        },
    };
    let id = ban_id(asked.resource, &node);
    let prefer = Text::from(format!("cli-prefer-{}", asked.resource));
    work.config.constraints.retain(|constraint| match constraint {
        Constraint::Location(c) => c.id != prefer || c.node.as_deref() != Some(&node),
        Constraint::Colocation(_) | Constraint::Order(_) | Constraint::Ticket(_) => true,
    });
    put(work, &id, asked, &node, Score::NEG_INFINITY);
    Ok(id)
}

/// Puts a constraint, in place of one with the same id.
pub(super) fn put(work: &mut Work<'_>, id: &Text, asked: &Asked<'_>, node: &str, score: Score) {
    let mut location = Location {
        id: id.clone(),
        rsc: Some(asked.resource.into()),
        role: Some(asked.role),
        ..Location::default()
    };
    match asked.until.and_then(date::iso) {
        None => {
            location.node = Some(node.into());
            location.score = Some(score);
        }
        Some(end) => location.rules.push(until_rule(id, node, score, &end)),
    }
    let outlasts = |old: &Constraint| match old {
        Constraint::Location(old) if old.id == *id && old.node.is_some() => {
            location.node.is_none() || old.role != location.role
        }
        _ => false,
    };
    if work.config.constraints.iter().any(outlasts) {
        work.remark(format!("the new constraint replaces {id}, which had no lifetime"));
    }
    work.config.constraints.retain(|constraint| constraint.id() != id);
    work.config.constraints.push(Constraint::Location(location));
}

fn until_rule(id: &str, node: &str, score: Score, end: &str) -> Rule {
    let on_node = AttributeTest {
        id: format!("{id}-expr").into(),
        attribute: "#uname".into(),
        operation: Comparison::Eq,
        value: Some(node.into()),
        value_source: None,
        kind: Some(ValueKind::String),
    };
    Rule {
        id: Some(format!("{id}-rule").into()),
        score: Some(score),
        boolean_op: Some(BooleanOp::And),
        conditions: vec![Condition::Attribute(on_node), before(id, end)],
        ..Rule::default()
    }
}

/// A condition that holds until `end`.
pub(super) fn before(id: &str, end: &str) -> Condition {
    Condition::Date(DateTest {
        id: format!("{id}-lifetime").into(),
        operation: "lt".into(),
        start: None,
        end: Some(end.into()),
        duration: None,
        spec: None,
    })
}

/// The expiry time of temporary constraints.
pub(super) fn end_of_passing(work: &Work<'_>) -> i64 {
    let seconds = i64::try_from(PASSING.as_secs()).unwrap_or(i64::MAX);
    work.context.now.0.saturating_add(seconds)
}

/// `rota resource clear RESOURCE [NODE] [--promoted] [--expired]`
pub(super) fn clear(work: &mut Work<'_>, given: &[&str]) -> Result<(), UserError> {
    let asked = asked(work, given)?;
    let prefer = format!("cli-prefer-{}", asked.resource);
    let bans = ["cli-ban-", RESTART].map(|begin| format!("{begin}{}-on-", asked.resource));
    let nodes = node_names(work);
    let (only_expired, only_promoted) = (work.has("--expired"), work.has("--promoted"));
    let (now, zone) = (work.context.now, rota_settings::system_zone());
    let before = work.config.constraints.len();
    let original = work.config.clone();
    let index = rota_cib::index::Index::new(&original);
    work.config.constraints.retain(|constraint| {
        let Constraint::Location(c) = constraint else { return true };
        let banned = bans.iter().find_map(|ban| c.id.strip_prefix(ban.as_str()));
        let banned = banned.filter(|node| nodes.iter().any(|known| known == node));
        let is_meant = match asked.node {
            Some(node) => {
                banned == Some(node) || (c.id == prefer && node_of(c).is_none_or(|n| n == node))
            }
            None => banned.is_some() || c.id == prefer,
        };
        let role_fits = !only_promoted || c.role == Some(Role::Promoted);
        !(is_meant && role_fits && (!only_expired || is_expired(c, now, &zone, &index)))
    });
    if work.config.constraints.len() == before {
        let around = clear_instead(&original, asked.resource).unwrap_or_default();
        work.remark(format!(
            "there are no move or ban constraints for '{}'{around}",
            asked.resource
        ));
    }
    Ok(())
}

/// A hint for when there is nothing to clear: the resource's parent, or a member that was moved or banned.
fn clear_instead(config: &rota_cib::Config, id: &str) -> Option<String> {
    let top = config.resource_holding(id)?;
    if top.id() != id {
        return Some(format!("; it is a part of '{0}': rota resource clear {0}", top.id()));
    }
    let is_placed = |part: &&str| {
        let (prefer, ban) = (format!("cli-prefer-{part}"), format!("cli-ban-{part}-on-"));
        let is_it = |c: &Location| c.id == prefer || c.id.starts_with(&ban);
        config.constraints.iter().any(|c| matches!(c, Constraint::Location(c) if is_it(c)))
    };
    let part = top.ids().into_iter().filter(|part| *part != id).find(is_placed)?;
    Some(format!("; to clear its member: rota resource clear {part}"))
}

/// The node of a constraint, directly or in the rule that gives it an end.
fn node_of(location: &Location) -> Option<&str> {
    let in_rule = location.rules.iter().flat_map(|rule| &rule.conditions).find_map(|c| match c {
        Condition::Attribute(test) if test.attribute == "#uname" => test.value.as_deref(),
        _ => None,
    });
    location.node.as_deref().or(in_rule)
}

fn is_expired(
    location: &Location,
    now: rota_ids::WallTime,
    zone: &rota_cib::zone::Zone,
    index: &rota_cib::index::Index<'_>,
) -> bool {
    let context = rota_cib::evaluate::RuleContext {
        zone,
        ..rota_cib::evaluate::RuleContext::new(now, index)
    };
    let dates = location.rules.iter().flat_map(|rule| &rule.conditions).filter_map(|c| match c {
        Condition::Date(test) => {
            Some(Rule { conditions: vec![Condition::Date(test.clone())], ..Rule::default() })
        }
        _ => None,
    });
    let dates: Vec<Rule> = dates.collect();
    !dates.is_empty() && dates.iter().all(|rule| !rule.holds(&context))
}
