//! The current cluster state, unpacked from the configuration and the history.

use std::ops::Deref;

use rota_cib::Cib;
use rota_types::WallTime;

use crate::definitions::Definitions;
use crate::history;
use crate::model::WorkingSet;
use crate::options::{Options, Semantics};
use crate::unpack::constraints;

/// The read-only input of placement and action creation, which store their results separately.
pub(crate) struct SchedulerInput<'a>(WorkingSet<'a>);

impl<'a> SchedulerInput<'a> {
    /// Adds the constraints to the result of [`unpack_state`]. They come last because they may refer to resources found
    /// in the history.
    pub fn with_constraints(mut world: WorkingSet<'a>, options: &Options) -> Self {
        if options.needs_device && world.props.fencing_enabled && !world.has_fencer {
            for rsc in world.rscs.iter_mut() {
                rsc.management.unmanage();
                rsc.unmanaged_on.clone_from(&rsc.running_on);
            }
        }
        constraints::unpack(&mut world);
        history::renew_locks(&mut world);
        history::lose_tickets(&mut world);
        history::index_probed_nodes(&mut world);
        Self(world)
    }
}

impl<'a> Deref for SchedulerInput<'a> {
    type Target = WorkingSet<'a>;

    fn deref(&self) -> &WorkingSet<'a> {
        &self.0
    }
}

/// Unpacks the nodes, the resources and their current state.
pub(crate) fn unpack_state<'a>(cib: &'a Cib, now: WallTime, options: &Options) -> WorkingSet<'a> {
    unpack_live_state(cib, now, options, &Definitions::default())
}

/// Like [`unpack_state`], with the definitions that a live cluster's instances run with.
pub(crate) fn unpack_live_state<'a>(
    cib: &'a Cib,
    now: WallTime,
    options: &Options,
    definitions: &Definitions,
) -> WorkingSet<'a> {
    let mut world = crate::unpack::build_working_set(cib, now.0, &options.zone);
    world.options.clone_from(options);
    if let Some(quorum) = options.quorum {
        world.quorum = quorum;
    }
    if options.alone {
        world.cancel_member_fencing();
    }
    for witness in cib.config.nodes.iter().filter(|node| node.is_witness()) {
        if let Some(&nid) = world.node_by_name.get(&witness.uname) {
            world.nodes[nid].is_witness = options.semantics == Semantics::Live;
        }
    }
    history::fence_on_quorum_loss(&mut world);
    world.set_definitions(definitions);
    history::unpack(&mut world);
    // Sort by priority. All output follows this order.
    let mut top = std::mem::take(&mut world.top_level);
    top.sort_by_key(|&rid| -world.rscs[rid].meta.priority);
    world.top_level = top;
    world
}
