//! What is left of a document when parts are hidden is a document still, and what somebody makes of it does
//! not lose the parts that they never saw.

use std::collections::BTreeSet;

use rota_cib::Config;
use rota_cib::change::{Change, Edit, Item};
use rota_cib::resource::{CloneChild, Group, Resource};
use rota_tree::Element;

/// Leaves out what is nothing without its hidden parts: a clone of a hidden service, a hidden service of which
/// one option may be read.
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

/// Puts members back into the groups of a change that whoever made it has not `seen`: a group travels whole.
pub fn keep_hidden_members(change: &mut Change, present: &Config, seen: &Config) {
    let Change::Configure(asked) = change else { return };
    let seen: BTreeSet<&str> = seen.all_primitives().map(|one| one.id.as_str()).collect();
    for group in asked.edits.iter_mut().filter_map(group_of) {
        let known = present.resource_holding(&group.id).and_then(Resource::group);
        // Each comes behind the one that it was behind.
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
