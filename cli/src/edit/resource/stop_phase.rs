//! Stops resources before deleting them, because their ordering, stop timeout and `on-fail` are deleted with them.
//!
//! Without those a stop can fail and get the node fenced: a volume may still be in use by its filesystem, or a database
//! may need more than the default timeout.

use std::collections::BTreeSet;

use rota_cib::constraint::Constraint;
use rota_cib::fresh::Ids;
use rota_cib::resource::Resource;
use rota_cib::{Config, Text};

use super::super::{find, refs, sets};
use super::group::group_mut;

/// The configuration in which the resources to be deleted are stopped, and all others keep running.
pub(super) fn stopped(config: &Config, gone: &BTreeSet<Text>) -> Option<Config> {
    let mut stopped = config.clone();
    let mut ids = Ids::all(config);
    detach(&mut stopped, gone.clone(), &mut ids);
    for resource in &config.resources {
        let is_whole = gone.contains(resource.id());
        let going = resource.ids().into_iter().filter(|id| gone.contains(*id));
        for id in going {
            // A child's own target role would keep it running.
            let role = if is_whole && id != resource.id().as_str() { "" } else { "Stopped" };
            let found = find::need(&mut stopped, id).ok()?;
            let base = format!("{id}-meta_attributes");
            sets::set_values(found.meta(), &base, &[("target-role", role)], &mut ids);
        }
        // Move deleted members to the end, so that stopping them stops no other member.
        if let Some(group) = resource.group().and_then(|group| group_mut(&mut stopped, &group.id)) {
            group.members.sort_by_key(|member| gone.contains(&member.id));
        }
    }
    Some(stopped)
}

/// Cuts the ties between deleted and remaining resources, and keeps those within each side. The deletion starts
/// from the result, so whatever the remaining resources lose here is lost for good.
fn detach(config: &mut Config, mut gone: BTreeSet<Text>, ids: &mut Ids) {
    for tag in config.tags.iter_mut().filter(|tag| !tag.references.is_empty()) {
        if tag.references.iter().all(|id| gone.contains(id)) {
            gone.insert(tag.id.clone());
        } else {
            tag.references.retain(|id| !gone.contains(id));
        }
    }
    let resources = config.resources.iter().flat_map(Resource::ids).map(Text::from);
    let tags = config.tags.iter().map(|tag| tag.id.clone());
    let templates = config.templates.iter().map(|template| template.id.clone());
    let staying = resources.chain(tags).chain(templates).filter(|id| !gone.contains(id)).collect();
    for constraint in std::mem::take(&mut config.constraints) {
        match (without(&constraint, &gone), without(&constraint, &staying)) {
            (Some(kept), Some(going)) => {
                config.constraints.push(kept);
                config.constraints.extend(stop_order(going, ids));
            }
            (kept, going) => config.constraints.extend(kept.or(going)),
        }
    }
}

/// What is left of a constraint when these resources are removed.
fn without(constraint: &Constraint, removed: &BTreeSet<Text>) -> Option<Constraint> {
    let mut alone = Config { constraints: vec![constraint.clone()], ..Config::default() };
    refs::remove_constraints(&mut alone, removed);
    alone.constraints.pop()
}

/// The deleted resources' part of an ordered set, under ids of its own. It is removed with them.
fn stop_order(part: Constraint, ids: &mut Ids) -> Option<Constraint> {
    let Constraint::Order(mut order) = part else { return None };
    order.sets.retain(|set| !set.resources.is_empty());
    order.id = ids.fresh(&format!("{}-while-deleting", order.id));
    for set in &mut order.sets {
        set.id = ids.fresh(&format!("{}-set", order.id)).into();
    }
    let members: usize = order.sets.iter().map(|set| set.resources.len()).sum();
    (members > 1).then_some(Constraint::Order(order))
}
