//! The lifecycle of each node: its membership, its power, and a manual fencing request.

use std::collections::BTreeMap;

use rota_fencing::HistoryEntry;
use rota_fencing::lifecycle::{ManualFenceRequest, NodeEvent, NodeRecord, NodeState, PowerState};
use rota_membership::View;
use rota_types::{Incarnation, NodeId, NodeName, WallTime};

use super::node_records::NodeRecords;
use super::release_0_4::NodeTables;
use super::roster::Directory;
use super::{ClusterState, FIRST_REMOTE_ID};
use crate::protocol::entry::Member;

/// Write access to the membership and the node records.
pub(crate) struct Lifecycle<'a> {
    records: &'a mut NodeRecords,
    view: &'a mut View,
    tables: Option<&'a mut NodeTables>,
    directory: Directory<'a>,
}

impl<'a> Lifecycle<'a> {
    pub fn new(state: &'a mut ClusterState) -> Self {
        Self {
            records: &mut state.nodes,
            view: &mut state.view,
            tables: state.node_tables.as_mut(),
            directory: Directory::new(&state.roster, &state.remotes),
        }
    }

    fn reader(&self) -> LifecycleReader<'_> {
        let (tables, directory) = (self.tables.as_deref(), self.directory);
        LifecycleReader { records: self.records, view: self.view, tables, directory }
    }

    /// Applies an event to a node's record.
    pub fn apply(&mut self, node: NodeId, event: NodeEvent<'_>, at: WallTime) {
        self.update(node, |record| record.step(event, at));
    }

    /// Applies the result of a fencing job to its target's record.
    pub fn apply_job(&mut self, node: NodeId, job: &HistoryEntry, at: WallTime) {
        self.update(node, |record| record.step_job(job, at));
    }

    /// Forgets that a node is to stay off.
    pub fn release_hold(&mut self, node: NodeId) {
        self.update(node, |record| record.power = PowerState::On);
    }

    fn update(&mut self, node: NodeId, step: impl FnOnce(&mut NodeRecord)) {
        let name = self.directory.name_of(node);
        let from_tables = || Some(self.tables.as_ref()?.record_of(node, name, self.view));
        let mut record = self.records.remove(&node).or_else(from_tables).unwrap_or_default();
        step(&mut record);
        self.tables.iter_mut().for_each(|tables| tables.write(node, name, &record));
        self.records.insert(node, record);
    }

    pub fn set_membership(&mut self, view: &View) {
        debug_assert!(view.id > self.view.id);
        self.view.clone_from(view);
    }

    /// Deletes the record of a node that is about to be removed.
    pub fn remove_node(&mut self, node: NodeId) {
        self.update(node, |record| *record = NodeRecord::default());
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
        self.tables.iter_mut().for_each(|tables| tables.clear_incarnations());
        let members = self.records.range(..FIRST_REMOTE_ID).map(|(node, it)| (*node, it.clone()));
        for (node, record) in members.collect::<Vec<_>>() {
            let member = self.view.members.get(&node).copied();
            let state = member.map_or(NodeState::Unknown, NodeState::Member);
            self.records.insert(node, NodeRecord { state, previous: None, ..record });
        }
    }
}

/// Read access to [`Lifecycle`].
#[derive(Clone, Copy)]
pub(crate) struct LifecycleReader<'a> {
    records: &'a NodeRecords,
    view: &'a View,
    /// These describe the nodes without a record.
    tables: Option<&'a NodeTables>,
    directory: Directory<'a>,
}

impl<'a> LifecycleReader<'a> {
    pub fn new(state: &'a ClusterState) -> Self {
        let (tables, directory) = (state.node_tables.as_ref(), state.directory());
        Self { records: &state.nodes, view: &state.view, tables, directory }
    }

    pub fn node_state(&self, node: NodeId) -> NodeState {
        match self.records.get(&node) {
            Some(record) => record.state,
            None => self.tables.map(|it| it.state_of(node, self.view)).unwrap_or_default(),
        }
    }

    pub fn last_ended(&self, node: NodeId) -> Option<Incarnation> {
        self.records.get(&node).map_or_else(|| self.tables?.last_ended(node), NodeRecord::ended)
    }

    pub fn power(&self, name: &NodeName) -> PowerState {
        self.directory.node_named(name).map(|node| self.member_power(node)).unwrap_or_default()
    }

    pub fn member_power(&self, member: &Member) -> PowerState {
        match self.records.get(&member.id) {
            Some(record) => record.power,
            None => self.tables.map(|it| it.power_of(&member.name)).unwrap_or_default(),
        }
    }

    pub fn fence_request(&self, name: &NodeName) -> Option<&'a ManualFenceRequest> {
        let record = self.records.get(&self.directory.node_named(name)?.id);
        record.map_or_else(|| self.tables?.fence_request(name), |it| it.request.as_ref())
    }

    /// The remote nodes that have a manual fencing request, or whose power state was changed by fencing.
    pub fn remotes_in_fencing(self) -> impl Iterator<Item = (&'a NodeName, &'a NodeRecord)> {
        let records = self.records.with_fencing_state(FIRST_REMOTE_ID);
        records.filter_map(move |(id, record)| Some((self.directory.name_of(*id)?, record)))
    }

    pub fn lost_remotes(self) -> impl Iterator<Item = (NodeId, Incarnation)> {
        self.records.range(FIRST_REMOTE_ID..).filter_map(|(id, it)| Some((*id, it.state.lost()?)))
    }
}
