//! Removing resources, and all that refers to them.

use std::collections::BTreeSet;

use rota_cib::constraint::{Constraint, ResourceSet, Role};
use rota_cib::fencing::Level;
use rota_cib::resource::{Clone_, CloneChild, Group, Resource};
use rota_cib::validate::unsupported::is_remote;
use rota_cib::{Config, Text};

use super::nvsets::first_value;

/// The given resources, their children, and the parents that would become empty.
pub(super) fn expand_deletion(config: &Config, ids: &[Text]) -> BTreeSet<Text> {
    let mut removed: BTreeSet<Text> = ids.iter().cloned().collect();
    for resource in &config.resources {
        let all = resource.ids();
        // Deleting a parent deletes its children.
        let group = resource.group();
        if removed.contains(resource.id()) || group.is_some_and(|group| removed.contains(&group.id))
        {
            removed.extend(all.into_iter().map(Text::from));
            continue;
        }
        let primitives = resource.primitives();
        let is_bundle = matches!(resource, Resource::Bundle(_));
        if !primitives.is_empty()
            && !is_bundle
            && primitives.iter().all(|p| removed.contains(&p.id))
        {
            removed.extend(all.into_iter().map(Text::from));
        }
    }
    removed
}

/// Removes resources and all references to them. Returns messages about removed constraints and fencing levels.
pub(super) fn remove_with_references(config: &mut Config, removed: &BTreeSet<Text>) -> Vec<String> {
    let deleted = config.all_primitives().filter(|primitive| removed.contains(&primitive.id));
    let nodes: Vec<Text> = deleted
        .filter_map(
            |it| if is_remote(it) { Some(&it.id) } else { first_value(&it.meta, "remote-node") },
        )
        .cloned()
        .collect();
    remove_resources(config, removed);
    // An emptied tag is deleted, along with references to it.
    let mut named = removed.clone();
    config.tags.retain_mut(|tag| {
        let before = tag.references.len();
        tag.references.retain(|id| !removed.contains(id));
        let keep = before == 0 || !tag.references.is_empty();
        if !keep {
            named.insert(tag.id.clone());
        }
        keep
    });
    let mut messages = remove_constraints(config, &named);
    messages.extend(remove_locations_on(config, &nodes));
    config.fencing_topology.retain_mut(|level: &mut Level| {
        let before = level.devices.len();
        level.devices.retain(|device| !removed.contains(device));
        if level.devices.is_empty() && before > 0 {
            messages.push(format!("removed the fencing level '{}'", level.id));
        }
        !level.devices.is_empty()
    });
    for role in &mut config.acls.roles {
        role.permissions.retain(|permission| {
            !permission.iter().any(|(name, value)| name == "reference" && removed.contains(value))
        });
    }
    messages
}

/// Removes the location constraints that name deleted remote or guest nodes, and returns a message for each.
fn remove_locations_on(config: &mut Config, nodes: &[Text]) -> Vec<String> {
    let names_node = |constraint: &mut Constraint| matches!(constraint, Constraint::Location(c) if c.node.as_ref().is_some_and(|node| nodes.contains(node)));
    config
        .constraints
        .extract_if(.., names_node)
        .map(|it| format!("removed the constraint '{}'", it.id()))
        .collect()
}

fn remove_resources(config: &mut Config, removed: &BTreeSet<Text>) {
    config.resources.retain(|resource| !removed.contains(resource.id()));
    let prune = |group: &mut Group| group.members.retain(|member| !removed.contains(&member.id));
    for resource in &mut config.resources {
        match resource {
            Resource::Group(group)
            | Resource::Clone(Clone_ { child: CloneChild::Group(group), .. }) => prune(group),
            Resource::Bundle(bundle) => {
                if bundle.primitive.as_ref().is_some_and(|p| removed.contains(&p.id)) {
                    bundle.primitive = None;
                }
            }
            Resource::Primitive(_)
            | Resource::Clone(Clone_ { child: CloneChild::Primitive(_), .. }) => {}
        }
    }
}

/// Removes deleted resources from sets. Returns false if that removed the last set.
fn prune_sets(sets: &mut Vec<ResourceSet>, removed: &BTreeSet<Text>) -> bool {
    let before = sets.len();
    sets.retain_mut(|set| {
        let had = set.resources.len();
        set.resources.retain(|id| !removed.contains(id));
        had == 0 || !set.resources.is_empty()
    });
    before == 0 || !sets.is_empty()
}

