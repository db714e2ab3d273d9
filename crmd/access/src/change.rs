//! Checks a change to a document against ACLs.

use std::fmt;

use rota_tree::Element;

use crate::marks::{Marks, Permission};

/// An element that the user may not change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Forbidden {
    /// The name of the element.
    pub element: String,
    /// Its id, if it has one.
    pub id: Option<String>,
}

impl fmt::Display for Forbidden {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "your ACL roles do not permit changes to <{}", self.element)?;
        if let Some(id) = &self.id {
            write!(f, " id=\"{id}\"")?;
        }
        f.write_str("> ('rota acl' shows them)")
    }
}

impl Forbidden {
    fn of(element: &Element) -> Self {
        Self { element: element.name.clone(), id: element.get("id").map(str::to_owned) }
    }
}

/// A document with its permissions.
type Marked<'d> = (&'d Element, &'d Marks);

/// An element's path and its inherited permission.
#[derive(Clone)]
struct Spot {
    path: Vec<usize>,
    around: Permission,
}

impl Spot {
    fn inside(&self, at: usize, here: Permission) -> Self {
        Self { path: [self.path.as_slice(), &[at]].concat(), around: here }
    }
}

/// Compares the two, element by element.
pub fn check(before: Marked<'_>, after: Marked<'_>) -> Result<(), Forbidden> {
    let top = Spot { path: Vec::new(), around: Permission::Deny };
    compare(before, &top, after, &top)
}

fn compare(
    before: Marked<'_>,
    old_spot: &Spot,
    after: Marked<'_>,
    new_spot: &Spot,
) -> Result<(), Forbidden> {
    let ((old, old_marks), (new, new_marks)) = (before, after);
    if old == new {
        return Ok(());
    }
    let old_here = old_marks.at(&old_spot.path, old_spot.around);
    let new_here = new_marks.at(&new_spot.path, new_spot.around);
    let may_write = old_here == Permission::Write && new_here == Permission::Write;
    // The root's version attributes change with every edit.
    let is_document = new_spot.path.is_empty();
    if old.attributes != new.attributes && !is_document && !may_write {
        return Err(Forbidden::of(new));
    }
    let is_same = |a: &Element, b: &Element| a.name == b.name && a.get("id") == b.get("id");
    let order = |of: &Element, other: &Element| -> Vec<(String, Option<String>)> {
        let common =
            of.children.iter().filter(|one| other.children.iter().any(|o| is_same(one, o)));
        common.map(|one| (one.name.clone(), one.get("id").map(str::to_owned))).collect()
    };
    // Reordering is a change: the order of resources and constraints breaks ties.
    if !may_write && order(old, new) != order(new, old) {
        return Err(Forbidden::of(new));
    }
    for (at, child) in old.children.iter().enumerate() {
        let spot = old_spot.inside(at, old_here);
        match new.children.iter().position(|other| is_same(child, other)) {
            Some(place) => {
                let other = new_spot.inside(place, new_here);
                compare((child, old_marks), &spot, (&new.children[place], new_marks), &other)?;
            }
            None => whole(child, old_marks, &spot)?,
        }
    }
    for (at, child) in new.children.iter().enumerate() {
        if !old.children.iter().any(|other| is_same(child, other)) {
            whole(child, new_marks, &new_spot.inside(at, new_here))?;
        }
    }
    Ok(())
}

/// Checks that an element and its descendants may be created or deleted. A container with only an id needs no
/// permission of its own.
fn whole(element: &Element, marks: &Marks, spot: &Spot) -> Result<(), Forbidden> {
    let here = marks.at(&spot.path, spot.around);
    let is_scaffold =
        !element.children.is_empty() && element.attributes.iter().all(|(name, _)| name == "id");
    if here != Permission::Write && !is_scaffold {
        return Err(Forbidden::of(element));
    }
    let mut children = element.children.iter().enumerate();
    children.try_for_each(|(at, child)| whole(child, marks, &spot.inside(at, here)))
}
