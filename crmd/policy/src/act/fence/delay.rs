//! How long fencing waits, so that of two halves the more important one wins.

use std::collections::BTreeMap;
use std::time::Duration;

use rota_cib::Cib;
use rota_cib::constraint::Role;
use rota_cib::zone::Zone;
use rota_ids::{NodeName, WallTime};

use crate::asked::Options;
use crate::facts::state;
use crate::model::{Nid, Node, NodeSort, Rid, World};

/// Seconds to wait before a node is fenced, so that in a match of two halves the more important
/// one wins (`priority-fencing-delay` in "Cluster-Wide Configuration" of Pacemaker Explained).
///
/// It counts for full members only, where this partition is no majority, for nodes of the
/// highest total priority of what runs there, if not all are equal. A promoted instance of a
/// resource that has a priority counts for one more.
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

/// `priority-fencing-delay`, and what it goes by.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PriorityFencing {
    /// Zero where it is not set.
    pub delay: Duration,
    /// How important what runs on each node is.
    pub weights: BTreeMap<NodeName, i64>,
}

/// The same for a match of two in which nobody plans. `zone` is where dates in rules are meant.
pub fn priority_fencing(cib: &Cib, now: WallTime, zone: &Zone) -> PriorityFencing {
    let world = state(cib, now, &Options { zone: zone.clone(), ..Options::default() });
    let weigh = |node: &Node| (NodeName(node.name.clone()), weight(&world, node));
    PriorityFencing {
        delay: Duration::from_secs(u64::from(world.opts.priority_fencing_delay_s)),
        weights: world.nodes.iter().map(weigh).collect(),
    }
}

/// How important what runs on a node is, all together.
pub(super) fn weight(world: &World<'_>, node: &Node) -> i64 {
    let of = |rid: &Rid| {
        let rsc = &world.rscs[*rid];
        let base = i64::from(rsc.meta.priority);
        base + i64::from(base != 0 && rsc.role == Role::Promoted)
    };
    node.running.iter().map(of).sum()
}
