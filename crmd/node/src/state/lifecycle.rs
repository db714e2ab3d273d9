//! The lifecycle of each node: its membership, its power, and a manual fencing request.
//!
//! Six public fields of the cluster state are derived from the node records. A node that has had no event at feature
//! level 31 has no record yet, and its state is read from those fields.

use std::collections::{BTreeMap, BTreeSet};

use rota_fencing::HistoryEntry;
use rota_fencing::lifecycle::{ManualFenceRequest, NodeEvent, NodeRecord, NodeState, PowerState};
use rota_ids::{Incarnation, NodeId, NodeName, WallTime};
use rota_membership::View;

use super::node_records::NodeRecords;
use super::roster::Directory;
use super::{ClusterState, FIRST_REMOTE_ID};
use crate::protocol::entry::Member;

/// Write access to the membership, the node records, and the state fields that are derived from the records.
pub(crate) struct Lifecycle<'a> {
    records: &'a mut NodeRecords,
    view: &'a mut View,
    unclean: &'a mut BTreeMap<NodeId, Incarnation>,
    last_ended: &'a mut BTreeMap<NodeId, Incarnation>,
    fence_requests: &'a mut BTreeMap<NodeName, ManualFenceRequest>,
    power_on_due: &'a mut BTreeSet<NodeName>,
    powered_on_at: &'a mut BTreeMap<NodeName, WallTime>,
    held_off: &'a mut BTreeSet<NodeName>,
    directory: Directory<'a>,
}

impl<'a> Lifecycle<'a> {
    pub fn new(state: &'a mut ClusterState) -> Self {
        Self {
            records: &mut state.nodes,
            view: &mut state.view,
            unclean: &mut state.unclean,
            last_ended: &mut state.ended,
            fence_requests: &mut state.fence_asked,
            power_on_due: &mut state.owes_on,
            powered_on_at: &mut state.switched_on,
            held_off: &mut state.left_off,
            directory: Directory::new(&state.roster, &state.remotes),
        }
    }

    fn reader(&self) -> LifecycleReader<'_> {
        LifecycleReader {
            records: self.records,
            view: self.view,
            unclean: self.unclean,
            last_ended: self.last_ended,
            fence_requests: self.fence_requests,
            power_on_due: self.power_on_due,
            powered_on_at: self.powered_on_at,
            held_off: self.held_off,
            directory: self.directory,
        }
    }

    /// Applies an event to a node's record.
    pub fn apply(&mut self, node: NodeId, event: NodeEvent<'_>, at: WallTime) {
        self.update(node, |record| record.step(event, at));
    }

    /// Applies the result of a fencing job to its target's record.
    pub fn apply_job(&mut self, node: NodeId, job: &HistoryEntry, at: WallTime) {
        self.update(node, |record| record.step_job(job, at));
    }

    fn update(&mut self, node: NodeId, step: impl FnOnce(&mut NodeRecord)) {
        let mut record =
            self.records.remove(&node).unwrap_or_else(|| self.reader().projected_record(node));
        step(&mut record);
        self.project_record(node, &record);
        debug_assert_eq!(self.reader().projected_state(node).lost(), record.state.lost());
        self.records.insert(node, record);
    }

    pub fn set_membership(&mut self, view: &View) {
        debug_assert!(view.id > self.view.id);
        self.view.clone_from(view);
    }

    /// Deletes the record of a node that is about to be removed.
    pub fn remove_node(&mut self, node: NodeId) {
        self.project_record(node, &NodeRecord::default());
        self.records.remove(&node);
    }

    /// Makes `survivor` the only member, and clears all members' lost and ended incarnations. That includes the
    /// survivor's own, which the other nodes may have fenced.
    pub fn reset_to_survivor(&mut self, survivor: NodeId) {
        let member = self.view.members.get(&survivor).copied();
        let incarnation = member.or_else(|| self.reader().node_state(survivor).lost());
        let members = incarnation.map(|it| (survivor, it)).into_iter().collect();
        *self.view = self.view.next(members, &BTreeMap::new());
        self.view.left.clear();
        self.unclean.clear();
        self.last_ended.clear();
        let members = self.records.range(..FIRST_REMOTE_ID).map(|(node, it)| (*node, it.clone()));
        for (node, record) in members.collect::<Vec<_>>() {
            let member = self.view.members.get(&node).copied();
            let state = member.map_or(NodeState::Unknown, NodeState::Member);
            self.records.insert(node, NodeRecord { state, previous: None, ..record });
        }
    }

    pub fn project_record(&mut self, node: NodeId, record: &NodeRecord) {
        set_or_remove(self.unclean, &node, record.state.lost());
        set_or_remove(self.last_ended, &node, record.ended());
        let Some(name) = self.directory.name_of(node).cloned() else { return };
        set_or_remove(self.fence_requests, &name, record.request.clone());
        let since = if let PowerState::Booting(at) = record.power { Some(at) } else { None };
        set_or_remove(self.powered_on_at, &name, since);
        set_included(self.power_on_due, &name, record.power == PowerState::OnOwed);
        set_included(self.held_off, &name, record.power == PowerState::HeldOff);
    }
}

