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
    let role_of = |op: &Operation| {
        op.attributes.iter().find(|(n, _)| n == "role").and_then(|(_, v)| Role::parse(v))
    };
    let ops = &mut primitive.operations.ops;
    let role = option("role").and_then(Role::parse);
    let same_name: Vec<usize> =
        (0..ops.len()).filter(|at| ops[*at].name == requested.name).collect();
    let same_interval = same_name.iter().copied().find(|at| {
        option("interval").is_some_and(|i| parse_duration(i) == parse_duration(&ops[*at].interval))
            && (role.is_none() || role == role_of(&ops[*at]))
    });
    let only = match same_name[..] {
        [at] if role.is_none() || role == role_of(&ops[at]) => Some(at),
        _ => None,
    };
    // The role alone can select between the monitors of a promotable resource.
    let mut by_role =
        same_name.iter().copied().filter(|at| role.is_some() && role == role_of(&ops[*at]));
    let by_role = by_role.next().filter(|_| by_role.next().is_none());
    let Some(at) = same_interval.or(only).or(by_role) else {
        if same_name.len() > 1 && option("interval").is_none() {
            return Err(UserError::refused(
                format!("'{resource}' has several '{}' operations", requested.name),
                "select one operation by its interval",
            ));
        }
        check_interval_unused(resource, ops, &resolved)?;
        ops.push(build_operation(resource, &resolved, &mut ids));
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
