//! What a cluster needs while it is at the feature level of 0.4.0, and the migration that ends that.
//!
//! Replicas compare digests of the encoded state, so until the upgrade is finalized this release keeps every field of
//! 0.4.0 exactly as that release does. The next release needs only [`migrate`] and its input, for the importer.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rota_execution::executor::OperationResult;
use rota_fencing::lifecycle::{ManualFenceRequest, NodeRecord, NodeState, PowerState};
use rota_instance::{Op, ProbeCause};
use rota_membership::{View, ViewChange};
use rota_types::{Incarnation, NodeId, NodeName, OpKind, WallTime};
use serde::{Deserialize, Deserializer, Serialize};

use super::instances::Instances;
use super::rules::operations::propagate_result;
use super::{ApplyError, ClusterState, StateChange};
use crate::protocol::level::{FLOOR, RELEASE_0_5};
use crate::table::{Event, Key, Role};

/// The private attribute in which the members of an old cluster have announced their feature levels.
pub(crate) const LEVEL_ATTRIBUTE: &str = "#rota-level";

/// Brings a state to feature level 35. Finalizing and importing both end here.
pub(crate) fn migrate(state: &mut ClusterState) {
    complete_node_records(state);
    state.private.values_mut().for_each(|values| drop(values.remove(LEVEL_ATTRIBUTE)));
    state.private.retain(|_, values| !values.is_empty());
    (state.empty_tables, state.feature_level) = (None, RELEASE_0_5);
}

/// Gives every node a record, and discards the tables that stood in for the missing ones.
pub(crate) fn complete_node_records(state: &mut ClusterState) {
    let Some(tables) = state.node_tables.take() else { return };
    for node in state.roster.values() {
        let record = tables.record_of(node.id, Some(&node.name), &state.view);
        if !state.nodes.contains_key(&node.id) && record != NodeRecord::default() {
            state.nodes.insert(node.id, record);
        }
    }
}

/// Adds or removes the fields of 0.4.0, as the state's feature level demands.
pub(super) fn select_fields(state: &mut ClusterState) {
    if state.feature_level > FLOOR {
        (state.node_tables, state.empty_tables) = (None, None);
    } else {
        state.node_tables.get_or_insert_default();
        state.empty_tables = Some(EmptyTables::default());
    }
}

/// Decodes flattened fields. Decoding them as an `Option` would turn every error into `None`.
pub(super) fn always_present<'de, D: Deserializer<'de>, T: Deserialize<'de>>(
    input: D,
) -> Result<Option<T>, D::Error> {
    T::deserialize(input).map(Some)
}

/// Fields that are always empty at level 34.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct EmptyTables {
    #[serde(skip_deserializing)]
    #[serde(rename = "left_behind")]
    left_running: BTreeMap<NodeName, bool>,
    #[serde(skip_deserializing)]
    unseen: BTreeMap<NodeName, bool>,
    #[serde(skip_deserializing)]
    migrations: Vec<bool>,
}

/// A copy of the node records, and the only source for a node that has had no event since it joined an older cluster.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct NodeTables {
    /// The lost incarnation of each node that is not fenced yet.
    unclean: BTreeMap<NodeId, Incarnation>,
    /// Each node's last incarnation that has left or was fenced.
    ended: BTreeMap<NodeId, Incarnation>,
    #[serde(rename = "fence_asked")]
    fence_requests: BTreeMap<NodeName, ManualFenceRequest>,
    #[serde(rename = "owes_on")]
    power_on_due: BTreeSet<NodeName>,
    #[serde(rename = "switched_on", skip_serializing_if = "BTreeMap::is_empty")]
    powered_on_at: BTreeMap<NodeName, WallTime>,
    #[serde(rename = "left_off")]
    held_off: BTreeSet<NodeName>,
}

impl NodeTables {
    pub fn record_of(&self, node: NodeId, name: Option<&NodeName>, view: &View) -> NodeRecord {
        let state = self.state_of(node, view);
        NodeRecord {
            state,
            previous: state.live().and(self.last_ended(node)),
            power: name.map(|name| self.power_of(name)).unwrap_or_default(),
            request: name.and_then(|name| self.fence_request(name)).cloned(),
        }
    }

