//! `rota constraint order …`

use rota_cib::Text;
use rota_cib::constraint::{Constraint, Order, OrderKind, ResourceSet};

use super::super::name_value;
use super::super::session::EditSession;
use super::{add_constraint, check_resource, parse_bool_arg, resource_set};
use crate::error::UserError;

/// `rota constraint order set RESOURCE… [OPTIONS] [set …] [setoptions …]`
pub(super) fn add_set_order(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    let known = ["id", "kind", "symmetrical"];
    let (mut sets, mut options) =
        resource_set::parse_sets(session, args, resource_set::ConstraintKind::Order, &known)?;
    let id = resource_set::assign_ids(session, &mut options, "order_set", &mut sets)?;
    let mut new = Order { id, sets, ..Order::default() };
    take_options(&mut new, &mut options)?;
    add_constraint(session, Constraint::Order(new))
}

/// Parses `[ACTION] RESOURCE`. The action defaults to `start`.
fn parse_action_and_resource<'a>(args: &[&'a str]) -> Result<(&'a str, &'a str), UserError> {
    match args {
        [resource] => Ok(("start", resource)),
        [action @ ("start" | "stop" | "promote" | "demote"), resource] => Ok((action, resource)),
        [action, _] => Err(UserError::refused(
            format!("'{action}' is not a valid action for an order constraint"),
            "write start, stop, promote or demote",
        )),
        _ => Err(UserError::Form),
    }
}

fn take_options<'a>(
    order: &mut Order,
    options: &mut name_value::NameValuePairs<'a>,
) -> Result<(), UserError> {
    if let Some(text) = name_value::take_option(options, "kind") {
        let kind = [OrderKind::Optional, OrderKind::Mandatory, OrderKind::Serialize]
            .into_iter()
            .find(|kind| kind.as_str().eq_ignore_ascii_case(text));
        order.kind = Some(kind.ok_or_else(|| {
            UserError::refused(
                format!("'{text}' is not a valid value for 'kind'"),
                "give Optional, Mandatory or Serialize",
            )
        })?);
    }
    // Accept `score=`, the older syntax for `kind=`: a positive score means Mandatory.
    let old = name_value::take_option(options, "score").map(super::parse_score_arg).transpose()?;
    order.kind = order.kind.or(old.map(|score| match score > rota_cib::Score::ZERO {
        true => OrderKind::Mandatory,
        false => OrderKind::Optional,
    }));
    let mut bool_option = |name: &str| {
        name_value::take_option(options, name).map(|text| parse_bool_arg(name, text)).transpose()
    };
    order.symmetrical = bool_option("symmetrical")?;
    order.require_all = bool_option("require-all")?;
    name_value::reject_unknown_options(options, &["kind", "symmetrical", "require-all", "id"])
}

/// `rota constraint order [ACTION] RESOURCE then [ACTION] RESOURCE …`
pub(super) fn add_order(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    let args = args.strip_prefix(&["add"]).unwrap_or(args);
    let is_option = |arg: &&str| arg.contains('=');
    let end = args.iter().position(is_option).unwrap_or(args.len());
    let (args, options) = args.split_at(end);
    let mut halves = args.split(|arg| *arg == "then");
    let (Some(first), Some(then), None) = (halves.next(), halves.next(), halves.next()) else {
        return Err(UserError::Form);
    };
    let ((first_action, first), (then_action, then)) =
        (parse_action_and_resource(first)?, parse_action_and_resource(then)?);
    check_resource(session, first)?;
    check_resource(session, then)?;
    let mut options = name_value::parse_pairs(options)?;
    let explicit_id = name_value::take_option(&mut options, "id");
    let mut new = Order {
        first: Some(first.into()),
        first_action: Some(first_action.into()),
        then: Some(then.into()),
        then_action: Some(then_action.into()),
        ..Order::default()
    };
    take_options(&mut new, &mut options)?;
    let kind = new.kind.map_or("mandatory", OrderKind::as_str);
    new.id = match explicit_id {
        Some(id) => {
            super::super::resource::check_new_id(id, &session.id_allocator())?;
            id.into()
        }
        None => session.id_allocator().generate(&format!("order-{first}-{then}-{kind}")),
    };
    add_constraint(session, Constraint::Order(new))
}

/// Removes resources from all order constraints.
pub(super) fn remove_from_orders(
    session: &mut EditSession<'_>,
    resources: &[&str],
) -> Result<(), UserError> {
    if resources.is_empty() {
        return Err(UserError::Form);
    }
    let before = session.config.constraints.clone();
    for resource in resources {
        let retain = |constraint: &mut Constraint| {
            let Constraint::Order(order) = constraint else { return true };
            let is_selected = |id: &Option<Text>| id.as_deref() == Some(*resource);
            !is_selected(&order.first)
                && !is_selected(&order.then)
                && remove_from_sets(&mut order.sets, resource)
        };
        // Check against the original list, since one constraint may name two of the resources.
        let mut all = before.clone();
        all.retain_mut(retain);
        if all == before {
            return Err(UserError::refused(
                format!("no order constraint refers to '{resource}'"),
                "to list them: rota constraint order config --full",
            ));
        }
        session.config.constraints.retain_mut(retain);
    }
    Ok(())
}

/// Removes a resource from sets. Returns false if that removed the last set.
pub(super) fn remove_from_sets(sets: &mut Vec<ResourceSet>, resource: &str) -> bool {
    let before = sets.len();
    for set in sets.iter_mut() {
        set.resources.retain(|id| id != resource);
    }
    sets.retain(|set| !set.resources.is_empty() || set.id_ref.is_some());
    before == 0 || !sets.is_empty()
}
