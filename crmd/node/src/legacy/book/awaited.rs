//! Whether a service is down for want of a proof: a replica could take over, and may not.

use rota_cib::Cib;
use rota_cib::status::{NodeState, ResourceHistory};
use rota_ids::{NodeId, strip_instance_suffix};

use super::{has_successor, last_role, node_uuid};

/// Whether what may be promoted on this node keeps a replica elsewhere from taking over.
pub fn is_awaited(cib: &Cib, node: NodeId, resource: &str) -> bool {
    let id = node_uuid(node);
    let of = |state| instances(state, strip_instance_suffix(resource));
    let (here, others): (Vec<_>, Vec<_>) =
        cib.status.nodes.iter().partition(|state| state.id == id);
    let is_promoted = |one| last_role(one).is_some_and(|(_, is_promoted)| is_promoted);
    here.into_iter().flat_map(of).any(is_promoted)
        && !has_successor(cib, node, resource)
        && others.into_iter().any(|state| of(state).any(|one| may_follow(cib, state, one)))
}

fn instances<'a>(state: &'a NodeState, of: &'a str) -> impl Iterator<Item = &'a ResourceHistory> {
    state.history.iter().filter(move |one| strip_instance_suffix(&one.id) == of)
}

/// Whether an instance runs as a replica, and its agent would not refuse to have it promoted.
fn may_follow(cib: &Cib, state: &NodeState, replica: &ResourceHistory) -> bool {
    let runs = last_role(replica).is_some_and(|(last, is_promoted)| {
        !is_promoted && !last.has_failed() && last.operation != "stop" && last.rc == 0
    });
    runs && super::is_promotion_candidate(cib, state, &replica.id)
}
