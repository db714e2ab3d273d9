//! Keeps an ACL-filtered CIB valid, and prevents edits based on it from deleting hidden elements.

use std::collections::BTreeSet;

use crate::Config;
use crate::change::{Change, Edit, Item};
use crate::dom::Element;
use crate::resource::{CloneChild, Group, Resource};

/// Removes elements that are invalid without their hidden parts, such as a clone of a hidden primitive.
pub fn remove_incomplete(element: &mut Element) {
    element.children.iter_mut().for_each(remove_incomplete);
    element.children.retain(|child| !is_incomplete(child));
}

fn is_incomplete(element: &Element) -> bool {
    let has_child = |names: &[&str]| element.children.iter().any(|one| names.contains(&&*one.name));
    match element.name.as_str() {
        "primitive" | "template" | "op" | "alert" | "recipient" => {
            element.attributes.iter().all(|(name, _)| name == "id")
        }
        "clone" | "master" => !has_child(&["primitive", "group"]),
        "bundle" => !has_child(&["docker", "podman", "rkt"]),
        _ => false,
    }
}

/// Restores the hidden members of the groups in a change, because an edit replaces a whole group.
pub fn keep_hidden_members(change: &mut Change, current: &Config, visible: &Config) {
    let Change::Configure(request) = change else { return };
    let visible: BTreeSet<&str> = visible.all_primitives().map(|one| one.id.as_str()).collect();
    for group in request.edits.iter_mut().filter_map(edited_group) {
        let known = current.top_level_resource(&group.id).and_then(Resource::group);
        // Insert each hidden member after its former predecessor.
        let mut at = 0;
        for member in known.iter().flat_map(|known| &known.members) {
            match group.members.iter().position(|one| one.id == member.id) {
                Some(place) => at = place + 1,
                None if visible.contains(member.id.as_str()) => {}
                None => {
                    group.members.insert(at, member.clone());
                    at += 1;
                }
            }
        }
    }
}

fn edited_group(edit: &mut Edit) -> Option<&mut Group> {
    let Edit::Put { item, .. } = edit else { return None };
    match &mut **item {
        Item::Resource(Resource::Group(group)) => Some(group),
        Item::Resource(Resource::Clone(clone)) => match &mut clone.child {
            CloneChild::Group(group) => Some(group),
            CloneChild::Primitive(_) => None,
        },
        _ => None,
    }
}
