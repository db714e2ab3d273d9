//! Stops resources before deleting them, where the cluster cannot retain their ordering, stop timeout and `on-fail`.
//!
//! Without its ordering and timeout, a stop can fail and get the node fenced: a volume may still be in use by its
//! filesystem, or a database may need more than the default timeout.

use std::collections::BTreeSet;

use rota_cib::constraint::Constraint;
use rota_cib::id_generator::IdGenerator;
use rota_cib::resource::Resource;
use rota_cib::{Config, Text};

use super::super::{find, nvsets, references};
use super::group::group_mut;

/// The configuration in which the resources to be deleted are stopped, and all others keep running.
pub(crate) fn config_with_stopped(config: &Config, deleted: &BTreeSet<Text>) -> Option<Config> {
    let mut stopped = config.clone();
    let mut ids = IdGenerator::avoiding_all_ids(config);
    detach_deleted(&mut stopped, deleted.clone(), &mut ids);
    for resource in &config.resources {
        let is_whole = deleted.contains(resource.id());
        let deleted_part = resource.ids().into_iter().filter(|id| deleted.contains(*id));
        for id in deleted_part {
            // Remove each child's own `target-role`, which would keep it running when its parent is stopped.
            let role = if is_whole && id != resource.id().as_str() { "" } else { "Stopped" };
            let found = find::require_mut(&mut stopped, id).ok()?;
            let base = format!("{id}-meta_attributes");
            nvsets::set_values(found.meta_mut(), &base, &[("target-role", role)], &mut ids);
        }
        // Move deleted members to the end, so that stopping them stops no other member.
        if let Some(group) = resource.group().and_then(|group| group_mut(&mut stopped, &group.id)) {
            group.members.sort_by_key(|member| deleted.contains(&member.id));
        }
    }
    Some(stopped)
}

/// Removes the constraints and tag references between deleted and remaining resources, and keeps those within either
/// set. The deletion is based on the result, so these removals are permanent.
fn detach_deleted(config: &mut Config, mut deleted: BTreeSet<Text>, ids: &mut IdGenerator) {
    for tag in config.tags.iter_mut().filter(|tag| !tag.references.is_empty()) {
        if tag.references.iter().all(|id| deleted.contains(id)) {
            deleted.insert(tag.id.clone());
        } else {
            tag.references.retain(|id| !deleted.contains(id));
        }
    }
    let resources = config.resources.iter().flat_map(Resource::ids).map(Text::from);
    let tags = config.tags.iter().map(|tag| tag.id.clone());
    let templates = config.templates.iter().map(|template| template.id.clone());
    let staying =
        resources.chain(tags).chain(templates).filter(|id| !deleted.contains(id)).collect();
    for constraint in std::mem::take(&mut config.constraints) {
        match (constraint_without(&constraint, &deleted), constraint_without(&constraint, &staying))
        {
            (Some(remaining_part), Some(deleted_part)) => {
                config.constraints.push(remaining_part);
                config.constraints.extend(temporary_stop_order(deleted_part, ids));
            }
            (remaining_part, deleted_part) => {
                config.constraints.extend(remaining_part.or(deleted_part))
            }
        }
    }
}

/// What is left of a constraint when these resources are removed.
fn constraint_without(constraint: &Constraint, removed: &BTreeSet<Text>) -> Option<Constraint> {
    let mut alone = Config { constraints: vec![constraint.clone()], ..Config::default() };
    references::remove_constraints(&mut alone, removed);
    alone.constraints.pop()
}

/// Turns the deleted resources' part of an ordered set into a separate constraint, which is deleted with them.
fn temporary_stop_order(part: Constraint, ids: &mut IdGenerator) -> Option<Constraint> {
    let Constraint::Order(mut order) = part else { return None };
    order.sets.retain(|set| !set.resources.is_empty());
    order.id = ids.generate(&format!("{}-while-deleting", order.id));
    for set in &mut order.sets {
        set.id = ids.generate(&format!("{}-set", order.id)).into();
    }
    let members: usize = order.sets.iter().map(|set| set.resources.len()).sum();
    (members > 1).then_some(Constraint::Order(order))
}
