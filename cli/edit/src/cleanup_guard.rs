//! Protects a lost node's operation history from cleanup. The node cannot be probed, so until it is fenced its history
//! is the only record of what may still run there.

use rota_cib::change::{Change, OperationFilter, is_noop};
use rota_cib::status::NodeState;
use rota_cib::value::parse_bool;
use rota_cib::zone::Zone;
use rota_cib::{Cib, Text};
use rota_types::{WallTime, strip_instance_suffix};

/// The nodes that have left the membership and are not fenced yet.
pub struct UnfencedNodes<'c> {
    cib: &'c Cib,
    nodes: Vec<&'c NodeState>,
}

impl<'c> UnfencedNodes<'c> {
    /// Finds the lost, unfenced nodes. Members awaiting fencing are excluded, because a cleanup may avert their
    /// fencing.
    pub fn from_cib(cib: &'c Cib, now: WallTime, zone: &Zone) -> Self {
        let has_left =
            |node: &&NodeState| node.in_ccm.as_deref().and_then(parse_bool) == Some(false);
        let mut nodes: Vec<_> = cib.status.nodes.iter().filter(has_left).collect();
        if !nodes.is_empty() {
            let unclean = rota_scheduler::unclean_nodes(cib, now, zone);
            nodes.retain(|node| unclean.iter().any(|name| name.0 == node.uname));
        }
        Self { cib, nodes }
    }

    /// The lost nodes whose history of `resource` a cleanup with `filter` would change. Fence devices are exempt: they
    /// hold no data, and may need a cleanup before a lost node can be fenced.
    pub fn protected_nodes(&self, resource: &Text, filter: &OperationFilter) -> Vec<&'c NodeState> {
        let would_lose_history = |node: &&NodeState| {
            let mut known = node
                .history
                .iter()
                .filter(|one| strip_instance_suffix(&one.id) == strip_instance_suffix(resource));
            let (resource, node, filter) =
                (resource.clone(), Some(node.id.clone()), filter.clone());
            known.any(|one| one.class.as_deref() != Some("stonith"))
                && !is_noop(self.cib, &Change::ForgetOperations { resource, node, filter })
        };
        self.nodes.iter().copied().filter(would_lose_history).collect()
    }

    /// The message that explains why a cleanup skips a lost node.
    pub fn skip_reason(node: &str) -> String {
        format!("{node} is lost and not fenced yet: its resource history is kept")
    }

    /// The advice to fence a lost node or confirm its fencing manually.
    pub fn fencing_advice(node: &str) -> String {
        format!(
            "fence it (rota stonith fence {node}), or confirm that it is off (rota stonith confirm {node})"
        )
    }
}
