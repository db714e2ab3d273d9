//! Computes the patch between two documents.

use super::VERSION;
use rota_tree::{Element, element};

/// Whether a patch records its source and target versions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Versions {
    /// It does, and is refused by any other version.
    Told,
    /// It does not, and leaves the version alone.
    LeftOut,
}

/// The patch between two documents with the same root; `None` if they are equal.
pub fn between(old: &Element, new: &Element, versions: Versions) -> Option<Element> {
    let mut changes = Vec::new();
    let root = format!("/{}", new.name);
    deletions(old, new, &root, &mut changes);
    modifications(old, new, &root, versions, &mut changes);
    if changes.is_empty() {
        return None;
    }
    let mut diff = element("diff", &[("format", "2")]);
    if versions == Versions::Told {
        let of = |name: &str, document: &Element| {
            let mut version = element(name, &[]);
            VERSION.iter().for_each(|part| version.set(part, document.get(part).unwrap_or("0")));
            version
        };
        let mut version = element("version", &[]);
        version.children = vec![of("source", old), of("target", new)];
        diff.children.push(version);
    }
    diff.children.extend(changes);
    Some(diff)
}

fn change(operation: &str, path: &str) -> Element {
    element("change", &[("operation", operation), ("path", path)])
}

fn path_of(parent: &str, child: &Element) -> String {
    let id = child.get("id").map(|id| format!("[@id='{id}']")).unwrap_or_default();
    format!("{parent}/{}{id}", child.name)
}

fn is_counterpart(one: &Element, other: &Element) -> bool {
    one.name == other.name && one.get("id") == other.get("id")
}

fn counterpart<'e>(of: &Element, among: &'e [Element]) -> Option<&'e Element> {
    among.iter().find(|other| is_counterpart(of, other))
}

/// Deletions come before creations, because an id may reappear elsewhere.
fn deletions(old: &Element, new: &Element, path: &str, changes: &mut Vec<Element>) {
    for child in &old.children {
        let path = path_of(path, child);
        match counterpart(child, &new.children) {
            Some(kept) => deletions(child, kept, &path, changes),
            None => changes.push(change("delete", &path)),
        }
    }
}

fn modifications(
    old: &Element,
    new: &Element,
    path: &str,
    versions: Versions,
    changes: &mut Vec<Element>,
) {
    changes.extend(attributes(old, new, path, versions));
    // The children after the changes so far.
    let mut now: Vec<&Element> =
        old.children.iter().filter(|child| counterpart(child, &new.children).is_some()).collect();
    for (position, child) in new.children.iter().enumerate() {
        let found = now.iter().position(|known| is_counterpart(child, known));
        let text = position.to_string();
        let Some(at) = found else {
            let mut created = change("create", path);
            created.set("position", &text);
            created.children.push(child.clone());
            changes.push(created);
            now.insert(position.min(now.len()), child);
            continue;
        };
        let path = path_of(path, child);
        modifications(now[at], child, &path, Versions::Told, changes);
        if at != position {
            let mut moved = change("move", &path);
            moved.set("position", &text);
            changes.push(moved);
            let child = now.remove(at);
            now.insert(position.min(now.len()), child);
        }
    }
}

fn attributes(old: &Element, new: &Element, path: &str, versions: Versions) -> Option<Element> {
    let is_told = |name: &str| versions == Versions::Told || !VERSION.contains(&name);
    let mut list = element("change-list", &[]);
    for (name, value) in new.attributes.iter().filter(|(name, _)| is_told(name)) {
        if old.get(name) != Some(value) {
            let set = [("name", name.as_str()), ("operation", "set"), ("value", value)];
            list.children.push(element("change-attr", &set));
        }
    }
    for (name, _) in old.attributes.iter().filter(|(name, _)| is_told(name)) {
        if new.get(name).is_none() {
            list.children.push(element("change-attr", &[("name", name), ("operation", "unset")]));
        }
    }
    if list.children.is_empty() {
        return None;
    }
    let mut modified = change("modify", path);
    let mut result = element("change-result", &[]);
    result.children.push(Element { children: Vec::new(), ..new.clone() });
    modified.children = vec![list, result];
    Some(modified)
}

#[cfg(test)]
mod tests {
    use super::super::apply;
    use super::*;

    fn list(ids: &str) -> Element {
        let mut root = element("cib", &[("epoch", "1")]);
        root.children = ids.chars().map(|id| element("p", &[("id", &id.to_string())])).collect();
        root
    }

    #[test]
    fn patch_reproduces_any_reordering() {
        let all = ["", "a", "abcd", "dabc", "bcda", "axc", "aecfd", "dcba", "xaybzc", "cb"];
        for (old, new) in all.iter().flat_map(|old| all.iter().map(move |new| (old, new))) {
            let mut document = list(old);
            if let Some(diff) = between(&document, &list(new), Versions::Told) {
                apply(&mut document, &diff).unwrap();
            }
            assert_eq!(document, list(new), "{old} to {new}");
        }
    }

    #[test]
    fn equal_documents_have_no_difference() {
        let (mut old, new) = (list("ab"), list("ab"));
        assert_eq!(between(&old, &new, Versions::Told), None);
        old.set("epoch", "7");
        assert_eq!(between(&old, &new, Versions::LeftOut), None, "the version alone differs");
        assert!(between(&old, &new, Versions::Told).is_some());
    }
}
