//! Finds the same element in two configurations. Ids do not suffice, because generated ones depend on the tool that
//! wrote them and on values such as a score or an interval.

use std::collections::BTreeMap;

use rota_cib::dom::Element;
use rota_cib::options::{CLUSTER, find};
use rota_cib::value::parse_duration;

/// For each child of `ours`, the index of its counterpart among the children of `theirs`.
pub(super) fn match_children(ours: &Element, theirs: &Element) -> Vec<Option<usize>> {
    let mut matches = vec![None; ours.children.len()];
    let mut is_taken = vec![false; theirs.children.len()];
    for key_of in [exact_key, interval_key, subject_key] {
        let mut candidates: BTreeMap<_, Vec<usize>> = BTreeMap::new();
        for (at, child) in theirs.children.iter().enumerate().rev().filter(|(at, _)| !is_taken[*at])
        {
            candidates.entry((kind(child), key_of(child))).or_default().push(at);
        }
        for (child, found) in
            ours.children.iter().zip(&mut matches).filter(|(_, found)| found.is_none())
        {
            *found =
                key_of(child).and_then(|key| candidates.get_mut(&(kind(child), Some(key)))?.pop());
            if let Some(at) = *found {
                is_taken[at] = true;
            }
        }
    }
    matches
}

/// The element's name, with alternatives for one purpose merged.
pub(super) fn kind(element: &Element) -> &str {
    match element.name.as_str() {
        "master" => "clone",
        "docker" | "rkt" => "podman",
        name => name,
    }
}

pub(super) fn id_of(element: &Element) -> &str {
    element.get("id").unwrap_or_default()
}

/// The name of the resource, node or section that the element's children belong to. `outer` is that of its siblings.
pub(super) fn owner_name<'e>(element: &'e Element, outer: &'e str) -> &'e str {
    match is_set(element) || element.name == "operations" {
        true => outer,
        false => element.get("uname").or(element.get("id")).unwrap_or(&element.name),
    }
}

pub(super) fn is_resource(element: &Element) -> bool {
    matches!(kind(element), "primitive" | "group" | "clone" | "bundle")
}

pub(super) fn is_constraint(element: &Element) -> bool {
    matches!(kind(element), "rsc_location" | "rsc_colocation" | "rsc_order" | "rsc_ticket")
}

pub(super) fn is_set(element: &Element) -> bool {
    matches!(
        kind(element),
        "instance_attributes" | "meta_attributes" | "utilization" | "cluster_property_set"
    )
}

/// Whether this is an attribute set without a rule or reference.
pub(super) fn is_plain_set(element: &Element) -> bool {
    is_set(element)
        && element.get("id-ref").is_none()
        && element.children.iter().all(|child| child.name == "nvpair")
}

/// Whether two elements differ at most in their ids.
pub(super) fn has_same_content(a: &Element, b: &Element) -> bool {
    a.name == b.name
        && content(a) == content(b)
        && a.children.len() == b.children.len()
        && a.children.iter().zip(&b.children).all(|(a, b)| has_same_content(a, b))
}

fn content(element: &Element) -> BTreeMap<&str, &str> {
    let is_reference = matches!(kind(element), "resource_ref" | "obj_ref" | "role");
    let attributes = element.attributes.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    attributes.filter(|(name, _)| is_reference || *name != "id").collect()
}

fn values(element: &Element, names: &str) -> String {
    names
        .split(' ')
        .map(|name| element.get(name).unwrap_or_default())
        .collect::<Vec<_>>()
        .join("\0")
}

fn exact_key(element: &Element) -> Option<String> {
    Some(match kind(element) {
        "nvpair" => {
            let name = element.get("name").or(element.get("id-ref"))?;
            find(CLUSTER, name).map_or(name, |property| property.name).to_owned()
        }
        "node" => values(element, "uname"),
        "acl_target" | "acl_group" => element.get("name").or(element.get("id"))?.to_owned(),
        "acl_permission" => values(element, "xpath reference object-type attribute"),
        "operations" | "rule" => String::new(),
        _ => format!("{} {}", values(element, "id id-ref"), is_plain_set(element)),
    })
}

fn interval_key(element: &Element) -> Option<String> {
    let interval = parse_duration(element.get("interval")?)?;
    Some(format!("{} {}", element.get("name")?, interval.as_millis()))
}

/// What an element applies to, so that a changed score, interval or device list replaces the old one.
fn subject_key(element: &Element) -> Option<String> {
    let is_move_or_ban = element.get("id").is_some_and(|id| id.starts_with("cli-"));
    Some(match kind(element) {
        "op" => values(element, "name role"),
        "fencing-level" => {
            values(element, "index target target-pattern target-attribute target-value")
        }
        "port-mapping" | "storage-mapping" => values(element, "port range target-dir"),
        _ if is_plain_set(element) => String::new(),
        _ if is_constraint(element) && element.children.is_empty() && !is_move_or_ban => values(
            element,
            "rsc rsc-pattern node role rsc-role with-rsc with-rsc-role first first-action then then-action ticket",
        ),
        _ => return None,
    })
}
