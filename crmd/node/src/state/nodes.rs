//! The record of each node: its membership, its power, and a manual fencing request.

use rota_fencing::lifecycle::{FenceAsked, NodeEvent, NodeRecord, NodeState, PowerState};
use rota_ids::{BootId, Incarnation, NodeId, NodeName, WallTime};

use super::{ClusterState, FIRST_REMOTE};
use crate::protocol::level::INSTANCES;

impl ClusterState {
    /// The state of a node's latest incarnation.
    pub fn node_state(&self, node: NodeId) -> NodeState {
        self.nodes.get(&node).map_or_else(|| self.legacy_node_state(node), |record| record.state)
    }

    /// What fencing has done to a node's power.
    pub fn power(&self, name: &NodeName) -> PowerState {
        self.record_of(name).map_or_else(|| self.legacy_power(name), |record| record.power)
    }

    /// The pending manual fencing request for a node.
    pub fn fence_request(&self, name: &NodeName) -> Option<&FenceAsked> {
        self.record_of(name).map_or_else(|| self.legacy_request(name), |it| it.request.as_ref())
    }

    /// All pending manual fencing requests.
    pub fn fence_requests(&self) -> impl Iterator<Item = (&NodeName, &FenceAsked)> {
        let members =
            self.roster.values().filter_map(|it| Some((&it.name, self.fence_request(&it.name)?)));
        let remotes = self
            .nodes
            .in_fencing(FIRST_REMOTE)
            .filter_map(|(id, it)| Some((*id, it.request.as_ref()?)));
        members.chain(remotes.filter_map(|(id, request)| Some((self.name_of(id)?, request))))
    }

    /// The nodes whose power is not as they left it.
    pub fn power_changes(&self) -> impl Iterator<Item = (&NodeName, PowerState)> {
        let all = self.roster.values().map(|node| {
            let record = self.nodes.get(&node.id);
            (&node.name, record.map_or_else(|| self.legacy_power(&node.name), |it| it.power))
        });
        let remotes = self
            .nodes
            .in_fencing(FIRST_REMOTE)
            .filter(|(_, record)| record.power != PowerState::On);
        let remotes = remotes.filter_map(|(id, record)| Some((self.name_of(*id)?, record.power)));
        all.filter(|(_, power)| *power != PowerState::On).chain(remotes)
    }

    pub(super) fn remote_records(&self) -> impl Iterator<Item = (&NodeId, &NodeRecord)> {
        self.nodes.range(FIRST_REMOTE..)
    }

    /// The unclean members.
    pub fn lost_nodes(&self) -> impl Iterator<Item = (NodeId, Incarnation)> {
        self.roster.keys().filter_map(|node| Some((*node, self.node_state(*node).lost()?)))
    }

    /// Whether a node is unclean.
    pub fn is_lost(&self, node: NodeId) -> bool {
        self.node_state(node).lost().is_some()
    }

    /// The last incarnation of a node that has left or was fenced.
    pub fn last_ended(&self, node: NodeId) -> Option<Incarnation> {
        self.nodes.get(&node).map_or_else(|| self.legacy_ended(node), NodeRecord::ended)
    }

    /// Whether the node has left or was fenced in this boot.
    pub fn has_ended(&self, node: NodeId, boot: BootId) -> bool {
        self.last_ended(node).is_some_and(|ended| ended.boot == boot)
    }

    fn record_of(&self, name: &NodeName) -> Option<&NodeRecord> {
        self.nodes.get(&self.node_named(name)?.id)
    }

    /// Applies an event to a node's record.
    pub(super) fn node_event(&mut self, node: NodeId, event: NodeEvent<'_>, at: WallTime) {
        if self.reached < INSTANCES {
            return self.legacy_node_event(node, event, at);
        }
        let mut record = self.nodes.remove(&node).unwrap_or_else(|| self.legacy_record(node));
        record.step(event, at);
        if matches!(event, NodeEvent::Lost(_)) {
            self.update_table(|table| table.lost(node));
        }
        self.set_record(node, record);
    }

    /// The same by name. An event for an unknown node is ignored.
    pub(super) fn named_event(&mut self, name: &NodeName, event: NodeEvent<'_>, at: WallTime) {
        match self.node_named(name).map(|node| node.id) {
            Some(node) => self.node_event(node, event, at),
            None if self.reached < INSTANCES => self.legacy_named_event(name, event, at),
            None => {}
        }
    }

    fn set_record(&mut self, node: NodeId, record: NodeRecord) {
        self.project_record(node, &record);
        self.nodes.insert(node, record);
    }

    /// Deletes the record of a node that is about to be removed.
    pub(super) fn forget_node(&mut self, node: NodeId) {
        self.project_record(node, &NodeRecord::default());
        self.nodes.remove(&node);
    }

    /// Forgets which incarnations of members were lost or have ended, and makes the view's members the live ones.
    pub(super) fn forget_incarnations(&mut self) {
        self.legacy_forget_incarnations();
        let members = self.nodes.range(..FIRST_REMOTE).map(|(node, it)| (*node, it.clone()));
        for (node, record) in members.collect::<Vec<_>>() {
            let member = self.view.members.get(&node).copied();
            let state = member.map_or(NodeState::Unknown, NodeState::Member);
            self.nodes.insert(node, NodeRecord { state, previous: None, ..record });
        }
    }
}
