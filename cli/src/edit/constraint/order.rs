//! `rota constraint order …`

use rota_cib::Text;
use rota_cib::constraint::{Constraint, Order, OrderKind, ResourceSet};

use super::super::words;
use super::super::work::Work;
use super::{add, check_resource, set, truth};
use crate::error::UserError;

/// `rota constraint order set RESOURCE… [OPTIONS] [set …] [setoptions …]`
pub(super) fn sets(work: &mut Work<'_>, given: &[&str]) -> Result<(), UserError> {
    let known = ["id", "kind", "symmetrical"];
    let (mut sets, mut options) = set::parse(work, given, set::Kind::Order, &known)?;
    let id = set::id(work, &mut options, "order_set", &mut sets)?;
    let mut new = Order { id, sets, ..Order::default() };
    take_options(&mut new, &mut options)?;
    add(work, Constraint::Order(new))
}

/// `[ACTION] RESOURCE`
fn with_action<'a>(given: &[&'a str]) -> Result<(&'a str, &'a str), UserError> {
    match given {
        [resource] => Ok(("start", resource)),
        [action @ ("start" | "stop" | "promote" | "demote"), resource] => Ok((action, resource)),
        [action, _] => Err(UserError::refused(
            format!("'{action}' is not a valid action for an order constraint"),
            "write start, stop, promote or demote",
        )),
        _ => Err(UserError::Form),
    }
}

fn take_options<'a>(order: &mut Order, options: &mut words::Pairs<'a>) -> Result<(), UserError> {
    if let Some(text) = words::take(options, "kind") {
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
    // A score is the older syntax for the kind.
    let old = words::take(options, "score").map(super::score).transpose()?;
    order.kind = order.kind.or(old.map(|score| match score > rota_cib::Score::ZERO {
        true => OrderKind::Mandatory,
        false => OrderKind::Optional,
    }));
    let mut bool_option =
        |name: &str| words::take(options, name).map(|text| truth(name, text)).transpose();
    order.symmetrical = bool_option("symmetrical")?;
    order.require_all = bool_option("require-all")?;
    words::nothing_left(options, &["kind", "symmetrical", "require-all", "id"])
}

/// `rota constraint order [ACTION] RESOURCE then [ACTION] RESOURCE …`
pub(super) fn pair(work: &mut Work<'_>, given: &[&str]) -> Result<(), UserError> {
    let given = given.strip_prefix(&["add"]).unwrap_or(given);
    let is_option = |word: &&str| word.contains('=');
    let end = given.iter().position(is_option).unwrap_or(given.len());
    let (given, options) = given.split_at(end);
    let mut halves = given.split(|word| *word == "then");
    let (Some(first), Some(then), None) = (halves.next(), halves.next(), halves.next()) else {
        return Err(UserError::Form);
    };
    let ((first_action, first), (then_action, then)) = (with_action(first)?, with_action(then)?);
    check_resource(work, first)?;
    check_resource(work, then)?;
    let mut options = words::pairs(options)?;
    let own_id = words::take(&mut options, "id");
    let mut new = Order {
        first: Some(first.into()),
        first_action: Some(first_action.into()),
        then: Some(then.into()),
        then_action: Some(then_action.into()),
        ..Order::default()
    };
    take_options(&mut new, &mut options)?;
    let kind = new.kind.map_or("mandatory", OrderKind::as_str);
    new.id = match own_id {
        Some(id) => {
            super::super::resource::check_new_id(id, &work.ids())?;
            id.into()
        }
        None => work.ids().fresh(&format!("order-{first}-{then}-{kind}")),
    };
    add(work, Constraint::Order(new))
}

/// Removes resources from all order constraints.
pub(super) fn remove(work: &mut Work<'_>, resources: &[&str]) -> Result<(), UserError> {
    if resources.is_empty() {
        return Err(UserError::Form);
    }
    let before = work.config.constraints.clone();
    for resource in resources {
        let goes_on = |constraint: &mut Constraint| {
            let Constraint::Order(order) = constraint else { return true };
            let is_meant = |id: &Option<Text>| id.as_deref() == Some(*resource);
            !is_meant(&order.first) && !is_meant(&order.then) && without(&mut order.sets, resource)
        };
        // Check against the original list, since one constraint may name two of the resources.
        let mut all = before.clone();
        all.retain_mut(goes_on);
        if all == before {
            return Err(UserError::refused(
                format!("no order constraint refers to '{resource}'"),
                "to list them: rota constraint order config --full",
            ));
        }
        work.config.constraints.retain_mut(goes_on);
    }
    Ok(())
}

/// Removes a resource from sets. Returns false if that removed the last set.
fn without(sets: &mut Vec<ResourceSet>, resource: &str) -> bool {
    let before = sets.len();
    for set in sets.iter_mut() {
        set.resources.retain(|id| id != resource);
    }
    sets.retain(|set| !set.resources.is_empty() || set.id_ref.is_some());
    before == 0 || !sets.is_empty()
}
