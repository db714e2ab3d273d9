//! `priority-fencing-delay`: lets the partition with the more important resources win a fence race.

use std::collections::BTreeMap;
use std::time::Duration;

use rota_cib::Cib;
use rota_cib::constraint::Role;
use rota_cib::zone::Zone;
use rota_types::{NodeName, WallTime};

use crate::input::unpack_state;
use crate::model::{Node, NodeIdx, NodeType, ResourceIdx, WorkingSet};
use crate::options::Options;

/// Seconds to wait before fencing a node (`priority-fencing-delay` in "Cluster-Wide Configuration" of Pacemaker
/// Explained).
///
/// The delay applies only if this partition is not a majority, the target is a full member with the highest total
/// resource priority, and the totals are not all equal. A promoted instance with a non-zero priority adds 1 to its
/// node's total.
pub(crate) fn priority_delay_s(world: &WorkingSet<'_>, nid: NodeIdx) -> u32 {
    let delay = world.props.priority_fencing_delay_s;
    if delay == 0 || world.nodes[nid].kind != NodeType::Member {
        return 0;
    }
    let members = || world.nodes.iter().filter(|n| n.kind == NodeType::Member);
    let online = members().filter(|n| n.status.online).count();
    if online > members().count() / 2 {
        return 0;
    }
    let weights: Vec<i64> = members().map(|n| node_priority(world, n)).collect();
    let (highest, lowest) = (weights.iter().max().copied(), weights.iter().min().copied());
    if highest == lowest || Some(node_priority(world, &world.nodes[nid])) != highest {
        0
    } else {
        delay
    }
}

/// `priority-fencing-delay` and the node priorities that it compares.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PriorityFencing {
    /// The value of `priority-fencing-delay`; zero if it is not set.
    pub delay: Duration,
    /// The total priority of the resources on each node.
    pub weights: BTreeMap<NodeName, i64>,
}

/// Computes the priorities for a two-node fence race, in which the scheduler does not run. `zone` applies to dates in
/// rules.
pub fn priority_fencing(cib: &Cib, now: WallTime, zone: &Zone) -> PriorityFencing {
    let world = unpack_state(cib, now, &Options { zone: zone.clone(), ..Options::default() });
    let weigh = |node: &Node| (NodeName(node.name.clone()), node_priority(&world, node));
    PriorityFencing {
        delay: Duration::from_secs(u64::from(world.props.priority_fencing_delay_s)),
        weights: world.nodes.iter().map(weigh).collect(),
    }
}

/// The total priority of the resources on a node.
pub(super) fn node_priority(world: &WorkingSet<'_>, node: &Node) -> i64 {
    let priority_of = |rid: &ResourceIdx| {
        let rsc = &world.rscs[*rid];
        let base = i64::from(rsc.meta.priority);
        base + i64::from(base != 0 && rsc.role == Role::Promoted)
    };
    node.running.iter().map(priority_of).sum()
}
