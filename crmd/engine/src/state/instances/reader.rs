//! Queries on the instance table.

use std::collections::{BTreeMap, BTreeSet};

use rota_cib::change::{Change, OperationFilter};
use rota_cib::resource::Resource;
use rota_cib::status::ResourceHistory;
use rota_cib::value::parse_bool;
use rota_cib::{Cib, zone};
use rota_execution::executor::Intent;
use rota_instance::identity::{Claim, DefinitionStatus, Service};
use rota_instance::{Op, Refusal, RoleSet};
use rota_membership::View;
use rota_types::{NodeId, NodeName, Text, WallTime, strip_instance_suffix};

use crate::cib;
use crate::protocol::entry::DispatchRequest;
use crate::state::roster::Directory;
use crate::state::{ApplyError, ClusterState};
use crate::table::{InstanceTable, Key, Role};

/// Read access to the instance table.
#[derive(Clone, Copy)]
pub(crate) struct InstanceReader<'a> {
    table: &'a InstanceTable,
    cib: &'a Cib,
    view: &'a View,
    directory: Directory<'a>,
}

impl<'a> InstanceReader<'a> {
    pub fn new(state: &'a ClusterState) -> Self {
        Self::from_parts(&state.instances, &state.cib, &state.view, state.directory())
    }

    pub(super) fn from_parts(
        table: &'a InstanceTable,
        cib: &'a Cib,
        view: &'a View,
        directory: Directory<'a>,
    ) -> Self {
        Self { table, cib, view, directory }
    }

    pub(super) fn check_admission(
        &self,
        request: &DispatchRequest,
        is_target_lost: bool,
    ) -> Result<(), ApplyError> {
        let DispatchRequest { key, intent, limits } = request;
        // Hold activations while a member's daemon is unregistered, because it may be about to request probes.
        let unregistered = self.unregistered_members().find(|node| limits.probed_on.contains(node));
        let verdict = match (unregistered.filter(|_| intent.op.is_activation()), intent.op) {
            (Some(node), _) => Err(Refusal::NotProbed(node)),
            (_, Op::MigrateTo(target)) if is_target_lost => Err(Refusal::WrongState(target)),
            _ => self.table.check_admission(key, intent.op, limits),
        };
        let name = |node| self.directory.name_of(node).cloned();
        verdict.map_err(|refusal| match refusal {
            Refusal::NotProbed(node) => ApplyError::NotProbed { node: name(node) },
            Refusal::Held(role, node) => ApplyError::RoleHeld { role, node: name(node) },
            Refusal::NotConfigured(role) => ApplyError::RoleNotConfigured { role },
            Refusal::WrongState(node) => ApplyError::InstanceChanged { node: name(node) },
        })
    }

    pub fn unregistered_members(self) -> impl Iterator<Item = NodeId> {
        self.view.members.iter().filter_map(move |(&node, &daemon)| {
            (self.table.accepts_reports_from(node, daemon)
                && !self.table.is_registered(node, daemon))
            .then_some(node)
        })
    }

    pub fn due_probes(&self) -> BTreeSet<(Text, NodeName)> {
        let due =
            self.table.rows().filter(|(_, row)| row.probe_due.is_some() && row.may_be_active());
        due.filter_map(|(key, _)| {
            Some((key.name.clone(), self.directory.name_of(key.node)?.clone()))
        })
        .collect()
    }

    /// Whether an instance may be active and is due a probe that has not been dispatched.
    pub fn lacks_probe(&self, key: &Key) -> bool {
        self.table.get(key).is_some_and(|row| {
            row.probe_due.is_some()
                && row.may_be_active()
                && row.pending.iter().all(|it| it.is_stale)
        })
    }

    pub fn incoming_migrations(&self, node: &NodeName) -> BTreeSet<Text> {
        let rows =
            self.directory.node_named(node).into_iter().flat_map(|it| self.table.rows_on(it.id));
        rows.filter(|(_, row)| row.is_receiving()).map(|(key, _)| key.name.clone()).collect()
    }

    /// The services that may still run on nodes that have left the cluster.
    pub fn resources_left_running(&self) -> BTreeMap<NodeName, Vec<ResourceHistory>> {
        let table = self.table;
        let on_node = |node| {
            let left: Vec<_> = table
                .services_on(node)
                .map(|(key, row)| table.worst_case_history(key, row))
                .collect();
            Some((self.directory.name_of(node).filter(|_| !left.is_empty())?.clone(), left))
        };
        table.departed_nodes().filter_map(on_node).collect()
    }

    /// Whether an instance is promoted, and a monitor has reported since.
    pub fn is_promotion_confirmed(&self, node: &NodeName, name: &Text) -> bool {
        let table = self.table;
        let Some(member) = self.directory.node_named(node) else { return false };
        let key = Key { node: member.id, name: name.clone() };
        table.get(&key).is_some_and(|row| row.possible_roles() == RoleSet::only(Role::Promoted))
            && !table.records(&key).awaits_promoted_monitor
    }

