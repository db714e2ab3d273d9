//! The edits of `cibadmin`, made on a document: create, modify, replace, delete.

use super::{SECTIONS, section};
use crate::document::patchset;
use rota_tree::Element;
use rota_tree::XPath;

/// The arguments of an edit.
pub struct Asked<'a> {
    /// The XML given.
    pub given: Option<Element>,
    /// The section.
    pub scope: Option<&'a str>,
    /// The expression.
    pub xpath: Option<&'a str>,
    /// Whether a missing object is created.
    pub may_create: bool,
}

/// Why an edit was not made.
#[derive(Debug, PartialEq)]
pub enum Refused {
    /// No object matches.
    NoSuch,
    /// The object already exists.
    Exists(Element),
    /// The expression is invalid or exceeds a limit.
    XPath(rota_tree::XPathError),
    /// A required argument is missing.
    Usage(&'static str),
    /// The patch does not apply.
    Patch(patchset::Refused),
}

type Edited = Result<(), Refused>;

impl Asked<'_> {
    fn given(&self) -> Result<&Element, Refused> {
        self.given.as_ref().ok_or(Refused::Usage("Please supply XML to process with -X, -x or -p"))
    }

    /// The elements that the expression selects; none without an expression.
    fn selected(&self, root: &Element) -> Result<Option<Vec<Vec<usize>>>, Refused> {
        let Some(expression) = self.xpath else { return Ok(None) };
        XPath::try_parse(expression)
            .and_then(|xpath| xpath.try_select(root))
            .map(Some)
            .map_err(Refused::XPath)
    }

    /// Whether the XML given is a whole section, or more.
    fn is_frame(&self, given: &Element) -> bool {
        given.name == "cib" || SECTIONS.contains(&given.name.as_str())
    }
}

/// The path of a section, which is created if missing.
fn make_section(root: &mut Element, name: &str) -> Option<Vec<usize>> {
    if let Some(path) = section(root, Some(name)) {
        return Some(path);
    }
    let mut path = section(root, Some("configuration"))?;
    let configuration = root.at_mut(&path)?;
    path.push(configuration.children.len());
    configuration.children.push(Element { name: name.to_owned(), ..Element::default() });
    Some(path)
}

/// Adds an object that must not exist yet.
pub fn create(root: &mut Element, asked: &Asked<'_>) -> Edited {
    let given = asked.given()?.clone();
    if asked.is_frame(&given) {
        return merge_frame(root, &given, &mut add_new);
    }
    let parent = match asked.selected(root)? {
        Some(found) => found.into_iter().next(),
        None => make_section(root, asked.scope.unwrap_or("configuration")),
    };
    let parent = parent.and_then(|path| root.at_mut(&path)).ok_or(Refused::NoSuch)?;
    add_new(parent, &given)
}

fn add_new(parent: &mut Element, given: &Element) -> Edited {
    if parent.children.iter().any(|child| child.is_same_as(given)) {
        return Err(Refused::Exists(given.clone()));
    }
    parent.children.push(given.clone());
    Ok(())
}

fn add_or_merge(parent: &mut Element, given: &Element) -> Edited {
    match parent.children.iter_mut().find(|child| child.is_same_as(given)) {
        Some(child) => merge(child, given),
        None => parent.children.push(given.clone()),
    }
    Ok(())
}

/// Calls `each` for every object in the given sections, with its target section.
fn merge_frame(
    root: &mut Element,
    given: &Element,
    each: &mut dyn FnMut(&mut Element, &Element) -> Edited,
) -> Edited {
    if given.name == "cib" || given.name == "configuration" {
        if given.name == "cib" {
            merge_attributes(root, given);
        }
        return given.children.iter().try_for_each(|child| merge_frame(root, child, each));
    }
    let path = make_section(root, &given.name).ok_or(Refused::NoSuch)?;
    let target = root.at_mut(&path).ok_or(Refused::NoSuch)?;
    given.children.iter().try_for_each(|child| each(target, child))
}

/// Merges attributes and children into an existing object.
pub fn modify(root: &mut Element, asked: &Asked<'_>) -> Edited {
    let given = asked.given()?.clone();
    if let Some(found) = asked.selected(root)? {
        let path = found.into_iter().next().ok_or(Refused::NoSuch)?;
        merge(root.at_mut(&path).ok_or(Refused::NoSuch)?, &given);
        return Ok(());
    }
    if asked.is_frame(&given) {
        return merge_frame(root, &given, &mut add_or_merge);
    }
    let base = match asked.scope {
        Some(scope) if asked.may_create => make_section(root, scope),
        scope => section(root, scope),
    };
    let base = base.ok_or(Refused::NoSuch)?;
    let found = root.at(&base).and_then(|element| element.find(&|e| e.is_same_as(&given)));
    match (found, asked.scope) {
        (Some(path), _) => {
            let target = root.at_mut(&[base, path].concat()).ok_or(Refused::NoSuch)?;
            merge(target, &given);
            Ok(())
        }
        (None, Some(scope)) if asked.may_create => {
            let path = make_section(root, scope).ok_or(Refused::NoSuch)?;
            root.at_mut(&path).ok_or(Refused::NoSuch)?.children.push(given);
            Ok(())
        }
        (None, _) => Err(Refused::NoSuch),
    }
}

