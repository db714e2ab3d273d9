//! The definition of a resource's health, shared by all status displays.

use rota_types::NodeName;
use serde::Serialize;

use crate::{NodeCondition, NodeReport, ResourceReport};

/// The health of a resource instance. The first variant that applies is used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Health {
    /// The instance was active on a node that is lost and not yet fenced.
    Unclean,
    /// The cluster cannot recover the instance.
    Blocked,
    /// An operation has failed.
    Failed,
    /// The instance was active on a node that has left or is rejoining.
    Unknown,
    /// An action is in progress.
    Changing,
    /// The instance is enabled, but something prevents it from starting.
    Down,
    /// The cluster does not manage the instance.
    Unmanaged,
    /// The instance is disabled, or has not been scheduled yet.
    Stopped,
    /// The instance is running on a cluster member.
    Active,
}

/// How prominently a status display shows a [`Health`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Severity {
    /// Healthy.
    Ok,
    /// Not in normal service, intentionally or temporarily.
    Notice,
    /// Needs attention.
    Critical,
}

impl Health {
    /// How prominently to display this health state.
    pub const fn severity(self) -> Severity {
        match self {
            Self::Unclean | Self::Blocked | Self::Failed | Self::Down => Severity::Critical,
            Self::Unknown | Self::Changing | Self::Unmanaged | Self::Stopped => Severity::Notice,
            Self::Active => Severity::Ok,
        }
    }

    /// Whether the "needs attention" filters include resources in this state.
    pub const fn needs_attention(self) -> bool {
        matches!(self.severity(), Severity::Critical)
    }
}

impl ResourceReport {
    /// The instance's health, given the nodes of the same status report.
    pub fn health(&self, nodes: &[NodeReport]) -> Health {
        if self.nodes.iter().any(|name| state_of(name, nodes) == Some(NodeCondition::Unclean)) {
            Health::Unclean
        } else if self.blocked {
            Health::Blocked
        } else if self.failed {
            Health::Failed
        } else if self.active_nodes(nodes).count() < self.nodes.len() {
            Health::Unknown
        } else if self.pending_state.is_some() {
            Health::Changing
        } else if self.nodes.is_empty() && self.why.is_some() && !self.disabled {
            Health::Down
        } else if !self.managed {
            Health::Unmanaged
        } else if self.nodes.is_empty() {
            Health::Stopped
        } else {
            Health::Active
        }
    }

    /// The nodes on which the instance is recorded as active, except those that are no longer members.
    pub fn active_nodes(&self, nodes: &[NodeReport]) -> impl Iterator<Item = &NodeName> {
        self.nodes.iter().filter(|name| state_of(name, nodes).is_none_or(NodeCondition::is_member))
    }

    /// Whether the instance counts as active on any node.
    pub fn is_active(&self, nodes: &[NodeReport]) -> bool {
        self.active_nodes(nodes).next().is_some()
    }
}

fn state_of(name: &NodeName, nodes: &[NodeReport]) -> Option<NodeCondition> {
    nodes.iter().find(|node| node.name == *name).map(|node| node.state)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_resource_is_healthy_and_active_only_on_a_member() {
        let vip = ResourceReport {
            id: "vip".into(),
            agent: "ocf:heartbeat:IPaddr2".into(),
            parents: Vec::new(),
            role: "Started".into(),
            nodes: vec!["n1".into()],
            pending_state: None,
            failed: false,
            managed: true,
            blocked: false,
            disabled: false,
            why: None,
        };
        for (state, health) in [
            (NodeCondition::Online, Health::Active),
            (NodeCondition::Standby, Health::Active),
            (NodeCondition::Maintenance, Health::Active),
            (NodeCondition::Pending, Health::Unknown),
            (NodeCondition::Offline, Health::Unknown),
            (NodeCondition::Unclean, Health::Unclean),
        ] {
            let nodes = [NodeReport {
                id: 1,
                name: "n1".into(),
                state,
                votes: true,
                incarnation: None,
                witness: false,
                watchdog_s: None,
            }];
            assert_eq!(vip.health(&nodes), health);
            assert_eq!(vip.is_active(&nodes), health == Health::Active, "{state:?}");
        }
    }
}
