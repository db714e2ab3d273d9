//! `rota resource move`, `ban` and `clear`: ad hoc location constraints with predictable ids.

use rota_cib::constraint::{Constraint, Location, Role};
use rota_cib::resource::Resource;
use rota_cib::rule::{AttributeTest, BooleanOp, Comparison, Condition, DateTest, Rule, ValueKind};
use rota_cib::value::parse_duration;
use rota_cib::{Score, Text, date};

use super::super::goal::{Goal, Placement};
use super::super::name_value::parse_pairs;
use super::super::node::{check_node, node_names};
use super::super::preview::{self, MovePrediction};
use super::super::promotion_scores::PromotedRoleMove;
use super::super::session::EditSession;
use super::super::temporary::TEMPORARY_CONSTRAINT_LIFETIME;
use super::super::{RESTART_BAN_PREFIX, find, name_value};
use crate::error::UserError;

/// The lifetime of a move's constraint.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ConstraintLifetime {
    /// The constraint is removed once the resource has moved.
    UntilSettled,
    /// The constraint stays until `rota resource clear` removes it.
    UntilCleared,
}

/// The arguments of a move or ban.
pub(super) struct PlacementRequest<'a> {
    /// The resource that was named.
    pub(super) resource: &'a str,
    /// The node, if one was named.
    pub(super) node: Option<&'a str>,
    /// When the constraint expires, in seconds since the Unix epoch.
    pub(super) expires_at: Option<i64>,
    role: Role,
}

impl PlacementRequest<'_> {
    /// The goal, where `at` says what a named node means.
    fn goal(&self, at: fn(Text) -> Placement) -> Goal {
        let placement = self.node.map_or(Placement::Elsewhere, |node| at(node.into()));
        Goal::Placed { resource: self.resource.into(), role: self.role, placement }
    }
}

/// Parses and validates the arguments.
pub(super) fn parse_placement<'a>(
    session: &EditSession<'_>,
    args: &[&'a str],
) -> Result<PlacementRequest<'a>, UserError> {
    let Some((resource, rest)) = args.split_first() else { return Err(UserError::Form) };
    let (node, options) = match rest.split_first() {
        Some((node, options)) if !node.contains('=') => (Some(*node), options),
        _ => (None, rest),
    };
    find::check_exists(&session.config, resource)?;
    if let Some(node) = node {
        check_node(session, node)?;
    }
    let mut options = parse_pairs(options)?;
    let expires_at = match name_value::take_option(&mut options, "lifetime") {
        None => None,
        Some(text) => {
            let lifetime = parse_duration(text).ok_or_else(|| {
                UserError::refused(format!("'{text}' is not a valid time"), "write 2h or PT2H")
            })?;
            let seconds = i64::try_from(lifetime.as_secs()).unwrap_or(i64::MAX);
            Some(session.context.now.0.saturating_add(seconds))
        }
    };
    name_value::reject_unknown_options(&options, &["lifetime"])?;
    let role = if session.has_option("--promoted") { Role::Promoted } else { Role::Started };
    let is_plain = |top: &Resource| matches!(top, Resource::Primitive(_) | Resource::Group(_));
    if role == Role::Promoted && session.config.top_level_resource(resource).is_some_and(is_plain) {
        return Err(UserError::refused(
            format!("'{resource}' is not promotable"),
            "omit --promoted",
        ));
    }
    Ok(PlacementRequest { resource, node, expires_at, role })
}

/// `rota resource move RESOURCE [NODE] [lifetime=TIME] [--promoted]`
pub(super) fn move_resource(
    session: &mut EditSession<'_>,
    args: &[&str],
    constraint_lifetime: ConstraintLifetime,
) -> Result<(), UserError> {
    let mut request = parse_placement(session, args)?;
    check_movable(session, request.resource)?;
    session.goal = request.goal(Placement::On);
    if constraint_lifetime == ConstraintLifetime::UntilSettled {
        request.expires_at = request.expires_at.or_else(|| Some(temporary_expiry(session)));
    }
    let id = match request.node {
        Some(node) => {
            // Remove any ban on the target node, which would override the new preference.
            let ban = ban_id(request.resource, node);
            if session.config.constraints.iter().any(|constraint| constraint.id() == &ban) {
                session.config.constraints.retain(|constraint| constraint.id() != &ban);
                session.add_message(format!(
                    "the move lifts the ban of '{}' from {node}",
                    request.resource
                ));
            }
            let id = Text::from(format!("cli-prefer-{}", request.resource));
            put_location(session, &id, &request, node, Score::INFINITY);
            id
        }
        None => ban_from_node(session, &request)?,
    };
    match constraint_lifetime {
        ConstraintLifetime::UntilSettled => {
            check_move(session, &request, &id)?;
            if request.role == Role::Promoted {
                session.outcome.moved_role =
                    Some(PromotedRoleMove::capture(session.context.cib, request.resource));
            }
            session.outcome.remove_when_settled.push(id.to_string());
        }
        ConstraintLifetime::UntilCleared => remind_to_clear(session, &request),
    }
    Ok(())
}

