//! What is: the configuration and the history, read.

use rota_cib::Cib;
use rota_ids::WallTime;

use crate::asked::Options;
use crate::history;
use crate::model::World;
use crate::read::resources;

/// The tables as far as they say what is: nodes, resources, what runs where.
pub(crate) fn state<'a>(cib: &'a Cib, now: WallTime, options: &Options) -> World<'a> {
    let mut world = resources::world(cib, now.0, &options.zone);
    world.asked.clone_from(options);
    if let Some(quorum) = options.quorum {
        world.quorum = quorum;
    }
    if options.alone {
        world.leave_alone();
    }
    history::quorum_policy(&mut world);
    history::unpack(&mut world);
    // The more important comes first, here and in all lists.
    let mut top = std::mem::take(&mut world.top);
    top.sort_by_key(|&rid| -world.rscs[rid].priority);
    world.top = top;
    world.remember_names();
    world
}
