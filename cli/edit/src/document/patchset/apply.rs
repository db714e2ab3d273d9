//! Applies a patch.

use super::VERSION_ATTRIBUTES;
use rota_cib::dom::Element;
use rota_cib::dom::XPath;

/// Why a patch was refused. The document may be partly patched and must be discarded.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PatchError {
    /// The document is newer than the patch's base.
    #[error(
        "the patch does not apply: the CIB is newer than the version that the patch was made from"
    )]
    DocumentNewer,
    /// The document is older than the patch's base.
    #[error(
        "the patch does not apply: the CIB is older than the version that the patch was made from"
    )]
    DocumentOlder,
    /// The patch is malformed or in an old format.
    #[error("unsupported patch format: expected a <diff format=\"2\">, as crm_diff writes it")]
    UnsupportedFormat,
    /// An element to create already exists.
    #[error("a <{0}> with this id already exists")]
    AlreadyExists(String),
    /// An element to change does not exist.
    #[error("there is no {0}")]
    NotFound(String),
}

/// Applies a patch to `document`. A patch that records versions applies only to its source version.
///
/// # Errors
/// When the patch does not apply.
pub fn apply(document: &mut Element, diff: &Element) -> Result<(), PatchError> {
    if diff.name != "diff" || diff.get("format") != Some("2") {
        return Err(PatchError::UnsupportedFormat);
    }
    let base_version = diff.children.iter().find(|part| part.name == "version");
    let base_version =
        base_version.and_then(|v| v.children.iter().find(|part| part.name == "source"));
    if let Some(source) = base_version {
        match cib_version(document).cmp(&cib_version(source)) {
            std::cmp::Ordering::Less => return Err(PatchError::DocumentOlder),
            std::cmp::Ordering::Equal => {}
            std::cmp::Ordering::Greater => return Err(PatchError::DocumentNewer),
        }
    }
    diff.children
        .iter()
        .filter(|part| part.name == "change")
        .try_for_each(|c| apply_change(document, c))
}

fn cib_version(element: &Element) -> [u64; 3] {
    VERSION_ATTRIBUTES
        .map(|part| element.get(part).and_then(|value| value.parse().ok()).unwrap_or(0))
}

fn apply_change(document: &mut Element, change: &Element) -> Result<(), PatchError> {
    let path = change.get("path").ok_or(PatchError::UnsupportedFormat)?;
    let missing = || PatchError::NotFound(path.to_owned());
    let found = XPath::parse(path)
        .map(|path| path.try_select(document).unwrap_or_default())
        .unwrap_or_default();
    let index_path = found.first();
    let position = change.get("position").and_then(|at| at.parse::<usize>().ok());
    match change.get("operation") {
        // Deleting a missing element succeeds.
        Some("delete") => {
            if let Some((at, parent)) = index_path.and_then(|index_path| index_path.split_last()) {
                document.at_mut(parent).ok_or_else(missing)?.children.remove(*at);
            }
        }
        Some("create") => {
            let parent = index_path
                .and_then(|index_path| document.at_mut(index_path))
                .ok_or_else(missing)?;
            let new = change.children.first().ok_or(PatchError::UnsupportedFormat)?.clone();
            let is_taken = |known: &Element| new.get("id").is_some() && known.is_same_as(&new);
            if parent.children.iter().any(is_taken) {
                return Err(PatchError::AlreadyExists(new.name));
            }
            let at = position.unwrap_or(usize::MAX).min(parent.children.len());
            parent.children.insert(at, new);
        }
        Some("move") => {
            let (at, parent) =
                index_path.and_then(|index_path| index_path.split_last()).ok_or_else(missing)?;
            let children = &mut document.at_mut(parent).ok_or_else(missing)?.children;
            let moved = children.remove(*at);
            children
                .insert(position.ok_or(PatchError::UnsupportedFormat)?.min(children.len()), moved);
        }
        Some("modify") => {
            let target = index_path
                .and_then(|index_path| document.at_mut(index_path))
                .ok_or_else(missing)?;
            modify_attributes(target, change);
        }
        Some(_) | None => return Err(PatchError::UnsupportedFormat),
    }
    Ok(())
}

fn modify_attributes(target: &mut Element, change: &Element) {
    let lists = change.children.iter().filter(|part| part.name == "change-list");
    for attribute in lists.flat_map(|list| &list.children) {
        let Some(name) = attribute.get("name") else { continue };
        match (attribute.get("operation"), attribute.get("value")) {
            (Some("unset"), _) => target.attributes.retain(|(known, _)| known != name),
            (_, value) => target.set(name, value.unwrap_or_default()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patch_applies_only_to_its_base_version() {
        let patch = "<diff format=\"2\"><version><source admin_epoch=\"0\" epoch=\"5\" \
                     num_updates=\"2\"/></version><change operation=\"delete\" path=\"/cib/a\"/></diff>";
        let patch = Element::from_xml(patch).unwrap();
        for (version, expected) in [
            ("epoch=\"5\" num_updates=\"2\"", Ok(())),
            ("epoch=\"5\" num_updates=\"3\"", Err(PatchError::DocumentNewer)),
            ("epoch=\"4\" num_updates=\"9\"", Err(PatchError::DocumentOlder)),
        ] {
            let mut document = Element::from_xml(&format!("<cib {version}><a/></cib>")).unwrap();
            assert_eq!(apply(&mut document, &patch), expected, "{version}");
            assert_eq!(document.children.is_empty(), expected.is_ok());
        }
    }

    #[test]
    fn inapplicable_patches_are_refused() {
        let mut document = Element::from_xml("<cib><a id=\"1\"/></cib>").unwrap();
        for change in [
            "<change operation=\"create\" path=\"/cib\"><a id=\"1\"/></change>",
            "<change operation=\"create\" path=\"/cib/b\"><c/></change>",
            "<change operation=\"create\" path=\"/cib/a\"/>",
            "<change operation=\"move\" path=\"/cib/b\" position=\"1\"/>",
            "<change operation=\"modify\" path=\"/cib/b\"/>",
            "<change operation=\"turn\" path=\"/cib/a\"/>",
            "<change operation=\"delete\"/>",
        ] {
            let diff = Element::from_xml(&format!("<diff format=\"2\">{change}</diff>")).unwrap();
            assert!(apply(&mut document, &diff).is_err(), "{change}");
        }
        let old = Element::from_xml("<diff format=\"1\"/>").unwrap();
        assert_eq!(apply(&mut document, &old), Err(PatchError::UnsupportedFormat));
    }
}
