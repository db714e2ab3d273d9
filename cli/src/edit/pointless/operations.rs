//! Operations that do not do what they seem to ("Pacemaker Explained", "Operation Properties").

use rota_cib::constraint::Role;
use rota_cib::resource::{Operation, Primitive, Resource};
use rota_cib::value::parse_duration;
use rota_cib::{Config, Text};

use crate::edit::sets::value;

fn option<'o>(op: &'o Operation, name: &str) -> Option<&'o Text> {
    let own = op.attributes.iter().find(|(known, _)| known == name);
    own.map(|(_, set)| set).or_else(|| value(&op.meta, name))
}

fn role(op: &Operation) -> Option<Role> {
    option(op, "role").and_then(|role| Role::parse(role))
}

/// The problems of one operation.
pub(super) fn odd(resource: &str, op: &Operation) -> impl Iterator<Item = String> {
    [interval(resource, op), start_delay(resource, op), on_fail(resource, op)].into_iter().flatten()
}

fn interval(resource: &str, op: &Operation) -> Option<String> {
    op.is_void().then(|| {
        format!(
            "the {} of {resource} with interval={} has no effect, nor have its timeout and other options: it is \
             never repeated; write it with interval=0s",
            op.name, op.interval
        )
    })
}

fn start_delay(resource: &str, op: &Operation) -> Option<String> {
    let delay = option(op, "start-delay")?;
    (!op.recurs() && !parse_duration(delay)?.is_zero()).then(|| {
        format!(
            "'start-delay={delay}' has no effect on the {} of {resource}: it applies only to recurring operations",
            op.name
        )
    })
}

fn on_fail(resource: &str, op: &Operation) -> Option<String> {
    let is_of_promoted = op.name == "promote"
        || op.name == "monitor" && op.recurs() && role(op) == Some(Role::Promoted);
    let word = option(op, "on-fail")?;
    let why = match word.as_str() {
        "demote" if !is_of_promoted => {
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
    Some(format!("'on-fail={word}' has no effect on the {} of {resource}: {why}", op.name))
}

/// Warnings for roles without a recurring monitor, in which a failure would go undetected.
pub(super) fn unwatched(config: &Config, top: &Resource) -> Vec<String> {
    let is_promotable = match top {
        Resource::Clone(clone) => config.is_promotable(clone),
        Resource::Primitive(_) | Resource::Group(_) => false,
        Resource::Bundle(_) => return Vec::new(),
    };
    let roles: &[Role] =
        if is_promotable { &[Role::Promoted, Role::Unpromoted] } else { &[Role::Started] };
    let all = top.primitives().iter().flat_map(|one| roles.iter().map(move |role| (one, *role)));
    all.filter(|(one, role)| is_left_out(one, *role))
        .map(|(one, role)| {
            format!(
                "no monitor of {0} runs while it is {1}, so a failure in that role would go undetected: rota resource op add \
                 {0} monitor interval=TIME role={1}",
                one.id,
                role.as_str()
            )
        })
        .collect()
}

/// Whether no monitor covers `wanted`. Having no monitor at all is deliberate, and a template may add more.
fn is_left_out(primitive: &Primitive, wanted: Role) -> bool {
    let ops = primitive.operations.ops.iter().filter(|op| op.name == "monitor" && op.recurs());
    let mut roles = ops.map(role).filter(|role| *role != Some(Role::Stopped)).peekable();
    primitive.template.is_none()
        && roles.peek().is_some()
        && !roles.any(|role| role.map_or(wanted != Role::Promoted, |role| role == wanted))
}
