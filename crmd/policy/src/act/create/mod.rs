//! For each resource the actions that bring it from where it is to where it should be.

mod bundle;
mod collective;
mod make;
mod primitive;

use crate::act::actions::Actions;
use crate::assign::Assignment;
use crate::model::{Kind, Rid};

pub(crate) use collective::{
    await_members, down_in_part, least_points, one_after_other, under_way,
};
pub(crate) use make::act;

/// Creates the actions of all resources.
pub(crate) fn run(world: &Assignment<'_>, acts: &mut Actions) {
    for rid in world.turns.clone() {
        resource(world, acts, rid);
    }
}

fn resource(world: &Assignment<'_>, acts: &mut Actions, rid: Rid) {
    match world.rscs[rid].kind.clone() {
        Kind::Primitive => primitive::primitive(world, acts, rid),
        Kind::Group { ordered, .. } => {
            for child in world.rscs[rid].children.clone() {
                resource(world, acts, child);
            }
            collective::group(world, acts, rid, ordered);
        }
        Kind::Clone(conf) => {
            for child in world.rscs[rid].children.clone() {
                resource(world, acts, child);
            }
            collective::clone(world, acts, rid, conf.promotable);
            if world.rscs[rid].notify {
                crate::act::notify::create(world, acts, rid);
            }
        }
        Kind::Bundle(conf) => {
            let parts = conf.replicas.iter().flat_map(|r| [r.ip, Some(r.container), r.remote]);
            for part in parts.chain([conf.clone]).flatten() {
                resource(world, acts, part);
            }
            bundle::actions(world, acts, rid, &conf);
        }
    }
}
