//! Computes the permission of each element in a document.

use std::collections::BTreeMap;

use rota_tree::Element;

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

/// Explicit permissions by element path. Other elements inherit from their nearest marked ancestor.
pub struct Marks(BTreeMap<Vec<usize>, Permission>);

impl Marks {
    /// Applies a user's rules to a document.
    pub fn of(rights: &Rights, document: &Element) -> Self {
        let mut marks: BTreeMap<Vec<usize>, Permission> = BTreeMap::new();
        for rule in &rights.0 {
            let paths = match &rule.target {
                Target::XPath(xpath) => match xpath.try_select(document) {
                    Ok(paths) => paths,
                    // Fail closed: without marks, everything is denied.
                    Err(_) if rule.permission == Permission::Deny => return Self(BTreeMap::new()),
                    Err(_) => continue,
                },
                Target::Id(id) => all(document, &|one| one.get("id") == Some(id)),
                Target::Kind { name, attribute } => all(document, &|one| {
                    let has = |attribute: &String| one.get(attribute).is_some();
                    one.name == *name && attribute.as_ref().is_none_or(has)
                }),
            };
            for path in paths {
                let mark = marks.entry(path).or_insert(rule.permission);
                *mark = rule.permission.max(*mark);
            }
        }
        Self(marks)
    }

    /// The permission at `path`, given the parent's permission `around`.
    pub fn at(&self, path: &[usize], around: Permission) -> Permission {
        self.0.get(path).copied().unwrap_or(around)
    }

    /// Whether this holds for every element.
    pub fn all(&self, holds: impl Fn(Permission) -> bool) -> bool {
        // An unmarked root is denied. Otherwise every element has the permission of some mark.
        self.0.contains_key(&Vec::new()) && self.0.values().all(|permission| holds(*permission))
    }

    /// The readable part of a document.
    pub fn visible(&self, document: &Element) -> Option<Element> {
        self.part(document, &mut Vec::new(), Permission::Deny)
    }

    fn part(
        &self,
        element: &Element,
        path: &mut Vec<usize>,
        around: Permission,
    ) -> Option<Element> {
        let here = self.at(path, around);
        let mut children = Vec::new();
        for (at, child) in element.children.iter().enumerate() {
            path.push(at);
            children.extend(self.part(child, path, here));
            path.pop();
        }
        let is_hidden = here == Permission::Deny;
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

/// The paths of all elements that satisfy `is_it`.
fn all(document: &Element, is_it: &dyn Fn(&Element) -> bool) -> Vec<Vec<usize>> {
    fn walk(
        element: &Element,
        path: &mut Vec<usize>,
        is_it: &dyn Fn(&Element) -> bool,
        found: &mut Vec<Vec<usize>>,
    ) {
        if is_it(element) {
            found.push(path.clone());
        }
        for (at, child) in element.children.iter().enumerate() {
            path.push(at);
            walk(child, path, is_it, found);
            path.pop();
        }
    }
    let mut found = Vec::new();
    walk(document, &mut Vec::new(), is_it, &mut found);
    found
}
