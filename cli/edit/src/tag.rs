//! `rota tag …`: names for groups of objects.

use rota_cib::tag::Tag;
use rota_cib::{Config, Text};

use super::command::CibCommand;
use super::find;
use super::resource::check_new_id;
use super::session::EditSession;
use super::{export, json, references};
use crate::error::UserError;

/// The `rota tag` commands.
pub(super) const CIB_COMMANDS: &[CibCommand] = &[
    CibCommand::query(
        "tag [config|list|show]",
        "[TAG…] [--output-format FORMAT]",
        "Show tags",
        show_tags,
    ),
    CibCommand::edit("tag create", "TAG ID…", "Create a tag for several resources", create_tag),
    CibCommand::edit(
        "tag update",
        "TAG [add ID… [--before ID | --after ID]] [remove ID…]",
        "Add or remove members of a tag",
        update_tag,
    ),
    CibCommand::edit(
        "tag delete|remove",
        "TAG…",
        "Delete tags and keep their members",
        delete_tags,
    ),
];

fn create_tag(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    let Some((tag, ids)) = args.split_first().filter(|(_, ids)| !ids.is_empty()) else {
        return Err(UserError::Form);
    };
    check_new_id(tag, &session.id_allocator())?;
    ids.iter().try_for_each(|id| find::check_exists(&session.config, id))?;
    let references = require_unique(ids)?;
    session.config.tags.push(Tag { id: (*tag).into(), references });
    Ok(())
}

fn require_unique(ids: &[&str]) -> Result<Vec<Text>, UserError> {
    for (at, id) in ids.iter().enumerate() {
        if ids[..at].contains(id) {
            return Err(UserError::refused(format!("'{id}' is named twice"), "name it once"));
        }
    }
    Ok(ids.iter().map(|id| Text::from(*id)).collect())
}

fn tag_index(session: &EditSession<'_>, tag: &str) -> Result<usize, UserError> {
    let tags = &session.config.tags;
    tags.iter()
        .position(|known| known.id == tag)
        .ok_or_else(|| UserError::not_found("tag", tag, tags.iter().map(|tag| tag.id.as_str())))
}

fn delete_tags(session: &mut EditSession<'_>, tags: &[&str]) -> Result<(), UserError> {
    if tags.is_empty() {
        return Err(UserError::Form);
    }
    for tag in tags {
        let at = tag_index(session, tag)?;
        session.config.tags.remove(at);
    }
    // With --force, also delete the constraints that use the tag. Without it, validation reports them.
    if session.is_forced() {
        let removed = tags.iter().map(|tag| Text::from(*tag)).collect();
        for message in references::remove_constraints(&mut session.config, &removed) {
            session.add_message(message);
        }
    }
    Ok(())
}

fn update_tag(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    let Some((&tag, args)) = args.split_first().filter(|(_, args)| !args.is_empty()) else {
        return Err(UserError::Form);
    };
    let at = tag_index(session, tag)?;
    let remove_at = args.iter().position(|word| *word == "remove").unwrap_or(args.len());
    let (add, remove) = args.split_at(remove_at);
    for (keyword, ids) in [add, remove].into_iter().filter_map(<[_]>::split_first) {
        if matches!(*keyword, "add" | "remove") {
            super::name_value::require_values(keyword, ids)?;
        }
    }
    let add = match add {
        [] => &[],
        ["add", ids @ ..] => ids,
        _ => return Err(UserError::Form),
    };
    let remove = remove.get(1..).unwrap_or_default();
    add.iter().try_for_each(|id| find::check_exists(&session.config, id))?;
    let mut references = session.config.tags[at].references.clone();
    for id in remove {
        if !references.iter().any(|known| known == id) {
            let known = references.iter().map(Text::as_str);
            return Err(UserError::not_found("member of the tag", id, known));
        }
        references.retain(|known| known != id);
    }
    require_unique(&[add, remove].concat())?;
    let new = require_unique(add)?;
    references.retain(|known| !new.contains(known));
    let index_of = |other: &str| {
        references.iter().position(|known| known == other).ok_or_else(|| {
            UserError::not_found("member of the tag", other, references.iter().map(Text::as_str))
        })
    };
    let insert_at = match (session.args.value("--before"), session.args.value("--after")) {
        (Some(_), Some(_)) => {
            return Err(UserError::refused(
                "--before and --after are mutually exclusive",
                "give one",
            ));
        }
        (Some(other), None) => index_of(other)?,
        (None, Some(other)) => index_of(other)? + 1,
        (None, None) => references.len(),
    };
    references.splice(insert_at..insert_at, new);
    if references.is_empty() {
        return Err(UserError::refused(
            format!("the change would leave the tag '{tag}' empty"),
            format!("delete it: rota tag delete {tag}"),
        ));
    }
    session.config.tags[at].references = references;
    Ok(())
}

/// `rota tag config [TAG…]`
pub(super) fn show_tags(session: &mut EditSession<'_>, tags: &[&str]) -> Result<(), UserError> {
    tags.iter().try_for_each(|tag| tag_index(session, tag).map(|_| ()))?;
    let mut selected = Config { tags: session.config.tags.clone(), ..Config::default() };
    selected.tags.retain(|tag| tags.is_empty() || tags.contains(&tag.id.as_str()));
    if session.write_json_or_commands(
        |_| json::tags_json(&selected),
        |_| export::export_tags(&selected),
    )? {
        return Ok(());
    }
    for tag in selected.tags {
        session.write_line(&tag.id);
        tag.references.iter().for_each(|id| session.write_line(format!("  {id}")));
    }
    Ok(())
}
