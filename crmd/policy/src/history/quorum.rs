//! Fencing on loss of quorum.

use crate::model::{NoQuorum, NodeSort, World};

/// Fences all online members under `no-quorum-policy=fence`.
///
/// A partition that never had quorum has taken over nothing and is not fenced. Pacemaker's controller sets
/// `no-quorum-panic` in the CIB when it loses quorum.
pub(crate) fn quorum_policy(world: &mut World<'_>) {
    let had_quorum = world.cib.header.other.iter().any(|(name, value)| {
        name == "no-quorum-panic"
            && crate::values::boolean(value)
                .unwrap_or_else(|| rota_cib::value::lenient_integer(value).unwrap_or(0) > 0)
    });
    if world.opts.no_quorum != NoQuorum::Fence || world.quorum || !had_quorum {
        return;
    }
    for nid in world.nodes.ids() {
        if world.nodes[nid].found.online && world.nodes[nid].sort == NodeSort::Member {
            world.fence(nid, "cluster does not have quorum");
        }
    }
}
