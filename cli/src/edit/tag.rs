//! `rota tag …`: names for groups of objects.

use rota_cib::tag::Tag;
use rota_cib::{Config, Text};

use super::find;
use super::resource::check_new_id;
use super::verb::Verb;
use super::work::Work;
use super::{cmd, json, refs};
use crate::error::UserError;

/// The `rota tag` commands.
pub(super) const VERBS: &[Verb] = &[
    Verb::question(
        "tag [config|list|show]",
        "[TAG…] [--output-format FORMAT]",
        "Show tags",
        config,
    ),
    Verb::edit("tag create", "TAG ID…", "Create a tag for several resources", create),
    Verb::edit(
        "tag update",
        "TAG [add ID… [--before ID | --after ID]] [remove ID…]",
        "Add or remove members of a tag",
        update,
    ),
    Verb::edit("tag delete|remove", "TAG…", "Delete tags and keep their members", delete),
];

fn create(work: &mut Work<'_>, words: &[&str]) -> Result<(), UserError> {
    let Some((tag, ids)) = words.split_first().filter(|(_, ids)| !ids.is_empty()) else {
        return Err(UserError::Form);
    };
    check_new_id(tag, &work.ids())?;
    ids.iter().try_for_each(|id| find::check(&work.config, id))?;
    let references = unique(ids)?;
    work.config.tags.push(Tag { id: (*tag).into(), references });
    Ok(())
}

fn unique(ids: &[&str]) -> Result<Vec<Text>, UserError> {
    for (at, id) in ids.iter().enumerate() {
        if ids[..at].contains(id) {
            return Err(UserError::refused(format!("'{id}' is named twice"), "name it once"));
        }
    }
    Ok(ids.iter().map(|id| Text::from(*id)).collect())
}

fn position(work: &Work<'_>, tag: &str) -> Result<usize, UserError> {
    let tags = &work.config.tags;
    tags.iter()
        .position(|known| known.id == tag)
        .ok_or_else(|| UserError::not_found("tag", tag, tags.iter().map(|tag| tag.id.as_str())))
}

fn delete(work: &mut Work<'_>, tags: &[&str]) -> Result<(), UserError> {
    if tags.is_empty() {
        return Err(UserError::Form);
    }
    for tag in tags {
        let at = position(work, tag)?;
        work.config.tags.remove(at);
    }
    // Otherwise validation finds the constraints that name the tag.
    if work.forced() {
        let gone = tags.iter().map(|tag| Text::from(*tag)).collect();
        for remark in refs::remove_constraints(&mut work.config, &gone) {
            work.remark(remark);
        }
    }
    Ok(())
}

fn update(work: &mut Work<'_>, words: &[&str]) -> Result<(), UserError> {
    let Some((&tag, words)) = words.split_first().filter(|(_, words)| !words.is_empty()) else {
        return Err(UserError::Form);
    };
    let at = position(work, tag)?;
    let remove_at = words.iter().position(|word| *word == "remove").unwrap_or(words.len());
    let (add, remove) = words.split_at(remove_at);
    for (keyword, ids) in [add, remove].into_iter().filter_map(<[_]>::split_first) {
        if matches!(*keyword, "add" | "remove") {
            super::words::require_values(keyword, ids)?;
        }
    }
    let add = match add {
        [] => &[],
        ["add", ids @ ..] => ids,
        _ => return Err(UserError::Form),
    };
    let remove = remove.get(1..).unwrap_or_default();
    add.iter().try_for_each(|id| find::check(&work.config, id))?;
    let mut references = work.config.tags[at].references.clone();
    for id in remove {
        if !references.iter().any(|known| known == id) {
            let known = references.iter().map(Text::as_str);
            return Err(UserError::not_found("member of the tag", id, known));
        }
        references.retain(|known| known != id);
    }
    let new = unique(add)?;
    references.retain(|known| !new.contains(known));
    let place = |other: &str| {
        references.iter().position(|known| known == other).ok_or_else(|| {
            UserError::not_found("member of the tag", other, references.iter().map(Text::as_str))
        })
    };
    let into = match (work.words.value("--before"), work.words.value("--after")) {
        (Some(other), _) => place(other)?,
        (None, Some(other)) => place(other)? + 1,
        (None, None) => references.len(),
    };
    references.splice(into..into, new);
    if references.is_empty() {
        return Err(UserError::refused(
            format!("the change would leave the tag '{tag}' empty"),
            format!("delete it: rota tag delete {tag}"),
        ));
    }
    work.config.tags[at].references = references;
    Ok(())
}

/// `rota tag config [TAG…]`
pub(super) fn config(work: &mut Work<'_>, tags: &[&str]) -> Result<(), UserError> {
    tags.iter().try_for_each(|tag| position(work, tag).map(|_| ()))?;
    let mut wanted = Config { tags: work.config.tags.clone(), ..Config::default() };
    wanted.tags.retain(|tag| tags.is_empty() || tags.contains(&tag.id.as_str()));
    if work.for_programs(|_| json::tags(&wanted), |_| cmd::tags(&wanted))? {
        return Ok(());
    }
    for tag in wanted.tags {
        work.line(&tag.id);
        tag.references.iter().for_each(|id| work.line(format!("  {id}")));
    }
    Ok(())
}
