//! The current cluster state, unpacked from the configuration and the history.

use std::ops::Deref;

use rota_cib::Cib;
use rota_ids::WallTime;

use crate::asked::{Options, Semantics};
use crate::history;
use crate::model::World;
use crate::read::constraints;

/// The read-only input of placement and action creation, which store their results separately.
pub(crate) struct Facts<'a>(World<'a>);

impl<'a> Facts<'a> {
    /// Adds the constraints to a [`state`]. They come last because they may refer to resources found in the history.
    pub fn gather(mut world: World<'a>, options: &Options) -> Self {
        if options.needs_device && world.opts.fencing && !world.has_fencer {
            for rsc in world.rscs.iter_mut() {
                rsc.control.leave_alone();
                rsc.held_on.clone_from(&rsc.running_on);
            }
        }
        constraints::unpack(&mut world);
        history::renew_locks(&mut world);
        history::lose_tickets(&mut world);
        history::known_names(&mut world);
        Self(world)
    }
}

impl<'a> Deref for Facts<'a> {
    type Target = World<'a>;

    fn deref(&self) -> &World<'a> {
        &self.0
    }
}

/// Unpacks the nodes, the resources and their current state.
pub(crate) fn state<'a>(cib: &'a Cib, now: WallTime, options: &Options) -> World<'a> {
    let mut world = crate::read::world(cib, now.0, &options.zone);
    world.asked.clone_from(options);
    if let Some(quorum) = options.quorum {
        world.quorum = quorum;
    }
    if options.alone {
        world.leave_alone();
    }
    for witness in cib.config.nodes.iter().filter(|node| node.is_witness()) {
        if let Some(&nid) = world.node_by_name.get(&witness.uname) {
            world.nodes[nid].is_witness = options.semantics == Semantics::Live;
        }
    }
    history::quorum_policy(&mut world);
    history::unpack(&mut world);
    // Sort by priority. All output follows this order.
    let mut top = std::mem::take(&mut world.top);
    top.sort_by_key(|&rid| -world.rscs[rid].meta.priority);
    world.top = top;
    world
}
