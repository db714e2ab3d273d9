//! The edits of `cibadmin`, made on a document: create, modify, replace, delete.

use super::{SECTIONS, section_path};
use rota_cib::dom::Element;
use rota_cib::dom::XPath;
use rota_edit::document::patchset;

/// The arguments of an edit.
pub struct EditRequest<'a> {
    /// The XML input from `--xml-text`, `--xml-file` or `--xml-pipe`.
    pub input: Option<Element>,
    /// The CIB section selected with `--scope`.
    pub scope: Option<&'a str>,
    /// The XPath expression given with `--xpath`.
    pub xpath: Option<&'a str>,
    /// Whether a missing object is created.
    pub may_create: bool,
}

/// Why an edit was not made.
#[derive(Debug, PartialEq)]
pub enum EditError {
    /// No object matches.
    NotFound,
    /// The object already exists.
    Exists(Element),
    /// The XPath expression is invalid or exceeds a limit.
    XPath(rota_cib::dom::XPathError),
    /// A required argument is missing.
    Usage(&'static str),
    /// The patch does not apply.
    Patch(patchset::PatchError),
}

type EditResult = Result<(), EditError>;

impl EditRequest<'_> {
    fn require_input(&self) -> Result<&Element, EditError> {
        self.input
            .as_ref()
            .ok_or(EditError::Usage("Please supply XML to process with -X, -x or -p"))
    }

    /// The paths of the elements that `--xpath` selects; `None` if the option was not given.
    fn xpath_matches(&self, root: &Element) -> Result<Option<Vec<Vec<usize>>>, EditError> {
        let Some(expression) = self.xpath else { return Ok(None) };
        XPath::try_parse(expression)
            .and_then(|xpath| xpath.try_select(root))
            .map(Some)
            .map_err(EditError::XPath)
    }

    /// Whether `input` is a whole CIB section or a whole CIB.
    fn is_section(&self, input: &Element) -> bool {
        input.name == "cib" || SECTIONS.contains(&input.name.as_str())
    }
}

/// The path of a section, which is created if missing.
fn ensure_section(root: &mut Element, name: &str) -> Option<Vec<usize>> {
    if let Some(path) = section_path(root, Some(name)) {
        return Some(path);
    }
    let mut path = section_path(root, Some("configuration"))?;
    let configuration = root.at_mut(&path)?;
    path.push(configuration.children.len());
    configuration.children.push(Element { name: name.to_owned(), ..Element::default() });
    Some(path)
}

/// Adds an object that must not exist yet.
pub fn create(root: &mut Element, request: &EditRequest<'_>) -> EditResult {
    let input = request.require_input()?.clone();
    if request.is_section(&input) {
        return merge_sections(root, &input, &mut add_new);
    }
    let parent = match request.xpath_matches(root)? {
        Some(found) => found.into_iter().next(),
        None => ensure_section(root, request.scope.unwrap_or("configuration")),
    };
    let parent = parent.and_then(|path| root.at_mut(&path)).ok_or(EditError::NotFound)?;
    add_new(parent, &input)
}

fn add_new(parent: &mut Element, input: &Element) -> EditResult {
    if parent.children.iter().any(|child| child.is_same_as(input)) {
        return Err(EditError::Exists(input.clone()));
    }
    parent.children.push(input.clone());
    Ok(())
}

fn add_or_merge(parent: &mut Element, input: &Element) -> EditResult {
    match parent.children.iter_mut().find(|child| child.is_same_as(input)) {
        Some(child) => merge(child, input),
        None => parent.children.push(input.clone()),
    }
    Ok(())
}

/// Calls `visit` for every object in the given sections, with its target section.
fn merge_sections(
    root: &mut Element,
    input: &Element,
    visit: &mut dyn FnMut(&mut Element, &Element) -> EditResult,
) -> EditResult {
    if input.name == "cib" || input.name == "configuration" {
        if input.name == "cib" {
            merge_attributes(root, input);
        }
        return input.children.iter().try_for_each(|child| merge_sections(root, child, visit));
    }
    let path = ensure_section(root, &input.name).ok_or(EditError::NotFound)?;
    let target = root.at_mut(&path).ok_or(EditError::NotFound)?;
    input.children.iter().try_for_each(|child| visit(target, child))
}

/// Merges attributes and children into an existing object.
pub fn modify(root: &mut Element, request: &EditRequest<'_>) -> EditResult {
    let input = request.require_input()?.clone();
    if let Some(found) = request.xpath_matches(root)? {
        let path = found.into_iter().next().ok_or(EditError::NotFound)?;
        merge(root.at_mut(&path).ok_or(EditError::NotFound)?, &input);
        return Ok(());
    }
    if request.is_section(&input) {
        return merge_sections(root, &input, &mut add_or_merge);
    }
    let base = match request.scope {
        Some(scope) if request.may_create => ensure_section(root, scope),
        scope => section_path(root, scope),
    };
    let base = base.ok_or(EditError::NotFound)?;
    let found = root.at(&base).and_then(|element| element.find(&|e| e.is_same_as(&input)));
    match (found, request.scope) {
        (Some(path), _) => {
            let target = root.at_mut(&[base, path].concat()).ok_or(EditError::NotFound)?;
            merge(target, &input);
            Ok(())
        }
        (None, Some(scope)) if request.may_create => {
            let path = ensure_section(root, scope).ok_or(EditError::NotFound)?;
            root.at_mut(&path).ok_or(EditError::NotFound)?.children.push(input);
            Ok(())
        }
        (None, _) => Err(EditError::NotFound),
    }
}

