//! CIB documents: files, patches, and the checks that XML input gets.

pub mod acl;
pub mod difference;
pub mod limits;
pub mod patchset;
pub mod schema;

use patchset::Versions;
use rota_cib::{Cib, xml};
use rota_tree::Element;

/// Serializes `cib`, keeping the rest of `text` as written. Only the differences from `before`, Rota's serialization of
/// the old CIB, are applied to it.
pub fn edited(text: &str, before: &str, cib: &Cib) -> String {
    let after = xml::write(cib);
    let patched = || {
        let (old, new) = (Element::from_xml(before).ok()?, Element::from_xml(&after).ok()?);
        let mut document = Element::from_xml(text).ok()?;
        if let Some(diff) = patchset::between(&old, &new, Versions::Told) {
            patchset::apply(&mut document, &diff).ok()?;
        }
        let patched = document.text();
        (xml::read(patched.as_bytes()).ok()? == xml::read(after.as_bytes()).ok()?)
            .then_some(patched)
    };
    patched().unwrap_or(after)
}