    pub fn state_of(&self, node: NodeId, view: &View) -> NodeState {
        if let Some(lost) = self.unclean.get(&node) {
            return NodeState::Lost(*lost);
        }
        let has_left = |ended: Incarnation| {
            view.left
                .get(&node)
                .is_some_and(|left| left.boot == ended.boot && left.start >= ended.start)
        };
        match (view.members.get(&node), self.last_ended(node)) {
            (Some(member), Some(ended)) if member.boot == ended.boot => NodeState::Fenced(ended),
            (Some(member), _) => NodeState::Member(*member),
            (None, Some(ended)) if has_left(ended) => NodeState::Left(ended),
            (None, Some(ended)) => NodeState::Fenced(ended),
            (None, None) => NodeState::Unknown,
        }
    }

    pub fn last_ended(&self, node: NodeId) -> Option<Incarnation> {
        self.ended.get(&node).copied()
    }

    pub fn power_of(&self, name: &NodeName) -> PowerState {
        if self.held_off.contains(name) {
            PowerState::HeldOff
        } else if self.power_on_due.contains(name) {
            PowerState::OnOwed
        } else {
            self.powered_on_at.get(name).copied().map_or(PowerState::On, PowerState::Booting)
        }
    }

    pub fn fence_request(&self, name: &NodeName) -> Option<&ManualFenceRequest> {
        self.fence_requests.get(name)
    }

    pub fn write(&mut self, node: NodeId, name: Option<&NodeName>, record: &NodeRecord) {
        set_or_remove(&mut self.unclean, &node, record.state.lost());
        set_or_remove(&mut self.ended, &node, record.ended());
        let Some(name) = name else { return };
        set_or_remove(&mut self.fence_requests, name, record.request.clone());
        let since = if let PowerState::Booting(at) = record.power { Some(at) } else { None };
        set_or_remove(&mut self.powered_on_at, name, since);
        set_included(&mut self.power_on_due, name, record.power == PowerState::OnOwed);
        set_included(&mut self.held_off, name, record.power == PowerState::HeldOff);
    }

    pub fn clear_incarnations(&mut self) {
        self.unclean.clear();
        self.ended.clear();
    }
}

fn set_or_remove<K: Ord + Clone, V>(table: &mut BTreeMap<K, V>, key: &K, value: Option<V>) {
    table.remove(key);
    table.extend(value.map(|value| (key.clone(), value)));
}

fn set_included(table: &mut BTreeSet<NodeName>, name: &NodeName, is_included: bool) {
    table.remove(name);
    table.extend(is_included.then(|| name.clone()));
}

/// Drops the announced feature level of each node with a new daemon. Level 35 has no such attributes.
pub(super) fn forget_announced_levels(state: &mut ClusterState, change: &ViewChange) {
    for (node, _) in change.joined.iter().chain(&change.restarted) {
        if let Some(values) = state.roster.get(node).and_then(|it| state.private.get_mut(&it.name))
        {
            values.remove(LEVEL_ATTRIBUTE);
        }
    }
    state.private.retain(|_, values| !values.is_empty());
}

/// Applies the result of an action that 0.4.0 began before it was finalized from a level without the instance table.
/// Such a result can only widen the set of roles that the instance may have.
pub(super) fn apply_late_result(
    state: &mut ClusterState,
    result: &OperationResult,
    at: WallTime,
    state_changes: &mut Vec<StateChange>,
) -> Result<(), ApplyError> {
    let node = state.node_named(&result.node).ok_or(ApplyError::ResultFromUnknownNode)?.id;
    let incarnation = state.view.members.get(&node).copied().or(state.node_state(node).lost());
    let is_current = state.instances.is_present(node)
        && incarnation.is_some_and(|it| it.boot == result.incarnation.boot);
    if !is_current || result.record.interval_ms > 0 {
        return Err(ApplyError::SupersededResult);
    }
    let key = Key { node, name: result.resource.clone() };
    if result.recorded {
        let (op, role) = match result.record.kind() {
            OpKind::Stop => (Op::Stop, Role::Stopped),
            OpKind::Promote => (Op::Promote, Role::Promoted),
            OpKind::Monitor => (
                Op::Probe { at_most: Role::Started },
                result.code().role().unwrap_or(Role::Started),
            ),
            _ => (Op::Start, Role::Started),
        };
        let table = Arc::make_mut(&mut state.instances);
        table.apply_event(&key, Event::Suspected(role, Vec::new()));
        table.apply_event(&key, Event::Invalidated(ProbeCause::Unknown));
        if result.is_failure() {
            table.record_result(&key, op, None, result);
        }
        Instances::new(state).suspect_migration_target(result);
        state_changes.push(StateChange::ProbeDue);
    }
    propagate_result(state, &key, result, at, state_changes)
}
