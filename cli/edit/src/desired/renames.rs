//! Finds what operators have attached to a resource that a file may be renaming.
//!
//! Pruning a resource removes its bans and its `target-role`. If its service lives on under another id, that would
//! start it, or let it onto a banned node.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::nvset::NvSet;
use rota_cib::resource::Primitive;
use rota_cib::{Config, Text};

use super::ownership::Ownership;
use super::runtime_state::Value;
use crate::nvsets::first_value;
use crate::references::remove_with_references;

/// The meta attributes and the primitives of each resource at any depth, by id.
type Resources<'c> = BTreeMap<&'c str, (&'c [NvSet], &'c [Primitive])>;

/// Describes each intervention and foreign constraint that would not pass to a pruned resource's successor. `merged`
/// still has the references to the pruned resources.
pub(super) fn lost_interventions(
    current: &Config,
    merged: &Config,
    ownership: &Ownership,
) -> Vec<String> {
    let (before, after) = (resources(current), resources(merged));
    let added = Vec::from_iter(after.iter().filter(|(id, _)| !before.contains_key(*id)));
    let has_same_service = |old: &[Primitive], new: &[Primitive]| {
        let is_successor = |old: &Primitive, new: &Primitive| {
            old.id == new.id
                || !before.contains_key(new.id.as_str())
                    && (&old.provider, &old.agent, &old.template)
                        == (&new.provider, &new.agent, &new.template)
        };
        old.iter().any(|old| new.iter().any(|new| is_successor(old, new)))
    };
    let pruned = before.iter().filter(|(id, _)| !after.contains_key(*id));
    let renamed = pruned.filter(|(_, (_, old))| {
        old.iter().any(|it| after.contains_key(it.id.as_str()))
            || added.iter().any(|(_, (_, new))| has_same_service(old, new))
    });
    let renamed: BTreeSet<Text> = renamed.map(|(id, _)| Text::from(*id)).collect();
    if renamed.is_empty() {
        return Vec::new();
    }
    let mut rest = merged.clone();
    remove_with_references(&mut rest, &renamed);
    let constraints = merged.constraints.iter().filter(|it| !rest.constraints.contains(it));
    let is_redeclared = |value: &Value| {
        let old = before.get(value.place.owner.as_str()).map_or(&[][..], |it| it.1);
        added.iter().any(|(_, (meta, new))| {
            first_value(meta, &value.place.name).map(Text::as_str) == value.text.as_deref()
                && has_same_service(old, new)
        })
    };
    let values = ownership.interventions();
    let values =
        values.filter(|it| renamed.contains(it.place.owner.as_str()) && !is_redeclared(it));
    let lost =
        constraints.map(|it| it.id().to_string()).chain(values.map(|it| it.place.to_string()));
    let describe = |what| {
        format!(
            "--prune would delete {what} together with a resource that the file seems to rename, although the file \
             does not own it"
        )
    };
    lost.map(describe).collect()
}

fn resources(config: &Config) -> Resources<'_> {
    let mut found = Resources::new();
    for top in &config.resources {
        found.insert(top.id(), (top.meta(), top.primitives()));
        found.extend(top.group().map(|it| (it.id.as_str(), (&it.meta[..], &it.members[..]))));
        for primitive in top.primitives() {
            found.insert(&primitive.id, (&primitive.meta, std::slice::from_ref(primitive)));
        }
    }
    found
}
