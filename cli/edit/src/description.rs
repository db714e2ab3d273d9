//! The descriptions of resources and other elements.

use rota_cib::{Config, Text};

use super::command::CibCommand;
use super::find::{self, ResourceMut};
use super::session::EditSession;
use super::stonith::check_devices;
use crate::error::UserError;

/// The commands of this module.
pub(super) const CIB_COMMANDS: &[CibCommand] = &[
    CibCommand::query(
        "resource description",
        "ID [TEXT]",
        "Show or set a resource's description; an empty text removes it",
        |session, args| {
            find::check_exists(&session.config, args.first().ok_or(UserError::Form)?)?;
            show_or_set(session, args)
        },
    )
    .with_change_predicate(has_text),
    CibCommand::query(
        "stonith description",
        "ID [TEXT]",
        "Show or set a fence device's description; an empty text removes it",
        |session, args| {
            check_devices(session, args.get(..1).ok_or(UserError::Form)?)?;
            show_or_set(session, args)
        },
    )
    .with_change_predicate(has_text),
    CibCommand::query(
        "cib element description",
        "ID [TEXT]",
        "Show or set an element's description; an empty text removes it\n\nID is that of a resource, node, alert, \
         recipient, ACL role or ACL permission.",
        show_or_set,
    )
    .with_change_predicate(has_text),
];

fn has_text(args: &[&str]) -> bool {
    args.len() > 1
}

fn show_or_set(session: &mut EditSession<'_>, args: &[&str]) -> Result<(), UserError> {
    let (id, text) = (args.first().ok_or(UserError::Form)?, args.get(1).copied());
    let update = |description: &mut Option<Text>| match text {
        Some(text) => *description = (!text.is_empty()).then(|| text.into()),
        None => session.outcome.text.extend(description.iter().map(|it| format!("{it}\n"))),
    };
    if with_description(&mut session.config, id, update) {
        return Ok(());
    }
    Err(UserError::refused(
        format!("no element that can have a description has the id '{id}'"),
        "name a resource, node, alert, recipient, ACL role or ACL permission",
    ))
}

/// Calls `update` with the description of an element. Returns whether the element exists.
fn with_description(config: &mut Config, id: &str, update: impl FnOnce(&mut Option<Text>)) -> bool {
    if let Some(description) = description_field(config, id) {
        update(description);
        return true;
    }
    let mut permissions = config.acls.roles.iter_mut().flat_map(|role| &mut role.permissions);
    let Some(attributes) =
        permissions.find(|it| it.iter().any(|(name, value)| name == "id" && value == id))
    else {
        return false;
    };
    let at = attributes.iter().position(|(name, _)| name == "description");
    let mut description = at.map(|at| attributes.remove(at).1);
    update(&mut description);
    if let Some(text) = description {
        attributes.insert(at.unwrap_or(attributes.len()), ("description".into(), text));
    }
    true
}

fn description_field<'c>(config: &'c mut Config, id: &str) -> Option<&'c mut Option<Text>> {
    if find::resource_exists(config, id) {
        return Some(match find::find_mut(config, id)? {
            ResourceMut::Primitive(primitive) => &mut primitive.description,
            ResourceMut::Group(group) => &mut group.description,
            ResourceMut::Clone(clone) => &mut clone.description,
            ResourceMut::Bundle(bundle) => &mut bundle.description,
        });
    }
    let alerts = config.alerts.iter_mut().flat_map(|alert| {
        let recipients = alert.recipients.iter_mut().map(|it| (&it.id, &mut it.description));
        recipients.chain([(&alert.id, &mut alert.description)])
    });
    let roles = config.acls.roles.iter_mut().map(|it| (&it.id, &mut it.description));
    let mut nodes = config.nodes.iter_mut();
    let found = alerts.chain(roles).find(|(known, _)| *known == id).map(|(_, field)| field);
    found.or_else(|| Some(&mut nodes.find(|it| it.id == id || it.uname == id)?.description))
}
