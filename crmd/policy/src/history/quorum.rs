//! What the lack of a quorum does to nodes.

use crate::model::{NoQuorum, NodeSort, World};

/// The whole partition, when it must not live without quorum.
///
/// A partition that never had quorum has taken nothing over, so it is left alone: Pacemaker's
/// controller writes `no-quorum-panic` into the Cib when quorum was there and is lost.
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
