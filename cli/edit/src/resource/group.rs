//! `rota resource group …`

use rota_cib::resource::{Clone_, CloneChild, Group, Primitive, Resource};
use rota_cib::{Config, Text};

use super::super::goal::Goal;
use super::super::session::EditSession;
use super::super::{find, references};
use super::create::check_new_id;
use super::keep_disabled;
use crate::error::UserError;

/// All groups, cloned ones too.
fn groups(config: &Config) -> impl Iterator<Item = &Group> {
    config.resources.iter().filter_map(Resource::group)
}

/// Whether there is a group of this id.
pub(super) fn group_exists(config: &Config, id: &str) -> bool {
    groups(config).any(|group| group.id == id)
}

pub(super) fn group_mut<'c>(config: &'c mut Config, id: &str) -> Option<&'c mut Group> {
    match find::find_mut(config, id) {
        Some(find::ResourceMut::Group(group)) => Some(group),
        _ => None,
    }
}

fn unknown_group_error(config: &Config, id: &str) -> UserError {
    UserError::not_found("group", id, groups(config).map(|group| group.id.as_str()))
}

/// Puts members into a group: at its end, or `before`/`after` another one.
pub(super) fn insert_members(
    config: &mut Config,
    id: &str,
    members: Vec<Primitive>,
    position: &[&str],
) -> Result<(), UserError> {
    let missing = unknown_group_error(config, id);
    let Some(group) = group_mut(config, id) else { return Err(missing) };
    let at = |other: &str| {
        group.members.iter().position(|member| member.id == other).ok_or_else(|| {
            let members = group.members.iter().map(|member| member.id.as_str());
            UserError::not_found("member of the group", other, members)
        })
    };
    let at = match position {
        [] => group.members.len(),
        ["before", other] => at(other)?,
        ["after", other] => at(other)? + 1,
        _ => return Err(UserError::Form),
    };
    group.members.splice(at..at, members);
    Ok(())
}

/// The primitive `id`, provided that it is top-level or in a group.
fn movable_primitive<'c>(config: &'c Config, id: &str) -> Result<&'c Primitive, UserError> {
    find::check_exists(config, id)?;
    let refused = |problem: &str| {
        UserError::refused(
            format!("'{id}' {problem}"),
            "name primitives that are not in a clone or bundle",
        )
    };
    match config.top_level_resource(id) {
        Some(Resource::Primitive(primitive)) => Ok(primitive),
        Some(
            Resource::Group(group)
            | Resource::Clone(Clone_ { child: CloneChild::Group(group), .. }),
        ) => group
            .members
            .iter()
            .find(|member| member.id == id)
            .ok_or_else(|| refused("is a group itself")),
        Some(Resource::Clone(_)) => Err(refused("is a clone, or in one")),
        Some(Resource::Bundle(_)) => Err(refused("is a bundle, or in one")),
        None => Err(find::unknown_resource_error(config, id)),
    }
}

/// `rota resource group add GROUP RESOURCE…`
pub(super) fn add_members(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    session.goal = args.first().map_or(Goal::Settled, Goal::configured);
    let Some((group, members)) = args.split_first().filter(|(_, members)| !members.is_empty())
    else {
        return Err(UserError::Form);
    };
    let mut moving = Vec::new();
    for (at, id) in members.iter().enumerate() {
        if members[..at].contains(id) {
            return Err(UserError::refused(format!("'{id}' is named twice"), "name it once"));
        }
        movable_primitive(&session.config, id)?;
        let is_placed = session.args.value("--before").or(session.args.value("--after")).is_some();
        let present = session.config.top_level_resource(id).and_then(Resource::group);
        if present.is_some_and(|present| present.id == *group) && !is_placed {
            return Err(UserError::refused(
                format!("'{id}' is in '{group}' already"),
                "to move it within the group, use --before or --after with a member",
            ));
        }
        let is_same = |present: &Group| present.id == *group;
        if !session.config.top_level_resource(id).and_then(Resource::group).is_some_and(is_same) {
            keep_disabled::keep_primitive_disabled(session, id);
        }
        moving.push(movable_primitive(&session.config, id)?.clone());
    }
    if moving.iter().any(|p| p.class == Some(rota_cib::resource::AgentClass::Stonith)) {
        return Err(UserError::refused(
            "fence devices cannot be in groups",
            "leave the fence devices out of the group",
        ));
    }
    if !group_exists(&session.config, group) {
        let mut ids = session.id_allocator();
        check_new_id(group, &ids)?;
        let new = Group { id: ids.generate(group), ..Group::default() };
        session.config.resources.push(Resource::Group(new));
    }
    for id in members {
        detach_primitive(&mut session.config, id);
    }
    let position = match (session.args.value("--before"), session.args.value("--after")) {
        (None, None) => vec![],
        (Some(other), None) => vec!["before", other],
        (None, Some(other)) => vec!["after", other],
        (Some(_), Some(_)) => {
            return Err(UserError::refused(
                "--before and --after are mutually exclusive",
                "give one",
            ));
        }
    };
    insert_members(&mut session.config, group, moving, &position)?;
    remove_empty_groups(session);
    Ok(())
}