/// Refuses a move that would fail or be reversed, since it would cause a needless outage.
fn check_move(
    session: &EditSession<'_>,
    request: &PlacementRequest<'_>,
    id: &Text,
) -> Result<(), UserError> {
    let (resource, is_strict) = (request.resource, session.has_option("--strict"));
    let current_nodes = preview::running_nodes(&session.context, resource, request.role);
    if current_nodes.is_empty() || session.is_forced() {
        return Ok(());
    }
    if let Some(node) = request.node.filter(|node| current_nodes == [*node]) {
        let role = if request.role == Role::Promoted { " --promoted" } else { "" };
        let keep =
            format!("to keep it there: rota resource move-with-constraint {resource} {node}{role}");
        return Err(UserError::refused(format!("'{resource}' is on {node} already"), keep));
    }
    let mut final_config = session.config.clone();
    final_config.constraints.retain(|constraint| constraint.id() != id);
    match preview::predict_move(
        &session.context,
        [&session.config, &final_config],
        resource,
        request.role,
    ) {
        MovePrediction::MovesAndStays if is_strict => check_no_side_effects(session, resource),
        MovePrediction::MovesAndStays => Ok(()),
        MovePrediction::DoesNotMove(reason) => Err(UserError::refused(
            format!("'{resource}' would stay on {}", current_nodes.join(", ")),
            reason
                .or_else(|| {
                    preview::exclusion_reason(
                        &session.context,
                        &session.config,
                        resource,
                        request.node?,
                    )
                })
                .unwrap_or_else(|| format!("see: rota resource why {resource}")),
        )),
        MovePrediction::NoPromotionCandidate => Err(UserError::refused(
            format!("no other instance of '{resource}' can be promoted"),
            format!("name the node: rota resource move {resource} NODE --promoted"),
        )),
        MovePrediction::MovesBack if request.role == Role::Promoted => {
            let from = current_nodes.join(" ");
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
        MovePrediction::MovesBack => Err(UserError::refused(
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
fn check_no_side_effects(session: &EditSession<'_>, resource: &str) -> Result<(), UserError> {
    let others = preview::side_effect_resources(&session.context, &session.config, resource);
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
fn check_movable(session: &EditSession<'_>, id: &str) -> Result<(), UserError> {
    match session.config.top_level_resource(id) {
        Some(Resource::Clone(clone)) if !session.has_option("--promoted") => {
            Err(UserError::refused(
                format!("'{id}' runs on several nodes, so it cannot be moved"),
                format!("ban '{}' from a node, or use --promoted", clone.id),
            ))
        }
        _ => Ok(()),
    }
}

/// `rota resource ban RESOURCE [NODE] [lifetime=TIME] [--promoted]`
pub(super) fn ban(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    let request = parse_placement(session, args)?;
    session.goal = request.goal(Placement::NotOn);
    ban_from_node(session, &request)?;
    remind_to_clear(session, &request);
    Ok(())
}

/// Reminds the user to clear a permanent constraint.
fn remind_to_clear(session: &mut EditSession<'_>, request: &PlacementRequest<'_>) {
    if request.expires_at.is_none() {
        let resource = request.resource;
        session.add_message(format!("the constraint stays until: rota resource clear {resource}"));
    }
}

fn ban_id(resource: &str, node: &str) -> Text {
    format!("cli-ban-{resource}-on-{node}").into()
}

/// Bans a resource from the node that was named, or else from where it runs.
fn ban_from_node(
    session: &mut EditSession<'_>,
    request: &PlacementRequest<'_>,
) -> Result<Text, UserError> {
    let node = match request.node {
        Some(node) => node.to_owned(),
        None => match &preview::running_nodes(&session.context, request.resource, request.role)[..]
        {
            [only] => only.clone(),
            [] if request.role == Role::Promoted => {
                return Err(UserError::refused(
                    format!("no instance of '{}' is promoted", request.resource),
                    format!("see: rota resource status {}", request.resource),
                ));
            }
            [] => {
                return Err(UserError::refused(
                    format!("'{}' is not running", request.resource),
                    "name the node that the resource should leave",
                ));
            }
            several => {
                return Err(UserError::refused(
                    format!("'{}' runs on {}", request.resource, several.join(", ")),
                    "name the node that the resource should leave",
                ));
            }
        },
    };
    let id = ban_id(request.resource, &node);
    let prefer = Text::from(format!("cli-prefer-{}", request.resource));
    session.config.constraints.retain(|constraint| match constraint {
        Constraint::Location(c) => c.id != prefer || c.node.as_deref() != Some(&node),
        Constraint::Colocation(_) | Constraint::Order(_) | Constraint::Ticket(_) => true,
    });
    put_location(session, &id, request, &node, Score::NEG_INFINITY);
    Ok(id)
}

/// Adds a location constraint, replacing any constraint with the same id.
pub(super) fn put_location(
    session: &mut EditSession<'_>,
    id: &Text,
    request: &PlacementRequest<'_>,
    node: &str,
    score: Score,
) {
    let mut location = Location {
        id: id.clone(),
        rsc: Some(request.resource.into()),
        role: Some(request.role),
        ..Location::default()
    };
    match request.expires_at.and_then(date::format_iso8601) {
        None => {
            location.node = Some(node.into());
            location.score = Some(score);
        }
        Some(end) => location.rules.push(expiring_rule(id, node, score, &end)),
    }
    let outlasts = |old: &Constraint| match old {
        Constraint::Location(old) if old.id == *id && old.node.is_some() => {
            location.node.is_none() || old.role != location.role
        }
        _ => false,
    };
    if session.config.constraints.iter().any(outlasts) {
        session.add_message(format!("the new constraint replaces {id}, which had no lifetime"));
    }
    session.config.constraints.retain(|constraint| constraint.id() != id);
    session.config.constraints.push(Constraint::Location(location));
}

fn expiring_rule(id: &str, node: &str, score: Score, end: &str) -> Rule {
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
        conditions: vec![Condition::Attribute(on_node), expiry_condition(id, end)],
        ..Rule::default()
    }
}

/// A condition that holds until `end`.
pub(super) fn expiry_condition(id: &str, end: &str) -> Condition {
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
pub(super) fn temporary_expiry(session: &EditSession<'_>) -> i64 {
    let seconds = i64::try_from(TEMPORARY_CONSTRAINT_LIFETIME.as_secs()).unwrap_or(i64::MAX);
    session.context.now.0.saturating_add(seconds)
}

/// `rota resource clear RESOURCE [NODE] [--promoted] [--expired]`
pub(super) fn clear_constraints(
    session: &mut EditSession<'_>,
    args: &[&str],
) -> Result<(), UserError> {
    session.goal = args.first().map_or(Goal::Settled, Goal::configured);
    let request = parse_placement(session, args)?;
    let prefer = format!("cli-prefer-{}", request.resource);
    let bans =
        ["cli-ban-", RESTART_BAN_PREFIX].map(|prefix| format!("{prefix}{}-on-", request.resource));
    let nodes = node_names(session);
    let (only_expired, only_promoted) =
        (session.has_option("--expired"), session.has_option("--promoted"));
    let (now, zone) = (session.context.now, session.context.zone);
    let before = session.config.constraints.len();
    let original = session.config.clone();
    let index = rota_cib::index::Index::new(&original);
    session.config.constraints.retain(|constraint| {
        let Constraint::Location(c) = constraint else { return true };
        let banned = bans.iter().find_map(|ban| c.id.strip_prefix(ban.as_str()));
        let banned = banned.filter(|node| nodes.iter().any(|known| known == node));
        let is_selected = match request.node {
            Some(node) => {
                banned == Some(node)
                    || (c.id == prefer && constraint_node(c).is_none_or(|n| n == node))
            }
            None => banned.is_some() || c.id == prefer,
        };
        let role_fits = !only_promoted || c.role == Some(Role::Promoted);
        !(is_selected && role_fits && (!only_expired || is_expired(c, now, zone, &index)))
    });
    if session.config.constraints.len() == before {
        let hint = clear_hint(&original, request.resource).unwrap_or_default();
        session.add_message(format!(
            "there are no move or ban constraints for '{}'{hint}",
            request.resource
        ));
    }
    Ok(())
}

/// When there is nothing to clear, suggests clearing the resource's parent, or a member that was moved or banned.
fn clear_hint(config: &rota_cib::Config, id: &str) -> Option<String> {
    let top = config.top_level_resource(id)?;
    if top.id() != id {
        return Some(format!("; it is a part of '{0}': rota resource clear {0}", top.id()));
    }
    let is_placed = |part: &&str| {
        let (prefer, ban) = (format!("cli-prefer-{part}"), format!("cli-ban-{part}-on-"));
        let is_match = |c: &Location| c.id == prefer || c.id.starts_with(&ban);
        config.constraints.iter().any(|c| matches!(c, Constraint::Location(c) if is_match(c)))
    };
    let part = top.ids().into_iter().filter(|part| *part != id).find(is_placed)?;
    Some(format!("; to clear its member: rota resource clear {part}"))
}

/// The node that a location constraint names, either directly or in its expiring rule.
fn constraint_node(location: &Location) -> Option<&str> {
    let in_rule = location.rules.iter().flat_map(|rule| &rule.conditions).find_map(|c| match c {
        Condition::Attribute(test) if test.attribute == "#uname" => test.value.as_deref(),
        _ => None,
    });
    location.node.as_deref().or(in_rule)
}

fn is_expired(
    location: &Location,
    now: rota_types::WallTime,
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
