//! Keeps a resource from being activated while it may be running on a remote or guest node that cannot be probed.

use rota_cib::constraint::Role;
use smol_str::format_smolstr;

use crate::assign::Assignment;
use crate::limits::resource_limits;
use crate::model::{GuestSession, NodeIdx, ResourceIdx};
use crate::schedule::actions::{ActionIdx, ActionKind, ActionReason, Actions, edge};
use crate::schedule::probe::{is_discovery_enabled, is_guest_in_transition, is_state_known};

/// Blocks those activations, or orders them after the actions that settle the node's state.
pub(super) fn hold_activations(world: &Assignment<'_>, acts: &mut Actions) {
    let mut exclusive = None;
    for (nid, node) in world.nodes.enumerate().filter(|(_, it)| it.discovery_enabled) {
        let hold = match node.container {
            _ if node.is_fencing_withheld() => Hold::Block,
            Some(container) if node.session == GuestSession::Unknown => {
                guest_hold(world, acts, nid, container)
            }
            _ => continue,
        };
        for &(rid, aid) in &*exclusive.get_or_insert_with(|| exclusive_activations(world, acts)) {
            if is_state_known(world, rid, nid) || !is_discovery_enabled(world, rid, nid) {
                continue;
            }
            match &hold {
                Hold::After(firsts) => {
                    firsts.iter().for_each(|&first| acts.order(first, aid, edge::ORDER))
                }
                Hold::Block => {
                    let act = &mut acts.acts[aid];
                    let reason = format_smolstr!(
                        "it may be running on {}, which cannot be probed",
                        node.name
                    );
                    (act.runnable, act.never_runnable, act.has_blocking_reason) =
                        (false, true, true);
                    act.reason = Some(ActionReason::Described(reason));
                }
            }
        }
    }
}

enum Hold {
    Block,
    After(Vec<ActionIdx>),
}

/// A guest runs nothing once its container is known to be stopped. Otherwise it is probed when it has connected.
fn guest_hold(
    world: &Assignment<'_>,
    acts: &Actions,
    guest: NodeIdx,
    container: ResourceIdx,
) -> Hold {
    let firsts = if world.rscs[container].running_on.is_empty() {
        let mut probes = acts.find_all(container, ActionKind::Monitor);
        probes.retain(|&it| acts.acts[it].interval_ms == 0);
        probes
    } else if world.placement[container].next_role == Some(Role::Stopped) {
        acts.find_all(container, ActionKind::Stop)
    } else if is_guest_in_transition(world, guest) {
        // A migrating container may depend on the resource, and so cannot be waited for.
        let mut stops = acts.find_all(container, ActionKind::Stop);
        stops.retain(|_| !world.rscs[container].meta.allow_migrate);
        stops
    } else if world.presence[guest].online {
        Vec::new()
    } else {
        return Hold::Block;
    };
    let is_unreachable =
        |&it: &ActionIdx| acts.acts[it].node.is_some_and(|nid| world.nodes[nid].pending);
    if firsts.iter().any(is_unreachable) { Hold::Block } else { Hold::After(firsts) }
}

/// The starts and promotions that add an instance to a role with a cluster-wide limit.
fn exclusive_activations(world: &Assignment<'_>, acts: &Actions) -> Vec<(ResourceIdx, ActionIdx)> {
    let activations = acts.acts.enumerate().filter_map(|(aid, act)| {
        let rid = act.rid.filter(|&it| act.runnable && world.rscs[it].is_primitive())?;
        let is_exclusive = match act.kind {
            ActionKind::Start => {
                world.rscs[rid].running_on.is_empty()
                    && resource_limits(world, rid, &[]).active_max.is_some()
            }
            ActionKind::Promote => world.rscs[rid].role != Role::Promoted,
            _ => false,
        };
        is_exclusive.then_some((rid, aid))
    });
    activations.collect()
}