    /// Whether the promoted instance on this node keeps a healthy replica from taking over.
    pub fn blocks_takeover(&self, node: NodeId, resource: &str) -> bool {
        let table = self.table;
        let (config, resource) = (&self.cib.config, strip_instance_suffix(resource));
        let healthy = |role| {
            let others = table
                .rows_of(resource)
                .filter(|(key, _)| key.node != node && table.is_present(key.node));
            others.filter(move |(_, row)| row.settled == RoleSet::only(role)).map(|(key, _)| key)
        };
        let is_eligible = |key: &Key| {
            let mut states =
                self.cib.status.nodes.iter().filter(|it| it.id == cib::node_uuid(key.node));
            states.any(|state| cib::is_promotion_candidate(self.cib, state, &key.name))
        };
        let Some(Resource::Clone(clone)) = config.top_level_resource(resource) else {
            return false;
        };
        table.rows_of(resource).any(|(key, row)| key.node == node && row.presumed == Role::Promoted)
            && healthy(Role::Promoted).count() < cib::promoted_max(config, clone)
            && healthy(Role::Started).any(is_eligible)
    }

    /// The instance table rows that a CIB change affects, even if it leaves the status section unchanged.
    pub fn rows_affected_by(&self, change: &Change) -> Vec<Key> {
        let table = self.table;
        let mut keys = match change {
            Change::ForgetOperations { resource, node, filter } => {
                let is_selected = |key: &&Key| {
                    let any_row =
                        matches!(filter, OperationFilter::All | OperationFilter::Repeated { .. });
                    node.as_ref().is_none_or(|node| cib::parse_node_uuid(node) == Some(key.node))
                        && (any_row || table.records(key).failures().next().is_some())
                };
                table.rows_of(resource).map(|(key, _)| key).filter(is_selected).cloned().collect()
            }
            Change::ClearTransient { node, history: true, .. } | Change::NodeGone { node } => {
                cib::parse_node_uuid(node).map(|node| table.keys_on(node)).unwrap_or_default()
            }
            Change::RecordOperation(recorded) => {
                let name = recorded.resource.id.clone();
                cib::parse_node_uuid(&recorded.node)
                    .map(|node| Key { node, name })
                    .into_iter()
                    .collect()
            }
            _ => Vec::new(),
        };
        keys.retain(|key| table.is_present(key.node));
        keys
    }

    /// Whether an instance is an idle, unmanaged orphan. A refresh makes the cluster forget it, even if it is running.
    pub(super) fn is_unmanaged_orphan(&self, key: &Key, at: WallTime) -> bool {
        const STOPS_ORPHANS: [&str; 2] = ["stop-removed-resources", "stop-orphan-resources"];
        let row = self.table.get(key);
        let is_idle = row.is_some_and(|row| {
            !row.is_receiving() && row.pending.iter().all(|intent| intent.op.is_probe_or_monitor())
        });
        // Evaluate rules in UTC, so that all replicas get the same result.
        let stops_orphans = cib::property_by_aliases(self.cib, &STOPS_ORPHANS, at, &zone::UTC);
        let is_unmanaged = stops_orphans.is_some_and(|value| parse_bool(&value) == Some(false))
            || cib::is_maintenance_mode(self.cib, at, &zone::UTC)
            || self
                .directory
                .name_of(key.node)
                .is_some_and(|node| cib::is_in_maintenance(self.cib, node));
        is_idle
            && is_unmanaged
            && self.cib.config.top_level_resource(strip_instance_suffix(&key.name)).is_none()
    }

    /// If the intent stops or demotes a deleted or superseded definition, the configured instances for whose adopted
    /// service `is_affected` holds.
    pub(super) fn adopters_affected_by(
        &self,
        key: &Key,
        intent: &Intent,
        is_affected: fn(Claim<'_>, Service<'_>) -> bool,
    ) -> Vec<Key> {
        let call =
            intent.payload.operation().filter(|_| matches!(intent.op, Op::Stop | Op::Demote));
        let Some(call) = call else { return Vec::new() };
        let is_configured = |it: &Key| {
            self.cib.config.top_level_resource(strip_instance_suffix(&it.name)).is_some()
        };
        let mut adopters = Vec::new();
        for definition in self.table.claimed_definitions(key) {
            // The request carries the configured agent and parameters.
            let status = if call.params.is_empty() && !is_configured(key) {
                DefinitionStatus::Deleted
            } else if definition.has_same_agent(call) && definition.params == call.params {
                continue;
            } else {
                DefinitionStatus::Superseded
            };
            let claim = Claim::new(definition.service(), status, false);
            adopters.extend(self.table.adopters(key, |it| is_affected(claim, it)));
        }
        adopters.retain(is_configured);
        adopters
    }
}
