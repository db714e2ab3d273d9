//! Computes the patch between two documents.

use super::VERSION_ATTRIBUTES;
use rota_cib::dom::{Element, element};

/// Whether a patch records its source and target versions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VersionInfo {
    /// The patch records both versions, and applies only to its source version.
    Include,
    /// The patch records no versions, and does not change the document's version.
    Omit,
}

/// The patch between two documents with the same root; `None` if they are equal.
pub fn create_patch(old: &Element, new: &Element, versions: VersionInfo) -> Option<Element> {
    let mut changes = Vec::new();
    let root = format!("/{}", new.name);
    collect_deletions(old, new, &root, &mut changes);
    collect_modifications(old, new, &root, versions, &mut changes);
    if changes.is_empty() {
        return None;
    }
    let mut diff = element("diff", &[("format", "2")]);
    if versions == VersionInfo::Include {
        let version_element = |name: &str, document: &Element| {
            let mut version = element(name, &[]);
            VERSION_ATTRIBUTES
                .iter()
                .for_each(|part| version.set(part, document.get(part).unwrap_or("0")));
            version
        };
        let mut version = element("version", &[]);
        version.children = vec![version_element("source", old), version_element("target", new)];
        diff.children.push(version);
    }
    diff.children.extend(changes);
    Some(diff)
}

fn change_element(operation: &str, path: &str) -> Element {
    element("change", &[("operation", operation), ("path", path)])
}

fn child_xpath(parent: &str, child: &Element) -> String {
    let id = child.get("id").map(|id| format!("[@id='{id}']")).unwrap_or_default();
    format!("{parent}/{}{id}", child.name)
}

fn is_same_element(first: &Element, other: &Element) -> bool {
    first.name == other.name && first.get("id") == other.get("id")
}

fn find_same_element<'e>(target: &Element, candidates: &'e [Element]) -> Option<&'e Element> {
    candidates.iter().find(|other| is_same_element(target, other))
}

/// Collects the patch's deletions. They must precede creations, because a deleted id may reappear elsewhere.
fn collect_deletions(old: &Element, new: &Element, path: &str, changes: &mut Vec<Element>) {
    for child in &old.children {
        let path = child_xpath(path, child);
        match find_same_element(child, &new.children) {
            Some(kept) => collect_deletions(child, kept, &path, changes),
            None => changes.push(change_element("delete", &path)),
        }
    }
}

fn collect_modifications(
    old: &Element,
    new: &Element,
    path: &str,
    versions: VersionInfo,
    changes: &mut Vec<Element>,
) {
    changes.extend(attribute_changes(old, new, path, versions));
    // Track the list of children as it will be after the changes collected so far.
    let mut current: Vec<&Element> = old
        .children
        .iter()
        .filter(|child| find_same_element(child, &new.children).is_some())
        .collect();
    for (position, child) in new.children.iter().enumerate() {
        let found = current.iter().position(|known| is_same_element(child, known));
        let text = position.to_string();
        let Some(at) = found else {
            let mut created = change_element("create", path);
            created.set("position", &text);
            created.children.push(child.clone());
            changes.push(created);
            current.insert(position.min(current.len()), child);
            continue;
        };
        let path = child_xpath(path, child);
        collect_modifications(current[at], child, &path, VersionInfo::Include, changes);
        if at != position {
            let mut moved = change_element("move", &path);
            moved.set("position", &text);
            changes.push(moved);
            let child = current.remove(at);
            current.insert(position.min(current.len()), child);
        }
    }
}

fn attribute_changes(
    old: &Element,
    new: &Element,
    path: &str,
    versions: VersionInfo,
) -> Option<Element> {
    let is_included =
        |name: &str| versions == VersionInfo::Include || !VERSION_ATTRIBUTES.contains(&name);
    let mut list = element("change-list", &[]);
    for (name, value) in new.attributes.iter().filter(|(name, _)| is_included(name)) {
        if old.get(name) != Some(value) {
            let set = [("name", name.as_str()), ("operation", "set"), ("value", value)];
            list.children.push(element("change-attr", &set));
        }
    }
    for (name, _) in old.attributes.iter().filter(|(name, _)| is_included(name)) {
        if new.get(name).is_none() {
            list.children.push(element("change-attr", &[("name", name), ("operation", "unset")]));
        }
    }
    if list.children.is_empty() {
        return None;
    }
    let mut modified = change_element("modify", path);
    let mut result = element("change-result", &[]);
    result.children.push(Element { children: Vec::new(), ..new.clone() });
    modified.children = vec![list, result];
    Some(modified)
}

#[cfg(test)]
mod tests {
    use super::super::apply;
    use super::*;

    fn document_with_ids(ids: &str) -> Element {
        let mut root = element("cib", &[("epoch", "1")]);
        root.children = ids.chars().map(|id| element("p", &[("id", &id.to_string())])).collect();
        root
    }

    #[test]
    fn patch_reproduces_any_reordering() {
        let all = ["", "a", "abcd", "dabc", "bcda", "axc", "aecfd", "dcba", "xaybzc", "cb"];
        for (old, new) in all.iter().flat_map(|old| all.iter().map(move |new| (old, new))) {
            let mut document = document_with_ids(old);
            if let Some(diff) =
                create_patch(&document, &document_with_ids(new), VersionInfo::Include)
            {
                apply(&mut document, &diff).unwrap();
            }
            assert_eq!(document, document_with_ids(new), "{old} to {new}");
        }
    }

    #[test]
    fn equal_documents_have_no_difference() {
        let (mut old, new) = (document_with_ids("ab"), document_with_ids("ab"));
        assert_eq!(create_patch(&old, &new, VersionInfo::Include), None);
        old.set("epoch", "7");
        assert_eq!(create_patch(&old, &new, VersionInfo::Omit), None, "the version alone differs");
        assert!(create_patch(&old, &new, VersionInfo::Include).is_some());
    }
}
