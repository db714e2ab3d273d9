//! `priority-fencing-delay`: lets the partition with the more important resources win a fence race.

use std::collections::BTreeMap;
use std::time::Duration;

use rota_cib::Cib;
use rota_cib::constraint::Role;
use rota_cib::zone::Zone;
use rota_ids::{NodeName, WallTime};

use crate::asked::Options;
use crate::facts::state;
use crate::model::{Nid, Node, NodeSort, Rid, World};

/// Seconds to wait before fencing a node (`priority-fencing-delay` in "Cluster-Wide Configuration" of Pacemaker
/// Explained).
///
/// The delay applies only if this partition is not a majority, the target is a full member with the highest total
/// resource priority, and the totals are not all equal. A promoted instance with a non-zero priority counts one more.
pub(crate) fn delay_s(world: &World<'_>, nid: Nid) -> u32 {
    let delay = world.opts.priority_fencing_delay_s;
    if delay == 0 || world.nodes[nid].sort != NodeSort::Member {
        return 0;
    }
    let members = || world.nodes.iter().filter(|n| n.sort == NodeSort::Member);
    let here = members().filter(|n| n.found.online).count();
    if here > members().count() / 2 {
        return 0;
    }
    let weights: Vec<i64> = members().map(|n| weight(world, n)).collect();
    let (top, least) = (weights.iter().max().copied(), weights.iter().min().copied());
    if top == least || Some(weight(world, &world.nodes[nid])) != top { 0 } else { delay }
}

/// `priority-fencing-delay` and the node priorities that it compares.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PriorityFencing {
    /// Zero where it is not set.
    pub delay: Duration,
    /// The total priority of the resources on each node.
    pub weights: BTreeMap<NodeName, i64>,
}

/// Computes the priorities for a two-node fence race, in which the scheduler does not run. `zone` applies to dates in
/// rules.
pub fn priority_fencing(cib: &Cib, now: WallTime, zone: &Zone) -> PriorityFencing {
    let world = state(cib, now, &Options { zone: zone.clone(), ..Options::default() });
    let weigh = |node: &Node| (NodeName(node.name.clone()), weight(&world, node));
    PriorityFencing {
        delay: Duration::from_secs(u64::from(world.opts.priority_fencing_delay_s)),
        weights: world.nodes.iter().map(weigh).collect(),
    }
}

/// The total priority of the resources on a node.
pub(super) fn weight(world: &World<'_>, node: &Node) -> i64 {
    let of = |rid: &Rid| {
        let rsc = &world.rscs[*rid];
        let base = i64::from(rsc.meta.priority);
        base + i64::from(base != 0 && rsc.role == Role::Promoted)
    };
    node.running.iter().map(of).sum()
}
