//! Applies the ACLs of `CIB_user` to a CIB file. For the cluster, the daemon does that.

use std::ffi::CString;

use nix::unistd::{Group, User, getgrouplist};
use rota_access::Rights;
use rota_cib::xml;
use rota_tree::Element;

use super::patchset::{self, Versions};
use crate::error::Error;
use crate::host;

/// The part of a document that the acting user may read.
pub fn readable(text: String) -> Result<String, Error> {
    let Some((rights, whole)) = rights_in(&text)? else { return Ok(text) };
    Ok(visible(&rights, &whole)?.text())
}

/// The document to store when the acting user has changed the readable part of `stored` into `edited`.
pub fn writable(stored: &str, edited: String) -> Result<String, Error> {
    let Some((rights, before)) = rights_in(stored)? else { return Ok(edited) };
    let (seen, mut after) = (
        visible(&rights, &before)?,
        Element::from_xml(&edited).map_err(|error| Error::Document(error.to_string()))?,
    );
    let differs = |name: &&str| seen.get(name).is_some_and(|old| after.get(name) != Some(old));
    if ["admin_epoch", "validate-with"].iter().any(differs) && !rights.change_all(&before) {
        return Err(denied("change <cib>"));
    }
    if seen != before {
        let patch = patchset::between(&seen, &after, Versions::LeftOut);
        after.clone_from(&before);
        if let Some(patch) = patch {
            patchset::apply(&mut after, &patch).map_err(|_| denied("change hidden elements"))?;
        }
        after.attributes.clone_from(&before.attributes);
    }
    rights.check(&before, &after).map_err(|why| Error::Forbidden(why.to_string()))?;
    let text = after.text();
    // A new id may be that of a hidden element.
    xml::read(text.as_bytes()).map_err(|error| Error::document("the result", &error))?;
    Ok(text)
}

fn denied(action: &str) -> Error {
    Error::Forbidden(format!("your ACL roles do not let you {action}"))
}

fn visible(rights: &Rights, whole: &Element) -> Result<Element, Error> {
    rights.visible(whole).ok_or_else(|| denied("read the CIB"))
}

fn rights_in(text: &str) -> Result<Option<(Rights, Element)>, Error> {
    let Some(user) = host::acting_user() else { return Ok(None) };
    let cib =
        xml::read_known(text.as_bytes()).map_err(|error| Error::document("the CIB", &error))?;
    let Some(rights) = Rights::of(&cib.config, &user, &groups(&user).unwrap_or_default()) else {
        return Ok(None);
    };
    Ok(Some((rights, Element::from_xml(text).map_err(|error| Error::Document(error.to_string()))?)))
}

fn groups(name: &str) -> Option<Vec<String>> {
    let ids = getgrouplist(&CString::new(name).ok()?, User::from_name(name).ok()??.gid).ok()?;
    Some(ids.into_iter().filter_map(|id| Some(Group::from_gid(id).ok()??.name)).collect())
}
