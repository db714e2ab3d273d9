//! Checks an action against the services that other resources may be running, in the committed instance table.

use std::sync::Arc;

use rota_execution::executor::Definition;
use rota_execution::transition::ResourceOp;
use rota_instance::identity::{Access, Claim, Conflict, DefinitionStatus, Service};
use rota_scheduler::{ConfiguredLimits, ResourceLimits};
use rota_types::{NodeId, NodeName, OpKind, Text, strip_instance_suffix};

use crate::state::ClusterState;
use crate::table::Key;

/// A probe, start or promotion that is about to be requested.
pub(super) struct ServiceAccess<'a> {
    op: &'a ResourceOp,
    node: NodeId,
    access: Access,
    limits: &'a ConfiguredLimits,
    state: &'a ClusterState,
}

impl<'a> ServiceAccess<'a> {
    /// Returns `None` for other operations, and for those of deleted resources.
    pub fn new(
        op: &'a ResourceOp,
        node: NodeId,
        limits: &'a ConfiguredLimits,
        state: &'a ClusterState,
    ) -> Option<Self> {
        let start = limits.get(&op.resource).map(ResourceLimits::start_access)?;
        let access = match op.kind() {
            _ if op.is_probe => Access::Probe,
            OpKind::Start => start,
            OpKind::Promote => Access::Promote,
            _ => return None,
        };
        Some(Self { op, node, access, limits, state })
    }

    /// Whether the action must wait for the stop of this resource on this node.
    pub fn follows_stop_of(&self, resource: &str, node: NodeId) -> bool {
        let mut rows = self.state.instance_table().rows_of(resource);
        self.state.is_online(node)
            && rows.any(|(key, _)| key.node == node && self.conflict(key) != Conflict::None)
    }

    /// Why the action is not admitted, if another resource still has its service.
    pub fn refusal(&self) -> Option<Text> {
        self.limits.retired_instances().find_map(|(name, node)| {
            let id = self.state.node_named(&NodeName(node.clone()))?.id;
            (self.conflict(&Key { node: id, name: name.clone() }) == Conflict::Exclusive).then(
                || format!("the same service may still be running as {name} on {node}").into(),
            )
        })
    }

    /// The definition in use, if a probe must not try the configured one: another resource on the node has yet to
    /// release all of its new values. A refresh would adopt that resource's service, and lose track of its own.
    pub fn probe_definition(&self) -> Option<Arc<Definition>> {
        let (op, node) = (self.op, self.node);
        let table = (self.access == Access::Probe).then_some(self.state.instance_table())?;
        let in_use = table.get(&Key { node, name: op.resource.clone() })?.definitions.first()?;
        let mut new_values = Definition::from_op(op).params;
        new_values.retain(|it| !in_use.params.contains(it));
        let here = &self.state.name_of(node).filter(|_| !new_values.is_empty())?.0;
        let holds_them = |name: &Text| {
            table.claimed_definitions(&Key { node, name: name.clone() }).iter().any(|it| {
                self.limits.definition_status(name, here, &it.digest) != DefinitionStatus::Current
                    && it.has_same_agent(op)
                    && new_values.iter().all(|value| it.params.contains(value))
            })
        };
        let mut retired = self.limits.retired_instances().filter(|(_, at)| *at == here);
        retired
            .any(|(name, _)| strip_instance_suffix(name) != op.primitive_id() && holds_them(name))
            .then(|| Arc::clone(in_use))
    }

    fn conflict(&self, other: &Key) -> Conflict {
        let (op, state) = (self.op, self.state);
        let is_other = strip_instance_suffix(&other.name) != op.primitive_id();
        let Some(node) = state.name_of(other.node).filter(|_| is_other) else {
            return Conflict::None;
        };
        let table = state.instance_table();
        let service = Service::new((&op.class, op.provider.as_deref(), &op.agent), &op.params);
        let conflicts = table.claimed_definitions(other).into_iter().map(|it| {
            let status = self.limits.definition_status(&other.name, &node.0, &it.digest);
            let claim = Claim::new(it.service(), status, table.may_be_promoted(other));
            claim.conflict(service, self.access, other.node == self.node)
        });
        conflicts.max().unwrap_or(Conflict::None)
    }
}
