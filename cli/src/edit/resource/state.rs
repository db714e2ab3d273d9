//! `rota resource enable`, `disable`, `manage` and `unmanage`

use rota_cib::Text;
use rota_cib::constraint::Role;
use rota_cib::value::parse_bool;

use super::super::counting::{self, Place};
use super::super::find::{self, Found, expand_tags, parents, primitives_of};
use super::super::sets::{remove_value, value};
use super::super::work::Work;
use crate::error::UserError;

/// The meta attribute that enables or disables a resource.
const ROLE: &str = "target-role";

/// The resources that were named; at least one.
fn named(work: &Work<'_>, words: &[&str]) -> Result<Vec<Text>, UserError> {
    if words.is_empty() {
        return Err(UserError::Form);
    }
    expand_tags(&work.config, words)
}

/// A resource, its enclosing clone or bundle, and, if it is one itself, its child.
fn chain(work: &Work<'_>, id: &str) -> Vec<Text> {
    let mut ids = vec![Text::from(id)];
    for parent in parents(&work.config, id) {
        let is_group =
            work.config.resources.iter().filter_map(|r| r.group()).any(|g| g.id == parent);
        if !is_group {
            ids.push(parent);
        }
    }
    let Some(top) = work.config.resource_holding(id).filter(|top| top.id() == id) else {
        return ids;
    };
    match (top, top.group()) {
        (rota_cib::resource::Resource::Clone(_), Some(group)) => ids.push(group.id.clone()),
        (
            rota_cib::resource::Resource::Clone(_) | rota_cib::resource::Resource::Bundle(_),
            None,
        ) => {
            ids.extend(primitives_of(&work.config, id));
        }
        _ => {}
    }
    ids
}

/// `rota resource enable RESOURCE…`
pub(in super::super) fn enable(work: &mut Work<'_>, words: &[&str]) -> Result<(), UserError> {
    for id in named(work, words)? {
        for id in chain(work, &id) {
            remove_value(find::need(&mut work.config, &id)?.meta(), ROLE);
        }
        start_in_spite_of_others(work, &id)?;
        for parent in parents(&work.config, &id) {
            let meta = find::need(&mut work.config, &parent)?.meta();
            if value(meta, ROLE).is_some_and(|role| is_stopped(role)) {
                work.remark(format!(
                    "'{id}' stays stopped, because its parent '{parent}' is disabled"
                ));
            }
        }
    }
    Ok(())
}

/// Sets `target-role=Started` where a template or default would keep the resource stopped.
fn start_in_spite_of_others(work: &mut Work<'_>, id: &str) -> Result<(), UserError> {
    let mut all = chain(work, id);
    // The parent comes first, since its children inherit from it.
    let top = work.config.resource_holding(id).map(|top| top.id().clone());
    all.sort_by_key(|id| Some(id) != top.as_ref());
    let enabled = all.len();
    let inside = primitives_of(&work.config, id).into_iter().filter(|one| !all.contains(one));
    let inside: Vec<Text> = inside.collect();
    all.extend(inside);
    for (at, id) in all.iter().enumerate() {
        let Some((role, place)) = counting::meta(work, id, ROLE) else { continue };
        // Keep a member's own setting, and one inherited from a parent.
        let is_meant = match place {
            Place::Own => at < enabled,
            Place::Around => false,
            Place::Template | Place::Defaults => true,
        };
        if is_meant && is_stopped(&role) {
            counting::insist(work, id, ROLE, "Started")?;
        }
    }
    Ok(())
}

fn is_stopped(role: &str) -> bool {
    Role::parse(role) == Some(Role::Stopped)
}

/// `rota resource disable RESOURCE…`
pub(in super::super) fn disable(work: &mut Work<'_>, words: &[&str]) -> Result<(), UserError> {
    for id in named(work, words)? {
        counting::insist(work, &id, ROLE, "Stopped")?;
        // A child's own target role would keep it running.
        for one in primitives_of(&work.config, &id) {
            let runs_on = |work: &Work<'_>| {
                counting::meta(work, &one, ROLE).is_none_or(|(role, _)| !is_stopped(&role))
            };
            if runs_on(work) {
                remove_value(find::need(&mut work.config, &one)?.meta(), ROLE);
            }
            if runs_on(work) {
                counting::insist(work, &one, ROLE, "Stopped")?;
            }
        }
    }
    Ok(())
}

