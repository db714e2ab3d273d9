//! Computes the permission of each element in a document.

use std::collections::BTreeMap;

use crate::dom::Element;

use super::{Rights, Target};

/// The access to an element. Later variants take precedence.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Permission {
    /// Read only.
    Read,
    /// Read and write.
    Write,
    /// No access.
    Deny,
}

/// Explicit permissions by element path. Other elements inherit from the nearest ancestor that has an entry.
pub struct PermissionMap(BTreeMap<Vec<usize>, Permission>);

impl PermissionMap {
    /// Applies a user's rules to a document.
    pub fn new(rights: &Rights, document: &Element) -> Self {
        let mut marks: BTreeMap<Vec<usize>, Permission> = BTreeMap::new();
        for rule in &rights.0 {
            let paths = match &rule.target {
                Target::XPath(xpath) => match xpath.try_select(document) {
                    Ok(paths) => paths,
                    // Fail closed: an empty permission map denies everything.
                    Err(_) if rule.permission == Permission::Deny => return Self(BTreeMap::new()),
                    Err(_) => continue,
                },
                Target::Id(id) => {
                    matching_paths(document, &|element| element.get("id") == Some(id))
                }
                Target::Kind { name, attribute } => matching_paths(document, &|element| {
                    let has = |attribute: &String| element.get(attribute).is_some();
                    element.name == *name && attribute.as_ref().is_none_or(has)
                }),
            };
            for path in paths {
                let mark = marks.entry(path).or_insert(rule.permission);
                *mark = rule.permission.max(*mark);
            }
        }
        Self(marks)
    }

    /// The permission at `path`, given the parent's permission `inherited`.
    pub fn permission_at(&self, path: &[usize], inherited: Permission) -> Permission {
        self.0.get(path).copied().unwrap_or(inherited)
    }

    /// Whether the permission of every element in the document satisfies `predicate`.
    pub fn all(&self, predicate: impl Fn(Permission) -> bool) -> bool {
        // A root without an entry is denied. Otherwise each element gets its permission from some entry.
        self.0.contains_key(&Vec::new()) && self.0.values().all(|permission| predicate(*permission))
    }

    /// The readable part of a document.
    pub fn filter_readable(&self, document: &Element) -> Option<Element> {
        self.filter_subtree(document, &mut Vec::new(), Permission::Deny)
    }

    fn filter_subtree(
        &self,
        element: &Element,
        path: &mut Vec<usize>,
        inherited: Permission,
    ) -> Option<Element> {
        let permission = self.permission_at(path, inherited);
        let mut children = Vec::new();
        for (index, child) in element.children.iter().enumerate() {
            path.push(index);
            children.extend(self.filter_subtree(child, path, permission));
            path.pop();
        }
        let is_hidden = permission == Permission::Deny;
        if is_hidden && children.is_empty() {
            return None;
        }
        let attributes = element.attributes.iter();
        let attributes = attributes.filter(|(name, _)| !is_hidden || name == "id").cloned();
        Some(Element {
            name: element.name.clone(),
            attributes: attributes.collect(),
            children,
            text: if is_hidden { String::new() } else { element.text.clone() },
        })
    }
}

/// The paths of all elements that satisfy `predicate`.
fn matching_paths(document: &Element, predicate: &dyn Fn(&Element) -> bool) -> Vec<Vec<usize>> {
    fn walk(
        element: &Element,
        path: &mut Vec<usize>,
        predicate: &dyn Fn(&Element) -> bool,
        found: &mut Vec<Vec<usize>>,
    ) {
        if predicate(element) {
            found.push(path.clone());
        }
        for (index, child) in element.children.iter().enumerate() {
            path.push(index);
            walk(child, path, predicate, found);
            path.pop();
        }
    }
    let mut found = Vec::new();
    walk(document, &mut Vec::new(), predicate, &mut found);
    found
}
