//! `rota constraint colocation …`

use rota_cib::Score;
use rota_cib::constraint::{Colocation, Constraint, Role};

use super::super::name_value;
use super::super::session::EditSession;
use super::{
    add_constraint, check_resource, delete_where, parse_bool_arg, parse_role_arg, parse_score_arg,
    resource_set,
};
use crate::error::UserError;

/// `rota constraint colocation set RESOURCE… [OPTIONS] [set …] [setoptions …]`
pub(super) fn add_set_colocation(
    session: &mut EditSession<'_>,
    args: &[&str],
) -> Result<(), UserError> {
    let known = ["id", "score"];
    let (mut sets, mut options) =
        resource_set::parse_sets(session, args, resource_set::ConstraintKind::Colocation, &known)?;
    let id = resource_set::assign_ids(session, &mut options, "colocation_set", &mut sets)?;
    let score = name_value::take_option(&mut options, "score").map(parse_score_arg).transpose()?;
    let score = Some(score.unwrap_or(Score::INFINITY));
    let new = Colocation { id, sets, score, ..Colocation::default() };
    add_constraint(session, Constraint::Colocation(new))
}

/// `rota constraint colocation remove RESOURCE RESOURCE`
pub(super) fn remove_colocation(
    session: &mut EditSession<'_>,
    args: &[&str],
) -> Result<(), UserError> {
    let [one, other] = args else { return Err(UserError::Form) };
    let is_pair = |c: &Colocation, a: &str, b: &str| {
        c.rsc.as_deref() == Some(a) && c.with_rsc.as_deref() == Some(b)
    };
    delete_where(session, "such colocation", |constraint| match constraint {
        Constraint::Colocation(c) => is_pair(c, one, other) || is_pair(c, other, one),
        Constraint::Location(_) | Constraint::Order(_) | Constraint::Ticket(_) => false,
    })
}

/// Parses `[ROLE] RESOURCE`, one side of a colocation constraint.
fn parse_role_and_resource<'a>(args: &[&'a str]) -> Result<(Option<Role>, &'a str), UserError> {
    match args {
        [resource] => Ok((None, resource)),
        [word, resource] => Ok((Some(parse_role_arg(word)?), resource)),
        _ => Err(UserError::Form),
    }
}

/// `rota constraint colocation add [ROLE] RESOURCE with [ROLE] RESOURCE …`
pub(super) fn add_colocation(
    session: &mut EditSession<'_>,
    args: &[&str],
) -> Result<(), UserError> {
    let Some(at) = args.iter().position(|word| *word == "with") else {
        return Err(UserError::Form);
    };
    let (first_role, first) = parse_role_and_resource(&args[..at])?;
    let rest = &args[at + 1..];
    let is_role = rest.first().is_some_and(|word| Role::parse(word).is_some()) && rest.len() > 1;
    let (second, options) = rest.split_at(rest.len().min(if is_role { 2 } else { 1 }));
    let (second_role, second) = parse_role_and_resource(second)?;
    check_resource(session, first)?;
    check_resource(session, second)?;
    // Accept a score without `score=`, an older pcs syntax that is still common.
    let (bare, options): (Vec<&str>, Vec<&str>) = options.iter().partition(|w| !w.contains('='));
    let mut options = name_value::parse_pairs(&options)?;
    let text = match (name_value::take_option(&mut options, "score"), &bare[..]) {
        (None, []) => "INFINITY",
        (Some(score), []) => score,
        (None, [score]) => *score,
        _ => return Err(UserError::Form),
    };
    let score = parse_score_arg(text)?;
    let id = match name_value::take_option(&mut options, "id") {
        Some(id) => {
            super::super::resource::check_new_id(id, &session.id_allocator())?;
            id.into()
        }
        None => session.id_allocator().generate(&format!("colocation-{first}-{second}-{score}")),
    };
    let influence = name_value::take_option(&mut options, "influence");
    let influence = influence.map(|text| parse_bool_arg("influence", text)).transpose()?;
    let node_attribute =
        name_value::take_option(&mut options, "node-attribute").map(rota_cib::Text::from);
    let mut named =
        |name: &str| name_value::take_option(&mut options, name).map(parse_role_arg).transpose();
    let (first_named, second_named) = (named("rsc-role")?, named("with-rsc-role")?);
    let known = ["score", "id", "influence", "node-attribute", "rsc-role", "with-rsc-role"];
    name_value::reject_unknown_options(&options, &known)?;
    // If one side has a role, the other defaults to Started.
    let any_role = first_role.is_some() || second_role.is_some();
    let or_started = |role: Option<Role>| role.or(any_role.then_some(Role::Started));
    let new = Colocation {
        id,
        rsc: Some(first.into()),
        rsc_role: first_named.or_else(|| or_started(first_role)),
        with_rsc: Some(second.into()),
        with_rsc_role: second_named.or_else(|| or_started(second_role)),
        score: Some(score),
        influence,
        node_attribute,
        ..Colocation::default()
    };
    add_constraint(session, Constraint::Colocation(new))
}