/// Removes constraints on deleted resources, and returns a message for each.
pub(super) fn remove_constraints(config: &mut Config, removed: &BTreeSet<Text>) -> Vec<String> {
    let mut messages = Vec::new();
    let is_removed = |id: &Option<Text>| id.as_ref().is_some_and(|id| removed.contains(id));
    config.constraints.retain_mut(|constraint| {
        let keep = match constraint {
            Constraint::Location(c) => !is_removed(&c.rsc) && prune_sets(&mut c.sets, removed),
            Constraint::Colocation(c) => {
                !is_removed(&c.rsc) && !is_removed(&c.with_rsc) && prune_sets(&mut c.sets, removed)
            }
            Constraint::Order(c) => {
                !is_removed(&c.first) && !is_removed(&c.then) && prune_sets(&mut c.sets, removed)
            }
            Constraint::Ticket(c) => !is_removed(&c.rsc) && prune_sets(&mut c.sets, removed),
        };
        if !keep {
            messages.push(format!("removed the constraint '{}'", constraint.id()));
        }
        keep
    });
    messages
}

/// Removes the role constraints of a resource that is no longer promotable, and returns a message for each.
pub(super) fn remove_role_constraints(config: &mut Config, id: &Text) -> Vec<String> {
    let is_match = |known: &Option<Text>| known.as_ref() == Some(id);
    let is_promoted = |role: &Option<Role>| matches!(role, Some(Role::Promoted | Role::Unpromoted));
    let changes_role =
        |action: &Option<Text>| matches!(action.as_deref(), Some("promote" | "demote"));
    let mut messages = Vec::new();
    config.constraints.retain(|constraint| {
        let is_obsolete = match constraint {
            Constraint::Location(c) => is_match(&c.rsc) && is_promoted(&c.role),
            Constraint::Colocation(c) => {
                is_match(&c.rsc) && is_promoted(&c.rsc_role)
                    || is_match(&c.with_rsc) && is_promoted(&c.with_rsc_role)
            }
            Constraint::Order(c) => {
                is_match(&c.first) && changes_role(&c.first_action)
                    || is_match(&c.then) && changes_role(&c.then_action)
            }
            Constraint::Ticket(_) => false,
        };
        if is_obsolete {
            messages.push(format!(
                "removed the constraint '{}': the resource is no longer promotable",
                constraint.id()
            ));
        }
        !is_obsolete
    });
    messages
}

/// Redirects references from `old` to `new`, when cloning or uncloning.
pub(super) fn redirect_references(config: &mut Config, old: &str, new: &Text) {
    let redirect = |id: &mut Option<Text>| {
        if id.as_deref() == Some(old) {
            *id = Some(new.clone());
        }
    };
    let redirect_in_sets = |sets: &mut Vec<ResourceSet>| {
        for id in sets.iter_mut().flat_map(|set| &mut set.resources).filter(|id| *id == old) {
            *id = new.clone();
        }
    };
    for constraint in &mut config.constraints {
        match constraint {
            Constraint::Location(c) => {
                redirect(&mut c.rsc);
                redirect_in_sets(&mut c.sets);
            }
            Constraint::Colocation(c) => {
                redirect(&mut c.rsc);
                redirect(&mut c.with_rsc);
                redirect_in_sets(&mut c.sets);
            }
            Constraint::Order(c) => {
                redirect(&mut c.first);
                redirect(&mut c.then);
                redirect_in_sets(&mut c.sets);
            }
            Constraint::Ticket(c) => {
                redirect(&mut c.rsc);
                redirect_in_sets(&mut c.sets);
            }
        }
    }
    if config.top_level_resource(old).is_none() {
        redirect_other_references(config, old, new);
    }
}

/// Redirects references in tags, fencing levels and ACLs. Call this only if `old` no longer exists, because those
/// elements may validly name a clone's child.
fn redirect_other_references(config: &mut Config, old: &str, new: &Text) {
    for tag in &mut config.tags {
        let has_new = tag.references.contains(new);
        tag.references.retain(|id| id != old || !has_new);
        tag.references.iter_mut().filter(|id| *id == old).for_each(|id| *id = new.clone());
    }
    let devices = config.fencing_topology.iter_mut().flat_map(|level| &mut level.devices);
    devices.filter(|id| *id == old).for_each(|id| *id = new.clone());
    let permissions = config.acls.roles.iter_mut().flat_map(|role| &mut role.permissions).flatten();
    for (_, id) in permissions.filter(|(name, id)| name == "reference" && id == old) {
        *id = new.clone();
    }
}