/// Read access to [`Lifecycle`].
#[derive(Clone, Copy)]
pub(crate) struct LifecycleReader<'a> {
    records: &'a NodeRecords,
    view: &'a View,
    unclean: &'a BTreeMap<NodeId, Incarnation>,
    last_ended: &'a BTreeMap<NodeId, Incarnation>,
    fence_requests: &'a BTreeMap<NodeName, ManualFenceRequest>,
    power_on_due: &'a BTreeSet<NodeName>,
    powered_on_at: &'a BTreeMap<NodeName, WallTime>,
    held_off: &'a BTreeSet<NodeName>,
    directory: Directory<'a>,
}

impl<'a> LifecycleReader<'a> {
    pub fn new(state: &'a ClusterState) -> Self {
        Self {
            records: &state.nodes,
            view: &state.view,
            unclean: &state.unclean,
            last_ended: &state.ended,
            fence_requests: &state.fence_asked,
            power_on_due: &state.owes_on,
            powered_on_at: &state.switched_on,
            held_off: &state.left_off,
            directory: Directory::new(&state.roster, &state.remotes),
        }
    }

    pub fn node_state(&self, node: NodeId) -> NodeState {
        self.records.get(&node).map_or_else(|| self.projected_state(node), |record| record.state)
    }

    pub fn last_ended(&self, node: NodeId) -> Option<Incarnation> {
        self.records
            .get(&node)
            .map_or_else(|| self.last_ended.get(&node).copied(), NodeRecord::ended)
    }

    pub fn power(&self, name: &NodeName) -> PowerState {
        self.record_of(name).map_or_else(|| self.projected_power(name), |record| record.power)
    }

    pub fn member_power(&self, member: &Member) -> PowerState {
        self.records
            .get(&member.id)
            .map_or_else(|| self.projected_power(&member.name), |it| it.power)
    }

    pub fn fence_request(&self, name: &NodeName) -> Option<&'a ManualFenceRequest> {
        self.record_of(name).map_or_else(|| self.fence_requests.get(name), |it| it.request.as_ref())
    }

    /// The remote nodes that have a manual fencing request, or whose power state was changed by fencing.
    pub fn remotes_in_fencing(self) -> impl Iterator<Item = (&'a NodeName, &'a NodeRecord)> {
        let records = self.records.with_fencing_state(FIRST_REMOTE_ID);
        records.filter_map(move |(id, record)| Some((self.directory.name_of(*id)?, record)))
    }

    pub fn lost_remotes(self) -> impl Iterator<Item = (NodeId, Incarnation)> {
        self.records.range(FIRST_REMOTE_ID..).filter_map(|(id, it)| Some((*id, it.state.lost()?)))
    }

    fn record_of(&self, name: &NodeName) -> Option<&'a NodeRecord> {
        self.records.get(&self.directory.node_named(name)?.id)
    }

    /// Builds a record from the older state fields, for a node with no event since the feature level was raised.
    fn projected_record(&self, node: NodeId) -> NodeRecord {
        let (state, name) = (self.projected_state(node), self.directory.name_of(node));
        NodeRecord {
            state,
            previous: state.live().and(self.last_ended.get(&node).copied()),
            power: name.map(|name| self.projected_power(name)).unwrap_or_default(),
            request: name.and_then(|name| self.fence_requests.get(name)).cloned(),
        }
    }

    fn projected_state(&self, node: NodeId) -> NodeState {
        if let Some(lost) = self.unclean.get(&node) {
            return NodeState::Lost(*lost);
        }
        let has_left = |ended: Incarnation| {
            let left = self.view.left.get(&node);
            left.is_some_and(|left| left.boot == ended.boot && left.start >= ended.start)
        };
        match (self.view.members.get(&node), self.last_ended.get(&node).copied()) {
            (Some(member), Some(ended)) if member.boot == ended.boot => NodeState::Fenced(ended),
            (Some(member), _) => NodeState::Member(*member),
            (None, Some(ended)) if has_left(ended) => NodeState::Left(ended),
            (None, Some(ended)) => NodeState::Fenced(ended),
            (None, None) => NodeState::Unknown,
        }
    }

    fn projected_power(&self, name: &NodeName) -> PowerState {
        if self.held_off.contains(name) {
            PowerState::HeldOff
        } else if self.power_on_due.contains(name) {
            PowerState::OnOwed
        } else {
            self.powered_on_at.get(name).copied().map_or(PowerState::On, PowerState::Booting)
        }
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
