//! Creates the actions that bring each resource from its current state to its assigned node and role.

mod action;
mod bundle;
mod collective;
mod primitive;

use crate::assign::Assignment;
use crate::model::{ResourceIdx, ResourceKind};
use crate::schedule::actions::Actions;

pub(crate) use action::ensure_action;
pub(crate) use collective::{
    keep_clone_min_starts, keep_partial_stops, order_clone_after_members, sequence_ordered_clones,
    wait_for_pending_starts,
};

/// Creates the actions of all resources.
pub(crate) fn create_all(world: &Assignment<'_>, acts: &mut Actions) {
    for rid in world.assign_order.clone() {
        create_for_resource(world, acts, rid);
    }
}

fn create_for_resource(world: &Assignment<'_>, acts: &mut Actions, rid: ResourceIdx) {
    match world.rscs[rid].kind.clone() {
        ResourceKind::Primitive => primitive::create_actions(world, acts, rid),
        ResourceKind::Group { ordered, .. } => {
            for child in world.rscs[rid].children.clone() {
                create_for_resource(world, acts, child);
            }
            collective::create_group_actions(world, acts, rid, ordered);
        }
        ResourceKind::Clone(conf) => {
            for child in world.rscs[rid].children.clone() {
                create_for_resource(world, acts, child);
            }
            collective::create_clone_actions(world, acts, rid, conf.promotable);
            if world.rscs[rid].notify {
                crate::schedule::notify::create(world, acts, rid);
            }
        }
        ResourceKind::Bundle(conf) => {
            let parts = conf.replicas.iter().flat_map(|r| [r.ip, Some(r.container), r.remote]);
            for part in parts.chain([conf.clone]).flatten() {
                create_for_resource(world, acts, part);
            }
            bundle::create_actions(world, acts, rid, &conf);
        }
    }
}
