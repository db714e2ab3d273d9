//! Checks a change to a document against ACLs.

use std::fmt;

use crate::dom::Element;

use crate::access::permissions::{Permission, PermissionMap};

/// An element that the user may not change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ForbiddenChange {
    /// The name of the element.
    pub element: String,
    /// The element's id, if it has one.
    pub id: Option<String>,
}

impl fmt::Display for ForbiddenChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "your ACL roles do not permit changes to <{}", self.element)?;
        if let Some(id) = &self.id {
            write!(f, " id=\"{id}\"")?;
        }
        f.write_str("> ('rota acl' shows them)")
    }
}

impl ForbiddenChange {
    fn for_element(element: &Element) -> Self {
        Self { element: element.name.clone(), id: element.get("id").map(str::to_owned) }
    }
}

/// A document with its permissions.
type MarkedDocument<'d> = (&'d Element, &'d PermissionMap);

/// An element's path and its inherited permission.
#[derive(Clone)]
struct ElementPosition {
    path: Vec<usize>,
    inherited: Permission,
}

impl ElementPosition {
    fn child(&self, index: usize, permission: Permission) -> Self {
        Self { path: [self.path.as_slice(), &[index]].concat(), inherited: permission }
    }
}

/// Compares `before` with `after`, and fails on the first changed element that the user may not write.
pub fn check(before: MarkedDocument<'_>, after: MarkedDocument<'_>) -> Result<(), ForbiddenChange> {
    let root = ElementPosition { path: Vec::new(), inherited: Permission::Deny };
    check_element(before, &root, after, &root)
}

fn check_element(
    before: MarkedDocument<'_>,
    old_position: &ElementPosition,
    after: MarkedDocument<'_>,
    new_position: &ElementPosition,
) -> Result<(), ForbiddenChange> {
    let ((old, old_marks), (new, new_marks)) = (before, after);
    if old == new {
        return Ok(());
    }
    let old_permission = old_marks.permission_at(&old_position.path, old_position.inherited);
    let new_permission = new_marks.permission_at(&new_position.path, new_position.inherited);
    let may_write = old_permission == Permission::Write && new_permission == Permission::Write;
    // Exempt the root's attributes, because the version changes with every edit.
    let is_document = new_position.path.is_empty();
    if old.attributes != new.attributes && !is_document && !may_write {
        return Err(ForbiddenChange::for_element(new));
    }
    let is_same = |a: &Element, b: &Element| a.name == b.name && a.get("id") == b.get("id");
    let order = |parent: &Element, other: &Element| -> Vec<(String, Option<String>)> {
        let common =
            parent.children.iter().filter(|one| other.children.iter().any(|o| is_same(one, o)));
        common.map(|one| (one.name.clone(), one.get("id").map(str::to_owned))).collect()
    };
    // Reordering is a change: the order of resources and constraints breaks ties.
    if !may_write && order(old, new) != order(new, old) {
        return Err(ForbiddenChange::for_element(new));
    }
    for (index, child) in old.children.iter().enumerate() {
        let position = old_position.child(index, old_permission);
        match new.children.iter().position(|other| is_same(child, other)) {
            Some(new_index) => {
                let other = new_position.child(new_index, new_permission);
                check_element(
                    (child, old_marks),
                    &position,
                    (&new.children[new_index], new_marks),
                    &other,
                )?;
            }
            None => check_subtree(child, old_marks, &position)?,
        }
    }
    for (index, child) in new.children.iter().enumerate() {
        if !old.children.iter().any(|other| is_same(child, other)) {
            check_subtree(child, new_marks, &new_position.child(index, new_permission))?;
        }
    }
    Ok(())
}

/// Checks that an element and its descendants may be created or deleted. A container with only an id needs no
/// permission of its own.
fn check_subtree(
    element: &Element,
    marks: &PermissionMap,
    position: &ElementPosition,
) -> Result<(), ForbiddenChange> {
    let permission = marks.permission_at(&position.path, position.inherited);
    let is_scaffold =
        !element.children.is_empty() && element.attributes.iter().all(|(name, _)| name == "id");
    if permission != Permission::Write && !is_scaffold {
        return Err(ForbiddenChange::for_element(element));
    }
    let mut children = element.children.iter().enumerate();
    children.try_for_each(|(index, child)| {
        check_subtree(child, marks, &position.child(index, permission))
    })
}
