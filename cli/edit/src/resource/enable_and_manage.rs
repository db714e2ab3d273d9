//! `rota resource enable`, `disable`, `manage` and `unmanage`

use rota_cib::Text;
use rota_cib::constraint::Role;
use rota_cib::value::parse_bool;

use super::super::effective_meta::{self, MetaOrigin};
use super::super::find::{self, ResourceMut, expand_tags, parent_ids, primitive_ids};
use super::super::goal::{Goal, Intended};
use super::super::nvsets::{first_value, remove_value};
use super::super::session::EditSession;
use super::super::temporary::MANUAL_RUN_PREFIX;
use crate::error::UserError;

/// The meta attribute that enables or disables a resource.
const TARGET_ROLE: &str = "target-role";

/// The resources named on the command line, with tags expanded. Fails if none is named.
fn named_resources(session: &EditSession<'_>, args: &[&str]) -> Result<Vec<Text>, UserError> {
    if args.is_empty() {
        return Err(UserError::Form);
    }
    expand_tags(&session.config, args)
}

/// The ids of a resource, of its enclosing clone or bundle, and of its child if it is a clone or bundle itself.
fn with_clone_relatives(session: &EditSession<'_>, id: &str) -> Vec<Text> {
    let mut ids = vec![Text::from(id)];
    // Only the direct parent: enabling one member of a cloned group must not start the others.
    if let Some(parent) = parent_ids(&session.config, id).into_iter().next() {
        let is_group =
            session.config.resources.iter().filter_map(|r| r.group()).any(|g| g.id == parent);
        if !is_group {
            ids.push(parent);
        }
    }
    let Some(top) = session.config.top_level_resource(id).filter(|top| top.id() == id) else {
        return ids;
    };
    match (top, top.group()) {
        (rota_cib::resource::Resource::Clone(_), Some(group)) => ids.push(group.id.clone()),
        (
            rota_cib::resource::Resource::Clone(_) | rota_cib::resource::Resource::Bundle(_),
            None,
        ) => {
            ids.extend(primitive_ids(&session.config, id));
        }
        _ => {}
    }
    ids
}

/// `rota resource enable RESOURCE…`
pub(in super::super) fn enable(
    session: &mut EditSession<'_>,
    args: &[&str],
) -> Result<(), UserError> {
    session.goal = Goal::resources(named_resources(session, args)?, Intended::Running);
    for id in named_resources(session, args)? {
        for id in with_clone_relatives(session, &id) {
            remove_value(find::require_mut(&mut session.config, &id)?.meta_mut(), TARGET_ROLE);
        }
        override_inherited_stop(session, &id)?;
        // The cluster takes over an instance that `debug-start` has started.
        for primitive in primitive_ids(&session.config, &id) {
            let hold = Some(Text::from(format!("{MANUAL_RUN_PREFIX}{primitive}")));
            find::require_mut(&mut session.config, &primitive)?
                .meta_mut()
                .retain(|set| set.id != hold);
        }
        for parent in parent_ids(&session.config, &id) {
            let meta = find::require_mut(&mut session.config, &parent)?.meta_mut();
            if first_value(meta, TARGET_ROLE).is_some_and(|role| is_stopped(role)) {
                session.add_message(format!(
                    "'{id}' stays stopped, because its parent '{parent}' is disabled"
                ));
            }
        }
    }
    Ok(())
}

/// Sets `target-role=Started` where a template or default would keep the resource stopped.
fn override_inherited_stop(session: &mut EditSession<'_>, id: &str) -> Result<(), UserError> {
    let mut all = with_clone_relatives(session, id);
    // The parent comes first, since its children inherit from it.
    let top = session.config.top_level_resource(id).map(|top| top.id().clone());
    all.sort_by_key(|id| Some(id) != top.as_ref());
    let enabled = all.len();
    let children =
        primitive_ids(&session.config, id).into_iter().filter(|child| !all.contains(child));
    let children: Vec<Text> = children.collect();
    all.extend(children);
    for (at, id) in all.iter().enumerate() {
        let Some((role, origin)) = effective_meta::resolve_meta(session, id, TARGET_ROLE) else {
            continue;
        };
        // Keep a member's own setting, and one inherited from a parent.
        let must_override = match origin {
            MetaOrigin::Resource => at < enabled,
            MetaOrigin::Parent => false,
            MetaOrigin::Template | MetaOrigin::Defaults => true,
        };
        if must_override && is_stopped(&role) {
            effective_meta::force_meta(session, id, TARGET_ROLE, "Started")?;
        }
    }
    Ok(())
}

fn is_stopped(role: &str) -> bool {
    Role::parse(role) == Some(Role::Stopped)
}

