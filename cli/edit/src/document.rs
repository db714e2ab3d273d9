//! CIB documents: files, patches, and the checks that XML input gets.

pub mod diff;
pub mod limits;
pub mod patchset;
pub mod schema;

use patchset::VersionInfo;
use rota_cib::dom::Element;
use rota_cib::{Cib, xml};

/// Serializes `cib` while preserving the layout of `original`. `before` is Rota's serialization of the old CIB; only
/// the differences between `before` and `cib` are applied to `original`.
pub fn serialize_preserving_layout(original: &str, before: &str, cib: &Cib) -> String {
    let after = xml::write(cib);
    let patched = || {
        let (old, new) = (Element::from_xml(before).ok()?, Element::from_xml(&after).ok()?);
        let mut document = Element::from_xml(original).ok()?;
        if let Some(diff) = patchset::create_patch(&old, &new, VersionInfo::Include) {
            patchset::apply(&mut document, &diff).ok()?;
        }
        let patched = document.text();
        (xml::read(patched.as_bytes()).ok()? == xml::read(after.as_bytes()).ok()?)
            .then_some(patched)
    };
    patched().unwrap_or(after)
}
