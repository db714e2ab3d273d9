//! Keeps a filtered document valid, and keeps edits of it from deleting the hidden parts.

use std::collections::BTreeSet;

use rota_cib::Config;
use rota_cib::change::{Change, Edit, Item};
use rota_cib::resource::{CloneChild, Group, Resource};
use rota_tree::Element;

/// Removes elements that are invalid without their hidden parts, such as a clone of a hidden primitive.
pub fn leave_out_shells(element: &mut Element) {
    element.children.iter_mut().for_each(leave_out_shells);
    element.children.retain(|child| !is_shell(child));
}

fn is_shell(element: &Element) -> bool {
    let holds = |names: &[&str]| element.children.iter().any(|one| names.contains(&&*one.name));
    match element.name.as_str() {
        "primitive" | "template" | "op" | "alert" | "recipient" => {
            element.attributes.iter().all(|(name, _)| name == "id")
        }
        "clone" | "master" => !holds(&["primitive", "group"]),
        "bundle" => !holds(&["docker", "podman", "rkt"]),
        _ => false,
    }
}

/// Restores the hidden members of the groups in a change, because an edit replaces a whole group.
pub fn keep_hidden_members(change: &mut Change, present: &Config, seen: &Config) {
    let Change::Configure(asked) = change else { return };
    let seen: BTreeSet<&str> = seen.all_primitives().map(|one| one.id.as_str()).collect();
    for group in asked.edits.iter_mut().filter_map(group_of) {
        let known = present.resource_holding(&group.id).and_then(Resource::group);
        // Insert each hidden member after its former predecessor.
        let mut at = 0;
        for member in known.iter().flat_map(|known| &known.members) {
            match group.members.iter().position(|one| one.id == member.id) {
                Some(place) => at = place + 1,
                None if seen.contains(member.id.as_str()) => {}
                None => {
                    group.members.insert(at, member.clone());
                    at += 1;
                }
            }
        }
    }
}

fn group_of(edit: &mut Edit) -> Option<&mut Group> {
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
