//! On which members an OCF agent may be active, for programs that do their own recovery, such as the DLM.

use std::collections::BTreeMap;

use rota_types::NodeId;

use crate::state::ClusterState;

/// What the cluster knows about an agent's instances on one node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum AgentActivity {
    /// None is active: a stop, a probe, a reboot or fencing has shown that.
    Inactive,
    /// The node is a member, but has not been probed.
    Unknown,
    /// A start is pending.
    Starting,
    /// An instance may be active.
    Active,
    /// The node is lost, and is not fenced yet.
    Unclean,
}

/// The activity of `ocf:PROVIDER:AGENT` on each member. Instances that were deleted from the configuration count too.
pub fn agent_activity(
    state: &ClusterState,
    provider: &str,
    agent: &str,
) -> BTreeMap<NodeId, AgentActivity> {
    let on_node = |node: NodeId| {
        let table = state.instance_table();
        if state.node_state(node).lost().is_some() {
            return AgentActivity::Unclean;
        }
        let rows = table.rows_on(node).filter(|(key, _)| {
            let history = table.empty_history(key);
            (history.provider.as_deref(), history.agent.as_deref()) == (Some(provider), Some(agent))
        });
        let activities = rows.map(|(_, it)| match (it.may_be_active(), it.probe_due) {
            (true, _) if it.settled == it.possible_roles() => AgentActivity::Active,
            (true, _) => AgentActivity::Starting,
            (false, Some(_)) => AgentActivity::Unknown,
            (false, None) => AgentActivity::Inactive,
        });
        let without_rows =
            if table.is_present(node) { AgentActivity::Unknown } else { AgentActivity::Inactive };
        activities.max().unwrap_or(without_rows)
    };
    state.roster.keys().map(|node| (*node, on_node(*node))).collect()
}
