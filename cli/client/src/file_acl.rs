//! Applies the ACLs of `CIB_user` to a CIB file. On a live cluster, the daemon enforces ACLs instead.

use std::ffi::CString;

use nix::unistd::{Group, User, getgrouplist};
use rota_cib::access::Rights;
use rota_cib::dom::Element;
use rota_cib::xml;
use rota_edit::document::patchset::{self, VersionInfo};
use rota_edit::error::Error;

use crate::host;

/// The part of a document that the acting user may read.
pub fn filter_readable(text: String) -> Result<String, Error> {
    let Some((rights, root)) = acting_user_rights(&text)? else { return Ok(text) };
    Ok(visible_tree(&rights, &root)?.text())
}

/// Checks an edit against the acting user's ACLs, and returns the full CIB to store. `edited` is the user's modified
/// copy of the readable part of `stored`.
pub fn authorize_write(stored: &str, edited: String) -> Result<String, Error> {
    let Some((rights, before)) = acting_user_rights(stored)? else { return Ok(edited) };
    let (readable, mut after) = (
        visible_tree(&rights, &before)?,
        Element::from_xml(&edited).map_err(|error| Error::Document(error.to_string()))?,
    );
    let differs = |name: &&str| readable.get(name).is_some_and(|old| after.get(name) != Some(old));
    if ["admin_epoch", "validate-with"].iter().any(differs) && !rights.can_write_all(&before) {
        return Err(denied_error("change <cib>"));
    }
    if readable != before {
        let patch = patchset::create_patch(&readable, &after, VersionInfo::Omit);
        after.clone_from(&before);
        if let Some(patch) = patch {
            patchset::apply(&mut after, &patch)
                .map_err(|_| denied_error("change hidden elements"))?;
        }
        after.attributes.clone_from(&before.attributes);
    }
    rights.check(&before, &after).map_err(|reason| Error::Forbidden(reason.to_string()))?;
    let text = after.text();
    // Validate the result, because a new id may collide with an element that the ACLs hide.
    xml::read(text.as_bytes()).map_err(|error| Error::invalid_document("the result", &error))?;
    Ok(text)
}

fn denied_error(action: &str) -> Error {
    Error::Forbidden(format!("your ACL roles do not let you {action}"))
}

fn visible_tree(rights: &Rights, root: &Element) -> Result<Element, Error> {
    rights.filter_readable(root).ok_or_else(|| denied_error("read the CIB"))
}

fn acting_user_rights(text: &str) -> Result<Option<(Rights, Element)>, Error> {
    let Some(user) = host::acting_user() else { return Ok(None) };
    let cib = xml::read_allowing_duplicate_ids(text.as_bytes())
        .map_err(|error| Error::invalid_document("the CIB", &error))?;
    let Some(rights) =
        Rights::for_user(&cib.config, &user, &user_groups(&user).unwrap_or_default())
    else {
        return Ok(None);
    };
    Ok(Some((rights, Element::from_xml(text).map_err(|error| Error::Document(error.to_string()))?)))
}

fn user_groups(name: &str) -> Option<Vec<String>> {
    let ids = getgrouplist(&CString::new(name).ok()?, User::from_name(name).ok()??.gid).ok()?;
    Some(ids.into_iter().filter_map(|id| Some(Group::from_gid(id).ok()??.name)).collect())
}
