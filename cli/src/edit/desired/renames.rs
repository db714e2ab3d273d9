//! Finds what operators have attached to a resource that a file may be renaming.
//!
//! Pruning a resource removes its bans and its `target-role`. If its service lives on under another id, that would
//! start it, or let it onto a banned node.

use std::collections::BTreeSet;

use rota_cib::resource::{Primitive, Resource};
use rota_cib::{Config, Text};

use super::ownership::Ownership;
use crate::edit::references::remove_with_references;

/// Describes each intervention and foreign constraint that would not pass to a pruned resource's successor. `merged`
/// still has the references to the pruned resources.
pub(super) fn lost_interventions(
    current: &Config,
    merged: &Config,
    ownership: &Ownership,
) -> Vec<String> {
    let renamed = possibly_renamed(current, merged);
    if renamed.is_empty() {
        return Vec::new();
    }
    let mut rest = merged.clone();
    remove_with_references(&mut rest, &renamed);
    let constraints = merged.constraints.iter().filter(|it| !rest.constraints.contains(it));
    let values = ownership.interventions().filter(|it| renamed.contains(it.owner.as_str()));
    let lost = constraints.map(|it| it.id().to_string()).chain(values.map(ToString::to_string));
    let describe = |what| {
        format!(
            "--prune would delete {what} together with a resource that the file seems to rename, although the file \
             does not own it"
        )
    };
    lost.map(describe).collect()
}

/// The pruned resources of which a member remains, or has the agent of a new resource.
fn possibly_renamed(current: &Config, merged: &Config) -> BTreeSet<Text> {
    let ids = |config: &Config| -> BTreeSet<Text> {
        config.resources.iter().flat_map(Resource::ids).map(Text::from).collect()
    };
    let agent = |it: &Primitive| (it.provider.clone(), it.agent.clone(), it.template.clone());
    let (before, after) = (ids(current), ids(merged));
    let added = merged.all_primitives().filter(|it| !before.contains(&it.id));
    let new_agents = BTreeSet::from_iter(added.map(agent));
    let lives_on = |it: &Primitive| after.contains(&it.id) || new_agents.contains(&agent(it));
    let mut found = BTreeSet::new();
    for top in &current.resources {
        let members = Vec::from_iter(top.primitives().iter().filter(|it| lives_on(it)));
        if !members.is_empty() {
            found.extend(members.iter().map(|it| it.id.clone()));
            found.extend([top.id()].into_iter().chain(top.group().map(|it| &it.id)).cloned());
        }
    }
    &found - &after
}