/// Removes a primitive from the top level or from its group, which may become empty.
fn detach_primitive(config: &mut Config, id: &str) {
    config.resources.retain(|r| !(matches!(r, Resource::Primitive(_)) && r.id() == id));
    for resource in &mut config.resources {
        if let Resource::Group(group)
        | Resource::Clone(Clone_ { child: CloneChild::Group(group), .. }) = resource
        {
            group.members.retain(|member| member.id != id);
        }
    }
}

/// Deletes empty groups and references to them.
fn remove_empty_groups(session: &mut EditSession<'_>) {
    let is_empty = |group: &&Group| group.members.is_empty();
    let empty: Vec<Text> = groups(&session.config).filter(is_empty).map(|g| g.id.clone()).collect();
    if empty.is_empty() {
        return;
    }
    let removed = references::expand_deletion(&session.config, &empty);
    for message in references::remove_with_references(&mut session.config, &removed) {
        session.add_message(message);
    }
}

/// `rota resource group remove GROUP [RESOURCE…]`
pub(super) fn remove_members(
    session: &mut EditSession<'_>,
    args: &[&str],
) -> Result<(), UserError> {
    session.goal = args.first().map_or(Goal::Settled, Goal::configured);
    let Some((&id, members)) = args.split_first() else { return Err(UserError::Form) };
    let missing = unknown_group_error(&session.config, id);
    let at = session.config.resources.iter().position(|r| r.group().is_some_and(|g| g.id == id));
    let Some(at) = at else { return Err(missing) };
    let Some(group) = group_mut(&mut session.config, id) else { return Err(missing) };
    for member in members {
        if !group.members.iter().any(|known| known.id == *member) {
            let known = group.members.iter().map(|known| known.id.as_str());
            return Err(UserError::not_found("member of the group", member, known));
        }
    }
    let known = group.members.iter().map(|member| member.id.clone());
    let all: Vec<Text> =
        known.filter(|id| members.is_empty() || members.contains(&id.as_str())).collect();
    all.iter().for_each(|id| keep_disabled::keep_primitive_disabled(session, id));
    let Some(group) = group_mut(&mut session.config, id) else {
        return Err(unknown_group_error(&session.config, id));
    };
    let is_leaving =
        |member: &Primitive| members.is_empty() || members.contains(&member.id.as_str());
    let (leaving, staying): (Vec<_>, Vec<_>) = group.members.drain(..).partition(is_leaving);
    let is_dissolved = staying.is_empty();
    group.members = staying;
    if !is_dissolved {
        let leaving = leaving.into_iter().map(Resource::from);
        session.config.resources.splice(at + 1..at + 1, leaving);
        return Ok(());
    }
    match &mut session.config.resources[at] {
        // The clone now wraps the group's only member.
        Resource::Clone(Clone_ { child, .. }) => {
            let mut leaving = leaving;
            match (leaving.pop(), leaving.is_empty()) {
                (Some(only), true) => *child = CloneChild::Primitive(only),
                _ => {
                    return Err(UserError::refused(
                        format!(
                            "cannot dissolve group '{id}': the group is cloned, and a clone can \
                             contain only one resource or group"
                        ),
                        "unclone the group first, or leave one member in the group",
                    ));
                }
            }
        }
        Resource::Primitive(_) | Resource::Group(_) | Resource::Bundle(_) => {
            let leaving = leaving.into_iter().map(Resource::from);
            session.config.resources.splice(at + 1..at + 1, leaving);
        }
    }
    let removed = [Text::from(id)].into_iter().collect();
    for message in references::remove_with_references(&mut session.config, &removed) {
        session.add_message(message);
    }
    Ok(())
}

/// `rota resource group list`
pub(super) fn list_groups(session: &mut EditSession<'_>, _: &[&str]) -> Result<(), UserError> {
    let lines: Vec<String> = groups(&session.config)
        .map(|group| {
            let members: Vec<&str> = group.members.iter().map(|p| p.id.as_str()).collect();
            format!("{}: {}", group.id, members.join(" "))
        })
        .collect();
    for line in lines {
        session.write_line(line);
    }
    Ok(())
}