/// `rota resource unmanage RESOURCE… [--monitor]`
pub(super) fn unmanage(work: &mut Work<'_>, words: &[&str]) -> Result<(), UserError> {
    for id in named(work, words)? {
        for id in primitives_of(&work.config, &id) {
            counting::insist(work, &id, "is-managed", "false")?;
            if work.has("--monitor") {
                set_monitors(work, &id, false);
            }
        }
    }
    Ok(())
}

/// `rota resource manage RESOURCE… [--monitor]`
pub(super) fn manage(work: &mut Work<'_>, words: &[&str]) -> Result<(), UserError> {
    for id in named(work, words)? {
        let mut all = vec![id.clone()];
        all.extend(parents(&work.config, &id));
        all.extend(chain(work, &id));
        let primitives = primitives_of(&work.config, &id);
        all.extend(primitives.iter().cloned());
        for id in &all {
            let meta = find::need(&mut work.config, id)?.meta();
            remove_value(meta, "is-managed");
            remove_value(meta, "maintenance");
        }
        let inside = primitives.iter().filter(|one| **one != id);
        // Parents come first, since their members inherit from them.
        let around = parents(&work.config, &id);
        for id in around.iter().rev().chain([&id]).chain(inside) {
            manage_in_spite_of_others(work, id)?;
        }
        for primitive in &primitives {
            if work.has("--monitor") {
                set_monitors(work, primitive, true);
            } else if has_disabled_monitors(work, primitive) {
                work.remark(format!(
                    "the monitors of '{primitive}' are disabled; to enable them: rota resource \
                     manage {primitive} --monitor"
                ));
            }
        }
    }
    remark_maintenance(work);
    Ok(())
}

/// Overrides a template, default or reference that would keep the resource unmanaged.
fn manage_in_spite_of_others(work: &mut Work<'_>, id: &str) -> Result<(), UserError> {
    let default = value(&work.config.properties, "is-managed-default").cloned();
    let managed = counting::meta(work, id, "is-managed").map(|(value, _)| value).or(default);
    if managed.is_some_and(|value| parse_bool(&value) != Some(true)) {
        counting::insist(work, id, "is-managed", "true")?;
    }
    let maintenance = counting::meta(work, id, "maintenance");
    if maintenance.is_some_and(|(value, _)| parse_bool(&value) == Some(true)) {
        counting::insist(work, id, "maintenance", "false")?;
    }
    Ok(())
}

/// Warns if cluster maintenance mode keeps all resources unmanaged.
fn remark_maintenance(work: &mut Work<'_>) {
    let mode = value(&work.config.properties, "maintenance-mode");
    if mode.is_some_and(|mode| parse_bool(mode) == Some(true)) {
        work.remark(
            "the whole cluster is in maintenance: nothing is managed until 'rota property set \
             maintenance-mode=false'",
        );
    }
}

fn set_monitors(work: &mut Work<'_>, id: &str, enabled: bool) {
    let Some(Found::Primitive(primitive)) = find::find_mut(&mut work.config, id) else { return };
    for op in primitive.operations.ops.iter_mut().filter(|op| op.name == "monitor") {
        op.attributes.retain(|(name, _)| name != "enabled");
        if !enabled {
            op.attributes.push(("enabled".into(), "false".into()));
        }
    }
}

fn has_disabled_monitors(work: &mut Work<'_>, id: &str) -> bool {
    let Some(Found::Primitive(primitive)) = find::find_mut(&mut work.config, id) else {
        return false;
    };
    primitive.operations.ops.iter().filter(|op| op.name == "monitor").any(|op| {
        op.attributes.iter().any(|(name, v)| name == "enabled" && parse_bool(v) == Some(false))
    })
}
