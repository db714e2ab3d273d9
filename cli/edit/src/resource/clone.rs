//! `rota resource clone`, `promotable` and `unclone`

use rota_cib::resource::{AgentClass, CloneChild, Resource};

use super::super::goal::Goal;
use super::super::session::EditSession;
use super::super::{find, references};
use super::create::wrap_in_clone;
use super::keep_disabled;
use crate::error::UserError;

/// `rota resource clone ID [CLONE-ID] [meta] [NAME=VALUE…]`, or `promotable` instead of `clone`.
pub(super) fn clone_resource(
    session: &mut EditSession<'_>,
    args: &[&str],
    promotable: bool,
) -> Result<(), UserError> {
    session.goal = args.first().map_or(Goal::Settled, Goal::configured);
    let Some((id, options)) = args.split_first() else {
        return Err(UserError::Form);
    };
    find::check_exists(&session.config, id)?;
    let Some(at) = session.config.resources.iter().position(|r| r.id() == id) else {
        return Err(has_parent_error(session, id));
    };
    let child = match &session.config.resources[at] {
        Resource::Primitive(primitive) if primitive.class == Some(AgentClass::Stonith) => {
            return Err(UserError::refused(
                format!("'{id}' is a fence device"),
                "every node can already use a fence device, so it needs no clone",
            ));
        }
        Resource::Primitive(primitive) => CloneChild::Primitive((**primitive).clone()),
        Resource::Group(group) => CloneChild::Group(group.clone()),
        Resource::Clone(_) | Resource::Bundle(_) => {
            return Err(UserError::refused(
                format!("'{id}' is a clone or a bundle already"),
                "change its options with: rota resource meta",
            ));
        }
    };
    let mut ids = session.id_allocator();
    let options: Vec<&str> = match options {
        ["meta", rest @ ..] => rest.to_vec(),
        other => other.to_vec(),
    };
    let clone = wrap_in_clone(session, child, promotable, &options, &mut ids)?;
    let clone_id = clone.id.clone();
    session.config.resources[at] = Resource::Clone(clone);
    // The child's constraints now apply to the clone.
    references::redirect_references(&mut session.config, id, &clone_id);
    Ok(())
}

/// The error for cloning a resource that has a parent.
fn has_parent_error(session: &EditSession<'_>, id: &str) -> UserError {
    match session.config.top_level_resource(id) {
        Some(Resource::Group(group)) => {
            let group = &group.id;
            let advice = format!(
                "clone the group: rota resource clone {group}; or take it out first: rota resource \
                 group remove {group} {id}"
            );
            UserError::refused(format!("'{id}' is in the group '{group}'"), advice)
        }
        _ => UserError::refused(format!("'{id}' is in a clone"), "there is nothing to do"),
    }
}

/// Runs `rota resource unclone ID`, where ID names either the clone or the cloned resource.
pub(super) fn unclone(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    session.goal = args.first().map_or(Goal::Settled, Goal::configured);
    let [id] = args else { return Err(UserError::Form) };
    find::check_exists(&session.config, id)?;
    let at = session.config.resources.iter().position(|r| r.ids().contains(id));
    let Some((at, Resource::Clone(clone))) = at.map(|at| (at, &session.config.resources[at]))
    else {
        return Err(UserError::refused(format!("'{id}' is not a clone"), "there is nothing to do"));
    };
    let (clone_id, child) = (clone.id.clone(), clone.child.clone());
    if let CloneChild::Group(group) = &child
        && group.members.iter().any(|member| member.id == *id)
        && group.members.len() > 1
    {
        return super::group::remove_members(session, &[&group.id, id]);
    }
    match &child {
        CloneChild::Primitive(primitive) => {
            keep_disabled::keep_primitive_disabled(session, &primitive.id)
        }
        CloneChild::Group(group) => keep_disabled::keep_group_disabled(session, &group.id),
    }
    // Re-read the child, which may just have received `target-role=Stopped`.
    let child = match &session.config.resources[at] {
        Resource::Clone(clone) => clone.child.clone(),
        Resource::Primitive(_) | Resource::Group(_) | Resource::Bundle(_) => child,
    };
    if session.context.local_node.is_some() {
        session.add_message(
            "when the clone is removed, all running instances stop and one starts again, not \
             necessarily on the promoted node",
        );
    }
    for message in references::remove_role_constraints(&mut session.config, &clone_id) {
        session.add_message(message);
    }
    let (child_id, resource) = match child {
        CloneChild::Primitive(p) => (p.id.clone(), Resource::from(p)),
        CloneChild::Group(g) => (g.id.clone(), Resource::Group(g)),
    };
    session.config.resources[at] = resource;
    references::redirect_references(&mut session.config, &clone_id, &child_id);
    Ok(())
}
