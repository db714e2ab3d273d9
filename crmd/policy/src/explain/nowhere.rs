//! Why there is no node for a resource.

use smol_str::format_smolstr;

use super::facts;
use super::reason::{Fact, Reason};
use crate::assign::Assignment;
use crate::model::{Nid, NodeSort, Rid};

/// The decisive reason on each node for a resource that cannot run anywhere.
pub(super) fn no_node(world: &Assignment<'_>, rid: Rid) -> Reason {
    let told = |nid: Nid| {
        let (node, cand) = (&world.nodes[nid], world.choice[rid].allowed[nid]);
        let open = cand.effective() >= 0 && crate::assign::usable(world, nid);
        if node.sort == NodeSort::Ping || open {
            return None;
        }
        let facts = facts::of(world, rid, nid);
        let against = |f: &&Fact| f.score.is_some_and(|s| s < 0);
        let fact = facts.iter().find(|f| facts::bars(f)).or_else(|| facts.iter().find(against))?;
        match fact.reason {
            // Its text names the node.
            Reason::Node { .. } => Some(fact.text.as_str().into()),
            _ => Some(format_smolstr!("{}: {}", node.name, fact.text)),
        }
    };
    Reason::NoNode { nodes: world.nodes.ids().filter_map(told).collect() }
}
