//! Fencing on loss of quorum.

use crate::model::{NoQuorumPolicy, NodeType, WorkingSet};

/// Fences all online members under `no-quorum-policy=fence`.
///
/// A partition that never had quorum has taken over nothing and is not fenced. Pacemaker's controller sets
/// `no-quorum-panic` in the CIB when it loses quorum.
pub(crate) fn fence_on_quorum_loss(world: &mut WorkingSet<'_>) {
    let had_quorum = world.cib.header.other.iter().any(|(name, value)| {
        name == "no-quorum-panic"
            && crate::nvset_resolver::boolean(value)
                .unwrap_or_else(|| rota_cib::value::lenient_integer(value).unwrap_or(0) > 0)
    });
    if world.props.no_quorum != NoQuorumPolicy::Fence || world.quorum || !had_quorum {
        return;
    }
    for nid in world.nodes.ids() {
        if world.nodes[nid].status.online && world.nodes[nid].kind == NodeType::Member {
            world.mark_for_fencing(nid, "cluster does not have quorum");
        }
    }
}