fn merge(target: &mut Element, given: &Element) {
    merge_attributes(target, given);
    for child in &given.children {
        match target.children.iter_mut().find(|known| known.is_same_as(child)) {
            Some(known) => merge(known, child),
            None => target.children.push(child.clone()),
        }
    }
}

/// Sets attributes. `NAME++` and `NAME+=N` are increments.
fn merge_attributes(target: &mut Element, given: &Element) {
    for (name, value) in &given.attributes {
        let step = value.strip_prefix(name.as_str()).and_then(|rest| match rest {
            "++" => Some(1),
            rest => rest.strip_prefix("+=")?.parse::<i64>().ok(),
        });
        let counted = step.map(|step| {
            let old = target.get(name).and_then(|old| old.parse::<i64>().ok());
            old.unwrap_or(0).saturating_add(step).to_string()
        });
        target.set(name, counted.as_deref().unwrap_or(value));
    }
}

/// Makes the changes that a patch lists.
pub fn patch(root: &mut Element, asked: &Asked<'_>) -> Edited {
    patchset::apply(root, asked.given()?).map_err(Refused::Patch)
}

/// Puts the XML given in place of the object that is there.
pub fn replace(root: &mut Element, asked: &Asked<'_>) -> Edited {
    let given = asked.given()?.clone();
    let path = match asked.selected(root)? {
        Some(found) => found.into_iter().next(),
        None if given.name == "cib" => match asked.scope {
            // Take only the selected section from a whole document.
            Some(scope) => {
                let inside = section(&given, Some(scope)).ok_or(Refused::NoSuch)?;
                let part = given.at(&inside).ok_or(Refused::NoSuch)?.clone();
                let path = make_section(root, scope).ok_or(Refused::NoSuch)?;
                *root.at_mut(&path).ok_or(Refused::NoSuch)? = part;
                return Ok(());
            }
            None => Some(Vec::new()),
        },
        None if asked.is_frame(&given) => make_section(root, &given.name),
        None => {
            let base = section(root, asked.scope).ok_or(Refused::NoSuch)?;
            let within = root.at(&base).ok_or(Refused::NoSuch)?;
            given.get("id").and_then(|_| {
                within.find(&|e| e.is_same_as(&given)).map(|path| [base, path].concat())
            })
        }
    };
    let target = path.and_then(|path| root.at_mut(&path)).ok_or(Refused::NoSuch)?;
    *target = given;
    Ok(())
}

/// Removes the first matching object, or with `all` every XPath match. No match is not an error.
pub fn delete(root: &mut Element, asked: &Asked<'_>, all: bool) -> Edited {
    if let Some(found) = asked.selected(root)? {
        let count = if all { found.len() } else { 1 };
        // In reverse, so that earlier paths stay valid.
        found.iter().take(count).rev().for_each(|path| remove(root, path));
        return Ok(());
    }
    for (scope, object) in objects(asked.given()?, asked.scope) {
        if let Some(path) = fitting(root, scope, object) {
            remove(root, &path);
        }
    }
    Ok(())
}

/// The objects to delete, each with its section. A section or a whole document stands for its content.
fn objects<'g>(given: &'g Element, scope: Option<&'g str>) -> Vec<(Option<&'g str>, &'g Element)> {
    let name = given.name.as_str();
    let is_elsewhere = || scope.is_some_and(|scope| scope != name && scope != "configuration");
    match name {
        "cib" | "configuration" => {
            given.children.iter().flat_map(|part| objects(part, scope)).collect()
        }
        _ if !SECTIONS.contains(&name) => vec![(scope, given)],
        _ if is_elsewhere() => Vec::new(),
        _ => given.children.iter().map(|object| (Some(name), object)).collect(),
    }
}

/// The first object inside a section that has the name and the attributes given.
fn fitting(root: &Element, scope: Option<&str>, given: &Element) -> Option<Vec<usize>> {
    let fits = |element: &Element| {
        element.name == given.name
            && given.attributes.iter().all(|(name, value)| element.get(name) == Some(value))
    };
    let base = section(root, scope)?;
    // Never match the section itself.
    root.at(&base)?.children.iter().enumerate().find_map(|(at, child)| {
        let inside = child.find(&fits)?;
        Some([base.clone(), vec![at], inside].concat())
    })
}

fn remove(root: &mut Element, path: &[usize]) {
    let Some((at, parent)) = path.split_last() else { return };
    if let Some(parent) = root.at_mut(parent)
        && *at < parent.children.len()
    {
        parent.children.remove(*at);
    }
}
