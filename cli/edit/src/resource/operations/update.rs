//! `rota resource update ID op …`

use rota_cib::constraint::Role;
use rota_cib::resource::Operation;
use rota_cib::value::parse_duration;

use super::super::super::find;
use super::super::super::nvsets::set_values;
use super::super::super::session::EditSession;
use super::{
    OperationArgs, build_operation, check_interval_unused, require_primitive, resolve_operation,
};
use crate::error::UserError;

/// Updates the matching operation of a resource, or adds one if none matches.
pub(in super::super) fn update_operation(
    session: &mut EditSession<'_>,
    resource: &str,
    requested: &OperationArgs<'_>,
) -> Result<(), UserError> {
    let resolved = resolve_operation(session, requested)?;
    let option = |name: &str| requested.options.iter().find(|(n, _)| *n == name).map(|(_, v)| *v);
    let mut ids = session.id_allocator();
    let primitive = require_primitive(find::require_mut(&mut session.config, resource)?, resource)?;
    let ops = &mut primitive.operations.ops;
    let Some(at) = select_operation(resource, ops, requested)? else {
        check_interval_unused(resource, ops, &resolved)?;
        ops.push(build_operation(resource, &resolved, &mut ids)?);
        return Ok(());
    };
    if option("interval").is_some_and(|interval| !interval.is_empty()) {
        let others: Vec<Operation> = ops
            .iter()
            .enumerate()
            .filter(|(other, _)| *other != at)
            .map(|(_, op)| op.clone())
            .collect();
        check_interval_unused(resource, &others, &resolved)?;
    }
    let op = &mut ops[at];
    if option("interval").is_some_and(|interval| !interval.is_empty()) {
        op.interval = resolved.interval.as_str().into();
    }
    for (name, value) in &requested.options {
        if matches!(*name, "interval" | "id") {
            continue;
        }
        if *name == "OCF_CHECK_LEVEL" {
            let base = format!("params-{}", op.id);
            set_values(&mut op.parameters, &base, &[(name, value)], &mut ids);
            continue;
        }
        op.attributes.retain(|(known, _)| known != name);
        let complete = resolved.options.iter().find(|(known, _)| known == name);
        if let Some((_, value)) = complete.filter(|(_, value)| !value.is_empty()) {
            op.attributes.push(((*name).into(), value.as_str().into()));
        }
    }
    Ok(())
}

/// The operation to update: by its id, else by its interval, else by its role.
fn select_operation(
    resource: &str,
    ops: &[Operation],
    requested: &OperationArgs<'_>,
) -> Result<Option<usize>, UserError> {
    let option = |name: &str| {
        requested.options.iter().find(|(n, v)| *n == name && !v.is_empty()).map(|(_, v)| *v)
    };
    let role_of = |op: &Operation| {
        op.attributes.iter().find(|(n, _)| n == "role").and_then(|(_, v)| Role::parse(v))
    };
    let (role, interval) =
        (option("role").and_then(Role::parse), option("interval").and_then(parse_duration));
    let same_name = || ops.iter().enumerate().filter(|(_, op)| op.name == requested.name);
    let candidates: Vec<_> =
        same_name().filter(|(_, op)| role.is_none() || role == role_of(op)).collect();
    let by_id = same_name().find(|(_, op)| option("id") == Some(op.id.as_str()));
    let by_interval = candidates
        .iter()
        .find(|(_, op)| interval.is_some() && interval == parse_duration(&op.interval));
    match (by_id.or(by_interval.copied()), candidates.as_slice()) {
        (Some((at, _)), _) | (None, &[(at, _)]) => Ok(Some(at)),
        _ if interval.is_none() && same_name().count() > 1 => Err(UserError::refused(
            format!("'{resource}' has several '{}' operations", requested.name),
            "select one operation by its interval",
        )),
        // As in pcs, a new interval goes to the first operation of this role.
        _ => Ok(candidates.iter().find(|(_, op)| role == role_of(op)).map(|(at, _)| *at)),
    }
}