/// `rota resource disable RESOURCE…`
pub(in super::super) fn disable(
    session: &mut EditSession<'_>,
    args: &[&str],
) -> Result<(), UserError> {
    session.goal = Goal::resources(named_resources(session, args)?, Intended::Stopped);
    for id in named_resources(session, args)? {
        effective_meta::force_meta(session, &id, TARGET_ROLE, "Stopped")?;
        // Override each child's own `target-role`, which would otherwise keep that child running.
        for child in primitive_ids(&session.config, &id) {
            let would_run = |session: &EditSession<'_>| {
                effective_meta::resolve_meta(session, &child, TARGET_ROLE)
                    .is_none_or(|(role, _)| !is_stopped(&role))
            };
            if would_run(session) {
                remove_value(
                    find::require_mut(&mut session.config, &child)?.meta_mut(),
                    TARGET_ROLE,
                );
            }
            if would_run(session) {
                effective_meta::force_meta(session, &child, TARGET_ROLE, "Stopped")?;
            }
        }
    }
    Ok(())
}

/// `rota resource unmanage RESOURCE… [--monitor]`
pub(super) fn unmanage(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    session.goal = Goal::resources(named_resources(session, args)?, Intended::Configured);
    session.accept_options(&["--monitor"]);
    for id in named_resources(session, args)? {
        // A bundle's containers inherit from the bundle, not from its resource.
        if matches!(find::find_mut(&mut session.config, &id), Some(ResourceMut::Bundle(_))) {
            effective_meta::force_meta(session, &id, "is-managed", "false")?;
        }
        for id in primitive_ids(&session.config, &id) {
            effective_meta::force_meta(session, &id, "is-managed", "false")?;
            if session.has_option("--monitor") {
                set_monitors_enabled(session, &id, false);
            }
        }
    }
    Ok(())
}

/// `rota resource manage RESOURCE… [--monitor]`
pub(super) fn manage(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    session.goal = Goal::resources(named_resources(session, args)?, Intended::Configured);
    session.accept_options(&["--monitor"]);
    for id in named_resources(session, args)? {
        let mut all = vec![id.clone()];
        all.extend(parent_ids(&session.config, &id));
        all.extend(with_clone_relatives(session, &id));
        let primitives = primitive_ids(&session.config, &id);
        all.extend(primitives.iter().cloned());
        for id in &all {
            let meta = find::require_mut(&mut session.config, id)?.meta_mut();
            remove_value(meta, "is-managed");
            remove_value(meta, "maintenance");
        }
        let children = primitives.iter().filter(|child| **child != id);
        // Parents come first, since their members inherit from them.
        let ancestors = parent_ids(&session.config, &id);
        for id in ancestors.iter().rev().chain([&id]).chain(children) {
            override_inherited_unmanaged(session, id)?;
        }
        for primitive in &primitives {
            if session.has_option("--monitor") {
                set_monitors_enabled(session, primitive, true);
            } else if has_disabled_monitors(session, primitive) {
                session.add_message(format!(
                    "the monitors of '{primitive}' are disabled; to enable them: rota resource \
                     manage {primitive} --monitor"
                ));
            }
        }
    }
    warn_about_maintenance(session);
    Ok(())
}

/// Overrides a template, default or reference that would keep the resource unmanaged.
fn override_inherited_unmanaged(session: &mut EditSession<'_>, id: &str) -> Result<(), UserError> {
    let default = first_value(&session.config.properties, "is-managed-default").cloned();
    let managed =
        effective_meta::resolve_meta(session, id, "is-managed").map(|(value, _)| value).or(default);
    if managed.is_some_and(|value| parse_bool(&value) != Some(true)) {
        effective_meta::force_meta(session, id, "is-managed", "true")?;
    }
    let maintenance = effective_meta::resolve_meta(session, id, "maintenance");
    if maintenance.is_some_and(|(value, _)| parse_bool(&value) == Some(true)) {
        effective_meta::force_meta(session, id, "maintenance", "false")?;
    }
    Ok(())
}

/// Warns if cluster maintenance mode keeps all resources unmanaged.
fn warn_about_maintenance(session: &mut EditSession<'_>) {
    let mode = first_value(&session.config.properties, "maintenance-mode");
    if mode.is_some_and(|mode| parse_bool(mode) == Some(true)) {
        session.add_message(
            "the whole cluster is in maintenance: nothing is managed until 'rota property set \
             maintenance-mode=false'",
        );
    }
}

fn set_monitors_enabled(session: &mut EditSession<'_>, id: &str, enabled: bool) {
    let Some(ResourceMut::Primitive(primitive)) = find::find_mut(&mut session.config, id) else {
        return;
    };
    for op in primitive.operations.ops.iter_mut().filter(|op| op.name == "monitor") {
        op.attributes.retain(|(name, _)| name != "enabled");
        if !enabled {
            op.attributes.push(("enabled".into(), "false".into()));
        }
    }
}

fn has_disabled_monitors(session: &mut EditSession<'_>, id: &str) -> bool {
    let Some(ResourceMut::Primitive(primitive)) = find::find_mut(&mut session.config, id) else {
        return false;
    };
    primitive.operations.ops.iter().filter(|op| op.name == "monitor").any(|op| {
        op.attributes.iter().any(|(name, v)| name == "enabled" && parse_bool(v) == Some(false))
    })
}
