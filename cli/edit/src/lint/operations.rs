//! Warns about operation settings that are ineffective or misleading ("Pacemaker Explained", "Operation Properties").

use rota_cib::constraint::Role;
use rota_cib::resource::{Operation, Primitive, Resource};
use rota_cib::value::parse_duration;
use rota_cib::{Config, Text};

use crate::nvsets::first_value;

fn operation_option<'o>(op: &'o Operation, name: &str) -> Option<&'o Text> {
    let own = op.attributes.iter().find(|(known, _)| known == name);
    own.map(|(_, set)| set).or_else(|| first_value(&op.meta, name))
}

fn operation_role(op: &Operation) -> Option<Role> {
    operation_option(op, "role").and_then(|role| Role::parse(role))
}

/// The problems of one operation.
pub(super) fn lint_operation(resource: &str, op: &Operation) -> impl Iterator<Item = String> {
    [
        lint_interval(resource, op),
        lint_start_delay(resource, op),
        lint_on_fail(resource, op),
        lint_requires(resource, op),
    ]
    .into_iter()
    .flatten()
}

fn lint_interval(resource: &str, op: &Operation) -> Option<String> {
    op.is_recurring_state_change().then(|| {
        format!(
            "the {} of {resource} with interval={} has no effect, nor have its timeout and other options: it is \
             never repeated; write it with interval=0s",
            op.name, op.interval
        )
    })
}

fn lint_start_delay(resource: &str, op: &Operation) -> Option<String> {
    let delay = operation_option(op, "start-delay")?;
    (!op.recurs() && !parse_duration(delay)?.is_zero()).then(|| {
        format!(
            "'start-delay={delay}' has no effect on the {} of {resource}: it applies only to recurring operations",
            op.name
        )
    })
}

fn lint_requires(resource: &str, op: &Operation) -> Option<String> {
    let value =
        operation_option(op, "requires").filter(|_| op.name != "start" && op.name != "promote")?;
    Some(format!(
        "'requires' has no effect on the {} of {resource}: rota resource meta {resource} requires={value}",
        op.name
    ))
}

fn lint_on_fail(resource: &str, op: &Operation) -> Option<String> {
    let applies_to_promoted = op.name == "promote"
        || op.name == "monitor" && op.recurs() && operation_role(op) == Some(Role::Promoted);
    let on_fail = operation_option(op, "on-fail")?;
    let reason = match on_fail.as_str() {
        "demote" if !applies_to_promoted => {
            "that setting applies only to promote, and to a monitor with role=Promoted"
        }
        "stop" | "standby" if op.name == "stop" => {
            "a failed stop leads to fencing, or blocks the resource"
        }
        "restart" if op.name == "stop" => {
            return Some(format!(
                "with 'on-fail=restart' a failed stop of {resource} is retried endlessly; use 'fence' or 'block'"
            ));
        }
        _ => return None,
    };
    Some(format!("'on-fail={on_fail}' has no effect on the {} of {resource}: {reason}", op.name))
}

/// Warnings for roles without a recurring monitor, in which a failure would go undetected.
pub(super) fn lint_unmonitored_roles(config: &Config, top: &Resource) -> Vec<String> {
    let is_promotable = match top {
        Resource::Clone(clone) => config.is_promotable(clone),
        Resource::Primitive(_) | Resource::Group(_) => false,
        Resource::Bundle(_) => return Vec::new(),
    };
    let roles: &[Role] =
        if is_promotable { &[Role::Promoted, Role::Unpromoted] } else { &[Role::Started] };
    let all = top
        .primitives()
        .iter()
        .flat_map(|primitive| roles.iter().map(move |role| (primitive, *role)));
    all.filter(|(primitive, role)| is_role_unmonitored(primitive, *role))
        .map(|(primitive, role)| {
            format!(
                "no monitor of {0} runs while it is {1}, so a failure in that role would go undetected: rota resource op add \
                 {0} monitor interval=TIME role={1}",
                primitive.id,
                role.as_str()
            )
        })
        .collect()
}

/// Whether the primitive has monitors but none for `target_role`. Primitives with no monitor at all (assumed
/// deliberate) or with a template (which may add monitors) are exempt.
fn is_role_unmonitored(primitive: &Primitive, target_role: Role) -> bool {
    let ops = primitive.operations.ops.iter().filter(|op| op.name == "monitor" && op.recurs());
    let mut roles = ops.map(operation_role).filter(|role| *role != Some(Role::Stopped)).peekable();
    primitive.template.is_none()
        && roles.peek().is_some()
        && !roles.any(|role| role.map_or(target_role != Role::Promoted, |role| role == target_role))
}
