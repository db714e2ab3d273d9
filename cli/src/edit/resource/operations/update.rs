//! `rota resource update ID op …`

use rota_cib::constraint::Role;
use rota_cib::resource::Operation;
use rota_cib::value::parse_duration;

use super::super::super::find;
use super::super::super::sets::set_values;
use super::super::super::work::Work;
use super::{Given, check_free, element, from_given, primitive_only};
use crate::error::UserError;

/// Updates the matching operation of a resource, or adds one if none matches.
pub(in super::super) fn update(
    work: &mut Work<'_>,
    resource: &str,
    given: &Given<'_>,
) -> Result<(), UserError> {
    let asked = from_given(work, given)?;
    let option = |name: &str| given.options.iter().find(|(n, _)| *n == name).map(|(_, v)| *v);
    let mut ids = work.ids();
    let primitive = primitive_only(find::need(&mut work.config, resource)?, resource)?;
    let role_of = |op: &Operation| {
        op.attributes.iter().find(|(n, _)| n == "role").and_then(|(_, v)| Role::parse(v))
    };
    let ops = &mut primitive.operations.ops;
    let role = option("role").and_then(Role::parse);
    let same_name: Vec<usize> = (0..ops.len()).filter(|at| ops[*at].name == given.name).collect();
    let same_interval = same_name.iter().copied().find(|at| {
        option("interval").is_some_and(|i| parse_duration(i) == parse_duration(&ops[*at].interval))
            && (role.is_none() || role == role_of(&ops[*at]))
    });
    let only = match same_name[..] {
        [at] if role.is_none() || role == role_of(&ops[at]) => Some(at),
        _ => None,
    };
    // The role alone can select between the monitors of a promotable resource.
    let mut of_role =
        same_name.iter().copied().filter(|at| role.is_some() && role == role_of(&ops[*at]));
    let of_role = of_role.next().filter(|_| of_role.next().is_none());
    let Some(at) = same_interval.or(only).or(of_role) else {
        if same_name.len() > 1 && option("interval").is_none() {
            return Err(UserError::refused(
                format!("'{resource}' has several '{}' operations", given.name),
                "select one operation by its interval",
            ));
        }
        check_free(resource, ops, &asked)?;
        ops.push(element(resource, &asked, &mut ids));
        return Ok(());
    };
    if option("interval").is_some_and(|interval| !interval.is_empty()) {
        let others: Vec<Operation> = ops
            .iter()
            .enumerate()
            .filter(|(other, _)| *other != at)
            .map(|(_, op)| op.clone())
            .collect();
        check_free(resource, &others, &asked)?;
    }
    let op = &mut ops[at];
    if option("interval").is_some_and(|interval| !interval.is_empty()) {
        op.interval = asked.interval.as_str().into();
    }
    for (name, value) in &given.options {
        if matches!(*name, "interval" | "id") {
            continue;
        }
        if *name == "OCF_CHECK_LEVEL" {
            let base = format!("params-{}", op.id);
            set_values(&mut op.parameters, &base, &[(name, value)], &mut ids);
            continue;
        }
        op.attributes.retain(|(known, _)| known != name);
        let complete = asked.options.iter().find(|(known, _)| known == name);
        if let Some((_, value)) = complete.filter(|(_, value)| !value.is_empty()) {
            op.attributes.push(((*name).into(), value.as_str().into()));
        }
    }
    Ok(())
}