fn merge(target: &mut Element, input: &Element) {
    merge_attributes(target, input);
    for child in &input.children {
        match target.children.iter_mut().find(|known| known.is_same_as(child)) {
            Some(known) => merge(known, child),
            None => target.children.push(child.clone()),
        }
    }
}

/// Sets attributes. `NAME++` and `NAME+=N` are increments.
fn merge_attributes(target: &mut Element, input: &Element) {
    for (name, value) in &input.attributes {
        let step = value.strip_prefix(name.as_str()).and_then(|rest| match rest {
            "++" => Some(1),
            rest => rest.strip_prefix("+=")?.parse::<i64>().ok(),
        });
        let incremented = step.map(|step| {
            let old = target.get(name).and_then(|old| old.parse::<i64>().ok());
            old.unwrap_or(0).saturating_add(step).to_string()
        });
        target.set(name, incremented.as_deref().unwrap_or(value));
    }
}

/// Makes the changes that a patch lists.
pub fn patch(root: &mut Element, request: &EditRequest<'_>) -> EditResult {
    patchset::apply(root, request.require_input()?).map_err(EditError::Patch)
}

/// Replaces the matching CIB object with the request's XML input.
pub fn replace(root: &mut Element, request: &EditRequest<'_>) -> EditResult {
    let input = request.require_input()?.clone();
    let path = match request.xpath_matches(root)? {
        Some(found) => found.into_iter().next(),
        None if input.name == "cib" => match request.scope {
            // Take only the selected section from a whole document.
            Some(scope) => {
                let inside = section_path(&input, Some(scope)).ok_or(EditError::NotFound)?;
                let part = input.at(&inside).ok_or(EditError::NotFound)?.clone();
                let path = ensure_section(root, scope).ok_or(EditError::NotFound)?;
                *root.at_mut(&path).ok_or(EditError::NotFound)? = part;
                return Ok(());
            }
            None => Some(Vec::new()),
        },
        None if request.is_section(&input) => ensure_section(root, &input.name),
        None => {
            let base = section_path(root, request.scope).ok_or(EditError::NotFound)?;
            let within = root.at(&base).ok_or(EditError::NotFound)?;
            input.get("id").and_then(|_| {
                within.find(&|e| e.is_same_as(&input)).map(|path| [base, path].concat())
            })
        }
    };
    let target = path.and_then(|path| root.at_mut(&path)).ok_or(EditError::NotFound)?;
    *target = input;
    Ok(())
}

/// Removes the first matching object, or with `all` every XPath match. No match is not an error.
pub fn delete(root: &mut Element, request: &EditRequest<'_>, all: bool) -> EditResult {
    if let Some(found) = request.xpath_matches(root)? {
        let count = if all { found.len() } else { 1 };
        // Remove the matches in reverse order, so that the paths of earlier matches stay valid.
        found.iter().take(count).rev().for_each(|path| remove(root, path));
        return Ok(());
    }
    for (scope, object) in objects_to_delete(request.require_input()?, request.scope) {
        if let Some(path) = find_matching(root, scope, object) {
            remove(root, &path);
        }
    }
    Ok(())
}

/// The objects to delete, each with its section. A section or a whole CIB expands to the objects it contains.
fn objects_to_delete<'g>(
    input: &'g Element,
    scope: Option<&'g str>,
) -> Vec<(Option<&'g str>, &'g Element)> {
    let name = input.name.as_str();
    let is_elsewhere = || scope.is_some_and(|scope| scope != name && scope != "configuration");
    match name {
        "cib" | "configuration" => {
            input.children.iter().flat_map(|part| objects_to_delete(part, scope)).collect()
        }
        _ if !SECTIONS.contains(&name) => vec![(scope, input)],
        _ if is_elsewhere() => Vec::new(),
        _ => input.children.iter().map(|object| (Some(name), object)).collect(),
    }
}

/// The first object inside a section that has the name and the attributes given.
fn find_matching(root: &Element, scope: Option<&str>, input: &Element) -> Option<Vec<usize>> {
    let is_match = |element: &Element| {
        element.name == input.name
            && input.attributes.iter().all(|(name, value)| element.get(name) == Some(value))
    };
    let base = section_path(root, scope)?;
    // Never match the section itself.
    root.at(&base)?.children.iter().enumerate().find_map(|(at, child)| {
        let inside = child.find(&is_match)?;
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
